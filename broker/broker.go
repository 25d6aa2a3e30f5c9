package broker

import (
	"context"
	"hash/maphash"
	"log/slog"
	"math"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/panics"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Broker serves MQTT connections over the state of one node.
type Broker struct {
	memory memoryState

	cfg Config
	log *slog.Logger

	ctx     context.Context // ends with Stop
	cancel  context.CancelFunc
	running sync.WaitGroup // dispatcher and periodic jobs

	pool           *delivery.Pool
	clock          *clock.Coarse
	assignedIDs    atomic.Uint64
	assignedSuffix string // makes assigned client ids differ between nodes and boots
	lim            atomic.Pointer[Limits]
	stats          stats
	panics         panics.Log
	live           *live.Values
	creations      live.Creations
	hashSeed       maphash.Seed
	claimSuffix    byte // last byte of this node's claims (claims.go)
	presence       *presence.Table
	refusalCounts  refusalCounts
	troubles       troubles
	delayedBytes   atomic.Int64 // memory of all delayed publishes
	connects       *gate.Admission
	repeats        *gate.Repeats
	releases       *turns.Queue
	lastSeen       lastSeen
	marks          waitingMarks
	policy         atomic.Pointer[acl.Policy]
	sys            sysState
	startedAt      int64 // ms of now

	mu     sync.Mutex
	claims uint64 // highest claim number seen so far
	cheers live.Cheers

	linkSyncs map[string]context.CancelFunc // by node: stops sending it this node's claims and presence
	sessions  map[storage.SessionID]*client // the one live connection of each device
	clients   map[*client]struct{}          // all live connections
	users     clientsByUser                 // live connections by user, without guests
	paused    []*client                     // see pauseAffected
	taps      map[storage.UserKey]*userTaps // of the users who are traced
	// inTransition has the clients whose session is being taken over or released. The value is an epoch below that of
	// the session (positions.go).
	inTransition map[*client]uint64
	mostClients  int                // highest number of clients so far
	namespaces   turns.Shares       // counts clients
	draining     context.CancelFunc // stops draining; nil = the node accepts clients
	stopping     bool               // no new connections
	stopped      bool               // no new goroutines
}

// positionEvery is how often the common position of the node's sessions is committed.
const positionEvery = 5 * time.Second

// New makes a broker. Start runs it.
func New(cfg Config) *Broker {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	if cfg.Peers == nil {
		cfg.Peers = singleNode{}
	}
	if cfg.Writers == nil {
		cfg.Writers = turns.NewGate[storage.UserKey](cfg.Log.Space, func() int { return math.MaxInt })
	}
	if cfg.Elsewhere == nil {
		cfg.Elsewhere = func(string) string { return "" }
	}
	b := &Broker{
		cfg: cfg, log: cfg.Logger, sessions: map[storage.SessionID]*client{}, clients: map[*client]struct{}{}, users: clientsByUser{},
		inTransition: map[*client]uint64{}, linkSyncs: map[string]context.CancelFunc{}, hashSeed: maphash.MakeSeed(),
		claimSuffix: claimSuffix(cfg.Node), marks: newWaitingMarks(), taps: map[storage.UserKey]*userTaps{},
	}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	limits := cfg.Limits.withoutEnd()
	b.lim.Store(&limits)
	b.clock = clock.NewCoarse()
	b.startedAt = b.now()
	b.assignedSuffix = strconv.FormatUint(maphash.String(b.hashSeed, cfg.Node)>>16, 36)
	b.policy.Store(new(acl.Policy))
	b.presence = presence.New(cfg.Node, cfg.Boot, cfg.PresenceGrace.Milliseconds())
	b.live = live.NewValues()
	b.releases = gate.NewReleases()
	b.repeats = gate.NewRepeats()
	b.connects = gate.NewAdmission(cfg.Limits.Connecting, cfg.Limits.ConnectQueue)
	b.pool = delivery.New(delivery.Config{
		Store: cfg.Store, Log: cfg.Log, Access: cfg.Rules.Access, Visibility: cfg.Visibility,
		Calls: cfg.Calls, Peers: cfg.Peers, Presence: b.presence,
		Live: b.live, Streams: cfg.Streams, Clock: b.clock, Refusals: cfg.Refusals, Limits: limits.Limits,
		Logger: cfg.Logger, Events: cfg.Events, Workers: cfg.Workers, Alone: cfg.Alone,
		Cores: cfg.Cores,
	})
	return b
}

// Start runs the broker's goroutines. Connections may be served from then on.
func (b *Broker) Start() {
	b.pool.Start(b.ctx)
	if b.cfg.Store.Pos() > 0 {
		b.lastSeen.forget(b.cfg.Store.Now())
	}
	b.running.Go(func() {
		select {
		case <-b.cfg.Ready:
			b.connects.Open()
			<-b.ctx.Done()
		case <-b.ctx.Done():
		}
		b.connects.Stop()
	})
	watch := b.cfg.Store.Watch()
	b.cfg.Store.BeforeEntries(b.pauseAffected)
	b.loadNodes()
	deletions := b.cfg.Store.WatchFor(b.forgetLiveOfDeleted)
	b.running.Go(func() {
		defer deletions.Close()
		b.dispatch(watch)
	})
	b.running.Go(b.updatePresenceRegularly)
	b.running.Go(b.tick)
	b.running.Go(b.commitPositionRegularly)
	b.running.Go(b.commitActiveRegularly)
	b.running.Go(b.commitMarksRegularly)
	b.updateLoads()
	b.running.Go(b.sendSysRegularly)
}

// now returns the time in ms, at most clock.CoarseTick old. Changing the wall clock does not affect it.
func (b *Broker) now() int64 { return b.clock.Now() }

// tick updates the clock, and does the work of each second.
func (b *Broker) tick() {
	t := time.NewTicker(clock.CoarseTick)
	defer t.Stop()
	for n := 0; ; n++ {
		select {
		case <-b.ctx.Done():
			return
		case <-t.C:
		}
		b.clock.Update()
		b.pool.Tick()
		b.connects.SetPace(b.nextPace())
		if waiting, _ := b.connects.Waiting(); waiting > 0 {
			b.pool.RecordCrowd()
		}
		if n%int(time.Second/clock.CoarseTick) == 0 {
			b.pool.Inspect()
			b.inspectTroubles()
			b.expireLive()
			b.endLeft()
			b.sendTallies()
		}
	}
}

// dispatch passes the changes of Apply to sessions and to delivery. Changes of users and access go first, so that a
// client that lost access gets no new entries.
func (b *Broker) dispatch(watch *storage.Watcher) {
	defer watch.Close()
	for {
		select {
		case <-b.ctx.Done():
			return
		case <-watch.Wake():
		}
		pos := b.cfg.Store.Pos() // before Take: changes up to pos are then in this result or in an earlier one
		ch := watch.Take()
		b.forgetDeleted(ch.Users)
		b.recheckPaused() // before their sessions, so that clients get the right reason
		for k, u := range ch.Users {
			if u.Renamed || u.Rekeyed {
				b.presence.Renamed(presence.User(k))
			}
			if u.Hiding {
				b.hidingChanged(k)
			}
		}
		for _, t := range ch.Taken {
			b.fence(t)
		}
		if ch.Reset {
			b.goIfRunning(b.recheckHiding)
			b.cfg.Events.ForgetAll() // some may be deleted
			b.loadNodes()
		}
		for _, n := range ch.Nodes {
			b.presence.NodeChanged(presence.NodeState{Node: n.Node, Boot: n.Boot, Up: n.Up})
			if n.Node == b.cfg.Node && n.Boot == b.cfg.Boot && !n.Up { // another node declared this one lost, but it runs
				b.cfg.Log.Propose(&command.NodeUp{Node: n.Node, Boot: n.Boot}, command.Ignore)
			}
		}
		for r := range ch.Relations {
			b.pool.RelationChanged(r.NS, r.One, r.Two)
		}
		for r := range ch.Blocks {
			b.pool.BlockChanged(r.NS, r.One, r.Two)
		}
		b.pool.Changed(&ch, pos)
	}
}

// Serve starts to serve a connection. Listeners call it.
func (b *Broker) Serve(conn *transport.Conn) transport.Handler {
	_ = conn.SetReadDeadline(clock.Now().Add(b.limits().ConnectTimeout))
	a := &arrival{b: b, conn: conn, pr: transport.NewPacketReader(conn)}
	if conn.AwaitFirst(a.onFirstBytes) {
		return a.serve
	}
	return a.serve(conn)
}

// serveFirst serves a client whose CONNECT was accepted.
func (b *Broker) serveFirst(c *client, pr *transport.PacketReader) transport.Handler {
	if !c.admitted {
		c.Disconnect(frame.ReasonShuttingDown)
		b.finish(c)
		return nil
	}
	pr.OnPuback(func(id uint16) {
		c.LastRead.Store(b.now())
		b.stats.pubacks.Add(1)
		c.traceSummary(frame.Summary{Type: "PUBACK", ID: id, Bytes: 4})
		c.Acked(id)
	})
	pr.OnPart(func(n int) {
		c.receivedPart(n)
		c.checkPacketMemory(pr.Buffered())
	})
	pr.OnPacket(c.handleParked)
	c.next = func(*transport.Conn) transport.Handler { return b.serve(c, pr) }
	return b.serve(c, pr)
}

// serve reads from a client until it is idle or its connection ends. For an idle client it returns the handler that
// continues.
func (b *Broker) serve(c *client, pr *transport.PacketReader) transport.Handler {
	isIdle := false
	defer func() {
		if !isIdle { // also after a panic, so that the client is always removed
			defer b.removeClient(c)
			b.finish(c)
		}
	}()
	if isIdle = c.read(pr); isIdle {
		return c.next
	}
	return nil
}

// addClient adds a client to those that the node serves. It returns false when the broker is stopping.
func (b *Broker) addClient(c *client) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.clients[c] = struct{}{}
	b.namespaces.Add(c.Session.NS, 1)
	b.setTapLocked(c)
	b.mostClients = max(b.mostClients, len(b.clients))
	if !c.Identity().Guest {
		b.users.add(c)
	}
	return !b.stopping
}

// removeClient removes a client whose connection has ended.
func (b *Broker) removeClient(c *client) {
	c.traceSummary(frame.Summary{})
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.clients, c)
	b.namespaces.Add(c.Session.NS, -1)
	b.users.remove(c)
}

// ConnectionsOf returns the number of live connections in a namespace.
func (b *Broker) ConnectionsOf(ns string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.namespaces.Of(ns)
}

// Connections returns the number of live connections.
func (b *Broker) Connections() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.clients)
}

// Stop ends all connections. It reads nothing more and answers the packets it has read for as long as ctx lasts. Then
// v5 clients get a DISCONNECT, and the log gets the position of each session. Stop returns when no goroutine of the
// broker runs. Close the listeners first.
func (b *Broker) Stop(ctx context.Context) {
	b.mu.Lock()
	b.stopping = true
	b.releases.Stop()
	all := make([]*client, 0, len(b.clients))
	for c := range b.clients {
		all = append(all, c)
	}
	b.mu.Unlock()
	for _, c := range all {
		c.shutDown(b.shutdownOf(ctx, c))
	}
	ended, cancel := context.WithCancel(ctx)
	cancel() // propose marks and activity without waiting for the results
	b.commitMarks(ended, 0)
	late := 0
	for _, c := range all {
		select {
		case <-c.released.done():
		case <-ctx.Done(): // time is up: only count the clients that are not finished
			select {
			case <-c.released.done():
			default:
				late++
			}
		}
	}
	b.commitActive(ended, true)
	b.mu.Lock()
	b.stopped = true
	b.mu.Unlock()
	b.cancel()
	b.pool.Wait()
	b.running.Wait()
	if late > 0 {
		b.log.Warn("connections were closed with unanswered publishes; their clients send them again",
			"connections", late)
	}
}

// goIfRunning runs f on a goroutine of the broker. It returns false when the broker has stopped.
func (b *Broker) goIfRunning(f func()) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.stopped {
		b.running.Go(f)
	}
	return !b.stopped
}
