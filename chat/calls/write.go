package calls

import (
	"context"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Write commits cmd and returns its result. It waits up to AckWait, or until ctx ends. A refusal by the rules of the
// log is an error too.
func (c *Calls) Write(ctx context.Context, cmd command.Command) (command.Result, error) {
	if ctx.Err() != nil {
		return command.Result{}, problem.New(problem.NoQuorum, "The call was cancelled before it changed anything; try again.")
	}
	if bad := c.cfg.Before.CheckDeletion(ctx, cmd); bad != nil {
		return command.Result{}, bad
	}
	addCondition(ctx, cmd)
	if c.cfg.AlignTime != nil && c.revokesByTime(cmd) {
		return c.revoke(ctx, cmd)
	}
	return c.Propose(ctx, cmd)()
}

type claimKey struct{}

// WithClaim returns a context for the calls of an MQTT connection. The log refuses their writes once a newer connection
// has replaced it. claim may be nil.
func WithClaim(ctx context.Context, claim *command.Claim) context.Context {
	return context.WithValue(ctx, claimKey{}, claim)
}

// claimed adds the claim in ctx to a command.
func claimed(ctx context.Context, cmd command.Command) command.Command {
	if claim, _ := ctx.Value(claimKey{}).(*command.Claim); claim != nil {
		return &command.Claimed{Claim: *claim, Command: cmd}
	}
	return cmd
}

// Settle waits after a Write until visible finds the change in this node's store, so that the caller's next read shows
// it. After SettleWait, or when ctx ends, it returns nil all the same. Its only errors are those of visible.
func (c *Calls) Settle(ctx context.Context, visible func() (bool, error)) error {
	return c.follows.wait(ctx, c.cfg.SettleWait, visible)
}

// overloaded reports whether too many commands wait for the log. Such a call is refused at once. The log would refuse
// it only after all earlier commands, and on a node without a connection to the leader that is never.
func (c *Calls) overloaded() bool {
	return c.cfg.Log.Space() != nil
}

// Propose passes cmd to the log and returns a function that waits for the result.
func (c *Calls) Propose(ctx context.Context, cmd command.Command) (wait func() (command.Result, error)) {
	return c.Start(ctx, &beforesend.Queue{}, cmd)
}

// Start passes cmd to the log in the order of line, and returns a function that waits for the result. If cmd needs it,
// the before-send hook is asked first. On an overloaded node, Start blocks until a message has its turn.
func (c *Calls) Start(ctx context.Context, line *beforesend.Queue, cmd command.Command) (wait func() (command.Result, error)) {
	type answer struct {
		r   command.Result
		err error
		bad *problem.Problem
	}
	endTurn, mayPass := c.awaitTurn(ctx, cmd)
	defer endTurn()
	if !mayPass {
		return func() (command.Result, error) { return command.Result{}, logProblem(ErrOverloaded) }
	}
	done := make(chan answer, 1)
	line.Do(c.cfg.Before, cmd, func(bad *problem.Problem) {
		if bad != nil {
			done <- answer{bad: bad}
			return
		}
		if c.overloaded() {
			done <- answer{err: ErrOverloaded}
			return
		}
		c.cfg.Log.Propose(claimed(ctx, cmd), func(r command.Result, err error) { done <- answer{r: r, err: err} })
	})
	return func() (command.Result, error) {
		timer := time.NewTimer(c.AckWait())
		defer timer.Stop()
		select {
		case a := <-done:
			if a.bad != nil {
				return command.Result{}, a.bad
			}
			if a.err != nil {
				return command.Result{}, logProblem(a.err)
			}
			if p := ProblemOf(a.r); p != nil {
				return a.r, p
			}
			return a.r, nil
		case <-timer.C:
		case <-ctx.Done():
		}
		return command.Result{}, rpc.OutcomeUnknown()
	}
}

// Begin proposes a command for a room. The returned function waits for its result, and until this node shows the change
// in the room. If cmd needs it, the before-send hook is asked first.
func (c *Calls) Begin(ctx context.Context, cmd command.Command, room storage.RoomKey) (wait func() (command.Result, error)) {
	return c.BeginIn(ctx, &beforesend.Queue{}, cmd, room)
}

// BeginIn is Begin for commands of one sender. They are committed in the order of the calls, even if the before-send
// hook is asked about some of them.
func (c *Calls) BeginIn(
	ctx context.Context, line *beforesend.Queue, cmd command.Command, room storage.RoomKey,
) (wait func() (command.Result, error)) {
	done := c.Start(ctx, line, cmd)
	return func() (command.Result, error) {
		res, err := done()
		if err != nil {
			return res, err
		}
		if a, ok := cmd.(*command.Append); ok && res.Created {
			c.LogCreated(room, a.From.User)
		}
		err = c.Settle(ctx, func() (bool, error) {
			r, err := c.cfg.Store.Room(room)
			return r == nil || r.Head.Seq >= res.Seq, err
		})
		if err != nil {
			c.log.Warn("a committed entry is not readable on this node yet", "room", room.Room, "seq", res.Seq, "err", err)
		}
		return res, nil
	}
}
