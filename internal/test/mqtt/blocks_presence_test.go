package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestBlockHidesWhoIsThere checks that a block hides presence and read marks in the direct room of the two users. This
// holds for existing and new subscriptions, and for calls. Everything is visible again when the block ends. An admin
// who reads the room through $all/ sees everything all the time.
func TestBlockHidesWhoIsThere(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		for i, as := range mqtttest.Flavours {
			n, other := nodes[i%len(nodes)], nodes[(i+1)%len(nodes)]
			hidesWhoIsThere(t, n, other, as)
		}
	})
}

func hidesWhoIsThere(t *testing.T, n, other *testcluster.Node, as mqtttest.Flavour) {
	a, b := "kay-"+as.String(), "lou-"+as.String()
	room := "dm~" + a + "~" + b
	at := "chat/rooms/" + room
	empty, none := `{"mode":"full","v":0,"online":[]}`, `{"users":0,"connections":0}`
	dial := func(n *testcluster.Node, user, device string) *mqtttest.Client {
		return mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: user, ClientID: device})
	}
	lou, admin, asks := chat.Caller(t, other, as, b), chat.Caller(t, n, as, "admin"), chat.Caller(t, n, as, a)
	lou.Publish(mqtttest.Message("chat/users/"+a+"/send", "hi", 1))
	sim.Eventually(t, "the room is there", func() bool { r, err := n.Store().Room(chat.RoomKey(room)); return err == nil && r != nil })
	here := func(devices string) {
		t.Helper()
		sim.Eventually(t, "all nodes know who is there", func() bool {
			r := chat.TryCall(t, admin, "presence.get", `{"room":"`+room+`"}`)
			return r.OK && strings.Contains(string(r.Result), devices)
		})
	}
	phone := dial(other, b, "phone")
	phone.Subscribe(at + "/msg/#")
	here(`{"user":"` + b + `","devices":1}`)
	kay := dial(n, a, "k")
	kay.Subscribe(at+"/presence", at+"/occupancy", at+"/receipts")
	if pk := kay.Next(); !strings.Contains(string(pk.Payload), b) {
		t.Fatalf("%s %s", pk.TopicName, pk.Payload)
	}
	chat.ExpectNext(t, kay, at+"/occupancy", `{"users":1,"connections":1}`, true)
	chat.Call(t, lou, "blocks.add", `{"user":"`+a+`"}`)
	told := map[string]bool{}
	for len(told) < 2 {
		pk := kay.Next()
		if s := string(pk.Payload); s == empty || s == none {
			told[s] = true
		} else {
			t.Errorf("after the block: %s %s", pk.TopicName, s)
		}
	}
	watch := dial(n, "admin", "watch")
	watch.Subscribe("$all/" + at + "/presence")
	phone.Disconnect()
	sees(t, watch, `"event":"leave","user":"`+b+`"`)
	phone = dial(other, b, "phone")
	phone.Subscribe(at+"/msg/#", at+"/live/#")
	sees(t, watch, `"event":"join","user":"`+b+`"`)
	chat.Call(t, lou, "read", `{"room":"`+room+`","seq":1}`)
	sim.Eventually(t, "the mark is in the log", func() bool {
		m, err := n.Store().Mark(chat.RoomKey(room), b)
		return err == nil && m.Read == 1
	})
	if r := chat.Call(t, asks, "presence.get", `{"room":"`+room+`"}`); strings.Contains(string(r), `"user"`) || !strings.Contains(string(r), `"users":0`) {
		t.Errorf("presence.get: %s", r)
	}
	late := dial(n, a, "late")
	late.Subscribe(at + "/presence")
	chat.ExpectNext(t, late, at+"/presence", empty, true)
	late.Disconnect()
	if err := kay.Ping(); err != nil {
		t.Fatal(err)
	}
	for kay.Waiting() > 0 { // two changes report the block, so the empty values may come twice
		if pk := kay.Next(); string(pk.Payload) != empty && string(pk.Payload) != none {
			t.Errorf("after the block: %s %s", pk.TopicName, pk.Payload)
		}
	}
	chat.Call(t, lou, "blocks.remove", `{"user":"`+a+`"}`)
	for {
		pk := kay.Next()
		s := string(pk.Payload)
		if strings.Contains(s, `"online":[{"user":"`+b+`","devices":1}]`) {
			break
		}
		if pk.TopicName != at+"/occupancy" && s != empty {
			t.Errorf("what was hidden is told later: %s %s", pk.TopicName, s)
		}
	}
}

// sees waits for a message that contains what.
func sees(t testing.TB, c *mqtttest.Client, what string) {
	t.Helper()
	for pk := c.Next(); !strings.Contains(string(pk.Payload), what); pk = c.Next() {
	}
}
