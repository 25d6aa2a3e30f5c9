package web

import (
	"net/http"
	"strings"
	"sync"
)

const (
	consolePath = "/console/"
	statusPage  = consolePath + "status.html" // it reads from the ops listener, so only that listener serves it
)

// Status serves the status page of the ops listener at "/", and its files beside it. They contain no data of the node.
type Status struct{ files map[string]func() *file }

// NewStatus returns the handler of the status page.
func NewStatus() *Status {
	s := &Status{files: map[string]func() *file{}}
	for _, base := range []string{"status.html", "status.js", "shared.js", "en.js", "ko.js", "style.css", "icon.svg"} {
		s.files[consolePath+base] = sync.OnceValue(func() *file { return read("dist" + consolePath + base) })
	}
	return s
}

// Has reports whether the page or one of its files answers the request. Only a browser gets the page.
func (s *Status) Has(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	if r.URL.Path == "/" {
		return strings.Contains(r.Header.Get("Accept"), "text/html")
	}
	return s.files[statusFile(r)] != nil
}

// ServeHTTP answers a request for which Has reported true.
func (s *Status) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := statusFile(r)
	s.files[name]().serve(w, r, name, policyOf(name))
}

// statusFile returns the name under dist of the file that a request asks for.
func statusFile(r *http.Request) string {
	if r.URL.Path == "/" {
		return statusPage
	}
	return consolePath + strings.TrimPrefix(r.URL.Path, "/")
}
