package owner

import (
	"path"
	"testing"
)

// A keeper deletes a marker by its fields, so they must give the name that was listed.
func FuzzMarker(f *testing.F) {
	f.Add("backup_0b_0a_1_true_2_0c-20260517T003000.000Z")
	f.Add("0a_0a_none_01_false_2_none.tmp")
	f.Add("../0a_0a_none_1_false_2_none")
	f.Fuzz(func(t *testing.T, name string) {
		if m, ok := parseMarker(name); ok && m.name() != path.Join(markersDir, name) {
			t.Errorf("%q becomes %q", name, m.name())
		}
	})
}
