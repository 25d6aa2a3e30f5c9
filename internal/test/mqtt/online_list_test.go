package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestListOfManyUsers checks that the users of a room with too many for a roster can be listed, over all nodes and in
// pages. Admins also get the occupancy of all rooms, as from $all/.
func TestListOfManyUsers(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		const many = 105
		chat.OpenRoom(t, nodes, "r")
		clients := make([]*mqtttest.Client, many)
		for i := range clients {
			clients[i] = mqtttest.Dial(t, nodes[i%len(nodes)].At(), mqtttest.Options{Flavour: mqtttest.Flavours[i%2], User: fmt.Sprintf("u%03d", i), ClientID: "c"})
			clients[i].Subscribe(chat.MsgFilter("r"))
		}
		second := mqtttest.Dial(t, nodes[len(nodes)-1].At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "u000", ClientID: "second"})
		second.Subscribe(chat.MsgFilter("r"))
		for _, n := range nodes {
			users, admin := chat.Login(t, n, "reader"), chat.Login(t, n, "admin")
			sim.Eventually(t, "the node knows that many are online", func() bool {
				return strings.Contains(chat.MustRequest(t, n, users, "GET /rooms/r/presence", ""), `"mode":"count"`)
			})
			seen := 0
			for after, more := "", true; more; {
				var page struct {
					Online []struct {
						User    string
						Devices int
					}
					Missing []string
					Next    string
					More    bool
				}
				if err := json.Unmarshal([]byte(chat.MustRequest(t, n, users, "GET /rooms/r/online?limit=40&after="+after, "")), &page); err != nil {
					t.Fatal(err)
				}
				for _, o := range page.Online {
					if want := fmt.Sprintf("u%03d", seen); o.User != want || (o.Devices == 2) != (seen == 0) {
						t.Fatalf("%+v in place of %s", o, want)
					}
					seen++
				}
				if len(page.Missing) > 0 {
					t.Fatalf("no answer from %v", page.Missing)
				}
				after, more = page.Next, page.More
			}
			if seen != many {
				t.Errorf("%d users of %d", seen, many)
			}
			sim.Eventually(t, "the node knows all connections", func() bool {
				got := chat.MustRequest(t, n, admin, "GET /occupancy", "")
				return strings.HasPrefix(got, `{"rooms":[{"room":"r","kind":"public","name":"","users":`) && strings.Contains(got, fmt.Sprintf(`"connections":%d}],"more":false}`, many+1))
			})
			if got := chat.Request(t, n, users, "GET /occupancy", ""); got.Status != 403 {
				t.Errorf("a user gets the occupancy: %v", got)
			}
		}
	})
}
