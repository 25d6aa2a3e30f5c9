package storage

import (
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// From level 4 on, the deletion of a large room leaves its members, restrictions and invitations to the leader. The settings
// count them until the last one is gone.

// MaxPageUsers limits the users of one RemoveMembers or EndRestrictions.
const MaxPageUsers = 128

// roomDeletion names the user who has deleted a room, for the notifications of its members.
type roomDeletion struct {
	User string `cbor:"1,keyasint,omitempty"`
	Name string `cbor:"2,keyasint,omitempty"`
}

func deletingRoomKey(k RoomKey) []byte { return key(prefixDeletingRoom, k.NS, k.Room) }

// users returns at least the number of users that have a record in the room.
func (st *settings) users() uint64 { return st.Members + st.Restricted + st.Invited }

func (st *settings) isBeingDeleted() bool { return st != nil && st.Deleted && st.users() > 0 }

func stillBeingDeleted(k RoomKey) command.Result {
	return refused("room %q was deleted, and its members are still being removed; try again in a few seconds", k.Room)
}

func tooManyUsers() command.Result {
	return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a command changes at most %d users", MaxPageUsers)}
}

func (t *tx) removeMembers(c *command.RemoveMembers) command.Result {
	if len(c.Users) > MaxPageUsers {
		return tooManyUsers()
	}
	d, by := t.room(c.Room), findRecord[roomDeletion](t, deletingRoomKey(c.Room))
	if by == nil {
		return command.Result{Present: true}
	}
	if t.deleted(c.Room.NS, by.User) {
		by = &roomDeletion{User: DeletedUser}
	}
	for i := 0; i < len(c.Users) && d.settings.isBeingDeleted(); i++ {
		if t.deleteMember(d, c.Users[i], command.Actor{User: by.User, Name: by.Name}) {
			d.changeSettings().Members--
		}
		t.endInvitation(d, c.Users[i])
	}
	if !d.settings.isBeingDeleted() { // also if the last invited users have declined, and the name is in use again
		t.del(deletingRoomKey(c.Room))
	}
	return command.Result{}
}

// IsBeingDeleted reports whether a deleted room still has members, so that its name cannot be used yet.
func (s *Store) IsBeingDeleted(k RoomKey) (bool, error) {
	r, err := s.storedRoom(k)
	return r != nil && r.isBeingDeleted(), err
}

// RoomDeletions returns at most limit rooms of each namespace that need another RemoveMembers.
func (s *Store) RoomDeletions(limit int) ([]RoomKey, error) {
	return s.roomsWith(prefixDeletingRoom, limit)
}

// NextRemoval returns the next page of a room's deletion. after is the last user of the previous page, or "".
func (s *Store) NextRemoval(k RoomKey, after string) (*command.RemoveMembers, error) {
	var users []string
	for _, kind := range []byte{prefixMember, prefixInvited} {
		prefix, enough := key(kind, k.NS, k.Room), len(users)+MaxPageUsers
		if err := s.scan(prefix, append(slices.Clip(prefix), after...), func(k, _ []byte) (bool, error) {
			users = append(users, string(k[len(prefix):]))
			return len(users) < enough, nil
		}); err != nil {
			return nil, err
		}
	}
	slices.Sort(users)
	return &command.RemoveMembers{Room: k, Users: users[:min(len(users), MaxPageUsers)]}, nil
}
