package storage

import (
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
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
	if r := t.checkRoomDeletion(d, c.By); r.Outcome != command.Done {
		return r
	}
	if children := d.settings.Children; len(children) > 0 {
		return refused("the room has %d children, such as %q; delete them first", len(children), children[0])
	}
	t.deleteRecords(&deleteTarget{room: d, by: c.By, isPaged: t.has(since.PagedDeletion) &&
		d.settings.users() > MaxPageUsers})
	t.appendFeedChange(d, FeedDeleted, c.By.User)
	t.changed.indexed(d.key)
	t.eraseVisitorOf(d)
	return command.Result{Seq: d.head.Seq}
}

// deleteOfRoom deletes the keys of a row that begin with the room.
func (t *tx) deleteOfRoom(x *deleteTarget) {
	from := key(x.prefix, x.room.key.NS, x.room.key.Room)
	t.delRange(from, kv.End(from))
}

// deleteMembers ends all memberships, mutes and bans, or leaves that to the leader.
func (t *tx) deleteMembers(x *deleteTarget) {
	if x.isPaged {
		t.set(deletingRoomKey(x.room.key), encodeRecord(roomDeletion{User: x.by.User, Name: x.by.Name}))
		t.changed.Deletions = true
		return
	}
	for _, u := range t.usersIn(x.room) {
		t.deleteMember(x.room, u, x.by)
	}
}

// deleteMember deletes the record of a user in a deleted room, and notifies a member.
func (t *tx) deleteMember(d *draft, user string, by command.Actor) (wasMember bool) {
	was, m := t.member(d, user), command.Member{Since: d.head.Seq, At: t.now}
	t.setMember(d, user, m)
	if was.Role != "" {
		n := newNotification(InboxRemoved, d.key, by, user, d.head.Seq, []byte(`,"event":"deleted"`))
		t.queueMembership(d.key, user, m, d.unlessQuiet(n))
	}
	return was.Role != ""
}

func (t *tx) markRoomDeleted(x *deleteTarget) {
	st := x.room.changeSettings()
	if !x.isPaged {
		st.Members = 0
	}
	st.Deleted, st.States, st.Tombs = true, 0, 0
	st.Attributes, st.RoomMentions = nil, nil
	if t.has(since.ReusedRoomNames) {
		st.Name = ""
	}
	x.room.accessChanged = true
	t.changed.addRoom(x.room.key, RoomChange{Deleted: true})
}

// emptyHead records in the head that all entries are gone.
func (t *tx) emptyHead(x *deleteTarget) {
	d := x.room
	d.head.First, d.head.Gone, d.head.GonePos = d.head.Seq+1, d.head.Total, d.head.Pos
	d.head.Holes = nil
	d.headChanged = true
	t.stampRoom(d)
}
