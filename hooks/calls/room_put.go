package calls

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// RoomPutInput are the params of RoomPut. nil leaves a setting unchanged.
type RoomPutInput struct {
	Room       string                     `json:"room" doc:"id of the room"`
	Name       *string                    `json:"name,omitempty" doc:"display name"`
	Attributes map[string]json.RawMessage `json:"attributes,omitempty" doc:"JSON values to change; null removes one"`

	Members *[]ManagedMember `json:"members,omitempty" doc:"all members, at most 100; other members are removed"`
}

// ManagedMember is a member in the params of RoomPut.
type ManagedMember struct {
	User    string `json:"user" doc:"id of the user"`
	Name    string `json:"name,omitempty" doc:"the user's display name in all rooms; needs the scope users"`
	Picture string `json:"picture,omitempty" doc:"address of the user's picture in all rooms; needs the scope users"`
}

// ManagedRoom is the result of RoomPut.
type ManagedRoom struct {
	RoomInfo

	Created bool     `json:"created" doc:"this call has created the room"`
	Changed bool     `json:"changed" doc:"this call has created or changed the room, or changed a name or picture"`
	Banned  []string `json:"banned,omitempty" doc:"listed users who are no members, because they are banned"`
}

// RoomPut creates a managed room, or brings it to the given state. On return the RoomsList of each member includes it.
func (c *Calls) RoomPut(ctx context.Context, id auth.Identity, in RoomPutInput) (ManagedRoom, error) {
	cmd, err := c.roomPutOf(id, &in)
	if err != nil {
		return ManagedRoom{}, err
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return ManagedRoom{}, err
	}
	err = c.Settle(ctx, func() (bool, error) {
		isListed, err := c.cfg.Store.Delivered(res.Outbox)
		return isListed && c.cfg.Store.Revision().Index >= res.Index(), err
	})
	if err != nil {
		return ManagedRoom{}, c.StoreError(err)
	}
	return c.managedRoomAfter(cmd, res)
}

// roomPutOf checks the caller and the params, and returns the command.
func (c *Calls) roomPutOf(id auth.Identity, in *RoomPutInput) (cmd *command.RoomPut, err error) {
	if !id.Admin {
		return nil, problem.New(problem.Forbidden,
			"Only admins and service keys with the scope rooms can manage rooms; call this from your backend.")
	}
	if err := c.checkNewRoomID(id.Namespace, in.Room); err != nil {
		return nil, err
	}
	cmd = &command.RoomPut{Room: storage.RoomKey{NS: id.Namespace, Room: in.Room}, By: ActorOf(id), Name: in.Name}
	if in.Name != nil {
		if err := CheckRoomName(*in.Name); err != nil {
			return nil, err
		}
	}
	if cmd.Attributes, err = ReadAttributes(in.Attributes, nil); err != nil {
		return nil, err
	}
	if in.Members != nil {
		cmd.SetsMembers = true
		cmd.Members, err = c.readManagedMembers(id, *in.Members)
	}
	return cmd, err
}

func (c *Calls) readManagedMembers(id auth.Identity, listed []ManagedMember) (out []command.PutMember, err error) {
	if len(listed) > storage.MaxPutMembers {
		return nil, problem.New(problem.BadPayload,
			"members must have at most %d users; leave it out, and use room.invite and mod.kick.", storage.MaxPutMembers)
	}
	if most := c.cfg.RoomMembers; most > 0 && len(listed) > most {
		return nil, problem.New(problem.Limit, "members must have at most %d users (rooms.members).", most)
	}
	for i, m := range listed {
		m.Name = strings.TrimSpace(m.Name)
		if fault := c.faultOfMember(id.Namespace, m, out); fault != "" {
			return nil, problem.New(problem.BadPayload, "members[%d].%s.", i, fault)
		}
		if (m.Name != "" || m.Picture != "") && LacksScope(id, auth.ScopeUsers) {
			return nil, problem.New(problem.Forbidden,
				"members[%d]: for a name or picture a service key needs the scope %s; this one has %s.",
				i, auth.ScopeUsers, id.Scopes)
		}
		out = append(out, command.PutMember{User: m.User, Name: m.Name, Fold: text.LowerName(m.Name), Picture: m.Picture})
	}
	return out, nil
}

// faultOfMember returns the wrong field of a member with its rule, or "".
func (c *Calls) faultOfMember(ns string, m ManagedMember, earlier []command.PutMember) string {
	switch {
	case !topic.ValidUser(m.User) || !topic.MayName(m.User):
		return "user: " + strings.TrimSuffix(ProblemFrom(BadUser(m.User)).Detail, ".")
	case c.cfg.Desks.ReservesUser(ns, m.User):
		return "user must not be a visitor of the support desk"
	case slices.ContainsFunc(earlier, func(other command.PutMember) bool { return other.User == m.User }):
		return "user must differ from the earlier members, but " + m.User + " is listed twice"
	case m.Name != "" && !auth.ValidDisplayName(m.Name):
		return fmt.Sprintf("name must be one line of at most %d characters", MaxUserName)
	case !utf8.ValidString(m.Picture) || len(m.Picture) > maxAvatar:
		return fmt.Sprintf("picture must be an address of at most %d bytes", maxAvatar)
	}
	return ""
}

func (c *Calls) managedRoomAfter(cmd *command.RoomPut, res command.Result) (ManagedRoom, error) {
	room, err := c.cfg.Store.Room(cmd.Room)
	if err != nil {
		return ManagedRoom{}, c.StoreError(err)
	}
	if room == nil || !room.IsManaged { // this node lags behind, or the room was deleted meanwhile
		return ManagedRoom{}, outcomeUnknown()
	}
	out := ManagedRoom{RoomInfo: c.infoOf(room, ""), Created: res.Created, Changed: !res.Present}
	for _, listed := range cmd.Members {
		m, err := c.cfg.Store.Member(cmd.Room, listed.User)
		if err != nil {
			return ManagedRoom{}, c.StoreError(err)
		}
		if m.Role == "" && m.Banned != 0 {
			out.Banned = append(out.Banned, listed.User)
		}
	}
	return out, nil
}
