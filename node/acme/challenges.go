package acme

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/mholt/acmez/v3"
	protocol "github.com/mholt/acmez/v3/acme"
)

// challenges has the open challenge of an order. It implements acmez.Solver.
type challenges struct {
	open         atomic.Pointer[protocol.Challenge]
	wasPresented bool // in this try; only Run uses it
}

// Present implements acmez.Solver.
func (c *challenges) Present(_ context.Context, challenge protocol.Challenge) error {
	c.open.Store(&challenge)
	c.wasPresented = true
	return nil
}

// CleanUp implements acmez.Solver.
func (c *challenges) CleanUp(context.Context, protocol.Challenge) error {
	c.open.Store(nil)
	return nil
}

// Handler serves port 80. It answers the HTTP challenge, and redirects other requests to the same path below httpsURL.
func (m *Manager) Handler(httpsURL string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch c := m.challenges.open.Load(); {
		case c != nil && r.URL.Path == c.HTTP01ResourcePath():
			w.Header().Set("Content-Type", "text/plain")
			_, _ = io.WriteString(w, c.KeyAuthorization) // the authority reports a lost answer
		case r.Method == http.MethodGet || r.Method == http.MethodHead:
			http.Redirect(w, r, httpsURL+"/"+strings.TrimPrefix(r.URL.RequestURI(), "/"), http.StatusMovedPermanently)
		default: // a redirect would hide that the program has sent its secrets unencrypted
			http.Error(w, "This port is not encrypted; use "+httpsURL, http.StatusBadRequest)
		}
	})
}

// ConfigForClient answers the TLS challenge (RFC 8737). It returns nil for all other handshakes.
func (m *Manager) ConfigForClient(hello *tls.ClientHelloInfo) (*tls.Config, error) {
	c := m.challenges.open.Load()
	if c == nil || !slices.Contains(hello.SupportedProtos, acmez.ACMETLS1Protocol) {
		return nil, nil
	}
	cert, err := acmez.TLSALPN01ChallengeCert(*c)
	if err != nil {
		return nil, err
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{*cert}, NextProtos: []string{acmez.ACMETLS1Protocol}}, nil
}
