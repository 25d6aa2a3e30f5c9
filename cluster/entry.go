package cluster

import (
	"encoding/binary"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/wakeup"
)

// takeEntry takes the commands of the next entry: groups of other nodes first, then this node's own, which go into
// scratch. A command for which Config.Alone is true gets its own entry. p.mu is held.
func (p *proposer) takeEntry() (first uint64, forwarded []forwardedGroup) {
	if p.sent < p.tail && p.alone(p.at(p.sent).data) {
		return p.take(p.limits.entryBytes, 1), nil
	}
	own := min(int(p.tail-p.sent), p.limits.share())
	forwarded, size, count := p.takeForwarded(p.limits.entryBytes/2, p.limits.entryCommands-own)
	if len(forwarded) == 1 && p.standsAlone(&forwarded[0]) {
		p.scratch = p.scratch[:0]
		p.stats.entries++
		return p.sent, forwarded
	}
	return p.take(p.limits.entryBytes-size, max(own, p.limits.entryCommands-count)), forwarded
}

// share returns the commands of an entry that one node gets while other nodes need the rest.
func (l *proposeLimits) share() int { return max(l.entryCommands/2, 1) }

// take moves the next waiting commands into scratch: at least one, at most limit bytes and maxCount commands. A
// command for which Config.Alone is true is taken alone. p.mu is held.
func (p *proposer) take(limit, maxCount int) (first uint64) {
	first = p.sent
	p.scratch = p.scratch[:0]
	size := 0
	for p.sent < p.tail && len(p.scratch) < maxCount {
		data := p.at(p.sent).data
		if size += len(data); size > limit && len(p.scratch) > 0 {
			break
		}
		alone := p.alone(data)
		if alone && len(p.scratch) > 0 {
			break
		}
		p.scratch = append(p.scratch, data)
		p.sent++
		if alone {
			break
		}
	}
	p.stats.entries++
	p.stats.commands += uint64(len(p.scratch))
	return first
}

// standsAlone reports whether a group of another node is a single command that needs its own entry. Nodes that know
// such commands send each in its own batch.
func (p *proposer) standsAlone(f *forwardedGroup) bool {
	return len(f.group.Commands) == 1 && p.alone(f.group.Commands[0])
}

// encode stamps and encodes the commands in scratch and the groups of other nodes. Only run calls it, so that
// timestamps rise in the order of entries.
func (p *proposer) encode(first uint64, forwarded []forwardedGroup) []byte {
	size := 9 + len(p.node) + 6*binary.MaxVarintLen64
	for _, c := range p.scratch {
		size += len(c) + binary.MaxVarintLen32
	}
	e := logentry.Entry{Time: p.stamp()}
	if len(p.scratch) > 0 {
		e.Groups = append(e.Groups, logentry.Group{Node: p.node, Boot: p.boot, First: first, Commands: p.scratch})
	}
	for i := range forwarded {
		e.Groups = append(e.Groups, forwarded[i].group)
		size += forwarded[i].size + len(forwarded[i].group.Node) + 4*binary.MaxVarintLen64
	}
	data := e.Append(make([]byte, 0, size))
	clear(p.scratch)
	p.mu.Lock()
	p.stats.bytes += uint64(len(data))
	p.mu.Unlock()
	return data
}

// forwardedGroup is a group of commands of another node that this leader puts into an entry. done is called once, in the order
// of the calls of offer, and must not block. An error means that the log may not have the group.
type forwardedGroup struct {
	group logentry.Group
	size  int
	done  func(error)
}

// offer queues a group of another node. If this node does not lead, it returns false and never calls done.
func (p *proposer) offer(f forwardedGroup) bool {
	p.mu.Lock()
	ok := p.leading && !p.closing
	wake := false
	if ok {
		p.forwarded = append(p.forwarded, f)
		wake = p.arrived()
	}
	p.mu.Unlock()
	if wake {
		wakeup.Send(p.kick)
	}
	return ok
}

// takeForwarded removes and returns the oldest groups of other nodes: at least one, and as many as fit into limit bytes and
// maxCount commands. A command that needs its own entry is returned alone. p.mu is held.
func (p *proposer) takeForwarded(limit, maxCount int) (out []forwardedGroup, size, count int) {
	n := 0
	for n < len(p.forwarded) && n < logentry.MaxGroups-1 {
		next := &p.forwarded[n]
		if n > 0 && (size+next.size > limit || count+len(next.group.Commands) > maxCount) {
			break
		}
		size, count = size+next.size, count+len(next.group.Commands)
		n++
		if p.standsAlone(&p.forwarded[n-1]) || n < len(p.forwarded) && p.standsAlone(&p.forwarded[n]) {
			break
		}
	}
	out = p.forwarded[:n:n]
	if p.forwarded = p.forwarded[n:]; len(p.forwarded) == 0 {
		p.forwarded = nil
	}
	return out, size, count
}
