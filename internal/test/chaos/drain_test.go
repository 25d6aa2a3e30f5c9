//go:build real && linux

package chaos

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// drain is a device that reads what its session has missed, a part at each node.
type drain struct {
	o       mqtttest.Options
	filters packets.Subscriptions
	order   mqtttest.Order
	heard   *atomic.Int64 // new messages of all devices
}

// visit reads up to most messages at one node. It returns an error only for a fault of the broker.
func (d *drain) visit(t testing.TB, at mqtttest.Addresses, most int, again bool) error {
	c, err := mqtttest.TryDial(lasting{t}, at, d.o)
	if err != nil {
		return nil // the node is down
	}
	defer c.Cut()
	if !c.Connack.SessionPresent {
		return fmt.Errorf("%s: the session is gone", d.o.User)
	}
	if again {
		_, _ = c.Send(packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: 1, Filters: d.filters})
	}
	for range most {
		pk, err := c.TryNext()
		if err != nil {
			return nil // the node went down, or there is nothing to read now
		}
		if room, found := strings.CutSuffix(pk.TopicName, "/msg/text"); found { // the others report who joined
			if err := d.take(room, pk.Payload); err != nil {
				return fmt.Errorf("%s at %s: %w", d.o.User, at.MQTT, err)
			}
		}
		if c.Ack(pk.PacketID) != nil {
			return nil
		}
	}
	return nil
}

// take checks the order of a message.
func (d *drain) take(room string, payload []byte) error {
	var e struct {
		From struct{ User string }
		Data struct{ Text string }
	}
	if err := json.Unmarshal(payload, &e); err != nil {
		return err
	}
	n, err := strconv.Atoi(e.Data.Text)
	if err != nil {
		return err
	}
	sender := room + " " + e.From.User
	if n > 0 && !d.order.Has(sender, n-1) {
		return fmt.Errorf("%s: message %d came without message %d", sender, n, n-1)
	}
	first, err := d.order.Add(sender, n)
	if first {
		d.heard.Add(1)
	}
	return err
}

// TestChaosSessionsDrain kills a node while devices read what their sessions have missed, and new messages arrive. The
// devices change the node all the time. The messages of each sender must arrive in order.
func TestChaosSessionsDrain(t *testing.T) {
	const rooms, missed = 3, 100
	w, rng := founded(t), random(t)
	nodes := func() []mqtttest.Addresses { return w.clients()[:founders] }
	var heard atomic.Int64
	var devices []*drain
	for i, as := range mqtttest.Flavours {
		devices = append(devices, &drain{heard: &heard, o: mqtttest.Options{
			Flavour: as, User: fmt.Sprint("reader", i), ClientID: "r", Keep: true, Manual: true, Hears: time.Second,
		}})
	}
	admin := webtest.Login(t, nodes()[0].Web, "admin", "x")
	for i := range rooms {
		room := fmt.Sprint("drain-", i)
		admin.Must(t, "POST /rooms", map[string]any{"room": room, "kind": "public", "name": room})
		for n, d := range devices {
			if n < 2 {
				d.filters = append(d.filters, packets.Subscription{Filter: "chat/rooms/" + room + "/msg/#", Qos: 1})
				continue
			}
			webtest.Login(t, nodes()[0].Web, d.o.User, "x").Must(t, "POST /rooms/{room}/join", map[string]any{"room": room})
			d.filters = packets.Subscriptions{{Filter: "chat/rooms/+/msg/#", Qos: 1}}
		}
	}
	for _, d := range devices {
		c := mqtttest.DialSoon(t, nodes()[0], d.o)
		c.SubscribeAs(nil, d.filters...)
		c.Disconnect()
	}
	var loads []*mqtttest.Load
	for i := range rooms {
		loads = append(loads, mqtttest.StartLoad(t, mqtttest.LoadOptions{
			Room: fmt.Sprint("drain-", i), Nodes: nodes, Senders: 2, Every: 10 * time.Millisecond,
		}))
	}
	total := func() (n int64) {
		for _, l := range loads {
			n += int64(l.Made() * len(devices))
		}
		return n
	}
	read := func(during func()) { // all devices read while during runs
		stop := make(chan struct{})
		var reading sync.WaitGroup
		for i, d := range devices {
			rng := rand.New(rand.NewPCG(rng.Uint64(), 0))
			reading.Go(func() {
				for node := i; !t.Failed(); node++ {
					select {
					case <-stop:
						return
					default:
					}
					if err := d.visit(t, nodes()[node%founders], 1+rng.IntN(missed), rng.IntN(2) == 0); err != nil {
						t.Error(err)
					}
				}
			})
		}
		during()
		close(stop)
		reading.Wait()
		if t.Failed() {
			t.FailNow()
		}
	}
	for range rounds {
		for _, l := range loads {
			l.Await(t, missed)
		}
		read(func() {
			victim, half := w.hosts[rng.IntN(founders)], (heard.Load()+total())/2
			victim.kill()
			sim.Eventually(t, "the devices read on", func() bool { return heard.Load() > half || t.Failed() })
			victim.start()
		})
	}
	for _, l := range loads {
		l.Finish(t)
	}
	read(func() {
		for heard.Load() < total() && !t.Failed() { // a slow machine may take long, but never stops
			before := heard.Load()
			sim.Eventually(t, fmt.Sprintf("a device gets one of the %d messages that are missing", total()-before), func() bool {
				return heard.Load() > before || t.Failed()
			})
		}
	})
	t.Logf("%d messages to %d devices", heard.Load(), len(devices))
}
