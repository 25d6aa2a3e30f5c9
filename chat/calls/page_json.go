package calls

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/madang-chat/madang/chat/rpc"
)

// appendPage appends the JSON of a page whose entries keep their bytes, because package json would remove their white
// space. entries points to that field of the page, and is nil afterwards. No earlier field may be null.
func appendPage(dst []byte, page any, entries *[]json.RawMessage) []byte {
	all := *entries
	*entries = nil
	rest, _ := rpc.EncodeFields(page) // Numbers and strings cannot fail.
	before, after, _ := bytes.Cut(rest, []byte(`":null`))
	size := len(rest)
	for _, e := range all {
		size += len(e) + 1
	}
	dst = append(append(slices.Grow(dst, size), before...), `":[`...)
	for i, e := range all {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(dst, e...)
	}
	return append(append(dst, ']'), after...)
}
