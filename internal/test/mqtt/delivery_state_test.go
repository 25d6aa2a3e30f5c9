package mqtt

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/inspect"
)

// Each user is named after the state that the call must report. Their devices are on another node than the call.
func TestDeliveryNamesEachCause(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		c.Meet()
		here, there := c.Leader(), c.Followers()[0]
		admin, ann := chat.Login(t, here, "admin"), chat.Caller(t, here, v5, "ann")
		chat.Call(t, ann, "room.create", `{"room":"team","kind":"public"}`)
		chat.Call(t, ann, "room.create", `{"room":"board","kind":"private"}`)
		chat.Login(t, there, "no_session")
		sim.Settle()
		var users []string
		device := func(user string, o options, qos byte, filters ...string) client {
			o.User, o.ClientID, o.Flavour = user, "phone", v5
			users = append(users, user)
			d := dial(t, there, o)
			for _, f := range filters {
				d.SubscribeAs(nil, filter{Filter: f, Qos: qos})
			}
			return d
		}
		team, keep := chat.MsgFilter("team"), options{Keep: true}
		device("acknowledged", options{}, 1, team)
		left := device("acknowledged.offline", keep, 1, team)
		device("sent", options{}, 0, team)
		device("unacknowledged", options{Manual: true}, 1, team)
		device("waiting", options{Manual: true, ReceiveMaximum: 1}, 1, team)
		device("waiting.offline", keep, 1, team).Disconnect()
		device("not_kept", keep, 0, team).Disconnect()
		device("no_filter", options{}, 1, chat.MsgFilter("temp"))
		device("no_filter.offline", keep, 1, "chat/rooms/team/msg/image").Disconnect()
		device("not_member", options{}, 1, "chat/#")
		device("no_access", keep, 1, team)
		chat.Call(t, ann, "mod.ban", `{"room":"team","user":"no_access"}`)
		device("unknown", keep, 0, team).Disconnect()
		chat.Call(t, ann, "room.set", `{"room":"team","guest":"read"}`)
		sim.Settle()
		guest := dial(t, there, options{Flavour: v5})
		guest.Subscribe(team)
		ann.Say("team", "earlier")
		ann.Say("team", "this one")
		ann.Say("board", "private")
		seq := chat.HeadSeq(t, here, "team")
		sim.Settle()
		left.Disconnect()
		sim.Sleep(t, time.Second)
		dial(t, there, options{User: "unknown", ClientID: "phone", Flavour: v5, Keep: true})
		device("subscribed_later", options{}, 1, team)
		device("subscribed_later.offline", keep, 1, team).Disconnect()
		sim.Settle()

		ask := func(room string, seq uint64, user string) inspect.MessageDelivery {
			path := fmt.Sprintf("/rooms/%s/messages/%d/delivery?user=%s", room, seq, user)
			return getAs[inspect.MessageDelivery](t, here, admin, path)
		}
		for _, user := range append(users, "no_session", "no_such_user") {
			want, _, isOffline := strings.Cut(user, ".")
			got := ask("team", seq, user)
			if got.State != want || got.Detail == "" || len(got.Silent) > 0 {
				t.Errorf("%s: %+v", user, got)
			}
			if len(got.Devices) > 0 && (got.Devices[0].Node == there.Name()) == (isOffline || want == "not_kept") {
				t.Errorf("%s is on the wrong node: %+v", user, got.Devices)
			}
		}
		guests := getAs[inspect.ClientList](t, here, admin, "/clients?q=guest~").Clients
		if got := ask("team", seq, guests[0].User); got.State != "acknowledged" {
			t.Errorf("a guest: %+v", got)
		}
		want := []inspect.DeliveryFilter{{Filter: chat.MsgFilter("temp"), QoS: 1}}
		if got := ask("team", seq, "no_filter").Devices; len(got) != 1 || !slices.Equal(got[0].Filters, want) {
			t.Errorf("the filters of a device: %+v", got)
		}
		found := getAs[inspect.ClientList](t, here, admin, "/clients?q=no_filter").Clients
		if len(found) != 1 || !slices.Equal(found[0].Filters, []string{chat.MsgFilter("temp")}) {
			t.Errorf("the filters of a client: %+v", found)
		}
		for _, user := range []string{"acknowledged", "no_session"} {
			if got := ask("board", chat.HeadSeq(t, here, "board"), user); got.State != "not_member" {
				t.Errorf("%s in a private room: %+v", user, got)
			}
		}

		c.Isolate(there)
		for _, user := range []string{"no_session", "no_such_user", "acknowledged"} {
			if got := ask("team", seq, user); got.State != "unknown" || !slices.Equal(got.Silent, []string{there.Name()}) {
				t.Errorf("%s with a silent node: %+v", user, got)
			}
		}
		c.Heal()
	})
}

func TestDeliveryIsForAdminsAndAuditors(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var log process.Output
		n := testcluster.Start(t, testcluster.Options{Log: &log, Set: []string{"auth.auditors=eve"}})
		mqtttest.Dial(t, n.At(), options{User: "ann"}).Say("team", "hello")
		for _, tc := range []struct {
			caller, seq string
			status      int
		}{
			{"ann", "1", http.StatusForbidden},
			{"eve", "1", http.StatusOK},
			{"admin", "0", http.StatusNotFound},
			{"admin", "2", http.StatusNotFound},
		} {
			r := chat.Request(t, n, chat.Login(t, n, tc.caller), "GET /rooms/team/messages/"+tc.seq+"/delivery?user=ann", "")
			if r.Status != tc.status || strings.Contains(r.String(), "hello") {
				t.Errorf("%s asks for %s: %s", tc.caller, tc.seq, r)
			}
		}
		sim.Eventually(t, "the log has the audit line", func() bool {
			return slices.ContainsFunc(strings.Split(log.String(), "\n"), func(line string) bool {
				return strings.Contains(line, "message.delivery") && strings.Contains(line, "chat/eve") &&
					strings.Contains(line, "room:team user:ann seq:1")
			})
		})
	})
}
