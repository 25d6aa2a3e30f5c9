package envelope

import (
	"bytes"
	"encoding/base64"
	"slices"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// Options are the values that come with a payload.
type Options struct {
	CID           string // v5 user property cid, ?cid= or Idempotency-Key; empty = none
	MessageExpiry uint32 // v5 Message Expiry Interval in seconds; 0 = none
	Will          bool   // it may be published later, so it uses no quota now
	Use           Use    // "" = an entry of a room
	MaxDepth      int    // maximal nesting of objects and arrays; 0 = the constant MaxDepth

	// Files makes "files" a key of the envelope if it lists ids.
	Files bool
}

func (o Options) depth() int {
	if o.MaxDepth > 0 {
		return o.MaxDepth
	}
	return MaxDepth
}

// Parse parses an MQTT payload into a message. typ is from the topic; empty means text. It refuses only
//
//   - not_found: an invalid type
//   - forbidden: type system
//   - bad_payload: an envelope with an invalid value or a duplicate key; an object that is no envelope but has data and
//     another key of one, in any spelling; JSON that is nested too deep, or has a number that is too large;
//     an invalid or contradictory cid; an edit, delete or reaction without a target; a key that would have no effect
//
// All other payloads are accepted.
func Parse(typ string, payload []byte, opt Options) (Message, *problem.Problem) {
	typ, p := checkType(typ)
	if p != nil {
		return Message{}, p
	}
	m := Message{Type: typ}
	if p := m.read(payload, opt); p != nil {
		return Message{}, p
	}
	if p := m.finish(opt); p != nil {
		return Message{}, p
	}
	return m, nil
}

func checkType(typ string) (string, *problem.Problem) {
	switch {
	case typ == "":
		return TypeText, nil
	case typ == TypeSystem:
		return "", problem.New(problem.Forbidden, "Messages of type system come from the broker only; use another type.")
	case !topic.ValidType(typ):
		return "", problem.New(problem.NotFound, "%.40q is not a valid message type: use 1-%d characters of A-Z a-z 0-9 . _ : -",
			typ, topic.MaxType)
	}
	return typ, nil
}

// read sets the fields of m from the payload.
func (m *Message) read(payload []byte, opt Options) *problem.Problem {
	if !utf8.Valid(payload) {
		m.Base64, m.Data = true, m.base64(payload)
		return nil
	}
	// A byte order mark remains in text, but in front of JSON it is not part of the content.
	body, depth := trim(bytes.TrimPrefix(payload, []byte(textfile.Mark))), opt.depth()
	if inner, ok := unwrap(body, depth); ok {
		body = inner
	}
	if len(body) > 0 {
		switch body[0] {
		case '{':
			o, v := readObject(body, opt, false)
			switch {
			case v == invalid: // text that begins with a brace
			case v != valid:
				return v.refusal(depth)
			case o.isEnvelope():
				return m.open(&o)
			case o.resemblesEnvelope():
				return o.refusal(body)
			default:
				m.Data = body
				return nil
			}
		case '[':
			if m.Type == TypeText {
				break
			}
			switch v := scanWhole(body, depth); v {
			case invalid:
			case valid:
				m.Data = body
				return nil
			default:
				return v.refusal(depth)
			}
		}
	}
	m.Data = m.text(payload)
	return nil
}

// unwrap returns the JSON object in a JSON string. ok is false if body is not such a string.
func unwrap(body []byte, depth int) ([]byte, bool) {
	if len(body) < 4 || body[0] != '"' || bytes.IndexByte(body, '{') < 0 && bytes.IndexByte(body, '\\') < 0 {
		return nil, false
	}
	if scanWhole(body, depth) != valid {
		return nil, false
	}
	inner := trim([]byte(unquote(body)))
	if len(inner) == 0 || inner[0] != '{' || scanWhole(inner, depth) == invalid {
		return nil, false
	}
	return inner, true
}

const (
	textOpen  = `{"text":`
	textClose = `}`
)

// text returns the data for UTF-8 that is not a JSON object: an object for type text, else a string.
func (m *Message) text(payload []byte) []byte {
	size := len(payload) + len(payload)/16 + len(textOpen) + len(textClose) + 2
	if m.Type != TypeText {
		return problem.AppendString(make([]byte, 0, size), payload)
	}
	b := append(make([]byte, 0, size), textOpen...)
	return append(problem.AppendString(b, payload), textClose...)
}

// base64 returns the data for a payload that is not UTF-8.
func (m *Message) base64(payload []byte) []byte {
	b := make([]byte, 0, base64.StdEncoding.EncodedLen(len(payload))+len(textOpen)+len(textClose)+2)
	if m.Type == TypeText {
		b = append(b, textOpen...)
	}
	b = append(b, '"')
	b = base64.StdEncoding.AppendEncode(b, payload)
	b = append(b, '"')
	if m.Type == TypeText {
		b = append(b, textClose...)
	}
	return b
}

// finish adds the options and makes the checks that involve several fields.
func (m *Message) finish(opt Options) *problem.Problem {
	m.Data, m.Meta = text.WholeJSON(m.Data), text.WholeJSON(m.Meta)
	if opt.CID != "" {
		if p := checkCID(opt.CID); p != nil {
			return p
		}
		if m.CID != "" && m.CID != opt.CID {
			return problem.New(problem.BadPayload, "The cid of the request and the cid in the payload differ; give only one, or make them equal.")
		}
		m.CID = opt.CID
	}
	if e := int64(opt.MessageExpiry); e > 0 && (m.TTL == 0 || e < m.TTL) {
		m.TTL = e
	}
	if isTime(m.TTL) {
		return problem.New(problem.BadPayload, "ttl and the Message Expiry Interval are durations in seconds, and %d is the time at which "+
			"the message should end: subtract the current time.", m.TTL)
	}
	if m.IsSilent && (m.Target != 0 || m.ReplyTo != 0 || m.Thread != 0 || len(m.Mentions) > 0 || m.CollapseKey != "") {
		return problem.New(problem.BadPayload, "A silent message cannot have target, reply_to, thread, mentions or collapse_key, since people would notice them.")
	}
	if m.Thread != 0 && slices.Contains(m.Mentions, Everybody) {
		return problem.New(problem.BadPayload, "An answer in a thread cannot mention the whole room; send it without thread.")
	}
	if m.IsChange() && opt.Use != "" {
		return problem.New(problem.Forbidden, "Type %s cannot be broadcast; use a message type.", m.Type)
	}
	if m.IsChange() && m.Target == 0 {
		return problem.New(problem.BadPayload, `A message of type %s needs its target's seq: {"target":42,"data":{..}}.`, m.Type)
	}
	if p := m.refuseUnused(opt.Use); p != nil {
		return p
	}
	if opt.Will && len(m.Files) > 0 {
		return problem.New(problem.BadPayload, "A will cannot have files; send them in a message.")
	}
	if m.Type == TypeReaction {
		return m.checkReaction()
	}
	return nil
}

// isTime reports whether a duration in seconds is in truth a time since the epoch: one of the last or the next years.
func isTime(seconds int64) bool {
	const year = 365 * 24 * 60 * 60
	if seconds < 30*year { // nearly always
		return false
	}
	after := seconds - clock.Now().Unix()
	return after > -year && after < 5*year
}

// shortKey returns a key with its quotes, shortened for an error text.
func shortKey(quoted []byte) string {
	const most = 60
	if len(quoted) <= most {
		return string(quoted)
	}
	return text.FirstBytes(string(quoted), most) + `.."`
}
