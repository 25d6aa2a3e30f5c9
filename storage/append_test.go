package storage

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

func freeze(l *testLog, name string) {
	l.t.Helper()
	l.done(&command.Moderate{Room: room(name), By: command.Actor{User: "root", Admin: true}, Act: command.ActFreeze})
}

func from(user string) command.Actor { return command.Actor{User: user} }

func TestWriteAccess(t *testing.T) {
	member, guest, admin := from("ann"), command.Actor{User: "guest~1", Guest: true}, command.Actor{User: "root", Admin: true}
	owner, other := from("olga"), from("eve")
	for name, tc := range map[string]struct {
		kind   command.RoomKind
		guest  command.GuestAccess
		frozen bool
		from   command.Actor
		want   command.Outcome
		role   Role
	}{
		"public, owner":               {command.Public, 0, false, owner, command.Done, command.RoleOwner},
		"public, member":              {command.Public, 0, false, member, command.Done, command.RoleMember},
		"public, anybody":             {command.Public, 0, false, other, command.Done, command.RoleMember},
		"public, guest":               {command.Public, 0, false, guest, command.GuestReadOnly, ""},
		"public, guests write":        {command.Public, command.GuestWrite, false, guest, command.Done, command.RoleGuest},
		"public, guests read":         {command.Public, command.GuestRead, false, guest, command.GuestReadOnly, ""},
		"private, owner":              {command.Private, 0, false, owner, command.Done, command.RoleOwner},
		"private, anybody":            {command.Private, 0, false, other, command.NotMember, ""},
		"private, admin":              {command.Private, 0, false, admin, command.Done, command.RoleMember},
		"private, guest":              {command.Private, 0, false, guest, command.GuestReadOnly, ""},
		"private, guests write":       {command.Private, command.GuestWrite, false, guest, command.Done, command.RoleGuest},
		"direct, owner":               {command.Direct, 0, false, owner, command.Done, command.RoleOwner},
		"direct, anybody":             {command.Direct, 0, false, other, command.NotMember, ""},
		"frozen, owner":               {command.Public, 0, true, owner, command.Done, command.RoleOwner},
		"frozen, admin":               {command.Public, 0, true, admin, command.Done, command.RoleMember},
		"frozen, member":              {command.Public, 0, true, member, command.Frozen, ""},
		"frozen, anybody":             {command.Public, 0, true, other, command.Frozen, ""},
		"frozen, guests write":        {command.Public, command.GuestWrite, true, guest, command.Frozen, ""},
		"frozen and private, anybody": {command.Private, 0, true, other, command.NotMember, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestLog(t)
			l.done(&command.RoomCreate{Room: room("r"), By: owner, Kind: tc.kind, Guest: tc.guest})
			if tc.kind == command.Public {
				l.done(&command.Join{Room: room("r"), By: member})
			}
			if tc.frozen {
				freeze(l, "r")
			}
			before := l.head("r").Seq
			c := say("r", tc.from.User, "hi")
			c.From = tc.from
			r := l.do(c)
			if r.Outcome != tc.want {
				t.Fatalf("outcome %v (%s), want %v", r.Outcome, r.Detail, tc.want)
			}
			if tc.want != command.Done {
				if got := l.head("r").Seq; got != before || r.Seq != 0 {
					t.Fatalf("refused, yet the head went from %d to %d (seq %d)", before, got, r.Seq)
				}
				return
			}
			var got struct {
				From struct{ User, Role string }
			}
			l.json("r", r.Seq, &got)
			if got.From.User != tc.from.User || got.From.Role != string(tc.role) {
				t.Fatalf("from %+v, want %s as %s", got.From, tc.from.User, tc.role)
			}
		})
	}
}

// HeadOf returns the head of a room that must exist.
func (l *testLog) head(name string) Head {
	l.t.Helper()
	r, err := l.s.Room(room(name))
	if err != nil || r == nil {
		l.t.Fatalf("room %s: %v, %v", name, r, err)
	}
	return r.Head
}

// json decodes the delivered form of one entry.
func (l *testLog) json(name string, seq uint64, into any) {
	l.t.Helper()
	es, err := l.s.View(room(name)).Page(seq, seq, 1, 1)
	if err != nil || len(es) != 1 {
		l.t.Fatalf("entry %d of %s: %d entries, %v", seq, name, len(es), err)
	}
	if err := json.Unmarshal(es[0].JSON, into); err != nil {
		l.t.Fatalf("entry %d of %s is no JSON: %v\n%s", seq, name, err, es[0].JSON)
	}
}

func TestAutoCreate(t *testing.T) {
	for name, tc := range map[string]struct {
		from command.Actor
		kind command.RoomKind
		want command.Outcome
	}{
		"public":          {from("ann"), command.Public, command.Done},
		"private":         {from("ann"), command.Private, command.Done},
		"switched off":    {from("ann"), 0, command.NotFound},
		"no such kind":    {from("ann"), 9, command.Conflict},
		"guest":           {command.Actor{User: "guest~1", Guest: true}, command.Public, command.NotFound},
		"without a user":  {command.Actor{}, command.Public, command.NotFound},
		"admin all alone": {command.Actor{User: "root", Admin: true}, 0, command.NotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTestLog(t)
			c := say("r", "", "hi")
			c.From, c.AutoCreate = tc.from, tc.kind
			r := l.do(c)
			if r.Outcome != tc.want || r.Created != (tc.want == command.Done) {
				t.Fatalf("%+v, want %v", r, tc.want)
			}
			got, err := l.s.Room(room("r"))
			if err != nil || (got != nil) != (tc.want == command.Done) {
				t.Fatalf("room %v, %v", got, err)
			}
			if got == nil {
				return
			}
			m, err := l.s.Member(room("r"), tc.from.User)
			if err != nil || m.Role != command.RoleOwner || got.Kind != tc.kind || got.Owner != tc.from.User || got.Members != 1 {
				t.Fatalf("room %+v with owner %+v, %v", got, m, err)
			}
			if r.Seq != 1 || got.Head.Seq != 1 || got.Head.N != 1 {
				t.Fatalf("first message is seq %d, head %+v", r.Seq, got.Head)
			}
		})
	}
}

func TestAutoCreateLimitPerDay(t *testing.T) {
	l := newTestLog(t)
	l.now = 10 * msPerDay
	first := func(room, user string) command.Outcome {
		c := say(room, user, "hi")
		c.RoomsPerDay = 2
		return l.do(c).Outcome
	}
	var got []command.Outcome
	got = append(got, first("r1", "ann"), first("r2", "ann"), first("r3", "ann"), first("r1", "ann"), first("r3", "bob"))
	l.now += msPerDay - 1
	got = append(got, first("r4", "ann"))
	l.now++
	got = append(got, first("r4", "ann"))
	if d := cmp.Diff([]command.Outcome{command.Done, command.Done, command.Limit, command.Done, command.Done, command.Limit, command.Done}, got); d != "" {
		t.Fatalf("outcomes (-want +got):\n%s", d)
	}
}

// For any messages and any jumps of time, seq has no gaps, n counts messages and ts never goes back. The delivered JSON
// has the same numbers.
func TestEntryNumbers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := openOn(t, vfs.NewMem())
		defer func() { _ = s.Close() }()
		l := newLog(t, s)
		var seq, n uint64
		var ts int64
		for range rapid.IntRange(1, 30).Draw(t, "messages") {
			l.now = max(0, l.now+rapid.Int64Range(-5_000, 5_000).Draw(t, "time step"))
			c := say("r", "ann", "hi")
			c.Type = rapid.SampledFrom([]string{"text", "image", "edit", "reaction"}).Draw(t, "type")
			if n == 0 && c.Type != "image" {
				c.Type = "text"
			}
			if c.Type == "edit" || c.Type == "reaction" {
				c.Target, c.Emoji = 1, fmt.Sprint(seq)
			}
			r := l.done(c)
			seq++
			if c.Type == "text" || c.Type == "image" {
				n++
			}
			if h := l.head("r"); r.Seq != seq || h.Seq != seq || h.N != n || h.TS != r.TS || r.TS < ts {
				t.Fatalf("result %+v, head %+v, want seq %d, n %d, ts from %d", r, h, seq, n, ts)
			}
			ts = r.TS
			var got struct {
				Room, Type string
				Seq, N     uint64
				TS         int64
			}
			l.json("r", seq, &got)
			if got.Room != "r" || got.Type != c.Type || got.Seq != seq || got.N != n || got.TS != ts {
				t.Fatalf("delivered %+v", got)
			}
		}
	})
}

func TestDeliveredBytes(t *testing.T) {
	level := int64(3)
	l := newTestLog(t)
	l.now = 1_795_430_000_123
	c := say("general", "alice", "")
	c.From.Name, c.From.Level, c.Device = "Al\"ice\x01\xff", &level, "web\\1"
	c.Tail = []byte(`,"cid":"c-7f3","data":{"text":"안녕"}`)
	l.done(c)
	es, err := l.s.View(room("general")).Page(1, 1, 1, 0)
	if err != nil || len(es) != 1 {
		t.Fatalf("%d entries, %v", len(es), err)
	}
	want := `{"room":"general","seq":1,"n":1,"ts":1795430000123,"type":"text","from":{"user":"alice",` +
		`"name":"Al\"ice\u0001�","role":"owner","level":3,"device":"web\\1"},"cid":"c-7f3","data":{"text":"안녕"}}`
	if got := string(es[0].JSON); got != want {
		t.Fatalf("delivered\n%s, want\n%s", got, want)
	}
}

func TestTTL(t *testing.T) {
	for _, tc := range []struct {
		ttl, want int64
	}{{0, 0}, {-1, 0}, {60, 1_060_000}, {1 << 62, 1_000_000 + maxTTL*1000}} {
		t.Run(fmt.Sprint(tc.ttl), func(t *testing.T) {
			l := newTestLog(t)
			c := say("r", "ann", "hi")
			c.TTL = tc.ttl
			l.done(c)
			es, err := l.s.View(room("r")).Page(1, 1, 1, 0)
			if err != nil || es[0].Expiry != tc.want || es[0].Expiry >= 1<<53 {
				t.Fatalf("expiry %d, %v, want %d", es[0].Expiry, err, tc.want)
			}
		})
	}
}

func TestInvalidNamesAreRefused(t *testing.T) {
	for _, bad := range []string{"a\x00b", "a\"b", `a\b`, "a\nb", "a\x7f", "a\xff"} {
		l := newTestLog(t)
		for _, c := range []*command.Append{
			{Room: RoomKey{NS: bad, Room: "r"}, From: from("ann"), Type: "text", AutoCreate: command.Public},
			{Room: room(bad), From: from("ann"), Type: "text", AutoCreate: command.Public},
			{Room: room("r"), From: from(bad), Type: "text", AutoCreate: command.Public},
			{Room: room("r"), From: from("ann"), Type: bad, AutoCreate: command.Public},
			{Room: room(""), From: from("ann"), Type: "text", AutoCreate: command.Public},
		} {
			if r := l.do(c); r.Outcome != command.Forbidden {
				t.Fatalf("%q: %+v answers %+v", bad, c, r)
			}
		}
		if got := l.s.Pos(); got != 0 {
			t.Fatalf("%q: %d entries", bad, got)
		}
	}
}
