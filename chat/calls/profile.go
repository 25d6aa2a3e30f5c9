package calls

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// MaxUserName limits the display name of a user, in characters.
const MaxUserName = 64

// Profile describes a user. The user, admins and service keys see all of it. Other users see the name, the level, and
// the attributes that users may set for themselves.
type Profile struct {
	User       string                     `json:"user"`
	Name       string                     `json:"name,omitempty"`
	Attributes map[string]json.RawMessage `json:"attributes"`

	Password  bool   `json:"password,omitempty"`   // the user has a password
	CreatedAt int64  `json:"created_at,omitempty"` // ms since the epoch
	UpdatedAt int64  `json:"updated_at,omitempty"`
	Disabled  bool   `json:"disabled,omitempty"`
	Deleted   string `json:"deleted,omitempty"`  // how the user was deleted, for admins
	Deleting  bool   `json:"deleting,omitempty"` // the deletion is not complete

	Removed *UserRemoved `json:"removed,omitempty"` // by the deletion
}

// UserRemoved has what the deletion of a user has removed until now.
type UserRemoved struct {
	Rooms    uint64 `json:"rooms" doc:"memberships that ended"`
	Messages uint64 `json:"messages" doc:"messages that lost the user's name and, with erase, their content"`
	States   uint64 `json:"states" doc:"the same for state keys"`
	DoneAt   int64  `json:"done_at,omitempty" doc:"when the deletion was complete, in ms since the epoch"`

	HeldRooms []string `json:"held_rooms,omitempty" doc:"the first 100 rooms on hold that the deletion waits for"`
}

const maxHeldRooms = 100

// UserKey returns the key of a user in the caller's namespace. full is true if the caller may see and change the whole
// profile.
func (c *Calls) UserKey(id auth.Identity, user string) (k storage.UserKey, full bool, err error) {
	if err := guest.Refuse(id, "look users up"); err != nil {
		return k, false, err
	}
	if !topic.ValidUser(user) {
		return k, false, BadUser(user)
	}
	return storage.UserKey{NS: id.Namespace, User: user}, id.Admin || id.User == user && !id.Service && id.By == "", nil
}

// NoUser is the refusal for a user who does not exist.
func NoUser(user string) error {
	return problem.New(problem.NotFound, "There is no user %.60q.", user)
}

// ProfileOf returns a user's profile. Without full it has only what other users may see.
func (c *Calls) ProfileOf(u *storage.User, full bool) Profile {
	p := Profile{User: u.Key.User, Name: u.Name, Attributes: map[string]json.RawMessage{}}
	for _, a := range u.Attributes {
		if full || c.isShownAttribute(u.Key.NS, a.Name) {
			p.Attributes[a.Name] = a.Value
		}
	}
	if picture := u.Picture(); picture != "" && p.Attributes[storage.AttributeAvatar] == nil {
		p.Attributes[storage.AttributeAvatar] = problem.AppendString(nil, picture)
	}
	if full {
		p.Password, p.CreatedAt, p.UpdatedAt, p.Disabled = u.Hash != "", u.Created, u.Updated, u.Disabled
		p.Deleted, p.Deleting = string(u.Deleted), u.Deletion != nil
		if r := u.Removed; r != nil {
			p.Removed = &UserRemoved{Rooms: r.Rooms, Messages: r.Messages, States: r.States, DoneAt: r.Done}
		}
		if p.Removed != nil && p.Deleting { // Without the list, deleting still says that work is left.
			p.Removed.HeldRooms, _ = c.cfg.Store.SkippedRooms(u.Key, maxHeldRooms)
		}
	}
	return p
}

// ProfileSize returns an upper bound for the size of a profile as JSON.
func ProfileSize(p *Profile) int {
	size := 256 + len(p.User) + 6*len(p.Name)
	if p.Removed != nil {
		size += len(p.Removed.HeldRooms) * (2*topic.MaxRoom + 8)
	}
	for name, v := range p.Attributes {
		size += 6*len(name) + len(v) + 4
	}
	return size
}

// ownAttribute reports whether users may set this attribute for themselves.
func (c *Calls) ownAttribute(name string) bool {
	return name != storage.AttributeLevel && name != storage.AttributeSlackID &&
		(slices.Contains(c.cfg.OwnAttributes, name) || slices.Contains(c.cfg.OwnAttributes, "*"))
}

// isShownAttribute reports whether other users see this attribute of a user.
func (c *Calls) isShownAttribute(ns, name string) bool {
	isSetByBackend := name == storage.AttributeAvatar && c.IsBackendOnly(ns)
	return name == storage.AttributeLevel || c.ownAttribute(name) || isSetByBackend
}

// CheckAttribute refuses an attribute of users that the caller may not set.
func (c *Calls) CheckAttribute(id auth.Identity, name string) error {
	if name == storage.AttributeAvatar {
		if err := c.RefuseIfBackendOnly(id, "set pictures"); err != nil {
			return err
		}
	}
	if id.Admin || c.ownAttribute(name) {
		return nil
	}
	return problem.New(problem.Forbidden,
		"attributes: %s can be set only by admins and service keys with the scope users; you may set %s (auth.own_attributes).",
		name, strings.Join(c.cfg.OwnAttributes, ", "))
}
