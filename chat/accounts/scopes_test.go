package accounts

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/protocol/problem"
)

// A service key with the scope users cannot become admin or remove an admin. Calls that would do so are refused for
// names in the configuration (here "admin"). This applies to the key and to users on whose behalf it acts. Other users
// and admins are not affected.
func TestServiceKeysDoNotBecomeAdmins(t *testing.T) {
	r := newRig(t, Config{Register: RegisterOpen})
	call := func(token, method, params string) *problem.Problem {
		if method != "logout" && method != "register_token" {
			_, p := r.Call(token, method, params)
			return p
		}
		id, err := r.Allow(as(token), method)
		if err == nil && method == "logout" {
			_, err = r.Logout(t.Context(), id, LogoutInput{User: params, All: true})
		} else if err == nil {
			_, err = r.RegisterToken(t.Context(), id, RegisterTokenInput{User: params})
		}
		if err == nil {
			return nil
		}
		return rpc.ProblemFrom(err)
	}
	for _, tc := range [...][2]string{
		{"user.register", `{"user":"USER","password":"pw"}`},
		{"user.set", `{"user":"USER","password":"pw"}`},
		{"user.set", `{"user":"USER","disabled":false}`},
		{"logout", "USER"},
		{"register_token", "USER"},
		{"user.delete", `{"user":"USER","mode":"anonymise"}`},
	} {
		of := func(user string) string { return strings.ReplaceAll(tc[1], "USER", user) }
		if p := call("svc~x:users", tc[0], of("admin")); p == nil || p.Code != problem.Forbidden || !strings.Contains(p.Detail, "scope admin") {
			t.Errorf("%s of an admin: %v", tc[0], p)
		}
		if p := call("svc~x:users", tc[0], of("ann")); p != nil {
			t.Errorf("%s of a user: %v", tc[0], p)
		}
		if p := call("svc~x:admin", tc[0], of("auditor")); p != nil {
			t.Errorf("%s with the scope admin: %v", tc[0], p)
		}
	}
	if p := call("svc~x:users", "user.set", `{"user":"admin","name":"The Admin"}`); p != nil {
		t.Errorf("what gives no power: %v", p)
	}
	id, err := r.Calls.As(as("svc~x:users,send_as"), "admin")
	if err != nil {
		t.Fatal(err)
	}
	if id, err = r.Allow(id, "logout"); err != nil {
		t.Fatal(err)
	}
	if _, err := r.Logout(t.Context(), id, LogoutInput{All: true}); err == nil {
		t.Error("acting as an admin the key logs them out")
	}
	if p := call("admin", "user.set", `{"user":"admin","password":"pw"}`); p != nil {
		t.Errorf("an admin: %v", p)
	}
}
