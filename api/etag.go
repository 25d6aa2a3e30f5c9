package api

import (
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// cachedRoutes returns the routes whose answers apps may keep and revalidate, by the pattern of the mux: those that
// return JSON to an identified caller and change nothing. It adds the status 304 to their description.
func cachedRoutes(doc *huma.OpenAPI) map[string]bool {
	all := map[string]bool{}
	for path, item := range doc.Paths {
		op := item.Get
		if op == nil || len(op.Security) == 0 || len(op.Responses["200"].Content) != 1 || op.Responses["200"].Content["application/json"] == nil {
			continue
		}
		all[op.Method+" "+Base+path] = true
		op.Responses["304"] = &huma.Response{Description: "The answer still has the ETag in If-None-Match."}
	}
	return all
}

// etagWriter adds an ETag to a successful answer, and replaces the answer by a 304 if the client has it already. The
// answer must be written by a single Write. Other answers pass unchanged.
//
// The tag is a hash of the answer. If writes can depend on the record, its version and a hyphen come first.
type etagWriter struct {
	http.ResponseWriter
	known   string // If-None-Match
	version string // of the record in the answer; "" = it has none
	wait    bool   // the status 200 is not written yet
	drop    bool   // the client has the answer
}

// WriteHeader writes the status, but delays 200 until the answer is known.
func (w *etagWriter) WriteHeader(status int) {
	if w.wait = status == http.StatusOK; !w.wait {
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w *etagWriter) Write(b []byte) (int, error) {
	if w.wait {
		w.wait = false
		sum := sha256.Sum256(b)
		tag := hex.EncodeToString(sum[:16]) + `"`
		if w.version != "" {
			tag = w.version + "-" + tag
		}
		tag = `"` + tag
		h := w.Header()
		h.Set("ETag", tag)
		h.Add("Vary", "Authorization, Madang-As, Madang-Namespace")
		if w.drop = hasTag(w.known, tag); w.drop {
			h.Del("Content-Type")
			w.ResponseWriter.WriteHeader(http.StatusNotModified)
		} else {
			w.ResponseWriter.WriteHeader(http.StatusOK)
		}
	}
	if w.drop {
		return len(b), nil
	}
	return w.ResponseWriter.Write(b)
}

// Unwrap returns the original writer, for http.ResponseController.
func (w *etagWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// hasTag reports whether an If-None-Match has the tag. Proxies that compress answers mark it as weak.
func hasTag(header, tag string) bool {
	for t := range strings.SplitSeq(header, ",") {
		if t = strings.TrimSpace(t); t == "*" || strings.TrimPrefix(t, "W/") == tag {
			return true
		}
	}
	return false
}
