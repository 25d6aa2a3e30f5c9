package calls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits for user profiles.
const (
	MaxUserName      = 64 // characters
	maxAttributeName = 64
	maxDepth         = 8 // nesting depth of an attribute's value
	maxLevel         = 1<<53 - 1
	defaultUsers     = 50
	maxUsers         = 200
	defaultInvite    = 7 * 24 * time.Hour
	maxInvite        = 90 * 24 * time.Hour
)

// Passwords hashes and checks passwords, and issues registration tokens; *auth.Chain implements it.
type Passwords interface {
	HashPassword(ctx context.Context, password string) (string, error)
	MaySetPassword(by auth.Identity, ns, user string) error
	CheckPassword(ctx context.Context, id auth.Identity, password string, addr netip.Addr) (hash string, err error)
	Taken(ns, user string) bool
	Imitates(ns, user string) bool
	TokenLife() time.Duration
	RegisterToken(ns, user string, ttl time.Duration) (token string, expires time.Time, err error)
	VerifyRegister(ctx context.Context, token string) (ns, user string, err error)
	SetsFirstPassword(ctx context.Context, token string, u *storage.User) bool
}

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

// UserInput are the params of user.get.
type UserInput struct {
	User string `json:"user" doc:"name of the user"`
}

// UserSetInput are the params of user.set. Absent fields stay unchanged; an attribute with the value null is removed.
type UserSetInput struct {
	User        string                     `json:"user" doc:"name of the user"`
	Name        *string                    `json:"name,omitempty" doc:"display name"`
	Password    *string                    `json:"password,omitempty" doc:"new password"`
	OldPassword string                     `json:"old_password,omitempty" doc:"required to change your own password"`
	Attributes  map[string]json.RawMessage `json:"attributes,omitempty" doc:"attributes to change; null removes an attribute"`
	Disabled    *bool                      `json:"disabled,omitempty" doc:"true refuses all logins of the user; for admins"`
}

// userKey returns the key of a user in the caller's namespace. full is true if the caller may see and change the whole
// profile.
func (c *Calls) userKey(id auth.Identity, user string) (k storage.UserKey, full bool, err error) {
	if err := hooks.RefuseGuest(id, "look users up"); err != nil {
		return k, false, err
	}
	if !topic.ValidUser(user) {
		return k, false, noUser(user)
	}
	return storage.UserKey{NS: id.Namespace, User: user}, id.Admin || id.User == user && !id.Service && id.By == "", nil
}

func noUser(user string) error {
	return problem.New(problem.NotFound, "There is no user %.60q.", user)
}

// UserGet returns the profile of a user, as far as the caller may see it.
func (c *Calls) UserGet(ctx context.Context, id auth.Identity, in UserInput) (Profile, error) {
	k, full, err := c.userKey(id, in.User)
	if err != nil {
		return Profile{}, err
	}
	u, err := c.cfg.Store.User(k.NS, k.User)
	if err != nil {
		return Profile{}, c.StoreError(err)
	}
	if u == nil || !u.HasProfile() && !(id.Admin && u.Deleted != "") {
		return Profile{}, noUser(in.User)
	}
	if full { // the version also covers attributes that other users must not guess
		reportVersion(ctx, u)
	}
	return c.ProfileOf(u, full), nil
}

// UserSet changes a user. It also creates a profile for a user who is known only from a token or the users file. Users
// may change themselves, admins everybody.
func (c *Calls) UserSet(ctx context.Context, id auth.Identity, in UserSetInput) (Profile, error) {
	k, full, err := c.userKey(id, in.User)
	if err != nil {
		return Profile{}, err
	}
	if !full {
		return Profile{}, problem.New(problem.Forbidden, "Only admins and service keys with the scope users may change other users.")
	}
	if in.Name == nil && in.Password == nil && in.Attributes == nil && in.Disabled == nil {
		return Profile{}, problem.New(problem.BadPayload, "There is nothing to change; give name, password, attributes or disabled.")
	}
	if in.Password != nil || in.Disabled != nil {
		if err := c.ProtectConfigured(id, k.NS, k.User); err != nil {
			return Profile{}, err
		}
	}
	cmd := &command.PutUser{Key: k, By: ActorOf(id), Disabled: in.Disabled}
	if in.Disabled != nil && !id.Admin {
		return Profile{}, problem.New(problem.Forbidden, "Only admins may set disabled.")
	}
	if in.Name != nil {
		if err := c.setName(id, cmd, *in.Name); err != nil {
			return Profile{}, err
		}
	}
	if cmd.Set, err = c.attributes(id, in.Attributes); err != nil {
		return Profile{}, err
	}
	if in.Password != nil {
		if err := c.setPassword(ctx, id, cmd, &in); err != nil {
			return Profile{}, err
		}
	}
	u, err := c.putUser(ctx, cmd)
	if err != nil {
		return Profile{}, err
	}
	return c.ProfileOf(u, true), nil
}

// setPassword sets a new password. Users need their old password for that; admins may omit it. It ends all
// logins of the user but the one that sets it.
func (c *Calls) setPassword(ctx context.Context, id auth.Identity, cmd *command.PutUser, in *UserSetInput) error {
	if err := c.cfg.Auth.MaySetPassword(id, cmd.Key.NS, cmd.Key.User); err != nil {
		return ProblemFrom(err)
	}
	if !id.Admin || id.User == cmd.Key.User && in.OldPassword != "" {
		old, err := c.cfg.Auth.CheckPassword(ctx, id, in.OldPassword, AddrOf(ctx))
		if err != nil {
			p := ProblemFrom(err)
			if p.Code == problem.Unauthenticated {
				return problem.New(problem.Forbidden, "old_password is wrong, or the user has no password on this cluster.")
			}
			return p
		}
		cmd.IfHash = &old
	}
	hash, err := c.cfg.Auth.HashPassword(ctx, *in.Password)
	if err != nil {
		return ProblemFrom(err)
	}
	if cmd.Hash = &hash; id.User == cmd.Key.User {
		cmd.Login = c.LoginOf(id)
	}
	return nil
}

// putUser commits a change and returns the changed user.
func (c *Calls) putUser(ctx context.Context, cmd *command.PutUser) (*storage.User, error) {
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return nil, err
	}
	u := &storage.User{Key: cmd.Key}
	err = c.Settle(ctx, func() (bool, error) {
		now, err := c.cfg.Store.User(cmd.Key.NS, cmd.Key.User)
		if now != nil {
			u = now
		}
		return now != nil && now.Updated >= res.TS, err
	})
	if err != nil {
		return nil, c.StoreError(err)
	}
	return u, nil
}

// ProfileOf returns a user's profile. Without full it has only what other users may see.
func (c *Calls) ProfileOf(u *storage.User, full bool) Profile {
	p := Profile{User: u.Key.User, Name: u.Name, Attributes: map[string]json.RawMessage{}}
	for _, a := range u.Attributes {
		if full || a.Name == storage.AttributeLevel || c.ownAttribute(a.Name) {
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
	}
	return p
}

// AttributeSlackID has the id in Slack of an imported user. It decides who gets that person's history, so users cannot set it.
const AttributeSlackID = "imported_slack_id"

// ownAttribute reports whether users may set this attribute for themselves.
func (c *Calls) ownAttribute(name string) bool {
	return name != storage.AttributeLevel && name != AttributeSlackID &&
		(slices.Contains(c.cfg.OwnAttributes, name) || slices.Contains(c.cfg.OwnAttributes, "*"))
}

// checkAttribute refuses an attribute of users that the caller may not set.
func (c *Calls) checkAttribute(id auth.Identity, name string) error {
	if id.Admin || c.ownAttribute(name) {
		return nil
	}
	return problem.New(problem.Forbidden,
		"attributes: %s can be set only by admins and service keys with the scope users; you may set %s (auth.own_attributes).",
		name, strings.Join(c.cfg.OwnAttributes, ", "))
}

// attributes parses changes of attributes, and refuses those that the caller may not set.
func (c *Calls) attributes(id auth.Identity, in map[string]json.RawMessage) ([]command.Attribute, error) {
	out, err := ReadAttributes(in, func(name string) error { return c.checkAttribute(id, name) })
	if err != nil {
		return nil, err
	}
	for _, a := range out {
		if a.Name == storage.AttributeLevel && a.Value != nil {
			if n, err := strconv.ParseInt(string(a.Value), 10, 64); err != nil || n > maxLevel || n < -maxLevel {
				return nil, problem.New(problem.BadPayload, "attributes: level must be an integer below 2^53.")
			}
		}
	}
	return out, nil
}

// setName checks and sets a display name. It must be one line, so that it cannot imitate other parts of a user
// interface.
func (c *Calls) setName(id auth.Identity, cmd *command.PutUser, name string) error {
	name = strings.TrimSpace(name)
	if name != "" && !auth.ValidDisplayName(name) {
		return problem.New(problem.BadPayload, "name must be one line of at most %d characters.", MaxUserName)
	}
	if err := c.refuseBrokerName(id, cmd.Key, name); err != nil {
		return err
	}
	cmd.Name, cmd.Fold = &name, text.LowerName(name)
	return nil
}

// compactJSON returns a JSON value without white space between tokens, for all parsers; see text.WholeJSON.
func compactJSON(b json.RawMessage) ([]byte, error) {
	depth := 0
	dec := json.NewDecoder(strings.NewReader(string(b)))
	for {
		t, err := dec.Token()
		if tooLarge := (*json.UnmarshalTypeError)(nil); errors.As(err, &tooLarge) { // a number without a 64-bit float
			return nil, err
		}
		if err != nil {
			break
		}
		switch t {
		case json.Delim('{'), json.Delim('['):
			if depth++; depth > maxDepth {
				return nil, fmt.Errorf("it is nested more than %d deep", maxDepth)
			}
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
	}
	var v json.RawMessage
	if err := json.Unmarshal(b, &v); err != nil {
		return nil, err
	}
	if !utf8.Valid(b) {
		return nil, errNotUTF8
	}
	return json.Marshal(json.RawMessage(text.WholeJSON(v)))
}
