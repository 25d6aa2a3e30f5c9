package calls

import (
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestNamesCarryNoLinkToAnInbox(t *testing.T) {
	onNode(t, testcluster.Options{}, func(_ *testing.T, n node) {
		const old, link, filtered = `{"name":"old.example.com"}`, `{"name":"see spam.com"}`, `"code":"filtered"`
		const create = `{"room":"new","name":"see spam.com","members":["bob"]}`
		names := []string{"PATCH /rooms/old", "PATCH /users/ann"}
		n.expect("ann", "POST /rooms", `{"room":"old"}`, ok)
		for _, line := range names {
			n.expect("ann", line, old, ok)
		}
		n.expect("admin", "PATCH /namespace", `{"accept_invitations":true,"forbidden_links":["*"]}`, ok)
		n.expect("ann", "POST /rooms", create, filtered)
		for _, line := range names {
			n.expect("ann", line, link, filtered)
			n.expect("ann", line, old, ok)
			n.expect("admin", line, `{"name":"shop.com"}`, `"name":"shop.com"`)
		}
		n.expect("admin", "PATCH /namespace", `{"on_forbidden":"mask"}`, ok)
		for _, line := range names {
			n.expect("ann", line, link, `"name":"see ********"`)
		}
		n.expect("ann", "POST /rooms", create, ok)
		n.expect("bob", "GET /me/inbox", "", `"name":"see ********"`, "!spam")
	})
}

func TestPastedWordListIsRefused(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		for _, pasted := range []string{`darn, heck`, `darn;heck`, `\"darn\"`, `'darn'`, `“darn”`, `darn\tmild`, `바보、멍청이`} {
			admin.expect("PATCH /namespace", `{"forbidden_words":["drat","`+pasted+`"]}`, code("bad_payload"), "item 2")
		}
		admin.expect("PATCH /namespace", `{"forbidden_words":["oh darn","'tis","f'ing*"]}`, "oh darn")
	})
}
