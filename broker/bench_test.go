package broker

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/calls/callstest"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// appliedLog is a log without raft and disk. It applies a command when it is proposed.
type appliedLog struct {
	store *storage.Store
	mu    sync.Mutex
	n     uint64
	free  bool  // answers at once without applying commands
	err   error // answer to every command, nil = apply it
	watch func(command.Command)

	silent bool // never answers

	holding bool // commands wait for commit
	waiting []laterCommand
}

// hold(true) makes commands wait for commit. hold(false) applies them all and ends the waiting.
func (l *appliedLog) hold(on bool) {
	l.mu.Lock()
	l.holding = on
	l.mu.Unlock()
	if !on {
		l.commit(math.MaxInt)
	}
}

// commit applies up to n waiting commands, oldest first.
func (l *appliedLog) commit(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for ; n > 0 && len(l.waiting) > 0; n-- {
		next := l.waiting[0]
		l.waiting = l.waiting[1:]
		l.apply(next.cmd, next.done)
	}
}

func (l *appliedLog) Propose(cmd command.Command, done func(command.Result, error)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.watch != nil {
		l.watch(cmd)
	}
	if l.silent {
		return
	}
	if l.err != nil {
		done(command.Result{}, l.err)
		return
	}
	if l.free {
		done(command.Result{Seq: 1, TS: 1}, nil)
		return
	}
	if l.holding {
		l.waiting = append(l.waiting, laterCommand{cmd, done})
		return
	}
	l.apply(cmd, done)
}

func (l *appliedLog) apply(cmd command.Command, done func(command.Result, error)) {
	l.n++
	g := logentry.Group{Node: "one", Boot: 1, First: l.n, Commands: [][]byte{command.Encode(cmd)}}
	out, err := l.store.Apply([]logentry.Entry{{Index: l.n, Time: int64(l.n), Groups: []logentry.Group{g}}})
	if err != nil {
		done(command.Result{}, err)
		return
	}
	done(command.DecodeResult(out[0][0][0]))
}

func (l *appliedLog) Space() <-chan struct{} { return nil }

// everybody accepts all clients, as --dev does.
type everybody struct {
	recheck *func() error // decides each later check, once it is set
}

func (everybody) Authenticate(_ context.Context, c auth.Credentials) (auth.Identity, error) {
	return auth.Identity{Namespace: "chat", User: c.Username, Guest: c.Username == ""}, nil
}

func (everybody) VerifyToken(context.Context, string) (auth.Identity, error) {
	return auth.Identity{}, io.EOF
}

func (everybody) OnDevice(id auth.Identity, _ string) (auth.Identity, error) { return id, nil }

func (e everybody) Recheck(id auth.Identity) (auth.Identity, error) {
	if e.recheck == nil || *e.recheck == nil {
		return id, nil
	}
	return id, (*e.recheck)()
}

// rig is a broker with one worker. Its port is in memory in simulated time, else a real one.
type rig struct {
	b    *Broker
	log  *appliedLog
	addr string
	keep bool // connect stores the sessions of further devices

	recheck func() error // see everybody
}

func newRig(tb testing.TB) *rig { return newRigWith(tb, nil) }

// newRigWith returns a rig whose users have contacts and blocks.
func newRigWith(tb testing.TB, relations presence.Relations) *rig {
	tb.Helper()
	quiet := slog.New(slog.DiscardHandler)
	store, err := storage.Open(storage.Options{Dir: "db", FS: vfs.NewMem(), Logger: quiet, TailBytes: 64 << 20})
	if err != nil {
		tb.Fatal(err)
	}
	log := &appliedLog{store: store}
	log.Propose(&command.RaiseLevel{Level: since.Floor}, command.Ignore)
	posting := calls.New(calls.Config{
		Log: log, Store: store, Auth: &callstest.Tokens{}, AutoCreate: command.Public, Relations: relations,
	})
	r, ready := &rig{log: log}, make(chan struct{})
	close(ready)
	b := New(Config{
		Node: "one", Boot: 1, Store: store, Log: log, Auth: everybody{&r.recheck}, Calls: posting,
		Ready: ready, Logger: quiet, Workers: 1,
		Rules: &publish.Rules{Access: access.Access{Rooms: store}, Posting: posting}, Visibility: presence.Visibility{Rooms: store, Relations: relations},
		Limits: Limits{Limits: limit.Limits{
			Packet: 16 << 20, Message: 256 << 10, InFlight: 1000, InFlightBytes: 1 << 20, Window: 1000, ConnectionBytes: 1 << 20,
			FiltersPerSubscribe: 10, FiltersPerSession: 100, SessionExpiry: time.Hour, ConnectTimeout: time.Minute,
			TopicLevels: 8,
		}},
	})
	port := transport.ListenerConfig{Name: "mqtt", Bind: "127.0.0.1:0"}
	if sim.IsActive() {
		port.Listen = sim.Listen
	}
	l, err := transport.Listen(port, quiet)
	if err != nil {
		tb.Fatal(err)
	}
	ctx, cancel := context.WithCancel(tb.Context())
	var serving sync.WaitGroup
	b.Start()
	serving.Go(func() { _ = l.Serve(ctx, b.Serve) })
	log.Propose(&command.NodeUp{Node: "one", Boot: 1}, func(command.Result, error) {})
	tb.Cleanup(func() {
		cancel()
		_ = l.Close()
		b.Stop(context.Background())
		serving.Wait()
		_ = store.Close()
	})
	r.b, r.addr = b, l.Addr().String()
	return r
}

// enter connects a device that reads everything and acknowledges nothing.
func (r *rig) enter(tb testing.TB, version byte, user, filter string, qos byte) *client {
	tb.Helper()
	c, conn := r.connect(tb, version, user, filter, qos)
	go func() { _, _ = io.Copy(io.Discard, conn) }()
	return c
}

// connect connects a device that does nothing more. It also returns the broker's side of the connection.
func (r *rig) connect(tb testing.TB, version byte, user, filter string, qos byte) (*client, net.Conn) {
	tb.Helper()
	conn, err := sim.Dial(tb.Context(), "tcp", r.addr)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = conn.Close() })
	ask := func(pk packets.Packet) {
		tb.Helper()
		pk.ProtocolVersion = version
		b, err := mqtttest.Encode(&pk)
		if err == nil {
			_, err = conn.Write(b)
		}
		if err == nil {
			_, err = mqtttest.ReadPacket(conn, version)
		}
		if err != nil {
			tb.Fatal(err)
		}
	}
	ask(packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Connect}, Connect: packets.ConnectParams{
		ProtocolName: []byte("MQTT"), ClientIdentifier: user, Username: []byte(user), UsernameFlag: user != "",
		Password: []byte("x"), PasswordFlag: user != "", Clean: !r.keep,
	}})
	if filter == "" { // the CONNACK is sent a moment before the broker has the client
		ask(packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Pingreq}})
	} else {
		ask(packets.Packet{
			FixedHeader: packets.FixedHeader{Type: packets.Subscribe}, PacketID: 1,
			Filters: packets.Subscriptions{{Filter: filter, Qos: qos}},
		})
	}
	r.b.mu.Lock()
	defer r.b.mu.Unlock()
	for c := range r.b.clients {
		if addr := netip.MustParseAddrPort(conn.LocalAddr().String()); c.Conn.RemoteAddr() == addr {
			return c, conn
		}
	}
	tb.Fatal("the broker has no such client")
	return nil, nil
}

// say publishes a text to room r on behalf of a client.
func say(tb testing.TB, c *client, text string) {
	tb.Helper()
	pk := mqtttest.Message("chat/rooms/r/send", text, 0)
	pk.ProtocolVersion = mqtttest.V311
	raw, err := mqtttest.Encode(&pk)
	if err == nil {
		err = c.packet(raw[0], raw[2:])
	}
	if err != nil {
		tb.Fatal(err)
	}
}

const benchLine = "hello there, this is a line of chat as people write it to each other"

// BenchmarkPublish measures PUBLISH packets of one client, from their bytes to the PUBACK in the socket. The log of
// "decide" answers at once. "apply" includes encoding the command, applying a batch of one, and the result.
func BenchmarkPublish(b *testing.B) {
	for _, version := range []byte{mqtttest.V311, mqtttest.V5} {
		for _, free := range []bool{true, false} {
			name := fmt.Sprintf("v%d/apply", version)
			if free {
				name = fmt.Sprintf("v%d/decide", version)
			}
			b.Run(name, func(b *testing.B) {
				r := newRig(b)
				c := r.enter(b, version, "alice", "", 0)
				pk := mqtttest.Message("chat/rooms/r/send", benchLine, 1)
				pk.ProtocolVersion, pk.PacketID = version, 1
				raw, err := mqtttest.Encode(&pk)
				if err != nil {
					b.Fatal(err)
				}
				body := raw[2:]
				if err := c.packet(raw[0], body); err != nil { // creates the room
					b.Fatal(err)
				}
				r.log.mu.Lock()
				r.log.free = free
				r.log.mu.Unlock()
				b.ReportAllocs()
				for b.Loop() {
					if err := c.packet(raw[0], body); err != nil {
						b.Fatal(err)
					}
					if c.Answers.Full(0, 500, 0) { // a client respects its Receive Maximum
						c.Answers.Wait(b.Context())
					}
				}
				c.Answers.Wait(b.Context())
			})
		}
	}
}

// BenchmarkIdleConnection reports the heap and the goroutine stack of a connection with one subscription.
func BenchmarkIdleConnection(b *testing.B) {
	const count = 2000
	for range b.N {
		b.StopTimer()
		r := newRig(b)
		before := memoryInUse()
		b.StartTimer()
		for i := range count {
			r.connect(b, mqtttest.V311, fmt.Sprint("reader", i), "chat/rooms/r/msg/#", 1)
		}
		b.StopTimer()
		after := memoryInUse()
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/count, "heap-B/conn")
		b.ReportMetric(float64(after.StackInuse-before.StackInuse)/count, "stack-B/conn")
	}
}

func memoryInUse() (m runtime.MemStats) {
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m
}
