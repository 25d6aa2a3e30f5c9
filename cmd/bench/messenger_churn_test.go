//go:build linux

package bench

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// TestMessengerWithChurn lets users move between two addresses of a node.
func TestMessengerWithChurn(t *testing.T) {
	n := startNode(t)
	for name, change := range map[string]func(o *Messenger){
		"changes": func(o *Messenger) { o.Changes, o.Rates = true, []float64{200, 300} },
		"offline": func(o *Messenger) { o.Offline, o.Others = 0.25, []Target{n.target(t, "ws", version5)} },
	} {
		t.Run(name, func(t *testing.T) {
			o := smallMessenger(n.target(t, "tcp", version5), name)
			o.Churn = 100
			change(o)
			r := checkMessenger(t, o)
			c := r.Messenger.Churn
			for o.Duration < 5*time.Second && min(c.Closed, c.CaughtUp) == 0 { // a busy machine had no time for trips
				o.Duration *= 3
				r = checkMessenger(t, o)
				c = r.Messenger.Churn
			}
			if c.Closed == 0 || c.CaughtUp == 0 || c.Disconnected-c.Closed != c.Returned%2 ||
				r.SessionsPresent != c.Returned+o.offlineUsers() || r.Reconnected != 0 {
				t.Errorf("%+v; %d sessions resumed, %d connected again", c, r.SessionsPresent, r.Reconnected)
			}
		})
	}
}

// TestChurnFindsFaults loses or repeats the messages that users have missed. The broker sends them with DUP.
func TestChurnFindsFaults(t *testing.T) {
	direct := startNode(t).target(t, "tcp", version5)
	for fault, change := range map[string]func(packet []byte) []byte{
		// The client still acknowledges the packet, so that the broker does not send it again.
		"lost":     func(packet []byte) []byte { return bytes.Replace(packet, []byte("/msg/text"), []byte("/msg/lost"), 1) },
		"repeated": func(packet []byte) []byte { return slices.Concat(packet, packet) },
	} {
		t.Run(fault, func(t *testing.T) {
			var changed atomic.Bool
			at, _ := relay(t, direct, func(packet []byte) []byte {
				if packet[0]&flagDup == 0 {
					return packet
				}
				changed.Store(true)
				return change(packet)
			})
			o := smallMessenger(at, fault)
			o.Churn, o.giveUp = 100, time.Minute
			if fault == "lost" {
				o.giveUp = time.Second
			}
			var err error
			// A busy machine may have no time for trips.
			for ; (err == nil || !changed.Load()) && o.Duration < 10*time.Second; o.Duration *= 3 {
				_, err = o.Run(t.Context())
			}
			if !changed.Load() || err == nil || !strings.Contains(err.Error(), "deliveries were "+fault) {
				t.Errorf("a packet was changed: %v; the run ended with %v", changed.Load(), err)
			}
		})
	}
}

// unconnected returns a run whose users have no connections.
func unconnected(o *Messenger) *messenger {
	return &messenger{
		crowd: &crowd{loop: new(loop)}, graph: newGraph(o, rand.New(rand.NewPCG(1, 0))),
		traffic: newTraffic(1), churn: newChurn(1), o: o, nodes: make([]*Target, 1+len(o.Others)),
	}
}

// receive passes a message of a room to a user.
func (r *messenger) receive(reader, room int32, number uint64) {
	r.message(&conn{number: int(reader)}, &publication{
		at:   []byte(r.base(r.rooms[room].name) + "msg/text"),
		rest: fmt.Appendf(nil, `{"seq":%d,"cid":"%s%0*x"}`, number, r.cidPrefix, numberDigits, number),
	})
}

// TestLeavingUser checks the packets and the next node of two users that leave.
func TestLeavingUser(t *testing.T) {
	o := smallMessenger(Target{Version: version5}, "u")
	o.Others = make([]Target, 2)
	r := unconnected(o)
	ping := []byte{typePingreq << 4, 0}
	for number, last := range [][]byte{{typeDisconnect << 4, 0}, nil} {
		u, s := &r.users[number], &stream{conn: new(net.TCPConn)}
		s.more.L = new(sync.Mutex)
		c, node := r.newConn(int32(number)), u.node
		c.loop, c.stream, c.state = r.loop, s, running
		c.ping() // of the keep alive
		r.startLeaving(u)

		room := u.rooms[0].room
		r.post(chatMessage{writer: int32(number), room: room})
		c.feed(appendPublish(nil, version5, "chat/rooms/r/msg/text",
			fmt.Appendf(nil, `{"cid":"%s%0*x"}`, r.cidPrefix, numberDigits, number), 1, 1, false))
		c.feed([]byte{typePingresp << 4, 0})
		if c.state != running || r.sum.delivered != 0 {
			t.Fatalf("before the last answer: state %d, %d deliveries", c.state, r.sum.delivered)
		}
		c.feed([]byte{typePingresp << 4, 0})
		if want := slices.Concat(ping, ping, last); c.state != ended || !bytes.Equal(s.out, want) || u.node == node {
			t.Fatalf("state %d, sent %x, want %x; from node %d to %d", c.state, s.out, want, node, u.node)
		}
		s.cutter.Stop()
	}
}

// TestLongRunForgetsSettledMessages passes an hour of messages through the check, which must still find each fault.
func TestLongRunForgetsSettledMessages(t *testing.T) {
	r := unconnected(smallMessenger(Target{Version: version5}, "u"))
	r.from = 0
	room := r.users[0].rooms[0].room
	members := r.rooms[room].members
	send := func(second int, readers []int32) {
		r.post(chatMessage{due: int64(second) * int64(time.Second), room: room})
		r.acked(&conn{}, 1, 0)
		for _, reader := range readers {
			r.receive(reader, room, r.sum.sent-1)
		}
	}
	for second := range 3600 {
		send(second, members)
	}
	if cap(r.messages.items) > 4 || len(r.bySecond.open) > openSeconds || len(r.bySecond.milliseconds()) != 3600 {
		t.Errorf("room for %d messages, %d histograms", cap(r.messages.items), len(r.bySecond.open))
	}
	stranger := slices.IndexFunc(r.users, func(u user) bool { return u.in(room) < 0 })
	r.receive(members[0], room, 7)
	r.receive(int32(stranger), room, 7)
	send(3600, members[:1])
	send(3601, members)
	if r.repeats != 1 || r.misdirected != 1 || r.missing != 1 {
		t.Errorf("%d repeated, %d misdirected, %d missing; want one of each", r.repeats, r.misdirected, r.missing)
	}
	r.receive(members[1], room, 3600)
	if r.missing != 0 {
		t.Errorf("%d missing after the late delivery", r.missing)
	}
}

func TestOfflineSessionOutlastsTheRun(t *testing.T) {
	o := smallMessenger(Target{Version: version5}, "u")
	o.Offline, o.Duration = 0.5, 3*time.Hour
	r := unconnected(o)
	offline := slices.IndexFunc(r.users, func(u user) bool { return u.offline })
	if expiry := r.newConn(int32(offline)).login.expiry; expiry != 4*3600 {
		t.Errorf("the session expires after %d s", expiry)
	}
}
