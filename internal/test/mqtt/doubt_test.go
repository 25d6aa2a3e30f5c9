package mqtt

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func expectWhoami(t *testing.T, n *testcluster.Node, token string, want int) {
	t.Helper()
	if status, answer := (webtest.Caller{Addr: n.At().Web, Token: token}).Send(t, "GET /whoami", ""); status != want {
		t.Errorf("whoami: %d %s, want %d", status, answer, want)
	}
}

func TestNewKeyOfTheIssuerLogsNobodyOut(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		public, private, _ := ed25519.GenerateKey(nil)
		var published atomic.Pointer[string] // id of the key; nil while the issuer is down
		published.Store(new("old"))
		issuer := sim.Server(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if kid := published.Load(); kid != nil {
				x := base64.RawURLEncoding.EncodeToString(public)
				fmt.Fprintf(w, `{"keys":[{"kty":"OKP","crv":"Ed25519","kid":%q,"x":%q}]}`, *kid, x)
			}
		}))
		sign := func(kid string) string {
			claims := jwt.MapClaims{"sub": "mia", "iss": "team", "aud": "chat", "exp": time.Now().Add(time.Hour).Unix()}
			token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, claims)
			token.Header["kid"] = kid
			signed, _ := token.SignedString(private)
			return signed
		}
		n := testcluster.Start(t, testcluster.Options{Set: []string{
			"auth.jwt.jwks_url=" + issuer.URL, "auth.jwt.issuer=team", "auth.jwt.audience=chat",
		}})
		v5 := mqtttest.Flavour{Version: mqtttest.V5}
		online := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "-", Password: sign("old")})
		online.Subscribe("chat/me/reply")
		published.Store(nil)
		token := sign("new")

		expectWhoami(t, n, token, http.StatusServiceUnavailable)
		for flavour, code := range map[mqtttest.Flavour]string{v5: "0x88", {}: "0x3 "} {
			_, err := mqtttest.TryDial(t, n.At(), mqtttest.Options{Flavour: flavour, User: "-", Password: token})
			if !strings.Contains(fmt.Sprint(err), code) {
				t.Errorf("CONNECT of %v: %v, want %s", flavour, err, code)
			}
		}
		if r := chat.TryCall(t, online, "auth.renew", fmt.Sprintf(`{"token":%q}`, token)); r.Error.Code != "no_quorum" {
			t.Errorf("auth.renew: %+v", r)
		}
		body := fmt.Appendf(nil, "\x15\x00\x03JWT\x16%s%s", []byte{byte(len(token) >> 8), byte(len(token))}, token)
		withLength := func(b []byte) []byte { return append(binary.AppendUvarint(nil, uint64(len(b))), b...) }
		reauthenticate := append([]byte{0x19}, withLength(body)...)
		if err := online.Raw(append([]byte{packets.Auth << 4}, withLength(reauthenticate)...)); err != nil {
			t.Fatal(err)
		}
		if reason := online.Ended(); reason != 0x83 {
			t.Errorf("AUTH closes the connection with %#x, want the 0x83 of no_quorum", reason)
		}

		published.Store(new("new"))
		sim.Sleep(t, 10*time.Second)
		expectWhoami(t, n, token, http.StatusOK)
	})
}

func TestNodeThatIsBehindLogsNoNewUserOut(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, keys := withKeys(t)
		c := testcluster.StartCluster(t, 3, 0, o)
		leader, behind := c.Leader(), c.Followers()[0]
		sim.Sleep(t, 5*time.Second)
		c.Isolate(behind)
		backend := webtest.Caller{Addr: leader.At().Web, Token: keys["all"]}
		backend.Must(t, "POST /users", map[string]any{"user": "mia", "password": "a long password"})
		token := webtest.Login(t, leader.At().Web, "mia", "a long password").Token
		expectWhoami(t, behind, token, http.StatusServiceUnavailable)
		c.Heal()
		sim.Sleep(t, 20*time.Second)
		expectWhoami(t, behind, token, http.StatusOK)
	})
}
