//go:build linux

package bench

import "math/rand/v2"

// absentPauses is the time that a user of the churn stays away, as a multiple of Messenger.pause.
const absentPauses = 5

// trip is the state of a user in the churn.
type trip uint8

const (
	staying trip = iota
	leaving      // ignores deliveries, and waits for the answer to its ping
	away         // until its next CONNACK
)

// churn contains the plan and the counters of the users that leave and return.
type churn struct {
	leavers   *rand.Rand // separate, so that the messages of a seed do not depend on the churn
	nextLeave int64
	trips     ChurnReport
}

func newChurn(seed uint64) churn {
	return churn{leavers: rand.New(rand.NewPCG(seed, 3)), nextLeave: never}
}

// leaveDue starts the trips that are due, up to a batch, and returns the time at which the next one is due.
func (r *messenger) leaveDue() int64 {
	for i := 0; i < batch && r.nextLeave <= r.now; i++ {
		r.nextLeave = after(r.nextLeave, r.leavers, r.o.Churn)
		if u := r.pickLeaver(); u != nil {
			r.startLeaving(u)
		}
	}
	return r.nextLeave
}

// pickLeaver returns a random connected user that waits for no response, or nil. A message without its acknowledgement
// would be sent twice, and on plain topics also delivered twice.
func (r *messenger) pickLeaver() *user {
	first := r.leavers.IntN(len(r.online))
	for i := range r.online {
		u := &r.users[r.online[(first+i)%len(r.online)]]
		if u.isConnected() && u.acks.len() == 0 && u.pages == 0 && u.subacks == 0 {
			return u
		}
	}
	return nil
}

// startLeaving makes a user ignore further deliveries, and sends a ping. The answer proves that the broker has read all
// acknowledgements. A closed socket could otherwise lose some, and the run could not forbid repeats.
func (r *messenger) startLeaving(u *user) {
	u.trip, u.conn.neverAcks = leaving, true
	r.absent++
	u.conn.ping()
}

// pingsAnswered ends the connection of a leaving user, and plans its return. Every second user sends no DISCONNECT.
func (r *messenger) pingsAnswered(c *conn) {
	u := &r.users[c.number]
	if u.trip != leaving {
		return
	}
	counter := &r.trips.Closed
	if r.trips.Disconnected <= r.trips.Closed {
		counter = &r.trips.Disconnected
		c.disconnect()
	}
	if u.trip != leaving { // the write has failed, and down has counted a lost connection
		return
	}
	c.close()
	*counter++
	u.trip = away
	r.changeNode(c.number)
	r.toReturn.push(dialAt{r.tick() + int64(r.o.absence()), int32(c.number)})
}
