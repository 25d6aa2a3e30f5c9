package web

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestStatusServesOnlyItsOwnFiles(t *testing.T) {
	s := NewStatus()
	for path, want := range map[string]bool{
		"/": true, "/status.js": true, "/shared.js": true, "/en.js": true, "/ko.js": true,
		"/style.css": true, "/icon.svg": true,
		"/console.js": false, "/index.html": false, "/cluster": false, "/metrics": false, "/../chat/chat.js": false,
	} {
		r := httptest.NewRequest(http.MethodGet, path, http.NoBody)
		r.Header.Set("Accept", "text/html")
		if has := s.Has(r); has != want {
			t.Errorf("Has(%s) = %t, want %t", path, has, want)
		}
	}
	if s.Has(httptest.NewRequest(http.MethodGet, "/", http.NoBody)) {
		t.Error("a program that asks for no HTML gets the page")
	}
	if New(nil).Has(httptest.NewRequest(http.MethodGet, statusPage, http.NoBody)) {
		t.Error("the web listener serves the status page, whose calls it lacks")
	}
}
