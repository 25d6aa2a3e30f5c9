package api

import (
	"context"
	"io"
	"mime"
	"net/http"
	"net/netip"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/accept"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// ServeHTTP answers all requests below /api.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if err := a.routes(); err != nil { // only with LazyRoutes
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	out := &response{ResponseWriter: w, answers: &a.budgets.answers, origin: limit.OriginOf(remoteAddr(r))}
	if room, isFirst := recentRoom(r); room != "" && a.cfg.CDN != nil {
		defer a.recover(out, r)
		a.serveRecent(out, r, room, isFirst)
		return
	}
	badMethod := overrideMethod(&r)
	a.trimSlash(&r)
	_, pattern := a.mux.Handler(r)
	way := a.carries[pattern]
	switch {
	case r.Body == nil || r.Body == http.NoBody:
		if way == upward {
			out.upload = &uploadBody{control: http.NewResponseController(w), err: io.EOF}
		}
	case way == upward:
		out.upload = newUploadBody(w, r)
		defer out.upload.finish(r)
		r = r.WithContext(r.Context())
		r.Body = decompress(encodingOf(r.Header), out.upload)
	case pattern == messageStreamRoute:
		w.Header().Set("Connection", "close") // an early answer must not wait for the rest of the body
		r = r.WithContext(r.Context())
		r.Body = decompress(encodingOf(r.Header), r.Body)
	case isImport(r):
		body := decompress(encodingOf(r.Header), &steady{r.Body, http.NewResponseController(w)})
		r = r.WithContext(r.Context())
		r.Body = body
	default:
		b := &body{
			ReadCloser: decompress(encodingOf(r.Header), r.Body), sent: r.Body, of: &a.budgets.bodies, origin: out.origin,
			left: a.mostOfBody(r.URL.Path), control: http.NewResponseController(w),
		}
		if r.ContentLength > b.left {
			b.left = -1
		}
		defer b.finish(r, a.cfg.Discard())
		r = r.WithContext(r.Context()) // net/http needs its own body in the original request
		r.Body = b
	}
	defer a.recover(out, r)
	securityHeaders(out.Header())
	if a.cors(out, r) {
		return
	}
	if badMethod != nil {
		writeProblem(out, badMethod)
		return
	}
	if pattern == "" || !cleanPath(r.URL.EscapedPath()) {
		writeProblem(out, a.noRoute(out, r))
		return
	}
	p := checkQuery(r.URL.RawQuery)
	if p == nil {
		p = checkEncoding(r.Header)
	}
	if p == nil && way == 0 {
		p = checkCharset(r.Header)
	}
	if p != nil {
		if p.Status == http.StatusUnsupportedMediaType {
			out.Header().Set("Accept-Encoding", encodings)
		}
		writeProblem(out, p)
		return
	}
	ctx := r.Context()
	if way == 0 && !isLong(r) && pattern != messageStreamRoute {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.cfg.Timeout)
		defer cancel()
	}
	if needsNode(r.URL.Path) && !a.ready(ctx) {
		writeProblem(out, problem.New(problem.NoQuorum, "This node is starting; try again.").After(retryStart))
		return
	}
	r = r.WithContext(ctx)
	r.URL = withoutCacheParam(r.URL)
	a.acceptBody(r, pattern)
	w = out
	if a.compressed[pattern] && accept.Encoding(r.Header.Get("Accept-Encoding"), "gzip") {
		w = &gzipWriter{ResponseWriter: out, compressor: a.compressor}
	}
	if a.cached[pattern] {
		tagged := &etagWriter{ResponseWriter: w, known: r.Header.Get("If-None-Match")}
		a.mux.ServeHTTP(tagged, r.WithContext(calls.WithVersion(r.Context(), &tagged.version)))
		return
	}
	a.mux.ServeHTTP(w, r)
}

// withoutCacheParam removes the parameter "_", with which jQuery and others keep browsers from using their cache.
func withoutCacheParam(u *url.URL) *url.URL {
	if !strings.Contains(u.RawQuery, "_=") { // nearly always: the query is parsed only once
		return u
	}
	query := u.Query()
	query.Del("_")
	without := *u
	without.RawQuery = query.Encode()
	return &without
}

// checkEncoding refuses bodies with an unknown compression.
func checkEncoding(h http.Header) *problem.Problem {
	if e := encodingOf(h); e != "" && e != "gzip" && e != "deflate" {
		return withStatus(problem.New(problem.Unsupported, "The Content-Encoding can be %s, not %.40s.", encodings, e), http.StatusUnsupportedMediaType)
	}
	return nil
}

// checkCharset refuses text that is not UTF-8.
func checkCharset(h http.Header) *problem.Problem {
	_, params, err := mime.ParseMediaType(h.Get("Content-Type"))
	c := params["charset"]
	if err == nil && c != "" && !slices.Contains([]string{"utf-8", "utf8", "us-ascii"}, strings.ToLower(c)) {
		return withStatus(problem.New(problem.Unsupported, "The charset must be UTF-8, not %.40s; convert it, and send charset=utf-8.", c), http.StatusUnsupportedMediaType)
	}
	return nil
}

// checkQuery refuses ambiguous queries: those with invalid escapes, a parameter without a value, or a parameter with
// two different values.
func checkQuery(raw string) *problem.Problem {
	if raw == "" {
		return nil
	}
	all, err := url.ParseQuery(raw)
	if err != nil {
		return problem.New(problem.BadPayload, "The query is not well formed.")
	}
	for part := range strings.SplitSeq(raw, "&") {
		if part != "" && !strings.Contains(part, "=") {
			return problem.New(problem.BadPayload, "query.%.40s has no value.", part)
		}
	}
	for name, values := range all {
		for _, v := range values[1:] {
			if v != values[0] {
				return problem.New(problem.BadPayload, "query.%.40s occurs twice; give it once.", name)
			}
		}
	}
	return nil
}

const retryStart = 2 * time.Second

func needsNode(p string) bool {
	return strings.HasPrefix(p, Base+"/") && p != Base+healthPath
}

// ready waits up to ReadyWait until the node is ready.
func (a *API) ready(ctx context.Context) bool {
	ready := a.cfg.Ready.Ready()
	select {
	case <-ready:
		return true
	default:
	}
	timer := time.NewTimer(a.cfg.ReadyWait)
	defer timer.Stop()
	select {
	case <-ready:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
}

// securityHeaders sets headers that forbid caches to store answers, and browsers to treat them as pages.
func securityHeaders(h http.Header) {
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "private, no-store")
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// cors answers preflight requests, and allows pages of accepted origins to read the answers. It never allows
// credentials, since tokens are sent in a header and there are no cookies.
func (a *API) cors(w http.ResponseWriter, r *http.Request) (answered bool) {
	origin := r.Header.Get("Origin")
	if origin == "" {
		return false
	}
	h := w.Header()
	h.Add("Vary", "Origin")
	preflight := r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
	if r.Header.Get("Sec-Fetch-Site") == "same-origin" { // also behind a proxy that changes the Host
		return false
	}
	if !a.cfg.AllowOrigin(origin, r.Host) {
		if preflight {
			writeProblem(w, problem.New(problem.Forbidden, "Pages of origin %.100q may not call this API: add it to listeners.web.origins.", origin))
		}
		return preflight
	}
	h.Set("Access-Control-Allow-Origin", origin)
	h.Set("Access-Control-Expose-Headers", "ETag, Retry-After")
	h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	if !preflight {
		return false
	}
	h.Set("Access-Control-Allow-Methods", "GET, POST, PUT, PATCH, DELETE")
	// Libraries add headers of their own, such as X-Requested-With. They have no effect here.
	h.Set("Access-Control-Allow-Headers", strings.Join(append([]string{"Authorization, Content-Type, Idempotency-Key, Last-Event-ID"},
		r.Header.Values("Access-Control-Request-Headers")...), ", "))
	h.Add("Vary", "Access-Control-Request-Headers")
	h.Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
	return true
}

// cleanPath reports whether the mux accepts the path unchanged. It would redirect any other path, which turns a POST
// into a GET.
func cleanPath(p string) bool {
	return path.Clean(p) == p || p != "/" && path.Clean(p)+"/" == p
}

// FindRoute reports whether mux has a route for the request. If only its method is wrong, allow has the header Allow.
func FindRoute(mux *http.ServeMux, r *http.Request) (found bool, allow string) {
	if !cleanPath(r.URL.EscapedPath()) {
		return false, ""
	}
	handler, pattern := mux.Handler(r)
	if pattern != "" {
		return true, ""
	}
	answer := &discard{header: http.Header{}}
	handler.ServeHTTP(answer, r)
	return false, answer.header.Get("Allow")
}

// noRoute returns the refusal for an unknown path, or for a method that the path does not have.
func (a *API) noRoute(w http.ResponseWriter, r *http.Request) *problem.Problem {
	if _, allow := FindRoute(a.mux, r); allow != "" {
		w.Header().Set("Allow", allow)
		return withStatus(problem.New(problem.Unsupported, "Method %s is not allowed here; use %s.", r.Method, allow), http.StatusMethodNotAllowed)
	}
	hint := ""
	if p, found := strings.CutSuffix(r.URL.Path, "/"); found && a.hasRoute(p, anyMethod...) {
		hint = " The path ends with a slash: add the missing id, or remove the slash."
	}
	return problem.New(problem.NotFound, "There is nothing at %s; %s lists all routes.%s", r.URL.Path, OpenAPIPath, hint)
}

// recover logs the panic of a handler and answers with an error without details.
func (a *API) recover(w *response, r *http.Request) {
	v := recover()
	if v == nil {
		return
	}
	if v == http.ErrAbortHandler { //nolint:errorlint // panic value, compared as net/http does
		panic(v)
	}
	a.panics.Record(a.log, "a request panicked", v, "method", r.Method, "path", r.URL.Path)
	if w.wrote {
		panic(http.ErrAbortHandler) // the client must notice that the answer is incomplete
	}
	writeProblem(w, problem.New(calls.Internal, ""))
}

// response records whether the answer has begun.
type response struct {
	http.ResponseWriter
	answers *transfers
	origin  netip.Addr
	upload  *uploadBody // nil if the request is not an upload
	visit   *visit      // nil if the request has no operation
	wrote   bool
}

func (w *response) begin() {
	if !w.wrote && w.upload != nil {
		w.upload.prepareAnswer(w.Header())
	}
	w.wrote = true
	w.visit.record()
}

func (w *response) WriteHeader(status int) {
	w.begin()
	w.ResponseWriter.WriteHeader(status)
}

func (w *response) Write(b []byte) (int, error) {
	w.begin()
	if len(b) >= largeAnswer {
		return w.answers.send(w.ResponseWriter, w.origin, b)
	}
	return w.ResponseWriter.Write(b)
}

// Unwrap returns the original writer, for http.ResponseController.
func (w *response) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// discard is a ResponseWriter that keeps only the header.
type discard struct {
	header http.Header
}

func (d *discard) Header() http.Header         { return d.header }
func (d *discard) WriteHeader(int)             {}
func (d *discard) Write(b []byte) (int, error) { return len(b), nil }
