package provider

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
)

// signingKey is a P-256 key, for VAPID or APNs.
type signingKey struct {
	private *ecdsa.PrivateKey
	public  string // the uncompressed point in base64url
}

// NewSecret returns a new private key for Config.Secret.
func NewSecret() []byte {
	for {
		b := make([]byte, 32)
		_, _ = rand.Read(b) // never fails (crypto/rand)
		if _, err := keyFromBytes(b); err == nil {
			return b
		}
	}
}

func keyFromBytes(b []byte) (*signingKey, error) {
	private, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), b)
	if err != nil {
		return nil, err
	}
	return newSigningKey(private)
}

func keyFromPEM(b []byte) (*signingKey, error) {
	private, err := jwt.ParseECPrivateKeyFromPEM(withoutParameters(b))
	if err != nil {
		return nil, err
	}
	return newSigningKey(private)
}

// withoutParameters removes the block that `openssl ecparam -genkey` writes before the key.
func withoutParameters(b []byte) []byte {
	if _, rest, ok := bytes.Cut(b, []byte("-----END EC PARAMETERS-----")); ok {
		return rest
	}
	return b
}

func newSigningKey(private *ecdsa.PrivateKey) (*signingKey, error) {
	if private.Curve != elliptic.P256() {
		return nil, errors.New("the curve is not P-256")
	}
	public, err := private.PublicKey.Bytes()
	if err != nil {
		return nil, err
	}
	return &signingKey{private: private, public: base64.RawURLEncoding.EncodeToString(public)}, nil
}

// readVAPIDKeys reads one or more private keys. They are PEM blocks, or lines in base64url as the libraries for Web Push
// print them.
func readVAPIDKeys(path string) ([]*signingKey, error) {
	text, err := textfile.ReadPEM(path)
	if err != nil {
		return nil, err
	}
	var keys []*signingKey
	add := func(k *signingKey, _ error) { keys = append(keys, k) } // k is nil after an error
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if strings.HasSuffix(block.Type, "PRIVATE KEY") { // `openssl ecparam -genkey` also writes the parameters
			add(keyFromPEM(pem.EncodeToMemory(block)))
		}
	}
	if keys == nil {
		for line := range strings.FieldsSeq(string(text)) {
			add(keyFromBytes(fromBase64(line)))
		}
	}
	if keys == nil || slices.Contains(keys, nil) {
		return nil, fmt.Errorf("%s must contain a private P-256 key, as PEM or as 32 bytes in base64url", path)
	}
	return keys, nil
}

var toBase64URL = strings.NewReplacer("+", "-", "/", "_")

// fromBase64 accepts both alphabets, with or without padding. It returns nil for other text.
func fromBase64(s string) []byte {
	b, err := base64.RawURLEncoding.DecodeString(toBase64URL.Replace(strings.TrimRight(s, "=")))
	if err != nil {
		return nil
	}
	return b
}

// signer names what a JWT is valid for.
type signer struct{ publicKey, keyID, issuer, audience string }

type signedToken struct {
	text string
	at   time.Time
}

// signedTokens caches the JWTs of VAPID and APNs, because Apple refuses senders that sign too often.
type signedTokens struct {
	mu       sync.Mutex
	bySigner map[signer]signedToken
}

func newSignedTokens() *signedTokens { return &signedTokens{bySigner: map[signer]signedToken{}} }

// get returns the cached JWT if it is younger than maxAge. Otherwise it signs the claims for the present time.
func (c *signedTokens) get(k *signingKey, s signer, maxAge time.Duration, claims func(now time.Time) jwt.MapClaims) (signedToken, error) {
	s.publicKey = k.public
	now := clock.Now().Round(0) // the services compare with the wall clock
	c.mu.Lock()
	defer c.mu.Unlock()
	old, had := c.bySigner[s]
	if age := now.Sub(old.at); had && age >= 0 && age < maxAge {
		return old, nil
	}
	t := jwt.NewWithClaims(jwt.SigningMethodES256, claims(now))
	if s.keyID != "" {
		t.Header["kid"] = s.keyID
	}
	text, err := t.SignedString(k.private)
	if err != nil {
		return signedToken{}, err
	}
	if !had && len(c.bySigner) >= maxHosts {
		c.evictLocked()
	}
	c.bySigner[s] = signedToken{text: text, at: now}
	return c.bySigner[s], nil
}

// evictLocked removes one JWT of VAPID. Those of APNs stay, since users cannot add to them.
func (c *signedTokens) evictLocked() {
	for s := range c.bySigner {
		if s.keyID == "" {
			delete(c.bySigner, s)
			return
		}
	}
}

// expire makes get sign again, unless another request has already replaced the refused JWT.
func (c *signedTokens) expire(k *signingKey, s signer, refused signedToken) {
	s.publicKey = k.public
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.bySigner[s].at.Equal(refused.at) {
		delete(c.bySigner, s)
	}
}
