package calls

import (
	"cmp"
	"encoding/json"
	"os"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestOperatorActsInATenant(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		ask := func(line, body string, texts ...string) {
			t.Helper()
			expectTexts(t, line, s.operator.ask(line, body, inBirch), texts...)
		}
		ask("GET /rooms?all=true", "", code("forbidden"), "no namespace")
		s.expect(putBirch, `{}`)
		s.operator.expect("POST /rooms", `{"room":"own"}`)
		ask("PUT /rooms/visit", `{"members":[{"user":"ann"},{"user":"admin"}]}`, `"created":true`)
		ask("POST /rooms/visit/messages", hello, `"seq"`)
		ask("GET /rooms?all=true", "", `"visit"`, `!"own"`)
		s.byIssuer("birch/ann").expect("GET /rooms/visit/messages", "", `"user":"svc~admin"`)
		expectTexts(t, "as a user", s.operator.ask("GET /whoami", "", inBirch, "Madang-As: ann"), code("forbidden"))
		if _, err := s.operator.tryConnectAs("birch/-", "desk"); err == nil {
			t.Error("the operator connects to a tenant over MQTT")
		}
		named := s.byIssuer("auth0|64f1c2", "admin").ask("GET /whoami", "", inBirch)
		expectTexts(t, "an admin of the issuer", named, `"user":"svc~auth0|64f1c2"`, `"namespace":"birch"`)
	})
}

func TestWhatTheOperatorMakesInATenantEndsWithTheRole(t *testing.T) {
	t.Parallel()
	for _, ending := range []string{"demoted", "disabled"} {
		t.Run(ending, func(t *testing.T) {
			sim.Always(t, func(t *testing.T) {
				o := testcluster.Options{File: writeFile(t, []byte("auth: {admins: [boss], register: token}"))}
				s := startSaaS(t, 1, o)
				s.expect(putBirch, `{}`)
				s.birchKey.expect("PUT /rooms/visit", `{"members":[{"user":"ann"}]}`)
				file, _ := chat.SendFile(t, s.node, s.byIssuer("birch/ann").token, "visit", "a finding")
				boss, nobody := s.as("boss"), s.with("")
				tokenOf := func(line string) string {
					var answer struct{ Token string }
					must(t, json.Unmarshal([]byte(chat.MustRequest(t, s.node, boss.token, line, "{}", inBirch)), &answer))
					return answer.Token
				}
				registration := `","password":"a long password","token":"` + tokenOf("POST /auth/register_token") + `"}`
				fileLink := chat.Link(t, s.node, boss.token, "visit", file, inBirch)
				unused := tokenOf("POST /users/cat/password-link")
				nobody.useLink(tokenOf("POST /users/bob/password-link"), "a long password", "birch/bob")
				nobody.expect("POST /users", `{"user":"dan`+registration)
				s.birchKey.expect("GET /users/dan", "")
				nobody.expect(fileLink, "", "a finding")
				trace := make(chan string, 1)
				go func() { trace <- boss.ask("GET /trace?user=ann&seconds=20", "", inBirch) }()
				sim.Sleep(t, time.Second)

				began := time.Now()
				if ending == "demoted" {
					must(t, cmp.Or(os.WriteFile(o.File, []byte("auth: {register: token}"), 0o600), s.node.HangUp()))
				} else {
					s.operator.expect("PATCH /users/boss", `{"disabled":true}`)
				}
				expectTexts(t, "the trace", <-trace, `"code":`)
				sim.ExpectTime(t, "the end of the trace", began, 0, 3*time.Second)
				nobody.expect(fileLink, "", code("unauthenticated"))
				if ending == "disabled" {
					s.operator.expect("PATCH /users/boss", `{"disabled":false}`) // which revives nothing
				}
				nobody.useLink(unused, "a long password", code("not_found"))
				nobody.expect("POST /users", `{"user":"eve`+registration, code("unauthenticated"))
				if ending == "disabled" {
					boss = s.as("boss")
					nobody.useLink(tokenOf("POST /users/fay/password-link"), "a long password", "birch/fay")
				}
			})
		})
	}
}

func TestKeysAreListedWithoutSecrets(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		const (
			list  = "GET /service-keys"
			ofAll = `{"name":"backend","namespace":"*","scopes":["send_as","users","rooms","read","namespaces"]}`
			own   = `{"name":"own","namespace":"birch","scopes":["admin"]}`
		)
		s.expect(putBirch, `{}`)
		s.expect("PUT /namespaces/oak", `{}`)
		s.operator.expect(list, "", `{"keys":[`+ofAll+","+own+`]}`)
		s.birchKey.expect(list, "", `{"keys":[`+own+`]}`)
		s.byIssuer("birch/boss", "admin").expect(list, "", `{"keys":[`+own+`]}`)
		s.byIssuer("oak/boss", "admin").expect(list, "", `{"keys":[]}`)
		for _, c := range []caller{s.caller, s.as("ann"), s.byIssuer("birch/eve", "auditor"), s.asGuest()} {
			c.expect(list, "", `"status":403`)
		}
	})
}
