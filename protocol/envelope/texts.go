package envelope

import (
	"slices"
	"strings"

	"github.com/madang-chat/madang/protocol/problem"
)

// minEncoded is the length from which a string in base64 counts as encoded bytes, such as ciphertext.
const minEncoded = 64

// shownMembers are the members of data that screens, previews or pushes show for a message of any type.
var shownMembers = []string{"text", "name", "email", "title"}

// isEncoded reports whether s is a long string in one of the two alphabets of base64 (RFC 4648).
func isEncoded(s string) bool {
	const az = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	digits := strings.TrimSuffix(strings.TrimSuffix(s, "="), "=")
	return len(s) >= minEncoded && (strings.TrimLeft(digits, az+"+/") == "" || strings.TrimLeft(digits, az+"-_") == "")
}

// isReadable reports whether a member of data can have text for people. Encoded bytes contain words by chance,
// and a mask would destroy them.
func isReadable(typ, name string, quoted []byte) bool {
	if typ == TypeText {
		return strings.EqualFold(name, "text")
	}
	isShown := slices.ContainsFunc(shownMembers, func(shown string) bool { return strings.EqualFold(name, shown) })
	return isShown || len(quoted) < minEncoded || !isEncoded(unquote(quoted))
}

// replaceTexts calls replace for a JSON value that is a string, or else for its string members that isText
// selects. It returns the value with the changed texts, or nil if none has changed.
func replaceTexts(
	data []byte, isText func(name string, quoted []byte) bool, replace func(string) (s string, changed bool),
) (out []byte) {
	done := 0 // bytes of data that out has
	visit := func(quoted []byte, end int) {
		if s, changed := replace(unquote(quoted)); changed {
			out, done = problem.AppendString(append(out, data[done:end-len(quoted)]...), s), end
		}
	}
	switch {
	case len(data) == 0:
	case data[0] == '"':
		visit(data, len(data))
	case data[0] == '{':
		for m := range children(data) {
			if m.value[0] == '"' && isText(unquote(m.name), m.value) {
				visit(m.value, m.end)
			}
		}
	}
	if out == nil {
		return nil
	}
	return append(out, data[done:]...)
}

// ReplaceShownTexts calls replace for each text in the output of AppendTail, and returns the changed output, or nil.
// The texts are data itself if it is a string, its readable members, and those of meta.push.
func ReplaceShownTexts(typ string, tail []byte, replace func(string) (s string, changed bool)) (out []byte) {
	if data, isBinary := DataOf(tail); !isBinary {
		isText := func(name string, quoted []byte) bool { return isReadable(typ, name, quoted) }
		if replaced := replaceTexts(data, isText, replace); replaced != nil {
			out = slices.Concat(tail[:len(tail)-len(data)], replaced)
			tail = out
		}
	}
	meta := MetaOf(tail)
	var changed []byte
	done := 0 // bytes of meta that changed has
	for m := range children(meta) {
		if unquote(m.name) != "push" {
			continue
		}
		if replaced := replaceTexts(m.value, func(string, []byte) bool { return true }, replace); replaced != nil {
			changed, done = append(append(changed, meta[done:m.end-len(m.value)]...), replaced...), m.end
		}
	}
	if changed == nil {
		return out
	}
	return withMeta(tail, append(changed, meta[done:]...))
}
