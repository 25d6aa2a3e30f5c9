package api

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"runtime"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/madang-chat/madang/chat/rpc"
)

// leastCompressed is the size from which a response is compressed. A smaller one fits in one packet anyway.
const leastCompressed = 1 << 10

// compressedRoutes returns the routes whose JSON is compressed, by the pattern of the mux.
func compressedRoutes(doc *huma.OpenAPI) map[string]bool {
	all := map[string]bool{"GET " + OpenAPIPath: true, "GET " + AsyncAPIPath: true}
	for path, item := range doc.Paths {
		for _, op := range operations(item) {
			all[op.Method+" "+Base+path] = rpc.MayCompress(op.OperationID)
		}
	}
	return all
}

// compressor compresses as many responses at once as there are processors, since each needs a megabyte of tables.
type compressor struct {
	turns   chan struct{}
	writers sync.Pool
}

func newCompressor() *compressor {
	c := &compressor{turns: make(chan struct{}, runtime.GOMAXPROCS(0))}
	c.writers.New = func() any {
		z, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // fails only for an unknown level
		return z
	}
	return c
}

func (c *compressor) compress(b []byte) []byte {
	c.turns <- struct{}{}
	defer func() { <-c.turns }()
	z := c.writers.Get().(*gzip.Writer)
	defer c.writers.Put(z)
	var out bytes.Buffer
	z.Reset(&out)
	_, _ = z.Write(b) // a buffer does not fail
	_ = z.Close()
	return out.Bytes()
}

// gzipWriter compresses a long response of JSON with the status 200, which must be written by a single Write. Other
// responses pass unchanged.
type gzipWriter struct {
	http.ResponseWriter
	compressor *compressor
	hasStatus  bool // the status is written
}

func (w *gzipWriter) mayCompress() bool {
	return !w.hasStatus && w.Header().Get("Content-Type") == "application/json"
}

// WriteHeader writes the status, but delays 200 until the length of the JSON is known.
func (w *gzipWriter) WriteHeader(status int) {
	if status != http.StatusOK || !w.mayCompress() {
		w.hasStatus = true
		w.ResponseWriter.WriteHeader(status)
	}
}

func (w *gzipWriter) Write(b []byte) (int, error) {
	isCompressed := w.mayCompress() && len(b) >= leastCompressed
	w.hasStatus = true
	if !isCompressed {
		return w.ResponseWriter.Write(b)
	}
	w.Header().Set("Content-Encoding", "gzip")
	w.Header().Add("Vary", "Accept-Encoding")
	if _, err := w.ResponseWriter.Write(w.compressor.compress(b)); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Unwrap returns the original writer, for http.ResponseController.
func (w *gzipWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
