package beforesend

import (
	"context"
	"errors"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/deletion"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// CheckDeletion asks the program about the command of a call, and blocks meanwhile. Ask does that for one message.
func (a *Client) CheckDeletion(ctx context.Context, cmd command.Command) *problem.Problem {
	d := deletion.Of(cmd)
	if a == nil || a.program == nil || a.program.to.Deletion == nil || d.Kind == "" || d.Seq != 0 {
		return nil
	}
	err := a.program.to.Deletion.CheckDeletion(ctx, d)
	if refusal, isRefused := errors.AsType[*hooks.Refusal](err); isRefused {
		return denied(refusal.Reason)
	}
	if err != nil {
		a.program.record(d.Namespace, err)
		return noAnswer()
	}
	return nil
}
