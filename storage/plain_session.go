package storage

import (
	"encoding/binary"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// A session has its plain filters and its will in sessionRecord. These parts change more often, and have their own keys.
const (
	partMarker      = 'm' // exists if the session has any state in plain topics
	partProgress    = 'p'
	partAssignments = 'a'
	partInbound     = 'i'
	partLoss        = 'l' // since level 3: the epoch in which a limit removed messages of the session
)

func plainSessionPrefix(id SessionID) []byte {
	return append([]byte{prefixPlain}, key(plainKindSession, id.NS, id.User, escapeName(id.Client))...)
}

func plainSessionKey(id SessionID, part byte) []byte { return append(plainSessionPrefix(id), part) }

func inboundKey(id SessionID, packetID uint16) []byte {
	return binary.BigEndian.AppendUint16(plainSessionKey(id, partInbound), packetID)
}

// HasUnhashedPacket reports whether a session's packet id belongs to a publish at QoS 2 from below cluster level 3.
// Its record has no hash, so Apply takes a repeat of that publish for a new message.
func (s *Store) HasUnhashedPacket(id SessionID, packetID uint16) (bool, error) {
	record, err := s.read(inboundKey(id, packetID))
	return len(record) == 1, err
}

// markPlain records that a session has state in plain topics, which endPlain must remove.
func (t *tx) markPlain(id SessionID) {
	if k := plainSessionKey(id, partMarker); t.get(k) == nil {
		t.set(k, []byte{plainVersion})
	}
}

func (t *tx) plainComplete(c *command.PlainComplete) command.Result {
	if t.fenced(c.By.Session, c.By.Epoch) {
		return command.Result{Outcome: command.Fenced}
	}
	t.del(inboundKey(c.By.Session, c.PacketID))
	return command.Result{}
}

func (t *tx) plainSubscribe(c *command.PlainSubscribe) command.Result {
	id := c.By.Session
	rec := t.ownedSession(id, c.By.Epoch)
	if rec == nil {
		return command.Result{Outcome: command.Fenced}
	}
	t.markPlain(id)
	remove := func(filter string) {
		rec.Plain = slices.DeleteFunc(rec.Plain, func(old command.Subscription) bool { return old.Filter == filter })
	}
	for _, f := range c.Add {
		remove(f.Filter)
		rec.Plain = append(rec.Plain, f)
		t.joinGroup(id, f)
	}
	for _, filter := range c.Remove {
		remove(filter)
		t.leaveGroup(id, filter)
	}
	if len(rec.Plain) > 0 {
		t.setChatSession(id, false)
	}
	t.setSession(id, rec)
	t.drainGroups(c.Add)
	return command.Result{}
}

func (t *tx) plainSave(c *command.PlainSave) command.Result {
	id := c.By.Session
	if t.fenced(id, c.By.Epoch) {
		return command.Result{Outcome: command.Fenced}
	}
	t.markPlain(id)
	if c.Progress != nil {
		t.set(plainSessionKey(id, partProgress), encodeRecord(c.Progress))
	}
	if len(c.Done)+len(c.Denied)+len(c.Allowed) == 0 && c.Unsent == 0 && c.Bind == 0 {
		return command.Result{}
	}
	a := t.assignments(id)
	isBound := a.bind(c.Bind, c.By.Epoch)
	a.Open = slices.DeleteFunc(a.Open, func(x Assignment) bool { return slices.Contains(c.Done, x.Number) })
	t.setAssignments(id, a)
	for _, group := range c.Allowed {
		t.setPaused(id, group, 0)
	}
	if len(c.Denied) > 0 {
		t.returnDenied(c, a)
	}
	if c.Unsent > 0 {
		a.Closed = c.By.Epoch
		t.reassignWith(id, func(x Assignment) bool { return x.Epoch == c.By.Epoch && x.Number >= c.Unsent })
	} else if rec := t.session(id); rec != nil {
		t.drainGroups(rec.Plain)
	}
	return command.Result{Present: isBound}
}

// returnDenied returns the messages that a member may not read to their groups, and pauses the member in these.
func (t *tx) returnDenied(c *command.PlainSave, a *assignments) {
	isDenied := func(x Assignment) bool { return slices.Contains(c.Denied, x.Number) }
	for _, x := range a.Open {
		if isDenied(x) {
			t.setPaused(c.By.Session, x.Group, c.By.Epoch)
		}
	}
	t.returnToGroups(c.By.Session, a, isDenied)
}

// endPlain removes the state of plain topics from a session that ends or starts clean.
func (t *tx) endPlain(id SessionID, rec *sessionRecord) {
	if t.get(plainSessionKey(id, partMarker)) == nil {
		return
	}
	for _, f := range rec.Plain {
		t.leaveGroup(id, f.Filter)
	}
	t.reassign(id)
	delete(t.plain.assignments, id)
	prefix := plainSessionPrefix(id)
	t.eachKey(prefix, kv.End(prefix), func(k, _ []byte) { t.del(k) })
}

// PlainProgress returns what a stored session has received. It is the zero value if the session has saved nothing yet.
func (s *Store) PlainProgress(id SessionID) (p command.PlainProgress, err error) {
	err = s.snapshot(func(r pebble.Reader) error { return viewRecord(r, plainSessionKey(id, partProgress), &p) })
	return p, err
}

// Assignments returns the messages of shared groups that a session has not acknowledged, and its epoch. The epoch is 0
// for a session that has ended.
func (s *Store) Assignments(id SessionID) (open []Assignment, epoch uint64, err error) {
	var a assignments
	var rec sessionRecord
	err = s.snapshot(func(r pebble.Reader) error {
		if err := viewRecord(r, sessionKey(id), &rec); err != nil {
			return err
		}
		return viewRecord(r, plainSessionKey(id, partAssignments), &a)
	})
	return a.Open, rec.Epoch, err
}
