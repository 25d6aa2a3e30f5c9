package gate

import (
	"hash/maphash"
	"net/netip"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/lru"
)

const (
	promptRefusals = 3                // of one login, before further ones count as repeats
	repeatMemory   = 10 * time.Second // without a refusal, after which the count restarts
	maxLogins      = 65_536           // that are remembered; each takes about 100 bytes
)

// Login is the credentials of a CONNECT, and the address that sent them.
type Login struct {
	Addr           netip.Addr
	User, Password string
}

// Repeats recognizes a login that is refused again and again. Some libraries repeat a refused CONNECT at once, with
// the same expired token. Repeats knows nothing about users, so its results do not reveal which exist.
//
// It keeps only hashes, with a secret seed. Above maxLogins it forgets the login whose last refusal is the oldest. It
// is safe for concurrent use.
type Repeats struct {
	seed    maphash.Seed
	began   time.Time
	refused *lru.Map[uint64, refusals] // by the hash of the login
}

type refusals struct {
	last  time.Duration // since began
	count int
}

// NewRepeats returns a Repeats that has seen no refusal.
func NewRepeats() *Repeats {
	return &Repeats{seed: maphash.MakeSeed(), began: clock.Now(), refused: lru.New[uint64, refusals](maxLogins)}
}

// Record counts a refusal of l, and reports whether it is a repeat.
func (r *Repeats) Record(l Login) (isRepeat bool) {
	now := clock.Since(r.began)
	r.refused.Update(maphash.Comparable(r.seed, l), func(earlier refusals, _ bool) refusals {
		if now-earlier.last >= repeatMemory {
			earlier.count = 0
		}
		isRepeat = earlier.count >= promptRefusals
		return refusals{last: now, count: earlier.count + 1}
	})
	return isRepeat
}
