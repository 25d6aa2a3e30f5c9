package storage

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestSuspensionRefusesUsersFromLevel9(t *testing.T) {
	r, ann := room("r"), someone("ann")
	for _, level := range []int{8, 9} {
		l := newTestLog(t)
		l.raise(level)
		l.done(say("r", "ann", "before"))
		l.done(&command.PutNamespace{NS: "chat", IsSuspended: new(true)})
		for _, c := range []command.Command{
			say("r", "ann", "plain"), &command.Claimed{Command: say("r", "ann", "claimed")},
			&command.SetState{Room: r, From: from("ann"), Key: "k", Data: []byte("1")},
			&command.Join{Room: r, By: from("bob")}, &command.RoomSet{Room: r, By: byAdmin, Name: new("name")},
			&command.DeleteUser{Key: someone("cat"), By: from("cat"), Mode: command.Anonymise},
		} {
			if got := l.do(c); (got.Outcome == command.Paused) != (level == 9) {
				t.Errorf("level %d: %T gives %+v", level, c, got)
			}
		}
		for _, c := range []command.Command{
			taking(SessionID{NS: "chat", User: "ann", Client: "phone"}, 60), &command.Logout{Key: ann, All: true},
			holding(r, true), holding(r, false), &command.Trim{Room: r, Upto: 1, MaxCount: 1},
			&command.DeleteUser{Key: ann, By: byAdmin, Mode: command.Erase},
			&command.PutNamespace{NS: "chat", IsSuspended: new(false)}, say("r", "bob", "after"),
		} {
			if got := l.do(c); got.Outcome == command.Paused {
				t.Errorf("level %d: %T gives %+v", level, c, got)
			}
		}
	}
}

// A command that names its actor is a write of that user, unless it is listed here.
func TestEveryCommandOfAUserStopsInASuspension(t *testing.T) {
	passing := strings.Fields("Hold")
	for _, c := range allCommands() {
		fields := reflect.ValueOf(c).Elem()
		for _, name := range []string{"By", "From"} {
			f := fields.FieldByName(name)
			if !f.IsValid() || f.Type() != reflect.TypeFor[command.Actor]() {
				continue
			}
			f.Set(reflect.ValueOf(from("ann")))
			if isStopped := command.WriterOf(c).User != ""; isStopped == slices.Contains(passing, fields.Type().Name()) {
				t.Errorf("%T of a user is stopped: %t; add it to command.WriterOf or to this list", c, isStopped)
			}
		}
	}
}

func TestWillIsDiscardedInASuspension(t *testing.T) {
	for level, want := range map[int]int{8: 1, 9: 0} {
		l := withWill(t, 0)
		l.raise(level)
		l.done(&command.PutNamespace{NS: "chat", IsSuspended: new(true)})
		l.done(&command.Release{Session: phone, Epoch: 1, KeepWill: true})
		if got := l.wills(); got != want || l.stored(phone).HasWill {
			t.Errorf("level %d has %d wills, and the session %+v", level, got, l.stored(phone))
		}
	}
}
