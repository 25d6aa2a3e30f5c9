package app

import "testing"

// A follower that cannot send its commands still applies each entry before the other nodes report it.
func TestOthersAdvanceWhileThisNodeApplies(t *testing.T) {
	var p othersProgress
	for reported := uint64(10); reported <= 13; reported++ {
		p.observe([]nodeEntry{{Applied: reported}}, reported+1)
	}
	if p.advances != 2 {
		t.Errorf("%d advances after this node's first entry, want 2", p.advances)
	}
}
