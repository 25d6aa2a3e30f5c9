package chat

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// ExpectTexts makes a request of a user, and returns the answer. That must have each text, or with a ! before it must lack it.
func ExpectTexts(t *testing.T, n *testcluster.Node, user, line, body string, texts ...string) string {
	t.Helper()
	got := Request(t, n, Login(t, n, user), line, body).Body
	for _, text := range texts {
		if text, mustLack := strings.CutPrefix(text, "!"); strings.Contains(got, text) == mustLack {
			t.Fatalf("%s: want %q in %s", line, texts, got)
		}
	}
	sim.Settle()
	return got
}
