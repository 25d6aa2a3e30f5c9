package cluster

import (
	"errors"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/logentry"
)

// ErrNotInLog means that the log no longer has an entry, or has not committed it.
var ErrNotInLog = errors.New("the log does not have the entry")

// Position identifies an entry. Two logs with the same Position have the same history up to it.
type Position struct {
	Index uint64
	Check uint32 // of the term, the data, the time and the earlier skips
}

// positionOf includes the skips up to the entry. So a backup that has a command from before its skip does not continue.
func (n *Node) positionOf(l *raft.Log) Position {
	p := Position{Index: l.Index, Check: entrySum(l) ^ uint32(l.AppendedAt.UnixMilli())}
	for _, id := range n.skips.get().Decided {
		if id.Index <= l.Index {
			p.Check += id.Sum | 1
		}
	}
	return p
}

// withSkips returns the data of an entry in which the skipped commands are replaced.
func (n *Node) withSkips(l *raft.Log) ([]byte, error) {
	decided := n.skips.get().Decided
	if !slices.ContainsFunc(decided, func(id logentry.CommandID) bool { return id.Index == l.Index }) {
		return l.Data, nil
	}
	e, err := logentry.Decode(l.Index, l.Data)
	replaceSkipped(&e, decided, n.sm)
	return e.Append(nil), err
}

// RawEntry is an entry with commands, in the encoding of package logentry.
type RawEntry struct {
	Index uint64
	Data  []byte
}

// PositionAt returns the Position of a committed entry, or ErrNotInLog.
func (n *Node) PositionAt(index uint64) (Position, error) {
	l, err := n.committedEntry(index)
	return n.positionOf(&l), err
}

func (n *Node) committedEntry(index uint64) (l raft.Log, err error) {
	if index > n.raft.CommitIndex() {
		return l, ErrNotInLog
	}
	if err = n.logs.GetLog(index, &l); errors.Is(err, raft.ErrLogNotFound) {
		err = ErrNotInLog
	}
	return l, err
}

// ReadApplied returns the applied entries after a position, until they have maxBytes. It skips raft's own entries, but
// last counts them. It returns ErrNotInLog if the next entry was compacted.
func (n *Node) ReadApplied(after Position, maxBytes int) (entries []RawEntry, last Position, hasMore bool, err error) {
	applied, _ := n.sm.Applied()
	last = after
	for commit := n.raft.CommitIndex(); last.Index < commit && maxBytes > 0; {
		l, err := n.committedEntry(last.Index + 1)
		if err != nil {
			return nil, after, false, err
		}
		if l.Type == raft.LogCommand {
			if l.Index > applied {
				break
			}
			data, err := n.withSkips(&l)
			if err != nil {
				return nil, after, false, err
			}
			entries, maxBytes = append(entries, RawEntry{l.Index, data}), maxBytes-len(data)
		}
		last = n.positionOf(&l)
	}
	return entries, last, last.Index < applied, nil
}
