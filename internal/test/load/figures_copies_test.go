//go:build real

package load

import (
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestFigureDeletionOfFiles prints how long the files of a deleted message, and of a deleted room, stay on the disks of
// three nodes.
func TestFigureDeletionOfFiles(t *testing.T) {
	skipWithoutFigures(t)
	c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
	n := c.Leader()
	token, content := chat.Login(t, n, "admin"), strings.Repeat("x", 64<<10)
	countCopies := func() (count int) {
		for _, n := range c.Nodes {
			copies, _ := filepath.Glob(filepath.Join(n.Dir(), "files", "??", "*"))
			count += len(copies)
		}
		return count
	}
	measure := func(what, line string, files int) {
		sim.Eventually(t, "all voters have the files", func() bool { return countCopies() == files*len(c.Nodes) })
		began := time.Now()
		chat.MustRequest(t, n, token, line, "")
		sim.Eventually(t, "the files are gone", func() bool { return countCopies() == 0 })
		t.Logf("%s (files: %d): gone from all disks after %v", what, files, time.Since(began).Round(time.Millisecond))
	}
	_, seq := chat.SendFile(t, n, token, "album", content)
	measure("a message", "DELETE /rooms/album/messages/"+strconv.FormatUint(seq, 10), 1)
	files := size(1000)
	for range files {
		chat.SendFile(t, n, token, "album", content)
	}
	measure("a room", "DELETE /rooms/album", files)
}
