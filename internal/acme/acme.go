// Package acme orders and renews the certificate of one domain (RFC 8555), and keeps it in a file.
//
// Listeners load that file like any other certificate. So no handshake waits for an order, and MQTT clients need no SNI.
// Package autocert lacks both, and does not report a failed renewal.
package acme

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/mholt/acmez/v3"
	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	orderTimeout = 3 * time.Minute
	firstRetry   = time.Minute // Let's Encrypt allows five failed validations an hour
	maxPause     = time.Hour
)

// File is a small file. Write replaces its content atomically.
type File interface {
	Read() ([]byte, error)
	Write(content []byte) error
}

// Manager keeps one certificate valid. Set its exported fields, and call Open and then Run.
type Manager struct {
	Domain, Email string
	Directory     string // URL
	Client        *http.Client
	HasHTTP       bool // port 80 is served with Handler

	Certificate File         // has the chain and its key
	AccountKey  File         // is made at the first order
	Reload      func() error // makes the listeners read Certificate
	Logger      *slog.Logger

	challenges challenges
	leaf       *x509.Certificate // nil = the authority has issued none
	unsaved    []byte            // an issued certificate that is not in use yet, since the disk has refused it
	failure    atomic.Pointer[error]
}

// Open reads the certificate. Without a usable file it writes a self-signed certificate, so that the listeners can open.
func (m *Manager) Open() error {
	content, _ := m.Certificate.Read() // a missing or damaged file is replaced
	if pair, err := tls.X509KeyPair(content, content); err == nil {
		if pair.Leaf.Issuer.CommonName != placeholderName {
			m.leaf = pair.Leaf
		}
		return nil
	}
	content, err := newPlaceholder(m.Domain)
	if err != nil {
		return err
	}
	return m.Certificate.Write(content)
}

// Failure returns why the last order has failed, or nil.
func (m *Manager) Failure() error {
	if err := m.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// Run orders a certificate whenever one is due, until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	defer m.Client.CloseIdleConnections()
	for failures := 0; ; {
		pause := min(m.untilRenewal(), maxPause)
		if pause <= 0 {
			err := m.renew(ctx)
			if ctx.Err() != nil {
				return
			}
			if m.failure.Store(&err); err == nil {
				failures = 0
				m.Logger.Info("a new certificate is in use", "domain", m.Domain, "until", m.leaf.NotAfter)
			} else {
				pause = backoff.Pause(firstRetry, maxPause, 2*failures) // each pause is four times the last
				failures++
				m.Logger.Warn("cannot get a certificate; check that the domain points at this machine, and that port 80 or 443 is open",
					"domain", m.Domain, "retry_in", pause, "err", err)
			}
		}
		if !clock.Sleep(ctx, pause) {
			return
		}
	}
}

// untilRenewal returns the time until 60 % of the lifetime are over. Listeners warn only in the last third.
func (m *Manager) untilRenewal() time.Duration {
	if m.leaf == nil {
		return 0
	}
	return clock.Until(m.leaf.NotBefore.Add(m.leaf.NotAfter.Sub(m.leaf.NotBefore) / 5 * 3))
}

func (m *Manager) renew(ctx context.Context) (err error) {
	if m.unsaved == nil { // authorities limit the certificates of a week
		if m.unsaved, err = m.order(ctx); err != nil {
			return err
		}
	}
	pair, err := tls.X509KeyPair(m.unsaved, m.unsaved)
	if err != nil {
		m.unsaved = nil
		return fmt.Errorf("the authority's certificate cannot be used: %w", err)
	}
	if err := errors.Join(m.Certificate.Write(m.unsaved), m.Reload()); err != nil {
		return err
	}
	if m.leaf, m.unsaved = pair.Leaf, nil; m.untilRenewal() <= 0 {
		return errors.New("the new certificate is already due for renewal; check the clock of this machine")
	}
	return nil
}

// order returns a new chain with its key, in PEM form.
func (m *Manager) order(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	client := acmez.Client{
		Client:           &protocol.Client{Directory: m.Directory, HTTPClient: m.Client, UserAgent: "madang"},
		ChallengeSolvers: map[string]acmez.Solver{protocol.ChallengeTypeTLSALPN01: &m.challenges},
	}
	if m.HasHTTP {
		client.ChallengeSolvers[protocol.ChallengeTypeHTTP01] = &m.challenges
	}
	accountKey, err := loadOrCreateKey(m.AccountKey)
	if err != nil {
		return nil, err
	}
	account := protocol.Account{TermsOfServiceAgreed: true, PrivateKey: accountKey}
	if m.Email != "" {
		account.Contact = []string{"mailto:" + m.Email}
	}
	if account, err = client.NewAccount(ctx, account); err != nil { // a known key gets its account
		return nil, err
	}
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, err
	}
	chains, err := client.ObtainCertificateForSANs(ctx, account, key, []string{m.Domain})
	if err != nil {
		return nil, err
	}
	if len(chains) == 0 {
		return nil, errors.New("the authority has sent no certificate")
	}
	return append(keyPEM, chains[0].ChainPEM...), nil
}
