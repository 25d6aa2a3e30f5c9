package push

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/lru"
	"github.com/madang-chat/madang/storage"
)

// SenderConfig configures NewSender. All fields are required.
type SenderConfig struct {
	Service  *Service
	Store    *storage.Store
	Follower *feed.Follower
	Logger   *slog.Logger
	// IsOnline reports whether a user has a device online, or lost it within the grace period.
	IsOnline func(ns, user string) bool
	// TagKey returns the secret for the tags of a namespace. It is the same on all nodes.
	TagKey func(ns string) []byte
}

// Sender turns new messages into pushes while this node leads. Without providers it runs nothing.
type Sender struct {
	cfg       SenderConfig
	suspended suspensions
	failures  failures
	lag       atomic.Int64                  // a time.Duration
	large     atomic.Pointer[parsedMessage] // the last large message that an attempt has parsed

	plainTexts *lru.Map[string, func() string] // message.plain by message.text

	mu   sync.Mutex
	isOn bool
}

// NewSender returns a Sender for the service's current settings. The follower runs it.
func NewSender(cfg SenderConfig) *Sender {
	s := &Sender{cfg: cfg, plainTexts: lru.New[string, func() string](keptPlainTexts)}
	s.Reload()
	return s
}

// Reload starts or stops the sender after the service's settings have changed. Waiting jobs stay. Suspended tokens are
// tried again, since the new settings may suit them.
func (s *Sender) Reload() {
	s.suspended.clear()
	s.failures.clear()
	s.mu.Lock()
	defer s.mu.Unlock()
	isOn := !s.cfg.Service.Settings().Providers.Empty()
	if isOn == s.isOn {
		return
	}
	s.isOn = isOn
	var list []*feed.Subscription
	if isOn {
		list = append(list, &feed.Subscription{Name: feed.PushName, Open: s.newTerm, IsReady: s.isReady})
	}
	s.cfg.Follower.Set(feed.PushName, list)
}

// isReady reports whether the sender needs the feed. The feed costs a key for each message, so it stays off until the first
// user has a token.
func (s *Sender) isReady() bool {
	return s.cfg.Store.AnyoneMayHavePush()
}

// Serves reports whether the sender notifies the tokens of a provider.
func (s *Sender) Serves(ns, provider string) bool {
	return s.cfg.Service.Settings().Providers.Find(ns, provider) != nil
}

// Collector returns the metric of the lag.
func (s *Sender) Collector() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "madang_push_lag_seconds",
		Help: "How long the oldest due push has waited for its first attempt. It is 0 unless this node leads.",
	}, func() float64 { return time.Duration(s.lag.Load()).Seconds() })
}
