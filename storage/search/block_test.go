package search

import (
	"encoding/hex"
	"testing"
)

// hello returns a block of three messages.
func hello() *block {
	b := newBlock(3)
	for i, s := range []string{"hello world", "안녕", "hello"} {
		b.add(uint64(i), &Entry{Message: true, Sender: "ann", Text: s})
	}
	return b
}

// The records of an index stay readable for all releases, and equal messages give equal records.
func TestRecordsAreFixed(t *testing.T) {
	const block = "0103" + "0004" + "01616e6e" + "03000101" + "0005" + "68656c6c6f" + "020002" + "0005" + "776f726c64" + "0100" +
		"0003" + "eb8595" + "0101" + "0003" + "ec9588" + "0101" + "0303" + "eb8595" + "0101"
	if got := hex.EncodeToString(hello().encode()); got != block {
		t.Errorf("the block is stored as\n%s, want\n%s", got, block)
	}
	if got, want := hex.EncodeToString(progress{300, 2, 1}.encode()), "0105ac020201"; got != want {
		t.Errorf("the progress is stored as %s, want %s", got, want)
	}
}

// Invalid blocks are refused, and valid ones are unchanged after encoding and decoding.
func FuzzBlock(f *testing.F) {
	f.Add(hello().encode())
	f.Fuzz(func(t *testing.T, record []byte) {
		b, err := decodeBlock(record)
		if err != nil {
			return
		}
		again, err := decodeBlock(b.encode())
		if err != nil || len(again.terms) != len(b.terms) || again.entries != b.entries {
			t.Fatalf("%v: %+v, then %+v", err, b, again)
		}
		for term, set := range b.terms {
			if *again.terms[term] != *set {
				t.Fatalf("term %q", term)
			}
		}
	})
}

func FuzzProgress(f *testing.F) {
	f.Add(progress{1, 2, 3}.encode())
	f.Fuzz(func(t *testing.T, record []byte) {
		p, _, err := decodeProgress(record)
		if err != nil {
			return
		}
		if again, current, err := decodeProgress(p.encode()); err != nil || !current || again != p {
			t.Fatalf("%+v, then %+v, %v", p, again, err)
		}
	})
}
