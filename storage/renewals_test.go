package storage

import (
	"fmt"
	"testing"

	"github.com/madang-chat/madang/storage/command"
)

func renewalOf(device, secret string, isNew bool) *command.Renew {
	return &command.Renew{Device: SessionID{NS: "chat", User: "ann", Client: device}, Sum: []byte(secret), New: isNew, TTL: 60_000}
}

// A renewal secret is valid for its TTL after the last use. A lost answer changes nothing: the secret stays the same.
func TestRenewal(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	if r := l.done(renewalOf("phone", "one", true)); r.TS != l.now+60_000 {
		t.Errorf("valid until %d, log time %d", r.TS, l.now)
	}
	for range 3 {
		l.now += 59_999
		if r := l.done(renewalOf("phone", "one", false)); r.TS != l.now+60_000 {
			t.Errorf("valid until %d after a use, log time %d", r.TS, l.now)
		}
	}
	for _, c := range []*command.Renew{renewalOf("phone", "two", false), renewalOf("web", "one", false)} {
		if r := l.do(c); r.Outcome != command.NotFound {
			t.Errorf("%s with %q: %v", c.Device.Client, c.Sum, r.Outcome)
		}
	}
	l.done(renewalOf("phone", "two", true))
	if r := l.do(renewalOf("phone", "one", false)); r.Outcome != command.NotFound {
		t.Errorf("after a new login the older secret: %v", r.Outcome)
	}
	l.now += 60_000
	if r := l.do(renewalOf("phone", "two", false)); r.Outcome != command.NotFound {
		t.Errorf("after its time: %v", r.Outcome)
	}
}

func TestRenewalEnds(t *testing.T) {
	admin := command.Actor{User: "root", Admin: true}
	for _, tc := range []struct {
		name       string
		by         command.Command
		phone, web bool // still valid
		logouts    uint64
	}{
		{"nothing", &command.PutUser{Key: someone("ann"), By: from("ann"), Name: new("Ann"), Fold: "ann"}, true, true, 0},
		{"a logout of a token", &command.Logout{Key: someone("ann"), Token: "t", Keep: 1000}, true, true, 1},
		{"a logout of the device", &command.Logout{Key: someone("ann"), Device: "phone", Keep: 1000}, false, true, 1},
		{"a logout of everything", &command.Logout{Key: someone("ann"), All: true}, false, false, 0},
		{"the removal of the device", &command.EndDevice{Session: SessionID{NS: "chat", User: "ann", Client: "phone"}}, false, true, 0},
		{"a new password", &command.PutUser{Key: someone("ann"), By: from("ann"), Hash: new("h2")}, false, false, 0},
		{"a lock", &command.PutUser{Key: someone("ann"), By: admin, Disabled: new(true)}, false, false, 0},
		{"a deletion", &command.DeleteUser{Key: someone("ann"), By: admin, Mode: command.Erase}, false, false, 0},
	} {
		t.Run(tc.name, func(t *testing.T) {
			l := newTestLog(t)
			l.raise(2)
			l.done(&command.PutUser{Key: someone("ann"), By: from("ann"), Register: true, Hash: new("h1")})
			l.done(renewalOf("phone", "p", true))
			l.done(renewalOf("web", "w", true))
			l.done(tc.by)
			for _, c := range []struct {
				renew *command.Renew
				valid bool
			}{{renewalOf("phone", "p", false), tc.phone}, {renewalOf("web", "w", false), tc.web}} {
				r := l.do(c.renew)
				if (r.Outcome == command.Done) != c.valid || (c.valid && r.Logouts() != tc.logouts) {
					t.Errorf("%s: %v after %d logouts, want valid %v after %d",
						c.renew.Device.Client, r.Outcome, r.Logouts(), c.valid, tc.logouts)
				}
			}
		})
	}
}

// The number of secrets of a user is limited. The one that was not used for the longest time goes first.
func TestRenewalsAreBounded(t *testing.T) {
	l := newTestLog(t)
	l.raise(2)
	for i := range MaxRenewals {
		l.done(renewalOf(fmt.Sprint("d", i), "s", true))
	}
	l.done(renewalOf("d0", "s", false))
	l.done(renewalOf("one more", "s", true))
	for device, want := range map[string]command.Outcome{"d0": command.Done, "d1": command.NotFound, "d2": command.Done, "one more": command.Done} {
		if r := l.do(renewalOf(device, "s", false)); r.Outcome != want {
			t.Errorf("%s: %v, want %v", device, r.Outcome, want)
		}
	}
	if all, err := l.s.Renewals("chat", "ann"); err != nil || len(all) != MaxRenewals {
		t.Errorf("%d secrets, %v", len(all), err)
	}
}
