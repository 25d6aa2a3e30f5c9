package calls

import (
	"cmp"
	"context"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/beforesend"
	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/logs"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Config configures New. Log, Store and Auth are required. Other zero values take the default in the comment of their
// field; 0 turns a limit off only where the comment says so.
type Config struct {
	Log   command.Log
	Store *storage.Store
	Auth  Tokens

	// Limits returns the current limits, which a reload replaces. With nil, no limit applies.
	Limits func() *limit.Limits

	// Writers gives messages their turns while Log is full. With nil they do not wait.
	Writers *Writers

	// Barrier waits until this node has all acknowledged writes. With nil the node always has them.
	Barrier func(context.Context) error

	// AlignTime lets log time catch up with the clocks, and returns the least log time (ms) that shows its success.
	// With nil, log time never lags.
	AlignTime func() int64

	Files             func() bool                // reports whether files are enabled; nil = never
	InACL             func(ns, user string) bool // reports whether auth.acl_file has a section for a user; nil = never
	Before            *beforesend.Client         // the before-send hook, asked before a message is committed; nil = no hook
	DefaultNamespace  string                     // "chat"
	AutoCreate        command.RoomKind           // kind of rooms that are created by their first message; 0 = off
	Guests            command.GuestAccess        // of a new public room whose creator chooses none; 0 = none
	RoomMembers       int                        // of a room; 0 = no limit
	Rooms             *quota.Quotas              // limits for the messages of a room; nil = no limits
	Refusals          *limit.Refusals            // counts rpc calls that a limit refuses; nil = not counted
	Desks             access.Desks               // namespaces that have a support desk
	CheckDeskSettings func(data []byte) error    // nil = all are accepted
	HashKey           func(ns string) []byte     // a secret for the aliases of agents; nil = all share one alias
	Visitors          *quota.Quotas              // limits for the messages of a visitor; nil = no limits
	OwnAttributes     []string                   // attributes that users may set for themselves; "*" = all but the level
	BackendOnly       access.BackendOnly         // namespaces that are reserved for their backend; "*" = all
	NoSearch          bool                       // this node has no search index
	SettleWait        time.Duration              // how long a write waits until this node's store shows it; 3 s
	RPCWait           time.Duration              // time limit for a call by Dispatch; 10 s
	Logger            *slog.Logger               // default: nothing is logged
	Events            *logs.Events               // nil = not recorded
	Online            Online                     // connected users; default: none
	Relations         presence.Relations         // contacts and blocks; nil = none
	Audit             func(audit AuditedRead)    // called for reads that need the role admin or auditor; nil = log them
}

// limits returns the current limits, which must not be changed.
func (c *Calls) limits() *limit.Limits { return c.cfg.Limits() }

// AuditedRead is a read of a room by a user who is not a member of it.
type AuditedRead struct {
	Reader auth.Identity
	Room   storage.RoomKey
}

// Calls implements the calls of HTTP and MQTT. It is safe for concurrent use.
type Calls struct {
	cfg           Config
	log           *slog.Logger
	follows       follows
	allowances    allowances
	filters       filters
	emptyCommands emptyCommands
	deletedRuns   deletedRuns
	bulkTurn      chan struct{}  // held while a command for many members waits for its follow-ups
	created       rate.Sometimes // limits the log lines about new rooms

	// readEntries is View.Page. Tests replace it, to count the reads or to write between them.
	readEntries entryReader
}

type entryReader func(v storage.View, from, to uint64, limit, maxBytes int) ([]*storage.Entry, error)

const (
	mostMessage       = 16 << 20 // the largest raft entry; it bounds messages if limits.message is off
	defaultAckWait    = 30 * time.Second
	defaultSettleWait = 3 * time.Second
	defaultRPCWait    = 10 * time.Second
)

// New returns Calls that use the parts in cfg. There is nothing to close: no goroutine outlives the calls that need it.
func New(cfg Config) *Calls {
	cfg.DefaultNamespace = cmp.Or(cfg.DefaultNamespace, topic.DefaultNamespace)
	cfg.SettleWait = cmp.Or(cfg.SettleWait, defaultSettleWait)
	cfg.RPCWait = cmp.Or(cfg.RPCWait, defaultRPCWait)
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Limits == nil {
		cfg.Limits = new(limit.Limits).Fixed
	}
	if cfg.InACL == nil {
		cfg.InACL = func(string, string) bool { return false }
	}
	c := &Calls{cfg: cfg, log: cfg.Logger.With("component", "calls"), readEntries: storage.View.Page}
	c.created = rate.Sometimes{First: 10, Interval: time.Second}
	c.deletedRuns = newDeletedRuns()
	c.emptyCommands.turn = make(chan struct{}, 1)
	c.bulkTurn = make(chan struct{}, 1)
	c.follows.watch = cfg.Store.Watch
	if c.cfg.Online == nil {
		c.cfg.Online = nobody{}
	}
	if c.cfg.Audit == nil {
		c.cfg.Audit = c.auditRead
	}
	return c
}

// Config returns the configuration with its defaults, for the calls of other packages. They must not change it.
func (c *Calls) Config() *Config { return &c.cfg }

// Logger returns the logger of all calls.
func (c *Calls) Logger() *slog.Logger { return c.log }

// MaxMessage returns the size limit of a message, in bytes as sent.
func (c *Calls) MaxMessage() int { return int(cmp.Or(c.limits().Message, mostMessage)) }

// AckWait returns how long a write waits for its outcome.
func (c *Calls) AckWait() time.Duration { return cmp.Or(c.limits().AckWait, defaultAckWait) }

// ActorOf returns the identity in the form that commands store.
func ActorOf(id auth.Identity) command.Actor {
	return command.Actor{User: id.User, Name: id.Name, Level: id.Level, Admin: id.Admin, Guest: id.Guest}
}
