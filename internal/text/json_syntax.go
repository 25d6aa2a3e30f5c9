package text

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// CheckJSON returns nil if b is one JSON value. Otherwise the error says where b is wrong and what to change. It quotes
// at most one byte, because b may contain a password.
func CheckJSON(b []byte) error {
	syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(b, new(json.RawMessage)))
	if !ok {
		return nil
	}
	if strings.HasPrefix(syntax.Error(), "unexpected end") {
		return errors.New("the JSON is not valid: it ends too early; close every string, bracket and brace")
	}
	_, size := utf8.DecodeLastRune(b[:syntax.Offset]) // The offset is the end of the wrong character.
	at := int(syntax.Offset) - size
	line := b[bytes.LastIndexByte(b[:at], '\n')+1 : at]
	return fmt.Errorf("the JSON is not valid at line %d, column %d: %s",
		1+bytes.Count(b[:at], []byte("\n")), 1+utf8.RuneCount(line), mistakeAt(b, at, syntax.Error()))
}

// mistakeAt explains the first wrong byte of b. The message of package json says what it expected there.
func mistakeAt(b []byte, at int, message string) string {
	r, _ := utf8.DecodeRune(b[at:])
	afterComma := bytes.HasSuffix(bytes.TrimSpace(b[:at]), []byte(","))
	says := func(s string) bool { return strings.Contains(message, s) }
	switch {
	case r == 0:
		return "it has zero bytes, like UTF-16 without a byte order mark; save it as UTF-8"
	case says("escape"):
		return `a backslash begins no valid escape; write \\ for a backslash`
	case says("in string"):
		return `a string has a line break or a control character; write \n or \t, or close the string`
	case says("exceeded max depth"):
		return "it is nested too deep"
	case says("after top-level value"):
		return "something follows the end of the value"
	case afterComma && strings.ContainsRune("}],", r):
		return "there is a comma too many; remove it"
	case strings.ContainsRune("'`‘’“”„", r):
		return `strings need straight double quotes (")`
	case r == '/' || r == '#':
		return "JSON has no comments"
	case r == '\\':
		return "a backslash stands outside a string; the quotes may be escaped once too often"
	case r >= utf8.RuneSelf && !isVisible(r):
		return fmt.Sprintf("the invisible character %U stands outside a string; remove it", r)
	case says("object key string"):
		return "a key must be in double quotes"
	case says("after object key:value pair"), says("after array element"):
		return `a comma or the right closing bracket is missing, or a quote in a string is not written \"`
	case says("after object key"):
		return "a colon must follow the key"
	case says("numeric literal"):
		return "a number is not complete"
	case strings.ContainsRune("}],", r) && says("beginning of value"):
		return "a value is missing"
	}
	return "a value must be a string in double quotes, a number, true, false, null, an object or an array"
}
