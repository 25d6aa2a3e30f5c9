package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// The nodes agree on the level of their cluster. The level says which commands the log may hold and by which rules they
// are applied, so every node must support it.
//
//	1  each node reports the levels that its build supports
//	2  the leader looks for a newer level that all members support, replicas included
//	3  the level of a cluster that was just founded rises at once; after an upgrade it rises after Config.RaiseAfter, or
//	   when an operator asks for it; a level below Config.OldestLevel rises at once, and only to that level
//	4  the leader asks all members again, and commits the command that raises the level; no node joins in the meantime
//
// The level never falls. A new leader starts the waiting time again.
//
// A leader that is deposed during step 4 proposes the command again through the new leader. That leader may have
// admitted an old node in the meantime. The old node then stops at the command, and the other nodes continue.
const (
	levelLook  = 10 * time.Second // between requests to all members while a newer level is possible
	levelAsk   = 2 * time.Second  // for a member to answer
	levelRaise = 5 * time.Second  // for the log to commit the command
	foundTime  = 10 * time.Minute // how long a cluster counts as just founded
)

// levels is what a node reports about its build.
type levels struct {
	Version string `json:"version,omitempty"`
	Oldest  int    `json:"oldest_level,omitempty"`
	Newest  int    `json:"newest_level,omitempty"`
}

// newest returns the newest level that the build supports.
func (l *levels) newest() int { return max(l.Newest, 1) }

// checkLevels sets defaults.
func (c *Config) checkLevels() {
	c.OldestLevel = max(c.OldestLevel, 1)
	c.NewestLevel = max(c.NewestLevel, c.OldestLevel)
	if c.Level == nil {
		c.Level = func() int { return 1 }
	}
	if c.RaiseLevel == nil {
		c.NewestLevel = 1
	}
	if c.Comparisons == nil {
		c.Comparisons = func() []Comparison { return nil }
	}
	if c.Alone == nil {
		c.Alone = func([]byte) bool { return false }
	}
}

func (n *Node) levels() levels {
	return levels{Version: n.cfg.Version, Oldest: n.cfg.OldestLevel, Newest: n.cfg.NewestLevel}
}

// founded records that this node has just become a member of a new cluster.
func (n *Node) founded() { n.newUntil.Store(int64(n.cfg.Monotonic() + foundTime)) }

// New reports whether this node has founded its cluster a moment ago. The level of a new cluster rises at once.
func (n *Node) New() bool { return n.cfg.Monotonic() < time.Duration(n.newUntil.Load()) }

// checkLevel returns an error if the build of a node cannot run the level of the cluster.
func (n *Node) checkLevel(q question) error {
	level := n.cfg.Level()
	var why string
	switch {
	case q.newest() < level:
		why = fmt.Sprintf("knows levels up to %d", q.newest())
	case q.Oldest > max(level, n.cfg.OldestLevel): // A lower level is about to rise.
		why = fmt.Sprintf("knows levels from %d on", q.Oldest)
	default:
		return nil
	}
	return wrapped{fmt.Sprintf("the cluster is at level %d, and the madang of node %q %s: run madang %s there, as on node %q",
		level, q.ID, why, cmp.Or(n.cfg.Version, "of the same version"), n.cfg.NodeID), ErrLevel}
}

// Upgrade raises the cluster at once to the newest level that this version supports. The error names the members that
// do not support it. Any member may be asked. Nodes of an older version cannot join afterwards.
func (n *Node) Upgrade(ctx context.Context) error { return n.command(ctx, question{Ask: askUpgrade}) }

// keepLevel raises the level when it is due, while this node leads.
func (n *Node) keepLevel() {
	select {
	case <-n.Ready(): // The log may have raised the level already.
	case <-n.ctx.Done():
		return
	}
	t := time.NewTimer(levelLook)
	defer t.Stop()
	var since *time.Duration // when all members were first seen to support a newer level
	for {
		changed := n.LeaderChanges()
		if n.IsLeader() && n.cfg.Level() < n.cfg.NewestLevel {
			since = n.considerLevel(since)
		} else {
			since = nil
		}
		pause := min(levelLook, n.cfg.RaiseAfter/4+time.Millisecond)
		if n.New() || n.cfg.Level() < n.cfg.OldestLevel {
			pause = min(pause, memberCheckEvery)
		}
		t.Reset(pause)
		select {
		case <-changed:
		case <-t.C:
		case <-n.ctx.Done():
			return
		}
	}
}

// considerLevel raises the level if all members have supported a newer one for long enough. It takes and returns the
// time since when they do.
func (n *Node) considerLevel(since *time.Duration) *time.Duration {
	now := n.cfg.Monotonic()
	level, behind := n.commonLevel(n.ctx)
	silent := slices.ContainsFunc(behind, func(b straggler) bool { return b.err != nil })
	switch {
	case max(level, n.cfg.OldestLevel) > n.cfg.Level():
	case silent:
		return since // the member may be restarting with the new version
	default:
		n.newUntil.Store(0) // the cluster has an older node, so its level rises as after an upgrade
		return nil
	}
	if since == nil {
		since = &now
	}
	most := n.cfg.OldestLevel
	if n.New() || now-*since >= n.cfg.RaiseAfter {
		most = n.cfg.NewestLevel
	}
	if err := n.raiseLevel(n.ctx, most); err != nil && n.ctx.Err() == nil {
		n.log.Warn("the level of the cluster was not raised, trying again", "err", err)
	}
	return since
}

// straggler is a member that does not support the newest level of this build, or did not answer.
type straggler struct {
	id string
	levels
	err error // the member did not answer
}

func (s straggler) String() string {
	if s.err != nil {
		return fmt.Sprintf("%s (does not answer: %v)", s.id, s.err)
	}
	return fmt.Sprintf("%s (runs %s)", s.id, s.Version)
}

// commonLevel asks all members. It returns the newest level that all of them support, or 0 if some did not answer.
// behind lists the members that did not answer or do not support the newest level of this build.
func (n *Node) commonLevel(ctx context.Context) (level int, behind []straggler) {
	level = n.cfg.NewestLevel
	for id, a := range n.askMembers(ctx, question{Ask: askHello}) {
		switch {
		case a.err != nil:
			level = 0
			behind = append(behind, straggler{id: id, err: a.err})
		case a.newest() < n.cfg.NewestLevel:
			level = min(level, a.newest())
			behind = append(behind, straggler{id: id, levels: a.levels})
		}
	}
	slices.SortFunc(behind, func(a, b straggler) int { return strings.Compare(a.id, b.id) })
	return level, behind
}

// answered is the reply of a member, or the error.
type answered struct {
	*reply
	err error
}

// askMembers sends a question to all other members at once and returns their replies by node.
func (n *Node) askMembers(ctx context.Context, q question) map[string]answered {
	type answer struct {
		id string
		answered
	}
	members := n.Members()
	answers := make(chan answer, len(members))
	asked := 0
	for _, m := range members {
		if m.ID == n.cfg.NodeID {
			continue
		}
		asked++
		go func() {
			ctx, cancel := context.WithTimeout(ctx, levelAsk)
			defer cancel()
			a := answer{id: m.ID}
			a.reply, a.err = n.ask(ctx, m.Address, m.ID, q)
			answers <- a
		}()
	}
	out := make(map[string]answered, asked)
	for range asked {
		a := <-answers
		out[a.id] = a.answered
	}
	return out
}

// raiseLevel raises the level to the newest one that all members support, up to most. Only the leader calls it.
func (n *Node) raiseLevel(ctx context.Context, most int) error {
	n.admitMu.Lock() // no node joins while the lock is held
	defer n.admitMu.Unlock()
	from := n.cfg.Level()
	if from >= most {
		return nil
	}
	level, behind := n.commonLevel(ctx)
	level = max(min(level, most), n.cfg.OldestLevel) // Each release that may share the cluster supports the oldest level.
	if level <= from {
		names := make([]string, len(behind))
		for i, s := range behind {
			names[i] = s.String()
		}
		return fmt.Errorf("the cluster stays at level %d until all nodes run madang %s; these do not: %s",
			from, cmp.Or(n.cfg.Version, "of the new version"), strings.Join(names, ", "))
	}
	ctx, cancel := context.WithTimeout(ctx, levelRaise)
	defer cancel()
	if _, err := n.ProposeWait(ctx, n.cfg.RaiseLevel(level)); err != nil {
		if errors.Is(err, ErrClosed) {
			err = fmt.Errorf("%w: %w", ErrUnknown, err)
		}
		return fmt.Errorf("raise the level to %d: %w", level, err)
	}
	if now := n.cfg.Level(); now < level {
		return errors.New("the command that raises the level was committed, but the level did not change")
	}
	n.log.Info("the level of the cluster was raised: older versions cannot run here any more", "from", from, "to", level)
	return nil
}
