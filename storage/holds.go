package storage

import (
	"cmp"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// A room on hold loses no entry, file or state value. Apply refuses what users and admins ask for, and the work of the
// leader waits: retention, expiry, the deletions of a moderator's action, and erasures (holds_erasure.go).

// Acts of the audit records for a hold.
const (
	AuditHold    = "hold"
	AuditRelease = "release"
)

// holdKey lists a room on hold. Its value is HeldAt.
func holdKey(k RoomKey) []byte { return key(prefixHold, k.NS, k.Room) }

// IsOnHold reports whether an admin has put the room on hold.
func (st *settings) IsOnHold() bool { return st.HeldAt != 0 }

// isOnHold is false for a room that has never existed.
func (d *draft) isOnHold() bool { return d.settings != nil && d.settings.IsOnHold() }

func (t *tx) hold(c *command.Hold) command.Result {
	d := t.room(c.Room)
	switch {
	case !t.has(since.Holds): // Reapply can get here in an older store.
		return refused("the cluster cannot hold rooms yet; upgrade all of its nodes")
	case !c.By.Admin:
		return command.Result{Outcome: command.Forbidden, Detail: "only admins can put a room on hold, or lift the hold"}
	case !d.exists():
		return noRoom(c.Room)
	case c.On == d.isOnHold():
		return command.Result{Present: true}.WithIndex(t.index)
	case c.On && t.isBeingImported(d):
		return refused("the import of room %q has not finished; put the room on hold afterwards", c.Room.Room)
	}
	record := AuditRecord{At: t.now, Seq: d.head.Seq, By: c.By.User, Act: AuditRelease, Reason: c.Reason}
	heldAt := int64(0)
	if c.On {
		record.Act, heldAt = AuditHold, max(t.now, 1)
	}
	t.setHold(d, heldAt)
	t.meta.Pos++ // the position of the audit record
	t.setUncached(auditKey(d.key, t.meta.Pos), encodeRecord(record))
	t.appendFeedChange(d, FeedUpdated, c.By.User)
	return command.Result{TS: t.now}.WithIndex(t.index)
}

// setHold puts a room on hold from a log time on. With 0 it lifts the hold, and wakes the work that has waited.
func (t *tx) setHold(d *draft, heldAt int64) {
	d.changeSettings().HeldAt, d.described = heldAt, true
	t.stampRoom(d)
	if heldAt != 0 {
		t.set(holdKey(d.key), encodeRecord(heldAt))
		return
	}
	t.del(holdKey(d.key))
	t.changed.Released = append(t.changed.Released, d.key)
	t.changed.Deletions, t.changed.FilesDue = true, true
}

// checkNamespaceHolds refuses to delete a namespace that has a room on hold.
func (t *tx) checkNamespaceHolds(ns string) command.Result {
	held := t.firstNames(key(prefixHold, ns), 1)
	if len(held) == 0 {
		return command.Result{}
	}
	room := RoomKey{NS: ns, Room: held[0][:len(held[0])-1]}
	return t.room(room).checkHold("its namespace cannot be deleted")
}

// waitsForHold reports whether a hold keeps the file of an expired message. heldAt is 0 without a hold. The leader may
// already have deleted the bytes of a file that was due before the hold.
func (f *fileRecord) waitsForHold(heldAt int64) bool {
	return heldAt != 0 && f.Seq != 0 && f.Due > heldAt
}

func readHeldAt(r pebble.Reader, k RoomKey) (heldAt int64, err error) {
	err = viewRecord(r, holdKey(k), &heldAt)
	return heldAt, err
}

// HeldRooms returns at most limit rooms on hold in a namespace, in byte order after the given one.
func (s *Store) HeldRooms(ns, after string, limit int) (rooms []string, err error) {
	err = s.scan(key(prefixHold, ns), kv.End(holdKey(RoomKey{NS: ns, Room: after})), func(k, _ []byte) (bool, error) {
		room, err := roomOfKey(k)
		rooms = append(rooms, room.Room)
		return len(rooms) < limit, err
	})
	return rooms, err
}

// hold checks the list of holds against the room.
func (c *verifier) hold(k, b []byte) error {
	var heldAt int64
	var st settings
	room, err := roomOfKey(k)
	err = cmp.Or(err, decodeRecord(b, &heldAt), viewRecord(c.db, key(prefixRoom, room.NS, room.Room), &st))
	if err == nil && (st.HeldAt != heldAt || st.Deleted) {
		err = fmt.Errorf("%w: the room does not have this hold", ErrEntry)
	}
	return err
}

// holdRecords are the rows of holds in the table of records.
func holdRecords() []recordKind {
	return []recordKind{
		{ // + ns 00 room 00: a room on hold
			prefix: string(prefixHold), owner: ofRoom, check: (*verifier).hold,
			deleteRoom: duty{by: "setHold"}, exportRoom: isDerived, endMessage: noMessage,
		},
		{ // , ns 00 user 00 room: the deletion of the user waits for the hold of the room (holds_erasure.go)
			prefix: string(prefixWaitingErase), owner: ofCluster, check: hasVersion(recordVersion),
		},
	}
}
