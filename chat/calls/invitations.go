package calls

import (
	"context"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// InvitationsInput are the params of invitations.list.
type InvitationsInput struct {
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"invitations per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`

	rpc.PageSize
}

// Invitation is an invitation that the caller has not answered.
type Invitation struct {
	Room string `json:"room"`
	Name string `json:"name" doc:"display name of the room"`
	By   Peer   `json:"by" doc:"the user who has invited you"`
	TS   int64  `json:"ts" doc:"time of the invitation, in ms since the epoch"`
}

// InvitationsPage is a page of the caller's invitations.
type InvitationsPage struct {
	Invitations []Invitation `json:"invitations" doc:"the invitations, by the ids of their rooms"`
	More        bool         `json:"more"`
	Next        string       `json:"next,omitempty"`
}

// Declined is the result of invitations.remove.
type Declined struct {
	Room    string `json:"room"`
	Changed bool   `json:"changed"`
}

// InvitationsList returns the invitations that the caller has not answered.
func (c *Calls) InvitationsList(_ context.Context, id auth.Identity, in InvitationsInput) (InvitationsPage, error) {
	if err := OnlyUsers(id, "invitations"); err != nil {
		return InvitationsPage{}, err
	}
	limit, err := rpc.PageLimit(in.Limit, defaultMembers, maxMembers)
	if err != nil {
		return InvitationsPage{}, err
	}
	stored, err := c.cfg.Store.InvitationsOf(id.Namespace, id.User, in.After, limit+1)
	if err != nil {
		return InvitationsPage{}, c.StoreError(err)
	}
	page := InvitationsPage{Invitations: []Invitation{}}
	if len(stored) > limit {
		stored, page.Next = stored[:limit], stored[limit-1].Name
	}
	for _, s := range stored {
		if page.Invitations, err = c.appendInvitation(page.Invitations, id, s); err != nil {
			return InvitationsPage{}, c.StoreError(err)
		}
	}
	if n := rpc.CountFitting(page.Invitations, in.Bytes()); n < len(page.Invitations) {
		page.Invitations, page.Next = page.Invitations[:n], page.Invitations[n-1].Room
	}
	page.More = page.Next != ""
	return page, nil
}

// appendInvitation appends an invitation from the caller's list, unless its room has ended it meanwhile.
func (c *Calls) appendInvitation(all []Invitation, id auth.Identity, s storage.Invitation) ([]Invitation, error) {
	room, err := c.cfg.Store.Room(storage.RoomKey{NS: id.Namespace, Room: s.Name})
	if room == nil || err != nil {
		return all, err
	}
	if invited, err := c.cfg.Store.IsInvited(room.Key, id.User); !invited || err != nil {
		return all, err
	}
	by, err := c.DisplayOf(id.Namespace, s.By)
	return append(all, Invitation{Room: s.Name, Name: room.Name, By: Peer{s.By, by}, TS: s.At}), err
}

// Decline ends the caller's invitation to a room.
func (c *Calls) Decline(ctx context.Context, id auth.Identity, in RoomInput) (Declined, error) {
	if err := OnlyUsers(id, "invitations"); err != nil {
		return Declined{}, err
	}
	if access.IsStranger(&id, in.Room) {
		return Declined{Room: in.Room}, nil
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return Declined{}, err
	}
	res, err := c.Write(ctx, &command.Decline{Room: k, By: ActorOf(id)})
	if err != nil {
		return Declined{}, err
	}
	if err := c.Settle(ctx, func() (bool, error) { return c.cfg.Store.Delivered(res.Outbox) }); err != nil {
		return Declined{}, c.StoreError(err)
	}
	return Declined{Room: in.Room, Changed: !res.Present}, nil
}

// RoomInvitations returns the users who have not answered their invitation to a room.
func (c *Calls) RoomInvitations(_ context.Context, id auth.Identity, in RoomUsersInput) (RoomUsersPage, error) {
	room, limit, err := c.moderatedRoom(id, in)
	if err != nil {
		return RoomUsersPage{}, err
	}
	stored, err := c.cfg.Store.InvitedUsers(room.Key, in.After, limit+1)
	if err != nil {
		return RoomUsersPage{}, c.StoreError(err)
	}
	next := ""
	if len(stored) > limit {
		stored, next = stored[:limit], stored[limit-1].Name
	}
	users := make([]RoomUser, len(stored))
	for i, s := range stored {
		users[i].User = s.Name
	}
	return c.roomUsersPage(id.Namespace, users, next, in.Bytes())
}
