package calls

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/rpc"
)

// Times in another unit are refused with the right value. Values that stand for the beginning or the end of all time
// are not.
func TestTimesAreInMilliseconds(t *testing.T) {
	now := time.Date(2026, 12, 22, 0, 0, 0, 0, time.UTC)
	for _, wrong := range []int64{now.Unix(), now.UnixMicro(), now.UnixNano()} {
		if p := CheckTime("from_ts", wrong); p == nil || !strings.HasSuffix(p.Detail, "send 1797897600000.") {
			t.Errorf("%d: %v", wrong, p)
		}
	}
	for _, right := range []int64{0, 1, 1000, now.UnixMilli(), 9_999_999_999_999, 1 << 53, math.MaxInt64} {
		if p := CheckTime("from_ts", right); p != nil {
			t.Errorf("%d: %v", right, p)
		}
	}
	r := newRig(t, nil).rooms()
	for _, c := range []struct{ method, params string }{
		{"history", `{"room":"pub","from_ts":1797897600}`},
		{"history", `{"room":"pub","until_ts":1797897600}`},
		{"search", `{"q":"x","from_ts":1797897600}`},
		{"search", `{"q":"x","until_ts":1797897600000000}`},
	} {
		if _, p := r.call("alice", c.method, c.params); p == nil || !strings.Contains(p.Detail, "send 1797897600000") {
			t.Errorf("%s %s: %v", c.method, c.params, p)
		}
	}
	const head = `{"madang":"room","version":1,"room":{"kind":"public"}}` + "\n"
	for _, file := range []string{
		`{"madang":"room","version":1,"room":{"created_at":1797897600}}`,
		head + `{"entry":{"ts":1797897600,"from":{"user":"a"},"data":1}}`,
		head + `{"member":{"user":"a","role":"member","joined_at":1797897600}}`,
	} {
		err := r.features.Import(as("admin"), "from-elsewhere", strings.NewReader(file))
		if !strings.Contains(rpc.ProblemFrom(err).Detail, "send 1797897600000") {
			t.Errorf("%s: %v", file, err)
		}
	}
}
