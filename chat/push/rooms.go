package push

import (
	"context"
	"time"

	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/priority"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

const (
	roundPause        = 2 * time.Second  // between the starts of two rounds of a room
	pausePerRecipient = time.Millisecond // applies instead if the sum is longer
	maxRounds         = 8                // at the same time
	maxRooms          = 100_000          // above it the sender stops reading the feed

	// A round is futile if all its jobs are stuck at their hosts. During an outage such rounds would take all the CPU, so their
	// rooms share one rate of recipients. A round for few recipients costs little more than its message, and is exempt.
	futilePause      = time.Millisecond // for each recipient
	futileRecipients = 10
)

// span is a run of a room's entries that begins and ends with a message, an edit or a request.
type span struct {
	from, to uint64 // seqs
	item     uint64 // feed item of the first message; 0 = the span is empty

	hasMessages bool
}

// room is a room with new messages, or with a recent round.
type room struct {
	place // its order is the time of the next round

	key       storage.RoomKey
	news      span   // for the next round
	roundItem uint64 // first feed item of the running round; 0 = no round runs
	isFutile  bool   // all jobs of the running round are stuck, so far
}

// roomQueue decides when each room gets a round.
type roomQueue struct {
	byKey   map[storage.RoomKey]*room
	waiting priority.Queue[*room] // rooms without a running round
	rounds  int

	futileUntil time.Duration // end of the last pause that a futile round has caused
}

// roundEnd is the result of a round.
type roundEnd struct {
	room       *room
	began      time.Duration
	recipients int
}

// add records a new message. A room without a recent round is due at once.
func (q *roomQueue) add(it *storage.FeedItem, now time.Duration) {
	r := q.byKey[it.Room]
	if r == nil {
		r = &room{key: it.Room}
		q.byKey[r.key] = r
		enqueue(&q.waiting, r, now)
	}
	if r.news.item == 0 {
		r.news = span{from: it.Seq, item: it.ID}
	}
	r.news.to, r.news.hasMessages = it.Seq, r.news.hasMessages || feed.IsMessage(it) || it.Ends != 0
}

// endRound sets the time of a room's next round.
func (q *roomQueue) endRound(end roundEnd) {
	q.rounds--
	next := end.began + max(roundPause, time.Duration(end.recipients)*pausePerRecipient)
	if end.room.isFutile && end.recipients >= futileRecipients {
		q.futileUntil = max(q.futileUntil, end.began) + time.Duration(end.recipients)*futilePause
		next = max(next, q.futileUntil)
	}
	end.room.roundItem = 0
	enqueue(&q.waiting, end.room, next)
}

// addTo adds the rooms whose messages have no jobs yet to the backlog.
func (q *roomQueue) addTo(b *backlog) {
	for _, r := range q.byKey {
		if r.news.item != 0 || r.roundItem != 0 {
			b.hold(r.news.item)
			b.hold(r.roundItem)
			b.due = min(b.due, r.order)
		}
	}
}

// mayNotify reports whether an item needs a round: a message, an edit or a request, unless its only users have no token.
func (t *term) mayNotify(it *storage.FeedItem) bool {
	store, k := t.cfg.Store, it.Room
	if user, isInbox := k.InboxUser(); isInbox {
		return it.Only == feed.PushName && store.MayHavePush(k.NS, user)
	}
	if !feed.IsMessage(it) && (it.Type != storage.TypeEdit || it.Only != "") {
		return false
	}
	one, two, isDirect := topic.SplitDirect(k.Room)
	return !isDirect || store.MayHavePush(k.NS, one) || store.MayHavePush(k.NS, two)
}

func (t *term) mayStartRound() bool { return t.rooms.rounds < maxRounds && !t.schedule.isFull() }

// startRounds starts the rounds that are due, and forgets the rooms that had no message during their pause.
func (t *term) startRounds(ctx context.Context, now time.Duration) {
	q := &t.rooms
	for t.mayStartRound() && firstOrder(q.waiting) <= now {
		r := q.waiting.TakeFirst()
		news := r.news
		if news.item == 0 {
			delete(q.byKey, r.key)
			continue
		}
		r.news, r.roundItem, r.isFutile = span{}, news.item, true
		q.rounds++
		t.working.Go(func() {
			recipients, err := t.runRound(ctx, r, news)
			if err != nil && ctx.Err() == nil {
				t.cfg.Logger.Error("find the recipients of a message", "room", r.key.Room, "err", err)
			}
			deliver(ctx, t.roundEnds, roundEnd{room: r, began: now, recipients: recipients})
		})
	}
}
