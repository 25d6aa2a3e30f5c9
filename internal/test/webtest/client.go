package webtest

import (
	"io"
	"net/http"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// Client opens a new connection for each request, and closes it afterwards. Tests must not use http.DefaultClient:
// parallel tests share its connections, and every httptest.Server closes them when it stops.
var Client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: -1, DialContext: sim.Dial}}

// Get returns the status and the body of the response to a GET request.
func Get(t testing.TB, url string) (status int, body string) {
	t.Helper()
	resp, err := Client.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatalf("%s: %v", url, err)
	}
	return resp.StatusCode, string(b)
}
