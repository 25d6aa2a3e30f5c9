package longpoll

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"time"
)

// Protocol is the ALPN name under which members forward requests on the cluster port. They speak HTTP/2, so that
// thousands of waiting reads share one connection.
const Protocol = "madang-polls/1"

const (
	forwardTime      = holdTime + 3*time.Second
	streamsPerSocket = 1 << 16
	socketsPerMember = 4
	memberIdleTime   = time.Minute
)

var errUnreachable = errors.New("cannot reach the node that has this connection; repeat the request")

// Cluster is the way to the other nodes.
type Cluster interface {
	IsMember(node string) bool
	Dial(ctx context.Context, node, protocol string) (net.Conn, error)
	// Listener accepts the connections of members. Their RemoteAddr is the name of the member.
	Listener(protocol string) net.Listener
}

// openMembers makes the server and the client for other nodes.
func (s *Server) openMembers() {
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true) // the cluster port has done the TLS handshake
	s.fromMembers = &http.Server{
		Handler: http.HandlerFunc(s.serveMember), Protocols: protocols,
		ReadHeaderTimeout: forwardTime, IdleTimeout: 2 * memberIdleTime,
		HTTP2:    &http.HTTP2Config{MaxConcurrentStreams: streamsPerSocket},
		ErrorLog: slog.NewLogLogger(s.cfg.Logger.Handler(), slog.LevelDebug),
	}
	s.toMembers = &http.Transport{
		DialContext: s.dial, Protocols: protocols, DisableCompression: true,
		MaxConnsPerHost: socketsPerMember, IdleConnTimeout: memberIdleTime,
	}
}

// Run serves the requests that other nodes forward, until Close.
func (s *Server) Run() { _ = s.fromMembers.Serve(s.cfg.Cluster.Listener(Protocol)) }

// serveMember answers a forwarded request. It checks the membership again, since a connection outlasts a removal.
func (s *Server) serveMember(w http.ResponseWriter, r *http.Request) {
	if !s.cfg.Cluster.IsMember(r.RemoteAddr) {
		panic(http.ErrAbortHandler)
	}
	body, q, err := readRequest(r)
	if err == nil {
		body, err = s.execute(r.Context(), q)
	}
	s.respond(w, body, err)
}

// forward sends the body of a request to the node that has its connection, and returns the body of the response. It
// reads that whole, so that a slow client does not delay the others on the shared connection.
func (s *Server) forward(ctx context.Context, node string, body []byte) ([]byte, error) {
	if !s.cfg.Cluster.IsMember(node) {
		return nil, errEnded
	}
	ctx, cancel := context.WithTimeout(ctx, forwardTime)
	defer cancel()
	to := url.URL{Scheme: "http", Host: hex.EncodeToString([]byte(node)), Path: "/"} // a name may have a colon
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(body))
	if err != nil {
		return nil, errUnreachable
	}
	response, err := s.toMembers.RoundTrip(r)
	if err != nil {
		s.cfg.Logger.Debug("cannot forward a request of MQTT over HTTP", "node", node, "err", err)
		return nil, errUnreachable
	}
	defer response.Body.Close()
	body, err = io.ReadAll(io.LimitReader(response.Body, maxResponse))
	if err == nil && response.StatusCode == http.StatusOK {
		return body, nil
	}
	for refusal, status := range statuses {
		if status == response.StatusCode {
			return nil, refusal
		}
	}
	return nil, errUnreachable
}

// dial connects to the node whose name forward has put into an address.
func (s *Server) dial(ctx context.Context, _, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	node, err := hex.DecodeString(host)
	if err != nil {
		return nil, err
	}
	return s.cfg.Cluster.Dial(ctx, string(node), Protocol)
}
