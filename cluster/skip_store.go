package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/cluster/link"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/logentry"
)

// protoStore sends a snapshot to a member that has applied a skipped command. That member's log is complete and holds
// its votes, so it must keep the log, and raft would send it no snapshot. The member sends a storeRequest as JSON, and
// gets the stream of snapshot_stream.go or nothing.
const protoStore = "madang-store/1"

// storeRequest describes the store that a member needs.
type storeRequest struct {
	Applied uint64               `json:"applied"` // at least; raft does not repeat the entries up to here
	Skipped []logentry.CommandID `json:"skipped"`
}

// firstApplied returns the position in ids of the first command that the store has applied instead of skipping, or -1.
func (n *Node) firstApplied(ids []logentry.CommandID) int {
	skipper, canSkip := n.sm.(Skipper)
	if !canSkip || len(ids) == 0 {
		return -1
	}
	applied, _ := n.sm.Applied()
	return slices.IndexFunc(ids, func(id logentry.CommandID) bool {
		return id.Index <= applied && !skipper.HasSkipped(id)
	})
}

// replaceStoreIfApplied returns when the store has no effect of a skipped command. Only the fsm calls it.
func (n *Node) replaceStoreIfApplied() error {
	for {
		decided := n.skips.get().Decided
		i := n.firstApplied(decided)
		if i < 0 {
			return nil
		}
		if i >= n.skips.atStart { // The restart disconnects the clients, who would read the wrong store meanwhile.
			return fmt.Errorf("this node has applied command %s, which the cluster has skipped: start the node again, "+
				"and it takes a snapshot from another node", decided[i])
		}
		select {
		case <-n.skips.greeted: // The node has started.
		case <-n.ctx.Done():
			return ErrClosed
		}
		ctx, cancel := context.WithTimeout(n.ctx, askTime)
		n.HandOver(ctx)
		cancel()
		id, err := n.fetchStore(decided)
		if err == nil {
			return n.fsm.installFetched(id)
		}
		n.log.Warn("this node has applied a skipped command, and waits for a snapshot of another node", "err", err)
		if !clock.Sleep(n.ctx, time.Second) {
			return ErrClosed
		}
	}
}

// installFetched replaces the store by that of a snapshot from fetchStore.
func (f *fsm) installFetched(id string) error {
	if err := f.snaps.restore(id); err != nil {
		return fmt.Errorf("restore snapshot %s: %w", id, err)
	}
	f.restored.Add(1)
	f.repeatUnanswered()
	return nil
}

// fetchStore receives a snapshot from any member, and returns its id.
func (n *Node) fetchStore(skipped []logentry.CommandID) (id string, err error) {
	applied, _ := n.sm.Applied()
	errs := []error{errors.New("no member has sent one")}
	for _, m := range n.Members() {
		if m.ID == n.cfg.NodeID {
			continue
		}
		if id, err = n.fetchStoreFrom(m, storeRequest{Applied: applied, Skipped: skipped}); err == nil {
			return id, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", m.ID, err))
	}
	return "", errors.Join(errs...)
}

// fetchStoreFrom stores the snapshot at the place of this node's newest one, since a store may be ahead of its mark.
func (n *Node) fetchStoreFrom(m Member, request storeRequest) (id string, err error) {
	at, found := n.snaps.newest()
	if !found { // The log begins with the first configuration.
		var first raft.Log
		if err := n.logs.GetLog(1, &first); err != nil {
			return "", err
		}
		at = newMark(first.Index, first.Term, raft.DecodeConfiguration(first.Data), first.Index)
	}
	c, err := n.cfg.Port.Dial(n.ctx, m.Address, protoStore, m.ID)
	if err != nil {
		return "", err
	}
	defer c.Close()
	defer context.AfterFunc(n.ctx, func() { _ = c.Close() })()
	if err := writeJSON(c, request); err != nil {
		return "", err
	}
	meta := at.meta()
	sink, err := n.snaps.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, nil)
	if err != nil {
		return "", err
	}
	if _, err := io.Copy(sink, patientConn{c}); err != nil {
		return "", errors.Join(err, sink.Cancel())
	}
	return sink.ID(), sink.Close()
}

// sendStore serves protoStore.
func (n *Node) sendStore(c *link.Conn) {
	var request storeRequest
	if !n.IsMember(c.Peer) || readJSON(patientConn{c}, &request) != nil {
		return
	}
	if applied, _ := n.sm.Applied(); applied < request.Applied || n.firstApplied(request.Skipped) >= 0 {
		return
	}
	err := n.WithCheckpoint(n.cfg.Version, func(dir string, info BackupInfo) error {
		stream, err := newStreamWriter(n.cfg.Disk, dir, info.Applied, n.sm.CheckFile)
		if err != nil {
			return err
		}
		_, err = io.Copy(patientConn{c}, stream)
		return errors.Join(err, stream.Close())
	})
	if err != nil {
		n.log.Warn("cannot send a snapshot to a node that has applied a skipped command", "node", c.Peer, "err", err)
	}
}

// patientConn limits the time of each read and write, since a store can have any size.
type patientConn struct{ conn *link.Conn }

func (p patientConn) Read(b []byte) (int, error) {
	_ = p.conn.SetReadDeadline(clock.Deadline(raftIOTime))
	return p.conn.Read(b)
}

func (p patientConn) Write(b []byte) (int, error) {
	_ = p.conn.SetWriteDeadline(clock.Deadline(raftIOTime))
	return p.conn.Write(b)
}
