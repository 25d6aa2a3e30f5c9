package auth

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"unicode/utf8"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/textfile"
)

const (
	minSecret  = 32
	minRSABits = 2048
	maxRSABits = 8192
	maxKeyFile = 1 << 20
)

// methods has all accepted algorithms. Each key verifies only one of them; see algorithmOf. Algorithms that are not in
// this map, such as "none", are refused.
var methods = map[string]jwt.SigningMethod{
	"HS256":  jwt.SigningMethodHS256,
	"RS256":  jwt.SigningMethodRS256,
	"ES256":  jwt.SigningMethodES256,
	algEdDSA: jwt.SigningMethodEdDSA,
}

// Two names of one algorithm. RFC 9864 deprecates the first.
const (
	algEdDSA   = "EdDSA"
	algEd25519 = "Ed25519"
)

// keyring has the keys of auth.jwt that come from files, by algorithm. It is immutable.
type keyring map[string][]any

// secretFile is the file of an HMAC secret, with its key in the configuration.
type secretFile struct{ key, path string }

// secretFiles returns the files whose secrets verify tokens, the current one first.
func (c JWTConfig) secretFiles() (all []secretFile) {
	if c.HMACSecretFile == "" {
		return nil
	}
	all = append(all, secretFile{"auth.jwt.hmac_secret_file", c.HMACSecretFile})
	if c.HMACPreviousSecretFile != "" {
		all = append(all, secretFile{"auth.jwt.hmac_previous_secret_file", c.HMACPreviousSecretFile})
	}
	return all
}

// Warnings returns a sentence for each file of an HMAC secret that has several lines of text, or blanks around its
// text. Such a file is valid, since the issuer may use all its bytes too.
func (c JWTConfig) Warnings() (all []string) {
	for _, f := range c.secretFiles() {
		secret, _ := ReadSecretFile(f.path) // loadKeys reports the error
		text := textfile.UTF8(secret)
		if !utf8.Valid(text) {
			continue
		}
		if bytes.IndexByte(secret, 0) >= 0 { // ReadSecretFile leaves the line break of UTF-16.
			text = trimLineBreak(text)
		}
		switch trimmed := bytes.TrimSpace(text); {
		case bytes.ContainsRune(trimmed, '\n'):
			all = append(all, fmt.Sprintf("%s %s has several lines, which together are one secret; "+
				"to accept two secrets, put one in auth.jwt.hmac_previous_secret_file", f.key, f.path))
		case len(trimmed) < len(text):
			all = append(all, fmt.Sprintf("%s %s begins or ends with a blank or an empty line, which is part of the secret; "+
				"remove it, unless the issuer of the tokens signs with it too", f.key, f.path))
		}
	}
	return all
}

// loadKeys reads the configured key files.
func loadKeys(cfg JWTConfig) (keyring, error) {
	ring := keyring{}
	for _, f := range cfg.secretFiles() {
		secret, err := ReadSecretFile(f.path)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.key, err)
		}
		ring["HS256"] = append(ring["HS256"], formsOf(secret)...)
	}
	if cfg.PublicKeyFile != "" {
		keys, err := readPublicKeys(cfg.PublicKeyFile)
		if err != nil {
			return nil, fmt.Errorf("auth.jwt.public_key_file: %w", err)
		}
		for _, key := range keys {
			alg, err := algorithmOf(key)
			if err != nil {
				return nil, fmt.Errorf("auth.jwt.public_key_file: %s: %w", cfg.PublicKeyFile, err)
			}
			ring[alg] = append(ring[alg], key)
		}
	}
	return ring, nil
}

// ReadSecretFile reads an HMAC secret: the content of the file without one line break at the end. It returns ErrBadKey
// if the secret has fewer than 32 bytes or is a PEM file.
func ReadSecretFile(path string) ([]byte, error) {
	secret, err := readLimited(path, maxKeyFile)
	if err != nil {
		return nil, err
	}
	secret = trimLineBreak(secret)
	if err := checkSecret(secret); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return secret, nil
}

func trimLineBreak(b []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimSuffix(b, []byte("\n")), []byte("\r"))
}

// formsOf returns the keys of a secret: its bytes and, if an editor saved it with a byte order mark, also its text. The
// issuer of the tokens may have read the same file in either way.
func formsOf(secret []byte) []any {
	keys := []any{secret}
	if text := textfile.UTF8(secret); len(text) != len(secret) {
		if text = trimLineBreak(text); checkSecret(text) == nil {
			keys = append(keys, text)
		}
	}
	return keys
}

func checkSecret(secret []byte) error {
	if len(secret) < minSecret {
		return fmt.Errorf("%w: an HMAC secret needs at least %d bytes, this one has %d "+
			"(make one with: openssl rand -hex 32)", ErrBadKey, minSecret, len(secret))
	}
	if bytes.HasPrefix(secret, []byte("-----BEGIN ")) {
		return fmt.Errorf("%w: a PEM file is not an HMAC secret; use public_key_file", ErrBadKey)
	}
	return nil
}

// readPublicKeys reads all public keys and certificates of a PEM file. A file has several while keys are rotated.
func readPublicKeys(path string) ([]crypto.PublicKey, error) {
	data, err := readLimited(path, maxKeyFile)
	if err != nil {
		return nil, err
	}
	rest := textfile.TidyPEM(textfile.UTF8(data))
	var keys []crypto.PublicKey
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		key, err := publicKey(block)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s: %w: no PEM block with a public key or certificate", path, ErrBadKey)
	}
	return keys, nil
}

func publicKey(block *pem.Block) (crypto.PublicKey, error) {
	switch block.Type {
	case "PUBLIC KEY":
		key, err := x509.ParsePKIXPublicKey(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrBadKey, err)
		}
		return key, nil
	case "CERTIFICATE":
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrBadKey, err)
		}
		return cert.PublicKey, nil
	case "PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY", "ENCRYPTED PRIVATE KEY":
		return nil, fmt.Errorf("%w: it holds a private key; a broker needs only the public half "+
			"(openssl pkey -in KEY -pubout), and this key should be replaced", ErrBadKey)
	}
	return nil, fmt.Errorf("%w: PEM block %q is neither PUBLIC KEY nor CERTIFICATE", ErrBadKey, block.Type)
}

// algorithmOf returns the only algorithm for which a public key is used here.
func algorithmOf(key crypto.PublicKey) (string, error) {
	switch key := key.(type) {
	case *rsa.PublicKey:
		if n := key.N.BitLen(); n < minRSABits || n > maxRSABits {
			return "", fmt.Errorf("%w: an RSA key of %d bits; %d to %d are accepted", ErrBadKey, n, minRSABits, maxRSABits)
		}
		return "RS256", nil
	case *ecdsa.PublicKey:
		if key.Curve != elliptic.P256() {
			return "", fmt.Errorf("%w: an elliptic curve other than P-256", ErrBadKey)
		}
		return "ES256", nil
	case ed25519.PublicKey:
		return algEdDSA, nil
	}
	return "", fmt.Errorf("%w: keys of type %T are not accepted (RSA, ECDSA P-256 and Ed25519 are)", ErrBadKey, key)
}
