package auth

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/wakeup"
	"github.com/madang-chat/madang/protocol/identity"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The log records the first login of each user, and each change of the claims name and picture. A login never
// fails for that: if the log does not take the record, the user's next request or CONNECT proposes it again.

const (
	maxPicture = 1024 // bytes; a longer claim is ignored

	seenPerCommand = 128
	maxSeenBatches = 512                    // further logins are not recorded while so many wait
	seenPause      = 100 * time.Millisecond // between two commands, unless a login waits
	seenPatience   = 2 * time.Second        // how long logins wait for a log that does not answer
)

// newClaims returns the claims of a login, or nil if it has neither a name nor a picture.
func newClaims(name, picture string, issued, expires time.Time) *identity.Claims {
	if len(picture) > maxPicture {
		picture = ""
	}
	switch {
	case name == "" && picture == "":
		return nil
	case issued.IsZero():
		return &identity.Claims{Name: name, Picture: picture, Expires: expires.Unix()}
	}
	return &identity.Claims{Name: name, Picture: picture, Issued: issued.Unix()}
}

// record proposes a login if it is new to the log, and returns the identity without its claims. With wait, it returns when
// this node shows the login, and the identity then has the resulting name.
func (c *Chain) record(ctx context.Context, id Identity, wait bool) Identity {
	var claims command.Claims
	if id.Claims != nil {
		claims, id.Claims = command.Claims(*id.Claims), nil
	}
	c.recordPushUse(&id)
	if c.seen == nil || id.Guest || id.Visitor || id.Service {
		return id
	}
	u, refusal := c.account(id.Namespace, id.User)
	if refusal != nil || u != nil && !u.Seen.IsChangedBy(claims) {
		return id
	}
	user := command.SeenUser{Key: storage.UserKey{NS: id.Namespace, User: id.User}, Claims: claims, Fold: text.LowerName(claims.Name)}
	user.IsAdmin = c.passesLimit(id)
	done, patience := c.seen.add(user, wait)
	if !wait || patience <= 0 {
		return id
	}
	callAround(ctx, func() {
		select {
		case <-done:
		case <-time.After(patience):
		case <-ctx.Done():
		}
	})
	if u, _ := c.account(id.Namespace, id.User); u != nil {
		id.Name = cmp.Or(u.Name, id.Name)
	}
	return id
}

// seenQueue collects logins, so that many share a command. It is safe for concurrent use.
type seenQueue struct {
	added, urgent chan struct{} // get a value for a new login, and for one that waits

	mu       sync.Mutex
	batches  []*seenBatch // oldest first
	byUser   map[command.SeenUser]*seenBatch
	proposed time.Time // when the command without an answer was proposed; zero = all are answered
}

// seenBatch is the logins of one command.
type seenBatch struct {
	users []command.SeenUser
	done  chan struct{} // closed when the log has answered
}

func newSeenQueue() *seenQueue {
	return &seenQueue{added: make(chan struct{}, 1), urgent: make(chan struct{}, 1), byUser: map[command.SeenUser]*seenBatch{}}
}

// add queues a login. It returns a channel that is closed when the log has answered, and how long to wait for that at most.
func (q *seenQueue) add(u command.SeenUser, isUrgent bool) (done <-chan struct{}, patience time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	b := q.byUser[u]
	if b == nil {
		if n := len(q.batches); n == maxSeenBatches {
			return nil, 0
		} else if n == 0 || len(q.batches[n-1].users) == seenPerCommand {
			q.batches = append(q.batches, &seenBatch{done: make(chan struct{})})
		}
		b = q.batches[len(q.batches)-1]
		b.users, q.byUser[u] = append(b.users, u), b
		wakeup.Send(q.added)
	}
	if isUrgent || len(b.users) == seenPerCommand {
		wakeup.Send(q.urgent)
	}
	if q.proposed.IsZero() {
		return b.done, seenPatience
	}
	return b.done, seenPatience - clock.Since(q.proposed)
}

// take removes the oldest batch, and reports whether others wait behind it. It returns nil for an empty queue.
func (q *seenQueue) take() (b *seenBatch, more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.batches) == 0 {
		return nil, false
	}
	b, q.batches[0] = q.batches[0], nil
	q.batches, q.proposed = q.batches[1:], clock.Now()
	return b, len(q.batches) > 0
}

// finish releases the logins of a batch that the log has answered.
func (q *seenQueue) finish(b *seenBatch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, u := range b.users {
		delete(q.byUser, u)
	}
	q.proposed = time.Time{}
	close(b.done)
}

// run commits the batches one after the other until ctx ends.
func (q *seenQueue) run(ctx context.Context, log command.Log) {
	for ctx.Err() == nil {
		b, more := q.take()
		if b == nil {
			select {
			case <-q.added:
			case <-ctx.Done():
			}
			continue
		}
		_, _ = command.Wait(ctx, log, &command.SeeUsers{Users: b.users}) // after an error, the next login is queued again
		q.finish(b)
		if more {
			wakeup.Send(q.urgent)
		}
		select {
		case <-time.After(seenPause):
		case <-q.urgent:
		case <-ctx.Done():
		}
	}
}
