//go:build unix && real

package docs_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// followBackup runs the commands of the page about backups, beside a node that writes a continuous one.
func followBackup(t *testing.T, file string) {
	root, dir := built(t), t.TempDir()
	_, banner := start(t, root, "make", isBuilt, "run", "ARGS=--data-dir "+t.TempDir()+freePorts+" --set backup.url="+dir+"/backup")
	addressIn(t, banner, "MQTT")
	sim.Eventually(t, "the first base", func() bool {
		bases, _ := filepath.Glob(dir + "/backup/timelines/*/bases/*")
		return len(bases) > 0
	})
	shell, out := startShell(t, root)
	local := strings.NewReplacer("/mnt/backup/madang", dir+"/backup", "rehearsal", dir+"/rehearsal")
	for _, c := range slices.Concat(commands(t, file)...) {
		ask(t, shell, out, nil, file, c, local.Replace(c.text))
	}
}
