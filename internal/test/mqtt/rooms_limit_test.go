package mqtt

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestDirectRoomsTakeNoPlace checks direct rooms that other users open. They must not count against the user's limit of
// rooms, nor displace rooms from a filter on the joined rooms. Rooms that the user creates by sending do count.
func TestDirectRoomsTakeNoPlace(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.rooms_per_user=3"}})
		ann := chat.Caller(t, n, mqtttest.Flavours[1], "ann")
		for i := range 7 { // in byte order between the rooms below
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprintf("x%d", i), ClientID: "x"})
			c.Publish(mqtttest.Message("chat/users/ann/send", "hello", 1))
		}
		owner := chat.Caller(t, n, mqtttest.Flavours[1], "owner")
		for _, room := range []string{"a", "z"} {
			chat.Call(t, owner, "room.create", `{"room":"`+room+`","kind":"public"}`)
			chat.Call(t, owner, "room.invite", `{"room":"`+room+`","user":"ann"}`)
		}
		chat.Call(t, owner, "room.create", `{"room":"more","kind":"public"}`)
		ann.Say("made", "1")
		sim.Eventually(t, "ann's list has all of them", func() bool {
			rooms, err := n.Store().UserRooms("chat", "ann", "", 99)
			return err == nil && len(rooms) == 10
		})
		if r := chat.TryCall(t, owner, "room.invite", `{"room":"more","user":"ann"}`); r.Error.Code != "limit" {
			t.Errorf("a fourth room: %+v", r)
		}
		for i, as := range mqtttest.Flavours {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: as.String()})
			c.Subscribe("chat/me/error", "chat/rooms/+/msg/#")
			pk := mqtttest.Message(chat.SendTopic("other"), "refused", 1)
			if ack := c.Publish(pk); as.Version == mqtttest.V5 && ack.ReasonCode < 0x80 {
				t.Errorf("%s: %#x", as, ack.ReasonCode)
			}
			if pk := c.Next(); !strings.Contains(string(pk.Payload), `"code":"limit"`) {
				t.Errorf("%s: %s %s", as, pk.TopicName, pk.Payload)
			}
			c.Say("made", fmt.Sprint(i)) // the room exists, so it can be written to
			c.Next()
			for _, room := range []string{"a", "z"} {
				owner.Say(room, "to the members")
				if pk := c.Next(); !strings.Contains(pk.TopicName, "/rooms/"+room+"/") {
					t.Errorf("%s: %s", as, pk.TopicName)
				}
			}
		}
	})
}
