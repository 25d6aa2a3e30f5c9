package calls

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// A write that the log would refuse must not cost a run of the filter, a call of a hook and its size on every disk. So
// a node first looks at its own state. That state can be behind, for example after an unban on another node, so the
// node confirms a refusal: it waits for an empty command, which all such writes share, and runs the checks of Apply.
// If it cannot confirm the refusal, the write takes the usual path, and the log decides.

// confirmWait limits the wait for the empty command.
const confirmWait = 5 * time.Second

// seemsRefused reports whether the node's own state speaks against a message. It does not block.
func (c *Calls) seemsRefused(id auth.Identity, cmd *command.Append) bool {
	room, err := c.cfg.Store.Room(cmd.Room)
	switch {
	case err != nil: // Apply reports a store that cannot be read.
		return false
	case room == nil:
		return c.mayRefuseRoom(cmd)
	case room.MaxLength > 0 && len(cmd.Tail) > envelope.MaxMeta+8*int(room.MaxLength): // This needs no count.
		return true
	}
	return c.Access().MayWriteLive(id, cmd.Room) != nil || c.cfg.Store.MayBeTooEarly(room, cmd) ||
		room.CheckContent(cmd).Outcome != command.Done
}

// mayRefuseRoom reports whether the log may refuse to create the room of a first message.
func (c *Calls) mayRefuseRoom(cmd *command.Append) bool {
	rules := c.cfg.Store.Rules(cmd.Room.NS)
	if cmd.AutoCreate != command.Direct {
		return cmd.AutoCreate == 0 || (rules.CreateRooms == command.OnlyAdmins && !cmd.From.Admin)
	}
	one, two, _ := topic.SplitDirect(cmd.Room.Room)
	blocks := func(by, other string) bool {
		isBlocked, _ := c.cfg.Store.Blocked(cmd.Room.NS, by, other) // Apply reports a failed read.
		return isBlocked
	}
	return (rules.WriteToStrangers == command.OnlyContacts && !cmd.From.Admin) || blocks(one, two) || blocks(two, one)
}

// confirmMessage returns the refusal that the log would give a message, or nil.
func (c *Calls) confirmMessage(cmd *command.Append) *problem.Problem {
	return c.confirm(func() (command.Result, error) {
		r, err := c.cfg.Store.CheckSender(cmd)
		if err != nil || r.Duplicate || (r.Outcome != command.Done && r.Outcome != command.SlowMode) {
			return r, err
		}
		room, err := c.cfg.Store.Room(cmd.Room)
		if room == nil {
			return r, err
		}
		if content := room.CheckContent(cmd); content.Outcome != command.Done { // Waiting for a turn would not help.
			return content, nil
		}
		return r, nil
	})
}

// HoldState returns nil if the node's own state lets id set a state value. Otherwise the caller must first call the
// returned function, which blocks, and returns the refusal or nil.
func (c *Calls) HoldState(id auth.Identity, cmd *command.SetState) (confirm func() *problem.Problem) {
	if c.Access().MayWriteLive(id, cmd.Room) == nil {
		return nil
	}
	return func() *problem.Problem {
		return c.confirm(func() (command.Result, error) { return c.cfg.Store.CheckStateSender(cmd) })
	}
}

// confirm returns the refusal that check finds once the node has applied all earlier commands, or nil.
func (c *Calls) confirm(check func() (command.Result, error)) *problem.Problem {
	if !c.awaitEmptyCommand() {
		return nil
	}
	r, err := check()
	if err != nil || r.Outcome == command.Paused || r.Outcome == command.Moved { // The sender must try again.
		return nil
	}
	return ProblemOf(r)
}

// emptyCommands lets the writes that wait at the same time share one empty command.
type emptyCommands struct {
	turn  chan struct{} // holds a value while a command waits; guards done and err
	begun atomic.Uint64 // number of commands
	done  uint64        // number of the last command that has a result
	err   error         // its result
}

// awaitEmptyCommand waits for an empty command that is proposed after this call, and reports whether it was applied.
// Config.Barrier would not do, because on a single node it skips the commands that still wait, such as a join.
func (c *Calls) awaitEmptyCommand() bool {
	s, before := &c.emptyCommands, c.emptyCommands.begun.Load()
	s.turn <- struct{}{}
	defer func() { <-s.turn }()
	if s.done <= before {
		ctx, cancel := context.WithTimeout(context.Background(), confirmWait)
		defer cancel()
		s.done = s.begun.Add(1)
		_, s.err = c.Propose(ctx, &command.Marks{})()
	}
	return s.err == nil
}

// admit completes the command of a message, and counts it against the room's quota. If the node's own state speaks
// against the message, admit returns a function instead, which blocks, and either refuses or completes the command.
func (c *Calls) admit(
	id auth.Identity, cmd *command.Append, m *envelope.Message,
) (confirm func() *problem.Problem, err error) {
	if c.seemsRefused(id, cmd) {
		held := *m // so that other messages need no allocation
		return func() *problem.Problem {
			if bad := c.confirmMessage(cmd); bad != nil {
				return bad
			}
			if err := c.readText(cmd, &held); err != nil {
				return rpc.ProblemFrom(err)
			}
			_ = c.spendRoom(cmd.Room, len(held.Data)) // The broker can no longer delay the message, and must not drop it.
			return nil
		}, nil
	}
	if err := c.readText(cmd, m); err != nil {
		return nil, err
	}
	if p := c.spendRoom(cmd.Room, len(m.Data)); p != nil {
		return nil, p
	}
	return nil, nil
}

// confirmed returns the results of Prepare after the call of confirm.
func confirmed(cmd *command.Append, confirm func() *problem.Problem, err error) (*command.Append, error) {
	if confirm != nil {
		if bad := confirm(); bad != nil {
			return nil, bad
		}
	}
	return cmd, err
}
