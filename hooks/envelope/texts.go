package envelope

import (
	"bytes"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/text"
)

// ReplaceTexts calls replace for each text in the data of a message, and returns the data with the changed texts, or nil if none
// has changed. The texts are those that the search covers: data itself if it is a string, else its members that are strings. Of the
// type text, only the member text counts.
func ReplaceTexts(typ string, data []byte, replace func(string) (s string, changed bool)) (out []byte) {
	done := 0 // bytes of data that out has
	visit := func(quoted []byte, end int) {
		if s, changed := replace(unquote(quoted)); changed {
			out, done = AppendString(append(out, data[done:end-len(quoted)]...), s), end
		}
	}
	switch {
	case len(data) == 0:
	case data[0] == '"':
		visit(data, len(data))
	case data[0] == '{':
		all := members{b: data, depth: len(data)} // data is already scanned and within the depth limit
		for name, value, _, more := all.next(); more; name, value, _, more = all.next() {
			if value[0] == '"' && (typ != TypeText || strings.EqualFold(unquote(name), "text")) {
				visit(value, all.i)
			}
		}
	}
	if out == nil {
		return nil
	}
	return append(out, data[done:]...)
}

// ReplaceShownTexts is ReplaceTexts for the output of AppendTail. It also covers the texts of meta.push, which a push shows.
func ReplaceShownTexts(typ string, tail []byte, replace func(string) (s string, changed bool)) (out []byte) {
	if data, isBinary := DataOf(tail); !isBinary {
		if replaced := ReplaceTexts(typ, data, replace); replaced != nil {
			out = slices.Concat(tail[:len(tail)-len(data)], replaced)
			tail = out
		}
	}
	if !bytes.Contains(tail, []byte(`,"meta":{`)) {
		return out
	}
	object := slices.Concat([]byte(`{"":0`), tail, []byte("}"))
	meta := text.Member(object, "meta")
	if len(meta) == 0 || meta[0] != '{' {
		return out
	}
	var changed []byte
	done := 0 // bytes of meta that changed has
	all := members{b: meta, depth: len(meta)}
	for name, value, _, more := all.next(); more; name, value, _, more = all.next() {
		if unquote(name) != "push" {
			continue
		}
		if replaced := ReplaceTexts("", value, replace); replaced != nil {
			changed, done = append(append(changed, meta[done:all.i-len(value)]...), replaced...), all.i
		}
	}
	if changed == nil {
		return out
	}
	object = text.WithMember(object, "meta", append(changed, meta[done:]...))
	return object[len(`{"":0`) : len(object)-1]
}
