package hooks

import (
	"context"
	"encoding/json"
	"net/netip"
	"strings"
	"time"
	"unicode"

	"github.com/madang-chat/madang/internal/text"
)

// LoginHook checks the user name and password of an MQTT CONNECT or of POST /auth/login.
type LoginHook interface {
	// CheckLogin returns an Account to accept the login, an error of Refuse to refuse it, or nil and nil to leave it
	// to the next check. After any other error the client is asked to try again.
	CheckLogin(ctx context.Context, l Login) (*Account, error)
}

// GuestHook decides about clients without a user name: at each CONNECT and HTTP request, and for a new token.
type GuestHook interface {
	// CheckGuest returns true to admit the guest, an error of Refuse to refuse them, or false and nil to leave it to
	// the next hook and then to auth.guest. After any other error the client is asked to try again.
	CheckGuest(ctx context.Context, g Guest) (admit bool, err error)
}

// MessageHook checks a message before it is stored.
type MessageHook interface {
	// CheckMessage returns nil to accept the message, or an error of Refuse to refuse it. It may change m.Data and
	// m.Meta. Any other error means that the message could not be checked.
	CheckMessage(ctx context.Context, m *Message) error
}

// DeletionHook checks a deletion before it is stored.
type DeletionHook interface {
	// CheckDeletion returns nil to accept the deletion, or an error of Refuse. Any other error refuses it for now.
	CheckDeletion(ctx context.Context, d Deletion) error
}

// ReactionHook checks a reaction, or its removal, before it is stored.
type ReactionHook interface {
	// CheckReaction returns nil to accept the reaction, or an error of Refuse. Any other error refuses it for now.
	CheckReaction(ctx context.Context, r Reaction) error
}

// EventHook receives events after they happened.
type EventHook interface {
	// HandleEvent returns nil when it is done with the event. After an error it gets the event again.
	HandleEvent(ctx context.Context, e Event) error
}

// UserEventHook receives the events about users, such as user.online.
type UserEventHook interface {
	// HandleUserEvent gets each event at most once. An error is counted, and one a minute is logged.
	HandleUserEvent(ctx context.Context, e Event) error
}

// Guest is a client without a user name.
type Guest struct {
	User     string     // as in a guest's token, such as "guest~4f2a"; "" = the client has no token
	Name     string     // display name that the guest has chosen; "" = none
	ClientID string     // of a CONNECT; may be empty
	Addr     netip.Addr // of the client; not valid for the view that a CDN shares among all viewers
}

// Login is an attempt to log in.
type Login struct {
	User     string // as the client sent it, without the default namespace: "alice" or "ns/alice"
	Password string
	ClientID string     // of a CONNECT, or the device of an HTTP login; may be empty
	Addr     netip.Addr // of the client
}

// Account is the user whom a LoginHook accepts. The zero value accepts the user of the Login.
type Account struct {
	User    string    // "ns/alice", or "alice" in the namespace of the Login; "" = the user of the Login
	Name    string    // display name; "" = none
	Admin   bool      // of the user's namespace
	Expires time.Time // when the connection or token ends; zero = no limit from the hook
}

// Message is a message or an edit that is not stored yet. A MessageHook may change Data and Meta; other changes are
// ignored. If it changes only Data, the message loses the text in meta.push, which may repeat what was removed.
type Message struct {
	Namespace string
	Room      string
	User      string // sender
	Name      string // display name of the sender; "" = none
	Guest     bool
	Device    string          // client id; "" = HTTP
	Type      string          // "text", "edit", "announce", or a type of the app
	Fields    json.RawMessage // object with the rest of the envelope, such as cid, target, mentions, meta and files
	Data      json.RawMessage // content
	Meta      json.RawMessage // the object meta of Fields; nil = none
}

// Deletion is a request that destroys messages. The rights of its user are checked afterwards.
type Deletion struct {
	Kind      string // "message", "delete_messages" of a mute or ban, "clear", "room", or "erase" for one's own account
	Namespace string
	Room      string // "" for erase
	Seq       uint64 // of the message; 0 for the other kinds
	Of        string // with delete_messages: the user who is muted or banned
	User      string // who deletes
	Admin     bool   // that user is an admin, or an API key that may moderate
}

// Reaction is a request to add or remove a reaction. The room's own rules are checked afterwards.
type Reaction struct {
	Namespace string
	Room      string
	Seq       uint64 // of the message
	User      string // who reacts
	Guest     bool
	Emoji     string
	Off       bool // the reaction is removed
}

// Event is a change in a room, or of a user.
type Event struct {
	ID        string // the same in every attempt
	Type      string // such as "message.created"
	Time      time.Time
	Namespace string
	Room      string          // "" = no room
	Data      json.RawMessage // for an entry of a room: the entry as subscribers get it
}

// Refusal is the error with which a hook refuses a request.
type Refusal struct {
	Reason string // for the client; "" = a general text
}

// Error returns the reason.
func (r *Refusal) Error() string { return "refused: " + r.Reason }

// Refuse returns the error that refuses a request. The client sees the reason.
func Refuse(reason string) error { return &Refusal{Reason: CleanReason(reason)} }

// MaxReason is the length of the longest reason, in characters.
const MaxReason = 200

// CleanReason turns a reason into one line of UTF-8 with at most MaxReason characters.
func CleanReason(s string) string {
	s = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, s)
	return strings.TrimSpace(text.First(s, MaxReason))
}
