package mqtt

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

// A session continues each delivery in its phase and under its packet id, also after a restart of the node.
func TestPlainSessionResumes(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		for _, user := range []string{"", "ann"} {
			o := options{Flavour: as, User: user, ClientID: "c", Keep: true, Manual: true}
			c := dial(t, n, o).on("t", 2).on("left", 1)
			c.Unsubscribe("left")
			all := []packets.Packet{message("t", "open", 1), message("t", "done", 1), message("t", "received", 2), message("t", "open", 2)}
			c.send(all...)
			var ids []uint16
			for _, pk := range all {
				ids = append(ids, c.expect(pk).PacketID)
			}
			c.must(c.Ack(ids[1]))
			c.must(c.AckAs(packets.Pubrec, ids[2]))
			c.await(packets.Pubrel, ids[2])
			n.Restart()
			dial(t, n, options{}).send(message("t", "not kept", 0), message("left", "unheard", 1), message("t", "missed", 1))

			if c = dial(t, n, o); !c.Connack.SessionPresent {
				t.Fatal("no session is present")
			}
			c.await(packets.Pubrel, ids[2])
			for _, i := range []int{0, 3} {
				if pk := c.expect(all[i]); pk.PacketID != ids[i] || !pk.FixedHeader.Dup {
					t.Errorf("packet id %d, then %d with DUP %v", ids[i], pk.PacketID, pk.FixedHeader.Dup)
				}
			}
			if c.expect(message("t", "missed", 1)).FixedHeader.Dup {
				t.Error("a first delivery has DUP")
			}
			c.expectNoMore()

			clean := dial(t, n, options{Flavour: as, User: user, ClientID: "c"})
			if reason := c.Ended(); reason != chat.V5Reason(as, 0x8e) || clean.Connack.SessionPresent {
				t.Errorf("the first connection ends with %#x; session present: %v", reason, clean.Connack.SessionPresent)
			}
			clean.send(message("t", "unheard", 1))
			if c = dial(t, n, o); c.Connack.SessionPresent {
				t.Error("the session outlived a clean start")
			}
			c.expectNoMore()
		}
	})
}

func TestPlainQoS2IsStoredOnce(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		reader := options{ClientID: "reader", Keep: true}
		dial(t, n, reader).on("t", 1).Disconnect()
		o := options{Flavour: as, ClientID: "writer", Keep: true}
		pk := message("t", "once", 2)
		pk.PacketID = 9
		c := dial(t, n, o)
		_, err := c.Send(pk)
		c.must(err)
		c.await(packets.Pubrec, 9)
		n.PowerCut(rand.New(rand.NewPCG(1, 2)))

		c = dial(t, n, o)
		pk.FixedHeader.Dup = true
		c.send(pk)
		pk.Payload = []byte("new")
		c.send(pk)
		c = dial(t, n, reader)
		c.expect(message("t", "once", 1))
		c.expect(message("t", "new", 1))
	})
}

// Releases before cluster level 3 stored only the packet id of a publish that waits for its PUBREL.
func TestPlainQoS2OfAnOldReleaseIsStoredOnce(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Level: 2})
		reader, writer := options{ClientID: "reader", Keep: true}, options{User: "ann", ClientID: "writer", Keep: true}
		dial(t, n, reader).on("t", 1).Disconnect()
		c := dial(t, n, writer)
		session, err := n.Store().Session(command.SessionID{NS: "chat", User: "ann", Client: "writer"})
		c.must(err)
		pk, by := message("t", "once", 2), &command.Owner{Session: session.ID, Epoch: session.Epoch}
		for _, pk.PacketID = range []uint16{8, 9} {
			publish := &command.PlainPublish{Topic: "t", Payload: pk.Payload, QoS: 2, By: by, PacketID: pk.PacketID}
			_, err := command.Wait(t.Context(), command.NodeLog{Node: n.Node()}, publish)
			c.must(err)
		}
		n.RestartAtNewestLevel()

		c = dial(t, n, writer)
		pk.FixedHeader.Dup = true
		c.send(pk)
		pk.Payload = []byte("after the PUBREL")
		c.send(pk)
		pk.PacketID, pk.FixedHeader.Dup, pk.Payload = 8, false, []byte("after a loss of the client's state")
		c.send(pk)
		c = dial(t, n, reader)
		for _, text := range []string{"once", "once", "after the PUBREL", "after a loss of the client's state"} {
			c.expect(message("t", text, 1))
		}
		c.expectNoMore()
	})
}

func TestPlainSessionExpiry(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		o := options{Flavour: v5, ClientID: "c", Keep: true}
		c := dial(t, n, o).on("t", 1)
		for _, away := range []time.Duration{9900 * time.Millisecond, 10100 * time.Millisecond} {
			c.DisconnectAs(0, func(p *packets.Properties) { p.SessionExpiryIntervalFlag, p.SessionExpiryInterval = true, 10 })
			sim.Sleep(t, away)
			if c = dial(t, n, o); c.Connack.SessionPresent != (away < 10*time.Second) {
				t.Errorf("after %v of 10 s the session is present: %v", away, c.Connack.SessionPresent)
			}
		}
	})
}

func TestGuestSessionsAreLimited(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, first := start(t, "limits.guest_sessions=1"), options{ClientID: "first", Keep: true}
		dial(t, n, first).Disconnect()
		second := options{Flavour: v5, ClientID: "second", Keep: true}
		c, err := mqtttest.TryDial(t, n.At(), second)
		if c == nil {
			t.Fatal(err)
		}
		if c.Connack.ReasonCode != 0x97 || !strings.Contains(c.Why(), "limits.guest_sessions") {
			t.Errorf("the CONNACK has %#x %q", c.Connack.ReasonCode, c.Why())
		}
		if !dial(t, n, first).Connack.SessionPresent {
			t.Error("the first session has ended")
		}
		dial(t, n, options{ClientID: first.ClientID})
		dial(t, n, second)
		dial(t, n, options{Will: new(message("state", "a clean session is not refused", 0))})
	})
}

func TestPlainWill(t *testing.T) {
	eachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		reader := dial(t, n, options{Flavour: v5}).subscribe(filter{Filter: "state", Qos: 2, RetainAsPublished: true})
		for _, o := range []options{{}, {Keep: true}, {User: "ann"}, {User: "ann", Keep: true}} {
			will := retained("state", "offline", 2)
			if as.Version == mqtttest.V5 {
				will.Properties.User = []packets.UserProperty{{Key: "b", Val: "1"}, {Key: "a", Val: "2"}}
			}
			o.Flavour, o.ClientID, o.Will = as, "c", &will
			dial(t, n, o).Disconnect()
			dial(t, n, o).Cut()
			c := dial(t, n, o)
			c.send(retained("state", "online", 1))
			if got := reader.expect(will).Properties.User; !slices.Equal(got, will.Properties.User) {
				t.Errorf("user properties %v", got)
			}
			reader.expect(retained("state", "online", 1))
			c.Disconnect()
		}
		reader.expectNoMore()
	})
}

func TestPlainWillDelay(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		reader := dial(t, n, options{}).on("state", 1)
		cut := func(text string, delay, expiry uint32) {
			will := message("state", text, 1)
			will.Properties.WillDelayInterval = delay
			dial(t, n, options{Flavour: v5, ClientID: "c", Resume: true, Expiry: expiry, Will: &will}).Cut()
		}
		cut("came back in time", 300, 600)
		began := clock.Now()
		cut("delayed", 5, 600)
		reader.expect(message("state", "delayed", 1))
		sim.ExpectTime(t, "the will comes", began, 5*time.Second, 6*time.Second)
		began = clock.Now()
		cut("the session ends", 300, 3)
		reader.expect(message("state", "the session ends", 1))
		sim.ExpectTime(t, "the will of an ended session comes", began, 3*time.Second, 4*time.Second)
	})
}

func TestPlainWillOutlivesItsNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		will := retained("state", "offline", 1)
		dial(t, n, options{Will: &will})
		n.PowerCut(rand.New(rand.NewPCG(1, 2)))
		dial(t, n, options{Flavour: v5}).subscribe(filter{Filter: "state", Qos: 1, RetainAsPublished: true}).expect(will)
	})
}
