package storage

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

// moderated returns a log with a room that has an owner, two operators and two members.
func moderated(t *testing.T, kind command.RoomKind) *testLog {
	t.Helper()
	l := newTestLog(t)
	l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: kind})
	for _, u := range []string{"opa", "otto", "mia", "max"} {
		l.done(&command.Join{Room: room("r"), By: command.Actor{User: u, Admin: true}})
	}
	for _, u := range []string{"opa", "otto"} {
		l.done(&command.Moderate{Room: room("r"), By: from("olga"), Act: command.ActRole, User: u, Role: command.RoleOperator})
	}
	l.done(&command.Append{Room: room("r"), From: from("mia"), Type: "text", Tail: []byte(`,"data":{"text":"pin me"}`)})
	return l
}

func act(by string, a command.Act, user string) *command.Moderate {
	c := &command.Moderate{
		Room: room("r"), By: command.Actor{User: by, Admin: by == "root", Guest: by == "guest~1"}, Act: a, User: user, Role: command.RoleOperator,
		Data: []byte(`{"text":"hear"}`), Target: 7, Seconds: 60,
	}
	return c
}

// Tests each act by each role on each role.
func TestModerationAccess(t *testing.T) {
	ranks := map[string]int{"root": 4, "olga": 3, "opa": 2, "otto": 2, "mia": 1, "max": 1, "eve": 0, "guest~1": 0}
	for _, a := range slices.Sorted(maps.Keys(acts)) {
		for by, rank := range ranks {
			for _, whom := range []string{"olga", "otto", "max", "zoe"} {
				l := moderated(t, command.Private)
				if a.IsAgainstRaids() {
					l.raise(7)
				}
				before := l.head("r").Seq
				r := l.do(act(by, a, whom))
				least := 2
				if a == command.ActRole {
					least = 3
				}
				above := rank > ranks[whom] || rank == 4 || a == command.ActRole && by == whom
				may := rank >= least && (!acts[a].user || above)
				if forbidden := r.Outcome == command.Forbidden; forbidden == may {
					t.Errorf("%s by %s on %s: %v %s", a, by, whom, r.Outcome, r.Detail)
				}
				if appended := l.head("r").Seq - before; r.Outcome != command.Done && appended != 0 || appended > 1 {
					t.Errorf("%s by %s on %s: %v, and %d entries", a, by, whom, r.Outcome, appended)
				}
			}
		}
	}
}

// Each act appends one entry and one audit record. Repeating it changes nothing.
func TestRepeatedActsAppendNothing(t *testing.T) {
	for a, want := range map[command.Act]string{
		command.ActFreeze:   `{"event":"frozen"}`,
		command.ActSlow:     `{"event":"slow","seconds":60}`,
		command.ActMute:     `{"event":"muted","user":"max","until":1060000}`,
		command.ActBan:      `{"event":"banned","user":"max","until":1060000}`,
		command.ActKick:     `{"event":"removed","user":"max"}`,
		command.ActPin:      `{"event":"pinned","target":7}`,
		command.ActAnnounce: `{"event":"announced","announcement":{"text":"hear"}}`,
		command.ActRole:     `{"event":"role","user":"max","role":"operator"}`,
		command.ActInvite:   `{"event":"invited","user":"zoe"}`,
	} {
		t.Run(string(a), func(t *testing.T) {
			l := moderated(t, command.Private)
			c := act("olga", a, "max")
			if a == command.ActInvite {
				c.User = "zoe"
			}
			c.Reason = `be "nice"`
			r := l.done(c)
			var e struct {
				Type string
				N    uint64
				From struct{ User, Role string }
				Data json.RawMessage
			}
			l.json("r", r.Seq, &e)
			want := strings.TrimSuffix(want, "}") + `,"reason":"be \"nice\""}`
			if e.Type != TypeSystem || e.From.User != "olga" || e.From.Role != "owner" || string(e.Data) != want || e.N != 1 {
				t.Errorf("told %+v %s, want %s", e, e.Data, want)
			}
			log, err := l.s.Audit(room("r"), 0, 1)
			if err != nil || len(log) != 1 || log[0].By != "olga" || log[0].Act != string(a) || log[0].Seq != r.Seq ||
				log[0].Reason != c.Reason || log[0].At != l.now {
				t.Errorf("audit log %+v, %v", log, err)
			}
			if a == command.ActMute || a == command.ActBan || a == command.ActAnnounce { // repeating these has an effect
				return
			}
			if again := l.done(c); !again.Present || l.head("r").Seq != r.Seq {
				t.Errorf("done again: %+v", again)
			}
		})
	}
}

func TestMuteEnds(t *testing.T) {
	l := moderated(t, command.Public)
	l.done(act("opa", command.ActMute, "max"))
	l.done(act("opa", command.ActMute, "visitor")) // not a member
	for _, u := range []string{"max", "visitor"} {
		if r := l.do(say("r", u, "hi")); r.Outcome != command.Muted || r.TS != 60_000 {
			t.Errorf("%s: %+v", u, r)
		}
	}
	l.now += 59_999
	if r := l.do(say("r", "max", "hi")); r.Outcome != command.Muted {
		t.Errorf("a moment before: %+v", r)
	}
	l.now++
	l.done(say("r", "max", "hi"))
	l.done(say("r", "visitor", "hi"))

	forever := act("opa", command.ActMute, "max")
	forever.Seconds = 0
	l.done(forever)
	l.now += 1 << 45
	if r := l.do(say("r", "max", "hi")); r.Outcome != command.Muted || r.TS != 0 {
		t.Errorf("without an end: %+v", r)
	}
	l.done(act("otto", command.ActUnmute, "max"))
	l.done(say("r", "max", "hi"))
}

// A mute remains when its user leaves the room and joins again.
func TestLeavingDoesNotUnmute(t *testing.T) {
	l := moderated(t, command.Public)
	l.done(act("opa", command.ActMute, "max"))
	l.done(&command.Leave{Room: room("r"), By: from("max")})
	l.done(&command.Join{Room: room("r"), By: from("max")})
	if r := l.do(say("r", "max", "hi")); r.Outcome != command.Muted {
		t.Errorf("%+v", r)
	}
	l.done(act("opa", command.ActKick, "max"))
	if r := l.do(say("r", "max", "hi")); r.Outcome != command.Muted {
		t.Errorf("after a kick: %+v", r)
	}
}

func TestBan(t *testing.T) {
	l := moderated(t, command.Public)
	members := l.count("r")
	r := l.done(act("opa", command.ActBan, "max"))
	if l.count("r") != members-1 || r.Outbox == 0 {
		t.Errorf("%d members of %d, %+v", l.count("r"), members, r)
	}
	for _, c := range []command.Command{say("r", "max", "hi"), &command.Join{Room: room("r"), By: from("max")}} {
		if r := l.do(c); r.Outcome != command.Banned || r.TS != 60_000 {
			t.Errorf("%T: %+v", c, r)
		}
	}
	if r := l.do(act("opa", command.ActInvite, "max")); r.Outcome != command.Conflict {
		t.Errorf("invited: %+v", r)
	}
	l.now += 60_000
	l.done(&command.Join{Room: room("r"), By: from("max")})
	l.done(say("r", "max", "hi"))

	forever := act("opa", command.ActBan, "stranger")
	forever.Seconds = 0
	if r := l.done(forever); r.Outbox != 0 || l.count("r") != members { // an unknown user gets no notification
		t.Errorf("one who was no member: %+v, %d members", r, l.count("r"))
	}
	if list, err := l.s.Members(room("r"), "", 100); err != nil || len(list) != int(members) {
		t.Errorf("%d in the list, %v", len(list), err)
	}
	l.done(&command.RoomDelete{Room: room("r"), By: from("olga")})
	l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: command.Public})
	l.done(say("r", "stranger", "a new room knows no old bans"))
}

func TestSlowMode(t *testing.T) {
	l := moderated(t, command.Public)
	c := act("opa", command.ActSlow, "")
	c.Seconds = 10
	l.done(c)
	l.done(say("r", "max", "1"))
	for _, u := range []string{"opa", "olga"} {
		l.done(say("r", u, "1"))
		l.done(say("r", u, "2"))
	}
	l.now += 4_000
	if r := l.do(say("r", "max", "2")); r.Outcome != command.SlowMode || r.TS != 6_000 {
		t.Errorf("%+v", r)
	}
	l.done(say("r", "mia", "1"))
	l.now += 6_000
	l.done(say("r", "max", "3"))
	c.Seconds = 0
	l.done(c)
	l.done(say("r", "max", "4"))
	c.Seconds = 20
	l.done(c)
	l.done(say("r", "max", "slow mode begins anew"))
	if r := l.do(say("r", "max", "5")); r.Outcome != command.SlowMode {
		t.Errorf("%+v", r)
	}
}

func TestAnnouncedInAFrozenRoom(t *testing.T) {
	l := moderated(t, command.Public)
	l.done(act("opa", command.ActFreeze, ""))
	if r := l.do(say("r", "max", "hi")); r.Outcome != command.Frozen {
		t.Errorf("%+v", r)
	}
	l.done(act("opa", command.ActAnnounce, ""))
	l.done(act("opa", command.ActUnfreeze, ""))
	l.done(say("r", "max", "hi"))
}

func TestMembersAreLimited(t *testing.T) {
	l := moderated(t, command.Public)
	limit := l.count("r")
	if r := l.do(&command.Join{Room: room("r"), By: from("zoe"), MaxMembers: limit}); r.Outcome != command.Limit {
		t.Errorf("%+v", r)
	}
	c := act("opa", command.ActInvite, "zoe")
	c.MaxMembers = limit
	if r := l.do(c); r.Outcome != command.Limit {
		t.Errorf("%+v", r)
	}
	c.MaxMembers++
	l.done(c)
}

// The number of mutes and bans is limited. Ended ones are removed when the limit is reached.
func TestRestrictionsAreLimited(t *testing.T) {
	l := moderated(t, command.Public)
	mute := func(i int) *command.Moderate { return act("opa", command.ActMute, fmt.Sprint("u", i)) }
	for at := 0; at < maxRestricted; at += 500 {
		var cmds []command.Command
		for i := range 500 {
			cmds = append(cmds, mute(at+i))
		}
		l.as("a", cmds...)
	}
	if r := l.do(mute(maxRestricted)); r.Outcome != command.Limit {
		t.Errorf("one more: %+v", r)
	}
	l.now += sweepEach
	l.done(mute(maxRestricted))
	if r, err := l.s.Room(room("r")); err != nil || r.Restricted == 0 {
		t.Errorf("%+v, %v", r, err)
	}
	if st, err := readRoom(l.s.db, room("r")); err != nil || st.Restricted != 1 {
		t.Errorf("%d are left, %v", st.Restricted, err)
	}
}

// A muted operator cannot send announcements either.
func TestMutedOperator(t *testing.T) {
	l := moderated(t, command.Public)
	l.done(act("olga", command.ActMute, "opa"))
	if r := l.do(act("opa", command.ActAnnounce, "")); r.Outcome != command.Muted {
		t.Errorf("%+v", r)
	}
	l.done(act("olga", command.ActAnnounce, ""))
}

func TestAuditPages(t *testing.T) {
	l := moderated(t, command.Public)
	for i := range 5 {
		c := act("opa", command.ActMute, fmt.Sprint("u", i))
		l.done(c)
	}
	var got []string
	before := uint64(0)
	for {
		page, err := l.s.Audit(room("r"), before, 2)
		if err != nil {
			t.Fatal(err)
		}
		if len(page) == 0 {
			break
		}
		for _, a := range page {
			got = append(got, a.User)
		}
		before = page[len(page)-1].Pos
	}
	if d := cmp.Diff([]string{"u4", "u3", "u2", "u1", "u0", "otto", "opa"}, got); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// For any order of acts and messages, a message that an act forbids is not appended until the act ends or is lifted.
func TestForbiddenIsNotAppended(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := openOn(t, vfs.NewMem())
		defer func() { _ = s.Close() }()
		l := newLog(t, s)
		l.done(&command.RoomCreate{Room: room("r"), By: from("olga"), Kind: command.Public})
		users := []string{"ann", "bob"}
		muted, banned, last := map[string]int64{}, map[string]int64{}, map[string]int64{}
		frozen, slow := false, int64(0)
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			l.now += rapid.Int64Range(0, 3000).Draw(t, "ms")
			u := rapid.SampledFrom(users).Draw(t, "user")
			a := rapid.SampledFrom([]command.Act{"", "", "", command.ActFreeze, command.ActUnfreeze, command.ActSlow, command.ActMute, command.ActUnmute, command.ActBan, command.ActUnban}).Draw(t, "act")
			seconds := rapid.Int64Range(0, 5).Draw(t, "seconds")
			until := l.now + seconds*1000
			if seconds == 0 {
				until = command.Forever
			}
			switch a {
			case "":
				want := command.Done
				switch {
				case banned[u] > l.now:
					want = command.Banned
				case frozen:
					want = command.Frozen
				case muted[u] > l.now:
					want = command.Muted
				case slow > 0 && last[u] > 0 && l.now < last[u]+slow*1000:
					want = command.SlowMode
				}
				before := l.head("r").Seq
				r := l.do(say("r", u, "hi"))
				if r.Outcome != want || (l.head("r").Seq > before) != (want == command.Done) {
					t.Fatalf("%s at %d: %+v, want %v", u, l.now, r, want)
				}
				if want == command.Done && slow > 0 {
					last[u] = l.now
				}
				continue
			case command.ActFreeze, command.ActUnfreeze:
				frozen = a == command.ActFreeze
			case command.ActSlow:
				if slow = seconds; slow == 0 {
					clear(last)
				}
			case command.ActMute:
				muted[u] = until
			case command.ActUnmute:
				muted[u] = 0
			case command.ActBan:
				banned[u] = until
			case command.ActUnban:
				banned[u] = 0
			}
			l.done(&command.Moderate{Room: room("r"), By: from("olga"), Act: a, User: u, Seconds: seconds})
		}
	})
}

// count returns the member count of the room.
func (l *testLog) count(name string) uint64 {
	l.t.Helper()
	r, err := l.s.Room(room(name))
	if err != nil || r == nil {
		l.t.Fatalf("room %s: %v", name, err)
	}
	return r.Members
}
