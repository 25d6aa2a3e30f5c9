package storage

import (
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// roomDelete deletes a room, as the table of records says. Its numbers stay.
func (t *tx) roomDelete(c *command.RoomDelete) command.Result {
	d := t.room(c.Room)
	if !d.exists() {
		return noRoom(c.Room)
	}
	if !t.mayChangeRoom(d, c.By) {
		return command.Result{Outcome: command.Forbidden, Detail: "only owners of the room and admins can delete it"}
	}
	if r := t.checkCondition(c.If, d.version); r.Outcome != command.Done {
		return r
	}
	t.deleteRecords(&deleteTarget{room: d, by: c.By})
	t.appendFeedChange(d, FeedDeleted, c.By.User)
	t.changed.indexed(d.key)
	return command.Result{Seq: d.head.Seq}
}

// deleteOfRoom deletes the keys of a row that begin with the room.
func (t *tx) deleteOfRoom(x *deleteTarget) {
	from := key(x.prefix, x.room.key.NS, x.room.key.Room)
	t.delRange(from, kv.End(from))
}

// deleteMembers ends all memberships, mutes and bans, and notifies the members.
func (t *tx) deleteMembers(x *deleteTarget) {
	d := x.room
	for _, u := range t.usersIn(d) {
		was, m := t.member(d, u), command.Member{Since: d.head.Seq, At: t.now}
		t.setMember(d, u, m)
		if was.Role != "" {
			t.queueMembership(d.key, u, m, newNotification(InboxRemoved, d.key, x.by, u, d.head.Seq, []byte(`,"event":"deleted"`)))
		}
	}
}

func (t *tx) markRoomDeleted(x *deleteTarget) {
	st := x.room.changeSettings()
	st.Deleted, st.Members, st.States, st.Tombs = true, 0, 0, 0
	st.Attributes = nil
	x.room.accessChanged = true
}

// emptyHead records in the head that all entries are gone.
func (t *tx) emptyHead(x *deleteTarget) {
	d := x.room
	d.head.First, d.head.Gone, d.head.GonePos = d.head.Seq+1, d.head.Total, d.head.Pos
	d.head.Holes = nil
	d.headChanged = true
}
