package logins

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

type object = map[string]any

const (
	mia  = "auth0|64f1c2"
	joon = "https://id.example.com/users/7"
)

// startProvider returns a provider with the admin mia and the user joon, and the options of its nodes.
func startProvider(t *testing.T, set ...string) (*oidctest.Provider, testcluster.Options) {
	t.Helper()
	p := oidctest.Start(t)
	p.SetUser(mia, object{"name": "Mia Park", "groups": []string{"staff", "admins"}})
	p.SetUser(joon, object{"preferred_username": "admin", "groups": []string{"staff"}})
	own := []string{"cluster.secret_file=" + writeFile(t, "a secret of the cluster in a test"), "limits.register_rate=0"}
	return p, testcluster.Options{Prod: true, Set: slices.Concat(p.Settings(), own, set)}
}

func writeFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func ssoAt(n *testcluster.Node, token string) webtest.Caller {
	return webtest.Caller{Addr: n.At().Web, Token: token}
}

// begin starts a login on the chat page, and returns its URL, state and verifier.
func begin(t *testing.T, n *testcluster.Node) (loginURL, state, verifier string) {
	t.Helper()
	attempt := ssoAt(n, "").Must(t, "POST /auth/oidc/start", object{"page": oidctest.Site + "/chat/"})
	return attempt["url"].(string), attempt["state"].(string), attempt["verifier"].(string)
}

// callback returns the address to which a node sends the browser, or "" if it refuses.
func callback(t *testing.T, n *testcluster.Node, query url.Values) string {
	t.Helper()
	address := "http://" + n.At().Web + "/api/v1/auth/oidc/callback?" + query.Encode()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, address, nil)
	response, err := webtest.Client.Transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	return response.Header.Get("Location")
}

// authorize takes a browser to the provider and back, and returns the params with which the page finishes the login.
func authorize(t *testing.T, p *oidctest.Provider, first, second *testcluster.Node, subject string) object {
	t.Helper()
	loginURL, state, verifier := begin(t, first)
	page, fragment, _ := strings.Cut(callback(t, second, p.Authorize(t, loginURL, subject)), "#")
	response, _ := url.ParseQuery(fragment)
	if page != oidctest.Site+"/chat/" || response.Get("sso") != state {
		t.Fatalf("the callback leads to %s#%s", page, fragment)
	}
	return object{"code": response.Get("code"), "verifier": verifier, "device": "laptop"}
}

const finish = "POST /auth/oidc/finish"

// ssoLogin is the state of a page.
type ssoLogin struct{ user, token, renewal string }

func loginOf(response object) *ssoLogin {
	l := &ssoLogin{}
	l.user, _ = response["user"].(string)
	l.token, _ = response["token"].(string)
	l.renewal, _ = response["renewal"].(string)
	return l
}

func logIn(t *testing.T, p *oidctest.Provider, n *testcluster.Node, subject string) *ssoLogin {
	t.Helper()
	return loginOf(ssoAt(n, "").Must(t, finish, authorize(t, p, n, n, subject)))
}

// renew rotates the refresh token as a page does, and returns the status and the response.
func (l *ssoLogin) renew(t *testing.T, n *testcluster.Node) (int, object) {
	t.Helper()
	status, response := ssoAt(n, "").Ask(t, "POST /auth/renew", object{"renewal": l.renewal, "rotate": true})
	if status == http.StatusOK {
		next := loginOf(response)
		l.token, l.renewal = next.token, next.renewal
	}
	return status, response
}

func (l *ssoLogin) mustRenew(t *testing.T, n *testcluster.Node) {
	t.Helper()
	if status, response := l.renew(t, n); status != http.StatusOK {
		t.Fatalf("renew: %d %v", status, response)
	}
}

func (l *ssoLogin) whoami(t *testing.T, n *testcluster.Node) object {
	t.Helper()
	return ssoAt(n, l.token).Must(t, "GET /whoami", nil)
}

func expectRefusal(t *testing.T, c webtest.Caller, op string, params object, wantStatus int, wantText string) {
	t.Helper()
	status, response := c.Ask(t, op, params)
	detail, _ := response["detail"].(string)
	if status != wantStatus || !strings.Contains(detail, wantText) {
		t.Errorf("%s: %d %v, want %d with %q", op, status, response, wantStatus, wantText)
	}
}

func (l *ssoLogin) addPush(t *testing.T, n *testcluster.Node) {
	t.Helper()
	ssoAt(n, l.token).Must(t, "PUT /me/devices/{device}/push",
		object{"device": "laptop", "provider": "fcm", "token": l.user})
}

func (l *ssoLogin) hasPush(t *testing.T, n *testcluster.Node) bool {
	t.Helper()
	devices, err := n.Store().PushDevices("chat", l.user)
	if err != nil {
		t.Fatal(err)
	}
	return len(devices) > 0
}
