package command

import (
	"context"
	"errors"
	"fmt"

	"github.com/madang-chat/madang/storage/since"
)

// Log is the replicated log. All nodes apply its commands in the same order.
type Log interface {
	// Propose passes a command to the log. It never blocks, and does not keep cmd. It calls done once, from any
	// goroutine, with the result or an error; done must not block. Results come in the order of the calls. After an error
	// the command may still be in the log, unless calls.Refused returns a refusal for it.
	Propose(cmd Command, done func(Result, error))
	// Space returns nil when the log accepts commands. When too many commands wait for their outcome, it returns a
	// channel that is closed when there is space again.
	Space() <-chan struct{}
}

// Wait proposes a command and waits for its result. The error comes from the log or from ctx.
func Wait(ctx context.Context, log Log, cmd Command) (Result, error) {
	type answer struct {
		r   Result
		err error
	}
	got := make(chan answer, 1)
	log.Propose(cmd, func(r Result, err error) { got <- answer{r, err} })
	select {
	case a := <-got:
		return a.r, a.err
	case <-ctx.Done():
		return Result{}, ctx.Err()
	}
}

// Ignore is a done function for Log.Propose. It suits commands that are repeated, or whose effect is checked,
// elsewhere.
func Ignore(Result, error) {}

// Node is a log of bytes, such as the node of package cluster.
type Node interface {
	Propose(cmd []byte, done func(result []byte, err error))
	Space() <-chan struct{}
}

// NodeLog makes a Log from a Node by encoding the commands. All proposals of a node pass through it, except for the
// commands that raise the level.
type NodeLog struct {
	Node  Node
	Level func() int // Store.Level; nil: since.Floor
}

// ErrLevel means that the cluster cannot use a command yet, because some of its nodes may run an older version.
var ErrLevel = errors.New("the cluster does not have this command yet; upgrade all of its nodes, then run `madang cluster upgrade`")

// Propose encodes cmd for the log and decodes the result of Apply. It refuses a command that is above the level of this
// node's store, because nodes of an older release do not know the command or its new fields.
func (l NodeLog) Propose(cmd Command, done func(Result, error)) {
	data, level := Encode(cmd), since.Floor
	if l.Level != nil {
		level = l.Level()
	}
	if Since(data) > level || hasNewerField(cmd, level) {
		done(Result{}, ErrLevel)
		return
	}
	l.Node.Propose(data, func(b []byte, err error) {
		if err != nil {
			done(Result{}, err)
			return
		}
		r, err := DecodeResult(b)
		if err != nil {
			err = fmt.Errorf("answer of the log: %w", err)
		}
		done(r, err)
	})
}

// hasNewerField reports whether a command sets a field that the cluster level does not have. A command needs this
// method only for its fields above since.Floor.
func hasNewerField(cmd Command, level int) bool {
	c, ok := cmd.(interface{ hasNewerField(level int) bool })
	return ok && c.hasNewerField(level)
}

// Space returns the channel of Node.Space.
func (l NodeLog) Space() <-chan struct{} { return l.Node.Space() }
