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

// TestChoicesAndMentions follows one room on a second device of a member, while choices and mentions change.
func TestChoicesAndMentions(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		do := cast(t, n, "Ann", "Bob")
		do("ann", "POST /rooms", `{"room":"r","kind":"public"}`)
		do("bob", "POST /rooms/r/join", "")
		bob, token := chat.Caller(t, n, mqtttest.Flavours[0], "bob"), chat.Login(t, n, "bob")
		follow := func(name, filter string) func(want string) {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob", ClientID: name})
			c.Subscribe(filter)
			return func(want string) {
				t.Helper()
				if got := string(c.Next().Payload); !shows(got, want) {
					t.Fatalf("%s: %s\nwant %s", filter, got, want)
				}
			}
		}
		get := func(path, want string) {
			t.Helper()
			if got := chat.MustRequest(t, n, token, "GET "+path, ""); !shows(got, want) {
				t.Fatalf("%s: %s\nwant %s", path, got, want)
			}
		}
		row, mark, edit := follow("rows", "chat/me/rooms"), follow("marks", "chat/me/read"), follow("edits", "chat/rooms/r/msg/edit")

		chat.Call(t, bob, "push.room", `{"room":"r","notify":"none","seconds":2}`)
		row(`"notify":"none","notify_own":"none","notify_until":`)
		sim.Sleep(t, 3*time.Second)
		get("/rooms/r", `"role":"member"}`)
		chat.Call(t, bob, "list.set", `{"room":"r","marked_unread":true}`)
		row(`"unread":0,"marked_unread":true}`)
		do("bob", "POST /rooms/r/messages", `{"data":{"text":"hi"}}`)
		row(`"text":"hi"}}`)

		seq := do("ann", "POST /rooms/r/messages", `{"data":{"text":"you"},"mentions":["bob"],"meta":{"a":1}}`)
		row(`"mentions":1}`)
		sim.Settle()
		do("ann", "POST /rooms/r/messages", `{"type":"edit","target":`+seq+`,"data":{"text":"nobody"},"mentions":[]}`)
		edit(`"mentions":[],"data"`)
		row(`"text":"nobody"}}`)
		mark(`{"room":"inbox~bob"…"unread":0}`)
		get("/rooms/r/messages?mention=bob", `"messages":[]`)
		get("/search?q=nobody", `"role":"owner"},"meta":{"a":1},"data":{"text":"nobody"}`)

		do("ann", "PATCH /rooms/r", `{"notify":"mentions"}`)
		row(`"notify":"mentions"}`)
		do("bob", "PATCH /me/rooms/r", `{"archived":true}`)
		get("/users/bob/export", `{"mark":{"room":"r",…"archived":true}}`)
		admin := chat.Login(t, n, "admin")
		export := chat.MustRequest(t, n, admin, "GET /rooms/r/export", "")
		if strings.Contains(export, "archived") {
			t.Errorf("the export of the room has private choices: %s", export)
		}
		chat.MustRequest(t, n, admin, "POST /rooms/copy/import", export)
		get("/rooms/copy", `"notify_default":"mentions"`)
		get("/rooms/copy/messages?mention=bob", `"messages":[]`)

		for _, bad := range [][2]string{
			{"push.room", `{"room":"r","notify":"loud"}`},
			{"push.room", `{"room":"r","notify":"none","seconds":-1}`},
			{"push.room", `{"room":"r","notify":"none","seconds":4294967296}`},
			{"list.set", `{"room":"r"}`},
			{"room.set", `{"room":"r","notify":""}`},
		} {
			if got := chat.TryCall(t, bob, bad[0], bad[1]); got.Error.Code != "bad_payload" {
				t.Errorf("%s: %+v", bad, got)
			}
		}
	})
}
