package calls

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Attributes are small JSON values that apps store with a user or a room, such as a picture or a topic.

// Limits for an attribute.
const (
	maxAttributeName = 64
	maxDepth         = 8 // nesting depth of its value
)

// AttributeChanges is the param attributes of a call.
type AttributeChanges map[string]json.RawMessage

// UnmarshalJSON also accepts [], which is how PHP and Lua encode an empty map.
func (a *AttributeChanges) UnmarshalJSON(b []byte) error {
	if b[0] == '[' && len(bytes.TrimSpace(b[1:len(b)-1])) == 0 {
		return nil
	}
	values := (*map[string]json.RawMessage)(a)
	if err := json.Unmarshal(b, values); err != nil {
		return err
	}
	return rpc.RefuseDuplicates(b, reflect.TypeOf(values))
}

// ReadAttributes parses changes of attributes, sorted by name. may returns why the caller may not set one;
// nil = all are allowed.
func ReadAttributes(in map[string]json.RawMessage, may func(name string) error) ([]command.Attribute, error) {
	return ReadValues("attributes", in, 2*storage.MaxAttributes, func(name string) error {
		if !topic.ValidRoom(name) || len(name) > maxAttributeName {
			return problem.New(problem.BadPayload, "attributes: a name must be 1-%d characters of A-Z a-z 0-9 . _ : -", maxAttributeName)
		}
		if may == nil {
			return nil
		}
		return may(name)
	})
}

// ReadValues parses changes of JSON values, sorted by name. A null removes the value. param is the name of
// the param for errors, most the limit of changes, and check returns why a name is refused.
func ReadValues(
	param string, in map[string]json.RawMessage, most int, check func(name string) error,
) ([]command.Attribute, error) {
	var out []command.Attribute
	if len(in) > most {
		return nil, problem.New(problem.BadPayload, "%s: one call may change at most %d.", param, most)
	}
	for name, value := range in {
		if err := check(name); err != nil {
			return nil, err
		}
		a := command.Attribute{Name: name}
		if string(value) != "null" && value != nil {
			compact, err := CompactJSON(value)
			if err != nil {
				return nil, problem.New(problem.BadPayload, "%s: %s: %s.", param, name, rpc.JSONFault(err))
			}
			a.Value = compact
		}
		out = append(out, a)
	}
	slices.SortFunc(out, func(a, b command.Attribute) int { return strings.Compare(a.Name, b.Name) })
	return out, nil
}

// AttributesOf returns stored attributes as JSON values by name; nil without attributes.
func AttributesOf(all []command.Attribute) map[string]json.RawMessage {
	if len(all) == 0 {
		return nil
	}
	out := make(map[string]json.RawMessage, len(all))
	for _, a := range all {
		out[a.Name] = a.Value
	}
	return out
}

// haveAttributes reports whether attributes contain changes that were committed.
func haveAttributes(all, changes []command.Attribute) bool {
	for _, c := range changes {
		i := slices.IndexFunc(all, func(a command.Attribute) bool { return a.Name == c.Name })
		if (i < 0) != (c.Value == nil) || i >= 0 && string(all[i].Value) != string(c.Value) {
			return false
		}
	}
	return true
}

// CompactJSON returns a JSON value without white space between tokens, for all parsers; see text.WholeJSON.
func CompactJSON(b json.RawMessage) ([]byte, error) {
	depth := 0
	dec := json.NewDecoder(strings.NewReader(string(b)))
	for {
		t, err := dec.Token()
		if tooLarge := (*json.UnmarshalTypeError)(nil); errors.As(err, &tooLarge) { // a number without a 64-bit float
			return nil, err
		}
		if err != nil {
			break
		}
		switch t {
		case json.Delim('{'), json.Delim('['):
			if depth++; depth > maxDepth {
				return nil, fmt.Errorf("it is nested more than %d deep", maxDepth)
			}
		case json.Delim('}'), json.Delim(']'):
			depth--
		}
	}
	var v json.RawMessage
	if err := json.Unmarshal(b, &v); err != nil {
		return nil, err
	}
	if !utf8.Valid(b) {
		return nil, errNotUTF8
	}
	return json.Marshal(json.RawMessage(text.WholeJSON(v)))
}

var errNotUTF8 = errors.New("it must be UTF-8")
