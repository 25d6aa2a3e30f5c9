package app

import "testing"

func TestOldCountsStayUntilAnEntryIsApplied(t *testing.T) {
	if old := (storeCounts{applied: 7}); !old.isFresh(7) || old.isFresh(8) {
		t.Error("only a new entry must cause a scan")
	}
}
