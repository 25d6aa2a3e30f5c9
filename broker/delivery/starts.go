package delivery

import "slices"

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
