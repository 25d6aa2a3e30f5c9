package calls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

func TestServe(t *testing.T) {
	returns := func(name string, result any, err error) *rpc.Call {
		return rpc.Define(name, "", 0, name, func(context.Context, auth.Identity, struct{}) (any, error) { return result, err })
	}
	r := newRig(t, nil, rpc.About("test",
		rpc.Define("extra", "", 0, "extra", func(_ context.Context, id auth.Identity, p json.RawMessage) (any, error) {
			return map[string]string{"user": id.User, "params": string(p)}, nil
		}),
		returns("fails", nil, errors.New("secret")),
		returns("huge", strings.Repeat("x", 256<<10), nil),
		returns("bad", make(chan int), nil),
		returns("raw", json.RawMessage(`{ }`), nil),
		returns("own", 1, nil),
	)...).rooms()
	own := map[string]rpc.Method{"own": func(context.Context, auth.Identity, json.RawMessage) (any, error) { return 2, nil }}
	for _, c := range []struct{ method, payload, want string }{
		{"own", ``, `{"ok":true,"result":2}`},
		{"extra", `{"id":"7","params":{"a":1}}`, `{"id":"7","ok":true,"result":{"params":"{\"a\":1}","user":"alice"}}`},
		{"extra", "\xef\xbb\xbf{\"id\":9}\r\n", `{"id":9,"ok":true,`},
		{"extra", "{\x00}\x00", `save it as UTF-8`},
		{"extra", `{"id":8}`, `{"id":8,"ok":true,"result":{"params":"{}","user":"alice"}}`},
		{"raw", `{"id":null}`, `{"ok":true,"result":{ }}`},
		{"room.get", `{"id":"1","params":{"room":"none"}}`, `{"id":"1","ok":false,"error":{"type":"urn:madang:problem:not_found",`},
		{"fails", `{"id":"1"}`, `"code":"internal"`},
		{"bad", `{"id":"1"}`, `"code":"internal"`},
		{"huge", `{"id":"1"}`, `"code":"too_large"`},
		{"extra", `{"id":"1","x":2}`, `{"id":"1","ok":false,"error":{"type":"urn:madang:problem:bad_payload"`},
		{"extra", `{"id":{}}`, `{"ok":false,"error":{"type":"urn:madang:problem:bad_payload"`},
		{"extra", `{"id":true}`, `{"ok":false,"error":{"type":"urn:madang:problem:bad_payload"`},
		{"extra", `{"id":"` + strings.Repeat("x", 200) + `"}`, `at most 128 bytes`},
		{"extra", `nonsense`, `{"ok":false,"error":{"type":"urn:madang:problem:bad_payload"`},
		{"extra", "\xff", `{"ok":false`},
		{"extra", `{"id":"` + "\xff" + `"}`, `{"ok":false,"error":{"type":"urn:madang:problem:bad_payload"`},
		{"unknown", `{"id":"1"}`, `There is no method`},
	} {
		out := string(r.Serve(context.Background(), as("alice"), nil, own, c.method, []byte(c.payload)))
		if !json.Valid([]byte(out)) || !utf8.ValidString(out) || !strings.Contains(out, c.want) || strings.Contains(out, "secret") || len(out) > rpc.MaxAnswer {
			t.Errorf("%s %s: %.300s", c.method, c.payload, out)
		}
	}
	if _, p := r.call("alice", "own", ``); p != nil {
		t.Error(p)
	}
}

// A call that is repeated under its id has one effect and one answer, even while the first call still runs.
func TestRepliesAnswerOnce(t *testing.T) {
	r := newRig(t, nil).rooms()
	var replies rpc.Replies
	r.log.Hold = true // the first call waits for its follow-up
	answers := make(chan string, 4)
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			answers <- string(r.Serve(context.Background(), as("carol"), &replies, nil, "room.create", []byte(`{"id":"7","params":{"room":"new"}}`)))
		})
	}
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	for r.log.Proposed() == 0 {
		// An existing answer is returned even if ctx has ended.
		if _, err := replies.Do(ended, "other", func() []byte { return []byte("x") }); err != nil {
			t.Error(err)
		}
	}
	r.log.FollowUp()
	wg.Wait()
	first := <-answers
	for range 3 {
		if a := <-answers; a != first || !strings.Contains(a, `"ok":true`) {
			t.Errorf("%s, then %s", first, a)
		}
	}
	if n := r.log.Proposed(); n != 1 {
		t.Errorf("%d commands", n)
	}
	if again := string(r.Serve(context.Background(), as("carol"), &replies, nil, "room.create", []byte(`{"id":"8","params":{"room":"new"}}`))); !strings.Contains(again, "conflict") {
		t.Error(again)
	}
}

func TestRepliesKeepNoRead(t *testing.T) {
	r := newRig(t, nil).rooms()
	var replies rpc.Replies
	call := func(method, params string) string {
		request := fmt.Appendf(nil, `{"id":%q,"params":%s}`, method, params)
		return string(r.Serve(t.Context(), as("carol"), &replies, nil, method, request))
	}
	kept := func(method string) string {
		answer, _ := replies.Do(t.Context(), strconv.Quote(method), func() []byte { return nil })
		return string(answer)
	}
	created := call("room.create", `{"room":"new"}`)
	for method, params := range map[string]string{"history": `{"room":"new"}`, "home": `{}`, "room.search": `{"q":"n"}`} {
		if answer := call(method, params); !strings.Contains(answer, `"ok":true`) {
			t.Error(answer)
		}
		if answer := kept(method); answer != "" {
			t.Errorf("the connection keeps the answer to %s: %s", method, answer)
		}
	}
	if answer := kept("room.create"); answer != created {
		t.Errorf("the connection keeps %q; the answer of its write was %q", answer, created)
	}
}

func FuzzDispatch(f *testing.F) {
	r := newRig(f, nil).rooms()
	for _, m := range r.Methods() {
		f.Add("alice", m, `{"room":"pub"}`)
		f.Add("", m, `{"rooms":{"pub":1},"limit":3,"after":"x"}`)
	}
	f.Add("carol", "history", `{"room":"pub","around":18446744073709551615,"limit":9223372036854775807}`)
	f.Add("carol", "sync", `{"pub":18446744073709551615}`)
	r.post("bob", "pub", "x")
	f.Fuzz(func(t *testing.T, token, method, params string) {
		id, err := r.cfg.Auth.VerifyToken(context.Background(), token)
		if err != nil {
			id, _ = r.cfg.Auth.Guest(context.Background())
		}
		before := r.log.Proposed()
		out, err := r.Dispatch(context.Background(), id, method, json.RawMessage(params))
		if err != nil {
			if p := rpc.ProblemFrom(err); p.Code == Internal || !p.Code.Known() {
				t.Fatalf("%s %s: %v", method, params, err)
			} else if internals(params, p.Detail) {
				t.Fatalf("%s %s: %s tells of Go", method, params, p.Detail)
			}
		} else if !json.Valid(out) || len(out) > rpc.MaxResult {
			t.Fatalf("%s %s: %q", method, params, out)
		}
		if id.Guest && r.log.Proposed() != before {
			t.Fatalf("%s %s: a guest reached the log", method, params)
		}
	})
}
