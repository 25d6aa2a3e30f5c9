package ops

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// isProbe reports whether a request is for /livez or /readyz. Proxies and supervisors send these without a login.
func isProbe(r *http.Request) bool {
	return (r.Method == http.MethodGet || r.Method == http.MethodHead) && (r.URL.Path == "/livez" || r.URL.Path == "/readyz")
}

// checks returns the checks that a probe asks for.
func (o *handler) checks(r *http.Request) []Check {
	if r.URL.Path == "/livez" {
		return o.cfg.Node.Live(r.Context())
	}
	checks := o.cfg.Node.Ready(r.Context())
	if r.URL.Query().Has("leader") {
		checks = append(checks, o.cfg.Node.Leader())
	}
	if r.URL.Query().Has("capacity") {
		checks = append(checks, o.cfg.Node.Capacity())
	}
	return checks
}

func (o *handler) probe(w http.ResponseWriter, r *http.Request) { writeChecks(w, r, o.checks(r)) }

// writeStatus answers a probe without a login. It gives no reasons, since they name paths and nodes.
func writeStatus(w http.ResponseWriter, checks []Check) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	text := "ok"
	if slices.ContainsFunc(checks, func(c Check) bool { return c.Err != nil }) {
		text = "not ok"
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	fmt.Fprintln(w, text)
}

// writeChecks answers 200 if all checks are met, else 503. It lists the failed checks, and with ?verbose also the
// others.
func writeChecks(w http.ResponseWriter, r *http.Request, checks []Check) {
	var b strings.Builder
	status, failed := http.StatusOK, 0
	for _, c := range checks {
		if c.Err != nil {
			failed++
			fmt.Fprintf(&b, "[-]%s: %s\n", c.Name, c.Err)
		} else if r.URL.Query().Has("verbose") {
			fmt.Fprintf(&b, "[+]%s ok\n", c.Name)
		}
	}
	if failed > 0 {
		status = http.StatusServiceUnavailable
		fmt.Fprintf(&b, "%d of %d checks failed\n", failed, len(checks))
		w.Header().Set("Retry-After", "1")
	} else {
		b.WriteString("ok\n")
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(b.String())) // ignore an error: the client is gone
}
