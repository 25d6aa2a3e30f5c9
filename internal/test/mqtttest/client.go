// Package mqtttest is an MQTT client for tests. It speaks v3.1.1 and v5 over TCP and WebSocket, returns every packet
// unchanged, and also sends invalid packets.
package mqtttest

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/sim"
)

// Versions of the protocol.
const (
	V311 = 4
	V5   = 5
)

// Flavour is a combination of protocol version and transport. The broker must behave the same for all of them.
type Flavour struct {
	Version byte
	Web     bool // WebSocket instead of TCP; with MQTT 5 it offers compression
}

// String returns the name of the flavour for test output.
func (f Flavour) String() string {
	name := "v3.1.1"
	if f.Version == V5 {
		name = "v5"
	}
	if f.Web {
		return name + "-ws"
	}
	return name + "-tcp"
}

// Flavours contains all flavours.
var Flavours = []Flavour{{V311, false}, {V5, false}, {V311, true}, {V5, true}}

// FlavoursOf returns the flavours for the subtests of a test: all, or with -short one that depends on the test's name.
func FlavoursOf(t testing.TB) []Flavour {
	if testing.Short() {
		return Flavours[len(t.Name())%len(Flavours):][:1]
	}
	return Flavours
}

// Addresses contains the addresses of a node for clients.
type Addresses struct{ MQTT, Web string }

// Options configures Dial. The zero value is a v3.1.1 guest over TCP with a clean session.
type Options struct {
	Flavour
	User, Password string // no User = a guest
	ClientID       string
	Keep           bool          // keep the session: Clean Session 0, and with v5 an expiry of an hour
	Expiry         uint32        // v5: session expiry in seconds; replaces the hour of Keep
	Resume         bool          // v5: Clean Start 0, regardless of Keep
	KeepAlive      uint16        // seconds; 0 = none
	Hears          time.Duration // how long to wait for an expected packet; 0 = sim.Patience
	Will           *packets.Packet
	ReceiveMaximum uint16
	Properties     func(*packets.Properties) // v5: changes the properties of the CONNECT
	Manual         bool                      // only Ack sends acknowledgements
	// SO_RCVBUF; 0 = system default. Below 64 KiB, the MSS of loopback, a stream is very slow
	ReadBuffer int
	From       net.IP // local address of a real TCP connection; nil = any
	// Wrap gets the new socket, and returns the connection to use, such as one with TLS. It may be nil.
	Wrap func(net.Conn) net.Conn
}

// Client is one connection. Its methods fail the test when an expected packet does not come. All methods are safe for
// concurrent use.
type Client struct {
	t       testing.TB
	o       Options
	conn    net.Conn
	Connack packets.Packet

	writing chan struct{} // holds a value during a write; a wait for a mutex would stop simulated time

	mu       sync.Mutex
	changed  chan struct{} // closed at every change, and replaced
	messages []packets.Packet
	answers  []packets.Packet
	nextID   uint16
	err      error // why the connection ended
	bye      *packets.Packet
	paused   bool
	done     chan struct{}
}

// Dial connects. It fails the test if the broker refuses.
func Dial(t testing.TB, at Addresses, o Options) *Client {
	t.Helper()
	c, err := TryDial(t, at, o)
	if err != nil {
		t.Fatalf("connect %q %q: %v", o.User, o.ClientID, err)
	}
	return c
}

// DialSoon is Dial for a node that may still be joining its cluster. It retries for sim.Patience, and waits that long for
// each answer.
func DialSoon(t testing.TB, at Addresses, o Options) *Client {
	t.Helper()
	o.Hears = sim.Patience
	var c *Client
	sim.Eventually(t, fmt.Sprintf("%q %q is connected", o.User, o.ClientID), func() (ok bool) {
		var err error
		c, err = TryDial(t, at, o)
		return err == nil
	})
	return c
}

// TryDial connects. If the broker refuses, it returns an error and a client with the Connack. For other errors the
// client is nil.
func TryDial(t testing.TB, at Addresses, o Options) (*Client, error) {
	t.Helper()
	o.Version = cmp.Or(o.Version, V311)
	o.Hears = cmp.Or(o.Hears, sim.Patience)
	conn, err := open(at, o)
	if err != nil {
		return nil, err
	}
	if tcp, ok := conn.(interface{ SetReadBuffer(int) error }); ok && o.ReadBuffer > 0 {
		_ = tcp.SetReadBuffer(o.ReadBuffer)
	}
	c := &Client{t: t, o: o, conn: conn, writing: make(chan struct{}, 1), changed: make(chan struct{}), done: make(chan struct{})}
	t.Cleanup(c.Cut)
	if err := c.write(ConnectPacket(o)); err != nil {
		return nil, err
	}
	timer := time.AfterFunc(o.Hears, func() { _ = conn.Close() })
	c.Connack, err = ReadPacket(conn, o.Version)
	timer.Stop()
	if err == nil {
		err = checkReasons(&c.Connack)
	}
	if err != nil {
		_ = conn.Close()
		return nil, fmt.Errorf("no valid CONNACK: %w", err)
	}
	if c.Connack.ReasonCode != 0 {
		_ = conn.Close()
		return c, fmt.Errorf("refused with %#x %q", c.Connack.ReasonCode, c.Connack.Properties.ReasonString)
	}
	go c.read()
	sim.AfterWrite()
	return c, nil
}

// Open opens a connection without sending a packet.
func Open(at Addresses, f Flavour) (net.Conn, error) {
	return open(at, Options{Flavour: f, Hears: sim.Patience})
}

func open(at Addresses, o Options) (net.Conn, error) {
	if o.From != nil {
		return (&net.Dialer{Timeout: o.Hears, LocalAddr: &net.TCPAddr{IP: o.From}}).Dial("tcp", at.MQTT)
	}
	dial := func(ctx context.Context, kind, address string) (net.Conn, error) {
		conn, err := sim.Dial(ctx, kind, address)
		if err == nil && o.Wrap != nil {
			conn = o.Wrap(conn)
		}
		return conn, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), o.Hears)
	defer cancel()
	if o.Web {
		return DialWeb(ctx, "ws://"+at.Web+"/mqtt", dial, o.Version == V5)
	}
	return dial(ctx, "tcp", at.MQTT)
}

// ConnectPacket returns the CONNECT that Dial sends.
func ConnectPacket(o Options) *packets.Packet {
	pk := &packets.Packet{
		ProtocolVersion: o.Version, FixedHeader: packets.FixedHeader{Type: packets.Connect},
		Connect: packets.ConnectParams{
			ProtocolName: []byte("MQTT"), ClientIdentifier: o.ClientID, Keepalive: o.KeepAlive, Clean: !o.Keep && !o.Resume,
			Username: []byte(o.User), UsernameFlag: o.User != "", Password: []byte(o.Password), PasswordFlag: o.User != "",
		},
	}
	if o.User != "" && o.Password == "" {
		pk.Connect.Password = []byte("x")
	}
	if o.Version == V5 {
		p := &pk.Properties
		if o.Keep || o.Expiry > 0 {
			p.SessionExpiryIntervalFlag, p.SessionExpiryInterval = true, cmp.Or(o.Expiry, 3600)
		}
		p.ReceiveMaximum = o.ReceiveMaximum
		p.RequestProblemInfoFlag, p.RequestProblemInfo = true, 1
		if o.Properties != nil {
			o.Properties(p)
		}
	}
	if w := o.Will; w != nil {
		pk.Connect.WillFlag, pk.Connect.WillTopic, pk.Connect.WillPayload = true, w.TopicName, w.Payload
		pk.Connect.WillQos, pk.Connect.WillRetain = w.FixedHeader.Qos, w.FixedHeader.Retain
		pk.Connect.WillProperties = w.Properties
	}
	return pk
}

// Encode returns the bytes of a packet.
func Encode(pk *packets.Packet) ([]byte, error) {
	var b bytes.Buffer
	var err error
	switch pk.FixedHeader.Type {
	case packets.Connect:
		err = pk.ConnectEncode(&b)
	case packets.Publish:
		err = pk.PublishEncode(&b)
	case packets.Puback:
		err = pk.PubackEncode(&b)
	case packets.Pubrec:
		err = pk.PubrecEncode(&b)
	case packets.Pubcomp:
		err = pk.PubcompEncode(&b)
	case packets.Pubrel:
		pk.FixedHeader.Qos = 1
		err = pk.PubrelEncode(&b)
	case packets.Subscribe:
		pk.FixedHeader.Qos = 1
		err = pk.SubscribeEncode(&b)
	case packets.Unsubscribe:
		pk.FixedHeader.Qos = 1
		err = pk.UnsubscribeEncode(&b)
	case packets.Pingreq:
		err = pk.PingreqEncode(&b)
	case packets.Disconnect:
		err = pk.DisconnectEncode(&b)
	case packets.Auth:
		err = pk.AuthEncode(&b)
	default:
		err = fmt.Errorf("packet type %d is not for clients", pk.FixedHeader.Type)
	}
	return b.Bytes(), err
}

// ReadPacket reads one packet from a broker.
func ReadPacket(r io.Reader, version byte) (packets.Packet, error) {
	pk := packets.Packet{ProtocolVersion: version}
	var one [1]byte
	if _, err := io.ReadFull(r, one[:]); err != nil {
		return pk, err
	}
	if err := pk.FixedHeader.Decode(one[0]); err != nil {
		return pk, err
	}
	length := 0
	for shift := 0; ; shift += 7 {
		if _, err := io.ReadFull(r, one[:]); err != nil {
			return pk, err
		}
		length |= int(one[0]&0x7f) << shift
		if one[0] < 0x80 {
			break
		}
	}
	pk.FixedHeader.Remaining = length
	body := make([]byte, length)
	if _, err := io.ReadFull(r, body); err != nil {
		return pk, err
	}
	switch pk.FixedHeader.Type {
	case packets.Connack:
		return pk, pk.ConnackDecode(body)
	case packets.Publish:
		return pk, pk.PublishDecode(body)
	case packets.Puback:
		return pk, pk.PubackDecode(body)
	case packets.Pubrec:
		return pk, pk.PubrecDecode(body)
	case packets.Pubrel:
		return pk, pk.PubrelDecode(body)
	case packets.Pubcomp:
		return pk, pk.PubcompDecode(body)
	case packets.Suback:
		return pk, pk.SubackDecode(body)
	case packets.Unsuback:
		return pk, pk.UnsubackDecode(body)
	case packets.Pingresp:
		return pk, nil
	case packets.Disconnect:
		return pk, pk.DisconnectDecode(body)
	case packets.Auth:
		return pk, pk.AuthDecode(body)
	}
	return pk, fmt.Errorf("a broker does not send packet type %d", pk.FixedHeader.Type)
}
