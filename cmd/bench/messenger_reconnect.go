//go:build linux

package bench

import (
	"context"
	"slices"
)

// redialers limits the users that reconnect at the same time.
const redialers = 4 * handshakes

// dialAt is the next attempt of a user to connect.
type dialAt struct {
	due  int64
	user int32
}

// redialer contains the state of the users that connect again, after a lost connection or after their time away.
type redialer struct {
	dial      func(user int32) // starts an attempt
	toDial    queue[dialAt]    // first attempts
	toRetry   queue[dialAt]    // attempts after a failed one
	toReturn  queue[dialAt]    // first attempts of the users of the churn
	attempts  int              // attempts that have not ended
	absent    int              // users that will connect again
	resumed   int              // connections that found their session
	forgotten int              // connections that did not
}

// dialDue starts the attempts that are due, and returns the time at which the next one is due.
func (r *messenger) dialDue() int64 {
	next := int64(never)
	for _, q := range [...]*queue[dialAt]{&r.toDial, &r.toRetry, &r.toReturn} {
		for q.len() > 0 && r.attempts < redialers {
			if due := q.first().due; due > r.now {
				next = min(next, due)
				break
			}
			r.dial(q.pop().user)
		}
	}
	return next
}

// connectAgain starts to connect a user. It does not block, because the other users go on. The caller holds mu.
func (r *messenger) connectAgain(ctx context.Context, user int32) {
	if len(r.conns) >= 2*len(r.users) {
		r.conns = slices.DeleteFunc(r.conns, func(c *conn) bool { return c.state == ended })
	}
	c := r.newConn(user)
	c.again = true
	r.attempts++
	if c.target.Dial == nil {
		r.conns = append(r.conns, c)
		if err := r.start(c, c.target); err != nil {
			r.down(c, err)
		}
		return
	}
	r.dialStream(ctx, c, c.target)
}

// up sends the unacknowledged messages of a user that has connected again, in their first order.
func (r *messenger) up(c *conn) {
	if !c.again {
		r.crowd.up(c)
		return
	}
	u := &r.users[c.number]
	c.again = false
	r.attempts--
	r.absent--
	r.lastProgress = r.now
	r.wake() // the next attempt can start
	switch {
	case u.trip == away:
		u.trip, u.returned = staying, r.tick()
		r.trips.Returned++
	case !u.offline:
		r.reconnected++
	}
	if c.present {
		r.resumed++
	} else {
		r.forgotten++
		r.subscribe(u)
	}
	for _, id := range u.acks.ids() {
		u.send(r.messagePacket(uint64(u.acks.of[id]-1), id))
	}
}

// changeNode chooses another node for the next connection of a user. It spreads the users of a node over the others.
func (r *messenger) changeNode(number int) {
	u, n := &r.users[number], len(r.nodes)
	u.node = (u.node + 1 + number/n%max(n-1, 1)) % n
}

// down lets a user connect to the next node, if the run permits it.
func (r *messenger) down(c *conn, err error) {
	if r.endedWhy == nil {
		r.endedWhy = err
	}
	if c.again {
		r.attempts--
		r.absent--
	}
	u := &r.users[c.number]
	if u.trip == leaving {
		u.trip = staying
		r.absent--
	}
	if !r.o.Reconnect {
		r.ended++
		return
	}
	r.changeNode(c.number)
	r.absent++
	if c.again {
		r.toRetry.push(dialAt{r.now + int64(redialPause), int32(c.number)})
		return
	}
	r.interrupted++
	r.toDial.push(dialAt{r.now, int32(c.number)})
}
