package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/clock"
)

// protoRaft is the protocol of raft on the cluster port.
const protoRaft = "madang-raft/1"

const (
	// raftIOTime bounds a call with entries. The largest entry of 16 MiB needs 2.2 Mbit/s. A connection to a node that has
	// vanished ends much earlier (link.Port).
	raftIOTime = time.Minute
	raftPool   = 3 // idle connections kept per node
	// voteRetryTime is how long a failed request for a vote is repeated. Later, the next election makes a new one.
	voteRetryTime = 500 * time.Millisecond
)

// raftTransport is raft's transport over the cluster port. Raft's own transport trusts what an RPC says about its
// sender. This one accepts an RPC only if it names the node whose certificate opened the connection.
//
// Outgoing calls use two instances of raft.NetworkTransport, since each has one deadline for all calls. Incoming calls
// use one instance per node, since raft does not report by which connection a call came.
type raftTransport struct {
	*raft.NetworkTransport                        // outgoing calls
	urgent                 *raft.NetworkTransport // outgoing calls whose answer is useless when late

	heartbeats  heartbeats
	onHeartbeat func(id string, hasAnswered bool) // gets the outcome of each heartbeat; set before raft starts
	announcers  sync.Map                          // its keys are the *announcer of each pipeline
	// committed is the leader's commit index in the second append that arrived, and 0 before that. The leader may have
	// made the first one before this node's start. Raft itself only reports how much of the index this node has.
	committed atomic.Uint64
	appends   atomic.Uint64 // received appends with a commit index
	// term returns raft's current term; nil until raft has started.
	term atomic.Pointer[func() uint64]
	// checkHistory can refuse an append before raft gets it. It is set before raft starts, and may be nil.
	checkHistory func(call *raft.AppendEntriesRequest, currentTerm func() uint64) error
	// skipCompacted is Node.skipCompacted. It is set before raft starts.
	skipCompacted func(call *raft.AppendEntriesRequest)
	preempt       func() // See Config.Preempt.
	// leads is called by replicates; nil until raft has started.
	leads atomic.Pointer[func(term uint64, id raft.ServerID, at raft.ServerAddress) bool]

	port         *link.Port
	moves        *moves             // set before raft starts
	address      raft.ServerAddress // at which other nodes reach this one
	log          *slog.Logger
	rpcs         chan raft.RPC
	done         chan struct{}
	running      sync.WaitGroup
	gate         atomic.Bool // calls of other nodes are accepted
	sendSnapshot func(raft.ServerID, raft.ServerAddress, *streamWriter, func(data io.Reader, size int64) error) error

	suspended    atomic.Bool   // No calls are made, and those of other nodes are refused.
	leaderCommit atomic.Uint64 // It is the commit index in the newest append.
	hasReceived  atomic.Bool   // See meteredConn.

	mu     sync.Mutex
	in     map[string]*inbound
	out    map[*watched]struct{} // outgoing connections
	closed bool
}

// newRaftTransport registers the raft protocol on a port. urgentTime bounds heartbeats and the request to take over
// leadership.
func newRaftTransport(port *link.Port, address string, urgentTime time.Duration, log *slog.Logger) *raftTransport {
	t := &raftTransport{
		port: port, address: raft.ServerAddress(address), log: log, rpcs: make(chan raft.RPC), done: make(chan struct{}),
		in: map[string]*inbound{}, out: map[*watched]struct{}{}, onHeartbeat: func(string, bool) {},
		skipCompacted: func(*raft.AppendEntriesRequest) {}, moves: &moves{},
	}
	t.NetworkTransport = t.network(&dialer{t: t, done: t.done}, raftIOTime)
	t.urgent = t.network(&dialer{t: t, done: t.done}, urgentTime)
	port.Handle(protoRaft, t.serve)
	return t
}

func (t *raftTransport) network(s raft.StreamLayer, timeout time.Duration) *raft.NetworkTransport {
	return raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: s, MaxPool: raftPool, MaxRPCsInFlight: pipelineCalls, Timeout: timeout, Logger: newHCLogger(t.log, "raft"),
	})
}

// open accepts calls of other nodes. Before that, a node with an empty disk refuses them. A cluster may know a former
// disk under the node's name and address. It would send its log to the node, and the node could vote twice in a term in
// which the former disk has voted.
func (t *raftTransport) open() { t.gate.Store(true) }

var errSuspended = errors.New("the node takes no part in raft now: its disk hangs, or it lets another node lead")

// suspend suspends the transport; see stalls and watchCommits. It ends running calls, makes no new ones and refuses
// those of other nodes. suspend(false) resumes it.
func (t *raftTransport) suspend(on bool) {
	t.suspended.Store(on)
	if !on {
		return
	}
	t.mu.Lock()
	out := slices.Collect(maps.Keys(t.out))
	t.mu.Unlock()
	for _, c := range out {
		_ = c.Conn.Close() // raft closes the rest
	}
}

// LocalAddr implements raft.Transport.
func (t *raftTransport) LocalAddr() raft.ServerAddress { return t.address }

// EncodePeer implements raft.Transport. Raft calls it for each message that it builds.
func (t *raftTransport) EncodePeer(id raft.ServerID, at raft.ServerAddress) []byte {
	if t.preempt != nil {
		t.preempt()
	}
	return t.NetworkTransport.EncodePeer(id, at)
}

// Close ends all connections and with them all running calls, which would otherwise wait for their timeouts. It does
// not close the port.
func (t *raftTransport) Close() error {
	t.mu.Lock()
	again := t.closed
	t.closed = true
	networks, out := []*raft.NetworkTransport{t.NetworkTransport, t.urgent}, slices.Collect(maps.Keys(t.out))
	for _, in := range t.in {
		networks = append(networks, in.trans)
	}
	t.mu.Unlock()
	if again {
		return nil
	}
	var errs []error
	for _, n := range networks {
		errs = append(errs, n.Close()) // before done: raft logs an error when a network that is open accepts no more
	}
	close(t.done)
	for _, n := range networks {
		n.CloseStreams()
	}
	for _, c := range out {
		_ = c.Conn.Close() // raft closes the rest
	}
	t.running.Wait()
	return errors.Join(errs...)
}

// target returns an address for the dialer, with the id of the node that must be there.
func target(id raft.ServerID, at raft.ServerAddress) raft.ServerAddress {
	return raft.ServerAddress(string(id) + "\x00" + string(at))
}

// AppendEntriesPipeline implements raft.Transport.
func (t *raftTransport) AppendEntriesPipeline(id raft.ServerID, at raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.suspended.Load() {
		return nil, errSuspended
	}
	p, err := t.NetworkTransport.AppendEntriesPipeline(id, target(id, at))
	if err != nil {
		return nil, err
	}
	w := newPipeline(p, t.heartbeats.roundTripsTo(id))
	t.announce(id, at, w)
	go w.relay()
	return w, nil
}

// AppendEntries implements raft.Transport.
func (t *raftTransport) AppendEntries(id raft.ServerID, at raft.ServerAddress, args *raft.AppendEntriesRequest,
	resp *raft.AppendEntriesResponse,
) error {
	if t.suspended.Load() {
		return errSuspended
	}
	if isHeartbeat(args) {
		began := clock.Now()
		err := t.urgent.AppendEntries(id, target(id, at), args, resp)
		t.heartbeats.record(id, began, err)
		t.onHeartbeat(string(id), err == nil)
		return err
	}
	limitAppend(args)
	return t.appendUntilAnswered(id, at, args, resp)
}

// RequestVote implements raft.Transport.
func (t *raftTransport) RequestVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestVoteRequest,
	resp *raft.RequestVoteResponse,
) error {
	return t.askForVote(func() error { return t.NetworkTransport.RequestVote(id, target(id, at), args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *raftTransport) RequestPreVote(id raft.ServerID, at raft.ServerAddress, args *raft.RequestPreVoteRequest,
	resp *raft.RequestPreVoteResponse,
) error {
	return t.askForVote(func() error { return t.NetworkTransport.RequestPreVote(id, target(id, at), args, resp) })
}

// askForVote makes a call of an election, and repeats it if it fails at once. The idle connections to a node are dead
// after its restart or a loss of the link. Raft would spend one election timeout on each of them.
func (t *raftTransport) askForVote(call func() error) error {
	began := clock.Now()
	for tries := 0; ; tries++ {
		if t.suspended.Load() {
			return errSuspended
		}
		if err := call(); err == nil || tries == raftPool || clock.Since(began) >= voteRetryTime {
			return err
		}
	}
}

// InstallSnapshot implements raft.Transport.
func (t *raftTransport) InstallSnapshot(id raft.ServerID, at raft.ServerAddress, args *raft.InstallSnapshotRequest,
	resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	if t.suspended.Load() {
		return errSuspended
	}
	if has, err := t.hasSnapshotEntries(id, at, args); has || err != nil {
		resp.Term, resp.Success = args.Term, has
		return err
	}
	send := func(data io.Reader, size int64) error {
		args.Size = size
		return t.NetworkTransport.InstallSnapshot(id, target(id, at), args, resp, data)
	}
	if stream, ok := data.(*streamWriter); ok {
		return t.sendSnapshot(id, at, stream, send)
	}
	return send(data, args.Size)
}

// TimeoutNow implements raft.Transport.
func (t *raftTransport) TimeoutNow(id raft.ServerID, at raft.ServerAddress, args *raft.TimeoutNowRequest,
	resp *raft.TimeoutNowResponse,
) error {
	if t.suspended.Load() {
		return errSuspended
	}
	return t.urgent.TimeoutNow(id, target(id, at), args, resp)
}

// dialer is the stream layer for outgoing calls. It accepts no connections.
type dialer struct {
	t    *raftTransport
	done chan struct{}
}

func (d *dialer) Dial(at raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	id, address, ok := strings.Cut(string(at), "\x00")
	if !ok {
		return nil, fmt.Errorf("address %q without a node", at)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	go func() { // when raft stops it waits for its calls, and a node that is down does not answer soon
		select {
		case <-d.done:
			cancel()
		case <-ctx.Done():
		}
	}()
	c, err := d.t.port.Dial(ctx, d.t.moves.addressOf(id, address), protoRaft, id)
	if err != nil {
		return nil, err
	}
	t := d.t
	w := &watched{Conn: c}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		_ = c.Close()
		return nil, raft.ErrTransportShutdown
	}
	if t.suspended.Load() {
		_ = c.Close()
		return nil, errSuspended
	}
	t.out[w] = struct{}{}
	w.ended = func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.out, w)
	}
	return w, nil
}

func (d *dialer) Accept() (net.Conn, error) {
	<-d.done
	return nil, net.ErrClosed
}
func (d *dialer) Close() error   { return nil }
func (d *dialer) Addr() net.Addr { return d.t.port.Addr() }

// acceptor is the stream layer for the calls of one other node. It makes no connections.
type acceptor struct {
	t       *raftTransport
	streams chan net.Conn
	done    chan struct{}
}

func (a *acceptor) Accept() (net.Conn, error) {
	select {
	case c := <-a.streams:
		return c, nil
	case <-a.done:
		return nil, net.ErrClosed
	}
}
func (a *acceptor) Close() error   { return nil }
func (a *acceptor) Addr() net.Addr { return a.t.port.Addr() }

func (a *acceptor) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

// watched is a connection that calls ended when it is closed.
type watched struct {
	net.Conn
	once  sync.Once
	ended func()
}

func (w *watched) Close() error {
	err := w.Conn.Close()
	w.once.Do(w.ended)
	return err
}

var (
	_ raft.Transport   = (*raftTransport)(nil)
	_ raft.WithPreVote = (*raftTransport)(nil)
	_ raft.WithClose   = (*raftTransport)(nil)
)
