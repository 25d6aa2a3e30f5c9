package provider

import (
	"bytes"
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"strings"
	"time"
)

// Note is one notification for one user.
type Note struct {
	Clear       bool // removes the room's notification, and shows nothing
	IsEdit      bool // replaces the text of the room's notification, without a sound
	Title, Body string
	Request     Request

	Namespace, User string
	Room            string // "" for push.send, and for a clear that only sets the badge
	HidesRoom       bool   // the payload has the tag in place of the room
	TagKey          []byte // a secret, so that the service cannot find the room of a tag by trying names
	Seq             uint64
	Badge           int
	Message         json.RawMessage // the entry; left out if the request would be too large
	Data            json.RawMessage // of push.send
	TTL             time.Duration   // how long the service keeps the push for a device that is offline
}

// Request is an invitation or a contact request. It is empty in other notes.
type Request struct {
	Type      string `json:"-"`
	From      string `json:"from,omitempty"`
	InvitedTo string `json:"invited_to,omitempty"`
}

// noRoom is the room of a clear that only sets the badge. Apps expect a room in each push, and none can have this name.
const noRoom = "~"

const (
	// smallRequest is the largest request that contains the entry. Firefox on Android refuses bodies near 3,000 bytes
	// (web-push-php#305).
	smallRequest = 2800
	// largestRequest is the limit of APNs and FCM.
	largestRequest = 4096
	// longestTTL is the limit of FCM.
	longestTTL = 28 * 24 * time.Hour
)

// payload is the part of a push that apps read.
type payload struct {
	Type      string          `json:"type"`
	Namespace string          `json:"namespace"`
	User      string          `json:"user"`
	Room      string          `json:"room,omitempty"`
	Seq       uint64          `json:"seq,omitempty"`
	Badge     int             `json:"badge"`
	Message   json.RawMessage `json:"message,omitempty"`
	Data      json.RawMessage `json:"data,omitempty"`
	Tag       string          `json:"tag,omitempty"`
	IsEdit    bool            `json:"edited,omitempty"`
	Request
}

func (n *Note) payload() payload {
	p := payload{
		Type: cmp.Or(n.Request.Type, "message"), Namespace: n.Namespace, User: n.User, Room: n.Room, Seq: n.Seq, Badge: n.Badge,
		Message: n.Message, Data: n.Data, IsEdit: n.IsEdit, Request: n.Request,
	}
	if n.HidesRoom {
		p.Room, p.Tag = "", n.Tag()
	}
	switch {
	case n.Clear:
		p.Type, p.Room = "clear", cmp.Or(p.Room, noRoom)
	case n.Room == "":
		p.Type = "custom"
	}
	return p
}

// Tag returns the name under which a device shows the notification. A user's notes of one room have the same tag, so
// each replaces the last. A note without a room has none.
func (n *Note) Tag() string {
	if n.Room == "" {
		return ""
	}
	mac := hmac.New(sha256.New, n.TagKey)
	mac.Write([]byte(n.Namespace + "\x00" + n.User + "\x00" + n.Room))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:16])
}

// seconds returns the TTL in whole seconds, rounded down so that no push outlives its message.
func (n *Note) seconds() int64 { return int64(min(max(n.TTL, 0), longestTTL) / time.Second) }

// fit encodes the request that form builds, in at most limit bytes. It leaves out the entry first, then shortens body and
// title. overhead is the number of bytes that the service's encryption adds. It returns nil if the note cannot fit.
func fit(note *Note, limit, overhead int, form func(*Note) any) []byte {
	n := *note
	if len(n.Message) > 0 && len(n.Message) < smallRequest && json.Valid(n.Message) {
		if b := encode(form(&n)); b != nil && len(b)+overhead < smallRequest {
			return b
		}
	}
	n.Message = nil
	const shortest = 32
	for {
		switch b := encode(form(&n)); {
		case len(b)+overhead <= limit:
			return b
		case len(n.Body) > max(len(n.Title), shortest):
			n.Body = shorten(n.Body)
		case len(n.Title) > shortest:
			n.Title = shorten(n.Title)
		default:
			return nil
		}
	}
}

// tooLarge is the answer for a note that does not fit.
var tooLarge = Answer{Status: Failed, Reason: "the push is too large for the service; shorten data or link"}

// shorten removes the last quarter of a text.
func shorten(s string) string { return strings.ToValidUTF8(s[:len(s)*3/4], "") + "…" }

// encode returns compact JSON without escapes for HTML. It returns nil if v contains invalid raw JSON.
func encode(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if enc.Encode(v) != nil {
		return nil
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}
