package cluster

import (
	"errors"
	"net"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
)

// inbound has the calls of one other node.
type inbound struct {
	streams chan net.Conn
	trans   *raft.NetworkTransport
}

// serve passes a connection of a node to raft and waits until it ends.
func (t *raftTransport) serve(c *link.Conn) {
	in := t.inboundOf(c.Peer)
	if in == nil {
		return
	}
	end := make(chan struct{})
	select {
	case in.streams <- &watched{Conn: c, ended: func() { close(end) }}:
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
		in = &inbound{streams: make(chan net.Conn)}
		in.trans = t.network(&acceptor{t: t, streams: in.streams, done: t.done}, raftIOTime)
		in.trans.SetHeartbeatHandler(func(rpc raft.RPC) { t.handleHeartbeat(peer, rpc) })
		t.in[peer] = in
		t.running.Go(func() { t.relay(peer, in.trans) })
	}
	return in
}

// relay passes on the calls of a node if they name that node as their sender.
func (t *raftTransport) relay(peer string, from *raft.NetworkTransport) {
	for {
		select {
		case rpc := <-from.Consumer():
			if !t.acceptsCall(peer, rpc) {
				continue
			}
			if call, ok := rpc.Command.(*raft.AppendEntriesRequest); ok && call.LeaderCommitIndex > 0 && t.appends.Add(1) == 2 {
				t.committed.Store(call.LeaderCommitIndex)
			}
			select {
			case t.rpcs <- rpc:
			case <-t.done:
				return
			}
		case <-t.done:
			return
		}
	}
}

func (t *raftTransport) handleHeartbeat(peer string, rpc raft.RPC) {
	t.mu.Lock()
	f := t.heartbeat
	t.mu.Unlock()
	switch {
	case !t.acceptsCall(peer, rpc):
	case f != nil:
		f(rpc)
	default:
		rpc.Respond(nil, raft.ErrTransportShutdown)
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
		rpc.Respond(nil, ErrStalled)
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

// SetHeartbeatHandler implements raft.Transport.
func (t *raftTransport) SetHeartbeatHandler(f func(raft.RPC)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heartbeat = f
}
