package broker

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net/netip"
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
	"github.com/madang-chat/madang/protocol/topic"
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

// refusal is the reason why a CONNECT is not accepted.
type refusal struct {
	v5, v3    byte // reason codes of the CONNACK; without one the connection is closed (MQTT 3.1.1, 3.1.4)
	why       string
	reference string    // another server to use
	limit     limit.Key // the exceeded limit
	delayed   bool      // delay the answer: the client may reconnect at once
	forMemory bool      // The node is short of memory.
}

func (r *refusal) Error() string { return r.why }

// unavailable returns the refusal "Server unavailable".
func unavailable(why string) *refusal {
	return &refusal{v5: frame.ReasonUnavailable, v3: frame.V3Unavailable, why: why}
}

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

// refuse answers a CONNECT with the reason of the refusal and closes the connection.
func (b *Broker) refuse(conn *transport.Conn, pk *packets.Packet, err error) {
	version, most := pk.ProtocolVersion, pk.Properties.MaximumPacketSize
	b.stats.rejected.Add(1)
	if errors.Is(err, errClientLeft) {
		_ = conn.Close()
		return
	}
	r := &refusal{v5: frame.ReasonImplementation, v3: frame.V3Unavailable, why: err.Error()}
	var ar *auth.Refusal
	var p *problem.Problem
	switch {
	case errors.As(err, &r):
	case errors.As(err, &ar):
		code := problem.Code(ar.Code)
		r = &refusal{v5: code.ConnackReason(), v3: code.V3Connack(), why: ar.Title, delayed: code == problem.RateLimited}
		r.reference = serverReference(ar.URLs, conn.Transport())
		r.delayed = r.delayed || ar.IsUnserved && ar.RetryAfter > 0
	case errors.As(err, &p):
		r = &refusal{v5: p.Code.ConnackReason(), v3: p.Code.V3Connack(), why: p.Sentence(), delayed: p.Code == problem.RateLimited}
		b.count(p)
	}
	if r.limit != limit.None {
		b.cfg.Refusals.Add(r.limit)
		r.why += " (" + r.limit.String() + ")"
	}
	if r.delayed || b.countRefusedLogin(conn, pk, err) {
		b.delayRefusal()
	}
	if version != frame.V5 && r.v3 == 0 {
		_ = conn.Close()
		return
	}
	out := packets.Packet{ProtocolVersion: version, FixedHeader: packets.FixedHeader{Type: packets.Connack}, ReasonCode: r.v3}
	if version == frame.V5 {
		out.ReasonCode = r.v5
		out.Properties.ReasonString, out.Properties.ServerReference = r.why, r.reference
	}
	conn.Queue(fit(&out, out.ConnackEncode, most), false)
	conn.CloseAfterFlush(delivery.DisconnectGrace)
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

// checkConnectRate counts a connection against the quota of its address. It accepts an invalid address: a proxy did not
// say which client it serves.
func (b *Broker) checkConnectRate(addr netip.Addr) error {
	if !addr.IsValid() {
		return nil
	}
	q := b.cfg.Logins.Acquire(quota.Address(addr))
	defer q.Done()
	if wait := q.Take(0); wait > 0 {
		return problem.Over(problem.RateLimited, limit.ConnectRate, "Too many connections from this address; try again later.").After(wait)
	}
	return nil
}

// checkConnect checks a decoded CONNECT against the MQTT standard.
func (b *Broker) checkConnect(pk *packets.Packet) *refusal {
	full := *pk // the codec refuses an empty will and an empty password, which the standard allows (MQTT 5, 3.1.3.4)
	if full.Connect.WillFlag && len(full.Connect.WillPayload) == 0 {
		full.Connect.WillPayload = []byte{0}
	}
	if full.Connect.PasswordFlag && len(full.Connect.Password) == 0 {
		full.Connect.Password = []byte{0}
	}
	if pk.ProtocolVersion == v31 && !full.Connect.WillFlag && full.Connect.WillQos <= 2 {
		full.Connect.WillQos, full.Connect.WillRetain = 0, false // only later versions forbid them without a will
	}
	code := full.ConnectValidate()
	switch {
	case code == packets.CodeSuccess && (full.Connect.WillFlag || full.Connect.WillQos == 0):
	case code == packets.CodeSuccess:
		return &refusal{v5: frame.ReasonProtocol, why: "a CONNECT without a will must have Will QoS 0"}
	case code.Code == packets.ErrProtocolViolationProtocolVersion.Code && code.Reason == packets.ErrProtocolViolationProtocolVersion.Reason:
		return &refusal{v5: frame.ReasonBadVersion, v3: frame.V3BadVersion, why: "this MQTT version is not supported; use 3.1.1 or 5"}
	default:
		return &refusal{v5: code.Code, why: code.Reason}
	}
	if pk.ProtocolVersion < frame.V5 && pk.Connect.PasswordFlag && !pk.Connect.UsernameFlag {
		return &refusal{why: "a password without a user name needs MQTT 5; add a user name"} // MQTT 3.1.1, 3.1.2.9
	}
	if r := b.checkClientID(pk.Connect.ClientIdentifier); r != nil {
		return r
	}
	if pk.ProtocolVersion < frame.V5 && pk.Connect.ClientIdentifier == "" && !pk.Connect.Clean {
		return &refusal{v3: frame.V3BadClientID, why: "a session without Clean Session needs a client id"}
	}
	if m := pk.Properties.AuthenticationMethod; m != "" && m != methodJWT {
		return &refusal{v5: frame.ReasonBadMethod, why: "the only authentication method is JWT, with a token; or log in with user name and password"}
	}
	if pk.Properties.ReceiveMaximum == 0 && pk.ProtocolVersion == frame.V5 {
		pk.Properties.ReceiveMaximum = math.MaxUint16
	}
	return nil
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
	c.announced = announced{packet: l.Packet, inFlight: l.InFlight}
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
	c.admitted = b.addClient(c) // before the CONNACK: limits.connections counts a client that has one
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
	return nil
}

// connack encodes the CONNACK, with everything that was granted and the limits that the client must know.
func (b *Broker) connack(c *client, pk *packets.Packet, present bool, expiry uint32, will *problem.Problem) []byte {
	out := packets.Packet{
		ProtocolVersion: c.Version, FixedHeader: packets.FixedHeader{Type: packets.Connack}, SessionPresent: present,
	}
	if c.Version == frame.V5 {
		l := b.limits()
		p := &out.Properties
		p.AuthenticationMethod = pk.Properties.AuthenticationMethod // MQTT 5, 4.12
		p.ReceiveMaximum = uint16(min(c.announced.inFlight, math.MaxUint16))
		p.MaximumPacketSize = uint32(c.announced.packet)
		// Paho Java uses aliases whenever they are offered, and repeats a PUBLISH with the alias of its last connection.
		// It has no setting against that, but it can send this property.
		if userProperty(pk.Properties.User, "aliases") != "off" {
			p.TopicAliasMaximum = topicAliasMaximum
		}
		if userProperty(pk.Properties.User, topic.MeChanges) == "on" { // an older node does not repeat it
			p.User = append(p.User, packets.UserProperty{Key: topic.MeChanges, Val: "on"})
		}
		if b.cfg.LineageID != nil && userProperty(pk.Properties.User, "lineage") == "on" {
			p.User = append(p.User, packets.UserProperty{Key: "lineage", Val: b.cfg.LineageID()})
			if ms := b.reconnectJitter().Milliseconds(); ms > 0 {
				p.User = append(p.User, packets.UserProperty{Key: "reconnect_jitter", Val: strconv.FormatInt(ms, 10)})
			}
		}
		if userProperty(pk.Properties.User, "time") == "on" { // The clock of a device can be wrong by hours.
			p.User = append(p.User, packets.UserProperty{Key: "time", Val: strconv.FormatInt(b.cfg.Store.Now(), 10)})
		}
		p.RetainAvailableFlag, p.RetainAvailable = true, 1
		p.WildcardSubAvailableFlag, p.WildcardSubAvailable = true, 1
		p.SubIDAvailableFlag, p.SubIDAvailable = true, 1
		p.SharedSubAvailableFlag, p.SharedSubAvailable = true, 0
		if c.plainOpen() {
			p.SharedSubAvailable = 1
		}
		if pk.Connect.ClientIdentifier == "" { // MQTT 5, 3.2.2.3.7; mosquitto clients disconnect if they get it without need
			p.AssignedClientID = c.Session.Client
		}
		if k := uint16(c.KeepAlive / time.Second); k != pk.Connect.Keepalive {
			p.ServerKeepAliveFlag, p.ServerKeepAlive = true, k
		}
		kept := expiry
		if !c.Stored && !c.plain.isPersistent {
			kept = 0
		}
		if kept != pk.Properties.SessionExpiryInterval {
			p.SessionExpiryIntervalFlag, p.SessionExpiryInterval = true, kept
		}
		if c.ProblemInfo {
			p.User = append(p.User, packets.UserProperty{Key: "message-limit", Val: strconv.Itoa(l.Message)})
			if c.plain.hasLoss {
				p.ReasonString = plain.LossText
			} else if will != nil {
				p.ReasonString = "the will is refused: " + will.Sentence()
			}
		}
	}
	return fit(&out, out.ConnackEncode, c.MaxPacket)
}

// fit encodes a packet for a client. If it is above the client's Maximum Packet Size, its reason string and user
// properties are left out (MQTT 5, 3.2.2.3 and 3.9.2.1).
func fit(pk *packets.Packet, encode func(*bytes.Buffer) error, limit uint32) []byte {
	var buf bytes.Buffer
	_ = encode(&buf) // the codec returns no error for CONNACK and SUBACK
	if limit > 0 && uint32(buf.Len()) > limit {
		pk.Properties.ReasonString, pk.Properties.User = "", nil
		buf.Reset()
		_ = encode(&buf)
	}
	return buf.Bytes()
}

// checkClientID refuses a CONNECT whose client id is invalid or too long.
func (b *Broker) checkClientID(id string) *refusal {
	r := &refusal{v5: frame.ReasonBadClientID, v3: frame.V3BadClientID, why: "the client id must be UTF-8 without NUL"}
	most := topic.MaxClientID
	if n := b.limits().ClientID; n > 0 {
		most = min(n, most)
	}
	switch {
	case len(id) > most:
		r.limit = limit.ClientID
		r.why = fmt.Sprintf("the client id must have at most %d bytes; this one has %d", most, len(id))
	case topic.ValidClientID(id):
		return nil
	}
	return r
}

// connectLimit returns the largest size of a CONNECT.
func (b *Broker) connectLimit() int {
	l := b.limits()
	return min(cmp.Or(max(l.Connect, 0), maxPacket), cmp.Or(max(l.Packet, 0), maxPacket))
}

// refuseLargeConnect answers a CONNECT that is too large to be read. It needs only the first bytes, which have the
// protocol version.
func (b *Broker) refuseLargeConnect(conn *transport.Conn, pr *transport.PacketReader, e *transport.TooLargeError) {
	const name = "\x00\x04MQTT"
	if e.First&frame.TypeMask != frame.TypeConnect {
		return
	}
	head, err := pr.Peek(len(name) + 1)
	if err != nil || len(head) <= len(name) || string(head[:len(name)]) != name {
		return
	}
	r := &refusal{
		v5: frame.ReasonPacketTooLarge, v3: frame.V3Unavailable, limit: limit.ConnectPacket,
		why: fmt.Sprintf("a CONNECT has at most %d bytes; this one has %d", e.Limit, e.Length),
	}
	b.recordLoginRefused(conn, &packets.Packet{}, r)
	b.refuse(conn, &packets.Packet{ProtocolVersion: head[len(name)]}, r)
}
