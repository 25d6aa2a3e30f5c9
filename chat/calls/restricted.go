package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// restrictedLook limits the members that one page of bans or mutes checks.
const restrictedLook = 20_000

// RoomUsersInput are the params of the lists of users that moderators see.
type RoomUsersInput struct {
	Room  string `json:"room" doc:"id of the room"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"users per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// RoomUser is a user in such a list.
type RoomUser struct {
	User string `json:"user"`
	Display
	Until int64 `json:"until,omitempty" doc:"end of the ban or mute, in ms since the epoch; absent = no end"`
}

// RoomUsersPage is a page of such a list, in byte order of the ids.
type RoomUsersPage struct {
	Users []RoomUser `json:"users" doc:"the users, by id"`
	More  bool       `json:"more"`
	Next  string     `json:"next,omitempty"`
}

// Bans returns the users who are banned from a room now.
func (c *Calls) Bans(_ context.Context, id auth.Identity, in RoomUsersInput) (RoomUsersPage, error) {
	return c.restricted(id, in, func(m *command.Member) int64 { return m.Banned })
}

// Mutes returns the users who are muted in a room now.
func (c *Calls) Mutes(_ context.Context, id auth.Identity, in RoomUsersInput) (RoomUsersPage, error) {
	return c.restricted(id, in, func(m *command.Member) int64 { return m.Muted })
}

func (c *Calls) restricted(id auth.Identity, in RoomUsersInput, until func(*command.Member) int64) (RoomUsersPage, error) {
	room, limit, err := c.moderatedRoom(id, in)
	if err != nil {
		return RoomUsersPage{}, err
	}
	found, err := c.cfg.Store.RestrictedUsers(room, until, in.After, restrictedLook, limit)
	if err != nil {
		return RoomUsersPage{}, c.StoreError(err)
	}
	users := make([]RoomUser, len(found.Users))
	for i, u := range found.Users {
		users[i] = RoomUser{User: u.User, Until: endOf(u.Until)}
	}
	return c.roomUsersPage(id.Namespace, users, found.Next, in.Bytes())
}

// moderatedRoom returns the room of a list that only moderators and auditors may read, and the size of the page.
func (c *Calls) moderatedRoom(id auth.Identity, in RoomUsersInput) (room *storage.Room, limit int, err error) {
	if limit, err = rpc.PageLimit(in.Limit, defaultMembers, maxMembers); err != nil {
		return nil, 0, err
	}
	room, role, err := c.Readable(id, in.Room)
	if err == nil && !moderates(id, role) && !id.Auditor {
		err = problem.New(problem.Forbidden, "Only owners and operators of the room, admins and auditors may read this list.")
	}
	return room, limit, err
}

// roomUsersPage adds the names of the users, and cuts the page to a size in bytes. next is "" if no page follows.
func (c *Calls) roomUsersPage(ns string, users []RoomUser, next string, bytes int) (_ RoomUsersPage, err error) {
	for i := range users {
		if users[i].Display, err = c.DisplayOf(ns, users[i].User); err != nil {
			return RoomUsersPage{}, c.StoreError(err)
		}
	}
	if n := rpc.CountFitting(users, bytes); n < len(users) {
		users, next = users[:n], users[n-1].User
	}
	return RoomUsersPage{Users: users, More: next != "", Next: next}, nil
}

// endOf returns the end of a mute or ban as the API shows it: 0 = no end.
func endOf(until int64) int64 {
	if until == command.Forever {
		return 0
	}
	return until
}

// OwnMute shows users that they are muted in a room.
type OwnMute struct {
	Muted      bool  `json:"muted,omitempty" doc:"a moderator has forbidden you to write"`
	MutedUntil int64 `json:"muted_until,omitempty" doc:"end of your mute, in ms since the epoch; absent = no end"`
}

// ownMute returns the mute of a reader. Admins have none, because they can write all the same.
func (c *Calls) ownMute(x *reader) OwnMute {
	if until := x.member.Muted; until != 0 && !x.isAdmin && until > c.cfg.Store.Now() {
		return OwnMute{Muted: true, MutedUntil: endOf(until)}
	}
	return OwnMute{}
}

// muteReason reads the reason from the entry of the mute, so that retention and erasure remove it there alone.
// Lists omit it, because those removals change no row.
func (c *Calls) muteReason(x *reader) string {
	k := x.room.Roster()
	m, _ := c.cfg.Store.Member(k, x.user) // The mute holds without a reason.
	return c.reasonAt(k, m.MuteSeq).Reason
}

// banRefusal refuses a banned reader, with the ms until the ban expires and with its reason. A ban removes the member,
// so Since is the seq of its entry, except in a direct room.
func (c *Calls) banRefusal(k storage.RoomKey, user string, left int64) *problem.Problem {
	refusal := ProblemOf(command.Result{Outcome: command.Banned, TS: left})
	k = c.RosterOf(k)
	m, _ := c.cfg.Store.Member(k, user) // The refusal holds without a reason.
	if action := c.reasonAt(k, m.Since); action.Event == "banned" && action.User == user {
		refusal.BanReason = action.Reason
	}
	return refusal
}

// actionReason is the part of a system entry that says why a moderator has acted on a user.
type actionReason struct{ Event, User, Reason string }

// reasonAt returns the zero value if the entry cannot be read.
func (c *Calls) reasonAt(k storage.RoomKey, seq uint64) actionReason {
	var entry struct{ Data actionReason }
	if found, _ := c.cfg.Store.View(k).Get(seq); found != nil { // The action holds without it.
		_ = json.Unmarshal(found.JSON, &entry) // the node has written it
	}
	return entry.Data
}
