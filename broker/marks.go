package broker

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Published read marks are batched: every two seconds one command commits the newest mark of each member and room. A
// PUBACK does not wait for that commit.

// markEvery is the time between two commits of read marks.
const markEvery = 2 * time.Second

// markKey names the read mark of a user in a room.
type markKey struct {
	room storage.RoomKey
	user string
}

// addMark adds a published read mark to the next commit.
func (b *Broker) addMark(m *command.MarkOf) {
	b.marksMu.Lock()
	defer b.marksMu.Unlock()
	k := markKey{m.Room, m.User}
	old := b.marks[k]
	b.marks[k] = command.MarkOf{
		Room: m.Room, User: m.User, Read: max(old.Read, m.Read), Delivered: max(old.Delivered, m.Delivered),
	}
}

// commitMarks commits the marks published since the last call. When ctx has ended, it proposes them and does not wait
// for the result.
func (b *Broker) commitMarks(ctx context.Context) {
	b.marksMu.Lock()
	marks := b.marks
	b.marks = map[markKey]command.MarkOf{}
	b.marksMu.Unlock()
	for some := range slices.Chunk(slices.Collect(maps.Values(marks)), perCommand) {
		if _, err := command.Wait(ctx, b.cfg.Log, &command.Marks{Marks: some}); err != nil {
			for i := range some { // they may be lost: the next commit contains them again
				b.addMark(&some[i])
			}
		}
	}
}

// commitMarksRegularly runs until the broker stops.
func (b *Broker) commitMarksRegularly() { clock.Every(b.ctx, markEvery, b.commitMarks) }

// Read marks, lags of sessions and the last activity of users are collected for seconds. One command then commits them
// for many clients.

// perCommand is how many items one command has. The next command follows when this one is applied. So messages that
// arrive meanwhile wait for one short Apply, not for that of ten thousand items.
const perCommand = 128

// activityEvery is how often the activity of users is committed. Each user is included once a minute at most
// (presence.Table.TakeActivity).
const activityEvery = 5 * time.Second

// commitActiveRegularly runs until the broker stops.
func (b *Broker) commitActiveRegularly() {
	clock.Every(b.ctx, activityEvery, func(ctx context.Context) { b.commitActive(ctx, false) })
}

// commitActive commits when users were last active. all includes users that were committed less than a minute ago,
// since the node stops. When ctx ends it proposes the rest without waiting.
func (b *Broker) commitActive(ctx context.Context, all bool) {
	active := b.presence.TakeActivity(all)
	users := make([]command.ActiveAt, len(active))
	for i, a := range active {
		users[i] = command.ActiveAt{NS: a.NS, User: a.User.User, At: a.At}
	}
	for some := range slices.Chunk(users, perCommand) {
		_, _ = command.Wait(ctx, b.cfg.Log, &command.Active{Users: some}) // after an error the next activity is committed
	}
}
