package storage

import (
	"bytes"
	"slices"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// A stream is a message with "open", and later one edit with "end". Between them a record lists it, so that any leader can end it.

func streamKey(k RoomKey, seq uint64) []byte {
	return kv.AppendNumber(key(prefixStream, k.NS, k.Room), seq)
}

// OpensStream reports whether the entry is the start of a stream, which may have ended since.
func (e *Entry) OpensStream() bool { return text.Member(e.JSON, "open") != nil }

// EndedStream returns the seq of the stream that the entry ends, or 0.
func (e *Entry) EndedStream() uint64 {
	if e.Type != TypeEdit || text.Member(e.JSON, "end") == nil {
		return 0
	}
	return e.target()
}

func (t *tx) listStream(k RoomKey, e *Entry, tail []byte) {
	if t.has(since.Streams) && bytes.HasPrefix(tail, []byte(command.OpenTail)) {
		t.set(streamKey(k, e.Seq), []byte{recordVersion})
	}
}

// unlistStream reports whether the stream was open.
func (t *tx) unlistStream(k RoomKey, seq uint64) bool {
	isOpen := t.get(streamKey(k, seq)) != nil
	if isOpen {
		t.del(streamKey(k, seq))
	}
	return isOpen
}

// tailWithEnd returns the tail of an Append. Any edit of an open stream ends it. ok is false for a second end.
func (t *tx) tailWithEnd(c *command.Append) (tail []byte, ok bool) {
	if c.Type != TypeEdit {
		return c.Tail, true
	}
	rest, hasEnd := bytes.CutPrefix(c.Tail, []byte(command.DoneTail))
	if t.get(streamKey(c.Room, c.Target)) == nil {
		return c.Tail, !hasEnd
	}
	return slices.Concat([]byte(command.DoneTail), rest), true
}

func (t *tx) endStream(c *command.EndStream) command.Result {
	var imported Imported
	t.getRecord(importKey(c.Room), &imported)
	if imported.Room != nil {
		return refused("the import of room %q has not finished", c.Room.Room)
	}
	if !t.unlistStream(c.Room, c.Seq) {
		return command.Result{Present: true}
	}
	d := t.room(c.Room)
	message, _ := t.unexpiredMessage(d, c.Seq)
	if message == nil || message.Erased > 0 {
		return command.Result{Present: true}
	}
	writer, said := message.User, c.Text
	if writer == DeletedUser || t.deleted(c.Room.NS, writer) {
		writer, said = DeletedUser, ""
	}
	if d.settings.NoRepeats && !message.IsOfStaff() { // Nothing has compared the text of its pieces.
		said = ""
	}
	tail := slices.Concat([]byte(`,"end":"`+c.End+`"`), targetJSON(c.Seq), []byte(`,"data":{"text":`))
	edit := &Entry{Type: TypeEdit, User: writer, Expiry: message.Expiry}
	t.pushEntry(d, edit, command.Actor{User: writer}, t.member(d, writer).Role, append(command.AppendString(tail, said), '}'), 0)
	t.addEdit(d, new(t.fold(c.Room, c.Seq)), edit)
	return command.Result{Seq: edit.Seq, TS: edit.TS}
}

// IsStreamOpen reports whether a message is a stream that has not ended.
func (s *Store) IsStreamOpen(k RoomKey, seq uint64) (bool, error) {
	b, err := s.read(streamKey(k, seq))
	return b != nil, err
}

// OpenStreams calls f for each stream that has not ended. f must not use the store.
func (s *Store) OpenStreams(f func(k RoomKey, seq uint64)) error {
	return s.scan([]byte{prefixStream}, nil, func(k, _ []byte) (bool, error) {
		room, err := roomOfKey(k)
		if err == nil {
			f(room, kv.LastNumber(k))
		}
		return true, err
	})
}
