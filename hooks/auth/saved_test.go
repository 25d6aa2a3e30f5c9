package auth

import (
	"os"
	"testing"

	"github.com/madang-chat/madang/internal/textfile"
)

// forms returns a text as editors and shells save it.
func forms(t *testing.T, text string) [][]byte {
	t.Helper()
	all := textfile.Forms([]byte(text))
	return all
}

// Files of keys and users have the same effect, whichever program saved them.
func TestFilesSavedByEditors(t *testing.T) {
	key, line, err := NewServiceKey("game", "acme", ScopeUsers)
	if err != nil {
		t.Fatal(err)
	}
	for i, keys := range forms(t, line) {
		users := writeFile(t, "users", string(forms(t, "alice:"+hashA)[i]))
		c := newChain(t, Config{
			ServiceKeysFile: writeFile(t, "keys", string(keys)), UsersFile: users,
			JWT: JWTConfig{PublicKeyFile: writeFile(t, "pem", string(forms(t, publicPEM(t, edPub))[i]))},
		})
		if id, err := c.Authenticate(t.Context(), login("-", key)); err != nil || id.User != "svc~game" {
			t.Errorf("%.10q: %+v, %v", keys, id, err)
		}
		if _, err := c.VerifyToken(t.Context(), mint(t, "EdDSA", edKey, with())); err != nil {
			t.Errorf("%.10q: %v", keys, err)
		}
		f, err := LoadUsersFile(users)
		if err != nil || !f.Has("alice") || f.Check() != nil {
			t.Fatalf("%.10q: %v, %v", keys, err, f)
		}
		if err := f.SetHash("bob", hashB); err != nil {
			t.Fatal(err)
		}
		if err := f.Save(); err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(users); err != nil || got[0] != 'a' {
			t.Errorf("%.20q, %v", got, err)
		}
	}
}

// The issuer of a token may have read the secret file as text or as bytes.
func TestSecretsSavedByEditors(t *testing.T) {
	for _, saved := range forms(t, string(hmacSecret)) {
		c := newChain(t, Config{JWT: JWTConfig{HMACSecretFile: writeFile(t, "secret", string(saved))}})
		for _, secret := range [][]byte{hmacSecret, saved} {
			if _, err := c.VerifyToken(t.Context(), mint(t, "HS256", secret, with())); err != nil {
				t.Errorf("%.10q with %.10q: %v", saved, secret, err)
			}
		}
		if _, err := c.VerifyToken(t.Context(), mint(t, "HS256", clusterSecret, with())); err == nil {
			t.Error("another secret is accepted")
		}
	}
}
