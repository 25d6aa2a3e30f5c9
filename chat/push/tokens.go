package push

import (
	"hash/maphash"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
)

const (
	suspendTime  = time.Hour
	maxSuspended = 200_000 // above it a new suspension ends a random one
)

// appendDrafts appends a copy of a job for each token of a user that the sender can use now. A broken store is logged
// elsewhere.
func (s *Sender) appendDrafts(drafts []draft, k storage.RoomKey, user string, j job) []draft {
	devices, _ := s.cfg.Store.PushDevices(k.NS, user)
	providers, isClear := s.cfg.Service.Settings().Providers, j.rank == rankClear
	for _, d := range devices {
		for i := range d.Tokens {
			token := &d.Tokens[i]
			p := providers.Find(k.NS, token.Provider)
			if p == nil || (isClear && !takesClears(p)) || !s.mayUse(k.NS, user, token) {
				continue
			}
			j.key = target{isClear: isClear, room: k, user: user, provider: token.Provider, device: d.Device}.key()
			drafts = append(drafts, draft{job: j, route: guessRoute(k.NS, p, token.Token)})
		}
	}
	return drafts
}

// mayUse reports whether a token's login is valid, and its service has not refused it.
func (s *Sender) mayUse(ns, user string, token *storage.Push) bool {
	return !s.suspended.has(ns, token) && s.cfg.Service.mayPush(ns, user, token)
}

// takesClears is false for Web Push, because browsers end a subscription whose pushes show nothing.
func takesClears(p provider.Provider) bool { return p.Name() != provider.WebPush }

// currentToken returns the token that a target has now, or nil if it has none or it is suspended. A namespace that has
// moved, was deleted or is suspended has none.
func (s *Sender) currentToken(to *target) *storage.Push {
	if p := s.cfg.Store.Placement(to.room.NS); p.IsGone() || s.cfg.Store.IsSuspended(to.room.NS) {
		return nil
	}
	devices, _ := s.cfg.Store.PushDevices(to.room.NS, to.user)
	for _, d := range devices {
		for i := range d.Tokens {
			token := &d.Tokens[i]
			if d.Device == to.device && token.Provider == to.provider && s.mayUse(to.room.NS, to.user, token) {
				return token
			}
		}
	}
	return nil
}

// suspensions has the tokens that a service has refused, perhaps because of a wrong configuration. The zero value is
// empty. It is safe for concurrent use.
type suspensions struct {
	mu    sync.Mutex
	seed  maphash.Seed
	until map[uint64]int64 // by hash of the token; ms since the epoch
}

func (s *suspensions) hashLocked(ns string, token *storage.Push) uint64 {
	return maphash.Comparable(s.seed, [...]string{ns, token.Provider, token.Token})
}

func (s *suspensions) add(ns string, token *storage.Push) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.until == nil {
		s.seed, s.until = maphash.MakeSeed(), map[uint64]int64{}
	}
	if len(s.until) >= maxSuspended {
		for other := range s.until {
			delete(s.until, other)
			break
		}
	}
	s.until[s.hashLocked(ns, token)] = clock.Now().Add(suspendTime).UnixMilli()
}

func (s *suspensions) has(ns string, token *storage.Push) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.until) == 0 {
		return false
	}
	hash := s.hashLocked(ns, token)
	if s.until[hash] > clock.Now().UnixMilli() {
		return true
	}
	delete(s.until, hash)
	return false
}

func (s *suspensions) clear() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.until = nil
}
