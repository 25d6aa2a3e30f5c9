package cluster

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
)

// Errors of proposals. Only the errors marked "not in the log" are refusals. After all other errors the command may
// have been applied, or may be applied later.
var (
	// ErrClosed means that the node was closed before the result of the command was known. The command may be in the
	// log. Propose on a closed node returns it too; then the command is not in the log.
	ErrClosed = errors.New("node is closed")

	// ErrUnknown means that the outcome of the command is unknown: it may already be applied, or may be applied later.
	ErrUnknown = errors.New("outcome unknown")

	// ErrForgotten means that the command was applied, but the state machine no longer remembers its result. It happens
	// only on a node that received a snapshot. It wraps ErrUnknown.
	ErrForgotten error = wrapped{"command was applied, its result is no longer remembered", ErrUnknown}

	// ErrTooLarge means that the command is larger than Config.MaxEntryBytes. It is not in the log.
	ErrTooLarge = errors.New("command is too large for a log entry")

	// ErrOverloaded means that callers continued to propose far beyond Config.PendingBytes. The command is not in the log.
	ErrOverloaded = errors.New("too many commands are waiting")
)

// Errors of Open. The node must not start with this directory.
var (
	// ErrOtherNode means that the directory belongs to a node with another id.
	ErrOtherNode = errors.New("this directory belongs to another node")

	// ErrBehindMark means that the store lost data which are durable according to its snapshot mark.
	ErrBehindMark = errors.New("this node's store is behind its own snapshot mark")

	// ErrLogLost means that the store has applied entries that are neither in the log nor covered by a snapshot.
	ErrLogLost = errors.New("this node's log ends before the last entry that its store has applied")

	// ErrRemoved means that the node is no longer a member of the cluster.
	ErrRemoved = errors.New("this node was removed from the cluster: empty its data directory to let it join again")

	// ErrDamaged means that a file does not have the content that the node wrote.
	ErrDamaged = disk.ErrDamaged

	// ErrNewer means that a newer release of madang wrote the file.
	ErrNewer = errors.New("written by a newer madang; run that version")
)

// advise adds the remedy for data with which a node cannot start. A file of a newer release is not lost data.
func advise(err error) error {
	lost := errors.Is(err, ErrBehindMark) || errors.Is(err, ErrLogLost) || errors.Is(err, ErrDamaged)
	if !lost || errors.Is(err, ErrNewer) {
		return err
	}
	err = fmt.Errorf("%w. If other nodes have the data, remove this node (madang cluster remove), wipe its data and let it join again", err)
	if errors.Is(err, ErrLogLost) {
		err = fmt.Errorf("%w. A single node can continue with the data in its store after `madang cluster recover --yes`", err)
	}
	return err
}

// damaged returns the error for a file that cannot be parsed.
func damaged(file string, err error) error {
	if errors.Is(err, ErrNewer) {
		return fmt.Errorf("%s: %w", file, err)
	}
	return fmt.Errorf("%w: %s: %w", ErrDamaged, file, err)
}

// checkMagic compares the first bytes of a file with the expected ones. The last one is a digit, the format version.
func checkMagic(magic string, data []byte) error {
	n := len(magic) - 1
	switch {
	case len(data) <= n || string(data[:n]) != magic[:n]:
		return errors.New("not a file of this format")
	case data[n] > magic[n] && data[n] <= '9':
		return fmt.Errorf("%w (format %c, this version reads %c)", ErrNewer, data[n], magic[n])
	case data[n] != magic[n]:
		return errors.New("not a file of this format")
	}
	return nil
}

// ErrLevel means that a node cannot run the level of the cluster, because its madang is too old or too new.
var ErrLevel = errors.New("this version of madang does not support the level of the cluster")

// ErrDiffers means that this node has other data than the majority of its cluster.
var ErrDiffers = errors.New("this node's data differ from the majority's")

// wrapped is an error with its own text that also matches another error.
type wrapped struct {
	text string
	is   error
}

func (w wrapped) Error() string { return w.text }
func (w wrapped) Unwrap() error { return w.is }

// notInLog reports whether the error of an apply future proves that the entry is not in the log. After any other error
// the outcome is unknown. An entry whose StoreLogs failed may be on disk, and raft may have committed an entry before
// it was shut down.
func notInLog(err error) bool {
	return errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress)
}
