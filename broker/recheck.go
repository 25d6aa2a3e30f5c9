package broker

import (
	"maps"
	"slices"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/storage"
)

// A client gets nothing that the log has after a change of its user, login or namespace, until the broker has checked
// it again. Apply pauses the client before any worker can see a later entry, and the dispatcher resumes or
// disconnects it.

// pauseAffected pauses the clients whose access a batch may have revoked. Apply calls it.
func (b *Broker) pauseAffected(ch *storage.Changes) {
	if len(ch.Users) == 0 && !ch.Placed && !ch.Reset {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	pause := func(c *client) {
		c.Pause()
		b.paused = append(b.paused, c)
	}
	for k, change := range ch.Users {
		if change.Ended {
			for c := range b.users[k] {
				pause(c)
			}
		}
	}
	if !ch.Placed && !ch.Reset {
		return
	}
	for c := range b.clients {
		// A snapshot does not say what has changed. A node that lags sees the deletion and the reuse of a name at once.
		if ch.Reset || b.cfg.Store.WasInterrupted(c.Session.NS) {
			pause(c)
		}
	}
}

// recheckPaused resumes or disconnects the paused clients.
func (b *Broker) recheckPaused() {
	b.mu.Lock()
	paused := b.paused
	b.paused = nil
	b.mu.Unlock()
	for _, c := range paused {
		b.endPause(c)
	}
}

// pauseIfOutdated pauses a client whose access or roles have changed since its identity was verified.
func (c *client) pauseIfOutdated() (isPaused bool) {
	old := c.Identity()
	now, err := c.b.cfg.Auth.Recheck(old)
	isPaused = err != nil || now.Admin != old.Admin || now.Auditor != old.Auditor || now.Scopes != old.Scopes
	if isPaused {
		c.Pause()
	}
	return isPaused
}

func (b *Broker) endPause(c *client) {
	if b.recheck(c) {
		c.Resume()
	}
}

// Recheck checks every connected client after users or roles have changed. It disconnects clients whose access has
// ended and updates which rooms the other clients may read. Stored sessions stay.
func (b *Broker) Recheck() {
	b.mu.Lock()
	all := slices.Collect(maps.Keys(b.clients))
	b.mu.Unlock()
	for _, c := range all {
		b.recheck(c)
	}
}

// recheck reports whether a client may still be connected, and disconnects it if not.
func (b *Broker) recheck(c *client) bool {
	old := c.ID.Load()
	id, err := b.cfg.Auth.Recheck(*old)
	if err != nil {
		c.Pause() // for ever, since the connection lasts until its calls are answered
		if !c.leaveIfUnserved(err) {
			c.closeAfterAnswer(frame.ReasonNotAuthorized)
		}
		return false
	}
	if c.ID.CompareAndSwap(old, &id) { // false: the token was renewed meanwhile
		c.RecheckRooms(old)
	}
	return true
}
