package rpc

import (
	"errors"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
)

// ProblemFrom converts err to a refusal. A *problem.Problem stays as it is, and an *auth.Refusal keeps its code. Any
// other error becomes Internal without a detail, since its text is not meant for clients.
func ProblemFrom(err error) *problem.Problem {
	if p := (*problem.Problem)(nil); errors.As(err, &p) {
		return p
	}
	if r := (*auth.Refusal)(nil); errors.As(err, &r) {
		p := problem.New(problem.Code(r.Code), "%s", Sentence(r.Title)).After(r.RetryAfter)
		if p.IsRevoked = r.IsRevoked; len(r.URLs) > 0 {
			p.Location = r.URLs[0]
		}
		return p
	}
	return problem.New(problem.Internal, "")
}

// OutcomeUnknown returns the error for a write that may or may not have happened.
func OutcomeUnknown() *problem.Problem {
	return problem.New(problem.OutcomeUnknown, "").After(time.Second)
}

// Sentence turns a detail, such as one from the log, into a sentence.
func Sentence(s string) string {
	if s == "" {
		return ""
	}
	r, n := utf8.DecodeRuneInString(s)
	s = string(unicode.ToUpper(r)) + s[n:]
	if last := s[len(s)-1]; last != '.' && last != '!' && last != '?' {
		s += "."
	}
	return s
}
