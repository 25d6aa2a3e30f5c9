package storage

import (
	"encoding/json"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// FuzzApply applies commands from arbitrary bytes to a store with a room, members and a session. Bytes that are not a
// command are skipped, because they stop a node. Each valid command must have a result and leave a consistent store.
// The store is at level 1, or at the newest level with a shared group and its messages.
func FuzzApply(f *testing.F) {
	by, group := command.Owner{Session: phone, Epoch: 1}, "$share/g/#"
	plain := &command.PlainPublish{Topic: "t", Payload: []byte("x"), QoS: 2, Retain: true, Expiry: 1, MaxRetained: 1}
	join := &command.PlainSubscribe{By: by, Add: []command.Subscription{{Filter: group, QoS: 2}, {Filter: "t", QoS: 1}}}
	for _, c := range []command.Command{
		sayAs("r", "ann", "hi", "c1"), sends(phone, 3, 7, "hi", true), &command.RoomCreate{Room: room("r"), Kind: command.Public},
		&command.RoomDelete{Room: room("r"), By: command.Actor{User: "admin", Admin: true}},
		&command.Join{Room: room("r"), By: command.Actor{User: "bob"}}, &command.Take{Session: phone, Node: "a", Boot: 1, Will: say("r", "ann", "gone")},
		&command.Release{Session: phone, Epoch: 1, Unacknowledged: []command.Unacknowledged{{PacketID: 1}}, Expiry: new(uint32(3))},
		&command.Subscribe{Session: phone, Add: []command.Subscription{{Filter: "f", QoS: 1}}, Positions: []command.RoomSeq{{Room: "r", Seq: 1}}},
		&command.SavePositions{Node: "a", Boot: 1, Pos: 1, Lags: []command.LagOf{{Session: phone, Epoch: 1, Room: "r", Seq: 2}}}, &command.NodeLost{Node: "a"},
		&command.SetState{Room: room("r"), Key: "k", From: command.Actor{User: "ann"}, Data: []byte(`{}`)},
		&command.Contact{NS: "chat", User: "ann", Name: "A", Other: "bob", On: true, Max: 5}, &command.Block{NS: "chat", User: "ann", Other: "bob", On: true},
		&command.InboxRead{NS: "chat", User: "ann", Seq: 3}, &command.FeedHooks{Names: []string{"h"}},
		&command.Active{Users: []command.ActiveAt{{NS: "chat", User: "ann", At: 3}}},
		plain, join, &command.PlainSubscribe{By: by, Remove: []string{group}}, &command.PlainPublish{Topic: "t", QoS: 2, By: &by, PacketID: 1},
		&command.PlainComplete{By: by, PacketID: 1}, &command.PlainTrim{Upto: 1, Forced: true, Expired: []string{"t"}},
		&command.PlainSave{By: by, Progress: &command.PlainProgress{Next: 1}, Done: []uint64{1}, Unsent: 2, Denied: []uint64{2}, Allowed: []string{group}, Bind: 1},
		&command.Take{Session: phone, Node: "a", Boot: 1, Expiry: 9, PlainWill: plain}, &command.PutDeviceKeys{Device: phone, Keys: []byte(`{}`)},
	} {
		more := command.Encode(say("r", "ann", "more"))
		f.Add(command.Encode(c), more, false)
		for _, next := range [][]byte{more, command.Encode(plain), command.Encode(&command.Drop{Session: phone})} {
			f.Add(command.Encode(c), next, true)
		}
	}
	f.Fuzz(func(t *testing.T, one, two []byte, isUpgraded bool) {
		fs := vfs.NewMem()
		s := openOn(t, fs)
		closed := false
		defer func() {
			if !closed {
				_ = s.Close() // the input was skipped or the test failed
			}
		}()
		l := newLog(t, s)
		l.boot("a")
		l.done(&command.RoomCreate{Room: room("r"), By: command.Actor{User: "ann"}, Kind: command.Public})
		l.done(&command.Join{Room: room("r"), By: command.Actor{User: "bob"}})
		l.done(sayAs("r", "ann", "hi", "c1"))
		l.done(&command.Take{Session: phone, Node: "a", Boot: 1})
		if isUpgraded {
			l.raise(since.Newest)
			l.done(join)
			l.done(plain)
			l.done(plain)
		}
		for _, b := range [][]byte{one, two} {
			c, err := command.Decode(b)
			if err != nil || !proposed(c) {
				continue
			}
			l.now += 1000
			l.last["a"]++
			out, err := s.Apply([]logentry.Entry{l.entry(logentry.Group{
				Node: "a", Boot: l.boots["a"], First: l.last["a"], Commands: [][]byte{b},
			})})
			if err != nil {
				t.Fatalf("apply %q: %v", b, err)
			}
			if _, err := command.DecodeResult(out[0][0][0]); err != nil {
				t.Fatalf("the result of %q: %v", b, err)
			}
		}
		closed = true
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := Verify(Options{Dir: "data/db", FS: fs}, func(what error) { t.Errorf("%q, %q: %v", one, two, what) }); err != nil {
			t.Fatal(err)
		}
	})
}

// proposed reports whether a node could have proposed the command. Its JSON must be valid, because Apply does not check
// it.
func proposed(c command.Command) bool {
	whole := func(tail []byte) bool { return json.Valid(append(append([]byte(`{"x":0`), tail...), '}')) }
	switch c := c.(type) {
	case *command.Append:
		return whole(c.Tail)
	case *command.Take:
		return c.Will == nil || whole(c.Will.Tail)
	case *command.RaiseLevel:
		return c.Level <= since.Newest
	case *command.SetState:
		return c.Data == nil || json.Valid(c.Data)
	}
	return true
}

// FuzzValues decodes arbitrary bytes as small records of the store.
func FuzzValues(f *testing.F) {
	f.Add(feed{First: 1, Next: 4, On: true}.encode())
	f.Add(encodeRecord(FeedItem{Room: room("r"), At: 1, Seq: 2, Type: "text"}))
	f.Add(encodeRecord(userRecord{Name: "Ann", Created: 1, Attributes: []command.Attribute{{Name: "level", Value: []byte("3")}}}))
	f.Add([]byte{stateVersion, 3, '{', '}'})
	f.Add([]byte{stateVersionTomb, 3, '{', '}'})
	f.Add([]byte{stateVersionTombPos, 3, 7, '{', '}'})
	f.Add([]byte{collapseVersion, 0, 0, 0, 0, 0, 0, 0, 1})
	f.Add([]byte{activeVersion, 9})
	f.Fuzz(func(t *testing.T, b []byte) {
		if v, err := decodeFeed(b); err == nil {
			stable(t, v.First, func(uint64) (uint64, error) { again, err := decodeFeed(v.encode()); return again.First, err })
		}
		if v, err := decodeItem(7, b); err == nil {
			stable(t, v, func(v FeedItem) (FeedItem, error) { return decodeItem(7, encodeRecord(v)) })
		}
		if v, err := decodeUser(UserKey{NS: "chat", User: "ann"}, b); err == nil && v.Key.User != "ann" {
			t.Fatalf("%+v", v)
		}
		if v, err := decodeState(b); err == nil && b != nil && v.JSON == nil {
			t.Fatalf("%q is a state without a value", b)
		}
		if seq, err := decodeCollapse(b); err == nil && b != nil && len(b) != 9 {
			t.Fatalf("%q is entry %d", b, seq)
		}
		if at, err := decodeActive(b); err == nil && at != 0 && len(b) < 2 {
			t.Fatalf("%q is %d", b, at)
		}
	})
}
