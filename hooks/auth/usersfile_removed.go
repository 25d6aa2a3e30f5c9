package auth

import (
	"slices"
	"strings"
)

// removedPrefix begins a comment that keeps the name of a removed user. Their rooms and direct messages stay in the
// cluster, so the next user with that name would get them.
const removedPrefix = "# removed user: "

// Remove is Delete, and leaves a comment for WasRemoved.
func (f *UsersFile) Remove(name string) error {
	if err := f.Delete(name); err != nil || f.WasRemoved(name) {
		return err
	}
	if n := len(f.lines); n > 0 && !strings.HasSuffix(f.lines[n-1].raw, "\n") {
		f.lines[n-1].raw += "\n"
	}
	f.lines = append(f.lines, usersLine{raw: removedPrefix + name + "\n"})
	return nil
}

// WasRemoved reports whether Remove has ever removed a user with this name, in any spelling.
func (f *UsersFile) WasRemoved(name string) bool {
	ns, user, err := splitFileName(name, defaultNamespace)
	return err == nil && slices.ContainsFunc(f.lines, func(l usersLine) bool {
		removed, isMark := strings.CutPrefix(strings.TrimSpace(l.raw), removedPrefix)
		if !isMark {
			return false
		}
		itsNS, itsUser, _ := splitFileName(removed, defaultNamespace) // an invalid name matches no user
		return itsNS == ns && itsUser == user
	})
}
