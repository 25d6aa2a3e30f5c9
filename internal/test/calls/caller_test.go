package calls

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// caller makes the requests of one token.
type caller struct {
	t     *testing.T
	node  *testcluster.Node
	token string
}

// asAdmin runs f in simulated time on one node for development.
func asAdmin(t *testing.T, f func(t *testing.T, admin caller)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) { f(t, caller{t: t, node: testcluster.Start(t, testcluster.Options{})}.as("admin")) })
}

func (c caller) as(user string) caller { return c.with(chat.Login(c.t, c.node, user)) }

func (c caller) with(token string) caller { return caller{c.t, c.node, token} }

// expect makes a request whose answer must have each text, or with a ! before it must lack it. Without texts it must succeed.
func (c caller) expect(line, body string, texts ...string) string {
	c.t.Helper()
	if texts == nil {
		return chat.MustRequest(c.t, c.node, c.token, line, body)
	}
	answer := chat.Request(c.t, c.node, c.token, line, body).Body
	expectTexts(c.t, line, answer, texts...)
	return answer
}

func expectTexts(t *testing.T, what, got string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if absent, mustLack := strings.CutPrefix(text, "!"); strings.Contains(got, absent) == mustLack {
			t.Fatalf("%s: want %s in %s", what, text, got)
		}
	}
}

func (c caller) tokenOf(line, body string) string {
	c.t.Helper()
	var answer struct{ Token string }
	if err := json.Unmarshal([]byte(c.expect(line, body)), &answer); err != nil {
		c.t.Fatal(err)
	}
	return answer.Token
}

func code(name string) string { return `"code":"` + name + `"` }

func writeFile(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
