package delivery

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// Bounds of the warnings about unseen refusals, so that clients cannot fill the log.
const (
	unseenPeriod    = time.Minute
	unseenPerDevice = 5   // different topics in a period
	unseenPerNode   = 200 // warnings in a period
	unseenTopic     = 256 // bytes of a topic in the log
)

// unseenRefusals has the refusals that were logged as warnings in the current period. It is safe for concurrent use.
type unseenRefusals struct {
	mu      sync.Mutex
	since   int64 // coarse ms at which the period began
	topics  map[storage.SessionID][]string
	count   int
	skipped int // refusals since the last warning
}

// add reports whether a refusal gets a warning, and how many refusals got none since the last warning.
func (u *unseenRefusals) add(device storage.SessionID, topic string, now int64) (warn bool, skipped int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.topics == nil || now-u.since >= unseenPeriod.Milliseconds() {
		u.since, u.topics, u.count = now, map[storage.SessionID][]string{}, 0
	}
	known := u.topics[device]
	if u.count >= unseenPerNode || len(known) >= unseenPerDevice || slices.Contains(known, topic) {
		u.skipped++
		return false, 0
	}
	u.topics[device] = append(known, topic)
	u.count++
	skipped, u.skipped = u.skipped, 0
	return true, skipped
}

// LogUnseen logs a refusal that no packet reports to the client, such as that of a PUBLISH of MQTT 3.1.1. Repeats are
// logged at the level debug.
func (c *Subscriber) LogUnseen(e problem.Event) {
	p, ctx := c.w.p, context.Background()
	topic := strings.Clone(e.Topic[:min(len(e.Topic), unseenTopic)])
	level := slog.LevelDebug
	warn, skipped := p.unseen.add(c.Session, topic, p.cfg.Clock.Now())
	if warn {
		level = slog.LevelWarn
	}
	if p.log.Enabled(ctx, level) {
		p.log.Log(ctx, level, "a message was refused, and its client cannot see that", "op", e.Op, "user", c.Identity().Login(),
			"device", c.Session.Client, "topic", topic, "why", e.Problem.Sentence(), "skipped", skipped)
	}
}
