package cluster

import (
	"errors"
	"net"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
)

// inbound has the calls of one other node.
type inbound struct {
	streams    chan net.Conn
	trans      *raft.NetworkTransport
	heartbeats chan raft.RPC // 1-buffered: has its response already, and waits for raft
}

// serve passes a connection of a node to raft and waits until it ends.
func (t *raftTransport) serve(c *link.Conn) {
	in := t.inboundOf(c.Peer)
	if in == nil {
		return
	}
	end := make(chan struct{})
	select {
	case in.streams <- &watched{Conn: &meteredConn{Conn: c, hasReceived: &t.hasReceived}, ended: func() { close(end) }}:
	case <-t.done:
		return
	}
	select {
	case <-end:
	case <-t.done:
	}
}

func (t *raftTransport) inboundOf(peer string) *inbound {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil
	}
	in := t.in[peer]
	if in == nil {
		in = &inbound{streams: make(chan net.Conn), heartbeats: make(chan raft.RPC, 1)}
		in.trans = t.network(&acceptor{t: t, streams: in.streams, done: t.done}, raftIOTime)
		in.trans.SetHeartbeatHandler(func(rpc raft.RPC) { t.handleHeartbeat(peer, in, rpc) })
		t.in[peer] = in
		t.running.Go(func() { t.relay(peer, in) })
	}
	return in
}

// relay passes on the calls of a node if they name that node as their sender.
func (t *raftTransport) relay(peer string, in *inbound) {
	for {
		var rpc raft.RPC
		select {
		case rpc = <-in.heartbeats:
		case rpc = <-in.trans.Consumer():
			if !t.acceptsCall(peer, rpc) {
				continue
			}
			if call, ok := rpc.Command.(*raft.AppendEntriesRequest); ok {
				if err := t.checkAppend(call); err != nil {
					rpc.Respond(nil, err)
					continue
				}
				t.recordCommit(call)
				limitCommit(call)
				t.skipCompacted(call)
			}
		case <-t.done:
			return
		}
		select {
		case t.rpcs <- rpc:
		case <-t.done:
			return
		}
	}
}

// checkAppend returns the error of checkHistory. It refuses an append until raft's term is known.
func (t *raftTransport) checkAppend(call *raft.AppendEntriesRequest) error {
	switch currentTerm := t.term.Load(); {
	case t.checkHistory == nil:
		return nil
	case currentTerm == nil:
		return raft.ErrTransportShutdown
	default:
		return t.checkHistory(call, *currentTerm)
	}
}

// recordCommit records the leader's commit index, so it must precede limitCommit. It sets t.committed at the second
// append with a commit index.
func (t *raftTransport) recordCommit(call *raft.AppendEntriesRequest) {
	t.leaderCommit.Store(call.LeaderCommitIndex)
	if call.LeaderCommitIndex > 0 && t.appends.Add(1) == 2 {
		t.committed.Store(call.LeaderCommitIndex)
	}
}

// limitCommit lowers the commit index of an append to the append's last entry. Raft would also commit later entries of
// this node, which it has not compared with the leader's. Those may come from a replaced leader.
func limitCommit(call *raft.AppendEntriesRequest) {
	call.LeaderCommitIndex = min(call.LeaderCommitIndex, lastOf(call).index)
}

// answerHeartbeats makes the transport respond to heartbeats, once raft has started. term returns raft's current term.
func (t *raftTransport) answerHeartbeats(term func() uint64) { t.term.Store(&term) }

// handleHeartbeat responds to a heartbeat at once, and then queues it for raft's main loop. So a slow disk delays no
// response. Success means only that this node knows no newer term.
func (t *raftTransport) handleHeartbeat(peer string, in *inbound, rpc raft.RPC) {
	if !t.acceptsCall(peer, rpc) {
		return
	}
	currentTerm := t.term.Load()
	if currentTerm == nil {
		rpc.Respond(nil, raft.ErrTransportShutdown)
		return
	}
	call, term := rpc.Command.(*raft.AppendEntriesRequest), (*currentTerm)()
	rpc.Respond(&raft.AppendEntriesResponse{Term: term, Success: call.Term >= term}, nil)
	select {
	case in.heartbeats <- raft.RPC{Command: call, RespChan: make(chan raft.RPCResponse, 1)}:
	default: // an earlier heartbeat still waits
	}
}

// errNotAdmitted refuses calls to a node that no cluster has admitted.
var errNotAdmitted = errors.New("this node's disk is empty and no cluster has admitted it yet")

// errNotYourself refuses a call whose sender is not the node of the certificate.
var errNotYourself = errors.New("the certificate is another node's")

// acceptsCall reports whether a call may be processed: it names the node it came from, and the transport is open and not
// suspended. It refuses all other calls.
func (t *raftTransport) acceptsCall(peer string, rpc raft.RPC) bool {
	if !t.gate.Load() {
		rpc.Respond(nil, errNotAdmitted)
		return false
	}
	if t.suspended.Load() {
		rpc.Respond(nil, errSuspended)
		return false
	}
	h, ok := rpc.Command.(raft.WithRPCHeader)
	if ok && string(h.GetRPCHeader().ID) == peer {
		return true
	}
	t.log.Warn("refused a raft call whose sender does not match its certificate", "node", peer)
	rpc.Respond(nil, errNotYourself)
	return false
}

// Consumer implements raft.Transport.
func (t *raftTransport) Consumer() <-chan raft.RPC { return t.rpcs }

// SetHeartbeatHandler implements raft.Transport, and drops the handler. Raft's handler changes the term outside the
// main loop. A replaced leader can then append an entry with its successor's term, and keep it in place of the
// successor's entry (https://github.com/hashicorp/raft/issues/695).
func (*raftTransport) SetHeartbeatHandler(func(raft.RPC)) {}
