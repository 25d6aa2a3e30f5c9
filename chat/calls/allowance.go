package calls

import "sync"

// allowanceParts divides the memberships that a user has left: one part may be used before the list is counted again. A
// single node therefore never exceeds the limit. Each further node on which the user also creates rooms exceeds it by
// less than one part.
const allowanceParts = 8

// maxAllowances limits how many users are remembered. When it is reached, all are removed and counted again.
const maxAllowances = 4096

// allowances remembers how many more memberships a user may get before the user's list is counted again. Without it, a
// user who creates a thousand rooms would wait for half a million memberships to be read. It is safe for concurrent
// use.
type allowances struct {
	mu sync.Mutex
	of map[[2]string]allowance // by namespace and user
}

type allowance struct {
	most int // limit at the time of the count; after a change the list is counted again
	left int
}

// take reports whether a user may get another membership without a new count.
func (s *allowances) take(ns, user string, most int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := [2]string{ns, user}
	sp, ok := s.of[k]
	switch {
	case !ok:
		return false
	case sp.most != most || sp.left == 0:
		delete(s.of, k)
		return false
	}
	sp.left--
	s.of[k] = sp
	return true
}

// recordCount records that a user has n memberships, of at most most, and is about to get one more.
func (s *allowances) recordCount(ns, user string, n, most int) {
	left := (most - n - 1) / allowanceParts
	if left <= 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.of == nil || len(s.of) >= maxAllowances {
		s.of = map[[2]string]allowance{}
	}
	s.of[[2]string{ns, user}] = allowance{most, left}
}
