//go:build real

package picture

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// children returns the directories in /proc of this process's children, zombies included.
func children() (dirs []string) {
	for _, name := range must(filepath.Glob("/proc/[0-9]*/status")) {
		status, _ := os.ReadFile(name) // the process may have ended
		if strings.Contains(string(status), "\nPPid:\t"+must(os.Readlink("/proc/self"))+"\n") {
			dirs = append(dirs, filepath.Dir(name))
		}
	}
	return dirs
}

func TestChildIsConfinedAndWaitedFor(t *testing.T) {
	t.Setenv("MADANG_SECRET", "x")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan error)
	go func() {
		_, err := NewMaker(Config{}).Preview(ctx, endlessJPEG(), typeJPEG)
		done <- err
	}()
	limit := regexp.MustCompile(`Max data size +536870912 +536870912`)
	sim.Eventually(t, "a child with a limit", func() bool {
		dirs := children()
		return len(dirs) == 1 && (hasRaceDetector() || limit.Match(must(os.ReadFile(dirs[0]+"/limits"))))
	})
	if environment := must(os.ReadFile(children()[0] + "/environ")); len(environment) > 0 && !hasRaceDetector() {
		t.Errorf("the child has the environment %q", environment)
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) || len(children()) > 0 {
		t.Errorf("%v; children: %v", err, children())
	}
}
