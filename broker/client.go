package broker

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/live"
	"github.com/madang-chat/madang/broker/presence"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage/command"
)

// client is one MQTT connection after its CONNECT was accepted. It has the fields of the connection's reader. The
// worker that delivers to it knows only the Subscriber.
//
// Small fields stand together, so that a client fits into an allocation of 1,280 bytes.
type client struct {
	delivery.Subscriber
	b     *Broker
	plain plainState
	next  transport.Handler // continues to read after the connection was idle

	// Fixed at CONNECT.
	unnamed     bool           // the broker assigned the client id
	admitted    bool           // false: the broker stops
	askedExpiry uint32         // session expiry (s) that a v5 CONNECT asked for
	claimNumber uint64         // see claims.go; guarded by Broker.mu
	announced   announced      // limits in its CONNACK
	claim       *command.Claim // nil = no other connection can have its client id
	will        *will
	quota       *quota.Quota // shared with the user's other connections; nil = no limits
	address     *quota.Quota // shared by all clients of its address; nil = no limits
	since       int64        // time of its CONNECT, in ms of Broker.now

	finished event // the connection has been cleaned up
	released event // the log has answered the Release and the will, if any
	running  sync.WaitGroup
	release  turns.Turn

	// Safe for concurrent use.
	fenced         atomic.Bool                      // the log has given the session to a newer connection
	withheld       atomic.Pointer[problem.Problem]  // why a message got no answer; later ones get none either
	removed        atomic.Bool                      // a call has removed its device
	noWill         atomic.Bool                      // a DISCONNECT came that does not ask for the will
	sentDisconnect atomic.Bool                      // a DISCONNECT came, possibly one that asks for the will
	calling        atomic.Int32                     // running calls
	throttled      atomic.Uint32                    // packets that a rate limit delayed
	lastWrite      atomic.Uint32                    // turns.Moment of its last message or state value
	refusalNow     atomic.Pointer[temporaryRefusal] // refuses further messages for a moment (extendRefusal)
	shutdown       atomic.Pointer[shutdown]         // the node disconnects the client after answering what it read
	expiry         atomic.Int64                     // session expiry (s) of a v5 DISCONNECT, -1 = unchanged
	delayed        atomic.Pointer[delayed]          // publishes that a rate limit or a full log delays; nil = none
	willOwner      atomic.Pointer[command.Owner]    // of the session that has its will in the log; see lost.go
	received       atomic.Uint64                    // PUBLISH packets
	flood          flood
	closing        closeAfterCall

	// Owned by the reader. While publishes are delayed, their goroutine owns hookQueue, replies and live.
	filters         *topic.Held // granted, counted against limits.filters_per_session
	aliases         map[uint16]string
	hookQueue       *beforesend.Queue                 // messages that wait for the before-send hook; nil = none so far
	wasPieceRefused bool                              // the next piece counts as a message, which slows a flood of refusals
	replies         *rpc.Replies                      // answers to calls that it may repeat; nil = no call so far
	previous        map[uint16]command.Unacknowledged // publishes of the previous connection that the client may repeat
	live            small.Set[live.Key]               // its live values, which end with it
	countedFilters  int32                             // in stats.filters
	partBytes       int32                             // of incomplete packets since they last counted as a packet
	controlRate     *rate.Limiter                     // for packets that are not messages
	replays         bool                              // it asked for the last entries of a room ($last/)
	pings           uint8                             // PINGREQs since the reader last waited for the worker
	releasing       bool                              // a Release or a will was proposed; set before finished fires
}

// shutdown says how the node disconnects a client.
type shutdown struct {
	ctx       context.Context // limits the time for answers to packets that were read
	reason    byte
	reference string // where to connect instead, "" = nowhere
}

// shutDown makes the reader stop, answer the packets it has read, and disconnect. It does not block and is safe for
// concurrent use.
func (c *client) shutDown(p *shutdown) {
	c.shutdown.Store(p)
	_ = c.Conn.SetReadDeadline(clock.Now()) // fails only on a connection that has ended
	if d := c.delayed.Load(); d != nil {
		d.stop()
	}
}

// pauseReading marks the reader as paused by the broker, so that the client does not count as silent. Call end when the
// reader continues.
func (c *client) pauseReading() (end func()) {
	c.ReadPaused.Store(true)
	return func() {
		c.LastRead.Store(c.b.now()) // the keep-alive starts again
		c.ReadPaused.Store(false)
	}
}

// sessionEpoch returns the epoch of the stored session, 0 for a client without one.
func (c *client) sessionEpoch() uint64 {
	if c.Stored {
		return c.Epoch
	}
	return 0
}

// closeAfterCall delays the end of a connection until a call that may have caused it is answered. Such calls are
// devices.kick and logout of the client's own device, and user.delete and user.set of its own user. The connection
// then ends after the answer, or after answerWait. Without such a running call it ends at once.
type closeAfterCall struct {
	mu      sync.Mutex
	running int32       // running calls that may end the connection
	reason  byte        // end the connection with it after the first answer, 0 = do not
	timeout *time.Timer // ends the connection without the answer
}

// answerWait is how long the connection waits for the answer before it ends.
const answerWait = 3 * time.Second

// mayEndCaller reports whether a call may end the connection that makes it.
func mayEndCaller(method string) bool {
	switch method {
	case "devices.kick", "logout", "user.delete", "user.set":
		return true
	}
	return false
}

// closeAfterAnswer ends the connection. It first waits for the answer to a call that may have caused the end. It does
// not block and is safe for concurrent use.
func (c *client) closeAfterAnswer(reason byte) {
	f := &c.closing
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.reason != 0: // already under way
	case f.running == 0:
		c.Disconnect(reason)
	default:
		f.reason = reason
		f.timeout = time.AfterFunc(answerWait, func() { c.Disconnect(reason) })
	}
}

// trackEndingCall records that a call may end the connection. Call answered when its answer has been passed to the
// worker.
func (c *client) trackEndingCall() (answered func()) {
	f := &c.closing
	f.mu.Lock()
	defer f.mu.Unlock()
	f.running++
	return func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		if f.running--; f.reason != 0 {
			f.timeout.Stop()
			c.Disconnect(f.reason)
		}
	}
}

// callerKey is the context key of the client that makes a call.
type callerKey struct{}

// callerOf returns the client that makes the call, nil when the call came by HTTP or from another node.
func callerOf(ctx context.Context) *client {
	c, _ := ctx.Value(callerKey{}).(*client)
	return c
}

// recordActivity records that the client is active. Keep-alive packets do not count.
func (c *client) recordActivity() {
	if c.Online != nil {
		c.b.presence.RecordActivity(c.Online, c.b.now())
	}
}

// ending returns how the connection of c ends.
func (c *client) ending() presence.Ending {
	switch reason, _ := c.Reason(); {
	case c.sentDisconnect.Load(), reason == frame.ReasonAdministrative, reason == frame.ReasonNotAuthorized:
		return presence.Closed
	case c.TakenOver.Load():
		return presence.TakenOver
	}
	return presence.Interrupted
}
