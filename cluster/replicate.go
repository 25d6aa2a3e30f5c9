package cluster

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

// Limits and delays of appends to a follower.
const (
	// appendBytes bounds the entries of one append. A single entry may be larger. Raft only counts entries: 64 of them may
	// have 1 GiB, which takes longer than raftIOTime on a slow link.
	appendBytes = 4 << 20

	appendRetry    = 10 * time.Millisecond
	appendRetryMax = time.Second
)

// limitAppend removes the entries beyond appendBytes from an append. Raft takes the number of sent entries from the
// same request, so the next append has the rest.
func limitAppend(args *raft.AppendEntriesRequest) {
	size := 0
	for i, e := range args.Entries {
		if size += len(e.Data); size > appendBytes && i > 0 {
			clear(args.Entries[i:]) // the request may wait for its follower for a long time
			args.Entries = args.Entries[:i]
			return
		}
	}
}

// isHeartbeat recognizes calls whose only purpose is to show that the leader is alive. It uses the same test as raft's
// own transport.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return len(args.Entries) == 0 && args.PrevLogEntry == 0 && args.PrevLogTerm == 0 && args.LeaderCommitIndex == 0
}

// appendUntilAnswered repeats a failed append until the follower answers it, until a follower that was offline is back, or
// until raft no longer needs the answer.
//
// Raft itself waits longer after each failed append, up to 10 s, and has no setting for it. A follower that was offline
// for 10 s would get its next entry up to 10 s after its return. If another node fails in that time, the cluster stops.
//
// Raft sends heartbeats from a separate goroutine and repeats them within half a heartbeat timeout. So while they fail,
// appendUntilAnswered makes no attempt. The first heartbeat that is answered ends the wait with an error. After one
// error raft tries again at once, with the entries and the commit index of that moment.
//
// The request itself must stay as raft made it, because a follower of 0.4.0 lacks limitCommit.
func (t *raftTransport) appendUntilAnswered(id raft.ServerID, at raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	retry := backoff.New(appendRetry, appendRetryMax)
	for {
		answered := t.heartbeats.answered(id)
		err := t.NetworkTransport.AppendEntries(id, target(id, at), args, resp)
		if err == nil {
			return nil
		}
		*resp = raft.AppendEntriesResponse{}
		for waits := true; waits; waits = t.heartbeats.failing(id) {
			timer := time.NewTimer(retry.Next())
			select {
			case <-timer.C:
			case <-answered:
				timer.Stop()
				return err
			case <-t.done:
			}
			timer.Stop()
			if !t.replicates(args.Term, id, at) {
				return err
			}
		}
		select {
		case <-answered: // the follower came back as the pause ended; it must not get the old commit index
			return err
		default:
		}
	}
}

// replicates reports whether this node still leads in the term and has the follower at that address.
func (t *raftTransport) replicates(term uint64, id raft.ServerID, at raft.ServerAddress) bool {
	select {
	case <-t.done:
		return false
	default:
	}
	leads := t.leads.Load()
	return leads != nil && !t.suspended.Load() && (*leads)(term, id, at)
}

// replicatesTo implements replicates.
func (n *Node) replicatesTo(term uint64, id raft.ServerID, at raft.ServerAddress) bool {
	m, found := n.member(string(id))
	return found && m.Address == string(at) && n.raft.State() == raft.Leader && n.raft.CurrentTerm() == term
}

// heartbeatMemory is how long the round trip of a node that answers no more heartbeats still counts.
const heartbeatMemory = 5 * time.Second

// heartbeats records which nodes answer the heartbeats of this leader, and how soon. A heartbeat waits for no disk, so
// it measures the network alone.
type heartbeats struct {
	longest atomic.Int64 // see farthest

	mu    sync.Mutex
	nodes map[raft.ServerID]*heartbeatState
}

type heartbeatState struct {
	failing bool
	next    chan struct{} // closed when a heartbeat is answered after one that was not
	trips   roundTrips
	sampled time.Time // when trips got its newest sample
}

func (h *heartbeats) stateOf(id raft.ServerID) *heartbeatState {
	s := h.nodes[id]
	if s == nil {
		if h.nodes == nil {
			h.nodes = map[raft.ServerID]*heartbeatState{}
		}
		s = &heartbeatState{next: make(chan struct{})}
		h.nodes[id] = s
	}
	return s
}

// record records the outcome of a heartbeat.
func (h *heartbeats) record(id raft.ServerID, began time.Time, err error) {
	if errors.Is(err, raft.ErrTransportShutdown) {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.stateOf(id)
	if s.failing && err == nil {
		close(s.next)
		s.next = make(chan struct{})
	}
	s.failing = err != nil
	if s.failing {
		return
	}
	s.sampled = clock.Now()
	s.trips.add(s.sampled.Sub(began))
	var longest time.Duration
	for _, other := range h.nodes {
		if s.sampled.Sub(other.sampled) < heartbeatMemory {
			longest = max(longest, other.trips.shortest())
		}
	}
	h.longest.Store(int64(longest))
}

// farthest returns the round trip to the most distant follower.
func (h *heartbeats) farthest() time.Duration { return time.Duration(h.longest.Load()) }

// roundTripsTo returns the estimate that the heartbeats to a node keep up to date.
func (h *heartbeats) roundTripsTo(id raft.ServerID) *roundTrips {
	h.mu.Lock()
	defer h.mu.Unlock()
	return &h.stateOf(id).trips
}

// failing reports whether the last heartbeat to a node was not answered.
func (h *heartbeats) failing(id raft.ServerID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stateOf(id).failing
}

// answered returns a channel that is closed when a node answers heartbeats again.
func (h *heartbeats) answered(id raft.ServerID) <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.stateOf(id).next
}
