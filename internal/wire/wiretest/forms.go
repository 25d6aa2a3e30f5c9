package wiretest

import (
	"encoding/hex"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
)

// Form is the encoding of one type, with all fields set.
type Form struct {
	Name  string
	Since int // first cluster level that has the type
	Bytes []byte
}

// CheckForms compares forms with the lines in testdata/forms.txt. A line contains a name, a level and bytes. Logs,
// stores and nodes of earlier builds contain these bytes. So a line must never change, and read must accept every
// line.
//
// A changed field, type or key changes the bytes. It then needs a new line with a new level, and may be written only
// from that level on.
func CheckForms(t *testing.T, forms []Form, read func(name string, b []byte) error) {
	t.Helper()
	text, err := os.ReadFile("testdata/forms.txt")
	if err != nil {
		t.Fatal(err)
	}
	type line struct {
		level int
		data  string
	}
	newest := map[string]line{}
	for l := range strings.Lines(string(text)) {
		var name string
		var is line
		if _, err := fmt.Sscan(l, &name, &is.level, &is.data); err != nil {
			t.Fatalf("%q: %v", l, err)
		}
		if was, again := newest[name]; again && is.level <= was.level {
			t.Errorf("%s has another form at level %d, and one at level %d", name, is.level, was.level)
		}
		newest[name] = is
		b, err := hex.DecodeString(is.data)
		if err == nil {
			err = read(name, b)
		}
		if err != nil {
			t.Errorf("the form of %s at level %d cannot be read: %v", name, is.level, err)
		}
	}
	for _, f := range forms {
		if data := hex.EncodeToString(f.Bytes); newest[f.Name].data != data {
			t.Errorf("%s has a new form. Write it from a new level on only, and add this line to testdata/forms.txt:\n%s %d %s",
				f.Name, f.Name, max(f.Since, newest[f.Name].level+1, release.Level+1), data)
		}
	}
}
