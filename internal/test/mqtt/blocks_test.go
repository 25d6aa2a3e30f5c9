package mqtt

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestBlock checks that a blocked user cannot write to the blocking user directly: not from a stored session, by a will,
// or by a live value. The blocked user gets an error that does not mention the block, and stays connected. The devices
// of the user who blocked get an inbox entry.
func TestBlock(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		a, b := "ann-"+as.String(), "bob-"+as.String()
		room := "dm~" + a + "~" + b
		ann := chat.Caller(t, n, as, a)
		device := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: a, ClientID: "device"})
		device.Subscribe("chat/users/+/inbox", "chat/rooms/"+room+"/#")
		o := mqtttest.Options{Flavour: as, User: b, ClientID: "phone", Keep: true}
		bob := mqtttest.Dial(t, n.At(), o)
		bob.Subscribe("chat/me/error")
		refused := func(topic, payload string) {
			t.Helper()
			ack := bob.Publish(mqtttest.Message(topic, payload, 1))
			pk := bob.Next()
			if s := string(pk.Payload); as.Version == mqtttest.V5 && ack.ReasonCode < 0x80 || !strings.Contains(s, `"code":"forbidden"`) || strings.Contains(s, "block") {
				t.Errorf("%s: %#x %s", topic, ack.ReasonCode, s)
			}
		}
		// Before the room exists.
		chat.Call(t, ann, "blocks.add", `{"user":"`+b+`"}`)
		if e := nextTold(t, device, a, 1); e.Data.Event != "blocked" || e.Data.User != b {
			t.Errorf("%+v", e)
		}
		refused("chat/users/"+a+"/send", "hello?")
		refused(chat.SendTopic(room), "hello?")
		if r, err := n.Store().Room(chat.RoomKey(room)); r != nil || err != nil {
			t.Errorf("the room was made: %+v %v", r, err)
		}
		chat.Call(t, ann, "blocks.remove", `{"user":"`+b+`"}`)
		nextTold(t, device, a, 2)
		bob.Publish(mqtttest.Message(chat.SendTopic(room), "hello", 1))
		for pk := device.Next(); !strings.HasSuffix(pk.TopicName, "/msg/text"); pk = device.Next() {
		}
		// With an existing room, a stored session and a will.
		bob.Disconnect()
		will := mqtttest.Message(chat.SendTopic(room), "the will of one who is blocked", 1)
		o.Will = &will
		bob = mqtttest.Dial(t, n.At(), o)
		chat.Call(t, ann, "blocks.add", `{"user":"`+b+`"}`)
		at := chat.HeadSeq(t, n, room)
		refused("chat/users/"+a+"/send", "again")
		refused("chat/rooms/"+room+"/send/edit", `{"target":1,"data":{"text":"other"}}`)
		refused("chat/rooms/"+room+"/state/x", `{"data":1}`)
		refused("chat/rooms/"+room+"/live/typing/"+b, "1")
		bob.Cut()
		o.Will = nil
		bob = mqtttest.Dial(t, n.At(), o)
		refused(chat.SendTopic(room), "from the stored session")
		if got := chat.HeadSeq(t, n, room); got != at {
			t.Errorf("%d entries were appended", got-at)
		}
		if r := chat.TryCall(t, ann, "contacts.add", `{"user":"`+b+`"}`); r.Error.Code != "conflict" {
			t.Errorf("%+v", r)
		}
		ann.Publish(mqtttest.Message(chat.SendTopic(room), "me neither", 1))
		if got := chat.HeadSeq(t, n, room); got != at {
			t.Errorf("the one who blocked wrote")
		}
		// Group rooms are not affected.
		chat.Call(t, ann, "room.create", `{"room":"`+chat.Room(t)+`","kind":"public"}`)
		if ack := bob.Publish(mqtttest.Message(chat.SendTopic(chat.Room(t)), `{"data":{"text":"x"},"mentions":["`+a+`"]}`, 1)); ack.ReasonCode >= 0x80 {
			t.Errorf("%#x", ack.ReasonCode)
		}
		if !bob.Alive() {
			t.Error("the connection ended")
		}
	})
}

// TestNothingAfterABlock sends direct messages from every node while a user blocks the sender on any of them. Once the
// call has returned, no message gets a seq until the block ends.
func TestNothingAfterABlock(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, nothingAfterABlock)
}

func nothingAfterABlock(t *testing.T, nodes []*testcluster.Node) {
	var callers []*mqtttest.Client
	for i, n := range nodes {
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: fmt.Sprint(i)})
		c.Subscribe("chat/me/reply")
		callers = append(callers, c)
	}
	var senders []*mqtttest.Client
	for i := range 2 * len(nodes) {
		as := mqtttest.Flavours[i%len(mqtttest.Flavours)]
		senders = append(senders, mqtttest.Dial(t, nodes[i%len(nodes)].At(), mqtttest.Options{Flavour: as, User: "bob", ClientID: fmt.Sprint(i), Keep: i%2 == 0}))
	}
	var floods sync.WaitGroup
	defer floods.Wait()
	flood := func(n int) { // each sender starts to send n messages
		for i, c := range senders {
			floods.Go(func() {
				for range n {
					if _, err := c.TryPublish(mqtttest.Message([]string{"chat/users/ann/send", chat.SendTopic("dm~ann~bob")}[i%2], "x", 1)); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
	}
	for round := range 6 {
		by, at := callers[round%len(callers)], nodes[round%len(nodes)]
		before := chat.HeadSeq(t, at, "dm~ann~bob")
		flood(6)
		sim.Eventually(t, "messages are taken", func() bool { return chat.HeadSeq(t, at, "dm~ann~bob") > before+10 })
		floods.Wait()
		flood(10) // these race with the call
		chat.Call(t, by, "blocks.add", `{"user":"bob"}`)
		from := chat.HeadSeq(t, at, "dm~ann~bob")
		floods.Wait()
		flood(10)
		floods.Wait()
		chat.Call(t, by, "inbox", `{"read":1}`) // its result comes after this node has applied all earlier commands
		if got := chat.HeadSeq(t, at, "dm~ann~bob"); got != from {
			t.Errorf("round %d: %d entries have a place after the block", round, got-from)
		}
		chat.Call(t, by, "blocks.remove", `{"user":"bob"}`)
	}
}
