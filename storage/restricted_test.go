package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func TestRestrictedUsersAreFoundInBoundedPages(t *testing.T) {
	l := newTestLog(t)
	r := room("r")
	l.done(&command.RoomCreate{Room: r, By: from("a"), Kind: command.Public})
	for _, u := range []string{"b", "c", "d", "e", "f", "g", "h", "i"} {
		l.done(&command.Join{Room: r, By: from(u)})
	}
	for _, c := range []command.Moderate{
		{Act: command.ActBan, User: "b", Seconds: 1}, {Act: command.ActMute, User: "c"}, {Act: command.ActBan, User: "e"}, {Act: command.ActBan, User: "f"},
	} {
		c.Room, c.By = r, from("a")
		l.done(&c)
	}
	l.now += 2000
	l.done(say("r", "a", "the ban of b has ended"))
	stored, err := l.s.Room(r)
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		after       string
		look, limit int
		want        string
	}{
		{"", 3, 9, "[] c"}, {"c", 3, 9, "[e f] f"}, {"f", 9, 9, "[] "}, {"", 9, 1, "[e] e"}, {"", 6, 2, "[e f] "},
	} {
		page, err := l.s.RestrictedUsers(stored, func(m *command.Member) int64 { return m.Banned }, tc.after, tc.look, tc.limit)
		var users []string
		for _, u := range page.Users {
			users = append(users, u.User)
		}
		if got := fmt.Sprintf("%v %s", users, page.Next); got != tc.want || err != nil {
			t.Errorf("%+v: %q, %v", tc, got, err)
		}
	}
}
