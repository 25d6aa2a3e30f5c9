package envelope

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/internal/textfile"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
)

// ParseHTTP parses the body of a POST into a message. A body of type application/json must be an envelope, which may
// contain the type. Any other body is parsed like an MQTT payload.
//
// typeParam and cidParam are the query's type and cid, and idempotencyKey is the header; "" = not given. A value that
// is given twice must be the same in both places.
func ParseHTTP(opt Options, contentType, typeParam, cidParam, idempotencyKey string, body []byte) (Message, *problem.Problem) {
	opt.CID = cidParam
	if idempotencyKey != "" {
		if cidParam != "" && cidParam != idempotencyKey {
			return Message{}, problem.New(problem.BadPayload,
				"Idempotency-Key and the cid in the query differ; give only one, or make them equal.")
		}
		opt.CID = idempotencyKey
	}
	media, _, _ := strings.Cut(contentType, ";")
	if typeParam != "" && !topic.ValidType(typeParam) {
		return Message{}, badType(typeParam)
	}
	if !strings.EqualFold(strings.TrimSpace(media), "application/json") {
		return Parse(typeParam, body, opt)
	}
	return parseJSON(typeParam, body, opt)
}

func parseJSON(typ string, body []byte, opt Options) (Message, *problem.Problem) {
	body = textfile.UTF8(body)
	sent := body
	if body = trim(body); len(body) == 0 || body[0] != '{' || !utf8.Valid(body) {
		return Message{}, notEnvelope(sent)
	}
	o, v := readObject(body, opt, true)
	switch {
	case v == invalid:
		return Message{}, notEnvelope(sent)
	case v != valid:
		return Message{}, v.refusal(opt.depth())
	case o.unknown != nil:
		if p := refuseSpelling(body, keyNames[:]); p != nil {
			return Message{}, p
		}
		return Message{}, problem.New(problem.BadPayload,
			"The body has an unknown key %s; it takes type, cid, target, reply_to, thread, mentions, ttl, collapse_key, "+
				"if_ver, meta, silent, files and data.", shortKey(o.unknown))
	}
	if v, ok := o.optional(keyType); ok {
		said := ""
		if v[0] == '"' {
			said = unquote(v)
		}
		if said == "" {
			return Message{}, problem.New(problem.BadPayload, `type is a string, as in "type":"text".`)
		}
		if typ != "" && typ != said {
			return Message{}, problem.New(problem.BadPayload,
				"The type in the query and the type in the body differ; give only one, or make them equal.")
		}
		if !topic.ValidType(said) {
			return Message{}, badType(said)
		}
		typ = said
	}
	typ, p := checkType(typ)
	if p != nil {
		return Message{}, p
	}
	m := Message{Type: typ}
	if p := m.open(&o); p != nil {
		return Message{}, p
	}
	if p := m.finish(opt); p != nil {
		return Message{}, p
	}
	return m, nil
}

// badType returns bad_payload, where an MQTT topic would be not_found: the path of the request names only the room,
// which exists.
func badType(typ string) *problem.Problem {
	return problem.New(problem.BadPayload, "%.40q is not a valid message type: use 1-%d characters of A-Z a-z 0-9 . _ : -", typ, topic.MaxType)
}

// notEnvelope returns the refusal of a body that is not a JSON object in UTF-8.
func notEnvelope(body []byte) *problem.Problem {
	const rule = `A body of type application/json is an envelope in UTF-8, as in {"data":{"text":"hello"}}`
	switch err := text.CheckJSON(body); {
	case !utf8.Valid(body):
		return problem.New(problem.BadPayload, "The body is not UTF-8. %s; send other bytes as text/plain.", rule)
	case err != nil && bytes.ContainsRune(body, '{'):
		return problem.New(problem.BadPayload, "The body: %s.", err)
	}
	return problem.New(problem.BadPayload, "%s; send other bytes as text/plain.", rule)
}
