package broker

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Published read marks wait for a second, and are then committed together. A PUBACK does not wait for that. The marks of
// a room wait from the first of them on, so those that one message causes share a command, and their receipts a send.
// Rooms become due one after the other. All marks at once would take the processors from the messages.

// A mark waits for markWait, and up to markShare longer for those of other rooms.
const (
	markWait  = time.Second
	markShare = 100 * time.Millisecond
)

// waitingMarks are the marks that are published and not proposed yet. It is safe for concurrent use.
type waitingMarks struct {
	mu     sync.Mutex
	byRoom map[storage.RoomKey]*roomMarks
	queue  []*roomMarks  // oldest first
	added  chan struct{} // gets a value when the queue is no longer empty
}

func newWaitingMarks() waitingMarks {
	return waitingMarks{byRoom: map[storage.RoomKey]*roomMarks{}, added: make(chan struct{}, 1)}
}

// roomMarks has the newest mark of each member of a room.
type roomMarks struct {
	room   storage.RoomKey
	since  time.Time
	byUser small.Map[string, markSeqs]
}

type markSeqs struct{ read, delivered uint64 }

// addMark adds a published read mark to the next commit of its room.
func (b *Broker) addMark(m *command.MarkOf) {
	q := &b.marks
	q.mu.Lock()
	defer q.mu.Unlock()
	r := q.byRoom[m.Room]
	if r == nil {
		r = &roomMarks{room: m.Room, since: clock.Now()}
		q.byRoom[m.Room] = r
		if q.queue = append(q.queue, r); len(q.queue) == 1 {
			wakeup.Send(q.added)
		}
	}
	old := r.byUser.Get(m.User)
	r.byUser.Put(m.User, markSeqs{max(old.read, m.Read), max(old.delivered, m.Delivered)})
}

// oldest returns since when the oldest mark waits. ok is false if none does.
func (q *waitingMarks) oldest() (since time.Time, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.queue) == 0 {
		return since, false
	}
	return q.queue[0].since, true
}

// take removes the rooms whose first mark has waited for the given time, and returns their marks.
func (q *waitingMarks) take(waited time.Duration) (marks []command.MarkOf) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now, rooms, count := clock.Now(), 0, 0
	for ; rooms < len(q.queue) && now.Sub(q.queue[rooms].since) >= waited; rooms++ {
		count += q.queue[rooms].byUser.Len()
	}
	marks = slices.Grow(marks, count)
	for _, r := range q.queue[:rooms] {
		delete(q.byRoom, r.room)
		for user, m := range r.byUser.All() {
			marks = append(marks, command.MarkOf{Room: r.room, User: user, Read: m.read, Delivered: m.delivered})
		}
	}
	clear(q.queue[:rooms])
	q.queue = q.queue[rooms:]
	return marks
}

// commitMarks commits the marks that have waited for the given time. When ctx has ended, it proposes them and does not
// wait for the result.
func (b *Broker) commitMarks(ctx context.Context, waited time.Duration) {
	for some := range slices.Chunk(b.marks.take(waited), perCommand) {
		if _, err := command.Wait(ctx, b.cfg.Log, &command.Marks{Marks: some}); err != nil {
			for i := range some { // they may be lost: a later commit contains them again
				b.addMark(&some[i])
			}
		}
	}
}

// commitMarksRegularly runs until the broker stops.
func (b *Broker) commitMarksRegularly() {
	for {
		var due <-chan time.Time
		if since, ok := b.marks.oldest(); ok {
			due = time.After(clock.Until(since.Add(markWait + markShare)))
		}
		select {
		case <-b.ctx.Done():
			return
		case <-b.marks.added:
		case <-due:
			b.commitMarks(b.ctx, markWait)
		}
	}
}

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
