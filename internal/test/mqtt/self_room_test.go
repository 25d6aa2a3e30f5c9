package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestRoomWithOneself(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const notes = "dm~ann~ann"
		n := testcluster.Start(t, testcluster.Options{})
		ann, bob, admin := chat.Login(t, n, "ann"), chat.Login(t, n, "bob"), chat.Login(t, n, "admin")
		chat.MustRequest(t, n, ann, "PUT /me/blocks/bob", "")
		phone := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "phone"})
		phone.Subscribe(chat.MsgFilter(notes))
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "web"}).Publish(mqtttest.Message("chat/users/ann/send", "milk", 1))
		if got := chat.Parse(t, phone.Next()); got.Text() != "milk" {
			t.Errorf("the second device got %q", got.Text())
		}
		expectShown(t, n, ann, "GET /rooms?consistency=strong", `"room":"dm~ann~ann","kind":"direct"…"peer":{"user":"ann"}`)
		expectShown(t, n, ann, "GET /rooms/"+notes+"/members", `{"members":[{"user":"ann"…"read":1…"total":1`)
		expectShown(t, n, ann, "GET /users/ann/export", `"text":"milk"`)
		for _, line := range []string{"POST /rooms/" + notes + "/messages", "GET /rooms/" + notes + "/messages"} {
			if r := chat.Request(t, n, bob, line, `{"data":{"text":"mine"}}`); r.Status < 400 {
				t.Errorf("another user: %s: %v", line, r)
			}
		}

		list := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "list"})
		list.Subscribe("chat/me/rooms")
		chat.MustRequest(t, n, ann, "PATCH /users/ann", `{"name":"Annie"}`)
		for row := ""; !strings.Contains(row, `"peer":{"user":"ann","name":"Annie"}`); {
			row = string(list.Next().Payload)
		}

		export := chat.MustRequest(t, n, admin, "GET /rooms/"+notes+"/export", "")
		other := testcluster.Start(t, testcluster.Options{})
		chat.MustRequest(t, other, chat.Login(t, other, "admin"), "POST /rooms/"+notes+"/import", export+"\n", "Content-Type: application/x-ndjson")
		expectShown(t, other, chat.Login(t, other, "ann"), "GET /rooms/"+notes+"/messages", `"text":"milk"`)

		chat.MustRequest(t, n, ann, "DELETE /users/ann?mode=anonymise", "")
		sim.Eventually(t, "the room is deleted with its user", func() bool { return chat.HeadSeq(t, n, notes) == 0 })
	})
}
