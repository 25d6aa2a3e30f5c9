package storage

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
)

// renumbering is added to all seqs of an export whose room has had entries before. Clients and sessions remember those
// numbers, so no new entry may repeat one.
type renumbering uint64

// shift adds the offset to each seq but 0, which means none.
func (by renumbering) shift(seqs ...*uint64) {
	for _, seq := range seqs {
		if *seq != 0 {
			*seq = min(*seq, maxImported) + uint64(by)
		}
	}
}

// line returns a changed copy of a line.
func (by renumbering) line(l command.ImportLine) *command.ImportLine {
	switch {
	case by == 0:
	case l.Room != nil:
		l.Room = new(*l.Room)
		l.Room.Pinned = slices.Clone(l.Room.Pinned)
		for i := range l.Room.Pinned {
			by.shift(&l.Room.Pinned[i])
		}
		by.shift(&l.Room.HistoryFrom)
	case l.Entry != nil:
		l.Entry = by.entry(*l.Entry)
	case l.State != nil:
		l.State = new(*l.State)
		l.State.Tail = by.members(slices.Concat([]byte(objectStart), l.State.Tail), "seq")[len(objectStart):]
	case l.Member != nil:
		l.Member = new(*l.Member)
		m := &l.Member.Member
		by.shift(&m.Since, &m.Cleared)
		m.Since = cmp.Or(m.Since, uint64(by))
	case l.Mark != nil:
		l.Mark = new(*l.Mark)
		by.shift(&l.Mark.Read, &l.Mark.Delivered)
	case l.ThreadMark != nil:
		l.ThreadMark = new(*l.ThreadMark)
		by.shift(&l.ThreadMark.Thread, &l.ThreadMark.Seq)
	case l.Annotation != nil:
		l.Annotation = new(*l.Annotation)
		by.shift(&l.Annotation.Seq)
	case l.Reaction != nil:
		l.Reaction = new(*l.Reaction)
		by.shift(&l.Reaction.Seq)
	}
	return &l
}

// objectStart makes the beginning of a JSON object out of a tail.
const objectStart = `{"room":""`

func (by renumbering) entry(e command.ImportEntry) *command.ImportEntry {
	by.shift(&e.Seq, &e.Target, &e.ReplyTo)
	object := by.members(slices.Concat([]byte(objectStart), e.Tail, []byte("}")), "target", "reply_to", "thread")
	if data := text.Member(object, "data"); e.Type == TypeSystem && data != nil {
		object = text.WithMember(object, "data", by.members(data, "target", "from", "to"))
	}
	e.N, e.Tail = 0, object[len(objectStart):len(object)-1]
	return &e
}

// members shifts those members of a JSON object that are seqs.
func (by renumbering) members(object []byte, names ...string) []byte {
	for _, name := range names {
		if seq, err := strconv.ParseUint(string(text.Member(object, name)), 10, 64); err == nil {
			by.shift(&seq)
			object = text.WithMember(object, name, strconv.AppendUint(nil, seq, 10))
		}
	}
	return object
}
