package mqtt

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestCrashPlainTopics cuts the power of one node after the other while a client publishes retained messages at QoS 2.
func TestCrashPlainTopics(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		cl := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true})
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		readers := func(name string, qos byte) (out []*device) {
			for i, n := range cl.Nodes {
				d := &device{o: options{Flavour: mqtttest.Flavours[i], User: []string{"", "ann"}[i%2], ClientID: fmt.Sprint(name, qos, i), Keep: true}}
				dial(t, n, d.o).on(name, qos).Disconnect()
				running.Go(func() { d.run(ctx, cl, i) })
				out = append(out, d)
			}
			return out
		}
		once, atLeastOnce := readers("t", 2), readers("t", 1)
		groupOnce, groupAtLeastOnce := readers("$share/two/t", 2), readers("$share/one/t", 1)
		writer := &device{o: options{Flavour: v5, ClientID: "writer", Keep: true}, publishes: true}
		dial(t, cl.Nodes[0], writer.o).Disconnect()
		running.Go(func() { writer.run(ctx, cl, 0) })

		for round := range mqtttest.Rounds(t) {
			before := len(received(once[0]))
			sim.Eventually(t, "messages flow", func() bool { return len(received(once[0])) > before+100 })
			cl.PowerCut(rand.New(rand.NewPCG(uint64(round), 1)), func() {}, cl.Nodes[round%3])
		}
		total := writer.finish()
		// all waits until the devices together have each message.
		all := func(devices ...*device) (got []int) {
			sim.Eventually(t, devices[0].o.ClientID+" has all messages", func() bool {
				got = received(devices...)
				return len(slices.Compact(slices.Sorted(slices.Values(got)))) == total
			})
			return got
		}
		for i, n := range cl.Nodes {
			if got := all(once[i]); len(got) != total || !slices.IsSorted(got) {
				t.Errorf("at QoS 2 reader %d got %d of %d messages, in order: %v", i, len(got), total, slices.IsSorted(got))
			}
			var order mqtttest.Order
			for _, number := range all(atLeastOnce[i]) {
				if _, err := order.Add("writer", number); err != nil {
					t.Fatal(err)
				}
			}
			c := dial(t, n, options{})
			c.expectNoMore() // the node has applied all messages
			c.on("+", 2).expect(retained("t", strconv.Itoa(total), 2))
		}
		if got := all(groupOnce...); len(got) != total {
			t.Errorf("at QoS 2 the group got %d of %d messages", len(got), total)
		}
		t.Logf("%d messages; the group at QoS 1 got %d", total, len(all(groupAtLeastOnce...)))
	})
}

// device keeps its session state over connections, as MQTT demands of a client.
type device struct {
	o options

	mu         sync.Mutex
	publishes  bool
	published  int
	open       []packets.Packet // PUBLISH or PUBREL, to be sent again
	unreleased []uint16         // packet ids of received messages
	got        []int
}

func received(devices ...*device) (all []int) {
	for _, d := range devices {
		d.mu.Lock()
		all = append(all, d.got...)
		d.mu.Unlock()
	}
	return all
}

// finish begins no further message, and returns their number.
func (d *device) finish() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.publishes = false
	return d.published
}

// run connects to one node after the other until ctx ends.
func (d *device) run(ctx context.Context, cl *testcluster.Cluster, node int) {
	pause := time.NewTicker(50 * time.Millisecond)
	defer pause.Stop()
	for ; ctx.Err() == nil; node++ {
		if conn, err := mqtttest.Open(cl.Nodes[node%3].At(), d.o.Flavour); err == nil {
			stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
			d.talk(conn)
			stop()
			_ = conn.Close()
		}
		<-pause.C
	}
}

func (d *device) talk(conn net.Conn) {
	for out := []packets.Packet{*mqtttest.ConnectPacket(d.o)}; ; {
		for _, pk := range out {
			pk.ProtocolVersion = d.o.Version
			b, _ := mqtttest.Encode(&pk)
			_, _ = conn.Write(b) // the next read fails too
		}
		pk, err := mqtttest.ReadPacket(conn, d.o.Version)
		// A node of another test may have got the port of a stopped node. It does not have the session.
		if err != nil || pk.ReasonCode != 0 || pk.FixedHeader.Type == packets.Connack && !pk.SessionPresent {
			return
		}
		if out = d.answer(&pk); pk.FixedHeader.Type == packets.Pubcomp {
			<-time.After(10 * time.Millisecond) // simulated time passes only while the writer waits
		}
	}
}

// answer returns the packets that follow one of the broker.
func (d *device) answer(pk *packets.Packet) (out []packets.Packet) {
	d.mu.Lock()
	defer d.mu.Unlock()
	reply := func(typ byte) {
		out = append(out, packets.Packet{FixedHeader: packets.FixedHeader{Type: typ}, PacketID: pk.PacketID})
	}
	i := slices.IndexFunc(d.open, func(p packets.Packet) bool { return p.PacketID == pk.PacketID })
	switch pk.FixedHeader.Type {
	case packets.Connack:
		out = slices.Clone(d.open)
	case packets.Publish:
		if !slices.Contains(d.unreleased, pk.PacketID) {
			number, _ := strconv.Atoi(string(pk.Payload))
			d.got = append(d.got, number)
		}
		if pk.FixedHeader.Qos == 1 {
			reply(packets.Puback)
		} else {
			d.unreleased = append(d.unreleased, pk.PacketID)
			reply(packets.Pubrec)
		}
	case packets.Pubrel:
		d.unreleased = slices.DeleteFunc(d.unreleased, func(id uint16) bool { return id == pk.PacketID })
		reply(packets.Pubcomp)
	case packets.Pubrec:
		reply(packets.Pubrel)
		d.open[i] = out[0]
	case packets.Pubcomp:
		d.open = slices.Delete(d.open, i, i+1)
	}
	for d.publishes && len(d.open) < 8 {
		d.published++
		next := retained("t", strconv.Itoa(d.published), 2)
		next.PacketID = uint16(1 + d.published%16)
		out = append(out, next)
		next.FixedHeader.Dup = true
		d.open = append(d.open, next)
	}
	return out
}
