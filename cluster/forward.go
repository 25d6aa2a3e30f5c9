package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/logentry"
)

// protoForward carries commands from a node to the leader. After a greeting, the node sends batches and the leader
// answers each with one byte, in order:
//
//	node    1  version, uvarint boot
//	leader  1  accepted, or 0 and the end of the stream: it does not lead
//	node       4 bytes length, then uvarint first, uvarint count, per command: uvarint length, bytes
//	leader  1  the batch is committed
//
// Any other byte ends the stream: the leader accepts no more batches from it. The node then sends every command without
// a result again, oldest first, to the next leader. So no command overtakes an earlier one that was refused. The answer
// says only that the log has the batch. The node learns the results of the commands from its own log.
const protoForward = "madang-forward/1"

const (
	forwardVersion  = 1
	forwardPatience = 10 * time.Second // for the answer to a batch, plus its transfer time
	forwardWrite    = 5 * time.Second  // for a write, plus its transfer time
	forwardSlowest  = 256 << 10        // bytes per second of the slowest supported link
	forwardBatches  = mostFlights      // batches of one node that the leader holds at once
	forwardOverhead = 1 << 16          // of a batch, in addition to its commands and their lengths
	forwardRetry    = 20 * time.Millisecond
	forwardRetryMax = 500 * time.Millisecond

	forwardGather = 512 << 10 // bytes of the commands in one batch
)

var (
	errNotLeading = errors.New("the node is not the leader")
	errLinkClosed = errors.New("the leader has changed")
)

// forwardLink is the stream of this node's commands to a leader.
type forwardLink struct {
	conn   net.Conn
	frames chan []byte
	broken chan struct{} // closed by the first error

	hasAnswer atomic.Bool // the leader has acknowledged a batch

	mu      sync.Mutex
	err     error
	waiting []*forwarded // sent and not answered, oldest first
	used    bool         // something was sent
}

// forwarded is the outcome of a batch.
type forwarded struct {
	done chan struct{}
	err  error
	size int // bytes of the batch
}

// transferTime returns how long the bytes take on the slowest supported link.
func transferTime(bytes int) time.Duration {
	return time.Duration(bytes) * time.Second / forwardSlowest
}

// Error waits for the answer. nil means that the log has the batch; after any error it may have it.
func (f *forwarded) Error() error {
	<-f.done
	return f.err
}

// openForward connects to the leader and sends the greeting. inFlight is the maximum number of batches that the
// proposer has in flight.
func openForward(ctx context.Context, port *link.Port, address, leader string, boot uint64, inFlight int) (*forwardLink, error) {
	conn, err := port.Dial(ctx, address, protoForward, leader)
	if err != nil {
		return nil, err
	}
	_ = conn.SetDeadline(clock.Deadline(forwardWrite))
	answer := make([]byte, 1)
	if _, err = conn.Write(binary.AppendUvarint([]byte{forwardVersion}, boot)); err == nil {
		_, err = io.ReadFull(conn, answer)
	}
	if err == nil && answer[0] != 1 {
		err = errNotLeading
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	_ = conn.SetDeadline(time.Time{})
	l := &forwardLink{conn: conn, frames: make(chan []byte, inFlight), broken: make(chan struct{})}
	go l.write()
	go l.read()
	return l, nil
}

// carry implements carrier.
func (l *forwardLink) carry(first uint64, commands [][]byte) outcome {
	frame := appendBatch(make([]byte, 4, batchSize(commands)), first, commands)
	f := &forwarded{done: make(chan struct{}), size: len(frame)}
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	l.mu.Lock()
	if l.err != nil {
		f.err = l.err
		l.mu.Unlock()
		close(f.done)
		return f
	}
	l.used = true
	if l.waiting = append(l.waiting, f); len(l.waiting) == 1 {
		_ = l.conn.SetReadDeadline(clock.Deadline(forwardPatience + transferTime(f.size)))
	}
	l.mu.Unlock()
	select {
	case l.frames <- frame:
	case <-l.broken:
	}
	return f
}

func (l *forwardLink) write() {
	for {
		select {
		case frame := <-l.frames:
			_ = l.conn.SetWriteDeadline(clock.Deadline(forwardWrite + transferTime(len(frame))))
			if _, err := l.conn.Write(frame); err != nil {
				l.end(err)
				return
			}
		case <-l.broken:
			return
		}
	}
}

func (l *forwardLink) read() {
	answers := make([]byte, 256)
	for {
		n, err := l.conn.Read(answers)
		for _, a := range answers[:n] {
			if a != 1 {
				l.end(errNotLeading)
				return
			}
			if !l.answered() {
				l.end(errors.New("the leader acknowledged a batch that was not sent"))
				return
			}
		}
		if err != nil {
			l.end(err)
			return
		}
	}
}

func (l *forwardLink) answered() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.waiting) == 0 {
		return false
	}
	l.hasAnswer.Store(true)
	close(l.waiting[0].done)
	l.waiting[0] = nil
	if l.waiting = l.waiting[1:]; len(l.waiting) == 0 {
		_ = l.conn.SetReadDeadline(time.Time{})
	} else {
		_ = l.conn.SetReadDeadline(clock.Deadline(forwardPatience + transferTime(l.waiting[0].size)))
	}
	return true
}

// end closes the stream. Batches without an answer have an unknown outcome.
func (l *forwardLink) end(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err != nil {
		return
	}
	l.err = fmt.Errorf("forward to the leader: %w", err)
	close(l.broken)
	_ = l.conn.Close()
	for _, f := range l.waiting {
		f.err = l.err
		close(f.done)
	}
	l.waiting = nil
}

// forward keeps a stream to the current leader, until Close. It backs off while that leader acknowledges nothing: a leader
// that stops still accepts streams, and closes each at its first batch.
func (n *Node) forward() {
	retry := backoff.New(forwardRetry, forwardRetryMax)
	var last raft.ServerID
	for n.ctx.Err() == nil {
		changed := n.LeaderChanges()
		address, leader := n.raft.LeaderWithID()
		if leader != last {
			last = leader
			retry.Reset()
		}
		var again <-chan time.Time
		if leader != "" && string(leader) != n.cfg.NodeID {
			if n.forwardTo(string(address), string(leader)) {
				retry.Reset()
				continue
			}
			again = time.After(retry.Next())
		}
		select {
		case <-changed:
		case <-again:
		case <-n.ctx.Done():
		}
	}
}

// forwardTo sends commands on one stream until it ends. It reports whether the leader has acknowledged any.
func (n *Node) forwardTo(address, leader string) bool {
	l, err := openForward(n.ctx, n.cfg.Port, address, leader, n.boot, max(n.cfg.InFlight, mostFlights))
	if err != nil {
		n.log.Debug("cannot reach the leader", "leader", leader, "address", address, "err", err)
		return false
	}
	n.prop.follow(l)
	n.awaitStreamEnd(l, leader)
	n.prop.follow(nil)
	l.end(errLinkClosed)
	return l.hasAnswer.Load()
}

// awaitStreamEnd returns when the stream has ended or the leader has changed.
func (n *Node) awaitStreamEnd(l *forwardLink, leader string) {
	for {
		changed := n.LeaderChanges()
		if n.Leader() != leader {
			return
		}
		select {
		case <-l.broken:
			return
		case <-n.ctx.Done():
			return
		case <-changed:
		}
	}
}

// takeForwarded serves a stream at the leader.
func (n *Node) takeForwarded(c *link.Conn) {
	r := bufio.NewReaderSize(c, 64<<10)
	_ = c.SetDeadline(clock.Deadline(forwardWrite))
	version, err := r.ReadByte()
	if err != nil || version != forwardVersion {
		return
	}
	boot, err := binary.ReadUvarint(r)
	if err != nil {
		return
	}
	if !n.IsMember(c.Peer) || !n.IsLeader() {
		_, _ = c.Write([]byte{0})
		return
	}
	if _, err := c.Write([]byte{1}); err != nil {
		return
	}
	_ = c.SetDeadline(time.Time{})

	slots := make(chan struct{}, forwardBatches)
	results := make(chan error, forwardBatches) // never full: a batch keeps its slot until its result is read
	end, ended := make(chan struct{}), make(chan struct{})
	defer func() { close(end); <-ended }()
	go func() {
		defer close(ended)
		defer c.Close()
		for {
			select {
			case err := <-results:
				<-slots
				if err != nil {
					return
				}
				_ = c.SetWriteDeadline(clock.Deadline(forwardWrite))
				if _, err := c.Write([]byte{1}); err != nil {
					return
				}
			case <-end:
				return
			}
		}
	}()
	for {
		g, size, err := readBatch(r, mostEntryBytes)
		if err != nil {
			if !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
				n.log.Debug("stream of forwarded commands ended", "node", c.Peer, "err", err)
			}
			return
		}
		if !n.IsMember(c.Peer) {
			return // the node was removed
		}
		g.Node, g.Boot = c.Peer, boot
		select {
		case slots <- struct{}{}:
		case <-ended:
			return
		}
		if !n.prop.offer(forwardedGroup{group: g, size: size, done: func(err error) { results <- err }}) {
			return
		}
	}
}

func batchSize(commands [][]byte) int {
	size := 4 + 2*binary.MaxVarintLen64
	for _, c := range commands {
		size += len(c) + binary.MaxVarintLen32
	}
	return size
}

func appendBatch(dst []byte, first uint64, commands [][]byte) []byte {
	dst = binary.AppendUvarint(dst, first)
	dst = binary.AppendUvarint(dst, uint64(len(commands)))
	for _, c := range commands {
		dst = binary.AppendUvarint(dst, uint64(len(c)))
		dst = append(dst, c...)
	}
	return dst
}

// errBatch refuses a batch that no node of this version sends.
var errBatch = errors.New("malformed batch of commands")

// readBatch reads one batch. limit bounds the bytes of its commands. The length is checked before memory is allocated.
func readBatch(r *bufio.Reader, limit int) (g logentry.Group, size int, err error) {
	var length [4]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return g, 0, err
	}
	n := int(binary.BigEndian.Uint32(length[:]))
	if n > limit+forwardOverhead {
		return g, 0, fmt.Errorf("%w: %d bytes, at most %d", errBatch, n, limit+forwardOverhead)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil {
		return g, 0, err
	}
	g, err = decodeBatch(b)
	return g, n, err
}

// decodeBatch decodes a batch. The commands alias b.
func decodeBatch(b []byte) (g logentry.Group, err error) {
	next := func() uint64 {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			err = errBatch
			return 0
		}
		b = b[n:]
		return v
	}
	g.First = next()
	count := next()
	if err != nil || g.First == 0 || count == 0 || count > uint64(len(b)) || count > logentry.MaxCommands {
		return logentry.Group{}, errBatch
	}
	g.Commands = make([][]byte, 0, count)
	for range count {
		length := next()
		if err != nil || length > uint64(len(b)) {
			return logentry.Group{}, errBatch
		}
		g.Commands = append(g.Commands, b[:length:length])
		b = b[length:]
	}
	if len(b) > 0 {
		return logentry.Group{}, errBatch
	}
	return g, nil
}
