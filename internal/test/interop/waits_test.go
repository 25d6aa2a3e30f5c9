//go:build real

package interop

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/tool"
)

// TestWaits prints the times of bin/madang and of the last release in turn. It asserts no speed.
// MADANG_WAITS has the options of the script; make bench-waits sets it.
func TestWaits(t *testing.T) {
	options, isWanted := os.LookupEnv("MADANG_WAITS")
	if !isWanted {
		t.Skip("run make bench-waits")
	}
	args := append([]string{"web/test/waits.mjs"}, strings.Fields(options)...)
	cmd := exec.CommandContext(t.Context(), tool.Find(t, "node"), append(args, "bin/madang", release.Last.Binary(t))...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = "../../..", os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		t.Fatal(err)
	}
}
