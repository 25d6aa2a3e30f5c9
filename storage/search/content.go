package search

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Text returns the searchable text of a message in its delivered form, normalized. If only data.text is searched, as in
// messages of type text, textOnly is true. Otherwise the text has all strings in data, at any depth, in their order
// and without the keys. The result is "" if there is no text.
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
	return normalize(names.String()) + text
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
	if textOnly && m.Data[0] == '{' {
		var members map[string]json.RawMessage // A struct would also match "Text", which clients do not show.
		_ = json.Unmarshal(m.Data, &members)   // The first Unmarshal has validated it.
		m.Data = members["text"]
	}
	return strings.Join(stringValues(m.Data), "\n")
}

// stringValues returns the strings in valid JSON that are not keys.
func stringValues(b []byte) (values []string) {
	for {
		from := bytes.IndexByte(b, '"')
		if from < 0 {
			return values
		}
		end := from + 1
		for ; b[end] != '"'; end++ {
			if b[end] == '\\' {
				end++
			}
		}
		quoted := b[from : end+1]
		b = bytes.TrimLeft(b[end+1:], " \t\r\n")
		var value string
		if !bytes.HasPrefix(b, []byte(":")) && json.Unmarshal(quoted, &value) == nil {
			values = append(values, value)
		}
	}
}
