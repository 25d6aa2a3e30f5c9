//go:build real && linux

package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
)

// smallDisk mounts a file system of that many MiB. It skips the test if mounting is not allowed.
func smallDisk(t *testing.T, mib int) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprintf("size=%dm", mib)); err != nil {
		t.Skipf("SKIPPED: no file system can be mounted here (root can): %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(dir, unix.MNT_DETACH) })
	return dir
}

// TestCrashFullDisk checks that a full disk ends the process with code 1 and one line that names the remedy. No
// acknowledged message may be lost, and a start works again when there is space. limits.disk_free is off here, since it
// would prevent this state.
func TestCrashFullDisk(t *testing.T) {
	t.Parallel()
	dir := smallDisk(t, 512)
	args := nodeArgs(dir+"/data", "--dev", "--set", "limits.disk_free=0")
	n := startNode(t, args...)
	crew := mqtttest.NewCrew("r")
	crew.Enter(t, n.at())
	crew.Talk(t, n.at(), 200, func() {
		room := strings.Repeat("x", 64<<10)
		name := disktest.Fill(t, dir, 1<<20)
		c, err := mqtttest.TryDial(t, n.at(), mqtttest.Options{User: "filler", ClientID: "f"})
		for err == nil { // until the node has ended
			_, err = c.TryPublish(mqtttest.Message("chat/rooms/filler/send", room, 1))
		}
		if code := n.wait(); code != shell.ExitFailure {
			t.Errorf("exit code %d", code)
		}
		text := n.err.String()
		if strings.Count(text, "is full: free some space, then start the node again") != 1 {
			t.Errorf("it says\n%s", text)
		}
		early := surroundings{}.start(t, args...)
		if code := early.wait(); code != shell.ExitFailure || !strings.Contains(early.err.String(), "free some space") {
			t.Errorf("a start without room: %d\n%s", code, early.err)
		}
		if err := os.Remove(name); err != nil {
			t.Error(err)
		}
	})
	n = startNode(t, args...)
	checkHistory(t, n, "r", crew, crew.Finish(t, n.at()))
	n.stop()
}
