package logins

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// Apps delete unsent messages after a refusal with revoked. So only a cause that somebody has meant may set it.
func TestOnlyARevocationIsMarked(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		f := newFiles(t)
		f.setUser("filed", "pw")
		n := testcluster.Start(t, f.options("auth.login_ttl=5s", "auth.renewal_ttl=5s", "auth.back_off=false"))
		call := func(line, body string) func(string) {
			return func(user string) {
				chat.MustRequest(t, n, f.admin, strings.ReplaceAll(line, "USER", user), strings.ReplaceAll(body, "USER", user))
			}
		}
		for _, tt := range []struct {
			user      string
			end       func(user string)
			isRevoked bool
		}{
			{"device", call("POST /auth/logout", `{"user":"USER","device":"phone"}`), true},
			{"all", call("POST /auth/logout", `{"user":"USER","all":true}`), true},
			{"password", call("PATCH /users/USER", `{"password":"new"}`), true},
			{"disabled", call("PATCH /users/USER", `{"disabled":true}`), true},
			{"erased", call("DELETE /users/USER?mode=erase", ""), true},
			{"expired", func(string) { sim.Sleep(t, 6*time.Second) }, false},
			{"filed", func(string) {
				f.write("users", "")
				if err := n.HangUp(); err != nil {
					t.Fatal(err)
				}
				sim.Settle()
			}, false},
		} {
			if tt.user != "filed" {
				call("POST /users", `{"user":"USER","password":"pw"}`)(tt.user)
				call("POST /auth/logout", `{"user":"USER","all":true}`)(tt.user) // an earlier logout does not count
			}
			var login struct{ Token, Renewal string }
			chat.Post(t, n, "/auth/login", "", fmt.Sprintf(`{"user":%q,"password":"pw","device":"phone"}`, tt.user), &login)
			tt.end(tt.user)
			for _, r := range []chat.Reply{
				chat.Request(t, n, login.Token, "GET /whoami", ""),
				chat.Request(t, n, "", "POST /auth/renew", fmt.Sprintf(`{"renewal":%q}`, login.Renewal)),
			} {
				if r.Status != http.StatusUnauthorized || strings.Contains(r.String(), `"revoked":true`) != tt.isRevoked {
					t.Errorf("%s: %v", tt.user, r)
				}
			}
		}
	})
}
