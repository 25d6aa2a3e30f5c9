package pushtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"sync"
	"time"
)

// certificates has one self-signed tls.Certificate for each IP address, so that the CAFile of one mock serves all.
var certificates sync.Map

func certificateFor(a net.Addr) tls.Certificate {
	ip := a.(*net.TCPAddr).IP
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "a mock of a push service"}, IPAddresses: []net.IP{ip}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Unix(0, 0), NotAfter: time.Unix(0, 0).AddDate(200, 0, 0),
	}
	der := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	first, _ := certificates.LoadOrStore(ip.String(), tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key})
	return first.(tls.Certificate)
}
