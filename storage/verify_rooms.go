package storage

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

func (c *verifier) settings(k, b []byte) error {
	var st settings
	if err := decodeRecord(b, &st); err != nil {
		return err
	}
	n, err := splitNames(k, 2)
	if err != nil {
		return err
	}
	if err := c.mustExist(key(prefixHead, n[0], n[1])); err != nil {
		return err
	}
	if !st.Deleted && st.Kind.Known() {
		c.v.Rooms++
		c.use(n[0], Usage{Rooms: 1})
	}
	if st.IsOnHold() {
		if err := c.mustExist(holdKey(RoomKey{NS: n[0], Room: n[1]})); err != nil {
			return err
		}
	}
	var members, restricted, clearers uint64
	if err := kv.Scan(c.db, key(prefixMember, n[0], n[1]), nil, func(_, b []byte) (bool, error) {
		var m command.Member
		err := decodeRecord(b, &m)
		members += countIf(m.Role != "")
		restricted += countIf(m.Restricted())
		clearers += countIf(m.Cleared > 0)
		return true, err
	}); err != nil {
		return err
	}
	set, tombs := uint64(0), uint64(0)
	if err := kv.Scan(c.db, key(prefixState, n[0], n[1]), nil, func(_, b []byte) (bool, error) {
		v, err := decodeState(b)
		set += countIf(!v.Deleted)
		tombs += countIf(v.Deleted)
		return true, err
	}); err != nil {
		return err
	}
	if set != st.States || tombs != st.Tombs {
		return fmt.Errorf("%w: %d and %d state keys are counted, but %d and %d are stored", ErrEntry, st.States, st.Tombs, set, tombs)
	}
	invited := uint64(0)
	if err := kv.Scan(c.db, key(prefixInvited, n[0], n[1]), nil, func(_, _ []byte) (bool, error) {
		invited++
		return true, nil
	}); err != nil {
		return err
	}
	if invited != st.Invited {
		return fmt.Errorf("%w: %d invitations are counted, but %d are stored", ErrEntry, st.Invited, invited)
	}
	if restricted != st.Restricted {
		return fmt.Errorf("%w: %d restricted users are counted, but %d are stored", ErrEntry, st.Restricted, restricted)
	}
	if clearers > st.Clears {
		return fmt.Errorf("%w: %d clearings of the history are counted, but %d are stored", ErrEntry, st.Clears, clearers)
	}
	if members != st.Members {
		return fmt.Errorf("%w: %d members are counted, but %d are stored", ErrEntry, st.Members, members)
	}
	room := RoomKey{NS: n[0], Room: n[1]}
	return errors.Join(c.checkPair(room, &st), c.checkFamily(room, &st))
}

// checkPair checks that a private managed room with two members names them, and that no other room does.
func (c *verifier) checkPair(k RoomKey, st *settings) error {
	isPair := st.IsManaged && st.mayBePair() && st.Members == 2
	if !st.Deleted && isPair != (len(st.Pair) == 2) {
		return fmt.Errorf("%w: a room with %d members has the pair %q", ErrEntry, st.Members, st.Pair)
	}
	for _, user := range st.Pair {
		if err := c.mustExist(memberKey(k, user)); err != nil {
			return err
		}
	}
	return nil
}

func (c *verifier) checkHead(k, b []byte) error {
	h, err := decodeHead(b)
	if err != nil {
		return err
	}
	if h.Pos > c.m.Pos {
		return fmt.Errorf("%w: position %d is above the newest, %d", ErrEntry, h.Pos, c.m.Pos)
	}
	n, err := splitNames(k, 2)
	if err == nil {
		err = c.mustExist(key(prefixRoom, n[0], n[1]))
	}
	if err != nil || h.Kept() == 0 {
		return err
	}
	return c.mustExist(entryKey(RoomKey{NS: n[0], Room: n[1]}, h.First)) // entry checks the others
}

// entry checks an entry against the head of its room and against the previous entry.
func (c *verifier) entry(k, b []byte) error {
	n, err := splitNames(k[:len(k)-kv.NumberBytes], 2)
	if err != nil {
		return err
	}
	room := RoomKey{NS: n[0], Room: n[1]}
	if room != c.room {
		c.endRoom()
		if err := c.beginRoom(room); err != nil {
			return err
		}
	}
	seq := kv.LastNumber(k)
	e, err := decodeEntry(seq, b)
	if err != nil {
		return err
	}
	want := c.head.At(c.n)
	c.n = c.head.Index(seq) + 1
	before := c.last
	c.last = e
	c.v.Entries++
	c.v.Bytes += uint64(len(e.JSON))
	if room.IsRoom() {
		c.use(room.NS, Usage{Messages: int64(countIf(e.Message())), MessageBytes: int64(e.size())})
	}
	switch {
	case seq != want:
		return fmt.Errorf("%w: seq %d should be here", ErrEntry, want)
	case e.Pos > c.head.Pos || before != nil && e.Pos <= before.Pos:
		return fmt.Errorf("%w: position %d", ErrEntry, e.Pos)
	case before != nil && (e.TS < before.TS || e.Total != before.Total+e.size()):
		return fmt.Errorf("%w: time or size does not continue from the previous entry", ErrEntry)
	case before != nil && e.N != before.N+countIf(e.Message()):
		return fmt.Errorf("%w: n is %d after %d", ErrEntry, e.N, before.N)
	}
	return checkJSON(room, e)
}

// checkJSON checks the delivered form against the stored fields.
func checkJSON(room RoomKey, e *Entry) error {
	var j struct {
		Room string
		User string
		Seq  uint64
		N    uint64
		TS   int64
		Type string
		From struct{ User string }
	}
	if err := json.Unmarshal(e.JSON, &j); err != nil {
		return fmt.Errorf("%w: %w", ErrEntry, err)
	}
	of := RoomKey{Room: j.Room}
	switch {
	case j.User != "":
		of = command.InboxLog("", j.User)
	case j.Room == "":
		of = command.BroadcastLog("")
	}
	if of.Room != room.Room || j.Seq != e.Seq || j.N != e.N || j.TS != e.TS || j.Type != e.Type || j.From.User != e.User {
		return fmt.Errorf("%w: the delivered JSON is of another entry", ErrEntry)
	}
	return nil
}

func (c *verifier) beginRoom(room RoomKey) error {
	c.room, c.head, c.last, c.n = room, Head{First: 1}, nil, 0
	b, err := kv.Get(c.db, key(prefixHead, room.NS, room.Room))
	if err == nil && b == nil {
		err = fmt.Errorf("%w: the room has no head", ErrEntry)
	}
	if err != nil {
		return err
	}
	c.head, err = decodeHead(b)
	return err
}

// endRoom checks the last entry against the head.
func (c *verifier) endRoom() {
	if c.last == nil {
		return
	}
	if h := &c.head; c.n != h.Kept() || c.last.N != h.N || c.last.TS > h.TS || c.last.Pos != h.Pos || c.last.Total != h.Total {
		c.fault(fmt.Errorf("%w: room %q of %q ends with seq %d, its head says %d", ErrEntry, c.room.Room, c.room.NS, c.last.Seq, h.Seq))
	}
	c.last, c.room = nil, RoomKey{}
}

// fold checks the counts of reactions against the keys of the reactions.
func (c *verifier) fold(k, b []byte) error {
	var f Fold
	if err := decodeRecord(b, &f); err != nil {
		return err
	}
	n, err := splitNames(k[:len(k)-kv.NumberBytes], 2)
	if err != nil {
		return err
	}
	room, seq := RoomKey{NS: n[0], Room: n[1]}, kv.LastNumber(k)
	counts := map[string]uint64{}
	prefix := kv.AppendNumber(key(prefixReaction, room.NS, room.Room), seq)
	if err := kv.Scan(c.db, prefix, nil, func(rk, _ []byte) (bool, error) {
		_, emoji, _ := bytes.Cut(rk[len(prefix):], []byte{separator})
		counts[string(emoji)]++
		return true, nil
	}); err != nil {
		return err
	}
	for _, r := range f.Reactions {
		if counts[r.Emoji] != r.N {
			return fmt.Errorf("%w: %d reactions %q are counted, but %d are stored", ErrEntry, r.N, r.Emoji, counts[r.Emoji])
		}
	}
	if len(counts) != len(f.Reactions) {
		return fmt.Errorf("%w: %d different reactions are counted, but %d are stored", ErrEntry, len(f.Reactions), len(counts))
	}
	return c.mustExist(entryKey(room, seq))
}

func (c *verifier) cid(k, b []byte) error {
	c.v.CIDs++
	seq, _, _, err := decodeCID(b)
	if err != nil {
		return err
	}
	n, err := splitNames(k, 3)
	if err != nil {
		return err
	}
	return c.mustExist(cidBySeqKey(RoomKey{NS: n[0], Room: n[1]}, seq))
}

func (c *verifier) cidBySeq(k, b []byte) error {
	x, err := decodeCIDBySeq(kv.LastNumber(k), b)
	if err != nil {
		return err
	}
	n, err := splitNames(k[:len(k)-kv.NumberBytes], 2)
	if err != nil {
		return err
	}
	return c.mustExist(cidKey(RoomKey{NS: n[0], Room: n[1]}, x.user, x.cid))
}

func (c *verifier) member(_, b []byte) error {
	c.v.Members++
	return decodeRecord(b, new(command.Member))
}

func (c *verifier) lastMessage(_, b []byte) error {
	if r := readRecord(b, lastMessageVersion); r.Bad || len(r.Rest) != kv.NumberBytes {
		return r.Fault(ErrEntry)
	}
	return nil
}

// collapse checks that the newest message with a collapse_key has its key by seq.
func (c *verifier) collapse(k, b []byte) error {
	seq, err := decodeCollapse(b)
	if err != nil {
		return err
	}
	n, err := splitNames(k, 3)
	if err != nil {
		return err
	}
	return c.mustExist(collapseBySeqKey(RoomKey{NS: n[0], Room: n[1]}, seq))
}

// collapseBySeq checks that the message with the collapse_key exists.
func (c *verifier) collapseBySeq(k, _ []byte) error {
	n, err := splitNames(k[:len(k)-kv.NumberBytes], 2)
	if err != nil {
		return err
	}
	return c.mustExist(entryKey(RoomKey{NS: n[0], Room: n[1]}, kv.LastNumber(k)))
}

// removed checks a block of removed messages against the head of the room.
func (c *verifier) removed(k, b []byte) error {
	r, err := decodeRemoved(b)
	if err != nil {
		return err
	}
	n, err := splitNames(k[:len(k)-kv.NumberBytes], 2)
	if err != nil {
		return err
	}
	b, err = kv.Get(c.db, key(prefixHead, n[0], n[1]))
	if err != nil {
		return err
	}
	h, err := decodeHead(b)
	if err != nil {
		return err
	}
	first := kv.LastNumber(k) * removedBlock
	if all := r.count(first, first, first+removedBlock-1, math.MaxInt64, nil); h.Removed < first || all != r.count(first, first, h.Removed, math.MaxInt64, nil) {
		return fmt.Errorf("%w: messages are removed above %d, the newest in the head of the room", ErrEntry, h.Removed)
	}
	return nil
}
