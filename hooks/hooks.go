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

// MessageHook checks a message before it is stored.
type MessageHook interface {
	// CheckMessage returns nil to accept the message, or an error of Refuse to refuse it. It may change m.Data. Any
	// other error means that the message could not be checked.
	CheckMessage(ctx context.Context, m *Message) error
}

// EventHook receives events after they happened.
type EventHook interface {
	// HandleEvent returns nil when it is done with the event. After an error it gets the event again.
	HandleEvent(ctx context.Context, e Event) error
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

// Message is a message or an edit that is not stored yet. A MessageHook may change Data; other changes are ignored.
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
}

// Event is a change in a room. Webhooks also get events about users.
type Event struct {
	ID        string // the same in every attempt
	Type      string // such as "message.created"
	Time      time.Time
	Namespace string
	Room      string          // "" = no room
	Data      json.RawMessage // for an entry of a room: the entry as subscribers get it
}

// Refusal is the error with which a hook refuses a login or a message.
type Refusal struct {
	Reason string // for the client; "" = a general text
}

// Error returns the reason.
func (r *Refusal) Error() string { return "refused: " + r.Reason }

// Refuse returns the error that refuses a login or a message. The client sees the reason.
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
