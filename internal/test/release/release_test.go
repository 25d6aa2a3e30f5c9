package release_test

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
)

func TestPackagesHaveTheLastVersion(t *testing.T) {
	for _, file := range []string{"web/client/package.json", "mobile/package.json"} {
		text, err := os.ReadFile("../../../" + file)
		if err != nil {
			t.Fatal(err)
		}
		var p struct{ Version string }
		if err := json.Unmarshal(text, &p); err != nil || p.Version != release.Last.Version {
			t.Errorf("%s has the version %q, %v; want %s", file, p.Version, err, release.Last.Version)
		}
	}
}
