package storage

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/storage/command"
)

func deleteOf(user string, seq uint64) *command.Append {
	return &command.Append{Room: room("r"), From: from(user), Type: TypeDelete, Target: seq, Tail: fmt.Appendf(nil, `,"target":%d,"data":{}`, seq)}
}

// A deleted message keeps its position, its number and its sender, but none of its content. This holds in memory and on
// disk, and also if the delete is in the same batch.
func TestDelete(t *testing.T) {
	for _, same := range []bool{false, true} {
		fs := vfs.NewMem()
		s := openOn(t, fs)
		l := newLog(t, s)
		first := say("r", "ann", "hello")
		first.Device, first.From.Name, first.AutoCreate = "web-1", "Ann", command.Public
		secret := say("r", "ann", "a secret")
		secret.Device, secret.From.Name = "web-1", "Ann"
		if same {
			l.as("a", first, secret, deleteOf("ann", 2))
		} else {
			l.as("a", first, secret)
			l.done(&command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActPin, Target: 2})
			l.done(deleteOf("ann", 2))
		}
		want := fmt.Sprintf(`{"room":"r","seq":2,"n":2,"ts":%d,"type":"text","from":{"user":"ann"},"data":{},"deleted":true}`, l.now)
		for _, from := range []string{"memory", "disk"} {
			es, err := l.s.View(room("r")).Page(1, 10, 10, 1<<20)
			if err != nil || string(es[1].JSON) != want || !strings.Contains(string(es[0].JSON), "hello") {
				t.Fatalf("%s: %v, %s", from, err, es[1].JSON)
			}
			l.s.rooms.reset(l.s.opts.Rooms)
			l.s.tail.reset(l.s.opts.TailBytes)
		}
		r, err := l.s.Room(room("r"))
		if err != nil || len(r.Pinned) != 0 {
			t.Errorf("still pinned: %+v, %v", r, err)
		}
		if r := l.do(deleteOf("ann", 2)); r.Outcome != command.Conflict {
			t.Errorf("deleted twice: %+v", r)
		}
		if err := s.Sync(); err != nil {
			t.Fatal(err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if _, err := Verify(Options{Dir: "data/db", FS: fs}, func(err error) { t.Errorf("verify: %v", err) }); err != nil {
			t.Fatal(err)
		}
	}
}

func TestDeleteAccess(t *testing.T) {
	for by, want := range map[string]command.Outcome{"mia": command.Done, "max": command.Forbidden, "opa": command.Done, "olga": command.Done, "eve": command.NotMember} {
		l := moderated(t, command.Private)
		c := deleteOf(by, 7)
		c.Reason = "spam"
		if r := l.do(c); r.Outcome != want {
			t.Errorf("%s: %v", by, r.Outcome)
		}
		log, err := l.s.Audit(room("r"), 0, 1)
		if err != nil {
			t.Fatal(err)
		}
		if audited := log[0].Act == TypeDelete && log[0].User == "mia" && log[0].Target == 7 && log[0].Reason == "spam"; audited != (by == "opa" || by == "olga") {
			t.Errorf("%s: audit log %+v", by, log[0])
		}
	}
	l := moderated(t, command.Private)
	for target, want := range map[uint64]command.Outcome{0: command.NotFound, 1: command.Conflict, 99: command.NotFound} {
		if r := l.do(deleteOf("opa", target)); r.Outcome != want {
			t.Errorf("entry %d: %v", target, r.Outcome)
		}
	}
}
