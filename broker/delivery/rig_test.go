package delivery

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	presencerules "github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// room0 is the room of the tests. It is public, and olga owns it.
var room0 = storage.RoomKey{NS: "chat", Room: "r"}

// rig is a Pool with one worker over a store without raft. Its subscribers have real sockets.
type rig struct {
	pool  *Pool
	w     *worker
	store *storage.Store
	rooms *unreadableRooms
	addr  string
	conns chan *transport.Conn

	mu    sync.Mutex
	n     uint64
	watch *storage.Watcher
}

// unreadableRooms fails to say who may read a room while failing is set.
type unreadableRooms struct {
	*storage.Store
	failing atomic.Bool
	members atomic.Int64 // how often a member was read
}

func (r *unreadableRooms) Member(k storage.RoomKey, user string) (command.Member, error) {
	r.members.Add(1)
	return r.Store.Member(k, user)
}

func (r *unreadableRooms) Room(k storage.RoomKey) (*storage.Room, error) {
	if r.failing.Load() {
		return nil, errors.New("a disk error of the test")
	}
	return r.Store.Room(k)
}

type noPeers struct{}

func (noPeers) Watch(string)   {}
func (noPeers) Unwatch(string) {}

func newRig(tb testing.TB) *rig {
	tb.Helper()
	r := openRig(tb, storage.Options{FS: vfs.NewMem()})
	r.apply(tb, &command.RoomCreate{Room: room0, By: command.Actor{User: "olga"}, Kind: command.Public})
	return r
}

// openRig returns a rig on the store that options.FS has.
func openRig(tb testing.TB, options storage.Options) *rig {
	tb.Helper()
	quiet := slog.New(slog.DiscardHandler)
	options.Dir, options.Logger = "db", quiet
	store, err := storage.Open(options)
	if err != nil {
		tb.Fatal(err)
	}
	rooms := &unreadableRooms{Store: store}
	pool := New(Config{
		Store: store, Access: access.Access{Rooms: rooms}, Visibility: presencerules.Visibility{Rooms: store},
		Calls: calls.New(calls.Config{Store: store}), Peers: noPeers{},
		Presence: presence.New("one", 1, 0), Live: live.NewValues(), Clock: clock.NewCoarse(), Logger: quiet, Workers: 1,
		Limits: limit.Limits{Window: 1000, ConnectionBytes: 1 << 20},
	})
	// A full queue is larger than the buffers of the kernel, so it stays until the client reads.
	l, err := transport.Listen(transport.ListenerConfig{Name: "mqtt", Bind: "127.0.0.1:0", QueueLimit: 64 << 20}, quiet)
	if err != nil {
		tb.Fatal(err)
	}
	r := &rig{pool: pool, w: pool.workers[0], store: store, rooms: rooms, addr: l.Addr().String(), conns: make(chan *transport.Conn), watch: store.Watch()}
	ctx, cancel := context.WithCancel(context.Background())
	pool.Start(ctx)
	var serving sync.WaitGroup
	serving.Go(func() {
		_ = l.Serve(ctx, func(c *transport.Conn) transport.Handler {
			r.conns <- c
			<-ctx.Done()
			return nil
		})
	})
	tb.Cleanup(func() {
		cancel()
		_ = l.Close()
		pool.Wait()
		serving.Wait()
		r.watch.Close()
		_ = store.Close()
	})
	r.n, _ = store.Applied()
	return r
}

// apply applies a command and passes its changes to the workers.
func (r *rig) apply(tb testing.TB, cmd command.Command) {
	tb.Helper()
	r.commit(tb, cmd)
	r.dispatch()
}

// commit applies a command. The workers do not know of it until dispatch.
func (r *rig) commit(tb testing.TB, cmd command.Command) {
	tb.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.n++
	g := logentry.Group{Node: "one", Boot: 1, First: r.n, Commands: [][]byte{command.Encode(cmd)}}
	out, err := r.store.Apply([]logentry.Entry{{Index: r.n, Time: int64(r.n), Groups: []logentry.Group{g}}})
	if err != nil {
		tb.Error(err)
		return
	}
	if res, err := command.DecodeResult(out[0][0][0]); err != nil || res.Outcome != command.Done {
		tb.Errorf("%T: %+v, %v", cmd, res, err)
	}
}

func (r *rig) dispatch() {
	r.mu.Lock()
	defer r.mu.Unlock()
	pos := r.store.Pos()
	ch := r.watch.Take()
	r.pool.Changed(&ch, pos)
}

func message(text string) *command.Append {
	return &command.Append{Room: room0, From: command.Actor{User: "olga"}, Type: "text", Tail: []byte(`,"data":{"text":"` + text + `"}`)}
}

// say commits a message to room0.
func (r *rig) say(tb testing.TB, text string) {
	tb.Helper()
	r.apply(tb, message(text))
}

// connect attaches a subscriber, with a stored session if sess is not nil.
func (r *rig) connect(tb testing.TB, version byte, user string, sess *storage.Session) (*Subscriber, net.Conn) {
	tb.Helper()
	conn, err := net.Dial("tcp", r.addr)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = conn.Close() })
	return r.attach(tb, version, user, sess), conn
}

// attach attaches a subscriber for the next connection that the rig accepts.
func (r *rig) attach(tb testing.TB, version byte, user string, sess *storage.Session) *Subscriber {
	c := &Subscriber{
		Conn: <-r.conns, Version: version, ProblemInfo: true, ReceiveMaximum: packetIDs, Stored: sess != nil,
		Session: storage.SessionID{NS: "chat", User: user, Client: user},
	}
	c.Context, c.Cancel = context.WithCancel(tb.Context())
	c.ID.Store(&auth.Identity{Namespace: "chat", User: user, Auditor: user == "auditor"})
	c.Online = r.pool.cfg.Presence.Connect(c.Session, false, r.pool.cfg.Clock.Now())
	r.pool.Init(c)
	c.Conn.SetOnWritable(c.Wake)
	c.Attach(sess, 0, nil)
	return c
}

// subscribe begins a subscription and reads its SUBACK.
func (r *rig) subscribe(tb testing.TB, c *Subscriber, conn net.Conn, filter string, qos byte) {
	tb.Helper()
	r.begin(tb, c, filter, qos)
	if pk, err := mqtttest.ReadPacket(conn, c.Version); err != nil || pk.FixedHeader.Type != packets.Suback {
		tb.Fatal(pk.FixedHeader.Type, err)
	}
	sim.Eventually(tb, "the SUBACK has left the queue", func() bool { return c.Conn.Queued() == 0 })
}

// begin does what the reader does with a SUBSCRIBE.
func (r *rig) begin(tb testing.TB, c *Subscriber, filter string, qos byte) {
	tb.Helper()
	f, bad := topic.ParseFilter(filter)
	if bad != nil {
		tb.Fatal(bad)
	}
	raw := []byte{frame.TypeSubscribe | 1<<4, 3, 0, 1, qos}
	if c.Version == frame.V5 {
		raw = []byte{frame.TypeSubscribe | 1<<4, 4, 0, 1, 0, qos}
	}
	req := new(Request)
	c.Grant(req, &Subscription{Filter: f, QoS: qos}, 0, 0)
	a := &Answer{Kind: frame.TypeSubscribe, PacketID: 1, Raw: raw, Request: req}
	if !c.Answers.Push(a, 1<<16, 0) {
		tb.Fatal("the connection has ended")
	}
	c.Subscribe(req)
	c.SetAnswer(a, command.Result{}, nil)
}

// reader attaches a subscriber that reads room0 and acknowledges nothing.
func (r *rig) reader(tb testing.TB, version byte, user string, qos byte) (*Subscriber, net.Conn) {
	tb.Helper()
	c, conn := r.connect(tb, version, user, nil)
	r.subscribe(tb, c, conn, "chat/rooms/r/msg/#", qos)
	return c, conn
}

// next returns the seq and the text of the next message.
func next(tb testing.TB, conn net.Conn, version byte) (seq uint64, text string) {
	tb.Helper()
	for {
		pk, err := mqtttest.ReadPacket(conn, version)
		if err != nil {
			tb.Fatal(err)
		}
		if pk.FixedHeader.Type != packets.Publish {
			continue
		}
		var e struct {
			Seq  uint64
			Data struct{ Text string }
		}
		if err := json.Unmarshal(pk.Payload, &e); err != nil {
			tb.Fatal(err)
		}
		return e.Seq, e.Data.Text
	}
}

// discard reads a connection to its end.
func discard(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }
