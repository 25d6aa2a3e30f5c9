package calls

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// received returns what a client has got within a few seconds.
func received(t *testing.T, c *mqtttest.Client) string {
	sim.Sleep(t, 3*time.Second)
	var all strings.Builder
	for c.Waiting() > 0 {
		pk := c.Next()
		fmt.Fprintf(&all, "%s %s\n", pk.TopicName, pk.Payload)
	}
	return all.String()
}

// Sam makes a room with vera, whose device reads all her rooms on another node.
func TestRoomShowsPresenceOnlyAfterItIsAccepted(t *testing.T) {
	const direct = "dm~sam~vera"
	for name, c := range map[string]struct{ room, create, body, accept, answer string }{
		"direct": {direct, "POST /rooms/" + direct + "/messages", `{"data":{},"silent":true}`, "/messages", `{"data":"hi"}`},
		"group":  {"g", "POST /rooms", `{"room":"g","kind":"private","members":["vera"]}`, "/join", ""},
		"public": {"g", "POST /rooms", `{"room":"g","kind":"public","members":["vera"]}`, "/messages", `{"data":"hi"}`},
	} {
		sim.Run(t, name, func(t *testing.T) {
			nodes := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Nodes
			room, isClosed := "/rooms/"+c.room, name != "public"
			expect := func(user, line, body string, texts ...string) {
				t.Helper()
				chat.ExpectTexts(t, nodes[0], user, line, body, texts...)
			}
			phone := mqtttest.Dial(t, nodes[1].At(), mqtttest.Options{User: "vera", ClientID: "phone"})
			phone.Subscribe("chat/rooms/+/msg/#", "chat/me/signal")
			expect("sam", c.create, c.body, `!"code"`)
			expect("sam", "POST "+room+"/messages", `{"data":"are you there?"}`, `"seq"`)
			watcher := mqtttest.Dial(t, nodes[2].At(), mqtttest.Options{User: "sam", ClientID: "watcher"})
			topics := "chat" + room
			watcher.Subscribe("chat/users/vera/presence", topics+"/presence", topics+"/occupancy", topics+"/receipts")
			expect("vera", "POST "+room+"/read", `{"delivered":2}`, `"delivered":2`)
			if got := received(t, watcher); strings.Contains(got, `"vera"`) || strings.Contains(got, "/vera/") ||
				!strings.Contains(got, `"users":0`) {
				t.Errorf("before vera accepts, sam gets %s", got)
			}
			expect("sam", "GET /users/vera/presence", "", code("forbidden"))
			expect("sam", "GET "+room+"/presence", "", `!"vera"`, `"users":0`)
			expect("sam", "GET "+room+"/online", "", `!"vera"`, `"online":[]`)
			expect("sam", "GET "+room+"/members?after=sam", "", "vera", `!"delivered":2`)
			if isClosed {
				expect("vera", "GET /users/sam/presence", "", "online")
				expect("sam", "GET /users/vera/keys", "", `"devices":[]`)
				expect("sam", "POST /users/vera/signal", `{"data":"ring"}`, `"devices":0`)
				if got := received(t, phone); !strings.Contains(got, "ring") {
					t.Errorf("vera gets no signal: %s", got)
				}
			}

			expect("vera", "POST "+room+c.accept, c.answer, `"seq"`)
			got := received(t, watcher)
			isOnline := strings.Contains(got, `"online","devices":1`)
			if !strings.Contains(got, `"event":"join","user":"vera"`) || isOnline != isClosed {
				t.Errorf("after vera accepts, sam gets %s", got)
			}
			expect("sam", "GET "+room+"/online", "", "vera")
		})
	}
}

func TestManagedRoomShowsPresenceAtOnce(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "vera"}).Subscribe("chat/rooms/+/msg/#")
		chat.ExpectTexts(t, n, "admin", "PUT /rooms/order", `{"members":[{"user":"sam"},{"user":"vera"}]}`, "order")
		sim.Sleep(t, 3*time.Second)
		chat.ExpectTexts(t, n, "sam", "GET /users/vera/presence", "", "online")
		chat.ExpectTexts(t, n, "sam", "GET /rooms/order/online", "", "vera")
	})
}
