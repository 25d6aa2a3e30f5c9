package auth

import (
	"strings"

	"github.com/madang-chat/madang/internal/text"
)

// Imitates reports whether people can take a new user for one of the configuration: an admin, an auditor or a user of
// the users file.
func (c *Chain) Imitates(ns, user string) bool {
	return c.namesLike(ns, user, text.SameID)
}

// TakenInAnyCase is Taken for a name in any letter case.
func (c *Chain) TakenInAnyCase(ns, user string) bool { return c.namesLike(ns, user, strings.EqualFold) }

// namesLike reports whether the configuration or the users file has a name that isLike matches with user.
func (c *Chain) namesLike(ns, user string, isLike func(a, b string) bool) bool {
	if c.cfg.Trust && isLike(user, "admin") {
		return true
	}
	same := func(login string) bool {
		of, name, _ := strings.Cut(login, "/")
		return of == ns && isLike(user, name)
	}
	loaded := c.files.Load()
	for _, all := range []map[string]bool{loaded.admins, loaded.auditors} {
		for login := range all {
			if same(login) {
				return true
			}
		}
	}
	if users := c.files.Load().users; users != nil {
		for login := range users.byLogin {
			if same(login) {
				return true
			}
		}
	}
	return false
}
