package auth

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/lru"
)

// provenMemory limits the number of cached passwords. Each takes about 200 bytes.
const provenMemory = 65_536

// proven caches for a short time which passwords were right. Without it, 10,000 devices that reconnect at once would
// cost 10,000 memory-hard hashes.
//
// A password is stored as an HMAC under a random key that never leaves this process. Reading the entries thus requires
// access to the process's memory, which has held the password itself. Only right passwords are cached: a new wrong one
// always costs a full hash and counts for the back-off, which is checked first. The stored hash is part of the key, so
// a new password invalidates the entry.
//
// The back-off keeps wrong passwords in a second cache of this type.
type proven struct {
	ttl  time.Duration
	key  [32]byte
	seen *lru.Map[provenKey, time.Time] // value: end of the entry
}

type provenKey [sha256.Size]byte

// newProven returns nil, which caches nothing, for a ttl of 0 or less.
func newProven(ttl time.Duration) *proven {
	if ttl <= 0 {
		return nil
	}
	p := &proven{ttl: ttl, seen: lru.New[provenKey, time.Time](provenMemory)}
	rand.Read(p.key[:]) // never fails
	return p
}

func (p *proven) keyOf(login string, password []byte, h *passwordHash) provenKey {
	mac := hmac.New(sha256.New, p.key[:])
	var n [8]byte
	for _, part := range [][]byte{[]byte(login), password, h.salt, h.sum} {
		binary.BigEndian.PutUint64(n[:], uint64(len(part)))
		mac.Write(n[:])
		mac.Write(part)
	}
	return provenKey(mac.Sum(nil))
}

// has reports whether the password was verified less than ttl ago.
func (p *proven) has(login string, password []byte, h *passwordHash) bool {
	if p == nil {
		return false
	}
	key := p.keyOf(login, password, h)
	end, ok := p.seen.Get(key)
	if ok && !clock.Now().Before(end) {
		p.seen.Delete(key)
		return false
	}
	return ok
}

// add caches a password, and reports whether it was not cached yet. It does not prolong an entry.
func (p *proven) add(login string, password []byte, h *passwordHash) (isNew bool) {
	if p == nil {
		return true
	}
	now := clock.Now()
	p.seen.Update(p.keyOf(login, password, h), func(end time.Time, _ bool) time.Time {
		if isNew = !now.Before(end); isNew {
			return now.Add(p.ttl)
		}
		return end
	})
	return isNew
}

func (p *proven) clear() {
	if p != nil {
		p.seen.Clear()
	}
}
