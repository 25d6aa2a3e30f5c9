//go:build linux && real

package docs_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// expectLicenses checks that a folder has the licences of Madang, of Go, of linked modules and of bundled scripts.
func expectLicenses(t *testing.T, dir string) {
	t.Helper()
	for file, phrases := range map[string][]string{
		"copyright":       {"MIT License"},
		"licenses-go.txt": {"\nGo/LICENSE\n", "Mozilla Public License", "Apache License", "LevelDB-Go Authors"},
		"licenses-web.md": {"## preact ", "## mqtt ", "## mqtt-packet "},
	} {
		text := read(t, filepath.Join(dir, file))
		for _, phrase := range phrases {
			if !strings.Contains(text, phrase) {
				t.Errorf("%s in %s lacks %q", file, dir, phrase)
			}
		}
	}
}

func TestInstalledTreeHasLicenses(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	runScript(t, built(t), `scripts/install.sh bin/madang "$TO"`, "TO="+dir)
	expectLicenses(t, dir+"/usr/share/doc/madang")
}

// TestRelease unpacks the files of make release outside the checkout, and chats with each binary.
func TestRelease(t *testing.T) {
	version := os.Getenv("MADANG_TEST_RELEASE")
	if version == "" {
		t.Skip("it needs the files of a release; make test-release runs it")
	}
	dir := t.TempDir()
	runScript(t, "../dist", `set -x
		sha256sum --check --strict SHA256SUMS
		test "$(wc -l <SHA256SUMS)" = "$(ls madang* | wc -l)"
		test "$(dpkg-deb --field madang_*_$ARCH.deb Version | tr '~' -)" = "$VERSION"
		ls madang-"${VERSION//-/\~}"-1.*.rpm
		dpkg-deb --extract madang_*_$ARCH.deb "$TO/deb"
		tar -C "$TO" -xf "madang-$VERSION-linux-$ARCH.tar.gz"
		tar -C "$TO" -xf "madang-image-$ARCH.tar"
		cd "$TO"
		grep -rF "\"org.opencontainers.image.version\":\"$VERSION\"" blobs
		mkdir image
		tar -C image -xf "$(sed 's/.*"Layers":\["\([^"]*\)".*/\1/' manifest.json)" usr`,
		"TO="+dir, "VERSION="+version, "ARCH="+runtime.GOARCH)
	archive := "madang-" + version + "-linux-" + runtime.GOARCH
	for program, licenses := range map[string]string{
		archive + "/madang":    archive,
		"deb/usr/bin/madang":   "deb/usr/share/doc/madang",
		"image/usr/bin/madang": "image/usr/share/doc/madang",
	} {
		t.Run(program, func(t *testing.T) {
			expectLicenses(t, filepath.Join(dir, licenses))
			expectChat(t, filepath.Join(dir, program), version+"\n")
		})
	}
}
