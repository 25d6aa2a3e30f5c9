package leader

import (
	"context"
	"slices"

	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// When a limit removes the oldest messages of plain topics, those of quiet readers stay. Otherwise traffic on one topic
// would remove the messages of all others. A reader that loses a message is logged, and its client is notified.
const (
	keptPerReader = 1000 // messages
	keptDivisor   = 10   // kept messages may have this fraction of the log's limit in bytes

	evictItems   = 1024    // messages or sessions in one command
	evictBytes   = 4 << 20 // of the messages that one command keeps
	loggedLosses = 100     // readers that one pass names
)

// waitingReader is a reader, with what the pass has kept for it so far.
type waitingReader struct {
	*storage.PlainReader

	messages int
	bytes    uint64
	seq      uint64 // of the last message that it needed
	hasLoss  bool
	isPassed bool // it has lost a message, so the pass ignores its next ones
}

type waitingFilter struct {
	*command.Subscription

	reader *waitingReader
}

// eviction decides which messages stay. Half of the bytes for kept messages are divided among the readers, so that none
// can take those of another. The other half goes to the oldest messages beyond a reader's share.
type eviction struct {
	readers []*waitingReader
	bySeq   map[uint64][]*waitingReader
	tree    wildcard.Tree[waitingFilter]
	inTree  int // readers in the tree
	stale   int // those of them that are passed

	share, common uint64 // bytes
	oldest, now   int64  // log times; no message from before oldest stays
	isYoung       bool   // the pass has reached oldest

	matches []waitingFilter
	needing []*waitingReader
}

func newEviction(readers []*storage.PlainReader, limits Retention, now int64) *eviction {
	e := &eviction{bySeq: map[uint64][]*waitingReader{}, common: limits.Bytes / keptDivisor / 2, now: now}
	e.share = e.common / uint64(max(len(readers), 1))
	if limits.Age > 0 {
		e.oldest = now - limits.Age.Milliseconds()
	}
	for _, r := range readers {
		w := &waitingReader{PlainReader: r}
		e.readers = append(e.readers, w)
		for _, seq := range r.Seqs {
			e.bySeq[seq] = append(e.bySeq[seq], w)
		}
	}
	e.buildTree()
	return e
}

// buildTree leaves out the passed readers, so that a busy topic does not cost a step for each of its readers.
func (e *eviction) buildTree() {
	e.tree, e.inTree, e.stale = wildcard.Tree[waitingFilter]{}, 0, 0
	for _, r := range e.readers {
		if r.isPassed {
			continue
		}
		e.inTree++
		for i := range r.Filters {
			e.tree.Add(r.Filters[i].Filter, waitingFilter{&r.Filters[i], r})
		}
	}
}

// findReaders returns the readers that need a message and are not passed.
func (e *eviction) findReaders(m *storage.PlainMessage) []*waitingReader {
	e.needing = e.needing[:0]
	add := func(r *waitingReader) {
		if !r.isPassed && r.seq != m.Seq {
			r.seq, e.needing = m.Seq, append(e.needing, r)
		}
	}
	e.matches = e.tree.Match(e.matches[:0], m.Topic)
	for _, f := range e.matches {
		if m.Seq > f.Pos && !(f.NoLocal && m.Origin == f.reader.Origin) {
			add(f.reader)
		}
	}
	for _, r := range e.bySeq[m.Seq] {
		add(r)
	}
	return e.needing
}

// charge takes the bytes of a message from the share of a reader, or from the common part. It reports whether it could.
func (e *eviction) charge(readers []*waitingReader, size uint64) bool {
	hasRoom := false
	for _, r := range readers {
		if r.messages >= keptPerReader {
			continue
		}
		if hasRoom = true; r.bytes+size <= e.share {
			r.bytes += size
			return true
		}
	}
	if !hasRoom || size > e.common {
		return false
	}
	e.common -= size
	return true
}

// keep reports whether a message stays. Call it in the order of the log.
func (e *eviction) keep(m *storage.PlainMessage) bool {
	if m.QoS == 0 || m.Expired(e.now) {
		return false
	}
	if !e.isYoung && m.TS >= e.oldest { // a reader that has lost a message by its age keeps the younger ones
		e.isYoung = true
		for _, r := range e.readers {
			r.messages, r.isPassed = 0, false
		}
		e.buildTree()
	}
	readers := e.findReaders(m)
	stays := e.isYoung && e.charge(readers, uint64(m.Size()))
	for _, r := range readers {
		r.messages, r.hasLoss, r.isPassed = r.messages+1, r.hasLoss || !stays, !stays
	}
	if !stays {
		if e.stale += len(readers); e.stale > e.inTree/8 {
			e.buildTree()
		}
	}
	return stays
}

// evict removes the messages up to a seq, except those that it keeps. It also decides again on those of earlier passes.
func (d *Duties) evict(ctx context.Context, upto uint64, readers []*storage.PlainReader, limits Retention) error {
	e := newEviction(readers, limits, d.Cluster.LogTime())
	trimmed := d.Store.PlainHead().Trimmed.Seq
	cmd, size := new(command.PlainEvict), 0
	cmds := []*command.PlainEvict{cmd}
	err := d.Store.EachPlain(upto, func(m *storage.PlainMessage) {
		if len(cmd.Keep)+len(cmd.Free) >= evictItems || size >= evictBytes {
			cmd, size = new(command.PlainEvict), 0
			cmds = append(cmds, cmd)
		}
		switch stays := e.keep(m); {
		case m.Seq > trimmed && stays:
			cmd.Upto, cmd.Keep, size = m.Seq, append(cmd.Keep, m.Seq), size+m.Size()
		case m.Seq > trimmed:
			cmd.Upto = m.Seq
		case !stays:
			cmd.Free = append(cmd.Free, m.Seq)
		}
	})
	if err != nil || !d.declareLosses(ctx, e.readers) {
		return err
	}
	for _, cmd := range cmds {
		if (cmd.Upto > 0 || cmd.Free != nil) && !d.repeat(ctx, cmd) {
			break
		}
	}
	return nil
}

// declareLosses logs and commits which sessions lose messages. It reports whether the messages may be removed.
func (d *Duties) declareLosses(ctx context.Context, readers []*waitingReader) bool {
	var sessions []storage.SessionID
	lost := slices.DeleteFunc(slices.Clone(readers), func(r *waitingReader) bool { return !r.hasLoss || len(r.Sessions) == 0 })
	for i, r := range lost {
		sessions = append(sessions, r.Sessions...)
		if i < loggedLosses {
			d.Logger.Warn("a session loses messages of plain topics; raise limits.plain_log_age or limits.plain_log_bytes",
				"user", r.Sessions[0].NS+"/"+r.Sessions[0].User, "device", r.Sessions[0].Client, "group", r.Group, "readers_with_loss", len(lost))
		}
	}
	for some := range slices.Chunk(sessions, evictItems) {
		if !d.repeat(ctx, &command.PlainEvict{Lost: some}) {
			return false
		}
	}
	return true
}
