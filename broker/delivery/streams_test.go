package delivery

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// audience is a rig whose readers come in pairs: one with compression, and one over TCP that must get the same bytes.
type audience struct {
	*rig
	t       *testing.T
	url     string
	pairs   []*pair // that are connected
	all     []*pair
	reading sync.WaitGroup
	wire    atomic.Int64 // bytes that the readers with compression have received
}

type pair struct {
	clients  [2]*Subscriber
	got      [2]bytes.Buffer
	isPaused bool
}

type countedConn struct {
	net.Conn
	received *atomic.Int64
}

func (c countedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.received.Add(int64(n))
	return n, err
}

func newAudience(t *testing.T) *audience {
	a := &audience{rig: newRig(t), t: t}
	a.w.call(func() { a.w.perSlice = 16 }) // even, so that a pair is served together
	handler := transport.NewWebSocketHandler(transport.WSConfig{QueueLimit: 64 << 20},
		func(c *transport.Conn) transport.Handler {
			a.conns <- c
			<-t.Context().Done()
			return nil
		}, slog.New(slog.DiscardHandler))
	server := httptest.NewServer(handler)
	t.Cleanup(func() { server.Close(); handler.Wait() })
	a.url = server.URL
	return a
}

func (a *audience) join(version byte, query string, k storage.RoomKey) {
	t, user, p := a.t, fmt.Sprint("reader", len(a.all)), new(pair)
	dial := func(_ context.Context, kind, address string) (net.Conn, error) {
		conn, err := net.Dial(kind, address)
		return countedConn{conn, &a.wire}, err
	}
	web, err := mqtttest.DialWeb(t.Context(), a.url+query, dial, true)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = web.Close() })
	conns := [2]net.Conn{web}
	p.clients[0] = a.attach(t, version, user, nil)
	p.clients[1], conns[1] = a.connect(t, version, user, nil)
	for i, conn := range conns {
		a.subscribe(t, p.clients[i], conn, "chat/me/reply", 0)
		a.subscribe(t, p.clients[i], conn, "chat/me/sync", 0)
		a.subscribe(t, p.clients[i], conn, "chat/rooms/"+k.Room+"/msg/#", 0)
		a.reading.Go(func() {
			if _, err := io.Copy(&p.got[i], conn); err != nil {
				t.Errorf("%s, connection %d: %v", user, i, err)
			}
			_ = conn.Close()
		})
	}
	a.pairs, a.all = append(a.pairs, p), append(a.all, p)
}

// leave disconnects a pair. The last pair of its room then takes its place among the cursors.
func (a *audience) leave(i int) {
	for _, c := range slices.Backward(a.pairs[i].clients[:]) {
		c.Detach(presence.Closed)
		c.Conn.CloseAfterFlush(sim.Patience)
	}
	a.pairs = slices.Delete(a.pairs, i, i+1)
}

// settle waits until each reader that is not paused has been sent all entries.
func (a *audience) settle() {
	a.dispatch()
	sim.Eventually(a.t, "the worker is idle", func() (isIdle bool) {
		a.w.call(func() {
			isIdle = len(a.w.sweeping) == 0 && len(a.w.grown) == 0 && len(a.w.roundGrown) == 0
			for _, c := range a.w.clients {
				isIdle = isIdle && !c.queued.Load() && (c.isPaused() || c.entriesBehind() == 0)
			}
		})
		return isIdle
	})
}

// finish compares the pairs, and returns the bytes with compression as a share of those without.
func (a *audience) finish() float64 {
	a.settle()
	for len(a.pairs) > 0 {
		a.leave(0)
	}
	a.reading.Wait()
	plain := 0
	for i, p := range a.all {
		got, want := p.got[0].Bytes(), p.got[1].Bytes()
		plain += len(want)
		if !bytes.Equal(got, want) {
			at := 0
			for at < min(len(got), len(want)) && got[at] == want[at] {
				at++
			}
			at = max(at-100, 0)
			a.t.Fatalf("reader %d inflates\n%.300q\ninstead of\n%.300q", i, got[at:], want[at:])
		}
	}
	return float64(a.wire.Load()) / float64(plain)
}

func chatLine(rng *rand.Rand, words int) string {
	all := strings.Fields("what a goal did you see that the keeper was asleep again 대박 no way offside replay please")
	var b strings.Builder
	for range words {
		fmt.Fprint(&b, all[rng.IntN(len(all))], rng.IntN(10), " ")
	}
	return b.String()
}

// act runs on the worker between two slices.
func (a *audience) act(rng *rand.Rand, rooms []storage.RoomKey) {
	k, p := rooms[rng.IntN(len(rooms))], a.pairs[rng.IntN(len(a.pairs))]
	st, _ := a.store.Room(k)
	moderate := &command.Moderate{Room: k, By: command.Actor{User: "olga"}, User: p.clients[0].Session.User}
	said := message(chatLine(rng, 1+rng.IntN(10)))
	switch n := rng.IntN(100); {
	case n < 2:
		moderate.Act = command.ActBan
		a.commit(a.t, moderate)
		a.sweepSome(k, rng.IntN(3))
		moderate.Act = command.ActUnban
		a.commit(a.t, moderate)
	case n < 6: // some slices have had the message when it is deleted
		said.Room = k
		a.commit(a.t, said)
		a.sweepSome(k, rng.IntN(3))
		a.commit(a.t, &command.Append{Room: k, From: said.From, Type: storage.TypeDelete, Target: st.Head.Seq + 1})
	case n < 10 && !p.isPaused:
		p.isPaused = true
		p.clients[0].Pause()
		p.clients[1].Pause()
	case n < 30:
		private := frame.Publish{Payload: []byte(chatLine(rng, rng.IntN(600))), MayCompress: n%2 == 0}
		a.w.publishMe(p.clients[0], topic.MeReply, private)
		a.w.publishMe(p.clients[1], topic.MeReply, private)
	case n < 32:
		said = message(chatLine(rng, rng.IntN(4000))) // above the size of a WebSocket message
		fallthrough
	default:
		said.Room = k
		a.commit(a.t, said)
	}
	a.sweepSome(k, rng.IntN(3))
}

func (a *audience) sweepSome(k storage.RoomKey, slices int) {
	for range slices {
		a.w.beginSweep(a.w.rooms[k])
		a.w.sweep()
	}
}

// TestStreamsCarryThePlainPackets lets readers join, pause, leave and be banned while messages arrive and are deleted.
func TestStreamsCarryThePlainPackets(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	rng, a := rand.New(rand.NewPCG(seed, 0)), newAudience(t)
	rooms := []storage.RoomKey{room0, {NS: "chat", Room: "other"}}
	a.apply(t, &command.RoomCreate{Room: rooms[1], By: command.Actor{User: "olga"}, Kind: command.Public})
	join := func(n int) {
		switch n % 3 {
		case 0:
			a.join(mqtttest.V311, "", room0)
		case 1:
			a.join(mqtttest.V5, "?part=2048", room0)
		default:
			a.join(mqtttest.V5, "?part=256", rooms[1])
		}
	}
	for n := range 3 * (streamReaders + 4) {
		join(n)
	}
	for n := range 40 {
		a.w.call(func() {
			for range 15 {
				a.act(rng, rooms)
			}
		})
		a.settle()
		for _, p := range a.pairs {
			if p.isPaused && rng.IntN(2) == 0 {
				p.isPaused = false
				p.clients[0].Resume()
				p.clients[1].Resume()
			}
		}
		a.settle()
		a.leave(rng.IntN(len(a.pairs)))
		join(n)
	}
	if share := a.finish(); share > 0.8 {
		t.Errorf("compression leaves %.2f of the bytes, so the streams were hardly used", share)
	}
}

func TestStreamHalvesTheBytes(t *testing.T) {
	for readers, isCompressed := range map[int]bool{streamReaders - 1: false, streamReaders: true} {
		rng, a := rand.New(rand.NewPCG(1, 2)), newAudience(t)
		for range readers {
			a.join(mqtttest.V311, "", room0)
		}
		for range 100 {
			a.say(t, chatLine(rng, 5))
			a.settle()
		}
		a.w.call(func() {
			for _, s := range a.w.rooms[room0].streams {
				if len(s.blocks) > 0 {
					t.Errorf("a quiet room keeps %d blocks", len(s.blocks))
				}
			}
		})
		if share := a.finish(); (share < 0.5) != isCompressed {
			t.Errorf("%d readers get %.2f of the plain bytes", readers, share)
		}
	}
}

func TestLateReaderJoinsTheStream(t *testing.T) {
	rng, a := rand.New(rand.NewPCG(1, 2)), newAudience(t)
	say := func(n int) {
		for range n {
			a.say(t, chatLine(rng, 5))
			a.settle()
		}
	}
	for range 2 * streamReaders {
		a.join(mqtttest.V311, "", room0)
	}
	say(5)
	a.join(mqtttest.V311, "", room0)
	say(restartEntries)
	a.w.call(func() {
		for _, s := range a.w.rooms[room0].streams {
			if s.missed != 0 || s.entries >= restartEntries {
				t.Errorf("%d entries after the restart, %d were missed", s.entries, s.missed)
			}
		}
	})
	a.finish()
}
