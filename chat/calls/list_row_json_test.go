package calls

import (
	"encoding/json"
	"testing"

	"pgregory.net/rapid"

	"github.com/madang-chat/madang/chat/rpc"
)

// TestEncodeRowMatchesReflection fills each field at random, so it also fails for a new field that encodeRow lacks.
func TestEncodeRowMatchesReflection(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := rapid.Make[ListedRoom]().Draw(t, "row")
		r.Name += string(rapid.SliceOfN(rapid.Byte(), 0, 2).Draw(t, "any bytes"))
		for name := range r.Attributes {
			r.Attributes[name] = json.RawMessage(`{"a": "<b>"}`)
		}
		if rapid.IntRange(0, 9).Draw(t, "of a member") > 0 {
			r.Role, r.Read, r.Unread, r.Recent = "member", &r.N, &r.Head, 0
		}
		if rapid.Bool().Draw(t, "without own fields") {
			r.OwnFields = OwnFields{}
		}
		want, _ := rpc.Encode(r)
		if got, err := encodeRow(&r, nil); err != nil || string(got) != string(want) {
			t.Fatalf("got  %s, %v\nwant %s", got, err, want)
		}
	})
}

func BenchmarkEncodeRow(b *testing.B) {
	r := ListedRoom{
		Room: "dm~ann~bob", Kind: "direct", Role: "member", Members: 2, Head: 43, N: 40, Read: new(uint64(42)), Unread: new(uint64(1)),
		Last: &LastMessage{Seq: 43, TS: 1798134553571, Type: "text", From: &Sender{User: "ann"}, Text: "are you coming to the station tonight"},
		Peer: &Peer{User: "ann"},
	}
	b.Run("reflection", func(b *testing.B) {
		for b.Loop() {
			_, _ = rpc.Encode(r)
		}
	})
	b.Run("direct", func(b *testing.B) {
		for b.Loop() {
			_, _ = encodeRow(&r, nil)
		}
	})
}
