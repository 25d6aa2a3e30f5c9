package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/trace"
	"github.com/madang-chat/madang/internal/wakeup"
)

// applier is the part of raft that the proposer needs. Apply must return answers in the order of the calls, or errors.
// It may block only while raft itself stands still.
type applier interface {
	Apply(cmd []byte, timeout time.Duration) raft.ApplyFuture
}

// Delays before all commands without a result are proposed again.
const (
	retryFirst = 2 * time.Millisecond
	retryMost  = 500 * time.Millisecond
)

// carrier sends commands to a leader on another node, in order. It does not block, and does not keep its arguments
// after it has returned.
type carrier interface {
	carry(first uint64, commands [][]byte) outcome
}

// outcome says whether the log has what was sent. Raft's futures implement it.
type outcome interface{ Error() error }

// flight is an entry handed to raft, or a batch sent to the leader, without an answer yet.
type flight struct {
	outcome
	forwarded []forwardedGroup
	began     time.Time
	cargo     cargo
	pending   uint64 // commands without a result when it began, with the forwarded ones in it
	isBatch   bool   // sent to the leader
}

// proposer turns commands into log entries and results into calls of done.
//
// Invariants, with head <= sent <= tail:
//
//	1 ... head-1     answered, done handed to the answering goroutine
//	head ... sent-1  in an entry of this attempt, some may be answered already
//	sent ... tail-1  waiting
//
// A command's number is its position in the order of Propose calls, assigned when it arrives. An entry takes the next
// waiting numbers, without gaps. To propose everything without a result again, the proposer sets sent = head. It does
// so when a future reports an error, or when an entry was applied without a result for one of its commands. It first
// waits until all entries in flight are answered, so that the errors of one attempt do not start two more. Until then it
// sends nothing. An attempt lasts from one such restart to the next.
//
// Results come from the fsm (resolve), never from a future. A future's error only says that this attempt is broken.
type proposer struct {
	node     string
	boot     uint64
	raft     applier
	stamp    func() int64          // log time in ms of an entry handed to raft now
	alone    func(cmd []byte) bool // Config.Alone
	farthest func() time.Duration  // round trip to the most distant follower
	limits   proposeLimits
	retries  struct{ first, most time.Duration }

	kick    chan struct{}                 // 1-buffered: run has something to check
	answers chan struct{}                 // 1-buffered: out is not empty, or the proposer has ended
	flights chan flight                   // entries and batches in flight, oldest first; run sends, wait receives
	stopped chan struct{}                 // closed by stop: run and wait end
	idle    chan struct{}                 // 1-buffered: drain has something to check
	wg      sync.WaitGroup                // run, answer
	waited  chan struct{}                 // closed when wait ended
	once    sync.Once                     // stop
	scratch [][]byte                      // used by run only
	full    atomic.Pointer[chan struct{}] // not nil while pendingBytes are reached; closed when there is space again

	mu         sync.Mutex
	ring       []command        // command n is at n & (len-1)
	head       uint64           // oldest number whose done was not called
	sent       uint64           // next number to send
	tail       uint64           // next number to assign
	accepted   uint64           // highest number that the state machine ever answered
	inFlight   int              // entries without an answered future
	flying     cargo            // of those entries
	lastFlight time.Time        // when the newest of them was sent
	batchTimes *roundTrips      // until the leader answers a batch
	broken     bool             // propose again when inFlight is 0
	failures   int              // consecutive broken attempts, for the delay
	leading    bool             // this node may create entries
	via        carrier          // set while another node leads and can be reached
	forwarded  []forwardedGroup // groups of other nodes that wait for an entry
	pace       pace
	window     *window
	closing    bool   // Propose refuses
	ended      bool   // no more results will come
	bytes      int64  // of commands whose done was not called
	noEffect   []byte // a command that changes nothing
	refused    map[uint64][]answer
	out        []answer // for the answering goroutine, in order
	stats      proposeStats
}

type proposeLimits struct {
	entryBytes    int
	entryCommands int
	inFlight      int
	pendingBytes  int64
}

type proposeStats struct {
	commands, entries, bytes uint64 // handed to raft, repetitions included
	errors, unknown          uint64 // entries that raft refused; entries whose outcome is unknown
	committed                uint64 // It counts the entries and batches that the log has.
	repeats                  uint64 // attempts that were repeated
	answered, refusals       uint64 // commands answered by the state machine; refused by Propose
}

// command is a command that waits for its result.
type command struct {
	data     []byte
	done     func(result []byte, err error)
	result   []byte
	err      error
	answered bool
}

func newProposer(node string, boot uint64, r applier, stamp func() int64, limits proposeLimits) *proposer {
	p := &proposer{
		node: node, boot: boot, raft: r, stamp: stamp, limits: limits,
		alone:      func([]byte) bool { return false },
		farthest:   func() time.Duration { return 0 },
		batchTimes: new(roundTrips),
		window:     newWindow(),
		kick:       make(chan struct{}, 1),
		answers:    make(chan struct{}, 1),
		flights:    make(chan flight, max(limits.inFlight, mostFlights)),
		stopped:    make(chan struct{}),
		idle:       make(chan struct{}, 1),
		waited:     make(chan struct{}),
		ring:       make([]command, 256),
		head:       1, sent: 1, tail: 1,
		refused: map[uint64][]answer{},
	}
	p.retries.first, p.retries.most = retryFirst, retryMost
	return p
}

// start starts the goroutines; stop ends them.
func (p *proposer) start() {
	p.wg.Go(p.run)
	p.wg.Go(p.answer)
	go func() {
		defer close(p.waited)
		p.wait()
	}()
}

// propose queues a command. See Node.Propose.
func (p *proposer) propose(data []byte, done func([]byte, error)) {
	trace.Mark(trace.Propose)
	p.mu.Lock()
	size := commandSize(data)
	var err error
	switch {
	case p.closing:
		err = ErrClosed
	case len(data) > p.limits.entryBytes:
		err = fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, len(data), p.limits.entryBytes)
	case p.bytes+size > 2*p.limits.pendingBytes:
		err = ErrOverloaded
	}
	if err != nil {
		ended := p.ended
		if !ended {
			p.refuse(answer{done: done, err: err})
		}
		p.mu.Unlock()
		if ended {
			done(nil, err) // the answering goroutine has ended
		}
		return
	}
	if p.tail-p.head == uint64(len(p.ring)) {
		p.grow()
	}
	*p.at(p.tail) = command{data: data, done: done}
	p.tail++
	p.bytes += size
	if p.isFullLocked() && p.full.Load() == nil {
		full := make(chan struct{})
		p.full.Store(&full)
	}
	wake := p.arrived()
	p.mu.Unlock()
	if wake {
		wakeup.Send(p.kick)
	}
}

// maySend reports whether another entry or batch may be sent now. p.mu is held.
func (p *proposer) maySend() bool {
	return (p.leading || p.via != nil) && p.hasRoom()
}

// hasUnsent reports whether commands wait to be sent. Only a leader has forwarded ones. p.mu is held.
func (p *proposer) hasUnsent() bool { return p.sent < p.tail || len(p.forwarded) > 0 }

// refuse answers a after every command that was accepted before it. p.mu is held.
func (p *proposer) refuse(a answer) {
	p.stats.refusals++
	if p.head == p.tail {
		p.out = append(p.out, a)
		wakeup.Send(p.answers)
		return
	}
	p.refused[p.tail-1] = append(p.refused[p.tail-1], a)
}

// commandSize returns the approximate memory of a waiting command.
func commandSize(data []byte) int64 { return int64(len(data)) + 96 }

func (p *proposer) at(n uint64) *command { return &p.ring[n&uint64(len(p.ring)-1)] }

func (p *proposer) grow() { p.resize(2 * len(p.ring)) }

func (p *proposer) resize(size int) {
	ring := make([]command, size)
	for n := p.head; n < p.tail; n++ {
		ring[n&uint64(size-1)] = *p.at(n)
	}
	p.ring = ring
}

// lead allows or forbids to create entries.
func (p *proposer) lead(leading bool) {
	p.mu.Lock()
	p.leading = leading
	var refused []forwardedGroup
	if leading {
		p.failures = 0
	} else {
		refused, p.forwarded = p.forwarded, nil
	}
	p.mu.Unlock()
	for _, f := range refused {
		f.done(raft.ErrNotLeader)
	}
	wakeup.Send(p.kick)
	wakeup.Send(p.idle)
}

// follow sets the carrier to the leader; nil means that the leader cannot be reached. Everything without a result is
// sent again first.
func (p *proposer) follow(via carrier) {
	p.mu.Lock()
	p.via = via
	if via != nil {
		p.broken, p.failures, p.batchTimes = true, 0, new(roundTrips)
	}
	p.mu.Unlock()
	wakeup.Send(p.kick)
	wakeup.Send(p.idle)
}

// repeatUnanswered proposes everything without a result again. It is for entries whose results this node will never see.
func (p *proposer) repeatUnanswered() {
	p.mu.Lock()
	p.broken = true
	p.mu.Unlock()
	wakeup.Send(p.kick)
}

// run sends entries until stop.
func (p *proposer) run() {
	pause := time.NewTimer(time.Hour)
	pause.Stop()
	defer pause.Stop()
	gather := time.NewTimer(time.Hour)
	gather.Stop()
	defer gather.Stop()
	pausing := false
	for {
		p.mu.Lock()
		pausing = pausing && p.failures > 0 // a new leadership starts without a delay
		if p.broken && p.inFlight == 0 && !pausing {
			p.broken = false
			p.sent = p.head
			p.stats.repeats++
			if p.failures > 0 {
				pause.Reset(p.pauseLength())
				pausing = true
			}
		}
		send := p.maySend() && !p.broken && !pausing && p.hasUnsent()
		if !send {
			p.pace.began = time.Time{} // a wait does not outlast a change of leader
		}
		send = send && p.isSpaced(gather) && (!p.leading || p.mayTake(gather))
		var first uint64
		var via carrier
		var forwarded []forwardedGroup
		switch {
		case !send:
		case !p.leading:
			via = p.via
			first = p.take(min(p.limits.entryBytes/2, forwardGather), p.limits.share())
		default:
			first, forwarded = p.takeEntry()
		}
		var f flight
		if send {
			f = flight{forwarded: forwarded, began: clock.Now(), cargo: cargoOf(p.scratch, forwarded), isBatch: via != nil}
			f.pending = max(p.tail-p.head, uint64(p.flying.commands+f.cargo.commands))
			p.inFlight++
			p.flying = cargo{p.flying.commands + f.cargo.commands, p.flying.bytes + f.cargo.bytes}
			p.lastFlight = f.began
		}
		p.mu.Unlock()

		if send {
			if via != nil {
				f.outcome = via.carry(first, p.scratch)
				clear(p.scratch)
			} else {
				f.outcome = p.raft.Apply(p.encode(first, forwarded), 0)
			}
			select {
			case p.flights <- f:
			case <-p.stopped:
				return
			}
			continue
		}
		select {
		case <-p.kick:
		case <-gather.C:
		case <-pause.C:
			pausing = false
		case <-p.stopped:
			return
		}
	}
}

// pauseLength returns the delay after consecutive broken attempts. p.mu is held.
func (p *proposer) pauseLength() time.Duration {
	return backoff.Pause(p.retries.first, p.retries.most, p.failures-1)
}

// wait processes the answers of raft until stop.
func (p *proposer) wait() {
	for {
		select {
		case f := <-p.flights:
			err := f.Error()
			p.mu.Lock()
			p.inFlight--
			p.flying = cargo{p.flying.commands - f.cargo.commands, p.flying.bytes - f.cargo.bytes}
			p.pace.took = clock.Since(f.began)
			if err == nil {
				p.window.recordCommit(p.pace.took, uint64(f.cargo.commands), f.pending)
				p.reopenLocked()
			}
			if f.isBatch && err == nil {
				p.batchTimes.add(p.pace.took)
			}
			switch {
			case err == nil && !p.broken:
				p.stats.committed++
				p.failures = 0
			case err == nil:
			default:
				if !p.broken {
					p.failures++
				}
				p.broken = true
				if notInLog(err) {
					p.stats.errors++
				} else {
					p.stats.unknown++
				}
			}
			more := p.broken || p.hasUnsent()
			ending := p.closing
			p.mu.Unlock()
			for _, g := range f.forwarded {
				g.done(err)
			}
			if more {
				wakeup.Send(p.kick)
			}
			if ending {
				wakeup.Send(p.idle)
			}
		case <-p.stopped:
			return
		}
	}
}

// drain refuses new commands and waits until all earlier ones are answered. It also returns if no answer can come: the
// node does not lead, cannot reach a leader, and nothing is in flight. It gives up when giveUp is closed.
func (p *proposer) drain(giveUp <-chan struct{}) {
	p.mu.Lock()
	p.closing = true
	p.mu.Unlock()
	for {
		p.mu.Lock()
		done := p.inFlight == 0 && (p.head == p.tail || !p.leading && p.via == nil)
		p.mu.Unlock()
		if done {
			return
		}
		select {
		case <-p.idle:
		case <-giveUp:
			return
		}
	}
}

// stop answers all remaining commands with ErrClosed and waits for the goroutines. Apply must not block any more. Raft
// never answers some entries if it is shut down at the wrong moment. The goroutine that waits for such an entry ends
// only after Close; giveUp or stuckAfter ends the wait for it.
func (p *proposer) stop(giveUp <-chan struct{}) {
	p.once.Do(func() {
		p.mu.Lock()
		p.closing = true
		for n := p.head; n < p.tail; n++ {
			if c := p.at(n); !c.answered {
				c.err, c.answered = ErrClosed, true
			}
		}
		p.advance()
		p.ended = true
		p.mu.Unlock()
		close(p.stopped)
		wakeup.Send(p.answers)
	})
	p.wg.Wait()
	select {
	case <-p.waited:
	case <-giveUp:
	case <-time.After(stuckAfter):
	}
}
