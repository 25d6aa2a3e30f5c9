package cluster

import (
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// An entry costs a disk sync and about ten switches between goroutines, whether it holds one command or a hundred. Each
// of its rooms then costs a round of delivery.
const (
	paceGoal    = 8                      // an entry with this many commands is sent at once
	paceLongest = 4 * time.Millisecond   // of a wait for more commands; timers of an idle process add up to 1 ms
	paceEntries = 16                     // no wait is longer than so many entries take
	paceFrom    = 400                    // commands a second below which no entry waits
	paceMemory  = 200 * time.Millisecond // period over which the rate is averaged
	paceDoubt   = 2                      // useless waits that a stream of random arrivals has too
	paceMostOff = 11                     // at most 2^11 entries skip the wait after a useless one
)

// pace decides how long commands wait on the leader for more commands, before they become an entry.
//
// Below paceFrom commands a second they do not wait. Above it, an entry waits until it has paceGoal commands, or for
// paceLongest. A fast stream never waits, since enough commands arrive during the disk sync. Where entries cost little,
// waiting saves little.
//
// A client that sends its next command only after the answer would be slowed down for nothing. A wait is useless if no
// command arrives in its last three quarters. When useless waits outnumber the others by more than paceDoubt, the next
// entries do not wait: first 2, then 4, and so on. So a few other writers do not slow that client down either.
type pace struct {
	rate    float64       // commands a second
	took    time.Duration // from the proposal of the newest answered entry to its answer
	taken   time.Time     // when the newest entry was taken
	began   time.Time     // start of the current wait; zero = no wait
	newest  time.Time     // when the newest command of that wait arrived
	useless int           // by how many useless waits outnumber the others
	skip    int           // entries that skip the wait
}

func (p *pace) isWaiting() bool { return !p.began.IsZero() }

// hold returns how much longer n commands should wait; 0 means that they should be sent.
func (p *pace) hold(now time.Time, n int) time.Duration {
	longest := min(paceLongest, paceEntries*p.took)
	if n >= paceGoal || longest <= 0 || p.skip > 0 || !p.isWaiting() && p.rateAt(now, 0) < paceFrom {
		return 0
	}
	if !p.isWaiting() {
		p.began, p.newest = now, now
	}
	return max(longest-now.Sub(p.began), 0)
}

// rateAt returns the rate after n more commands.
func (p *pace) rateAt(now time.Time, n int) float64 {
	forgotten := min(now.Sub(p.taken).Seconds()/paceMemory.Seconds(), 1)
	return p.rate*(1-forgotten) + float64(n)/paceMemory.Seconds()
}

// take records that n commands became an entry.
func (p *pace) take(now time.Time, n int) {
	p.rate, p.taken, p.skip = p.rateAt(now, n), now, max(p.skip-1, 0)
	switch {
	case !p.isWaiting():
	case n >= paceGoal || p.newest.Sub(p.began) >= now.Sub(p.began)/4:
		p.useless = max(p.useless-1, 0)
	default:
		if p.useless = min(p.useless+1, paceDoubt+paceMostOff); p.useless > paceDoubt {
			p.skip = 1 << (p.useless - paceDoubt)
		}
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
