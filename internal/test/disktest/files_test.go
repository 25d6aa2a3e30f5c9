package disktest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// sources returns the product code and the tests of the packages that write into a data directory.
func sources(t *testing.T) (product, tests string) {
	for dir := range strings.FieldsSeq("cluster storage node/app hooks/auth chat/files/blob chat/passwords") {
		files, _ := filepath.Glob("../../../" + dir + "/*.go")
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if strings.HasSuffix(file, "_test.go") {
				tests += string(text)
			} else {
				product += string(text)
			}
		}
	}
	return product, tests
}

// TestKindsAreComplete checks that each constant whose name ends in File has a row. This covers the files that a node
// writes only with some settings, or after a fault.
func TestKindsAreComplete(t *testing.T) {
	product, tests := sources(t)
	constants := regexp.MustCompile(`(?m)^(?:const |\t)(\w+File) += "([^"]+)"`).FindAllStringSubmatch(product, -1)
	if len(constants) == 0 {
		t.Fatal("the sources name no file")
	}
	for _, c := range constants {
		if !slices.ContainsFunc([]string{"", "db/", "files/", "raft/", "raft/wal/", "raft/snapshots/1/"}, func(dir string) bool {
			if c[1] == "incomingFile" { // every name in that directory has a row
				dir = "raft/snapshots/partial/"
			}
			return slices.ContainsFunc(Kinds, func(k Kind) bool { return k.Path.MatchString(dir + c[2]) })
		}) {
			t.Errorf("%s (%s) is a new kind of file; add its row to disktest.Kinds", c[2], c[1])
		}
	}
	for _, k := range Kinds {
		if k.OwnTest != "" && !strings.Contains(tests, "func "+k.OwnTest+"(") {
			t.Errorf("%s: there is no %s", k.Name, k.OwnTest)
		}
	}
}
