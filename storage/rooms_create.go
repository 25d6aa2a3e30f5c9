package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
)

// MaxFirstMembers limits the users whom the creation of a room invites.
const MaxFirstMembers = 100

// roomCreate creates a room and invites its first members. It checks all of them before it changes anything.
func (t *tx) roomCreate(c *command.RoomCreate) command.Result {
	d := t.room(c.Room)
	if d.exists() {
		return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("room %q exists", c.Room.Room)}
	}
	if d.settings.isBeingDeleted() {
		return stillBeingDeleted(c.Room)
	}
	if c.By.Guest {
		return command.Result{Outcome: command.GuestReadOnly, Detail: "guests cannot create rooms; log in first"}
	}
	if r := t.checkCreator(c.Room, c.By); r.Outcome != command.Done {
		return r
	}
	if !c.Kind.Known() || !c.Guest.Known() {
		return command.Result{Outcome: command.Conflict, Detail: "unknown kind of room or guest access"}
	}
	if r := t.checkGuestAccess(c.Kind, c.Guest); r.Outcome != command.Done {
		return r
	}
	attributes, r := mergeAttributes("room", nil, c.Attributes)
	if r.Outcome != command.Done {
		return r
	}
	if r := t.checkFirstMembers(c); r.Outcome != command.Done {
		return r
	}
	r = command.Result{Created: true, Seq: d.head.Seq}
	r.Outbox = t.makeRoom(d, c.By.User, c.Kind, c.Name, t.guestOrNone(c.Kind, c.Guest), attributes...)
	for _, user := range c.Members {
		invited := t.moderate(&command.Moderate{Room: c.Room, By: c.By, Act: command.ActInvite, User: user})
		r.Outbox, r.Pending = max(r.Outbox, invited.Outbox), r.Pending || invited.Pending
	}
	return r
}

// checkFirstMembers refuses the creation of a room if one of its members could not be invited.
func (t *tx) checkFirstMembers(c *command.RoomCreate) command.Result {
	switch n := uint64(len(c.Members)); {
	case n == 0:
	case n > MaxFirstMembers || c.By.User == "" || c.Kind == command.Direct:
		return command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("an owner can create a group with at most %d other members", MaxFirstMembers)}
	case c.MaxMembers > 0 && n >= c.MaxMembers:
		return command.Result{
			Outcome: command.Limit, Limit: "rooms.members",
			Detail: fmt.Sprintf("the room would have %d members, and %d are the limit", n+1, c.MaxMembers),
		}
	}
	for _, user := range c.Members {
		if r := t.checkAccount(c.Room.NS, user); r.Outcome != command.Done {
			return command.Result{Outcome: command.NotFound, Detail: r.Detail}
		}
		if r := t.checkInvitee(c.Room.NS, c.By, user); r.Outcome != command.Done {
			return r
		}
		if !t.mustAccept(c.Room.NS, c.By, user) {
			continue
		}
		if r := t.checkInvitationsOf(c.Room.NS, user); r.Outcome != command.Done {
			return r
		}
	}
	return command.Result{}
}
