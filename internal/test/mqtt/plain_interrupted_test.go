package mqtt

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// expireInFlight publishes to t at QoS 2 without a PUBREL, reads the message and waits until it has expired.
func (c client) expireInFlight(n *testcluster.Node) (published uint16, got packets.Packet) {
	c.t.Helper()
	sim.Only(c.t)
	pk := message("t", "expires", 2)
	pk.Properties.MessageExpiryInterval = 1
	published, err := c.Send(pk)
	c.must(err)
	got = c.expect(pk)
	sim.Sleep(c.t, time.Second+time.Millisecond)
	return published, got
}

// Without the PUBREL the client would take a later message with this packet id for a repeat.
func TestPlainPacketIDIsReleasedAfterCrash(t *testing.T) {
	t.Parallel()
	for name, begin := range map[string]func(client, *testcluster.Node) packets.Packet{
		"expired": func(c client, n *testcluster.Node) packets.Packet {
			_, got := c.expireInFlight(n)
			return got
		},
		"unsubscribed": func(c client, _ *testcluster.Node) packets.Packet {
			c.send(message("t", "", 2))
			defer c.Unsubscribe("t")
			return c.Next()
		},
	} {
		sim.Run(t, name, func(t *testing.T) {
			n, o := start(t), options{Flavour: v5, ClientID: "c", Keep: true, Manual: true}
			id := begin(dial(t, n, o).on("t", 2), n).PacketID
			n.PowerCut(rand.New(rand.NewPCG(1, 2)))
			c := dial(t, n, o)
			sim.Eventually(t, "the exchange continues", func() bool { return c.Waiting() > 0 || c.Answered(id) })
			c.must(c.AckAs(packets.Pubrec, id))
			c.await(packets.Pubrel, id)
		})
	}
}

func TestPlainRefusedRepeatFreesItsID(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		const rules = "user ann\ntopic #\n"
		file := aclFile(t, rules)
		n, o := start(t, "auth.acl_file="+file), options{Flavour: v5, User: "ann", ClientID: "c", Keep: true}
		c, old, next := dial(t, n, o), message("old", "", 2), message("t", "same id", 2)
		old.PacketID, next.PacketID = 99, 99
		_, err := c.Send(old)
		c.must(err)
		c.await(packets.Pubrec, old.PacketID)
		writeFile(t, file, rules+"topic deny old")
		c.must(n.Reload())

		c = dial(t, n, o).on("t", 2)
		old.FixedHeader.Dup = true
		c.refused(old, "auth.acl_file")
		c.send(next, message("t", "later", 1))
		c.expect(next)
	})
}

// The log refuses the first repeat, the broker extends that refusal to the second, and the third is too large to be read.
func TestPlainRepeatsOnAFullDiskFreeTheirIDs(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		disk := new(chat.Disk)
		disk.Free.Store(10 << 30)
		n := testcluster.Start(t, testcluster.Options{Memory: true, Usage: disk.Usage, Set: []string{"limits.message=1KiB"}})
		setFree := func(free uint64) {
			disk.Free.Store(free)
			sim.Eventually(t, "the node has seen its disk", func() bool {
				probe := dial(t, n, options{Flavour: v5})
				defer probe.Disconnect()
				return (probe.Publish(message("probe", "", 1)).ReasonCode == 0) == (free > 0)
			})
		}
		o, all := options{Flavour: v5, ClientID: "c", Keep: true}, numbered("t", 2, 3)
		c := dial(t, n, o)
		for i := range all {
			all[i].PacketID = uint16(100 + i)
			id, err := c.Send(all[i])
			c.must(err)
			c.await(packets.Pubrec, id)
		}

		setFree(0)
		c = dial(t, n, o)
		for i, why := range []string{"disk", "disk", "limits.message"} {
			pk := all[i]
			if pk.FixedHeader.Dup = true; why != "disk" {
				pk.Payload = []byte(strings.Repeat("x", 200<<10))
			}
			c.refused(pk, why)
		}
		setFree(10 << 30)
		c = dial(t, n, o).on("t", 2)
		c.send(append(all, message("t", "later", 1))...)
		for _, pk := range all {
			c.expect(pk)
		}
	})
}
