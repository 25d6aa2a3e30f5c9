package storage

import (
	"reflect"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

// anyBytes generates strings that need not be UTF-8, because the log must preserve all bytes.
var anyBytes = rapid.Custom(func(t *rapid.T) string { return string(rapid.SliceOfN(rapid.Byte(), 0, 12).Draw(t, "bytes")) })

func generators() rapid.MakeConfig {
	return rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[string]():           anyBytes.AsAny(),
		reflect.TypeFor[Role]():             rapid.Map(anyBytes, func(s string) Role { return Role(s) }).AsAny(),
		reflect.TypeFor[int]():              rapid.Map(rapid.Int32(), func(v int32) int { return int(v) }).AsAny(),
		reflect.TypeFor[command.RoomKind](): rapid.Map(rapid.Byte(), func(v byte) command.RoomKind { return command.RoomKind(v) }).AsAny(),
	}}
}

// roundTrip checks that a value of T is unchanged after encoding and decoding.
func roundTrip[T any](t *testing.T, again func(v *T) (*T, error)) {
	t.Helper()
	t.Run(reflect.TypeFor[T]().Name(), func(t *testing.T) {
		g := rapid.MakeCustom[T](generators())
		rapid.Check(t, func(t *rapid.T) {
			v := g.Draw(t, "value")
			got, err := again(&v)
			if err != nil {
				t.Fatalf("%+v: %v", v, err)
			}
			if d := cmp.Diff(&v, got, cmpopts.EquateEmpty(), cmp.Exporter(func(reflect.Type) bool { return true })); d != "" {
				t.Fatalf("changed (-in +out):\n%s", d)
			}
		})
	})
}

func recordRoundTrip[T any](t *testing.T) {
	t.Helper()
	roundTrip(t, func(v *T) (*T, error) {
		out := new(T)
		return out, decodeRecord(encodeRecord(v), out)
	})
}

func TestRecordsSurviveEncoding(t *testing.T) {
	recordRoundTrip[settings](t)
	recordRoundTrip[command.Member](t)
	recordRoundTrip[sessionRecord](t)
	recordRoundTrip[outboxItem](t)
	recordRoundTrip[userCounts](t)
	roundTrip(t, func(m *Mark) (*Mark, error) {
		m.own = ownRuns("").with(m.N | 1)
		out, err := decodeMark(m.appendTo(nil))
		return &out, err
	})
	recordRoundTrip[relation](t)
	recordRoundTrip[blockPair](t)
	recordRoundTrip[userSummary](t)
	roundTrip(t, func(e *Entry) (*Entry, error) { return decodeEntry(e.Seq, e.appendTo(nil)) })
	roundTrip(t, func(a *AuditRecord) (*AuditRecord, error) {
		out := &AuditRecord{Pos: a.Pos} // from the key
		return out, decodeRecord(encodeRecord(a), out)
	})
	roundTrip(t, func(f *Fold) (*Fold, error) {
		out := &Fold{Seq: f.Seq} // from the key
		return out, decodeRecord(encodeRecord(f), out)
	})
	roundTrip(t, func(n *nodeState) (*nodeState, error) { out, err := decodeNode(n.encode()); return &out, err })
	roundTrip(t, func(p *bootPosition) (*bootPosition, error) {
		out, err := decodeBootPosition(p.encode())
		return &out, err
	})
	roundTrip(t, func(x *cidBySeq) (*cidBySeq, error) {
		out, err := decodeCIDBySeq(x.seq, x.appendTo(nil))
		return &out, err
	})
	roundTrip(t, func(m *meta) (*meta, error) {
		m.FollowedUp = min(m.FollowedUp, m.Outbox)
		out, err := decodeMeta(m.encode(2))
		return &out, err
	})
	roundTrip(t, func(h *Head) (*Head, error) {
		h.First, h.Gone = min(max(h.First, 1), h.Seq, 1<<62)+1, min(h.Gone, h.Total)
		h.GoneN, h.Removed = min(h.GoneN, h.N), min(h.Removed, h.N)
		h.GonePos, h.Holes = min(h.GonePos, h.Pos), nil // TestHeadWithHoles covers holes
		out, err := decodeHead(h.appendTo(nil))
		return &out, err
	})
	roundTrip(t, func(r *command.Result) (*command.Result, error) {
		if r.Limit != "" { // only this outcome has a limit, and it is a key of the configuration
			r.Outcome, r.Limit = command.Limit, "limits.state_keys"
		}
		out, err := command.DecodeResult(r.Encode())
		return &out, err
	})
}

// Later builds read the forms on disk and in the log, so changes of them must be noticed.
func TestFormsAreFixed(t *testing.T) {
	level := int64(2)
	e := Entry{Seq: 9, N: 1, Pos: 2, TS: 300, Total: 4, Expiry: 5, Type: "t", User: "u", Device: "d", JSON: []byte("{}")}
	result := command.Result{Outcome: command.Frozen, Present: true, Seq: 1, TS: 2, Outbox: 4, Detail: "d"}.WithEpoch(3)
	for name, tc := range map[string]struct {
		got  []byte
		want string
	}{
		"entry": {e.appendTo(nil), "\x01\x02\x01\xac\x02\x04\x05\x01t\x01u\x01d{}"},
		"head":  {Head{Seq: 1, N: 2, TS: 3, First: 1, Pos: 5, Total: 6, Gone: 7, GonePos: 4}.appendTo(nil), "\x01\x01\x02\x03\x01\x05\x06\x07\x04"},
		"head 2": {
			Head{Seq: 1, N: 2, TS: 3, First: 1, Pos: 5, Total: 6, Gone: 7, GonePos: 4, Said: 5, SaidTS: 3, GoneN: 1, Removed: 2}.appendTo(nil),
			"\x03\x01\x02\x03\x01\x05\x06\x07\x04\x05\x03\x01\x02",
		},
		"mark 2": {(&Mark{Read: 9, N: 5, Delivered: 10, own: ownRuns("").with(7).with(8).with(10)}).appendTo(nil), "\x02\x09\x05\x0a\x07\x01\x00\x02\x00\x00"},
		"removed": {
			(&removedMessages{gone: [4]uint64{3}, expiring: []expiring{{2, 5}, {4, 3}}}).appendTo(nil),
			"\x01\x00\x00\x00\x00\x00\x00\x00\x03" + strings.Repeat("\x00", 24) + "\x02\x0a\x04\x03",
		},
		"meta": {meta{1, 2, 3, 4, 5, 6, 7, 0, 0}.encode(1), "\x01\x01\x02\x03\x04\x05\x06"},
		"meta 2": {
			meta{1, 2, 3, 4, 5, 6, 7, 0, 0}.encode(2), "\x02\x01\x02\x03\x04\x05\x06\x00\x00\x00\x00\x00\x00\x00\x07",
		},
		"meta 4": {
			meta{1, 2, 3, 4, 5, 6, 7, 8, 9}.encode(5),
			"\x04\x01\x02\x03\x04\x05\x06\x00\x00\x00\x00\x00\x00\x00\x07\x08\x09",
		},
		"node":       {nodeState{1, 2, 3, 4, 5}.encode(), "\x01\x01\x02\x03\x04\x05"},
		"boot place": {bootPosition{1, 2, 3}.encode(), "\x01\x01\x02\x03"},
		"result":     {result.Encode(), "\x01\x06\x02\x01\x02\x03\x04d"},
		"member":     {encodeRecord(command.Member{Role: "m", Since: 1, At: 2}), "\x01\xa3\x01am\x02\x01\x03\x02"},
		"join":       {command.Encode(&command.Join{Room: RoomKey{NS: "n", Room: "r"}, By: command.Actor{User: "u"}}), "\x01\x05\xa2\x01\xa2\x01an\x02ar\x02\xa1\x01au"},
		"append": {
			command.Encode(&command.Append{Room: RoomKey{NS: "n", Room: "r"}, From: command.Actor{User: "u", Level: &level}, Type: "t", Tail: []byte(",x"), Epoch: 3, Dup: true}),
			"\x01\x01\x0c\x01n\x01r\x01u\x00\x00\x01t\x00\x00\x00\x04\x03\x00\x00,x",
		},
	} {
		if string(tc.got) != tc.want {
			t.Errorf("%s is %q, want %q", name, tc.got, tc.want)
		}
	}
}

func TestNamesOnTheWire(t *testing.T) {
	for k := command.Public; k <= command.Direct; k++ {
		if got, ok := command.ParseRoomKind(k.String()); got != k || !ok {
			t.Errorf("%v comes back as %v, %v", k, got, ok)
		}
	}
	for g := command.GuestNone; g <= command.GuestWrite; g++ {
		if got, ok := command.ParseGuestAccess(g.String()); got != g || !ok {
			t.Errorf("%v comes back as %v, %v", g, got, ok)
		}
	}
	for _, bad := range []string{"", "Public", "dm"} {
		if k, ok := command.ParseRoomKind(bad); ok {
			t.Errorf("%q is %v", bad, k)
		}
		if g, ok := command.ParseGuestAccess(bad); ok {
			t.Errorf("%q is %v", bad, g)
		}
	}
	if command.RoomKind(9).String() != "" || command.GuestAccess(9).String() != "" || command.Outcome(99).String() != "unknown" {
		t.Error("unknown values have names")
	}
	if command.Frozen.String() != "room_frozen" || command.Limit.String() != "limit" {
		t.Errorf("%v, %v", command.Frozen, command.Limit)
	}
}
