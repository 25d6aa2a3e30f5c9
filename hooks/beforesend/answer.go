package beforesend

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"unicode/utf8"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/textfile"
)

// Action is the decision of a receiver.
type Action string

// Actions of an Answer.
const (
	Allow   Action = "allow"
	Deny    Action = "deny"
	Replace Action = "replace"
)

// Answer is the parsed response of a receiver.
type Answer struct {
	Action Action
	Reason string // why a message is denied, for people: see hooks.CleanReason
	Data   []byte // new data of the message: a JSON value
	Meta   []byte // its new meta: an object, or null for none; nil = not given
}

// ErrAnswer is returned for an invalid answer.
var ErrAnswer = errors.New(`no answer: {"action":"allow"}, {"action":"deny","reason":".."} and {"action":"replace","data":..} are`)

// ParseAnswer parses an answer. It ignores unknown keys.
func ParseAnswer(body []byte) (Answer, error) {
	var in struct {
		Action string          `json:"action"`
		Reason string          `json:"reason"`
		Data   json.RawMessage `json:"data"`
		Meta   json.RawMessage `json:"meta"`
	}
	text := textfile.UTF8(body) // servers on Windows may send a byte order mark
	b := bytes.TrimSpace(text)
	if len(b) == 0 || b[0] != '{' || !utf8.Valid(b) {
		return Answer{}, ErrAnswer
	}
	d := json.NewDecoder(bytes.NewReader(b))
	if err := d.Decode(&in); err != nil {
		return Answer{}, ErrAnswer
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return Answer{}, ErrAnswer
	}
	switch a := Action(in.Action); a {
	case Allow:
		return Answer{Action: a}, nil
	case Deny:
		return Answer{Action: a, Reason: hooks.CleanReason(in.Reason)}, nil
	case Replace:
		if len(in.Data) == 0 {
			return Answer{}, ErrAnswer
		}
		return Answer{Action: a, Data: in.Data, Meta: in.Meta}, nil
	}
	return Answer{}, ErrAnswer
}
