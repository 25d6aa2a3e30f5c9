package acme

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"

	"github.com/madang-chat/madang/internal/clock"
)

// placeholderName is the issuer that a browser shows until the first order succeeds.
const placeholderName = "Madang waits for its certificate; see its log"

func newKey() (key *ecdsa.PrivateKey, encoded []byte, err error) {
	if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalECPrivateKey(key)
	return key, pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}), err
}

// loadOrCreateKey replaces a missing or damaged key, which only costs a new account.
func loadOrCreateKey(f File) (*ecdsa.PrivateKey, error) {
	content, _ := f.Read()
	if block, _ := pem.Decode(content); block != nil {
		if key, err := x509.ParseECPrivateKey(block.Bytes); err == nil {
			return key, nil
		}
	}
	key, content, err := newKey()
	if err != nil {
		return nil, err
	}
	return key, f.Write(content)
}

// newPlaceholder returns a self-signed certificate with its key.
func newPlaceholder(domain string) ([]byte, error) {
	key, content, err := newKey()
	if err != nil {
		return nil, err
	}
	now := clock.Now()
	cert := &x509.Certificate{Subject: pkix.Name{CommonName: placeholderName}, DNSNames: []string{domain}, NotBefore: now, NotAfter: now.AddDate(1, 0, 0)}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key)
	return append(content, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...), err
}
