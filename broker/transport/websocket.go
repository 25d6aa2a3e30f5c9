package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"

	"github.com/madang-chat/madang/broker/gate"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
)

const (
	defaultReadLimit    = 16<<20 + 64<<10
	defaultPingInterval = 30 * time.Second
	defaultHandshake    = 10 * time.Second
	closeGrace          = time.Second // grace time for a client that broke the protocol or sent a close frame
	maxMissedPings      = 2
)

// errPeerClosed ends frameReader.feed after the client's close frame.
var errPeerClosed = errors.New("websocket: closed by the client")

// WSConfig configures a WebSocketHandler. The zero value allows pages of the same origin.
type WSConfig struct {
	Name string // for logs; default "ws"
	// allowed origins besides the same one: https://chat.example.com, localhost for any port of this machine, * for all
	Origins        []string
	NodeOrigins    func() []string // web origins of the cluster's other nodes, whose pages are allowed too; nil = none
	OriginsKey     string          // the configuration key named in refusals; default listeners.web.origins
	TrustedProxies []netip.Prefix  // peers whose X-Forwarded-For header is used
	ReadLimit      int64           // largest message in bytes, over all its frames; default 16 MiB + 64 KiB
	PingInterval   time.Duration   // default 30 s; the connection is closed when the client sends nothing after two pings
	Handshake      time.Duration   // limit for writing the response to the upgrade; default 10 s
	QueueLimit     int             // hard limit of the outgoing queue in bytes; default DefaultQueueLimit
	MaxConnections int             // 0 = no limit
	PerAddress     int             // connections per client address (IPv6: per /64); 0 = no limit
	Compression    Compression     // the clients that may use permessage-deflate
	Refusals       *limit.Refusals // counts the clients that a limit refuses; nil = not counted
	Events         *logs.Events    // nil = not recorded

	// Busy returns after how long a refused client should retry, while no more clients can connect; 0 or nil =
	// clients can connect.
	Busy func() time.Duration
	// Admission queues the clients of Carry. If it is nil, they do not wait.
	Admission *gate.Admission
	Traffic   func() uint64 // see ListenerConfig.Traffic

	// Refuse answers a request that is not an acceptable handshake; default http.Error.
	Refuse func(w http.ResponseWriter, status int, why string)
}

// WebSocketStats contains counters since the start, and the current number of connections in Active.
type WebSocketStats struct {
	Active        int64
	Accepted      int64
	RefusedOrigin int64
	RefusedOther  int64 // no subprotocol, no upgrade, above a limit
	PingTimeouts  int64
	Panics        int64
}

// WebSocketHandler answers the WebSocket handshake of MQTT clients and runs a function for each connection on its own
// goroutine. It can be registered under any path.
type WebSocketHandler struct {
	cfg      WSConfig
	reads    atomic.Int64 // current value of WSConfig.ReadLimit
	origins  originPolicy
	refused  refusedOrigins
	host     *host
	carried  *host // of the connections of Carry; the listener has counted their bytes
	handle   Handler
	upgrader websocket.Upgrader
	limit    *limiter
	pings    pinger

	mu      sync.Mutex
	ended   bool           // Wait was called: all requests are refused
	running sync.WaitGroup // requests in ServeHTTP and connections; added to under mu

	active, accepted, refusedOrigin, refusedOther atomic.Int64
}

// NewWebSocketHandler returns a handler that runs handle for each MQTT client. The connection is closed when handle
// returns nil or panics. It accepts connections of NetListener and plain TCP connections of any http.Server. It
// cannot serve TLS connections that other code in this process terminated.
func NewWebSocketHandler(cfg WSConfig, handle Handler, log *slog.Logger) *WebSocketHandler {
	if cfg.Name == "" {
		cfg.Name = "ws"
	}
	if cfg.OriginsKey == "" {
		cfg.OriginsKey = "listeners.web.origins"
	}
	if cfg.ReadLimit <= 0 {
		cfg.ReadLimit = defaultReadLimit
	}
	if cfg.PingInterval <= 0 {
		cfg.PingInterval = defaultPingInterval
	}
	if cfg.Handshake <= 0 {
		cfg.Handshake = defaultHandshake
	}
	if cfg.Refuse == nil {
		cfg.Refuse = func(w http.ResponseWriter, status int, why string) { http.Error(w, why, status) }
	}
	h := &WebSocketHandler{
		cfg:     cfg,
		origins: newOriginPolicy(cfg.Origins),
		host:    newHost(cfg.Name, cfg.QueueLimit, cfg.Traffic, log),
		carried: newHost("http", cfg.QueueLimit, nil, log),
		handle:  handle,
		limit:   newLimiter(cfg.MaxConnections, cfg.PerAddress),
		// gorilla uses these buffers only for the handshake; Conn reads and writes the frames.
		upgrader: websocket.Upgrader{
			HandshakeTimeout: cfg.Handshake, ReadBufferSize: 128, WriteBufferSize: 128,
			Subprotocols: []string{"mqtt", "mqttv3.1"},
			CheckOrigin:  func(*http.Request) bool { return true }, // refusal has checked it
			Error: func(w http.ResponseWriter, _ *http.Request, status int, reason error) {
				cfg.Refuse(w, status, reason.Error())
			},
		},
	}
	h.reads.Store(cfg.ReadLimit)
	h.pings.init(cfg.PingInterval)
	return h
}

// SetLimits changes PerAddress and QueueLimit, and ReadLimit for new connections.
func (h *WebSocketHandler) SetLimits(readLimit int64, perAddress, queueLimit int) {
	if readLimit <= 0 {
		readLimit = defaultReadLimit
	}
	h.reads.Store(readLimit)
	h.limit.setPer(perAddress)
	h.host.setLimit(queueLimit)
	h.carried.setLimit(queueLimit)
}

// Stats returns the counters.
func (h *WebSocketHandler) Stats() WebSocketStats {
	return WebSocketStats{
		Active: h.active.Load(), Accepted: h.accepted.Load(), RefusedOrigin: h.refusedOrigin.Load(),
		RefusedOther: h.refusedOther.Load(), PingTimeouts: h.pings.timeouts.Load(), Panics: h.host.panics.Load(),
	}
}

// Wait refuses new requests and returns when every connection has ended. It includes connections that are being
// upgraded, for which http.Server.Shutdown does not wait. Close the connections and the http.Server first.
func (h *WebSocketHandler) Wait() {
	h.mu.Lock()
	h.ended = true
	h.mu.Unlock()
	h.running.Wait()
	h.pings.wait()
	h.host.pollers.close()
}

// enter counts a request. After Wait was called, it refuses the request and returns false.
func (h *WebSocketHandler) enter(w http.ResponseWriter) bool {
	h.mu.Lock()
	hasEnded := h.ended
	if !hasEnded {
		h.running.Add(1)
	}
	h.mu.Unlock()
	if hasEnded {
		h.refusedOther.Add(1)
		w.Header().Set("Connection", "close")
		h.cfg.Refuse(w, http.StatusServiceUnavailable, "the server is shutting down")
	}
	return !hasEnded
}

// ServeHTTP upgrades the connection, or answers with the reason for the refusal.
func (h *WebSocketHandler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !h.enter(w) {
		return
	}
	defer h.running.Done()
	addr := ClientAddr(r, h.cfg.TrustedProxies)
	if status, reason := h.refusal(r); status != 0 {
		if status == http.StatusForbidden {
			h.refusedOrigin.Add(1)
		} else {
			h.refusedOther.Add(1)
		}
		if status == http.StatusUpgradeRequired {
			w.Header().Set("Upgrade", "websocket")
			w.Header().Set("Connection", "Upgrade")
		}
		h.host.log.Debug("websocket refused", "listener", h.cfg.Name, "remote", addr, "status", status, "reason", reason)
		h.cfg.Refuse(w, status, reason)
		return
	}
	key, release := h.reserve(w, addr)
	if release == nil {
		return
	}
	var header http.Header
	extension := h.cfg.Compression.agree(r)
	if extension != "" {
		// gorilla refuses this header only in its canonical spelling, because its own Conn would not implement it.
		header = http.Header{"Sec-WebSocket-Extensions": {extension}}
	}
	up, err := h.upgrader.Upgrade(w, r, header) // writes the response on failure
	if err != nil {
		h.refusedOther.Add(1)
		release()
		return
	}
	c, err := h.adopt(up.NetConn(), addr)
	if err != nil {
		h.refusedOther.Add(1)
		h.host.log.Error("websocket connection cannot be served", "listener", h.cfg.Name, "remote", addr, "err", err)
		_ = up.NetConn().Close()
		release()
		return
	}
	c.client = key
	c.ws.framing, c.ws.frames.mayBeCompressed = framingOf(r.URL.Query()), extension != ""
	h.accepted.Add(1)
	h.active.Add(1)
	// The goroutine of net/http ends here. This frees the request, the response and their buffers.
	// Paho Python sends an Origin too, but no User-Agent. Its pongs are not masked, so a ping would end its connection.
	browser := r.Header.Get("Origin") != "" && r.UserAgent() != ""
	if browser { // they delay the keep-alive of hidden pages; some libraries end a connection at a ping
		h.pings.add(c)
	}
	h.running.Add(1)
	c.end = func() {
		if browser {
			h.pings.remove(c)
		}
		h.active.Add(-1)
		release()
		h.running.Done()
	}
	go c.run(h.handle)
}

// reserve takes a slot for a client, and returns the address under which the client counts. If it has refused the
// client, release is nil.
func (h *WebSocketHandler) reserve(w http.ResponseWriter, addr netip.AddrPort) (key netip.Addr, release func()) {
	if h.cfg.Busy != nil {
		if wait := h.cfg.Busy(); wait > 0 {
			h.refuseAsBusy(w, wait)
			return key, nil
		}
	}
	key = addr.Addr()
	if contains(h.cfg.TrustedProxies, key) {
		key = netip.Addr{} // a proxy that does not send the client's address carries many clients
	}
	release, err := h.limit.acquire(key)
	if err != nil {
		h.refuseAtLimit(w, addr, err)
	}
	return key, release
}

func (h *WebSocketHandler) refuseAsBusy(w http.ResponseWriter, wait time.Duration) {
	h.refusedOther.Add(1)
	h.cfg.Refusals.Add(limit.ConnectQueue)
	w.Header().Set("Retry-After", strconv.FormatInt(int64((wait+time.Second-1)/time.Second), 10))
	w.Header().Set("Connection", "close")
	h.cfg.Refuse(w, http.StatusServiceUnavailable,
		fmt.Sprintf("too many clients are connecting, try again later (%v)", limit.ConnectQueue))
}

func (h *WebSocketHandler) refuseAtLimit(w http.ResponseWriter, addr netip.AddrPort, err error) {
	h.refusedOther.Add(1)
	h.cfg.Refusals.Add(limitOf(err))
	h.cfg.Events.Record(refusal("web", addr, logs.ReasonLimit, err))
	w.Header().Set("Retry-After", "10")
	h.cfg.Refuse(w, http.StatusServiceUnavailable, err.Error())
}

func (h *WebSocketHandler) originRefusal(origin string) string {
	return fmt.Sprintf("pages of origin %q may not connect: %s", origin, originRemedy(origin, h.cfg.OriginsKey))
}

func (h *WebSocketHandler) isNodeOrigin(origin string) bool {
	return h.cfg.NodeOrigins != nil && slices.Contains(h.cfg.NodeOrigins(), origin)
}

// AllowOrigin reports whether pages of an origin may send requests to host. It logs each refused origin once.
func (h *WebSocketHandler) AllowOrigin(origin, host string) bool {
	if h.origins.allow(origin, host) || h.isNodeOrigin(origin) {
		return true
	}
	h.refused.report(h.host.log, origin, h.cfg.OriginsKey)
	return false
}

// refusal returns the status and text for a request that is not an acceptable handshake, or 0.
func (h *WebSocketHandler) refusal(r *http.Request) (int, string) {
	if !websocket.IsWebSocketUpgrade(r) || !r.ProtoAtLeast(1, 1) {
		return http.StatusUpgradeRequired,
			"this address speaks MQTT over WebSocket: connect with an MQTT client, e.g. mqtt.connect(\"ws://host/mqtt\")"
	}
	if origin := r.Header.Get("Origin"); !h.AllowOrigin(origin, r.Host) {
		return http.StatusForbidden, h.originRefusal(origin)
	}
	offered := websocket.Subprotocols(r)
	if !slices.ContainsFunc(h.upgrader.Subprotocols, func(p string) bool { return slices.Contains(offered, p) }) {
		// The offered names are not repeated: pages put tokens there.
		return http.StatusBadRequest, fmt.Sprintf(
			"subprotocol \"mqtt\" is required in Sec-WebSocket-Protocol, it is not among the %d that the client offered", len(offered))
	}
	return 0, ""
}

// adopt returns a Conn for an upgraded connection.
func (h *WebSocketHandler) adopt(nc net.Conn, addr netip.AddrPort) (*Conn, error) {
	var (
		tcp  net.Conn
		sock *socket
		sec  *tls.Conn
	)
	if c, ok := nc.(*http2Conn); ok {
		nc = c.tls
	}
	switch t := nc.(type) {
	case *net.TCPConn:
		tcp = t
	case *socket:
		sock, tcp = t, t.Conn
	case *tls.Conn:
		s, ok := t.NetConn().(*socket)
		if !ok {
			return nil, fmt.Errorf("TLS over %T: use the listener of this package", t.NetConn())
		}
		sec, sock, tcp = t, s, s.Conn
	default:
		return nil, fmt.Errorf("connection is a %T: use the listener of this package", nc)
	}
	c, err := h.host.takeConn(tcp, addr)
	if err != nil {
		return nil, err
	}
	c.tls = sec
	c.ws = &wsConn{frames: frameReader{limit: uint64(h.reads.Load())}}
	if sock != nil {
		sock.attach(c)
	}
	return c, nil
}

var _ http.Handler = (*WebSocketHandler)(nil)
