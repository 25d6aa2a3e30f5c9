package calls

import (
	"context"
	"encoding/json"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
)

// Limits for one read of a Follower.
const (
	followEntries = 256
	followBytes   = 256 << 10
)

// Follower reads a room from a given entry on, and waits for new entries. Event streams and long polls use it. It is
// not safe for concurrent use, and must be closed.
type Follower struct {
	c       *Calls
	id      auth.Identity
	room    string
	next    uint64
	changed chan struct{} // holds a value when the room may have more entries
	leave   func()
}

// Followed is the result of one read: entries in order, as delivered, or a gap before them. At is the last entry that
// was read, including expired entries that were left out.
type Followed struct {
	Entries []*storage.Entry
	Gap     *Gap
	At      uint64
	Head    uint64
	First   uint64
}

// Gap is a range of entries that are no longer stored.
type Gap struct {
	From  uint64 `json:"from"`
	To    uint64 `json:"to"`
	First uint64 `json:"first"` // oldest entry kept
}

// Polled is the answer to a long poll.
type Polled struct {
	Messages []json.RawMessage `json:"messages"`
	Head     uint64            `json:"head"`
	First    uint64            `json:"first"`         // oldest entry kept
	Next     uint64            `json:"next"`          // the "after" of the next poll
	Gap      *Gap              `json:"gap,omitempty"` // entries that are no longer stored
}

// Polled returns the result as an answer to a long poll.
func (f *Followed) Polled() Polled {
	p := Polled{Head: f.Head, First: f.First, Next: f.At, Gap: f.Gap}
	for _, e := range f.Entries {
		p.Messages = append(p.Messages, e.JSON)
	}
	return p
}

// AppendJSON appends the answer as JSON. The messages keep their bytes.
func (p Polled) AppendJSON(dst []byte) []byte { return appendPage(dst, &p, &p.Messages) }

// Follow begins to follow a room that the caller may read, after the entry with the given seq. nil = after the newest
// entry.
func (c *Calls) Follow(id auth.Identity, room string, after *uint64) (*Follower, error) {
	k := storage.RoomKey{NS: id.Namespace, Room: room}
	if k.IsRoom() {
		if _, err := roomKey(id, room); err != nil {
			return nil, err
		}
	}
	f := &Follower{c: c, id: id, room: room}
	f.changed, f.leave = c.follows.enter(k)
	r, err := c.readLog(id, room)
	if err != nil {
		f.leave()
		return nil, err
	}
	f.next = r.Head.Seq + 1
	if after != nil {
		f.next = afterSeq(*after)
	}
	return f, nil
}

// At returns the seq of the last entry that was read, or that the next read begins after.
func (f *Follower) At() uint64 { return f.next - 1 }

// Close stops following the room.
func (f *Follower) Close() { f.leave() }

// Next returns the next entries, or waits for them. When ctx ends, it returns an empty result. The error is a
// *problem.Problem, for example if the caller may no longer read the room.
func (f *Follower) Next(ctx context.Context) (Followed, error) {
	for {
		got, err := f.readNew()
		if err != nil || got.Gap != nil || len(got.Entries) > 0 {
			return got, err
		}
		select {
		case <-f.changed:
		case <-ctx.Done():
			return got, nil
		}
	}
}

func (f *Follower) readNew() (Followed, error) {
	r, err := f.c.readLog(f.id, f.room)
	if err != nil {
		return Followed{}, err
	}
	h := r.Head
	f.next = r.Start(f.next)
	out := Followed{Head: h.Seq, First: h.First, At: f.next - 1}
	switch {
	case f.next > h.Seq+1: // the room was restored to an earlier state; new entries continue after its head
		out.Gap = &Gap{From: h.Seq + 1, To: f.next - 1, First: h.First}
		f.next = h.Seq + 1
	case f.next < h.First:
		out.Gap = &Gap{From: f.next, To: h.First - 1, First: h.First}
		f.next = h.First
	}
	view := f.c.cfg.Store.ViewOf(r)
	for f.next <= h.Seq && len(out.Entries) == 0 {
		es, err := view.Page(f.next, h.Seq, followEntries, followBytes)
		if err != nil {
			return Followed{}, f.c.StoreError(err)
		}
		if len(es) == 0 || es[0].Seq > f.next { // trimmed meanwhile, or skipped by a restore
			to := h.Seq
			if len(es) > 0 {
				to = es[0].Seq - 1
			}
			out.Gap = &Gap{From: f.next, To: to, First: h.First}
			f.next = to + 1
			break
		}
		for _, e := range es {
			isShown, err := view.Shows(e)
			if err != nil {
				return Followed{}, f.c.StoreError(err)
			}
			if isShown {
				out.Entries = append(out.Entries, e)
			}
		}
		f.next = es[len(es)-1].Seq + 1
	}
	out.At = f.next - 1
	return out, nil
}
