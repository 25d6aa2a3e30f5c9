// Package current returns a message as its readers have it now. The stored entry alone does not say that: an edit
// replaces its content, and a stream has no text before its end.
package current

import (
	"cmp"
	"strings"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Streams has the text of the messages that still grow, which the store lacks.
type Streams interface {
	ShownText(room storage.RoomKey, seq uint64) string
}

// Message is a message with all that has changed it since.
type Message struct {
	Fold storage.Fold
	Edit *storage.Entry // the newest; nil = none

	entry *storage.Entry
	grown string // the text so far of an open stream
}

// Read returns the current state of a message. streams may be nil if the caller waits for the end of a stream.
func Read(store *storage.Store, streams Streams, room storage.RoomKey, e *storage.Entry) (m Message, err error) {
	m.entry = e
	if streams != nil {
		m.grown = streams.ShownText(room, e.Seq) // before the fold, since the node forgets it after the end
	}
	if m.Fold, err = store.Fold(room, e.Seq); err != nil || e.Erased > 0 { // The stub of a replaced message has a fold.
		return m, err
	}
	m.Edit, err = store.EditOf(room, &m.Fold)
	return m, err
}

// IsOpen reports whether the message is a stream that still grows.
func (m *Message) IsOpen() bool { return m.Edit == nil && m.entry.OpensStream() }

// End returns how a stream has ended. It returns "" for an open stream, and for any other message.
func (m *Message) End() command.StreamEnd {
	if m.Edit == nil || !m.entry.OpensStream() {
		return ""
	}
	end := strings.Trim(string(text.Member(m.Edit.JSON, "end")), `"`)
	return cmp.Or(command.StreamEnd(end), command.StreamDone) // a later edit has no end
}

// IsEmptyStream reports whether the message is a stream that has ended without text.
func (m *Message) IsEmptyStream() bool { return m.End() != "" && strings.TrimSpace(m.Text()) == "" }

// JSON returns the message in the form of the history, and an open stream with its text so far.
func (m *Message) JSON() []byte {
	form := Form(m.entry, &m.Fold, m.Edit, nil)
	if m.IsOpen() {
		return text.WithMember(form, "data", append(command.AppendString([]byte(`{"text":`), m.grown), '}'))
	}
	return form
}

// Text returns the text that readers see. Ciphertext, binary data and other content without a text give "".
func (m *Message) Text() string {
	if m.IsOpen() {
		return m.grown
	}
	newest := cmp.Or(m.Edit, m.entry).JSON
	data := text.Member(newest, "data")
	isOpaque := m.entry.Type != storage.TypeText && !strings.HasPrefix(string(data), "{")
	if isOpaque || text.Member(newest, "encoding") != nil {
		return ""
	}
	return (&hooks.Message{Data: data}).Text()
}
