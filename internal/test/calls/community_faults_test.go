package calls

import "testing"

func TestPasswordLinkForAChildCreatesNoUser(t *testing.T) {
	asAdmin(t, func(_ *testing.T, admin caller) {
		admin.expect("PUT /rooms/hall", `{}`)
		admin.expect("PUT /rooms/annex", `{"parent":"hall"}`)
		admin.expect("POST /users/eve/password-link", `{"rooms":["annex"]}`, code("conflict"), "name the parent")
		admin.expect("POST /users/eve/password-link", `{"rooms":["hall"]}`)
	})
}
