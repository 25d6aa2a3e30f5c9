package delivery

import (
	"time"

	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/topic"
	"github.com/madang-chat/madang/storage"
)

// Committed read marks are sent to all devices of the user (me/read) and, in small rooms, to the members (receipts).

const receiptsEvery = time.Second // shortest time between two receipts of a member

// marksPerChore is how many marks are sent in one chore.
const marksPerChore = 16

// marked sends committed read marks to clients.
func (w *worker) marked(marks []storage.MarkChange) {
	defer w.gather()()
	for i := range marks {
		m := &marks[i]
		st, err := w.p.cfg.Store.Room(m.Room)
		if err != nil || st == nil || w.isOutdated(m) {
			continue
		}
		if all := w.markReaders[presence.User{NS: m.Room.NS, User: m.User}]; all.Len() > 0 {
			_, unread, err := w.p.cfg.Store.Unread(m.Room, m.User)
			if err != nil {
				w.p.log.Error("count unread messages", "room", m.Room.Room, "err", err)
				continue
			}
			w.payload = calls.ReadMark{Room: m.Room.Room, Seq: m.Mark.Read, Delivered: m.Mark.Delivered, Unread: unread}.AppendJSON(w.payload[:0])
			for c := range all.All() {
				if !c.detached {
					w.sendMe(c, topic.MeRead, w.payload, 0, nil)
				}
			}
		}
		if r := w.withValues(m.Room); r != nil && r.values.receipts.Len() > 0 && hooks.HasReceipts(st) {
			w.receipt(r, m)
		}
	}
}

// isOutdated reports whether the membership of a mark has ended while the mark waited for the worker.
func (w *worker) isOutdated(m *storage.MarkChange) bool {
	if !m.Room.IsRoom() {
		return false
	}
	now, err := w.p.cfg.Store.Member(m.Room, m.User)
	return err == nil && now.Role == ""
}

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
	st := r.state()
	if st == nil {
		return
	}
	payload := toJSON(receipt{User: m.User, Display: w.p.displayOf(r.key.NS, m.User), Seq: m.Mark.Read, Delivered: m.Mark.Delivered})
	for cur := range r.values.receipts.All() {
		c := cur.client
		if cur.noAccess || c.Conn.Queued() >= w.p.queueRoom() {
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
