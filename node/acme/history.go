package acme

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/madang-chat/madang/internal/clock"
)

// Let's Encrypt allows five failed validations an hour, for each account and name. Each node has its own account.
const (
	maxValidations   = 5
	validationWindow = time.Hour + orderTimeout // the authority counts a failure at its end
)

// history is what limits the next order. It is in a file, because a node may restart every few seconds.
type history struct {
	Validations []time.Time `json:"validations,omitempty"` // starts of the last ones that did not succeed, oldest first
	Failures    int         `json:"failures,omitempty"`    // failed validations since the last certificate
	RetryAt     time.Time   `json:"retry_at,omitzero"`     // from the authority's Retry-After
	IssuedAt    time.Time   `json:"issued_at,omitzero"`
}

// loadHistory returns an empty history for a missing or damaged file. It limits times that a wrong clock has written.
func loadHistory(f File) (h history) {
	content, _ := f.Read()
	if json.Unmarshal(content, &h) != nil || h.Failures < 0 {
		return history{}
	}
	now := clock.Now()
	for i, at := range h.Validations {
		h.Validations[i] = earlier(at, now)
	}
	h.RetryAt, h.IssuedAt = earlier(h.RetryAt, now.Add(maxRetryAfter)), earlier(h.IssuedAt, now)
	return h
}

func (h history) save(f File) error {
	content, err := json.Marshal(h)
	if err == nil {
		err = f.Write(content)
	}
	if err != nil {
		return fmt.Errorf("cannot record the order in the data directory: %w", err)
	}
	return nil
}

// withValidation returns the history after one more failed validation, which begins now.
func (h history) withValidation() history {
	kept := h.Validations[max(0, len(h.Validations)-maxValidations+1):]
	h.Validations = append(append([]time.Time{}, kept...), clock.Now())
	h.Failures++
	return h
}

// untilAllowed returns the time until the authority accepts an order. It is not positive if it does so now.
func (h history) untilAllowed() time.Duration {
	wait := clock.Until(h.RetryAt)
	if oldest := len(h.Validations) - maxValidations; oldest >= 0 {
		wait = max(wait, clock.Until(h.Validations[oldest].Add(validationWindow)))
	}
	return wait
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
