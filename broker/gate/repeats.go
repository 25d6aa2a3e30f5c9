package gate

import (
	"crypto/subtle"
	"encoding/binary"
	"hash/maphash"
	"net/netip"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

const (
	promptRefusals = 3                // of one login, before further ones count as repeats
	repeatMemory   = 10 * time.Second // without a refusal, after which the count restarts
	repeatSlots    = 4096
)

// Login is the credentials of a CONNECT, and the address that sent them.
type Login struct {
	Addr           netip.Addr
	User, Password string
}

// Repeats recognizes a login that is refused again and again. Some libraries repeat a refused CONNECT at once, with
// the same expired token. Repeats knows nothing about users, so its results do not reveal which exist.
//
// It keeps only hashes, in a table of fixed size. A login that loses its slot to another starts at zero. It is safe
// for concurrent use.
type Repeats struct {
	seed  maphash.Seed
	began time.Time

	mu    sync.Mutex
	slots *[repeatSlots]refusedLogin // nil before the first refusal
}

type refusedLogin struct {
	hash  [8]byte
	last  time.Duration // since began
	count int
}

// NewRepeats returns a Repeats that has seen no refusal.
func NewRepeats() *Repeats { return &Repeats{seed: maphash.MakeSeed(), began: clock.Now()} }

// Record counts a refusal of l, and reports whether it is a repeat.
func (r *Repeats) Record(l Login) (isRepeat bool) {
	sum, now := maphash.Comparable(r.seed, l), clock.Since(r.began)
	var hash [8]byte
	binary.BigEndian.PutUint64(hash[:], sum)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.slots == nil {
		r.slots = new([repeatSlots]refusedLogin)
	}
	slot := &r.slots[sum%repeatSlots]
	if subtle.ConstantTimeCompare(slot.hash[:], hash[:]) == 0 || now-slot.last >= repeatMemory {
		*slot = refusedLogin{hash: hash}
	}
	slot.last = now
	slot.count++
	return slot.count > promptRefusals
}
