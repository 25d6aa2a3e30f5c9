package auth

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks"
	"github.com/madang-chat/madang/internal/test/sim"
)

func TestNewKeyIsRefusedOnlyUntilAFreshSet(t *testing.T) {
	for _, obstacle := range []string{"down", "slow", "forged key first"} {
		for _, kid := range []string{"new", ""} {
			sim.Run(t, obstacle+" "+kid, func(t *testing.T) {
				sim.Only(t)
				idp := newIssuer(t, jwkRSA("old"))
				var isSlow atomic.Bool
				front := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
					if isSlow.Load() {
						sim.Stall(2 * jwksWait)
					}
					idp.Config.Handler.ServeHTTP(w, r)
				}))
				c := newChain(t, Config{JWT: JWTConfig{JWKSURL: front.URL}})
				sim.Settle()
				switch obstacle {
				case "down":
					idp.answer(http.StatusServiceUnavailable, nil)
				case "slow":
					isSlow.Store(true)
				default:
					_, err := c.VerifyToken(t.Context(), mint(t, "ES256", ecKey, with("sub", "eve"), "kid", kid))
					wantRefusal(t, err, CodeUnauthenticated, "the token's")
				}
				token := mint(t, "ES256", ecKey, with(), "kid", kid)
				_, err := c.VerifyToken(t.Context(), token)
				wantRefusal(t, err, CodeNoQuorum, "may be new")
				isSlow.Store(false)
				idp.set(jwkRSA("old"), jwkEC("new", &ecKey.PublicKey))
				sim.Sleep(t, jwksOnDemand)
				if _, err := c.VerifyToken(t.Context(), token); err != nil {
					t.Error(err)
				}
			})
		}
	}
}

func TestForgedKeysAreRefusedForGoodAfterOneFetch(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t, jwkEd("d1"))
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}})
		sim.Settle()
		claims := with()
		verify := func(i int) error {
			_, err := c.VerifyToken(t.Context(), mint(t, "EdDSA", edKey, claims, "kid", fmt.Sprint("forged", i)))
			return err
		}
		wantRefusal(t, verify(0), CodeUnauthenticated, "not in the key set")
		for i := range 50 {
			wantRefusal(t, verify(i+1), CodeNoQuorum, "may be new")
		}
		sim.Sleep(t, jwksOnDemand)
		for i := range 50 {
			wantRefusal(t, verify(i+1), CodeUnauthenticated, "not in the key set")
		}
		if n := idp.hits.Load(); n != 3 {
			t.Errorf("%d fetches, want 3", n)
		}
	})
}

// onlyPassword is a login hook that accepts one password.
type onlyPassword string

func (p onlyPassword) CheckLogin(_ context.Context, l hooks.Login) (*hooks.Account, error) {
	if l.Password != string(p) {
		return nil, &hooks.Refusal{}
	}
	return &hooks.Account{}, nil
}

func TestUnknownKeyIsNoFailedLoginAtAHook(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		idp := newIssuer(t, jwkRSA("old"))
		ofHook := mint(t, "EdDSA", edKey, with(), "kid", "of the hook")
		c := newChain(t, Config{JWT: JWTConfig{JWKSURL: idp.URL}, Hook: onlyPassword(ofHook), BackOff: true})
		sim.Settle()
		idp.answer(http.StatusServiceUnavailable, nil)
		logIn := func(token string) error {
			_, err := c.Authenticate(t.Context(), Credentials{
				HasUsername: true, Username: "alice", HasPassword: true, Password: []byte(token),
				Addr: netip.MustParseAddr("192.0.2.1"),
			})
			return err
		}
		for range 30 {
			wantRefusal(t, logIn(mint(t, "ES256", ecKey, with(), "kid", "new")), CodeNoQuorum, "may be new")
		}
		if err := logIn(ofHook); err != nil {
			t.Error(err)
		}
	})
}

func TestUnknownSecretIsTemporaryOnANodeThatIsBehind(t *testing.T) {
	behind := errors.New("no leader")
	c := newChain(t, Config{Behind: func() error { return behind }})
	claims := with("sub", "chat/alice", "exp", time.Now().Add(time.Hour).Unix())
	token := mint(t, "HS256", hmacSecret, claims, "kid", brokerKeyPrefix+"cluster.2")
	_, err := c.VerifyToken(t.Context(), token)
	wantRefusal(t, err, CodeNoQuorum, "newer than the data")
	behind = nil
	_, err = c.VerifyToken(t.Context(), token)
	wantRefusal(t, err, CodeUnauthenticated, "another cluster")
}
