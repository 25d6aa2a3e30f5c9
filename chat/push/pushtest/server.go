// Package pushtest has strict mocks of the push services: Web Push, FCM and APNs. They speak HTTP/2 over TLS, in memory in
// simulated time and on loopback otherwise. A request that breaks a rule of its service fails the test.
//
// The mocks follow the services' public documents and share no code with package provider.
package pushtest

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

// Push is a valid request that a mock has received.
type Push struct {
	Device      string
	At          time.Time
	Header      http.Header
	Raw         []byte // the body; for Web Push after decryption
	Title, Body string
	Tag         string
	Payload     Payload
	Status      int // of the mock's response; 0 = none
}

// Payload is the part of a push that apps read.
type Payload struct {
	Type      string          `json:"type"`
	Namespace string          `json:"namespace"`
	User      string          `json:"user"`
	Room      string          `json:"room"`
	Seq       uint64          `json:"seq"`
	Badge     int             `json:"badge"`
	Message   json.RawMessage `json:"message"`
	Data      json.RawMessage `json:"data"`
	Tag       string          `json:"tag"`
	IsEdit    bool            `json:"edited"`
	From      string          `json:"from"`
	InvitedTo string          `json:"invited_to"`
}

// Reply is a response of a mock. The zero value accepts the push.
type Reply struct {
	Status int
	Header http.Header
	Body   string
	Hang   bool // send no response until the client gives up
}

// Server is what all mocks share.
type Server struct {
	URL    string
	CAFile string // has the server's certificate

	t        testing.TB
	dir      string
	accepted Reply
	closing  chan struct{}
	server   *httptest.Server
	renewed  atomic.Pointer[tls.Config] // set by UseCertificate

	mu     sync.Mutex
	pushes []Push
	reply  func(Push) Reply
	conns  int
}

func newServer(t testing.TB, accepted Reply) *Server {
	return &Server{t: t, dir: t.TempDir(), accepted: accepted, closing: make(chan struct{})}
}

func (s *Server) start(h http.Handler) {
	s.t.Helper()
	srv := sim.UnstartedServer(s.t, h)
	srv.EnableHTTP2 = true
	srv.TLS = &tls.Config{Certificates: []tls.Certificate{certificateFor(srv.Listener.Addr())}}
	srv.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.renewed.Load(), nil }
	srv.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	srv.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.conns++
		}
	}
	srv.StartTLS()
	s.t.Cleanup(func() {
		close(s.closing)
		srv.CloseClientConnections()
	})
	s.server, s.URL = srv, srv.URL
	s.CAFile = s.writeFile("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: srv.Certificate().Raw}))
}

// UseCertificate replaces the server's certificate, and closes its connections. CAFile does not change.
func (s *Server) UseCertificate(cert tls.Certificate) {
	s.renewed.Store(&tls.Config{Certificates: []tls.Certificate{cert}, NextProtos: []string{"h2"}})
	s.server.CloseClientConnections()
}

func (s *Server) writeFile(name string, content []byte) string {
	s.t.Helper()
	path := filepath.Join(s.dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		s.t.Fatal(err)
	}
	return path
}

// ReplyWith sets the function that answers valid requests; nil accepts all. f runs concurrently, and may wait.
func (s *Server) ReplyWith(f func(Push) Reply) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reply = f
}

// ReplyNext answers the next requests with these replies, and accepts the later ones.
func (s *Server) ReplyNext(replies ...Reply) {
	s.ReplyWith(func(Push) (r Reply) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if len(replies) > 0 {
			r, replies = replies[0], replies[1:]
		}
		return r
	})
}

// Requests returns all valid requests so far, also those that got a refusal.
func (s *Server) Requests() []Push {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.pushes)
}

// Pushes returns the accepted pushes for a device, or for all devices with "".
func (s *Server) Pushes(device string) []Push {
	return slices.DeleteFunc(s.Requests(), func(p Push) bool { return p.Status/100 != 2 || device != "" && p.Device != device })
}

// Connections returns the number of connections that clients have opened.
func (s *Server) Connections() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conns
}

// readBody returns the body of a POST by HTTP/2. It returns false for other methods or protocols, and for a cancelled request.
func (s *Server) readBody(w http.ResponseWriter, r *http.Request) ([]byte, bool) {
	if r.Method != http.MethodPost || r.ProtoMajor != 2 {
		s.reject(w, fmt.Errorf("%s by %s", r.Method, r.Proto))
		return nil, false
	}
	body, err := io.ReadAll(r.Body)
	return body, err == nil
}

// reject fails the test for a request that no correct sender makes.
func (s *Server) reject(w http.ResponseWriter, err error) {
	s.t.Errorf("the mock of a push service got an invalid request: %v", err)
	w.WriteHeader(http.StatusBadRequest)
}

// answer records a valid request and responds to it.
func (s *Server) answer(w http.ResponseWriter, r *http.Request, p Push) {
	p.At, p.Header = clock.Now(), r.Header
	s.mu.Lock()
	f := s.reply
	s.mu.Unlock()
	var reply Reply
	if f != nil {
		reply = f(p)
	}
	if reply.Status == 0 && !reply.Hang {
		reply = s.accepted
	}
	p.Status = reply.Status
	s.mu.Lock()
	s.pushes = append(s.pushes, p)
	s.mu.Unlock()
	if reply.Hang {
		select {
		case <-r.Context().Done():
		case <-s.closing:
		}
		panic(http.ErrAbortHandler)
	}
	reply.write(w)
}

func (r Reply) write(w http.ResponseWriter) {
	maps.Copy(w.Header(), r.Header)
	w.WriteHeader(r.Status)
	_, _ = io.WriteString(w, r.Body) // the client may be gone
}

// strictJSON refuses fields that the service does not know.
func strictJSON(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(into)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
