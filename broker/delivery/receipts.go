package delivery

import (
	"time"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// In small rooms the members get the read marks of each other, as receipts.

const receiptsEvery = time.Second // shortest time between two receipts of a member

// receipt is the payload that says how far a member has read.
type receipt struct {
	User string `json:"user"`
	calls.Display
	Seq       uint64 `json:"seq"`
	Delivered uint64 `json:"delivered"`
}

// maxLastReceipts limits the remembered receipts of a room. It is above the number of members, because former members
// count too.
const maxLastReceipts = 200

// lastReceipt is when a member's receipt was last sent, and the newest mark since then.
type lastReceipt struct {
	at  int64 // ms
	due *storage.MarkChange
}

// receipt sends a room how far a member has read, at most once a second for each member. A mark that comes earlier
// waits for flushReceipts.
func (w *worker) receipt(r *room, m *storage.MarkChange) {
	st := r.state()
	if st == nil {
		return
	}
	delivered := m.Mark.Delivered
	if delivered > m.Mark.Read && !w.p.hasAccepted(st, m.User) { // It would show when the member is online.
		if !m.Read {
			return
		}
		delivered = m.Mark.Read
	}
	if r.values.lastReceipts == nil || len(r.values.lastReceipts) > maxLastReceipts {
		r.values.lastReceipts = map[string]lastReceipt{}
	}
	last := r.values.lastReceipts[m.User]
	now := w.p.cfg.Clock.Exact()
	if now-last.at < receiptsEvery.Milliseconds() {
		if last.due == nil {
			w.receiptsDue = append(w.receiptsDue, dueReceipt{r, m.User})
			w.pacing.Store(true)
		}
		last.due = m
		r.values.lastReceipts[m.User] = last
		return
	}
	r.values.lastReceipts[m.User] = lastReceipt{at: now}
	display := w.p.displayOf(r.key.NS, m.User)
	payload := toJSON(receipt{User: m.User, Display: display, Seq: m.Mark.Read, Delivered: delivered})
	hidden := w.p.hides(presence.User{NS: r.key.NS, User: m.User}, command.HideReceipts)
	for cur := range r.values.receipts.All() {
		c := cur.client
		if hidden && c.Session.User != m.User {
			continue
		}
		if cur.noAccess || w.isFull(c) {
			continue // sent at most once: a client with a full socket misses it, and the next receipt replaces it
		}
		may, err := w.p.cfg.Visibility.ReadsReceipts(c.Identity(), st)
		if err != nil {
			w.p.log.Error("read who gets receipts", "room", r.key.Room, "err", err)
		}
		if may {
			w.sendValue(cur, topic.Receipts, valueReceipts, payload)
		}
	}
}

// dueReceipt names a receipt that waits for its second to pass.
type dueReceipt struct {
	room *room
	user string
}

// flushReceipts sends the receipts whose second has passed.
func (w *worker) flushReceipts() {
	due := w.receiptsDue
	w.receiptsDue = nil
	for _, d := range due {
		if w.withValues(d.room.key) != d.room {
			continue
		}
		last := d.room.values.lastReceipts[d.user]
		if last.due == nil {
			continue
		}
		m := last.due
		last.due = nil
		d.room.values.lastReceipts[d.user] = last
		w.receipt(d.room, m)
	}
}
