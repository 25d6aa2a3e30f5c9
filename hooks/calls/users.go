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
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/limit"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Values of Config.Register: who may register users.
const (
	RegisterOpen   = "open"   // everybody
	RegisterToken  = "token"  // everybody with a registration token, admins and service keys
	RegisterClosed = "closed" // admins and service keys
)

// Limits for user profiles.
const (
	maxUserName      = 64 // characters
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
	CheckPassword(ctx context.Context, id auth.Identity, password string, addr netip.Addr) (hash string, err error)
	Taken(ns, user string) bool
	Imitates(ns, user string) bool
	TokenLife() time.Duration
	RegisterToken(ns, user string, ttl time.Duration) (token string, expires time.Time, err error)
	VerifyRegister(ctx context.Context, token string) (ns, user string, err error)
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

// UserRemoved has what the deletion of a user has removed until now.
type UserRemoved struct {
	Rooms    uint64 `json:"rooms" doc:"memberships that ended"`
	Messages uint64 `json:"messages" doc:"messages that lost the user's name and, with erase, their content"`
	States   uint64 `json:"states" doc:"the same for state keys"`
	DoneAt   int64  `json:"done_at,omitempty" doc:"when the deletion was complete, in ms since the epoch"`
}

// UserRegisterInput are the params of user.register.
type UserRegisterInput struct {
	User       string                     `json:"user" doc:"name of the new user"`
	Password   string                     `json:"password,omitempty" doc:"their password"`
	Name       string                     `json:"name,omitempty" doc:"display name"`
	Attributes map[string]json.RawMessage `json:"attributes,omitempty" doc:"initial attributes"`
	Token      string                     `json:"token,omitempty" doc:"registration token"`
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

// UserDeleteInput are the params of user.delete.
type UserDeleteInput struct {
	User string             `json:"user" doc:"name of the user"`
	Mode command.DeleteMode `json:"mode,omitempty" enum:"anonymise,erase" doc:"what happens to their messages: anonymise, the default, keeps the text, and erase leaves stubs"`
}

// UserDeleted is the result of UserDelete. The user's messages are changed later, in the background. UserGet shows
// admins the progress, and afterwards what was removed.
type UserDeleted struct {
	User     string             `json:"user"`
	Mode     command.DeleteMode `json:"mode"`
	Deleting bool               `json:"deleting,omitempty" doc:"the user's messages are being changed; user.get shows an admin when that is done, and what was removed"`
}

// UserSearchInput are the params of user.search.
type UserSearchInput struct {
	Query string `json:"q,omitempty" doc:"part of an id or a name, ignoring case; optional for admins"`
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"users per page, 50 by default, at most 200"`
	After string `json:"after,omitempty" doc:"next of the previous page"`
}

// UsersPage is a page of users.
type UsersPage struct {
	Users []Profile `json:"users"`
	Next  string    `json:"next,omitempty"`
	More  bool      `json:"more"`
}

// UserRegister creates a user. Config.Register decides who may do that. Admins, and service keys with the scope users,
// always may, even with the name of a deleted user.
func (c *Calls) UserRegister(ctx context.Context, id auth.Identity, in UserRegisterInput) (Profile, error) {
	ns, user, err := c.mayRegister(ctx, id, &in)
	if err != nil {
		return Profile{}, err
	}
	if err := c.protectConfigured(id, ns, user); err != nil {
		return Profile{}, err
	}
	if topic.IsDots(user) {
		if u, err := c.cfg.Store.User(ns, user); err == nil && u == nil {
			return Profile{}, unreachable(problem.BadPayload, "user", user)
		}
	}
	if err := c.refuseImitation(id, ns, user); err != nil {
		return Profile{}, err
	}
	cmd := &command.PutUser{Key: storage.UserKey{NS: ns, User: user}, By: command.Actor{User: user}, Register: true}
	if id.Admin {
		cmd.By, cmd.Again = ActorOf(id), true
	}
	if in.Name != "" {
		if err := c.setName(id, cmd, in.Name); err != nil {
			return Profile{}, err
		}
	}
	if cmd.Set, err = c.attributes(id, in.Attributes); err != nil {
		return Profile{}, err
	}
	switch { // last, because hashing is the most expensive step
	case in.Password != "":
		hash, err := c.cfg.Auth.HashPassword(ctx, in.Password)
		if err != nil {
			return Profile{}, ProblemFrom(err)
		}
		cmd.Hash = &hash
	case !id.Admin:
		return Profile{}, problem.New(problem.BadPayload, "password is required.")
	}
	u, err := c.putUser(ctx, cmd)
	if err != nil {
		return Profile{}, err
	}
	return c.profile(u, true), nil
}

// mayRegister returns the namespace and name that a caller may register.
func (c *Calls) mayRegister(ctx context.Context, id auth.Identity, in *UserRegisterInput) (ns, user string, err error) {
	def := c.cfg.DefaultNamespace
	if id.Admin {
		def = id.Namespace
	}
	if ns, user, err = auth.SplitLogin(in.User, def); err != nil {
		return "", "", problem.New(problem.BadPayload, "user: %s.", strings.TrimPrefix(err.Error(), auth.ErrBadName.Error()+": "))
	}
	if id.Admin {
		if ns != id.Namespace {
			return "", "", problem.New(problem.Forbidden, "You run the namespace %s and no other.", id.Namespace)
		}
		return ns, user, nil
	}
	q := c.cfg.Registers.Of(quota.Address(addrOf(ctx)))
	defer q.Done()
	if wait := q.Take(0); wait > 0 {
		return "", "", problem.Over(problem.RateLimited, limit.RegisterRate, "Too many registrations from this address; try again later.").After(wait)
	}
	switch {
	case c.cfg.Register == RegisterOpen && in.Token == "":
		if ns != c.cfg.DefaultNamespace {
			return "", "", problem.New(problem.Forbidden, "Without a token one registers in the namespace %s only.", c.cfg.DefaultNamespace)
		}
		return ns, user, nil
	case c.cfg.Register == RegisterClosed:
		return "", "", problem.New(problem.Forbidden, "Nobody registers here by themselves (auth.register is closed); ask an admin.")
	case in.Token == "":
		return "", "", problem.New(problem.Forbidden, "To register here takes a token (auth.register is token); ask an admin for one.")
	}
	forNS, forUser, err := c.cfg.Auth.VerifyRegister(ctx, in.Token)
	switch {
	case err != nil:
		return "", "", ProblemFrom(err)
	case !strings.Contains(in.User, "/"):
		ns = forNS
	}
	if ns != forNS || forUser != "" && user != forUser {
		return "", "", problem.New(problem.Forbidden, "The token is for another name.")
	}
	return ns, user, nil
}

// userKey returns the key of a user in the caller's namespace. full is true if the caller may see and change the whole
// profile.
func (c *Calls) userKey(id auth.Identity, user string) (k storage.UserKey, full bool, err error) {
	if err := refuseGuest(id, "look users up"); err != nil {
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
func (c *Calls) UserGet(_ context.Context, id auth.Identity, in UserInput) (Profile, error) {
	k, full, err := c.userKey(id, in.User)
	if err != nil {
		return Profile{}, err
	}
	u, err := c.cfg.Store.User(k.NS, k.User)
	if err != nil {
		return Profile{}, c.storeError(err)
	}
	if u == nil || !u.There && !(id.Admin && u.Deleted != "") {
		return Profile{}, noUser(in.User)
	}
	return c.profile(u, full), nil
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
		if err := c.protectConfigured(id, k.NS, k.User); err != nil {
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
	return c.profile(u, true), nil
}

// setPassword sets a new password. Users need their old password for that, admins do not.
func (c *Calls) setPassword(ctx context.Context, id auth.Identity, cmd *command.PutUser, in *UserSetInput) error {
	if !id.Admin {
		old, err := c.cfg.Auth.CheckPassword(ctx, id, in.OldPassword, addrOf(ctx))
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
	cmd.Hash = &hash
	return nil
}

// putUser commits a change and returns the changed user.
func (c *Calls) putUser(ctx context.Context, cmd *command.PutUser) (*storage.User, error) {
	res, err := c.write(ctx, cmd)
	if err != nil {
		return nil, err
	}
	u := &storage.User{Key: cmd.Key}
	err = c.commits.wait(ctx, c.cfg.SettleWait, func() (bool, error) {
		now, err := c.cfg.Store.User(cmd.Key.NS, cmd.Key.User)
		if now != nil {
			u = now
		}
		return now != nil && now.Updated >= res.TS, err
	})
	if err != nil {
		return nil, c.storeError(err)
	}
	return u, nil
}

// UserDelete deletes a user. Users may delete themselves, admins everybody. On return the user is logged out everywhere
// and can no longer write.
func (c *Calls) UserDelete(ctx context.Context, id auth.Identity, in UserDeleteInput) (UserDeleted, error) {
	k, full, err := c.userKey(id, in.User)
	if err != nil {
		return UserDeleted{}, err
	}
	if !full {
		return UserDeleted{}, problem.New(problem.Forbidden, "Only admins and service keys with the scope users may delete other users.")
	}
	if err := c.protectConfigured(id, k.NS, k.User); err != nil {
		return UserDeleted{}, err
	}
	setDefault(&in.Mode, command.Anonymise)
	if in.Mode != command.Anonymise && in.Mode != command.Erase {
		return UserDeleted{}, problem.New(problem.BadPayload, "mode must be anonymise or erase, not %.40q.", string(in.Mode))
	}
	if _, err := c.write(ctx, &command.DeleteUser{Key: k, By: ActorOf(id), Mode: in.Mode}); err != nil {
		return UserDeleted{}, err
	}
	deleting := false
	err = c.commits.wait(ctx, c.cfg.SettleWait, func() (bool, error) {
		u, err := c.cfg.Store.User(k.NS, k.User)
		deleting = u != nil && u.Deletion != nil
		return u != nil && u.Deleted != "", err
	})
	if err != nil {
		return UserDeleted{}, c.storeError(err)
	}
	c.log.Info("audit: user deleted", "user", k.NS+"/"+k.User, "mode", in.Mode, "by", id)
	return UserDeleted{User: in.User, Mode: in.Mode, Deleting: deleting}, nil
}

// UserSearch finds users by a part of their id or name. Only admins may list all users.
func (c *Calls) UserSearch(_ context.Context, id auth.Identity, in UserSearchInput) (UsersPage, error) {
	if err := refuseGuest(id, "look users up"); err != nil {
		return UsersPage{}, err
	}
	fold := foldName(in.Query)
	if fold == "" && !id.Admin {
		return UsersPage{}, problem.New(problem.BadPayload, "q: give a part of an id or a name.")
	}
	if utf8.RuneCountInString(fold) > maxUserName || !utf8.ValidString(fold) || strings.ContainsRune(fold, 0) {
		return UsersPage{}, problem.New(problem.BadPayload, "q must be UTF-8 of at most %d characters.", maxUserName)
	}
	if in.Limit <= 0 {
		in.Limit = defaultUsers
	}
	found, err := c.cfg.Store.FindUsers(id.Namespace, fold, in.After, min(in.Limit, maxUsers))
	if err != nil {
		return UsersPage{}, c.storeError(err)
	}
	page := UsersPage{Users: make([]Profile, 0, len(found.Users))}
	left := maxResult - pageAround
	for i, u := range found.Users {
		p := c.profile(u, id.Admin || u.Key.User == id.User && !id.Service)
		size := profileSize(&p)
		if left -= size; left < 0 && i > 0 {
			page.Next = found.Positions[i-1]
			break
		}
		page.Users = append(page.Users, p)
	}
	if page.Next == "" {
		page.Next = found.Next
	}
	page.More = page.Next != ""
	return page, nil
}

// profileSize returns an upper bound for the size of a profile as JSON.
func profileSize(p *Profile) int {
	size := 256 + len(p.User) + 6*len(p.Name)
	for name, v := range p.Attributes {
		size += 6*len(name) + len(v) + 4
	}
	return size
}

// profile returns a user's profile. Without full it has only what other users may see.
func (c *Calls) profile(u *storage.User, full bool) Profile {
	p := Profile{User: u.Key.User, Name: u.Name, Attributes: map[string]json.RawMessage{}}
	for _, a := range u.Attributes {
		if full || a.Name == storage.AttributeLevel || c.ownAttribute(a.Name) {
			p.Attributes[a.Name] = a.Value
		}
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

// ownAttribute reports whether users may set this attribute for themselves.
func (c *Calls) ownAttribute(name string) bool {
	return name != storage.AttributeLevel && (slices.Contains(c.cfg.OwnAttributes, name) || slices.Contains(c.cfg.OwnAttributes, "*"))
}

// attributes parses changes of attributes, and refuses those that the caller may not set.
func (c *Calls) attributes(id auth.Identity, in map[string]json.RawMessage) ([]command.Attribute, error) {
	out, err := readAttributes(in, func(name string) error {
		if id.Admin || c.ownAttribute(name) {
			return nil
		}
		return problem.New(problem.Forbidden,
			"attributes: %s is set by admins and service keys with the scope users; one's own are %s (auth.own_attributes).",
			name, strings.Join(c.cfg.OwnAttributes, ", "))
	})
	if err != nil {
		return nil, err
	}
	for _, a := range out {
		if a.Name == storage.AttributeLevel && a.Value != nil {
			if n, err := strconv.ParseInt(string(a.Value), 10, 64); err != nil || n > maxLevel || n < -maxLevel {
				return nil, problem.New(problem.BadPayload, "attributes: level is an integer below 2^53.")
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
		return problem.New(problem.BadPayload, "name must be one line of at most %d characters.", maxUserName)
	}
	if err := c.refuseBrokerName(id, cmd.Key, name); err != nil {
		return err
	}
	cmd.Name, cmd.Fold = &name, foldName(name)
	return nil
}

// foldName returns a name in the form in which it is indexed: in lower case, without characters that keys of the store
// cannot hold.
func foldName(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || r == '"' || r == '\\' {
			return -1
		}
		return unicode.ToLower(r)
	}, s)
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
