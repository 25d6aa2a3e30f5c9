package longpoll

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"github.com/madang-chat/madang/broker/transport"
)

// contentType lets a client distinguish a response of a node from the page of a captive portal.
const contentType = "application/mqtt"

// Config has the parts that a Server needs. All are required.
type Config struct {
	Node string
	// Clients admits and serves the connections, under the limits and origins of WebSocket.
	Clients *transport.WebSocketHandler
	// Total limits the connections together with the sockets of the node.
	Total   *transport.Total
	Cluster Cluster
	Refuse  func(w http.ResponseWriter, status int, why string)
	Logger  *slog.Logger
}

// Server answers the requests of clients, and those that other nodes forward. It is safe for concurrent use.
type Server struct {
	cfg         Config
	fromMembers *http.Server
	toMembers   *http.Transport

	holding    context.Context // ends with EndRequests
	endHolding context.CancelFunc

	mu    sync.Mutex
	pipes map[string]*pipe // by id
}

// New returns a Server. Run serves other nodes.
func New(cfg Config) *Server {
	s := &Server{cfg: cfg, pipes: map[string]*pipe{}}
	s.holding, s.endHolding = context.WithCancel(context.Background())
	s.openMembers()
	return s
}

// EndRequests ends the waiting requests of the web port, so that it can shut down. Their clients can still read their
// last packets through another node.
func (s *Server) EndRequests() { s.endHolding() }

// Close ends the requests between nodes and frees all connections. Call it after the broker has closed them.
func (s *Server) Close() {
	s.endHolding()
	s.mu.Lock()
	pipes := slices.Collect(maps.Values(s.pipes))
	s.mu.Unlock()
	for _, p := range pipes {
		p.leave()
	}
	_ = s.fromMembers.Close()
	s.toMembers.CloseIdleConnections()
}

// ServeHTTP answers a request of a client.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !s.cfg.Clients.AdmitOrigin(w, r) {
		return
	}
	if r.Method != http.MethodPost {
		w.Header().Set("Allow", http.MethodPost)
		s.cfg.Refuse(w, http.StatusMethodNotAllowed, "this address carries MQTT for the client library; use POST")
		return
	}
	body, q, err := readRequest(r)
	if err != nil {
		s.respond(w, nil, err)
		return
	}
	if q.verb == "open" {
		s.open(w, r)
		return
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(s.holding, cancel)()
	if q.node == s.cfg.Node {
		body, err = s.execute(ctx, q)
	} else {
		body, err = s.forward(ctx, q.node, body)
	}
	transport.SetPolling(r, err == nil && q.offset > 0 && q.verb != "close") // A refused client stays at offset 0.
	s.respond(w, body, err)
}

var errIncomplete = errors.New("the body did not arrive in time; repeat the request")

func readRequest(r *http.Request) ([]byte, request, error) {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxLine+maxSend+1))
	if err != nil {
		return nil, request{}, errIncomplete
	}
	q, err := parseRequest(body)
	return body, q, err
}

func (s *Server) open(w http.ResponseWriter, r *http.Request) {
	id := newID(s.cfg.Node)
	isOpen := s.cfg.Clients.Carry(w, r, s.cfg.Total, func(release func()) net.Conn {
		p := newPipe(r.TLS != nil, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			delete(s.pipes, id)
			release()
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		s.pipes[id] = p
		return p
	})
	if isOpen {
		s.respond(w, []byte(id), nil)
	}
}

// execute runs a request for a connection of this node, and returns the body of the response.
func (s *Server) execute(ctx context.Context, q request) ([]byte, error) {
	s.mu.Lock()
	p := s.pipes[q.id]
	s.mu.Unlock()
	switch {
	case p == nil:
		return nil, errEnded
	case q.verb == "read":
		return p.read(ctx, q.offset)
	}
	taken, err := p.send(ctx, q.offset, q.data, q.verb == "close")
	return strconv.AppendInt(nil, taken, 10), err
}

// statuses has the status of each error of a request.
var statuses = map[error]int{
	errMalformed:   http.StatusBadRequest,
	errIncomplete:  http.StatusRequestTimeout,
	errOffset:      http.StatusConflict,
	errEnded:       http.StatusGone,
	errUnreachable: http.StatusFailedDependency, // for a 5xx, a balancer might take this healthy node out of service
}

func (s *Server) respond(w http.ResponseWriter, body []byte, err error) {
	if err != nil {
		s.cfg.Refuse(w, statuses[err], err.Error())
		return
	}
	h := w.Header()
	h.Set("Content-Type", contentType)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Cache-Control", "private, no-store, no-transform")
	h.Set("X-Content-Type-Options", "nosniff")
	_, _ = w.Write(body) // the client repeats a request whose response is lost
}
