package auth

import (
	"crypto/hkdf"
	"crypto/sha256"
	"time"
)

// TokenSecret is a secret for the broker's own tokens. It signs nothing itself: each namespace has a derived key.
// A restore or a move stores the result of Inherit as JSON.
type TokenSecret struct {
	Cluster   string    `json:"cluster"`        // id of the cluster that made the secret
	IsOnly    bool      `json:"only,omitempty"` // all earlier secrets are retired
	Value     []byte    `json:"-"`              // nil for the secret of a predecessor
	SignsFrom time.Time `json:"-"`              // all nodes know the secret by then

	// OldKey is the key for tokens of the old form, which clusters below level 5 issue. All namespaces share it.
	// nil = the secret verifies no such token.
	OldKey []byte `json:"old_key,omitempty"`
	// Keys has the key of each namespace that this cluster has got from a predecessor.
	Keys map[string][]byte `json:"keys,omitempty"`
}

// OldTokenKey returns the OldKey for the value of a secret.
func OldTokenKey(secret []byte) []byte { return DeriveKey(secret, "madang broker tokens 1") }

// DeriveKey returns the key for one purpose. It reveals neither the secret nor the keys for other purposes.
func DeriveKey(secret []byte, purpose string) []byte {
	key, err := hkdf.Key(sha256.New, secret, nil, purpose, sha256.Size)
	if err != nil {
		panic(err) // cannot happen with this length
	}
	return key
}

// namespaceKey returns the key of a namespace, or nil if the secret has none for it.
func (s *TokenSecret) namespaceKey(ns string) []byte {
	if s.Value == nil {
		return s.Keys[ns]
	}
	return DeriveKey(s.Value, "madang broker tokens 2 "+ns)
}

// Inherit returns what a successor of the cluster needs to verify the tokens of these namespaces.
func (s *TokenSecret) Inherit(namespaces []string) TokenSecret {
	inherited := TokenSecret{Cluster: s.Cluster, IsOnly: s.IsOnly, Keys: map[string][]byte{}}
	for _, ns := range namespaces {
		if key := s.namespaceKey(ns); key != nil {
			inherited.Keys[ns], inherited.OldKey = key, s.OldKey
		}
	}
	return inherited
}
