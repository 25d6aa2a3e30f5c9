package delivery

import "github.com/madang-chat/madang/storage"

// pace limits how often each of many keys is sent. It records when a key was last sent, and the newest value that
// waits.
type pace[V any] struct {
	at  map[string]int64 // ms of Clock.Elapsed
	due map[string]V
}

// take reports whether the key may be sent now. Otherwise v waits, in place of an older value.
func (p *pace[V]) take(key string, v V, now, interval int64) bool {
	if interval <= 0 { // no interval: other keys that still wait from before are sent with the next tick
		delete(p.due, key)
		return true
	}
	if last, sent := p.at[key]; sent && now-last < interval {
		if p.due == nil {
			p.due = map[string]V{}
		}
		p.due[key] = v
		return false
	}
	if p.at == nil {
		p.at = map[string]int64{}
	}
	p.at[key] = now
	delete(p.due, key) // older than v
	return true
}

// flush calls f with the values whose interval has passed, and forgets the keys whose last send is longer ago. It
// returns false when no key is left.
func (p *pace[V]) flush(now, interval int64, f func(key string, v V)) (more bool) {
	for key, v := range p.due {
		if now-p.at[key] >= interval {
			delete(p.due, key)
			p.at[key] = now
			f(key, v)
		}
	}
	for key, at := range p.at {
		if _, waits := p.due[key]; !waits && now-at >= interval {
			delete(p.at, key)
		}
	}
	return len(p.at) > 0
}

// notePaced records that the room has values that wait, or keys whose interval has not passed.
func (w *worker) notePaced(r *room) {
	if !r.values.paced {
		r.values.paced = true
		w.paced = append(w.paced, r)
		w.pacing.Store(true)
	}
}

// flushPaced sends the values whose interval has passed. It runs with every coarse tick.
func (w *worker) flushPaced() {
	rooms := w.paced
	w.paced = nil
	w.pacing.Store(false)
	w.flushHeads()
	w.flushReceipts()
	w.flushListSyncs()
	now := w.p.cfg.Clock.Elapsed()
	for _, r := range rooms {
		r.values.paced = false
		if w.rooms[r.key] != r {
			continue
		}
		st := r.state()
		if st == nil {
			continue
		}
		states := r.values.states.flush(now, st.StateMS, func(key string, by storage.StateWriter) { w.sendStateChange(r, key, by) })
		lives := r.values.lives.flush(now, st.LiveMS, func(_ string, h heldLive) { w.sendLiveToRoom(r, h.value, h.from, h.retained) })
		if states || lives {
			w.notePaced(r)
		}
	}
}
