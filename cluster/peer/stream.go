package peer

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
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

// Serve reads the stream of another node. It returns when the stream ends.
func (p *Peers) Serve(ctx context.Context, c *link.Conn) {
	select {
	case <-p.started:
	case <-ctx.Done():
		return
	}
	if !hasMember(p.cfg.Members(), c.Peer) {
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
				p.cfg.Logger.Debug("stream from another node ended", "node", c.Peer, "err", err)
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
	if size > maxFrame {
		return fmt.Errorf("%w: %d bytes", errFrame, size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	msg, err := decodeFrame(b)
	if err != nil {
		return err
	}
	p.mu.Lock()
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
	case msg.kind == kindValue:
		if h, _, found := p.values.find(msg.key); found {
			h.Receive(msg.key, msg.slot, msg.data)
		}
	case msg.kind == kindWant && current:
		p.queueValues(c.Peer, msg.key)
	case msg.kind == kindAsk:
		if h, kind, found := p.questions.find(string(msg.data[:min(len(msg.data), maxKind)])); found {
			h(msg.data[len(kind):], func(answer []byte) { p.answer(c.Peer, msg.number, answer) })
		}
	}
	return nil
}

// Run keeps a stream open to every other member, until ctx ends.
func (p *Peers) Run(ctx context.Context) {
	defer p.stopAnswers()
	select {
	case <-p.started:
	case <-ctx.Done():
		return
	}
	t := time.NewTicker(membersEvery)
	defer t.Stop()
	var running sync.WaitGroup
	defer running.Wait()
	streams := map[Member]context.CancelFunc{}
	for {
		members := p.cfg.Members()
		for _, m := range members {
			if streams[m] == nil && m.ID != p.cfg.Node {
				ctx, cancel := context.WithCancel(ctx)
				streams[m] = cancel
				running.Go(func() { p.keepStream(ctx, m) })
			}
		}
		for m, cancel := range streams {
			if !slices.Contains(members, m) && len(members) > 0 {
				cancel()
				delete(streams, m)
			}
		}
		p.keepOnly(members)
		select {
		case <-t.C:
		case <-ctx.Done():
			for _, cancel := range streams {
				cancel()
			}
			return
		}
	}
}

// keepStream keeps a stream open to one member until ctx ends.
func (p *Peers) keepStream(ctx context.Context, m Member) {
	retry := backoff.New(firstPause, maxPause)
	for ctx.Err() == nil {
		c, err := p.cfg.Dial(ctx, m)
		if err == nil {
			retry.Reset()
			err = p.writeStream(ctx, c, p.connected(m.ID))
			p.disconnected(m.ID)
		}
		if ctx.Err() == nil {
			p.cfg.Logger.Debug("cannot open or keep the stream to another node", "node", m.ID, "err", err)
			clock.Sleep(ctx, retry.Next())
		}
	}
}

func (p *Peers) writeStream(ctx context.Context, c *link.Conn, n *peer) error {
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
		case <-n.wake:
		case err := <-ended:
			return err
		case <-ctx.Done():
			return nil
		}
		if out := p.take(n); len(out) > 0 {
			_ = c.SetWriteDeadline(clock.Deadline(writeTimeout))
			if _, err := c.Write(out); err != nil {
				return err
			}
		}
	}
}

// keepOnly closes the streams of nodes that are no longer members.
func (p *Peers) keepOnly(members []Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, n := range p.nodes {
		if n.from != nil && len(members) > 0 && !hasMember(members, id) {
			_ = n.from.Close()
		}
	}
}

func hasMember(members []Member, id string) bool {
	return slices.ContainsFunc(members, func(m Member) bool { return m.ID == id })
}
