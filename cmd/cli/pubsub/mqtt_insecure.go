package pubsub

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
)

// skipHostCheck makes conf accept a certificate for any host name. The certificate must still be trusted, unexpired and
// meant for a server. Package tls can only switch off all checks together, so the callback repeats the others.
func skipHostCheck(conf *tls.Config) {
	conf.InsecureSkipVerify = true
	conf.VerifyConnection = func(state tls.ConnectionState) error {
		chain := state.PeerCertificates // never empty for a client
		intermediates := x509.NewCertPool()
		for _, cert := range chain[1:] {
			intermediates.AddCert(cert)
		}
		if _, err := chain[0].Verify(x509.VerifyOptions{Roots: conf.RootCAs, Intermediates: intermediates}); err != nil {
			return fmt.Errorf("%w; --insecure skips only the host name check, and --cafile names the certificates to trust", err)
		}
		return nil
	}
}
