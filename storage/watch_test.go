package storage

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"weak"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/storage/command"
)

func TestWatcherReportsChanges(t *testing.T) {
	r := room("r")
	for name, tc := range map[string]struct {
		before []command.Command
		c      command.Command
		want   Changes
	}{
		"message": {
			[]command.Command{say("r", "olga", "x")},
			say("r", "ann", "hi"),
			Changes{Rooms: map[RoomKey]RoomChange{r: {Entries: true, Stamped: true}}},
		},
		"refused message": {
			[]command.Command{&command.RoomCreate{Room: r, By: from("olga"), Kind: command.Private}}, say("r", "ann", "hi"), Changes{},
		},
		"first message makes the room": {nil, say("r", "ann", "hi"), Changes{
			Rooms: map[RoomKey]RoomChange{r: {Entries: true, Access: true, Settings: true, Stamped: true}}, Outbox: true,
			Members: []MemberChange{{r, "ann", command.RoleOwner, 0}}, Stamped: []ListChange{{r, "ann"}},
		}},
		"room made": {nil, &command.RoomCreate{Room: r, Kind: command.Public}, Changes{
			Rooms: map[RoomKey]RoomChange{r: {Access: true, Settings: true}},
		}},
		"room renamed": {
			[]command.Command{say("r", "olga", "x")},
			&command.RoomSet{Room: r, By: from("olga"), Name: new("new")},
			Changes{Rooms: map[RoomKey]RoomChange{r: {Settings: true, Described: true, Stamped: true}}},
		},
		"room closed": {
			[]command.Command{say("r", "olga", "x")},
			&command.RoomSet{Room: r, By: from("olga"), Kind: new(command.Private)},
			Changes{Rooms: map[RoomKey]RoomChange{r: {Access: true, Settings: true, Kind: true, Described: true, Stamped: true}}},
		},
		"room deleted": {[]command.Command{say("r", "olga", "x")}, &command.RoomDelete{Room: r, By: from("olga")}, Changes{
			Rooms: map[RoomKey]RoomChange{r: {Access: true, Settings: true, Stamped: true, Deleted: true}}, Outbox: true,
			Members: []MemberChange{{r, "olga", "", 1}}, Indexed: map[RoomKey]struct{}{r: {}}, Stamped: []ListChange{{r, "olga"}},
		}},
		"join": {[]command.Command{say("r", "olga", "x")}, &command.Join{Room: r, By: from("ann")}, Changes{
			Rooms: map[RoomKey]RoomChange{r: {Entries: true, Access: true, Settings: true, Stamped: true}}, Outbox: true,
			Members: []MemberChange{{r, "ann", command.RoleMember, 2}}, Stamped: []ListChange{{r, "ann"}},
		}},
		"leave": {[]command.Command{say("r", "olga", "x")}, &command.Leave{Room: r, By: from("olga")}, Changes{
			Rooms: map[RoomKey]RoomChange{r: {Entries: true, Access: true, Settings: true, Stamped: true}}, Outbox: true,
			Members: []MemberChange{{r, "olga", "", 2}}, Stamped: []ListChange{{r, "olga"}},
		}},
		"follow-up": {[]command.Command{say("r", "olga", "x")}, &command.FollowUp{ID: 1}, Changes{
			FollowedUp: true, Members: []MemberChange{{r, "olga", command.RoleOwner, 0}}, Lists: []ListChange{{r, "olga"}},
		}},
		"trim": {[]command.Command{say("r", "olga", "x"), say("r", "olga", "y")}, &command.Trim{Room: r, Upto: 1, MaxCount: 1}, Changes{Rooms: map[RoomKey]RoomChange{r: {Stamped: true}}, Indexed: map[RoomKey]struct{}{r: {}}}},
		"take": {nil, taking(phone, 60), Changes{Taken: []Taken{{phone, 1, "a", 1, false}}}},
		"drop": {[]command.Command{taking(phone, 60)}, &command.Drop{Session: phone}, Changes{
			Taken: []Taken{{Session: phone, Epoch: 1, IsRemoved: true}},
		}},
		"subscribe": {[]command.Command{taking(phone, 60)}, &command.Subscribe{Session: phone, Epoch: 1, Add: []command.Subscription{{Filter: "f"}}}, Changes{}},
		"node lost": {nil, &command.NodeLost{Node: "b", Boot: 1}, Changes{Nodes: []NodeChange{{"b", 1, false}}, Wills: true}},
		"secret":    {nil, &command.Secret{Name: "k"}, Changes{Secrets: true}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestLog(t)
			l.boot("a")
			l.boot("b")
			for _, c := range tc.before {
				l.done(c)
			}
			w := l.s.Watch()
			defer w.Close()
			l.do(tc.c)
			tc.want.Revision = l.s.Revision()
			if d := cmp.Diff(tc.want, w.Take()); d != "" {
				t.Fatalf("changes (-want +got):\n%s", d)
			}
			if d := cmp.Diff(Changes{}, w.Take()); d != "" {
				t.Fatalf("taken twice:\n%s", d)
			}
		})
	}
}

func TestWatcherMergesChanges(t *testing.T) {
	l := newTestLog(t)
	slow, gone := l.s.Watch(), l.s.Watch()
	defer slow.Close()
	gone.Close()
	l.boot("a")
	l.boot("a")
	for i := range 100 {
		l.done(say(fmt.Sprint("r", i%2), "ann", "hi"))
	}
	l.done(&command.RoomSet{Room: room("r0"), By: from("ann"), Name: new("x")})
	select {
	case <-slow.Wake():
	default:
		t.Fatal("the watcher was not woken")
	}
	select {
	case <-slow.Wake():
		t.Fatal("the watcher is woken once for all that waits")
	default:
	}
	all := RoomChange{Entries: true, Access: true, Settings: true, Stamped: true}
	renamed := all
	renamed.Described = true
	want := Changes{
		Rooms: map[RoomKey]RoomChange{room("r0"): renamed, room("r1"): all}, Outbox: true, Wills: true,
		Members: []MemberChange{{room("r0"), "ann", command.RoleOwner, 0}, {room("r1"), "ann", command.RoleOwner, 0}},
		Nodes:   []NodeChange{{"a", 1, true}, {"a", 2, true}},
		Stamped: []ListChange{{room("r0"), "ann"}, {room("r1"), "ann"}}, Revision: l.s.Revision(),
	}
	if d := cmp.Diff(want, slow.Take()); d != "" {
		t.Fatalf("changes (-want +got):\n%s", d)
	}
	if d := cmp.Diff(Changes{}, gone.Take()); d != "" {
		t.Fatalf("a closed watcher was told:\n%s", d)
	}
}

// Each entry is in a room of its own, so the changed rooms show which positions the watcher has seen.
func TestTakeAfterPosIsComplete(t *testing.T) {
	const entries = 300
	l := newTestLog(t)
	w := l.s.Watch()
	defer w.Close()
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := range entries {
			l.do(say(fmt.Sprint("r", i+1), "ann", "hi"))
		}
	})
	defer writer.Wait()
	told := map[string]bool{}
	for checked := uint64(0); checked < entries; {
		<-w.Wake()
		pos := l.s.Pos()
		for k := range w.Take().Rooms {
			told[k.Room] = true
		}
		for ; checked < pos; checked++ {
			name := fmt.Sprint("r", checked+1)
			es, err := l.s.View(room(name)).Page(1, 1, 1, 0)
			if !told[name] || err != nil || len(es) != 1 || es[0].Pos != checked+1 {
				t.Fatalf("pos is %d: room %s was told of: %v; it holds %d entries, %v", pos, name, told[name], len(es), err)
			}
		}
	}
}

func TestWatchForWakesOnlyForItsChanges(t *testing.T) {
	l := newTestLog(t)
	l.boot("a")
	l.done(say("r", "olga", "x"))
	w := l.s.WatchFor(func(c *Changes) bool { return len(c.Members) > 0 })
	defer w.Close()
	l.done(say("r", "olga", "y"))
	if len(w.Wake()) != 0 {
		t.Error("a message woke the watcher")
	}
	l.done(&command.Join{Room: room("r"), By: from("ann")})
	if len(w.Wake()) != 1 {
		t.Error("a join did not wake the watcher")
	}
	if d := cmp.Diff(Changes{}, w.Take()); d != "" {
		t.Errorf("the watcher collects changes:\n%s", d)
	}
}

// The function of a watcher can hold much memory, such as all waiting pushes of a former leader.
func TestClosedWatcherIsFreed(t *testing.T) {
	atLevels(t, func(l *testLog, _ int) {
		w := l.s.WatchFor(func(*Changes) bool { return false })
		closed := weak.Make(w)
		w.Close()
		runtime.GC()
		if closed.Value() != nil {
			t.Error("the store still refers to the watcher")
		}
	})
}

func TestWatcherTellsBlocksFromContacts(t *testing.T) {
	l := newTestLog(t)
	w := l.s.Watch()
	defer w.Close()
	l.done(&command.Contact{NS: "chat", User: "ann", Other: "bob", On: true})
	l.done(&command.Block{NS: "chat", User: "ann", Other: "eve", On: true})

	got := w.Take()
	contact, block := Related{"chat", "ann", "bob"}, Related{"chat", "ann", "eve"}
	_, hasContact := got.Relations[contact]
	_, hasBlock := got.Relations[block]
	if !hasContact || !hasBlock || !cmp.Equal(got.Blocks, map[Related]struct{}{block: {}}) {
		t.Errorf("relations %v and blocks %v, want both pairs and only ann and eve", got.Relations, got.Blocks)
	}
}
