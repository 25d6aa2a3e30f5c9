package cdn

import (
	"context"
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// rebuildAfter limits how often the node builds a response, however many caches ask for it.
const rebuildAfter = 300 * time.Millisecond

// ErrNotPublic is the only refusal that a cache may store. It is the same for a missing and a private room.
var ErrNotPublic = problem.New(problem.NotFound,
	"Guests cannot read this room: it does not exist, it is not public, or auth.guest is off.")

// Response is a built response. It must not be changed.
type Response struct {
	*Recent
	Gzip []byte // its JSON

	builtAt time.Time
}

// cachedResponse has the newest response of one URL.
type cachedResponse struct {
	turn   chan struct{} // holds a value during a build
	newest atomic.Pointer[Response]
}

func (c *cachedResponse) fresh() *Response {
	if r := c.newest.Load(); r != nil && clock.Since(r.builtAt) < rebuildAfter {
		return r
	}
	return nil
}

func (c *cachedResponse) freeIfOld() {
	if r := c.newest.Load(); r != nil && clock.Since(r.builtAt) >= rebuildAfter {
		c.newest.CompareAndSwap(r, nil)
	}
}

// Read returns the updates of a room, or its first page. The result depends only on the state of the room.
func (s *Service) Read(ctx context.Context, name string, isFirst bool) (*Response, error) {
	s.reads.Add(1)
	if s.cfg.IsBehind() {
		return nil, problem.New(problem.NoQuorum, "This node is behind the cluster; try another node.").After(time.Second)
	}
	if _, err := s.publicRoom(ctx, name); err != nil {
		return nil, err
	}
	s.mu.Lock()
	r := s.useLocked(name)
	r.reads++
	s.mu.Unlock()
	cached := &r.updates
	if isFirst {
		cached = &r.first
	}
	if response := cached.fresh(); response != nil {
		return response, nil
	}
	for _, turn := range []chan struct{}{cached.turn, s.builders} {
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-ctx.Done():
			return nil, calls.Refused(calls.ErrOverloaded)
		}
		if response := cached.fresh(); response != nil {
			return response, nil
		}
	}
	response, err := s.build(ctx, r, isFirst)
	if err == nil {
		response.builtAt = clock.Now()
		cached.newest.Store(response)
	}
	return response, err
}

// publicRoom returns a room as a guest without a token sees it. The guest hook gets no address, because all viewers
// share the result.
func (s *Service) publicRoom(ctx context.Context, name string) (*storage.Room, error) {
	guest, err := s.cfg.Calls.Identify(auth.WithAddr(ctx, netip.Addr{}), "")
	var state *storage.Room
	if err == nil {
		state, _, err = s.cfg.Calls.Readable(guest, name)
	}
	if err == nil {
		return state, nil
	}
	switch rpc.ProblemFrom(err).Code {
	case problem.Unauthenticated, problem.NotFound, problem.NotMember:
		return nil, ErrNotPublic
	default:
		return nil, err
	}
}
