package storage

import (
	"math"
	"slices"

	"github.com/madang-chat/madang/internal/text"
)

// The store keeps each entry as it was sent, for exports. Readers get no text that an edit or a collapse_key has
// superseded:
//
//   - An edited message and its earlier edits contain the content of the newest edit. A client that applies the log
//     therefore shows the right text after any of them, and needs no rule of its own.
//   - A replaced message and its edits are stubs. So are the edits of a message that retention has removed, because
//     the record that names the newest of them is gone.
//
// Only the first delivery of an entry to connected clients skips this step; see Store.Recent.

// RecentEntries is the members' View.Page for a caller that must not wait for the disk. ok is false if from is not in
// memory, or if one of the entries may be superseded. The caller asks View.EndOf before it sends an entry.
func (p Pinned) RecentEntries(dst []*Entry, from, to uint64, limit, maxBytes int) (out []*Entry, ok bool) {
	out, ok = p.Recent(dst, from, to, limit, maxBytes)
	lastEdited := p.c.lastEdited.Load()
	if slices.ContainsFunc(out[len(dst):], func(e *Entry) bool { return e.mayBeSuperseded(lastEdited) }) {
		clear(out[len(dst):])
		return dst, false
	}
	return out, ok
}

// anyEdited is the lastEdited of entries from the disk, of which any message may have an edit.
const anyEdited = math.MaxUint64

// mayBeSuperseded reports whether only the store can tell if the entry is current. No message after the seq lastEdited
// has an edit.
func (e *Entry) mayBeSuperseded(lastEdited uint64) bool {
	return e.Erased == 0 && (e.Collapse != "" || e.Type == TypeEdit || (e.Seq <= lastEdited && e.Message()))
}

// withoutSuperseded replaces the superseded entries in es, which is in ascending or descending order. It cuts es where
// the new content exceeds maxBytes.
func (s *Store) withoutSuperseded(k RoomKey, es []*Entry, lastEdited uint64, maxBytes int) ([]*Entry, error) {
	if !slices.ContainsFunc(es, func(e *Entry) bool { return e.mayBeSuperseded(lastEdited) }) {
		return es, nil
	}
	first, last := es[0].Seq, es[len(es)-1].Seq
	v := versions{s: s, room: k, page: FoldQuery{From: min(first, last), To: max(first, last)}}
	size := 0
	for i, e := range es {
		if e.mayBeSuperseded(lastEdited) {
			var err error
			if es[i], err = v.current(e); err != nil {
				return nil, err
			}
		}
		size += len(es[i].JSON)
		if i > 0 && size > maxBytes {
			return slices.Delete(es, i, len(es)), nil
		}
	}
	return es, nil
}

// versions finds the current content for one page of entries.
type versions struct {
	s     *Store
	room  RoomKey
	page  FoldQuery
	folds map[uint64]*ReaderFold // of the page; nil = not read yet
}

// current returns a message or an edit without superseded text.
func (v *versions) current(e *Entry) (*Entry, error) {
	message := e
	if e.Type == TypeEdit {
		var err error
		if message, err = v.s.storedEntry(v.room, e.target()); err != nil {
			return nil, err
		}
	}
	isGone := message == nil || message.Erased > 0
	if !isGone {
		var err error
		if isGone, err = v.s.isReplaced(v.room, message); err != nil {
			return nil, err
		}
	}
	switch {
	case isGone && e.Type == TypeEdit:
		return e.stub(v.room, changeStubTail(TypeEdit, e.target())), nil
	case isGone:
		return e.stub(v.room, stubTail(e.Collapse)), nil
	}
	f, err := v.fold(message.Seq)
	if err != nil || len(f.Edits) == 0 || f.Edits[len(f.Edits)-1] <= e.Seq {
		return e, err
	}
	newest, err := v.s.EditOf(v.room, &f)
	if err != nil {
		return nil, err
	}
	if newest == nil { // The room was trimmed or deleted meanwhile.
		return e.stub(v.room, stubTail(e.Collapse)), nil
	}
	return e.withContentOf(newest), nil
}

func (v *versions) fold(seq uint64) (f Fold, err error) {
	if seq < v.page.From || seq > v.page.To || v.page.From == v.page.To {
		return v.s.Fold(v.room, seq)
	}
	if v.folds == nil {
		v.folds, err = v.s.Folds(v.room, v.page)
	}
	if found := v.folds[seq]; found != nil {
		f = found.Fold
	}
	return f, err
}

// withContentOf returns a message or an edit with the data, the mentions and the meta of a result of EditOf.
func (e *Entry) withContentOf(edit *Entry) *Entry {
	out := *e
	if mentions := text.Member(edit.JSON, "mentions"); string(mentions) == "[]" && e.Type != TypeEdit {
		out.JSON = WithEnvelopeKey(out.JSON, "mentions", nil)
	} else if mentions != nil {
		out.JSON = WithEnvelopeKey(out.JSON, "mentions", mentions)
	}
	if meta := text.Member(edit.JSON, "meta"); meta != nil {
		out.JSON = WithEnvelopeKey(out.JSON, "meta", meta)
	}
	if e.OpensStream() && string(text.Member(e.JSON, "data")) == `{"text":""}` { // Its text arrives with its end.
		return &out
	}
	data, encoding := text.Member(edit.JSON, "data"), text.Member(edit.JSON, "encoding")
	if e.Type == TypeText && encoding == nil && len(data) > 0 && data[0] == '"' { // The data of a text is an object.
		data = slices.Concat([]byte(`{"text":`), data, []byte("}"))
	}
	out.JSON = text.WithMember(WithEnvelopeKey(out.JSON, "encoding", encoding), "data", data)
	return &out
}
