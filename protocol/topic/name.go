package topic

import (
	"strings"
	"unicode/utf8"
)

// DefaultNamespace is the namespace of a login without a namespace.
const DefaultNamespace = "chat"

// Lengths of names, in bytes.
const (
	MaxUser      = 60
	MaxRoom      = 128
	MaxType      = 128
	MaxNamespace = 60
	MaxClientID  = 128
)

// Prefixes of names that only the broker assigns. Users cannot choose names with '~'.
const (
	directPrefix  = "dm~"
	guestPrefix   = "guest~"
	servicePrefix = "svc~"
)

// class is a set of names in which a byte is allowed.
type class uint8

const (
	inUser class = 1 << iota
	inName       // rooms, types, namespaces
)

// classes is indexed by byte: [A-Za-z0-9._:@
// =-] for users, [A-Za-z0-9._:-] for all other names.
var classes = func() (t [256]class) {
	for b := range t {
		switch c := byte(b); {
		case c >= 'a' && c <= 'z', c >= 'A' && c <= 'Z', c >= '0' && c <= '9', strings.IndexByte("._:-", c) >= 0:
			t[b] = inUser | inName
		case strings.IndexByte("@|=", c) >= 0:
			t[b] = inUser
		}
	}
	return t
}()

func consistsOf(s string, of class, maxLen int) bool {
	if len(s) == 0 || len(s) > maxLen {
		return false
	}
	for i := range len(s) {
		if classes[s[i]]&of == 0 {
			return false
		}
	}
	return true
}

// ValidUser reports whether s is a valid user name: [A-Za-z0-9._:@
// =-]{1,60}.
func ValidUser(s string) bool { return consistsOf(s, inUser, MaxUser) }

// ValidRoom reports whether users may choose s as the id of a room: [A-Za-z0-9._:-]{1,128}. It is false for direct
// rooms, whose ids the broker assigns; see IsRoom.
func ValidRoom(s string) bool { return consistsOf(s, inName, MaxRoom) }

// MayName reports whether a new room may have the id s. It is ValidRoom except for names that URLs cannot have. Existing
// rooms with such an id keep it.
func MayName(s string) bool { return ValidRoom(s) && !IsDots(s) }

// IsDots reports whether s is "." or "..". Clients remove these from the path of a URL.
func IsDots(s string) bool { return s == "." || s == ".." }

// ValidType reports whether s is a valid message type, state key, or name of a live value or cheer:
// [A-Za-z0-9._:-]{1,128}.
func ValidType(s string) bool { return consistsOf(s, inName, MaxType) }

// ValidNamespace reports whether s is a valid namespace: [A-Za-z0-9._:-]{1,60}.
func ValidNamespace(s string) bool { return consistsOf(s, inName, MaxNamespace) }

// ValidClientID reports whether s is a valid client id: UTF-8 of up to 128 bytes without NUL. The empty id is valid;
// the broker then assigns one.
func ValidClientID(s string) bool {
	return len(s) <= MaxClientID && utf8.ValidString(s) && strings.IndexByte(s, 0) < 0
}

// IsRoom reports whether s is a valid room id, including direct rooms.
func IsRoom(s string) bool {
	if ValidRoom(s) {
		return true
	}
	_, _, ok := SplitDirect(s)
	return ok
}

// IsDirect reports whether s is the id of a direct room.
func IsDirect(s string) bool {
	_, _, ok := SplitDirect(s)
	return ok
}

// IsGuest reports whether s is the name of a guest, guest~x.
func IsGuest(s string) bool {
	x, ok := strings.CutPrefix(s, guestPrefix)
	return ok && ValidUser(x)
}

// IsService reports whether s is the name of a service key, svc~x.
func IsService(s string) bool {
	x, ok := strings.CutPrefix(s, servicePrefix)
	return ok && ValidUser(x)
}

// IsSender reports whether s can be a message's from.user: a user, a guest or a service key.
func IsSender(s string) bool { return ValidUser(s) || IsGuest(s) || IsService(s) }

// DirectRoom returns the id of the direct room of two users: dm~{a}~{b} in byte order, whatever the order of the
// arguments. The id is valid if a and b are valid users; they may be the same.
func DirectRoom(a, b string) string {
	if b < a {
		a, b = b, a
	}
	return directPrefix + a + "~" + b
}

// In byte order, all direct rooms and few other ids stand between BeforeDirect and AfterDirect.
const (
	BeforeDirect = "dm"
	AfterDirect  = "dm\x7f"
)

// SplitDirect returns the two users of a direct room, in byte order. They are the same in a user's room with themselves.
// ok is false for any other id. That includes an id with the users in the wrong order, since a direct room has only one id.
func SplitDirect(room string) (a, b string, ok bool) {
	rest, ok := strings.CutPrefix(room, directPrefix)
	if !ok {
		return "", "", false
	}
	a, b, ok = strings.Cut(rest, "~")
	if !ok || a > b || !ValidUser(a) || !ValidUser(b) {
		return "", "", false
	}
	return a, b, true
}

// IsSelfRoom reports whether s is the id of a user's direct room with themselves.
func IsSelfRoom(s string) bool {
	a, b, ok := SplitDirect(s)
	return ok && a == b
}

// InDirect reports whether user is one of the two users of the direct room.
func InDirect(room, user string) bool {
	a, b, ok := SplitDirect(room)
	return ok && (user == a || user == b)
}
