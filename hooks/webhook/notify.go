package webhook

import (
	"context"
	"hash/fnv"
	"log/slog"
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/wakeup"
)

// notifyQueue is how many events outside the log may wait for one webhook. When it is full, the oldest event is
// dropped.
const notifyQueue = 1000

// notifier sends events that are not in the log, at most once. The events of one user share a lane, and so stay in
// order. A lane exists, and has a goroutine, only while it has events.
type notifier struct {
	hook     Hook
	log      *slog.Logger
	stats    *counters
	perLane  int // events that may wait in one lane
	most     int // events that may wait in all lanes
	wake     chan struct{}
	failures rate.Sometimes

	mu      sync.Mutex
	lanes   map[uint32][]notice
	opened  []uint32 // lanes without a goroutine
	waiting int
}

// notice is an event that waits. If data is set, it makes the event's data at the time of sending; nil drops the event.
type notice struct {
	Event

	data func() []byte
}

func newNotifier(h Hook, log *slog.Logger, stats *counters) *notifier {
	h.Concurrency = max(h.Concurrency, 1)
	return &notifier{
		hook: h, log: log.With("webhook", h.Name), stats: stats, wake: make(chan struct{}, 1),
		perLane: max(notifyQueue/h.Concurrency, 1), most: math.MaxInt, lanes: map[uint32][]notice{},
		failures: rate.Sometimes{Interval: time.Minute},
	}
}

// add queues an event about a user if the webhook wants it. It does not block.
func (n *notifier) add(user string, e *Event, data func() []byte) {
	if !n.hook.Filter.Wants(e) {
		return
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(e.Namespace + "/" + user)) // never fails
	lane := h.Sum32() % uint32(n.hook.Concurrency)
	n.mu.Lock()
	defer n.mu.Unlock()
	queue, isOpen := n.lanes[lane]
	if len(queue) >= n.perLane || (len(queue) > 0 && n.waiting >= n.most) {
		queue = queue[1:]
		n.waiting--
		n.stats.dropped.Add(1)
	}
	n.lanes[lane] = append(queue, notice{*e, data})
	n.waiting++
	if !isOpen {
		n.opened = append(n.opened, lane)
		wakeup.Send(n.wake)
	}
}

func (n *notifier) isBusy() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.waiting >= notifyQueue/4
}

// run sends queued events until ctx ends.
func (n *notifier) run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.wake:
		}
		n.mu.Lock()
		for _, lane := range n.opened {
			all.Go(func() { n.serve(ctx, lane) })
		}
		n.opened = nil
		n.mu.Unlock()
	}
}

// serve sends the events of a lane until it is empty.
func (n *notifier) serve(ctx context.Context, lane uint32) {
	for e, ok := n.pop(lane); ok && ctx.Err() == nil; e, ok = n.pop(lane) {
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
		n.failures.Do(func() { n.log.Warn("the receiver did not accept an event about a user", "type", e.Type, "err", err) })
	}
}

// pop removes the next event of a lane. It closes an empty lane.
func (n *notifier) pop(lane uint32) (e notice, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	queue := n.lanes[lane]
	if len(queue) == 0 {
		delete(n.lanes, lane)
		return e, false
	}
	n.lanes[lane] = queue[1:]
	n.waiting--
	return queue[0], true
}
