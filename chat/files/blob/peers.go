package blob

import (
	"cmp"
	"context"
	"encoding/hex"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage/command"
)

// Protocol is the ALPN name under which members speak HTTP/1.1 on the cluster port.
const Protocol = "madang-files/1"

// The requests of this package. The query names a file by ns, room and id.
const (
	bytesPath   = "/bytes"   // GET, HEAD: the file, or with thumb its thumbnail
	fetchPath   = "/fetch"   // POST: make sure that the node has a good copy; see serveFetch
	missingPath = "/missing" // GET: the number of files that the node lacks
)

const (
	answerPatience = 5 * time.Second  // for another node to begin its answer
	readPatience   = 10 * time.Second // for its next bytes
	writePatience  = time.Minute      // for it to take more bytes; its own client may be slow
	idleTime       = 30 * time.Second
	idlePerNode    = 4
	avoidTime      = time.Minute // how long a node is asked last after it did not answer
)

// openPeers makes the server and the client for other members.
func (s *Store) openPeers() {
	s.mux = http.NewServeMux()
	s.mux.HandleFunc("GET "+bytesPath, s.serveBytes)
	s.mux.HandleFunc("POST "+fetchPath, s.serveFetch)
	s.mux.HandleFunc("GET "+missingPath, s.serveMissing)
	s.server = &http.Server{
		Handler: http.HandlerFunc(s.serveMember), ReadHeaderTimeout: readPatience, IdleTimeout: 2 * idleTime,
		BaseContext: func(net.Listener) context.Context { return s.ctx },
		ErrorLog:    slog.NewLogLogger(s.log.Handler(), slog.LevelWarn),
	}
	s.transport = &http.Transport{
		DialContext: s.dial, DisableCompression: true, MaxIdleConnsPerHost: idlePerNode, IdleConnTimeout: idleTime,
	}
}

// Handle registers a handler for requests that other members send with Ask. pattern is that of an http.ServeMux. The
// RemoteAddr of a request is the name of the member.
func (s *Store) Handle(pattern string, h http.Handler) { s.mux.Handle(pattern, h) }

// Ask sends a request to another member. It uses only the path and the query of r.URL. ctx bounds the request and the
// reading of its answer, whose body the caller closes.
func (s *Store) Ask(ctx context.Context, node string, r *http.Request) (*http.Response, error) {
	r = r.Clone(ctx)
	r.URL.Scheme, r.URL.Host = "http", hex.EncodeToString([]byte(node)) // the name of a node may have a colon
	r.Host, r.RequestURI = "", ""
	return s.transport.RoundTrip(r)
}

// dial connects to the node whose name Ask has put into an address.
func (s *Store) dial(ctx context.Context, _, address string) (net.Conn, error) {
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

// serveMember answers a request of another node. It checks the membership again, since a connection outlasts a removal.
func (s *Store) serveMember(w http.ResponseWriter, r *http.Request) {
	if !s.cfg.Cluster.IsMember(r.RemoteAddr) || !s.enter() {
		panic(http.ErrAbortHandler)
	}
	defer s.running.Done()
	s.mux.ServeHTTP(w, r)
}

// newRequest returns a request about a file. flags are further names in its query.
func newRequest(method, path string, k command.FileKey, flags ...string) *http.Request {
	query := url.Values{"ns": {k.Room.NS}, "room": {k.Room.Room}, "id": {k.ID}}
	for _, flag := range flags {
		query.Set(flag, "")
	}
	return &http.Request{Method: method, URL: &url.URL{Path: path, RawQuery: query.Encode()}, Header: http.Header{}}
}

// keyOf returns the file that a query of newRequest names.
func keyOf(query url.Values) command.FileKey {
	return command.FileKey{Room: command.RoomKey{NS: query.Get("ns"), Room: query.Get("room")}, ID: query.Get("id")}
}

// sources returns the other voters in random order. Those that did not answer lately come last.
func (s *Store) sources() []string {
	others, _ := s.voters()
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	recent := clock.UnixMilli() - avoidTime.Milliseconds()
	s.mu.Lock()
	defer s.mu.Unlock()
	slices.SortStableFunc(others, func(a, b string) int {
		return cmp.Compare(max(s.failedAt[a], recent), max(s.failedAt[b], recent))
	})
	return others
}

func (s *Store) noteFailure(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failedAt[node] = clock.UnixMilli()
}
