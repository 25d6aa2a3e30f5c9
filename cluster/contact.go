package cluster

import (
	"slices"
	"sync"
	"time"
)

// contact records which members answer this leader's heartbeats. The transport reports every heartbeat. Raft's own
// observations would not do: they never report the return of a node that was removed and has joined again.
type contact struct {
	mu      sync.Mutex
	began   time.Duration // of this leadership; all times are by Config.Monotonic
	members map[string]memberContact
}

type memberContact struct {
	answered time.Duration // the last answer, or the admission if that is later
	isSilent bool          // the last heartbeat was not answered
}

// record records whether a node has answered. An admission counts as an answer.
func (c *contact) record(id string, hasAnswered bool, now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[id]
	if m.isSilent = !hasAnswered; hasAnswered {
		m.answered = now
	}
	if c.members == nil {
		c.members = map[string]memberContact{}
	}
	c.members[id] = m
}

// silentSince reports whether the last heartbeat to a node was not answered, and since when the node is silent.
func (c *contact) silentSince(id string) (since time.Duration, isSilent bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m := c.members[id]
	return max(m.answered, c.began), m.isSilent
}

// answers reports whether a node answered the last heartbeat.
func (c *contact) answers(id string) bool {
	_, isSilent := c.silentSince(id)
	return !isSilent
}

// clear removes all records when a leadership begins.
func (c *contact) clear(now time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.began, c.members = now, nil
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
	var out []string
	for _, m := range n.Members() {
		if since, isSilent := n.contact.silentSince(m.ID); isSilent && now-since >= d {
			out = append(out, m.ID)
		}
	}
	slices.Sort(out)
	return out
}
