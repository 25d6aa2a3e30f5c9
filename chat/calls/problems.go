package calls

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Errors with which a command.Log reports for certain that a command is not in the log and never will be. After any other error
// the outcome is unknown.
var (
	// ErrNoQuorum means that no leader is known, and the caller asked not to wait for one.
	ErrNoQuorum = errors.New("no leader is known")
	// ErrStorageFull means that the disk is above its high-water mark.
	ErrStorageFull = errors.New("disk is nearly full")
	// ErrTooLarge means that the command does not fit in the log.
	ErrTooLarge = errors.New("command is too large")
	// ErrOverloaded means that too many commands wait already.
	ErrOverloaded = errors.New("too many commands are waiting")
	// ErrStopping means that this node is stopping and accepts no more commands.
	ErrStopping = errors.New("this node is stopping")
)

// FullDisks is an ErrStorageFull that names the nodes with a full disk.
type FullDisks []string

func (f FullDisks) Error() string {
	if len(f) == 1 {
		return "the disk of node " + f[0] + " is nearly full"
	}
	return "the disks of nodes " + strings.Join(f, ", ") + " are nearly full"
}

// Is makes errors.Is(f, ErrStorageFull) true.
func (f FullDisks) Is(target error) bool { return target == ErrStorageFull }

// Internal is the code for a fault of the broker.
const Internal = problem.Internal

// Default delays before a client should try again.
const (
	retrySoon = time.Second
	retryFull = time.Minute
)

// ProblemOf returns the refusal in r, or nil if the command was applied. Only this function maps outcomes to problems.
func ProblemOf(r command.Result) *problem.Problem {
	switch r.Outcome {
	case command.Done:
		return nil
	case command.Fenced:
		return problem.New(problem.Conflict, "A newer connection of this client has taken over.")
	}
	// The names of outcomes are error codes of the API. An unknown name comes from a newer node.
	code := problem.Code(r.Outcome.String())
	if !code.Known() {
		code = problem.Forbidden
	}
	p := problem.New(code, "%s", rpc.Sentence(r.Text()))
	p.Limit = limit.Named(r.Limit)
	switch r.Outcome {
	case command.Muted, command.Banned, command.SlowMode, command.Repeated:
		return p.After(time.Duration(r.TS) * time.Millisecond)
	case command.Paused:
		return p.After(retrySoon)
	case command.Outdated:
		p.Status = http.StatusPreconditionFailed
	}
	return p
}

// Refused returns the refusal for an error after which the command is certainly not in the log. It returns nil for any
// other error, since the outcome is then unknown.
//
// An overloaded node answers 503, not 429: the caller did not cause the overload, and a load balancer may try another
// node.
func Refused(err error) *problem.Problem {
	switch {
	case errors.Is(err, ErrNoQuorum):
		return problem.New(problem.NoQuorum, "").After(retrySoon)
	case errors.Is(err, ErrStopping):
		return stopping()
	case errors.Is(err, ErrStorageFull):
		detail := ""
		if disks := FullDisks(nil); errors.As(err, &disks) {
			detail = "Messages are refused: " + disks.Error() + "."
		}
		return problem.Over(problem.StorageFull, limit.DiskFree, "%s", detail).After(retryFull)
	case errors.Is(err, command.ErrLevel):
		return problem.New(problem.Conflict, "The cluster cannot do this yet, because a node runs an older version or did so until a day ago; "+
			"an operator upgrades all nodes, then runs `madang cluster upgrade`.")
	case errors.Is(err, ErrTooLarge):
		return problem.New(problem.TooLarge, "After JSON encoding this is too large for a log entry; send less.")
	case errors.Is(err, ErrOverloaded):
		return problem.Over(problem.RateLimited, limit.PendingBytes, "This node has too much to write at the moment; try again.").NotByClient().After(retrySoon)
	}
	return nil
}

// logProblem returns the problem for an error of the log.
func logProblem(err error) *problem.Problem {
	if p := Refused(err); p != nil {
		return p
	}
	return rpc.OutcomeUnknown()
}

func stopping() *problem.Problem {
	return problem.New(problem.NoQuorum, "This node is stopping; ask another one.").After(retrySoon)
}

// StoreError logs a fault of the store and returns a refusal without details.
func (c *Calls) StoreError(err error) error {
	if errors.Is(err, storage.ErrClosed) {
		return stopping()
	}
	c.log.Error("the store cannot be read", "err", err)
	return problem.New(Internal, "")
}
