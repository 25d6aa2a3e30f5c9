package text

import "strings"

// SameID reports whether people can take one user id for the other, because they differ only in case or in letters that
// look the same in many fonts.
func SameID(a, b string) bool { return strings.EqualFold(a, b) || Skeleton(a) == Skeleton(b) }

// Skeleton returns an id with one letter for all that look the same.
func Skeleton(id string) string { return looks.Replace(id) }

var looks = strings.NewReplacer("I", "l", "1", "l", "|", "l", "0", "O", "rn", "m")

// LowerLooks returns what c of the result of Skeleton can stand for, in lower case.
func LowerLooks(c byte) []string {
	switch c {
	case 'l':
		return []string{"l", "i", "1", "|"}
	case 'O':
		return []string{"o", "0"}
	case 'm':
		return []string{"m", "rn"}
	}
	return []string{strings.ToLower(string(rune(c)))}
}

// NamesBroker reports whether a display name looks like those that the broker or apps show for its own messages and for
// deleted users, guests and service keys.
func NamesBroker(name string) bool {
	name = strings.Join(strings.Fields(Fold(name)), "")
	for _, own := range []string{"deleted~", "guest~", "svc~", "dm~"} {
		if strings.HasPrefix(name, own) {
			return true
		}
	}
	return name == "system"
}
