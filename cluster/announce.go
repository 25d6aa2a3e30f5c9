package cluster

import (
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/wakeup"
)

// A follower delivers a message when it knows that the entry is committed. Raft sends the commit index only with the next
// append, or after Config.CommitTimeout. So the transport announces each commit at once, by an empty append whose answer
// it discards. Under load the next append often follows within paceLongest. Then only followers with commands in the
// entry get an announcement, since their clients wait for answers.
//
// A follower of 0.4.0 commits all of its entries up to LeaderCommitIndex, but compares only the entry PrevLogEntry.
// Both must therefore name the same entry. With a lower PrevLogEntry it would commit entries of a replaced leader.
//
// A distant follower gets its announcements in the pipeline, behind the appends. They wait neither for the answer to an
// append nor for that to the last announcement. If the follower has refused the append, it refuses them too.

// announcer decides which commits one follower learns of. It lasts as long as one pipeline, and so for one term.
type announcer struct {
	wake chan struct{} // 1-buffered

	mu        sync.Mutex
	request   raft.AppendEntriesRequest // sender and term of the follower's appends
	confirmed position                  // newest entry that the follower has, or gets before an announcement
	committed position                  // newest entry that this node knows as committed
	known     uint64                    // highest commit index that was sent to the follower
}

// lastOf returns the newest entry that a follower has after it has accepted an append.
func lastOf(args *raft.AppendEntriesRequest) position {
	if n := len(args.Entries); n > 0 {
		return position{args.Entries[n-1].Term, args.Entries[n-1].Index}
	}
	return position{args.PrevLogTerm, args.PrevLogEntry}
}

// sending records an append of raft, which carries a commit index too.
func (a *announcer) sending(args *raft.AppendEntriesRequest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.known = max(a.known, min(args.LeaderCommitIndex, lastOf(args).index))
}

// confirm records an append that the follower has accepted, or that is on its way to a distant follower.
func (a *announcer) confirm(args *raft.AppendEntriesRequest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.request.RPCHeader, a.request.Term = args.RPCHeader, args.Term
	if last := lastOf(args); last.index >= a.confirmed.index {
		a.confirmed = last
	}
	a.wakeLocked()
}

func (a *announcer) commit(p position) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.committed = p
	a.wakeLocked()
}

func (a *announcer) wakeLocked() {
	if min(a.confirmed.index, a.committed.index) > a.known {
		wakeup.Send(a.wake)
	}
}

// next returns the append for the newest entry that is both confirmed and committed, nil if the follower knows of it.
func (a *announcer) next() *raft.AppendEntriesRequest {
	a.mu.Lock()
	defer a.mu.Unlock()
	p := a.committed
	if a.confirmed.index < p.index {
		p = a.confirmed
	}
	// A commit of another term says nothing about the confirmed entries: a newer leader may have replaced them.
	if a.committed.term != a.request.Term || p.index <= a.known {
		return nil
	}
	a.known = p.index
	args := a.request
	args.PrevLogEntry, args.PrevLogTerm, args.LeaderCommitIndex = p.index, p.term, p.index
	return &args
}

// announce sends commits to a follower until its pipeline is closed. Commits during a call share the next one. Errors
// are ignored, since raft's next append repeats the commit index.
func (t *raftTransport) announce(id raft.ServerID, at raft.ServerAddress, p *pipeline) {
	a := p.announcer
	t.announcers.Store(a, string(id))
	go func() {
		defer t.announcers.Delete(a)
		for {
			select {
			case <-a.wake:
			case <-p.end:
				return
			}
			switch args := a.next(); {
			case args == nil || t.suspended.Load():
			case p.trips.isDistant():
				_, _ = p.send(args, &p.discarded)
			default:
				_ = t.urgent.AppendEntries(id, target(id, at), args, new(raft.AppendEntriesResponse))
			}
		}
	}()
}

// commit passes a committed entry to the announcers of the followers for which isUrgent is true. It does not block.
func (t *raftTransport) commit(p position, isUrgent func(node string) bool) {
	for a, node := range t.announcers.Range {
		if isUrgent(node.(string)) {
			a.(*announcer).commit(p)
		}
	}
}

func (n *Node) announceBy(t *raftTransport) func(position, []logentry.Entry) {
	return func(p position, entries []logentry.Entry) {
		t.commit(p, func(node string) bool { return n.prop.isUrgent(node, entries) })
	}
}

// isUrgent reports whether a follower must learn at once that entries are committed.
func (p *proposer) isUrgent(node string, entries []logentry.Entry) bool {
	p.mu.Lock()
	isAppendDue := p.pace.isWaiting()
	p.mu.Unlock()
	return !isAppendDue || slices.ContainsFunc(entries, func(e logentry.Entry) bool {
		return slices.ContainsFunc(e.Groups, func(g logentry.Group) bool { return g.Node == node })
	})
}
