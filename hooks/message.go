package hooks

import (
	"bytes"
	"encoding/json"
)

// Text returns the member "text" of Data, or Data itself if that is a string. It returns "" for other content.
func (m *Message) Text() string {
	raw := m.Data
	if members := m.members(); members != nil {
		raw = members["text"]
	} else if m.isBinary() {
		return ""
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		return ""
	}
	return text
}

// SetText changes Data so that Text returns text. An object keeps its other members.
func (m *Message) SetText(text string) {
	if text == m.Text() {
		return
	}
	members := m.members()
	if members == nil {
		if bytes.HasPrefix(m.Data, []byte(`"`)) && !m.isBinary() {
			m.Data = encodeJSON(text)
			return
		}
		members = map[string]json.RawMessage{}
	}
	members["text"] = encodeJSON(text)
	m.Data = encodeJSON(members)
}

// members returns the members of Data, or nil if it is not an object. A struct would also match "Text", which clients
// do not show.
func (m *Message) members() (all map[string]json.RawMessage) {
	if json.Unmarshal(m.Data, &all) != nil {
		return nil
	}
	return all
}

// isBinary reports whether the message came with binary data in base64. The encoding is the last of Fields.
func (m *Message) isBinary() bool { return bytes.HasSuffix(m.Fields, []byte(`"encoding":"base64"}`)) }

// encodeJSON is json.Marshal without the escapes for HTML, which could push a message above its limit.
func encodeJSON(v any) json.RawMessage {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) //nolint:errchkjson // strings and decoded members are always valid
	return bytes.TrimSpace(b.Bytes())
}
