package gate

import (
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	// The node cannot know when a client has asked for all that it needs. So a start ends after this many steps behind
	// its CONNECT, or after this time. The client then counts as connected, and waits for no turn.
	startSteps = 16
	startTime  = 10 * time.Second

	// longestTurn ends a start whose step hangs, so that the next start gets the turn.
	longestTurn = time.Second
)

// Start is the position of one client in an Admission. Its concurrent steps share one turn. It is safe for concurrent
// use. A nil Start has ended.
type Start struct {
	admission *Admission
	number    uint64
	hasEnded  atomic.Bool

	// Admission.mu guards these fields.
	hasBegun    bool
	running     int8 // So many steps use the turn.
	steps       int8 // So many steps have followed the CONNECT.
	overdue     *time.Timer
	connectedAt time.Time
}

// NewStart returns a start behind all earlier ones.
func (a *Admission) NewStart() *Start { return &Start{admission: a, number: a.starts.Add(1)} }

// BeginHandshake waits for the first turn. Unless it returns an error, the caller must call EndStep.
func (s *Start) BeginHandshake(cancel <-chan struct{}) error {
	return s.admission.countRefusal(s.admission.wait(cancel, s, &s.admission.handshakes))
}

// BeginStep waits for a turn. If it returns true, the caller must call EndStep, and wait for neither the network nor
// the log until then. Otherwise the caller goes on without a turn, since a refusal would waste the earlier steps.
func (s *Start) BeginStep(cancel <-chan struct{}) (hasTurn bool) {
	if !s.countStep() {
		return false
	}
	return s.shareTurn() || s.admission.wait(cancel, s, &s.admission.steps) == nil
}

// BeginStepNow is BeginStep for work that cannot wait. It may exceed the number of turns, and then holds up others.
func (s *Start) BeginStepNow() (hasTurn bool) {
	if !s.countStep() {
		return false
	}
	s.admission.mu.Lock()
	defer s.admission.mu.Unlock()
	s.holdLocked()
	return true
}

// EndStep gives the turn to the oldest waiting start, unless another step still uses it.
func (s *Start) EndStep() {
	s.admission.mu.Lock()
	defer s.admission.advanceAndUnlock()
	s.running--
	if s.running > 0 {
		return
	}
	if s.overdue.Stop() {
		s.admission.working--
	}
	s.overdue = nil
}

// countStep reports whether one more step belongs to the start.
func (s *Start) countStep() bool {
	if s == nil || s.hasEnded.Load() {
		return false
	}
	s.admission.mu.Lock()
	defer s.admission.mu.Unlock()
	if s.connectedAt.IsZero() {
		return true
	}
	if s.steps == startSteps || clock.Since(s.connectedAt) > startTime {
		s.hasEnded.Store(true)
		return false
	}
	s.steps++
	return true
}

// shareTurn adds a step to the turn of the start, if it has one.
func (s *Start) shareTurn() bool {
	s.admission.mu.Lock()
	defer s.admission.mu.Unlock()
	if s.running > 0 {
		s.running++
	}
	return s.running > 0
}

func (s *Start) holdLocked() {
	s.running++
	if s.running == 1 {
		s.admission.working++
		s.overdue = time.AfterFunc(longestTurn, s.loseTurn)
	}
}

func (s *Start) loseTurn() {
	s.hasEnded.Store(true)
	s.admission.mu.Lock()
	defer s.admission.advanceAndUnlock()
	s.admission.working--
}
