//go:build linux

package bench

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// smallMessenger returns a short run with a few users. Users, client ids and rooms begin with name.
func smallMessenger(at Target, name string) *Messenger {
	at.User, at.Password, at.Prefix = name+"-%i", "x", name+"-"
	return &Messenger{Target: at, Users: 24, Rates: []float64{300}, Seed: 1, Duration: 200 * time.Millisecond, pause: 10 * time.Millisecond}
}

// checkMessenger runs a scenario without faults, and checks that its users got packets of the given kinds.
func checkMessenger(t *testing.T, o *Messenger, kinds ...string) *Report {
	t.Helper()
	o.giveUp = time.Minute
	r := check(t, o)
	m := r.Messenger
	var text strings.Builder
	if err := r.Text(&text); err != nil {
		t.Fatal(err)
	}
	if err := r.JSON(io.Discard); err != nil {
		t.Error(err)
	}
	if faults(r) != flawless || r.Connections != o.Users || r.Published == 0 || r.Latency == nil || m.Lateness == nil ||
		len(m.P99BySecond) == 0 || m.OpenSeconds <= 0 || m.OpenLatency == nil || m.Errors+m.Unacked > 0 || m.Forgotten > 0 || r.RSS <= 0 {
		t.Errorf("%s", &text)
	}
	for _, kind := range kinds {
		if m.ByKind[kind] == 0 {
			t.Errorf("no packet of the kind %s:\n%s", kind, &text)
		}
	}
	return r
}

// untilKinds lengthens a run until its users have got packets of all kinds in the measured part, since a busy machine
// may deliver them late.
func untilKinds(t *testing.T, o *Messenger, kinds ...string) (r *Report) {
	t.Helper()
	for ; o.Duration < 5*time.Second; o.Duration *= 3 {
		if r = checkMessenger(t, o); !slices.ContainsFunc(kinds, func(kind string) bool { return r.Messenger.ByKind[kind] == 0 }) {
			return r
		}
	}
	return checkMessenger(t, o, kinds...)
}

func TestMessengerWithMadang(t *testing.T) {
	n := startNode(t)
	t.Run("stored sessions, some offline, with history", func(t *testing.T) {
		o := smallMessenger(n.target(t, "tcp", version5), "stored")
		o.Offline, o.History = 0.25, 100
		r := untilKinds(t, o, "msg", "typing", "receipts", "me/ack", "me/reply")
		if r.SessionsPresent != 6 || r.Messenger.Pages == 0 {
			t.Errorf("%d sessions resumed, %d pages", r.SessionsPresent, r.Messenger.Pages)
		}
	})
	t.Run("clean sessions, some offline, over WebSocket, twice", func(t *testing.T) {
		o := smallMessenger(n.target(t, "ws", 4), "clean")
		o.Clean, o.Offline, o.Users = true, 0.25, 12
		for range 2 {
			if r := checkMessenger(t, o); r.SessionsPresent != 0 {
				t.Errorf("%d sessions resumed", r.SessionsPresent)
			}
		}
	})
}

// relay forwards connections to a broker until the test ends. change gets each delivery of a message of the run, and
// returns the bytes that the client gets instead. kill closes all connections and the port.
func relay(t *testing.T, to Target, change func(packet []byte) []byte) (at Target, kill func()) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, kill := context.WithCancel(t.Context())
	context.AfterFunc(ctx, func() { ln.Close() })
	var runs sync.WaitGroup
	t.Cleanup(runs.Wait)
	serve := func(client net.Conn) {
		defer client.Close()
		broker, err := net.Dial("tcp", net.JoinHostPort(to.Host, fmt.Sprint(to.Port)))
		if err != nil {
			t.Error(err)
			return
		}
		defer context.AfterFunc(ctx, func() { broker.Close() })()
		runs.Go(func() {
			_, _ = io.Copy(broker, client)
			broker.Close()
		})
		var b []byte
		for piece := make([]byte, 4096); ; {
			first, body, size, _ := cut(b)
			if size == 0 {
				n, err := broker.Read(piece)
				if err != nil {
					return
				}
				b = append(b, piece[:n]...)
				continue
			}
			packet := b[:size:size]
			if first>>4 == typePublish && bytes.Contains(body, []byte("/msg/text")) {
				packet = change(packet)
			}
			_, _ = client.Write(packet) // after an error the copy ends, and with it the next read
			b = b[size:]
		}
	}
	runs.Go(func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			runs.Go(func() { serve(client) })
		}
	})
	at = to
	at.Port = ln.Addr().(*net.TCPAddr).AddrPort().Port()
	return at, kill
}

// TestMessengerReconnects closes one of two addresses of a node while the load runs.
func TestMessengerReconnects(t *testing.T) {
	direct := startNode(t).target(t, "tcp", version5)
	for _, reconnect := range []bool{true, false} {
		var loaded atomic.Bool
		var at Target
		var kill func()
		at, kill = relay(t, direct, func(packet []byte) []byte {
			if loaded.Load() {
				kill()
				return nil
			}
			return packet
		})
		o := smallMessenger(direct, fmt.Sprint(reconnect))
		o.Others, o.Reconnect, o.Users, o.giveUp = []Target{at}, reconnect, 12, time.Second
		if reconnect {
			o.giveUp = time.Minute
		}
		o.Progress = func(line string) {
			if line == sendingLine {
				loaded.Store(true)
			}
		}
		r, err := o.Run(t.Context())
		switch {
		case r == nil:
			t.Fatal(err)
		case reconnect && (err != nil || *r.Lost != 0 || r.Disconnected != 6 || r.Reconnected != 6 || r.SessionsPresent != 6):
			t.Errorf("%v; %s, %d connected again, %d resumed", err, faults(r), r.Reconnected, r.SessionsPresent)
		case !reconnect && (err == nil || !strings.Contains(err.Error(), "6 connections were lost") || *r.Lost == 0):
			t.Errorf("without reconnects: %v; %s", err, faults(r))
		}
	}
}

// TestMessengerGraph checks the rooms of each user, and how many users a message reaches on average.
func TestMessengerGraph(t *testing.T) {
	for _, users := range []int{directRooms + 1, 149, 1000} {
		random := rand.New(rand.NewPCG(1, 0))
		g := newGraph(&Messenger{Target: Target{User: "u%i"}, Users: users}, random)
		names := map[string]bool{}
		for _, room := range g.rooms {
			if names[room.name] || len(room.members) < 2 || len(room.members) > largeSize {
				t.Fatalf("%d users: room %s has %d members, or exists twice", users, room.name, len(room.members))
			}
			names[room.name] = true
		}
		for i := range g.users {
			for index, m := range g.users[i].rooms {
				if room := g.rooms[m.room]; room.members[m.slot] != int32(i) || room.direct != (index < directRooms) || g.users[i].in(m.room) != index {
					t.Fatalf("%d users: room %d of user %d is %+v", users, index, i, room)
				}
			}
		}
		if users%largeSize != 0 {
			continue
		}
		const messages = 100_000
		deliveries := 0
		for range messages {
			_, room := g.pick(random)
			deliveries += len(g.rooms[room].members)
		}
		if each := float64(deliveries) / messages; math.Abs(each-6.2) > 0.15 {
			t.Errorf("%.2f deliveries for a message, want 6.2", each)
		}
	}
}

func TestMessengerRefusesOptions(t *testing.T) {
	for flag, change := range map[string]func(o *Messenger){
		"-c":              func(o *Messenger) { o.Users = directRooms },
		"--rate":          func(o *Messenger) { o.Rates = []float64{300, 0} },
		"--until-p99":     func(o *Messenger) { o.UntilP99 = -1 },
		"a single --rate": func(o *Messenger) { o.Rates, o.Offline = []float64{1, 2}, 0.5 },
		"--offline":       func(o *Messenger) { o.Offline = 1 },
		"--history":       func(o *Messenger) { o.History, o.Plain = 1, true },
		"--reconnect":     func(o *Messenger) { o.Reconnect, o.Clean = true, true },
		"--churn needs":   func(o *Messenger) { o.Churn, o.Clean = 1, true },
		"--churn -1":      func(o *Messenger) { o.Churn = -1 },
		"--churn NaN":     func(o *Messenger) { o.Churn = math.NaN() },
		"0 to 1.2 a":      func(o *Messenger) { o.Churn, o.Offline, o.pause = 1.3, 0.5, 0 },
		"-u":              func(o *Messenger) { o.User = "ann" },
		"--prefix":        func(o *Messenger) { o.Prefix, o.Plain = "a/", true },
	} {
		o := smallMessenger(Target{}, "u")
		change(o)
		if err := o.validate(); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("%s: %v", flag, err)
		}
	}
}

// TestMessengerDeliveryDoesNotAllocate covers the path of a delivery, from its bytes to the mark that answers it.
func TestMessengerDeliveryDoesNotAllocate(t *testing.T) {
	o := smallMessenger(Target{Version: version5}, "u")
	r := unconnected(o)
	r.from = 0
	r.post(chatMessage{writer: 1, room: r.users[0].rooms[0].room})
	payload := fmt.Appendf(nil, `{"seq":7,"cid":"%s%0*x"}`, r.cidPrefix, numberDigits, 0)
	first, body, _, _ := cut(appendPublish(nil, version5, "chat/rooms/r/msg/text", payload, 1, 1, false))
	c := &conn{loop: r.loop, ev: r, state: running}
	var answer []byte
	allocations := testing.AllocsPerRun(100, func() {
		r.numbered(0).got = memberSet{}
		answer, _ = c.packet(answer[:0], first, body)
	})
	if allocations > 0 || !bytes.HasSuffix(answer, []byte(`{"delivered":7}`)) || answer[0]>>4 != typePuback {
		t.Errorf("%v allocations, answer %q", allocations, answer)
	}
}
