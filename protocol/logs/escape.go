package logs

import (
	"fmt"
	"io"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// plainJSON writes JSON records and escapes everything that is not printable. JSON itself allows some such characters.
// NEL ends a line in some programs. The control characters above 0x7f include the ESC [ of terminals. Other marks
// reverse the direction of text. All these occur only inside strings, so the escapes do not change the meaning.
type plainJSON struct{ w io.Writer }

// Write implements io.Writer. slog calls it with one record at a time.
func (p plainJSON) Write(record []byte) (int, error) {
	if plain(record) {
		return p.w.Write(record)
	}
	out := make([]byte, 0, len(record)+64)
	for rest := record; len(rest) > 0; {
		r, n := utf8.DecodeRune(rest)
		switch {
		case r == '\n' || unicode.IsPrint(r) && r != utf8.RuneError:
			out = append(out, rest[:n]...)
		case r > 0xffff:
			high, low := utf16.EncodeRune(r)
			out = fmt.Appendf(out, `\u%04x\u%04x`, high, low)
		default:
			out = fmt.Appendf(out, `\u%04x`, r)
		}
		rest = rest[n:]
	}
	if _, err := p.w.Write(out); err != nil {
		return 0, err
	}
	return len(record), nil
}

// plain reports whether a record consists of printable ASCII, as nearly all do.
func plain(record []byte) bool {
	for _, b := range record {
		if b >= 0x7f || b < ' ' && b != '\n' {
			return false
		}
	}
	return true
}
