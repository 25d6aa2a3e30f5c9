package mqtt

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestAwayForTenThousand publishes 10,000 messages while a client is offline. Its session gets all of them once and in
// order, with session present 1, also after a restart of the node.
func TestAwayForTenThousand(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		const total = 10_000
		room := "away"
		options := func(as mqtttest.Flavour) mqtttest.Options {
			return mqtttest.Options{Flavour: as, User: "bob", ClientID: "dev-" + as.String(), Keep: true}
		}
		for _, as := range mqtttest.Flavours {
			c := mqtttest.Dial(t, n.At(), options(as))
			if c.Connack.SessionPresent {
				t.Errorf("%v: session present at the first connection", as)
			}
			c.Subscribe(chat.MsgFilter(room))
			c.Disconnect()
		}
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
		before := n.Store().Stats()
		for i := 0; i < total; i += 500 {
			if i == total/2 {
				n.Restart()
				alice = mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
				before = n.Store().Stats()
			}
			chat.Fill(t, alice, room, i, 500)
		}
		after := n.Store().Stats()
		if perMessage := float64(after.BatchKeys-before.BatchKeys) / (total / 2); perMessage > 4 {
			t.Errorf("%.1f keys are written per message with four absent sessions", perMessage)
		}
		for _, as := range mqtttest.Flavours {
			sim.Step(t, as.String(), func(t *testing.T) {
				c := mqtttest.Dial(t, n.At(), options(as))
				if !c.Connack.SessionPresent {
					t.Error("no session present")
				}
				for i, e := range chat.Collect(t, c, room, 1, total) {
					if want := fmt.Sprint("m", i); e.Text() != want {
						t.Fatalf("entry %d is %q, want %q", e.Seq, e.Text(), want)
					}
				}
				chat.ExpectNothing(t, c)
				c.Disconnect()
				c = mqtttest.Dial(t, n.At(), options(as))
				chat.ExpectNothing(t, c) // all of it was acknowledged
			})
		}
	})
}

// TestUnacknowledgedComesAgain checks that messages without a PUBACK are sent again with DUP, and messages that were
// never sent come without DUP.
func TestUnacknowledgedComesAgain(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		o := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true, Manual: true}
		c := mqtttest.Dial(t, n.At(), o)
		c.Subscribe(chat.MsgFilter(room))
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a-" + as.String()})
		chat.Fill(t, alice, room, 0, 10)
		for i := range 10 {
			pk := c.Next()
			if i != 3 && i != 7 { // acknowledged out of order, with holes
				if err := c.Ack(pk.PacketID); err != nil {
					t.Fatal(err)
				}
			}
		}
		if err := c.Ping(); err != nil {
			t.Fatal(err)
		}
		c.Cut()
		sim.Eventually(t, "the broker sees the end", func() bool {
			s, err := n.Store().Session(chat.SessionID("bob", as.String()))
			return err == nil && s != nil && !s.Connected
		})
		chat.Fill(t, alice, room, 10, 5)
		o.Manual = false
		c = mqtttest.Dial(t, n.At(), o)
		if !c.Connack.SessionPresent {
			t.Fatal("no session present")
		}
		// The session continues at the lowest unacknowledged entry. All entries from there on are sent again.
		for seq := uint64(4); seq <= 15; seq++ {
			pk := c.Next()
			if e := chat.Parse(t, pk); e.Seq != seq {
				t.Fatalf("seq %d, want %d", e.Seq, seq)
			}
			if pk.FixedHeader.Dup != (seq <= 10) {
				t.Errorf("seq %d: DUP %v", seq, pk.FixedHeader.Dup)
			}
		}
		chat.ExpectNothing(t, c)
	})
}

// TestAcknowledgedAtTheEnd checks that messages acknowledged right before the end of a connection are not sent again.
func TestAcknowledgedAtTheEnd(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		o := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true, Manual: true}
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a-" + as.String()})
		mqtttest.Dial(t, n.At(), o).Subscribe(chat.MsgFilter(room))
		for round := range 20 {
			c := mqtttest.Dial(t, n.At(), o)
			alice.Say(room, "hello")
			pk := c.Next()
			if e := chat.Parse(t, pk); e.Seq != uint64(round)+1 {
				t.Fatalf("round %d: entry %d", round, e.Seq)
			}
			end := []byte{packets.Puback << 4, 2, byte(pk.PacketID >> 8), byte(pk.PacketID), packets.Disconnect << 4, 0}
			if err := c.Raw(end); err != nil {
				t.Fatal(err)
			}
			c.Ended()
		}
	})
}

// TestReceiveMaximum checks that the client's Receive Maximum limits the deliveries in flight, and that a client that
// acknowledges slowly loses nothing.
func TestReceiveMaximum(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		const window, total = 5, 200
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b", Manual: true, ReceiveMaximum: window,
		})
		c.Subscribe(chat.MsgFilter("r"))
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"})
		chat.Fill(t, alice, "r", 0, total)
		var unacked []uint16
		for seq := uint64(1); seq <= total; {
			if err := c.Ping(); err != nil {
				t.Fatal(err)
			}
			for c.Waiting() > 0 {
				pk := c.Next()
				if e := chat.Parse(t, pk); e.Seq != seq {
					t.Fatalf("seq %d, want %d", e.Seq, seq)
				}
				seq++
				unacked = append(unacked, pk.PacketID)
			}
			if len(unacked) > window {
				t.Fatalf("%d in flight, Receive Maximum %d", len(unacked), window)
			}
			if seq <= total && len(unacked) == 0 {
				continue
			}
			last := unacked[len(unacked)-1] // the newest first: any order is allowed
			unacked = unacked[:len(unacked)-1]
			if err := c.Ack(last); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestJoinedRooms checks that rooms/+ covers the rooms that the user has joined or joins later, on live and on stored
// sessions.
func TestJoinedRooms(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		user := "u-" + as.String()
		o := mqtttest.Options{Flavour: as, User: user, ClientID: "d", Keep: true}
		c := mqtttest.Dial(t, n.At(), o)
		c.Subscribe("chat/rooms/+/msg/#", "chat/me/reply")
		alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a-" + as.String()})
		alice.Say(room, "before the join")
		chat.ExpectNothing(t, c)
		call := func(method string) {
			t.Helper()
			c.Publish(mqtttest.Message("chat/me/rpc/"+method, `{"id":1,"params":{"room":"`+room+`"}}`, 1))
			for {
				if pk := c.Next(); pk.TopicName == "chat/me/reply" {
					if string(pk.Payload[:16]) != `{"id":1,"ok":tru` {
						t.Fatalf("%s: %s", method, pk.Payload)
					}
					return
				}
			}
		}
		call("room.join") // seq 2, which is the first that belongs to the member
		alice.Say(room, "after")
		e := chat.Parse(t, c.Next())
		if e.Seq == 2 { // the system entry may come before or after the answer
			e = chat.Parse(t, c.Next())
		}
		if e.Seq != 3 || e.Text() != "after" {
			t.Fatalf("got %+v", e)
		}
		chat.ExpectNothing(t, c)
		c.Disconnect()
		chat.Fill(t, alice, room, 0, 50)
		c = mqtttest.Dial(t, n.At(), o)
		chat.Collect(t, c, room, 4, 50)
		call("room.leave") // seq 54
		alice.Say(room, "unheard")
		chat.ExpectNothing(t, c)
	})
}

// TestRepeatedAfterACrash checks that messages which come again after a crash of the node have DUP, and new ones do not.
func TestRepeatedAfterACrash(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Memory: true})
		sim.Eventually(t, "the store has the newest rules", func() bool { return n.Store().Level() >= 2 })
		o := mqtttest.Options{User: "bob", ClientID: "b", Keep: true}
		c := mqtttest.Dial(t, n.At(), o)
		c.Subscribe(chat.MsgFilter("r"))
		chat.Fill(t, mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"}), "r", 0, 10)
		chat.Collect(t, c, "r", 1, 10)
		n.Crash()
		_, restarted := n.Store().Applied() // a message from the same millisecond may have DUP
		sim.Eventually(t, "log time has passed the restart", func() bool { return n.Store().Now() > restarted })
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "a"}).Say("r", "new")
		c = mqtttest.Dial(t, n.At(), o)
		for seq := uint64(0); seq < 11; {
			pk := c.Next()
			if seq = chat.Parse(t, pk).Seq; pk.FixedHeader.Dup != (seq <= 10) {
				t.Errorf("seq %d: DUP %v", seq, pk.FixedHeader.Dup)
			}
		}
	})
}

// TestLagSurvivesAPowerCut leaves a message unacknowledged until the node has committed a position behind it. After a
// power cut the session gets that message again, but not the one that it acknowledged in another room.
func TestLagSurvivesAPowerCut(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Memory: true})
		o := mqtttest.Options{User: "bob", ClientID: "phone", Keep: true, Manual: true}
		bob := mqtttest.Dial(t, n.At(), o)
		bob.Subscribe(chat.MsgFilter("read"), chat.MsgFilter("lagging"))
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
		ann.Say("read", "acknowledged")
		if err := bob.Ack(bob.Next().PacketID); err != nil {
			t.Fatal(err)
		}
		ann.Say("lagging", "not acknowledged")
		bob.Next()
		sim.Sleep(t, 11*time.Second) // the node commits every 5 s the position of the time before
		n.PowerCut(rand.New(rand.NewPCG(1, 2)))
		bob = mqtttest.Dial(t, n.At(), o)
		chat.Collect(t, bob, "lagging", 1, 1)
		chat.ExpectNothing(t, bob)
	})
}
