package calls

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// Users who come online or go offline cause one event each, however many devices they have. A message causes
// message.offline, with push tokens, only for members who are offline and have not read it.
func TestAbsent(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		sim.Run(t, fmt.Sprint(nodes), func(t *testing.T) {
			to := newReceiver(t)
			o := testcluster.Options{File: configure(t, "", to.URL, "    events: [\"user.*\", \"message.offline\"]\n")}
			var all []*testcluster.Node
			if nodes == 1 {
				all = []*testcluster.Node{testcluster.Start(t, o)}
			} else {
				all = testcluster.StartCluster(t, nodes, 0, o).Nodes
			}
			fed(t, all[0])
			absent(t, to, func(i int) *testcluster.Node { return all[i%len(all)] })
		})
	}
}

func absent(t *testing.T, to *receiver, node func(int) *testcluster.Node) {
	dial := func(i int, as mqtttest.Flavour, user, device string) *mqtttest.Client {
		c := mqtttest.Dial(t, node(i).At(), mqtttest.Options{Flavour: as, User: user, ClientID: device, Keep: true})
		c.Subscribe("chat/rooms/+/msg/#", "chat/me/reply")
		return c
	}
	told := func(typ, user string) (n int) {
		for _, e := range to.all() {
			if e.Type == typ && e.Data.User == user {
				n++
			}
		}
		return n
	}
	ann := dial(0, mqtttest.Flavours[1], "ann", "laptop")
	phone, tablet := dial(1, mqtttest.Flavours[0], "bob", "phone"), dial(2, mqtttest.Flavours[3], "bob", "tablet")
	dial(2, mqtttest.Flavours[2], "cem", "web")
	sim.Eventually(t, "all are online", func() bool {
		return told("user.online", "ann") == 1 && told("user.online", "bob") == 1 && told("user.online", "cem") == 1
	})
	phone.Publish(mqtttest.Message("chat/me/rpc/devices.push", `{"params":{"device":"phone","provider":"fcm","token":"wake-me"}}`, 1))
	if pk := phone.Next(); !strings.Contains(string(pk.Payload), `"ok":true`) {
		t.Fatalf("%s", pk.Payload)
	}
	phone.Disconnect()
	sim.Settle()
	began := time.Now()
	tablet.Cut() // it may reconnect within the grace period
	sim.Eventually(t, "bob is offline", func() bool { return told("user.offline", "bob") == 1 })
	sim.ExpectTime(t, "user.offline", began, 30*time.Second, 30*time.Second+sim.SettleTime)
	began = time.Now()
	for _, other := range []string{"bob", "cem"} {
		ann.Publish(mqtttest.Message("chat/users/"+other+"/send", "are you there?", 1))
	}
	sim.Eventually(t, "bob is to be woken", func() bool { return told("message.offline", "bob") == 1 })
	sim.ExpectTime(t, "message.offline", began, 5*time.Second, 5500*time.Millisecond)
	i := slices.IndexFunc(to.all(), func(e event) bool { return e.Type == "message.offline" })
	if e := to.all()[i]; e.ID != "chat/dm~ann~bob/1/bob" || e.Data.Message.Data.Text != "are you there?" || len(e.Data.Devices) != 1 ||
		e.Data.Devices[0].Token != "wake-me" {
		t.Errorf("got %+v", e)
	}
	sim.Sleep(t, 40*time.Second) // past the second check of members that were online
	if n := told("message.offline", "cem") + told("message.offline", "ann") + told("user.offline", "ann"); n > 0 || told("user.online", "bob") != 1 {
		t.Errorf("told too much: %+v", to.all())
	}
}

// When a node starts without any users online, it sends an empty list per namespace. It corrects receivers that still
// count users as online.
func TestNobodyIsOnlineAfterAStart(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		to := newReceiver(t)
		n := testcluster.Start(t, testcluster.Options{File: configure(t, "", to.URL, "    events: [\"user.*\"]\n")})
		fed(t, n)
		for _, user := range []string{"ann", "other/bob"} {
			mqtttest.Dial(t, n.At(), mqtttest.Options{User: user, ClientID: "laptop"}).Say("r", "hello")
		}
		synced := func() (out []string) {
			for _, e := range to.all() {
				if e.Type == "user.sync" && e.Data.Page == 1 && e.Data.Last {
					out = append(out, fmt.Sprint(e.Namespace, e.Data.Online))
				}
			}
			return out
		}
		sim.Eventually(t, "both are online", func() bool {
			n := 0
			for _, e := range to.all() {
				if e.Type == "user.online" {
					n++
				}
			}
			return n == 2
		})
		before := len(synced())
		n.Restart()
		sim.Eventually(t, "nobody is online", func() bool {
			all := synced()[before:]
			return slices.Contains(all, "chat[]") && slices.Contains(all, "other[]")
		})
	})
}

// message.offline is decided at the time of sending, also if it has waited for a slow receiver. Events of the feed that wait
// beyond the ttl of their message have its stub.
func TestEventsShowWhatAReaderWouldSee(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var mu sync.Mutex
		var pushed, created []string
		release := make(chan struct{})
		to := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			var e event
			if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
				t.Error(err)
			}
			<-release
			mu.Lock()
			defer mu.Unlock()
			if e.Type == "message.offline" {
				pushed = append(pushed, e.Data.User+" "+e.Data.Message.Data.Text)
			} else {
				created = append(created, e.Data.Data.Text)
			}
		}))
		n := testcluster.Start(t, testcluster.Options{File: configure(t, "", to.URL, "    events: [message.offline, message.created]\n")})
		fed(t, n)
		webhookCall := func(user, line, body string) (seq uint64) {
			var answer struct{ Seq uint64 }
			_ = json.Unmarshal([]byte(chat.MustRequest(t, n, chat.Login(t, n, user), line, body)), &answer) // only some have a seq
			return answer.Seq
		}
		post := func(body string) uint64 { return webhookCall("ann", "POST /rooms/r/messages", body) }
		webhookCall("ann", "POST /rooms", `{"room":"r"}`)
		for _, user := range []string{"bob", "kicked", "blocker", "erased"} {
			webhookCall("ann", "POST /rooms/r/invite", `{"user":"`+user+`"}`)
		}
		post(`{"data":{"text":"first"}}`)
		deleted, edited := post(`{"data":{"text":"deleted"}}`), post(`{"data":{"text":"wrong"}}`)
		post(`{"data":{"text":"expired"},"ttl":7}`)
		post(`{"data":{"text":"replaced"},"collapse_key":"k"}`)
		webhookCall("ann", "POST /rooms/r/kick", `{"user":"kicked"}`)
		webhookCall("blocker", "PUT /me/blocks/ann", "")
		webhookCall("erased", "DELETE /users/erased?mode=anonymise", "")
		sim.Sleep(t, 6*time.Second) // the pushes wait behind the first
		webhookCall("ann", fmt.Sprint("DELETE /rooms/r/messages/", deleted), "")
		post(fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"corrected"}}`, edited))
		post(`{"data":{"text":"newest"},"collapse_key":"k"}`)
		sim.Sleep(t, 2*time.Second)
		close(release)
		sim.Sleep(t, 10*time.Second)
		mu.Lock()
		defer mu.Unlock()
		if want := []string{"bob first", "bob corrected", "bob newest"}; !slices.Equal(pushed, want) {
			t.Errorf("pushed %q, want %q", pushed, want)
		}
		if want := []string{"first", "", "wrong", "", "replaced", "newest"}; !slices.Equal(created, want) {
			t.Errorf("created %q, want %q", created, want)
		}
	})
}

// message.offline follows the choices of members, and the mentions after an edit.
func TestOfflineRespectsChoices(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		to := newReceiver(t)
		n := testcluster.Start(t, testcluster.Options{File: configure(t, "", to.URL, "    events: [message.offline]\n")})
		fed(t, n)
		webhookCall := func(user, line, body string) { chat.MustRequest(t, n, chat.Login(t, n, user), line, body) }
		webhookCall("ann", "POST /rooms", `{"room":"r","kind":"public"}`)
		members := []string{"plain", "none", "named", "unnamed", "archived", "ended"}
		for _, user := range members {
			webhookCall(user, "POST /rooms/r/join", "")
		}
		webhookCall("none", "PUT /rooms/r/push", `{"notify":"none"}`)
		webhookCall("named", "PUT /rooms/r/push", `{"notify":"mentions"}`)
		webhookCall("unnamed", "PUT /rooms/r/push", `{"notify":"mentions"}`)
		webhookCall("archived", "PATCH /me/rooms/r", `{"archived":true}`)
		webhookCall("ended", "PUT /rooms/r/push", `{"notify":"none","seconds":1}`)
		webhookCall("ann", "POST /rooms/r/messages", `{"data":{"text":"you"},"mentions":["unnamed"]}`)
		webhookCall("ann", "POST /rooms/r/messages",
			fmt.Sprintf(`{"type":"edit","target":%d,"data":{},"mentions":["named","none"]}`, len(members)+1))
		sim.Sleep(t, 10*time.Second)
		var got []string
		for _, e := range to.all() {
			got = append(got, e.Data.User)
		}
		if slices.Sort(got); !slices.Equal(got, []string{"ended", "named", "plain"}) {
			t.Errorf("message.offline for %q", got)
		}
	})
}
