package calls

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Pages and searches show which reactions are the reader's own.
func TestOwnReactions(t *testing.T) {
	r := newRig(t, nil).rooms()
	r.post("alice", "pub", "one")
	r.post("alice", "pub", "two")
	react := func(who string, target int, emoji string, on bool) {
		t.Helper()
		body := fmt.Sprintf(`{"type":"reaction","target":%d,"data":{"emoji":"%s","on":%t}}`, target, emoji, on)
		if _, err := r.Post(context.Background(), as(who), PostInput{Room: "pub", ContentType: "application/json", Body: []byte(body)}); err != nil {
			t.Fatal(err)
		}
	}
	react("bob", 1, "👍", true)
	react("alice", 1, "👍", true)
	react("alice", 1, "🎉", true)
	react("alice", 2, "👀", true)
	for who, want := range map[string]string{
		"bob":   `"reactions":{"👍":2,"🎉":1},"mine":["👍"]}`,
		"alice": `"reactions":{"👍":2,"🎉":1},"mine":["🎉","👍"]}`,
		"carol": `"reactions":{"👍":2,"🎉":1}}`,
		"":      `"reactions":{"👍":2,"🎉":1}}`,
	} {
		if got := r.must(who, "history", `{"room":"pub"}`); !strings.Contains(got, want) {
			t.Errorf("%q gets %s\nwant %s", who, got, want)
		}
		if got := r.must(who, "search", `{"room":"pub","q":"one"}`); !strings.Contains(got, want) {
			t.Errorf("%q finds %s\nwant %s", who, got, want)
		}
	}
	react("bob", 1, "👍", false)
	if got := r.must("bob", "history", `{"room":"pub"}`); strings.Contains(got, "mine") {
		t.Errorf("after the reaction was removed: %s", got)
	}
}

// The reactions to a message come in pages, also those with one emoji.
func TestReactionPages(t *testing.T) {
	r := newRig(t, nil).rooms()
	r.post("alice", "pub", "one")
	r.post("alice", "pub", "two")
	const users = 2500
	var all []command.Command
	for i := range users {
		emoji := "👍"
		if i%500 == 499 {
			emoji = "🎉"
		}
		all = append(all, &command.Append{
			Room: key("pub"), From: command.Actor{User: fmt.Sprintf("u%04d", i)}, Type: storage.TypeReaction, Target: 1, Emoji: emoji, Many: true,
		})
	}
	r.log.ApplyAll(all)
	for emoji, want := range map[string]int{"": users, "👍": users - users/500, "🎉": users / 500} {
		for _, limit := range []int{3, 1000} {
			seen := map[string]bool{}
			for after, more := "", true; more; {
				page, err := r.Reactions(context.Background(), as("bob"), ReactionsInput{Room: "pub", Seq: 1, Emoji: emoji, Limit: limit, After: after})
				if err != nil || len(page.Reactions) > limit || page.More && page.Next == after {
					t.Fatalf("%+v, %v", page, err)
				}
				for _, l := range page.Reactions {
					if seen[l.User] || emoji != "" && l.Emoji != emoji {
						t.Fatalf("%+v twice, or with another emoji", l)
					}
					seen[l.User] = true
				}
				after, more = page.Next, page.More
			}
			if len(seen) != want {
				t.Errorf("%d users with %q in pages of %d, want %d", len(seen), emoji, limit, want)
			}
		}
	}
	if got := r.must("bob", "reactions", `{"room":"pub","seq":2}`); got != `{"reactions":[],"more":false}` {
		t.Errorf("a message without reactions: %s", got)
	}
	for _, c := range []struct {
		who, params string
		code        problem.Code
	}{
		{"bob", `{"room":"pub","seq":9}`, problem.NotFound},
		{"carol", `{"room":"priv","seq":1}`, problem.NotMember},
		{"", `{"room":"pub","seq":1}`, problem.GuestReadOnly},
	} {
		if _, p := r.call(c.who, "reactions", c.params); p == nil || p.Code != c.code {
			t.Errorf("%s %s: %v", c.who, c.params, p)
		}
	}
}
