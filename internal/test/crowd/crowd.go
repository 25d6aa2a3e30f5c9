// Package crowd puts random load on a cluster: clients that write, edit, moderate, reconnect and send invalid data,
// while nodes fail. A single action may fail, because nodes may be down, but each kind of action must succeed at
// least once. Use mqtttest.Load at the same time to check acknowledged messages.
package crowd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// Size of the random load.
const (
	People = 10 // users that act at the same time
	Rooms  = 8  // rooms in use; see Room
	users  = 24
	hears  = 3 * time.Second
)

// Room returns the name of one of the rooms.
func Room(i int) string { return fmt.Sprint("room", i) }

// gone is the panic value that ends an action whose expected answer did not come.
type gone struct{ why string }

// visitor is a testing.TB for one action. A failure ends the action, not the test.
type visitor struct {
	testing.TB
	ctx context.Context
}

func (v visitor) Cleanup(func())               {}
func (v visitor) Helper()                      {}
func (v visitor) Context() context.Context     { return v.ctx }
func (v visitor) Fatal(args ...any)            { panic(gone{fmt.Sprint(args...)}) }
func (v visitor) Fatalf(f string, args ...any) { panic(gone{fmt.Sprintf(f, args...)}) }

// Crowd runs random actions and counts them.
type Crowd struct {
	t     testing.TB
	nodes func() []mqtttest.Addresses
	peers func() []string

	mu   sync.Mutex
	did  map[string]int
	not  map[string]int
	last map[string]string // reason of the last failure
}

// New returns a Crowd. nodes returns the addresses of the nodes for clients. peers returns the addresses for other
// nodes that clients can reach too; it may return none.
func New(t testing.TB, nodes func() []mqtttest.Addresses, peers func() []string) *Crowd {
	return &Crowd{t: t, nodes: nodes, peers: peers, did: map[string]int{}, not: map[string]int{}, last: map[string]string{}}
}

// Run runs actions of all users until stop is closed. Equal seeds give equal actions.
func (c *Crowd) Run(seed, period uint64, stop <-chan struct{}) {
	var people sync.WaitGroup
	for i := range uint64(People) {
		people.Go(func() { c.act(seed, period<<16|i, stop) })
	}
	people.Wait()
}

// Report logs the counts, and fails the test for each kind of action that never succeeded.
func (c *Crowd) Report(t testing.TB) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	var did []string
	for _, name := range slices.Sorted(maps.Keys(acts)) {
		if c.did[name] == 0 {
			t.Errorf("%q never succeeded; last error: %s", name, c.last[name])
		}
		did = append(did, fmt.Sprintf("%s %d (in vain %d)", name, c.did[name], c.not[name]))
	}
	t.Logf("the crowd: %s", strings.Join(did, ", "))
}

// person is one user during one action.
type person struct {
	visitor
	c     *Crowd
	rng   *rand.Rand
	conns []interface{ Cut() }
}

// act runs random actions until stop is closed.
func (c *Crowd) act(seed, number uint64, stop <-chan struct{}) {
	rng := rand.New(rand.NewPCG(seed, number))
	names := slices.Sorted(maps.Keys(acts))
	for {
		select {
		case <-stop:
			return
		default:
		}
		name := names[rng.IntN(len(names))]
		why := c.once(acts[name], rng)
		c.mu.Lock()
		if why == "" {
			c.did[name]++
		} else {
			c.not[name]++
			c.last[name] = why
		}
		c.mu.Unlock()
		if why != "" { // a node that is down refuses at once
			select {
			case <-stop:
				return
			case <-time.After(20 * time.Millisecond):
			}
		}
	}
}

// once runs one action and returns the reason if it failed.
func (c *Crowd) once(do func(p *person), rng *rand.Rand) (why string) {
	ctx, cancel := context.WithTimeout(c.t.Context(), 2*hears)
	defer cancel()
	p := &person{visitor: visitor{c.t, ctx}, c: c, rng: rng}
	defer func() {
		for _, conn := range p.conns {
			conn.Cut()
		}
		if r := recover(); r != nil {
			g, ok := r.(gone)
			if !ok {
				panic(r)
			}
			why = g.why
		}
	}()
	do(p)
	return ""
}

func (p *person) user() string { return fmt.Sprint("u", p.rng.IntN(users)) }
func (p *person) room() string { return Room(p.rng.IntN(Rooms)) }
func (p *person) node() mqtttest.Addresses {
	all := p.c.nodes()
	return all[p.rng.IntN(len(all))]
}

func (p *person) text() string {
	return fmt.Sprintf(`{"data":{"text":"%d %s"}}`, p.rng.Uint32(), strings.Repeat("madang ", p.rng.IntN(40)))
}

// device connects an MQTT client with a random protocol version.
func (p *person) device(o mqtttest.Options) *mqtttest.Client {
	o.Flavour = mqtttest.Flavours[p.rng.IntN(len(mqtttest.Flavours))]
	o.Hears = hears
	c, err := mqtttest.TryDial(p.visitor, p.node(), o)
	if err != nil {
		panic(gone{err.Error()})
	}
	p.conns = append(p.conns, c)
	return c
}

// phone returns options for one of the two devices of a user, with or without a stored session.
func (p *person) phone() mqtttest.Options {
	return mqtttest.Options{
		User: p.user(), ClientID: fmt.Sprint("phone", p.rng.IntN(2)), Keep: p.rng.IntN(2) == 0, KeepAlive: uint16(p.rng.IntN(3) * 5),
	}
}

func (p *person) send(c *mqtttest.Client, topic, payload string) {
	if _, err := c.TryPublish(mqtttest.Message(topic, payload, byte(p.rng.IntN(3)))); err != nil {
		panic(gone{err.Error()})
	}
}

// leave closes a connection, with or without a DISCONNECT.
func (p *person) leave(c *mqtttest.Client) {
	if p.rng.IntN(2) == 0 {
		c.Disconnect()
	}
	c.Cut()
}

func (p *person) caller(user string) webtest.Caller {
	return webtest.Login(p.visitor, p.node().Web, user, "x")
}

// ask makes a call that the state of the cluster may refuse. Invalid params fail the test, since such a call does nothing.
func (p *person) ask(c webtest.Caller, op string, params map[string]any) {
	if _, answer := c.Ask(p.visitor, op, params); answer["code"] == "bad_payload" {
		p.Errorf("%s with %v: %v", op, params, answer)
	}
}

// acts are the kinds of actions.
var acts = map[string]func(p *person){
	"talk": func(p *person) {
		c, room := p.device(p.phone()), p.room()
		c.Subscribe("chat/rooms/"+room+"/#", "chat/me/#")
		for range 1 + p.rng.IntN(20) {
			p.send(c, "chat/rooms/"+room+"/send", p.text())
		}
		p.leave(c)
	},
	"come back": func(p *person) {
		o := p.phone()
		o.Keep = true
		c := p.device(o)
		c.Subscribe(fmt.Sprintf("$last/%d/chat/rooms/%s/msg/#", 1+p.rng.IntN(200), p.room()), "chat/rooms/+/msg/#")
		p.must(c.Ping())
		for c.Waiting() > 0 {
			c.Next()
		}
		p.leave(c)
	},
	"take over": func(p *person) {
		o := p.phone()
		a, b := p.device(o), p.device(o)
		b.Subscribe("chat/rooms/" + p.room() + "/msg/#")
		p.must(b.Ping())
		p.leave(a)
		p.leave(b)
	},
	"will": func(p *person) {
		o := p.phone()
		will := mqtttest.Message("chat/rooms/"+p.room()+"/send", p.text(), 1)
		o.Will = &will
		c := p.device(o)
		p.must(c.Ping())
		p.leave(c)
	},
	"live": func(p *person) {
		o := p.phone()
		c, room := p.device(o), p.room()
		c.Subscribe("chat/rooms/" + room + "/live/#")
		for range 1 + p.rng.IntN(30) {
			p.send(c, fmt.Sprintf("chat/rooms/%s/live/%s/%s", room, []string{"typing", "draft", "at"}[p.rng.IntN(3)], o.User), p.text())
		}
		p.leave(c)
	},
	"state": func(p *person) {
		c, room := p.device(p.phone()), p.room()
		c.Subscribe("chat/rooms/" + room + "/state/#")
		for range 1 + p.rng.IntN(5) {
			body := p.text()
			if p.rng.IntN(3) == 0 {
				body = ""
			}
			p.send(c, fmt.Sprint("chat/rooms/", room, "/state/k", p.rng.IntN(20)), body)
		}
		p.leave(c)
	},
	"rpc": func(p *person) {
		c, room := p.device(p.phone()), p.room()
		c.Subscribe("chat/me/reply")
		for _, call := range []string{"whoami", "rooms.list", "room.join", "members", "history", "presence.get", "search", "sync", "read"} {
			p.send(c, "chat/me/rpc/"+call, fmt.Sprintf(`{"id":"%d","params":{"room":"%s","q":"madang","seq":1}}`, p.rng.Uint64(), room))
		}
		c.Next()
		p.leave(c)
	},
	"reactions": func(p *person) {
		c, room := p.device(p.phone()), p.room()
		c.Subscribe("chat/rooms/"+room+"/tally", "chat/rooms/"+room+"/receipts")
		p.send(c, "chat/rooms/"+room+"/cheer/heart", "")
		p.send(c, "chat/rooms/"+room+"/send/reaction", fmt.Sprintf(`{"target":%d,"data":{"emoji":"👍","on":%v}}`, 1+p.rng.IntN(50), p.rng.IntN(2) == 0))
		p.send(c, "chat/rooms/"+room+"/send/edit", fmt.Sprintf(`{"target":%d,"data":{"text":"edited"}}`, 1+p.rng.IntN(50)))
		p.send(c, "chat/rooms/"+room+"/read", fmt.Sprintf(`{"seq":%d}`, 1+p.rng.IntN(50)))
		p.leave(c)
	},
	"direct": func(p *person) {
		c := p.device(p.phone())
		p.send(c, "chat/users/"+p.user()+"/send", p.text())
		p.leave(c)
	},
	"HTTP": func(p *person) {
		user, room := p.user(), p.room()
		c := p.caller(user)
		if status, _ := c.Send(p.visitor, "POST /rooms/"+room+"/messages", p.text(), fmt.Sprintf("Idempotency-Key: %d", p.rng.Uint64())); status >= 500 {
			panic(gone{fmt.Sprint("posting: ", status)})
		}
		for _, op := range []string{"GET /rooms", "GET /rooms/{room}/messages", "GET /rooms/{room}/members", "POST /rooms/{room}/join", "GET /rooms/{room}", "GET /search", "POST /rooms/{room}/leave", "GET /me/inbox", "GET /me/devices"} {
			params := map[string]any{}
			if strings.Contains(op, "{room}") {
				params["room"] = room
			}
			if op == "GET /search" {
				params["q"] = "madang"
			}
			p.ask(c, op, params)
		}
	},
	"rooms come and go": func(p *person) {
		admin, room := p.caller("admin"), p.room()
		if p.rng.IntN(4) == 0 {
			p.ask(admin, "DELETE /rooms/{room}", map[string]any{"room": room})
		}
		kind := []string{"public", "public", "private"}[p.rng.IntN(3)]
		p.ask(admin, "POST /rooms", map[string]any{"room": room, "kind": kind, "name": room})
		for range 3 {
			p.ask(admin, "POST /rooms/{room}/invite", map[string]any{"room": room, "user": p.user()})
		}
	},
	"moderate": func(p *person) {
		admin, room, user, seconds := p.caller("admin"), p.room(), p.user(), 1+p.rng.IntN(3)
		onRoom := map[string]any{"room": room, "reason": "crowd"}
		onUser := map[string]any{"room": room, "user": user}
		forTime := map[string]any{"room": room, "user": user, "seconds": seconds}
		params := map[string]map[string]any{
			"freeze": onRoom, "unfreeze": onRoom, "mute": forTime, "unmute": onUser, "ban": forTime, "unban": onUser,
			"kick": onUser, "invite": onUser, "slow": {"room": room, "seconds": seconds}, "pin": {"room": room, "seq": 1 + p.rng.IntN(20)},
		}
		for _, pair := range [][2]string{{"freeze", "unfreeze"}, {"mute", "unmute"}, {"ban", "unban"}, {"kick", "invite"}, {"slow", "pin"}} {
			if p.rng.IntN(2) == 0 {
				continue
			}
			for _, verb := range pair {
				p.ask(admin, "POST /rooms/{room}/"+verb, params[verb])
			}
		}
		// an earlier action may have failed to do this because its node was down
		p.ask(admin, "POST /rooms/{room}/unfreeze", onRoom)
		p.ask(admin, "POST /rooms/{room}/slow", map[string]any{"room": room, "seconds": 0})
	},
	"stream": func(p *person) {
		room := p.room()
		c := p.caller(p.user())
		ctx, cancel := context.WithCancel(p.ctx)
		defer cancel()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Addr+"/api/v1/rooms/"+room+"/events?after=0", nil)
		p.must(err)
		req.Header.Set("Authorization", "Bearer "+c.Token)
		req.Header.Set("Accept", "text/event-stream")
		resp, err := webtest.Client.Do(req)
		p.must(err)
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			if resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusForbidden {
				return
			}
			panic(gone{resp.Status})
		}
		_, err = bufio.NewReader(resp.Body).ReadString('\n')
		p.must(err)
	},
	"guest": func(p *person) {
		c := p.device(mqtttest.Options{})
		c.Subscribe("chat/rooms/lobby/#")
		p.must(c.Ping())
		p.leave(c)
	},
	"slow reader": func(p *person) {
		o := p.phone()
		o.ReadBuffer = 64 << 10
		c, room := p.device(o), p.room()
		c.Subscribe("$last/1000/chat/rooms/"+room+"/msg/#", "chat/rooms/+/msg/#")
		c.Pause()
		select {
		case <-time.After(time.Duration(p.rng.IntN(500)) * time.Millisecond):
		case <-p.ctx.Done():
		}
		if p.rng.IntN(2) == 0 {
			c.Unpause()
			p.must(c.Ping())
		}
		c.Cut()
	},
	"garbage": func(p *person) {
		at := p.node()
		all := append([]string{at.MQTT, at.Web}, p.c.peers()...)
		to := all[p.rng.IntN(len(all))]
		conn, err := net.DialTimeout("tcp", to, hears)
		p.must(err)
		defer conn.Close()
		junk := make([]byte, 1+p.rng.IntN(2000))
		for i := range junk {
			junk[i] = byte(p.rng.Uint32())
		}
		if p.rng.IntN(2) == 0 {
			copy(junk, "\x10\xff\xff\xff\x7f\x00\x04MQTT")
		}
		_, _ = conn.Write(junk) // the node may have closed the connection already, which is correct
		_ = conn.(*net.TCPConn).CloseWrite()
		_ = conn.SetReadDeadline(clock.Deadline(hears))
		_, _ = io.Copy(io.Discard, conn)
	},
	"odd packets": func(p *person) {
		c := p.device(p.phone())
		pk := mqtttest.Message("chat/rooms/"+p.room()+"/send", p.text(), 1)
		pk.PacketID = 7
		if p.rng.IntN(2) == 0 {
			pk = packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: 9, Filters: packets.Subscriptions{
				{Filter: "#", Qos: 1}, {Filter: "$share/a/b", Qos: 2}, {Filter: "chat/rooms/+/live/+/+"},
			}}
		}
		b, err := mqtttest.Encode(&pk)
		p.must(err)
		for range 1 + p.rng.IntN(3) {
			b[p.rng.IntN(len(b))] ^= 1 << p.rng.IntN(8)
		}
		_ = c.Raw(b) // the connection may be closed
		_ = c.Ping()
		c.Cut()
	},
}

func (p *person) must(err error) {
	if err != nil {
		panic(gone{err.Error()})
	}
}
