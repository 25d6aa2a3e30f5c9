package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"go.uber.org/goleak"

	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
)

// childEnv makes the test binary run childMain instead of the tests.
const childEnv = "TRANSPORT_TEST_CHILD"

// childMain is the main function of a process that a test starts; nil where no test does so.
var childMain func() int

func TestMain(m *testing.M) {
	if os.Getenv(childEnv) != "" {
		os.Exit(childMain())
	}
	goleak.VerifyTestMain(m)
}

// logBuffer collects log lines.
type logBuffer struct{ process.Output }

func (l *logBuffer) logger() *slog.Logger { return slog.New(slog.NewTextHandler(l, nil)) }

var quiet = slog.New(slog.DiscardHandler)

var loopback = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("::1/128")}

// certified writes a certificate for 127.0.0.1 and returns its files and a pool that trusts it.
func certified(t testing.TB, dir, name string) (certFile, keyFile string, pool *x509.CertPool) {
	t.Helper()
	ca := certtest.New(t)
	certFile, keyFile = ca.Issue(t, filepath.Join(dir, name+".crt"))
	return certFile, keyFile, ca.Pool
}

// server is a running listener of one transport. It passes its Conns to the test.
type server struct {
	transport string
	l         *Listener
	ws        *WebSocketHandler
	pool      *x509.CertPool
	conns     chan *Conn
	query     string                  // of the WebSocket address, with its question mark
	wrap      func(net.Conn) net.Conn // wraps the sockets of dial; nil = none
}

type options struct {
	listener ListenerConfig
	ws       WSConfig
	log      *slog.Logger
	mux      func(*http.ServeMux)
	handler  Handler // replaces handle
	bare     bool    // in simulated time: the connections have only the methods of net.Conn
}

// serve starts a listener that runs handle for each connection. If handle is nil, the test gets the Conn, and the
// connection ends when the test closes it. In simulated time the port is in memory.
func serve(t testing.TB, transport string, o options, handle func(*Conn)) *server {
	t.Helper()
	s := &server{transport: transport, conns: make(chan *Conn, 4096)}
	if o.log == nil {
		o.log = quiet
	}
	if handle == nil {
		handle = func(c *Conn) {
			s.conns <- c
			pr := NewPacketReader(c)
			defer pr.Close()
			for {
				if _, _, err := pr.Next(1 << 20); err != nil {
					return
				}
			}
		}
	}
	handler := o.handler
	if handler == nil {
		handler = once(handle)
	}
	cfg := o.listener
	cfg.Name, cfg.Bind = "mqtt", "127.0.0.1:0"
	if o.bare {
		cfg.Listen = listenBare
	} else if sim.IsActive() {
		cfg.Listen = sim.Listen
	}
	if transport == "tls" || transport == "wss" {
		cfg.CertFile, cfg.KeyFile, s.pool = certified(t, t.TempDir(), "server")
	}
	l, err := Listen(cfg, o.log)
	if err != nil {
		t.Fatal(err)
	}
	s.l = l
	var wg sync.WaitGroup
	if transport == "tcp" || transport == "tls" {
		ctx, cancel := context.WithCancel(context.Background())
		wg.Go(func() {
			if err := l.Serve(ctx, handler); err != nil {
				t.Errorf("Serve: %v", err)
			}
		})
		t.Cleanup(func() { cancel(); s.closeAll(); wg.Wait() })
		return s
	}
	if o.ws.QueueLimit == 0 {
		o.ws.QueueLimit = cfg.QueueLimit
	}
	s.ws = NewWebSocketHandler(o.ws, handler, o.log)
	mux := http.NewServeMux()
	mux.Handle("/mqtt", s.ws)
	if o.mux != nil {
		o.mux(mux)
	}
	srv := NewHTTPServer(mux)
	srv.ErrorLog = slog.NewLogLogger(o.log.Handler(), slog.LevelDebug)
	if cfg.Total != nil {
		srv.ConnState = l.TrackIdle
	}
	l.OfferHTTP2(srv, s.ws.cfg.Refuse)
	ln := l.NetListener()
	wg.Go(func() { _ = srv.Serve(ln) })
	t.Cleanup(func() { _ = srv.Close(); s.closeAll(); wg.Wait(); s.ws.Wait() })
	return s
}

func (s *server) closeAll() {
	for {
		select {
		case c := <-s.conns:
			_ = c.Close()
		default:
			return
		}
	}
}

func (s *server) addr() string { return s.l.Addr().String() }

// conn returns the server's side of the next connection. The caller closes it.
func (s *server) conn(t testing.TB) *Conn {
	t.Helper()
	select {
	case c := <-s.conns:
		t.Cleanup(func() { _ = c.Close() })
		return c
	case <-time.After(sim.Patience):
		t.Fatal("no connection arrived")
		return nil
	}
}

// client is the client's side of a connection: a byte stream over any transport.
type client struct {
	net.Conn
	ws   *websocket.Conn
	rest io.Reader
}

func (c *client) Read(p []byte) (int, error) {
	if c.ws == nil {
		return c.Conn.Read(p)
	}
	for {
		if c.rest == nil {
			kind, r, err := c.ws.NextReader()
			if err != nil {
				return 0, err
			}
			if kind != websocket.BinaryMessage {
				return 0, io.ErrUnexpectedEOF
			}
			c.rest = r
		}
		n, err := c.rest.Read(p)
		if err == io.EOF {
			c.rest = nil
			if n == 0 {
				continue
			}
			err = nil
		}
		return n, err
	}
}

func (c *client) Write(p []byte) (int, error) {
	if c.ws == nil {
		return c.Conn.Write(p)
	}
	return len(p), c.ws.WriteMessage(websocket.BinaryMessage, p)
}

// open opens a connection and sends nothing. It is closed when the test ends.
func (s *server) open(t testing.TB) net.Conn {
	t.Helper()
	conn, err := sim.Dial(t.Context(), "tcp", s.addr())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// dial connects a client. before runs on the bare TCP connection.
func (s *server) dial(t testing.TB, header http.Header, before ...func(*net.TCPConn)) *client {
	t.Helper()
	tcp := s.open(t)
	for _, fn := range before {
		fn(tcp.(*net.TCPConn))
	}
	if s.wrap != nil {
		tcp = s.wrap(tcp)
	}
	conn := tcp
	if s.pool != nil {
		tc := tls.Client(tcp, &tls.Config{RootCAs: s.pool, ServerName: "127.0.0.1"})
		if err := tc.Handshake(); err != nil {
			t.Fatal(err)
		}
		conn = tc
	}
	if s.ws == nil {
		return &client{Conn: conn}
	}
	d := websocket.Dialer{
		Subprotocols: []string{"mqtt"},
		NetDial:      func(string, string) (net.Conn, error) { return conn, nil },
	}
	ws, resp, err := d.Dial("ws://"+s.addr()+"/mqtt"+s.query, header)
	if err != nil {
		text := ""
		if resp != nil {
			b, _ := io.ReadAll(resp.Body)
			text = resp.Status + " " + string(b)
		}
		t.Fatalf("dial: %v %s", err, text)
	}
	return &client{Conn: conn, ws: ws}
}

var transports = []string{"tcp", "tls", "ws", "wss"}

// forTransports runs a test for each transport.
func forTransports(t *testing.T, fn func(t *testing.T, transport string)) {
	for _, tr := range transports {
		t.Run(tr, func(t *testing.T) { fn(t, tr) })
	}
}

// publish makes a packet like a PUBLISH with n body bytes.
func publish(n int, fill byte) []byte {
	b := []byte{0x30}
	for l := n; ; {
		d := byte(l & 0x7f)
		if l >>= 7; l > 0 {
			b = append(b, d|0x80)
			continue
		}
		b = append(b, d)
		break
	}
	return append(b, strings.Repeat(string(rune(fill)), n)...)
}

// once makes a Handler from a function that serves a connection until its end.
func once(f func(*Conn)) Handler {
	return func(c *Conn) Handler {
		f(c)
		return nil
	}
}
