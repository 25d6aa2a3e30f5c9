package broker

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestSubscriptionCoversLaterCommits checks that a subscription covers every message committed after the broker has
// read the SUBSCRIBE, and no message committed before it was sent. The order of SUBSCRIBE, PUBLISH, SUBACK and commit
// is random, with disconnects in between.
func TestSubscriptionCoversLaterCommits(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		options := mqtttest.Options{
			Flavour: rapid.SampledFrom(mqtttest.Flavours[:2]).Draw(rt, "flavour"), User: "reader", ClientID: "d",
			Keep: rapid.Bool().Draw(rt, "stored session"),
		}
		exists := rapid.Bool().Draw(rt, "the room exists")
		steps := rapid.SliceOfN(rapid.SampledFrom([]string{
			"subscribe", "unsubscribe", "publish", "publish", "other publishes", "other publishes", "commit", "commit", "reconnect",
		}), 1, 15).Draw(rt, "steps")
		p := &pipelining{room: "room", options: options}
		sim.Test(t, func(t *testing.T) { p.run(t, exists, steps) })
		if !slices.Equal(p.got, p.want) {
			rt.Fatalf("got %v, want %v", p.got, p.want)
		}
	})
}

// pipelining is a client that does not wait for answers, with the messages that it must get.
type pipelining struct {
	rig     *rig
	t       *testing.T
	room    string
	options mqtttest.Options
	reader  *mqtttest.Client
	other   *mqtttest.Client

	subscribed bool
	sent       int
	pending    []string // sent, not committed
	want       []string // committed while the client was subscribed
	got        []string // first arrivals
	again      bool     // the session was resumed: unacknowledged messages come twice
	suback     bool     // a SUBACK waits for its commit
}

func (p *pipelining) at() mqtttest.Addresses { return mqtttest.Addresses{MQTT: p.rig.addr} }

func (p *pipelining) connect() { p.reader = mqtttest.Dial(p.t, p.at(), p.options) }

func (p *pipelining) do(step string) {
	p.t.Helper()
	pk := packets.Packet{ProtocolVersion: p.options.Version, PacketID: 1000, Filters: packets.Subscriptions{{Filter: "chat/rooms/" + p.room + "/msg/#", Qos: 1}}}
	switch step {
	case "subscribe":
		pk.FixedHeader.Type = packets.Subscribe
		p.send(&pk)
		p.subscribed, p.suback = true, true
	case "unsubscribe":
		if p.again && p.suback { // a SUBSCRIBE during the resume holds back the missed messages until its SUBACK
			p.commit()
		}
		p.deliver() // the broker may drop what it has not sent before the UNSUBSCRIBE
		pk.FixedHeader.Type = packets.Unsubscribe
		p.send(&pk)
		p.subscribed = false
	case "publish":
		p.publish(p.reader)
	case "other publishes":
		p.publish(p.other)
	case "commit":
		p.commit()
	case "reconnect":
		p.commit()
		p.rig.log.hold(false)
		p.reader.Cut()
		p.reader.Ended() // a message that was acknowledged is now waiting too
		p.take()
		p.connect()
		if p.again = true; !p.options.Keep {
			p.subscribed, p.want, p.got = false, nil, nil
		}
		p.rig.log.hold(true)
	}
}

func (p *pipelining) send(pk *packets.Packet) {
	p.t.Helper()
	b, err := mqtttest.Encode(pk)
	if err == nil {
		err = p.reader.Raw(b)
	}
	if err != nil {
		p.t.Fatal(err)
	}
}

// ping returns when the broker has read everything that c has sent.
func (p *pipelining) ping(c *mqtttest.Client) {
	p.t.Helper()
	if err := c.Ping(); err != nil {
		p.t.Fatal(err)
	}
}

func (p *pipelining) publish(c *mqtttest.Client) {
	p.t.Helper()
	p.ping(p.other) // the messages of the two clients must reach the log in the order of this test
	if c == p.other {
		p.ping(p.reader)
	}
	p.sent++
	text := fmt.Sprint("m", p.sent)
	if _, err := c.Send(mqtttest.Message("chat/rooms/"+p.room+"/send", text, 1)); err != nil {
		p.t.Fatal(err)
	}
	p.pending = append(p.pending, text)
}

// commit commits everything that was sent.
func (p *pipelining) commit() {
	p.t.Helper()
	p.ping(p.reader)
	p.ping(p.other)
	p.rig.log.commit(1 << 20)
	if p.subscribed {
		p.want = append(p.want, p.pending...)
	}
	p.pending, p.suback = nil, false
}

// take takes the messages that have arrived.
func (p *pipelining) take() {
	for p.reader.Waiting() > 0 {
		var m struct{ Data struct{ Text string } }
		if err := json.Unmarshal(p.reader.Next().Payload, &m); err != nil {
			p.t.Fatal(err)
		}
		if !p.again || !slices.Contains(p.got, m.Data.Text) {
			p.got = append(p.got, m.Data.Text)
		}
	}
}

// deliver waits until the reader has the committed messages, or has had enough time for them.
func (p *pipelining) deliver() {
	p.t.Helper()
	sim.Eventually(p.t, "the broker knows all messages", func() bool { return p.rig.b.pool.Dispatched() == p.rig.b.cfg.Store.Pos() })
	if sim.IsActive() {
		synctest.Wait()
	}
	for end := time.Now().Add(sim.Patience); ; {
		p.ping(p.reader)
		p.take()
		if len(p.got) >= len(p.want) || sim.IsActive() || time.Now().After(end) {
			return
		}
	}
}

// run does the steps on a new broker, and collects all messages.
func (p *pipelining) run(t *testing.T, roomExists bool, steps []string) {
	p.t, p.rig = t, newRig(t)
	p.other = mqtttest.Dial(t, p.at(), mqtttest.Options{User: "other", ClientID: "d"})
	if roomExists {
		p.other.Say(p.room, "made")
	}
	p.connect()
	defer p.rig.log.hold(false)
	p.rig.log.hold(true)
	for _, step := range steps {
		p.do(step)
	}
	p.commit()
	p.rig.log.hold(false)
	p.deliver()
}
