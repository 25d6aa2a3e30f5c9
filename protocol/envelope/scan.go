package envelope

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"iter"
	"strconv"
	"sync"

	"github.com/madang-chat/madang/protocol/problem"
)

// verdict is the result of scanning some bytes.
type verdict uint8

const (
	valid   verdict = iota
	invalid         // not JSON
	deep            // valid, but nested deeper than allowed
	huge            // valid, but with a number that has no 64-bit float
)

// refusal returns why JSON with a verdict other than valid and invalid is refused. Parsers of readers would refuse the
// whole page that contains it.
func (v verdict) refusal(depth int) *problem.Problem {
	if v == huge {
		return problem.New(problem.BadPayload, "A number in the JSON is too large for a 64-bit float; send it as a string.")
	}
	return problem.New(problem.BadPayload, "The JSON is nested deeper than %d levels; flatten it, or send it as a string.", depth)
}

// trim removes JSON white space at both ends.
func trim(b []byte) []byte { return bytes.Trim(b, " \n\t\r") }

// child is a member of an object or an element of an array, with its bytes as they were sent.
type child struct {
	name  []byte // with quotes; nil for an element
	value []byte
	end   int // position after the value
}

// decoderDepth is the nesting at which package jsontext stops. JSON that reaches it is deep, whatever follows.
const decoderDepth = 10_000

// scanner is the reusable memory of scan.
type scanner struct {
	jsontext.Decoder
	input bytes.Buffer
}

var (
	scanners = sync.Pool{New: func() any { return new(scanner) }}
	lenient  = []jsontext.Options{jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)}
)

// scan returns the verdict about b as a single value without white space at its ends. depth is the allowed nesting.
// It calls each for the children of that value while the JSON is valid, and stops if each returns false.
func scan(b []byte, depth int, each func(child) bool) verdict {
	s, _ := scanners.Get().(*scanner)
	defer scanners.Put(s)
	s.input = *bytes.NewBuffer(b)
	s.Reset(&s.input, lenient...)
	v, start := valid, 0
	var name []byte
	for {
		token, err := s.next()
		nesting, end := s.StackDepth(), int(s.InputOffset())
		switch {
		case err != nil, nesting == 0 && end < len(b):
			return invalid
		case nesting == decoderDepth:
			return deep
		case v == valid && nesting > depth:
			v = deep
		case v == valid && isHuge(token):
			v = huge
		}
		switch {
		case nesting == 0:
			return v
		case nesting > 1 || v != valid:
			continue
		case start == 0: // the opening bracket
		case b[0] == '{' && name == nil:
			name = b[end-len(token) : end]
		case !each(child{name, bytes.TrimLeft(b[start:end], " \n\t\r,:"), end}):
			return v
		default:
			name = nil
		}
		start = end
	}
}

// next reads a token, and returns its bytes if it is a string or a number.
func (s *scanner) next() (jsontext.Value, error) {
	if kind := s.PeekKind(); kind == '"' || kind == '0' {
		return s.ReadValue()
	}
	_, err := s.ReadToken()
	return nil, err
}

// isHuge reports whether a token is a number beyond the range of a 64-bit float.
func isHuge(token jsontext.Value) bool {
	if token.Kind() != '0' || (len(token) < 300 && !bytes.ContainsAny(token, "eE")) {
		return false
	}
	_, err := strconv.ParseFloat(string(token), 64)
	return err != nil
}

// scanWhole is scan for a caller that needs only the verdict.
func scanWhole(b []byte, depth int) verdict { return scan(b, depth, func(child) bool { return true }) }

// children iterates over an object or an array that is known to be valid.
func children(b []byte) iter.Seq[child] {
	return func(yield func(child) bool) {
		if len(b) > 0 {
			scan(b, decoderDepth, yield)
		}
	}
}

// unquote returns the value of a valid JSON string with quotes.
func unquote(quoted []byte) string {
	inner := quoted[1 : len(quoted)-1]
	if bytes.IndexByte(inner, '\\') < 0 {
		return string(inner)
	}
	var s string
	if err := json.Unmarshal(quoted, &s); err != nil {
		return string(inner) // not reached, since the scanner has accepted the string
	}
	return s
}
