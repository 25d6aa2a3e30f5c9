package delivery

import (
	"cmp"
	"context"
	"hash/maphash"
	"log/slog"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/access"
	presencerules "github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/histogram"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Calls builds payloads. Package calls implements it.
type Calls interface {
	Meta(r *storage.Room) []byte // payload of a room's topic meta
	// Head returns the payload of topic head. last is the newest message, edit its newest edit; nil = none.
	Head(h storage.Head, last, edit *storage.Entry) []byte
	RoomChange(k storage.RoomKey) (*calls.RoomChange, error) // payloads of me/rooms
	Aliases(ns string) access.Aliases
	DisplayOf(ns, user string) (calls.Display, error)
	ThreadMarkPayload(of storage.ThreadMarkChange) ([]byte, error) // payload of me/threads; nil = none
}

// Peers learns of which rooms this node has readers, so that other nodes send their live values. Keys are those of
// live.PeerKey.
type Peers interface {
	Watch(key string)
	Unwatch(key string)
}

// Config has the parts and settings of a Pool. Only Refusals may be nil.
type Config struct {
	Store      *storage.Store
	Log        command.Log
	Access     access.Access
	Visibility presencerules.Visibility
	Calls      Calls
	Peers      Peers
	Presence   *presence.Table
	Live       *live.Values
	Streams    publish.Streams // nil = none
	Clock      *clock.Coarse
	Refusals   *limit.Refusals // counts refusals by limit
	Limits     limit.Limits    // initial limits; see SetLimits
	Logger     *slog.Logger
	Events     *logs.Events // nil = not recorded

	Workers int     // 0 = one for two processors
	Cores   float64 // CPU limit of the node; 0 = none
	Alone   bool    // one system call for each send, even where the kernel can batch them
}

// Stats has counters since the start of the Pool.
type Stats struct {
	Delivered atomic.Uint64 // PUBLISH packets queued to sockets
	Batched   atomic.Uint64 // sends that shared a system call
	Refused   atomic.Uint64 // publishes answered with a refusal
	Unknown   atomic.Uint64 // connections ended because an outcome stayed unknown
	Stalled   atomic.Uint64 // connections closed because their socket took nothing

	Packets, Bytes atomic.Uint64 // of all types, queued to sockets
	PayloadBytes   atomic.Uint64

	PublishTimes  histogram.Histogram // from reading a publish to its answer
	DeliveryTimes histogram.Histogram // from new entries of a room to the end of their sweep
}

// Pool delivers to all subscribers of a node. It divides them among its workers. Its methods are safe for concurrent
// use and do not block, unless they say so.
type Pool struct {
	unseen unseenRefusals

	Stats Stats

	cfg     Config
	log     *slog.Logger
	limits  atomic.Pointer[limit.Limits]
	workers []*worker
	seed    maphash.Seed
	began   time.Time
	reads   readQueue
	ctx     context.Context
	running sync.WaitGroup

	quietRooms int // maxQuietRooms, or fewer in a test

	dispatchedPos    atomic.Uint64 // the workers know every entry up to this position
	queuedBytes      atomic.Int64  // bytes that wait for sockets, approximately
	presenceWatchers atomic.Int64  // subscribers that follow the presence of users
	isBehind         atomic.Bool   // See SetBehind.
	overloadedUntil  atomic.Int64  // See CheckOverload.
	crowdUntil       atomic.Int64  // time of Elapsed; see RecordCrowd
	sysFilters       atomic.Int64  // filters on $SYS
}

// New makes a Pool. Start runs it.
func New(cfg Config) *Pool {
	if cfg.Workers == 0 {
		cfg.Workers = max(runtime.GOMAXPROCS(0)/2, 1)
	}
	cfg.Cores = min(cmp.Or(cfg.Cores, 1), 1) // A worker cannot use more.
	p := &Pool{cfg: cfg, log: cfg.Logger, seed: maphash.MakeSeed(), began: clock.Now(), quietRooms: maxQuietRooms}
	p.reads.wake = make(chan struct{}, catchUpReaders)
	p.SetLimits(cfg.Limits)
	for range cfg.Workers {
		p.workers = append(p.workers, newWorker(p))
	}
	return p
}

// Start runs the workers and the catch-up goroutines until ctx ends. Entries that the store already has are not new.
func (p *Pool) Start(ctx context.Context) {
	p.ctx = ctx
	p.dispatchedPos.Store(p.cfg.Store.Pos())
	p.openBatches()
	for _, w := range p.workers {
		p.running.Go(w.run)
	}
	for range catchUpReaders {
		p.running.Go(p.catchUp)
	}
}

// Wait waits until the goroutines of the Pool have ended.
func (p *Pool) Wait() { p.running.Wait() }

// SetLimits changes the limits.
func (p *Pool) SetLimits(l limit.Limits) {
	if l.Window <= 0 {
		l.Window = packetIDs
	}
	if l.ConnectionBytes <= 0 {
		l.ConnectionBytes = math.MaxInt
	}
	p.limits.Store(&l)
}

// Changed passes the changes of a committed batch to the workers. The store has no other changes up to pos.
func (p *Pool) Changed(ch *storage.Changes, pos uint64) {
	for u, x := range ch.Users {
		if x.Renamed {
			p.peerRenamed(u) // first, since it holds the revision before the batch
		}
	}
	for _, w := range p.workers {
		w.changed(ch)
	}
	p.dispatchedPos.Store(pos)
}

// Dispatched returns the newest position that the workers know. A function that a worker runs later comes after all
// entries up to it.
func (p *Pool) Dispatched() uint64 { return p.dispatchedPos.Load() }

// QueuedBytes returns about how many bytes wait for sockets.
func (p *Pool) QueuedBytes() int64 { return p.queuedBytes.Load() }

// Tick sends values whose interval has passed. Call it with each update of the clock.
func (p *Pool) Tick() {
	for _, w := range p.workers {
		if w.pacing.Load() {
			w.post(w.flushPaced)
		}
	}
}

// workerOf chooses the worker of a session by its hash.
func (p *Pool) workerOf(id storage.SessionID) *worker {
	if len(p.workers) == 1 {
		return p.workers[0]
	}
	return p.workers[maphash.Comparable(p.seed, id)%uint64(len(p.workers))]
}

// count counts a refusal by its limit.
func (p *Pool) count(bad *problem.Problem) {
	if bad != nil {
		p.cfg.Refusals.Add(bad.Limit)
	}
}
