//go:build real && linux

package load

import (
	"context"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// stallers lets half of the users arrive alone, and the other half beside clients that stall.
func stallers(r *run) {
	firstStaller, half, f := r.users+r.chatters+1, r.users/2, r.figures
	n := r.startNode(r.copyStore(firstStaller+r.stallers), "")
	c, stalling := r.newCrowd("users", r.mode, n), r.newCrowd("stallers", "clean", n)
	defer func() { f["users_in"], f["peak_mb"] = float64(c.count("online")), n.megabytes("VmHWM") }()
	arrive := func(label string, first int) {
		began := time.Now()
		c.arriveInOrder(first, half)
		f["seconds_"+label], f["start_p99_ms_"+label] = time.Since(began).Seconds(), c.takeP99("started")
	}
	n.throttle()
	arrive("alone", 0)
	for i := range r.stallers {
		go stalling.stall(firstStaller + i)
	}
	r.await("the sockets of the stallers", func() bool { return stalling.count("dialled") >= r.stallers })
	awaitSlowUser := r.startSlowUser(n, 0)
	arrive("beside_stallers", half)
	awaitSlowUser()
}

// stall plays a client that stops before or within one of its first five writes, and returns when it is disconnected.
// Over wss these writes are the ClientHello, the Finished, the upgrade, the CONNECT and a SUBSCRIBE.
// Four of 14 clients instead send a whole start and further calls, and read nothing after the CONNACK.
func (c *arrivingCrowd) stall(user int) {
	const muteKinds, deafKinds = 10, 4
	kind := user % (muteKinds + deafKinds)
	isDeaf := kind >= muteKinds
	for isOn := true; isOn; isOn = clock.Sleep(c.run.ctx, rand.N(time.Second)) {
		p := c.newPhone(user)
		p.wrap = func(conn net.Conn) net.Conn {
			if isDeaf {
				return conn
			}
			return &muteConn{Conn: conn, halves: kind}
		}
		if l := p.race(p.ctx); l != nil {
			context.AfterFunc(p.ctx, l.close)
			p.begin(l)
			if isDeaf {
				for range 5 {
					p.call(l, "home", "{}")
				}
				return
			}
			_, _ = l.in.Discard(math.MaxInt)
		}
		p.leave()
	}
}

// muteConn sends a number of half writes, and drops all further bytes.
type muteConn struct {
	net.Conn
	halves int
}

func (c *muteConn) Write(p []byte) (int, error) {
	halves := min(c.halves, 2)
	c.halves -= halves
	_, err := c.Conn.Write(p[:len(p)*halves/2])
	return len(p), err
}

// startSlowUser lets a user with 32 kbit/s arrive after a delay. Its result waits until that user has their rooms.
func (r *run) startSlowUser(n *crowdNode, delay time.Duration) (await func()) {
	c := r.newCrowd("slow", "clean", n)
	p := c.newPhone(r.users + r.chatters)
	p.wrap = func(conn net.Conn) net.Conn { return slowConn{conn} }
	time.AfterFunc(delay, func() { p.start() })
	return func() {
		r.await("the rooms of the slow user", func() bool { return c.count("started") == 1 })
		r.figures["slow_user_s"] = c.takeP99("started") / 1e3
	}
}

// slowConn carries 32 kbit/s in each direction.
type slowConn struct{ net.Conn }

const slowPiece, timePerByte = 400, time.Second / 4000

func (c slowConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p[:min(len(p), slowPiece)])
	<-time.After(time.Duration(n) * timePerByte)
	return n, err
}

func (c slowConn) Write(p []byte) (written int, _ error) {
	for piece := range slices.Chunk(p, slowPiece) {
		<-time.After(time.Duration(len(piece)) * timePerByte)
		n, err := c.Conn.Write(piece)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
