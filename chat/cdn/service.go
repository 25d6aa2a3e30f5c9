// Package cdn serves the viewers of a public room who read through a CDN and hold no connection. It builds the
// cacheable responses, estimates the number of viewers from a sample of them, and counts that sample's cheers.
// DESIGN.md explains the protocol.
package cdn

import (
	"context"
	"log/slog"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

const (
	maxRooms     = 1024 // with viewers on one node; the room with the smallest audience is evicted
	roomIdleTime = time.Minute
	maxErasures  = 4096 // rooms whose last erasure is remembered
)

// Config has the parts of a Service. All are required.
type Config struct {
	Calls  *calls.Calls
	Store  *storage.Store
	Logger *slog.Logger

	// IsBehind reports whether this node may be missing committed entries.
	IsBehind func() bool
	// Connected returns the number of users and guests who read a room over MQTT, on all nodes.
	Connected func(storage.RoomKey) uint64
	// Cheer adds to the cheers of a room.
	Cheer func(room storage.RoomKey, name string, count uint64) *problem.Problem
	// WatchCheers subscribes to the cheers that other nodes count in a room, until stop is called.
	WatchCheers func(storage.RoomKey) (stop func())
	// SendPeers passes a viewer's report to Receive on the other nodes.
	SendPeers func(slot string, data []byte)
}

// Service is safe for concurrent use.
type Service struct {
	cfg       Config
	namespace string        // the default namespace, since no other has guests
	builders  chan struct{} // holds a value for each response that is being built
	reads     atomic.Uint64
	warnings  rate.Sometimes

	mu    sync.Mutex
	rooms map[string]*room

	// Apply sets these, so no slow work may hold their mutex.
	erasuresMu sync.Mutex
	erasures   map[string]uint64 // by room: position of the last change of stored messages that has no entry
	allErased  uint64            // the same for all other rooms
	watcher    *storage.Watcher
}

// room is the state of a room with viewers. Service.mu guards it, apart from its responses.
type room struct {
	key            storage.RoomKey
	usedAt         time.Time
	stopCheers     func()
	updates, first cachedResponse

	audience audience
	cheers   cheers
	staff    []uint16
	staffAt  time.Time
	reads    uint64 // since the last check for a missing cache
}

// New returns a Service. The caller must call Close.
func New(cfg Config) *Service {
	s := &Service{
		cfg: cfg, namespace: cfg.Calls.Config().DefaultNamespace, builders: make(chan struct{}, runtime.GOMAXPROCS(0)),
		warnings: rate.Sometimes{Interval: 10 * time.Minute}, rooms: map[string]*room{}, erasures: map[string]uint64{},
	}
	s.watcher = cfg.Store.WatchFor(s.recordErasures)
	s.erasuresMu.Lock()
	defer s.erasuresMu.Unlock()
	s.allErased = cfg.Store.Revision().Index // Earlier erasures are unknown.
	return s
}

// Close stops watching the store.
func (s *Service) Close() { s.watcher.Close() }

// Reads returns how many requests for the cacheable responses have reached this node.
func (s *Service) Reads() uint64 { return s.reads.Load() }

// recordErasures runs in Apply, and wakes no watcher.
func (s *Service) recordErasures(changes *storage.Changes) (wakes bool) {
	s.erasuresMu.Lock()
	defer s.erasuresMu.Unlock()
	for k, change := range changes.Rooms {
		if change.Rewritten && k.NS == s.namespace && k.IsRoom() {
			s.erasures[k.Room] = s.cfg.Store.Revision().Index
		}
	}
	if changes.Reset || len(s.erasures) > maxErasures {
		s.erasures, s.allErased = map[string]uint64{}, s.cfg.Store.Revision().Index
	}
	return false
}

func (s *Service) lastErasure(name string) uint64 {
	s.erasuresMu.Lock()
	defer s.erasuresMu.Unlock()
	return max(s.erasures[name], s.allErased)
}

// useLocked returns the state of a room, and keeps it for roomIdleTime.
func (s *Service) useLocked(name string) *room {
	r := s.rooms[name]
	if r == nil {
		if len(s.rooms) >= maxRooms {
			s.evictLocked()
		}
		k := storage.RoomKey{NS: s.namespace, Room: name}
		r = &room{key: k, stopCheers: s.cfg.WatchCheers(k), audience: newAudience()}
		r.updates.turn, r.first.turn = make(chan struct{}, 1), make(chan struct{}, 1)
		s.rooms[name] = r
	}
	r.usedAt = clock.Now()
	return r
}

func (s *Service) evictLocked() {
	var victim *room
	for _, r := range s.rooms {
		if victim == nil || len(r.audience.reports) < len(victim.audience.reports) {
			victim = r
		}
	}
	s.forgetLocked(victim)
}

func (s *Service) forgetLocked(r *room) {
	r.stopCheers()
	delete(s.rooms, r.key.Room)
}

// Run updates the counts and frees unused rooms once a second, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	seconds := 0
	clock.Every(ctx, time.Second, func(context.Context) {
		seconds++
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, r := range s.rooms {
			r.audience.update(clock.Now())
			clear(r.cheers.byOrigin)
			r.updates.freeIfOld()
			r.first.freeIfOld()
			if seconds%cacheCheckSeconds == 0 {
				s.checkCacheLocked(r)
			}
			if clock.Since(r.usedAt) > roomIdleTime {
				s.forgetLocked(r)
			}
		}
	})
}

const (
	cacheCheckSeconds = 10
	fewReads          = 20 // a second; they need no cache
)

// checkCacheLocked warns if about every poll of a room's viewers reaches this node.
func (s *Service) checkCacheLocked(r *room) {
	perSecond, viewers := r.reads/cacheCheckSeconds, r.audience.count
	r.reads = 0
	if perSecond < fewReads || viewers == 0 || perSecond < viewers/6 {
		return
	}
	s.warnings.Do(func() {
		s.cfg.Logger.Warn("the polls of viewers reach the node, so the CDN or proxy does not cache them; "+
			"make it cache GET /api/v1/rooms/*/recent* as Cache-Control says",
			"room", r.key.Room, "viewers", viewers, "reads_per_second", perSecond)
	})
}
