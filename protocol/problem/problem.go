// Package problem defines the refusals of the broker. It has a table of codes with their meaning in HTTP and MQTT. It
// also has the two JSON formats of a refusal: RFC 9457 and the payload of me/error.
package problem

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/limit"
)

// maxDetail is the maximal length of a detail in bytes. A detail may quote input of a client, and is sent as a v5
// reason string.
const maxDetail = 400

// Problem is a refusal. It must not be changed after it was returned.
type Problem struct {
	Code       Code
	Status     int           // HTTP status
	Title      string        // meaning of the code and the status, always the same
	Detail     string        // a full sentence about this case, or empty
	RetryAfter time.Duration // 0 = unknown
	Limit      limit.Key     // the limit that was exceeded, which the detail names
	Suback     byte          // v5 SUBACK reason, if that of the code is too general; 0 = that of the code
	IsRevoked  bool          // somebody has ended the login, so the client should delete the user's data
	BanReason  string        // with Banned: the reason that the moderator has given, "" = none
	Location   string        // with Moved: the URL of the namespace's cluster, "" = unknown
}

// New returns a refusal with the status and title of its code. The detail is a sentence about this case, formatted as
// by fmt.Sprintf, or empty. It may quote input of a client: New replaces invalid UTF-8 and control characters, and
// shortens a long detail.
func New(code Code, detailFormat string, args ...any) *Problem {
	m := code.meaning()
	keepCharactersWhole(detailFormat, args)
	return &Problem{Code: code, Status: m.status, Title: m.title, Detail: clean(fmt.Sprintf(detailFormat, args...))}
}

// Over returns the refusal for an exceeded limit. It is New with the configuration key of the limit at the end of the
// detail.
func Over(code Code, key limit.Key, detailFormat string, args ...any) *Problem {
	p := New(code, detailFormat, args...)
	if p.Detail == "" {
		p.Detail = p.Title
	}
	p.Limit, p.Detail = key, strings.TrimSuffix(p.Detail, ".")+" ("+key.String()+")."
	return p
}

// NotByClient returns a copy of p for a refusal that the client has not caused. It has status 503, and its title does not ask
// the client to slow down.
func (p *Problem) NotByClient() *Problem {
	q := *p
	q.Status, q.Title = http.StatusServiceUnavailable, "The node cannot take this at the moment; try again."
	return &q
}

// SharedSubscription returns the refusal of a $share filter: unsupported, with the reason code of MQTT v5 for this
// case.
func SharedSubscription() *Problem {
	p := New(Unsupported, "Shared subscriptions are not offered for chat, since every reader of a room gets every message; "+
		"subscribe without $share/.")
	p.Suback = reasonNoShared
	return p
}

// From returns the refusal in err. Any other error is a fault of the broker, and becomes Internal.
func From(err error) *Problem {
	if p := (*Problem)(nil); errors.As(err, &p) {
		return p
	}
	return New(Internal, "")
}

// After returns a copy of p that asks the client to wait for d.
func (p *Problem) After(d time.Duration) *Problem {
	q := *p
	q.RetryAfter = max(d, 0)
	return &q
}

// Error returns the code and the sentence.
func (p *Problem) Error() string { return string(p.Code) + ": " + p.Sentence() }

// Is makes errors.Is compare refusals by code.
func (p *Problem) Is(target error) bool {
	q, ok := target.(*Problem) //nolint:errorlint // errors.Is unwraps; this compares one error of the chain.
	return ok && q != nil && q.Code == p.Code
}

// Sentence returns the detail, or the title if there is no detail. It is the v5 reason string, and the title in
// me/error, which has no detail.
func (p *Problem) Sentence() string {
	if p.Detail != "" {
		return p.Detail
	}
	return p.Title
}

// Reason returns the v5 reason code for PUBACK and PUBREC.
func (p *Problem) Reason() byte { return p.Code.Reason() }

// SubackReason returns the v5 reason code for SUBACK.
func (p *Problem) SubackReason() byte {
	if p.Suback != 0 {
		return p.Suback
	}
	return p.Code.SubackReason()
}

// RetryAfterSeconds returns RetryAfter in whole seconds, rounded up; 0 = unknown. It is also the value of the header
// Retry-After.
func (p *Problem) RetryAfterSeconds() int64 {
	if p.RetryAfter <= 0 {
		return 0
	}
	s := int64(p.RetryAfter / time.Second)
	if p.RetryAfter%time.Second != 0 {
		s++
	}
	return s
}

// GetStatus returns the HTTP status. HTTP frameworks require this method.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType returns the media type of MarshalJSON's output, whatever was negotiated.
func (p *Problem) ContentType(string) string { return ContentType }

// clean makes s safe for a reason string and a terminal.
func clean(s string) string {
	bad := func(r rune) bool { return unicode.IsControl(r) || r == utf8.RuneError }
	if strings.ContainsFunc(s, bad) || !utf8.ValidString(s) {
		s = strings.Map(func(r rune) rune {
			if bad(r) {
				return utf8.RuneError
			}
			return r
		}, s)
	}
	if len(s) <= maxDetail {
		return s
	}
	const more = "..."
	return text.FirstBytes(s, maxDetail-len(more)) + more
}

// keepCharactersWhole makes a precision such as that of %.40q count characters in string arguments. Package fmt counts
// code points.
func keepCharactersWhole(format string, args []any) {
	if !strings.Contains(format, "%.") {
		return
	}
	for i, a := range args {
		if s, ok := a.(string); ok {
			args[i] = quoted(s)
		}
	}
}

// quoted is a string argument of a detail.
type quoted string

// Format implements fmt.Formatter.
func (q quoted) Format(f fmt.State, verb rune) {
	s := string(q)
	if n, ok := f.Precision(); ok {
		s = text.First(s, n)
	}
	fmt.Fprintf(f, "%"+string(verb), s)
}

var _ error = (*Problem)(nil)
