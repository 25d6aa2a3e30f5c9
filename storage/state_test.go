package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func set(user, key, data string) *command.SetState {
	c := &command.SetState{Room: room("r"), From: from(user), Key: key}
	if data != "" {
		c.Data = []byte(data)
	}
	return c
}

func (l *testLog) state(key string) string {
	l.t.Helper()
	v, err := l.s.State(room("r"), key)
	if err != nil {
		l.t.Fatalf("state: %v", err)
	}
	if v == nil || v.Deleted {
		return ""
	}
	return string(v.JSON)
}

func TestState(t *testing.T) {
	l := moderated(t, command.Public)
	want := func(key string, ver int, rest string) {
		t.Helper()
		w := fmt.Sprintf(`{"room":"r","key":"%s","ver":%d,"seq":%d,"ts":%d,"from":{"user":"mia","role":"member"},%s}`, key, ver, l.head("r").Seq, l.now, rest)
		if got := l.state(key); got != w {
			t.Errorf("%s is %s, want %s", key, got, w)
		}
	}
	head := l.head("r").Seq
	if r := l.done(set("mia", "topic", `{"a":1}`)); r.Version() != 1 || r.Seq != head {
		t.Errorf("%+v", r)
	}
	want("topic", 1, `"data":{"a":1}`)
	l.now += 1000
	l.done(set("mia", "topic", `"x"`))
	want("topic", 2, `"data":"x"`)
	for ver, outcome := range map[uint64]command.Outcome{0: command.Conflict, 1: command.Conflict, 3: command.Conflict, 2: command.Done} {
		c := set("mia", "topic", `3`)
		c.IfVer = new(ver)
		if outcome == command.Done {
			continue
		}
		if r := l.do(c); r.Outcome != outcome || r.Version() != 2 {
			t.Errorf("if_ver %d: %+v", ver, r)
		}
	}
	c := set("mia", "topic", `3`)
	c.IfVer = new(uint64(2))
	l.done(c)
	want("topic", 3, `"data":3`)
	if r := l.done(set("mia", "topic", "")); r.Version() != 4 || l.state("topic") != "" {
		t.Errorf("deleted: %+v, %s", r, l.state("topic"))
	}
	if r := l.done(set("mia", "topic", "")); !r.Present {
		t.Errorf("deleted twice: %+v", r)
	}
	c = set("mia", "topic", `5`)
	c.IfVer = new(uint64(0)) // only if the key is not set
	if r := l.done(c); r.Version() != 5 {
		t.Errorf("set again: %+v", r)
	}
	want("topic", 5, `"data":5`)
	if l.head("r").Seq != head {
		t.Error("a state key was an entry")
	}
}

// Users who may not send messages, and users who are not members, cannot set state keys. The room can allow only its
// operators to set them.
func TestStateAccess(t *testing.T) {
	l := moderated(t, command.Public)
	try := func(user string, want command.Outcome) {
		t.Helper()
		c := set(user, "k", `1`)
		c.From.Admin, c.From.Guest = user == "root", user == "guest~1"
		if r := l.do(c); r.Outcome != want {
			t.Errorf("%s: %v %s", user, r.Outcome, r.Detail)
		}
	}
	for user, want := range map[string]command.Outcome{"olga": command.Done, "opa": command.Done, "mia": command.Done, "root": command.Done, "eve": command.NotMember, "guest~1": command.GuestReadOnly} {
		try(user, want)
	}
	l.done(act("opa", command.ActMute, "mia"))
	try("mia", command.Muted)
	l.done(act("opa", command.ActFreeze, ""))
	try("max", command.Frozen)
	try("opa", command.Done)
	l.done(act("opa", command.ActUnfreeze, ""))
	l.done(&command.RoomSet{Room: room("r"), By: from("olga"), StateBy: new(command.StateByOperators)})
	try("max", command.Forbidden)
	try("opa", command.Done)
	if r := l.do(&command.SetState{Room: room("none"), From: from("olga"), Key: "k", Data: []byte("1")}); r.Outcome != command.NotFound {
		t.Errorf("%+v", r)
	}
}

func TestStateKeysAreLimited(t *testing.T) {
	l := moderated(t, command.Public)
	for i := range 5 {
		c := set("mia", fmt.Sprint("k", i), `1`)
		c.MaxKeys = 3
		want := command.Done
		if i >= 3 {
			want = command.Limit
		}
		if r := l.do(c); r.Outcome != want {
			t.Errorf("key %d: %+v", i, r)
		}
	}
	for i := range maxTombstones + 5 { // old tombstones are removed
		name := fmt.Sprint("t", i)
		l.as("a", set("mia", name, `1`), set("mia", name, ""))
	}
	r, err := l.s.Room(room("r"))
	if err != nil || r.States != 3 {
		t.Errorf("%d keys, %v", r.States, err)
	}
	n := 0
	if err := l.s.States(room("r"), "", false, func(StateValue) bool { n++; return true }); err != nil || n != 3 {
		t.Errorf("%d keys are listed, %v", n, err)
	}
	n = 0
	if err := l.s.States(room("r"), "k0", false, func(v StateValue) bool { n++; return v.Key == "k1" }); err != nil || n != 2 {
		t.Errorf("%d keys are listed after the first, %v", n, err)
	}
}

func TestTombstonesHavePositionsFromLevel3(t *testing.T) {
	for level, want := range map[int]int{2: 1, 3: maxTombstones/2 + 1} {
		l := moderated(t, command.Public)
		l.raise(level)
		var cmds []command.Command
		for i := maxTombstones; i > 0; i-- {
			cmds = append(cmds, set("mia", fmt.Sprint("t", i), `1`), set("mia", fmt.Sprint("t", i), ""))
		}
		l.as("a", cmds...)
		before := l.s.Pos()
		l.as("a", set("mia", "t0", `1`), set("mia", "t0", ""))
		left := map[string]StateValue{}
		err := l.s.States(room("r"), "", true, func(v StateValue) bool { left[v.Key] = v; return true })
		if r, _ := l.s.Room(room("r")); err != nil || len(left) != want || r.Tombs != uint64(want) {
			t.Errorf("level %d: %d tombstones are stored and %d counted, want %d: %v", level, len(left), r.Tombs, want, err)
		}
		for i := range want {
			v := left[fmt.Sprint("t", i)]
			if !v.Deleted || v.DeletedAfter(before) != (i == 0) || v.DeletedAfter(l.s.Pos()) != (level == 2) {
				t.Fatalf("level %d: tombstone %d is %+v, at position %d", level, i, v, before)
			}
		}
	}
}
