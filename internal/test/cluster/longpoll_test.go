package cluster

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// poll makes a request of MQTT over HTTP. headers has names and values in turn.
func poll(t *testing.T, n *testcluster.Node, body string, headers ...string) (status int, text string, h http.Header) {
	t.Helper()
	r, _ := http.NewRequest(http.MethodPost, "http://"+n.At().Web+api.PollPath, strings.NewReader(body))
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := webtest.Client.Do(r)
	if err != nil {
		t.Error(err)
		return 0, "", nil
	}
	defer response.Body.Close()
	b, _ := io.ReadAll(response.Body)
	return response.StatusCode, string(b), response.Header
}

func expectPoll(t *testing.T, n *testcluster.Node, want int, body string, headers ...string) string {
	t.Helper()
	status, text, _ := poll(t, n, body, headers...)
	if status != want {
		t.Errorf("%.60q: %d %.200q, want %d", body, status, text, want)
	}
	return text
}

// poller is a client of MQTT over HTTP. It uses its nodes in turn, and makes each request twice, as after a lost
// response.
type poller struct {
	t                    *testing.T
	nodes                []*testcluster.Node
	id                   string
	turn, sent, received int
	unread               bytes.Buffer
}

// connectPoller connects a user at the first of the nodes.
func connectPoller(t *testing.T, nodes []*testcluster.Node, o mqtttest.Options, headers ...string) *poller {
	t.Helper()
	p := &poller{t: t, nodes: nodes, id: expectPoll(t, nodes[0], http.StatusOK, "open\n", headers...)}
	o.Version = mqtttest.V5
	p.send(mqtttest.ConnectPacket(o))
	p.expect(packets.Connack, 0)
	return p
}

func (p *poller) ask(body string) (status int, text string) {
	for range 2 {
		p.turn++
		status, text, _ = poll(p.t, p.nodes[p.turn%len(p.nodes)], body)
	}
	return status, text
}

func (p *poller) send(pk *packets.Packet) {
	p.t.Helper()
	pk.ProtocolVersion = mqtttest.V5
	b, err := mqtttest.Encode(pk)
	status, taken := p.ask(fmt.Sprintf("send %s %d\n%s", p.id, p.sent, b))
	p.sent += len(b)
	if err != nil || status != http.StatusOK || taken != fmt.Sprint(p.sent) {
		p.t.Fatalf("send: %d %q, %v", status, taken, err)
	}
}

func (p *poller) readLine() string { return fmt.Sprintf("read %s %d\n", p.id, p.received) }

func (p *poller) Read(b []byte) (int, error) {
	if p.unread.Len() == 0 {
		status, text := p.ask(p.readLine())
		if status != http.StatusOK {
			return 0, fmt.Errorf("read: %d %s", status, text)
		}
		p.received += len(text)
		p.unread.WriteString(text)
	}
	return p.unread.Read(b)
}

func (p *poller) expect(kind, reason byte) packets.Packet {
	p.t.Helper()
	pk, err := mqtttest.ReadPacket(p, mqtttest.V5)
	if err != nil || pk.FixedHeader.Type != kind || pk.ReasonCode != reason {
		p.t.Fatalf("packet %d with reason %#x, %v; want %d with %#x", pk.FixedHeader.Type, pk.ReasonCode, err, kind, reason)
	}
	return pk
}

func (p *poller) subscribe(filter string) {
	p.t.Helper()
	p.send(&packets.Packet{
		FixedHeader: packets.FixedHeader{Type: packets.Subscribe, Qos: 1}, PacketID: 1,
		Filters: packets.Subscriptions{{Filter: filter}},
	})
	p.expect(packets.Suback, 0)
}

func TestPollsPassAnyNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		var log process.Output
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Log: &log, Set: []string{
			"listeners.web.trusted_proxies=127.0.0.0/8",
		}})
		nodes, room := append(c.Followers(), c.Leader()), chat.Room(t)
		bob := mqtttest.Dial(t, nodes[1].At(), mqtttest.Options{User: "bob"})
		bob.Say(room, "first")
		ann := connectPoller(t, nodes, mqtttest.Options{User: "ann"}, "X-Forwarded-For", "192.0.2.7")
		ann.subscribe("bytes")
		bob.Subscribe("bytes")
		for i := range 5 {
			text := strings.Repeat(fmt.Sprint(i), 30_000)
			ann.send(new(mqtttest.Message("bytes", text, 0)))
			here, there := ann.expect(packets.Publish, 0), bob.Next()
			if string(here.Payload) != text || string(there.Payload) != text {
				t.Fatalf("message %d arrives as %.10q and %.10q", i, here.Payload, there.Payload)
			}
		}
		_, devices := webtest.Login(t, nodes[2].At().Web, "ann", "x").Send(t, "GET /me/devices", "")
		if !bytes.Contains(devices, []byte(`"transport":"http"`)) || !bytes.Contains(devices, []byte("192.0.2.7")) {
			t.Errorf("devices: %s", devices)
		}
		if n := nodes[0].Broker().Connections(); n != 1 {
			t.Errorf("the first node counts %d connections", n)
		}

		sim.Eventually(t, "the nodes know of each other", func() bool { return len(nodes[0].Servers("")) == 3 })
		if err := nodes[0].Drain(t.Context(), nodes[0].Name(), true); err != nil {
			t.Fatal(err)
		}
		if bye := ann.expect(packets.Disconnect, 0x9c); !strings.HasPrefix(bye.Properties.ServerReference, "ws://") {
			t.Errorf("the reference is %q", bye.Properties.ServerReference)
		}
		expectPoll(t, nodes[1], http.StatusGone, ann.readLine())
		if _, secret, _ := strings.Cut(ann.id, "."); len(secret) < 26 || strings.Contains(log.String(), secret) {
			t.Errorf("the id %q is short, or stands in the log", ann.id)
		}
	})
}

func TestPollsEndWithTheirNode(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		nodes := append(c.Followers(), c.Leader())
		ann := connectPoller(t, nodes, mqtttest.Options{User: "ann"})
		var waiting sync.WaitGroup
		waiting.Go(func() { // the web port has closed, but the last packets pass through another node
			text := expectPoll(t, nodes[1], http.StatusOK, ann.readLine())
			if !strings.HasPrefix(text, "\xe0") {
				t.Errorf("the stopping node sends %q", text)
			}
		})
		sim.Settle()
		nodes[0].Stop()
		waiting.Wait()
		nodes[0].Restart()
		expectPoll(t, nodes[1], http.StatusGone, ann.readLine())

		ann = connectPoller(t, nodes, mqtttest.Options{User: "ann"})
		c.Kill(nodes[0])
		expectPoll(t, nodes[2], http.StatusFailedDependency, ann.readLine())
	})
}

func TestForgedPollsReadNothing(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{
			"listeners.web.origins=https://app.example",
		}})
		nodes := append(c.Followers(), c.Leader())
		ann := connectPoller(t, nodes, mqtttest.Options{User: "ann"})
		ann.send(&packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Pingreq}})
		node, secret, _ := strings.Cut(ann.id, ".")
		for _, n := range nodes[:2] {
			for _, id := range []string{node, node + ".", node + "." + strings.ToLower(secret), "bm9ib2R5." + secret} {
				for _, verb := range []string{"read", "send", "close"} {
					expectPoll(t, n, http.StatusGone, verb+" "+id+" 0\n")
				}
			}
			for _, body := range []string{"", "open\nmore", "read " + ann.id + "\n", "read " + ann.id + " -1\n"} {
				expectPoll(t, n, http.StatusBadRequest, body)
			}
			expectPoll(t, n, http.StatusBadRequest, "send "+ann.id+" 0\n"+strings.Repeat("x", 32<<10+1))
			expectPoll(t, n, http.StatusConflict, "read "+ann.id+" 99999\n")
			expectPoll(t, n, http.StatusConflict, "send "+ann.id+" 99999\nx")
			expectPoll(t, n, http.StatusForbidden, "open\n", "Origin", "https://other.example")
			expectPoll(t, n, http.StatusForbidden, ann.readLine(), "Origin", "https://other.example")
			_, _, h := poll(t, n, ann.readLine(), "Origin", "https://app.example")
			if got := h.Get("Access-Control-Allow-Origin"); got != "https://app.example" {
				t.Errorf("an allowed origin gets %q", got)
			}
		}
		ann.expect(packets.Pingresp, 0)
	})
}

func TestAbandonedPollsEnd(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{
			"limits.connections_per_address=2", "listeners.web.trusted_proxies=127.0.0.0/8",
		}})
		from := []string{"X-Forwarded-For", "192.0.2.7"}
		bob := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob"})
		bob.Subscribe("wills")
		will := mqtttest.Message("wills", "ann has left", 0)
		ann := connectPoller(t, []*testcluster.Node{n}, mqtttest.Options{User: "ann", Will: &will}, from...)
		began := time.Now()
		silent := expectPoll(t, n, http.StatusOK, "open\n", from...)
		text := expectPoll(t, n, http.StatusServiceUnavailable, "open\n", from...)
		if !strings.Contains(text, "connections_per_address") {
			t.Errorf("the refusal is %q", text)
		}
		expectPoll(t, n, http.StatusOK, "open\n", "X-Forwarded-For", "192.0.2.8")

		expectPoll(t, n, http.StatusGone, "read "+silent+" 0\n")
		sim.ExpectTime(t, "the end without a CONNECT", began, 10*time.Second, 11*time.Second)
		bob.Next()
		sim.ExpectTime(t, "the will", began, 30*time.Second, 31*time.Second)
		expectPoll(t, n, http.StatusGone, ann.readLine())
		for range 2 {
			expectPoll(t, n, http.StatusOK, "open\n", from...)
		}
	})
}

// Connections that have sent no CONNECT count against the limit of the node too.
func TestPollsCountAsConnections(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.connections=4"}})
		const slots = 4 + 16 - 1 // with the spare ones, without the socket of the request
		for range slots {
			expectPoll(t, n, http.StatusOK, "open\n")
			sim.Settle()
		}
		if text := expectPoll(t, n, http.StatusServiceUnavailable, "open\n"); !strings.Contains(text, "of the node") {
			t.Errorf("the refusal is %q", text)
		}
	})
}
