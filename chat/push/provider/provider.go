// Package provider sends one notification to one device, through Web Push, FCM or APNs. It builds the request, signs it
// and classifies the answer. The caller decides who is notified, and when an attempt is repeated.
package provider

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/madang-chat/madang/hooks/outbound"
)

// Timeout is the time limit of an attempt.
const Timeout = 10 * time.Second

// Provider is a push service with its keys. It is safe for concurrent use.
type Provider interface {
	// Name returns the name that devices.push takes as provider.
	Name() string
	// Check returns an error if a token does not have the service's form. The error does not contain the token.
	Check(token string) error
	// Host returns the host that gets the requests for a token.
	Host(token string) string
	// Send makes one attempt, and a second one if the service asks for new credentials. setAt is when the token was set,
	// in ms since the epoch.
	Send(ctx context.Context, token string, setAt int64, n *Note) Answer
}

// Status is the outcome of an attempt.
type Status int

// The outcomes of an attempt.
const (
	Sent    Status = iota // the service accepted the push
	Skipped               // the service has no use for this note; nothing was sent
	Dead                  // the token is invalid for good and can be dropped
	Retry                 // a later attempt may succeed
	Suspend               // the token was refused, but a wrong configuration may be the cause
	Failed                // a repeat would fail too; the token stays
)

// String returns the name of the status in metrics and in the result of push.send.
func (s Status) String() string {
	return [...]string{"sent", "skipped", "dead", "retry", "suspended", "failed"}[s]
}

// Answer is the result of an attempt.
type Answer struct {
	Status      Status
	Reason      string        // for people; never contains a key, a token, or an endpoint's body or path
	RetryAfter  time.Duration // least pause before the next attempt; 0 = the caller chooses
	TimedOut    bool
	IsThrottled bool // the service has asked for the pause, so it applies to newer pushes too
}

// answerToError classifies a request that got no response. The reasons are fixed texts, because errors can quote the
// response or show what a name resolves to.
func answerToError(err error) Answer {
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return Answer{Status: Failed, Reason: "the service's certificate is not trusted; check ca_file and the node's clock"}
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return Answer{Status: Retry, Reason: "the service's name cannot be resolved"}
	}
	switch {
	case errors.Is(err, outbound.ErrAddress):
		return Answer{Status: Failed, Reason: "the service's address is not allowed; a private network needs allow_private"}
	case errors.Is(err, outbound.ErrTimeout), errors.Is(err, context.DeadlineExceeded):
		return Answer{Status: Retry, Reason: "the service did not answer in time", TimedOut: true}
	}
	return Answer{Status: Retry, Reason: "the connection to the service failed"}
}

// pauses are the least pauses that a service asks for, unless it sends Retry-After.
type pauses struct{ throttled, unavailable time.Duration }

// answerToStatus classifies a response by its status alone. code is a documented error code of the service, or "".
func answerToStatus(r *outbound.Answer, code string, p pauses) Answer {
	if r.OK() {
		return Answer{Status: Sent}
	}
	a := Answer{Status: Failed, Reason: fmt.Sprintf("HTTP %d", r.Status)}
	if code != "" {
		a.Reason += " " + code
	}
	switch {
	case r.Status == http.StatusTooManyRequests, r.Status == http.StatusNotAcceptable: // WNS, the service of Edge, throttles with 406
		a.Status, a.RetryAfter, a.IsThrottled = Retry, cmp.Or(r.RetryAfter, p.throttled), true
	case r.Status >= http.StatusInternalServerError, r.Status == http.StatusRequestTimeout:
		a.Status, a.RetryAfter, a.IsThrottled = Retry, cmp.Or(r.RetryAfter, p.unavailable), r.RetryAfter > 0
	}
	return a
}

// withAdvice adds what to do to the reason.
func (a Answer) withAdvice(advice string) Answer {
	if advice != "" {
		a.Reason += ": " + advice
	}
	return a
}
