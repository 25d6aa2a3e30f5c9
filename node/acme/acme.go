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

	"github.com/madang-chat/madang/internal/backoff"
	"github.com/madang-chat/madang/internal/clock"
)

// Pauses after an order that has failed before its validation.
const (
	firstRetry = time.Minute
	maxPause   = time.Hour
)

// Pauses after a failed validation. They grow, because Let's Encrypt suspends a name that fails often for weeks.
const (
	firstValidationPause = 15 * time.Minute // leaves one validation of each hour for a restart
	maxValidationPause   = 6 * time.Hour
	failuresPerDoubling  = 16
)

// File is a small file. Write replaces its content atomically.
type File interface {
	Read() ([]byte, error)
	Write(content []byte) error
}

// Manager keeps one certificate valid. Set its exported fields, and call Open and then Run.
type Manager struct {
	Domain, Email string
	Directory     string       // URL
	Client        *http.Client // needs a Transport
	HasHTTP       bool         // port 80 is served with Handler

	Certificate File         // has the chain and its key
	AccountKey  File         // is made at the first order
	History     File         // has the recent failures
	Reload      func() error // makes the listeners read Certificate
	Logger      *slog.Logger

	challenges challenges
	leaf       *x509.Certificate // nil = the authority has issued none
	unsaved    []byte            // an issued certificate that is not in use yet, since the disk has refused it
	failure    atomic.Pointer[error]
	history    history
	suggestion suggestion
	usesHTTP   bool // the next order offers port 80 instead of 443
}

// Open reads the certificate. Without a usable file it writes a self-signed certificate, so that the listeners can open.
func (m *Manager) Open() error {
	m.history = loadHistory(m.History)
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
	var tries failedTries
	for {
		untilCheck := m.checkWindow(ctx)
		pause := min(m.untilRenewal(), untilCheck, maxPause)
		if pause <= 0 {
			pause = m.tryRenewal(ctx, &tries)
		}
		if !clock.Sleep(ctx, pause) {
			return
		}
	}
}

// failedTries counts the failures since the start or the last certificate.
type failedTries struct{ validations, others int }

// tryRenewal renews the certificate if the authority's limits allow that, and returns the pause before the next try.
func (m *Manager) tryRenewal(ctx context.Context, tries *failedTries) time.Duration {
	if wait := m.history.untilAllowed(); wait > 0 && m.unsaved == nil {
		if m.Failure() == nil {
			m.reportFailure(errors.New("earlier orders have failed, and the authority allows no more for now"), wait)
		}
		return min(wait, maxPause)
	}
	m.challenges.wasPresented = false
	err := m.renew(ctx)
	if ctx.Err() != nil {
		return 0
	}
	if err == nil {
		*tries = failedTries{}
		m.failure.Store(nil)
		m.Logger.Info("a new certificate is in use", "domain", m.Domain, "until", m.leaf.NotAfter)
		return 0
	}
	m.usesHTTP = m.HasHTTP && !m.usesHTTP
	var pause time.Duration
	if m.challenges.wasPresented && m.history.Failures > 0 {
		tries.validations++
		if tries.validations == 1 && m.HasHTTP && m.history.untilAllowed() <= 0 {
			m.Logger.Info("the validation has failed; trying the other port", "domain", m.Domain, "err", err)
			return 0
		}
		pause = backoff.Pause(firstValidationPause, maxValidationPause, m.history.Failures/failuresPerDoubling)
	} else {
		pause = backoff.Pause(firstRetry, maxPause, 2*tries.others) // each pause is four times the last
		tries.others++
	}
	m.reportFailure(err, max(pause, m.history.untilAllowed()))
	return pause
}

func (m *Manager) reportFailure(err error, pause time.Duration) {
	m.failure.Store(&err)
	m.Logger.Warn(
		"cannot get a certificate; check that the domain points at this machine, and that port 80 or 443 is open",
		"domain", m.Domain, "retry_in", pause.Round(time.Second), "err", err)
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
	m.leaf, m.unsaved, m.suggestion = pair.Leaf, nil, suggestion{}
	if m.untilRenewal() <= 0 {
		return errors.New("the new certificate is already due for renewal; check the clock of this machine")
	}
	return nil
}
