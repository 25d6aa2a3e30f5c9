// Package secrets manages the secrets with which a cluster signs its tokens and links: their form in the store, their
// rotation, and what a restored or moved cluster inherits.
package secrets

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/since"
)

// The secrets for the broker's own tokens are secrets of the store. Only a restore or a move changes their values.
//
//	token            the first secret of this cluster
//	token.N          its secret number N, from 2 on; see newLaterSecret
//	token.N.only     present if all secrets before N are retired, with the inherited ones
//	token.old        see storage.OldTokensSecretName
//	token.inherited  inheritedSecrets as JSON
const (
	firstName     = storage.FirstSecretName
	inheritedName = firstName + ".inherited"

	tokenSecretBytes = 32
	laterSecretBytes = 8 + tokenSecretBytes
)

func laterName(number int) string { return fmt.Sprintf("%s.%d", firstName, number) }

func onlyName(number int) string { return laterName(number) + ".only" }

// clusterSecrets are the secrets in a store.
type clusterSecrets struct {
	own          []auth.TokenSecret // the oldest first; empty until the log has the first
	inherited    inheritedSecrets
	lineageID    string
	hasOldTokens bool // the cluster has served clients below cluster level 5
}

// inheritedSecrets are the keys that a cluster has from its predecessors.
type inheritedSecrets struct {
	Tokens   []auth.TokenSecret `json:"tokens"`    // the oldest first
	HashKeys map[string][]byte  `json:"hash_keys"` // by namespace
}

func newTokenSecret() []byte {
	secret := make([]byte, tokenSecretBytes)
	_, _ = rand.Read(secret) // never fails (crypto/rand)
	return secret
}

// newLaterSecret returns the value of token.N: the time from which it signs (ms, 8 bytes, big endian), and the secret.
// A further byte says that it has never signed tokens of the old form. It is missing from those below level 5.
func newLaterSecret(signsFrom time.Time) []byte {
	value := append(binary.BigEndian.AppendUint64(nil, uint64(signsFrom.UnixMilli())), newTokenSecret()...)
	return append(value, 1)
}

func read(s *storage.Store) (*clusterSecrets, error) {
	all := &clusterSecrets{hasOldTokens: !s.Has(since.ClusterIdentity)}
	first, err := s.Secret(firstName)
	if first == nil || err != nil {
		return all, err
	}
	identity, identityErr := s.ClusterIdentity()
	all.lineageID = identity.LineageID()
	old, oldErr := s.Secret(storage.OldTokensSecretName)
	inherited, inheritedErr := s.Secret(inheritedName)
	if inherited != nil {
		inheritedErr = json.Unmarshal(inherited, &all.inherited)
	}
	if err := errors.Join(identityErr, oldErr, inheritedErr); err != nil {
		return nil, err
	}
	all.hasOldTokens = all.hasOldTokens || old != nil
	next := &auth.TokenSecret{Value: first}
	if len(identity.Predecessors) == 0 { // even a new cluster spends its first moments below level 5
		next.OldKey = auth.OldTokenKey(first)
	}
	for number := 1; next != nil; number++ {
		only, err := s.Secret(onlyName(number))
		if err != nil {
			return nil, err
		}
		next.Cluster, next.IsOnly = identity.ID, only != nil
		all.own = append(all.own, *next)
		if next, err = readLaterSecret(s, number+1); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// readLaterSecret decodes a value of newLaterSecret. It returns nil if the store has no secret with this number.
func readLaterSecret(s *storage.Store, number int) (*auth.TokenSecret, error) {
	v, err := s.Secret(laterName(number))
	if v == nil || err != nil {
		return nil, err
	}
	if len(v) != laterSecretBytes && len(v) != laterSecretBytes+1 {
		return nil, fmt.Errorf("the secret %s has %d bytes", laterName(number), len(v))
	}
	secret := &auth.TokenSecret{Value: v[8:laterSecretBytes], SignsFrom: time.UnixMilli(int64(binary.BigEndian.Uint64(v)))}
	if len(v) == laterSecretBytes {
		secret.OldKey = auth.OldTokenKey(secret.Value)
	}
	return secret, nil
}

// forTokens returns the inherited and the own secrets, the oldest first.
func (c *clusterSecrets) forTokens() []auth.TokenSecret {
	return slices.Concat(c.inherited.Tokens, c.own)
}

// hashKey returns the key for the stored hashes of a namespace, such as the user ids of a desk's customers. It outlasts
// rotations, restores and moves. It is nil until the log has the first secret.
func (c *clusterSecrets) hashKey(ns string) []byte {
	switch inherited := c.inherited.HashKeys[ns]; {
	case inherited != nil:
		return inherited
	case len(c.own) == 0:
		return nil
	case c.hasOldTokens: // release 0.4.0 has stored hashes with the secret itself
		return c.own[0].Value
	}
	return auth.DeriveKey(c.own[0].Value, "madang hashes 1 "+ns)
}
