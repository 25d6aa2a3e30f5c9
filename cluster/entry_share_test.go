package cluster

import (
	"testing"

	"github.com/madang-chat/madang/internal/logentry"
)

func TestEntryCountsForwardedCommands(t *testing.T) {
	const limit, each = 100, 1000
	p := newProposer("a", 1, nil, nil, proposeLimits{entryBytes: 1 << 20, entryCommands: limit, inFlight: 1, pendingBytes: 1 << 30})
	p.lead(true)
	for range each {
		p.propose([]byte("x"), nil)
	}
	for range 2 * each / p.limits.share() {
		p.offer(forwardedGroup{group: logentry.Group{Node: "b", Commands: make([][]byte, p.limits.share())}})
	}
	for entry := 0; p.hasUnsent(); entry++ {
		_, groups := p.takeEntry()
		own, others := len(p.scratch), len(groups)*p.limits.share()
		if own+others != limit || entry < 2*each/limit && own != others {
			t.Fatalf("entry %d has %d commands of the leader and %d of other nodes", entry, own, others)
		}
	}
}
