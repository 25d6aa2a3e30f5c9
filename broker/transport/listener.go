package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
)

const defaultProxyTimeout = 5 * time.Second

// ListenerConfig describes one port. Its configuration keys are listeners.{Name}.bind and so on; errors name them.
type ListenerConfig struct {
	Name     string // mqtt, mqtts, web
	Bind     string // host:port; :port is all addresses
	CertFile string // PEM; with it the port speaks TLS and nothing else
	KeyFile  string
	// see tls.Config.GetConfigForClient; nil = none
	ConfigForClient func(*tls.ClientHelloInfo) (*tls.Config, error)
	// request a certificate from TLS clients; the caller verifies it, and clients without one are accepted too
	AskClientCert bool
	ProxyProtocol bool // every connection starts with a PROXY protocol v2 header
	// peers that may send the header; with ProxyProtocol all others are refused. PerAddress does not apply to their
	// own addresses
	TrustedProxies   []netip.Prefix
	ProxyTimeout     time.Duration   // for the PROXY header; default 5 s
	HandshakeTimeout time.Duration   // for TLS; default 10 s
	MaxConnections   int             // 0 = no limit
	Total            *Total          // limits this and other listeners together; nil = no limit
	PerAddress       int             // connections per client address (IPv6: per /64); 0 = no limit
	QueueLimit       int             // hard limit of an outgoing queue in bytes; default DefaultQueueLimit
	SendBuffer       int             // SO_SNDBUF of the connections; 0 = the kernel's choice
	Refusals         *limit.Refusals // counts the clients that a limit refuses; nil = not counted
	Events           *logs.Events    // records refused connections; default: they are only logged

	// Admission gives TLS handshakes their turns. If it is nil, they never wait.
	Admission *gate.Admission
	Backends  *gate.Backends // addresses with a few turns of their own; nil = none

	// Listen opens the port on another network than the operating system's, such as one in memory; nil = TCP.
	Listen func(bind string) (net.Listener, error)

	// Traffic returns a counter that rises with everything that connected clients send and receive. While it rises,
	// new and ending connections are delayed in favor of that traffic; nil = never. Several goroutines call it at
	// once after Serve or NetListener.
	Traffic func() uint64
}

// ListenerStats contains counters since the start, and the current number of connections in Active.
type ListenerStats struct {
	Active           int64 // connections open or in their handshake
	Accepted         int64 // by the kernel's accept
	AcceptErrors     int64
	RefusedLimit     int64
	RefusedProxy     int64 // untrusted peer, bad or late PROXY header
	HandshakeFailed  int64 // TLS
	Panics           int64
	CertificateUntil time.Time // zero without TLS
}

// Listener is one open port. Use either Serve or NetListener, once.
type Listener struct {
	cfg   ListenerConfig
	log   *slog.Logger
	tcp   net.Listener
	plain plainPort // accepts from tcp for Serve without TLS; unused with ListenerConfig.Listen
	host  *host
	limit *limiter
	cert  *certificate // nil without TLS
	done  chan struct{}
	once  sync.Once

	web     sync.WaitGroup // accept loop and handshakes of NetListener
	running sync.WaitGroup // connections of Serve

	mu        sync.Mutex
	preparing map[io.Closer]struct{} // in a handshake; nil once closed

	active, accepted, acceptErrors, refusedLimit, refusedProxy, handshakeFailed atomic.Int64

	acceptGate        logGate
	proxies, backends *gate.Admission // See newStart.
}

// Listen opens the port. The kernel queues connections until Serve or the first Accept.
func Listen(cfg ListenerConfig, log *slog.Logger) (*Listener, error) {
	if cfg.ProxyTimeout <= 0 {
		cfg.ProxyTimeout = defaultProxyTimeout
	}
	if cfg.HandshakeTimeout <= 0 {
		cfg.HandshakeTimeout = defaultHandshake
	}
	if cfg.Events == nil {
		cfg.Events = logs.NewEvents(log, nil)
	}
	l := &Listener{
		cfg: cfg, log: log,
		host:      newHost(cfg.Name, cfg.QueueLimit, cfg.Traffic, log),
		limit:     newLimiter(cfg.MaxConnections, cfg.PerAddress),
		done:      make(chan struct{}),
		preparing: make(map[io.Closer]struct{}),
		proxies:   gate.NewAdmission(runtime.GOMAXPROCS(0), 0),
		backends:  gate.NewAdmission(runtime.GOMAXPROCS(0), 0),
	}
	l.limit.total = cfg.Total
	if cfg.ProxyProtocol && len(cfg.TrustedProxies) == 0 {
		return nil, fmt.Errorf("listeners.%s.proxy_protocol is on but listeners.%[1]s.trusted_proxies is empty: "+
			"list the addresses of the proxies", cfg.Name)
	}
	if cfg.CertFile != "" || cfg.KeyFile != "" {
		cert, err := loadCertificate(cfg.Name, cfg.CertFile, cfg.KeyFile)
		if err != nil {
			return nil, err
		}
		if cfg.AskClientCert {
			cert.config.ClientAuth = tls.RequestClientCert
		}
		cert.config.GetConfigForClient = cfg.ConfigForClient
		l.cert = cert
		cert.warn(log)
	}
	listen := cfg.Listen
	if listen == nil {
		listen = l.listenTCP
	}
	var err error
	if l.tcp, err = listen(cfg.Bind); err != nil {
		return nil, bindError(cfg, err)
	}
	return l, nil
}

func (l *Listener) listenTCP(bind string) (net.Listener, error) {
	lc := l.socketOptions()
	lc.SetMultipathTCP(false)
	ln, err := lc.Listen(context.Background(), "tcp", bind)
	if err != nil {
		return nil, err
	}
	if err := l.plain.open(ln.(*net.TCPListener)); err != nil {
		_ = ln.Close()
		return nil, err
	}
	return ln, nil
}

// Windows has its own numbers for errors of sockets. No other system uses them.
const (
	winAccess       = syscall.Errno(10013)
	winAddrInUse    = syscall.Errno(10048)
	winAddrNotAvail = syscall.Errno(10049)
)

// bindError names the key to change and the reason.
func bindError(cfg ListenerConfig, err error) error {
	hint := "write it as host:port"
	switch {
	case errors.Is(err, syscall.EADDRINUSE), errors.Is(err, winAddrInUse):
		hint = "another process has this port: stop it or choose another one"
	case errors.Is(err, winAccess):
		hint = "Windows reserves this port: choose another one"
	case errors.Is(err, syscall.EACCES):
		hint = "ports below 1024 need the capability CAP_NET_BIND_SERVICE: with systemd install deploy/systemd/drop-ins/low-ports.conf, " +
			"or choose a port above 1023"
	case errors.Is(err, syscall.EADDRNOTAVAIL), errors.Is(err, winAddrNotAvail):
		hint = "this machine has no such address"
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		hint = "out of file descriptors: raise the limit (ulimit -n, LimitNOFILE)"
	}
	return fmt.Errorf("listeners.%s.bind %q: %w (%s)", cfg.Name, cfg.Bind, err, hint)
}

// Addr returns the address on which the port is open.
func (l *Listener) Addr() net.Addr { return l.tcp.Addr() }

// Stats returns the counters.
func (l *Listener) Stats() ListenerStats {
	s := ListenerStats{
		Active: l.active.Load(), Accepted: l.accepted.Load(), AcceptErrors: l.acceptErrors.Load(),
		RefusedLimit: l.refusedLimit.Load(), RefusedProxy: l.refusedProxy.Load(),
		HandshakeFailed: l.handshakeFailed.Load(), Panics: l.host.panics.Load(),
	}
	if l.cert != nil {
		s.CertificateUntil = l.cert.until()
	}
	return s
}

// ReloadCertificate reads the certificate and key again, for new connections. If they are invalid, or the certificate
// has expired, the previous pair stays in use and the error names the file. Without TLS it does nothing.
func (l *Listener) ReloadCertificate() error {
	if l.cert == nil {
		return nil
	}
	if err := l.cert.reload(); err != nil {
		return err
	}
	l.cert.warn(l.log)
	return nil
}

// SetLimits changes PerAddress and QueueLimit.
func (l *Listener) SetLimits(perAddress, queueLimit int) {
	l.limit.setPer(perAddress)
	l.host.setLimit(queueLimit)
}

// Close stops accepting and closes connections that are still in their handshake. Established connections stay open;
// their owner closes them. Close may be called more than once.
func (l *Listener) Close() error {
	l.stop()
	l.web.Wait()
	return nil
}

func (l *Listener) stop() {
	l.once.Do(func() {
		close(l.done)
		_ = l.tcp.Close()
		l.plain.close()
		l.mu.Lock()
		defer l.mu.Unlock()
		for s := range l.preparing {
			_ = s.Close()
		}
		l.preparing = nil
	})
}

// Serve accepts MQTT connections over TCP or TLS and runs handle for each on its own goroutine. An idle
// connection can give up its goroutine; see PacketReader.Idle. A connection is closed when its last Handler returns
// nil or panics; a panic is logged and counted.
//
// When ctx is done or Close is called, Serve stops accepting. It returns nil when the last connection has ended; the
// caller closes them.
func (l *Listener) Serve(ctx context.Context, handle Handler) error {
	release := context.AfterFunc(ctx, l.stop)
	defer release()
	if l.cert == nil && l.cfg.Listen == nil {
		l.servePlain(handle)
	} else {
		l.serveNet(handle)
	}
	l.running.Wait()
	l.host.pollers.close()
	return nil
}

// serveNet accepts connections of package net, which TLS needs for its handshake.
func (l *Listener) serveNet(handle Handler) {
	l.accept(func() error {
		s, err := l.acceptNet()
		if err == nil {
			l.running.Add(1)
			go l.serveSocket(s, handle)
		}
		return err
	})
}

// serveSocket starts a connection of serveNet.
func (l *Listener) serveSocket(s *socket, handle Handler) {
	l.active.Add(1)
	t, key, err := l.prepare(s)
	if err != nil {
		l.endConn()
		return
	}
	s.release = func() { l.limit.release(key) }
	c, err := l.host.takeConn(s.Conn, s.remote)
	if err != nil {
		l.log.Error("connection cannot be served", "listener", l.cfg.Name, "remote", s.remote, "err", err)
		_ = s.Close()
		l.endConn()
		return
	}
	c.tls, c.client, c.end = t, key, l.endConn
	s.attach(c)
	c.run(handle)
}

// endConn records that a connection of Serve has ended.
func (l *Listener) endConn() {
	l.active.Add(-1)
	l.running.Done()
}

// prepare completes the steps before the first byte of the client's protocol. On success the caller must release key.
// On failure the connection is closed and counted.
func (l *Listener) prepare(s *socket) (t *tls.Conn, key netip.Addr, err error) {
	defer func() {
		if err != nil {
			_ = s.Conn.Close()
		}
	}()
	s.remote, key, err = l.admit(s.Conn, s.remote)
	if err != nil || l.cert == nil {
		return nil, key, err
	}
	t, err = l.shakeHands(s)
	if err != nil {
		l.limit.release(key)
	}
	return t, key, err
}

// runRecovered runs a step of the handshake and converts a panic to an error.
func (l *Listener) runRecovered(remote netip.AddrPort, step func() error) (err error) {
	defer func() {
		if v := recover(); v != nil {
			l.host.panicked(&Conn{remote: remote}, v)
			err = fmt.Errorf("handshake panicked: %v", v)
		}
	}()
	return step()
}

// admit reads the PROXY header, if the port has one, and reserves a connection under the limits. The caller releases
// it by key. admit returns the client's address, as far as it is known, and counts a refusal.
func (l *Listener) admit(conn io.ReadCloser, peer netip.AddrPort) (remote netip.AddrPort, key netip.Addr, err error) {
	remote = peer
	if l.cfg.ProxyProtocol {
		err = l.runRecovered(peer, func() (err error) {
			remote, err = l.readProxy(conn, peer)
			return err
		})
		if err != nil {
			l.refusedProxy.Add(1)
			l.refused(remote, logs.ReasonProxyHeader, err)
			return remote, key, err
		}
	}
	if !contains(l.cfg.TrustedProxies, remote.Addr()) {
		key = limit.OriginOf(remote.Addr())
	}
	if err = l.limit.takeSocket(key); err != nil {
		l.refusedAtLimit(remote, err)
	}
	return remote, key, err
}

// readProxy returns the address in the PROXY header, or the peer's address when the header has none.
func (l *Listener) readProxy(conn io.ReadCloser, peer netip.AddrPort) (netip.AddrPort, error) {
	if !contains(l.cfg.TrustedProxies, peer.Addr()) {
		return peer, fmt.Errorf("%w: add %v to listeners.%s.trusted_proxies if it is a proxy of yours", ErrUntrustedPeer,
			peer.Addr(), l.cfg.Name)
	}
	remote := peer
	err := l.runWithTimeout(conn, l.cfg.ProxyTimeout, 0, func() error {
		addr, ok, err := readProxyHeader(conn)
		if ok {
			remote = addr
		}
		return err
	})
	return remote, err
}

// runWithTimeout runs a step of the handshake. It closes the connection when the step takes too long or the listener is
// closed. Earlier steps have spent a part of the limit.
func (l *Listener) runWithTimeout(conn io.Closer, limit, spent time.Duration, step func() error) (err error) {
	l.mu.Lock()
	if l.preparing == nil {
		l.mu.Unlock()
		return net.ErrClosed
	}
	l.preparing[conn] = struct{}{}
	l.mu.Unlock()
	timer := time.AfterFunc(limit-spent, func() { _ = conn.Close() })
	defer func() { // also after a panic
		if !timer.Stop() {
			err = fmt.Errorf("%w after %v", ErrHandshakeTimeout, limit)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.preparing, conn)
	}()
	return step()
}
