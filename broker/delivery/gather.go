package delivery

import "time"

// A read mark causes several packets for one client: me/read, a row of its list, and receipts of each member. They are
// made at different times, and nobody waits for them. So they stay in the socket's queue for a moment, and leave
// together, or with the next packet that does not wait. The order of all packets stays the same.

// gatherFor is how long such a packet waits at most, beside the work of the worker.
const gatherFor = 20 * time.Millisecond

// gathered has the clients whose queued bytes wait for more.
type gathered struct {
	on      bool // packets that are queued now may wait
	waiting []*Subscriber
	due     []*Subscriber // their time has passed
}

// gather lets the packets wait that are queued until end is called.
func (w *worker) gather() (end func()) {
	w.gathered.on = w.p.queueRoom() > 1 // when memory is short, any queued byte counts as a full socket
	return func() { w.gathered.on = false }
}

// Close ends the connection without a DISCONNECT. It sends gathered bytes first, since a connection with queued bytes
// ends with a reset. It does not block and is safe for concurrent use.
func (c *Subscriber) Close() {
	if done, err := c.Conn.Flush(); !done && err == nil && c.Conn.StalledFor() < gatherFor {
		c.Conn.CloseAfterFlush(DisconnectGrace) // other systems than Linux send in the background
		return
	}
	_ = c.Conn.Close()
}

// touchLater is touch for bytes that may wait.
func (w *worker) touchLater(c *Subscriber) {
	g := &w.gathered
	if c.gathering {
		return
	}
	if c.gathering, g.waiting = true, append(g.waiting, c); len(g.waiting) == 1 {
		time.AfterFunc(gatherFor, func() {
			w.post(func() { g.due, g.waiting = append(g.due, g.waiting...), nil })
		})
	}
}

// touchGathered lets this round send to some of the clients whose time has passed. Messages pass between the rounds.
func (w *worker) touchGathered() {
	for _, c := range take(&w.gathered.due, sliceReaders) {
		c.gathering = false
		w.touch(c)
	}
}
