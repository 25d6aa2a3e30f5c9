package calls

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// RoomPutInput are the params of RoomPut. nil leaves a setting unchanged.
type RoomPutInput struct {
	Room       string           `json:"room" doc:"id of the room"`
	Name       *string          `json:"name,omitempty" doc:"display name; cleaned and shortened to 128 characters"`
	Attributes AttributeChanges `json:"attributes,omitempty" doc:"JSON values to change; null removes one"`

	Members *[]ManagedMember `json:"members,omitempty" doc:"all members, at most 100; other members are removed"`

	Kind    *string `json:"kind,omitempty" doc:"public, or private by default; it is fixed at the creation"`
	Guest   *string `json:"guest,omitempty" doc:"what guests may do in a public room: none, read or write"`
	History *string `json:"history,omitempty" enum:"all,joined" doc:"joined: new members read nothing from before"`

	Frozen   *bool  `json:"frozen,omitempty" doc:"only operators can write; needs the scope moderate"`
	SlowMode *int64 `json:"slow_mode,omitempty" doc:"seconds between two messages of a user; needs the scope moderate"`

	MinLevel  *int64 `json:"min_level,omitempty" doc:"lowest user level that may write; needs the scope moderate"`
	NoRepeats *bool  `json:"no_repeats,omitempty" doc:"refuse a repeated text for 30 s; needs the scope moderate"`

	MaxLength *int64 `json:"max_length,omitempty" doc:"the most characters of a message's text; 0 = no limit"`
	NoFiles   *bool  `json:"no_files,omitempty" doc:"refuse uploads, and messages with files"`

	Quiet  *bool  `json:"quiet,omitempty" doc:"a change of members appends no entry, and notifies nobody"`
	Parent string `json:"parent,omitempty" doc:"the room whose members this one has; it is fixed at the creation"`

	MentionAll *string `json:"mention_all,omitempty" enum:"default,members,operators" doc:"who may mention all~"`
}

// ManagedMember is a member in the params of RoomPut.
type ManagedMember struct {
	User    string `json:"user" doc:"id of the user"`
	Name    string `json:"name,omitempty" doc:"the user's display name in all rooms; needs the scope users"`
	Picture string `json:"picture,omitempty" doc:"address of the user's picture in all rooms; needs the scope users"`

	Role   storage.Role `json:"role,omitempty" doc:"operator or member; without it, a member keeps their role"`
	Unread bool         `json:"unread,omitempty" doc:"if this call adds the member, the readable history is unread"`
}

// MemberBlock names two members of whom one has blocked the other.
type MemberBlock struct {
	Users []string `json:"users" doc:"ids of the two members, in byte order"`
}

// ManagedRoom is the result of RoomPut.
type ManagedRoom struct {
	RoomInfo

	Created bool     `json:"created" doc:"this call has created the room"`
	Changed bool     `json:"changed" doc:"this call has created or changed the room, or changed a name or picture"`
	Banned  []string `json:"banned,omitempty" doc:"listed users who are no members, because they are banned"`
	Filling bool     `json:"filling,omitempty" doc:"some members of the parent are still being added"`

	CleanedNames    []string      `json:"cleaned_names,omitempty" doc:"listed users whose name was shortened or cleaned"`
	DroppedPictures []string      `json:"dropped_pictures,omitempty" doc:"listed users whose picture was too long to use"`
	Blocks          []MemberBlock `json:"blocks,omitempty" doc:"blocks between members of a private room"`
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
	isFilling := false
	if cmd.Parent != "" {
		if isFilling, err = c.awaitFilling(ctx, cmd.Room); err != nil {
			return ManagedRoom{}, c.StoreError(err)
		}
	}
	out, err := c.managedRoomAfter(cmd, res)
	out.Filling = isFilling
	if err == nil && in.Members != nil {
		out.noteCleaning(*in.Members, cmd.Members)
	}
	return out, err
}

// awaitFilling waits until a new child and the lists of its members are complete, or for half of AckWait.
func (c *Calls) awaitFilling(ctx context.Context, k storage.RoomKey) (isFilling bool, err error) {
	var lastItem uint64
	err = c.follows.wait(ctx, c.AckWait()/2, func() (_ bool, err error) {
		if isFilling, err = c.cfg.Store.IsFilling(k); isFilling || err != nil {
			return false, err
		}
		lastItem = cmp.Or(lastItem, c.cfg.Store.LastOutbox())
		return c.cfg.Store.Delivered(lastItem)
	})
	return isFilling, err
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
	cmd = &command.RoomPut{Room: storage.RoomKey{NS: id.Namespace, Room: in.Room}, By: ActorOf(id)}
	if in.Name != nil {
		cmd.Name = new(CleanRoomName(*in.Name))
	}
	if cmd.Attributes, err = ReadAttributes(in.Attributes, nil); err != nil {
		return nil, err
	}
	if err := cmp.Or(in.readSettings(cmd), in.readModeration(id, cmd)); err != nil {
		return nil, err
	}
	if in.Members != nil {
		cmd.SetsMembers = true
		cmd.Members, err = c.readManagedMembers(id, *in.Members)
	}
	return cmd, err
}

// CleanUserName turns the name of a user in an app into a valid one, or into "".
func CleanUserName(s string) string {
	if name := text.CleanName(s, MaxUserName); auth.ValidDisplayName(name) {
		return name
	}
	return ""
}

// CleanRoomName turns an app's title into a valid name, so that an odd title cannot stop an order. It joins the lines
// and shortens the text. A title without a visible character becomes empty.
func CleanRoomName(title string) string {
	if text.ValidName(title, maxRoomName) {
		return title
	}
	name := text.CleanName(strings.Join(strings.Fields(title), " "), maxRoomName)
	if !text.ValidName(name, maxRoomName) {
		return ""
	}
	return name
}

// readSettings adds the params that room.set has too. Apply checks whether they suit the kind of the room.
func (in *RoomPutInput) readSettings(cmd *command.RoomPut) (err error) {
	if in.Kind != nil {
		cmd.Kind = new(command.RoomKind)
		if *cmd.Kind, err = readKind(*in.Kind); err != nil {
			return err
		}
	}
	if in.Guest != nil {
		cmd.Guest = new(command.GuestAccess)
		if *cmd.Guest, err = readGuest(*in.Guest); err != nil {
			return err
		}
	}
	if cmd.HideHistory, err = readHistory(in.History); err != nil {
		return err
	}
	if in.Parent != "" && !topic.ValidRoom(in.Parent) {
		return problem.New(problem.BadPayload, "parent must be the id of a room, not %.40q.", in.Parent)
	}
	if cmd.MentionAll, err = ReadMentionAll(in.MentionAll); err != nil {
		return err
	}
	cmd.NoFiles, cmd.IsQuiet, cmd.Parent = in.NoFiles, in.Quiet, in.Parent
	cmd.MaxLength, err = readMaxLength(in.MaxLength)
	return err
}

// readModeration adds the settings that have calls for moderators, and need the scope of those calls.
func (in *RoomPutInput) readModeration(id auth.Identity, cmd *command.RoomPut) error {
	const needsScope = "%s: a service key needs the scope %s; this one has %s."
	switch mayModerate := !rpc.LacksScope(id, auth.ScopeModerate); {
	case in.Frozen != nil && !mayModerate:
		return problem.New(problem.Forbidden, needsScope, "frozen", auth.ScopeModerate, id.Scopes)
	case in.SlowMode != nil && !mayModerate:
		return problem.New(problem.Forbidden, needsScope, "slow_mode", auth.ScopeModerate, id.Scopes)
	case in.MinLevel != nil && !mayModerate:
		return problem.New(problem.Forbidden, needsScope, "min_level", auth.ScopeModerate, id.Scopes)
	case in.NoRepeats != nil && !mayModerate:
		return problem.New(problem.Forbidden, needsScope, "no_repeats", auth.ScopeModerate, id.Scopes)
	case in.SlowMode != nil && checkSeconds(*in.SlowMode) != nil:
		return problem.New(problem.BadPayload, "slow_mode must be between 0 and %d seconds.", MaxSeconds)
	}
	cmd.Frozen, cmd.Slow, cmd.MinLevel, cmd.NoRepeats = in.Frozen, in.SlowMode, in.MinLevel, in.NoRepeats
	if in.MinLevel != nil {
		return CheckMinLevel("min_level", *in.MinLevel)
	}
	return nil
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
		if (m.Name != "" || m.Picture != "") && rpc.LacksScope(id, auth.ScopeUsers) {
			return nil, problem.New(problem.Forbidden,
				"members[%d]: for a name or picture a service key needs the scope %s; this one has %s.",
				i, auth.ScopeUsers, id.Scopes)
		}
		out = append(out, m.cleaned())
	}
	return out, nil
}

// cleaned treats name and picture like the claims of a token, so that a customer's odd profile cannot stop an order.
func (m ManagedMember) cleaned() command.PutMember {
	out := command.PutMember{User: m.User, Role: m.Role, IsUnread: m.Unread}
	if name := CleanUserName(m.Name); name != "" {
		out.Name, out.Fold = name, text.LowerName(name)
	}
	if utf8.ValidString(m.Picture) && len(m.Picture) <= maxAvatar {
		out.Picture = m.Picture
	}
	return out
}

// noteCleaning lists the members whose name or picture was not stored as given.
func (r *ManagedRoom) noteCleaning(given []ManagedMember, stored []command.PutMember) {
	for i, m := range given {
		if stored[i].Name != strings.TrimSpace(m.Name) {
			r.CleanedNames = append(r.CleanedNames, m.User)
		}
		if stored[i].Picture != m.Picture {
			r.DroppedPictures = append(r.DroppedPictures, m.User)
		}
	}
}

// faultOfMember returns the wrong field of a member with its rule, or "".
func (c *Calls) faultOfMember(ns string, m ManagedMember, earlier []command.PutMember) string {
	switch {
	case !topic.ValidUser(m.User):
		return "user: " + strings.TrimSuffix(rpc.ProblemFrom(BadUser(m.User)).Detail, ".")
	case c.cfg.Desks.ReservesUser(ns, m.User):
		return "user must not be a visitor of the support desk"
	case slices.ContainsFunc(earlier, func(other command.PutMember) bool { return other.User == m.User }):
		return "user must differ from the earlier members, but " + m.User + " is listed twice"
	case m.Role != "" && m.Role != command.RoleOperator && m.Role != command.RoleMember:
		return fmt.Sprintf("role must be operator or member, not %.40q; a managed room has no owner", m.Role)
	}
	return ""
}

func (c *Calls) managedRoomAfter(cmd *command.RoomPut, res command.Result) (ManagedRoom, error) {
	room, err := c.cfg.Store.Room(cmd.Room)
	if err != nil {
		return ManagedRoom{}, c.StoreError(err)
	}
	if room == nil || !room.IsManaged { // this node lags behind, or the room was deleted meanwhile
		return ManagedRoom{}, rpc.OutcomeUnknown()
	}
	out := ManagedRoom{RoomInfo: c.infoOf(room, ""), Created: res.Created, Changed: !res.Present}
	var members []string
	for _, listed := range cmd.Members {
		m, err := c.cfg.Store.Member(cmd.Room, listed.User)
		if err != nil {
			return ManagedRoom{}, c.StoreError(err)
		}
		if m.Role == "" && m.Banned != 0 {
			out.Banned = append(out.Banned, listed.User)
		} else {
			members = append(members, listed.User)
		}
	}
	if !cmd.SetsMembers {
		members = room.Pair
	}
	if room.Kind == command.Private {
		out.Blocks, err = c.blocksAmong(cmd.Room.NS, slices.Sorted(slices.Values(members)))
	}
	return out, err
}

func (c *Calls) blocksAmong(ns string, users []string) (blocks []MemberBlock, _ error) {
	for i, one := range users {
		for _, two := range users[i+1:] {
			isBlocked, err := c.Visibility().EitherBlocks(ns, one, two)
			if err != nil {
				return nil, c.StoreError(err)
			}
			if isBlocked {
				blocks = append(blocks, MemberBlock{[]string{one, two}})
			}
		}
	}
	return blocks, nil
}
