package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

// seen returns the command for a login with claims.
func seen(user, name, picture string, issued int64) *command.SeeUsers {
	claims := command.Claims{Name: name, Picture: picture, Issued: issued}
	return &command.SeeUsers{Users: []command.SeenUser{{Key: someone(user), Claims: claims, Fold: strings.ToLower(name)}}}
}

// userAfter applies commands and returns a user.
func (l *testLog) userAfter(user string, cmds ...command.Command) *User {
	for _, c := range cmds {
		l.done(c)
	}
	u, err := l.s.User("chat", user)
	if err != nil {
		l.t.Fatalf("%v", err)
	}
	return u
}

func TestClaimsNameAUser(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	own := func(name, avatar string) *command.PutUser {
		return &command.PutUser{
			Key: someone("ann"), By: from("ann"), Name: &name, Fold: strings.ToLower(name),
			Set: []command.Attribute{{Name: AttributeAvatar, Value: []byte(avatar)}},
		}
	}
	for _, step := range []struct {
		what string
		cmd  command.Command
		want string // name, picture and own avatar
	}{
		{"a login without claims", seen("ann", "", "", 0), "||"},
		{"the first claims", seen("ann", "Ann", "a.png", 10), "Ann|a.png|"},
		{"own values", own("Annie", "1"), "Annie|a.png|1"},
		{"the same claims in a newer token", seen("ann", "Ann", "a.png", 20), "Annie|a.png|1"},
		{"a token without claims", seen("ann", "", "", 0), "Annie|a.png|1"},
		{"another name", seen("ann", "Ann Lee", "a.png", 30), "Ann Lee|a.png|1"},
		{"an older token", seen("ann", "Ann", "a.png", 20), "Ann Lee|a.png|1"},
		{"another picture", seen("ann", "", "b.png", 40), "Ann Lee|b.png|"},
		{"another name in the same second", seen("ann", "Ann Kim", "b.png", 40), "Ann Kim|b.png|"},
		{"the earlier token of that second", seen("ann", "Ann Lee", "b.png", 40), "Ann Kim|b.png|"},
		{"a name without a picture", seen("ann", "Ann Kim", "", 50), "Ann Kim||"},
		{"an own name again", own("Annie", "2"), "Annie||2"},
		{"its removal", own("", "2"), "Ann Kim||2"},
	} {
		u := l.userAfter("ann", step.cmd)
		if got := fmt.Sprintf("%s|%s|%s", u.Name, u.Picture(), valueOf(u.Attributes, AttributeAvatar)); got != step.want {
			t.Errorf("after %s: %s, want %s", step.what, got, step.want)
		}
		if found, err := l.s.FindUsers("chat", strings.ToLower(u.Name), "", 9); err != nil || !slices.Equal(foundIDs(found), []string{"ann"}) {
			t.Errorf("after %s the search finds %v, %v", step.what, foundIDs(found), err)
		}
	}
	l.done(say("r", "ann", "hi"))
	if got := newest(t, l, "r"); !strings.Contains(got, `"name":"Ann Kim"`) {
		t.Errorf("a message: %s", got)
	}
}

func TestLoginMakesNoAccount(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	if u := l.userAfter("alice", seen("alice", "Alice", "", 1)); u.HasAccount() || u.Version() != "" {
		t.Errorf("after a login: %+v", u)
	}
	if like, err := l.s.UserLike("chat", "a1ice"); like != "" || err != nil {
		t.Errorf("a login makes the look-alike %q, %v", like, err)
	}
	if u := l.userAfter("alice", &command.PutUser{Key: someone("alice"), By: from("alice"), Register: true, Hash: new("h")}); !u.There {
		t.Errorf("after the registration: %+v", u)
	}

	before := l.userAfter("bob", &command.PutUser{Key: someone("bob"), By: from("bob"), Register: true, Hash: new("h")})
	after := l.userAfter("bob", seen("bob", "Bob", "b.png", 1))
	if after.Name != "Bob" || after.Hash != "h" || after.Version() != before.Version() {
		t.Errorf("a login changed %+v to %+v", before, after)
	}

	disable := &command.PutUser{Key: someone("bob"), By: command.Actor{User: "root", Admin: true}, Disabled: new(true)}
	if u := l.userAfter("bob", disable, seen("bob", "Rob", "", 2)); u.Name != "Bob" {
		t.Errorf("a disabled user: %+v", u)
	}
	erase := &command.DeleteUser{Key: someone("cat"), By: from("cat"), Mode: command.Erase}
	if u := l.userAfter("cat", seen("cat", "Cat", "c.png", 1), erase, seen("cat", "Kitty", "c.png", 2)); u.Seen != nil || u.HasProfile() {
		t.Errorf("a deleted user: %+v", u)
	}

	l.done(seen("abe", "", "", 0))
	for rule, want := range map[command.Rule][]string{"": {"abe", "alice", "bob"}, command.FindRegistered: {"alice", "bob"}} {
		l.done(ruled(command.SetRules{FindUsers: &rule}))
		var got []string
		for page := (FoundUsers{}); ; {
			var err error
			if page, err = l.s.findUsers("chat", "", page.Next, 1, 2); err != nil {
				t.Fatal(err)
			}
			if got = append(got, foundIDs(page)...); page.Next == "" {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("find_users %q finds %v", rule, got)
		}
	}
}
