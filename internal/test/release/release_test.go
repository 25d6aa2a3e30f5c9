package release_test

import (
	"os"
	"regexp"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/version"
	"github.com/madang-chat/madang/storage/since"
)

// The source gets a new number before the release gets its row, because the row names the finished commit.
func TestSourceHasNoOlderNumber(t *testing.T) {
	for _, older := range release.All[:len(release.All)-1] {
		if older.Version == version.Release {
			t.Errorf("internal/version has the number %s; want %s", version.Release, release.Last.Version)
		}
	}
}

func TestPackagesHaveTheLastVersion(t *testing.T) {
	const (
		npm   = `(?:"name": "@madang/.*,\s+"version"|"@madang/chat"): "\^?(\d.*)"`
		maven = `<artifactId>madang-kotlin</artifactId>\s+<version>(.*)</version>`
	)
	for file, pattern := range map[string]string{
		"web/client/package.json":        npm,
		"web/package.json":               npm,
		"web/package-lock.json":          npm,
		"mobile/package.json":            npm,
		"mobile/package-lock.json":       npm,
		"sdk/python/pyproject.toml":      `(?m)^version = "(.*)"`,
		"sdk/dart/pubspec.yaml":          `(?m)^version: (.*)`,
		"sdk/kotlin/pom.xml":             maven,
		"sdk/kotlin/robolectric/pom.xml": maven,
		"examples/kotlin/pom.xml":        maven,
		"docs/build/kotlin.md":           `madang-kotlin:([\d.]+)`,
		"examples/android/pom.xml":       maven,
	} {
		text, err := os.ReadFile("../../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1)
		if found == nil {
			t.Errorf("%s has no version", file)
		}
		for _, m := range found {
			if m[1] != version.Release {
				t.Errorf("%s has the version %q; want %s", file, m[1], version.Release)
			}
		}
	}
}

func TestTheFloorIsTheLastRelease(t *testing.T) {
	if since.Floor != release.Level || since.FloorRelease != release.Last.Version {
		t.Errorf("the floor is level %d of %s; raise it to %+v, and delete the code that this frees",
			since.Floor, since.FloorRelease, release.Last)
	}
}
