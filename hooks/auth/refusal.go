package auth

import (
	"errors"
	"fmt"
	"time"
)

// Codes of a Refusal, which are error codes of the API.
const (
	CodeUnauthenticated = "unauthenticated" // wrong or missing credentials; do not retry unchanged
	CodeTokenExpired    = "token_expired"   // get a new token
	CodeRateLimited     = "rate_limited"    // retry after RetryAfter
	CodeNoQuorum        = "no_quorum"       // this node cannot check it yet; retry after RetryAfter
	CodeForbidden       = "forbidden"       // disabled by the configuration
	CodeConflict        = "conflict"        // the configuration decides this instead
	CodeSuspended       = "suspended"       // the operator has suspended the namespace; retry after RetryAfter
	CodeLimit           = "limit"           // the namespace cannot have another user
	CodeBadPayload      = "bad_payload"     // an argument breaks a rule
)

var (
	// ErrBadName means that a login, user or namespace is invalid.
	ErrBadName = errors.New("invalid name")
	// ErrBadHash means that the format of a stored password hash is unknown, or its cost too high.
	ErrBadHash = errors.New("invalid password hash")
	// ErrBadPassword means that a password cannot be stored: empty or too long.
	ErrBadPassword = errors.New("invalid password")
	// ErrChanged means that a users file changed on disk between Load and Save. Nothing was written; load the file
	// again.
	ErrChanged = errors.New("the file was changed by somebody else meanwhile")
	// ErrNoUser means that the users file has no such user.
	ErrNoUser = errors.New("no such user")
	// ErrBadKey means that a key file or key set cannot be used.
	ErrBadKey = errors.New("invalid key")
	// ErrBadConfig means that the configuration contradicts itself.
	ErrBadConfig = errors.New("invalid configuration")
)

// Refusal is the error for a refused login or request. Title is one sentence that may be shown to the client: it names
// the problem and contains no secret. RetryAfter, if set, is when the same credentials may be tried again.
type Refusal struct {
	Code       string
	Title      string
	RetryAfter time.Duration
	Subject    string // ns/user of a refused token whose signature is valid, for the log
	Hint       string // compares a token with the configuration; only for operators
	IsRevoked  bool   // somebody has ended the login or the user, so no setting or clock causes the refusal

	IsOfGuestHook bool // the title is the reason of a program, which the guest must get

	IsUnserved bool     // this cluster does not serve the namespace, or not now
	URLs       []string // of the cluster that does; the first is for HTTP

	isKeyUnknown bool // the issuer's next key set decides about the token
}

func (r *Refusal) withHint(format string, args ...any) *Refusal {
	r.Hint = fmt.Sprintf(format, args...)
	return r
}

// Error returns code and title.
func (r *Refusal) Error() string { return r.Code + ": " + r.Title }

func refuse(code, title string) *Refusal { return &Refusal{Code: code, Title: title} }

func unauthenticated(title string) *Refusal { return refuse(CodeUnauthenticated, title) }

// errWrongPassword is the same error for a wrong password, an unknown user and an invalid password, so that it does not
// reveal which.
func errWrongPassword() *Refusal { return unauthenticated("unknown user or wrong password") }
