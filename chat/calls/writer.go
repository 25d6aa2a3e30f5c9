package calls

import (
	"cmp"
	"slices"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// These checks refuse a request before its large body is read. They use the state of this node; Apply decides in the end.

// Writable returns the key of a room to which the caller may send a file. It also returns the kind of room that its
// message would create if the room does not exist, or 0. The caller must not be a guest.
func (c *Calls) Writable(id auth.Identity, name string) (k storage.RoomKey, creates command.RoomKind, err error) {
	if k, err = roomKey(id, name); err != nil {
		return k, 0, err
	}
	switch {
	case id.Visitor:
		err = c.checkAnswered(id)
	case c.IsBoundByBackend(id):
		err = c.refuseNewDirectRoom(id, k)
	case topic.InDirect(name, id.User) && !id.Service:
		creates, err = command.Direct, cmp.Or(c.checkDirectRoom(k), c.checkRecipient(id, k))
	case topic.ValidRoom(name) && topic.MayName(name) && !c.cfg.Desks.ReservesRoom(k):
		creates = c.cfg.AutoCreate
	}
	if err != nil {
		return k, 0, err
	}
	if bad := c.Access().MayWriteLive(id, k); bad != nil && (bad.Code != problem.NotFound || creates == 0) {
		return k, 0, bad
	}
	if room, _ := c.cfg.Store.Room(k); room != nil && room.NoFiles { // MayWriteLive has reported a failed read.
		return k, 0, ProblemOf(room.CheckFiles())
	}
	return k, creates, nil
}

// checkRecipient refuses a new direct room with an unknown user whose name differs from a known one only in case, as a
// phone's keyboard writes it. Nobody would read that room. Other unknown users may still log in for the first time.
func (c *Calls) checkRecipient(id auth.Identity, k storage.RoomKey) error {
	if room, err := c.cfg.Store.Room(k); room != nil || err != nil { // Apply reports a store that cannot be read.
		return nil
	}
	recipient, other, _ := topic.SplitDirect(k.Room)
	if recipient == id.User {
		recipient = other
	}
	known, err := c.cfg.Store.KnownInAnyCase(k.NS, recipient)
	switch {
	case err != nil:
		return c.StoreError(err)
	case recipient == id.User, slices.Contains(known, recipient), c.cfg.Auth.Taken(k.NS, recipient):
		return nil
	case len(known) > 0, c.cfg.Auth.TakenInAnyCase(k.NS, recipient):
		return problem.New(problem.NotFound,
			"There is no user %s, but one whose name differs only in case. Names are case-sensitive; correct it.", recipient)
	}
	return nil
}

// ChangeableRoom returns the key of a room whose settings the caller may change.
func (c *Calls) ChangeableRoom(id auth.Identity, name string) (storage.RoomKey, error) {
	if err := guest.Refuse(id, "change rooms"); err != nil {
		return storage.RoomKey{}, err
	}
	k, err := roomKeyForRole(id, name)
	if err != nil {
		return k, err
	}
	r, err := c.Access().Read(id, k)
	switch {
	case err != nil:
		return k, c.StoreError(err)
	case r.Verdict == access.NoRoom:
		return k, noRoom(name)
	case !id.Admin && r.Role != command.RoleOwner:
		return k, problem.New(problem.Forbidden, "Only owners of the room and admins can change its settings.")
	}
	return k, nil
}

// ChangeableUser returns the key of a user for whom the caller may set an attribute.
func (c *Calls) ChangeableUser(id auth.Identity, user, attribute string) (storage.UserKey, error) {
	k, full, err := c.UserKey(id, user)
	switch {
	case err != nil:
		return k, err
	case !full:
		return k, problem.New(problem.Forbidden, "Only admins and service keys with the scope users may change other users.")
	}
	return k, c.CheckAttribute(id, attribute)
}
