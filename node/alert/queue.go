package alert

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/wakeup"
)

const (
	queueSize  = 64 // notices of one channel; above it the oldest is dropped
	firstRetry = 5 * time.Second
	lastRetry  = time.Minute
	giveUp     = repeatAfter // an alert that is still open then gets a new notice
)

// queue has the notices that one channel has not accepted yet, the oldest first.
type queue struct {
	items []*item
	wake  chan struct{} // 1-buffered
}

type item struct {
	notice   *notice
	change   *change // nil = the notice has no record
	attempts int
	due      time.Time
}

func (m *Monitor) isQueuedLocked(key recordKey) bool {
	return slices.ContainsFunc(m.queues[key.channel].items, func(it *item) bool { return it.change != nil && it.change.recordKey == key })
}

func (m *Monitor) enqueueLocked(channel string, n *notice, c *change) {
	q := m.queues[channel]
	if q.items = append(q.items, &item{notice: n, change: c, due: n.at}); len(q.items) > queueSize {
		q.items = slices.Delete(q.items, 0, 1)
	}
	wakeup.Send(q.wake)
}

// deliver sends the notices of a channel until ctx ends. A notice that fails does not delay those of other alerts.
func (m *Monitor) deliver(ctx context.Context, channel string) {
	for ctx.Err() == nil {
		it, send, wait := m.next(channel)
		if it != nil {
			_, err := send(ctx, it.notice)
			if m.finish(channel, it, err); err != nil && ctx.Err() == nil && (it.attempts == 1 || it.attempts%15 == 0) {
				m.cfg.Logger.Warn("cannot send an alert, trying again; check with `madang alert test`",
					"channel", channel, "alert", it.notice.Name, "tries", it.attempts, "err", err)
			}
			continue
		}
		select {
		case <-m.queues[channel].wake:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// next returns the notice to try now, or else how long to wait. It drops the notices that another node has sent meanwhile.
func (m *Monitor) next(channel string) (_ *item, _ sender, wait time.Duration) {
	now := clock.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	q, send := m.queues[channel], m.channels.senders[channel]
	q.items = slices.DeleteFunc(q.items, func(it *item) bool {
		isSent := it.change != nil && m.records[it.change.recordKey].Version > it.change.version
		return isSent || send == nil || now.Sub(it.notice.at) > giveUp
	})
	wait = time.Hour
	for _, it := range q.items {
		if !it.due.After(now) {
			return it, send, 0
		}
		wait = min(wait, it.due.Sub(now))
	}
	return nil, nil, wait
}

// finish records the result of an attempt.
func (m *Monitor) finish(channel string, it *item, err error) {
	now := clock.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if it.change != nil && (err == nil || errors.Is(err, errSomeRefused)) { // another node would repeat it for all recipients
		m.recordLocked(*it.change, it.notice.Alert, now)
		it.change = nil
	}
	if err != nil {
		pause := backoff.Pause(firstRetry, lastRetry, it.attempts)
		it.attempts++
		it.due = now.Add(pause - rand.N(pause/4)) // so that two nodes do not retry at the same moment
		return
	}
	q := m.queues[channel]
	q.items = slices.DeleteFunc(q.items, func(other *item) bool { return other == it })
}
