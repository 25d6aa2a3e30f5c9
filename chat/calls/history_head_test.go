package calls

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/madang-chat/madang/storage"
)

func (r *rig) postBody(who, body string) {
	r.t.Helper()
	if _, err := r.Post(r.t.Context(), as(who), PostInput{Room: "pub", ContentType: "application/json", Body: []byte(body)}); err != nil {
		r.t.Fatal(err)
	}
}

// Replies and reactions that arrive while a page is read do not change it, since clients count them after its head.
func TestCountsOfPageEndAtItsHead(t *testing.T) {
	r := newRig(t, nil).rooms()
	rapid.Check(t, func(rt *rapid.T) {
		read := func(c *Calls, in HistoryInput) (head uint64, decoded any) {
			page, err := c.History(t.Context(), as("bob"), in)
			if err == nil {
				err = json.Unmarshal(page.AppendJSON(nil), &decoded)
			}
			if err != nil {
				rt.Fatal(err)
			}
			return page.Head, decoded
		}
		r.post("alice", "pub", "one")
		r.post("alice", "pub", "two")
		second, _ := read(r.Calls, HistoryInput{Room: "pub"})
		write := func() {
			for range rapid.IntRange(0, 8).Draw(rt, "writes") {
				r.postBody(rapid.SampledFrom([]string{"alice", "bob"}).Draw(rt, "user"), fmt.Sprintf(rapid.SampledFrom([]string{
					`{"type":"reaction","target":%d,"data":{"emoji":"👍"}}`,
					`{"type":"reaction","target":%d,"data":{"emoji":"👍","on":false}}`,
					`{"type":"reaction","target":%d,"data":{"emoji":"🎉","on":true,"On":0}}`,
					`{"type":"reaction","target":%d,"data":{"emoji":"🎉","on":false}}`,
					`{"reply_to":%d,"data":{"text":"a reply"}}`,
					`{"meta":{"reply_to":%d},"data":{"text":"no reply"}}`,
				}).Draw(rt, "body"), rapid.Uint64Range(second-1, second).Draw(rt, "target")))
			}
		}
		write()
		in := rapid.SampledFrom([]HistoryInput{{}, {After: new(second - 2)}, {Around: &second}}).Draw(rt, "page")
		in.Room, in.Limit = "pub", 12
		_, want := read(r.Calls, in)
		busy := New(r.cfg)
		busy.readEntries = func(v storage.View, from, to uint64, limit, maxBytes int) ([]*storage.Entry, error) {
			write() // History has read the head already
			return v.Page(from, to, limit, maxBytes)
		}
		_, got := read(busy, in)
		if diff := cmp.Diff(want, got); diff != "" {
			rt.Fatalf("the page (-quiet room +busy room):\n%s", diff)
		}
	})
}

func BenchmarkHistoryReactions(b *testing.B) {
	r := newRig(b, nil).rooms()
	for i := range 100 {
		r.post("bob", "pub", "hello there, this is a line of chat as people write it")
		if i%5 == 4 {
			r.postBody("bob", fmt.Sprintf(`{"type":"reaction","target":%d,"data":{"emoji":"👍"}}`, i+i/5))
		}
	}
	b.ReportAllocs()
	for b.Loop() {
		if _, err := r.History(b.Context(), as("bob"), HistoryInput{Room: "pub"}); err != nil {
			b.Fatal(err)
		}
	}
}
