// Package quota limits the rate of messages and bytes per user, address or room. All connections and HTTP requests of a
// holder on this node share one quota. Quotas are not stored in the log.
package quota

import (
	"hash/maphash"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// burst is how many seconds' worth of messages and bytes an idle holder may send at once.
const burst = 4

// kept is how many holders are remembered. Above it, holders without a connection and with their full quota are
// removed.
const kept = 10_000

// shards is the number of locks for the holders, so that connections rarely wait for each other.
const shards = 16

// Limits are the limits of each holder; 0 = no limit.
type Limits struct {
	Messages int   // per second
	Bytes    int64 // per second
	Largest  int64 // size of the largest message, which must be possible whatever Bytes is

	// Period replaces the second of Messages, for slow rates. All messages of a period may come at once.
	Period time.Duration

	// For refusals: the keys of the limits, and the beginning of the sentence, such as "A user sends at most".
	MessagesKey, BytesKey limit.Key
	Says                  string
}

// Name identifies the holder of a quota: a user or room in a namespace, or an address.
type Name struct{ NS, Name string }

// Quotas has the quotas of all holders on a node. It is safe for concurrent use.
type Quotas struct {
	// Keys has the quotas of API keys, if they have other limits than users. Set it before the first Acquire.
	Keys *Quotas

	limits atomic.Pointer[Limits]
	began  time.Time
	seed   maphash.Seed
	shards [shards]shard
}

type shard struct {
	mu      sync.Mutex
	holders map[Name]*Quota
	sweep   int // number of holders at which the next sweep is due
}

// New returns quotas with these limits.
func New(l Limits) *Quotas {
	q := &Quotas{began: clock.Now(), seed: maphash.MakeSeed()}
	q.limits.Store(&l)
	for i := range q.shards {
		q.shards[i].holders, q.shards[i].sweep = map[Name]*Quota{}, kept/shards
	}
	return q
}

// Set changes the limits, also for existing holders. If they differ from the old ones, every holder gets the full
// quota, since earlier use was measured at another rate.
func (q *Quotas) Set(l Limits) {
	if old := q.limits.Swap(&l); *old == l {
		return
	}
	for i := range q.shards {
		s := &q.shards[i]
		s.mu.Lock()
		for _, h := range s.holders {
			h.messages.until.Store(0)
			h.bytes.until.Store(0)
		}
		s.mu.Unlock()
	}
}

// Holder returns the name of the quota for an identity. Guests share the quota of their address.
func Holder(id auth.Identity, addr netip.Addr) Name {
	if id.Guest {
		return Address(addr)
	}
	return Name{id.Namespace, id.User}
}

// Reader is Holder for a read. Each guest has a quota of its own, because thousands of viewers can share an address.
// The caller must also count the read for the address.
func Reader(id auth.Identity) Name { return Name{id.Namespace, id.User} }

// Address returns the name of the quota for an address. An IPv6 address counts as its /64, which is what one customer
// usually gets.
func Address(addr netip.Addr) Name {
	return Name{"", limit.OriginOf(addr).String()}
}

// Quota is the quota of one holder. A nil Quota has no limits.
type Quota struct {
	of    *Quotas
	users atomic.Int32 // connections and requests that use it; incremented under the shard's lock

	messages, bytes bucket
}

// bucket stores the time at which the bucket would be full again, in ns since Quotas.began. Each use moves that time
// further into the future. For a full bucket it is in the past.
type bucket struct{ until atomic.Int64 }

// take moves the time forward by cost. If it would then be more than deep in the future, take changes nothing and
// returns how long to wait.
func (b *bucket) take(now, cost, deep int64) (wait int64) {
	for {
		old := b.until.Load()
		next := max(old, now) + cost
		if next > now+deep {
			return next - now - deep
		}
		if b.until.CompareAndSwap(old, next) {
			return 0
		}
	}
}

// Acquire returns the quota of a holder; nil if q is nil. The caller must call Done when it no longer needs the quota.
func (q *Quotas) Acquire(holder Name) *Quota {
	if q == nil {
		return nil
	}
	if q.Keys != nil && topic.IsService(holder.Name) {
		return q.Keys.Acquire(holder)
	}
	s := &q.shards[maphash.Comparable(q.seed, holder)%shards]
	s.mu.Lock()
	defer s.mu.Unlock()
	h := s.holders[holder]
	if h == nil {
		if len(s.holders) >= s.sweep {
			s.forget(q.now())
		}
		h = &Quota{of: q}
		s.holders[holder] = h
	}
	h.users.Add(1)
	return h
}

// Enabled reports whether any limit is set. It saves callers the lookup of a holder for each message.
func (q *Quotas) Enabled() bool {
	if q == nil {
		return false
	}
	l := q.limits.Load()
	return l.Messages > 0 || l.Bytes > 0
}

// now returns the time since began in ns. It never goes back.
func (q *Quotas) now() int64 { return int64(clock.Since(q.began)) }

// forget removes unused holders with a full quota, since a new quota would be equal. s.mu must be held.
func (s *shard) forget(now int64) {
	for name, h := range s.holders {
		if h.users.Load() == 0 && h.messages.until.Load() <= now && h.bytes.until.Load() <= now {
			delete(s.holders, name)
		}
	}
	s.sweep = max(kept/shards, 2*len(s.holders))
}

// Done releases the quota. The amount already used stays counted.
func (h *Quota) Done() {
	if h != nil {
		h.users.Add(-1)
	}
}

// Limited reports whether any limit is set.
func (h *Quota) Limited() bool { return h != nil && h.of.Enabled() }

// Take counts one message of that many bytes. It returns 0 if the message is allowed. Otherwise it counts nothing and
// returns how long to wait before the next try.
func (h *Quota) Take(bytes int) time.Duration {
	wait, _ := h.take(bytes, true)
	return wait
}

// Spend counts a message against the quota, like Take. It returns a refusal if the quota is used up.
func (h *Quota) Spend(bytes int) *problem.Problem { return h.spend(bytes, true) }

// minBytes is the least that SpendBytes counts, which limits the rate of small pieces.
const minBytes = 64

// SpendBytes is Spend for a piece of a stream, which does not count as a message.
func (h *Quota) SpendBytes(bytes int) *problem.Problem { return h.spend(max(bytes, minBytes), false) }

func (h *Quota) spend(bytes int, isMessage bool) *problem.Problem {
	wait, inBytes := h.take(bytes, isMessage)
	if wait == 0 {
		return nil
	}
	l := h.of.limits.Load()
	if inBytes {
		return problem.Over(problem.RateLimited, l.BytesKey, "%s %d bytes a second; slow down.", l.Says, l.Bytes).After(wait)
	}
	return problem.Over(problem.RateLimited, l.MessagesKey, "%s %d messages a second; slow down.", l.Says, l.Messages).After(wait)
}

func (h *Quota) take(bytes int, isMessage bool) (wait time.Duration, inBytes bool) {
	if h == nil {
		return 0, false
	}
	l := h.of.limits.Load()
	if l.Messages <= 0 && l.Bytes <= 0 {
		return 0, false
	}
	now, cost := h.of.now(), int64(0)
	if l.Messages > 0 && isMessage {
		period, deep := time.Second, burst*time.Second
		if l.Period > 0 {
			period, deep = l.Period, l.Period
		}
		cost = int64(period) / int64(l.Messages)
		if wait := h.messages.take(now, cost, int64(deep)); wait > 0 {
			return time.Duration(wait), false
		}
	}
	if l.Bytes > 0 {
		deep := max(burst*l.Bytes, l.Largest)
		if wait := h.bytes.take(now, inTime(min(int64(bytes), deep), l.Bytes), inTime(deep, l.Bytes)); wait > 0 {
			h.messages.until.Add(-cost)
			return time.Duration(wait), true
		}
	}
	return 0, false
}

// inTime returns how long n bytes take at a rate, in ns. The error is at most a billionth, and it never overflows.
func inTime(n, rate int64) int64 {
	return n/rate*int64(time.Second) + int64(float64(n%rate)/float64(rate)*float64(time.Second))
}
