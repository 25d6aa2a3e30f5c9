package webhook

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// poster is implemented by *Endpoint.
type poster interface {
	Post(ctx context.Context, id string, body []byte) (Answer, error)
}

// httpHook is the hooks.EventHook that posts events to a receiver.
type httpHook struct{ to poster }

// HandleEvent implements hooks.EventHook. The error is a *statusError if the receiver answered.
func (h httpHook) HandleEvent(ctx context.Context, e Event) error {
	a, err := h.to.Post(ctx, e.ID, Body(&e))
	if err == nil && !a.OK() {
		return &statusError{status: a.Status, retryAfter: a.RetryAfter}
	}
	return err
}

// statusError is an answer other than 2xx.
type statusError struct {
	status     int
	retryAfter time.Duration
}

// Error names the status.
func (e *statusError) Error() string {
	if e.status == http.StatusGone {
		return "410 Gone: the receiver wants no more"
	}
	return fmt.Sprintf("the receiver answered %d", e.status)
}

func (e *statusError) isOverload() bool {
	return e.status == http.StatusTooManyRequests || e.status == http.StatusBadGateway || e.status == http.StatusGatewayTimeout
}
