package mqtt

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestTokenEndsAndIsRenewed checks that a connection is warned before its token expires. It continues with a new token
// of the same user, and ends when that token expires. The session stays.
func TestTokenEndsAndIsRenewed(t *testing.T) {
	t.Parallel()
	for _, as := range mqtttest.FlavoursOf(t) {
		sim.Run(t, as.String(), func(t *testing.T) {
			n := testcluster.Start(t, testcluster.Options{Set: []string{issuerKey(t)}})
			token := func(user string, lasts time.Duration) string {
				t.Helper()
				return issued(t, jwt.MapClaims{
					"sub": user, "exp": clock.Now().Add(lasts).Unix(),
				})
			}
			o := mqtttest.Options{Flavour: as, User: "-", Password: token("bob", 30*time.Second), ClientID: as.String(), Keep: true}
			c := mqtttest.Dial(t, n.At(), o)
			c.Subscribe("chat/me/error", "chat/me/reply")
			if pk := c.Next(); !strings.Contains(string(pk.Payload), `"op":"session"`) || !strings.Contains(string(pk.Payload), `"code":"token_expiring"`) {
				t.Errorf("%s %s", pk.TopicName, pk.Payload)
			}
			calls := 0
			renew := func(text string) string {
				t.Helper()
				calls++
				c.Publish(mqtttest.Message("chat/me/rpc/auth.renew", fmt.Sprintf(`{"id":%d,"params":{"token":%q}}`, calls, text), 1))
				for {
					if pk := c.Next(); pk.TopicName == "chat/me/reply" {
						return string(pk.Payload)
					}
				}
			}
			if answer := renew(token("mallory", time.Hour)); !strings.Contains(answer, `"code":"forbidden"`) {
				t.Errorf("another user's token: %s", answer)
			}
			if answer := renew("no token"); !strings.Contains(answer, `"ok":false`) {
				t.Errorf("no token: %s", answer)
			}
			if answer := renew(token("bob", time.Hour)); !strings.Contains(answer, `"ok":true`) || !strings.Contains(answer, `"expires_at":1`) {
				t.Errorf("a good token: %s", answer)
			}
			if as.Version == mqtttest.V5 {
				pk := packets.Packet{ProtocolVersion: mqtttest.V5, FixedHeader: packets.FixedHeader{Type: packets.Auth}, ReasonCode: 0x19}
				pk.Properties.AuthenticationMethod, pk.Properties.AuthenticationData = "JWT", []byte(token("bob", time.Hour))
				b, err := mqtttest.Encode(&pk)
				if err == nil {
					err = c.Raw(b)
				}
				if err != nil {
					t.Fatal(err)
				}
				answer, err := c.NextAnswer()
				if err != nil || answer.FixedHeader.Type != packets.Auth || answer.ReasonCode != 0 || answer.Properties.AuthenticationMethod != "JWT" {
					t.Errorf("AUTH answered by %+v, %v", answer, err)
				}
			}
			began := clock.Now().Truncate(time.Second)
			renew(token("bob", 2*time.Second))
			if got := c.Ended(); got != chat.V5Reason(as, 0xa0) {
				t.Errorf("ended with %#x", got)
			}
			sim.ExpectTime(t, "the connection ends", began, 2*time.Second, 2*time.Second+lookEvery)
			o.Password = token("bob", time.Hour)
			if !mqtttest.Dial(t, n.At(), o).Connack.SessionPresent {
				t.Error("the session did not stay")
			}
		})
	}
}

// TestShortTokensKeepAConnection renews a token at each notice, for five minutes. The tokens of Clerk and Keycloak last
// 60 s. Firebase's library returns the old token until 30 s before its end.
func TestShortTokensKeepAConnection(t *testing.T) {
	t.Parallel()
	for name, keepsFor := range map[string]time.Duration{"always new": 0, "old until 25 s before its end": 35 * time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim.Always(t, func(t *testing.T) {
				n := testcluster.Start(t, testcluster.Options{Set: []string{issuerKey(t)}})
				var made time.Time
				token := func() string {
					if clock.Since(made) >= keepsFor {
						made = clock.Now()
					}
					return issued(t, jwt.MapClaims{"sub": "bob", "exp": made.Add(time.Minute).Unix()})
				}
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: token()})
				c.Subscribe("chat/me/error")
				notices := 0
				for began := clock.Now(); clock.Since(began) < 5*time.Minute; notices++ {
					if pk := c.Next(); !strings.Contains(string(pk.Payload), `"code":"token_expiring"`) {
						t.Fatalf("%s %s", pk.TopicName, pk.Payload)
					}
					c.Publish(mqtttest.Message("chat/me/rpc/auth.renew", fmt.Sprintf(`{"id":%d,"params":{"token":%q}}`, notices, token()), 1))
				}
				if err := c.Ping(); err != nil || notices < 10 || notices > 16 {
					t.Errorf("%d notices, %v", notices, err)
				}
			})
		})
	}
}

// secretOfIssuer signs the tokens of another issuer.
var secretOfIssuer = []byte(strings.Repeat("k", 32))

// issuerKey returns the setting with which a node accepts the tokens of issued.
func issuerKey(t *testing.T) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, secretOfIssuer, 0o600); err != nil {
		t.Fatal(err)
	}
	return "auth.jwt.hmac_secret_file=" + file
}

// issued returns a token of another issuer.
func issued(t *testing.T, claims jwt.MapClaims) string {
	t.Helper()
	text, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(secretOfIssuer)
	if err != nil {
		t.Fatal(err)
	}
	return text
}
