package panics

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
)

func TestLog(t *testing.T) {
	var out bytes.Buffer
	log := slog.New(slog.NewTextHandler(&out, nil))
	var l Log
	before := Total()
	recovered := func(f func()) {
		defer func() { l.Record(log, "it panicked", recover(), "remote", "here") }()
		f()
	}
	var none *struct{ n int }
	for range 3 {
		recovered(func() { panic("boom") })
		recovered(func() { none.n++ })
	}
	if n := Total() - before; n != 6 {
		t.Errorf("%d panics are counted, want 6", n)
	}
	for _, want := range []string{"panic=boom", "nil pointer"} {
		if n := strings.Count(out.String(), want); n != 1 {
			t.Errorf("%q is logged %d times, want once:\n%s", want, n, &out)
		}
	}
	if !strings.Contains(out.String(), "panics_test.go") || !strings.Contains(out.String(), "remote=here") {
		t.Errorf("neither stack nor attributes: %s", &out)
	}
}
