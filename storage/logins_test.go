package storage

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/storage/command"
)

func deviceOf(user, client string) SessionID {
	return SessionID{NS: "chat", User: user, Client: client}
}

// pushesOf returns the push tokens of the users as "user/device=token".
func pushesOf(t *testing.T, l *testLog, users ...string) string {
	t.Helper()
	var all []string
	for _, user := range users {
		devices, err := l.s.PushDevices("chat", user)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range devices {
			for _, p := range d.Tokens {
				all = append(all, user+"/"+d.Device+"="+p.Token)
			}
		}
	}
	return strings.Join(all, " ")
}

// TestEndingsByLevel stores records at level 2, which name no login, and ends the login at level 2 and at level 3.
func TestEndingsByLevel(t *testing.T) {
	ann, admin := someone("ann"), command.Actor{User: "root", Admin: true}
	for _, tc := range []struct {
		name           string
		by             command.Command
		level2, level3 string // what goes on
	}{
		{"a logout of the device", &command.Logout{Key: ann, Device: "phone", Keep: 1000}, "will", ""},
		{"a logout of another device", &command.Logout{Key: ann, Device: "tablet", Keep: 1000}, "token push session", "token push session"},
		{"a logout of everything", &command.Logout{Key: ann, All: true}, "push will", ""},
		{"the removal of the device", &command.EndDevice{Session: deviceOf("ann", "phone")}, "token push will", "token push"},
		{"a new password", &command.PutUser{Key: ann, By: admin, Hash: new("h2")}, "token push session", ""},
		{"a lock", &command.PutUser{Key: ann, By: admin, Disabled: new(true)}, "token push session", ""},
	} {
		for level, want := range map[int]string{2: tc.level2, 3: tc.level3} {
			l := newTestLog(t)
			l.raise(2)
			l.done(&command.PutUser{Key: ann, By: from("ann"), Register: true, Hash: new("h1")})
			l.done(&command.Take{Session: deviceOf("ann", "phone"), Node: "a", Boot: 1, Expiry: 60, Will: say("r", "ann", "bye")})
			pushed := "watch" // has no session, whose end would remove the token
			if c, ok := tc.by.(*command.Logout); ok && c.Device != "" {
				pushed = "phone"
			}
			l.done(&command.SetPush{Session: deviceOf("ann", pushed), Provider: "fcm", Token: "t"})
			l.raise(level)
			l.done(tc.by)
			u, _ := l.s.User("chat", "ann")
			s, _ := l.s.Session(deviceOf("ann", "phone"))
			r, _ := l.s.Room(room("r"))
			var got []string
			for i, goesOn := range []bool{!u.HasEnded(&command.Login{Device: "phone"}), pushesOf(t, l, "ann") != "", s != nil, r != nil} {
				if goesOn {
					got = append(got, []string{"token", "push", "session", "will"}[i])
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s at level %d leaves %q, want %q", tc.name, level, got, want)
			}
		}
	}
}

// A user who was disabled at level 2 and is enabled at level 3 does not get the old tokens back.
func TestEnablingEndsOlderTokens(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	admin := command.Actor{User: "root", Admin: true}
	l.done(&command.PutUser{Key: someone("ann"), By: admin, Disabled: new(true)})
	before := l.now / 1000
	l.raise(3)
	l.now += 5000
	l.done(&command.PutUser{Key: someone("ann"), By: admin, Disabled: new(false)})
	u, _ := l.s.User("chat", "ann")
	if !u.HasEnded(&command.Login{}) || !u.HasEnded(&command.Login{External: true, Issued: before}) {
		t.Error("an old token is valid")
	}
	if u.HasEnded(&command.Login{Logouts: u.Logouts}) || u.HasEnded(&command.Login{External: true, Issued: l.now / 1000}) {
		t.Error("a new token is refused")
	}
}

// A node that lags accepts an ended token. The log then refuses what it proposes.
func TestEndedLoginStoresNothing(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	l.done(&command.Logout{Key: someone("ann"), Device: "phone", Keep: 1000})
	for logouts, want := range []command.Outcome{command.Forbidden, command.Done} {
		by, id := &command.Login{ID: "1", Device: "phone", Logouts: uint64(logouts)}, deviceOf("ann", "other")
		for _, c := range []command.Command{
			&command.SetPush{Session: id, Provider: "fcm", Token: "t", Login: by},
			&command.PutDeviceKeys{Device: id, Keys: []byte("1"), Login: by},
			&command.Take{Session: id, Node: "a", Boot: 1, Expiry: 60, Login: by},
			&command.Renew{Device: id, Sum: []byte("s"), New: true, TTL: 1000, Generation: 1, Login: by},
			&command.PutUser{Key: someone("ann"), By: from("ann"), Hash: new("h"), Login: by},
		} {
			if r := l.do(c); r.Outcome != want {
				t.Errorf("%T after %d logouts: %v", c, logouts, r.Outcome)
			}
		}
	}
}

// The sessions that one command does not remove publish no will either.
func TestNoWillBeyondOneCommand(t *testing.T) {
	l := newTestLog(t)
	l.raise(3)
	var last command.Release
	for i := range sessionsPerEnd + 1 {
		last.Session = deviceOf("ann", fmt.Sprintf("d%03d", i))
		take := &command.Take{Session: last.Session, Node: "a", Boot: 1, Expiry: 60, Will: say("r", "ann", "bye")}
		last.Epoch = l.done(take).Epoch()
	}
	l.done(&command.Logout{Key: someone("ann"), All: true})
	last.KeepWill = true
	l.done(&last)
	if r, err := l.s.Room(room("r")); r != nil || err != nil {
		t.Errorf("a will was published: %+v, %v", r, err)
	}
}

func TestKeptDeviceLosesRecordsOfEndedLogins(t *testing.T) {
	for _, tc := range []struct {
		by    *command.Login
		stays bool
	}{
		{&command.Login{ID: "1", Device: "phone"}, true},
		{&command.Login{ID: "1", Client: "phone"}, true},
		{&command.Login{ID: "caller"}, true},
		{&command.Login{}, true}, // a service key
		{nil, true},
		{&command.Login{ID: "2", Device: "stolen"}, false},
		{&command.Login{Client: "stolen"}, false},
		{&command.Login{ID: "2"}, false},
	} {
		l, phone := newTestLog(t), deviceOf("ann", "phone")
		l.raise(3)
		l.done(&command.SetPush{Session: phone, Provider: "fcm", Token: "t", Login: tc.by})
		l.done(&command.PutDeviceKeys{Device: phone, Keys: []byte("1"), Login: tc.by})
		l.done(&command.Logout{Key: someone("ann"), Devices: true, Except: []string{"phone"}, Spared: "caller"})
		keys, _ := l.s.DeviceKeys(someone("ann"))
		if pushes := pushesOf(t, l, "ann"); (pushes != "") != tc.stays || (keys != nil) != tc.stays {
			t.Errorf("set by %+v: push tokens %q, keys %v", tc.by, pushes, keys)
		}
	}
}

func TestEndingOfDeviceStays(t *testing.T) {
	for level, want := range map[int]bool{2: false, 3: true} {
		l := newTestLog(t)
		l.raise(level)
		token := &command.Login{Client: "phone", External: true, Issued: l.now / 1000}
		l.done(&command.Logout{Key: someone("ann"), Device: "phone", Keep: 1000})
		l.now += 5000
		l.done(&command.Logout{Key: someone("ann"), Device: "tablet", Keep: 1000})
		if u, _ := l.s.User("chat", "ann"); u.HasEnded(token) != want {
			t.Errorf("level %d: the token has ended: %v", level, !want)
		}
	}
}

func TestEndingOfPasswordStaysFromLevel8(t *testing.T) {
	for level, want := range map[int]bool{7: false, 8: true} {
		l := newTestLog(t)
		l.raise(level)
		if since, err := l.s.PushUsesKnownSince(); err != nil || (since != 0) != want {
			t.Errorf("level %d: uses are known since %d, %v", level, since, err)
		}
		l.done(&command.Logout{Key: someone("ann"), Password: "p", Keep: 1000})
		l.now += 5000
		l.done(&command.Logout{Key: someone("ann"), Device: "tablet", Keep: 1000})
		if u, _ := l.s.User("chat", "ann"); u.WithEndingsOfFile().HasEnded(&command.Login{Password: "p"}) != want {
			t.Errorf("level %d: the login has ended: %v", level, !want)
		}
	}
}

func TestThousandDevicesAreRemoved(t *testing.T) {
	l, kept := newTestLog(t), deviceOf("fleet", "kept")
	l.raise(3)
	byPassword, issued := &command.Login{ID: "1", Client: "kept", Password: "p"}, l.now/1000
	l.done(&command.Take{Session: kept, Node: "a", Boot: 1, Expiry: 3600, Login: byPassword})
	for i := range 1000 {
		l.now += 10
		l.done(&command.Logout{Key: someone("fleet"), Device: fmt.Sprint(i), Keep: 1 << 30})
	}
	u, _ := l.s.User("chat", "fleet")
	if len(u.Endings) != maxEndings+1 || u.HasEnded(byPassword) {
		t.Errorf("%d endings; the login by password has ended: %v", len(u.Endings), u.HasEnded(byPassword))
	}
	for i := range 1000 {
		own := &command.Login{Token: "t", Device: fmt.Sprint(i), Logouts: uint64(i)}
		if !u.HasEnded(own) || !u.HasEnded(&command.Login{Client: own.Device, External: true, Issued: issued}) {
			t.Fatalf("a token of device %d is valid", i)
		}
	}
	if u.HasEnded(&command.Login{Token: "t", Device: "kept", Logouts: 1000 - maxEndings}) {
		t.Error("a token that is newer than the merged endings is refused")
	}
	l.done(&command.Logout{Key: someone("fleet"), Password: "p", Keep: 1000})
	u, _ = l.s.User("chat", "fleet")
	if s, _ := l.s.Session(kept); s == nil || u.EndedAll != 0 || !u.HasEnded(byPassword) {
		t.Errorf("a changed hash must end the login and keep its session: %+v", s)
	}
}

func TestPushTokenHasOneOwner(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	set := func(user, device, token string) {
		l.now++
		l.done(&command.SetPush{Session: deviceOf(user, device), Provider: "fcm", Token: token})
	}
	expect := func(want string) {
		t.Helper()
		if got := pushesOf(t, l, "ann", "bob", "zoe"); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	for i := range usersIndexedAtOnce {
		set(fmt.Sprint("m", i), "phone", fmt.Sprint(i))
	}
	set("ann", "tablet", "shared")
	set("zoe", "tablet", "shared")
	set("zoe", "old", "own")
	set("zoe", "new", "own")
	set("ann", "phone", "sold")
	expect("ann/tablet=shared ann/phone=sold zoe/tablet=shared zoe/old=own zoe/new=own")
	l.raise(3)
	set("bob", "phone", "sold") // indexes the first users
	expect("ann/tablet=shared bob/phone=sold zoe/tablet=shared zoe/old=own zoe/new=own")
	set("bob", "again", "sold") // and the rest
	expect("bob/again=sold zoe/tablet=shared zoe/new=own")
	set("ann", "tablet", "shared")
	l.done(&command.SetPush{Session: SessionID{NS: "shop", User: "ann", Client: "x"}, Provider: "fcm", Token: "own"})
	expect("ann/tablet=shared bob/again=sold zoe/new=own")
	l.done(&command.Logout{Key: someone("bob"), All: true})
	for k, v := range dump(t, l.s) {
		if k[0] == prefixPushOwner && string(v[1:]) == "bob" {
			t.Errorf("the index still has %q", k)
		}
	}
}

func TestRotation(t *testing.T) {
	type step struct {
		after      int64 // ms
		generation uint64
		rotate     bool
		want       uint64 // 0 = the login ends
	}
	const late = rotationGrace + 1
	for name, steps := range map[string][]step{
		"no rotation":            {{0, 1, false, 1}, {late, 1, false, 1}},
		"two tabs":               {{0, 1, true, 2}, {rotationGrace, 1, true, 2}, {late, 2, true, 3}, {0, 2, true, 3}},
		"lost answers":           {{0, 1, true, 2}, {late, 1, true, 3}, {late, 1, true, 4}, {late, 4, true, 5}},
		"a thief comes first":    {{0, 1, true, 2}, {late, 1, true, 3}, {late, 2, true, 0}},
		"a thief comes late":     {{0, 1, true, 2}, {0, 2, true, 3}, {0, 1, true, 0}},
		"a thief asks for none":  {{0, 1, true, 2}, {late, 1, false, 3}, {late, 2, true, 0}},
		"the successor was used": {{0, 1, true, 2}, {0, 2, false, 2}, {0, 1, true, 0}},
		"a restored backup":      {{0, 7, true, 8}, {0, 1, true, 0}},
	} {
		l := newTestLog(t)
		l.raise(3)
		login := &command.Login{ID: "1", Device: "phone"}
		l.done(&command.Renew{Device: deviceOf("ann", "phone"), Sum: []byte("s"), New: true, TTL: 1 << 30, Generation: 1, Login: login})
		for i, s := range steps {
			l.now += s.after
			r := l.done(&command.Renew{Device: deviceOf("ann", "phone"), Sum: []byte("s"), TTL: 1 << 30, Generation: s.generation, Rotate: s.rotate, Keep: 1000})
			u, _ := l.s.User("chat", "ann")
			secrets, _ := l.s.Renewals("chat", "ann")
			if ends := s.want == 0; r.Seq != s.want || r.Present != ends || (u != nil && u.HasEnded(login)) != ends || (secrets == nil) != ends {
				t.Errorf("%s, step %d: %+v, user %+v", name, i, r, u)
			}
		}
	}
}

// drawOfLogin generates a command that stores a record of a login, or that ends logins. Without atLevel3 it has only the
// fields of level 2.
func drawOfLogin(t *rapid.T, atLevel3 bool) command.Command {
	one := func(name string, of ...string) string { return rapid.SampledFrom(of).Draw(t, name) }
	id := deviceOf(one("user", "a", "b"), one("device", "x", "y", "z"))
	k := someone(id.User)
	var by *command.Login
	if atLevel3 {
		by = &command.Login{
			ID: one("login", "1", "2"), Device: one("of", "", "x", "y"), Token: one("token", "", "t"), Password: one("hash", "", "p", "q"),
			Logouts: rapid.SampledFrom([]uint64{0, 2, 99}).Draw(t, "logouts"),
		}
	}
	switch kind := rapid.IntRange(0, 12).Draw(t, "kind"); {
	case kind == 0:
		return &command.PutDeviceKeys{Device: id, Keys: []byte(one("keys", "1", "2")), Login: by}
	case kind == 1:
		return &command.Take{Session: id, Node: "n1", Boot: 1, Expiry: 60, Will: say("r", id.User, "bye"), Login: by}
	case kind == 2:
		return &command.PutUser{Key: k, By: command.Actor{Admin: true}, Disabled: new(rapid.Bool().Draw(t, "disabled"))}
	case kind == 3:
		return &command.PutUser{Key: k, By: from(id.User), Hash: new(one("password", "1", "2")), Login: by}
	case kind == 4 && atLevel3:
		return rapid.SampledFrom([]command.Command{
			&command.Logout{Key: k, All: true}, &command.Logout{Key: k, Device: id.Client, Keep: 3000}, &command.Logout{Key: k, Token: "t"},
			&command.Logout{Key: k, Devices: true, Except: []string{id.Client}, Spared: "1"}, &command.Logout{Key: k, Password: "p"},
			&command.EndDevice{Session: id}, &command.Drop{Session: id}, &command.DeleteUser{Key: k, By: from(id.User), Mode: command.Erase},
		}).Draw(t, "ending")
	case kind <= 6 && atLevel3:
		return &command.Renew{Device: id, Sum: []byte("s"), New: true, TTL: 1 << 30, Generation: 1, Login: by}
	case kind <= 9 && atLevel3:
		return &command.Renew{Device: id, Sum: []byte("s"), TTL: 1 << 30, Generation: rapid.Uint64Range(1, 3).Draw(t, "generation"), Rotate: true}
	}
	return &command.SetPush{Session: id, Provider: one("provider", "fcm", "apns"), Token: one("push", "", "t", "u"), Login: by}
}

func TestLoginsAreDeterministic(t *testing.T) {
	checkDeterministic(t, func(t *rapid.T) (entries []logentry.Entry) {
		l := newLog(t, nil)
		for _, level := range []int{2, 3} {
			entries = append(entries, l.entry(l.group("n1", &command.RaiseLevel{Level: level})))
			for range rapid.IntRange(4, 20*level-30).Draw(t, "entries") {
				l.now += rapid.Int64Range(0, rotationGrace).Draw(t, "time step")
				entries = append(entries, l.entry(l.group("n1", drawOfLogin(t, level == 3), drawOfLogin(t, level == 3))))
			}
			if level == 2 && rapid.IntRange(0, 19).Draw(t, "full list") == 7 { // later endings of user a are merged
				entries = append(entries, l.entry(l.group("n1", &command.RaiseLevel{Level: 3})))
				var fill []command.Command
				for i := range maxEndings + 1 {
					fill = append(fill, &command.Logout{Key: someone("a"), Device: fmt.Sprint(i)})
				}
				entries = append(entries, l.entry(l.group("n1", fill...)))
			}
		}
		return entries
	})
}

func TestRetiredSecretSignsNoNewGeneration(t *testing.T) {
	l := newTestLog(t)
	l.raise(4)
	use := command.Renew{Device: deviceOf("ann", "phone"), Sum: []byte("s"), TTL: 1 << 30, Generation: 1}
	first := use
	first.New, first.Login = true, &command.Login{ID: "1", Device: "phone"}
	l.done(&first)
	for i, s := range []struct {
		generation uint64
		signer     uint16
		want       uint64 // 0 = refused
	}{{9, 0, 0}, {1, 0, 2}, {1, 0, 2}, {2, 1, 3}, {3, 0, 0}, {2, 0, 0}, {3, 1, 4}} {
		c := use
		c.Generation, c.Signer, c.IsRetired, c.Rotate = s.generation, s.signer, s.signer == 0, true
		if r := l.as("a", &c)[0]; r.Seq != s.want || (r.Outcome == command.NotFound) != (s.want == 0) {
			t.Errorf("step %d: %+v", i, r)
		}
	}
}
