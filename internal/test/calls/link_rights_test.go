package calls

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

var issuerSecret = []byte(strings.Repeat("0123456789abcdef", 4))

func (c caller) byIssuer(user string, roles ...string) caller {
	c.t.Helper()
	token, err := auth.IssueToken(issuerSecret, user, auth.TokenClaims{Roles: roles}, time.Hour)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.with(token)
}

func TestLinkEndsWithItsMaker(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		set := []string{"auth.jwt.hmac_secret_file=" + writeFile(t, issuerSecret)}
		admin := caller{t: t, node: testcluster.Start(t, testcluster.Options{Set: set})}.as("admin")
		for maker, steps := range map[string][][2]string{
			"a": {{"DELETE /users/a?mode=erase", ""}, {"POST /users", `{"user":"a"}`}},
			"b": {{"PATCH /users/b", `{"disabled":true}`}, {"PATCH /users/b", `{"disabled":false}`}},
		} {
			token := admin.byIssuer(maker, "admin").link("ann", reset)
			admin.expect("POST /auth/logout", `{"all":true,"user":"`+maker+`"}`)
			admin.expect("POST /auth/password-link", `{"token":"`+token+`"}`)
			for _, step := range steps {
				admin.expect(step[0], step[1])
				admin.useLink(token, "x", code("not_found"), "its maker")
				sim.Sleep(t, 5*time.Second)
			}
			admin.useLink(admin.byIssuer(maker, "admin").link("ann", reset), "x")
		}
	})
}

func TestRegistrationTokenTakesNoAccountAfterItsMaker(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		set := []string{"auth.jwt.hmac_secret_file=" + writeFile(t, issuerSecret), "auth.register=token"}
		admin := caller{t: t, node: testcluster.Start(t, testcluster.Options{Set: set})}.as("admin")
		maker := webtest.Caller{Addr: admin.node.At().Web, Token: admin.byIssuer("boss", "admin").token}
		bodies := map[string]string{}
		for _, user := range []string{"ann", "bob"} {
			admin.expect("POST /users", `{"user":"`+user+`"}`)
			token := maker.Must(t, "POST /auth/register_token", map[string]any{"user": user})["token"]
			bodies[user] = fmt.Sprintf(`{"user":%q,"password":"x","token":%q}`, user, token)
		}
		anyName := maker.Must(t, "POST /auth/register_token", map[string]any{})["token"]
		newcomer := func(user string) string { return fmt.Sprintf(`{"user":%q,"password":"x","token":%q}`, user, anyName) }
		admin.expect("POST /auth/logout", `{"all":true,"user":"boss"}`)
		admin.with("").expect("POST /users", bodies["ann"])
		admin.with("").expect("POST /users", newcomer("cat"))
		admin.expect("DELETE /users/boss?mode=anonymise", "")
		admin.with("").expect("POST /users", bodies["bob"], code("unauthenticated"))
		admin.with("").expect("POST /users", newcomer("dan"), code("unauthenticated"))
	})
}

func TestRegistrationTokenOfAKeyTakesNoUserWhoWasConfiguredSince(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		secret, line, _ := auth.NewServiceKey("signup", "chat", auth.ScopeUsers)
		acl := writeFile(t, []byte("user nobody\ntopic read x\n"))
		o := testcluster.Options{
			File: writeFile(t, []byte("auth: {admins: [boss]}")),
			Set: []string{
				"auth.service_keys_file=" + writeFile(t, []byte(line)), "auth.register=token", "auth.acl_file=" + acl,
			},
		}
		key := caller{t, testcluster.Start(t, o), secret}
		bodies := map[string]string{}
		for _, user := range []string{"ann", "kim", "lee"} {
			key.expect("POST /users", `{"user":"`+user+`"}`)
			token := key.tokenOf("POST /auth/register_token", `{"user":"`+user+`"}`)
			bodies[user] = fmt.Sprintf(`{"user":%q,"password":"x","token":%q}`, user, token)
		}
		if err := cmp.Or(os.WriteFile(o.File, []byte("auth: {admins: [kim]}"), 0o600),
			os.WriteFile(acl, []byte("user lee\ntopic readwrite doors/#\n"), 0o600), key.node.HangUp()); err != nil {
			t.Fatal(err)
		}
		key.with("").expect("POST /users", bodies["ann"])
		key.with("").expect("POST /users", bodies["kim"], code("conflict"))
		key.with("").expect("POST /users", bodies["lee"], code("conflict"))
	})
}

func TestLinkEndsWithTheRightToMakeIt(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		secret, line, _ := auth.NewServiceKey("signup", "chat", auth.ScopeUsers)
		_, successor, _ := auth.NewServiceKey("signup", "chat", auth.ScopeUsers)
		keys := writeFile(t, []byte(line))
		o := testcluster.Options{
			File: writeFile(t, []byte("auth: {admins: [boss]}")), Set: []string{"auth.service_keys_file=" + keys},
		}
		key := caller{t, testcluster.Start(t, o), secret}
		reload := func(file, content string) {
			if err := cmp.Or(os.WriteFile(file, []byte(content), 0o600), key.node.HangUp()); err != nil {
				t.Fatal(err)
			}
		}
		byBoss, forNextAdmin, byKey := key.as("boss").link("ann", "{}"), key.link("kim", "{}"), key.link("bob", "{}")
		reload(o.File, "auth: {admins: [kim]}")
		key.useLink(byBoss, "x", code("not_found"))
		key.useLink(forNextAdmin, "x", code("not_found"))
		key.with("").expect("POST /auth/password-link", `{"token":"`+byKey+`"}`)
		lessScope, otherNamespace := strings.Replace(line, "users", "read", 1), strings.Replace(line, "chat", "x", 1)
		for _, next := range []string{lessScope, otherNamespace, successor} {
			reload(keys, next)
			key.useLink(byKey, "x", code("not_found"))
		}
	})
}

func TestInvitationNeedsAFreeName(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o := testcluster.Options{Set: []string{"auth.auditors=legal"}}
		admin := caller{t: t, node: testcluster.Start(t, o)}.as("admin")
		admin.as("lee").expect("POST /rooms", `{"room":"board","kind":"private","members":["absent"]}`)
		admin.expect("POST /rooms", `{"room":"team","kind":"private"}`)
		admin.expect("DELETE /users/gone?mode=anonymise", "")
		const invitation = `{"name":"The intern","rooms":["team"]}`
		token := admin.link("mia", invitation)
		for _, taken := range []string{"lee", "Lee", "legal", "Legal", "absent", "gone", "mia"} {
			admin.expect("POST /users/"+taken+"/password-link", invitation, code("conflict"))
		}
		admin.expect("GET /rooms/team/members", "", "mia", `"total":2`)
		admin.useLink(token, "x", `"name":"The intern"`)

		const imported = `{"new":true,"slack_id":"U1"}`
		admin.link("ann", imported)
		admin.link("ann", imported)
		admin.expect("POST /users/ann/password-link", `{"new":true,"slack_id":"U2"}`, code("conflict"))
		admin.as("ann")
		admin.expect("POST /users/ann/password-link", imported, code("conflict"))
	})
}

func TestInvitationsOnSeveralNodesAdmitOne(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Nodes
		statuses := make([]int, len(nodes))
		admin := chat.Login(t, nodes[0], "admin")
		var all sync.WaitGroup
		for i, user := range []string{"mia", "Mia", "MIA"} {
			all.Go(func() {
				statuses[i] = chat.Request(t, nodes[i], admin, "POST /users/"+user+"/password-link", `{"new":true}`).Status
			})
		}
		all.Wait()
		slices.Sort(statuses)
		if !slices.Equal(statuses, []int{http.StatusCreated, http.StatusConflict, http.StatusConflict}) {
			t.Fatalf("the invitations got %v", statuses)
		}
	})
}
