//go:build real

package interop

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"
	mqtt3 "github.com/eclipse/paho.mqtt.golang"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/tool"
)

const patience = sim.Patience

func send(room string) string { return "chat/rooms/" + room + "/send" }

func msgs(room string) string { return "chat/rooms/" + room + "/msg/#" }

// entry is a delivered message with all possible fields.
type entry struct {
	Room string `json:"room"`
	Seq  uint64 `json:"seq"`
	N    uint64 `json:"n"`
	TS   int64  `json:"ts"`
	Type string `json:"type"`
	From struct {
		User   string `json:"user"`
		Name   string `json:"name"`
		Role   string `json:"role"`
		Level  int    `json:"level"`
		Device string `json:"device"`
	} `json:"from"`
	CID  string `json:"cid"`
	Data struct {
		Text string `json:"text"`
	} `json:"data"`
}

// message is a message that a client received.
type message struct{ topic, payload string }

// inbox contains the received messages of a client, in order.
type inbox chan message

func newInbox() inbox { return make(inbox, 10_000) } // large enough that senders never wait

func (in inbox) next(t testing.TB) message {
	t.Helper()
	select {
	case m, ok := <-in:
		if !ok {
			t.Fatal("the client has ended")
		}
		return m
	case <-time.After(patience):
		t.Fatalf("no message within %v", patience)
	}
	return message{}
}

// on returns the payload of the next message, which must have that topic.
func (in inbox) on(t testing.TB, topic string) string {
	t.Helper()
	m := in.next(t)
	if m.topic != topic {
		t.Fatalf("got %s %s, want something on %s", m.topic, m.payload, topic)
	}
	return m.payload
}

// entries reads the next messages. They must be the entries from..to of the room, each once and in order.
func (in inbox) entries(t testing.TB, room string, from, to uint64) []entry {
	t.Helper()
	var got []entry
	for seq := from; seq <= to; seq++ {
		m := in.next(t)
		var e entry
		dec := json.NewDecoder(strings.NewReader(m.payload))
		dec.DisallowUnknownFields()
		if err := dec.Decode(&e); err != nil {
			t.Fatalf("%s carries %q: %v", m.topic, m.payload, err)
		}
		if e.Room != room || e.Seq != seq || m.topic != "chat/rooms/"+room+"/msg/"+e.Type {
			t.Fatalf("got %s %s, want entry %d of %s", m.topic, m.payload, seq, room)
		}
		got = append(got, e)
	}
	return got
}

// fill publishes "m{from}" to "m{to}" as alice. They become the entries with these numbers.
func fill(t testing.TB, n *testcluster.Node, room string, from, to uint64) {
	t.Helper()
	alice := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "phone"})
	defer alice.Disconnect()
	for i := from; i <= to; i++ {
		alice.Say(room, fmt.Sprint("m", i))
	}
}

// bound returns the configuration of a node that keeps its addresses after a restart and delivers one message at a
// time. So when a message arrives, all earlier ones have been acknowledged.
func bound(t testing.TB) []string {
	t.Helper()
	set := []string{"limits.window=1"}
	for _, listener := range []string{"mqtt", "web"} {
		set = append(set, "listeners."+listener+".bind="+porttest.Free(t))
	}
	return set
}

// run runs a program until it ends, and returns its output and exit code.
func run(t testing.TB, program string, args ...string) (string, int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	out, err := exec.CommandContext(ctx, tool.Find(t, program), args...).CombinedOutput()
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		t.Fatalf("%s does not end:\n%s", program, out)
	case errors.As(err, &exit):
		return string(out), exit.ExitCode()
	case err != nil:
		t.Fatal(err)
	}
	return string(out), 0
}

// program is a program that runs during the test and prints "topic payload" for each message.
type program struct {
	inbox
	code   int          // valid after ended
	stderr bytes.Buffer // valid after ended
	end    chan struct{}
	kill   func() error
}

func start(t testing.TB, name string, args ...string) *program {
	t.Helper()
	return startWith(t, nil, name, args...)
}

// startWith is like start, for a program that reads from stdin.
func startWith(t testing.TB, stdin io.Reader, name string, args ...string) *program {
	t.Helper()
	p := &program{inbox: newInbox(), end: make(chan struct{})}
	cmd := exec.CommandContext(t.Context(), tool.Find(t, name), args...)
	cmd.Stdin = stdin
	out := &lines{put: func(line string) {
		topic, payload, _ := strings.Cut(line, " ")
		p.inbox <- message{topic, payload}
	}}
	cmd.Stdout, cmd.Stderr = out, &p.stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.kill = cmd.Process.Kill
	go func() {
		_ = cmd.Wait()
		p.code = cmd.ProcessState.ExitCode()
		close(p.inbox)
		close(p.end)
	}()
	t.Cleanup(func() { <-p.end })
	return p
}

// lines is a writer that calls put for each line.
type lines struct {
	put  func(string)
	rest []byte
}

func (l *lines) Write(b []byte) (int, error) {
	l.rest = append(l.rest, b...)
	for {
		line, rest, ok := bytes.Cut(l.rest, []byte("\n"))
		if !ok {
			return len(b), nil
		}
		l.put(string(line))
		l.rest = rest
	}
}

// ended waits until the program ends, and returns its exit code. No further message may come before that.
func (p *program) ended(t testing.TB) int {
	t.Helper()
	select {
	case m, more := <-p.inbox:
		if more {
			t.Fatalf("one more message: %s %s", m.topic, m.payload)
		}
	case <-time.After(patience):
		t.Fatal("the program does not end")
	}
	<-p.end
	return p.code
}

// who contains the identity and options of a client.
type who struct {
	user, id string      // no user = a guest
	keep     bool        // keep the session
	route    string      // paho.mqtt.golang: filter that the stored session already has
	gate     *sync.Mutex // the client does not connect while it is locked
}

func (w *who) wait() {
	if w.gate != nil {
		w.gate.Lock()
		defer w.gate.Unlock()
	}
}

// device is a connected client of one of the libraries.
type device struct {
	inbox
	up        chan struct{} // gets a value for each connection
	calls     int
	subscribe func(filter string) error
	publish   func(topic, payload string, cid string) outcome
	close     func()
}

// outcome is the result of a publish at QoS 1, as the library reports it. With v3.1.1, only err can be set.
type outcome struct {
	err    error
	code   byte
	reason string
	seq    string // user property
}

// library creates devices with one client library.
type library struct {
	name    string
	version int
	open    func(t testing.TB, url string, w who) *device
}

var libraries = []library{
	{"paho.mqtt.golang", 4, func(t testing.TB, url string, w who) *device { d, _ := open3(t, url, w); return d }},
	{"paho.golang", 5, open5},
}

// each runs f for every library and transport.
func each(t *testing.T, set func(t testing.TB) []string, f func(t *testing.T, n *testcluster.Node, lib library, url, room string)) {
	for _, lib := range libraries {
		for _, transport := range []string{"mqtt", "ws"} {
			t.Run(lib.name+" over "+transport, func(t *testing.T) {
				n := testcluster.Start(t, testcluster.Options{Set: set(t)})
				f(t, n, lib, address(n, transport), "room")
			})
		}
	}
}

func plain(testing.TB) []string { return nil }

func address(n *testcluster.Node, transport string) string {
	if transport == "ws" {
		return "ws://" + n.At().Web + "/mqtt"
	}
	return "mqtt://" + n.At().MQTT
}

// open3 connects with paho.mqtt.golang. It passes messages only to the handlers of matching filters.
func open3(t testing.TB, url string, w who) (*device, mqtt3.Client) {
	t.Helper()
	d := &device{inbox: newInbox(), up: make(chan struct{}, 100)}
	o := mqtt3.NewClientOptions().AddBroker(url).SetProtocolVersion(4).SetClientID(w.id).SetCleanSession(!w.keep).
		SetConnectTimeout(patience).SetMaxReconnectInterval(100 * time.Millisecond).
		SetOnConnectHandler(func(mqtt3.Client) { d.up <- struct{}{} })
	o.SetConnectionNotificationHandler(func(_ mqtt3.Client, n mqtt3.ConnectionNotification) {
		if n.Type() == mqtt3.ConnectionNotificationTypeConnecting {
			w.wait()
		}
	})
	if w.user != "" {
		o.SetUsername(w.user).SetPassword("x")
	}
	c := mqtt3.NewClient(o)
	if w.route != "" {
		c.AddRoute(w.route, d.take)
	}
	done := func(token mqtt3.Token) error {
		if !token.WaitTimeout(patience) {
			return errors.New("no answer")
		}
		return token.Error()
	}
	if err := done(c.Connect()); err != nil {
		t.Fatalf("connect: %v", err)
	}
	d.subscribe = func(filter string) error {
		token := c.Subscribe(filter, 1, d.take)
		if err := done(token); err != nil {
			return err
		}
		// the library does not report this as an error
		if code := token.(*mqtt3.SubscribeToken).Result()[filter]; code >= 0x80 {
			return fmt.Errorf("refused with %#x", code)
		}
		return nil
	}
	d.publish = func(topic, payload, cid string) outcome {
		if cid != "" {
			payload = fmt.Sprintf(`{"cid":%q,"data":{"text":%q}}`, cid, payload)
		}
		return outcome{err: done(c.Publish(topic, 1, false, payload))}
	}
	d.close = func() { c.Disconnect(100) }
	t.Cleanup(d.close)
	return d, c
}

func (d *device) take(_ mqtt3.Client, m mqtt3.Message) {
	d.inbox <- message{m.Topic(), string(m.Payload())}
}

// open5 connects with autopaho of paho.golang.
func open5(t testing.TB, at string, w who) *device {
	t.Helper()
	d := &device{inbox: newInbox(), up: make(chan struct{}, 100)}
	u, err := url.Parse(at)
	if err != nil {
		t.Fatal(err)
	}
	cfg := autopaho.ClientConfig{
		ServerUrls: []*url.URL{u}, KeepAlive: 30, ConnectTimeout: patience, CleanStartOnInitialConnection: !w.keep,
		ReconnectBackoff: autopaho.NewConstantBackoff(100 * time.Millisecond), ConnectUsername: w.user,
		OnConnectionUp: func(*autopaho.ConnectionManager, *paho.Connack) { d.up <- struct{}{} },
		ConnectPacketBuilder: func(c *paho.Connect, _ *url.URL) (*paho.Connect, error) {
			w.wait()
			return c, nil
		},
		ClientConfig: paho.ClientConfig{
			ClientID: w.id,
			OnPublishReceived: []func(paho.PublishReceived) (bool, error){func(p paho.PublishReceived) (bool, error) {
				d.inbox <- message{p.Packet.Topic, string(p.Packet.Payload)}
				return true, nil
			}},
		},
	}
	if w.user != "" {
		cfg.ConnectPassword = []byte("x")
	}
	if w.keep {
		cfg.SessionExpiryInterval = 3600
	}
	ctx := context.WithoutCancel(t.Context())
	c, err := autopaho.NewConnection(ctx, cfg)
	if err != nil {
		t.Fatal(err)
	}
	waiting := func() (context.Context, context.CancelFunc) { return context.WithTimeout(ctx, patience) }
	d.close = sync.OnceFunc(func() {
		ctx, cancel := waiting()
		defer cancel()
		_ = c.Disconnect(ctx)
		<-c.Done()
	})
	t.Cleanup(d.close)
	await, cancel := waiting()
	defer cancel()
	if err := c.AwaitConnection(await); err != nil {
		t.Fatalf("connect: %v", err)
	}
	d.subscribe = func(filter string) error {
		ctx, cancel := waiting()
		defer cancel()
		ack, err := c.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: filter, QoS: 1}}})
		if err != nil && ack != nil && ack.Properties != nil {
			return fmt.Errorf("%w: %s", err, ack.Properties.ReasonString)
		}
		return err
	}
	d.publish = func(topic, payload, cid string) outcome {
		ctx, cancel := waiting()
		defer cancel()
		p := &paho.Publish{Topic: topic, QoS: 1, Payload: []byte(payload), Properties: &paho.PublishProperties{}}
		if cid != "" {
			p.Properties.User.Add("cid", cid)
		}
		ack, err := c.Publish(ctx, p)
		o := outcome{err: err}
		if ack != nil {
			o.code = ack.ReasonCode
			if ack.Properties != nil {
				o.reason, o.seq = ack.Properties.ReasonString, ack.Properties.User.Get("seq")
			}
		}
		return o
	}
	return d
}

// must fails the test if the publish was refused.
func (o outcome) must(t testing.TB) outcome {
	t.Helper()
	if o.err != nil || o.code >= 0x80 {
		t.Fatalf("refused: %v", cmp.Or(o.reason, fmt.Sprint(o.err)))
	}
	return o
}

// call makes a call and returns its answer. The answer comes after all earlier messages. With a window of one, it
// comes when all of them have been acknowledged.
func (d *device) call(t testing.TB, method, params string) string {
	t.Helper()
	d.calls++
	d.publish("chat/me/rpc/"+method, fmt.Sprintf(`{"id":%d,"params":%s}`, d.calls, params), "").must(t)
	return d.on(t, "chat/me/reply")
}
