package cluster

import (
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// An entry costs a disk sync and about ten switches between goroutines, whether it holds one command or a hundred. Each
// of its rooms then costs a round of delivery.
const (
	paceGoal    = 8                     // an entry with this many commands is sent at once
	paceLongest = 4 * time.Millisecond  // between two entries, if the second waits for more commands
	paceFrom    = 1000                  // commands per second below which no entry waits
	paceMemory  = 20 * time.Millisecond // period over which the rate is averaged
	paceDoubt   = 6                     // useless waits in a row after which the maximum of 2^6 entries skip the wait
)

// pace decides how long commands wait for more commands before they become an entry.
//
// Below paceFrom commands per second they do not wait. Above it, an entry waits until it has paceGoal commands, or
// until paceLongest has passed since the previous entry. The commands then share the cost of an entry, and users do not
// notice the delay. A fast stream never waits, since enough commands arrive during the disk sync.
//
// A client that sends its next command only after the answer would be slowed down for nothing. If no command arrives in
// the last three quarters of a wait, the next entries do not wait: first 2, then 4, up to 64.
//
// Times are counted from any fixed point.
type pace struct {
	rate    float64       // commands a second
	taken   time.Duration // when the newest entry was taken
	begun   time.Duration // start of the current wait
	waiting bool
	useless int // useless waits in a row
	skip    int // entries that skip the wait
}

// hold returns how much longer n commands should wait; 0 means that they should be sent.
func (p *pace) hold(now time.Duration, n int) time.Duration {
	if p.rate < paceFrom || n >= paceGoal {
		return 0
	}
	if p.skip > 0 && !p.waiting {
		return 0
	}
	left := p.taken + paceLongest - now
	if left <= 0 {
		return 0
	}
	if !p.waiting {
		p.waiting, p.begun = true, now
	}
	return left
}

// take records that n commands became an entry. The last of them arrived at newest.
func (p *pace) take(now, newest time.Duration, n int) {
	since := max(now-p.taken, time.Microsecond)
	weight := min(float64(since)/float64(paceMemory), 1)
	p.rate += weight * (float64(n)/since.Seconds() - p.rate)
	p.taken = now
	p.skip = max(p.skip-1, 0)
	if !p.waiting {
		return
	}
	p.waiting = false
	if n < paceGoal && now-newest > (now-p.begun)*3/4 {
		p.useless = min(p.useless+1, paceDoubt)
		p.skip = 1 << p.useless
		return
	}
	p.useless = 0
}

// began is the point from which pace counts its times.
var began = clock.Now()

// sinceBegan returns the monotonic time for pace.
func sinceBegan() time.Duration { return clock.Since(began) }
