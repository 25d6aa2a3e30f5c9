// Package unread makes the webhook event user.unread, which reminds users of messages that have stayed unread.
//
//	feed ──> planner (on the leader, unread_after behind) ── Remind ──> log: the marks, and a new item of the feed
//	feed ──> sender of the webhook ── Reminders.Data ──> receiver
//
// Apply does nothing for a message but write the feed. The planner finds the members whom the due messages notify, by
// the rules of push. Its command records each room in the member's mark, until they read it. So a new leader can plan
// the same messages again without a second event. The planner replaces a record that no longer holds (earlier.go).
//
// The new item gives the event its id, its retries and its dead letter. It has only rooms and seqs. Each attempt reads
// counts and texts again, so it shows nothing that the user can no longer read.
package unread

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/madang-chat/madang/chat/push"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Reminders makes the reminders of one webhook. All fields but Repeat are required.
type Reminders struct {
	Hook      string        // name of the webhook
	After     time.Duration // for which a message must stay unread
	Repeat    time.Duration // A message that is this much newer than the reminded one reminds again; 0 = never.
	WantsRoom func(ns, room string) bool

	IsLockedOut func(ns, user string) bool // see auth.Chain.IsLockedOut

	Store    *storage.Store
	Follower *feed.Follower
	Push     *push.Sender
	Logger   *slog.Logger
}

// Subscription returns how the leader starts the planner. It begins with the messages after its first start.
func (r *Reminders) Subscription() *feed.Subscription {
	return &feed.Subscription{Name: feed.UnreadPrefix + r.Hook, Open: r.newPlanner}
}

type eventData struct {
	User  string     `json:"user"`
	Rooms []roomData `json:"rooms"`
}

type roomData struct {
	Room     string      `json:"room"`
	Name     string      `json:"name"`
	Unread   uint64      `json:"unread"`
	Mentions uint64      `json:"mentions"`
	Last     messageData `json:"last"`
}

type messageData struct {
	Seq  uint64     `json:"seq"`
	TS   int64      `json:"ts"`
	Type string     `json:"type"`
	From writerData `json:"from"`
	Text string     `json:"text"`
}

type writerData struct {
	User string `json:"user"`
	Name string `json:"name,omitempty"`
}

// Data returns the data of the event for an item of the feed, or nil if none of its rooms is still due.
func (r *Reminders) Data(ctx context.Context, it *storage.FeedItem) ([]byte, error) {
	ns := it.Room.NS
	if place := r.Store.Placement(ns); place.IsGone() { // after a move, the new cluster has the item too
		return nil, nil
	}
	if r.Store.IsSuspended(ns) { // The user could not open the chat.
		return nil, nil
	}
	var planned command.Reminder
	if err := json.Unmarshal(it.Data, &planned); err != nil {
		return nil, err
	}
	user, _ := it.Room.InboxUser()
	data, emptied := eventData{User: user}, command.Reminder{User: user}
	for _, room := range planned.Rooms {
		k := storage.RoomKey{NS: ns, Room: room.Room}
		mark, unread, err := r.Store.Unread(k, user)
		if err != nil {
			return nil, err
		}
		if mark.RemindedOf(r.Hook) != room.Message { // the user has read the room, or left it
			continue
		}
		state, err := r.Store.Room(k)
		if err != nil {
			return nil, err
		}
		last := r.lastNotice(state, user, room.Entry)
		if last == nil {
			emptied.Rooms = append(emptied.Rooms, room)
			continue
		}
		mentions, err := r.Store.Mentions(state, user, &mark)
		if err != nil {
			return nil, err
		}
		e := last.Message
		from := writerData{User: e.User, Name: last.WriterName()}
		data.Rooms = append(data.Rooms, roomData{
			Room: room.Room, Name: state.Name, Unread: unread, Mentions: mentions,
			Last: messageData{Seq: e.Seq, TS: e.TS, Type: e.Type, From: from, Text: r.Push.Preview(ns, user, last)},
		})
	}
	if len(emptied.Rooms) > 0 { // the event leaves them out, so their next message needs a reminder
		err := r.commit(ctx, &command.Remind{NS: ns, Hook: r.Hook, Users: []command.Reminder{emptied}, IsUndo: true})
		if err != nil {
			return nil, err
		}
	}
	if len(data.Rooms) == 0 {
		return nil, nil
	}
	return json.Marshal(data)
}

// lastNotice returns the newest message that notifies a user, or nil unless one that is due is still unread. The
// entries up to planned are due.
func (r *Reminders) lastNotice(room *storage.Room, user string, planned uint64) *push.Notice {
	if room == nil || !r.WantsRoom(room.Key.NS, room.Key.Room) || r.IsLockedOut(room.Key.NS, user) {
		return nil
	}
	due := r.Push.FindNotice(room, user, 1, planned, math.MaxInt64)
	if due == nil {
		due = r.Push.FindNotice(room, user, planned+1, room.Head.Seq, r.Store.Now()-r.After.Milliseconds())
	}
	if due == nil {
		return nil
	}
	if newer := r.Push.FindNotice(room, user, due.By+1, room.Head.Seq, math.MaxInt64); newer != nil {
		return newer
	}
	return due
}

func (r *Reminders) commit(ctx context.Context, c *command.Remind) error {
	result, ok := r.Follower.Propose(ctx, c)
	switch {
	case !ok:
		return errors.New("the cluster has not committed the reminders")
	case result.Outcome != command.Done:
		return fmt.Errorf("the cluster has refused the reminders: %s", result.Detail)
	}
	return nil
}
