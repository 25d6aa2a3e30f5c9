package app

import (
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/stream"
	"github.com/madang-chat/madang/storage"
)

// streamsKey is the key of the pieces between nodes. No room has it.
const streamsKey = "\x00streams"

func (a *App) openStreams() {
	a.streams = stream.New(stream.Config{
		Calls: a.calls, Store: a.store, Before: a.before, Logger: a.log.With("component", "streams"), IsLeader: a.node.IsLeader, Barrier: a.barrier,
		IsCrowded: func(k storage.RoomKey) bool { return a.broker.RoomPresence(k).Mode == calls.ModeCount },
		Deliver:   func(p *publish.Piece) { a.broker.SendPiece(p) },
		SendPeers: func(slot string, data []byte) { a.node.Peers().Send(streamsKey, slot, data) },
	})
	a.node.Peers().Watch(streamsKey)
}
