package interop

import (
	"fmt"
	"io"
	"net"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/tool"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// TestPhoneLosesItsNetwork runs apps that use stock libraries with default settings. The app shows 300 rooms, loses its
// network, sends 2,000 messages meanwhile, and connects again by itself. At last it ends with a DISCONNECT, and leaves
// no will. Connections that were cut leave theirs.
func TestPhoneLosesItsNetwork(t *testing.T) {
	t.Parallel()
	const rooms, queued = 300, 2000
	js := installed(t, "mqttjs", "deps") + "/phone.mjs"
	for l, library := range []struct {
		name    string
		command []string
	}{
		{"MQTT.js", []string{tool.Find(t, "node"), js}},
		{"Paho Python", []string{pahoPython(t), testdata + "/python/phone.py"}},
	} {
		name, command := library.name, library.command
		for i, transport := range []string{"mqtt", "ws"} {
			for _, version := range scale.InTurn([]string{"4", "5"}, l+i) {
				t.Run(fmt.Sprintf("%s version %s over %s", name, version, transport), func(t *testing.T) {
					t.Parallel()
					n := testcluster.Start(t, testcluster.Options{})
					network := newNetwork(t, n, transport)
					writer := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "web"})
					last := fmt.Sprint("r", rooms-1)

					p := startPhone(t, append(slices.Clone(command), network.url, version, "bob"))
					p.await("connected")
					p.do("subscribe", fmt.Sprint(rooms))
					writer.Say(last, "before")
					p.await("message " + topicOf(last) + " before")

					network.cut()
					p.await("lost")
					p.send("publish", fmt.Sprint(queued))
					p.await("queued")
					network.mend()
					p.await("done publish")
					for i, m := range texts(t, n, "out", queued) {
						if m != fmt.Sprint("m", i) {
							t.Fatalf("message %d of the offline queue is %q", i, m)
						}
					}
					// MQTT.js subscribes again after it has sent its queue. This UNSUBACK follows those SUBACKs.
					p.do("unsubscribe", "r1")
					writer.Say(last, "after")
					p.await("message " + topicOf(last) + " after")

					p.do("unsubscribe", last)
					writer.Say(last, "unheard")
					writer.Say("r0", "heard")
					p.await("message " + topicOf("r0") + " heard")
					p.do("end")

					p = startPhone(t, append(slices.Clone(command), network.url, version, "eve"))
					p.await("connected")
					network.cut()
					wills := func() bool {
						r, err := n.Store().Room(storage.RoomKey{NS: "chat", Room: "wills"})
						return err == nil && r != nil && r.Head.N == 2
					}
					sim.Eventually(t, "two connections that were cut have left their wills", wills)
					if got := texts(t, n, "wills", 2); got[0] != "bob" || got[1] != "eve" {
						t.Errorf("wills of %v", got)
					}
				})
			}
		}
	}
}

func topicOf(room string) string { return "chat/rooms/" + room + "/msg/text" }

// texts returns the messages of a room. There must be that many.
func texts(t testing.TB, n *testcluster.Node, room string, count int) (out []string) {
	t.Helper()
	ann := webtest.Login(t, n.Addr("web"), "ann", "x")
	for after := 0; ; {
		page := ann.Must(t, "GET /rooms/{room}/messages", map[string]any{"room": room, "after": after, "limit": 1000, "type": "text"})
		list, _ := page["messages"].([]any)
		for _, m := range list {
			m, _ := m.(map[string]any)
			data, _ := m["data"].(map[string]any)
			out = append(out, fmt.Sprint(data["text"]))
			after = int(m["seq"].(float64))
		}
		if more, _ := page["more"].(bool); !more || len(list) == 0 {
			break
		}
	}
	if len(out) != count {
		t.Fatalf("room %s has %d messages, want %d", room, len(out), count)
	}
	return out
}

// pahoPython returns a Python that has the Paho library. Debian's has it from the package python3-paho-mqtt.
func pahoPython(t testing.TB) string {
	t.Helper()
	for _, python := range []string{"/usr/bin/python3", "python3"} {
		if exec.CommandContext(t.Context(), python, "-c", "import paho.mqtt.client").Run() == nil {
			return python
		}
	}
	tool.Missing(t, "no Python has paho-mqtt: run make deps")
	return ""
}

// phone is an app in another process.
type phone struct {
	*program
	t  testing.TB
	in io.Writer
}

func startPhone(t testing.TB, command []string) *phone {
	t.Helper()
	r, w := io.Pipe()
	p := &phone{t: t, in: w, program: startWith(t, r, command[0], command[1:]...)}
	t.Cleanup(func() { _ = w.Close() })
	return p
}

// send gives the app a command.
func (p *phone) send(command ...string) {
	p.t.Helper()
	if _, err := fmt.Fprintln(p.in, strings.Join(command, " ")); err != nil {
		p.t.Fatal(err)
	}
}

// do gives the app a command and waits until it is done.
func (p *phone) do(command ...string) {
	p.t.Helper()
	p.send(command...)
	p.await("done " + command[0])
}

// await waits for an event. The app may lose its connection several times before, but it must get no other message.
func (p *phone) await(event string) {
	p.t.Helper()
	for {
		m := p.next(p.t)
		switch got := strings.TrimSpace(m.topic + " " + m.payload); {
		case got == event:
			return
		case m.topic == "message":
			p.t.Fatalf("got %q, want %q", got, event)
		}
	}
}

// network is a connection of a phone to a node that can be cut.
type network struct {
	url   string
	node  string
	mu    sync.Mutex
	down  bool
	conns []net.Conn
}

func newNetwork(t testing.TB, n *testcluster.Node, transport string) *network {
	t.Helper()
	u, err := url.Parse(address(n, transport))
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &network{node: u.Host}
	u.Host = l.Addr().String()
	w.url = u.String()
	var running sync.WaitGroup
	running.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			if to, ok := w.join(c); ok {
				running.Go(func() { carry(to, c) })
				running.Go(func() { carry(c, to) })
			}
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		w.cut()
		running.Wait()
	})
	return w
}

// join connects a connection of the phone to the node, unless the network is down.
func (w *network) join(c net.Conn) (net.Conn, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.down {
		if to, err := net.Dial("tcp", w.node); err == nil {
			w.conns = append(w.conns, c, to)
			return to, true
		}
	}
	_ = c.Close()
	return nil, false
}

func carry(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	_ = to.Close()
	_ = from.Close()
}

func (w *network) cut() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.down = true
	for _, c := range w.conns {
		_ = c.Close()
	}
	w.conns = nil
}

func (w *network) mend() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.down = false
}
