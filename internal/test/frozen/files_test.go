//go:build real

package frozen

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
)

// A tab that was opened before an upgrade imports the later parts of its own release. Parts of earlier releases go,
// because each binary would contain them.
func TestPartsOfTheLastReleaseStay(t *testing.T) {
	released, present := os.DirFS(release.Last.Source(t)+"/web"), os.DirFS("../../../web")
	parts := partsOf(t, released)
	if len(parts) == 0 {
		t.Fatalf("the pages of %s load no parts", release.Last.Version)
	}
	if !slices.Equal(keptFiles(t, present), parts) {
		t.Errorf("web/released.txt must list exactly the parts of %s:\n%s", release.Last.Version, strings.Join(parts, "\n"))
	}
	for _, name := range parts {
		if got, _ := fs.ReadFile(present, "dist/"+name); !bytes.Equal(got, read(t, released, "dist/"+name)) {
			t.Errorf("web/dist/%s is missing or differs from that of %s; restore it from that release", name,
				release.Last.Version)
		}
	}
}

// partsOf returns the sorted files of dist/lib/hashed that a build's own pages and modules load, directly or through
// other parts.
func partsOf(t *testing.T, web fs.FS) (parts []string) {
	kept := keptFiles(t, web)
	var unread, hashed []string
	err := fs.WalkDir(web, "dist", func(name string, entry fs.DirEntry, err error) error {
		name = strings.TrimPrefix(name, "dist/")
		switch {
		case err != nil, entry.IsDir():
		case path.Dir(name) == "lib/hashed":
			hashed = append(hashed, name)
		case !slices.Contains(kept, name):
			unread = append(unread, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for ; len(unread) > 0; unread = unread[1:] {
		text := read(t, web, "dist/"+unread[0])
		for _, name := range hashed {
			if !slices.Contains(parts, name) && bytes.Contains(text, []byte(path.Base(name))) {
				parts, unread = append(parts, name), append(unread, name)
			}
		}
	}
	slices.Sort(parts)
	return parts
}

// keptFiles returns the files that a build keeps for the tabs of the release before it.
func keptFiles(t *testing.T, web fs.FS) []string {
	return strings.Fields(string(read(t, web, "released.txt")))
}

func read(t *testing.T, dir fs.FS, name string) []byte {
	t.Helper()
	content, err := fs.ReadFile(dir, name)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
