//go:build real

package interop

import (
	"fmt"
	"io"
	"net/url"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/relay"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/tool"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

// TestPhoneLosesItsNetwork runs an app that uses MQTT.js with default settings. The app shows 300 rooms, loses its
// network, sends 2,000 messages meanwhile, and connects again by itself. At last it ends with a DISCONNECT, and leaves
// no will. Connections that were cut leave theirs.
func TestPhoneLosesItsNetwork(t *testing.T) {
	t.Parallel()
	const rooms, queued = 300, 2000
	node, js := tool.Find(t, "node"), installed(t, "mqttjs", "deps")+"/phone.mjs"
	for i, transport := range []string{"mqtt", "ws"} {
		for _, version := range scale.InTurn([]string{"4", "5"}, i) {
			t.Run(fmt.Sprintf("version %s over %s", version, transport), func(t *testing.T) {
				t.Parallel()
				n := testcluster.Start(t, testcluster.Options{})
				network, at := startRelay(t, n, transport)
				writer := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann", ClientID: "web"})
				last := fmt.Sprint("r", rooms-1)

				p := startPhone(t, []string{node, js, at, version, "bob"})
				p.await("connected")
				p.do("subscribe", fmt.Sprint(rooms))
				writer.Say(last, "before")
				p.await("message " + topicOf(last) + " before")

				network.Cut()
				p.await("lost")
				p.send("publish", fmt.Sprint(queued))
				p.await("queued")
				network.Mend()
				// MQTT.js sends its queue one by one, which takes over a minute on a busy machine.
				for stored := uint64(100); stored <= queued; stored += 100 {
					sim.Eventually(t, fmt.Sprint(stored, " messages of the queue are stored"), func() bool {
						r, err := n.Store().Room(storage.RoomKey{NS: "chat", Room: "out"})
						return err == nil && r != nil && r.Head.N >= stored
					})
				}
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

				p = startPhone(t, []string{node, js, at, version, "eve"})
				p.await("connected")
				network.Cut()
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

// startRelay starts a network to a node that can be cut, and returns the node's URL in it.
func startRelay(t testing.TB, n *testcluster.Node, transport string) (*relay.Relay, string) {
	t.Helper()
	u, err := url.Parse(address(n, transport))
	if err != nil {
		t.Fatal(err)
	}
	r := relay.Start(t, u.Host)
	u.Host = r.Addr
	return r, u.String()
}
