package storage

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

func TestRoomCreate(t *testing.T) {
	for name, tc := range map[string]struct {
		c    command.RoomCreate
		want command.Outcome
	}{
		"private":          {command.RoomCreate{By: from("olga"), Kind: command.Private, Name: "The Room"}, command.Done},
		"guests write":     {command.RoomCreate{By: from("olga"), Kind: command.Public, Guest: command.GuestWrite}, command.Done},
		"without an owner": {command.RoomCreate{Kind: command.Public}, command.Done},
		"by a guest":       {command.RoomCreate{By: command.Actor{User: "guest~1", Guest: true}, Kind: command.Public}, command.GuestReadOnly},
		"no kind":          {command.RoomCreate{By: from("olga")}, command.Conflict},
		"no such kind":     {command.RoomCreate{By: from("olga"), Kind: 4}, command.Conflict},
		"no such access":   {command.RoomCreate{By: from("olga"), Kind: command.Public, Guest: 4}, command.Conflict},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestLog(t)
			tc.c.Room = room("r")
			r := l.do(&tc.c)
			got, err := l.s.Room(room("r"))
			if err != nil || r.Outcome != tc.want {
				t.Fatalf("%+v, %v, want %v", r, err, tc.want)
			}
			if tc.want != command.Done {
				if got != nil || l.s.current().Outbox != 0 {
					t.Fatalf("refused, yet there is %+v", got)
				}
				return
			}
			want := &Room{
				Key: room("r"), settings: settings{Kind: tc.c.Kind, Name: tc.c.Name, Guest: tc.c.Guest, Owner: tc.c.By.User, Made: l.now},
				Head: Head{First: 1},
			}
			if tc.c.By.User != "" {
				want.Members = 1
			}
			if d := cmp.Diff(want, got, cmp.AllowUnexported(Room{})); d != "" {
				t.Fatalf("room (-want +got):\n%s", d)
			}
			if again := l.do(&tc.c); again.Outcome != command.Conflict {
				t.Fatalf("made twice: %+v", again)
			}
		})
	}
}

func TestRoomSet(t *testing.T) {
	kind := func(k command.RoomKind) *command.RoomKind { return &k }
	access := func(g command.GuestAccess) *command.GuestAccess { return &g }
	name := "New"
	for title, tc := range map[string]struct {
		made command.RoomKind
		c    command.RoomSet
		want command.Outcome
	}{
		"all by the owner":  {command.Private, command.RoomSet{By: from("olga"), Name: &name, Guest: access(command.GuestNone), Kind: kind(command.Public)}, command.Done},
		"by an admin":       {command.Private, command.RoomSet{By: command.Actor{User: "root", Admin: true}, Name: &name}, command.Done},
		"nothing":           {command.Private, command.RoomSet{By: from("olga")}, command.Done},
		"by anybody":        {command.Public, command.RoomSet{By: from("eve"), Name: &name}, command.Forbidden},
		"by a guest":        {command.Public, command.RoomSet{By: command.Actor{User: "olga", Guest: true}, Name: &name}, command.Forbidden},
		"no such kind":      {command.Public, command.RoomSet{By: from("olga"), Kind: kind(7)}, command.Conflict},
		"kind 0":            {command.Public, command.RoomSet{By: from("olga"), Kind: kind(0)}, command.Conflict},
		"no such access":    {command.Public, command.RoomSet{By: from("olga"), Guest: access(7)}, command.Conflict},
		"becomes direct":    {command.Public, command.RoomSet{By: from("olga"), Kind: kind(command.Direct)}, command.Conflict},
		"direct to public":  {command.Direct, command.RoomSet{By: from("olga"), Kind: kind(command.Public)}, command.Conflict},
		"direct stays":      {command.Direct, command.RoomSet{By: from("olga"), Kind: kind(command.Direct), Name: &name}, command.Done},
		"partly impossible": {command.Public, command.RoomSet{By: from("olga"), Name: &name, Kind: kind(7)}, command.Conflict},
	} {
		t.Run(title, func(t *testing.T) {
			l := newTestLog(t)
			l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: tc.made, Name: "Old"})
			before, err := l.s.Room(room("r"))
			if err != nil {
				t.Fatal(err)
			}
			want := *before
			if tc.want == command.Done {
				if tc.c.Name != nil {
					want.Name = *tc.c.Name
				}
				if tc.c.Guest != nil {
					want.Guest = *tc.c.Guest
				}
				if tc.c.Kind != nil {
					want.Kind = *tc.c.Kind
				}
			}
			tc.c.Room = room("r")
			if r := l.do(&tc.c); r.Outcome != tc.want {
				t.Fatalf("%+v, want %v", r, tc.want)
			}
			got, err := l.s.Room(room("r"))
			if err != nil {
				t.Fatal(err)
			}
			if d := cmp.Diff(&want, got, cmp.AllowUnexported(Room{})); d != "" {
				t.Fatalf("room (-want +got):\n%s", d)
			}
		})
	}
}

func TestMissingRoom(t *testing.T) {
	l := newTestLog(t)
	admin := command.Actor{User: "root", Admin: true}
	for _, c := range []command.Command{
		&command.RoomSet{Room: room("r"), By: admin}, &command.RoomDelete{Room: room("r"), By: admin},
		&command.Join{Room: room("r"), By: admin}, &command.Leave{Room: room("r"), By: admin},
	} {
		if r := l.do(c); r.Outcome != command.NotFound || r.Detail == "" {
			t.Errorf("%T: %+v", c, r)
		}
	}
}

func TestRoomDelete(t *testing.T) {
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: command.Public})
	l.done(&command.RoomCreate{Room: room("rr"), By: from("olga"), Kind: command.Public})
	l.done(say("rr", "olga", "stays"))
	l.done(&command.Join{Room: room("r"), By: from("ann")})
	for range 3 {
		l.done(say("r", "ann", "hi"))
	}
	if r := l.do(&command.RoomDelete{Room: room("r"), By: from("ann")}); r.Outcome != command.Forbidden {
		t.Fatalf("by a member: %+v", r)
	}
	pos := l.s.Pos()
	l.done(&command.RoomDelete{Room: room("r"), By: from("olga")})
	l.settle()

	if r, err := l.s.Room(room("r")); r != nil || err != nil {
		t.Fatalf("room %+v, %v", r, err)
	}
	if es, err := l.s.View(room("r")).Page(0, 100, 100, 1<<20); len(es) != 0 || err != nil {
		t.Fatalf("%d entries, %v", len(es), err)
	}
	if ms, err := l.s.Members(room("r"), "", 10); len(ms) != 0 || err != nil {
		t.Fatalf("members %v, %v", ms, err)
	}
	if rs := l.rooms("ann"); len(rs) != 0 {
		t.Fatalf("ann's rooms %v", rs)
	}
	if rs := l.rooms("olga"); len(rs) != 1 || rs[0].Room != "rr" {
		t.Fatalf("olga's rooms %v", rs)
	}
	if es, err := l.s.View(room("rr")).Page(0, 100, 100, 1<<20); len(es) != 1 || err != nil {
		t.Fatalf("the neighbour has %d entries, %v", len(es), err)
	}
	for _, at := range []uint64{0, 2, pos} {
		if seq, err := l.s.SeqAfter(room("r"), at); seq != 5 || err != nil {
			t.Fatalf("after pos %d a deleted room goes on at %d, %v, want 5", at, seq, err)
		}
	}
	if seq, err := l.s.SeqAfter(room("never"), 1); seq != 1 || err != nil {
		t.Fatalf("a room that never was goes on at %d, %v", seq, err)
	}
}

func TestRecreatedRoomContinuesNumbers(t *testing.T) {
	again := map[string]command.Command{
		"by a call":    &command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Private},
		"by a message": say("r", "ann", "again"),
	}
	for name, c := range again {
		for _, together := range []bool{false, true} {
			l := newTestLog(t)
			l.done(say("r", "olga", "1"))
			l.done(say("r", "olga", "2"))
			del, more := &command.RoomDelete{Room: room("r"), By: from("olga")}, say("r", "ann", "more")
			if together {
				l.as("a", del, c, more)
			} else {
				l.done(del)
				l.done(c)
				l.done(more)
			}
			want := Head{Seq: 3, N: 3, First: 3, Pos: 3}
			if name == "by a message" {
				want = Head{Seq: 4, N: 4, First: 3, Pos: 4}
			}
			h := l.head("r")
			if h.Seq != want.Seq || h.N != want.N || h.First != want.First || h.Pos != want.Pos {
				t.Fatalf("%s, together %v: head %+v, want %+v", name, together, h, want)
			}
			es, err := l.s.View(room("r")).Page(0, 100, 100, 1<<20)
			if err != nil || uint64(len(es)) != h.Seq-2 || es[0].Seq != 3 {
				t.Fatalf("%s, together %v: %d entries, %v", name, together, len(es), err)
			}
			m, err := l.s.Member(room("r"), "olga")
			if err != nil || m.Role != "" {
				t.Fatalf("the owner before is %+v, %v", m, err)
			}
			checkRoomOf(t, l.s, "r")
		}
	}
}

func checkRoomOf(t *testing.T, s *Store, name string) {
	t.Helper()
	r, err := s.Room(room(name))
	if err != nil || r == nil {
		t.Fatalf("room %v, %v", r, err)
	}
	es, err := s.View(room(name)).Page(0, 1<<60, 1<<20, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	checkRoom(t, s, r, es)
}

func TestRoomKeysLeavesOutDeletedRooms(t *testing.T) {
	l := newTestLog(t)
	for _, n := range []string{"b", "a", "ab", "c"} {
		l.done(say(n, "olga", "hi"))
	}
	l.done(&command.RoomDelete{Room: room("ab"), By: from("olga")})
	var got []string
	walk := func(upto int) {
		got = nil
		if err := l.s.RoomKeys(func(k RoomKey) bool { got = append(got, k.Room); return len(got) < upto }); err != nil {
			t.Fatal(err)
		}
	}
	walk(9)
	if d := cmp.Diff([]string{"a", "b", "c"}, got); d != "" {
		t.Fatal(d)
	}
	walk(2)
	if d := cmp.Diff([]string{"a", "b"}, got); d != "" {
		t.Fatal(d)
	}
}

func TestRoomKeysOverManyPages(t *testing.T) {
	l := newTestLog(t)
	var g logentry.Group
	cmds := make([]command.Command, 0, 2*pageSize+3)
	for i := range cap(cmds) {
		cmds = append(cmds, &command.RoomCreate{Room: room(string(rune('a'+i%26)) + string(rune('a'+i/26))), Kind: command.Public})
	}
	g = l.group("a", cmds...)
	l.apply(g)
	seen := map[RoomKey]int{}
	if err := l.s.RoomKeys(func(k RoomKey) bool { seen[k]++; return true }); err != nil || len(seen) != len(cmds) {
		t.Fatalf("%d rooms, %v, want %d", len(seen), err, len(cmds))
	}
}
