package link

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
)

// MinSecret is the minimum length of the shared secret in bytes. The secret is a key, not a password.
const MinSecret = 16

// The derivation strings are specific to this purpose, so that the same secret never gives the same key elsewhere.
const (
	derivationSalt = "madang cluster"
	derivationInfo = "certificate authority, ed25519, 1"
)

// The validity of generated certificates is practically unlimited, so that the cluster works on a node whose wall clock
// is wrong by days. A certificate is useless after its process ends, because the key exists only in memory.
var (
	validFrom  = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	validUntil = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
)

// Identity is the certificate of a node, with the authority by which it verifies other nodes. It is safe for concurrent
// use.
type Identity struct {
	id   string
	cert tls.Certificate
	pool *x509.CertPool
	key  string // the configuration key that must agree on all nodes, for error messages
}

// ID returns the node's id.
func (i *Identity) ID() string { return i.id }

// FromSecret returns an identity derived from a secret that all nodes of the cluster share. Every node derives the same
// authority from the secret (HKDF-SHA256, Ed25519) and signs a certificate for its own id. The certificate's key lives
// as long as the process. Anyone who has the secret can act as any node.
func FromSecret(id string, secret []byte) (*Identity, error) {
	pool := x509.NewCertPool()
	root, authority, err := addSecret(pool, secret)
	if err != nil {
		return nil, err
	}
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make the node's key: %w", err)
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return nil, fmt.Errorf("make the node's certificate: %w", err)
	}
	leaf := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: id}, NotBefore: validFrom, NotAfter: validUntil,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, root, public, authority)
	if err != nil {
		return nil, fmt.Errorf("make the node's certificate: %w", err)
	}
	return &Identity{
		id: id, cert: tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, pool: pool, key: "cluster.secret_file",
	}, nil
}

// AcceptSecret makes the identity also accept nodes that sign with another secret. Call it before the identity is used.
func (i *Identity) AcceptSecret(secret []byte) error {
	_, _, err := addSecret(i.pool, secret)
	return err
}

// addSecret adds the authority of a secret to pool, and returns it with its key.
func addSecret(pool *x509.CertPool, secret []byte) (*x509.Certificate, ed25519.PrivateKey, error) {
	if len(secret) < MinSecret {
		return nil, nil, fmt.Errorf("the cluster secret has %d bytes, at least %d are needed: make one with `openssl rand -hex 32`",
			len(secret), MinSecret)
	}
	root, authority, err := authorityOf(secret)
	if err != nil {
		return nil, nil, err
	}
	pool.AddCert(root)
	return root, authority, addForms(pool, secret)
}

// authorityOf derives the authority of a cluster from its secret.
func authorityOf(secret []byte) (*x509.Certificate, ed25519.PrivateKey, error) {
	seed, err := hkdf.Key(sha256.New, secret, []byte(derivationSalt), derivationInfo, ed25519.SeedSize)
	if err != nil {
		return nil, nil, fmt.Errorf("derive the cluster's authority: %w", err)
	}
	authority := ed25519.NewKeyFromSeed(seed)
	root := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "madang cluster"}, NotBefore: validFrom, NotAfter: validUntil,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, root, root, authority.Public(), authority)
	if err == nil {
		root, err = x509.ParseCertificate(der)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("make the cluster's authority: %w", err)
	}
	return root, authority, nil
}

// addForms adds the authorities of the same secret as other editors save it. Each node signs with the bytes of its own
// file, so a cluster keeps running when only some of its files have a byte order mark.
func addForms(pool *x509.CertPool, secret []byte) error {
	for _, form := range textfile.Forms(secret) {
		if len(form) < MinSecret {
			continue
		}
		root, _, err := authorityOf(form)
		if err != nil {
			return err
		}
		pool.AddCert(root)
	}
	return nil
}

// FromFiles returns an identity with a certificate signed by the operator's own authority. Its common name must be id.
func FromFiles(id, certFile, keyFile, caFile string) (*Identity, error) {
	cert, err := textfile.KeyPair(certFile, keyFile)
	if err != nil {
		return nil, fmt.Errorf("cluster.cert_file %s with cluster.key_file %s: %w", certFile, keyFile, err)
	}
	leaf, err := x509.ParseCertificate(cert.Certificate[0])
	if err != nil {
		return nil, fmt.Errorf("cluster.cert_file %s: %w", certFile, err)
	}
	if leaf.Subject.CommonName != id {
		return nil, fmt.Errorf("cluster.cert_file %s is for node %q, this node is %q: node.name and the certificate's common "+
			"name must be equal", certFile, leaf.Subject.CommonName, id)
	}
	pool, err := textfile.Authorities(caFile)
	if err != nil {
		return nil, fmt.Errorf("cluster.ca_file: %w", err)
	}
	i := &Identity{id: id, cert: cert, pool: pool, key: "cluster.ca_file"}
	if err := i.verifyChain(leaf, nil); err != nil {
		return nil, fmt.Errorf("cluster.cert_file %s: %w", certFile, err)
	}
	return i, nil
}

// errNoCertificate occurs on the client side only, when the server is not a node. The server side requires a
// certificate.
var errNoCertificate = errors.New("the peer presented no certificate")

// verifyChain verifies a certificate against the cluster's authority.
func (i *Identity) verifyChain(leaf *x509.Certificate, between []*x509.Certificate) error {
	o := x509.VerifyOptions{
		Roots: i.pool, Intermediates: x509.NewCertPool(), CurrentTime: clock.Now(),
		KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	}
	for _, c := range between {
		o.Intermediates.AddCert(c)
	}
	_, err := leaf.Verify(o)
	return err
}

// explain names the configuration key to check when a handshake failed because one side does not trust the other.
func (i *Identity) explain(err error) error {
	var unknown x509.UnknownAuthorityError
	var remote *net.OpError
	if errors.As(err, &unknown) || errors.As(err, &remote) && remote.Op == "remote error" {
		return fmt.Errorf("%s must be the same on both nodes, or the peer is not a node of this cluster: %w", i.key, err)
	}
	return err
}

// verifyPeer verifies the certificate of the other side during a handshake.
func (i *Identity) verifyPeer(s tls.ConnectionState) error {
	if len(s.PeerCertificates) == 0 {
		return errNoCertificate
	}
	if err := i.verifyChain(s.PeerCertificates[0], s.PeerCertificates[1:]); err != nil {
		return err
	}
	if peerOf(&s) == "" {
		return errors.New("the certificate names no node")
	}
	return nil
}

// peerOf returns the node id of the other side of a finished handshake.
func peerOf(s *tls.ConnectionState) string { return s.PeerCertificates[0].Subject.CommonName }

// config returns the TLS settings of both sides. VerifyConnection replaces the standard verification, because the names
// are node ids, not host names. It runs on every connection; session resumption is disabled.
func (i *Identity) config(protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{i.cert}, NextProtos: protocols,
		ClientAuth: tls.RequireAnyClientCert, InsecureSkipVerify: true, SessionTicketsDisabled: true, //nolint:gosec // see VerifyConnection
		Time: clock.Now, VerifyConnection: i.verifyPeer,
		// All nodes accept the first. By default, a client would also generate a costly P-384 key that no node uses.
		CurvePreferences: []tls.CurveID{tls.X25519MLKEM768, tls.X25519, tls.CurveP256},
	}
}
