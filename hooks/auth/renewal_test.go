package auth

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"
)

// renewalLog accepts one renewal secret, like the log of a cluster.
type renewalLog struct {
	stored Renewal
	used   int
	ended  bool
}

func (l *renewalLog) use(r Renewal) (Renewed, error) {
	l.used++
	return Renewed{Valid: !l.ended && r.Device == l.stored.Device && bytes.Equal(r.Sum, l.stored.Sum), Logouts: 3}, nil
}

func TestRenew(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "one", "bob": "two"})
	c := newChain(t, Config{UsersFile: path, RenewalTTL: time.Hour})
	ctx := t.Context()
	token, _, r, err := c.LoginRenewable(ctx, "alice", "one", "phone", home)
	if err != nil || r.TTL != time.Hour || r.Device.Client != "phone" || r.Device.User != "alice" {
		t.Fatalf("%+v, %v", r, err)
	}
	log := &renewalLog{stored: r}
	next, _, err := c.Renew(ctx, r.Secret, home, log.use)
	if err != nil || next == token {
		t.Fatal(err)
	}
	if id, err := c.VerifyToken(ctx, next); err != nil || id.Login() != "chat/alice" || id.TokenDevice != "phone" || id.Logouts != 3 {
		t.Errorf("%+v, %v", id, err)
	}
	_, err = c.VerifyToken(ctx, r.Secret)
	wantRefusal(t, err, CodeUnauthenticated, "POST /auth/renew")

	log.used = 0
	for _, bad := range []string{"", "x", token, next} {
		_, _, err := c.Renew(ctx, bad, home, log.use)
		wantRefusal(t, err, CodeUnauthenticated, "this is not a renewal secret")
	}
	for _, bad := range []string{r.Secret[:len(r.Secret)-2] + "AA", r.Secret[:len(r.Secret)-43]} {
		_, _, err := c.Renew(ctx, bad, home, log.use)
		wantRefusal(t, err, CodeUnauthenticated, "log in with the password")
	}
	if log.used != 0 {
		t.Errorf("the log was asked about %d invented secrets", log.used)
	}

	// A new password in the users file ends the secret, and so does the removal of the user.
	for _, users := range []map[string]string{{"alice": "new"}, {"bob": "two"}} {
		copyFile(t, cheapUsers(t, users), path)
		if err := c.Reload(); err != nil {
			t.Fatal(err)
		}
		_, _, err = c.Renew(ctx, r.Secret, home, log.use)
		wantRefusal(t, err, CodeUnauthenticated, "log in with the password")
	}
}

// Ended secrets are slowed down like wrong passwords. The login with the password stays possible.
func TestRenewBacksOff(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "one"})
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, Config{UsersFile: path, BackOff: true})
		_, _, r, err := c.LoginRenewable(t.Context(), "alice", "one", "phone", home)
		if err != nil {
			t.Fatal(err)
		}
		log := &renewalLog{stored: r, ended: true}
		for range freeFailures {
			_, _, err := c.Renew(t.Context(), r.Secret, home, log.use)
			wantRefusal(t, err, CodeUnauthenticated, "")
		}
		_, _, err = c.Renew(t.Context(), r.Secret, home, log.use)
		wantRefusal(t, err, CodeRateLimited, "too many failed")
		if log.used != freeFailures {
			t.Errorf("the log was asked %d times", log.used)
		}
		if _, _, _, err := c.LoginRenewable(t.Context(), "alice", "one", "phone", home); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Second)
		log.ended = false
		if _, _, err := c.Renew(t.Context(), r.Secret, home, log.use); err != nil {
			t.Error(err)
		}
	})
}
