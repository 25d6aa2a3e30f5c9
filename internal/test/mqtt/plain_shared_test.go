package mqtt

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const jobs = "$share/workers/jobs/+"

func TestSharedMembersTakeTurns(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		writer := dial(t, n, options{})
		writer.send(retained("jobs/old", "not for groups", 1))
		members := []client{
			dial(t, n, options{Flavour: as}).on(jobs, 0),
			dial(t, n, options{Flavour: as, User: "ann"}).on(jobs, 1),
			dial(t, n, options{Flavour: as, User: "ann", ClientID: "c", Keep: true}).on(jobs, 2),
		}
		other := dial(t, n, options{Flavour: as}).on("$share/others/#", 2)
		all := numbered("jobs/a", 2, 150)
		writer.send(all...)
		for i, pk := range all {
			other.expect(pk)
			pk.FixedHeader.Qos = byte(i % 3)
			members[i%3].expect(pk)
		}
		members[0].Unsubscribe(jobs)
		members[2].Unsubscribe(jobs)
		all = numbered("jobs/b", 0, 3)
		writer.send(all...)
		for _, pk := range all {
			members[1].expect(pk)
		}
	})
}

func TestSharedMessagesWaitForAMember(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		for _, id := range []string{"a", "b"} {
			dial(t, n, options{ClientID: id, Keep: true}).on(jobs, 1)
		}
		n.Restart()
		all := numbered("jobs/a", 1, 300)
		dial(t, n, options{}).send(all...)
		n.Restart()
		c := dial(t, n, options{ClientID: "b", Keep: true})
		for _, pk := range all {
			c.expect(pk)
		}
	})
}

func TestSharedMemberLeaves(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		o := options{ClientID: "a", Keep: true, Manual: true}
		a := dial(t, n, o).on(jobs, 2)
		stays, moves := message("jobs/a", "stays", 2), message("jobs/a", "moves", 1)
		a.send(stays, moves)
		first := a.expect(stays)
		a.expect(moves)
		b := dial(t, n, options{Manual: true}).on(jobs, 2)
		a.Cut()
		b.expect(moves)

		a = dial(t, n, o)
		if again := a.expect(stays); again.PacketID != first.PacketID || !again.FixedHeader.Dup {
			t.Errorf("packet id %d, then %d with DUP %v", first.PacketID, again.PacketID, again.FixedHeader.Dup)
		}
		b.Cut() // its session ends
		a.expect(moves)
	})
}

func TestSharedUnsentMessagesMove(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		a := dial(t, n, options{Flavour: v5, ReceiveMaximum: 1, Manual: true}).on(jobs, 2)
		all := numbered("jobs/a", 2, 4)
		a.send(all...)
		a.expect(all[0])
		b := dial(t, n, options{}).on(jobs, 2)
		a.Disconnect()
		for _, pk := range all[1:] {
			b.expect(pk)
		}
	})
}

func TestSharedUnsentMessagesOutliveANode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, o := start(t), options{ClientID: "b", Keep: true}
		dial(t, n, o).on(jobs, 2)
		n.Restart()
		a := dial(t, n, options{Flavour: v5, ReceiveMaximum: 1, Manual: true}).on(jobs, 2)
		all := numbered("jobs/a", 2, 4)
		a.send(all...)
		a.expect(all[0])
		n.PowerCut(rand.New(rand.NewPCG(1, 2)))
		b, last := dial(t, n, o), message("jobs/a", "last", 2)
		b.send(last)
		for _, pk := range append(all[1:], last) {
			b.expect(pk)
		}
	})
}

func TestSharedRefusals(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := dial(t, start(t, "limits.shared_groups=1"), options{Flavour: v5}).on(jobs, 1).on(jobs, 0)
		if p := c.Connack.Properties; p.SharedSubAvailable != 1 {
			t.Error("the CONNACK offers no shared subscriptions")
		}
		for name, why := range map[string]string{
			"$share/g": "{group}", "$share//t": "{group}", "$share/+/t": "{group}", "$share/g/": "{group}",
			"$share/g/chat/rooms/lobby/msg/#": "chat", "$share/g/t": "limits.shared_groups",
		} {
			if ack := c.SubscribeAs(nil, filter{Filter: name}); ack.ReasonCodes[0] < 0x80 || !strings.Contains(ack.Properties.ReasonString, why) {
				t.Errorf("%s: %#x %s", name, ack.ReasonCodes, ack.Properties.ReasonString)
			}
		}
		b, err := mqtttest.Encode(&packets.Packet{
			ProtocolVersion: mqtttest.V5, FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: 99,
			Filters: []filter{{Filter: jobs, NoLocal: true}},
		})
		c.must(errors.Join(err, c.Raw(b)))
		if reason := c.Ended(); reason != 0x82 {
			t.Errorf("No Local ends the connection with %#x", reason)
		}
	})
}

func TestOneSubscribeKeepsTheLimitOfGroups(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := dial(t, start(t, "limits.shared_groups=2"), options{Flavour: v5})
		a, b := filter{Filter: "$share/a/t"}, filter{Filter: "$share/b/t"}
		ack := c.SubscribeAs(nil, a, a, b, filter{Filter: "$share/c/t"}, b)
		if string(ack.ReasonCodes) != "\x00\x00\x00\x97\x00" {
			t.Errorf("the SUBACK has %#x", ack.ReasonCodes)
		}
	})
}
