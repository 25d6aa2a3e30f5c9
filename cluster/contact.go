package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/clock"
)

// contact records which members answer this leader's heartbeats.
type contact struct {
	mu    sync.Mutex
	since map[string]time.Duration // members that do not answer, with the time of the last answer by Config.Monotonic
}

// lost records that a node did not answer; resumed records that it answers again.
func (c *contact) lost(id string, now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.since == nil {
		c.since = map[string]time.Duration{}
	}
	if _, known := c.since[id]; !known {
		c.since[id] = now
	}
}

func (c *contact) resumed(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.since, id)
}

// answers reports whether a node answered the last heartbeat.
func (c *contact) answers(id string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, silent := c.since[id]
	return !silent
}

// clear removes all records when a leadership begins.
func (c *contact) clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.since = nil
}

// observeHeartbeat processes raft's observations of its heartbeats.
func (n *Node) observeHeartbeat(o raft.Observation) {
	switch o := o.Data.(type) {
	case raft.FailedHeartbeatObservation: // comes some time after the last answer
		since := n.cfg.Monotonic()
		if !o.LastContact.IsZero() {
			since -= clock.Since(o.LastContact)
		}
		n.contact.lost(string(o.PeerID), since)
	case raft.ResumedHeartbeatObservation:
		n.contact.resumed(string(o.PeerID))
	}
}

// IsMember reports whether a node belongs to the cluster, according to the newest configuration this node knows.
func (n *Node) IsMember(id string) bool {
	_, found := n.member(id)
	return found
}

// Silent returns the members that have not answered this leader for at least d, sorted. On a node that does not lead it
// returns nil.
func (n *Node) Silent(d time.Duration) []string {
	if !n.IsLeader() {
		return nil
	}
	now := n.cfg.Monotonic()
	n.contact.mu.Lock()
	defer n.contact.mu.Unlock()
	var out []string
	for id, since := range n.contact.since {
		if now-since >= d {
			out = append(out, id)
		}
	}
	slices.Sort(out)
	return out
}
