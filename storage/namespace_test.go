package storage

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/storage/command"
)

// ruled returns c as a command of an admin of the namespace chat.
func ruled(c command.SetRules) *command.SetRules {
	c.NS, c.By = "chat", command.Actor{User: "root", Admin: true}
	return &c
}

func TestRulesOfNamespace(t *testing.T) {
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	l.boot("a")
	l.raise(2)
	set := ruled(command.SetRules{FindUsers: new(command.FindNone), ForbiddenWords: &command.List{Items: []string{"darn"}}})
	if r := l.do(set); r.Outcome != command.Conflict {
		t.Errorf("at level 2: %+v", r)
	}
	l.raise(3)
	if r := l.do(&command.SetRules{NS: "chat", By: from("ann"), FindUsers: set.FindUsers}); r.Outcome != command.Forbidden {
		t.Errorf("by a user: %+v", r)
	}
	if r := l.do(ruled(command.SetRules{Invite: set.FindUsers})); r.Outcome != command.Conflict {
		t.Errorf("the value of another rule: %+v", r)
	}
	l.done(set)
	if r := l.done(set); !r.Present || r.Version() != 1 {
		t.Errorf("the same again: %+v", r)
	}
	l.done(ruled(command.SetRules{AcceptInvitations: new(true)}))
	if err := l.s.Close(); err != nil {
		t.Fatal(err)
	}
	s := openOn(t, fs)
	defer s.Close()
	want := &Rules{Ver: 2, FindUsers: command.FindNone, AcceptInvitations: true, ForbiddenWords: []string{"darn"}}
	if d := cmp.Diff(want, s.Rules("chat")) + cmp.Diff(&Rules{}, s.Rules("other")); d != "" {
		t.Errorf("after a restart (-want +got):\n%s", d)
	}
}
