//go:build real && unix

package madang_test

import (
	"os/exec"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestImportKeepsGlobalState(t *testing.T) {
	// The last three lines come from package expvar, which the Prometheus client imports. docs/build/go.md says so.
	const want = `goroutines: 1
SIGPIPE is ignored: false
environment: []
GOGC: 100
log: stderr true, flags 3, prefix "shop: "
slog: *slog.defaultHandler
huma: *huma.ErrorModel, strict false
expvar: cmdline
expvar: memstats
route: GET /debug/vars
`
	cmd := exec.CommandContext(t.Context(), buildExample(t, "github.com/madang-chat/madang/testdata/importer"))
	cmd.Env = []string{}
	got, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, got)
	}
	if diff := cmp.Diff(want, string(got)); diff != "" {
		t.Errorf("state after the import (-want +got):\n%s", diff)
	}
}
