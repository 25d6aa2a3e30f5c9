// Package web serves the chat page, the console, the status board and the client library to browsers. Their sources are
// the other files of this directory; make web builds dist from them.
package web

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/accept"
)

// ChatPath is the address of the chat page.
const ChatPath = "/chat/"

// Addresses of the support widget. Other sites load the loader, which shows the panel in a frame.
const (
	loaderPath = "/support/loader.js"
	panelPath  = "/support/panel/"
)

// hashedPath has the files whose names contain a hash of their content.
const hashedPath = "/lib/hashed/"

// elementPaths are the element's scripts. Their later parts import them by these addresses.
var elementPaths = []string{"/lib/element.js", "/lib/live.js"}

// strict is the start of every content policy.
const strict = "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"

// closed is the content policy of a file that belongs to no page. It allows nothing.
const closed = strict + "; trusted-types 'none'"

// ownNode allows a page to load its own files and to reach its own node.
const ownNode = "; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src 'self'"

// chatApp allows the chat page to play files, to install as an app and to register its service worker. The address of a
// worker must come from a Trusted Types policy, and the page may create only that one.
const chatApp = "; media-src 'self' blob:; manifest-src 'self'; worker-src 'self'; trusted-types madang-worker"

// policies has the content policy of each page, by its directory. A new page runs no script until it has a row here.
var policies = map[string]string{
	ChatPath:           strict + ownNode + chatApp,
	consolePath:        closed + ownNode,
	"/examples/board/": closed + ownNode,
	"/examples/shop/":  closed + ownNode + "; frame-src 'self'",
	"/support/inbox/":  strict + ownNode + chatApp,
	panelPath:          closed + ownNode + "; media-src 'self' blob:",
}

// policyOf returns the content policy of a file.
func policyOf(name string) string {
	dir, _ := path.Split(name)
	return cmp.Or(policies[dir], closed)
}

// chatPages are the pages that connect to another node of the cluster when their own fails.
var chatPages = []string{ChatPath, "/examples/board/", "/support/inbox/", panelPath}

// nodeOrigin matches the origins that a content policy can name. It has no form for IPv6 addresses.
var nodeOrigin = regexp.MustCompile(`^https?://[a-z0-9-]+(\.[a-z0-9-]+)*(:\d{1,5})?$`)

// withNodes returns a policy that also allows connections to these origins, and pictures and media from them.
func withNodes(policy string, origins []string) string {
	var plain, sockets string
	for _, origin := range origins {
		if nodeOrigin.MatchString(origin) {
			plain += " " + origin
			sockets += " ws" + strings.TrimPrefix(origin, "http")
		}
	}
	return strings.NewReplacer(
		"connect-src 'self'", "connect-src 'self'"+plain+sockets,
		"img-src 'self'", "img-src 'self'"+plain,
		"media-src 'self'", "media-src 'self'"+plain,
	).Replace(policy)
}

//go:embed dist
var dist embed.FS

// brotliSuffix marks the compressed copy of a file. The build makes it, because Brotli takes a second for a large
// script.
const brotliSuffix = ".br"

// file is one built file. Each is read and compressed once, when it is first asked for.
type file struct {
	kind, tag       string
	plain           []byte
	gzipped, brotli []byte // empty if the file has no such form
	inline          string // the source of a content policy that allows the page's inline script; "" = it has none
}

// Pages serves the files under dist.
type Pages struct {
	files  map[string]func() *file
	panels map[string]string // content policy of the panel, by desk

	// Nodes returns the web origins of the cluster's nodes, always in the same order; nil = pages reach only their own.
	Nodes func() []string
}

// New returns the handler of all pages. origins has for each support desk the sites that may show its panel.
func New(origins map[string][]string) *Pages {
	p := &Pages{files: map[string]func() *file{}, panels: map[string]string{}}
	for desk, sites := range origins {
		ancestors := strings.Join(append([]string{"frame-ancestors 'self'"}, sites...), " ")
		p.panels[desk] = strings.Replace(policies[panelPath], "frame-ancestors 'none'", ancestors, 1)
	}
	_ = fs.WalkDir(dist, "dist", func(name string, d fs.DirEntry, _ error) error { // an embedded directory has no errors
		if !d.IsDir() && name != "dist"+statusPage && path.Ext(name) != brotliSuffix {
			p.files[strings.TrimPrefix(name, "dist")] = sync.OnceValue(func() *file { return read(name) })
		}
		return nil
	})
	return p
}

func read(name string) *file {
	plain, _ := dist.ReadFile(name)
	sum := sha256.Sum256(plain)
	var small bytes.Buffer
	w, _ := gzip.NewWriterLevel(&small, gzip.BestCompression)
	_, _ = w.Write(plain)
	_ = w.Close() // a buffer accepts everything
	brotli, _ := dist.ReadFile(name + brotliSuffix)
	return &file{
		kind: contentTypeOf(name), tag: hex.EncodeToString(sum[:12]), plain: plain, gzipped: small.Bytes(), brotli: brotli,
		inline: inlineSource(name, plain),
	}
}

// inlineSource returns the hash of a page's inline script as a source of a content policy, or "" without such a script.
func inlineSource(name string, content []byte) string {
	_, rest, found := bytes.Cut(content, []byte("<script>"))
	if !found || path.Ext(name) != ".html" {
		return ""
	}
	script, _, _ := bytes.Cut(rest, []byte("</script>"))
	sum := sha256.Sum256(script)
	return " 'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// elementAlias answers a request for the element with a query, which sites add to avoid caches. Browsers would
// otherwise run the element's code twice, once for each address.
func elementAlias(name string) *file {
	return &file{kind: contentTypeOf(name), tag: "alias", plain: []byte(`export * from "./` + path.Base(name) + `"`)}
}

// contentTypeOf returns the media type of a file. Go knows that of a manifest only where the system lists it.
func contentTypeOf(name string) string {
	if path.Ext(name) == ".webmanifest" {
		return "application/manifest+json"
	}
	return mime.TypeByExtension(path.Ext(name))
}

// Has reports whether a page or one of its files answers the request. A browser that opens "/" is sent to the chat page;
// other programs get there what the API says.
func (p *Pages) Has(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	name := r.URL.Path
	if name == "/" {
		return strings.Contains(r.Header.Get("Accept"), "text/html")
	}
	return p.files[name] != nil || p.files[name+"index.html"] != nil || p.files[name+"/index.html"] != nil
}

// ServeHTTP answers a request for which Has reported true.
func (p *Pages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Path
	switch {
	case name == "/":
		redirect(w, strings.TrimPrefix(ChatPath, "/"))
		return
	case slices.Contains(elementPaths, name) && r.URL.RawQuery != "":
		elementAlias(name).serve(w, r, name, closed)
		return
	case p.files[name] != nil:
	case strings.HasSuffix(name, "/"):
		name += "index.html"
	default: // the page's own links need the slash
		redirect(w, strings.TrimSuffix(path.Base(name)+"/?"+r.URL.RawQuery, "?"))
		return
	}
	policy := policyOf(name)
	if name == panelPath+"index.html" {
		policy = cmp.Or(p.panels[r.URL.Query().Get("desk")], policy)
	}
	if dir, base := path.Split(name); p.Nodes != nil && base == "index.html" && slices.Contains(chatPages, dir) {
		policy = withNodes(policy, p.Nodes())
	}
	p.files[name]().serve(w, r, name, policy)
}

// serve sends the file with a content policy, and with the headers that its name under dist selects.
func (f *file) serve(w http.ResponseWriter, r *http.Request, name, policy string) {
	h := w.Header()
	h.Set("Content-Type", f.kind)
	// A cache asks each time whether its copy is still the newest. Fastly obeys only the max-age.
	h.Set("Cache-Control", "no-cache, max-age=0")
	if strings.HasPrefix(name, hashedPath) {
		h.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	h.Set("Content-Security-Policy", strings.Replace(policy, "script-src 'self'", "script-src 'self'"+f.inline, 1))
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	if strings.HasPrefix(name, "/lib/") || name == loaderPath { // pages of other origins may import these
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	}
	h.Set("Vary", "Accept-Encoding")
	body, tag := f.plain, f.tag
	if path.Ext(name) == ".html" { // its policy changes with the nodes, and a cache may keep the old header after a 304
		tag += fmt.Sprintf("-%08x", crc32.ChecksumIEEE([]byte(policy)))
	}
	switch accepted := r.Header.Get("Accept-Encoding"); {
	case len(f.brotli) > 0 && accept.Encoding(accepted, "br"):
		body, tag = f.brotli, tag+"-br"
		h.Set("Content-Encoding", "br")
	case len(f.gzipped) > 0 && len(f.gzipped) < len(f.plain) && accept.Encoding(accepted, "gzip"):
		body, tag = f.gzipped, tag+"-gz"
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("ETag", `"`+tag+`"`)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}

// redirect sends the browser to a relative address, since a proxy may serve the node under another path.
func redirect(w http.ResponseWriter, to string) {
	w.Header().Set("Location", to)
	w.Header().Set("Cache-Control", "private, no-store")
	w.WriteHeader(http.StatusFound)
}
