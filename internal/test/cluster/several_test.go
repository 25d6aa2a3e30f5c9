package cluster

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// inOrder checks that the messages of each user, numbered from 0, are all there once and in order.
func inOrder(t testing.TB, all []chat.Entry) {
	t.Helper()
	next := map[string]int{}
	for i := range all {
		e := &all[i]
		if got := e.Text(); got != fmt.Sprint(next[e.From.User]) {
			t.Fatalf("seq %d of %s: %q where %d was to come", e.Seq, e.From.User, got, next[e.From.User])
		}
		next[e.From.User]++
	}
}

// TestSeveralNodesOneRoom checks that readers on any node get the same messages, whichever node they were published on.
func TestSeveralNodesOneRoom(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			c := testcluster.StartCluster(t, 3, 1, testcluster.Options{})
			room := chat.Room(t)
			const each = 25
			var readers []*mqtttest.Client
			for i, n := range c.Nodes {
				r := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: fmt.Sprint("reader", i), ClientID: as.String()})
				r.Subscribe(chat.MsgFilter(room))
				readers = append(readers, r)
			}
			var wg sync.WaitGroup
			for i, n := range c.Nodes {
				p := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: fmt.Sprint("writer", i), ClientID: as.String()})
				wg.Go(func() {
					for k := range each {
						p.Say(room, fmt.Sprint(k))
					}
				})
			}
			wg.Wait()
			first := chat.Collect(t, readers[0], room, 1, 4*each)
			inOrder(t, first)
			same := func(a, b chat.Entry) bool {
				return a.TS == b.TS && a.From == b.From && string(a.Data) == string(b.Data)
			}
			for _, r := range readers[1:] {
				if !slices.EqualFunc(first, chat.Collect(t, r, room, 1, 4*each), same) {
					t.Fatal("two readers got different messages")
				}
			}
			c.SameDigest(storage.RoomKey{NS: "chat", Room: room}, 4*each)
		})
	}
}

// TestASessionGoesFromNodeToNode lets a session continue on other nodes, which works because its position is in the
// log. The device goes offline on one node, is cut off half-way on the next nodes, and gets the rest on the last.
func TestASessionGoesFromNodeToNode(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
			room := chat.Room(t)
			const total = 120
			o := mqtttest.Options{Flavour: as, User: "walker", ClientID: as.String(), Keep: true}
			phone := mqtttest.Dial(t, c.Nodes[0].At(), o)
			phone.Subscribe(chat.MsgFilter(room))
			phone.Disconnect()
			writer := mqtttest.Dial(t, c.Nodes[1].At(), mqtttest.Options{Flavour: as, User: "writer", ClientID: as.String()})
			for k := range total {
				writer.Say(room, fmt.Sprint(k))
			}
			seen := map[uint64]bool{}
			last := uint64(0)
			for i := range 3 { // each node in turn; the first connections are cut during delivery
				o.Manual = i < 2
				phone = mqtttest.Dial(t, c.Nodes[(i+1)%3].At(), o)
				if !phone.Connack.SessionPresent {
					t.Fatalf("no session on node %d", (i+1)%3)
				}
				for len(seen) < (i+1)*total/3 {
					pk := phone.Next()
					e := chat.Parse(t, pk)
					if e.Seq > last+1 {
						t.Fatalf("seq %d after %d", e.Seq, last)
					}
					last = max(last, e.Seq)
					seen[e.Seq] = true
					if o.Manual {
						_ = phone.Ack(pk.PacketID)
					}
				}
				if o.Manual {
					phone.Cut()
				}
			}
			if last != total {
				t.Fatalf("the last one is %d", last)
			}
		})
	}
}

// TestTakeOverFromAnotherNode connects a device to a second node. That ends its connection on the first node. After the
// CONNACK no message of the older connection is appended.
func TestTakeOverFromAnotherNode(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
			takesOver(t, c, as, true, true)
		})
	}
}

// takesOver connects a device to one node and then to another. kept and keep say whether the first and the second
// session are stored.
func takesOver(t *testing.T, c *testcluster.Cluster, as mqtttest.Flavour, kept, keep bool) {
	t.Helper()
	room := chat.Room(t)
	id := fmt.Sprint(as, kept, keep)
	reader := mqtttest.Dial(t, c.Nodes[2].At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: id})
	reader.Subscribe(chat.MsgFilter(room))
	o := mqtttest.Options{Flavour: as, User: "twice", ClientID: id, Keep: kept}
	old := mqtttest.Dial(t, c.Nodes[0].At(), o)
	old.Say(room, "0")
	o.Keep = keep
	now := mqtttest.Dial(t, c.Nodes[1].At(), o)
	_, _ = old.TryPublish(mqtttest.Message(chat.SendTopic(room), "too late", 1))
	if got := old.Ended(); got != chat.V5Reason(as, 0x8e) {
		t.Errorf("the older connection ended with %#x", got)
	}
	now.Say(room, "1")
	inOrder(t, chat.Collect(t, reader, room, 1, 2))
	chat.ExpectNothing(t, reader)
}

// TestTheLeaderStopsUnderLoad stops the leader under load. No acknowledged message may be lost, and each sender's order
// must be kept. Clients of the other nodes only see a short pause.
func TestTheLeaderStopsUnderLoad(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		room := chat.Room(t)
		leader, others := c.Leader(), c.Followers()
		reader := mqtttest.Dial(t, others[0].At(), mqtttest.Options{User: "reader", ClientID: "r"})
		reader.Subscribe(chat.MsgFilter(room))
		const each = 150
		var half, done sync.WaitGroup
		for i := range 4 {
			p := mqtttest.Dial(t, others[i%2].At(), mqtttest.Options{Flavour: mqtttest.Flavours[i], User: fmt.Sprint("w", i), ClientID: "w"})
			half.Add(1)
			done.Go(func() {
				reachHalf := sync.OnceFunc(half.Done)
				defer reachHalf() // a writer that fails must not leave the test waiting
				for k := range each {
					if k == each/2 {
						reachHalf()
					}
					p.Say(room, fmt.Sprint(k))
				}
			})
		}
		half.Wait()
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		if err := leader.App.Stop(ctx); err != nil {
			t.Error(err)
		}
		done.Wait()
		inOrder(t, chat.Collect(t, reader, room, 1, 4*each))
		c.Nodes = others
		c.SameDigest(storage.RoomKey{NS: "chat", Room: room}, 4*each)
	})
}

// TestLiveOnSeveralNodes checks that live values reach the readers on all nodes. A later subscriber on any node gets
// the newest value as a retained message.
func TestLiveOnSeveralNodes(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
			room, user := chat.Room(t), "alice."+as.String()
			topic := "chat/rooms/" + room + "/live/cursor/" + user
			alice := mqtttest.Dial(t, c.Nodes[0].At(), mqtttest.Options{Flavour: as, User: user, ClientID: "a"})
			alice.Say(room, "hello")
			var readers []*mqtttest.Client
			for i := range 2 { // no reader on the third node
				r := mqtttest.Dial(t, c.Nodes[i].At(), mqtttest.Options{Flavour: as, User: "reader", ClientID: fmt.Sprint(as, i)})
				r.Subscribe("chat/rooms/" + room + "/live/#")
				readers = append(readers, r)
			}
			// The second node asks for the room's values over its own link. The first value may come before that.
			sim.Eventually(t, "a value reaches the other node", func() bool {
				alice.Publish(mqtttest.Message(topic, "first", 1))
				return readers[1].Waiting() > 0
			})
			alice.Publish(mqtttest.Message(topic, "newest", 1))
			for _, r := range readers {
				for {
					pk := r.Next()
					if pk.TopicName != topic || pk.FixedHeader.Qos != 0 {
						t.Fatalf("%s QoS %d", pk.TopicName, pk.FixedHeader.Qos)
					}
					if string(pk.Payload) == "newest" {
						break
					}
				}
			}
			late := mqtttest.Dial(t, c.Nodes[2].At(), mqtttest.Options{Flavour: as, User: "late", ClientID: as.String()})
			late.Subscribe("chat/rooms/" + room + "/live/#")
			if pk := late.Next(); string(pk.Payload) != "newest" || !pk.FixedHeader.Retain {
				t.Errorf("a new subscriber got %q, retain %v", pk.Payload, pk.FixedHeader.Retain)
			}
			alice.Disconnect()
			for _, r := range append(readers, late) {
				pk := r.Next()
				for string(pk.Payload) == "newest" && pk.FixedHeader.Retain { // a kept value may arrive twice, by two ways
					pk = r.Next()
				}
				if pk.TopicName != topic || len(pk.Payload) > 0 {
					t.Errorf("after the writer left: %s %q", pk.TopicName, pk.Payload)
				}
				chat.ExpectNothing(t, r)
			}
		})
	}
}
