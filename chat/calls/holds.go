package calls

import (
	"context"
	"strings"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// HoldInput are the params of room.hold and room.release.
type HoldInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Reason string `json:"reason,omitempty" doc:"for the room's audit log, which its moderators can read"`
}

// RoomHold is the result of room.hold and room.release.
type RoomHold struct {
	Room    string `json:"room"`
	Hold    bool   `json:"hold" doc:"the room is on hold"`
	Changed bool   `json:"changed" doc:"this call has changed that"`
}

// HoldsInput are the params of holds.list.
type HoldsInput struct {
	Limit int    `json:"limit,omitempty" minimum:"0" doc:"rooms per page, 100 by default, at most 1000"`
	After string `json:"after,omitempty" doc:"next of the previous page"`
}

// HoldsPage is a page of the rooms on hold.
type HoldsPage struct {
	Rooms []string `json:"rooms" doc:"their ids, in byte order"`
	Next  string   `json:"next,omitempty"`
	More  bool     `json:"more"`
}

// Hold puts a room on hold, so that it loses nothing.
func (c *Calls) Hold(ctx context.Context, id auth.Identity, in HoldInput) (RoomHold, error) {
	return c.setHold(ctx, id, in, true)
}

// Release lifts the hold of a room. Retention, expiry and erasures then catch up.
func (c *Calls) Release(ctx context.Context, id auth.Identity, in HoldInput) (RoomHold, error) {
	return c.setHold(ctx, id, in, false)
}

func (c *Calls) setHold(ctx context.Context, id auth.Identity, in HoldInput, on bool) (RoomHold, error) {
	if !id.Admin {
		return RoomHold{}, problem.New(problem.Forbidden, "Only admins can put a room on hold, or lift the hold.")
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return RoomHold{}, err
	}
	if on && c.cfg.Desks.ReservesRoom(k) && !strings.HasPrefix(k.Room, access.TalkPrefix) {
		return RoomHold{}, problem.New(problem.Forbidden,
			"room: the support desk cannot work while its own room is on hold; put the conversations on hold instead.")
	}
	if err := checkReason(in.Reason); err != nil {
		return RoomHold{}, err
	}
	res, err := c.Write(ctx, &command.Hold{Room: k, By: ActorOf(id), On: on, Reason: in.Reason})
	if err != nil {
		return RoomHold{}, err
	}
	err = c.Settle(ctx, func() (bool, error) { return c.cfg.Store.Revision().Index >= res.Index(), nil })
	return RoomHold{Room: in.Room, Hold: on, Changed: !res.Present}, err
}

// Holds lists the rooms on hold.
func (c *Calls) Holds(_ context.Context, id auth.Identity, in HoldsInput) (HoldsPage, error) {
	if !id.Admin && !id.Auditor {
		return HoldsPage{}, problem.New(problem.Forbidden, "Only admins and auditors can list the rooms on hold.")
	}
	limit, err := rpc.PageLimit(in.Limit, defaultRooms, maxRooms)
	if err != nil {
		return HoldsPage{}, err
	}
	rooms, err := c.cfg.Store.HeldRooms(id.Namespace, in.After, limit+1)
	if err != nil {
		return HoldsPage{}, c.StoreError(err)
	}
	if len(rooms) > limit {
		return HoldsPage{Rooms: rooms[:limit], Next: rooms[limit-1], More: true}, nil
	}
	return HoldsPage{Rooms: append([]string{}, rooms...)}, nil
}
