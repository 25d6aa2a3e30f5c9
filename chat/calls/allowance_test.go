package calls

import (
	"fmt"
	"math/bits"
	"testing"

	"pgregory.net/rapid"
)

// A single node stays below the limit, whatever the limit and the order of calls. Each further node exceeds it by at
// most one part. The list is counted far less often than memberships are added.
func TestAllowancesStayBelowTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		most := rapid.IntRange(1, 500).Draw(t, "most")
		nodes := make([]allowances, rapid.IntRange(1, allowanceParts).Draw(t, "nodes"))
		has, counts := 0, 0
		for range 4 * most {
			s := &nodes[rapid.IntRange(0, len(nodes)-1).Draw(t, "node")]
			if !s.take("chat", "ann", most) {
				if has >= most {
					continue
				}
				counts++
				s.recordCount("chat", "ann", has, most)
			}
			has++
		}
		if has > most+most/allowanceParts*len(nodes) {
			t.Fatalf("%d of %d", has, most)
		}
		// Each count covers an eighth of what is left, until that is less than one.
		if len(nodes) == 1 && counts > allowanceParts*(bits.Len(uint(most))+1) {
			t.Fatalf("counted %d times for %d", counts, most)
		}
		if len(nodes) == 1 && has > most {
			t.Fatalf("%d of %d on one node", has, most)
		}
	})
}

// A changed limit, another user and another namespace cause a new count. The number of remembered users is limited.
func TestAllowancesAreOfOneUser(t *testing.T) {
	var s allowances
	s.recordCount("chat", "ann", 0, 1000)
	if s.take("chat", "bob", 1000) || s.take("other", "ann", 1000) || !s.take("chat", "ann", 1000) {
		t.Error("somebody else's")
	}
	if s.take("chat", "ann", 2000) || s.take("chat", "ann", 1000) {
		t.Error("of another limit")
	}
	for i := range 3 * maxAllowances {
		s.recordCount("chat", fmt.Sprint(i), 0, 1000)
	}
	if len(s.of) > maxAllowances {
		t.Errorf("%d users are remembered", len(s.of))
	}
}
