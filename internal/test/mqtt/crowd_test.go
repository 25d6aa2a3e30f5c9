package mqtt

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// crowdedNode has TLS on all ports but mqtt, and a single turn.
type crowdedNode struct {
	*testcluster.Node
	t   *testing.T
	tls *tls.Config
}

func startCrowded(t *testing.T, set ...string) *crowdedNode {
	t.Helper()
	return startCrowdedWithin(t, memory.Budget{}, set...)
}

func startCrowdedWithin(t *testing.T, budget memory.Budget, set ...string) *crowdedNode {
	t.Helper()
	authority := certtest.New(t)
	cert, key := authority.Issue(t, filepath.Join(t.TempDir(), "node.pem"))
	set = append(set, "limits.connecting=1", "limits.connections_per_address=0", "listeners.mqtts.bind=127.0.0.1:0")
	for _, name := range []string{"mqtts", "web", "ops"} {
		set = append(set, "listeners."+name+".cert_file="+cert, "listeners."+name+".key_file="+key)
	}
	return &crowdedNode{
		Node: testcluster.Start(t, testcluster.Options{Set: set, Budget: budget}), t: t,
		tls: &tls.Config{RootCAs: authority.Pool, ServerName: "127.0.0.1", MinVersion: tls.VersionTLS12},
	}
}

// connect dials a listener over a link that shape has changed.
func (n *crowdedNode) connect(listener string, o mqtttest.Options, shape func(net.Conn)) (*mqtttest.Client, error) {
	o.Flavour = mqtttest.Flavour{Version: mqtttest.V5, Web: listener == "web"}
	o.Wrap = func(c net.Conn) net.Conn {
		shape(c)
		if listener == "mqtt" {
			return c
		}
		return tls.Client(c, n.tls)
	}
	return mqtttest.TryDial(n.t, mqtttest.Addresses{MQTT: n.Addr(listener), Web: n.Addr("web")}, o)
}

func fastLink(net.Conn) {}

// startApp returns when a new client has its list of rooms.
func (n *crowdedNode) startApp(listener string, o mqtttest.Options, shape func(net.Conn)) {
	c, err := n.connect(listener, o, shape)
	if err == nil {
		err = c.SendSubscribe("chat/me/changes")
	}
	if err == nil {
		_, err = c.TryNext()
	}
	if err != nil {
		n.t.Errorf("%s on %s: %v", o.User, listener, err)
	}
}

func (n *crowdedNode) open(listener string) net.Conn {
	n.t.Helper()
	c, err := sim.Dial(n.t.Context(), "tcp", n.Addr(listener))
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = c.Close() })
	return c
}

// occupy keeps the turn in use for some time, as a series of older starts would.
func (n *crowdedNode) occupy(d time.Duration) {
	const each = 500 * time.Millisecond
	for at := time.Duration(0); at < d; at += each {
		s := n.Broker().Admission().NewStart()
		time.AfterFunc(at, func() { s.BeginStepNow() })
		time.AfterFunc(min(at+each+time.Millisecond, d), s.EndStep)
	}
	sim.Sleep(n.t, time.Nanosecond)
}

// Work takes no simulated time, so a step of 10 ms follows each client in the queue. Each later step of a client must
// pass the younger of these.
func TestStartsFinishInTheirOrderOfAdmission(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const work, roundTrip, backlog = 10 * time.Millisecond, 2 * time.Millisecond, time.Second
		n := startCrowded(t)
		for _, listener := range []string{"mqtt", "mqtts", "web"} {
			for _, isStored := range []bool{false, true} {
				began, ends := clock.Now(), make([]time.Duration, 30)
				n.occupy(backlog)
				var running sync.WaitGroup
				for i := range ends {
					running.Go(func() {
						o := mqtttest.Options{User: fmt.Sprint(isStored, listener, i), ClientID: "phone", Keep: isStored}
						n.startApp(listener, o, func(c net.Conn) { sim.SetRoundTrip(c, roundTrip) })
						ends[i] = clock.Since(began) - backlog
					})
					sim.Sleep(t, roundTrip)
					s := n.Broker().Admission().NewStart()
					running.Go(func() {
						s.BeginStep(nil)
						time.AfterFunc(work, s.EndStep)
					})
				}
				running.Wait()
				if !slices.IsSorted(ends) {
					t.Errorf("%s, stored %t: the starts end after %v", listener, isStored, ends)
				}
				for i, end := range ends {
					if younger := int(end/work) - i; younger < 0 || younger > 5 {
						t.Errorf("%s, stored %t: start %d waits for %d younger ones, want 0 to 5", listener, isStored, i, younger)
					}
				}
			}
		}
	})
}

func TestOnlyStartsWaitForATurn(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startCrowded(t)
		old := chat.Caller(t, n.Node, mqtttest.Flavour{}, "ann")
		sim.Sleep(t, 11*time.Second)
		starting := chat.Caller(t, n.Node, mqtttest.Flavour{}, "bob")
		began := clock.Now()
		n.occupy(3 * time.Second)
		chat.Call(t, old, "home", "{}")
		old.Subscribe("chat/me/changes")
		old.Next()
		starting.Say("lobby", "a message needs no turn")
		if err := errors.Join(old.Ping(), tls.Client(n.open("ops"), n.tls).HandshakeContext(t.Context())); err != nil {
			t.Fatal(err)
		}
		sim.ExpectTime(t, "a connected user and an operator are served", began, 0, 50*time.Millisecond)
		chat.Call(t, starting, "home", "{}")
		sim.ExpectTime(t, "the first read of a start", began, 3*time.Second, 3*time.Second)
	})
}

func TestTimeInTheQueueIsNoTimeout(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startCrowded(t, "limits.connect_timeout=1s")
		for _, listener := range []string{"mqtt", "mqtts", "web"} {
			began := clock.Now()
			n.occupy(4 * time.Second)
			n.startApp(listener, mqtttest.Options{User: "ann"}, fastLink)
			sim.ExpectTime(t, listener, began, 4*time.Second, 4100*time.Millisecond)
		}
		slow := n.open("web")
		sim.Sleep(t, 9*time.Second)
		n.occupy(4 * time.Second)
		if err := tls.Client(slow, n.tls).HandshakeContext(t.Context()); err != nil {
			t.Errorf("a handshake of 9 s with 4 s in the queue: %v", err)
		}
	})
}

func TestRefusedClientsOpenAnAlert(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startCrowded(t, "limits.connections=1")
		expectAlert := func(words string, want bool) {
			t.Helper()
			sim.Sleep(t, 6*time.Second)
			if alerts := fmt.Sprint(n.Alerts()); strings.Contains(alerts, words) != want {
				t.Errorf("an alert with %q: want %t, got %s", words, want, alerts)
			}
		}
		began := clock.Now()
		n.occupy(6 * time.Second)
		if err := tls.Client(n.open("web"), n.tls).HandshakeContext(t.Context()); !errors.Is(err, io.EOF) {
			t.Errorf("the handshake ends with %v, want a closed socket", err)
		}
		sim.ExpectTime(t, "the refusal", began, 5*time.Second, 5001*time.Millisecond)
		expectAlert("faster than it can admit", true)
		n.startApp("web", mqtttest.Options{User: "ann"}, fastLink)
		sim.Sleep(t, time.Minute)
		expectAlert("clients_refused", false)
		_, err := n.connect("web", mqtttest.Options{User: "bob"}, fastLink)
		if !strings.Contains(fmt.Sprint(err), "0x89") {
			t.Errorf("a client of the full node gets %v, want 0x89", err)
		}
		expectAlert("limits.connections", true)
	})
}

func TestBehindAProxyOnlyTheMQTTStartWaits(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startCrowded(t, "listeners.web.trusted_proxies=127.0.0.0/8")
		began := clock.Now()
		n.occupy(6 * time.Second)
		if err := tls.Client(n.open("web"), n.tls).HandshakeContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		sim.ExpectTime(t, "the handshake of a health check", began, 0, time.Millisecond)
		_, err := n.connect("web", mqtttest.Options{User: "ann"}, fastLink)
		if !strings.Contains(fmt.Sprint(err), `0x89 "too many clients are connecting; try again in 5s`) {
			t.Errorf("a client of the proxy gets %v", err)
		}
	})
}

// stallingConn loses all but the first bytes that are written to it.
type stallingConn struct {
	net.Conn
	left int
}

func (c *stallingConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p[:min(len(p), c.left)])
	c.left -= n
	return len(p), err
}

func TestSlowAndSilentClientsHoldNoTurn(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startCrowded(t)
		var running sync.WaitGroup
		for sent := 0; sent < 2000; sent += 20 { // The handshake needs about 1,600 bytes.
			stalling := tls.Client(&stallingConn{n.open("web"), sent}, n.tls)
			running.Go(func() { _ = stalling.HandshakeContext(t.Context()) })
		}
		began := clock.Now()
		for i := range 20 {
			deaf := mqtttest.Dial(t, n.At(), mqtttest.Options{User: fmt.Sprint("deaf", i), ReadBuffer: 8})
			deaf.Pause()
			err := errors.Join(deaf.SendSubscribe("chat/me/#"), deaf.SendSubscribe("chat/me/changes"))
			_, callErr := deaf.Send(mqtttest.Message("chat/me/rpc/home", `{"id":1}`, 1))
			if err := errors.Join(err, callErr); err != nil {
				t.Fatal(err)
			}
		}
		running.Go(func() {
			at32kbit := func(size int) time.Duration { return 300*time.Millisecond + time.Duration(size)*time.Second/4000 }
			n.startApp("web", mqtttest.Options{User: "slow"}, func(c net.Conn) {
				sim.DelayWrites(c, at32kbit)
				sim.DelayWrites(sim.OtherEnd(c), at32kbit)
			})
		})
		for range 10 {
			n.startApp("web", mqtttest.Options{User: "ann"}, fastLink)
			sim.ExpectTime(t, "a start beside them", began, 0, 50*time.Millisecond)
			sim.Sleep(t, 400*time.Millisecond)
			began = clock.Now()
		}
		running.Wait()
	})
}

// Handshakes take no simulated time, so only the pace spreads them. It allows 10 in each 250 ms.
func TestSmallNodeSpreadsTheHandshakesOfACrowd(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := startCrowdedWithin(t, memory.Budget{Bytes: 40 << 20, Measure: func() (int64, uint64) { return 0, 0 }})
		shakeHands := func() {
			if err := tls.Client(n.open("web"), n.tls).HandshakeContext(t.Context()); err != nil {
				t.Error(err)
			}
		}
		began := clock.Now()
		for range 50 {
			shakeHands()
		}
		sim.ExpectTime(t, "50 handshakes in turn", began, 0, 0)
		n.occupy(time.Second)
		var crowd sync.WaitGroup
		for range 50 {
			crowd.Go(shakeHands)
		}
		crowd.Wait()
		sim.ExpectTime(t, "50 handshakes that have waited for a second", began, 1750*time.Millisecond, 2*time.Second)
	})
}

func TestLargeNodeAsksIdleClientsToSpreadTheirReconnects(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		asksForLineage := func(p *packets.Properties) { p.User = []packets.UserProperty{{Key: "lineage", Val: "on"}} }
		var advice []string
		for i := range 200 {
			o := mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: fmt.Sprint("u", i)}
			o.Properties = asksForLineage
			for _, p := range mqtttest.Dial(t, n.At(), o).Connack.Properties.User {
				if p.Key == "reconnect_jitter" {
					advice = append(advice, p.Val)
				}
			}
		}
		if got := fmt.Sprint(len(advice), advice[:1], advice[len(advice)-1:]); got != "34 [501] [600]" {
			t.Errorf("count, first and last of the advised milliseconds: %s", got)
		}
	})
}
