package mqtt

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// historyStage is a node with ann's private room r. bob is a member, and the entries 2 and 3 are messages.
type historyStage struct {
	t      *testing.T
	n      *testcluster.Node
	tokens map[string]string
}

func newHistoryStage(t *testing.T) *historyStage {
	n := testcluster.Start(t, testcluster.Options{Memory: true, Set: []string{"auth.admins=admin"}})
	s := &historyStage{t, n, map[string]string{}}
	s.expect("ann", "POST /rooms", `{"room":"r"}`, `"kind":"private"`)
	s.expect("ann", "POST /rooms/r/invite", `{"user":"bob"}`, `"seq":1`)
	s.expect("ann", "POST /rooms/r/messages", `{"data":{"text":"one"}}`, `"seq":2`)
	s.expect("ann", "POST /rooms/r/messages", `{"data":{"text":"two"}}`, `"seq":3`)
	return s
}

// expect makes a request, checks its answer as shows does, and returns the answer.
func (s *historyStage) expect(user, line, body, want string) string {
	s.t.Helper()
	if s.tokens[user] == "" {
		s.tokens[user] = chat.Login(s.t, s.n, user)
	}
	got := chat.Request(s.t, s.n, s.tokens[user], line, body).Body
	if !shows(got, want) {
		s.t.Fatalf("%s of %s: %s\nwant %s", line, user, got, want)
	}
	return got
}

// expectMessages checks the payloads that a client gets within a second.
func (s *historyStage) expectMessages(c *mqtttest.Client, want ...string) {
	s.t.Helper()
	for _, w := range want {
		if got := string(c.Next().Payload); !shows(got, w) {
			s.t.Fatalf("got %s\nwant %s", got, w)
		}
	}
	sim.Sleep(s.t, time.Second)
	chat.ExpectNothing(s.t, c)
}

func TestHistoryIsHiddenFromNewMembers(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newHistoryStage(t)
		s.expect("ann", "PATCH /rooms/r", `{"history":"some"}`, `"bad_payload"`)
		s.expect("bob", "PATCH /rooms/r", `{"history":"joined"}`, `"forbidden"`)
		s.expect("ann", "PATCH /rooms/r", `{"history":"joined","kind":"public"}`, `"conflict"`)
		s.expect("ann", "PATCH /rooms/r", `{"history":"joined"}`, `"history":"joined"`)
		s.expect("ann", "POST /rooms/r/invite", `{"user":"cat"}`, `"seq":4`)
		s.expect("ann", "POST /rooms/r/invite", `{"user":"admin"}`, `"seq":5`)
		s.expect("ann", "PATCH /rooms/r", `{"history":"joined","name":"again"}`, `"history":"joined"`)
		s.expect("cat", "GET /rooms", "", `"read":4,"unread":0,"visible_from":4`)
		for _, user := range []string{"bob", "admin"} {
			s.expect(user, "GET /rooms/r/messages", "", `"one"…"first":1,`)
		}

		sim.Step(t, "the gap is reported once", func(*testing.T) {
			s.expect("cat", "POST /sync", `{"r":0}`, `"from":1,"to":5,"gap":true,"first":4,"live":true,"messages":[{"room":"r","seq":4,`)
			s.expect("cat", "POST /sync", `{"r":3}`, `"gap":false`)
			s.expect("cat", "GET /rooms/r/events?after=0&wait=1", "", `"next":5,"gap":{"from":1,"to":3,"first":4}`)
			o := mqtttest.Options{User: "cat", ClientID: "phone", Keep: true}
			c := mqtttest.Dial(t, s.n.At(), o)
			c.Subscribe("chat/me/sync", "$since/0/chat/rooms/r/msg/#")
			s.expectMessages(c, `"from":1,"to":3,…"gap":true,"first":4,`, `"seq":4,`, `"seq":5,`, `"from":4,"to":5,…"gap":false,"first":4,"live":true`)
			s.expect("ann", "POST /rooms/r/messages", `{"type":"edit","target":2,"data":{"text":"uno"}}`, `"seq":6`)
			s.expectMessages(c, `"seq":6,…"type":"edit"…"target":2,"data":{},"deleted":true}`)
			c.Disconnect()
			s.expectMessages(mqtttest.Dial(t, s.n.At(), o), `"gap":false`)
		})

		sim.Step(t, "an import keeps the limits", func(*testing.T) {
			s.expect("bob", "POST /rooms/r/clear", `{"seq":2}`, `"visible_from":3`)
			s.expect("admin", "POST /rooms/copy/import", s.expect("admin", "GET /rooms/r/export", "", `"history_from":4`), `"room":"copy"`)
			s.expect("cat", "GET /rooms/copy", "", `"history":"joined"…"visible_from":4`)
			s.expect("bob", "GET /rooms/copy", "", `"visible_from":3`)
			s.expect("ann", "POST /rooms/copy/role", `{"user":"cat","role":"owner"}`, `"changed":true`)
			s.expect("admin", "POST /rooms/part/import", s.expect("cat", "GET /rooms/copy/export", "", `"first":4`), `"room":"part"`)
			s.expect("ann", "GET /rooms/part/messages", "", `{"messages":[],"head":7,"first":4,`)
		})

		sim.Step(t, "the setting ends", func(*testing.T) {
			c := mqtttest.Dial(t, s.n.At(), mqtttest.Options{User: "cat", ClientID: "web"})
			c.Subscribe("chat/rooms/r/head")
			s.expectMessages(c, `"seq":6,`)
			s.expect("ann", "PATCH /rooms/r", `{"history":"all"}`, `"room":"r"`)
			s.expectMessages(c, `"text":"two"`)
			s.expect("ann", "PATCH /rooms/r", `{"history":"joined"}`, `"history":"joined"`)
			s.expect("cat", "GET /rooms/r/messages", "", `"uno"…"first":1,`)
			if got := s.expect("ann", "PATCH /rooms/copy", `{"kind":"public"}`, `"kind":"public"`); strings.Contains(got, "history") {
				t.Errorf("a public room hides its history: %s", got)
			}
			s.expect("cat", "GET /rooms/copy/messages", "", `"uno"…"first":1,`)
		})
	})
}

func TestHistoryIsClearedForOneMember(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newHistoryStage(t)
		s.expect("ann", "PATCH /rooms/r", `{"kind":"public"}`, `"kind":"public"`)
		s.expect("cat", "POST /rooms/r/clear", "", `"not_member"`)
		s.expect("bob", "POST /rooms/r/clear", `{"seq":0}`, `"unread":2,`)
		s.expect("bob", "POST /rooms/r/clear", `{"seq":2}`, `"read":2,"unread":1,…"two"…"visible_from":3`)
		s.expect("bob", "POST /rooms/r/clear", `{"seq":1}`, `"visible_from":3`)

		s.expect("bob", "POST /rooms/r/read", `{"seq":3}`, `"unread":0`)
		sim.Settle()
		other := mqtttest.Dial(t, s.n.At(), mqtttest.Options{User: "bob", ClientID: "other"})
		other.Subscribe("chat/me/rooms")
		s.expect("bob", "POST /rooms/r/clear", `{"seq":99}`, `"unread":0,"visible_from":4`)
		s.expectMessages(other, `"unread":0,"visible_from":4`)
		s.expect("ann", "POST /rooms/r/messages", `{"data":{"text":"three"}}`, `"seq":4`)
		s.expect("bob", "GET /rooms/r/messages", "", `{"messages":[{"room":"r","seq":4,`)
		s.expect("bob", "GET /users/bob/export", "", `"since":1,"cleared":3`)
		s.expect("ann", "GET /rooms/r/messages", "", `"one"`)

		s.expect("bob", "POST /rooms/r/leave", "", `"room":"r"`)
		s.expect("bob", "POST /rooms/r/join", "", `"role":"member"`)
		s.expect("bob", "GET /rooms/r/messages", "", `{"messages":[{"room":"r","seq":4,`)
	})
}

func TestHiddenMessagesHaveNoMentionsAndNoThreads(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		s := newHistoryStage(t)
		s.expect("ann", "PATCH /rooms/r", `{"history":"joined"}`, `"history":"joined"`)
		s.expect("ann", "POST /rooms/r/invite", `{"user":"cat"}`, `"seq":4`)
		s.expect("bob", "POST /rooms/r/read", `{"seq":4}`, `"unread":0`)
		s.expect("ann", "POST /rooms/r/messages", `{"type":"edit","target":2,"mentions":["bob","cat"],"data":{"text":"uno"}}`, `"seq":5`)
		sim.Settle()
		s.expect("cat", "GET /me/inbox", "", `"head":1,`)
		s.expect("bob", "GET /me/inbox", "", `"head":2,…"unread":2`)
		s.expect("bob", "POST /rooms/r/clear", `{"seq":2}`, `"visible_from":3`)
		s.expect("bob", "GET /me/inbox", "", `"head":2,…"unread":1`)

		s.expect("ann", "POST /rooms/r/messages", `{"thread":2,"data":{"text":"answer"}}`, `"seq":6`)
		s.expect("ann", "GET /rooms/r/threads", "", `"uno"`)
		s.expect("cat", "GET /rooms/r/threads", "", `{"messages":[],`)
		s.expect("cat", "GET /rooms/r/messages?view=timeline", "", `{"messages":[{"room":"r","seq":4,…"answer"`)
	})
}
