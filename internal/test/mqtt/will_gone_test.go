package mqtt

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestADeletedUserHasNoWill deletes a connected user. The connection ends without a DISCONNECT, but the will must not
// be published, neither as a message nor as a live value. This must hold with and without a stored session.
func TestADeletedUserHasNoWill(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		admin := chat.Login(t, n, "admin")
		room := chat.Room(t)
		watcher := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "w-" + as.String()})
		watcher.Say(room, "here")
		watcher.Subscribe("chat/rooms/"+room+"/msg/#", "chat/rooms/"+room+"/live/#")
		for _, mode := range []string{"anonymise", "erase"} {
			for _, keep := range []bool{false, true} {
				for _, live := range []bool{false, true} {
					user := "gone-" + mode[:1]
					if keep {
						user += "-kept"
					}
					topic := chat.SendTopic(room)
					if live {
						user += "-live"
						topic = "chat/rooms/" + room + "/live/mood/"
					}
					user += "-" + as.String()
					if live {
						topic += user
					}
					will := mqtttest.Message(topic, "my will", 1)
					c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: user, ClientID: "d", Keep: keep, Will: &will})
					chat.MustRequest(t, n, admin, "DELETE /users/"+user+"?mode="+mode, "")
					c.Ended()
				}
			}
		}
		chat.ExpectNothing(t, watcher)
		if got := chat.HeadSeq(t, n, room); got != 1 {
			t.Errorf("the room has %d entries", got)
		}
	})
}
