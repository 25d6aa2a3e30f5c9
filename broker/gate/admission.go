// Package gate has the queues for thousands of clients that connect or disconnect at once.
//
//	Admission  clients that start, from their handshake to their first list of rooms
//	Backends   addresses whose TLS handshakes may pass the Admission
//	Repeats    logins that are refused again and again
//	Releases   ended connections that wait to release their session
package gate

import (
	"errors"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	// patience is the longest wait for a turn. It must stay well below the timeouts of clients. Otherwise a long queue
	// would admit only clients that are about to give up.
	patience = 5 * time.Second
	// turnsPerProcessor keeps the processors busy while a start passes between goroutines. With more turns, each packet
	// of a connected client would wait behind more work.
	turnsPerProcessor = 4
)

// Reasons why a start does not get its turn.
var (
	ErrFull = errors.New("the queue of connecting clients is full")
	ErrLate = errors.New("too many clients are connecting")
)

// IsRefusal reports whether err is ErrFull or ErrLate.
func IsRefusal(err error) bool { return errors.Is(err, ErrFull) || errors.Is(err, ErrLate) }

// Admission decides which starting clients the node works for. It is safe for concurrent use.
//
// A start is a series of steps, with waits for the network between them. Each step needs one of a few turns, and the
// oldest start gets the next turn. So the node finishes the starts that it has begun before it begins more, and a
// silent client blocks no other.
type Admission struct {
	Refused atomic.Uint64 // It counts the handshakes and CONNECTs that got no turn.
	Delayed atomic.Uint64 // It counts the refusals that were sent after a delay.

	starts   atomic.Uint64 // It is the number of the newest start.
	waited   atomic.Int64  // The last CONNECT has waited for so many ns.
	delaying atomic.Int64  // So many refusals are being delayed.

	mu      sync.Mutex
	atOnce  int // It limits handled; 0 turns the admission off.
	turns   int // It limits working.
	longest int // It limits the lengths of handshakes and connects; 0 means no limit.
	isOpen  bool
	left    Pace // So many may still begin before the next call of SetPace.
	handled int  // So many CONNECTs are being handled.
	working int  // So many starts have a turn.

	handshakes queue // It has their first steps.
	connects   queue
	steps      queue // It has all other steps.
}

// NewAdmission returns an Admission in which CONNECTs wait until Open. SetLimits explains the parameters.
func NewAdmission(atOnce, longest int) *Admission {
	a := &Admission{left: FullPace()}
	a.SetLimits(atOnce, longest)
	return a
}

// SetLimits changes how many CONNECTs are handled at once, and how many CONNECTs and handshakes may each wait. Zero
// means no limit. Waiting clients stay, even if they are now too many.
func (a *Admission) SetLimits(atOnce, longest int) {
	a.mu.Lock()
	defer a.advanceAndUnlock()
	a.atOnce, a.longest = atOnce, longest
	a.turns = min(atOnce, turnsPerProcessor*runtime.GOMAXPROCS(0))
}

// Pace limits how many starts begin until the next call of SetPace.
type Pace struct {
	Starts     int
	Handshakes int // It counts only the starts that begin with a TLS handshake, or open MQTT over HTTP.
}

// FullPace sets no limit.
func FullPace() Pace { return Pace{Starts: math.MaxInt, Handshakes: math.MaxInt} }

// SetPace replaces what is left of the last Pace. Starts that have begun are not affected.
func (a *Admission) SetPace(p Pace) {
	a.mu.Lock()
	defer a.advanceAndUnlock()
	a.left = p
}

// Stop ends all waits with ErrLate.
func (a *Admission) Stop() {
	var all []*step
	a.mu.Lock()
	for _, q := range a.queues() {
		for len(*q) > 0 {
			all = append(all, (*q)[0])
			a.removeLocked((*q)[0])
		}
	}
	a.mu.Unlock()
	for _, s := range all {
		s.answer(ErrLate)
	}
}

// add queues a step. Its answer can come before add returns.
func (a *Admission) add(s *step) {
	a.mu.Lock()
	if s.queue != &a.steps && a.isFullLocked(s.queue) {
		a.mu.Unlock()
		s.answer(ErrFull)
		return
	}
	defer a.advanceAndUnlock()
	s.since = clock.Now()
	s.queue.Add(s)
	if a.nextLocked() != s {
		s.late = time.AfterFunc(patience, func() { a.giveUp(s) })
	}
}

// wait queues a step, and returns its answer. When cancel is closed first, that is ErrLate.
func (a *Admission) wait(cancel <-chan struct{}, start *Start, q *queue) error {
	answered := make(chan error, 1)
	s := &step{start: start, queue: q, answer: func(err error) { answered <- err }}
	a.add(s)
	if len(answered) > 0 {
		// Go may hold a thousand other starts in its run queue. If each ran at once, it would find a free turn, and a
		// ping would wait behind all their handshakes. So this one keeps its turn, and lets them enter our queue.
		if q == &a.handshakes {
			runtime.Gosched()
		}
		return <-answered
	}
	select {
	case err := <-answered:
		// A passed turn wakes this goroutine in the processor's own run queue. While that queue never empties, Go hardly
		// runs the goroutines that the network has woken, such as those for pings and for raft's heartbeats.
		runtime.Gosched()
		return err
	case <-cancel:
		a.giveUp(s)
		return <-answered
	}
}

// giveUp answers a step with ErrLate, if it still waits.
func (a *Admission) giveUp(s *step) {
	a.mu.Lock()
	isQueued := s.IsQueued()
	if isQueued {
		a.removeLocked(s)
	}
	a.mu.Unlock()
	if isQueued {
		s.answer(ErrLate)
	}
}

func (a *Admission) removeLocked(s *step) {
	s.queue.Remove(s)
	if s.late != nil {
		s.late.Stop()
	}
	if s.queue == &a.connects {
		a.waited.Store(int64(clock.Since(s.since)))
	}
}

// nextLocked returns the step that may begin now, or nil.
func (a *Admission) nextLocked() (next *step) {
	for _, q := range a.queues() {
		if len(*q) > 0 && a.mayBeginLocked((*q)[0]) && (next == nil || (*q)[0].Before(next)) {
			next = (*q)[0]
		}
	}
	return next
}

// mayBeginLocked reports whether the limits allow a step. CONNECTs that wait for the log hold up only other CONNECTs,
// so HTTPS still works on a node without a leader.
func (a *Admission) mayBeginLocked(s *step) bool {
	switch {
	case s.queue == &a.connects && !a.isOpen:
		return false
	case a.atOnce <= 0:
		return true
	case a.working >= a.turns, !s.start.hasBegun && a.left.Starts <= 0:
		return false
	case s.queue == &a.handshakes:
		return a.left.Handshakes > 0
	case s.queue == &a.connects:
		return a.handled < a.atOnce
	}
	return true
}

func (a *Admission) queues() [3]*queue { return [...]*queue{&a.handshakes, &a.connects, &a.steps} }

func (a *Admission) isFullLocked(q *queue) bool { return a.longest > 0 && len(*q) >= a.longest }

// advanceAndUnlock lets all steps begin that may. It answers them after it has released mu.
func (a *Admission) advanceAndUnlock() {
	var begun []*step
	for s := a.nextLocked(); s != nil; s = a.nextLocked() {
		a.removeLocked(s)
		if !s.start.hasBegun {
			s.start.hasBegun = true
			a.left.Starts--
		}
		if s.queue == &a.handshakes {
			a.left.Handshakes--
		}
		if s.queue == &a.connects {
			a.handled++
			s.start.connectedAt = clock.Now()
		} else {
			s.start.holdLocked()
		}
		begun = append(begun, s)
	}
	a.mu.Unlock()
	for _, s := range begun {
		s.answer(nil)
	}
}
