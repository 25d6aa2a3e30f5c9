// Package web serves the chat page, the console, the status board and the client library to browsers. Their sources are
// the other files of this directory; make web builds dist from them.
package web

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

// ChatPath is the address of the chat page.
const ChatPath = "/chat/"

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
}

// policyOf returns the content policy of a file.
func policyOf(name string) string {
	dir, _ := path.Split(name)
	return cmp.Or(policies[dir], closed)
}

//go:embed dist
var dist embed.FS

// file is one built file. Each is read and compressed once, when it is first asked for.
type file struct {
	kind, tag    string
	plain, small []byte
}

// Pages serves the files under dist.
type Pages struct{ files map[string]func() *file }

// New returns the handler of all pages.
func New() *Pages {
	p := &Pages{files: map[string]func() *file{}}
	_ = fs.WalkDir(dist, "dist", func(name string, d fs.DirEntry, _ error) error { // an embedded directory has no errors
		if !d.IsDir() && name != "dist"+statusPage {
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
	return &file{kind: contentTypeOf(name), tag: hex.EncodeToString(sum[:12]), plain: plain, small: small.Bytes()}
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
	case p.files[name] != nil:
	case strings.HasSuffix(name, "/"):
		name += "index.html"
	default: // the page's own links need the slash
		redirect(w, path.Base(name)+"/")
		return
	}
	p.files[name]().serve(w, r, name)
}

// serve sends the file with the headers that its name under dist selects.
func (f *file) serve(w http.ResponseWriter, r *http.Request, name string) {
	h := w.Header()
	h.Set("Content-Type", f.kind)
	h.Set("Cache-Control", "no-cache") // the browser asks each time whether its copy is still the newest
	h.Set("Content-Security-Policy", policyOf(name))
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	if strings.HasPrefix(name, "/lib/") { // pages of other origins may import the library
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	}
	h.Set("Vary", "Accept-Encoding")
	body, tag := f.plain, `"`+f.tag+`"`
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") && len(f.small) < len(f.plain) {
		body, tag = f.small, `"`+f.tag+`-gz"`
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("ETag", tag)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}

// redirect sends the browser to a relative address, since a proxy may serve the node under another path.
func redirect(w http.ResponseWriter, to string) {
	w.Header().Set("Location", to)
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusFound)
}
