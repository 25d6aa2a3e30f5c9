package ops

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"runtime/pprof"
	"runtime/trace"
	"strconv"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"github.com/madang-chat/madang/internal/clock"
)

// addProfiles adds the routes that go tool pprof reads. Importing net/http/pprof would also add them to
// http.DefaultServeMux, and so publish the profiles of a program that embeds Madang.
func addProfiles(mux *http.ServeMux) {
	mux.HandleFunc("GET /debug/pprof/{$}", listProfiles)
	mux.HandleFunc("GET /debug/pprof/{name}", serveProfile)
	mux.HandleFunc("GET /debug/pprof/profile", serveRecording("30", pprof.StartCPUProfile, pprof.StopCPUProfile))
	mux.HandleFunc("GET /debug/pprof/trace", serveRecording("1", trace.Start, trace.Stop))
	mux.HandleFunc("GET /debug/pprof/symbol", serveSymbols)
	mux.HandleFunc("GET /debug/pprof/cmdline", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		fmt.Fprint(w, strings.Join(os.Args, "\x00"))
	})
}

func listProfiles(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintln(w, "<!doctype html><title>Profiles</title>")
	for _, p := range pprof.Profiles() {
		fmt.Fprintf(w, `<p><a href="%s?debug=1">%[1]s</a> (%d)`, p.Name(), p.Count())
	}
	for _, name := range []string{"cmdline", "profile", "symbol", "trace"} {
		fmt.Fprintf(w, `<p><a href="%s">%[1]s</a>`, name)
	}
}

// serveSymbols names the function at each address of a query such as 0x4010+0x4020.
func serveSymbols(w http.ResponseWriter, r *http.Request) {
	fmt.Fprintln(w, "num_symbols: 1") // Any number above 0 means that the program has symbols.
	for word := range strings.SplitSeq(r.URL.RawQuery, "+") {
		address, _ := strconv.ParseUint(word, 0, 64)
		if f := runtime.FuncForPC(uintptr(address)); f != nil {
			fmt.Fprintf(w, "%#x %s\n", address, f.Name())
		}
	}
}

// parseSeconds returns 0 unless the text is a positive number.
func parseSeconds(text string) time.Duration {
	d, _ := time.ParseDuration(text + "s")
	return max(d, 0)
}

// serveRecording returns a handler that records into its response for the requested seconds.
func serveRecording(defaultSeconds string, start func(io.Writer) error, stop func()) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/octet-stream")
		if err := start(w); err != nil {
			http.Error(w, fmt.Sprintf("Cannot record: %v; try again later.", err), http.StatusInternalServerError)
			return
		}
		defer stop()
		clock.Sleep(r.Context(), cmp.Or(parseSeconds(r.FormValue("seconds")), parseSeconds(defaultSeconds)))
	}
}

// serveProfile writes a profile such as heap. With the parameter seconds, it writes the change during that time.
func serveProfile(w http.ResponseWriter, r *http.Request) {
	p, seconds := pprof.Lookup(r.PathValue("name")), r.FormValue("seconds")
	debug, _ := strconv.Atoi(r.FormValue("debug"))
	switch {
	case p == nil:
		http.Error(w, "Unknown profile; /debug/pprof/ lists them.", http.StatusNotFound)
	case seconds == "":
		if gc, _ := strconv.Atoi(r.FormValue("gc")); gc > 0 {
			runtime.GC()
		}
		if debug == 0 {
			w.Header().Set("Content-Type", "application/octet-stream")
		}
		_ = p.WriteTo(w, debug) // An error means that the client has left.
	case parseSeconds(seconds) == 0 || debug != 0:
		http.Error(w, "seconds must be above 0, and cannot be used with debug.", http.StatusBadRequest)
	default:
		w.Header().Set("Content-Type", "application/octet-stream")
		if err := writeDelta(r.Context(), w, p, parseSeconds(seconds)); err != nil {
			http.Error(w, fmt.Sprintf("Cannot compare the profiles: %v.", err), http.StatusInternalServerError)
		}
	}
}

func writeDelta(ctx context.Context, w io.Writer, p *pprof.Profile, period time.Duration) error {
	before, err := readProfile(p)
	if err != nil {
		return err
	}
	clock.Sleep(ctx, period)
	after, err := readProfile(p)
	if err != nil {
		return err
	}
	before.Scale(-1)
	delta, err := profile.Merge([]*profile.Profile{before, after})
	if err != nil {
		return err
	}
	delta.DurationNanos = after.TimeNanos - before.TimeNanos
	return delta.Write(w)
}

func readProfile(p *pprof.Profile) (*profile.Profile, error) {
	var b bytes.Buffer
	if err := p.WriteTo(&b, 0); err != nil {
		return nil, err
	}
	return profile.Parse(&b)
}
