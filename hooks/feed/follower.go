package feed

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/leading"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Page is the number of feed items in one read.
const Page = 256

// PushName is the name of the position of push. No webhook can have it. Unlike that of a webhook, the position is removed as
// soon as the leader has no reader for it: a late push is of no use.
const PushName = storage.PushHook

// UnreadPrefix and the name of a webhook are the name of the position of its reminders. No webhook can have it.
const UnreadPrefix = "~unread."

// KeepItems is the number of feed items kept for a reader that does not advance. A restore skips a million ids.
const KeepItems = 2_000_000

// commitWait is how long a command may take to commit.
const commitWait = 10 * time.Second

// Leader is the part of the cluster that a Follower needs.
type Leader interface {
	leading.Node
	LogTime() int64        // ms
	DestructionHeld() bool // the clock jumped: nothing may be removed for now
}

// Config configures New. All fields are required.
type Config struct {
	Store  *storage.Store
	Log    command.Log
	Leader Leader
	Logger *slog.Logger
}

// Reader processes the items after its position.
type Reader interface {
	// Run reads until ctx ends. It may return earlier.
	Run(ctx context.Context)
	// Progress returns the position to commit. Other goroutines call it.
	Progress() command.HookPosition
}

// Subscription is a name under which the log stores a position, and the means to read from there.
type Subscription struct {
	Name string
	Open func(position uint64) Reader // called each time this node begins to lead
	// IsReady reports whether the state of the store allows the subscription; nil = always. Until then it has no position.
	// Apply calls it, so it must not block.
	IsReady func() bool
}

func (s *Subscription) isWaiting() bool { return s.IsReady != nil && !s.IsReady() }

// Follower runs the readers of the feed while this node leads.
type Follower struct {
	cfg Config
	log *slog.Logger

	mu      sync.Mutex
	changed chan struct{} // closed and replaced by Set
	groups  map[string][]*Subscription
	running map[*Subscription]*running // empty unless this node leads; only the leading goroutine changes it
}

// New returns a Follower without subscriptions. Run does the work.
func New(cfg Config) *Follower {
	return &Follower{
		cfg: cfg, log: cfg.Logger, changed: make(chan struct{}), groups: map[string][]*Subscription{}, running: map[*Subscription]*running{},
	}
}

// Set replaces the subscriptions of one group, and restarts their readers. The readers of other groups continue.
func (f *Follower) Set(group string, list []*Subscription) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.groups[group] = list
	close(f.changed)
	f.changed = make(chan struct{})
}

// subscriptions returns those of all groups, and a channel that is closed when they change.
func (f *Follower) subscriptions() (all []*Subscription, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, group := range slices.Sorted(maps.Keys(f.groups)) {
		all = append(all, f.groups[group]...)
	}
	return all, f.changed
}

// Positions returns how far the readers of a group are. It returns nil unless this node leads.
func (f *Follower) Positions(group string) (out []command.HookPosition) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.groups[group] {
		if r := f.running[s]; r != nil {
			out = append(out, r.Progress())
		}
	}
	return out
}

// Run follows the feed whenever this node leads, until ctx ends.
func (f *Follower) Run(ctx context.Context) { leading.Run(ctx, f.cfg.Leader, f.lead) }

// Propose commits a command and waits for its result. ok is false if it failed or took too long.
func (f *Follower) Propose(ctx context.Context, cmd command.Command) (r command.Result, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, commitWait)
	defer cancel()
	r, err := command.Wait(ctx, f.cfg.Log, cmd)
	return r, err == nil
}
