package calls

import (
	"context"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// revokesByTime reports whether a command revokes the tokens that an issuer has made before the time of its entry.
func (c *Calls) revokesByTime(cmd command.Command) bool {
	switch cmd := cmd.(type) {
	case *command.Logout, *command.DeleteUser, *command.Place:
		return true
	case *command.PutUser:
		if !cmd.Register {
			return cmd.Disabled != nil || cmd.Hash != nil
		}
		former, err := c.cfg.Store.User(cmd.Key.NS, cmd.Key.User) // only a reused name has tokens to revoke
		return err != nil || (former != nil && former.InactiveReason() != "")
	}
	return false
}

// revoke is Write for a command that revokes tokens up to the time of its entry. It commits the command even if log
// time still lags, because that revokes the broker's own tokens, but it then reports no success.
func (c *Calls) revoke(ctx context.Context, cmd command.Command) (command.Result, error) {
	least := c.cfg.AlignTime()
	res, err := c.Propose(ctx, cmd)()
	if _, at := c.cfg.Store.Applied(); err == nil && at < least {
		return res, problem.New(problem.OutcomeUnknown, "The change is stored, but recent tokens of your issuer may "+
			"still be valid, because the cluster's time lags behind the clock. Check the clocks of all nodes, and "+
			"retry.").After(retrySoon)
	}
	return res, err
}
