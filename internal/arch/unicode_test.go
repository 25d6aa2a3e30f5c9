package arch

import (
	"regexp"
	"strings"
	"testing"
)

var usesUnicodeTables = regexp.MustCompile(
	`\b(unicode|norm|cases)\.[A-Z]|\btext\.(Fold|Emoji|IsEmoji|LowerName|CleanName|ValidName|NamesBroker|Fits|First)`)

// Each release of Go can change the Unicode tables, but all nodes must apply a command alike. The proposing node
// therefore folds a text and puts the result into the command. Only queries and the local search index may fold.
func TestApplyUsesNoUnicodeTables(t *testing.T) {
	readers := []string{"storage/search", "storage/members_find.go", "storage/users_find.go", "storage/users_names.go"}
	files(t, func(path string, text []byte) {
		isSource := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if !isSource || !under(path, []string{"storage"}) || under(path, readers) {
			return
		}
		if found := usesUnicodeTables.Find(text); found != nil {
			t.Errorf("%s uses %s, whose result depends on the build; compute it before proposing", path, found)
		}
	})
}
