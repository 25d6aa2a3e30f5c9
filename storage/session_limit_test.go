package storage

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// A new session replaces the oldest one that was disconnected and never resumed. Connected and resumed sessions, and
// devices with push tokens, stay.
func TestAbandonedSessionsMakeRoom(t *testing.T) {
	id := func(client string) SessionID { return SessionID{NS: "chat", User: "ann", Client: client} }
	for _, level := range []int{1, 2} {
		l := newTestLog(t)
		l.boot("a")
		if level == 2 {
			l.raise(2)
		}
		take := func(client string) command.Result {
			c := taking(id(client), 3600)
			c.MaxSessions = 5
			return l.do(c)
		}
		visit := func(client string) {
			l.now++
			l.done(&command.Release{Session: id(client), Epoch: take(client).Epoch})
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
		if r.Outcome != command.Done || take("tab4").Outcome != command.Done {
			t.Errorf("at level 2: %+v", r)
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
