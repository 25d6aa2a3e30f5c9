//go:build real

package interop

import (
	"os"
	"os/exec"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/tool"
)

// TestBrowserShowsRestoredRooms restores with 0.5.0, which stores the event restored without a writer.
func TestBrowserShowsRestoredRooms(t *testing.T) {
	if os.Getenv("MADANG_TEST_BROWSER") != "1" {
		t.Skip("a browser is started by make test-stories")
	}
	const script = "../../../web/test/restored-rooms.mjs"
	cmd := exec.CommandContext(t.Context(), tool.Find(t, "node"), script, release.OfLevel(5).Binary(t))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
