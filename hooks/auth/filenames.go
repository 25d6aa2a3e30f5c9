package auth

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/madang-chat/madang/protocol/topic"
)

// mosquitto accepts nearly every user name, and devices have theirs built in. Chat has user names in topics, URLs and
// keys, and so allows few characters. A name in the users file that chat does not allow therefore gets an escaped form:
// "Living Room" is the user Living=20Room. The device logs in with the original spelling, and the ACL file uses it too.

// splitFileName is SplitLogin for a name of the users file. It escapes a name that is invalid otherwise.
func splitFileName(name, def string) (namespace, user string, err error) {
	namespace, user, err = SplitLogin(name, def)
	name = strings.TrimPrefix(name, def+"/")
	switch {
	case err == nil, name == "", name == TokenUser, topic.IsGuest(name), topic.IsService(name):
		return namespace, user, err
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return "", "", fmt.Errorf("%w: it must be UTF-8 without control characters; save the file as UTF-8", ErrBadName)
	}
	return def, escapeUser(name), nil
}

// escapeUser writes = and each byte that user names cannot have as =XX. A name that gets too long ends with its hash.
func escapeUser(name string) string {
	var b strings.Builder
	for i := range len(name) {
		if c := name[i : i+1]; c != "=" && ValidUser(c) {
			b.WriteString(c)
		} else {
			fmt.Fprintf(&b, "=%02X", name[i])
		}
	}
	if b.Len() <= maxUser {
		return b.String()
	}
	sum := sha256.Sum256([]byte(name))
	end := "==" + hex.EncodeToString(sum[:8])
	return b.String()[:maxUser-len(end)] + end
}

// splitLogin is SplitLogin for the name that a client sends with a password. If the users file has escaped names, it
// escapes every invalid name, so that the answer does not show which of them exist.
func (c *Chain) splitLogin(login string) (namespace, user string, err error) {
	if users := c.files.Load().users; users != nil && len(users.spellings) > 0 {
		return splitFileName(login, c.cfg.DefaultNamespace)
	}
	return SplitLogin(login, c.cfg.DefaultNamespace)
}

// spelling returns the name in the file of a user whose name is escaped, otherwise "". A nil table has no users.
func (t *userTable) spelling(login string) string {
	if t == nil {
		return ""
	}
	return t.spellings[login]
}
