package push

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// ServiceStore is the part of *storage.Store that Service reads.
type ServiceStore interface {
	Now() int64
	Webhooks() ([]storage.Webhook, error)
	User(ns, user string) (*storage.User, error)
	PushDevices(ns, user string) ([]storage.PushOf, error)
	UserSettings(k storage.UserKey) (storage.UserSettings, error)
	MarkedRooms(ns, user string, f func(r storage.MarkedRoom) (more bool)) error
}

// ServiceConfig configures NewService. All fields are required.
type ServiceConfig struct {
	Store  ServiceStore
	Log    command.Log
	Logger *slog.Logger

	MayPush func(ns, user string, token *storage.Push) bool // see auth.Chain.MayPush

	// WebhookGetsTokens reports whether a webhook gets message.offline of a namespace.
	WebhookGetsTokens func(ns string) bool
}

// Settings are the part of the configuration that a reload replaces.
type Settings struct {
	Providers *provider.Set
	Content   Content
	TTL       time.Duration
}

// Service is the part of push that runs on every node. It is safe for concurrent use.
type Service struct {
	store    ServiceStore
	commands command.Log
	mayPush  func(ns, user string, token *storage.Push) bool
	log      *slog.Logger
	settings atomic.Pointer[Settings]
	results  *prometheus.CounterVec
	badges   sync.Map // uint64 by storage.UserKey; see recentBadge
	warnings sync.Map // *rate.Sometimes by warning

	webhookGetsTokens func(ns string) bool

	sendQuotas *quota.Quotas // of push.send, by recipient
	sendSlots  chan struct{} // has an element for each request of push.send in flight for a service key
	testSlots  chan struct{} // the same for users, who can fill it by endpoints that never answer
}

// warning is a kind of answer that is logged at most once in warningPause.
type warning struct {
	provider string
	status   provider.Status
}

const warningPause = time.Minute

// NewService returns a service with its first settings.
func NewService(c ServiceConfig, first *Settings) *Service {
	s := &Service{
		store: c.Store, commands: c.Log, mayPush: c.MayPush, log: c.Logger.With("component", "push"),
		webhookGetsTokens: c.WebhookGetsTokens,
		results: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "madang_push_total", Help: "Attempts to send a push, by provider and result.",
		}, []string{"provider", "result"}),
		sendQuotas: quota.New(quota.Limits{Messages: sendsPerSecond}),
		sendSlots:  make(chan struct{}, sendsOfNode), testSlots: make(chan struct{}, sendsOfNode),
	}
	s.settings.Store(first)
	s.addSeries(first)
	return s
}

// Settings returns the current settings, which must not be changed.
func (s *Service) Settings() *Settings { return s.settings.Load() }

// Reload replaces the settings. Requests in flight end with the old providers.
func (s *Service) Reload(next *Settings) {
	s.settings.Swap(next).Providers.Close()
	s.addSeries(next)
}

// addSeries starts the counters of all providers at 0, so that an alert notices their first failure.
func (s *Service) addSeries(of *Settings) {
	for _, name := range of.Providers.AllNames() {
		for status := provider.Sent; status <= provider.Failed; status++ {
			s.results.WithLabelValues(name, status.String())
		}
	}
}

// Collector returns the metric madang_push_total.
func (s *Service) Collector() prometheus.Collector { return s.results }

// Count adds an attempt to the metric. It logs failures, at most once a minute for each provider and status.
func (s *Service) Count(name string, a provider.Answer) {
	s.results.WithLabelValues(name, a.Status.String()).Inc()
	if a.Status != provider.Retry && a.Status != provider.Suspend && a.Status != provider.Failed {
		return
	}
	limiter, _ := s.warnings.LoadOrStore(warning{name, a.Status}, &rate.Sometimes{Interval: warningPause})
	limiter.(*rate.Sometimes).Do(func() {
		s.log.Warn("a push was not sent", "provider", name, "result", a.Status.String(), "reason", a.Reason)
	})
}

// Drop removes a dead token, unless its device has set it again. It returns when the log has answered or ctx has ended.
// A token that stays after a failure is dropped by its next push.
func (s *Service) Drop(ctx context.Context, ns, user string, p storage.Push) {
	done := make(chan struct{})
	cmd := &command.DropPush{Key: storage.UserKey{NS: ns, User: user}, Provider: p.Provider, Token: p.Token, At: p.At}
	s.commands.Propose(cmd, func(command.Result, error) { close(done) })
	select {
	case <-done:
	case <-ctx.Done():
	}
}
