// Package ops serves the listener for operators: probes, metrics, the state of the cluster and profiles. It shows no
// names of users and changes nothing.
package ops

import (
	"cmp"
	"context"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
)

// Check is one condition of a node's health. It is met if Err is nil.
type Check struct {
	Name string
	Err  error
}

// Node is the part of a node that operators can query. Only Series contacts other nodes.
type Node interface {
	Live(ctx context.Context) []Check  // if a check fails, the node should be restarted
	Ready(ctx context.Context) []Check // if a check fails, the node should get no clients
	Leader() Check                     // fails after some time without a leader
	Capacity() Check                   // fails while the node has no space for more clients
	Cluster() api.ClusterStatus
	Series(ctx context.Context, since int64) api.ClusterSeries // waits up to a second for the other nodes
}

// Digester computes a digest of a room; *storage.Store implements it.
type Digester interface {
	Digest(k storage.RoomKey) (storage.Digest, error)
}

// Config configures New. Node, Digester and Metrics are required.
type Config struct {
	Node             Node
	Alerts           func() api.AlertList // nil = not served
	Digester         Digester
	Metrics          prometheus.Gatherer
	DefaultNamespace string                 // "chat"
	Access           func() *Access         // called for each request; nil = no login
	AllowHost        func(host string) bool // as in Front; nil = every name
	Page             Page                   // nil = no status page
	Logger           *slog.Logger
}

// Page serves the files of the status page. They need no login, since the page itself asks for the token.
type Page interface {
	http.Handler
	Has(r *http.Request) bool
}

// Access says who may use the listener.
type Access struct {
	Tokens    []string       // a request needs one of them as its bearer token; nil = none
	ClientCAs *x509.CertPool // authorities for the required client certificate; nil = none
}

type handler struct {
	cfg Config
	mux *http.ServeMux
}

// New returns the handler of the operator's listener: /livez, /readyz, /metrics, /cluster, /digest and
// /debug/pprof/. None of these changes anything.
func New(cfg Config) http.Handler {
	cfg.DefaultNamespace = cmp.Or(cfg.DefaultNamespace, topic.DefaultNamespace)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	o := &handler{cfg: cfg, mux: http.NewServeMux()}
	o.mux.HandleFunc("GET /livez", o.probe)
	o.mux.HandleFunc("GET /readyz", o.probe)
	o.mux.HandleFunc("GET /cluster/series", o.series)
	o.mux.Handle("GET /metrics", promhttp.HandlerFor(cfg.Metrics, promhttp.HandlerOpts{}))
	o.mux.HandleFunc("GET /cluster", o.cluster)
	if cfg.Alerts != nil {
		o.mux.HandleFunc("GET /cluster/alerts", func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, cfg.Alerts()) })
	}
	o.mux.HandleFunc("GET /digest", o.digest)
	addProfiles(o.mux)
	return o
}

// ServeHTTP checks the host, the certificate and the token, and then answers the request.
func (o *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
	if o.cfg.AllowHost != nil && !o.cfg.AllowHost(r.Host) {
		api.RefuseHost(w, r.Host)
		return
	}
	if o.cfg.Page != nil && o.cfg.Page.Has(r) {
		o.cfg.Page.ServeHTTP(w, r)
		return
	}
	if p := o.admit(r); p != nil {
		if isProbe(r) {
			writeStatus(w, o.checks(r))
			return
		}
		api.WriteProblem(w, p)
		return
	}
	switch found, allow := api.FindRoute(o.mux, r); {
	case found:
		o.mux.ServeHTTP(w, r)
	case allow != "":
		h.Set("Allow", allow)
		p := problem.New(problem.Unsupported, "Only %s is allowed here.", allow)
		p.Status = http.StatusMethodNotAllowed
		api.WriteProblem(w, p)
	default:
		api.WriteProblem(w, problem.New(problem.NotFound,
			"Unknown path; use one of /livez, /readyz?verbose, /metrics, /cluster, /cluster/alerts, /cluster/series, /digest?room=R and /debug/pprof/."))
	}
}

// admit returns a refusal if the caller lacks the required certificate or token.
func (o *handler) admit(r *http.Request) *problem.Problem {
	if o.cfg.Access == nil {
		return nil
	}
	access := o.cfg.Access()
	if access.ClientCAs != nil {
		if err := verify(r.TLS, access.ClientCAs); err != nil {
			o.cfg.Logger.Debug("client certificate refused", "remote", r.RemoteAddr, "err", err)
			return problem.New(problem.Unauthenticated, "A client certificate is required; an authority in "+
				"listeners.ops.client_ca_file must have signed it for client authentication.")
		}
	}
	if len(access.Tokens) == 0 {
		return nil
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	token = strings.TrimPrefix(strings.TrimSpace(token), textfile.Mark) // a shell copies it from the token file
	isSent := func(valid string) bool { return subtle.ConstantTimeCompare([]byte(token), []byte(valid)) == 1 }
	if strings.EqualFold(scheme, "Bearer") && slices.ContainsFunc(access.Tokens, isSent) {
		return nil
	}
	return problem.New(problem.Unauthenticated, "The header is: Authorization: Bearer TOKEN.")
}

// verify checks the certificate of a client.
func verify(state *tls.ConnectionState, authorities *x509.CertPool) error {
	if state == nil || len(state.PeerCertificates) == 0 {
		return errors.New("the client presented no certificate")
	}
	between := x509.NewCertPool()
	for _, c := range state.PeerCertificates[1:] {
		between.AddCert(c)
	}
	_, err := state.PeerCertificates[0].Verify(x509.VerifyOptions{
		Roots: authorities, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		CurrentTime: clock.Now(),
	})
	return err
}

func (o *handler) cluster(w http.ResponseWriter, _ *http.Request) {
	s := o.cfg.Node.Cluster()
	if s.Nodes == nil {
		s.Nodes = []api.ClusterNode{}
	}
	writeJSON(w, s)
}

func (o *handler) series(w http.ResponseWriter, r *http.Request) {
	since, err := strconv.ParseInt(cmp.Or(r.URL.Query().Get("since"), "0"), 10, 64)
	if err != nil || since < 0 {
		api.WriteProblem(w, problem.New(problem.BadPayload, "since must be a time in ms since the epoch, such as the at of a point."))
		return
	}
	writeJSON(w, o.cfg.Node.Series(r.Context(), since))
}

// digest returns the digest of a whole room, with which operators can compare nodes.
func (o *handler) digest(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	k := storage.RoomKey{NS: cmp.Or(q.Get("ns"), o.cfg.DefaultNamespace), Room: q.Get("room")}
	if k.Room != "" && !topic.IsRoom(k.Room) {
		api.WriteProblem(w, problem.New(problem.BadPayload, "%s", topic.BadRoom(k.Room).Detail))
		return
	}
	if !topic.ValidNamespace(k.NS) || k.Room == "" {
		api.WriteProblem(w, problem.New(problem.BadPayload, "room is required, as in /digest?room=general; ns selects the namespace."))
		return
	}
	d, err := o.cfg.Digester.Digest(k)
	switch {
	case errors.Is(err, storage.ErrNoRoom):
		api.WriteProblem(w, problem.New(problem.NotFound, "There is no room %q in %q.", k.Room, k.NS))
	case err != nil:
		o.cfg.Logger.Error("a digest failed", "room", k.NS+"/"+k.Room, "err", err)
		api.WriteProblem(w, problem.New(calls.Internal, ""))
	default:
		writeJSON(w, d)
	}
}

func writeJSON(w http.ResponseWriter, v any) {
	b, err := json.Marshal(v)
	if err != nil {
		api.WriteProblem(w, problem.New(calls.Internal, ""))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(append(b, '\n')) // ignore an error: the client is gone
}
