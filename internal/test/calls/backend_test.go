package calls

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// Simulated time stands still during the calls, so each holder has only its burst of four seconds.
func TestKeyHasARateOfItsOwn(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := startSaaS(t, 1, testcluster.Options{Set: []string{
			"limits.messages_per_second=2", "limits.key_messages_per_second=10",
		}})
		untilRefusal := func(call func(n int) string) (n int, refusal string) {
			for ; !strings.Contains(refusal, "rate_limited") && n < 200; n++ {
				refusal = call(n)
			}
			return n, refusal
		}
		s.expect("PUT /rooms/guild", `{"members":[{"user":"ann"}]}`)
		n, refusal := untilRefusal(func(int) string { return s.ask("POST /rooms/guild/messages", hello, "Madang-As: ann") })
		expectTexts(t, "as a user", refusal, "limits.messages_per_second")
		if n > 12 {
			t.Errorf("the key has written %d times as a user", n)
		}
		n, refusal = untilRefusal(func(n int) string {
			return s.ask("POST /rooms/guild/invite", fmt.Sprintf(`{"user":"u%d"}`, n))
		})
		expectTexts(t, "the key", refusal, "An API key", "limits.key_messages_per_second")
		if n < 39 {
			t.Errorf("the key is refused after %d writes", n)
		}
	})
}

func TestKeyGetsNoEmptyListByAccident(t *testing.T) {
	inSaaS(t, 1, func(t *testing.T, s saas) {
		s.expect("PUT /rooms/guild", `{"members":[{"user":"ann"}]}`)
		s.as("ann").expect("POST /rooms/guild/messages", hello)
		s.birchKey.expect("PUT /rooms/foreign", `{}`)
		s.expect("GET /rooms", "", `"room":"guild"`, "!foreign")
		s.expect("GET /rooms?sort=newest", "", code("bad_payload"), "Madang-As")
		s.expect("GET /search?from=ann", "", code("bad_payload"), "name the room", "Madang-As")
		s.expect("GET /search?from=ann&room=guild", "", `"user":"ann"`)
		expectTexts(t, "as ann", s.ask("GET /search?from=ann", "", "Madang-As: ann"), `"room":"guild"`)

		s.expect("POST /rooms", `{"room":"own"}`)
		sim.Settle()
		s.expect("GET /rooms?sort=newest", "", `"room":"own"`, "!guild")
		s.expect("GET /search?from=ann", "", `"messages":[]`)
	})
}

func TestBackendNamesTheTenantInEachRequest(t *testing.T) {
	inSaaS(t, 3, func(t *testing.T, s saas) {
		s.expect(putBirch, `{"suspended":true}`, code("not_found"), "no namespace")
		s.expect("GET /cluster/namespaces", "", "!birch")
		expectTexts(t, "an unset variable", s.ask("PUT /rooms/team", `{}`, "Madang-Namespace: "), code("bad_payload"))
		expectTexts(t, "creation", s.ask(putBirch, `{"max_users":2,"max_file_bytes":5000}`, inBirch), `"created":true`)
		expectTexts(t, "suspension", s.on(s.nodes[2]).ask(putBirch, `{"suspended":true}`, inBirch), `"suspended":true`)
		expectTexts(t, "usage", s.ask(birchUsage, "", inBirch), `"suspended":true`)
		expectTexts(t, "its own key", s.birchKey.ask(birchUsage, "", inBirch), code("suspended"))
		expectTexts(t, "resumption", s.ask(putBirch, `{"suspended":false}`, inBirch), `"created":false`, "!suspended")

		three := `{"members":[{"user":"ann","name":"A"},{"user":"bob","name":"B"},{"user":"cat","name":"C"}]}`
		expectTexts(t, "three users", s.ask("PUT /rooms/team", three, inBirch), code("limit"), "would get 3 more")
		s.byIssuer("birch/ann").expect("GET /me/files", "", `"namespace_left":5000`)
		s.as("ann").expect("GET /me/files", "", "!namespace_left")
	})
}
