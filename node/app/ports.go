package app

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/api/ops"
	"github.com/madang-chat/madang/broker/longpoll"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/web"
)

// webServer is a listener for HTTP.
type webServer struct {
	name     string
	listener *transport.Listener
	http     *http.Server
	ws       *transport.WebSocketHandler // only on the web listener
	polls    *longpoll.Server            // likewise
	api      *api.API                    // likewise
}

func (s *webServer) start(a *App) {
	if s == nil {
		return
	}
	if s.polls != nil {
		a.running.Go(s.polls.Run)
	}
	ln := s.listener.NetListener() // not in the goroutine, which may start only after Stop
	a.running.Go(func() {
		if err := s.http.Serve(ln); err != nil && !errors.Is(err, http.ErrServerClosed) && a.ctx.Err() == nil {
			a.log.Error("listener ended", "listener", s.name, "err", err)
		}
	})
}

// stop closes the listener. Running requests get stopGrace to end.
func (s *webServer) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stopGrace)
	defer cancel()
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.http.Close()
	}
	return errors.Join(err, s.listener.Close())
}

// openPorts opens every configured listener, so that New fails if an address is in use.
func (a *App) openPorts(o *Options) error {
	c := a.cfg
	a.onStop("work", a.stopWork)
	for _, p := range []struct {
		name string
		l    *config.Listener
	}{{"mqtt", &c.Listeners.MQTT}, {"mqtts", &c.Listeners.MQTTS}} {
		if p.l.Bind == "" || p.name == "mqtts" && !p.l.TLS() {
			continue
		}
		l, err := transport.Listen(a.listenerConfig(p.name, p.l), a.log.With("component", "transport"))
		if err != nil {
			return err
		}
		a.listeners[p.name] = l
		a.onStop("listener "+p.name, func(context.Context) error { return l.Close() })
	}
	if err := a.openWeb(o); err != nil {
		return err
	}
	return a.openOps()
}

func (a *App) listenerConfig(name string, l *config.Listener) transport.ListenerConfig {
	c := transport.ListenerConfig{
		Name: name, Bind: l.Bind, CertFile: l.CertFile, KeyFile: l.KeyFile, ProxyProtocol: l.ProxyProtocol,
		TrustedProxies: prefixes(l.TrustedProxies), Total: a.places,
		PerAddress: a.cfg.Limits.ConnectionsPerAddress, QueueLimit: queueLimit(a.cfg), SendBuffer: sendBuffer, Refusals: a.refusals,
		Events: a.events, Traffic: a.broker.Traffic, Listen: a.listen, Admission: a.broker.Admission(),
		Backends: a.backends.Backends,
	}
	if l.HasACME() {
		c.CertFile, c.KeyFile, c.ConfigForClient = acmeFile(a.cfg), acmeFile(a.cfg), a.acme.ConfigForClient
	}
	return c
}

// sendBuffer is the kernel's send buffer of one client. The kernel doubles it for its own overhead. Without a limit the
// buffer grows to 4 MB for a client that never reads. That memory is outside all budgets, and a QoS 0 subscriber that
// disconnects loses its content. 512 KB in flight still allow 2.5 MB/s to the other side of the world.
const sendBuffer = 256 << 10

func (a *App) openWeb(o *Options) error {
	c := a.cfg
	if c.Listeners.Web.Bind == "" {
		return nil
	}
	log := a.log.With("component", "transport")
	lc := a.listenerConfig("web", &c.Listeners.Web.Listener)
	l, err := transport.Listen(lc, log)
	if err != nil && c.IsCopy && c.Source("listeners.web.bind").Layer != config.Flag { // as beside another drill
		lc.Bind = config.AnyLoopbackPort
		l, err = transport.Listen(lc, log)
	}
	if err != nil {
		return err
	}
	trusted := prefixes(c.Listeners.Web.TrustedProxies)
	ws := transport.NewWebSocketHandler(transport.WSConfig{
		Origins: c.Listeners.Web.Origins, NodeOrigins: a.otherOrigins, TrustedProxies: trusted, ReadLimit: readLimit(c),
		QueueLimit: queueLimit(c), PerAddress: c.Limits.ConnectionsPerAddress, // behind a proxy, only it knows the client
		Events: a.events, Refuse: api.Refuse, Refusals: a.refusals, Busy: a.broker.Busy, Admission: a.broker.Admission(),
		Traffic: lc.Traffic, Compression: transport.Compression(c.Listeners.Web.Compression),
	}, a.broker.Serve, log)
	h, err := api.New(api.Config{
		Calls: a.calls, Table: a.table, Ready: a, Rules: a.rules, Live: a.broker, Plain: a.broker, Version: a.version, Logger: a.log, Quotas: a.quotas.users, Addresses: a.quotas.addresses,
		Events: a.events, Files: a.uploads, Tracer: a.inspect, Refusals: a.refusals, Discard: func() int64 { return a.limits().Packet },
		OnAPIKey: a.backends.RecordUse, CDN: a.cdn, SSO: a.sso,
		Shared: func(addr netip.Addr) bool {
			return slices.ContainsFunc(trusted, func(p netip.Prefix) bool { return p.Contains(addr.Unmap()) })
		},
		Address:     func(r *http.Request) netip.Addr { return transport.ClientAddr(r, trusted).Addr() },
		AllowOrigin: ws.AllowOrigin, Members: a, Alerts: a, Barrier: a.barrier, Unready: a.unreadyForProxy,
		Accounts:   accountsOf(&c.Auth),
		LazyRoutes: o.LazyRoutes, Streams: a.streams, Logins: a.accounts, Transfer: a.transfer,
		LineageID:   a.secrets.LineageID,
		BufferBytes: a.memory.budget.Load().Bytes / httpParts,
	})
	if err != nil {
		return errors.Join(err, l.Close())
	}
	polls := longpoll.New(longpoll.Config{
		Node: a.nodeName(), Clients: ws, Total: a.places, Cluster: a.node, Refuse: api.Refuse, Logger: log,
	})
	front := &api.Front{MQTT: ws, Polls: polls, API: h}
	if c.Listeners.Web.Pages {
		pages := web.New(deskOrigins(c))
		pages.Nodes = a.allOrigins
		front.Pages = pages
	}
	if c.Auth.Trust {
		known := hostsOf(c, c.Listeners.Web.Bind)
		front.AllowHost = known.allow
	}
	a.web = &webServer{name: "web", listener: l, http: transport.NewHTTPServer(front), ws: ws, polls: polls, api: h}
	if !c.Listeners.Web.ProxyProtocol { // the PROXY header has given the address
		a.web.http.Handler = transport.WarnOfForwarded(a.web.http.Handler, "web", trusted, a.events)
	}
	a.web.http.IdleTimeout, a.web.http.ConnState = webIdleTime, l.TrackIdle
	l.OfferHTTP2(a.web.http, api.Refuse)
	a.web.http.ErrorLog = slog.NewLogLogger(log.Handler(), slog.LevelDebug)
	a.web.http.RegisterOnShutdown(h.EndStreams)
	a.web.http.RegisterOnShutdown(polls.EndRequests)
	a.onStop("listener web", func(ctx context.Context) error { return a.web.stop(ctx) })
	return nil
}

// webIdleTime is how long the web listener keeps a connection between two requests. A load balancer must close first,
// or it sends requests into closed connections. Cloudflare waits for 900 s. Idle connections count against
// limits.connections and limits.connections_per_address, but give way to new ones.
const webIdleTime = 920 * time.Second

func accountsOf(c *config.Auth) api.Accounts {
	password := "none"
	switch {
	case c.Trust:
		password = "any"
	case c.UsersFile != "" || c.Register != "closed" || c.HasHook():
		password = "needed"
	}
	accounts := api.Accounts{Password: password, Register: c.Register, Guest: c.Guest == "read"}
	if password == "needed" {
		accounts.MinPasswordLength = c.MinPasswordLength
	}
	switch {
	case c.OIDC.Issuer == "":
	case c.OIDC.PasswordForm:
		accounts.SSO = "offered"
	default:
		accounts.SSO = "only"
	}
	return accounts
}

func (a *App) openOps() error {
	c := a.cfg
	if c.Listeners.Ops.Bind == "" {
		return nil
	}
	log := a.log.With("component", "ops")
	if err := a.loadOpsAccess(); err != nil {
		return err
	}
	oc := ops.Config{Node: health{a}, Alerts: a.Alerts, Digester: a.store, Metrics: a.metrics, Access: a.reloads.opsAccess.Load, Logger: log}
	if c.Listeners.Ops.TokenFile == "" && c.Listeners.Ops.ClientCAFile == "" {
		known := hostsOf(c, c.Listeners.Ops.Bind)
		oc.AllowHost = known.allow
	}
	lc := a.listenerConfig("ops", &c.Listeners.Ops.Listener)
	lc.Total, lc.MaxConnections = nil, opsConnections // operators can connect while clients hold every slot
	lc.Admission = nil
	lc.AskClientCert = c.Listeners.Ops.ClientCAFile != ""
	l, err := transport.Listen(lc, log)
	if err != nil {
		return err
	}
	oc.Page = web.NewStatus()
	h := ops.New(oc)
	a.ops = &webServer{name: "ops", listener: l, http: transport.NewHTTPServer(h)}
	a.ops.http.WriteTimeout = 0 // profiles take as long as their request asks
	a.ops.http.ErrorLog = slog.NewLogLogger(log.Handler(), slog.LevelDebug)
	a.onStop("listener ops", func(ctx context.Context) error { return a.ops.stop(ctx) })
	return nil
}

// stopWork stops the broker and its connections first, then the background jobs.
func (a *App) stopWork(ctx context.Context) error {
	a.announceStop(ctx)
	a.handOver(ctx) // early, so that the publishes of clients on other nodes do not wait for a leader that shuts down
	a.broker.Stop(ctx)
	a.cancel()
	if a.web != nil {
		a.web.ws.Wait()
		a.web.polls.Close()
	}
	a.running.Wait()
	a.programCalls.wait()
	return nil
}
