//go:build real && linux

package cli

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/madang-chat/madang/internal/test/porttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestNodeOutlivesTheReaderOfItsLog(t *testing.T) {
	t.Parallel()
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	web, ops := porttest.Free(t), porttest.Free(t)
	piped := surroundings{prepare: func(cmd *exec.Cmd) { cmd.Stderr = writer }}
	args := nodeArgs(t.TempDir(), "--dev", "--set=listeners.web.bind="+web, "--set=listeners.ops.bind="+ops)
	p := piped.start(t, args...)
	p.node()
	reader.Close()
	p.signal(syscall.SIGHUP) // A reload writes a line.
	sim.EventuallyWithBackoff(t, "the node counts the dropped lines, and alerts", func() bool {
		_, metrics := webtest.Get(t, "http://"+ops+"/metrics")
		return strings.Contains(metrics, `madang_alert{name="log_failing"} 1`) &&
			!strings.Contains(metrics, "madang_log_lines_dropped_total 0\n")
	})
	webtest.Login(t, web, "admin", "x").Must(t, "POST /rooms", map[string]any{"room": "audited"})
	p.stop()
}
