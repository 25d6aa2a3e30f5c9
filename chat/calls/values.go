package calls

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/current"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
)

// headText is the maximal length of the newest message in a room list, in code points.
const headText = 80

// Meta is the payload of a room's topic meta: its settings, limits, pins and attributes.
type Meta struct {
	Room     string     `json:"room"`
	Name     string     `json:"name"`
	Kind     string     `json:"kind"`
	Frozen   bool       `json:"frozen"`
	SlowMode int64      `json:"slow_mode"` // minimal seconds between two messages of a member, 0 = off
	Guest    string     `json:"guest"`     // what guests may do
	State    string     `json:"state"`     // members or operators: who may set the room's state
	Limits   MetaLimits `json:"limits"`
	Pinned   []uint64   `json:"pinned"` // seqs, the latest pin first

	History    string                     `json:"history,omitempty"` // joined; absent = all
	Managed    bool                       `json:"managed,omitempty"`
	Attributes map[string]json.RawMessage `json:"attributes,omitempty"`

	MaxLength uint32 `json:"max_length,omitempty" doc:"the most characters of a message's text; absent = no limit"`
	NoFiles   bool   `json:"no_files,omitempty" doc:"the room refuses uploads, and messages with files"`
	Hold      bool   `json:"hold,omitempty" doc:"the room is on hold, so messages cannot be edited or deleted"`

	RaidSettings
	GroupSettings
	Cleared *ClearedRange `json:"cleared,omitempty" doc:"the range of the newest mod.clear"`

	Rewrites uint64 `json:"rewrites,omitempty" doc:"grows when the deletion of a user changes stored messages"`
}

// MetaLimits are the limits of a room; 0 = no limit.
type MetaLimits struct {
	Message int `json:"message"` // bytes of a message
	Members int `json:"members"`
}

// Meta returns the payload of the room's topic meta.
func (c *Calls) Meta(r *storage.Room) []byte {
	b, err := rpc.Encode(Meta{
		Room: r.Key.Room, Name: r.Name, Kind: r.Kind.String(), Frozen: r.Frozen, SlowMode: r.Slow, Guest: r.GuestMay().String(),
		State:  r.StateBy.String(),
		Limits: MetaLimits{Message: c.MaxMessage(), Members: c.cfg.RoomMembers}, Pinned: c.ReadablePins(r),
		History: historyOf(r), Managed: r.IsManaged, Attributes: AttributesOf(r.Attributes),
		MaxLength: r.MaxLength, NoFiles: r.NoFiles, RaidSettings: RaidSettingsOf(r), Cleared: ClearedRangeOf(r),
		Hold: r.IsOnHold(), Rewrites: r.Rewrites, GroupSettings: GroupSettingsOf(r),
	})
	if err != nil {
		c.log.Error("encode meta", "room", r.Key.Room, "err", err)
	}
	return b
}

// Head is the payload of a room's topic head: the position of its log and a preview for room lists. Type, From and Text
// are of the newest message, and absent if no message is stored.
type Head struct {
	Seq  uint64  `json:"seq"`
	N    uint64  `json:"n"`
	TS   int64   `json:"ts"` // ms since the epoch
	Type string  `json:"type,omitempty"`
	From *Sender `json:"from,omitempty"`
	Text string  `json:"text,omitempty"` // its first 80 characters
	File string  `json:"file,omitempty"` // media type of its first file

	ExpiresAt int64  `json:"expires_at,omitempty"` // ms since the epoch, if the message has a ttl
	Silent    uint64 `json:"silent,omitempty"`     // number of silent messages after it, which N includes
}

// Sender is the writer of a message.
type Sender struct {
	User string `json:"user"`
	Name string `json:"name,omitempty"`
}

// HeadOf returns the Head of a room. last is its newest message and edit the newest edit of that; nil = none.
func HeadOf(h storage.Head, last, edit *storage.Entry) Head {
	out := Head{Seq: h.Seq, N: h.N, TS: h.TS}
	if last == nil {
		return out
	}
	out.Type, out.ExpiresAt, out.File = last.Type, last.Expiry, firstFileType(last)
	if h.Said != 0 && last.Pos == h.Said && last.N < h.N {
		out.Silent = h.N - last.N
	}
	message := last.JSON
	if edit != nil {
		message = current.Form(last, &storage.Fold{}, edit, nil)
	}
	from, said, ok := usualPreview(message)
	if !ok {
		from, said, ok = anyPreview(message)
	}
	if ok {
		out.From, out.Text = &from, text.FirstCodePoints(said, headText)
	}
	if bytes.Contains(message, []byte(`,"encoding":"base64","data":`)) { // No filter has read it, and it can spell words.
		out.Text = ""
	}
	return out
}

func firstFileType(e *storage.Entry) string {
	list := e.Files()
	if list == nil {
		return ""
	}
	var files []struct{ Type string }
	if json.Unmarshal(list, &files) != nil || len(files) == 0 {
		return ""
	}
	return files[0].Type
}

// anyPreview returns the sender and the text of a message.
func anyPreview(message []byte) (from Sender, said string, ok bool) {
	var e struct {
		From Sender
		Data json.RawMessage
	}
	if json.Unmarshal(message, &e) != nil {
		return from, "", false
	}
	var data struct{ Text string }
	if json.Unmarshal(e.Data, &data) != nil { // no text if data is not an object, or its text not a string
		data.Text = ""
	}
	return e.From, data.Text, true
}

// usualPreview is a faster anyPreview for a message without escapes, whose data has only a text.
func usualPreview(message []byte) (from Sender, said string, ok bool) {
	if bytes.IndexByte(message, '\\') >= 0 || !utf8.Valid(message) {
		return from, "", false
	}
	cutString := func(b []byte, start string) (s string, rest []byte, ok bool) {
		if b, ok = bytes.CutPrefix(b, []byte(start)); !ok {
			return "", nil, false
		}
		b, rest, ok = bytes.Cut(b, []byte{'"'})
		return string(b), rest, ok
	}
	said, rest, _ := cutString(text.Member(message, "data"), `{"text":"`)
	if string(rest) != "}" {
		return from, "", false
	}
	from.User, rest, ok = cutString(text.Member(message, "from"), `{"user":"`)
	from.Name, _, _ = cutString(rest, `,"name":"`)
	return from, said, ok
}

// Head returns the payload of the room's topic head.
func (c *Calls) Head(h storage.Head, last, edit *storage.Entry) []byte {
	b, err := rpc.Encode(HeadOf(h, last, edit))
	if err != nil {
		c.log.Error("encode head", "err", err)
	}
	return b
}
