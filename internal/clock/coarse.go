package clock

import (
	"sync/atomic"
	"time"
)

// CoarseTick is how often the owner of a Coarse calls its Update.
const CoarseTick = 250 * time.Millisecond

// Coarse is a clock whose reading costs one atomic load. It shows the wall clock at its start plus the time since then,
// so that a change of the wall clock affects no timeout.
type Coarse struct {
	began time.Time
	now   atomic.Int64
}

// NewCoarse returns a clock that shows the current time.
func NewCoarse() *Coarse {
	c := &Coarse{began: Now()}
	c.Update()
	return c
}

// Update sets the clock to the current time.
func (c *Coarse) Update() { c.now.Store(c.Exact()) }

// Now returns the time in ms. It is at most CoarseTick old.
func (c *Coarse) Now() int64 { return c.now.Load() }

// Elapsed returns the exact ms since the start of the clock.
func (c *Coarse) Elapsed() int64 { return Since(c.began).Milliseconds() }

// WallOffset returns what to add to a time of Now to get the current wall clock. Two calls may differ by a millisecond,
// so use one result for times that are compared.
func (c *Coarse) WallOffset() int64 { return UnixMilli() - c.Exact() }

// Exact is Now without its delay.
func (c *Coarse) Exact() int64 { return c.began.UnixMilli() + c.Elapsed() }
