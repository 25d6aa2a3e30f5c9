package auth

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/madang-chat/madang/internal/clock"
)

// Key ids of the broker's own tokens.
const (
	brokerKeyID     = "madang.broker.1"  // of the old form
	brokerKeyPrefix = "madang.broker.2." // followed by the name of a secret
)

// namespaceKeysKept limits the cached keys of one secret. The cache is cleared when it is full.
const namespaceKeysKept = 4096

// brokerKeys has the keys for the broker's own tokens and links.
type brokerKeys struct {
	secrets atomic.Pointer[secretList] // nil while this node does not know the cluster's secrets
}

// secretList has the secrets of the cluster and its predecessors. It is immutable.
type secretList struct {
	all     []*numberedSecret // the newest first
	retired uint16            // secrets up to this number verify only renewal secrets
}

type numberedSecret struct {
	TokenSecret
	number uint16 // from 1 on; a successor continues the numbers
	name   string // the id of its cluster and its number

	mu     sync.Mutex
	cached map[string][]byte // keys by namespace
}

// signingKey signs the tokens and links of one namespace.
type signingKey struct {
	key    []byte
	number uint16 // of its secret
	name   string // of its secret
}

// SetTokenSecrets sets the secrets for the broker's own tokens, the oldest first. Without one, such tokens are neither
// issued nor accepted (CodeNoQuorum). It reports whether more secrets are retired than before. Open connections then
// need a Recheck.
func (c *Chain) SetTokenSecrets(secrets []TokenSecret) (hasRetired bool) {
	if len(secrets) == 0 {
		return false
	}
	list := &secretList{}
	for i, s := range secrets {
		list.all = append(list.all, &numberedSecret{
			TokenSecret: s, number: uint16(i + 1), name: fmt.Sprintf("%s.%d", s.Cluster, i+1), cached: map[string][]byte{},
		})
		if s.IsOnly {
			list.retired = uint16(i)
		}
	}
	slices.Reverse(list.all)
	hasRetired = list.retired > 0 && !c.broker.isRetired(list.retired)
	c.broker.secrets.Store(list)
	return hasRetired
}

// cachedKey is namespaceKey with a cache.
func (s *numberedSecret) cachedKey(ns string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	key, isCached := s.cached[ns]
	if !isCached {
		if len(s.cached) >= namespaceKeysKept {
			clear(s.cached)
		}
		key = s.namespaceKey(ns)
		s.cached[strings.Clone(ns)] = key
	}
	return key
}

func (b *brokerKeys) isReady() bool { return b.secrets.Load() != nil }

// current returns the key that signs for a namespace now. That is never a key of a predecessor.
func (b *brokerKeys) current(ns string) (signingKey, *Refusal) {
	if !b.isReady() {
		return signingKey{}, errNotReady()
	}
	for _, s := range b.secrets.Load().all {
		isDue := s.IsOnly || !clock.Now().Before(s.SignsFrom)
		if s.Value == nil || !isDue {
			continue
		}
		return signingKey{key: s.cachedKey(ns), number: s.number, name: s.name}, nil
	}
	return signingKey{}, errNotReady()
}

// signToken adds the source to the payload, and returns the token.
func (k signingKey) signToken(payload claims, source Source) (string, error) {
	payload.setSource(source)
	return sign(k.key, brokerKeyPrefix+k.name, payload)
}

// findSigner returns the number of the secret whose key has signed for a namespace. name is that of a signingKey,
// or "" for the old form, which clusters below cluster level 5 have issued.
func (b *brokerKeys) findSigner(name, ns string, hasSigned func(key []byte) bool) (uint16, *Refusal) {
	if !b.isReady() {
		return 0, errNotReady()
	}
	if !ValidNamespace(ns) {
		return 0, errBadSignature()
	}
	for _, s := range b.secrets.Load().all {
		switch {
		case s.Value == nil && s.Keys[ns] == nil: // the namespace did not come from that predecessor
		case name == "" && s.OldKey != nil && hasSigned(s.OldKey):
			return s.number, nil
		case name == s.name && hasSigned(s.cachedKey(ns)):
			return s.number, nil
		case name == s.name:
			return 0, errBadSignature()
		}
	}
	if name == "" {
		return 0, errBadSignature()
	}
	return 0, unauthenticated("the token's signature is that of another cluster; log in to this one")
}

// isRetired reports whether the secret with this number is retired. The number 0 stands for no secret.
func (b *brokerKeys) isRetired(number uint16) bool {
	list := b.secrets.Load()
	return number > 0 && list != nil && number <= list.retired
}

// secretName returns the name of the secret in a key id of the broker, "" for the old form.
func secretName(kid string) (name string, byBroker bool) {
	if kid == brokerKeyID {
		return "", true
	}
	name, byBroker = strings.CutPrefix(kid, brokerKeyPrefix)
	return name, byBroker && name != ""
}

// verify checks the signature of a token of the broker, and sets t.secret. A retired secret still verifies renewal
// secrets. Its holder cannot forge one, because the log knows the hash of each.
func (b *brokerKeys) verify(t *token, secretName string) (refusal *Refusal) {
	ns, _, namesNamespace := strings.Cut(t.claims().text(claimSubject), "/")
	t.secret, refusal = b.findSigner(secretName, ns, func(key []byte) bool {
		return namesNamespace && t.alg == "HS256" && t.verifiedBy([]any{key})
	})
	if b.isRetired(t.secret) && t.claims().text("use") != useRenewal {
		return errRetired()
	}
	return refusal
}

func errRetired() *Refusal {
	return unauthenticated("the secret that signed the token was retired; get a new token")
}
