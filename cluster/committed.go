package cluster

import (
	"errors"

	"github.com/hashicorp/raft"
)

// ErrNotInLog means that the log no longer has an entry, or has not committed it.
var ErrNotInLog = errors.New("the log does not have the entry")

// Position identifies an entry. Two logs with the same Position have the same history up to it.
type Position struct {
	Index uint64
	Check uint32 // of the term, the data and the time
}

func positionOf(l *raft.Log) Position {
	return Position{Index: l.Index, Check: entrySum(l) ^ uint32(l.AppendedAt.UnixMilli())}
}

// RawEntry is an entry with commands, in the encoding of package logentry.
type RawEntry struct {
	Index uint64
	Data  []byte
}

// PositionAt returns the Position of a committed entry, or ErrNotInLog.
func (n *Node) PositionAt(index uint64) (Position, error) {
	l, err := n.committedEntry(index)
	return positionOf(&l), err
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
			entries, maxBytes = append(entries, RawEntry{l.Index, l.Data}), maxBytes-len(l.Data)
		}
		last = positionOf(&l)
	}
	return entries, last, last.Index < applied, nil
}
