package calls

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Limits of Home.
const (
	defaultHomeRooms = 50
	maxHomeRequests  = 100
)

// HomeInput are the params of Home.
type HomeInput struct {
	Limit   int  `json:"limit,omitempty" minimum:"0" doc:"rooms, 50 by default, at most 1000"`
	NoRooms bool `json:"no_rooms,omitempty" doc:"leave out the rooms and their totals, for an app that gets them on me/changes"`

	rpc.PageSize
}

// Home is what the first screen of an app shows: the caller's profile and rooms, and what waits for the caller.
type Home struct {
	User     Profile         `json:"user"`
	Inbox    ReadMark        `json:"inbox"`
	Requests []ListedContact `json:"requests"` // contact requests of other users; contacts.list has those that do not fit
	// The rooms with the newest messages, newest first. For more, pass next to rooms.list as after, with sort=newest.
	RoomsPage
}

// Home returns everything that the first screen of an app shows.
func (c *Calls) Home(ctx context.Context, id auth.Identity, in HomeInput) (out Home, err error) {
	if err := c.hasInbox(id); err != nil {
		return Home{}, err
	}
	if id.By != "" && id.Scopes&(auth.ScopeRead|auth.ScopeAdmin) == 0 {
		return Home{}, problem.New(problem.Forbidden, "This call also lists rooms, for which a service key needs the scope %s.", auth.ScopeRead)
	}
	in.Limit = cmp.Or(in.Limit, defaultHomeRooms)
	left := in.Bytes()
	if out.User, err = c.ownProfile(id); err != nil {
		return Home{}, err
	}
	left -= ProfileSize(&out.User)
	if guest.AllowsOwnLogs(id) {
		if out.Inbox, err = c.readMark(command.InboxLog(id.Namespace, id.User), id.User); err != nil {
			return Home{}, err
		}
	}
	if out.Requests, err = c.requests(id); err != nil {
		return Home{}, err
	}
	out.Requests = out.Requests[:rpc.CountFitting(out.Requests, left/4)]
	for i := range out.Requests {
		r := &out.Requests[i]
		left -= 200 + len(r.User) + 6*(len(r.Name)+len(r.Avatar)) // an upper bound of its size as JSON
	}
	if in.NoRooms {
		out.Rooms = []ListedRoom{}
		return out, nil
	}
	out.RoomsPage, err = c.RoomsList(ctx, id, RoomsListInput{Limit: in.Limit, Sort: sortNewest, PageSize: rpc.PageOf(left)})
	return out, err
}

// ownProfile returns the caller's profile. Without a stored or recorded one it has the name of the token.
func (c *Calls) ownProfile(id auth.Identity) (Profile, error) {
	u, err := c.cfg.Store.User(id.Namespace, id.User)
	if err != nil {
		return Profile{}, c.StoreError(err)
	}
	if !u.HasProfile() {
		return Profile{User: id.User, Name: id.Name, Attributes: map[string]json.RawMessage{}}, nil
	}
	return c.ProfileOf(u, id.By == ""), nil
}

// requests returns contact requests to the caller that are not answered yet.
func (c *Calls) requests(id auth.Identity) ([]ListedContact, error) {
	out := []ListedContact{}
	for after := ""; ; {
		page, err := c.cfg.Store.Contacts(id.Namespace, id.User, after, maxContactsPage)
		if err != nil {
			return nil, c.StoreError(err)
		}
		for _, p := range page {
			if after = p.User; p.Status != storage.ContactRequested {
				continue
			}
			d, err := c.DisplayOf(id.Namespace, p.User)
			if err != nil {
				return nil, c.StoreError(err)
			}
			out = append(out, ListedContact{User: p.User, Display: d, Status: p.Status, TS: p.Since})
			if len(out) == maxHomeRequests {
				return out, nil
			}
		}
		if len(page) < maxContactsPage {
			return out, nil
		}
	}
}
