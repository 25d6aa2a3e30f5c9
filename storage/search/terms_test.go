package search

import (
	"crypto/sha256"
	"encoding/hex"
	"testing"
	"unicode"
)

// Indexes contain normalized text. A new release of Go or x/text can have new Unicode tables, which may change the
// output of normalize. termsVersion must then be raised, so that the indexes are rebuilt.
func TestNormalizeAllCharacters(t *testing.T) {
	const version, want = 5, "61a5bb993b0e1f87091d12377033ed864b22a3f375999a0418bb3bfe5bb25a54"
	h := sha256.New()
	for r := rune(0); r <= unicode.MaxRune; r++ {
		h.Write([]byte(normalize(string(r))))
		h.Write([]byte{0})
	}
	if got := hex.EncodeToString(h.Sum(nil)); got != want || version != termsVersion {
		t.Errorf("normalize of all characters gives %s at version %d, want %s at version %d: raise termsVersion, and change both here", got, termsVersion, want, version)
	}
}
