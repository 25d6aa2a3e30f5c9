package calls

import (
	"context"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxBulkUsers limits the users of one call.
const maxBulkUsers = 1000

// OnUsersInput are the params of room.invite and mod.kick.
type OnUsersInput struct {
	Room   string   `json:"room" doc:"id of the room"`
	User   string   `json:"user,omitempty" doc:"name of the user"`
	Users  []string `json:"users,omitempty" doc:"up to 1,000 users instead of user, for admins and API keys"`
	Reason string   `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// RefusedUser is one of the users of a call, for whom it has no effect.
type RefusedUser struct {
	User   string       `json:"user" doc:"name of the user"`
	Code   problem.Code `json:"code" doc:"the error code that a call for this user alone would get"`
	Detail string       `json:"detail" doc:"the cause, for people"`
}

// actOnUsers invites or removes one user, or many. check refuses a single user.
func (c *Calls) actOnUsers(
	ctx context.Context, id auth.Identity, act command.Act, in OnUsersInput, check func(user string) error,
) (Acted, error) {
	switch {
	case (in.User == "") == (in.Users == nil):
		return Acted{}, problem.New(problem.BadPayload, "Give either user, or a list in users.")
	case in.Users == nil:
		if err := check(in.User); err != nil {
			return Acted{}, err
		}
		return c.actOn(ctx, id, act, OnUserInput{Room: in.Room, User: in.User, Reason: in.Reason})
	case !id.Admin:
		return Acted{}, problem.New(problem.Forbidden, "Only admins and API keys can give users; name one user at a time.")
	case len(in.Users) > maxBulkUsers:
		return Acted{}, problem.New(problem.BadPayload, "users must have at most %d users; make several calls.", maxBulkUsers)
	}
	k, err := roomKeyForRole(id, in.Room)
	if err != nil {
		return Acted{}, err
	}
	if err := checkReason(in.Reason); err != nil {
		return Acted{}, err
	}
	out := Acted{Room: in.Room}
	cmd := command.ChangeMembers{
		Room: k, By: ActorOf(id), Act: act, Reason: in.Reason, MaxMembers: uint64(c.cfg.RoomMembers),
	}
	for _, user := range in.Users {
		if err := check(user); err != nil {
			out.refuse(user, rpc.ProblemFrom(err))
		} else {
			cmd.Users = append(cmd.Users, user)
		}
	}
	for isFirst := true; isFirst || len(cmd.Users) > 0; isFirst = false {
		res, err := c.changeSomeMembers(ctx, cmd)
		if err != nil && out.Changed {
			return Acted{}, problem.New(problem.OutcomeUnknown,
				"The call has changed only some of the users, so retry it. %s", rpc.ProblemFrom(err).Sentence())
		} else if err != nil {
			return Acted{}, err
		}
		for _, r := range res.Refusals() {
			out.refuse(r.Name, ProblemOf(command.Result{Outcome: r.Outcome, Detail: r.Text}))
		}
		out.Changed, out.Pending = out.Changed || !res.Present, out.Pending || res.Pending
		cmd.Users = cmd.Users[res.Count():]
	}
	head, err := c.cfg.Store.HeadOf(k)
	if err != nil {
		return Acted{}, c.StoreError(err)
	}
	out.Seq = head.Seq
	return out, nil
}

func (a *Acted) refuse(user string, p *problem.Problem) {
	a.Refused = append(a.Refused, RefusedUser{User: user, Code: p.Code, Detail: p.Sentence()})
}

// changeSomeMembers commits the first users of a command, and waits until their lists show it. The calls of a node take
// turns, because the invitations of all rooms wait in the same outbox.
func (c *Calls) changeSomeMembers(ctx context.Context, cmd command.ChangeMembers) (command.Result, error) {
	select {
	case c.bulkTurn <- struct{}{}:
		defer func() { <-c.bulkTurn }()
	case <-ctx.Done(): // Write refuses it.
	}
	cmd.Users = cmd.Users[:min(len(cmd.Users), storage.MaxPageUsers)]
	res, err := c.Write(ctx, &cmd)
	if err != nil {
		return res, err
	}
	isListed := func() (bool, error) { return c.cfg.Store.Delivered(res.Outbox) }
	if err := c.follows.wait(ctx, c.AckWait(), isListed); err != nil {
		return res, c.StoreError(err)
	}
	return res, nil
}
