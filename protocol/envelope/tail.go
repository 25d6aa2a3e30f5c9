package envelope

import (
	"bytes"
	"encoding/json"
	"slices"
	"unicode/utf8"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
)

const (
	tailData     = `,"data":`
	tailEncoding = `,"encoding":"base64"`
)

// DataOf returns the data in the output of AppendTail, and whether it is base64 of binary data. The data aliases tail,
// and is nil for a message without data.
func DataOf(tail []byte) (data []byte, base64 bool) {
	if len(tail) == 0 {
		return nil, false
	}
	b := make([]byte, 0, len(tail)+1)
	b = append(append(append(b, '{'), tail[1:]...), '}')
	for m := range children(b) {
		switch string(m.name) {
		case `"encoding"`:
			base64 = true
		case `"data"`:
			data = m.value
		}
	}
	if n := len(tail) - len(data); data == nil || n < 0 || !bytes.HasSuffix(tail[:n], []byte(tailData)) {
		return nil, false
	}
	return tail[len(tail)-len(data):], base64
}

// ReplaceData returns tail with other data, a JSON value. The new data must be valid in an envelope of this type.
func ReplaceData(typ string, tail, data []byte) ([]byte, *problem.Problem) {
	old, base64 := DataOf(tail)
	if old == nil || len(data) == 0 || !utf8.Valid(data) || !json.Valid(data) {
		return nil, problem.New(problem.BadPayload, "data must be a JSON value in UTF-8.")
	}
	payload := []byte(`{"data":`)
	if (&Message{Type: typ}).IsChange() { // these need a target
		payload = []byte(`{"target":1,"data":`)
	}
	m, bad := Parse(typ, append(append(payload, data...), '}'), Options{})
	if bad != nil {
		return nil, bad
	}
	out := bytes.TrimSuffix(tail[:len(tail)-len(old)], []byte(tailData))
	if base64 {
		out = bytes.TrimSuffix(out, []byte(tailEncoding))
	}
	out = append(append(make([]byte, 0, len(out)+len(m.Data)+len(tailData)), out...), tailData...)
	return append(out, m.Data...), nil
}

// asObject makes an object of a tail for package text, which does not find a first member.
func asObject(tail []byte) []byte { return slices.Concat([]byte(objectStart), tail, []byte("}")) }

const objectStart = `{"":0`

// MetaOf returns the meta in the output of AppendTail, or nil.
func MetaOf(tail []byte) []byte {
	if !bytes.Contains(tail, []byte(`,"meta":{`)) {
		return nil
	}
	return text.Member(asObject(tail), "meta")
}

// ReplaceMeta returns tail with another meta. nil and null remove it.
func ReplaceMeta(tail, meta []byte) ([]byte, *problem.Problem) {
	if meta != nil {
		m, bad := parseJSON("", slices.Concat([]byte(`{"data":0,"meta":`), meta, []byte("}")), Options{})
		if bad != nil {
			return nil, bad
		}
		meta = m.Meta
	}
	return withMeta(tail, meta), nil
}

func withMeta(tail, meta []byte) []byte {
	object := text.PutMember(asObject(tail), "meta", meta, "encoding", "data")
	return object[len(objectStart) : len(object)-1]
}

// WithoutPushText returns meta with true in place of a text in its member push, so that the push has a general text.
func WithoutPushText(meta []byte) []byte {
	out, done := []byte(nil), 0
	for m := range children(meta) {
		if unquote(m.name) == "push" && (m.value[0] == '"' || m.value[0] == '{') {
			out, done = append(append(out, meta[done:m.end-len(m.value)]...), "true"...), m.end
		}
	}
	return append(out, meta[done:]...)
}
