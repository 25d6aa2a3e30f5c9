package web

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// get asks for a file as a browser does. Each header has the form "Name: value".
func get(t *testing.T, p *Pages, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, path, http.NoBody)
	for _, h := range headers {
		name, value, _ := strings.Cut(h, ": ")
		r.Header.Set(name, value)
	}
	if !p.Has(r) {
		t.Fatalf("%s is not answered here", path)
	}
	w := httptest.NewRecorder()
	p.ServeHTTP(w, r)
	return w
}

var scriptHash = regexp.MustCompile(` 'sha256-[\w+/]{43}='`)

// withoutHash returns the content policy of an answer without the hash of the page's inline script.
func withoutHash(h http.Header) string {
	return scriptHash.ReplaceAllString(h.Get("Content-Security-Policy"), "")
}

func TestPages(t *testing.T) {
	p := New(nil)
	for path, kind := range map[string]string{
		"/chat/": "text/html", "/examples/board/": "text/html", "/chat/worker.js": "text/javascript",
		"/lib/madang-chat.js": "text/javascript",
		"/lib/mqtt.js":        "text/javascript", "/console/style.css": "text/css", "/console/icon.svg": "image/svg+xml",
	} {
		w := get(t, p, path, "Accept-Encoding: gzip, br;q=0")
		h := w.Header()
		if w.Code != http.StatusOK || !strings.HasPrefix(h.Get("Content-Type"), kind) || withoutHash(h) != policyOf(path) {
			t.Errorf("%s: %d %v", path, w.Code, h)
		}
		var body io.Reader = w.Body
		if h.Get("Content-Encoding") == "gzip" {
			z, err := gzip.NewReader(w.Body)
			if err != nil {
				t.Fatal(err)
			}
			body = z
		}
		unpacked, err := io.ReadAll(body)
		if plain := get(t, p, path).Body.String(); err != nil || plain != string(unpacked) || plain == "" {
			t.Errorf("%s has %d bytes, unpacked %d, %v", path, len(plain), len(unpacked), err)
		}
		again := get(t, p, path, "Accept-Encoding: gzip", "If-None-Match: "+h.Get("ETag"))
		if again.Code != http.StatusNotModified {
			t.Errorf("%s is sent again: %d", path, again.Code)
		}
	}
	if own := get(t, p, "/chat/").Header().Get("Access-Control-Allow-Origin"); own != "" {
		t.Errorf("other origins may read the chat page: %q", own)
	}
	if shared := get(t, p, "/lib/madang-chat.js").Header().Get("Access-Control-Allow-Origin"); shared != "*" {
		t.Errorf("pages of other origins cannot import the library: %q", shared)
	}
}

func TestBrotliHasItsOwnTagAndNoAddress(t *testing.T) {
	const name, both = "/lib/madang-chat.js", "Accept-Encoding: gzip, deflate, br, zstd"
	p := New(nil)
	built, err := dist.ReadFile("dist" + name + brotliSuffix)
	w := get(t, p, name, both)
	if err != nil || w.Header().Get("Content-Encoding") != "br" || w.Body.String() != string(built) {
		t.Errorf("%d bytes with %v, want the %d of the build: %v", w.Body.Len(), w.Header(), len(built), err)
	}
	cached := "If-None-Match: " + w.Header().Get("ETag")
	if code := get(t, p, name, both, cached).Code; code != http.StatusNotModified {
		t.Errorf("the file is sent again: %d", code)
	}
	if code := get(t, p, name, "Accept-Encoding: gzip", cached).Code; code != http.StatusOK {
		t.Errorf("a cache may use Brotli for a client without it: %d", code)
	}
	if p.Has(httptest.NewRequest(http.MethodGet, name+brotliSuffix, http.NoBody)) {
		t.Error("the compressed copy has an address")
	}
}

func TestEachPageHasItsPolicy(t *testing.T) {
	p := New(nil)
	for name := range p.files {
		policy := withoutHash(get(t, p, name).Header())
		isPage := strings.HasSuffix(name, "/index.html")
		if !strings.HasPrefix(policy, "default-src 'none'; ") || strings.Contains(policy, "unsafe") ||
			isPage && !strings.Contains(policy, "script-src 'self';") || strings.HasPrefix(name, "/lib/") && policy != closed {
			t.Errorf("%s has the policy %q", name, policy)
		}
	}
}

func TestOnlyAppsHaveAWorker(t *testing.T) {
	p := New(nil)
	for name := range p.files {
		policy := get(t, p, name).Header().Get("Content-Security-Policy")
		want, isApp := "trusted-types 'none'", strings.HasPrefix(name, ChatPath) || strings.HasPrefix(name, "/support/inbox/")
		if isApp {
			want = "trusted-types madang-worker"
		}
		directives := strings.Split(policy, "; ")
		if !slices.Contains(directives, want) || !slices.Contains(directives, "require-trusted-types-for 'script'") ||
			slices.Contains(directives, "worker-src 'self'") != isApp {
			t.Errorf("%s has the policy %q", name, policy)
		}
	}
}

// Only browsers are sent from the address of the node to the chat page. The addresses are relative, for proxies that
// serve the node under a path.
func TestRedirects(t *testing.T) {
	p := New(nil)
	for path, want := range map[string]string{"/": "chat/", "/chat": "chat/", "/examples/board": "board/"} {
		if w := get(t, p, path, "Accept: text/html,*/*;q=0.8"); w.Code != http.StatusFound || w.Header().Get("Location") != want {
			t.Errorf("%s: %d to %q, want %q", path, w.Code, w.Header().Get("Location"), want)
		}
	}
	for _, r := range []*http.Request{
		httptest.NewRequest(http.MethodGet, "/", http.NoBody), httptest.NewRequest(http.MethodPost, "/chat/", http.NoBody),
		httptest.NewRequest(http.MethodGet, "/chat/../api/docs", http.NoBody), httptest.NewRequest(http.MethodGet, "/api/v1/rooms", http.NoBody),
		httptest.NewRequest(http.MethodGet, "/web.go", http.NoBody), httptest.NewRequest(http.MethodGet, "/chat/none.js", http.NoBody),
	} {
		if p.Has(r) {
			t.Errorf("%s %s is taken from the API", r.Method, r.URL)
		}
	}
}

func TestOnlyADesksSitesFrameThePanel(t *testing.T) {
	p := New(map[string][]string{"shop": {"https://shop.example"}, "help": nil})
	for _, name := range []string{panelPath + "index.html", loaderPath, "/support/inbox/index.html"} {
		p.files[name] = func() *file { return &file{} }
	}
	for path, want := range map[string]string{
		panelPath + "?desk=shop": "'self' https://shop.example", panelPath + "?desk=help": "'self'", panelPath + "?desk=none": "'none'",
		panelPath: "'none'", "/support/inbox/?desk=shop": "'none'", ChatPath + "?desk=shop": "'none'",
	} {
		if policy := get(t, p, path).Header().Get("Content-Security-Policy"); !strings.Contains(policy, "frame-ancestors "+want+";") {
			t.Errorf("%s has the policy %s", path, policy)
		}
	}
	if to := get(t, p, "/support/inbox?desk=shop").Header().Get("Location"); to != "inbox/?desk=shop" {
		t.Errorf("the redirect leads to %s", to)
	}
	if shared := get(t, p, loaderPath).Header().Get("Cross-Origin-Resource-Policy"); shared != "cross-origin" {
		t.Errorf("other sites cannot load the loader: %q", shared)
	}
}

func TestBrowsersKeepOnlyHashedFiles(t *testing.T) {
	p, hashed := New(nil), 0
	for name := range p.files {
		want := "no-cache, max-age=0"
		if strings.HasPrefix(name, hashedPath) {
			want = "public, max-age=31536000, immutable"
			hashed++
		}
		if got := get(t, p, name).Header().Get("Cache-Control"); got != want {
			t.Errorf("%s has Cache-Control %q, want %q", name, got, want)
		}
	}
	if hashed == 0 {
		t.Error("no file has a hash in its name")
	}
}

func TestChatPagesReachTheNodesOfTheCluster(t *testing.T) {
	p := New(nil)
	alone := get(t, p, ChatPath).Header().Get("ETag")
	p.Nodes = func() []string {
		return []string{"", "http://10.0.0.2:8080", "http://[::1]:8080", "http://a;script-src", "https://b.example"}
	}
	const nodes = "'self' http://10.0.0.2:8080 https://b.example"
	for _, path := range chatPages {
		directives := strings.Split(withoutHash(get(t, p, path).Header()), "; ")
		for _, want := range []string{
			"connect-src " + nodes + " ws://10.0.0.2:8080 wss://b.example", "img-src " + nodes + " blob:", "script-src 'self'",
		} {
			if !slices.Contains(directives, want) {
				t.Errorf("%s lacks %q in %q", path, want, directives)
			}
		}
	}
	if policy := withoutHash(get(t, p, consolePath).Header()); policy != policies[consolePath] {
		t.Errorf("the console has the policy %q", policy)
	}
	if again := get(t, p, ChatPath, "If-None-Match: "+alone); again.Code != http.StatusOK {
		t.Errorf("a browser keeps the page with the policy of other nodes: %d", again.Code)
	}
}
