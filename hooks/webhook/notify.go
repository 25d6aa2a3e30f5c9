package webhook

import (
	"context"
	"hash/fnv"
	"log/slog"
	"sync"

	"github.com/madang-chat/madang/internal/wakeup"
)

// notifyQueue is how many events outside the log may wait for one webhook. When it is full, the oldest event is
// dropped.
const notifyQueue = 1000

// notifier sends events that are not in the log, at most once. Events of one user stay in order.
type notifier struct {
	hook  Hook
	log   *slog.Logger
	stats *counters
	lanes []*eventQueue
}

// notice is an event that waits. If data is set, it makes the event's data at the time of sending; nil drops the event.
type notice struct {
	Event

	data func() []byte
}

type eventQueue struct {
	mu    sync.Mutex
	queue []notice
	wake  chan struct{}
}

func newNotifier(h Hook, log *slog.Logger, stats *counters) *notifier {
	n := &notifier{hook: h, log: log.With("webhook", h.Name), stats: stats}
	for range max(h.Concurrency, 1) {
		n.lanes = append(n.lanes, &eventQueue{wake: make(chan struct{}, 1)})
	}
	return n
}

// add queues an event about a user if the webhook wants it. It does not block.
func (n *notifier) add(user string, e *Event, data func() []byte) {
	if !n.hook.Filter.Wants(e) {
		return
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(e.Namespace + "/" + user)) // never fails
	l := n.lanes[h.Sum32()%uint32(len(n.lanes))]
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) >= max(notifyQueue/len(n.lanes), 1) {
		l.queue = append(l.queue[:0], l.queue[1:]...)
		n.stats.dropped.Add(1)
	}
	l.queue = append(l.queue, notice{*e, data})
	wakeup.Send(l.wake)
}

// run sends queued events until ctx ends.
func (n *notifier) run(ctx context.Context) {
	var all sync.WaitGroup
	for _, l := range n.lanes {
		all.Go(func() { n.serve(ctx, l) })
	}
	all.Wait()
}

func (n *notifier) serve(ctx context.Context, l *eventQueue) {
	for {
		for e, ok := l.pop(); ok && ctx.Err() == nil; e, ok = l.pop() {
			if e.data != nil {
				if e.Data = e.data(); e.Data == nil {
					continue
				}
			}
			err := n.hook.to.HandleEvent(ctx, e.Event)
			if err == nil {
				n.stats.sent.Add(1)
				continue
			}
			n.stats.failed.Add(1)
			n.log.Debug("the receiver did not accept an event", "type", e.Type, "err", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-l.wake:
		}
	}
}

func (l *eventQueue) pop() (e notice, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.queue) == 0 {
		return e, false
	}
	e, l.queue = l.queue[0], l.queue[1:]
	return e, true
}
