package faultsearch

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	callTime = 15 * time.Second // A client waits this long for a response.
	padding  = "."              // It fills large messages.
)

// ledger records what the nodes have claimed.
type ledger struct {
	leaders sync.Map // It has the host for each term.
	entries sync.Map // It has the description of each applied index.
	acked   sync.Map // It has the text for each acknowledged seq.
	sent    atomic.Int64

	mu     sync.Mutex
	newest int // No client has seen a higher seq.
}

// observe records that a client has seen a seq, and returns the highest one so far.
func (l *ledger) observe(seq int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.newest = max(l.newest, seq)
	return l.newest
}

// claim checks that a key never gets two values.
func (p *process) claim(claims *sync.Map, what string, key any, value string) {
	if p.hasEnded() {
		return
	}
	if first, _ := claims.LoadOrStore(key, value); first != value {
		p.w.violatef("%s %v was %q, but at %s it is %q", what, key, first, p, value)
	}
}

func (p *process) checkLeader(term uint64) { p.claim(&p.w.leaders, "the leader of term", term, p.name) }

// load starts writes and strong reads until the process ends. They do not wait for each other.
func (p *process) load(n node) {
	for pace := p.w.pace; clock.Sleep(p.ctx, rand.N(2*pace)); {
		size := 0
		if p.w.isCalm.Load() {
			pace = 2 * time.Second
		} else if rand.N(20) == 0 {
			size = 3 * largestWrite // TLS begins a connection with small records.
		}
		if whole, ok := n.(*wholeNode); ok && rand.N(2) == 0 {
			p.w.running.Go(whole.checkStrongRead)
			if p.w.hasRules.Load() && rand.N(8) == 0 {
				p.w.running.Go(whole.checkRules)
			}
		} else {
			p.w.running.Go(func() { _, _ = p.checkWrite(n, size) }) // A write may fail during faults.
		}
	}
}

// checkWrite writes a new message, which must follow all messages that clients have seen before.
func (p *process) checkWrite(n node, size int) (seq int, err error) {
	ctx, cancel := context.WithTimeout(p.ctx, callTime)
	defer cancel()
	text, before := fmt.Sprint(p.name, p.w.sent.Add(1)), p.w.observe(0)
	if seq, err = n.write(ctx, text+strings.Repeat(padding, size)); err != nil {
		return 0, err
	}
	if p.hasEnded() {
		return 0, cluster.ErrClosed
	}
	if seq <= before {
		p.w.violatef("%s acknowledges %s as message %d, but message %d is older", p, text, seq, before)
	}
	p.claim(&p.w.acked, "message", seq, text)
	p.w.observe(seq)
	return seq, nil
}

// checkMembers returns an error unless all nodes are ready, and know each other in their first roles.
func (w *world) checkMembers() error {
	for _, h := range w.hosts {
		n := h.node()
		if n == nil {
			return fmt.Errorf("%s does not run", h)
		}
		select {
		case <-n.raft().Ready():
		default:
			return fmt.Errorf("%s is not ready: %+v", h, n.raft().Stats())
		}
		members := n.raft().Members()
		for _, o := range w.hosts {
			if !slices.ContainsFunc(members, func(m cluster.Member) bool { return m.ID == o.name && m.Voter != o.isReplica }) {
				return fmt.Errorf("%s has the members %v", h, members)
			}
		}
	}
	return nil
}

// checkRecovery returns an error until each node takes a write. The node must then have all earlier messages.
func (w *world) checkRecovery() error {
	if err := w.checkMembers(); err != nil {
		return err
	}
	for _, h := range w.hosts {
		if err := h.checkMessages(); err != nil {
			return fmt.Errorf("%s: %w", h, err)
		}
	}
	for range w.leaders.Range {
		return nil
	}
	w.violatef("no leader was recorded; adapt nodeLog.Handle to the lines that raft logs")
	return nil
}

// checkMessages writes a message, and compares all messages of the host with those of clients and other hosts.
func (h *host) checkMessages() error {
	p, n := h.current.Load(), h.node()
	if n == nil {
		return cluster.ErrClosed
	}
	seq, err := p.checkWrite(n, 0)
	if err != nil {
		return err
	}
	texts, err := n.messages()
	if err != nil {
		return err
	}
	if len(texts) < seq {
		h.w.violatef("%s has acknowledged message %d, but has only %d", h, seq, len(texts))
	}
	for i, text := range texts {
		p.claim(&h.w.acked, "message", i+1, text)
		if text != "" && slices.Contains(texts[:i], text) {
			h.w.violatef("%s has the message %s twice", h, text)
		}
	}
	return nil
}
