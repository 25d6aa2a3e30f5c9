package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestMetaAndHead checks that a new subscriber gets meta and head as retained messages. After that it gets meta with
// each change, and head as the log grows.
func TestMetaAndHead(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		owner := chat.Caller(t, n, as, "owner-"+as.String())
		chat.Call(t, owner, "room.create", `{"room":"`+room+`","kind":"public","name":"A \"room\""}`)
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: as.String()})
		reader.Subscribe("chat/rooms/"+room+"/meta", "chat/rooms/"+room+"/head")
		sim.Only(t)
		want := func(name, payload string, retain bool) {
			t.Helper()
			pk := reader.Next()
			if pk.TopicName != "chat/rooms/"+room+"/"+name || pk.FixedHeader.Retain != retain {
				t.Fatalf("%s (retain %v) %s, want %s", pk.TopicName, pk.FixedHeader.Retain, pk.Payload, name)
			}
			if payload != "" && string(pk.Payload) != payload {
				t.Errorf("%s is %s, want %s", name, pk.Payload, payload)
			}
		}
		meta := func(change string) string {
			s := `{"room":"` + room + `","name":"A \"room\"","kind":"public","frozen":false,"slow_mode":0,"guest":"read","state":"members",` +
				`"limits":{"message":262144,"members":100000},"pinned":[]}`
			if change != "" {
				was, is, _ := strings.Cut(change, " ")
				s = strings.Replace(s, was, is, 1)
			}
			return s
		}
		want("meta", meta(""), true)
		chat.ExpectNothing(t, reader) // a room without entries has no head
		owner.Say(room, "hello")
		want("head", "", false)
		chat.Call(t, owner, "mod.freeze", `{"room":"`+room+`"}`)
		want("meta", meta(`"frozen":false "frozen":true`), false)
		chat.Call(t, owner, "mod.unfreeze", `{"room":"`+room+`"}`)
		want("meta", meta(""), false)
		want("head", "", false) // a second later, for everything that came meanwhile

		late := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "late", ClientID: as.String()})
		long := strings.Repeat("안", 100)
		owner.Say(room, long)
		late.Subscribe("chat/rooms/" + room + "/head")
		pk := late.Next()
		var h struct {
			Seq, N uint64
			TS     int64
			From   struct{ User string }
			Text   string
		}
		if err := json.Unmarshal(pk.Payload, &h); err != nil {
			t.Fatal(err)
		}
		if !pk.FixedHeader.Retain || h.Seq != 4 || h.N != 2 || h.TS == 0 || h.From.User != "owner-"+as.String() || h.Text != long[:80*3] {
			t.Errorf("head %s, retain %v", pk.Payload, pk.FixedHeader.Retain)
		}
	})
}

// TestHeadOncePerSecond sends a flood of messages. Readers get head at most once a second, and the last head has the newest
// message.
func TestHeadOncePerSecond(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		as := mqtttest.Flavours[1]
		owner := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "owner", ClientID: "o"})
		owner.Say("flood", "0")
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: "r"})
		reader.Subscribe("chat/rooms/flood/head")
		reader.Next()
		sim.Only(t)
		const last = 500
		var flood sync.WaitGroup
		defer flood.Wait()
		flood.Go(func() {
			for i := 1; i < last; i++ {
				_, _ = owner.Send(mqtttest.Message("chat/rooms/flood/send", fmt.Sprint(i), 0)) // the last head would miss a lost one
				<-time.After(10 * time.Millisecond)
			}
		})
		for seq, before := uint64(0), clock.Now(); seq != last; before = clock.Now() {
			var h struct{ Seq uint64 }
			if err := json.Unmarshal(reader.Next().Payload, &h); err != nil || h.Seq <= seq {
				t.Fatalf("head %d after %d, %v", h.Seq, seq, err)
			}
			if seq == 0 {
				sim.ExpectTime(t, "the first head comes", before, 0, 0)
			} else { // a head that had to wait leaves with the next tick
				sim.ExpectTime(t, "the next head comes", before, time.Second, time.Second+clock.CoarseTick)
			}
			seq = h.Seq
		}
	})
}

// TestValuesWaitForASlowReader changes 300 rooms while a client reads nothing. Once it reads again, it must get the
// newest values.
func TestValuesWaitForASlowReader(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		as := mqtttest.Flavours[1]
		owner := chat.Caller(t, n, as, "owner")
		const rooms = 300
		for i := range rooms {
			chat.Call(t, owner, "room.create", fmt.Sprintf(`{"room":"r%d","kind":"public"}`, i))
		}
		reader := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "owner", ClientID: "reader"})
		reader.Subscribe("chat/rooms/+/meta")
		reader.Pause()
		for i := range rooms {
			chat.Call(t, owner, "room.set", fmt.Sprintf(`{"room":"r%d","name":"named %d"}`, i, i))
		}
		reader.Unpause()
		names := map[string]string{}
		sim.Eventually(t, "every room has its new name", func() bool {
			for reader.Waiting() > 0 {
				var m struct{ Room, Name string }
				if err := json.Unmarshal(reader.Next().Payload, &m); err != nil {
					t.Fatal(err)
				}
				names[m.Room] = m.Name
			}
			for i := range rooms {
				if names[fmt.Sprint("r", i)] != fmt.Sprint("named ", i) {
					return false
				}
			}
			return true
		})
	})
}

// TestValuesOfARoomMadeAgain deletes a room and creates one with the same name. The new room must show nothing of the
// old one, and earlier subscribers must get its meta.
func TestValuesOfARoomMadeAgain(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		as := mqtttest.Flavours[1]
		early := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "eve", ClientID: "early"})
		early.Subscribe("chat/rooms/hr/meta", "chat/rooms/hr/head") // before the room exists
		owner := chat.Caller(t, n, as, "owner")
		chat.Call(t, owner, "room.create", `{"room":"hr","kind":"private"}`)
		owner.Say("hr", "a secret")
		inside := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "owner", ClientID: "inside"})
		inside.Subscribe("chat/rooms/hr/head")
		if pk := inside.Next(); !strings.Contains(string(pk.Payload), "a secret") {
			t.Errorf("%s", pk.Payload)
		}
		chat.Call(t, owner, "room.delete", `{"room":"hr"}`)
		eve := chat.Caller(t, n, as, "eve")
		chat.Call(t, eve, "room.create", `{"room":"hr","kind":"public"}`)
		late := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "late", ClientID: "late"})
		late.Subscribe("chat/rooms/hr/head")
		if pk := late.Next(); strings.Contains(string(pk.Payload), "secret") || !strings.Contains(string(pk.Payload), `"seq":1`) {
			t.Errorf("head of the new room: %s", pk.Payload)
		}
		for _, want := range []string{"meta", "head"} {
			if pk := early.Next(); pk.TopicName != "chat/rooms/hr/"+want || strings.Contains(string(pk.Payload), "secret") {
				t.Errorf("%s %s", pk.TopicName, pk.Payload)
			}
		}
		chat.Call(t, eve, "mod.freeze", `{"room":"hr"}`)
		if pk := early.Next(); !strings.Contains(string(pk.Payload), `"frozen":true`) {
			t.Errorf("%s %s", pk.TopicName, pk.Payload)
		}
	})
}

// TestHeadShowsThePresentForm checks that head contains the newest message in its current form: with its edits, and
// never a deleted or expired one.
func TestHeadShowsThePresentForm(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		as := mqtttest.Flavours[1]
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: "a"})
		ann.Say("r", "helo")
		shows := func(text string) {
			t.Helper()
			sim.Eventually(t, "head shows "+text, func() bool {
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: "r"})
				defer c.Disconnect()
				c.Subscribe("chat/rooms/r/head")
				var h struct{ Text string }
				return json.Unmarshal(c.Next().Payload, &h) == nil && h.Text == text
			})
		}
		ann.Publish(mqtttest.Message("chat/rooms/r/send/edit", `{"target":1,"data":{"text":"hello"}}`, 1))
		shows("hello")
		ann.Publish(mqtttest.Message("chat/rooms/r/send", `{"data":{"text":"gone soon"},"ttl":4}`, 1))
		shows("gone soon")
		for _, step := range []struct {
			wait time.Duration
			text string
		}{{3900 * time.Millisecond, "gone soon"}, {200 * time.Millisecond, "hello"}} {
			sim.Sleep(t, step.wait)
			began := clock.Now()
			shows(step.text)
			sim.ExpectTime(t, "the head shows "+step.text, began, 0, time.Millisecond)
		}
		ann.Publish(mqtttest.Message("chat/rooms/r/send/delete", `{"target":1,"data":{}}`, 1))
		shows("")
	})
}
