package storage

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/google/go-cmp/cmp"
)

// At level 2, all forms of an emoji have one count, and a user takes a reaction back in any form.
func TestFormsOfAnEmojiHaveOneCount(t *testing.T) {
	const plain, picture = "👍", "👍\ufe0f"
	fs := vfs.NewMem()
	l := newLog(t, openOn(t, fs))
	l.done(say("r", "ann", "lunch?"))
	counts := func(want ...Reaction) {
		t.Helper()
		if diff := cmp.Diff(want, l.folds()[0].Reactions); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
	l.done(reacted("ann", 1, plain, true))
	l.done(reacted("bob", 1, picture, true))
	counts(Reaction{plain, 1}, Reaction{picture, 1})

	l.raise(2)
	if r := l.done(reacted("bob", 1, plain, true)); !r.Present {
		t.Errorf("bob reacted twice: %+v", r)
	}
	l.done(reacted("eve", 1, picture, true)) // the form that is there, or the first one
	l.done(reacted("bob", 1, plain, false))
	l.done(reacted("bob", 1, picture, true))
	counts(Reaction{plain, 3})
	l.done(reacted("ann", 1, picture, false))
	counts(Reaction{plain, 2})
	if err := l.s.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := Verify(Options{Dir: "data/db", FS: fs, Logger: quiet}, func(what error) { t.Error(what) }); err != nil {
		t.Error(err)
	}
}
