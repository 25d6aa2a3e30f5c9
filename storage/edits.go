package storage

import (
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/since"
)

// addEdit adds an edit to the fold of its message, and stores the fold.
func (t *tx) addEdit(d *draft, f *Fold, edit *Entry) {
	t.unlistStream(d.key, f.Seq)
	f.Edits, f.Annotations = append(f.Edits, edit.Seq), nil
	d.lastEdited = max(d.lastEdited, f.Seq)
	if t.has(since.FullEdits) && text.Member(edit.JSON, "mentions") != nil {
		f.MentionsEdit = edit.Seq
	}
	if t.has(since.FullEdits) && text.Member(edit.JSON, "meta") != nil {
		f.MetaEdit = edit.Seq
	}
	t.queueReindex(d.key, f.Seq)
	t.setFold(d.key, f.Seq, f)
}

// EditOf returns the newest edit of a message, or nil. Its JSON has the mentions and the meta that replace those of the
// message, also if an earlier edit has set them.
func (s *Store) EditOf(k RoomKey, f *Fold) (*Entry, error) {
	if len(f.Edits) == 0 {
		return nil, nil
	}
	newest, err := s.storedEntry(k, f.Edits[len(f.Edits)-1])
	if newest == nil || err != nil {
		return nil, err
	}
	merged := *newest
	for _, x := range [...]struct {
		name string
		seq  uint64
	}{{"mentions", f.MentionsEdit}, {"meta", f.MetaEdit}} {
		if x.seq == newest.Seq {
			continue
		}
		var value []byte
		if x.seq != 0 {
			earlier, err := s.storedEntry(k, x.seq)
			if earlier == nil || err != nil {
				return nil, err
			}
			value = text.Member(earlier.JSON, x.name)
		}
		merged.JSON = WithEnvelopeKey(merged.JSON, x.name, value)
	}
	return &merged, nil
}

// WithEnvelopeKey returns a delivered entry in which a key of the envelope has another value; nil removes the key. A new
// key stands before the content, which must stay at the end.
func WithEnvelopeKey(entry []byte, name string, value []byte) []byte {
	return text.PutMember(entry, name, value, "encoding", "data")
}

// storedEntry returns an entry of a room as it was sent, or nil if it is not stored.
func (s *Store) storedEntry(k RoomKey, seq uint64) (*Entry, error) {
	es, err := s.EntriesAsSent(k, seq, seq, 1, 1)
	if err != nil || len(es) == 0 {
		return nil, err
	}
	return es[0], nil
}
