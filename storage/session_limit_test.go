package storage

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

// A new session replaces the oldest one that was disconnected and never resumed. Connected and resumed sessions, and
// devices with push tokens, stay.
func TestAbandonedSessionsMakeRoom(t *testing.T) {
	id := func(client string) SessionID { return SessionID{NS: "chat", User: "ann", Client: client} }
	for _, level := range []int{1, 2, 3} {
		l := newTestLog(t)
		l.boot("a")
		if level > 1 {
			l.raise(level)
		}
		take := func(client string) command.Result {
			c := taking(id(client), 3600)
			c.MaxSessions = 5
			return l.do(c)
		}
		visit := func(client string) {
			l.now++
			l.done(&command.Release{Session: id(client), Epoch: take(client).Epoch()})
		}
		visit("resumed")
		visit("resumed")
		visit("phone")
		l.done(&command.SetPush{Session: id("phone"), Provider: "fcm", Token: "t"})
		take("connected")
		visit("tab2")
		visit("tab1")
		r := take("tab3")
		if level == 1 {
			if r.Outcome != command.Limit || r.Limit != "limits.sessions_per_user" ||
				r.Text() != "5 stored sessions are the limit; end one first (limits.sessions_per_user)" {
				t.Errorf("at level 1: %+v", r)
			}
			continue
		}
		if r.Outcome != command.Done || (r.Detail == "tab2") != (level == 3) || take("tab4").Outcome != command.Done {
			t.Errorf("at level %d: %+v", level, r)
		}
		all, err := l.s.ClientsOf("chat", "ann", 10)
		if got := strings.Join(all, " "); err != nil || got != "connected phone resumed tab3 tab4" {
			t.Errorf("sessions %q, %v", got, err)
		}
		if r := take("tab5"); r.Outcome != command.Limit || !strings.Contains(r.Detail, "each is connected or was resumed") {
			t.Errorf("without an abandoned session: %+v", r)
		}
	}
}

// From level 3 on, sessions with plain filters have a limit of their own, which ends none. Those of level 2 stay too.
func TestPlainSessionsAreNotReplaced(t *testing.T) {
	l := newTestLog(t)
	l.boot("a")
	l.raise(2)
	mostPlain := 0
	visit := func(client, filter string) command.Result {
		l.now++
		id := SessionID{NS: "chat", User: "ann", Client: client}
		c := taking(id, 3600)
		c.MaxSessions, c.MayUsePlain, c.MaxPlainSessions = 2, mostPlain > 0, mostPlain
		r := l.do(c)
		if r.Outcome != command.Done {
			return r
		}
		add := []command.Subscription{{Filter: filter, QoS: 1}}
		if filter == "#" || strings.HasPrefix(filter, "chat/") {
			l.done(&command.Subscribe{Session: id, Epoch: r.Epoch(), Add: add})
		}
		if filter == "#" || filter == "set" {
			l.done(&command.PlainSubscribe{By: command.Owner{Session: id, Epoch: r.Epoch()}, Add: add})
		}
		l.done(&command.Release{Session: id, Epoch: r.Epoch()})
		return r
	}
	expect := func(want string) {
		t.Helper()
		all, err := l.s.ClientsOf("chat", "ann", 20)
		if got := strings.Join(all, " "); err != nil || got != want {
			t.Errorf("sessions %q, %v; want %q", got, err, want)
		}
	}
	for _, client := range []string{"a", "b", "c"} {
		visit(client, "set")
	}
	expect("b c")

	l.raise(3)
	mostPlain = 8
	visit("d", "set")
	visit("e", "#")
	visit("f", "") // it only publishes
	visit("tab1", "chat/#")
	visit("tab2", "chat/#")
	if r := visit("tab3", "chat/#"); r.Detail != "tab1" {
		t.Errorf("the third chat session: %+v", r)
	}
	expect("b c d e f tab2 tab3")
	visit("g", "set")
	visit("h", "set")
	if r := visit("i", "set"); r.Outcome != command.Limit || r.Limit != "limits.plain_sessions" {
		t.Errorf("above the limit: %+v", r)
	}
	if r := visit("b", "set"); !r.Present {
		t.Errorf("a known device at the limit: %+v", r)
	}
	expect("b c d e f g h tab3")
}

func TestSessionLimitsAreDeterministic(t *testing.T) {
	checkDeterministic(t, func(t *rapid.T) (entries []logentry.Entry) {
		l := newLog(t, nil)
		add := func(c command.Command) { entries = append(entries, l.entry(l.group("n1", c))) }
		add(&command.RaiseLevel{Level: 3})
		for epoch := range uint64(12) {
			id := SessionID{NS: "chat", User: "a", Client: rapid.SampledFrom([]string{"a", "b", "c", "d", "e", "f\x00"}).Draw(t, "client")}
			take := &command.Take{Session: id, Node: "n1", Boot: 1, Expiry: 99, MaxSessions: 2, MayUsePlain: rapid.Bool().Draw(t, "plain")}
			add(take)
			filters := []command.Subscription{{Filter: "t", QoS: 1}}
			switch rapid.IntRange(0, 4).Draw(t, "use") {
			case 0, 1:
				add(&command.Subscribe{Session: id, Epoch: epoch + 1, Add: filters})
			case 2:
				add(&command.PlainSubscribe{By: command.Owner{Session: id, Epoch: epoch + 1}, Add: filters})
			case 3:
				add(&command.Drop{Session: id})
			}
			add(&command.Release{Session: id, Epoch: epoch + 1})
		}
		return entries
	})
}
