package calls

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

var firstAdmin, _ = auth.FirstPasswordLine("boss", []byte("first"))

// installed returns the options of madang init.
func installed(t *testing.T, set ...string) testcluster.Options {
	set = append([]string{"auth.min_password_length=1"}, set...)
	return testcluster.Options{Prod: true, Set: append(set, "auth.admins=boss", "auth.users_file="+writeFile(t, firstAdmin), "limits.register_rate=0")}
}

func credentials(user, password string) string {
	return fmt.Sprintf(`{"user":%q,"password":%q}`, user, password)
}

func (c caller) logIn(user, password string) caller {
	c.t.Helper()
	return c.with(c.with("").tokenOf("POST /auth/login", credentials(user, password)))
}

// reset is the body of a link for an existing user.
const reset = `{"reset":true}`

func (c caller) link(user, body string) string {
	c.t.Helper()
	return c.tokenOf("POST /users/"+user+"/password-link", body)
}

func (c caller) useLink(token, password string, texts ...string) {
	c.t.Helper()
	c.with("").expect("POST /auth/password", fmt.Sprintf(`{"token":%q,"password":%q}`, token, password), texts...)
}

func TestLinkInvitesAndResets(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nobody := caller{t: t, node: testcluster.Start(t, installed(t, "listeners.web.advertise=wss://chat.example.com/team/mqtt"))}
		boss := nobody.logIn("boss", "first")
		boss.expect("POST /rooms", `{"room":"team","kind":"private"}`)
		boss.expect("POST /users/ann/password-link", "", `"url":"https://chat.example.com/team/chat/#password=`)
		boss.expect("POST /users/ann/password-link", `{"rooms":["team","missing"]}`, code("not_found"))
		boss.expect("GET /rooms/team/members", "", "boss", "!ann")
		token := boss.link("ann", `{"reset":true,"rooms":["team"]}`)
		for range 2 {
			nobody.expect("POST /auth/password-link", `{"token":"`+token+`"}`, `"login":"ann"`, `"reset":false`)
		}
		nobody.useLink(token, "", code("bad_payload"))
		nobody.useLink(token, "one")
		nobody.useLink(token, "two", code("not_found"), "was used")
		ann := nobody.logIn("ann", "one")
		ann.expect("POST /users/ann/password-link", "{}", code("forbidden"))

		for _, invitation := range []string{"", "{}", `{"name":"The intern","rooms":["team"]}`, `{"new":false}`} {
			boss.expect("POST /users/ann/password-link", invitation, code("conflict"))
		}
		boss.expect("POST /users/ann/password-link", `{"new":true,"reset":true}`, code("bad_payload"))
		boss.expect("GET /users/ann", "", "!The intern")
		token = boss.link("ann", reset)
		nobody.node.Restart()
		ann.expect("GET /rooms/team", "", `"role":"member"`)
		nobody.useLink(token, "two", `"reset":true`)
		ann.expect("GET /rooms/team", "", code("unauthenticated"))
		nobody.expect("POST /auth/login", credentials("ann", "one"), code("unauthenticated"))
		nobody.logIn("ann", "two")
	})
}

func TestFirstPasswordCountsOnlyOnce(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nobody := caller{t: t, node: testcluster.Start(t, installed(t))}
		boss := nobody.logIn("boss", "first")
		boss.expect("PATCH /users/boss", `{"old_password":"wrong","password":"second"}`, code("forbidden"))
		boss.expect("PATCH /users/boss", `{"old_password":"first","password":"second"}`)
		nobody.node.Restart()
		nobody.expect("POST /auth/login", credentials("boss", "first"), code("unauthenticated"))
		nobody.logIn("boss", "second").expect("DELETE /users/boss?mode=erase", "")
		nobody.node.Restart()
		nobody.expect("POST /auth/login", credentials("boss", "first"), code("unauthenticated"))
	})
}

func TestWhatEndsALink(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		for user, end := range map[string][2]string{
			"a": {"POST /users/a/password-link", reset},
			"b": {"PATCH /users/b", `{"password":"x"}`}, "c": {"PATCH /users/c", `{"disabled":true}`},
			"d": {"DELETE /users/d?mode=erase", ""}, "e": {"POST /auth/logout", `{"user":"e","all":true}`},
		} {
			token := admin.link(user, "{}")
			admin.expect(end[0], end[1])
			admin.useLink(token, "new", code("not_found"))
		}
		admin.expect("POST /users/c/password-link", reset, code("conflict"))
		admin.expect("POST /users/d/password-link", reset, code("not_found"))

		token := admin.link("f", `{"ttl":10}`)
		for _, wrong := range []string{"", "%", token[:20], token[:len(token)-2], "77777777" + token[8:]} {
			admin.useLink(wrong, "new", code("not_found"))
		}
		sim.Sleep(t, 9*time.Second)
		admin.expect("POST /auth/password-link", `{"token":"`+token+`"}`)
		sim.Sleep(t, time.Second)
		admin.useLink(token, "new", code("token_expired"))
	})
}

func TestUsesOnSeveralNodesAdmitOne(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Nodes
		admin := caller{t: t, node: nodes[0]}.as("admin")
		for range 10 {
			token, statuses := admin.link("ann", reset), make([]int, len(nodes))
			var uses sync.WaitGroup
			for i, n := range nodes {
				uses.Go(func() {
					statuses[i] = chat.Request(t, n, "", "POST /auth/password", `{"password":"x","token":"`+token+`"}`).Status
				})
			}
			uses.Wait()
			if slices.Sort(statuses); !slices.Equal(statuses, []int{http.StatusOK, http.StatusNotFound, http.StatusNotFound}) {
				t.Fatalf("the uses got %v", statuses)
			}
		}
	})
}

func TestServiceKeyGainsNothingByALink(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		token, line, _ := auth.NewServiceKey("signup", "chat", auth.ScopeUsers)
		key := caller{t, testcluster.Start(t, installed(t, "auth.service_keys_file="+writeFile(t, []byte(line)))), token}
		key.expect("POST /users/boss/password-link", reset, code("forbidden"))
		key.expect("POST /users/ann/password-link", `{"rooms":["secret"]}`, code("forbidden"))
		key.useLink(key.link("ann", "{}"), "x")
	})
}

func TestRegistrationTokenSetsOnlyAFirstPassword(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		nobody := caller{t: t, node: testcluster.Start(t, installed(t, "auth.register=token"))}
		boss := nobody.logIn("boss", "first")
		body := func(of string) string {
			return `{"user":"ann","password":"one","token":"` + boss.tokenOf("POST /auth/register_token", of) + `"}`
		}
		early := body(`{"user":"ann"}`)
		sim.Sleep(t, time.Second)
		boss.expect("POST /users", `{"user":"ann","name":"Ann"}`)
		nobody.expect("POST /users", early, code("conflict"))
		nobody.expect("POST /users", body("{}"), code("conflict"))
		nobody.expect("POST /users", body(`{"user":"ann"}`), `"name":"Ann"`, `"password":true`)
		nobody.expect("POST /users", body(`{"user":"ann"}`), code("conflict"))
		nobody.logIn("ann", "one")
	})
}

func TestUserCannotClaimASlackID(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		eve := caller{t: t, node: testcluster.Start(t, testcluster.Options{Set: []string{"auth.own_attributes=*"}})}.as("eve")
		eve.expect("PATCH /users/eve", `{"attributes":{"colour":"red"}}`, "red")
		eve.expect("PATCH /users/eve", `{"attributes":{"imported_slack_id":"U01"}}`, code("forbidden"))
	})
}
