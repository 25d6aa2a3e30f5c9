package cli

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/node/config"
)

// operator runs commands with a saved login and an installed configuration in a directory of the test.
type operator struct {
	Program
	t *testing.T
}

func newOperator(t *testing.T) operator {
	t.Setenv("MADANG_TOKEN", "")
	t.Setenv("MADANG_SERVER", "")
	dir := t.TempDir()
	return operator{Program{loginFile: dir + "/madang/login.json", installedConfig: filepath.Join(dir, "madang.yaml")}, t}
}

// expect runs a command line with the password x on stdin. It checks the exit code and a part of the output.
func (o operator) expect(line string, code int, part string) (stdout string) {
	o.t.Helper()
	var out, errOut bytes.Buffer
	if got := o.Run(o.t.Context(), strings.Fields(line), strings.NewReader("x\n"), &out, &errOut); got != code {
		o.t.Fatalf("%s: exit code %d, want %d\n%s", line, got, code, &errOut)
	}
	if !strings.Contains(out.String()+errOut.String(), part) {
		o.t.Errorf("%s: the output lacks %q:\n%s%s", line, part, &out, &errOut)
	}
	return out.String()
}

// logInToMock logs in to a server that passes all other requests to handle, and returns its URL.
func (o operator) logInToMock(handle http.HandlerFunc) string {
	mux := http.NewServeMux()
	mux.Handle("/", handle)
	mux.HandleFunc("/api/v1/auth/login", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"token":"saved","renewal":"r","expires_at":%d}`, clock.UnixMilli()+3_600_000)
	})
	server := httptest.NewServer(mux)
	o.t.Cleanup(server.Close)
	o.expect("login --user admin --server "+server.URL, shell.ExitOK, "Saved the login")
	return server.URL
}

func TestSavedLoginReachesNoOtherServer(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("the other server got %s", r.URL)
	}))
	defer other.Close()
	o := newOperator(t)
	own := o.logInToMock(http.RedirectHandler(other.URL, http.StatusTemporaryRedirect).ServeHTTP)
	o.expect("cluster leader", shell.ExitFailure, "redirects to "+other.URL)
	o.expect("cluster leader --server "+other.URL, shell.ExitUsage, "the saved one is for "+own)
	t.Setenv("MADANG_SERVER", other.URL)
	o.expect("logout", shell.ExitFailure, "try again")
	o.expect("cluster leader", shell.ExitUsage, "the saved one is for "+own)
}

// The mock has no majority, so it renews no token. It names the token of a request as its leader.
func TestFlagsAndVariablesWinOverSavedLogin(t *testing.T) {
	o := newOperator(t)
	server := o.logInToMock(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintf(w, `{"leader":%q}`, r.Header.Get("Authorization"))
	})
	o.expect("cluster leader", shell.ExitOK, "Bearer saved")
	o.expect("cluster leader --server "+server+"/", shell.ExitOK, "Bearer saved")
	o.expect("cluster leader --token=", shell.ExitUsage, "no login")
	o.expect("cluster leader --token flag --server "+server, shell.ExitOK, "Bearer flag")
	t.Setenv("MADANG_TOKEN", "variable")
	o.expect("cluster leader --server "+server, shell.ExitOK, "Bearer variable")
	// The error of --cafile shows the chosen server without a request to it.
	o.expect("cluster leader --cafile ca.pem", shell.ExitUsage, "--server is "+defaultServer)
}

func TestExpiredTokenIsRenewed(t *testing.T) {
	server := newOperator(t).logInToMock(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"token":"new"}`) })
	l := savedLogin{Server: server, Tokens: accounts.Token{Token: "expired", Renewal: "r"}}
	if err := l.renew(t.Context(), l.client()); err != nil {
		t.Fatal(err)
	}
	if l.Tokens.Token != "new" {
		t.Errorf("the token is %q", l.Tokens.Token)
	}
}

func TestOwnURL(t *testing.T) {
	for _, tt := range []struct{ bind, cert, advertise, want string }{
		{"10.0.0.1:8080", "", "wss://chat.example/mqtt", "http://10.0.0.1:8080"},
		{"[::]:8443", "cert", "", "https://localhost:8443"},
		{":8443", "cert", "chat.example:8443", "https://chat.example:8443"},
		{":8443", "cert", "wss://chat.example/mqtt", "https://chat.example"},
	} {
		var l config.Listeners
		l.Web.Bind, l.Web.CertFile, l.Advertise.Web = tt.bind, tt.cert, tt.advertise
		if got := ownURL(&l); got != tt.want {
			t.Errorf("%+v: got %s", tt, got)
		}
	}
}
