package api

import (
	"net/http"
	"strings"

	"github.com/madang-chat/madang/protocol/problem"
)

// MQTTPath is the path for MQTT over WebSocket.
const MQTTPath = "/mqtt"

// PollPath is the path for MQTT over HTTP.
const PollPath = MQTTPath + "/http"

// Front is the handler of the web port. It passes MQTTPath, and MQTT handshakes for "/", to MQTT, the addresses of pages
// to Pages, and everything else to the API. It does not use http.ServeMux, which redirects paths that are not clean, and thereby turns a POST into a GET.
type Front struct {
	MQTT  http.Handler
	Polls http.Handler // answers PollPath; nil = the API does
	API   http.Handler

	// Pages answers the requests for which its method Has reports true; nil = this node serves no pages.
	Pages interface {
		http.Handler
		Has(r *http.Request) bool
	}

	// AllowHost reports whether a request with this Host header is meant for this node; nil = always. It protects nodes
	// without authentication against DNS rebinding. In that attack a web page lets its own name point to this machine,
	// and the browser then treats the node as the page's origin.
	AllowHost func(host string) bool
}

// ServeHTTP passes the request to MQTT or to the API.
func (f *Front) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch {
	case f.AllowHost != nil && !f.AllowHost(r.Host):
		RefuseHost(w, r.Host)
	case r.URL.Path == MQTTPath, r.URL.Path == "/" && asksForMQTT(r):
		f.MQTT.ServeHTTP(w, r)
	case f.Polls != nil && r.URL.Path == PollPath:
		f.Polls.ServeHTTP(w, r)
	case f.Pages != nil && f.Pages.Has(r):
		f.Pages.ServeHTTP(w, r)
	case f.Pages == nil && isPagePath(r.URL.Path):
		refusePage(w)
	default:
		f.API.ServeHTTP(w, r)
	}
}

// isPagePath reports whether a path belongs to the built-in pages or to the library for browsers.
func isPagePath(path string) bool {
	dir, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return dir == "lib" || dir == "chat" || dir == "console" || dir == "support"
}

// refusePage explains why a node serves no pages.
func refusePage(w http.ResponseWriter) {
	securityHeaders(w.Header())
	w.Header().Set("Access-Control-Allow-Origin", "*") // otherwise a browser blames CORS, and hides the response
	writeProblem(w, problem.New(problem.NotFound,
		"This node serves no pages and no /lib/; set listeners.web.pages to true."))
}

// asksForMQTT reports whether a request is a WebSocket handshake for MQTT. Several libraries use the path "/" by default.
func asksForMQTT(r *http.Request) bool {
	return strings.EqualFold(r.Header.Get("Upgrade"), "websocket") &&
		strings.Contains(strings.ToLower(r.Header.Get("Sec-Websocket-Protocol")), "mqtt")
}

// RefuseHost answers a request whose Host is not a name of this node.
func RefuseHost(w http.ResponseWriter, host string) {
	securityHeaders(w.Header())
	writeProblem(w, withStatus(problem.New(problem.Forbidden, "This node trusts every client, so it refuses "+
		"the host name %.100q, which a foreign web page could point at it: use localhost or the address, or add the name to "+
		"listeners.web.origins, or require a login (auth.users_file, auth.jwt).", host), http.StatusMisdirectedRequest))
}

// WriteProblem answers a request outside the API with p.
func WriteProblem(w http.ResponseWriter, p *problem.Problem) { writeProblem(w, p) }

// Refuse answers a request outside the API, such as a WebSocket handshake, with a status and a reason.
func Refuse(w http.ResponseWriter, status int, why string) {
	code := problem.BadPayload
	switch status {
	case http.StatusUnauthorized:
		code = problem.Unauthenticated
	case http.StatusForbidden:
		code = problem.Forbidden
	case http.StatusGone:
		code = problem.NotFound
	case http.StatusMethodNotAllowed, http.StatusUpgradeRequired:
		code = problem.Unsupported
	case http.StatusTooManyRequests:
		code = problem.RateLimited
	case http.StatusServiceUnavailable, http.StatusFailedDependency:
		code = problem.NoQuorum
	case http.StatusInternalServerError:
		code = problem.Internal
	}
	securityHeaders(w.Header())
	writeProblem(w, withStatus(problem.New(code, "%s", why), status))
}
