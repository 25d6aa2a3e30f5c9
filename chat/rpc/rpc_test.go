package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/madang-chat/madang/protocol/problem"
)

func TestRepliesAreBounded(t *testing.T) {
	var r Replies
	small := func(s string) func() []byte { return func() []byte { return []byte(s) } }
	do := func(id string, run func() []byte) string {
		b, err := r.Do(context.Background(), id, run)
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	do("write", small("done"))
	for i := range 20 {
		do(fmt.Sprint("read", i), func() []byte { return make([]byte, 256<<10) })
	}
	if r.bytes > maxRepliesBytes || len(r.byID) != r.order.Len() {
		t.Errorf("%d bytes, %d and %d", r.bytes, len(r.byID), r.order.Len())
	}
	if got := do("write", small("again")); got != "done" {
		t.Errorf("a large read pushed out a write: %q", got)
	}
	for i := range 200 {
		do(fmt.Sprint("w", i), small("x"))
	}
	if r.order.Len() != maxReplies || len(r.byID) != maxReplies {
		t.Errorf("%d answers", r.order.Len())
	}
	if got := do("write", small("again")); got != "again" {
		t.Error(got)
	}
	// The first caller stops waiting. The second caller waits for a call that panics.
	started, release := make(chan struct{}), make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		defer func() { _ = recover() }()
		_, _ = r.Do(context.Background(), "p", func() []byte { close(started); <-release; panic("x") })
	})
	<-started
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := r.Do(ctx, "p", small("x")); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	close(release)
	wg.Wait()
	if got := do("p", small("after")); got != "after" {
		t.Error(got)
	}
}

func FuzzParseRequest(f *testing.F) {
	for _, s := range []string{
		``, ` `, `{"id":"7","params":{"room":"x"}}`, `{"id":7}`, `{"id":null,"params":null}`, `{"id":{}}`, `{"id":"1"}x`,
		`{"id":"1","x":2}`, "{\"id\":\"\xff\"}", `{"id":-1e9}`, `{"ID":"7"}`,
	} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		r, p := ParseRequest(payload)
		if p != nil && p.Code != problem.BadPayload {
			t.Fatalf("%v", p)
		}
		if len(r.ID) > maxRequestID || r.ID != nil && (!json.Valid(r.ID) || strings.ContainsRune(`{[tfn`, rune(r.ID[0]))) {
			t.Fatalf("id %q", r.ID)
		}
		if p == nil && r.Params != nil && !json.Valid(r.Params) {
			t.Fatalf("params %q", r.Params)
		}
		if answer := AppendReply(nil, r.ID, nil, p); !json.Valid(answer) || !utf8.Valid(answer) {
			t.Fatalf("answer %q", answer)
		}
	})
}

func TestParams(t *testing.T) {
	var in struct{ A int }
	if err := Params(json.RawMessage(`{"a":1}`), &in); err != nil || in.A != 1 {
		t.Error(err)
	}
	err := Params(json.RawMessage(`{"b":1}`), &in)
	if p := (*problem.Problem)(nil); !errors.As(err, &p) || p.Code != problem.BadPayload || !strings.Contains(p.Detail, `"b"`) {
		t.Error(err)
	}
}

// Decode returns the same error texts for HTTP bodies.
func TestDecode(t *testing.T) {
	type in struct {
		Seq  uint64                     `json:"seq"`
		List []struct{ User string }    `json:"list"`
		Of   map[string]json.RawMessage `json:"of"`
	}
	for body, want := range map[string]string{
		`{"seq":1,"list":[{"User":"a"},{"User":"b"}],"of":{"a":{"b":1,"b":2}}}`: "",
		`{"seq":18446744073709551616}`:                                          "seq cannot be a number 18446744073709551616",
		`{"seq":"a"}`:                                                           "seq cannot be a string",
		`[]`:                                                                    "an array is not allowed here",
		`{"seq":1,"SEQ":2}`:                                                     `it has "SEQ" twice`,
		`{"list":[{"User":"a","user":1}]}`:                                      "list.0.user cannot be a number",
		`{"list":[{"User":"a","user":"b"}]}`:                                    `it has "user" twice`,
		`{"of":{"a":1,"a":2}}`:                                                  `it has "a" twice`,
		`{"x":1,"x":2}`:                                                         `it has "x" twice`,
		`{"seq":`:                                                               "the JSON is not valid: it ends too early; close every string, bracket and brace",
	} {
		err := Decode([]byte(body), new(in))
		if got := ""; err != nil {
			if got = err.Error(); got != want {
				t.Errorf("%s: %s, want %s", body, got, want)
			}
		} else if want != "" {
			t.Errorf("%s: taken, want %s", body, want)
		}
	}
}
