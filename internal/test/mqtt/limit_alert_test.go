package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/protocol/limit"
)

// exceeder has a low value for a limit, and a way to exceed it.
type exceeder struct {
	value  string
	exceed func(t *testing.T, n *testcluster.Node, clients []*mqtttest.Client)
}

func dialMore(t *testing.T, n *testcluster.Node, _ []*mqtttest.Client) {
	for range 10 {
		if c, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{User: "user0"}); err == nil {
			c.Disconnect()
		}
	}
}

func writeMuch(t *testing.T, _ *testcluster.Node, clients []*mqtttest.Client) {
	message := mqtttest.Message("chat/rooms/lobby/send", strings.Repeat("x", 100), 1)
	for range 30 {
		for _, c := range clients {
			if _, err := c.Send(message); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func postOften(line, body string) func(*testing.T, *testcluster.Node, []*mqtttest.Client) {
	return func(t *testing.T, n *testcluster.Node, _ []*mqtttest.Client) {
		for range 10 {
			webtest.Caller{Addr: n.At().Web}.Send(t, line, body)
		}
	}
}

var exceeders = map[limit.Key]exceeder{
	limit.ConnectionsPerAddress:    {"6", dialMore},
	limit.ConnectRate:              {"2", dialMore},
	limit.RegisterRate:             {"1", postOften("POST /users", `{"user":"new","password":"a long password"}`)},
	limit.VisitorsPerHour:          {"1", postOften("POST /support/shop/visitor", `{}`)},
	limit.AddressMessagesPerSecond: {"2", writeMuch},
	limit.AddressBytesPerSecond:    {"200", writeMuch},
	limit.RoomMessagesPerSecond:    {"2", writeMuch},
	limit.RoomBytesPerSecond:       {"200", writeMuch},
}

// The limits of other scopes need no address or user of a refusal; package limit tests them.
func TestSharedLimitsAlertOnlyForSeveralUsers(t *testing.T) {
	t.Parallel()
	for _, k := range limit.Keys() {
		if k.Scope() != limit.OfAddress && k.Scope() != limit.OfRoom {
			continue
		}
		for _, users := range []int{1, 6} {
			sim.Run(t, fmt.Sprint(k, " ", users), func(t *testing.T) {
				sim.Only(t)
				e, ok := exceeders[k]
				if !ok {
					t.Fatal("add the limit to exceeders")
				}
				set := []string{k.String() + "=" + e.value, "limits.message=1KiB", "auth.register=open"}
				n := testcluster.Start(t, testcluster.Options{Set: set, Desk: true})
				var clients []*mqtttest.Client
				for i := range 6 {
					o := mqtttest.Options{User: fmt.Sprint("user", i%users), ClientID: fmt.Sprint("tab", i)}
					clients = append(clients, mqtttest.Dial(t, n.At(), o))
				}
				e.exceed(t, n, clients)
				sim.Sleep(t, 15*time.Second)
				if n.Metric(fmt.Sprintf("madang_limit_refusals_total{limit=%q}", k)) == 0 {
					t.Fatal("the limit had no effect")
				}
				if alerts := fmt.Sprint(n.Alerts()); strings.Contains(alerts, k.String()) != (users > 1) {
					t.Errorf("the alerts are %s", alerts)
				}
				for _, c := range clients {
					c.Cut()
				}
				sim.Sleep(t, 3*time.Minute)
				if alerts := fmt.Sprint(n.Alerts()); strings.Contains(alerts, "limit_reached") {
					t.Errorf("the alert stays: %s", alerts)
				}
			})
		}
	}
}

func TestWriteRateOfGuestsAlertsOnlyForSeveralGuests(t *testing.T) {
	t.Parallel()
	for _, guests := range []int{1, 6} {
		sim.Run(t, fmt.Sprint(guests), func(t *testing.T) {
			sim.Only(t)
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.messages_per_second=2", "auth.guest=read"}})
			for range guests {
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{})
				for range 60 {
					if _, err := c.Send(mqtttest.Message("chat/rooms/lobby/cheer/heart", "", 1)); err != nil {
						t.Fatal(err)
					}
				}
			}
			sim.Sleep(t, 15*time.Second)
			if n.Metric(`madang_limit_refusals_total{limit="limits.messages_per_second"}`) == 0 {
				t.Fatal("the limit had no effect")
			}
			if alerts := fmt.Sprint(n.Alerts()); strings.Contains(alerts, "limits.messages_per_second") != (guests > 1) {
				t.Errorf("the alerts are %s", alerts)
			}
		})
	}
}
