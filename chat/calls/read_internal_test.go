package calls

import (
	"testing"

	"github.com/madang-chat/madang/chat/rpc"
)

// FuzzUsualMark checks that the short way to parse a mark accepts only what StrictJSON accepts, with the same result.
func FuzzUsualMark(f *testing.F) {
	for _, usual := range []string{`{"seq":42}`, `{"delivered":7}`, `{"seq":9007199254740991,"delivered":10}`} {
		if _, ok := parseUsualMark([]byte(usual)); !ok {
			f.Errorf("%s takes the long way", usual)
		}
		f.Add([]byte(usual))
	}
	for _, other := range []string{
		`{"seq":042}`, `{"seq":4.2}`, `{"seq":}`, `{"seq":4`, `{"seq":4}}`, `{"seq":4,"seq":5}`, `{"seq":4,"delivered":}`,
		`{"seq":99999999999999999999}`, `{"delivered":1,"delivered":2}`, `{"seq":4{"delivered":5}`, `}`,
	} {
		f.Add([]byte(other))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		got, ok := parseUsualMark(b)
		if !ok {
			return
		}
		var want struct{ Seq, Delivered uint64 }
		if err := rpc.StrictJSON(b, &want); err != nil || got.Seq != want.Seq || got.Delivered != want.Delivered {
			t.Errorf("%s gives %+v; StrictJSON gives %+v, %v", b, got, want, err)
		}
	})
}

func BenchmarkParseMark(b *testing.B) {
	payload := []byte(`{"delivered":1234}`)
	b.Run("usual", func(b *testing.B) {
		for b.Loop() {
			parseUsualMark(payload)
		}
	})
	b.Run("strict", func(b *testing.B) {
		for b.Loop() {
			var in struct{ Seq, Delivered uint64 }
			_ = rpc.StrictJSON(payload, &in)
		}
	})
}
