package setup

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/textfile"
)

const selfSignedLifetime = 365 * 24 * time.Hour

// certificate returns the chain and the key for clients' TLS, in PEM form.
func (p *Plan) certificate() (chain, key []byte, err error) {
	if p.CertFile == "" {
		return selfSigned(p.certificateHosts())
	}
	pair, err := textfile.KeyPair(p.CertFile, p.KeyFile)
	if err != nil {
		return nil, nil, fmt.Errorf("--cert and --key must be a certificate and its key in PEM form: %w", err)
	}
	if err := pair.Leaf.VerifyHostname(p.Domain); err != nil {
		return nil, nil, fmt.Errorf("--cert does not fit --domain: %w", err)
	}
	for _, host := range p.Advertise {
		if err := pair.Leaf.VerifyHostname(host); err != nil {
			return nil, nil, fmt.Errorf("--cert does not fit --advertise: %w", err)
		}
	}
	return encodePair(pair.Certificate, pair.PrivateKey)
}

// certificateHosts returns the names and addresses under which a client may reach a node or the proxy.
func (p *Plan) certificateHosts() []string {
	hosts := append([]string{cmp.Or(p.Domain, "localhost")}, p.Advertise...)
	for _, n := range append([]Node{{Host: "localhost"}}, p.Members...) {
		if !slices.Contains(hosts, n.Host) {
			hosts = append(hosts, n.Host)
		}
	}
	return hosts
}

func selfSigned(hosts []string) (chain, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	now := clock.Now()
	cert := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Madang, self-signed"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(selfSignedLifetime), // the clock of a client may be behind
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			cert.IPAddresses = append(cert.IPAddresses, ip)
		} else {
			cert.DNSNames = append(cert.DNSNames, host)
		}
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, cert, &private.PublicKey, private)
	if err != nil {
		return nil, nil, err
	}
	return encodePair([][]byte{der}, private)
}

func encodePair(certificates [][]byte, private any) (chain, key []byte, err error) {
	for _, der := range certificates {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	return chain, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}
