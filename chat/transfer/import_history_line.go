package transfer

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/envelope"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// This file has the lines of a history, which a converter makes from another system's export (docs/start/import.md).

// HistoryFormat is the value of madang in the first line.
const HistoryFormat = "history"

const maxSource = 200 // characters

// HistoryHead is the first line.
type HistoryHead struct {
	Madang  string     `json:"madang"`
	Version int        `json:"version"`
	Source  string     `json:"source"`
	Room    ExportRoom `json:"room"`
	Readers string     `json:"readers,omitempty"` // ReadersKeep or ReadersWiden
}

// Values of HistoryHead.Readers, which concern a room of an earlier import. Without one, an import adds members, and
// refuses messages for a room that is more open than its source.
const (
	ReadersKeep  = "keep"  // also add no member who would read texts that the source does not show them
	ReadersWiden = "widen" // add all messages and members
)

// HistoryLine is a later line. Exactly one field is set.
type HistoryLine struct {
	Message *HistoryMessage `json:"message,omitempty"`
	Bytes   []byte          `json:"bytes,omitempty"` // of the files of the last message
	Member  *HistoryMember  `json:"member,omitempty"`
	End     *struct{}       `json:"end,omitempty"`
}

// HistoryID is the id of a message in the other system. JSON can have it as a string, since JavaScript rounds large numbers.
type HistoryID uint64

// UnmarshalJSON implements json.Unmarshaler.
func (id *HistoryID) UnmarshalJSON(b []byte) error {
	n, err := strconv.ParseUint(strings.Trim(string(b), `"`), 10, 64)
	if *id = HistoryID(n); err != nil && string(b) != "null" {
		return fmt.Errorf("id, thread, reply_to and read must be whole numbers, not %.40s", b)
	}
	return nil
}

// HistoryMessage is a message in its last form.
type HistoryMessage struct {
	ID        HistoryID         `json:"id"`
	TS        int64             `json:"ts"`
	User      string            `json:"user"`
	Name      string            `json:"name,omitempty"`
	Text      string            `json:"text,omitempty"`
	Type      string            `json:"type,omitempty"`
	Data      json.RawMessage   `json:"data,omitempty"` // instead of Text
	Thread    HistoryID         `json:"thread,omitempty"`
	InRoom    bool              `json:"in_room,omitempty"`
	ReplyTo   HistoryID         `json:"reply_to,omitempty"`
	Mentions  []string          `json:"mentions,omitempty"`
	Reactions []HistoryReaction `json:"reactions,omitempty"`
	Pinned    bool              `json:"pinned,omitempty"`
	Files     []HistoryFile     `json:"files,omitempty"`
	Meta      json.RawMessage   `json:"meta,omitempty"`
}

// HistoryReaction has the users who gave one emoji.
type HistoryReaction struct {
	Emoji string   `json:"emoji"`
	Users []string `json:"users"`
}

// HistoryFile announces the bytes of a file.
type HistoryFile struct {
	Name   string `json:"name"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// HistoryMember is a member of the room.
type HistoryMember struct {
	User string       `json:"user"`
	Role storage.Role `json:"role,omitempty"`
	Read *HistoryID   `json:"read,omitempty"` // id of the last read message; 0 = nothing is read, nil = everything

	MutedUntil  int64 `json:"muted_until,omitempty"`  // ms since the epoch; command.Forever = until it is lifted
	BannedUntil int64 `json:"banned_until,omitempty"` // likewise; a banned user does not become a member
}

func isHistoryHead(line []byte) bool {
	var head struct {
		Madang string `json:"madang"`
	}
	return json.Unmarshal(line, &head) == nil && head.Madang == HistoryFormat
}

func parseHistoryHead(line []byte, guests command.GuestAccess) (h HistoryHead, room *command.ImportRoom, err error) {
	switch err := strictLine(line, &h); {
	case err != nil:
		return h, nil, err
	case h.Version != 1:
		return h, nil, errors.New("this node knows only version 1 of a history")
	case !text.ValidName(h.Source, maxSource):
		return h, nil, fmt.Errorf("source must name the room in the other system, in at most %d characters", maxSource)
	case h.Readers != "" && h.Readers != ReadersKeep && h.Readers != ReadersWiden:
		return h, nil, errors.New("readers must be keep or widen")
	case h.Room.Pinned != nil || h.Room.HistoryFrom != 0:
		return h, nil, errors.New("room: a history has no seqs, so pinned and history_from must be absent")
	case h.Room.Managed && h.Room.Owner != "":
		return h, nil, errors.New("room: a managed room has no owner; remove owner or managed")
	}
	settings := h.Room
	settings.Name = calls.CleanRoomName(settings.Name)
	if settings.Managed {
		settings.State = cmp.Or(settings.State, "operators")
	}
	if settings.Kind == "public" {
		settings.Guest = cmp.Or(settings.Guest, guests.String())
	}
	room, err = parseImportRoom(&settings, guests)
	return h, room, err
}

func parseHistoryLine(line []byte) (l HistoryLine, err error) {
	if err := strictLine(text.WholeJSON(line), &l); err != nil {
		return l, err
	}
	given := slices.DeleteFunc([]bool{l.Message != nil, len(l.Bytes) > 0, l.Member != nil, l.End != nil}, func(is bool) bool { return !is })
	switch {
	case len(given) != 1:
		return l, errors.New("a line must have exactly one of message, bytes, member and end")
	case l.Member != nil && (!validRole(l.Member.Role) || l.Member.Role == command.RoleGuest):
		return l, errors.New("role must be owner, operator or member")
	case l.Member != nil && min(l.Member.MutedUntil, l.Member.BannedUntil) < 0:
		return l, fmt.Errorf("muted_until and banned_until must be times in ms, or %d for no end", int64(command.Forever))
	case l.Member != nil:
		bad := cmp.Or(calls.CheckTime("muted_until", l.Member.MutedUntil),
			calls.CheckTime("banned_until", l.Member.BannedUntil))
		if bad != nil {
			return l, bad
		}
	case l.Message != nil:
		l.Message.Name = calls.CleanUserName(l.Message.Name)
		return l, cmp.Or(l.Message.check(), l.Message.setData(), l.Message.setMeta())
	}
	return l, nil
}

func (m *HistoryMessage) check() error {
	switch bad := calls.CheckTime("ts", m.TS); {
	case m.ID == 0 || m.TS <= 0:
		return errors.New("a message needs an id above 0, and ts in ms since the epoch")
	case bad != nil:
		return bad
	case len(m.Mentions) > envelope.MaxMentions || len(m.Files) > command.MaxFiles:
		return fmt.Errorf("a message has at most %d mentions and %d files", envelope.MaxMentions, command.MaxFiles)
	}
	for _, f := range m.Files {
		if f.Size <= 0 || len(f.Name) > command.MaxFileName || !text.ValidName(f.Name, command.MaxFileName) {
			return fmt.Errorf("a file needs a size above 0, and a name of one line and at most %d bytes", command.MaxFileName)
		}
	}
	for _, r := range m.Reactions {
		if r.Emoji == "" || len(r.Emoji) > envelope.MaxEmoji {
			return fmt.Errorf("an emoji must have 1 to %d bytes", envelope.MaxEmoji)
		}
	}
	return nil
}

// setMeta gives the message the meta of its entry: the keys of the import, and then those of the line.
func (m *HistoryMessage) setMeta() error {
	meta := fmt.Appendf(nil, `{"import_id":"%d"`, m.ID)
	if m.InRoom {
		meta = append(meta, `,"in_room":true`...)
	}
	var keys map[string]json.RawMessage
	if m.Meta != nil {
		payload := fmt.Appendf(nil, `{"meta":%s,"data":{"text":""}}`, m.Meta)
		if _, bad := envelope.Parse(envelope.TypeText, payload, envelope.Options{}); bad != nil {
			return bad
		}
		if err := json.Unmarshal(m.Meta, &keys); err != nil {
			return fmt.Errorf("meta: %w", err)
		}
	}
	switch {
	case keys["import_id"] != nil:
		return errors.New("meta: import_id is reserved for the id of the message; use another key")
	case keys["in_room"] != nil:
		return errors.New("meta: in_room is reserved; set the field in_room of the message instead")
	case len(keys) == 0:
		m.Meta = append(meta, '}')
	default:
		m.Meta = append(append(meta, ','), m.Meta[1:]...)
	}
	return nil
}

// setData gives the message the type and the data of its entry.
func (m *HistoryMessage) setData() error {
	switch m.Type = cmp.Or(m.Type, envelope.TypeText); {
	case !topic.ValidType(m.Type) || !(&storage.Entry{Type: m.Type}).Message():
		return fmt.Errorf("%.40q is not a type of a message", m.Type)
	case m.Data == nil:
		m.Data = append(problem.AppendString([]byte(`{"text":`), m.Text), '}')
		return nil
	case m.Text != "":
		return errors.New("a message has either text or data")
	}
	parsed, bad := envelope.Parse(m.Type, fmt.Appendf(nil, `{"data":%s}`, m.Data), envelope.Options{})
	if bad != nil {
		return bad
	}
	m.Data = parsed.Data
	return nil
}
