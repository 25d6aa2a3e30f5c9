package calls

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestNewPasswordsHaveTheMinimumLength(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o := testcluster.Options{Prod: true, Set: []string{"auth.admins=boss", "auth.users_file=" + writeFile(t, firstAdmin)}}
		boss := caller{t: t, node: testcluster.Start(t, o)}.logIn("boss", "first") // A stored password may be short.
		const short = "가나다라마바사"
		refusal := []string{code("bad_payload"), "auth.min_password_length"}
		boss.expect("POST /users", credentials("ann", short), refusal...)
		boss.expect("PATCH /users/boss", `{"password":"`+short+`"}`, refusal...)
		token := boss.link("ann", "{}")
		boss.useLink(token, short, refusal...)
		boss.useLink(token, short+"아")
	})
}

func TestOnlyAdminsOverrideTheHook(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		ann := admin.as("ann")
		ann.expect("POST /rooms", `{"room":"r","kind":"private"}`)
		ann.expect("POST /rooms", `{"room":"unchecked","kind":"private"}`)
		admin.node.ReloadWith(writeFile(t, []byte("hooks: {before_send: {overrides: owners}}")))
		ann.expect("PATCH /rooms/r", `{"before_send":"closed"}`)
		ann.expect("PATCH /rooms/unchecked", `{"before_send":"off"}`, `"before_send":"off"`)
		admin.node.ReloadWith(writeFile(t, []byte("hooks: {}")))
		ann.expect("GET /rooms/unchecked", "", "!before_send")
		for _, value := range []string{"off", "open", "default"} {
			ann.expect("PATCH /rooms/r", `{"before_send":"`+value+`"}`, code("forbidden"), "hooks.before_send.overrides")
		}
		ann.expect("PATCH /rooms/r", `{"name":"Ours"}`, `"before_send":"closed"`)
		admin.expect("PATCH /rooms/r", `{"before_send":"off"}`, `"before_send":"off"`)
		for room, want := range map[string]string{"r": `"before_send":"off"`, "unchecked": "!before_send"} {
			admin.expect("POST /rooms/copy-"+room+"/import", admin.expect("GET /rooms/"+room+"/export", ""))
			admin.expect("GET /rooms/copy-"+room, "", want)
		}
	})
}
