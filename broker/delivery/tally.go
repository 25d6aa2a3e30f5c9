package delivery

import (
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

// markReactions records that the reactions to a message of a large room have changed.
func (w *worker) markReactions(n storage.Reacted) {
	r := w.withValues(n.Room)
	if r == nil || r.values.tallies == 0 {
		return
	}
	if r.values.reacted == nil {
		r.values.reacted = map[uint64]struct{}{}
	}
	r.values.reacted[n.Seq] = struct{}{}
	w.toTally(r)
}

func (w *worker) toTally(r *room) {
	if !r.values.tallied {
		r.values.tallied = true
		w.tallies = append(w.tallies, r)
	}
}

// tallyMessages limits the messages whose reactions one tally reports. The rest follow in the next.
const tallyMessages = 64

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
		var seqs []uint64
		for seq := range r.values.reacted {
			if len(seqs) == tallyMessages {
				w.toTally(r)
				break
			}
			seqs = append(seqs, seq)
			delete(r.values.reacted, seq)
		}
		if len(seqs) == 0 {
			w.sendTally(r, out)
			continue
		}
		w.p.read(func() { // it may read from the disk
			counts := map[uint64]map[string]uint64{}
			for _, seq := range seqs {
				f, err := w.p.cfg.Store.Fold(r.key, seq)
				if err != nil {
					w.p.log.Error("read reactions", "room", r.key.Room, "seq", seq, "err", err)
					continue
				}
				counts[seq] = map[string]uint64{}
				for _, x := range f.Reactions {
					counts[seq][x.Emoji] = x.N
				}
			}
			out.Reactions = counts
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
}

// from returns the tally without the reactions to messages before seq.
func (t tally) from(seq uint64) tally {
	t.Reactions = maps.Clone(t.Reactions)
	maps.DeleteFunc(t.Reactions, func(message uint64, _ map[string]uint64) bool { return message < seq })
	return t
}

// sendTally sends a tally to the readers that subscribed to it, at most once. A client with a full socket misses it.
func (w *worker) sendTally(r *room, t tally) {
	payload, oldest := toJSON(t), uint64(math.MaxUint64)
	for seq := range t.Reactions {
		oldest = min(oldest, seq)
	}
	for _, cur := range r.cursors {
		if cur.noAccess || cur.values&valueTally == 0 || w.isFull(cur.client) {
			continue
		}
		if cur.visibleFrom <= oldest {
			w.sendValue(cur, topic.Tally, valueTally, payload)
		} else if own := t.from(cur.visibleFrom); len(own.Cheer)+len(own.Reactions) > 0 {
			w.sendValue(cur, topic.Tally, valueTally, toJSON(own))
		}
	}
}
