// Command importer imports Madang, and prints the global state that a library could have changed.
package main

import (
	"expvar"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	_ "github.com/madang-chat/madang"
	_ "github.com/madang-chat/madang/testdata/importer/logging"
)

func main() {
	fmt.Println("goroutines:", runtime.NumGoroutine()) // signal.Notify would start one.
	fmt.Println("SIGPIPE is ignored:", signal.Ignored(syscall.SIGPIPE))
	fmt.Println("environment:", os.Environ())
	fmt.Println("GOGC:", debug.SetGCPercent(100))
	fmt.Printf("log: stderr %t, flags %d, prefix %q\n", log.Writer() == os.Stderr, log.Flags(), log.Prefix())
	fmt.Printf("slog: %T\n", slog.Default().Handler())
	fmt.Printf("huma: %T, strict %t\n", huma.NewError(http.StatusNotFound, ""), huma.ValidateStrictCasing)
	flag.VisitAll(func(f *flag.Flag) { fmt.Println("flag:", f.Name) })
	expvar.Do(func(v expvar.KeyValue) { fmt.Println("expvar:", v.Key) })
	for _, path := range []string{"/", "/metrics", "/debug/pprof/", "/debug/requests", "/debug/vars"} {
		request := &http.Request{Method: http.MethodGet, URL: &url.URL{Path: path}}
		if _, pattern := http.DefaultServeMux.Handler(request); pattern != "" {
			fmt.Println("route:", pattern)
		}
	}
	families, err := prometheus.DefaultGatherer.Gather()
	if err != nil {
		log.Fatal(err)
	}
	for _, f := range families {
		if prefix, _, _ := strings.Cut(f.GetName(), "_"); prefix != "go" && prefix != "process" {
			fmt.Println("metric:", f.GetName())
		}
	}
}
