package mqtt

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/config"
)

// TestLimitsAreOffAtZero checks that 0 turns each limit off: a node without any limit serves clients normally.
func TestLimitsAreOffAtZero(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		set := []string{"auth.register=open"}
		for _, k := range config.Keys() {
			if k.Section() == "limits" {
				set = append(set, k.Name+"=0")
			}
		}
		n := testcluster.Start(t, testcluster.Options{Set: set})
		for _, as := range mqtttest.Flavours {
			sim.Step(t, as.String(), func(t *testing.T) {
				room := as.String()
				o := mqtttest.Options{Flavour: as, User: "ann", ClientID: as.String(), Keep: true}
				ann := mqtttest.Dial(t, n.At(), o)
				if got := ann.Connack.Properties.ReceiveMaximum; as.Version == mqtttest.V5 && got != math.MaxUint16 {
					t.Errorf("the CONNACK says %d may be in flight", got)
				}
				bob := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true})
				bob.Subscribe(chat.MsgFilter(room))
				var ids []uint16
				text := strings.Repeat("x", 4<<10)
				for range 100 { // many at once, each with its answer
					id, err := ann.Send(mqtttest.Message(chat.SendTopic(room), text, 1))
					if err != nil {
						t.Fatal(err)
					}
					ids = append(ids, id)
				}
				for _, id := range ids {
					answer, err := ann.Outcome(id, 1)
					if err != nil || answer.ReasonCode >= 0x80 {
						t.Fatalf("%v, %#x %q", err, answer.ReasonCode, answer.Properties.ReasonString)
					}
				}
				ann.Publish(mqtttest.Message(chat.SendTopic(room), strings.Repeat("y", 1<<20), 2))
				ann.Publish(mqtttest.Message("chat/rooms/"+room+"/state/topic", `"z"`, 1))
				chat.Collect(t, bob, room, 1, 101)
				ann.Disconnect()
				if ann = mqtttest.Dial(t, n.At(), o); !ann.Connack.SessionPresent {
					t.Error("the session is gone")
				}
				will := mqtttest.Message(chat.SendTopic(room), "the will", 1)
				will.Properties = packets.Properties{}
				o.ClientID, o.Will = "will", &will
				mqtttest.Dial(t, n.At(), o).Cut()
				if e := chat.Collect(t, bob, room, 102, 1); e[0].Text() != "the will" {
					t.Errorf("got %q", e[0].Text())
				}
			})
		}
		guest := webtest.Caller{Addr: n.At().Web}
		for i := range 8 {
			guest.Must(t, "POST /users", map[string]any{"user": fmt.Sprint("new", i), "password": "long enough a word"})
		}
		ann := webtest.Login(t, n.At().Web, "ann", "x")
		for i := range 8 {
			ann.Must(t, "PUT /me/contacts/{user}", map[string]any{"user": fmt.Sprint("new", i)})
		}
		if status, text := ann.Send(t, "POST /rooms/by-http/messages", strings.Repeat("x", 1<<20), "Content-Type: text/plain"); status != http.StatusCreated {
			t.Errorf("a message by HTTP: %d %s", status, text)
		}
	})
}
