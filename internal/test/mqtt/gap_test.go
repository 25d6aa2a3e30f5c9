package mqtt

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/leader"
)

// position is the payload of me/sync.
type position struct {
	Room           string
	From, To       uint64
	Gap, Live      bool
	First          uint64
	SkippedExpired uint64
}

func positionOf(t testing.TB, pk packets.Packet) position {
	t.Helper()
	var p struct {
		position
		Skipped struct{ Expired uint64 }
	}
	if err := json.Unmarshal(pk.Payload, &p); err != nil || pk.TopicName != "chat/me/sync" {
		t.Fatalf("%s %s: %v", pk.TopicName, pk.Payload, err)
	}
	p.SkippedExpired = p.Skipped.Expired
	return p.position
}

// reads reads up to entry last. It fails if an entry is missing that no earlier me/sync reported as a gap.
func reads(t testing.TB, c *mqtttest.Client, from, last uint64) (gaps []position) {
	t.Helper()
	for next := from; next <= last; {
		pk := c.Next()
		if pk.TopicName == "chat/me/sync" {
			if p := positionOf(t, pk); p.Gap {
				if p.From != next || p.To < p.From {
					t.Fatalf("a gap from %d to %d, and %d is next", p.From, p.To, next)
				}
				gaps, next = append(gaps, p), p.To+1
			}
			continue
		}
		if e := chat.Parse(t, pk); e.Seq != next {
			t.Fatalf("entry %d without a gap declared, want %d", e.Seq, next)
		}
		next++
	}
	return gaps
}

// away stores a session of bob with filters on the room and me/sync. It returns the options to resume it, and a client
// of alice to write meanwhile.
func away(t testing.TB, n *testcluster.Node, as mqtttest.Flavour, room string, more ...string) (o mqtttest.Options, alice *mqtttest.Client) {
	t.Helper()
	o = mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: true}
	c := mqtttest.Dial(t, n.At(), o)
	c.Subscribe(append(more, chat.MsgFilter(room), "chat/me/sync")...)
	c.Disconnect()
	return o, mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "a-" + as.String()})
}

// TestQoS0ReaderSkipsWithADeclaredGap checks that a QoS 0 reader that is too far behind skips to the head and gets the
// gap on me/sync.
func TestQoS0ReaderSkipsWithADeclaredGap(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.qos0_lag=100", "limits.message=32KiB", "limits.connection_bytes=64KiB"}})
			room := chat.Room(t)
			slow := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "slow", ClientID: as.String(), ReadBuffer: 128 << 10})
			slow.SubscribeAs(nil, mqtttest.Filter{Filter: chat.MsgFilter(room)}, mqtttest.Filter{Filter: "chat/me/sync"})
			slow.Pause()
			alice := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: as.String()})
			text := strings.Repeat("x", 16<<10)
			const total = 600
			for range total {
				alice.Say(room, text)
			}
			slow.Unpause()
			alice.Say(room, "the last")
			if gaps := reads(t, slow, 1, total+1); len(gaps) == 0 {
				t.Error("nothing was skipped")
			}
			if err := slow.Ping(); err != nil {
				t.Fatal(err)
			}
			if slow.Waiting() > 0 { // me/sync follows the last entry if the reader fell behind again after the gap
				if p := positionOf(t, slow.Next()); p.Gap || !p.Live || p.To != total+1 {
					t.Errorf("me/sync %+v", p)
				}
			}
			chat.ExpectNothing(t, slow)
		})
	}
}

// TestBacklog checks that a client with a short backlog skips older entries, at QoS 1 too.
func TestBacklog(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		o, alice := away(t, n, as, room, "chat/me/reply")
		chat.Fill(t, alice, room, 0, 100)
		if as.Version == mqtttest.V5 {
			o.Properties = func(p *packets.Properties) { p.User = []packets.UserProperty{{Key: "backlog", Val: "10"}} }
			c := mqtttest.Dial(t, n.At(), o)
			if gaps := reads(t, c, 1, 100); len(gaps) != 1 || gaps[0].To != 90 {
				t.Errorf("gaps %+v", gaps)
			}
			return
		}
		c := mqtttest.Dial(t, n.At(), o)
		reads(t, c, 1, 100)
		c.Publish(mqtttest.Message("chat/me/rpc/session.set", `{"id":1,"params":{"backlog":10}}`, 1))
		for c.Next().TopicName != "chat/me/reply" {
		}
		c.Publish(mqtttest.Message("chat/me/rpc/replay", `{"id":2,"params":{"room":"`+room+`","last":5}}`, 1))
		for want := uint64(96); want <= 100; { // a replay ignores the backlog
			if pk := c.Next(); strings.HasPrefix(pk.TopicName, "chat/rooms/") {
				if e := chat.Parse(t, pk); e.Seq != want {
					t.Fatalf("entry %d, want %d", e.Seq, want)
				}
				want++
			}
		}
	})
}

// duties runs the leader's duties for the node at a short interval.
func duties(t testing.TB, n *testcluster.Node) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	d := &leader.Duties{
		Store: n.Store(), Log: command.NodeLog{Node: n.Node(), Level: n.Store().Level}, Cluster: n.Node(),
		Every: 10 * time.Millisecond, Logger: slog.New(slog.DiscardHandler),
	}
	var running sync.WaitGroup
	running.Go(func() { d.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
}

// TestRetentionLeavesADeclaredGap checks that a resumed session gets the gap that retention left on me/sync, before
// the next entry.
func TestRetentionLeavesADeclaredGap(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		o, alice := away(t, n, as, room)
		chat.Fill(t, alice, room, 0, 100)
		chat.MustRequest(t, n, chat.Login(t, n, "admin"), "PUT /namespace/retention", `{"count":10,"confirm":true}`)
		duties(t, n)
		sim.Eventually(t, "the oldest entries are gone", func() bool {
			r, err := n.Store().Room(chat.RoomKey(room))
			return err == nil && r.Head.First == 91
		})
		c := mqtttest.Dial(t, n.At(), o)
		if gaps := reads(t, c, 1, 100); len(gaps) != 1 || gaps[0].To != 90 || gaps[0].First != 91 {
			t.Errorf("gaps %+v", gaps)
		}
	})
}

// TestSessionExpires checks that a session is deleted when its client was offline for longer than its expiry.
func TestSessionExpires(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		duties(t, n)
		for _, as := range mqtttest.Flavours {
			if as.Version != mqtttest.V5 {
				continue // v3.1.1 has no session expiry
			}
			o := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Expiry: 1, Resume: true}
			mqtttest.Dial(t, n.At(), o).Disconnect()
			sim.Eventually(t, "the session is gone", func() bool {
				s, err := n.Store().Session(chat.SessionID("bob", as.String()))
				return err == nil && s == nil
			})
			if c := mqtttest.Dial(t, n.At(), o); c.Connack.SessionPresent {
				t.Error("an expired session is present")
			}
		}
	})
}

// TestMessageExpiry checks that a resumed session skips an expired message and gets the number of skipped ones. A v5
// reader gets the remaining time of the other message.
func TestMessageExpiry(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		o, alice := away(t, n, as, room)
		for _, ttl := range []int{1, 3600} {
			alice.Say(room, fmt.Sprintf(`{"ttl":%d,"data":{"text":"for a while"}}`, ttl))
		}
		_, sent := n.Store().Applied()
		sim.Eventually(t, "the first has expired", func() bool { return n.Store().Now() > sent+1000 })
		c := mqtttest.Dial(t, n.At(), o)
		pk := c.Next()
		if e := chat.Parse(t, pk); e.Seq != 2 {
			t.Fatalf("got entry %d", e.Seq)
		}
		if left := pk.Properties.MessageExpiryInterval; as.Version == mqtttest.V5 && (left == 0 || left >= 3600) {
			t.Errorf("Message Expiry Interval %d", left)
		}
		if p := positionOf(t, c.Next()); p.SkippedExpired != 1 || p.Gap || !p.Live || p.To != 2 {
			t.Errorf("me/sync %+v", p)
		}
	})
}
