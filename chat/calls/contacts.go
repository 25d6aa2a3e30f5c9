package calls

import (
	"context"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Page sizes of Contacts and Blocks.
const (
	defaultContacts = 100
	maxContactsPage = 1000
)

// PeopleInput are the params of Contacts and Blocks.
type PeopleInput struct {
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"users per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// PersonInput identifies another user.
type PersonInput struct {
	User string `json:"user" doc:"the other user"`
}

// ListedContact is a contact of the caller, or a contact request.
type ListedContact struct {
	User string `json:"user"`
	Display
	Status storage.ContactStatus `json:"status"` // mutual, pending (the caller asked) or requested (the other did)
	TS     int64                 `json:"ts"`     // since when, ms since the epoch
}

// ContactsPage is a page of contacts, in byte order of their names.
type ContactsPage struct {
	Contacts []ListedContact `json:"contacts"`
	Next     string          `json:"next,omitempty"` // the "after" of the next page, if there is one
	More     bool            `json:"more"`
}

// ContactChange is the result of ContactAdd and ContactRemove.
type ContactChange struct {
	User    string                `json:"user"`
	Status  storage.ContactStatus `json:"status"` // none, pending, requested, mutual or blocked
	Changed bool                  `json:"changed"`
}

// BlockedUser is a user whom the caller has blocked.
type BlockedUser struct {
	User string `json:"user"`
	Display
	TS int64 `json:"ts"` // since when, ms since the epoch
}

// BlocksPage is a page of blocks, in byte order of their names.
type BlocksPage struct {
	Blocks []BlockedUser `json:"blocks"`
	Next   string        `json:"next,omitempty"` // the "after" of the next page, if there is one
	More   bool          `json:"more"`
}

// BlockChange is the result of BlockAdd and BlockRemove.
type BlockChange struct {
	User    string `json:"user"`
	Blocked bool   `json:"blocked"`
	Changed bool   `json:"changed"`
}

// Contacts returns the caller's contacts and the open requests, in both directions.
func (c *Calls) Contacts(_ context.Context, id auth.Identity, in PeopleInput) (ContactsPage, error) {
	limit, err := c.peoplePage(id, in)
	if err != nil {
		return ContactsPage{}, err
	}
	list, err := c.cfg.Store.Contacts(id.Namespace, id.User, in.After, limit+1)
	if err != nil {
		return ContactsPage{}, c.StoreError(err)
	}
	page := ContactsPage{Contacts: make([]ListedContact, 0, len(list))}
	for _, p := range list[:min(len(list), limit)] {
		d, err := c.DisplayOf(id.Namespace, p.User)
		if err != nil {
			return ContactsPage{}, c.StoreError(err)
		}
		page.Contacts = append(page.Contacts, ListedContact{User: p.User, Display: d, Status: p.Status, TS: p.Since})
	}
	page.Contacts = page.Contacts[:rpc.CountFitting(page.Contacts, in.Bytes())]
	if n := len(page.Contacts); n < len(list) {
		page.More, page.Next = true, list[n-1].User
	}
	return page, nil
}

// Blocks returns the users whom the caller has blocked.
func (c *Calls) Blocks(_ context.Context, id auth.Identity, in PeopleInput) (BlocksPage, error) {
	limit, err := c.peoplePage(id, in)
	if err != nil {
		return BlocksPage{}, err
	}
	list, err := c.cfg.Store.Blocks(id.Namespace, id.User, in.After, limit+1)
	if err != nil {
		return BlocksPage{}, c.StoreError(err)
	}
	page := BlocksPage{Blocks: make([]BlockedUser, 0, len(list))}
	for _, p := range list[:min(len(list), limit)] {
		blocked := BlockedUser{User: p.User, TS: p.Since}
		isKnown, err := c.MayLookUp(id, p.User) // anybody can block any id
		if err != nil {
			return BlocksPage{}, err
		}
		if isKnown {
			if blocked.Display, err = c.DisplayOf(id.Namespace, p.User); err != nil {
				return BlocksPage{}, c.StoreError(err)
			}
		}
		page.Blocks = append(page.Blocks, blocked)
	}
	page.Blocks = page.Blocks[:rpc.CountFitting(page.Blocks, in.Bytes())]
	if n := len(page.Blocks); n < len(list) {
		page.More, page.Next = true, list[n-1].User
	}
	return page, nil
}

func (c *Calls) peoplePage(id auth.Identity, in PeopleInput) (limit int, err error) {
	if err := c.hasInbox(id); err != nil {
		return 0, err
	}
	return rpc.PageLimit(in.Limit, defaultContacts, maxContactsPage)
}

// ContactAdd adds a user to the caller's contacts, or requests it. On return the other user's inbox and contact list
// show the request.
func (c *Calls) ContactAdd(ctx context.Context, id auth.Identity, in PersonInput) (ContactChange, error) {
	if err := c.RefuseIfBackendOnly(id, "request contacts"); err != nil {
		return ContactChange{}, err
	}
	return c.contact(ctx, id, in.User, true)
}

// ContactRemove removes a user from the caller's contacts, or declines a request.
func (c *Calls) ContactRemove(ctx context.Context, id auth.Identity, in PersonInput) (ContactChange, error) {
	return c.contact(ctx, id, in.User, false)
}

func (c *Calls) contact(ctx context.Context, id auth.Identity, user string, on bool) (ContactChange, error) {
	if err := c.checkOtherUser(id, user); err != nil {
		return ContactChange{}, err
	}
	if err := c.cfg.Desks.CheckRecipient(id.Namespace, user); err != nil {
		return ContactChange{}, err
	}
	res, err := c.Write(ctx, &command.Contact{
		NS: id.Namespace, User: id.User, Name: id.Name, Other: user, On: on, Max: c.limits().Contacts, PerDay: c.limits().ContactsPerDay,
	})
	if err != nil {
		return ContactChange{}, err
	}
	if err := c.waitForFollowUps(ctx, res); err != nil {
		return ContactChange{}, err
	}
	status, err := c.cfg.Store.ContactStatus(id.Namespace, id.User, user)
	if err != nil {
		return ContactChange{}, c.StoreError(err)
	}
	return ContactChange{User: user, Status: status, Changed: !res.Present}, nil
}

// BlockAdd blocks a user. No direct message, invitation or contact request of that user is committed after the block.
func (c *Calls) BlockAdd(ctx context.Context, id auth.Identity, in PersonInput) (BlockChange, error) {
	if err := c.checkOtherUser(id, in.User); err != nil {
		return BlockChange{}, err
	}
	// The count lags behind by a few commands. That is acceptable, because the limit only protects memory.
	n, err := c.cfg.Store.BlockCount(id.Namespace, id.User)
	if err != nil {
		return BlockChange{}, c.StoreError(err)
	}
	if c.limits().Contacts > 0 && n >= c.limits().Contacts {
		return BlockChange{}, problem.Over(problem.Limit, limit.Contacts, "You have blocked %d users, which is the limit; lift some blocks first.", n)
	}
	return c.block(ctx, id, in.User, true)
}

// BlockRemove removes a block.
func (c *Calls) BlockRemove(ctx context.Context, id auth.Identity, in PersonInput) (BlockChange, error) {
	if err := c.checkOtherUser(id, in.User); err != nil {
		return BlockChange{}, err
	}
	return c.block(ctx, id, in.User, false)
}

func (c *Calls) block(ctx context.Context, id auth.Identity, user string, on bool) (BlockChange, error) {
	res, err := c.Write(ctx, &command.Block{NS: id.Namespace, User: id.User, Other: user, On: on})
	if err != nil {
		return BlockChange{}, err
	}
	if err := c.waitForFollowUps(ctx, res); err != nil {
		return BlockChange{}, err
	}
	return BlockChange{User: user, Blocked: on, Changed: !res.Present}, nil
}

// checkOtherUser checks that the caller is a user and names a different user.
func (c *Calls) checkOtherUser(id auth.Identity, user string) error {
	if err := c.hasInbox(id); err != nil {
		return err
	}
	if !topic.ValidUser(user) {
		return InvalidUserName(user)
	}
	if user == id.User {
		return problem.New(problem.BadPayload, "user must not be your own name.")
	}
	return nil
}

// waitForFollowUps waits until this node has applied the follow-ups of a command, which update the lists and inboxes of
// users.
func (c *Calls) waitForFollowUps(ctx context.Context, res command.Result) error {
	if res.Outbox == 0 {
		return nil
	}
	if err := c.Settle(ctx, func() (bool, error) { return c.cfg.Store.Delivered(res.Outbox) }); err != nil {
		return c.StoreError(err)
	}
	return nil
}
