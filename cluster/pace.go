package cluster

import (
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// An entry costs a disk sync and about ten switches between goroutines, whether it holds one command or a hundred. Each
// of its rooms then costs a round of delivery.
const (
	paceGoal    = 8                // an entry with this many commands is sent at once
	paceGap     = time.Millisecond // between two smaller entries; timers of an idle process add up to 1 ms
	paceEntries = 16               // no gap is longer than this many entries take
	paceMostOff = 10               // at most 2^10 entries skip the wait after a useless one
)

// pace decides how long commands wait on the leader for more commands, before they become an entry.
//
// An entry with fewer than paceGoal commands follows the previous entry after paceGap at the earliest. So a command
// that finds the log quiet never waits, and neither does a fast stream.
//
// A client that sends its next command only after the answer would be slowed down for nothing. A wait is useless if no
// command arrives in its last three quarters. After each useless wait in a row, twice as many entries do not wait.
type pace struct {
	took    time.Duration // from the proposal of the newest answered entry to its answer
	taken   time.Time     // when the newest entry was taken
	began   time.Time     // start of the current wait; zero = no wait
	newest  time.Time     // when the newest command of that wait arrived
	useless int           // waits in a row
	skip    int           // entries that skip the wait
}

func (p *pace) isWaiting() bool { return !p.began.IsZero() }

// hold returns how much longer n commands should wait; 0 means that they should be sent.
func (p *pace) hold(now time.Time, n int) time.Duration {
	left := p.taken.Add(min(paceGap, paceEntries*p.took)).Sub(now)
	if n >= paceGoal || left <= 0 || p.skip > 0 {
		return 0
	}
	if !p.isWaiting() {
		p.began, p.newest = now, now
	}
	return left
}

// take records that n commands became an entry.
func (p *pace) take(now time.Time, n int) {
	p.taken, p.skip = now, max(p.skip-1, 0)
	switch {
	case !p.isWaiting():
	case n >= paceGoal || p.newest.Sub(p.began) >= now.Sub(p.began)/4:
		p.useless = 0
	default:
		p.skip, p.useless = 1<<p.useless-1, min(p.useless+1, paceMostOff)
	}
	p.began = time.Time{}
}

// arrived records that commands have arrived, and reports whether run must look at them now. p.mu is held.
func (p *proposer) arrived() bool {
	if p.pace.isWaiting() && p.unsent() < paceGoal {
		p.pace.newest = clock.Now()
		return false
	}
	return p.maySend()
}

// unsent returns the number of commands that wait to be sent. p.mu is held.
func (p *proposer) unsent() int {
	n := int(p.tail - p.sent)
	for i := 0; i < len(p.forwarded) && n < paceGoal; i++ { // more do not matter
		n += len(p.forwarded[i].group.Commands)
	}
	return n
}

// mayTake reports whether the waiting commands become an entry now. If not, it sets the timer to the end of their wait.
// p.mu is held.
func (p *proposer) mayTake(wait *time.Timer) bool {
	now, n := clock.Now(), p.unsent()
	if left := p.pace.hold(now, n); left > 0 {
		wait.Reset(left)
		return false
	}
	p.pace.take(now, n)
	return true
}
