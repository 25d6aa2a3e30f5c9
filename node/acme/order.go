package acme

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/mholt/acmez/v3"
	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/madang-chat/madang/hooks/outbound"
	"github.com/madang-chat/madang/internal/clock"
)

const (
	orderTimeout    = 3 * time.Minute
	shortRetryAfter = 10 * time.Second   // a running order waits this long
	maxRetryAfter   = 7 * 24 * time.Hour // the longest period of a rate limit of Let's Encrypt
)

// pacer is a transport that honours the Retry-After of a refusal. acmez does not report that header, and repeats a
// request at once after status 503. A pacer is not safe for concurrent use.
type pacer struct {
	next    http.RoundTripper
	retryAt time.Time
}

// RoundTrip implements http.RoundTripper.
func (p *pacer) RoundTrip(r *http.Request) (*http.Response, error) {
	wait := clock.Until(p.retryAt)
	if wait > shortRetryAfter || (wait > 0 && !clock.Sleep(r.Context(), wait)) {
		return nil, fmt.Errorf("the authority accepts no request before %s", p.retryAt.UTC().Format(time.RFC3339))
	}
	response, err := p.next.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusTooManyRequests || response.StatusCode == http.StatusServiceUnavailable {
		p.retryAt = clock.Now().Add(min(outbound.RetryAfter(response.Header.Get("Retry-After")), maxRetryAfter))
	}
	return response, nil
}

// newClient returns a client for one order, or for one request of the renewal window.
func (m *Manager) newClient() (*protocol.Client, *pacer) {
	p := &pacer{next: m.Client.Transport}
	paced := &http.Client{Transport: p, Timeout: m.Client.Timeout}
	return &protocol.Client{Directory: m.Directory, HTTPClient: paced, UserAgent: "madang"}, p
}

// order returns a new chain with its key, in PEM form. It records a failed validation beforehand, so that a crash
// forgets none, and takes that back if none has failed.
func (m *Manager) order(ctx context.Context) ([]byte, error) {
	failed := m.history.withValidation()
	if err := failed.save(m.History); err != nil {
		return nil, err
	}
	client, p := m.newClient()
	content, err := m.obtain(ctx, client)
	switch {
	case err == nil:
		m.history.Failures, m.history.IssuedAt = 0, clock.Now()
	case m.challenges.wasPresented:
		m.history = failed
	}
	if err != nil {
		m.history.RetryAt = p.retryAt
	}
	if err := m.history.save(m.History); err != nil {
		m.Logger.Warn("a restart may order the certificate too early", "err", err)
	}
	return content, err
}

// obtain offers one type of challenge, so it causes at most one validation.
func (m *Manager) obtain(ctx context.Context, client *protocol.Client) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	challenge := protocol.ChallengeTypeTLSALPN01
	if m.usesHTTP {
		challenge = protocol.ChallengeTypeHTTP01
	}
	solver := acmez.Client{Client: client, ChallengeSolvers: map[string]acmez.Solver{challenge: &m.challenges}}
	account, err := m.logIn(ctx, client)
	if err != nil {
		return nil, err
	}
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, err
	}
	csr, err := acmez.NewCSR(key, []string{m.Domain})
	if err != nil {
		return nil, err
	}
	params, err := acmez.OrderParametersFromCSR(account, csr)
	if err != nil {
		return nil, err
	}
	if directory, err := client.GetDirectory(ctx); err == nil && directory.RenewalInfo != "" {
		params.Replaces = m.leaf
	}
	chains, err := solver.ObtainCertificate(ctx, params)
	if params.Replaces != nil && !m.challenges.wasPresented && isRejection(err) {
		params.Replaces = nil // the authority may have forgotten the certificate, or the account may be a new one
		chains, err = solver.ObtainCertificate(ctx, params)
	}
	if err != nil {
		return nil, err
	}
	if len(chains) == 0 {
		return nil, errors.New("the authority has sent no certificate")
	}
	return append(keyPEM, chains[0].ChainPEM...), nil
}

// logIn returns the account of AccountKey. The authority creates one for an unknown key.
func (m *Manager) logIn(ctx context.Context, client *protocol.Client) (protocol.Account, error) {
	key, err := loadOrCreateKey(m.AccountKey)
	if err != nil {
		return protocol.Account{}, err
	}
	account := protocol.Account{TermsOfServiceAgreed: true, PrivateKey: key}
	if m.Email != "" {
		account.Contact = []string{"mailto:" + m.Email}
	}
	return client.NewAccount(ctx, account)
}

// isRejection reports whether the authority has refused a request for another reason than its load or a rate limit.
func isRejection(err error) bool {
	problem, ok := errors.AsType[protocol.Problem](err)
	return ok && problem.Status != http.StatusTooManyRequests && problem.Status != http.StatusServiceUnavailable
}
