package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/internal/wakeup"
)

// Node is a running raft node. All methods are safe for concurrent use.
type Node struct {
	cfg   Config
	log   *slog.Logger
	boot  uint64
	sm    StateMachine
	fail  *failure
	logs  *logStore
	holds logHolds
	snaps *snapshotStore
	skips *skips
	fsm   *fsm
	prop  *proposer
	trans io.Closer // raft's transport
	raft  *raft.Raft

	fresh            atomic.Bool              // the node has never been in a cluster
	waits            atomic.Pointer[string]   // see Waiting
	openTransport    func()                   // opens raft's transport to other nodes
	suspendTransport func(on bool)            // suspends and resumes raft's transport; nil for a node without a cluster
	committed        func() uint64            // see raftTransport.committed; nil without a cluster
	handOverTerm     atomic.Uint64            // the last term in which this node tried to hand leadership over
	gaveWayAt        atomic.Int64             // its last such attempt, by Config.Monotonic; 0 = none
	admitMu          slowMutex                // one change of the members or promise at a time; guards admitted and permits
	admitted         map[string]uint64        // boots of fresh nodes that this leader has admitted
	permits          map[string]time.Duration // nodes that were named with Add, and until when they may join
	mayBeAdmitted    bool                     // a request to join had an unknown outcome; only join uses it
	inviteMu         sync.Mutex
	invited          string // address of a member that has invited this node
	contact          contact
	peers            *peer.Peers
	listeners        map[string]*memberListener // by protocol
	differs          differing
	newUntil         atomic.Int64 // until when, by Config.Monotonic, the cluster counts as just founded; see level.go

	leading atomic.Bool   // this node leads and has applied everything before
	ready   chan struct{} // closed once
	seenFSM atomic.Uint64 // last index that the fsm has processed

	savedDisks   link.Disks               // The file disks has these ids. After the start only watchSeat uses them.
	hasLostSeat  bool                     // A clone has run in place of this process. Only watchSeat uses it.
	hasNewDisk   atomic.Bool              // This node or a caller has an id that the other may not know.
	foreignSeeds atomic.Pointer[[]string] // See ForeignSeeds.
	moves        moves

	transfers sync.Map // of *progress, by receiver
	stalls    *stalls
	stallSeen chan struct{} // 1-buffered: the disk has begun or ceased to hang

	behind     atomic.Pointer[error] // See Behind.
	isYielding atomic.Bool           // See watchCommits.
	suspendMu  sync.Mutex            // updateSuspension holds it.

	timeSteps atomic.Uint64
	grown     chan struct{} // 1-buffered: a snapshot is due by the size or the age of the log
	observer  *raft.Observer
	seen      chan raft.Observation // 1-buffered: the leader has changed

	timeMu   sync.Mutex // guards the following fields
	time     logTime
	applied  int64 // log time of the last applied entry, ms
	timeLead bool  // this node stamps entries; applied entries do not change its log time

	alignMu slowMutex // guards aligned
	aligned alignment

	changeMu sync.Mutex
	change   chan struct{} // closed at the next change of the leader

	stop    context.CancelFunc
	ctx     context.Context
	watched chan struct{}  // closed when watch has ended
	wg      sync.WaitGroup // the other goroutines
	closed  chan struct{}  // closed at the end of the first Close
	once    sync.Once
	err     error // of Close; read it only after closed is closed
}

func newNode(cfg Config, boot uint64, sm StateMachine, fail *failure, logs *logStore, snaps *snapshotStore,
	trans io.Closer,
) *Node {
	n := &Node{
		cfg: cfg, log: cfg.Logger.With("component", "cluster"), boot: boot, sm: sm, fail: fail, logs: logs, snaps: snaps,
		trans: trans, admitted: map[string]uint64{}, permits: map[string]time.Duration{},
		admitMu: newSlowMutex(),
		alignMu: newSlowMutex(),
		ready:   make(chan struct{}),
		grown:   make(chan struct{}, 1),
		seen:    make(chan raft.Observation, 1),
		change:  make(chan struct{}),
		closed:  make(chan struct{}),
		watched: make(chan struct{}),
		stalls:  newStalls(&cfg), stallSeen: make(chan struct{}, 1),
	}
	n.peers = n.newPeers()
	logs.stalls = n.stalls
	logs.grown = func() { wakeup.Send(n.grown) }
	n.ctx, n.stop = context.WithCancel(context.Background())
	_, n.applied = sm.Applied()
	n.time.start(time.Duration(n.applied)*time.Millisecond, cfg.Monotonic())
	n.loadJump()
	// run sets the proposer's raft before it starts the proposer.
	n.prop = newProposer(cfg.NodeID, boot, nil, n.stamp, proposeLimits{
		entryBytes: cfg.MaxEntryBytes, entryCommands: cfg.MaxEntryCommands,
		inFlight: cfg.InFlight, pendingBytes: cfg.PendingBytes,
	})
	n.prop.alone = cfg.Alone
	n.fsm = &fsm{
		node: cfg.NodeID, boot: boot, sm: sm, fail: fail, snaps: snaps, logs: logs, clock: cfg.Clock,
		apply:   n.applyOrSkip,
		resolve: n.prop.resolve, repeatUnanswered: n.prop.repeatUnanswered, applied: n.observe, seen: n.seenFSM.Store,
	}
	return n
}

// run starts the node's goroutines. r runs already.
func (n *Node) run(r *raft.Raft) {
	n.raft = r
	n.logs.started.Store(true)
	n.prop.raft = entryLog{n}
	n.prop.start()
	n.observer = raft.NewObserver(n.seen, false, func(o *raft.Observation) bool {
		_, isLeaderChange := o.Data.(raft.LeaderObservation)
		return isLeaderChange
	})
	r.RegisterObserver(n.observer)
	go func() {
		defer close(n.watched)
		n.watch()
	}()
	n.wg.Go(n.snapshotBySize)
	if n.cfg.LogAge > 0 {
		n.wg.Go(n.expireLog)
	}
	n.wg.Go(n.watchStalls)
	n.wg.Go(n.watchDiskSpeed)
	n.wg.Go(n.keepLevel)
	n.wg.Go(n.keepSkips)
	n.wg.Go(n.keepTime)
	n.wg.Go(n.releaseLog)
	if n.cfg.Compare != nil && n.cfg.CompareEvery > 0 {
		n.wg.Go(n.keepComparing)
	}
	n.openListeners()
	if port := n.cfg.Port; port != nil {
		port.Handle(protoForward, n.takeForwarded)
		port.Handle(protoMembers, n.answerMember)
		port.Handle(protoStore, n.sendStore)
		port.Handle(peer.Protocol, func(c *link.Conn) { n.peers.Serve(n.ctx, c) })
		n.wg.Go(port.Serve)
		n.wg.Go(func() { n.peers.Run(n.ctx) })
		n.wg.Go(n.forward)
		n.wg.Go(n.maintainMembers)
		n.wg.Go(n.noticeRemoval)
		n.wg.Go(n.watchSeat)
		n.wg.Go(func() {
			if err := n.join(n.ctx); err != nil {
				_ = n.fail.report(fmt.Errorf("join a cluster: %w", err))
			}
		})
	}
}

// snapshotBySize takes a snapshot when the log has grown by Config.SnapshotBytes, or has segments that are too old.
// Raft itself only counts entries.
func (n *Node) snapshotBySize() {
	for {
		select {
		case <-n.grown:
		case <-n.ctx.Done():
			return
		}
		done := make(chan error, 1)
		go func() { done <- n.raft.Snapshot().Error() }()
		select {
		case <-n.ctx.Done():
			<-done //nolint:errcheck // Close stops raft, which answers
			return
		case err := <-done:
			if err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) && !errors.Is(err, raft.ErrRaftShutdown) {
				n.log.Warn("snapshot failed, the log keeps growing", "err", err)
			}
		}
	}
}

func (n *Node) broadcast() {
	n.changeMu.Lock()
	close(n.change)
	n.change = make(chan struct{})
	n.changeMu.Unlock()
}

// Propose proposes a command and takes ownership of cmd. It never blocks. done is called exactly once, in the order of
// the calls of Propose, from one goroutine of the node, and must not block. It gets the result of the state machine, or
// an error:
//
//	ErrTooLarge, ErrOverloaded   not in the log
//	ErrForgotten                 applied, result lost (only after a snapshot was received)
//	ErrClosed                    Close was called before the outcome was known
//
// While there is no leader or the outcome of an attempt is unknown, the command is proposed again and done waits. The
// caller must not modify the result. After Close has returned, Propose calls done itself.
func (n *Node) Propose(cmd []byte, done func(result []byte, err error)) { n.prop.propose(cmd, done) }

// SetNoEffect sets the encoding of a command that changes nothing. The node proposes it to measure an idle disk that
// seems slow.
func (n *Node) SetNoEffect(cmd []byte) {
	n.prop.mu.Lock()
	defer n.prop.mu.Unlock()
	n.prop.noEffect = cmd
}

// ProposeWait proposes a command and waits for its result. If ctx ends first, it returns an error that matches
// ErrUnknown and the cause.
func (n *Node) ProposeWait(ctx context.Context, cmd []byte) ([]byte, error) {
	type outcome struct {
		result []byte
		err    error
	}
	c := make(chan outcome, 1)
	n.Propose(cmd, func(result []byte, err error) { c <- outcome{result, err} })
	select {
	case o := <-c:
		return o.result, o.err
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrUnknown, context.Cause(ctx))
	}
}

// NodeID returns the id of the node.
func (n *Node) NodeID() string { return n.cfg.NodeID }

// Boot returns the number of this start of the node. It rises with every start, and by far more than one.
func (n *Node) Boot() uint64 { return n.boot }

// IsLeader reports whether this node leads and has applied everything that was committed before.
func (n *Node) IsLeader() bool { return n.leading.Load() }

// Leader returns the id of the leader, "" when none is known.
func (n *Node) Leader() string {
	_, id := n.raft.LeaderWithID()
	return string(id)
}

// LeaderChanges returns a channel that is closed when leader or leadership may have changed. Call it again after that.
func (n *Node) LeaderChanges() <-chan struct{} {
	n.changeMu.Lock()
	defer n.changeMu.Unlock()
	return n.change
}

// Term returns raft's term.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// Ready returns a channel that is closed when everything committed before this node's start is applied. On a leader
// this is everything before its leadership; on a follower, what the leader has reported as committed. The channel stays
// closed.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Pending returns the number of commands without an answer and their approximate memory.
func (n *Node) Pending() (commands int, bytes int64) { return n.prop.pending() }

// Space returns nil while less than Config.PendingBytes and a window of commands wait. Otherwise it returns a channel that is closed when
// there is space again. Callers should hold back the messages of their clients until then. It costs one atomic load.
func (n *Node) Space() <-chan struct{} { return n.prop.space() }

// FreeCommands returns how many more commands the window admits.
func (n *Node) FreeCommands() int { return n.prop.freeCommands() }

// IsOverloaded reports whether callers that cannot wait for Space should refuse their requests. On a slow node it allows more
// commands than Space does. Otherwise the waiting callers would take all the space.
func (n *Node) IsOverloaded() bool { return n.prop.isOverloaded() }

// SetPendingBytes changes Config.PendingBytes. A value of 0 or less changes nothing.
func (n *Node) SetPendingBytes(bytes int64) { n.prop.setPending(bytes) }

// Failed delivers one error when the node cannot continue: a disk that cannot be written, or an entry that cannot be
// decoded or applied. The node then writes and applies nothing. The process should log the error and exit.
func (n *Node) Failed() <-chan error { return n.fail.out }

// Close refuses new commands and waits until earlier ones are answered, if this node leads. It then hands leadership to
// another voter, if there is one, and stops. ctx bounds the waiting; commands without an answer then get ErrClosed. On
// return all files are closed and nothing more is applied, unless the error says that raft did not stop in time.
func (n *Node) Close(ctx context.Context) error {
	n.once.Do(func() {
		n.err = n.close(ctx)
		close(n.closed)
	})
	<-n.closed
	return n.err
}

func (n *Node) close(ctx context.Context) error {
	wait, cancel := context.WithCancel(ctx)
	defer cancel()
	watching := make(chan struct{})
	go func() {
		defer close(watching)
		select {
		case <-n.fail.set:
			cancel()
		case <-wait.Done():
		}
	}()
	n.prop.drain(wait.Done())
	n.HandOver(wait)
	n.stop()
	<-n.watched
	n.raft.DeregisterObserver(n.observer)

	var errs []error
	if n.cfg.Port != nil { // raft waits for its calls to end, and closing the transport ends them
		errs = append(errs, n.trans.Close())
	}
	down := make(chan error, 1)
	go func() { down <- n.raft.Shutdown().Error() }()
	select {
	case err := <-down:
		errs = append(errs, err)
	case <-ctx.Done():
		// Raft is stuck, most likely in a write. Its files must not be closed while it uses them.
		select {
		case err := <-down:
			errs = append(errs, err)
		case <-time.After(stuckAfter):
			if n.cfg.Port != nil {
				go n.cfg.Port.Close() //nolint:errcheck // it waits for what raft does not answer
			}
			return fmt.Errorf("raft did not stop: %w", context.Cause(ctx))
		}
	}
	if n.cfg.Port != nil {
		errs = append(errs, n.cfg.Port.Close())
	}
	n.wg.Wait()
	n.prop.stop(wait.Done())
	cancel()
	<-watching
	errs = append(errs, n.trans.Close(), n.logs.Close())
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("close node: %w", err)
	}
	return nil
}

// stuckAfter is the time that raft gets to stop when the caller's ctx has already ended.
const stuckAfter = time.Second

// ticks yields once per interval until the node closes.
func (n *Node) ticks(interval time.Duration) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		t := time.NewTicker(interval)
		defer t.Stop()
		for {
			select {
			case now := <-t.C:
				if !yield(now) {
					return
				}
			case <-n.ctx.Done():
				return
			}
		}
	}
}
