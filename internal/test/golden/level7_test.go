//go:build real

package golden_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/oidctest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// talkAtLevel7 stores what a raid leaves in a room.
func talkAtLevel7(t *testing.T, n *process.Node) {
	admin := webtest.Login(t, n.Web, "admin", "x")
	webCall(t, admin, "PUT /rooms/arena",
		`{"kind":"public","guest":"read","no_repeats":true,"members":[{"user":"host","role":"operator"}]}`)
	post(t, webtest.Login(t, n.Web, "raider", "x"), "arena", `{"data":{"text":"spam"}}`)
	webCall(t, admin, "POST /rooms/arena/clear-messages", `{"seconds":300}`)
	post(t, webtest.Login(t, n.Web, "fan", "x"), "arena", `{"data":{"text":"after the raid"}}`)
	webCall(t, admin, "POST /rooms/arena/mute", `{"user":"raider","reason":"flood"}`)
	webCall(t, admin, "POST /rooms/arena/min-level", `{"level":2}`)
}

// checkRecordsOfLevel7 looks for the values that talkAtLevel7 stored.
func checkRecordsOfLevel7(t *testing.T, n *process.Node, _ *Data) {
	t.Helper()
	expectParts(t, n, []Answer{
		{"fan", "/rooms/arena", `"no_repeats":true`},
		{"fan", "/rooms/arena", `"min_level":2`},
		{"fan", "/rooms/arena/messages", `after the raid`},
		{"fan", "/rooms/arena/messages?after=0&view=log", `"event":"cleared"`},
		{"raider", "/rooms/arena", `"mute_reason":"flood"`},
	})
}

// signOn stores a login of single sign-on, with the provider's refresh token, and returns the user's id.
func signOn(t *testing.T, n *process.Node, p *oidctest.Provider) string {
	const subject = "auth0|64f1c2"
	p.SetUser(subject, oidctest.Claims{"name": "Mia Park", "groups": []string{"staff"}})
	page := webtest.Caller{Addr: n.Web}
	attempt := page.Must(t, "POST /auth/oidc/start", map[string]any{"page": oidctest.Site + "/chat/"})
	query := p.Authorize(t, attempt["url"].(string), subject)
	callback := "http://" + n.Web + "/api/v1/auth/oidc/callback?" + query.Encode()
	login := page.Must(t, "POST /auth/oidc/finish",
		map[string]any{"code": codeOf(t, callback), "verifier": attempt["verifier"], "device": "laptop"})
	return login["user"].(string)
}

// codeOf returns the code with which the callback sends a browser back to its page.
func codeOf(t *testing.T, callback string) string {
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, callback, nil)
	response, err := webtest.Client.Transport.RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	_, fragment, _ := strings.Cut(response.Header.Get("Location"), "#")
	values, _ := url.ParseQuery(fragment)
	return values.Get("code")
}
