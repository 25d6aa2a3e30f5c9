package calls

import (
	"context"
	"math"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Values of a room's setting history.
const (
	historyAll    = "all"
	historyJoined = "joined"
)

// historyOf returns a room's setting history; "" = all.
func historyOf(r *storage.Room) string {
	if r.HistoryFrom == 0 {
		return ""
	}
	return historyJoined
}

// readHistory returns whether a value of the setting history hides earlier entries; nil for nil.
func readHistory(s *string) (*bool, error) {
	if s == nil {
		return nil, nil
	}
	if *s != historyAll && *s != historyJoined {
		return nil, problem.New(problem.BadPayload, "history must be all or joined, not %.40q.", *s)
	}
	hides := *s == historyJoined
	return &hides, nil
}

// RoomClearInput are the params of RoomClear.
type RoomClearInput struct {
	Room string  `json:"room" doc:"id of the room"`
	Seq  *uint64 `json:"seq,omitempty" doc:"the newest entry to hide; by default the head of the room"`
}

// RoomClear hides entries of a room from the caller alone, and marks them as read. It returns the room as lists show it.
func (c *Calls) RoomClear(ctx context.Context, id auth.Identity, in RoomClearInput) (ListedRoom, error) {
	if err := guest.Refuse(id, "clear the history of rooms"); err != nil {
		return ListedRoom{}, err
	}
	k, err := roomKey(id, in.Room)
	if err != nil {
		return ListedRoom{}, err
	}
	cmd := &command.Clear{Room: k, By: ActorOf(id), Seq: math.MaxUint64}
	if in.Seq != nil {
		cmd.Seq = *in.Seq
	}
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return ListedRoom{}, err
	}
	err = c.Settle(ctx, func() (bool, error) {
		m, err := c.cfg.Store.Member(k, id.User)
		return m.Role != "" && m.Cleared >= res.Seq, err
	})
	if err != nil {
		return ListedRoom{}, c.StoreError(err)
	}
	return c.ownRow(id, k)
}
