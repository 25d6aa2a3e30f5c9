package envelope

import "strings"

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
