package text

import (
	"testing"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Apply compares emoji and indexes names with these tables, so all nodes need the same ones. Go 1.27 brings Unicode 17.
func TestUnicodeTablesAreThoseOfTheLevels(t *testing.T) {
	for name, version := range map[string]string{"unicode": unicode.Version, "norm": norm.Version, "cases": cases.UnicodeVersion} {
		if version != "15.0.0" {
			t.Errorf("package %s has Unicode %s, and the levels have 15.0.0: keep the old tables for them, and use the new ones from a new level on", name, version)
		}
	}
}
