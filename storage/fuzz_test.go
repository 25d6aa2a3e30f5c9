package storage

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/madang-chat/madang/storage/command"
)

// stable checks that a decoded value stays the same after encoding and decoding it again.
func stable[T any](t *testing.T, v T, again func(T) (T, error)) {
	t.Helper()
	got, err := again(v)
	if err != nil {
		t.Fatalf("own form of %+v refused: %v", v, err)
	}
	if d := cmp.Diff(v, got, cmpopts.EquateEmpty(), cmp.AllowUnexported(cidBySeq{})); d != "" {
		t.Fatalf("changed (-first +second):\n%s", d)
	}
}

func FuzzEntry(f *testing.F) {
	f.Add((&Entry{Pos: 1, N: 2, TS: 3, Total: 4, Type: "text", User: "ann", JSON: []byte("{}")}).appendTo(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		e, err := decodeEntry(1, data)
		pos, posErr := entryPos(1, data)
		if err != nil {
			return
		}
		if posErr != nil || pos != e.Pos {
			t.Fatalf("pos alone is %d, %v, in the entry %d", pos, posErr, e.Pos)
		}
		stable(t, e, func(e *Entry) (*Entry, error) { return decodeEntry(1, e.appendTo(nil)) })
	})
}

func FuzzHead(f *testing.F) {
	f.Add(Head{Seq: 3, N: 2, TS: 1, First: 2, Pos: 9, Total: 100, Gone: 30}.appendTo(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		h, err := decodeHead(data)
		if err != nil {
			return
		}
		if h.First == 0 || h.First-1 > h.Seq || h.Gone > h.Total {
			t.Fatalf("head %+v", h)
		}
		stable(t, h, func(h Head) (Head, error) { return decodeHead(h.appendTo(nil)) })
	})
}

func FuzzUsage(f *testing.F) {
	f.Add(Usage{Users: 1, Rooms: 2, Messages: 3, MessageBytes: 400, FileBytes: 1 << 40}.appendTo(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		if u, err := decodeUsage(data); err == nil {
			stable(t, u, func(u Usage) (Usage, error) { return decodeUsage(u.appendTo(nil)) })
		}
	})
}

func FuzzLevel(f *testing.F) {
	f.Add(encodeLevel(2))
	f.Fuzz(func(t *testing.T, data []byte) {
		if level, err := decodeLevel(data); err == nil && data != nil {
			stable(t, level, func(level int) (int, error) { return decodeLevel(encodeLevel(level)) })
		}
	})
}

func FuzzMeta(f *testing.F) {
	f.Add(meta{1, 2, 3, 4, 5, 4, 6, 0, 0}.encode(2))
	f.Add(meta{1, 2, 3, 4, 5, 4, 6, 0, 9}.encode(5))
	f.Fuzz(func(t *testing.T, data []byte) {
		if m, err := decodeMeta(data); err == nil {
			stable(t, m, func(m meta) (meta, error) { return decodeMeta(m.encode(int(data[0]))) })
		}
	})
}

func FuzzNode(f *testing.F) {
	f.Add(nodeState{1, 2, 3, 4, 5}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if n, err := decodeNode(data); err == nil {
			stable(t, n, func(n nodeState) (nodeState, error) { return decodeNode(n.encode()) })
		}
	})
}

func FuzzBootPosition(f *testing.F) {
	f.Add(bootPosition{1, 2, 3}.encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		if p, err := decodeBootPosition(data); err == nil {
			stable(t, p, func(p bootPosition) (bootPosition, error) { return decodeBootPosition(p.encode()) })
		}
	})
}

func FuzzLastMessage(f *testing.F) {
	f.Add(binary.BigEndian.AppendUint64([]byte{lastMessageVersion}, 7))
	f.Fuzz(func(t *testing.T, data []byte) {
		if at, err := decodeLastMessage(data); err == nil {
			stable(t, at, func(at int64) (int64, error) {
				return decodeLastMessage(binary.BigEndian.AppendUint64([]byte{lastMessageVersion}, uint64(at)))
			})
		}
	})
}

func FuzzCID(f *testing.F) {
	f.Add(append(append([]byte{cidVersion}, make([]byte, 16)...), 7, 9))
	f.Add(append(append([]byte{cidVersionShort}, bytes.Repeat([]byte{1}, shortHashBytes)...), 7, 9))
	f.Fuzz(func(t *testing.T, data []byte) {
		seq, ts, hash, err := decodeCID(data)
		if err != nil {
			return
		}
		size, isKnown := map[byte]int{cidVersion: len(hash), cidVersionShort: shortHashBytes}[data[0]]
		var want [16]byte
		copy(want[:size], data[1:])
		if !isKnown || hash != want || len(data) < 1+size+2 {
			t.Fatalf("%q gives seq %d, ts %d, hash %x", data, seq, ts, hash)
		}
	})
}

func FuzzCIDBySeq(f *testing.F) {
	f.Add((&cidBySeq{seq: 1, ts: 2, user: "ann", cid: "c1"}).appendTo(nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		if x, err := decodeCIDBySeq(1, data); err == nil {
			stable(t, x, func(x cidBySeq) (cidBySeq, error) { return decodeCIDBySeq(1, x.appendTo(nil)) })
		}
	})
}

func FuzzSession(f *testing.F) {
	f.Add(encodeRecord(sessionRecord{
		Epoch: 1, Node: "a", Boot: 1, Filters: []command.Subscription{{Filter: "f"}}, Unacknowledged: []command.Unacknowledged{{PacketID: 1}},
		Will: say("r", "ann", "gone"), Repeated: []uint16{1},
	}))
	f.Fuzz(func(t *testing.T, data []byte) {
		var rec sessionRecord
		if decodeRecord(data, &rec) != nil {
			return
		}
		stable(t, rec, func(rec sessionRecord) (out sessionRecord, err error) {
			err = decodeRecord(encodeRecord(rec), &out)
			return out, err
		})
	})
}

func FuzzSettings(f *testing.F) {
	f.Add(encodeRecord(settings{Kind: command.Public, Name: "n", Owner: "ann", Made: 1, Members: 1}))
	f.Fuzz(func(t *testing.T, data []byte) {
		var st settings
		if decodeRecord(data, &st) != nil {
			return
		}
		stable(t, st, func(st settings) (out settings, err error) {
			err = decodeRecord(encodeRecord(st), &out)
			return out, err
		})
	})
}

func FuzzClientIDInAKey(f *testing.F) {
	for _, s := range []string{"", "a", "\x00", "\x01", "a\x00\x01b", "\x01\x01\x02"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, client string) {
		escaped := escapeName(client)
		if bytes.IndexByte([]byte(escaped), separator) >= 0 || unescapeName(escaped) != client {
			t.Fatalf("%q is %q in a key and comes back as %q", client, escaped, unescapeName(escaped))
		}
		unescapeName(client)
		splitKey(append([]byte{prefixSession}, client...), 2)
	})
}
