package calls

import (
	"context"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxNotifySeconds is the longest duration of a temporary choice: a year.
const maxNotifySeconds = 366 * 24 * 60 * 60

// ListChoices are what a member has chosen for a room of their list. No other user sees them.
type ListChoices struct {
	NotifyOwn    string `json:"notify_own,omitempty" enum:"all,mentions,none" doc:"your own choice of notify; absent = the default of the room"`
	NotifyUntil  int64  `json:"notify_until,omitempty" doc:"when notify_own ends, in ms since the epoch; absent = no end"`
	PinnedAt     int64  `json:"pinned_at,omitempty" doc:"when you pinned the room in your list, in ms since the epoch"`
	Archived     bool   `json:"archived,omitempty" doc:"you have archived the room"`
	Hidden       bool   `json:"hidden,omitempty" doc:"you have hidden the room; a direct room is hidden until its next message"`
	MarkedUnread bool   `json:"marked_unread,omitempty" doc:"you have marked the room as unread, and your read mark has not moved since"`
}

// ListChoicesOf returns stored choices as lists show them.
func ListChoicesOf(ch storage.Choices) ListChoices {
	return ListChoices{
		NotifyOwn: NotifyName(ch.Notify), NotifyUntil: ch.NotifyUntil, PinnedAt: ch.PinnedAt,
		Archived: ch.Archived, Hidden: ch.HiddenBefore > 0, MarkedUnread: ch.MarkedUnread,
	}
}

// NotifyName returns the name of a choice; "" = no choice.
func NotifyName(n command.Notify) string {
	if n == command.NotifyDefault {
		return ""
	}
	return n.String()
}

func readNotify(s string) (*command.Notify, error) {
	n, ok := command.ParseNotify(s)
	if !ok {
		return nil, problem.New(problem.BadPayload, "notify must be all, mentions, none or default, not %.40q.", s)
	}
	return &n, nil
}

// addChoices sets the fields that follow from the choices and the unread mentions of a member.
func (c *Calls) addChoices(own *OwnFields, x *reader) (err error) {
	if x.member.Role == "" {
		return nil
	}
	var ch storage.Choices
	if x.mark.HasExtra() {
		ch = x.mark.Choices().At(x.room, c.cfg.Store.Now())
		own.ListChoices = ListChoicesOf(ch)
	}
	if notify := ch.EffectiveNotify(x.room); notify != command.NotifyAll {
		own.Notify = notify.String()
	}
	own.Mentions, err = c.cfg.Store.Mentions(x.room, x.user, &x.mark)
	return err
}

// PushRoomInput are the params of PushRoom.
type PushRoomInput struct {
	Room    string `json:"room" doc:"id of the room"`
	Notify  string `json:"notify" enum:"all,mentions,none,default" doc:"which messages notify you; default removes your choice"`
	Seconds int64  `json:"seconds,omitempty" minimum:"0" doc:"the default applies again after this time, at most a year; 0 = no end"`
}

// PushRoom sets which messages of a room notify the caller.
func (c *Calls) PushRoom(ctx context.Context, id auth.Identity, in PushRoomInput) (ListedRoom, error) {
	notify, err := readNotify(in.Notify)
	if err != nil {
		return ListedRoom{}, err
	}
	if in.Seconds < 0 || in.Seconds > maxNotifySeconds {
		return ListedRoom{}, problem.New(problem.BadPayload, "seconds must be between 0 and %d.", maxNotifySeconds)
	}
	return c.setChoices(ctx, id, in.Room, &command.SetChoices{Notify: notify, Seconds: uint32(in.Seconds)})
}

// ListSetInput are the params of ListSet. nil leaves a choice unchanged.
type ListSetInput struct {
	Room         string `json:"room" doc:"id of the room"`
	Pinned       *bool  `json:"pinned,omitempty" doc:"pin the room in your list"`
	Archived     *bool  `json:"archived,omitempty" doc:"archive the room; a group then notifies only of mentions"`
	Hidden       *bool  `json:"hidden,omitempty" doc:"hide the room: a direct room until its next message; a group then notifies only of mentions"`
	MarkedUnread *bool  `json:"marked_unread,omitempty" doc:"mark the room as unread until your read mark moves"`
}

// ListSet changes how the caller's list shows a room.
func (c *Calls) ListSet(ctx context.Context, id auth.Identity, in ListSetInput) (ListedRoom, error) {
	if in == (ListSetInput{Room: in.Room}) {
		return ListedRoom{}, problem.New(problem.BadPayload, "There is nothing to change; give pinned, archived, hidden or marked_unread.")
	}
	return c.setChoices(ctx, id, in.Room, &command.SetChoices{
		Pinned: in.Pinned, Archived: in.Archived, Hidden: in.Hidden, MarkedUnread: in.MarkedUnread,
	})
}

// setChoices commits choices of the caller for a room, and returns the room as their list then shows it.
func (c *Calls) setChoices(ctx context.Context, id auth.Identity, room string, cmd *command.SetChoices) (out ListedRoom, err error) {
	if err := OnlyUsers(id, "choices for rooms"); err != nil {
		return out, err
	}
	if cmd.Room, err = roomKey(id, room); err != nil {
		return out, err
	}
	cmd.User = id.User
	res, err := c.Write(ctx, cmd)
	if err != nil {
		return out, err
	}
	if err := c.Settle(ctx, func() (bool, error) { return c.showsChoices(cmd, res.TS) }); err != nil {
		return out, c.StoreError(err)
	}
	return c.ownRow(id, cmd.Room)
}

// showsChoices reports whether this node's store shows a command that was applied at a log time.
func (c *Calls) showsChoices(cmd *command.SetChoices, at int64) (bool, error) {
	if _, now := c.cfg.Store.Applied(); now != at { // a later command may have changed the choices again
		return now > at, nil
	}
	r, err := c.cfg.Store.Room(cmd.Room)
	if r == nil || err != nil {
		return false, err
	}
	m, err := c.cfg.Store.Mark(cmd.Room, cmd.User)
	return m.Choices().With(cmd, at, r.Head.N) == m.Choices(), err
}

// totals adds up the rooms of a user for the first page of their list.
type totals struct {
	now           int64
	unread, badge uint64
}

func (t *totals) add(r *storage.MarkedRoom) {
	t.unread += r.Unread
	t.badge += r.Badge(t.now)
}

func (l *roomLister) setTotals(t *totals) {
	l.page.Unread = &t.unread
	l.page.Badge = &t.badge
}
