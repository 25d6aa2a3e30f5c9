package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/clock"
)

// readPeerStream reads the stream of another node.
func (n *Node) readPeerStream(c *link.Conn) {
	p := n.peers
	select {
	case <-p.listens:
	case <-n.ctx.Done():
		return
	}
	if !n.IsMember(c.Peer) {
		return // not a member, or this node does not know it yet; the other node tries again
	}
	p.mu.Lock()
	from := p.node(c.Peer)
	from.from, from.wants, from.earlyAnswers = c, map[string]struct{}{}, nil
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if from.from == c { // else a newer stream has replaced this one
			from.from, from.wants, from.earlyAnswers = nil, map[string]struct{}{}, nil
		}
	}()
	r := bufio.NewReaderSize(c, 16<<10)
	for {
		if err := p.handleFrame(r, c); err != nil {
			if !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
				n.log.Debug("stream from another node ended", "node", c.Peer, "err", err)
			}
			return
		}
	}
}

// handleFrame reads and handles one frame.
func (p *Peers) handleFrame(r io.Reader, c *link.Conn) error {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return err
	}
	size := binary.BigEndian.Uint32(length[:])
	if size > peerFrame {
		return fmt.Errorf("%w: %d bytes", errPeerFrame, size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	msg, err := decodePeerFrame(b)
	if err != nil {
		return err
	}
	p.mu.Lock()
	h := p.handler
	from := p.node(c.Peer)
	current := from.from == c
	switch {
	case !current:
	case msg.kind == kindWant:
		from.wants[msg.key] = struct{}{}
	case msg.kind == kindUnwant:
		delete(from.wants, msg.key)
	case msg.kind == kindAnswer:
		p.answered(c.Peer, msg.number, msg.data)
	}
	p.mu.Unlock()
	switch {
	case msg.kind == kindValue && h.OnValue != nil:
		h.OnValue(msg.key, msg.slot, msg.data)
	case msg.kind == kindWant && current:
		p.queueValues(c.Peer, msg.key)
	case msg.kind == kindAsk && h.OnQuestion != nil:
		h.OnQuestion(msg.data, func(answer []byte) { p.answer(c.Peer, msg.number, answer) })
	}
	return nil
}

// keepPeers keeps a stream open to every other member.
func (n *Node) keepPeers() {
	select {
	case <-n.peers.listens:
	case <-n.ctx.Done():
		return
	}
	t := time.NewTicker(peerTend)
	defer t.Stop()
	var running sync.WaitGroup
	defer running.Wait()
	streams := map[Member]context.CancelFunc{}
	for {
		members := n.Members()
		for _, m := range members {
			m.Voter = false // the stream does not depend on whether the member votes
			if streams[m] == nil && m.ID != n.cfg.NodeID {
				ctx, cancel := context.WithCancel(n.ctx)
				streams[m] = cancel
				running.Go(func() { n.keepPeerStream(ctx, m) })
			}
		}
		for m, cancel := range streams {
			if !slices.ContainsFunc(members, func(o Member) bool { return o.ID == m.ID && o.Address == m.Address }) && len(members) > 0 {
				cancel()
				delete(streams, m)
			}
		}
		n.peers.keepOnly(members)
		select {
		case <-t.C:
		case <-n.ctx.Done():
			for _, cancel := range streams {
				cancel()
			}
			return
		}
	}
}

// keepPeerStream keeps a stream open to one member until ctx ends.
func (n *Node) keepPeerStream(ctx context.Context, m Member) {
	pause := peerPause
	for ctx.Err() == nil {
		c, err := n.cfg.Port.Dial(ctx, m.Address, protoPeers, m.ID)
		if err == nil {
			pause = peerPause
			err = n.writePeerStream(ctx, c, n.peers.connected(m.ID))
			n.peers.disconnected(m.ID)
		}
		if ctx.Err() == nil {
			n.log.Debug("cannot open or keep the stream to another node", "node", m.ID, "err", err)
			sleep(ctx, pause)
			pause = min(2*pause, peerBackOff)
		}
	}
}

func (n *Node) writePeerStream(ctx context.Context, c *link.Conn, p *peer) error {
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	defer stop()
	defer c.Close()
	ended := make(chan error, 1)
	go func() { // the other side sends nothing; the read detects the end of the connection
		_, err := io.Copy(io.Discard, c)
		ended <- err
	}()
	for {
		select {
		case <-p.wake:
		case err := <-ended:
			return err
		case <-ctx.Done():
			return nil
		}
		if out := n.peers.take(p); len(out) > 0 {
			_ = c.SetWriteDeadline(clock.Deadline(peerWrite))
			if _, err := c.Write(out); err != nil {
				return err
			}
		}
	}
}

// Peers returns the part of this node that exchanges messages with other nodes without the log. On a node without a
// cluster it reaches no node.
func (n *Node) Peers() *Peers { return n.peers }

// keepOnly closes the streams of nodes that are no longer members.
func (p *Peers) keepOnly(members []Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, n := range p.nodes {
		if n.from != nil && len(members) > 0 && !slices.ContainsFunc(members, func(m Member) bool { return m.ID == id }) {
			_ = n.from.Close()
		}
	}
}
