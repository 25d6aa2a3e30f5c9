package delivery

import (
	"encoding/json"
	"maps"
	"math"

	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// SendTally sends the readers of each room its new cheers, by name, and the reactions that have changed. Call it once a
// second.
func (p *Pool) SendTally(cheers map[storage.RoomKey]map[string]uint64) {
	for _, w := range p.workers {
		w.post(func() {
			for k, names := range cheers {
				w.addCheers(k, names)
			}
			w.sendTallies()
		})
	}
}

func (w *worker) addCheers(k storage.RoomKey, cheer map[string]uint64) {
	if r := w.withValues(k); r != nil && r.values.tallies > 0 {
		r.values.cheer = cheer
		w.toTally(r)
	}
}

// markReactions records that a message has changed without an entry.
func (w *worker) markReactions(n storage.Reacted) {
	r := w.withValues(n.Room)
	if r == nil || r.values.tallies == 0 {
		return
	}
	if r.values.reacted == nil {
		r.values.reacted = map[storage.Reacted]struct{}{}
	}
	r.values.reacted[n] = struct{}{}
	w.toTally(r)
}

func (w *worker) toTally(r *room) {
	if !r.values.tallied {
		r.values.tallied = true
		w.tallies = append(w.tallies, r)
	}
}

// tallyMessages limits the messages whose reactions one tally reports. The rest follow in the next. Annotations are
// larger, so each counts as several.
const (
	tallyMessages    = 64
	annotationWeight = 8
)

// sendTallies sends the readers of each room the new cheers and the reaction totals of messages whose reactions
// changed.
func (w *worker) sendTallies() {
	rooms := w.tallies
	w.tallies = nil
	for _, r := range rooms {
		r.values.tallied = false
		if w.rooms[r.key] != r {
			continue
		}
		out := tally{Cheer: r.values.cheer}
		r.values.cheer = nil
		var changes []storage.Reacted
		space := tallyMessages
		for n := range r.values.reacted {
			if space <= 0 {
				w.toTally(r)
				break
			}
			changes = append(changes, n)
			delete(r.values.reacted, n)
			space--
			if n.IsAnnotated {
				space -= annotationWeight - 1
			}
		}
		if len(changes) == 0 {
			w.sendTally(r, out)
			continue
		}
		w.p.read(func() { // it may read from the disk
			out.Reactions, out.Annotations = map[uint64]map[string]uint64{}, map[uint64]annotations{}
			for _, n := range changes {
				if err := out.read(w.p.cfg.Store, n); err != nil {
					w.p.log.Error("read reactions", "room", r.key.Room, "seq", n.Seq, "err", err)
				}
			}
			w.post(func() {
				if w.rooms[r.key] == r {
					w.sendTally(r, out)
				}
			})
		})
	}
}

// tally is the payload of a room's topic tally.
type tally struct {
	Cheer     map[string]uint64            `json:"cheer,omitempty"`
	Reactions map[uint64]map[string]uint64 `json:"reactions,omitempty"` // by seq and emoji

	Annotations map[uint64]annotations `json:"annotations,omitempty"` // by seq
}

// annotations are those of one version of a message's text. An edit can overtake them on their way.
type annotations struct {
	Ver   uint64          `json:"ver"`
	Value json.RawMessage `json:"value,omitempty"` // absent = removed
}

// read adds the present reactions or annotations of a message.
func (t tally) read(store *storage.Store, n storage.Reacted) error {
	f, err := store.Fold(n.Room, n.Seq)
	switch {
	case err != nil:
	case !n.IsAnnotated:
		t.Reactions[n.Seq] = map[string]uint64{}
		for _, x := range f.Reactions {
			t.Reactions[n.Seq][x.Emoji] = x.N
		}
	case store.View(n.Room).Message(n.Seq) != nil:
		t.Annotations[n.Seq] = annotations{f.Version(), f.Annotations}
	}
	return err
}

func (t tally) isEmpty() bool { return len(t.Cheer)+len(t.Reactions)+len(t.Annotations) == 0 }

// from returns the tally without the messages before seq.
func (t tally) from(seq uint64) tally {
	t.Reactions = maps.Clone(t.Reactions)
	maps.DeleteFunc(t.Reactions, func(message uint64, _ map[string]uint64) bool { return message < seq })
	t.Annotations = maps.Clone(t.Annotations)
	maps.DeleteFunc(t.Annotations, func(message uint64, _ annotations) bool { return message < seq })
	return t
}

// sendTally sends a tally to the readers that subscribed to it, at most once. A client with a full socket misses it.
func (w *worker) sendTally(r *room, t tally) {
	if t.isEmpty() {
		return
	}
	payload, oldest := toJSON(t), uint64(math.MaxUint64)
	for seq := range t.Reactions {
		oldest = min(oldest, seq)
	}
	for seq := range t.Annotations {
		oldest = min(oldest, seq)
	}
	for _, cur := range r.cursors {
		if cur.noAccess || cur.values&valueTally == 0 || w.isFull(cur.client) {
			continue
		}
		if cur.visibleFrom <= oldest {
			w.sendValue(cur, topic.Tally, valueTally, payload)
		} else if own := t.from(cur.visibleFrom); !own.isEmpty() {
			w.sendValue(cur, topic.Tally, valueTally, toJSON(own))
		}
	}
}
