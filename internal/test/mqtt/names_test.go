package mqtt

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestNewNames checks that presence contains names and avatars. After a change the readers of a room that the user is in
// get it, as do the user's contacts, on any node. It makes no difference to contacts whether the user is online.
func TestNewNames(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		const room, user = "chat/rooms/r/presence", "chat/users/ann/presence"
		n, other := nodes[0], nodes[len(nodes)-1]
		chat.OpenRoom(t, nodes, "r")
		ann, bob := chat.Caller(t, n, mqtttest.Flavours[1], "ann"), chat.Caller(t, other, mqtttest.Flavours[1], "bob")
		chat.Call(t, ann, "user.set", `{"user":"ann","name":"Ann","attributes":{"avatar":"/1.png"}}`)
		chat.Call(t, ann, "contacts.add", `{"user":"bob"}`)
		chat.Call(t, bob, "contacts.add", `{"user":"ann"}`)
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "ann", ClientID: "reader"})
		reader.Subscribe("chat/rooms/r/msg/#")
		watcher := func(filter string) *mqtttest.Client {
			c := mqtttest.Dial(t, other.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "bob", ClientID: filter})
			c.Subscribe(filter)
			return c
		}
		inRoom, contact, named := watcher(room), watcher("chat/users/+/presence"), watcher(user)
		sees(t, inRoom, `"user":"ann","name":"Ann","avatar":"/1.png"`)
		sees(t, contact, `"name":"Ann","avatar":"/1.png"`)
		sees(t, named, `"name":"Ann","avatar":"/1.png"`)
		chat.Call(t, ann, "user.set", `{"user":"ann","name":"Anna","attributes":{"avatar":null}}`)
		sees(t, inRoom, `"event":"update","user":"ann","name":"Anna","devices":1}`)
		sees(t, contact, `"name":"Anna"`)
		sees(t, named, `"name":"Anna"`)
		reader.Disconnect()
		ann.Disconnect()
		sees(t, contact, `"status":"offline"`)
		sees(t, named, `"status":"offline"`)
		chat.MustRequest(t, other, chat.Login(t, other, "admin"), "PATCH /users/ann", `{"attributes":{"level":7}}`)
		sees(t, contact, `"name":"Anna","level":7`)
		sees(t, named, `"name":"Anna","level":7`)
	})
}
