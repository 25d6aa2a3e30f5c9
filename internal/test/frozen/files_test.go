//go:build real

package frozen

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
)

// A tab that was opened before an upgrade imports the later parts of its own release.
func TestPartsOfTheLastReleaseStay(t *testing.T) {
	released, present := os.DirFS(release.Last.Source(t)+"/web/dist"), os.DirFS("../../../web/dist")
	err := fs.WalkDir(released, ".", func(name string, _ fs.DirEntry, err error) error {
		isPart := path.Ext(name) == ".js" && strings.Count(name, "/") == 2 && path.Base(name) != "worker.js"
		isPart = isPart || path.Dir(name) == "lib/hashed"
		if err != nil || !isPart {
			return err
		}
		want, err := fs.ReadFile(released, name)
		if got, _ := fs.ReadFile(present, name); !bytes.Equal(got, want) {
			t.Errorf("web/dist lacks %s of %s: restore it from that release, and list it in web/released.txt",
				name, release.Last.Version)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
