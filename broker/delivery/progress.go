package delivery

import (
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Progress says how far a connection has got with one entry of a room.
type Progress struct {
	Filters []command.Subscription `json:"filters"`

	IsPassed   bool `json:"passed,omitempty"`    // the entry was sent or skipped, or is older than the subscription
	IsInFlight bool `json:"in_flight,omitempty"` // the entry waits for its PUBACK
}

// Filters returns the client's subscriptions in chat. It waits for the worker.
func (c *Subscriber) Filters() (all []command.Subscription) {
	c.w.call(func() { all = c.filters() })
	return all
}

func (c *Subscriber) filters() (all []command.Subscription) {
	for _, s := range c.subs {
		all = append(all, command.Subscription{Filter: s.Filter.Raw, QoS: s.QoS, NoLocal: s.NoLocal, Pos: s.pos})
	}
	return all
}

// Progress returns how far the client has got with an entry. It waits for the worker.
func (c *Subscriber) Progress(k storage.RoomKey, seq uint64) (p Progress) {
	c.w.call(func() {
		p.Filters = c.filters()
		cur := c.cursor(k)
		if cur == nil || c.resuming != nil {
			// Only $all/ leaves out rooms, and only those without a new entry.
			p.IsPassed = c.resuming == nil && c.joining == 0
			return
		}
		c.takeAcks()
		p.IsPassed, p.IsInFlight = cur.next > seq, c.window.has(cur, seq)
	})
	return p
}
