package delivery

import (
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/protocol/topic"
)

// SendPiece sends a piece of a stream to the readers on this node, at most once.
func (p *Pool) SendPiece(piece *publish.Piece) {
	for _, w := range p.workers {
		w.post(func() {
			if r := w.withValues(piece.Room); r != nil {
				for _, cur := range r.cursors {
					w.sendPiece(cur, piece, false)
				}
			}
		})
	}
}

// sendPiece returns false if the cursor takes no pieces now.
func (w *worker) sendPiece(cur *cursor, piece *publish.Piece, retained bool) bool {
	if cur.values&valueLive == 0 || cur.noAccess || w.isFull(cur.client) {
		return false
	}
	if k := piece.Room; piece.Seq >= cur.visibleFrom {
		p := frame.Publish{Topic: topic.RoomTopic(k.NS, k.Room, topic.Stream), Payload: piece.Payload, Retain: retained, Text: true}
		w.sendMatched(cur.client, cur.filters, &p, func(s *Subscription) bool {
			return s.Filter.MatchRoom(k.NS, k.Room, topic.Stream)
		})
	}
	return true
}

// sendOpenStreams sends a new reader the text so far of each stream, if it takes them.
func (w *worker) sendOpenStreams(cur *cursor, taken values) {
	if taken&valueLive != 0 && w.p.cfg.Streams != nil {
		w.p.cfg.Streams.EachOpen(cur.room.key, func(piece *publish.Piece) bool { return w.sendPiece(cur, piece, true) })
	}
}
