package storage

import (
	"slices"
	"testing"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
)

func TestFindMembers(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	l.done(&command.RoomCreate{Room: room("r"), By: from("ann"), Kind: command.Public})
	for user, name := range map[string]string{"bob": "José", "Jo": "", "kim": "김철수", "zoe": "Joy", "joker": ""} {
		l.done(seen(user, name, "", 1))
		l.done(&command.Join{Room: room("r"), By: from(user)})
	}
	l.done(seen("john", "", "", 0))
	l.done(&command.Moderate{Room: room("r"), By: from("ann"), Act: command.ActBan, User: "joker"})
	l.userAfter("zoe") // the cache has one of the users
	for q, want := range map[string][]string{"JO": {"Jo", "bob", "zoe"}, "jose": {"bob"}, "철": {"kim"}, "an": {"ann"}, "x": nil} {
		for work, fewestPages := range map[int]int{1: 6, 2: 3, findMembersWork: 1} {
			var got []string
			pages := 0
			for after := ""; pages == 0 || after != ""; pages++ {
				found, next, err := l.s.findMembers(room("r"), text.Fold(q), after, 2, work)
				if err != nil || len(found) > 2 || next != "" && next <= after {
					t.Fatalf("%q after %q: %v, %q, %v", q, after, found, next, err)
				}
				for _, m := range found {
					got = append(got, m.User)
				}
				after = next
			}
			if !slices.Equal(got, want) || pages < fewestPages {
				t.Errorf("%q with work for %d members: %v in %d pages", q, work, got, pages)
			}
		}
	}
}
