package auth

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"slices"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// TokenSecret is a secret for the broker's own tokens that follows the first one of the cluster.
type TokenSecret struct {
	Value     []byte
	SignsFrom time.Time // all nodes know the secret by then
	IsOnly    bool      // all earlier secrets are retired
}

// brokerKey has the keys for the broker's own tokens. They are derived from the cluster's secrets, which sign nothing
// themselves. The secrets are numbered from 1.
type brokerKey struct {
	secret func() []byte // returns the first secret
	first  atomic.Pointer[derivedKey]
	later  atomic.Pointer[laterKeys] // nil = none
}

type derivedKey struct {
	from, key []byte
	number    uint16
	signsFrom time.Time
}

// laterKeys are the keys of the secrets from number 2 on. It is immutable.
type laterKeys struct {
	all     []*derivedKey // the newest first
	retired uint16        // secrets up to this number verify only renewal secrets
}

func deriveKey(secret []byte, number uint16) *derivedKey {
	key, err := hkdf.Key(sha256.New, secret, nil, "madang broker tokens 1", sha256.Size)
	if err != nil {
		panic(err) // cannot happen with this length
	}
	return &derivedKey{from: bytes.Clone(secret), key: key, number: number}
}

// SetTokenSecrets sets the secrets that follow the first one, the oldest first. It reports whether more secrets are retired
// than before. Open connections then need a Recheck.
func (c *Chain) SetTokenSecrets(secrets []TokenSecret) (hasRetired bool) {
	later := &laterKeys{}
	for i, s := range secrets {
		k := deriveKey(s.Value, uint16(i+2))
		k.signsFrom = s.SignsFrom
		if s.IsOnly {
			later.retired, k.signsFrom = k.number-1, time.Time{}
		}
		later.all = append(later.all, k)
	}
	slices.Reverse(later.all)
	hasRetired = later.retired > 0 && !c.broker.isRetired(later.retired)
	c.broker.later.Store(later)
	return hasRetired
}

// firstKey returns the key of the first secret, or nil while this node does not know it.
func (b *brokerKey) firstKey() *derivedKey {
	secret := b.secret()
	if len(secret) < minSecret {
		return nil
	}
	d := b.first.Load()
	if d == nil || !bytes.Equal(d.from, secret) {
		d = deriveKey(secret, 1)
		b.first.Store(d)
	}
	return d
}

// find returns the newest key for which ok is true, or nil.
func (b *brokerKey) find(ok func(*derivedKey) bool) *derivedKey {
	if later := b.later.Load(); later != nil {
		if i := slices.IndexFunc(later.all, ok); i >= 0 {
			return later.all[i]
		}
	}
	if first := b.firstKey(); first != nil && ok(first) {
		return first
	}
	return nil
}

// current returns the key that signs now, or nil while this node does not know the cluster's secret.
func (b *brokerKey) current() *derivedKey {
	return b.find(func(k *derivedKey) bool { return k.signsFrom.IsZero() || !clock.Now().Before(k.signsFrom) })
}

// get returns the bytes of the current key, or nil.
func (b *brokerKey) get() []byte {
	if k := b.current(); k != nil {
		return k.key
	}
	return nil
}

// isRetired reports whether the secret with this number is retired. The number 0 stands for no secret.
func (b *brokerKey) isRetired(number uint16) bool {
	later := b.later.Load()
	return number > 0 && later != nil && number <= later.retired
}

// verify checks the signature of a token that has the broker's key id, and sets t.secret. A retired secret still verifies
// renewal secrets. Its holder cannot forge one, because the log knows the hash of each.
func (b *brokerKey) verify(t *token) *Refusal {
	if b.firstKey() == nil {
		return errNotReady()
	}
	k := b.find(func(k *derivedKey) bool { return t.alg == "HS256" && t.verifiedBy([]any{k.key}) })
	if k == nil {
		return errBadSignature()
	}
	if b.isRetired(k.number) && claims(decodeObject(t.payload)).text("use") != useRenewal {
		return errRetired()
	}
	t.secret = k.number
	return nil
}

func errRetired() *Refusal {
	return unauthenticated("the secret that signed the token was retired; get a new token")
}
