// Package app builds, starts and stops one node. The madang command runs one node per process; tests run several.
//
//	 clients                                        operators
//	    |                                               |
//	transport.Listener (mqtt, mqtts, web)          ops listener
//	    |            \                                  |
//	 broker.Broker   api.Handler                   api/ops
//	    |    \          |                               |
//	    |   publish.Rules, calls.Calls, auth.Chain      |
//	    |         |                                     |
//	 command.NodeLog (a log of commands)                |
//	    |                                               |
//	 cluster.Node (raft) --applies to--> storage.Store -+
//
// New builds the parts from the bottom up. Stop stops them from the top down.
package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/broker"
	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/cdn"
	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/chat/files/s3"
	"github.com/madang-chat/madang/chat/passwords"
	"github.com/madang-chat/madang/chat/publish"
	"github.com/madang-chat/madang/chat/push"
	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/chat/secrets"
	"github.com/madang-chat/madang/chat/sso"
	"github.com/madang-chat/madang/chat/stream"
	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/cluster/peer"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/hooks/custom"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/hooks/httplogin"
	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/memory"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/node/acme"
	"github.com/madang-chat/madang/node/alert"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/node/inspect"
	"github.com/madang-chat/madang/node/smtp"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/leader"
	"github.com/madang-chat/madang/storage/since"
)

// Options has the parts of a node that are not in its configuration. Most replace its environment, for tests.
type Options struct {
	Logger  *slog.Logger
	Version string    // sent to clients and operators
	Hooks   []any     // of a Go program; see package custom
	FS      vfs.FS    // file system of the store; nil = the operating system's
	Disk    disk.Disk // disk of the log; nil = the operating system's
	// Clock is the wall clock that log time follows; nil = the machine's.
	Clock func() time.Time
	// ShortLog keeps only cluster.trailing_logs entries of the log and truncates it at once. A node that was offline for a
	// moment then needs a snapshot.
	ShortLog bool
	// Level is the newest level that the node reports, so that its cluster stays there; 0 = that of this build.
	// Below since.Floor, it serves only to store data as an older release did.
	Level int
	// Usage returns the free and total bytes of the disk that holds a directory; nil = ask FS.
	Usage func(dir string) (free, total uint64, err error)
	// Memory is the budget that the node keeps. Nodes of tests share a process, and so have none by default.
	Memory memory.Budget
	// Cores is the CPU limit of the node; 0 means none.
	Cores float64
	// Listen opens all ports of the node; nil = TCP of the operating system.
	Listen func(bind string) (net.Listener, error)
	// Calls returns more rows for the table of calls, for tests; nil = none.
	Calls func(*calls.Calls, *storage.Store) []*rpc.Call
	// Dial makes connections to other nodes; nil = the operating system's.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// DialHooks makes connections to webhooks, push services, S3, the before-send hook and the issuer of tokens;
	// nil = the operating system's.
	DialHooks outbound.Dial
	// Pictures configures the making of previews. Tests in simulated time need no child process.
	Pictures picture.Config
	// LazyRoutes builds the HTTP routes at the first request. Most nodes of tests never get one.
	LazyRoutes bool
	// WeakHashes gives new password hashes the lowest cost. It is only for tests.
	WeakHashes bool
}

// App is one node. Start it once, Stop it once.
type App struct {
	cfg     *config.Config
	log     *slog.Logger
	events  *logs.Events
	version string
	listen  func(bind string) (net.Listener, error) // see Options.Listen
	dial    outbound.Dial                           // see Options.DialHooks

	files   int              // number of files that the store may keep open
	fit     int              // client connections that the limit of open files allows, whatever the configuration says
	places  *transport.Total // slots for client connections, with spare ones for connections that are refused
	roster  *roster
	giveWay chan struct{} // 1-buffered: makes stepDown check at once whether to step down

	isUnreachable atomic.Bool // The node gives up its leadership because most voters cannot reach it.

	drainMu        sync.Mutex // It guards drains.
	drains         drainReasons
	askRebalance   *peer.Question[struct{}, struct{}]
	rebalanceAsked chan struct{}

	cleared clearedLives

	backends backends

	backupKeys backup.Keys

	transferFiles int // file descriptors for uploaded files and their transfers between nodes

	store     *storage.Store
	node      *cluster.Node
	blobs     *blob.Store
	bucket    *s3.Bucket     // nil = files stay on the disks
	backup    *backup.Writer // without a Target if backup.url is empty
	auth      *auth.Chain
	passwords *passwords.Watcher
	httpLogin *httplogin.Client // nil without auth.http.url
	reloads   reloads
	calls     *calls.Calls
	writers   *calls.Writers
	cores     float64 // see Options.Cores
	accounts  *accounts.Service
	sso       *sso.Service // nil without auth.oidc.issuer
	transfer  *transfer.Service
	duties    *leader.Duties
	table     *rpc.Table
	uploads   *files.Service
	streams   *stream.Service
	cdn       *cdn.Service
	inspect   *inspect.Service
	rules     *publish.Rules
	custom    custom.Hooks
	follower  *feed.Follower
	webhooks  *webhook.Hooks
	people    *webhook.UserEvents
	before    *beforesend.Client
	push      *push.Service
	broker    *broker.Broker
	pictures  *picture.Maker
	decoders  *turns.Fair[storage.UserKey] // limits the calls of pictures
	metrics   *prometheus.Registry
	quotas    quotas
	refusals  *limit.Refusals
	limited   atomic.Pointer[config.Config] // the configuration whose limits are in effect
	policy    atomic.Pointer[acl.Policy]
	desks     atomic.Pointer[[]support.Desk]
	mail      atomic.Pointer[smtp.Client] // nil without mail.server
	secrets   secrets.Keeper
	closing   atomic.Bool                     // the log accepts no more commands
	full      atomic.Bool                     // the disk is nearly full
	refusing  atomic.Pointer[calls.FullDisks] // nil = writes of clients are accepted; see judgeSpace

	leaderLost atomic.Pointer[time.Time] // nil = a leader is known
	space      space
	memory     memoryState

	startedAt int64         // ms since the epoch
	messages  atomic.Uint64 // that came through this node and were stored
	usage     usage
	series    series

	listeners map[string]*transport.Listener
	web       *webServer
	ops       *webServer
	redirect  *webServer    // nil without acme.bind
	acme      *acme.Manager // nil without acme.domain

	ctx     context.Context // ends when Stop begins to take the node down
	cancel  context.CancelFunc
	running sync.WaitGroup
	failed  chan error
	dead    atomic.Pointer[error] // the error that ends the process
	ready   chan struct{}         // closed when the node may serve
	stop    sync.Once
	stopErr error

	pushSender  *push.Sender
	newestLevel int // see Options.Level

	alerts                  *alert.Monitor
	errorLog                alert.ErrorLog
	askStop                 *peer.Question[struct{}, struct{}] // see announceStop
	checkClusterCertificate func() error
	isStarted               atomic.Bool

	programCalls programCalls

	closers []closer // run in reverse order by Stop
}

type closer struct {
	name string
	f    func(ctx context.Context) error
}

func (a *App) onStop(name string, f func(ctx context.Context) error) {
	a.closers = append(a.closers, closer{name, f})
}

// New opens the node's data and its ports. On an error it closes everything that it opened.
func New(cfg *config.Config, o Options) (app *App, err error) {
	cfg = EffectiveConfig(cfg)
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	backlog := logs.BacklogOf(o.Logger)
	o.Logger = logs.ForNode(o.Logger, nodeName(cfg))
	o.Pictures.Vips, _ = exec.LookPath("vips") // without it, fewer pictures get a preview
	a := &App{
		cfg: cfg, log: o.Logger, version: o.Version, listen: o.Listen, dial: o.DialHooks,
		failed: make(chan error, 1), ready: make(chan struct{}), giveWay: make(chan struct{}, 1),
		listeners: map[string]*transport.Listener{}, metrics: prometheus.NewRegistry(), refusals: new(limit.Refusals),
		pictures: picture.NewMaker(o.Pictures),
	}
	a.log = a.errorLog.Wrap(a.log)
	if a.custom, err = custom.New(o.Hooks, a.log); err != nil {
		return nil, err
	}
	if cfg.IsCopy {
		a.custom.Event, a.custom.UserEvent = nil, nil // they are the webhooks of a program
	}
	a.openEvents(o.Logger, backlog)
	a.newestLevel = cmp.Or(o.Level, since.Newest)
	a.limited.Store(cfg)
	a.memory.budget.Store(&o.Memory)
	decoders := decodersWithin(o.Memory)
	a.decoders = turns.NewFair[storage.UserKey](decoders, decoders)
	a.memory.firstBytes, a.cores = o.Memory.Bytes, o.Cores
	a.startedAt, a.usage.scans = clock.UnixMilli(), make(chan chan struct{})
	a.ctx, a.cancel = context.WithCancel(context.Background())
	defer func() {
		if err != nil {
			if dead := a.dead.Load(); dead != nil && errors.Is(*dead, storage.ErrDamaged) && !errors.Is(err, storage.ErrDamaged) {
				err = *dead // it has the file and the remedy, which the failed read lacks
			}
			err = a.space.explain(err)
			a.ReportFailure(err)
			err = errors.Join(err, a.Stop(context.Background()))
		}
	}()
	for _, step := range []func(*Options) error{
		a.openReloads, a.openFiles, a.openData, a.openBlobs, a.openBackup, a.openRules,
		a.openACME, a.openPorts, a.openRedirect, a.handlePeers,
	} {
		if err := step(&o); err != nil {
			return nil, err
		}
	}
	a.duties = a.newDuties()
	a.resizeBuffers()
	a.register()
	return a, nil
}

// nodeUp returns the command that announces this start of the node. Repeating it has no effect.
func (a *App) nodeUp() *command.NodeUp {
	return &command.NodeUp{Node: a.nodeName(), Boot: a.node.Boot()}
}

func (a *App) nodeName() string { return nodeName(a.cfg) }

func nodeName(c *config.Config) string {
	if c.Node.Name != "" {
		return c.Node.Name
	}
	if h, err := os.Hostname(); err == nil && h != "" {
		return h
	}
	return "madang"
}

// Start starts all parts and returns at once. Ready reports when the node answers clients.
func (a *App) Start() {
	a.warnOfAdvertise()
	a.onStop("notice", func(context.Context) error { a.recordStopping(); return nil })
	a.broker.Start()
	a.blobs.Start()
	a.running.Go(a.checkBucket)
	a.running.Go(a.keepFileMarker)
	a.node.Peers().Start(a.broker.SyncPeer)
	for name, l := range a.listeners {
		a.running.Go(func() {
			if err := l.Serve(a.ctx, a.broker.Serve); err != nil && a.ctx.Err() == nil {
				a.log.Error("listener ended", "listener", name, "err", err)
			}
		})
	}
	a.web.start(a)
	a.ops.start(a)
	a.startACME()
	a.runAtFloor(func() { a.duties.Run(a.ctx) })
	deletions := &leader.Deletions{Store: a.store, Log: a.commands(), Cluster: a.node, Logger: a.log.With("component", "deletions")}
	a.runAtFloor(func() { deletions.Run(a.ctx) })
	a.runAtFloor(func() { a.follower.Run(a.ctx) })
	a.runAtFloor(func() { a.webhooks.Run(a.ctx) })
	a.runAtFloor(func() { a.people.Run(a.ctx) })
	a.runAtFloor(func() { a.streams.Run(a.ctx) })
	a.startDeskJobs()
	a.running.Go(func() { a.passwords.Run(a.ctx, a.ready) })
	a.runAtFloor(a.endWithdrawnKeys)
	a.runAtFloor(a.keepGrants)
	a.runAtFloor(a.countSuspendedPasswords)
	a.running.Go(func() {
		if err := a.secrets.Follow(a.ctx); err != nil {
			a.fail(err)
		}
	})
	a.running.Go(a.forgetDeletedNamespaces)
	a.runAtFloor(a.becomeReady)
	a.running.Go(a.watchSpace)
	a.running.Go(a.watchMemory)
	a.running.Go(a.watchStore)
	a.running.Go(a.recordSeries)
	a.running.Go(a.watchQuorum)
	a.running.Go(a.recordLeaders)
	a.running.Go(a.stepDown)
	a.running.Go(a.watchLog)
	a.running.Go(a.keepIndex)
	a.running.Go(a.keepPurging)
	a.running.Go(a.keepBackup)
	a.running.Go(a.watchCertificates)
	a.startFileWatch()
	a.running.Go(func() { a.alerts.Run(a.ctx) })
	a.running.Go(a.keepBackends)
	a.running.Go(func() { a.cdn.Run(a.ctx) })
	a.isStarted.Store(true)
	if a.cfg.Cluster.HasPeers() {
		a.runAtFloor(a.declareRetention)
		a.running.Go(a.sendRoster)
		a.running.Go(a.pollRoster)
		a.running.Go(a.serveRoster)
		a.running.Go(a.watchProgress)
		a.running.Go(a.serveRebalances)
		a.running.Go(a.recordMembers)
	}
}

// becomeReady commits the start of this node. If needed it also commits the secret of a new cluster and the room of
// --dev. When all of it is applied, the node accepts clients.
func (a *App) becomeReady() {
	first := append([]command.Command{a.nodeUp()}, a.secrets.StartCommands()...)
	first = append(first, a.webhooks.StartCommands()...)
	first = append(first, a.pushStartCommands()...)
	first = append(first, a.firstUserCommands()...)
	if a.cfg.Dev {
		first = append(first, &command.RoomCreate{Room: Lobby, Kind: command.Public, Guest: newRoomGuests(a.cfg)})
	}
	log := a.proposer() // bypasses the check for a full disk: these commands are small and come once per start
	wait := []<-chan struct{}{a.node.Ready()}
	for _, cmd := range first {
		done := make(chan struct{})
		log.Propose(cmd, func(command.Result, error) { close(done) })
		wait = append(wait, done)
	}
	for _, c := range wait {
		select {
		case <-c:
		case <-a.ctx.Done():
			return
		}
	}
	if !a.awaitStore(func() bool { return !a.store.IsMigrating() }) {
		return
	}
	if err := a.secrets.Load(); err != nil { // Follow may lag
		a.fail(err)
		return
	}
	a.events.Record(logs.Event{Name: logs.NodeReady})
	close(a.ready)
}

// Lobby is the room that --dev creates.
var Lobby = storage.RoomKey{NS: "chat", Room: "lobby"}

// Ready is closed when the node answers clients.
func (a *App) Ready() <-chan struct{} { return a.ready }

// Failed delivers the error after which the node cannot continue. The process should end with it.
func (a *App) Failed() <-chan error { return a.failed }

func (a *App) fail(err error) {
	err = a.space.explain(err)
	a.dead.CompareAndSwap(nil, &err)
	select {
	case a.failed <- err:
	default:
	}
}

// Addr returns the address of a listener (mqtt, mqtts, web, ops), or the address where other nodes reach this one
// (cluster). It returns "" if the listener is not open.
func (a *App) Addr(name string) string {
	if l := a.listeners[name]; l != nil {
		return l.Addr().String()
	}
	for _, s := range []*webServer{a.web, a.ops} {
		if s != nil && s.name == name {
			return s.listener.Addr().String()
		}
	}
	if name == "cluster" && a.cfg.Cluster.HasPeers() {
		return a.cfg.Cluster.Reached()
	}
	return ""
}

// Store returns the node's store, for tests and tools.
func (a *App) Store() *storage.Store { return a.store }

// Node returns the node's log.
func (a *App) Node() *cluster.Node { return a.node }

// Broker returns the node's broker.
func (a *App) Broker() *broker.Broker { return a.broker }

// Reload reads certificates, users, roles, keys and the ACL again. If one of them fails, its old version stays in use and the error
// names it.
func (a *App) Reload() error {
	var errs []error
	for _, l := range a.listeners {
		errs = append(errs, l.ReloadCertificate())
	}
	for _, s := range []*webServer{a.web, a.ops} {
		if s != nil {
			errs = append(errs, s.listener.ReloadCertificate())
		}
	}
	errs = append(errs, a.reloadAuth(), a.reloadHTTPLogin(), a.loadOpsAccess(), a.loadPolicy(), a.loadDesks(), a.reloadBucket(), a.reloadBackup())
	a.passwords.Note()
	a.broker.Recheck()
	return errors.Join(errs...)
}

// Stop shuts the node down. It accepts no new connections, sends the answers it already has, and sends DISCONNECT to v5
// clients. The log is closed after the last position of a session was written. Stop returns when nothing of the node
// runs; ctx bounds the graceful part.
func (a *App) Stop(ctx context.Context) error {
	a.stop.Do(func() {
		var errs []error
		for _, c := range slices.Backward(a.closers) {
			if c.f != nil {
				if err := c.f(ctx); err != nil {
					errs = append(errs, fmt.Errorf("stop %s: %w", c.name, err))
				}
			}
		}
		a.cancel()
		a.stopErr = errors.Join(errs...)
	})
	return a.stopErr
}

// prefixes parses networks. It skips invalid ones: the configuration has been checked before.
func prefixes(all []string) []netip.Prefix {
	var out []netip.Prefix
	for _, s := range all {
		if p, err := config.ParseNetwork(s); err == nil {
			out = append(out, p)
		}
	}
	return out
}

// stopGrace is the time that running HTTP requests get at shutdown.
const stopGrace = 2 * time.Second
