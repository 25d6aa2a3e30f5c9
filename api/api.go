package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/cdn"
	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/chat/sso"
	growing "github.com/madang-chat/madang/chat/stream"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/internal/panics"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// Paths of the API.
const (
	Base         = "/api/v1"
	OpenAPIPath  = "/api/openapi.json"
	AsyncAPIPath = "/api/asyncapi.json" // messages over MQTT
	DocsPath     = "/api/docs"          // the HTTP calls as a page for people
)

// Readiness reports when a node can answer requests.
type Readiness interface {
	// Ready returns a channel that is closed while the node can answer.
	Ready() <-chan struct{}
}

// Config configures New. The fields up to Ready are required. Other zero values take the default at the end of the
// field's comment.
type Config struct {
	Calls       *calls.Calls
	Logins      *accounts.Service
	Transfer    *transfer.Service
	Table       *rpc.Table // the routes, and the scopes that they need
	Ready       Readiness
	Address     func(*http.Request) netip.Addr                    // client address, for the login back-off; default: RemoteAddr
	Rules       *publish.Rules                                    // rules for publishes; nil = no POST /publish
	Live        Live                                              // takes live values and cheers; nil = no publish of them
	Plain       Plain                                             // rules of plain topics; nil = no publish to them
	Quotas      *quota.Quotas                                     // limits per user or guest address, shared with MQTT; default: no limits
	Addresses   *quota.Quotas                                     // limits per address, shared with MQTT; default: no limits
	Shared      func(netip.Addr) bool                             // whether an address is a proxy that hides its clients; default: no
	OnAPIKey    func(netip.Addr)                                  // gets the address of each call with one; may be nil
	Refusals    *limit.Refusals                                   // counts refusals by limit; default: not counted
	AllowOrigin func(origin, host string) bool                    // whether pages of an origin may call; default: only the node's
	Barrier     func(context.Context) error                       // waits until this node has all acknowledged writes; nil = no wait
	Unready     func(ctx context.Context, needsLeader bool) error // a failed check of /readyz; nil = always ready
	Accounts    Accounts                                          // for clients that show a login form
	LineageID   func() string                                     // for GET /connect; nil = none
	Files       *files.Service                                    // uploads and downloads, whose rows must be in Table; nil = not served
	Streams     *growing.Service                                  // messages that grow, whose rows must be in Table; nil = not served
	CDN         *cdn.Service                                      // its rows must be in Table; nil = nothing is cacheable
	Tracer      Tracer                                            // traces of users, whose row must be in Table; nil = not served
	Members     Members                                           // the cluster, for admins; nil = not served
	SSO         *sso.Service                                      // nil = no single sign-on
	Alerts      Alerts                                            // nil = not served

	DefaultNamespace string        // admins of this namespace may change the cluster; "chat"
	Discard          func() int64  // maximal bytes of a refused body to read and discard; 16 MiB
	BufferBytes      int64         // It lowers the memory for all bodies, and that for large responses; 64 MiB each.
	Version          string        // for the OpenAPI document; "dev"
	ReadyWait        time.Duration // how long a request waits while the node starts; 5 s
	Timeout          time.Duration // for a request; the AckWait of the calls and 5 s
	Logger           *slog.Logger  // default: nothing is logged
	Events           *logs.Events  // nil = not recorded
	// LazyRoutes builds the routes at the first request, for tests. New then reports no conflict between routes.
	LazyRoutes bool
}

const (
	defaultReadyWait = 5 * time.Second
	defaultDiscard   = 16 << 20
)

// API serves all paths below /api. It is safe for concurrent use and need not be closed.
type API struct {
	cfg     Config
	log     *slog.Logger
	mux     *http.ServeMux
	budgets *budgets
	streams *streams
	routes  func() error              // runs buildRoutes once
	times   atomic.Pointer[callTimes] // nil until the routes are built
	doc     *huma.OpenAPI
	bodies  map[string]*huma.Schema // see jsonBodies
	cached  map[string]bool         // see cachedRoutes
	carries map[string]direction    // the routes that carry a file, by the pattern of the mux
	backing atomic.Bool             // a backup is running
	panics  panics.Log

	importing atomic.Bool

	compressed map[string]bool // see compressedRoutes
	compressor *compressor

	// These documents are made for their first request, since that takes longer than the rest of a node's start.
	openAPI func() ([]byte, error)
	async   func() ([]byte, error) // the AsyncAPI document
	page    func() ([]byte, error) // the OpenAPI document as a page for people
}

// New returns the handler for /api.
func New(cfg Config) (*API, error) {
	configureHuma()
	cfg.Version = cmp.Or(cfg.Version, "dev")
	cfg.DefaultNamespace = cmp.Or(cfg.DefaultNamespace, topic.DefaultNamespace)
	cfg.ReadyWait = cmp.Or(cfg.ReadyWait, defaultReadyWait)
	if cfg.Discard == nil {
		cfg.Discard = func() int64 { return defaultDiscard }
	}
	cfg.Timeout = cmp.Or(cfg.Timeout, cfg.Calls.AckWait()+5*time.Second)
	if cfg.Address == nil {
		cfg.Address = remoteAddr
	}
	if cfg.Shared == nil {
		cfg.Shared = func(netip.Addr) bool { return false }
	}
	if cfg.AllowOrigin == nil {
		cfg.AllowOrigin = func(string, string) bool { return false }
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	a := &API{
		cfg: cfg, log: cfg.Logger.With("component", "api"), mux: http.NewServeMux(),
		budgets: newBudgets(), streams: newStreams(cfg.Refusals),
	}
	a.budgets.refusals = cfg.Refusals
	if n := cfg.BufferBytes; n > 0 {
		a.budgets.bodies.limit, a.budgets.answers.limit = min(n, maxBodies), min(n, maxAnswers)
	}
	a.routes = sync.OnceValue(a.buildRoutes)
	if !cfg.LazyRoutes {
		if err := a.routes(); err != nil {
			return nil, err
		}
	}
	return a, nil
}

// buildRoutes fills the mux, and sets the fields that follow from the OpenAPI document.
func (a *API) buildRoutes() error {
	cfg := &a.cfg
	a.carries = map[string]direction{}
	hc := humaConfig(cfg.Version)
	hc.Transformers = append(hc.Transformers, a.countRefusals, a.maskLogins)
	h := humago.NewWithPrefix(a.mux, Base, hc)
	h.UseMiddleware(a.timeCall)
	h.UseMiddleware(a.observe, a.identify, a.passCondition, a.clearCacheAtLogout)
	if err := a.register(h); err != nil {
		return err
	}
	a.times.Store(new(timesOfCalls(h.OpenAPI())))
	var err error
	if a.doc, err = clientDocument(finish(h.OpenAPI())); err != nil {
		return err
	}
	a.bodies, a.cached = jsonBodies(a.doc), cachedRoutes(a.doc)
	a.compressed, a.compressor = compressedRoutes(a.doc), newCompressor()
	a.openAPI = sync.OnceValues(func() ([]byte, error) { return json.Marshal(withRPC(a.doc, cfg.Table)) })
	a.page = sync.OnceValues(func() ([]byte, error) { return describe(a.doc, cfg.Table) })
	a.async = sync.OnceValues(asyncDocument)
	a.mux.HandleFunc("GET "+OpenAPIPath, a.serveOpenAPI)
	a.mux.HandleFunc("GET "+AsyncAPIPath, a.serveAsyncAPI)
	a.mux.HandleFunc("GET "+DocsPath, a.serveDocs)
	return nil
}

// register adds all routes. It fails if a row of the table has the name or the route of another operation, such as one
// of the cluster. Packages huma and http report that by a panic, as they do for two types of the same name.
func (a *API) register(h huma.API) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("cannot make HTTP routes from the table of calls: %v", r)
		}
	}()
	a.registerHealth(h)
	a.registerTokens(h)
	a.registerSSO(h)
	a.registerCalls(h)
	a.registerMessages(h)
	a.registerMessageStream(h)
	a.registerPresence(h)
	a.registerExport(h)
	a.registerFiles(h)
	a.registerEvents(h)
	a.registerTrace(h)
	a.registerPublish(h)
	a.registerCluster(h)
	a.registerAlerts(h)
	for _, item := range h.OpenAPI().Paths {
		for _, op := range operations(item) {
			// The route would otherwise need the scope of that row.
			if row := a.cfg.Table.Find(op.OperationID); row != nil && (row.Method != op.Method || row.Path != op.Path) {
				return fmt.Errorf("the call %s has the name of the route %s %s; rename the call", row.Name, op.Method, op.Path)
			}
		}
	}
	return nil
}

func humaConfig(version string) huma.Config {
	c := huma.DefaultConfig("Madang", version)
	c.Info.Description = "Rooms and messages of a Madang broker. Every refusal is application/problem+json with a code."
	c.OpenAPIPath, c.DocsPath, c.SchemasPath = "", "", ""
	c.CreateHooks = nil // no $schema members in the answers
	c.RejectUnknownQueryParameters = true
	c.Formats = map[string]huma.Format{"application/json": jsonFormat, "json": jsonFormat}
	c.Servers = []*huma.Server{{URL: Base}}
	c.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
		bearer: {Type: "http", Scheme: "bearer", Description: "A token of POST /auth/login, POST /auth/guest or auth.jwt."},
	}
	return c
}

// finish removes responses that huma documents by default but this API never returns. It adds the 403 that a service
// key without the required scope gets, and the 412 of writes.
func finish(doc *huma.OpenAPI) *huma.OpenAPI {
	for _, p := range doc.Paths {
		for _, op := range operations(p) {
			delete(op.Responses, "422") // invalid input is 400 (bad_payload)
			if refused := op.Responses["401"]; len(op.Security) > 0 && op.Responses["403"] == nil && refused != nil {
				forbidden := *refused
				forbidden.Description = http.StatusText(http.StatusForbidden)
				op.Responses["403"] = &forbidden
			}
			if refused := op.Responses["400"]; op.Method != http.MethodGet && refused != nil {
				failed := *refused
				failed.Description = "The condition in If-Match or If-None-Match does not hold, or the call cannot check it."
				op.Responses["412"] = &failed
			}
		}
	}
	return doc
}

func (a *API) serveOpenAPI(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	a.writeDocument(w, a.openAPI)
}

// healthPath is served even while the node starts.
const healthPath = "/health"

type health struct {
	Status string `json:"status" enum:"ok"`
}

type healthRequest struct {
	Check string `query:"check" enum:"ready,leader" doc:"ready: fail when /readyz does; leader: also while behind"`
}

// registerHealth adds a call that shows that this process answers HTTP. Without a check it succeeds during a drain,
// since a supervisor may restart the process when it fails.
func (a *API) registerHealth(h huma.API) {
	huma.Register(h, huma.Operation{
		OperationID: "health", Method: http.MethodGet, Path: healthPath, Tags: []string{"health"},
		Summary: "Whether this process answers, or with a check whether it should get clients",
		Errors:  []int{http.StatusBadRequest, http.StatusInternalServerError, http.StatusServiceUnavailable},
	}, func(ctx context.Context, in *healthRequest) (*answer[health], error) {
		if in.Check != "" && a.cfg.Unready != nil && a.cfg.Unready(ctx, in.Check == "leader") != nil {
			return nil, fail(problem.New(problem.NoQuorum, "This node fails the check %q; /readyz on its ops listener has the reason.", in.Check))
		}
		return &answer[health]{health{"ok"}}, nil
	})
}

func remoteAddr(r *http.Request) netip.Addr {
	ap, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return netip.Addr{}
	}
	return ap.Addr().Unmap()
}
