package auth

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestLogin(t *testing.T) {
	path := cheapUsers(t, map[string]string{"alice": "one", "acme/bob": "two"})
	c := newChain(t, Config{UsersFile: path, LoginTTL: time.Hour, Admins: []string{"acme/bob"}})
	ctx := t.Context()
	for _, user := range []string{"alice", "acme/bob"} {
		token, expires, id, err := c.Login(ctx, user, map[string]string{"alice": "one", "acme/bob": "two"}[user], home)
		if err != nil {
			t.Fatal(err)
		}
		if id.Method != MethodLogin || !id.Expires.Equal(expires) || clock.Until(expires) > time.Hour {
			t.Errorf("identity %+v, expires %v", id, expires)
		}
		for _, username := range []string{user, "-"} {
			got, err := c.Authenticate(ctx, login(username, token))
			if err != nil || got != id {
				t.Errorf("%s: token gives %+v, %v, want %+v", username, got, err, id)
			}
		}
		if got, err := c.VerifyToken(ctx, token); err != nil || got != id {
			t.Errorf("bearer gives %+v, %v, want %+v", got, err, id)
		}
		_, err = c.Authenticate(ctx, login("mallory", token))
		wantRefusal(t, err, CodeUnauthenticated, "another user's")
	}
	for _, bad := range []string{"", "-", "guest~x", "alice", "nobody"} {
		_, _, _, err := c.Login(ctx, bad, "wrong", home)
		wantRefusal(t, err, CodeUnauthenticated, "")
	}

	// The token becomes invalid when its user is removed.
	token, _, _, err := c.Login(ctx, "alice", "one", home)
	if err != nil {
		t.Fatal(err)
	}
	copyFile(t, cheapUsers(t, map[string]string{"acme/bob": "x"}), path)
	if err := c.Reload(); err != nil {
		t.Fatal(err)
	}
	_, err = c.VerifyToken(ctx, token)
	wantRefusal(t, err, CodeUnauthenticated, "does not exist any more")
}

func TestLoginUnderTrust(t *testing.T) {
	c := newChain(t, Config{Trust: true})
	token, _, id, err := c.Login(t.Context(), "admin", "x", home)
	if err != nil || !id.Admin {
		t.Fatal(id, err)
	}
	if got, err := c.VerifyToken(t.Context(), token); err != nil || got != id {
		t.Errorf("%+v, %v", got, err)
	}
	// The same token is refused without Trust, although the user exists and the secret is the same.
	strict := newChain(t, Config{UsersFile: cheapUsers(t, map[string]string{"admin": "x"})})
	_, err = strict.VerifyToken(t.Context(), token)
	wantRefusal(t, err, CodeUnauthenticated, "")
}

func TestGuestToken(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		c := newChain(t, Config{Guest: GuestRead, UsersFile: cheapUsers(t, nil)})
		ctx := t.Context()
		token, user, expires, err := c.GuestToken(t.Context(), "Zoë 🌊", time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		want := Identity{
			Namespace: "chat", User: user, Name: "Zoë 🌊", Guest: true, Expires: expires, Method: MethodGuestToken, TokenSecret: 1,
		}
		for _, username := range []string{"-", user, "chat/" + user} {
			if got, err := c.Authenticate(ctx, login(username, token)); err != nil || got != want {
				t.Errorf("%s: %+v, %v, want %+v", username, got, err, want)
			}
		}
		_, err = c.Authenticate(ctx, login("guest~other", token))
		wantRefusal(t, err, CodeUnauthenticated, "another user's")

		_, user2, expires, err := c.GuestToken(t.Context(), "", 0)
		if err != nil || user2 == user || clock.Until(expires) != 30*24*time.Hour {
			t.Errorf("without name and ttl: %q, %v, %v", user2, expires, err)
		}
		for _, name := range []string{strings.Repeat("x", 65), "a\nb", "a\x00", " ", "\xff", "a\u202eb", "a\u2028b", "\u3164", "\u200b", "\u2800", "\u2060\ufe0f"} {
			_, _, _, err := c.GuestToken(t.Context(), name, time.Hour)
			wantRefusal(t, err, CodeBadPayload, "display name")
		}
		if _, _, _, err := c.GuestToken(t.Context(), strings.Repeat("마", 64), time.Hour); err != nil {
			t.Errorf("64 characters: %v", err)
		}

		closed := newChain(t, Config{UsersFile: cheapUsers(t, nil)})
		_, _, _, err = closed.GuestToken(t.Context(), "x", time.Hour)
		wantRefusal(t, err, CodeForbidden, "guests are not admitted")
		_, err = closed.VerifyToken(ctx, token)
		wantRefusal(t, err, CodeUnauthenticated, "guests are not admitted")

		sim.Sleep(t, time.Hour-time.Second)
		if _, err := c.VerifyToken(ctx, token); err != nil {
			t.Errorf("a second before its end: %v", err)
		}
		sim.Sleep(t, time.Second)
		_, err = c.VerifyToken(ctx, token)
		wantRefusal(t, err, CodeTokenExpired, "expired")
	})
}

// TestSecretNotKnownYet checks a node that does not know the cluster's secret yet. Logins that need the secret are
// refused with a retry time; all others work.
func TestSecretNotKnownYet(t *testing.T) {
	c, err := New(t.Context(), Config{Trust: true, Guest: GuestRead})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	token, _, _, err := newChain(t, Config{Trust: true}).Login(t.Context(), "alice", "x", home)
	if err != nil {
		t.Fatal(err)
	}
	_, _, _, err = c.Login(t.Context(), "alice", "x", home)
	if r := wantRefusal(t, err, CodeNoQuorum, "not ready"); r.RetryAfter <= 0 {
		t.Error("no RetryAfter")
	}
	_, _, _, err = c.GuestToken(t.Context(), "x", time.Hour)
	wantRefusal(t, err, CodeNoQuorum, "not ready")
	_, err = c.VerifyToken(t.Context(), token)
	wantRefusal(t, err, CodeNoQuorum, "not ready")
	_, err = c.Authenticate(t.Context(), login("alice", token))
	wantRefusal(t, err, CodeNoQuorum, "not ready")
	if _, err := c.Authenticate(t.Context(), login("alice", "x")); err != nil {
		t.Error(err)
	}
	if _, err := c.Guest(t.Context()); err != nil {
		t.Error(err)
	}
	c.SetTokenSecrets(firstSecret(clusterSecret))
	if _, err := c.VerifyToken(t.Context(), token); err != nil {
		t.Errorf("once the secret is known: %v", err)
	}
}
