package broker

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/wildcard"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// The limits may change while the broker runs. Most are read where they are needed, with one atomic load. A client
// keeps the limits that its CONNACK announced. Each refusal is counted once, where it is sent.

// limits returns the current limits. The caller must not change them.
func (b *Broker) limits() *Limits { return b.lim.Load() }

// SetLimits changes the limits. Existing connections keep the limits that their CONNACK announced.
func (b *Broker) SetLimits(l Limits) {
	l = l.withoutEnd()
	b.lim.Store(&l)
	b.pool.SetLimits(l.Limits)
	b.connects.SetLimits(l.Connecting, l.ConnectQueue)
}

// endless stands for "no limit" where a duration is needed.
const endless = 100 * 365 * 24 * time.Hour

// withoutEnd replaces some limits that are off by the highest possible value. These are limits that the code uses
// without checking whether they are off.
func (l Limits) withoutEnd() Limits {
	if l.ConnectTimeout <= 0 {
		l.ConnectTimeout = endless
	}
	if l.InFlight <= 0 || l.InFlight > math.MaxUint16 {
		l.InFlight = math.MaxUint16
	}
	return l
}

// announced has the limits that a CONNACK announced.
type announced struct {
	packet   int // Maximum Packet Size
	inFlight int // Receive Maximum
}

// count counts a refusal by its limit.
func (b *Broker) count(p *problem.Problem) {
	if p != nil {
		b.cfg.Refusals.Add(p.Limit)
	}
}

// overLimit counts a refusal and returns the error that ends the connection. The reason string names the limit.
func (c *client) overLimit(key limit.Key, reason byte, format string, args ...any) error {
	c.b.cfg.Refusals.Add(key)
	return limitError{reason, fmt.Sprintf(format, args...) + " (" + key.String() + ")"}
}

// limitError ends the connection of a client above a limit, with a reason code and a reason string.
type limitError struct {
	reason byte
	why    string
}

func (e limitError) Error() string { return e.why }

// keepAliveOf returns the keep-alive of a client, 0 = none. Only MQTT 5 can announce a lower keep-alive than the
// client asked for. A v3.1.1 client would keep its own and be disconnected, so only the minimum applies to it. A client
// without one stays without: some libraries ignore the answer, and TCP finds their dead connections.
func (b *Broker) keepAliveOf(asked time.Duration, version byte) time.Duration {
	l := b.limits()
	least := l.KeepaliveMin
	if l.KeepaliveMax > 0 {
		least = min(least, l.KeepaliveMax)
	}
	switch {
	case asked > 0 && asked < least:
		b.cfg.Refusals.Add(limit.KeepaliveMin)
		return least
	case version == frame.V5 && l.KeepaliveMax > 0 && asked > l.KeepaliveMax:
		b.cfg.Refusals.Add(limit.KeepaliveMax)
		return l.KeepaliveMax
	}
	return asked
}

// checkTopic refuses a topic or filter that is too long or has too many levels. The prefix of a shared subscription has
// no levels of a topic.
func (b *Broker) checkTopic(name string) *problem.Problem {
	l := b.limits()
	if l.TopicLength > 0 && len(name) > l.TopicLength {
		return problem.Over(problem.Limit, limit.TopicLength, "A topic or filter has at most %d bytes; this one has %d.", l.TopicLength, len(name))
	}
	name, _ = wildcard.CutShare(wildcard.ExpandQueue(name))
	if n := strings.Count(name, "/") + 1; l.TopicLevels > 0 && n > l.TopicLevels {
		return problem.Over(problem.Limit, limit.TopicLevels, "A topic or filter has at most %d levels; this one has %d.", l.TopicLevels, n)
	}
	return nil
}

// plainMessage returns the largest payload on a plain topic, and the key that a refusal names.
func (l *Limits) plainMessage() (int, limit.Key) {
	if l.PlainMessage == l.Message {
		return int(l.Message), limit.Message
	}
	return int(l.PlainMessage), limit.PlainMessage
}

// plainFilters returns from how many filters on a session can add no plain one, and the key that a refusal names.
func (l *Limits) plainFilters() (int, limit.Key) {
	if l.PlainFilters == l.FiltersPerSession {
		return l.FiltersPerSession, limit.FiltersPerSession
	}
	return l.PlainFilters, limit.PlainFilters
}

// maxPacket is above the size of any MQTT packet.
const maxPacket = 1 << 28

// longestExpiry returns how many seconds a session may be kept.
func (b *Broker) longestExpiry() uint32 {
	if n := uint32(min(int64(b.limits().SessionExpiry/time.Second), neverExpires)); n > 0 {
		return n
	}
	return neverExpires
}

// expiryOf returns the session expiry that a v5 client gets, in seconds.
func (b *Broker) expiryOf(asked uint32) uint32 {
	most := b.longestExpiry()
	if asked > most {
		b.cfg.Refusals.Add(limit.SessionExpiry)
	}
	return min(asked, most)
}

// willDelay returns the will delay that a client gets, in seconds.
func (b *Broker) willDelay(asked uint32) uint32 {
	most := int64(b.limits().WillDelay / time.Second)
	if most <= 0 || int64(asked) <= most {
		return asked
	}
	b.cfg.Refusals.Add(limit.WillDelay)
	return uint32(most)
}

// countWait counts a publish that must wait, by the limit that delays it.
func (c *client) countWait(overNode bool) {
	switch {
	case overNode:
		c.b.cfg.Refusals.Add(limit.PendingBytes)
	case c.Answers.Full(0, c.announced.inFlight, 0):
		c.b.cfg.Refusals.Add(limit.InFlight)
	default:
		c.b.cfg.Refusals.Add(limit.InFlightBytes)
	}
}
