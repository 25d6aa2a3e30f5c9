package logins

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
)

// keySetIssuer serves a key set. Each key is derived from its id.
type keySetIssuer struct {
	url string
	ids atomic.Pointer[[]string]
}

func newKeySetIssuer(t *testing.T) *keySetIssuer {
	i := &keySetIssuer{}
	i.ids.Store(&[]string{"next"})
	i.url = sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var keys []map[string]string
		for _, id := range *i.ids.Load() {
			keys = append(keys, map[string]string{"kty": "OKP", "crv": "Ed25519", "kid": id, "x": raw64(keyOf(id)[ed25519.SeedSize:])})
		}
		if err := json.NewEncoder(w).Encode(map[string]any{"keys": keys}); err != nil {
			t.Log(err)
		}
	})).URL
	return i
}

func keyOf(id string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(id))
	return ed25519.NewKeyFromSeed(seed[:])
}

// signedBy returns a token of the key with this id.
func signedBy(id, user string, ttl time.Duration) string {
	signed := raw64(fmt.Appendf(nil, `{"alg":"EdDSA","kid":%q}`, id)) + "." +
		raw64(fmt.Appendf(nil, `{"sub":%q,"aud":"chat","exp":%d}`, user, time.Now().Add(ttl).Unix()))
	return signed + "." + raw64(ed25519.Sign(keyOf(id), []byte(signed)))
}

func raw64(b []byte) string { return base64.RawURLEncoding.EncodeToString(b) }
