package calls

import (
	"context"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Membership is the result of RoomJoin and RoomLeave.
type Membership struct {
	Room string       `json:"room"`
	Role storage.Role `json:"role,omitempty"` // absent after leaving
	Seq  uint64       `json:"seq"`            // of the entry that records the change
}

// RoomJoin makes the caller a member of a public room, or of a room that has invited them. It changes nothing if the
// caller is a member already. On return RoomsList includes the room.
func (c *Calls) RoomJoin(ctx context.Context, id auth.Identity, in RoomInput) (Membership, error) {
	if err := guest.Refuse(id, "join rooms"); err != nil {
		return Membership{}, err
	}
	k, err := roomKeyForRole(id, in.Room)
	if err != nil {
		return Membership{}, err
	}
	m, err := c.cfg.Store.Member(k, id.User)
	if err != nil {
		return Membership{}, c.StoreError(err)
	}
	if m.Role == "" {
		if err := c.roomLeft(id.Namespace, id.User); err != nil {
			return Membership{}, err
		}
	}
	if err := c.refuseBannedMember(id, m); err != nil {
		return Membership{}, err
	}
	res, err := c.Write(ctx, &command.Join{Room: k, By: ActorOf(id), MaxMembers: uint64(c.cfg.RoomMembers)})
	if err != nil {
		return Membership{}, err
	}
	if m, err = c.awaitMembership(ctx, k, id.User, res, true); err != nil {
		return Membership{}, err
	}
	return Membership{Room: in.Room, Role: m.Role, Seq: res.Seq}, nil
}

// RoomLeave ends the caller's membership. It changes nothing if the caller is not a member. On return RoomsList no
// longer includes the room.
func (c *Calls) RoomLeave(ctx context.Context, id auth.Identity, in RoomInput) (Membership, error) {
	if err := guest.Refuse(id, "leave rooms"); err != nil {
		return Membership{}, err
	}
	if access.IsStranger(&id, in.Room) {
		return Membership{Room: in.Room}, nil
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return Membership{}, err
	}
	res, err := c.Write(ctx, &command.Leave{Room: k, By: ActorOf(id)})
	if err != nil {
		return Membership{}, err
	}
	if _, err := c.awaitMembership(ctx, k, id.User, res, false); err != nil {
		return Membership{}, err
	}
	if !res.Present { // Seq is then the head, which would show outsiders how much a private room writes.
		return Membership{Room: in.Room}, nil
	}
	return Membership{Room: in.Room, Seq: res.Seq}, nil
}

// awaitMembership waits until this node shows the change in res, both in the room and in the user's list.
func (c *Calls) awaitMembership(
	ctx context.Context, k storage.RoomKey, user string, res command.Result, joined bool,
) (command.Member, error) {
	var m command.Member
	err := c.Settle(ctx, func() (bool, error) {
		r, err := c.cfg.Store.Room(k)
		if err != nil || r == nil {
			return r == nil, err
		}
		if r.Head.Seq < res.Seq { // not applied here yet; Delivered returns true for an item that does not exist yet
			return false, nil
		}
		if m, err = c.cfg.Store.Member(k, user); err != nil {
			return false, err
		}
		if res.Outbox == 0 {
			return true, nil
		}
		return c.cfg.Store.Delivered(res.Outbox)
	})
	if err != nil {
		return m, c.StoreError(err)
	}
	if joined && m.Role == "" {
		m.Role = command.RoleMember // left or removed meanwhile, or not visible yet: the answer describes the join
	}
	return m, nil
}

// roomLeft refuses another membership if the user has reached the limit. Direct and managed rooms do not count,
// since others create them and could use up the limit.
//
// The limit is not exact under concurrent calls, because the list lags behind by a few commands and is not counted each
// time. That is acceptable, because the limit only protects memory.
func (c *Calls) roomLeft(ns, user string) error {
	most := c.limits().RoomsPerUser
	if most <= 0 || c.allowances.take(ns, user, most) {
		return nil
	}
	n := 0
	for after := ""; ; {
		rooms, err := c.cfg.Store.UserRooms(ns, user, after, most)
		if err != nil {
			return c.StoreError(err)
		}
		for _, r := range rooms {
			if !topic.IsDirect(r.Room) && !r.IsManaged {
				n++
			}
		}
		if n >= most {
			return problem.Over(problem.Limit, limit.RoomsPerUser, "%s is in %d rooms, which is the limit; leave one first.", user, n)
		}
		if len(rooms) < most {
			c.allowances.recordCount(ns, user, n, most)
			return nil
		}
		after = rooms[len(rooms)-1].Room
		if topic.IsDirect(after) {
			after = topic.AfterDirect
		}
	}
}
