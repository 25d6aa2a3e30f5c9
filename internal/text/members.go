package text

import (
	"bytes"
	"slices"
)

// The functions of this file read JSON objects as the broker writes them, without spaces between the members. They do not
// find the first member.

// EachMember calls f with the start of each member of a JSON object except the first, including the comma before
// it. The last call has the end of the last member. f returns false to stop. Strings and nested values are skipped,
// since they may contain what looks like a member.
func EachMember(object []byte, f func(at int) (more bool)) {
	depth, inString := 0, false
	for i := 0; i < len(object); i++ {
		c := object[i]
		if inString {
			switch c {
			case '\\':
				i++
			case '"':
				inString = false
			}
			continue
		}
		switch c {
		case '"':
			inString = true
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		if (c == ',' && depth == 1 || depth == 0) && !f(i) {
			return
		}
	}
}

// findMember returns where a member begins, with its comma, and where its value begins and ends. All are 0 without it.
func findMember(object []byte, name string) (start, from, to int) {
	want := []byte(`,"` + name + `":`)
	if !bytes.Contains(object, want) { // true for nearly all messages
		return 0, 0, 0
	}
	EachMember(object, func(at int) bool {
		if from > 0 {
			to = at
			return false
		}
		if bytes.HasPrefix(object[at:], want) {
			start, from = at, at+len(want)
		}
		return true
	})
	if to < from { // the object has no end
		return 0, 0, 0
	}
	return start, from, to
}

// Member returns the raw value of a member, or nil if the object has no such member.
func Member(object []byte, name string) []byte {
	if _, from, to := findMember(object, name); to > 0 {
		return object[from:to]
	}
	return nil
}

// WithMember returns a copy of an object in which a member has another value; nil removes the member. An object without
// that member is returned as it is.
func WithMember(object []byte, name string, value []byte) []byte {
	start, from, to := findMember(object, name)
	switch {
	case to == 0:
		return object
	case value == nil:
		return slices.Concat(object[:start], object[to:])
	}
	return slices.Concat(object[:from], value, object[to:])
}

// PutMember is WithMember, but adds a member that the object lacks. It stands before the first of the members in before
// that the object has. An object without any of them is returned as it is.
func PutMember(object []byte, name string, value []byte, before ...string) []byte {
	if value == nil || Member(object, name) != nil {
		return WithMember(object, name, value)
	}
	for _, next := range before {
		if start, _, to := findMember(object, next); to > 0 {
			return slices.Concat(object[:start], []byte(`,"`+name+`":`), value, object[start:])
		}
	}
	return object
}
