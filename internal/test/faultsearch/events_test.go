package faultsearch

import (
	"slices"
	"sync"
	"time"
)

// event is an operation of a node that a fault can see.
type event struct {
	kind eventKind
	host *host
	line string // This is the message of logsALine.

	// Only dials and sends have these fields.
	to   *host
	conn uint64 // This number is random, and equal for all sends of a connection.
	size int
}

type eventKind int

const (
	starts    eventKind = iota // The process starts. It tries again while it gets a delay.
	dials                      // A delay refuses the connection.
	sends                      // A delay above userTimeout breaks the connection.
	writes                     // Any file changes. A delay has no effect, since the caller may hold a mutex.
	syncsLog                   // A segment of the raft log is synced.
	readsLog                   // An entry is read that raft has not cached.
	applies                    // The state machine of a bare node gets entries.
	builds                     // Raft builds a request or a response on a bare node.
	logsALine                  // Raft calls its logger, as it does between most steps of an election.
)

// rule delays events until its end. left is the time until then.
type rule struct {
	end   time.Time
	delay func(e event, left time.Duration) time.Duration
}

// rules are the faults in force.
type rules struct {
	mu  sync.Mutex
	all []rule // A change replaces the slice.
}

func (r *rules) addRule(lasts time.Duration, delay func(e event, left time.Duration) time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = slices.DeleteFunc(slices.Clone(r.all), func(old rule) bool { return time.Now().After(old.end) })
	r.all = append(r.all, rule{time.Now().Add(lasts), delay})
}

func (r *rules) endRules() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = nil
}

// delayOf shows an event to each rule, and returns the longest delay.
func (r *rules) delayOf(e event) (longest time.Duration) {
	r.mu.Lock()
	all := r.all
	r.mu.Unlock()
	for _, rule := range all {
		if left := time.Until(rule.end); left > 0 {
			longest = max(longest, rule.delay(e, left))
		}
	}
	return longest
}
