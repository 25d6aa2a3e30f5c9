package support

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// State keys of the room desk.
const (
	dutyKey      = "duty"
	ticketPrefix = "ticket."
)

// DeskState is the part of *storage.Store that has the state of the room desk.
type DeskState interface {
	State(k storage.RoomKey, name string) (*storage.StateValue, error)
	States(k storage.RoomKey, after string, deleted bool, f func(storage.StateValue) (more bool)) error
	Member(k storage.RoomKey, user string) (command.Member, error)
	User(ns, user string) (*storage.User, error)
}

// Settings are the settings that an admin has stored for a desk.
type Settings struct {
	Name     string `json:"name"`
	Greeting string `json:"greeting"`
	Color    string `json:"color"`
	Bot      string `json:"bot"` // the user who answers first; "" = none
	Hours    Hours  `json:"-"`
	Email    string `json:"email"` // the mailbox that gets replies to mails
	Language string `json:"lang"`  // of mails to operators

	Texts map[string]map[string]any `json:"texts"` // of panel and mails, by language and key
}

func deskRoomOf(ns string) storage.RoomKey { return storage.RoomKey{NS: ns, Room: access.DeskRoom} }

// stateData returns the JSON of a state key's value and its version. Both are zero if the key is not set.
func stateData(store DeskState, k storage.RoomKey, key string) (data []byte, ver uint64, err error) {
	v, err := store.State(k, key)
	if err != nil || v == nil || v.Deleted {
		return nil, 0, err
	}
	return text.Member(v.JSON, "data"), v.Ver, nil
}

// readFields fills the fields of v that are well-formed in data. Clients write these values, so an error must not stop a desk.
func readFields(data []byte, v any) { _ = json.Unmarshal(data, v) }

// ReadSettings returns the settings of a desk. A field that is missing or malformed has its zero value.
func ReadSettings(store DeskState, ns string) (s Settings, err error) {
	data, _, err := stateData(store, deskRoomOf(ns), access.DeskSettings)
	var hours struct {
		Hours *Hours `json:"hours"`
	}
	hours.Hours = &s.Hours
	readFields(data, &s)
	readFields(data, &hours) // on its own, since its error ends the decoding
	return s, err
}

// OnDuty returns the operators who are on duty, in byte order. It omits users who have left the desk or are disabled.
func OnDuty(store DeskState, ns string) (users []string, err error) {
	data, _, err := stateData(store, deskRoomOf(ns), dutyKey)
	if err != nil {
		return nil, err
	}
	var duty map[string]bool
	readFields(data, &duty)
	for _, user := range slices.Sorted(maps.Keys(duty)) {
		if !duty[user] || user == "" || !command.ValidName(user) {
			continue
		}
		m, err := store.Member(deskRoomOf(ns), user)
		if err != nil {
			return nil, err
		}
		u, err := store.User(ns, user)
		if err != nil {
			return nil, err
		}
		if m.Role != "" && (u == nil || u.InactiveReason() == "") {
			users = append(users, user)
		}
	}
	return users, nil
}

// eachTicket calls f with the id and the value of each ticket of a desk. f must not use the store.
func eachTicket(store DeskState, ns string, f func(id string, v storage.StateValue)) error {
	return store.States(deskRoomOf(ns), ticketPrefix, false, func(v storage.StateValue) bool {
		id, ok := strings.CutPrefix(v.Key, ticketPrefix)
		if ok {
			f(id, v)
		}
		return ok
	})
}

// CountTickets returns the number of conversations of a desk that are not closed.
func CountTickets(store DeskState, ns string) (n int, err error) {
	summary, err := summarizeTickets(store, ns)
	return summary.open, err
}

// CheckSettings returns why a desk would misread the office hours or the mailbox in new settings, or nil.
func CheckSettings(data []byte) error {
	var settings struct {
		Hours *writtenHours `json:"hours"`
		Email any           `json:"email"`
	}
	err := json.Unmarshal(data, &settings)
	switch email, _ := settings.Email.(string); {
	case email != "" && !isAddress(email):
		return errors.New("email must be a plain address, such as help@shop.example")
	case settings.Hours == nil: // the decoder allocates it also for a value of another type
		return nil
	case err != nil:
		return errors.New(`hours must be like {"zone":"Asia/Seoul","week":{"mon":[["09:00","18:00"]]},"closed":["2027-01-01"]}`)
	}
	return settings.Hours.check()
}
