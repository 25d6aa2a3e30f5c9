//go:build real

package release_test

import (
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
)

func TestBinary(t *testing.T) {
	for i := range 3 { // only one of them builds
		t.Run(strconv.Itoa(i), func(t *testing.T) {
			t.Parallel()
			binary := release.Last.Binary(t)
			out, err := exec.CommandContext(t.Context(), binary, "version").CombinedOutput()
			if err != nil || !strings.Contains(string(out), release.Last.Short()) {
				t.Errorf("%s version: %s, %v; want commit %s", binary, out, err, release.Last.Short())
			}
		})
	}
}
