package support

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/storage/command"
)

// mailRetry is the shortest time between two tries of a mail, and between two connections to a server that is down.
const mailRetry = time.Minute

// longestMailRetry is the longest time between two tries of a mail that the server defers.
const longestMailRetry = 64 * time.Minute

// triesBeforeAlert is the number of temporary failures in a row that open an alert.
const triesBeforeAlert = 3

// Mail is one mail of plain text.
type Mail struct {
	ID             string // the same in each try
	Thread         string // the same in all mails of a conversation to one address
	To, ReplyTo    string
	Subject, Body  string
	UnsubscribeURL string // "" = none
}

// Errors of Mailer.Send that concern one mail. Any other means that the server is down.
var (
	ErrBadRecipient = errors.New("the mail server refuses the address")
	ErrMailRefused  = errors.New("the mail server refuses the mail for another reason than its address")
	ErrMailDeferred = errors.New("the mail server has not accepted this mail")
)

// Mailer is what a job needs to send mail. All fields are required.
type Mailer struct {
	IsEnabled  func() bool // a reload can change it
	Send       func(context.Context, Mail) error
	PagesURL   string
	ClusterKey func(ns string) []byte // see Visitors
	Token      func(auth.Identity) (token string, expires time.Time, err error)
}

// mailQueue sends the mails of a desk during one term. It has its own goroutine, so a slow server delays no ticket.
//
// A mail is counted in the log, then sent, and then recorded. A leader that cannot commit therefore sends nothing. One that
// dies before the record loses nothing: the next leader repeats the mail with the same id.
type mailQueue struct {
	*Job

	wake chan struct{} // 1-buffered

	mu      sync.Mutex
	changed ids
	team    team

	due       map[string]int64            // log times of the next checks, by conversation
	tries     map[string]map[string]tried // by conversation and mail, until the conversation has nothing due
	downUntil int64                       // log time
	downTries int                         // failed connections in a row
}

// tried is the result of the last try of a mail.
type tried struct {
	status  string
	retryAt int64 // log time; 0 = the status is final
	count   int
}

func newMailQueue(j *Job) *mailQueue {
	return &mailQueue{Job: j, wake: make(chan struct{}, 1), changed: ids{}, due: map[string]int64{}, tries: map[string]map[string]tried{}}
}

// add makes the queue check conversations. It does not wait.
func (q *mailQueue) add(conversations []*conversation, t team) {
	if !q.Mailer.IsEnabled() {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, c := range conversations {
		q.changed[c.id] = struct{}{}
	}
	q.team = t
	wakeup.Send(q.wake)
}

func (q *mailQueue) run(ctx context.Context) {
	for ctx.Err() == nil {
		q.mu.Lock()
		work, t := q.changed, q.team
		q.changed = ids{}
		q.mu.Unlock()
		now := q.Leader.LogTime()
		for id, at := range q.due {
			if at <= now {
				work[id] = struct{}{}
			}
		}
		for id := range work {
			if ctx.Err() == nil {
				q.check(ctx, id, t)
			}
		}
		next := slices.Min(slices.AppendSeq([]int64{now + longestWait.Milliseconds()}, maps.Values(q.due)))
		select {
		case <-ctx.Done():
		case <-q.wake:
		case <-time.After(time.Duration(next-q.Leader.LogTime()) * time.Millisecond):
		}
	}
}

func (q *mailQueue) check(ctx context.Context, id string, t team) {
	c := mailCheck{mailQueue: q, id: id, staff: t}
	if err := c.run(ctx); err != nil && ctx.Err() == nil {
		q.Logger.Warn("cannot check the mails of a conversation; trying again", "desk", q.Desk.Namespace, "conversation", id, "err", err)
		c.checkAt(q.Leader.LogTime() + mailRetry.Milliseconds())
	}
	if q.due[id] = c.next; c.next == 0 {
		delete(q.due, id)
		delete(q.tries, id)
	}
}

// deliver sends a mail of a conversation, unless it is sent, has failed or waits for its next try.
// Its mailbox gets at most perDay mails a day.
func (q *mailQueue) deliver(ctx context.Context, id string, m Mail, mailbox string, perDay int) (tried, error) {
	now := q.Leader.LogTime()
	last, ok := q.tries[id][m.ID]
	switch {
	case ok && (last.retryAt == 0 || last.retryAt > now):
		return last, nil
	case q.downUntil > now:
		return tried{status: mailDelayed, retryAt: q.downUntil}, nil
	}
	count, err := planCount(q.Store, q.Desk.Namespace, mailbox, m.ID, perDay, now)
	if err != nil || count == nil {
		return tried{status: mailLimited, retryAt: (now/dayMS + 1) * dayMS}, err
	}
	if err := q.commitCount(ctx, count); err != nil {
		return last, err
	}
	if q.tries[id] == nil {
		q.tries[id] = map[string]tried{}
	}
	q.tries[id][m.ID] = q.send(ctx, m, last.count)
	return q.tries[id][m.ID], ctx.Err()
}

func (q *mailQueue) commitCount(ctx context.Context, count *command.SetState) error {
	room, err := q.Store.Room(count.Room)
	if err == nil && room == nil {
		err = q.commit(ctx, &command.RoomCreate{Room: count.Room, By: supportActor, Kind: command.Private})
	} else if err == nil {
		err = checkOwnRoom(room)
	}
	if err == nil {
		err = q.commit(ctx, count)
	}
	if err != nil {
		return fmt.Errorf("count the mail in the room %s: %w", count.Room.Room, err)
	}
	return nil
}

func (q *mailQueue) send(ctx context.Context, m Mail, earlierTries int) tried {
	err := q.Mailer.Send(ctx, m)
	now, downTries := q.Leader.LogTime(), q.downTries
	q.downTries = 0
	var result tried
	switch {
	case err == nil:
		return tried{status: mailSent}
	case errors.Is(err, ErrBadRecipient):
		result = tried{status: mailFailed}
	case errors.Is(err, ErrMailDeferred), errors.Is(err, ErrMailRefused):
		pause := backoff.Pause(mailRetry, longestMailRetry, earlierTries)
		result = tried{mailDelayed, now + pause.Milliseconds(), earlierTries + 1}
	default:
		q.downUntil, q.downTries = now+mailRetry.Milliseconds(), downTries+1
		result = tried{status: mailDelayed, retryAt: q.downUntil}
	}
	level := slog.LevelWarn
	if errors.Is(err, ErrMailRefused) || max(result.count, q.downTries) >= triesBeforeAlert {
		level = slog.LevelError // opens the alert error
	}
	if ctx.Err() == nil { // the log outlives an erasure, so it gets no address
		cause := strings.ReplaceAll(err.Error(), m.To, "the recipient")
		q.Logger.Log(ctx, level, "cannot send a mail of the desk", "desk", q.Desk.Namespace, "err", cause)
	}
	return result
}
