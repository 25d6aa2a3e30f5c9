package envelope

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"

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
