package app

import (
	"context"
	"time"

	"github.com/madang-chat/madang/chat/cdn"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// viewersKey is the key of viewers' reports between nodes. No room has it.
const viewersKey = "\x00viewers"

// longElection is how long a node without a leader still fills caches. A refusal is not cached, so refusing during
// each election would send all polls to the nodes.
const longElection = 2 * time.Second

// mayServeOldState is true sooner than behind, because a node that is cut off would keep a room in the caches after it
// has become private.
func (a *App) mayServeOldState() bool {
	lost := a.leaderLost.Load()
	return (lost != nil && clock.Since(*lost) >= longElection) || a.node.Behind() != nil
}

func (a *App) openCDN() {
	a.cdn = cdn.New(cdn.Config{
		Calls: a.calls, Store: a.store, Logger: a.log.With("component", "cdn"), IsBehind: a.mayServeOldState,
		Connected:   func(k storage.RoomKey) uint64 { return a.broker.UsersIn(k) },
		WatchCheers: func(k storage.RoomKey) func() { return a.broker.WatchCheers(k) },
		SendPeers:   func(slot string, data []byte) { a.node.Peers().Send(viewersKey, slot, data) },
		Cheer: func(k storage.RoomKey, name string, count uint64) *problem.Problem {
			return a.broker.CheerMany(k, name, count)
		},
	})
	a.node.Peers().Watch(viewersKey)
	a.onStop("cdn", func(context.Context) error {
		a.cdn.Close()
		return nil
	})
}
