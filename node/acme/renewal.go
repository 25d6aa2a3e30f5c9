package acme

import (
	"context"
	"errors"
	"time"

	protocol "github.com/mholt/acmez/v3/acme"

	"github.com/madang-chat/madang/internal/clock"
)

// Times between two requests of the renewal window (RFC 9773, 4.3).
const (
	minWindowCheck     = time.Minute
	defaultWindowCheck = 6 * time.Hour
	maxWindowCheck     = 24 * time.Hour
)

// minAge keeps an authority whose windows are all in the past from causing orders without a pause.
const minAge = time.Hour

// suggestion is what the authority has said about the renewal of the current certificate.
type suggestion struct {
	protocol.RenewalInfo // without a window, the lifetime decides

	checkAt time.Time
}

// checkWindow asks the authority when to renew, if that request is due. It returns the time until the next request.
// After a failure the last window stays.
func (m *Manager) checkWindow(ctx context.Context) time.Duration {
	if m.leaf == nil || m.leaf.AuthorityKeyId == nil || clock.Now().After(m.leaf.NotAfter) {
		return maxWindowCheck
	}
	if wait := clock.Until(m.suggestion.checkAt); wait > 0 {
		return wait
	}
	limited, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	client, p := m.newClient()
	info, err := client.GetRenewalInfo(limited, m.leaf)
	wait := defaultWindowCheck
	switch {
	case errors.Is(err, protocol.ErrUnsupported), ctx.Err() != nil:
	case err != nil:
		wait = max(maxPause, clock.Until(p.retryAt))
		m.Logger.Info("cannot ask the authority when to renew the certificate", "retry_in", wait, "err", err)
	default:
		if info.RetryAfter != nil {
			wait = min(max(clock.Until(*info.RetryAfter), minWindowCheck), maxWindowCheck)
		}
		if !info.SameWindow(m.suggestion.RenewalInfo) { // the random time within a window stays
			m.suggestion.RenewalInfo = info
			m.Logger.Info("the authority has suggested a time for the renewal",
				"domain", m.Domain, "at", info.SelectedTime, "explanation", info.ExplanationURL)
		}
	}
	m.suggestion.checkAt = clock.Now().Add(wait)
	return wait
}

// untilRenewal returns the time until the suggested renewal, but at most until 90 % of the lifetime are over. Without a
// suggestion it is 60 %, since listeners warn only in the last third.
func (m *Manager) untilRenewal() time.Duration {
	if m.leaf == nil {
		return 0
	}
	untilTenths := func(n time.Duration) time.Duration {
		return clock.Until(m.leaf.NotBefore.Add(m.leaf.NotAfter.Sub(m.leaf.NotBefore) / 10 * n))
	}
	if !m.suggestion.HasWindow() {
		return untilTenths(6)
	}
	suggested := max(clock.Until(m.suggestion.SelectedTime), clock.Until(m.history.IssuedAt.Add(minAge)))
	return min(suggested, untilTenths(9))
}
