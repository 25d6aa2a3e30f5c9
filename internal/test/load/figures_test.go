//go:build real

package load

import (
	"os"
	"testing"
)

// skipWithoutFigures skips a test that only measures, unless MADANG_FIGURES is set.
func skipWithoutFigures(t *testing.T) {
	t.Helper()
	if os.Getenv("MADANG_FIGURES") == "" {
		t.Skip("it only measures; make figures runs it")
	}
}

// figureSize calls skipWithoutFigures, and returns the small amount if MADANG_FIGURES is small.
func figureSize(t *testing.T, full, small int) int {
	t.Helper()
	skipWithoutFigures(t)
	if os.Getenv("MADANG_FIGURES") == "small" {
		return small
	}
	return full
}
