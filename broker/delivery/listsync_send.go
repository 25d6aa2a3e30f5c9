package delivery

import (
	"slices"
	"strconv"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

const (
	updateBytes    = 32 << 10 // of the rows in one packet, unless it has a single row
	updateOverhead = 256      // bytes of a packet beside its rows
	rowsPerBatch   = 128      // subscriptions that the worker serves at a time, in half a millisecond
	inlineRows     = 4        // the worker makes so many rows of a client itself, if memory has their parts
)

// listUpdate is the update that a client is getting, or got last.
type listUpdate struct {
	rooms    []string // not sent yet
	revision storage.Revision
	isOpen   bool
	isReset  bool // the next packet begins the whole list
}

func (c *Subscriber) hasRowsReady() bool { return c.listSync != nil && c.listSync.isReady }

// sendListSyncs sends one packet each to the next ready subscriptions. It follows the sweeps, so that a row and its
// message share a send.
func (w *worker) sendListSyncs() {
	if len(w.syncs.ready) == 0 {
		return
	}
	defer w.gather()()
	maker := rowMaker{cfg: &w.p.cfg, buf: w.syncs.rowBuffer[:]}
	for _, s := range take(&w.syncs.ready, rowsPerBatch) {
		if s.isReady = false; s.hasEnded.Load() || !w.hasRoom(s.client) { // serve schedules it again
			continue
		}
		if !s.update.isOpen {
			w.beginUpdate(s)
		}
		if !w.isUpdateCached(s) {
			w.readUpdate(s)
		} else if rows, err := maker.rows(s, s.update.rooms); w.p.checkListRead(s.client, err) {
			w.sendUpdate(s, rows)
			w.scheduleSync(s)
		}
	}
}

// beginUpdate takes the due rooms. It watches them before their rows are read.
func (w *worker) beginUpdate(s *listSync) {
	s.update = listUpdate{isOpen: true, revision: later(s.update.revision, w.syncs.settled()), rooms: make([]string, len(s.due))}
	now := w.p.cfg.Clock.Now()
	for i, room := range s.due {
		s.update.rooms[i] = room.name
		s.watch(room.name, now+room.interval)
	}
	s.due = nil
}

func (w *worker) isUpdateCached(s *listSync) bool {
	return len(s.update.rooms) <= inlineRows && !slices.ContainsFunc(s.update.rooms, func(room string) bool {
		return !w.p.cfg.Store.IsRowCached(s.key(room), s.client.Session.User)
	})
}

// readUpdate makes the rows of the next packet outside the worker.
func (w *worker) readUpdate(s *listSync) {
	var rows []syncRow
	rooms := s.update.rooms
	w.readForSync(s, func() (err error) {
		rows, err = (&rowMaker{cfg: &w.p.cfg}).rows(s, rooms)
		return err
	}, func() {
		if !s.client.isPaused() { // Otherwise the update stays open, and is read again.
			w.sendUpdate(s, rows)
		}
	})
}

type syncRow struct {
	calls.UserRow

	expiry int64 // log time at which an expiring message changes the row; 0 = not soon
}

// rowMaker makes rows. Consecutive clients share the read of their room.
type rowMaker struct {
	cfg    *Config
	room   storage.RoomKey
	change *calls.RoomChange
	buf    []byte // each call of rows overwrites it; nil = each row gets its own memory
}

// rows returns the rows of the first rooms, as many as fit into a packet.
func (m *rowMaker) rows(s *listSync, rooms []string) (rows []syncRow, err error) {
	left, spare := updateBytes, m.buf
	if most := s.client.MaxPacket; most > 0 {
		left = int(min(most, updateBytes)) - updateOverhead
	}
	for _, room := range rooms {
		if k := s.key(room); m.change == nil || k != m.room {
			if m.change, err = m.cfg.Calls.RoomChange(k); err != nil {
				return nil, err
			}
			m.room = k
		}
		var expiry int64
		if !s.isByRow { // before the row, so no expiry falls between the reads
			if expiry, err = m.cfg.Store.NextRowExpiry(m.room, s.client.Session.User); err != nil {
				return nil, err
			}
		}
		row, err := m.change.For(s.client.Identity(), spare)
		if left -= len(row.JSON) + 1; err != nil || left < 0 && len(rows) > 0 {
			return rows, err
		}
		rows, spare = append(rows, syncRow{row, expiry}), row.JSON[len(row.JSON):]
	}
	return rows, nil
}

// sendUpdate sends the rows of the first rooms of an update.
func (w *worker) sendUpdate(s *listSync, rows []syncRow) {
	u := &s.update
	for i, row := range rows {
		s.setListed(u.rooms[i], row.Listed)
		w.awaitBanEnd(s.client, s.key(u.rooms[i]), row.BanEnd)
		if s.isByRow {
			w.sendMe(s.client, topic.MeRooms, row.JSON)
		} else if row.expiry != 0 {
			w.endWatchesAt(s.key(u.rooms[i]), row.expiry)
		}
	}
	if u.rooms = u.rooms[len(rows):]; len(u.rooms) == 0 {
		u.rooms, u.isOpen, s.token = nil, false, calls.SyncToken{Revision: u.revision, Digest: s.digest}
	}
	if s.isByRow {
		return
	}
	w.payload = s.appendPacket(w.payload[:0], rows)
	if w.sendMe(s.client, topic.MeChanges, w.payload) == tooLarge {
		s.hasLeftOut = true
		w.sendMe(s.client, topic.MeChanges, s.appendPacket(nil, nil))
	}
	if u.isReset = false; s.hasLeftOut {
		s.token = calls.SyncToken{}
	}
}

// setListed records whether the client's list has a room.
func (s *listSync) setListed(room string, isListed bool) (hasChanged bool) {
	at, wasListed := slices.BinarySearch(s.rooms, room)
	switch {
	case isListed && !wasListed:
		s.rooms, s.digest = slices.Insert(s.rooms, at, room), s.digest+calls.RoomDigest(room)
	case !isListed && wasListed:
		s.rooms, s.digest = slices.Delete(s.rooms, at, at+1), s.digest-calls.RoomDigest(room)
	}
	if !isListed {
		s.unwatch(room)
	}
	return isListed != wasListed
}

// appendPacket appends a payload of me/changes.
func (s *listSync) appendPacket(b []byte, rows []syncRow) []byte {
	b = append(b, '{')
	if s.update.isReset {
		b = append(b, `"reset":true,`...)
	}
	b = append(b, `"rooms":[`...)
	for i, row := range rows {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, row.JSON...)
	}
	if s.update.isOpen {
		return append(b, `],"more":true}`...)
	}
	token := s.token
	if s.hasLeftOut {
		token = calls.SyncToken{}
	}
	b = strconv.AppendInt(append(b, `],"total":`...), int64(len(s.rooms)), 10)
	return append(token.AppendTo(append(b, `,"next":"`...)), `"}`...)
}
