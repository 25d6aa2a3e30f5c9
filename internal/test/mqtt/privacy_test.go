package mqtt

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// payloadsOf returns the payloads that a client gets within the next seconds, one in each line.
func payloadsOf(t *testing.T, c *mqtttest.Client) string {
	t.Helper()
	sim.Sleep(t, 2*time.Second)
	c.Subscribe("chat/me/reply")
	c.Publish(mqtttest.Message("chat/me/rpc/whoami", "{}", 1))
	var all []string
	for pk := c.Next(); pk.TopicName != "chat/me/reply"; pk = c.Next() {
		all = append(all, string(pk.Payload))
	}
	return strings.Join(all, "\n")
}

// TestPrivacy lets Ann hide on one node while Bob is subscribed on another.
func TestPrivacy(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Nodes
		here, there := nodes[0], nodes[1]
		ann, bob, admin := chat.Login(t, here, "ann"), chat.Login(t, there, "bob"), chat.Login(t, there, "admin")
		setPrivacy := func(value string) chat.Reply {
			return chat.Request(t, here, ann, "PATCH /me/settings", `{"settings":{"madang.privacy":`+value+`}}`)
		}
		for _, bad := range []string{`true`, `[]`, `{"hide_presense":true}`, `{"hide_presence":"yes"}`} {
			if r := setPrivacy(bad); r.Status != http.StatusBadRequest {
				t.Errorf("%s: %v", bad, r)
			}
		}
		chat.MustRequest(t, there, bob, "POST /rooms", `{"room":"r","kind":"private"}`)
		chat.MustRequest(t, there, bob, "POST /rooms/r/invite", `{"user":"ann"}`)
		chat.MustRequest(t, here, ann, "POST /rooms/r/join", "")
		chat.MustRequest(t, there, bob, "POST /rooms/r/messages", `{"data":{"text":"hi"}}`)
		chat.MustRequest(t, there, bob, "PUT /me/contacts/ann", "")
		chat.MustRequest(t, here, ann, "PUT /me/contacts/bob", "")
		devices := 0
		open := func(n *testcluster.Node, user, filter string) *mqtttest.Client {
			devices++
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: user, ClientID: fmt.Sprint("c", devices)})
			c.Subscribe(filter)
			return c
		}
		expect := func(what string, c *mqtttest.Client, want string) {
			t.Helper()
			if got := payloadsOf(t, c); !shows(got, want) || want == "" && got != "" {
				t.Errorf("%s: %s\nwant %q", what, got, want)
			}
		}
		const offline = `{"status":"offline","devices":0}`
		open(here, "ann", "chat/rooms/r/msg/#")
		broken := open(nodes[2], "ann", "chat/rooms/r/msg/#")
		named, contacts := open(there, "bob", "chat/users/ann/presence"), open(there, "bob", "chat/users/+/presence")
		roster, receipts := open(there, "bob", "chat/rooms/r/presence"), open(there, "bob", "chat/rooms/r/receipts")
		own, ownReceipts := open(there, "ann", "chat/users/ann/presence"), open(there, "ann", "chat/rooms/r/receipts")
		broken.Cut() // its grace period keeps it in the room
		expect("before", named, `"status":"online"`)
		expect("before", roster, `"user":"ann"`)
		payloadsOf(t, contacts)

		setPrivacy(`{"hide_receipts":true,"hide_presence":true}`)
		expect("a follower", named, offline)
		expect("a contact", contacts, offline)
		expect("the roster", roster, `"event":"leave","user":"ann"`)

		payloadsOf(t, own)
		open(here, "ann", "chat/rooms/r/msg/#")
		chat.MustRequest(t, here, ann, "POST /rooms/r/read", `{"seq":2}`)
		for what, c := range map[string]*mqtttest.Client{"a follower": named, "a contact": contacts, "the roster": roster, "receipts": receipts} {
			expect(what+" while she hides", c, "")
		}
		expect("her own presence", own, `"status":"online"`)
		expect("her own receipts", ownReceipts, `"user":"ann","seq":2`)
		expect("a new follower", open(there, "bob", "chat/users/ann/presence"), offline)
		expectShown(t, there, bob, "GET /users/ann/presence", `{"user":"ann","status":"offline","devices":0}`)
		expectShown(t, there, bob, "GET /rooms/r/presence", `"online":[],"users":0,"connections":0`)
		expectShown(t, there, bob, "GET /rooms/r/online", `"online":[]`)
		expectShown(t, there, ann, "GET /users/ann/presence", `"status":"online"`)
		expectShown(t, there, admin, "GET /users/ann/devices", `"connected":true`)
		expectShown(t, there, admin, "GET /rooms/r/export", `{"mark":{"user":"ann","seq":2`)
		expectShown(t, there, ann, "GET /rooms/r/members?q=ann", `"read":2`)
		for line, mark := range map[string]string{"GET /rooms/r/members?q=ann": `"read"`, "GET /rooms/r/export": `{"mark":{"user":"ann"`} {
			if got := chat.MustRequest(t, there, bob, line, ""); strings.Contains(got, mark) {
				t.Errorf("%s has her mark: %s", line, got)
			}
		}
		phone := open(here, "ann", "chat/me/signal")
		for _, body := range []string{`{"data":"ring"}`, `{"data":"ring","device":"none"}`} {
			if got := chat.MustRequest(t, there, bob, "POST /users/ann/signal", body); got != `{"devices":0}` {
				t.Errorf("the signal %s: %s", body, got)
			}
		}
		expect("her phone", phone, `"ring"`)

		setPrivacy("null")
		expect("a follower afterwards", named, `"status":"online"`)
		expect("the roster afterwards", roster, `"event":"join","user":"ann"`)
		expectShown(t, there, bob, "GET /rooms/r/members?q=ann", `"read":2`)
	})
}
