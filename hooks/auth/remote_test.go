package auth

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/madang-chat/madang/hooks"
)

// admittingService admits every login, and records the user names.
type admittingService struct{ asked []string }

func (s *admittingService) CheckLogin(_ context.Context, l hooks.Login) (*hooks.Account, error) {
	s.asked = append(s.asked, l.User)
	return &hooks.Account{}, nil
}

// A users file with free names makes all such names acceptable. A mistyped one must not carry its password to the service.
func TestRemoteGetsOnlyValidNamesWithoutAStoredPassword(t *testing.T) {
	service := new(admittingService)
	c := newChain(t, Config{UsersFile: cheapUsers(t, map[string]string{"Living Room": "lamp"}), Remote: service})
	for _, user := range []string{"Living Room", "ann"} {
		if _, err := c.Authenticate(t.Context(), login(user, "lamp")); err != nil {
			t.Errorf("%s: %v", user, err)
		}
	}
	for _, user := range []string{"Living room", "a/b/c"} {
		if id, err := c.Authenticate(t.Context(), login(user, "lamp")); err == nil {
			t.Errorf("%s is admitted as %+v", user, id)
		}
	}
	if !slices.Equal(service.asked, []string{"ann"}) {
		t.Errorf("the service was asked about %q", service.asked)
	}
}

func TestRemoteGetsNoServiceKey(t *testing.T) {
	key, line, err := NewServiceKey("backend", "chat", ScopeRead)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(path, []byte(line+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	service := new(admittingService)
	c := newChain(t, Config{ServiceKeysFile: path, Remote: service})
	if id, err := c.Authenticate(t.Context(), login("backend", key)); err == nil {
		t.Errorf("a key with a user name is admitted as %+v", id)
	}
	if _, err := c.Authenticate(t.Context(), login("ann", serviceKeyPrefix+"her password")); err != nil {
		t.Error(err)
	}
	if !slices.Equal(service.asked, []string{"ann"}) {
		t.Errorf("the service was asked about %q", service.asked)
	}
}
