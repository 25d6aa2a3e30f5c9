//go:build real

package golden_test

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// talkAtLevel8 stores a tenant with its limits, rules, retention and a room on hold, a suspended tenant, and a history
// that a member has cleared before leaving.
func talkAtLevel8(t *testing.T, n *process.Node) {
	admin, buyer := webtest.Login(t, n.Web, "admin", "x"), webtest.Login(t, n.Web, "acme/buyer", "x")
	webCall(t, admin, "PUT /namespaces/acme", `{"max_users":20,"rules":{"edit_window":900}}`)
	post(t, buyer, "deal", `{"data":{"text":"We accept."}}`)
	owner := webtest.Login(t, n.Web, "acme/admin", "x")
	webCall(t, owner, "PUT /rooms/deal/hold", `{"reason":"Case 17"}`)
	webCall(t, owner, "PUT /namespace/retention", `{"count":5000}`)
	webCall(t, admin, "PUT /namespaces/birch", `{}`)
	webCall(t, admin, "PUT /namespaces/birch", `{"suspended":true}`)

	gina, hugo := webtest.Login(t, n.Web, "gina", "x"), webtest.Login(t, n.Web, "hugo", "x")
	webCall(t, gina, "POST /rooms", `{"room":"porch","kind":"public"}`)
	webCall(t, hugo, "POST /rooms/porch/join", `{}`)
	post(t, gina, "porch", `{"data":{"text":"before the clearing"}}`)
	webCall(t, hugo, "POST /rooms/porch/clear", `{}`)
	webCall(t, hugo, "POST /rooms/porch/leave", `{}`)
}

// checkRecordsOfLevel8 looks for the values that talkAtLevel8 stored.
func checkRecordsOfLevel8(t *testing.T, n *process.Node, _ *Data) {
	t.Helper()
	expectParts(t, n, []Answer{
		{"admin", "/namespaces/acme/usage", `"rooms":1,"messages":1,`},
		{"admin", "/namespaces/acme/usage", `"max_users":20`},
		{"admin", "/namespaces/birch/usage", `"suspended":true`},
		{"acme/buyer", "/namespace", `"edit_window":900`},
		{"acme/admin", "/rooms/deal", `"hold":true`},
		{"acme/admin", "/namespace/retention", `"rule":{"count":5000}`},
		{"gina", "/rooms/porch/messages", `before the clearing`},
	})
	hugo := webtest.Login(t, n.Web, "hugo", "x")
	webCall(t, hugo, "POST /rooms/porch/join", `{}`)
	if page := webCall(t, hugo, "GET /rooms/porch/messages", ""); strings.Contains(string(page), "before the clearing") {
		t.Errorf("the cleared history is back: %s", page)
	}
}
