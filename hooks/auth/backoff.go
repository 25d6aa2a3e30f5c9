package auth

import (
	"net/netip"
	"time"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/lru"
	"github.com/madang-chat/madang/protocol/limit"
)

const (
	freeFailures  = 5                // consecutive failures before the first pause
	firstPause    = time.Second      // doubles with every further failure
	longestPause  = time.Minute      //
	forgetAfter   = 15 * time.Minute // time without a failure after which the count restarts
	backOffMemory = 100_000          // pairs of user and address
)

// backOff slows down guessing of one user's password from one address. After freeFailures consecutive failures, this
// pair of user and address must pause. Each pause is twice as long as the last, up to longestPause. A success, or
// forgetAfter without a failure, resets the count. Attempts during a pause are refused without a check and do not
// prolong it.
//
// A wrong password counts once in forgetAfter, since a repeat is no new guess. So a device with an old
// password does not lock out the others of its user and address.
//
// It remembers the last backOffMemory pairs. To displace one, an attacker needs as many failures with other pairs, and
// each costs a hash.
//
// The key is the pair, not only the user, since otherwise anybody could lock out any user. An IPv6 address counts as
// its /64, which is what one customer usually gets.
type backOff struct {
	failures *lru.Map[backOffKey, failureRun]
	wrong    *proven // passwords that have counted as failures
}

type backOffKey struct {
	login string
	addr  netip.Addr
}

type failureRun struct {
	count int
	last  time.Time
	until time.Time // end of the pause
}

func newBackOff() *backOff {
	return &backOff{failures: lru.New[backOffKey, failureRun](backOffMemory), wrong: newProven(forgetAfter)}
}

func newBackOffKey(login string, addr netip.Addr) backOffKey {
	return backOffKey{login, limit.OriginOf(addr)}
}

// pause returns how long key must still wait; 0 = it may try. A nil backOff never pauses.
func (b *backOff) pause(key backOffKey) time.Duration {
	if b == nil {
		return 0
	}
	run, ok := b.failures.Get(key)
	if !ok {
		return 0
	}
	return max(0, clock.Until(run.until))
}

// failed records a failure. It returns the resulting pause, and whether it is the first pause of this run.
func (b *backOff) failed(key backOffKey) (pause time.Duration, first bool) {
	if b == nil {
		return 0, false
	}
	now := clock.Now()
	b.failures.Update(key, func(run failureRun, _ bool) failureRun {
		if now.Sub(run.last) >= forgetAfter {
			run = failureRun{}
		}
		run.count++
		run.last = now
		if over := run.count - freeFailures; over >= 0 {
			pause = backoff.Pause(firstPause, longestPause, over)
			run.until = now.Add(pause)
			first = over == 0
		}
		return run
	})
	return pause, first
}

func (k backOffKey) String() string { return k.addr.String() + " " + k.login }

// isKnownWrong reports whether key has failed with this password for this hash.
func (b *backOff) isKnownWrong(key backOffKey, password []byte, h *passwordHash) bool {
	return b != nil && b.wrong.has(key.String(), password, h)
}

// addWrong records a wrong password, and reports whether it counts as a failure.
func (b *backOff) addWrong(key backOffKey, password []byte, h *passwordHash) bool {
	return b != nil && b.wrong.add(key.String(), password, h)
}

// succeeded removes the failures of key.
func (b *backOff) succeeded(key backOffKey) {
	if b != nil {
		b.failures.Delete(key)
	}
}
