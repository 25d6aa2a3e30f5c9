package broker

import (
	"slices"
	"time"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/storage/command"
)

// Every positionEvery a node commits the rooms in which its sessions lag, then the position that its sessions have
// reached in all other rooms. Three conditions make that claim true.
//
// The position is one that the workers knew a tick earlier, so that a cursor counts every entry up to it as delivered
// or lagging.
//
// The epoch is below that of every session whose cursors are incomplete. These are sessions that are being taken over,
// resumed, or given the rooms of a new filter. Ended sessions also count until their Release is proposed.
//
// The log has every lag up to the position. A lag whose commit has no known outcome is committed again first.

// position is a claim: sessions up to epoch have received everything up to pos, except for their lags.
type position struct{ pos, epoch uint64 }

// beginTransition records that c is about to take its session. The session's epoch will be above all epochs that the
// store has given so far.
func (b *Broker) beginTransition(c *client) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.inTransition[c] = b.cfg.Store.Epoch()
}

// extendTransition keeps claims at or below an epoch until end is called. It is for a Take that may still be committed
// after its connection has ended.
func (b *Broker) extendTransition(epoch uint64) (end func()) {
	placeholder := new(client)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.inTransition[placeholder] = epoch
	return func() { b.endTransition(placeholder) }
}

// beginRelease records that c is about to leave its worker. endTransition ends this state once the Release is proposed,
// or will never be. A claim that is proposed later follows the Release in the log.
func (b *Broker) beginRelease(c *client) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.KeepsPosition() {
		b.inTransition[c] = c.Owner().Epoch - 1
	}
}

// endTransition records that c has been handed to its worker, or has left it.
func (b *Broker) endTransition(c *client) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.inTransition, c)
}

// settledEpoch returns the newest epoch up to which every session of this node is with its worker, or has ended.
func (b *Broker) settledEpoch() uint64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	epoch := b.cfg.Store.Epoch()
	for _, above := range b.inTransition {
		epoch = min(epoch, above)
	}
	return epoch
}

// commitPositionRegularly commits, every positionEvery, the position that all live sessions of the node have reached,
// and the rooms in which some of them lag. It commits nothing while neither sessions nor logs change.
func (b *Broker) commitPositionRegularly() {
	t := time.NewTicker(positionEvery)
	defer t.Stop()
	// Each tick claims the position of the tick before, so that entries briefly in flight do not count as lags.
	previous, claimed := b.pool.Dispatched(), position{}
	for {
		select {
		case <-b.ctx.Done():
			return
		case <-t.C:
		}
		claimed = b.commitPosition(previous, claimed)
		previous = b.pool.Dispatched()
		t.Reset(positionEvery) // the commits may have taken long: give new entries a whole tick before they count as lags
	}
}

// commitPosition commits the lags behind the position pos, and then that position for all live stored sessions. If the
// log did not take a lag, the position waits, and the lag is committed again with the next tick. It returns the newest
// claim.
func (b *Broker) commitPosition(pos uint64, claimed position) position {
	now := position{max(pos, claimed.pos), b.settledEpoch()}
	stored, committed := 0, true
	for r := range b.pool.LagReports(pos) {
		stored, now.epoch = stored+r.Stored, min(now.epoch, r.Complete)
		for some := range slices.Chunk(r.Lags, perCommand) {
			if b.ctx.Err() != nil {
				return claimed // the Release of each session contains its lags
			}
			if !b.commitLags(some) {
				for i := range some {
					some[i].Retry()
				}
				committed = false
			}
		}
	}
	// Read the epoch again after the workers have reported. Sessions that joined a worker meanwhile have epochs above
	// the first value. Sessions that left meanwhile have epochs above the second value, or their Release is proposed.
	now.epoch = min(now.epoch, b.settledEpoch())
	if !committed || stored == 0 || now == claimed || now.epoch < claimed.epoch {
		return claimed
	}
	if _, err := command.Wait(b.ctx, b.cfg.Log, &command.SavePositions{Node: b.cfg.Node, Boot: b.cfg.Boot, Pos: now.pos, Epoch: now.epoch}); err != nil {
		return claimed
	}
	return now
}

// commitLags reports whether the log is known to have taken the lags.
func (b *Broker) commitLags(lags []delivery.Lag) bool {
	cmd := &command.SavePositions{Node: b.cfg.Node, Boot: b.cfg.Boot, Lags: make([]command.LagOf, len(lags))}
	for i := range lags {
		cmd.Lags[i] = lags[i].LagOf
	}
	_, err := command.Wait(b.ctx, b.cfg.Log, cmd)
	return err == nil
}
