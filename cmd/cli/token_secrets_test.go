//go:build real

package cli

import (
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestTokenRotateAndRetire(t *testing.T) {
	t.Parallel()
	n := startNode(t, nodeArgs(t.TempDir(), "--dev")...)
	ann := webtest.Login(t, n.at().Web, "ann", "x")
	token := func(name string, code int) string {
		_, why := command(t, "x\n", code, append([]string{"token", name}, asAdmin(n)...)...)
		return why
	}
	if why := token("retire", shell.ExitFailure); !strings.Contains(why, "madang token rotate") {
		t.Errorf("retire with one secret: %s", why)
	}
	token("rotate", shell.ExitOK)
	ann.Must(t, "GET /whoami", nil)
	token("retire", shell.ExitOK)
	if status, answer := ann.Ask(t, "GET /whoami", nil); status != http.StatusUnauthorized {
		t.Errorf("a retired token gets %d %v", status, answer)
	}
	webtest.Login(t, n.at().Web, "ann", "x").Must(t, "GET /whoami", nil)
}
