package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"slices"
)

// A login remembers by fingerprints which password hash or key it relies on. It ends when that leaves its file or key set.

// fingerprint returns a short hash of the parts.
func fingerprint(parts ...[]byte) string {
	sum := sha256.New()
	for _, p := range parts {
		sum.Write(p)
	}
	return base64.RawURLEncoding.EncodeToString(sum.Sum(nil)[:12])
}

// fingerprint identifies a hash; it is "" for nil. Tokens show it. That helps no guessing, since they lack the salt.
func (h *passwordHash) fingerprint() string {
	if h == nil {
		return ""
	}
	return fingerprint(h.salt, h.sum)
}

// filePassword returns the fingerprint of a user's hash in the users file, "" if the file lacks the user.
func (c *Chain) filePassword(login string) string {
	if users := c.files.Load().users; users != nil {
		return users.byLogin[login].fingerprint()
	}
	return ""
}

// FilePasswords returns the fingerprints of all hashes in the users file, by "ns/user".
func (c *Chain) FilePasswords() map[string]string {
	all := map[string]string{}
	if users := c.files.Load().users; users != nil {
		for login, hash := range users.byLogin {
			all[login] = hash.fingerprint()
		}
	}
	return all
}

// currentPassword returns the fingerprint of the hash that a login name's password is checked against, "" for none.
func (c *Chain) currentPassword(login string) string {
	namespace, user, err := c.splitLogin(login)
	if err != nil || c.files.Load().users == nil && c.cfg.Accounts == nil {
		return ""
	}
	hash, _, _ := c.hashOf(Identity{Namespace: namespace, User: user})
	return hash.fingerprint()
}

// fingerprints returns those of the keys, in the same places.
func (r keyring) fingerprints() (map[string][]string, error) {
	all := map[string][]string{}
	for alg, keys := range r {
		for _, key := range keys {
			signer, err := keyFingerprint(key)
			if err != nil {
				return nil, err
			}
			all[alg] = append(all[alg], signer)
		}
	}
	return all, nil
}

// keyFingerprint returns the fingerprint of a shared secret or a public key.
func keyFingerprint(key any) (string, error) {
	if secret, ok := key.([]byte); ok {
		return fingerprint(secret), nil
	}
	raw, err := x509.MarshalPKIXPublicKey(key)
	return fingerprint(raw), err
}

// hasSigner reports whether a key file or the key set of auth.jwt still has the key with this fingerprint.
func (c *Chain) hasSigner(signer string) bool {
	for _, all := range c.files.Load().signers {
		if slices.Contains(all, signer) {
			return true
		}
	}
	return c.jwks != nil && c.jwks.keys.Load().hasSigner(signer)
}

// newID returns a random id for a login or a token.
func newID() string {
	var unique [12]byte
	rand.Read(unique[:]) // never fails
	return base64.RawURLEncoding.EncodeToString(unique[:])
}
