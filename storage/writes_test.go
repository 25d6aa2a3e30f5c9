package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// The number of keys written per message does not depend on offline clients, members or the length of the room.
func TestWritesPerMessage(t *testing.T) {
	const many = 1000
	absent := func(l *testLog) {
		var cmds []command.Command
		for i := range many {
			id := SessionID{NS: "chat", User: fmt.Sprint("u", i), Client: "phone"}
			cmds = append(cmds, taking(id, 3600),
				&command.Subscribe{Session: id, Epoch: uint64(i + 1), Add: []command.Subscription{{Filter: "chat/rooms/r/msg/#", QoS: 1}}},
				&command.Release{Session: id, Epoch: uint64(i + 1)})
		}
		for i, r := range l.as("a", cmds...) {
			if r.Outcome != command.Done {
				l.t.Fatalf("%T: %+v", cmds[i], r)
			}
		}
	}
	live := func(l *testLog) {
		var cmds []command.Command
		for i := range many {
			cmds = append(cmds, taking(SessionID{NS: "chat", User: fmt.Sprint("u", i), Client: "web"}, 3600))
		}
		l.as("a", cmds...)
	}
	members := func(l *testLog) {
		var cmds []command.Command
		for i := range many {
			cmds = append(cmds, &command.Join{Room: room("r"), By: from(fmt.Sprint("u", i))})
		}
		for _, r := range l.as("a", cmds...) {
			if r.Outcome != command.Done {
				l.t.Fatalf("join: %+v", r)
			}
		}
	}
	history := func(l *testLog) { l.as("a", texts(many)...) }

	type cost struct{ alone, together, cid uint64 }
	measure := func(level int, setups ...func(*testLog)) cost {
		l := newTestLog(t)
		l.raise(level)
		l.boot("a")
		l.done(say("r", "olga", "first"))
		for _, f := range setups {
			f(l)
		}
		keys := func(cmds ...command.Command) uint64 {
			before := l.s.Stats().BatchKeys
			l.as("a", cmds...)
			return l.s.Stats().BatchKeys - before
		}
		return cost{
			alone:    keys(say("r", "olga", "x")),
			together: keys(texts(64)...),
			cid:      keys(sayAs("r", "olga", "x", "c1")),
		}
	}
	// Keys: the entry, the head of the room, numbering and results of the node, meta, the chain. A cid adds its own key
	// and the one by seq. Since level 2, the mark of a sender who is a member (alone and cid)
	// changes too.
	if got := measure(1); got != (cost{alone: 6, together: 5 + 64, cid: 8}) {
		t.Errorf("with nobody there, at level 1: %+v", got)
	}
	want := measure(2)
	if want != (cost{alone: 7, together: 5 + 64, cid: 9}) {
		t.Errorf("with nobody there: %+v", want)
	}
	before, counted := measure(since.Usage-1), measure(since.Usage) // A batch also writes the usage of its namespace.
	if counted != (cost{before.alone + 1, before.together + 1, before.cid + 1}) {
		t.Errorf("with the usage: %+v keys, without it %+v", counted, before)
	}
	for name, setups := range map[string][]func(*testLog){
		"1000 absent sessions": {absent}, "1000 live sessions": {live}, "1000 members": {members},
		"1000 messages before": {history}, "all of it": {absent, live, members, history},
	} {
		if got := measure(2, setups...); got != want {
			t.Errorf("%s: %+v keys, with nobody there %+v", name, got, want)
		}
	}
}
