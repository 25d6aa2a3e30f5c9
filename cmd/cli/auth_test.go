package cli

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/madang-chat/madang/cmd/cli/shell"
)

func TestAuthCheckFailsForAServiceThatAdmitsEverybody(t *testing.T) {
	t.Parallel()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }))
	defer echo.Close()
	var out bytes.Buffer
	args := "auth check ann --set auth.http.format=mosquitto-status --set auth.http.allow_private=true --set auth.http.url=" + echo.URL
	code := Program{}.Run(t.Context(), strings.Fields(args), strings.NewReader("hunter<2>\n"), &out, &out)
	if said := out.String(); code != shell.ExitFailure || !strings.Contains(said, "admitted too") || strings.Contains(said, "hunter") {
		t.Errorf("code %d:\n%s", code, said)
	}
}
