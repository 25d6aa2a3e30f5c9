package storage

import (
	"cmp"
	"context"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
)

// The deletion of a user skips a room on hold, and leaves a record for it. While such records exist, the deletion does
// not finish, so the name stays blocked, and the index of the user's rooms keeps these rooms. After the hold is lifted,
// ResumeDeletion removes the record and starts the pages again.

func waitingKey(u UserKey, room string) []byte {
	return appendName(key(prefixWaitingErase, u.NS, u.User), room)
}

// skipsHeld reports whether the deletion of a user must skip a room, and records that.
func (t *tx) skipsHeld(u UserKey, room string) bool {
	isHeld := t.room(RoomKey{NS: u.NS, Room: room}).isOnHold()
	if isHeld {
		t.set(waitingKey(u, room), []byte{recordVersion})
	}
	return isHeld
}

// hasSkipped reports whether the deletion of a user must return to a room.
func (t *tx) hasSkipped(u UserKey, room string) bool { return t.get(waitingKey(u, room)) != nil }

// unlessHeld returns the forget of a sweep that leaves the records of a room on hold for later.
func unlessHeld(forget func(*tx, *deleteTarget, []byte)) func(*tx, *deleteTarget, []byte) {
	return func(t *tx, x *deleteTarget, k []byte) {
		if room, _ := cutRoom(k, x.user.NS); room.Room != "" && !t.skipsHeld(x.user, room.Room) {
			forget(t, x, k)
		}
	}
}

func (t *tx) resumeDeletion(c *command.ResumeDeletion) command.Result {
	rec, room := t.user(c.Key), RoomKey{NS: c.Key.NS, Room: c.Room}
	if rec == nil || !t.hasSkipped(c.Key, c.Room) || t.room(room).isOnHold() {
		return command.Result{Present: true}
	}
	t.del(waitingKey(c.Key, c.Room))
	t.deleteOwnRoom(room, c.Key)
	rec.Page, rec.Logouts = &command.DeletedTo{}, t.nextLogouts(rec) // a new run, which refuses the pages of the last
	t.setUser(c.Key, rec, UserChange{})
	t.setUncached(deletingKey(c.Key), []byte{recordVersion})
	t.changed.Deletions = true
	return command.Result{}
}

// SkippedRooms returns at most limit rooms for whose holds the deletion of a user waits.
func (s *Store) SkippedRooms(u UserKey, limit int) (rooms []string, err error) {
	prefix := waitingKey(u, "")
	err = s.scan(prefix, nil, func(k, _ []byte) (bool, error) {
		rooms = append(rooms, string(k[len(prefix):]))
		return len(rooms) < limit, nil
	})
	return rooms, err
}

// DeletionWaitsFor reports whether the deletion of a user already waits for a room.
func (s *Store) DeletionWaitsFor(u UserKey, room string) (bool, error) {
	b, err := s.read(waitingKey(u, room))
	return b != nil, err
}

// ResumableDeletions calls f for each deletion that waits for a hold that was lifted, until f fails. f may use the
// store.
func (s *Store) ResumableDeletions(ctx context.Context, f func(*command.ResumeDeletion) error) (failed error) {
	err := s.pagesWithRests(prefixWaitingErase, func(r pebble.Reader, k, _ []byte) (func() bool, error) {
		names, err := splitNames(k, 2)
		if err != nil {
			return nil, err
		}
		if heldAt, err := readHeldAt(r, RoomKey{NS: names[0], Room: names[2]}); heldAt != 0 || err != nil {
			return nil, cmp.Or(err, ctx.Err())
		}
		return func() bool {
			failed = f(&command.ResumeDeletion{Key: UserKey{NS: names[0], User: names[1]}, Room: names[2]})
			return failed == nil
		}, nil
	})
	return cmp.Or(err, failed)
}
