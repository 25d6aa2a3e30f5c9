package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage/command"
)

func someone(user string) UserKey { return UserKey{NS: "chat", User: user} }

// drawOfUser generates a command about a user.
func drawOfUser(t *rapid.T, room string, by command.Actor) command.Command {
	small := func(name string, most uint64) uint64 { return rapid.Uint64Range(0, most).Draw(t, name) }
	k := someone(rapid.SampledFrom(testUsers).Draw(t, "of user"))
	if rapid.Bool().Draw(t, "by themselves") {
		by = from(k.User)
	}
	switch rapid.IntRange(0, 14).Draw(t, "about a user") {
	case 14:
		token := command.ProviderToken{Value: rapid.SampledFrom([]string{"", "t"}).Draw(t, "provider's token")}
		version, flag := small("version of the grant", 20), rapid.Bool().Draw(t, "admin or refused")
		subject, nonce := fmt.Sprint(small("subject", 1)), fmt.Sprint(small("nonce", 3))
		return rapid.SampledFrom([]command.Command{
			&command.SSOLogin{Key: k, Issuer: "i", Subject: subject, Nonce: nonce, Admin: flag, Token: token},
			&command.SSOLogin{Key: k, Issuer: "i", Subject: subject, Nonce: nonce, Link: []byte{1}, Unlinked: testUsers[0]},
			&command.SSORefresh{Key: k, Version: version, Token: token, Admin: &flag},
			&command.SSOFailure{Key: k, Version: version},
			&command.SSOEnd{Key: k, Version: version, IsRefused: flag},
		}).Draw(t, "single sign-on")
	case 13:
		link, maker := []byte{1}, &command.LinkMaker{User: rapid.SampledFrom(testUsers).Draw(t, "maker")}
		imported := []command.Attribute{{Name: AttributeSlackID, Value: []byte(`"U1"`)}}
		return rapid.SampledFrom([]*command.PutUser{
			{Key: k, By: by, IsNew: true, Set: imported, Link: link, LinkTTL: 1e6, LinkMaker: maker},
			{Key: k, By: by, IfLink: link, Hash: new("h")},
		}).Draw(t, "link")
	case 11, 12:
		return seen(k.User, rapid.SampledFrom([]string{"", "Abe", "Zed"}).Draw(t, "claim"), rapid.SampledFrom([]string{"", "p", "q"}).Draw(t, "picture"), int64(small("iat", 2)))
	case 8, 9:
		c := &command.PutSettings{Key: k}
		for _, name := range []string{"a", "b"} {
			if rapid.Bool().Draw(t, "set "+name) {
				c.Set = append(c.Set, command.Attribute{Name: name, Value: rapid.SampledFrom([][]byte{nil, []byte("1"), []byte("2")}).Draw(t, "value")})
			}
		}
		if rapid.Bool().Draw(t, "conditional") {
			c.IfVer = new(small("version", 3))
		}
		if rapid.Bool().Draw(t, "with privacy") {
			c.Privacy = new(command.Privacy(small("privacy", 3)))
		}
		return c
	case 10:
		c := &command.PutDeviceKeys{Device: SessionID{NS: k.NS, User: k.User, Client: rapid.SampledFrom([]string{"x", "x\x00y"}).Draw(t, "device")}}
		switch small("packages", 3) {
		case 0:
			return &command.AddKeyPackages{Device: c.Device, Packages: []string{fmt.Sprint(small("package", 3))}}
		case 1:
			return &command.ClaimKeyPackage{Device: c.Device, Upload: small("upload", 20)}
		}
		if rapid.Bool().Draw(t, "with keys") {
			c.Keys = fmt.Append(nil, small("keys", 1))
		}
		return c
	case 6, 7:
		return &command.Renew{
			Device: SessionID{NS: k.NS, User: k.User, Client: rapid.SampledFrom([]string{"x", "x\x00y"}).Draw(t, "renewing")},
			Sum:    fmt.Append(nil, small("secret", 1)), New: rapid.Bool().Draw(t, "new secret"), TTL: int64(small("ttl", 3000)),
		}
	case 0:
		return &command.DeleteUser{Key: k, By: by, Mode: rapid.SampledFrom([]command.DeleteMode{command.Anonymise, command.Erase}).Draw(t, "mode")}
	case 1, 2:
		c := &command.DeletePage{
			Key: k, Run: small("run", 5), Leave: []string{room}, Room: room, Entries: []uint64{small("entry", 9), small("entry", 9)},
			States: []string{rapid.SampledFrom([]string{"k", "l"}).Draw(t, "state")},
			To:     command.DeletedTo{Room: room, Seq: small("to", 9)}, Done: rapid.Bool().Draw(t, "done"),
		}
		return c
	case 3:
		c := &command.Logout{Key: k, Keep: int64(small("keep", 3000))}
		switch small("of", 2) {
		case 0:
			c.All = true
		case 1:
			c.Device = rapid.SampledFrom([]string{"", "x", "x\x00y"}).Draw(t, "device")
		case 2:
			c.Token = "t"
		}
		return c
	}
	c := &command.PutUser{Key: k, By: by, Register: rapid.Bool().Draw(t, "register"), Again: rapid.Bool().Draw(t, "again")}
	if rapid.Bool().Draw(t, "with a name") {
		name := rapid.SampledFrom([]string{"", "Abe", "}\"", k.User}).Draw(t, "name")
		c.Name, c.Fold = &name, strings.ReplaceAll(strings.ToLower(name), `"`, "")
	}
	if rapid.Bool().Draw(t, "with attributes") {
		c.Set = []command.Attribute{{Name: AttributeLevel, Value: fmt.Append(nil, small("level", 3))}, {Name: "a"}, {Name: "b", Value: []byte("1")}}
	}
	if rapid.Bool().Draw(t, "with a password") {
		c.Hash = new(fmt.Sprint(small("hash", 2)))
	}
	if rapid.IntRange(0, 5).Draw(t, "disable") == 0 {
		c.Disabled = new(rapid.Bool().Draw(t, "disabled"))
	}
	return c
}

// newest returns the delivered form of a room's newest entry.
func newest(t *testing.T, l *testLog, r string) string {
	t.Helper()
	all, err := l.s.View(room(r)).PageBefore(1<<60, 1, 1<<20)
	if err != nil || len(all) != 1 {
		t.Fatalf("%d entries, %v", len(all), err)
	}
	return string(all[0].JSON)
}

// Messages and state keys show the name and the level of the user's record, whatever the token says.
func TestMessagesShowCurrentProfile(t *testing.T) {
	l := newTestLog(t)
	service := command.Actor{User: "svc~game", Admin: true}
	claims := func() *command.Append {
		a := say("r", "ann", "hi")
		a.From.Name, a.From.Level = "Token", new(int64(1))
		return a
	}
	l.done(claims())
	if got := newest(t, l, "r"); !strings.Contains(got, `"name":"Token","role":"owner","level":1}`) {
		t.Errorf("without a record: %s", got)
	}
	l.done(&command.PutUser{Key: someone("ann"), By: service, Set: []command.Attribute{{Name: AttributeLevel, Value: []byte("7")}}})
	l.done(claims())
	if got := newest(t, l, "r"); !strings.Contains(got, `"name":"Token","role":"owner","level":7}`) {
		t.Errorf("with a level: %s", got)
	}
	l.done(&command.PutUser{Key: someone("ann"), By: from("ann"), Name: new("Ann"), Fold: "ann"})
	l.done(claims())
	if got := newest(t, l, "r"); !strings.Contains(got, `"name":"Ann","role":"owner","level":7}`) {
		t.Errorf("with a name: %s", got)
	}
	l.done(&command.SetState{Room: room("r"), From: from("ann"), Key: "k", Data: []byte("1")})
	if v, err := l.s.State(room("r"), "k"); err != nil || !strings.Contains(string(v.JSON), `"name":"Ann","role":"owner","level":7}`) {
		t.Errorf("state: %s, %v", v.JSON, err)
	}
	l.done(&command.PutUser{Key: someone("ann"), By: service, Set: []command.Attribute{{Name: AttributeLevel}}})
	l.done(claims())
	if got := newest(t, l, "r"); !strings.Contains(got, `"level":1}`) {
		t.Errorf("without the level again: %s", got)
	}
}

// A name can be registered once. The test also checks who may change a user, and the limits of the stored data.
func TestPutUser(t *testing.T) {
	l := newTestLog(t)
	admin := command.Actor{User: "root", Admin: true}
	many := func(n, size int) (out []command.Attribute) {
		for i := range n {
			out = append(out, command.Attribute{Name: fmt.Sprintf("a%d", i), Value: []byte(strings.Repeat("1", size))})
		}
		return out
	}
	for _, tc := range []struct {
		what string
		c    command.Command
		want command.Outcome
	}{
		{"register", &command.PutUser{Key: someone("ann"), By: from("ann"), Register: true, Hash: new("h1")}, command.Done},
		{"register again", &command.PutUser{Key: someone("ann"), By: from("ann"), Register: true}, command.Conflict},
		{"an admin registers again", &command.PutUser{Key: someone("ann"), By: admin, Register: true, Again: true}, command.Conflict},
		{"another user", &command.PutUser{Key: someone("ann"), By: from("bob")}, command.Forbidden},
		{"a guest of the name", &command.PutUser{Key: someone("ann"), By: command.Actor{User: "ann", Guest: true}}, command.Forbidden},
		{"with the old password", &command.PutUser{Key: someone("ann"), By: from("ann"), IfHash: new("h1"), Hash: new("h2")}, command.Done},
		{"with an older one", &command.PutUser{Key: someone("ann"), By: from("ann"), IfHash: new("h1"), Hash: new("h3")}, command.Conflict},
		{"as many attributes as fit", &command.PutUser{Key: someone("ann"), By: admin, Set: many(MaxAttributes, 100)}, command.Done},
		{"one more", &command.PutUser{Key: someone("ann"), By: admin, Set: []command.Attribute{{Name: "x", Value: []byte("1")}}}, command.Limit},
		{"larger ones", &command.PutUser{Key: someone("ann"), By: admin, Set: many(2, 2100)}, command.Limit},
		{"one fewer", &command.PutUser{Key: someone("ann"), By: admin, Set: []command.Attribute{{Name: "a0", Value: nil}}}, command.Done},
		{"a name no key can hold", &command.PutUser{Key: someone("a\x00n"), By: admin}, command.Forbidden},
		{"a fold no key can hold", &command.PutUser{Key: someone("ann"), By: admin, Name: new("x"), Fold: "\x00"}, command.Forbidden},
		{"an attribute no key can hold", &command.PutUser{Key: someone("ann"), By: admin, Set: []command.Attribute{{Name: "a\"", Value: []byte("1")}}}, command.Forbidden},
		{"disable", &command.PutUser{Key: someone("ann"), By: admin, Disabled: new(true)}, command.Done},
		{"a disabled user", &command.PutUser{Key: someone("ann"), By: from("ann"), Name: new("A"), Fold: "a"}, command.Forbidden},
		{"a message of one", say("r", "ann", "x"), command.Forbidden},
		{"a room of one", &command.RoomCreate{Room: room("x"), By: from("ann"), Kind: command.Public}, command.Forbidden},
		{"a session of one", taking(SessionID{NS: "chat", User: "ann", Client: "c"}, 60), command.Forbidden},
		{"enable", &command.PutUser{Key: someone("ann"), By: admin, Disabled: new(false)}, command.Done},
		{"a message again", say("r", "ann", "x"), command.Done},
		{"deletion by another", &command.DeleteUser{Key: someone("ann"), By: from("bob"), Mode: command.Erase}, command.Forbidden},
		{"deletion of no kind", &command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: "x"}, command.Conflict},
		{"deletion", &command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Anonymise}, command.Done},
		{"a message of a deleted user", say("r", "ann", "x"), command.Forbidden},
		{"the name again", &command.PutUser{Key: someone("ann"), By: from("ann"), Register: true}, command.Conflict},
		{"while the deletion runs", &command.PutUser{Key: someone("ann"), By: admin, Register: true, Again: true}, command.Conflict},
		{"a page of another deletion", &command.DeletePage{Key: someone("ann"), Run: 99, Done: true}, command.Conflict},
		{"its last page", &command.DeletePage{Key: someone("ann"), Run: 1, Leave: []string{"r"}, Room: "r", Entries: []uint64{1, 2}, Done: true}, command.Done},
		{"a page after it", &command.DeletePage{Key: someone("ann"), Run: 1, Done: true}, command.Conflict},
		{"the name again, by anybody", &command.PutUser{Key: someone("ann"), By: from("ann"), Register: true, Again: true}, command.Conflict},
		{"the name again, by an admin", &command.PutUser{Key: someone("ann"), By: admin, Register: true, Again: true}, command.Done},
		{"a message of the new one", say("r", "ann", "x"), command.Done},
		{"an invitation of a deleted user", &command.DeleteUser{Key: someone("bob"), By: admin, Mode: command.Erase}, command.Done},
		{"", &command.Moderate{Room: room("r"), By: admin, Act: command.ActInvite, User: "bob"}, command.NotFound},
		{"a direct room with one", &command.Append{Room: room("dm~ann~bob"), From: from("ann"), Type: "text", Tail: []byte(`,"data":1`), AutoCreate: command.Direct}, command.NotFound},
	} {
		if r := l.do(tc.c); r.Outcome != tc.want {
			t.Errorf("%s: %v (%s), want %v", tc.what, r.Outcome, r.Detail, tc.want)
		}
	}
	if r := l.done(&command.PutUser{Key: someone("ann"), By: admin, Disabled: new(false)}); !r.Present {
		t.Error("what changes nothing is no change")
	}
}

func foundIDs(found FoundUsers) (out []string) {
	for _, u := range found.Users {
		out = append(out, u.Key.User)
	}
	return out
}

// Unicode 16 added the capital U+A7CB, so a node with older tables indexed it without lower-casing it.
func TestFindUsersIndexedWithOlderUnicode(t *testing.T) {
	l := newTestLog(t)
	name := "\ua7cbba"
	l.done(&command.PutUser{Key: someone("ann"), By: from("ann"), Register: true, Name: &name, Fold: name})
	page, err := l.s.FindUsers("chat", strings.ToLower(name), "", 10)
	if err != nil || !slices.Equal(foundIDs(page), []string{"ann"}) {
		t.Errorf("found %v, %v; want ann", foundIDs(page), err)
	}
}

// Users are found by any part of their id or name, each once and page by page. Deleted users are not found.
func TestFindUsers(t *testing.T) {
	l := newTestLog(t)
	for user, name := range map[string]string{"ann": "Zed", "Anna": "anna", "bob": "Ann/Bob", "z": "", "kim": "김철수"} {
		l.done(&command.PutUser{Key: someone(user), By: from(user), Register: true, Name: &name, Fold: strings.ToLower(name)})
	}
	l.done(&command.PutUser{Key: UserKey{NS: "other", User: "ann"}, By: from("ann"), Register: true})
	for q, want := range map[string][]string{
		"": {"Anna", "ann", "bob", "kim", "z"}, "ann": {"Anna", "ann", "bob"}, "z": {"ann", "z"}, "김": {"kim"}, "ann/": {"bob"}, "x": nil,
		"철수": {"kim"}, "nn": {"Anna", "ann", "bob"}, "b": {"bob"}, "ed": {"ann"}, "i": {"kim"}, "o": {"bob"}, "/": {"bob"},
	} {
		for i, work := range []int{findWork, 3, 2, 1, findWork, 3, 2, 1} {
			l.s.names.texts = nil
			if i < 4 { // as if there were too many for the memory
				l.s.names.texts = map[string]nameText{"chat": {}}
			}
			var got []string
			for after := ""; ; {
				page, err := l.s.findUsers("chat", q, after, 1, work)
				if err != nil || page.Next != "" && page.Next == after {
					t.Fatalf("%q after %q: %+v, %v", q, after, page, err)
				}
				got = append(got, foundIDs(page)...)
				if after = page.Next; after == "" {
					break
				}
			}
			slices.Sort(got)
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("%q with pages of %d keys: %s", q, work, d)
			}
		}
	}
	for q, want := range map[string][]string{"an": {"ann", "bob", "Anna"}, "m": {"kim"}, "n": {"ann", "bob", "Anna"}} {
		if got, err := l.s.FindUsers("chat", q, "", 9); err != nil || !slices.Equal(foundIDs(got), want) {
			t.Errorf("%q in order: %v, %v", q, foundIDs(got), err)
		}
	}
	l.done(&command.PutUser{Key: someone("jan"), By: from("jan"), Register: true})
	if got, err := l.s.FindUsers("chat", "an", "", 9); err != nil || !slices.Equal(foundIDs(got), []string{"ann", "bob", "Anna", "jan"}) {
		t.Errorf("those who begin with it come first: %v, %v", foundIDs(got), err)
	}
	l.done(&command.PutUser{Key: someone("jose"), By: from("jose"), Register: true, Name: new("Ana José"), Fold: "ana josé"})
	l.done(&command.PutUser{Key: someone("tom"), By: from("tom"), Register: true, Name: new("José"), Fold: "josé"})
	for q, want := range map[string][]string{"jose": {"jose", "tom"}, "josé": {"tom", "jose"}, "a jose": {"jose"}, "\u200b": nil} {
		if got, err := l.s.FindUsers("chat", q, "", 9); err != nil || !slices.Equal(foundIDs(got), want) {
			t.Errorf("%q with accents: %v, %v", q, foundIDs(got), err)
		}
	}
	l.done(&command.DeleteUser{Key: someone("jan"), By: from("jan"), Mode: command.Anonymise})
	l.done(&command.PutUser{Key: someone("bob"), By: from("bob"), Name: new("Rob"), Fold: "rob"})
	l.done(&command.DeleteUser{Key: someone("ann"), By: from("ann"), Mode: command.Anonymise})
	if got, err := l.s.FindUsers("chat", "ann", "", 9); err != nil || !slices.Equal(foundIDs(got), []string{"Anna"}) {
		t.Errorf("after changes: %v, %v", foundIDs(got), err)
	}
	if got, err := l.s.FindUsers("chat", "rob", "", 9); err != nil || !slices.Equal(foundIDs(got), []string{"bob"}) {
		t.Errorf("by a new name: %v, %v", foundIDs(got), err)
	}
}

// A logout ends the session of one device, or all sessions. A logout of tokens is stored until the tokens have expired.
func TestLogout(t *testing.T) {
	l := newTestLog(t)
	for _, c := range []string{"a", "b", "c"} {
		l.done(taking(SessionID{NS: "chat", User: "ann", Client: c}, 60))
	}
	sessions := func() []string {
		out, err := l.s.ClientsOf("chat", "ann", 9)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	l.done(&command.Logout{Key: someone("ann"), Device: "b", Keep: 1000})
	if got := sessions(); !slices.Equal(got, []string{"a", "c"}) {
		t.Errorf("left: %v", got)
	}
	l.done(&command.Logout{Key: someone("ann"), Token: "t", Keep: 1000})
	u, err := l.s.User("chat", "ann")
	if err != nil || u.There || len(u.Endings) != 2 || u.Logouts != 2 || u.EndedAll != 0 {
		t.Errorf("%+v, %v", u, err)
	}
	for i := range maxEndingsLevel2 {
		r := l.do(&command.Logout{Key: someone("ann"), Token: fmt.Sprint(i), Keep: 1000})
		if want := i >= maxEndingsLevel2-2; (r.Outcome == command.Limit) != want {
			t.Fatalf("logout %d: %v", i, r.Outcome)
		}
	}
	l.now += 1001
	l.done(&command.Logout{Key: someone("ann"), Token: "new", Keep: 1000})
	if u, _ = l.s.User("chat", "ann"); len(u.Endings) != 1 {
		t.Errorf("what has run out is kept: %+v", u.Endings)
	}
	l.done(&command.Logout{Key: someone("ann"), All: true})
	u, _ = l.s.User("chat", "ann")
	if got := sessions(); len(got) != 0 || u.EndedAll != u.Logouts || u.NotBefore != l.now {
		t.Errorf("after a logout of everything: %v, %+v", got, u)
	}
	if l.do(&command.Logout{Key: someone("ann")}).Outcome != command.Conflict {
		t.Error("a logout of nothing")
	}
}

// Sessions that a logout from everything has not removed yet cannot be resumed.
func TestLogoutOfMoreSessionsThanOneCommandEnds(t *testing.T) {
	l := newTestLog(t)
	for i := range sessionsPerEnd + 2 {
		l.done(taking(SessionID{NS: "chat", User: "ann", Client: fmt.Sprintf("%04d", i)}, 60))
	}
	l.done(&command.Logout{Key: someone("ann"), All: true})
	left, err := l.s.ClientsOf("chat", "ann", 9)
	if err != nil || len(left) != 2 {
		t.Fatalf("%v, %v", left, err)
	}
	if r := l.done(taking(SessionID{NS: "chat", User: "ann", Client: left[0]}, 60)); r.Present {
		t.Error("a session outlived a logout of everything")
	}
	if r := l.done(taking(SessionID{NS: "chat", User: "ann", Client: left[0]}, 60)); !r.Present {
		t.Error("a session made after the logout is gone")
	}
}
