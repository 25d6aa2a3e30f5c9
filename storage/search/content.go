package search

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Text returns the searchable text of a message in its delivered form, normalized. If only data.text is searched, as in
// messages of type text, textOnly is true. Otherwise the text is data if that is a string, or the members of data that
// are strings, in their order. The result is "" if there is no text.
func Text(message []byte, textOnly bool) string {
	if s, ok := plainText(message); ok {
		return normalize(s)
	}
	return normalize(content(message, textOnly))
}

// WithFileNames puts the names of a message's files before its text, which Text has returned.
func WithFileNames(text string, message []byte) string {
	if !bytes.Contains(message, filesMember) {
		return text
	}
	var m struct {
		Files []struct {
			Name string `json:"name"`
		} `json:"files"`
	}
	_ = json.Unmarshal(message, &m) // a message of another form has no names
	var names strings.Builder
	for _, file := range m.Files {
		names.WriteString(file.Name + "\n")
	}
	return truncate(normalize(names.String()) + text)
}

var filesMember = []byte(`,"files":[`)

// textMember is the beginning of the data of a message of type text.
var textMember = []byte(`,"data":{"text":"`)

// plainText is a fast path for messages that have only a text without escapes, as most have. It relies on data being
// the last member, and on quotes inside strings being escaped.
func plainText(message []byte) (string, bool) {
	_, s, ok := bytes.Cut(message, textMember)
	if !ok {
		return "", false
	}
	n := bytes.IndexByte(s, '"')
	if n < 0 || string(s[n:]) != `"}}` || bytes.IndexByte(s[:n], '\\') >= 0 {
		return "", false
	}
	return string(s[:n]), true
}

// content decodes a message and returns its searchable text.
func content(message []byte, textOnly bool) string {
	var m struct {
		Encoding string          `json:"encoding"`
		Data     json.RawMessage `json:"data"`
	}
	if json.Unmarshal(message, &m) != nil || m.Encoding != "" || len(m.Data) == 0 {
		return ""
	}
	switch m.Data[0] {
	case '"':
		var s string
		_ = json.Unmarshal(m.Data, &s) // the first Unmarshal has validated it
		return s
	case '{':
		return strings.Join(stringMembers(m.Data, textOnly), "\n")
	}
	return ""
}

// stringMembers returns the members of a JSON object that are strings, in their order, up to the length that is
// searched. With textOnly it returns only the member text.
func stringMembers(object []byte, textOnly bool) (out []string) {
	d := json.NewDecoder(bytes.NewReader(object))
	if _, err := d.Token(); err != nil {
		return nil
	}
	for size := 0; d.More() && size < 4*maxText; {
		name, err := d.Token()
		if err != nil {
			return out
		}
		var value json.RawMessage
		if d.Decode(&value) != nil {
			return out
		}
		if value[0] != '"' || textOnly && name != "text" {
			continue
		}
		var s string
		_ = json.Unmarshal(value, &s)
		if textOnly {
			return []string{s}
		}
		out, size = append(out, s), size+len(s)
	}
	return out
}
