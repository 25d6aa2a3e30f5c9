package golden_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/madang-chat/madang/internal/test/golden"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/storage/command"
)

// TestLogs checks that a log of a release gives the same answers and the same store with today's build, key by key.
// Otherwise nodes of two versions in one cluster would have different data.
func TestLogs(t *testing.T) {
	t.Parallel()
	for _, r := range release.All {
		file := filepath.Join("testdata", r.Short(), "logs.gob.gz")
		var logs []*golden.Log
		if err := golden.Read(file, &logs); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		failed := 0
		for i, want := range logs {
			if failed == 3 {
				t.Fatal("more logs may differ")
			}
			if r != release.Last && i%scale.Of(4, 1) != 0 { // The logs of the last release cover every level.
				continue
			}
			got, err := golden.Replay(want.Name, want.Entries, 1+i%8)
			if err != nil {
				t.Errorf("%s: the log of %s: %v", file, want.Name, err)
				failed++
				continue
			}
			if !sameAnswers(t, want, got) || !sameKeys(t, want, got) {
				t.Errorf("%s: today's build applies the log of %s differently. Until every node of a cluster runs "+
					"the new version, Apply must do what the release did: make the changed rule depend on the level.", file, want.Name)
				failed++
			}
		}
	}
}

// sameAnswers names the first answer that differs.
func sameAnswers(t *testing.T, want, got *golden.Log) bool {
	for i, e := range want.Entries {
		g := got.Entries[i]
		if len(e.Answers) != len(g.Answers) {
			t.Errorf("entry %d has %d answers, in the release %d", e.Index, len(g.Answers), len(e.Answers))
			return false
		}
		for c, answer := range e.Answers {
			if !bytes.Equal(answer, g.Answers[c]) {
				t.Errorf("entry %d, answer %d: %s, in the release %s", e.Index, c, describe(g.Answers[c]), describe(answer))
				return false
			}
		}
	}
	return true
}

func describe(answer []byte) string {
	if answer == nil {
		return "ignored"
	}
	r, err := command.DecodeResult(answer)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%+v", r)
}

// sameKeys names the first keys that differ.
func sameKeys(t *testing.T, want, got *golden.Log) bool {
	const most = 5
	differ := 0
	for w, g := want.Keys, got.Keys; differ < most && len(w)+len(g) > 0; {
		switch {
		case len(g) == 0 || len(w) > 0 && bytes.Compare(w[0].Key, g[0].Key) < 0:
			t.Errorf("key %q is missing", w[0].Key)
			differ++
			w = w[1:]
		case len(w) == 0 || bytes.Compare(w[0].Key, g[0].Key) > 0:
			t.Errorf("key %q is new, with the value %q", g[0].Key, g[0].Value)
			differ++
			g = g[1:]
		default:
			if !bytes.Equal(w[0].Value, g[0].Value) {
				t.Errorf("key %q has the value\n%q, in the release\n%q", w[0].Key, g[0].Value, w[0].Value)
				differ++
			}
			w, g = w[1:], g[1:]
		}
	}
	return differ == 0
}
