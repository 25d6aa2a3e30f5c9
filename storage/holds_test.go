package storage

import (
	"bytes"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

func holding(r RoomKey, on bool) *command.Hold { return &command.Hold{Room: r, By: byAdmin, On: on} }

// records returns what a hold keeps of a room: its entries, state values, and the files of its messages and its avatar.
func (l *testLog) records(r RoomKey) map[string][]byte {
	kept := map[string][]byte{}
	for k, v := range dump(l.t, l.s) {
		if !strings.HasPrefix(k[1:], string(key(0, r.NS, r.Room)[1:])) {
			continue
		}
		switch k[0] {
		case prefixEntry:
			kept[k] = v
		case prefixFold:
			var f Fold
			if decodeRecord(v, &f) == nil && f.Annotations != nil {
				kept[k] = f.Annotations
			}
		case prefixState:
			if value := noError(decodeState(v)); value.set() {
				kept[k] = v
			}
		case prefixFile:
			name, f, _ := decodeFile([]byte(k), v)
			if _, isKept, _ := l.s.File(name); isKept && (f.Seq != 0 || f.Due == 0) {
				kept[k] = v
			}
		}
	}
	return kept
}

// lostSince returns the key of a record that has changed or is gone, or "".
func (l *testLog) lostSince(r RoomKey, before map[string][]byte) string {
	now := l.records(r)
	for k, v := range before {
		if !bytes.Equal(now[k], v) {
			return k
		}
	}
	return ""
}

func TestHeldRoomSurvivesRandomCommands(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := newLog(t, openOn(t, vfs.NewMem()))
		defer func() { _ = l.s.Close() }()
		l.boot("a")
		l.raise(since.Newest)
		r := room("r")
		l.as("a", say("r", "a", "one"), say("r", "b", "two"),
			&command.SetState{Room: r, From: from("a"), Key: "k", Data: []byte("1")})
		l.as("a", rapid.SliceOfN(rapid.Custom(drawCommand), 0, 40).Draw(t, "before")...)
		if l.do(holding(r, true)).Outcome != command.Done {
			t.Skip("the room is gone")
		}
		before := l.records(r)
		for _, c := range rapid.SliceOfN(rapid.Custom(drawCommand), 40, 120).Draw(t, "during") {
			if _, isHold := c.(*command.Hold); !isHold {
				l.now += 500
				l.do(c)
			}
		}
		if lost := l.lostSince(r, before); lost != "" {
			t.Fatalf("the held room has lost %q", lost)
		}
	})
}
