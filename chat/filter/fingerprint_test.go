package filter

import "testing"

func TestFingerprintIgnoresWhatAReaderWouldNotNotice(t *testing.T) {
	want := Fingerprint("buy rings")
	for _, same := range []string{
		"BUY RINGS", " buy\n rings ", "buyrings", "büy rings", "ｂｕｙ rings", "buy **rings**", "bu\u200by rings",
		"buy rings \U000e0000", "buy rings\u2800", "buy rings\u3164", "bu\u0443 rings", "ʙuy rings",
	} {
		if Fingerprint(same) != want {
			t.Errorf("%q counts as another text", same)
		}
	}
}

func TestFingerprintsOfOtherTextsDiffer(t *testing.T) {
	seen := map[uint64]string{0: "no text"}
	for _, s := range []string{"", "gg", "gg!", "ggg", "👍", "👍👍", "🔥", "?", "안녕", "안녕!", "да", "نعم", "1", "2"} {
		if other, found := seen[Fingerprint(s)]; found {
			t.Errorf("%q counts as %q", s, other)
		}
		seen[Fingerprint(s)] = s
	}
}
