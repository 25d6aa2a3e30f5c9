package delivery

import "slices"

// These times are in ms. A round normally takes a few, and each PINGRESP and PUBACK waits for its end.
const (
	longRound      = 300
	overloadMemory = 1000
)

// CheckOverload reports whether a worker is in a long round, or was at a recent call. Call it with each Tick.
func (p *Pool) CheckOverload() bool {
	now := p.cfg.Clock.Now()
	for _, w := range p.workers {
		if began := w.roundBegan.Load(); began != 0 && now-began > longRound {
			p.overloadedUntil.Store(now + overloadMemory)
		}
	}
	return now < p.overloadedUntil.Load()
}

// holdTurn gives a starting client a turn of the admission until its rooms are loaded. That work passes several times
// through the queue of reads. If thousands of clients were in it, all would advance together and none would finish.
func (w *worker) holdTurn(c *Subscriber) {
	if c.isLoadingRooms() && c.Conn.Start.BeginStepNow() {
		w.starting = append(w.starting, c)
	}
}

// endTurns ends the turns of the clients whose rooms are loaded.
func (w *worker) endTurns() {
	w.starting = slices.DeleteFunc(w.starting, func(c *Subscriber) bool {
		if c.isLoadingRooms() {
			return false
		}
		c.Conn.Start.EndStep()
		return true
	})
}

// isLoadingRooms reports whether the node works on the cursors or the list of a client. A list that waits for a full
// socket does not count, nor does a SUBSCRIBE that waits for its commit.
func (c *Subscriber) isLoadingRooms() bool {
	s := c.listSync
	isListing := s != nil && s.hasStarted && (s.isReading || s.isReady)
	return !c.detached && (isListing || c.resuming != nil || c.joinRead != nil)
}
