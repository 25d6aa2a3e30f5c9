package command

import (
	"slices"
	"unicode/utf8"
)

func validRoom(k RoomKey) bool { return k.Room != "" && ValidName(k.NS) && ValidName(k.Room) }

// isRoom reports whether k can name a room of users. Commands of users must not change the broker's own logs.
func isRoom(k RoomKey) bool { return validRoom(k) && k.IsRoom() }

// validPerson refuses names with "~", which separates the two users in the name of a direct room.
func validPerson(name string) bool { return HasInbox(name) && ValidName(name) }

func validUser(k UserKey) bool {
	return k.NS != "" && k.User != "" && ValidName(k.NS) && ValidName(k.User)
}

func validSession(id SessionID) bool { return ValidName(id.NS) && ValidName(id.User) }

func validNames(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool { return !ValidName(name) })
}

// ValidName reports whether a name can be part of keys, and of JSON without escapes.
func ValidName(name string) bool {
	if !utf8.ValidString(name) {
		return false
	}
	for i := range len(name) {
		if c := name[i]; c < 0x20 || c == '"' || c == '\\' || c == 0x7f {
			return false
		}
	}
	return true
}

// AppendString appends s as a JSON string. Bytes that are not UTF-8 become U+FFFD.
func AppendString(dst []byte, s string) []byte {
	const hex = "0123456789abcdef"
	dst = append(dst, '"')
	for _, c := range s {
		switch {
		case c == '"' || c == '\\':
			dst = append(dst, '\\', byte(c))
		case c < 0x20 || c == 0x7f:
			dst = append(dst, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
		default:
			dst = append(dst, string(c)...)
		}
	}
	return append(dst, '"')
}
