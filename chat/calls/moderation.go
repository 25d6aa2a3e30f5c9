package calls

import (
	"context"
	"encoding/json"
	"strconv"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for moderation actions.
const (
	maxReason       = 512 // characters
	maxAnnouncement = 16 << 10
	MaxSeconds      = 10 * 365 * 24 * 60 * 60 // ten years, for a mute, a ban and slow mode
)

// Acted is the result of a moderation action. The action takes effect at Seq: no later entry of the room violates it.
// Changed is false if the action had no effect; Seq is then the head.
type Acted struct {
	Room    string `json:"room"`
	Seq     uint64 `json:"seq"`
	TS      int64  `json:"ts,omitempty"` // ms since the epoch
	Changed bool   `json:"changed"`
	Pending bool   `json:"pending,omitempty" doc:"the invited user becomes a member only by room.join"`

	Refused []RefusedUser `json:"refused,omitempty" doc:"with users: those for whom the call has no effect"`
	Held    []string      `json:"held,omitempty" doc:"children whose messages delete_messages has left, because of a hold"`
}

// ActInput are the params of mod.freeze and mod.unfreeze.
type ActInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Reason string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// SlowInput are the params of mod.slow.
type SlowInput struct {
	Room    string `json:"room" doc:"id of the room"`
	Seconds int64  `json:"seconds" doc:"minimal time between two messages of a member; 0 ends slow mode"`
	Reason  string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// OnUserInput are the params of mod.unmute and mod.unban.
type OnUserInput struct {
	Room   string `json:"room" doc:"id of the room"`
	User   string `json:"user" doc:"name of the user"`
	Reason string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`
}

// ForTimeInput are the params of mod.mute and mod.ban.
type ForTimeInput struct {
	Room    string `json:"room" doc:"id of the room"`
	User    string `json:"user" doc:"name of the user"`
	Seconds int64  `json:"seconds,omitempty" doc:"duration in seconds; 0 = no end, the default"`
	Reason  string `json:"reason,omitempty" doc:"shown in the room and stored in its audit log"`

	DeleteMessages int64 `json:"delete_messages,omitempty" doc:"delete the user's messages of this many last seconds"`
}

// RoleInput are the params of mod.role.
type RoleInput struct {
	Room string       `json:"room" doc:"id of the room"`
	User string       `json:"user" doc:"name of the member"`
	Role storage.Role `json:"role" doc:"owner, operator or member"`
}

// OnMessageInput are the params of mod.delete.
type OnMessageInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Seq    uint64 `json:"seq" doc:"seq of the message"`
	Reason string `json:"reason,omitempty" doc:"stored in the audit log of the room"`
}

// PinInput are the params of mod.pin.
type PinInput struct {
	Room string `json:"room" doc:"id of the room"`
	Seq  uint64 `json:"seq" doc:"seq of the message"`
	On   *bool  `json:"on,omitempty" doc:"true by default; false unpins the message"`
}

// AnnounceInput are the params of mod.announce: either a text or any JSON value.
type AnnounceInput struct {
	Room string          `json:"room" doc:"id of the room"`
	Text string          `json:"text,omitempty" doc:"the announcement"`
	Data json.RawMessage `json:"data,omitempty" doc:"any JSON, instead of text"`
}

// Freeze lets only owners, operators and admins write in a room, until Unfreeze.
func (c *Calls) Freeze(ctx context.Context, id auth.Identity, in ActInput) (Acted, error) {
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: command.ActFreeze, Reason: in.Reason})
}

// Unfreeze ends Freeze.
func (c *Calls) Unfreeze(ctx context.Context, id auth.Identity, in ActInput) (Acted, error) {
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: command.ActUnfreeze, Reason: in.Reason})
}

// Slow sets the minimal time between two messages of a member.
func (c *Calls) Slow(ctx context.Context, id auth.Identity, in SlowInput) (Acted, error) {
	if err := checkSeconds(in.Seconds); err != nil {
		return Acted{}, err
	}
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: command.ActSlow, Seconds: in.Seconds, Reason: in.Reason})
}

// Mute stops a user from writing, for a given time or until Unmute.
func (c *Calls) Mute(ctx context.Context, id auth.Identity, in ForTimeInput) (Acted, error) {
	return c.actForTime(ctx, id, command.ActMute, in)
}

// Unmute ends Mute.
func (c *Calls) Unmute(ctx context.Context, id auth.Identity, in OnUserInput) (Acted, error) {
	return c.actOn(ctx, id, command.ActUnmute, in)
}

// Ban ends a membership and stops the user from reading, writing and joining, for a given time or until Unban.
func (c *Calls) Ban(ctx context.Context, id auth.Identity, in ForTimeInput) (Acted, error) {
	return c.actForTime(ctx, id, command.ActBan, in)
}

// Unban ends Ban. It does not restore the membership.
func (c *Calls) Unban(ctx context.Context, id auth.Identity, in OnUserInput) (Acted, error) {
	return c.actOn(ctx, id, command.ActUnban, in)
}

// Kick ends memberships.
func (c *Calls) Kick(ctx context.Context, id auth.Identity, in OnUsersInput) (Acted, error) {
	return c.actOnUsers(ctx, id, command.ActKick, in, checkUser)
}

// RoomInvite makes users members of the room. On return their RoomsList includes it. If the namespace has
// accept_invitations, they get invitations instead.
func (c *Calls) RoomInvite(ctx context.Context, id auth.Identity, in OnUsersInput) (Acted, error) {
	return c.actOnUsers(ctx, id, command.ActInvite, in, func(user string) error {
		return c.checkInvitee(storage.RoomKey{NS: id.Namespace, Room: in.Room}, user)
	})
}

// checkInvitee refuses to invite a user whose name is not valid, or who is in too many rooms.
func (c *Calls) checkInvitee(k storage.RoomKey, user string) error {
	ns := k.NS
	if !topic.ValidUser(user) {
		return problem.New(problem.NotFound, "%.40q is not a valid user name; guests cannot be members.", user)
	}
	if err := c.cfg.Desks.CheckRecipient(ns, user); err != nil {
		return err
	}
	if c.cfg.Store.Rules(ns).AcceptInvitations { // RoomJoin checks the limit
		return nil
	}
	if room, err := c.cfg.Store.Room(k); err == nil && room != nil && room.IsManaged {
		return nil
	}
	return c.roomLeft(ns, user)
}

// Role changes the role of a member. Owners of the room and admins may do that.
func (c *Calls) Role(ctx context.Context, id auth.Identity, in RoleInput) (Acted, error) {
	switch in.Role {
	case command.RoleOwner, command.RoleOperator, command.RoleMember:
	default:
		return Acted{}, problem.New(problem.BadPayload, "role must be owner, operator or member, not %.40q.", string(in.Role))
	}
	if err := checkUser(in.User); err != nil {
		return Acted{}, err
	}
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: command.ActRole, User: in.User, Role: in.Role})
}

// Pin pins or unpins a message.
func (c *Calls) Pin(ctx context.Context, id auth.Identity, in PinInput) (Acted, error) {
	a := command.ActPin
	if in.On != nil && !*in.On {
		a = command.ActUnpin
	}
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: a, Target: in.Seq})
}

// Announce commits an announcement to the room's log, even if the room is frozen. The before-send hook gets it as a
// message of type announce.
func (c *Calls) Announce(ctx context.Context, id auth.Identity, in AnnounceInput) (Acted, error) {
	if (in.Text == "") == (len(in.Data) == 0) {
		return Acted{}, problem.New(problem.BadPayload, "Give a text, or data.")
	}
	data := in.Data
	if in.Text != "" {
		data = append(problem.AppendString([]byte(`{"text":`), in.Text), '}')
	}
	if len(data) > maxAnnouncement {
		return Acted{}, problem.New(problem.TooLarge, "An announcement has at most %d bytes; this one has %d.", maxAnnouncement, len(data))
	}
	k, err := c.mayPost(id, in.Room)
	if err != nil {
		return Acted{}, err
	}
	asked := &command.Append{Room: k, From: ActorOf(id), Type: string(command.ActAnnounce), Tail: append([]byte(`,"data":`), data...)}
	if c.cfg.Before.AppliesTo(asked) {
		if bad := c.cfg.Before.Wait(ctx, asked); bad != nil {
			return Acted{}, bad
		}
		data, _ = envelope.DataOf(asked.Tail)
	}
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: command.ActAnnounce, Data: data})
}

// Delete replaces a message by a stub. Users may delete their own messages; owners, operators and admins may delete
// any.
func (c *Calls) Delete(ctx context.Context, id auth.Identity, in OnMessageInput) (Acted, error) {
	k, err := c.mayPost(id, in.Room)
	if err != nil {
		return Acted{}, err
	}
	if err := checkReason(in.Reason); err != nil {
		return Acted{}, err
	}
	tail := strconv.AppendUint([]byte(`,"target":`), in.Seq, 10)
	if in.Reason != "" {
		tail = problem.AppendString(append(tail, `,"data":{"reason":`...), in.Reason)
	} else {
		tail = append(tail, `,"data":{`...)
	}
	posted, err := c.post(ctx, &command.Append{
		Room: k, From: ActorOf(id), Type: envelope.TypeDelete, Target: in.Seq, Reason: in.Reason, Tail: append(tail, '}'),
	})
	return Acted{Room: in.Room, Seq: posted.Seq, TS: posted.TS, Changed: err == nil}, err
}

func (c *Calls) actForTime(ctx context.Context, id auth.Identity, a command.Act, in ForTimeInput) (Acted, error) {
	if err := checkSeconds(in.Seconds); err != nil {
		return Acted{}, err
	}
	if err := checkUser(in.User); err != nil {
		return Acted{}, err
	}
	if in.DeleteMessages < 0 || in.DeleteMessages > storage.MaxDeleteSeconds {
		return Acted{}, problem.New(problem.BadPayload,
			"delete_messages must be between 0 and %d seconds, which is seven days.", storage.MaxDeleteSeconds)
	}
	cmd := &command.Moderate{
		Act: a, User: in.User, Seconds: in.Seconds, Reason: in.Reason, DeleteSeconds: in.DeleteMessages,
	}
	return c.commitAndDelete(ctx, id, in.Room, cmd)
}

// commitAndDelete is commitAction, and also waits a short time for the deletions of the action.
func (c *Calls) commitAndDelete(
	ctx context.Context, id auth.Identity, room string, cmd *command.Moderate,
) (Acted, error) {
	acted, err := c.commitAction(ctx, id, room, cmd)
	if err != nil || cmd.DeleteSeconds == 0 {
		return acted, err
	}
	err = c.Settle(ctx, func() (bool, error) { // The leader finishes a long deletion after the response.
		isBusy, err := c.cfg.Store.IsDeletingMessages(cmd.Room, acted.Seq)
		return !isBusy, err
	})
	if err != nil {
		return Acted{}, c.StoreError(err)
	}
	return acted, nil
}

func (c *Calls) actOn(ctx context.Context, id auth.Identity, a command.Act, in OnUserInput) (Acted, error) {
	if err := checkUser(in.User); err != nil {
		return Acted{}, err
	}
	return c.commitAction(ctx, id, in.Room, &command.Moderate{Act: a, User: in.User, Reason: in.Reason})
}

// commitAction commits a moderation action. It waits until this node shows the result in the room and in the list of the user
// concerned.
func (c *Calls) commitAction(ctx context.Context, id auth.Identity, room string, cmd *command.Moderate) (Acted, error) {
	if err := guest.Refuse(id, "moderate rooms"); err != nil {
		return Acted{}, err
	}
	k, err := roomKeyForRole(id, room)
	if err != nil {
		return Acted{}, err
	}
	if err := checkReason(cmd.Reason); err != nil {
		return Acted{}, err
	}
	cmd.Room, cmd.By, cmd.MaxMembers = k, ActorOf(id), uint64(c.cfg.RoomMembers)
	if cmd.Act == command.ActMute || cmd.Act == command.ActBan {
		switch ended, err := c.cfg.Store.EndedRestrictions(k); {
		case err != nil:
			return Acted{}, c.StoreError(err)
		case ended != nil:
			c.cfg.Log.Propose(ended, command.Ignore) // no need to wait: it is applied before cmd
		}
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return Acted{}, err
	}
	if _, err := c.awaitMembership(ctx, k, cmd.User, res, false); err != nil {
		return Acted{}, err
	}
	acted := Acted{Room: room, Seq: res.Seq, TS: res.TS, Changed: !res.Present, Pending: res.Pending}
	for _, child := range res.Refusals() {
		acted.Held = append(acted.Held, child.Name)
	}
	return acted, nil
}

func checkUser(user string) error {
	if !topic.ValidUser(user) && !topic.IsGuest(user) {
		return InvalidUserName(user)
	}
	return nil
}

func checkSeconds(n int64) error {
	if n < 0 || n > MaxSeconds {
		return problem.New(problem.BadPayload, "seconds must be between 0 and %d: a duration, not a time.", MaxSeconds)
	}
	return nil
}

func checkReason(s string) error {
	if !utf8.ValidString(s) || !text.Fits(s, maxReason) {
		return problem.New(problem.BadPayload, "reason must be UTF-8 of at most %d characters.", maxReason)
	}
	return nil
}

// InvalidUserName refuses a name that no sender can have.
func InvalidUserName(user string) error {
	return problem.New(problem.NotFound, "%.40q is not a valid user name.", user)
}
