package broker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/delivery"
	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/broker/plain"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	topicAliasMaximum = 16
	takeWait          = 5 * time.Second
	neverExpires      = math.MaxUint32

	// bridgeBit is set in the protocol version of a bridge of mosquitto (try_private). Its subscriptions have No Local and
	// Retain As Published, which MQTT 3.1.1 cannot ask for.
	bridgeBit = 0x80
)

// connect reads the CONNECT and makes a client of it. When it refuses the CONNECT, it sends the reason and returns
// nil.
func (b *Broker) connect(a *arrival) *client {
	conn, pr := a.conn, a.pr
	first, body, err := pr.NextOf(frame.TypeConnect, b.connectLimit())
	if large := (*transport.TooLargeError)(nil); errors.As(err, &large) {
		b.refuseLargeConnect(conn, pr, large)
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		b.cfg.Refusals.Add(limit.ConnectTimeout)
	}
	if err != nil {
		b.stats.rejected.Add(1)
		return nil // not MQTT, or too late: do not answer
	}
	pk := packets.Packet{FixedHeader: packets.FixedHeader{Type: packets.Connect, Remaining: len(body)}}
	if err := b.decode(func() error { return pk.ConnectDecode(bytes.Clone(body)) }); err != nil {
		b.stats.rejected.Add(1)
		return nil
	}
	a.since = cmp.Or(a.since, b.pool.Elapsed())
	b.stats.countPacket(body)
	if v := pk.ProtocolVersion; v == bridgeBit|3 || v == bridgeBit|4 {
		a.isBridge, pk.ProtocolVersion = true, v&^bridgeBit
	}
	if !validFlags(first) && pk.ProtocolVersion != v31 {
		b.stats.rejected.Add(1)
		return nil
	}
	if r := checkConnectProperties(&pk, body); r != nil {
		b.recordLoginRefused(conn, &pk, r)
		b.refuse(conn, &pk, r)
		return nil
	}
	_ = conn.SetReadDeadline(time.Time{}) // not later: shutDown can set a deadline as soon as the broker has the client
	c, err := b.accept(a, &pk)
	if err != nil {
		a.endTurn() // a refusal can be delayed
		b.recordLoginRefused(conn, &pk, err)
		b.refuse(conn, &pk, err)
		return nil
	}
	b.stats.connectTimes.Observe(b.pool.Elapsed() - a.since)
	return c
}

// decode runs a decoder of the codec, which panics on some malformed packets.
func (b *Broker) decode(f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			b.panics.Record(b.log, "the decoder of MQTT packets panicked; the packet counts as malformed", r)
			err = fmt.Errorf("%w: %v", packets.ErrMalformedPacket, r)
		}
	}()
	return f()
}

// accept checks a CONNECT, waits for its turn, and makes a client of it.
func (b *Broker) accept(a *arrival, pk *packets.Packet) (*client, error) {
	conn := a.conn
	if r := b.checkConnect(pk); r != nil {
		return nil, r
	}
	if r := b.checkCapacity(conn); r != nil {
		return nil, r
	}
	if err := a.awaitTurn(); err != nil {
		return nil, err
	}
	if r := b.checkCapacity(conn); r != nil { // check again: other clients connected meanwhile
		return nil, r
	}
	cp := &pk.Connect
	if pk.Properties.AuthenticationMethod != "" && !cp.PasswordFlag {
		cp.PasswordFlag, cp.Password = true, pk.Properties.AuthenticationData
	}
	ctx, cancel := context.WithTimeout(b.ctx, b.limits().ConnectTimeout)
	defer cancel()
	id, err := b.cfg.Auth.Authenticate(auth.AroundHook(ctx, b.connects.Lend), auth.Credentials{
		HasUsername: cp.UsernameFlag, Username: string(cp.Username), HasPassword: cp.PasswordFlag, Password: cp.Password,
		ClientID: cp.ClientIdentifier, Addr: conn.RemoteAddr().Addr(),
	})
	if err != nil {
		return nil, err
	}
	if id.Service {
		b.cfg.Backends.RecordUse(conn.Client())
	}
	if bad := b.checkFlood(id, cp.ClientIdentifier); bad != nil {
		return nil, bad
	}
	if r := b.checkShare(id.Namespace); r != nil {
		return nil, r
	}
	c := b.newClient(conn, pk, id)
	c.initPlain(pk, a.isBridge)
	if err := b.open(c, pk); err != nil {
		c.Cancel()
		c.quota.Done()
		c.address.Done()
		return nil, err
	}
	return c, nil
}

// newClient returns a client with the properties of its CONNECT and the current limits.
func (b *Broker) newClient(conn *transport.Conn, pk *packets.Packet, id auth.Identity) *client {
	c := &client{
		b: b,
		Subscriber: delivery.Subscriber{
			Conn: conn, Version: pk.ProtocolVersion, ProblemInfo: true, ReceiveMaximum: math.MaxUint16,
			Session: storage.SessionID{NS: id.Namespace, User: id.User, Client: pk.Connect.ClientIdentifier},
		},
	}
	c.Context, c.Cancel = context.WithCancel(b.ctx)
	c.expiry.Store(-1)
	c.ID.Store(&id)
	c.since = b.now()
	c.LastRead.Store(c.since)
	if c.unnamed = c.Session.Client == "" || !guest.AllowsSessions(id); c.unnamed {
		c.Session.Client = "auto-" + strconv.FormatUint(b.assignedIDs.Add(1), 36) + "-" + b.assignedSuffix
	}
	if c.Version == frame.V5 {
		c.askedExpiry = pk.Properties.SessionExpiryInterval
		c.ReceiveMaximum = pk.Properties.ReceiveMaximum
		c.MaxPacket = pk.Properties.MaximumPacketSize
		c.ProblemInfo = !pk.Properties.RequestProblemInfoFlag || pk.Properties.RequestProblemInfo == 1
	}
	c.quota = b.cfg.Quotas.Acquire(quota.Holder(id, conn.RemoteAddr().Addr()))
	if addr := conn.Client(); addr.IsValid() {
		c.address = b.cfg.Addresses.Acquire(quota.Address(addr))
	}
	l := b.limits()
	c.announced = announced{packet: int(l.Packet), inFlight: l.InFlight}
	c.KeepAlive = b.keepAliveOf(time.Duration(pk.Connect.Keepalive)*time.Second, c.Version)
	b.pool.Init(&c.Subscriber)
	return c
}

// askedBacklog returns how many entries of a room a client wants at most when it is behind, 0 for all.
func askedBacklog(pk *packets.Packet) (n uint64) {
	for _, p := range pk.Properties.User {
		if p.Key == "backlog" {
			n, _ = strconv.ParseUint(p.Val, 10, 32)
		}
	}
	return n
}

// open makes c the owner of its session and sends the CONNACK.
func (b *Broker) open(c *client, pk *packets.Packet) error {
	id := c.Identity()
	expiry := b.sessionExpiry(pk)
	c.Stored = guest.AllowsSessions(id) && pk.Connect.ClientIdentifier != "" && expiry > 0
	refusedWill := b.prepareWill(c, pk)
	if c.hasDevice() {
		if err := b.claimLocal(c); err != nil {
			return err
		}
		if err := b.checkFormerOwner(c); err != nil {
			b.releaseLocal(c)
			return err
		}
		if pk.Connect.ClientIdentifier != "" { // an assigned client id has no other connection
			if err := b.claim(c); err != nil {
				b.releaseLocal(c)
				return err
			}
		}
	}
	var present bool
	var sess *storage.Session
	if guest.AllowsSessions(id) || c.plain.isNamedGuest {
		b.beginTransition(c)
		defer b.endTransition(c)
	}
	if guest.AllowsSessions(id) {
		var err error
		if present, sess, err = b.takeSession(c, pk, expiry); err != nil {
			b.releaseLocal(c)
			return err
		}
	}
	var continued *storage.Session
	if present {
		continued = sess
	}
	resumed, err := b.openPlain(c, pk, expiry, continued)
	if err != nil {
		if c.Stored {
			b.cfg.Log.Propose(&command.Release{Session: c.Session, Epoch: c.Epoch}, command.Ignore)
		}
		b.releaseLocal(c)
		return err
	}
	if resumed != nil {
		present, continued = true, resumed.session
	}
	if id.Guest && c.plain.isPersistent {
		c.GuestSession, sess = c.plain.owner, continued
	}
	var notice *problem.Event
	if c.plain.hasLoss { // MQTT 3.1.1 has no other way than Session Present 0 to declare it
		present, notice = false, &problem.Event{Op: problem.OpSession, Problem: problem.New(problem.Limit, plain.LossText)}
	}
	if refusedWill != nil {
		b.count(refusedWill)
		notice = &problem.Event{Op: problem.OpWill, Topic: pk.Connect.WillTopic, Problem: refusedWill}
		c.RecordRefusal(*notice)
		if c.Version != frame.V5 {
			c.LogUnseen(*notice)
		}
	}
	backlog := askedBacklog(pk)
	if sess != nil {
		backlog = cmp.Or(backlog, sess.Backlog)
	}
	c.filters = heldFilters(continued)
	c.countFilters(c.filters.Len())
	b.loadLastSeen(c)
	c.Conn.SetOnWritable(c.Wake)
	c.Online = b.presence.Connect(c.Session, id.Guest, b.now())
	c.admitted = b.addClient(c)     // before the CONNACK: limits.connections counts a client that has one
	isPaused := c.pauseIfOutdated() // pauseAffected did not see this client so far
	connack := b.connack(c, pk, present, expiry, refusedWill)
	c.traceSummary(frame.Summary{Type: "CONNECT", Bytes: frame.Size(pk.FixedHeader.Remaining)})
	c.Queue(connack, false)
	b.pool.Stats.Packets.Add(1)
	b.pool.Stats.Bytes.Add(uint64(len(connack)))
	b.stats.connected.Add(1)
	c.recordConnected(present)
	c.Attach(sess, backlog, notice)
	c.resumePlain(resumed)
	c.startInherited()
	c.trackWill()
	if isPaused {
		b.endPause(c)
	}
	return nil
}
