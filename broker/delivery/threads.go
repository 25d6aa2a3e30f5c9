package delivery

import (
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// threadMarkQueue has the marks in threads that a worker is to send on me/threads. Their unread answers are counted outside
// the worker. One read runs at a time, so that a device gets the newest mark last.
type threadMarkQueue struct {
	due       []storage.ThreadMarkChange
	isReading bool
}

// threadsMarked queues the marks of users who have a device on this worker.
func (w *worker) threadsMarked(marks []storage.ThreadMarkChange) {
	for _, m := range marks {
		if devices := w.markReaders[presence.User{NS: m.Room.NS, User: m.User}]; devices.Len() > 0 {
			w.threadMarks.due = append(w.threadMarks.due, m)
		}
	}
	w.readThreadMarks()
}

// readThreadMarks reads the payloads of the next marks, and sends them.
func (w *worker) readThreadMarks() {
	q := &w.threadMarks
	if q.isReading || len(q.due) == 0 {
		return
	}
	marks := q.due
	q.due, q.isReading = nil, true
	w.p.read(func() {
		payloads := map[storage.ThreadMarkChange][]byte{}
		for _, m := range marks {
			if payloads[m] != nil {
				continue
			}
			var err error
			if payloads[m], err = w.p.cfg.Calls.ThreadMarkPayload(m); err != nil {
				w.p.log.Error("count unread answers", "room", m.Room.Room, "err", err)
			}
		}
		w.post(func() {
			w.sendThreadMarks(payloads)
			q.isReading = false
			w.readThreadMarks()
		})
	})
}

func (w *worker) sendThreadMarks(payloads map[storage.ThreadMarkChange][]byte) {
	for m, payload := range payloads {
		for c := range w.markReaders.of(presence.User{NS: m.Room.NS, User: m.User}) {
			if payload != nil && !c.detached {
				w.sendMe(c, topic.MeThreads, payload)
			}
		}
	}
}
