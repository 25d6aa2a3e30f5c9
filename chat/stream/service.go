// Package stream has messages that grow. The log stores their start and their end. The pieces between are only in memory.
//
//	writer -> Publish or Copy -> every 50 ms: rights and forbidden words -> all nodes -> readers
//
// No node owns a stream. Each has the text so far, so a writer can continue on any node, and any leader can end a silent stream.
package stream

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
)

const (
	joinInterval = 50 * time.Millisecond
	maxSilence   = 60 * time.Second

	maxBytes     = 48 << 20 // of a namespace: for the texts of this node's writers, and again for those of readers
	maxUserBytes = 8 << 20  // of one writer
	streamBytes  = 1024     // what a stream counts beside its text
)

// Config has the parts that a Service needs. Only Before may be nil.
type Config struct {
	Calls     *calls.Calls
	Store     *storage.Store
	Before    *beforesend.Client
	Logger    *slog.Logger
	IsLeader  func() bool
	IsCrowded func(storage.RoomKey) bool     // reports whether more than 100 users are present
	Barrier   func(context.Context) error    // waits until this node has all acknowledged writes
	Deliver   func(*publish.Piece)           // to the readers on this node
	SendPeers func(slot string, data []byte) // to Receive on the other nodes
}

// Service has the open streams. It is safe for concurrent use.
type Service struct {
	cfg Config

	mu           sync.Mutex
	rooms        map[storage.RoomKey]map[uint64]*stream
	userBytes    map[string]int // by login
	writtenBytes turns.Shares
	shownBytes   turns.Shares
	frames       uint64 // sent to other nodes

	toCheck, toDeliver queue
}

// stream is an open message on this node. Service.mu guards its fields.
type stream struct {
	room  storage.RoomKey
	seq   uint64
	ended chan struct{} // closed when the node forgets the stream

	shown     []byte // for readers; it only grows
	shownCRC  uint32 // of shown
	delivered int    // bytes of shown
	activeAt  time.Time
	askedAt   time.Time // when this node last asked the others for missing text

	source  *source // nil = the writer has sent nothing to this node
	counted int     // bytes of the writer's share; a new source frees none, since shown keeps its text
}

// source is what a writer has sent. A writer who starts again at offset 0 gets a new one.
type source struct {
	writer  auth.Identity
	text    []byte
	checked int   // bytes of text
	masked  place // their end after the filter
	held    int   // bytes that the filter has held back
	refusal error // why the stream must end
}

// queue has the streams that wait for one step.
type queue struct {
	streams map[*stream]bool
	wake    chan struct{}
}

func (q *queue) addLocked(st *stream) {
	q.streams[st] = true
	wakeup.Send(q.wake)
}

// New returns a service, which needs Run.
func New(cfg Config) *Service {
	newQueue := func() queue { return queue{map[*stream]bool{}, make(chan struct{}, 1)} }
	return &Service{
		cfg: cfg, rooms: map[storage.RoomKey]map[uint64]*stream{}, userBytes: map[string]int{}, toCheck: newQueue(), toDeliver: newQueue(),
	}
}

// Run moves pieces and ends silent streams until ctx ends.
func (s *Service) Run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { s.serve(ctx, &s.toCheck, joinInterval, s.checkAll) })
	running.Go(func() { s.serve(ctx, &s.toDeliver, 0, s.deliverAll) })
	running.Go(func() { clock.Every(ctx, adoptInterval, s.adoptOpen) })
	clock.Every(ctx, time.Second, s.sweep)
	running.Wait()
}

// serve runs a step for the streams of a queue, at most once in each interval.
func (s *Service) serve(ctx context.Context, q *queue, interval time.Duration, step func(map[*stream]bool)) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-q.wake:
		}
		next := time.After(interval)
		s.mu.Lock()
		streams := q.streams
		q.streams = map[*stream]bool{}
		s.mu.Unlock()
		step(streams)
		select {
		case <-ctx.Done():
		case <-next:
		}
	}
}

func (s *Service) streamLocked(room storage.RoomKey, seq uint64) *stream {
	if s.rooms[room] == nil {
		s.rooms[room] = map[uint64]*stream{}
	}
	if s.rooms[room][seq] == nil {
		s.rooms[room][seq] = &stream{room: room, seq: seq, ended: make(chan struct{}), activeAt: clock.Now()}
	}
	return s.rooms[room][seq]
}

// openMessage returns the message of a stream, or nil if it has ended or cannot be read.
func (s *Service) openMessage(room storage.RoomKey, seq uint64) *storage.Entry {
	if isOpen, _ := s.cfg.Store.IsStreamOpen(room, seq); !isOpen { // a broken store is logged elsewhere
		return nil
	}
	return s.cfg.Store.View(room).Message(seq)
}
