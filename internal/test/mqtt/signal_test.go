package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestSignal sends signals between the devices of two contacts, on all nodes. A signal reaches only the device that it
// names, or all other devices of the user.
func TestSignal(t *testing.T) {
	t.Parallel()
	const topic = "chat/me/signal"
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		for i, as := range mqtttest.Flavours {
			sim.Step(t, as.String(), func(t *testing.T) {
				ann, bob := "ann-"+as.String(), "bob-"+as.String()
				dial := func(n int, user, device string, filters ...string) *mqtttest.Client {
					c := mqtttest.Dial(t, nodes[(i+n)%len(nodes)].At(), mqtttest.Options{Flavour: as, User: user, ClientID: device})
					if len(filters) > 0 {
						c.Subscribe(filters...)
					}
					return c
				}
				caller := dial(0, ann, "caller", "chat/me/reply", topic)
				phone, web := dial(1, bob, "phone", topic), dial(2, bob, "web", "chat/me/+")
				other := dial(0, bob, "other") // has no subscription
				own := dial(1, ann, "own", topic)

				send := func(params, want string) {
					t.Helper()
					r := chat.TryCall(t, caller, "signal", params)
					if got := r.Error.Code + string(r.Result); got != want {
						t.Errorf("signal %s: %s %s, want %s", params, got, r.Error.Detail, want)
					}
				}
				expect := func(c *mqtttest.Client, data string) {
					t.Helper()
					pk := c.Next()
					var s calls.Signal
					if err := json.Unmarshal(pk.Payload, &s); err != nil || pk.TopicName != topic || pk.FixedHeader.Retain {
						t.Fatalf("%s %s, %v", pk.TopicName, pk.Payload, err)
					}
					if s.From != (calls.SignalFrom{User: ann, Device: "caller"}) || s.TS == 0 || string(s.Data) != data {
						t.Errorf("got %s", pk.Payload)
					}
				}
				to := func(user, more string) string { return fmt.Sprintf(`{"user":%q%s}`, user, more) }

				send(to(bob, `,"device":"phone","data":1`), "forbidden") // not a contact yet
				for _, pair := range [][2]string{{ann, bob}, {bob, ann}} {
					if status, body := httpCall(t, nodes[0], pair[0], "PUT", "/me/contacts/"+pair[1], ""); status != 200 {
						t.Fatalf("%d %s", status, body)
					}
				}
				for _, n := range nodes {
					sim.Eventually(t, "the contact is everywhere", func() bool {
						mutual, err := n.Store().MutualContacts("chat", ann, bob)
						return err == nil && mutual
					})
				}
				send(to(bob, `,"device":"phone","data":{"offer":"v=0 안녕"}`), `{"devices":1}`)
				expect(phone, `{"offer":"v=0 안녕"}`)
				send(to(bob, `,"data":"ring"`), `{"devices":2}`)
				expect(phone, `"ring"`)
				expect(web, `"ring"`)
				send(to(ann, `,"data":"taken"`), `{"devices":1}`)
				expect(own, `"taken"`)
				send(to(bob, `,"device":"other","data":1`), "not_found")
				send(to(bob, `,"device":"none","data":1`), "not_found")
				send(to(bob, `,"device":"phone"`), "bad_payload")
				send(to(bob, `,"data":"`+strings.Repeat("x", 16<<10)+`"`), "too_large")
				phone.Disconnect()
				sim.Eventually(t, "the phone is gone", func() bool {
					return chat.TryCall(t, caller, "signal", to(bob, `,"device":"phone","data":0`)).Error.Code == "not_found"
				})

				if status, body := httpCall(t, nodes[0], bob, "PUT", "/me/blocks/"+ann, ""); status != 200 {
					t.Fatalf("%d %s", status, body)
				}
				for _, n := range nodes {
					sim.Eventually(t, "the block is everywhere", func() bool {
						blocked, err := n.Store().Blocked("chat", bob, ann)
						return err == nil && blocked
					})
				}
				send(to(bob, `,"device":"web","data":1`), "forbidden")
				for _, c := range []*mqtttest.Client{caller, web, other, own} {
					chat.ExpectNothing(t, c)
				}
			})
		}
	})
}
