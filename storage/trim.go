package storage

import (
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// trim removes the entries up to c.Upto if one of the limits allows it.
func (t *tx) trim(c *command.Trim) command.Result {
	d := t.room(c.Room)
	if d.settings == nil || c.Upto < d.head.First || c.Upto > d.head.Seq || d.head.Index(c.Upto) == d.head.Index(c.Upto+1) {
		return command.Result{Outcome: command.Conflict, Detail: "there is nothing to remove"}
	}
	if r := d.checkHold("retention waits"); r.Outcome != command.Done {
		return r
	}
	e := t.entry(d, c.Upto)
	if e == nil {
		return command.Result{}
	}
	if c.ByRule { // A rule that has become milder since the proposal already counts.
		r := Retentions{t.rules}.InForce(c.Room.NS)
		c = &command.Trim{Room: c.Room, Upto: c.Upto, MaxAge: r.Age.Milliseconds(), MaxCount: r.Count, MaxBytes: r.Bytes}
	}
	tooOld := c.MaxAge > 0 && e.TS < t.now-c.MaxAge
	tooMany := c.MaxCount > 0 && d.head.Kept()-d.head.Index(c.Upto+1) >= c.MaxCount
	tooLarge := c.MaxBytes > 0 && d.head.Total-e.Total >= c.MaxBytes
	if !tooOld && !tooMany && !tooLarge {
		return command.Result{Outcome: command.Conflict, Detail: "no limit allows removing this entry"}
	}
	t.delRange(entryKey(c.Room, d.head.First), entryKey(c.Room, c.Upto+1))
	t.deleteFolds(c.Room, d.head.First, c.Upto+1)
	t.deleteCollapseKeys(c.Room, d.head.First, c.Upto)
	t.trimThreads(d, c.Upto)
	t.trimSections(d, c.Upto)
	t.endRoomMentions(d, 0, c.Upto)
	d.head.trimTo(c.Upto + 1)
	t.noteOldest(d)
	t.trimFiles(d)
	d.head.Gone, d.head.GonePos = e.Total, e.Pos
	if t.has(since.UnreadCounts) {
		t.trimRemoved(d, e.N)
		d.head.GoneN = e.N
	}
	d.headChanged = true
	t.stampRoom(d)
	t.changed.indexed(d.key)
	return command.Result{Seq: c.Upto}
}

// entry returns an entry of the room with the changes of this batch. If it cannot be read, it returns nil and sets
// t.err.
func (t *tx) entry(d *draft, seq uint64) *Entry {
	if n := len(d.entries); n > 0 && seq >= d.entries[0].Seq {
		return d.entries[seq-d.entries[0].Seq]
	}
	if e := d.replaced[seq]; e != nil {
		return e
	}
	e, err := t.s.entry(d.key, seq)
	if err != nil {
		t.fail(err)
		return nil
	}
	return e
}
