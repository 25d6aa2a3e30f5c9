package cluster

import (
	"sync"

	"github.com/hashicorp/raft"
)

// voteGuard is the transport of a node that lost the end of its log, until the leader has sent the entries again.
// Without it, such a node could vote for a node that lacks these entries, or lead itself, and acknowledged entries
// would be lost. The guard refuses votes that the complete log would have refused, and does not ask for votes.
type voteGuard struct {
	*raftTransport
	lost position
	have func() (position, error)
	rpcs chan raft.RPC
	done chan struct{}
	once sync.Once
	runs sync.WaitGroup
}

func guardVotes(t *raftTransport, lost position, have func() (position, error)) *voteGuard {
	g := &voteGuard{raftTransport: t, lost: lost, have: have, rpcs: make(chan raft.RPC), done: make(chan struct{})}
	g.runs.Go(g.relay)
	return g
}

// lacks reports whether the log has not reached its old end yet.
func (g *voteGuard) lacks() bool {
	have, err := g.have()
	return err != nil || have.before(g.lost)
}

func (g *voteGuard) relay() {
	for {
		select {
		case rpc := <-g.raftTransport.Consumer():
			if g.refuses(rpc) {
				rpc.Respond(nil, ErrEndMissing)
				continue
			}
			select {
			case g.rpcs <- rpc:
			case <-g.done:
				return
			}
		case <-g.done:
			return
		}
	}
}

// refuses reports whether a candidate asks for a vote that the complete log would have refused.
func (g *voteGuard) refuses(rpc raft.RPC) bool {
	var candidate position
	switch c := rpc.Command.(type) {
	case *raft.RequestVoteRequest:
		candidate = position{c.LastLogTerm, c.LastLogIndex}
	case *raft.RequestPreVoteRequest:
		candidate = position{c.LastLogTerm, c.LastLogIndex}
	default:
		return false
	}
	return candidate.before(g.lost) && g.lacks()
}

// Consumer implements raft.Transport.
func (g *voteGuard) Consumer() <-chan raft.RPC { return g.rpcs }

// RequestVote implements raft.Transport.
func (g *voteGuard) RequestVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if g.lacks() {
		return ErrEndMissing
	}
	return g.raftTransport.RequestVote(id, at, args, resp)
}

// RequestPreVote implements raft.WithPreVote.
func (g *voteGuard) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse,
) error {
	if g.lacks() {
		return ErrEndMissing
	}
	return g.raftTransport.RequestPreVote(id, at, args, resp)
}

// Close implements raft.WithClose.
func (g *voteGuard) Close() error {
	g.once.Do(func() { close(g.done) })
	g.runs.Wait()
	return g.raftTransport.Close()
}

var (
	_ raft.Transport   = (*voteGuard)(nil)
	_ raft.WithPreVote = (*voteGuard)(nil)
	_ raft.WithClose   = (*voteGuard)(nil)
)
