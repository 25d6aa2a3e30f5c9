package problem

import (
	"strconv"
	"unicode/utf8"
)

// ContentType is the media type of the RFC 9457 form.
const ContentType = "application/problem+json"

// typePrefix precedes the code in the RFC 9457 "type". The URI identifies the problem and cannot be fetched.
const typePrefix = "urn:madang:problem:"

// AppendJSON appends the problem as JSON in the format of RFC 9457, which is also the "error" of an rpc answer:
//
//	{"type","title","status","code","detail","revoked","reason","location","retry_after"}
//
// The members from detail on are absent if they are empty, false or 0. retry_after is in whole seconds, rounded up.
func (p *Problem) AppendJSON(dst []byte) []byte {
	dst = append(dst, `{"type":`...)
	dst = AppendString(dst, typePrefix+string(p.Code))
	dst = append(dst, `,"title":`...)
	dst = AppendString(dst, p.Title)
	dst = append(dst, `,"status":`...)
	dst = strconv.AppendInt(dst, int64(p.Status), 10)
	dst = append(dst, `,"code":`...)
	dst = AppendString(dst, string(p.Code))
	if p.Detail != "" {
		dst = append(dst, `,"detail":`...)
		dst = AppendString(dst, p.Detail)
	}
	if p.IsRevoked {
		dst = append(dst, `,"revoked":true`...)
	}
	if p.BanReason != "" {
		dst = AppendString(append(dst, `,"reason":`...), p.BanReason)
	}
	if p.Location != "" {
		dst = AppendString(append(dst, `,"location":`...), p.Location)
	}
	return append(p.appendRetry(dst), '}')
}

// MarshalJSON returns the output of AppendJSON.
func (p *Problem) MarshalJSON() ([]byte, error) { return p.AppendJSON(nil), nil }

func (p *Problem) appendRetry(dst []byte) []byte {
	s := p.RetryAfterSeconds()
	if s == 0 {
		return dst
	}
	dst = append(dst, `,"retry_after":`...)
	return strconv.AppendInt(dst, s, 10)
}

// Op is the refused operation in me/error.
type Op string

// Operations in me/error.
const (
	OpPublish   Op = "publish"
	OpSubscribe Op = "subscribe"
	OpWill      Op = "will"
	OpSession   Op = "session"
)

// Event is the payload of me/error: a refusal, and the operation that was refused.
type Event struct {
	Op      Op
	Topic   string // or the filter; empty for a session
	CID     string // empty = none
	MID     uint16 // packet id; 0 = none (QoS 0, wills, sessions)
	Problem *Problem
}

// Append appends the event as JSON:
//
//	{"op","topic","cid","mid","status","code","title","retry_after"}
//
// Empty or zero members are absent. The title is the problem's Sentence, since v3.1.1 clients get no other text.
func (e Event) Append(dst []byte) []byte {
	dst = append(dst, `{"op":`...)
	dst = AppendString(dst, string(e.Op))
	if e.Topic != "" {
		dst = append(dst, `,"topic":`...)
		dst = AppendString(dst, e.Topic)
	}
	if e.CID != "" {
		dst = append(dst, `,"cid":`...)
		dst = AppendString(dst, e.CID)
	}
	if e.MID != 0 {
		dst = append(dst, `,"mid":`...)
		dst = strconv.AppendUint(dst, uint64(e.MID), 10)
	}
	p := e.Problem
	dst = append(dst, `,"status":`...)
	dst = strconv.AppendInt(dst, int64(p.Status), 10)
	dst = append(dst, `,"code":`...)
	dst = AppendString(dst, string(p.Code))
	dst = append(dst, `,"title":`...)
	dst = AppendString(dst, p.Sentence())
	return append(p.appendRetry(dst), '}')
}

const hex = "0123456789abcdef"

// AppendString appends s as a JSON string in UTF-8 without HTML escaping. It escapes quotes, backslashes, control
// characters and U+2028/U+2029 (line breaks in JavaScript). Each invalid byte becomes U+FFFD.
func AppendString[S []byte | string](dst []byte, s S) []byte {
	dst = append(dst, '"')
	start := 0
	for i := 0; i < len(s); {
		b := s[i]
		if b < utf8.RuneSelf {
			if b >= 0x20 && b != '"' && b != '\\' && b != 0x7f {
				i++
				continue
			}
			dst = append(dst, s[start:i]...)
			switch b {
			case '"', '\\':
				dst = append(dst, '\\', b)
			case '\n':
				dst = append(dst, '\\', 'n')
			case '\r':
				dst = append(dst, '\\', 'r')
			case '\t':
				dst = append(dst, '\\', 't')
			default:
				dst = append(dst, '\\', 'u', '0', '0', hex[b>>4], hex[b&0xf])
			}
			i++
			start = i
			continue
		}
		// A rune has at most UTFMax bytes, so the conversion copies few bytes and does not allocate.
		r, n := utf8.DecodeRuneInString(string(s[i:min(i+utf8.UTFMax, len(s))]))
		switch {
		case r == utf8.RuneError && n == 1:
			dst = append(dst, s[start:i]...)
			dst = append(dst, "\uFFFD"...)
		case r == '\u2028' || r == '\u2029':
			dst = append(dst, s[start:i]...)
			dst = append(dst, '\\', 'u', '2', '0', '2', hex[r&0xf])
		default:
			i += n
			continue
		}
		i += n
		start = i
	}
	dst = append(dst, s[start:]...)
	return append(dst, '"')
}
