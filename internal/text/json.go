package text

import "bytes"

// WholeJSON returns a JSON value in which U+FFFD replaces each half of a surrogate pair that is without its other half.
// Apps send such halves when they cut a text in the middle of an emoji. Strict parsers then refuse the whole answer that
// contains it. b is not changed. Without such halves the result is b itself. What is no JSON stays no JSON.
func WholeJSON(b []byte) []byte {
	var out []byte
	done := 0 // bytes of b that out has
	for i := 0; i < len(b); {
		n := bytes.IndexByte(b[i:], '\\')
		if n < 0 {
			break
		}
		switch i += n; surrogateAt(b, i) {
		case 0:
			i += 2
			continue
		case high:
			if surrogateAt(b, i+escape) == low {
				i += 2 * escape
				continue
			}
		}
		out = append(append(out, b[done:i]...), `\ufffd`...)
		i += escape
		done = i
	}
	if out == nil {
		return b
	}
	return append(out, b[done:]...)
}

const escape = len(`\ud83d`)

// Halves of a surrogate pair.
const (
	high = 1 + iota
	low
)

// surrogateAt returns which half of a surrogate pair the escape at b[i] is, or 0.
func surrogateAt(b []byte, i int) int {
	if len(b)-i < escape || b[i] != '\\' || b[i+1] != 'u' || b[i+2]|0x20 != 'd' {
		return 0
	}
	switch b[i+3] | 0x20 {
	case '8', '9', 'a', 'b':
		return high
	case 'c', 'd', 'e', 'f':
		return low
	}
	return 0
}
