package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/url"
	"os"
	"syscall"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
	"github.com/spf13/cobra"

	"github.com/madang-chat/madang/internal/app"
)

const (
	dialTimeout = 10 * time.Second
	answerWait  = 40 * time.Second // longer than limits.ack_wait, so that the broker closes first and gives a reason
)

// mqttFlags are the flags that pub, sub and bench share. They have the names of mosquitto's flags.
type mqttFlags struct {
	url, host, user, password string
	port                      uint16
	clientID, caFile          string
	qos                       uint8
	insecure                  bool
	portGiven                 func() bool // whether --port was given
}

// registerAddress adds the flags for the address of the broker.
func (f *mqttFlags) registerAddress(cmd *cobra.Command) {
	fl := cmd.Flags()
	fl.Bool("help", false, "print this help") // without a short form: -h is the host, as in mosquitto's tools
	fl.StringVarP(&f.host, "host", "h", "127.0.0.1", "`host` of the broker")
	fl.Uint16VarP(&f.port, "port", "p", 1883, "`port` of the broker; 8883 means TLS")
	f.portGiven = func() bool { return fl.Changed("port") }
	fl.StringVar(&f.url, "url", "", "mqtt://, mqtts://, ws:// or wss:// `URL`, instead of host and port")
	fl.StringVar(&f.caFile, "cafile", "", "`file` with the certificates (PEM) to trust; implies TLS, and port 8883 without -p")
}

const tokenHelp = "Without -u and -P, a token in MADANG_TOKEN is used to log in."

// target returns the address of the broker and the user and password to log in with.
func (f *mqttFlags) target() (u *url.URL, user, password string, err error) {
	if f.qos > 2 {
		return nil, "", "", usagef("QoS %d: it must be 0, 1 or 2", f.qos)
	}
	if u, err = f.address(); err != nil {
		return nil, "", "", err
	}
	switch u.Scheme {
	case "mqtt", "tcp", "mqtts", "ssl", "ws", "wss":
	default:
		return nil, "", "", usagef("--url: %q is not mqtt, mqtts, ws or wss", u.Scheme)
	}
	if u.Host == "" {
		return nil, "", "", usagef("--url %q names no host", f.url)
	}
	user, password = f.user, f.password
	if u.User != nil {
		user = cmp.Or(user, u.User.Username())
		if p, ok := u.User.Password(); ok {
			password = cmp.Or(password, p)
		}
		u.User = nil
	}
	if token := os.Getenv("MADANG_TOKEN"); token != "" && user == "" && password == "" {
		user, password = "-", token
	}
	return u, user, password, nil
}

// trust returns the TLS configuration of a client. It trusts the certificates in a file (PEM), or those of the system
// if caFile is empty.
func trust(caFile string) (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if caFile == "" {
		return c, nil
	}
	var err error
	if c.RootCAs, err = app.Authorities(caFile); err != nil {
		return nil, fmt.Errorf("--cafile: %w", err)
	}
	return c, nil
}

// dial connects to the URL by the transport of its scheme. conf is used for TLS.
func dial(ctx context.Context, u *url.URL, conf *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	withPort := func(port string) string { return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port)) }
	switch u.Scheme {
	case "mqtts", "ssl":
		conn, err := (&tls.Dialer{Config: conf}).DialContext(ctx, "tcp", withPort("8883"))
		if err != nil {
			return nil, err
		}
		return packets.NewThreadSafeConn(conn), nil
	case "ws", "wss":
		return dialWebSocket(ctx, u, conf)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", withPort("1883"))
}

// link is an MQTT connection. Its ctx ends when the connection or the parent context ends, with the reason as its
// cause. Calls of the library use this ctx, because the library does not end them when the broker closes the
// connection.
type link struct {
	client *paho.Client
	ctx    context.Context
	end    context.CancelCauseFunc

	disconnect paho.Disconnect // the packet that close sends
}

// connect connects and logs in. received gets each message, one at a time; it may be nil. If keep is above 0, the
// broker keeps the session for that many seconds, and an existing session is resumed.
func (f *clientFlags) connect(ctx context.Context, keep uint32, received func(*paho.Publish)) (*link, error) {
	u, user, password, err := f.target()
	if err != nil {
		return nil, err
	}
	cp, err := f.connectPacket(user, password, keep)
	if err != nil {
		return nil, err
	}
	conf, err := trust(f.caFile)
	if err != nil {
		return nil, err
	}
	if f.insecure {
		skipHostCheck(conf)
	}
	conn, err := dial(ctx, u, conf)
	if err != nil {
		return nil, connectError(u.Host, err)
	}
	aliases := topicAliases{}
	l := new(link)
	l.disconnect.InitProperties(f.properties["disconnect"])
	l.ctx, l.end = context.WithCancelCause(ctx)
	l.client = paho.NewClient(paho.ClientConfig{
		Conn:          f.wrap(conn),
		PingHandler:   newPinger(),
		PacketTimeout: answerWait,
		OnClientError: func(err error) { l.end(fmt.Errorf("connection lost: %w", err)) },
		OnServerDisconnect: func(d *paho.Disconnect) {
			text := ""
			if d.Properties != nil {
				text = d.Properties.ReasonString
			}
			l.end(fmt.Errorf("disconnected by the broker: %s", reason(d.ReasonCode, text)))
		},
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){func(p paho.PublishReceived) (bool, error) {
			if received != nil {
				aliases.resolve(p.Packet)
				received(p.Packet)
			}
			return true, nil
		}},
	})
	ack, err := l.client.Connect(ctx, cp)
	if err == nil {
		return l, nil
	}
	l.end(err)
	if ack != nil && ack.ReasonCode >= 0x80 {
		text := ""
		if ack.Properties != nil {
			text = ack.Properties.ReasonString
		}
		if f.version != mqtt5 {
			ack.ReasonCode &^= refusedBit
		}
		return nil, fmt.Errorf("login refused: %s", reason(ack.ReasonCode, text))
	}
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return nil, fmt.Errorf("connect to %s: %w; does this port serve MQTT with the scheme of the URL?", u.Host, err)
}

// newPinger returns a pinger that sends its first PINGREQ after one keep-alive interval instead of at once. A PINGRESP
// that arrives after pub has closed its socket resets the connection, which discards unsent bytes.
func newPinger() paho.Pinger {
	p := paho.NewDefaultPinger()
	p.PacketSent()
	p.PacketReceived()
	return p
}

// topicAliases holds the topic of each alias that the broker has defined.
type topicAliases map[uint16]string

// resolve records the alias that m defines, or sets the topic of m from its alias.
func (a topicAliases) resolve(m *paho.Publish) {
	if alias := m.Properties.TopicAlias; alias != nil {
		m.Topic = cmp.Or(m.Topic, a[*alias])
		a[*alias] = m.Topic
	}
}

// connectError returns the error for a failed connection, with a hint if the port is closed.
func connectError(host string, err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("connect to %s: %w; is a broker running there?", host, err)
	}
	return fmt.Errorf("connect to %s: %w", host, err)
}

// close sends DISCONNECT and waits until the connection is closed.
func (l *link) close() {
	_ = l.client.Disconnect(&l.disconnect) // an error does not matter: the connection is given up anyway
	<-l.client.Done()
	l.end(nil)
}

// explain replaces an error of the library by the reason that the broker gave, if there is one.
func (l *link) explain(err error) error {
	if l.ctx.Err() == nil && errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no answer within %v: the message may or may not be stored", answerWait)
	}
	select {
	case <-l.ctx.Done():
		return context.Cause(l.ctx)
	default:
	}
	select {
	case <-l.client.Done():
	default:
		return err // the error does not concern the connection
	}
	select {
	case <-l.ctx.Done(): // the library ends ctx soon after Done
		return context.Cause(l.ctx)
	case <-time.After(time.Second):
		return err
	}
}

// forever is the session expiry that means "as long as the broker allows".
const forever = math.MaxUint32

// reason returns the broker's text for a reason code, or else the standard meaning of the code.
func reason(code byte, text string) string {
	meaning := (&packets.Disconnect{ReasonCode: code}).Reason()
	if text != "" {
		return fmt.Sprintf("%s (0x%02X)", text, code)
	}
	if meaning == "" {
		return fmt.Sprintf("reason code 0x%02X", code)
	}
	return fmt.Sprintf("%s (0x%02X)", meaning, code)
}
