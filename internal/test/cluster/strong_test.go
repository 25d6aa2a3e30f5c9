package cluster

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestStrongReadsHaveFollowUps fills the outbox with mentions, so that the follow-ups of the last messages come long after
// their acknowledgement.
func TestStrongReadsHaveFollowUps(t *testing.T) {
	t.Parallel()
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		const members, messages = 50, 40
		first, last := nodes[0], nodes[len(nodes)-1]
		ann, bob := chat.Login(t, first, "ann"), chat.Login(t, first, "bob")
		chat.MustRequest(t, first, ann, "POST /rooms", `{"room":"r"}`)
		names := make([]string, members)
		for i := range names {
			names[i] = fmt.Sprint("m", members-1-i)
			chat.MustRequest(t, first, ann, "POST /rooms/r/invite", `{"user":"`+names[i]+`"}`)
		}
		member := chat.Login(t, first, "m0")
		mention := fmt.Sprintf(`{"topic":"chat/rooms/r/send","payload":%q},`, `{"data":1,"mentions":["`+strings.Join(names, `","`)+`"]}`)
		send := func(to string) (seq uint64) {
			var sent []struct{ Seq uint64 }
			body := "[" + strings.Repeat(mention, messages) + `{"topic":"chat/users/` + to + `/send","payload":"hi"}]`
			if status := chat.Post(t, first, "/publish/bulk", ann, body, &sent); status != 200 {
				t.Fatalf("%d %v", status, sent)
			}
			return sent[messages-1].Seq
		}

		send("bob")
		if home := chat.MustRequest(t, last, bob, "GET /me/home?consistency=strong", ""); !strings.Contains(home, "dm~ann~bob") {
			t.Errorf("the direct room is not in %s", home)
		}
		seq := send("cat")
		var inbox struct {
			Entries []struct{ Data struct{ At uint64 } }
		}
		got := chat.MustRequest(t, last, member, "GET /me/inbox?limit=1&consistency=strong", "")
		if err := json.Unmarshal([]byte(got), &inbox); err != nil || len(inbox.Entries) != 1 || inbox.Entries[0].Data.At != seq {
			t.Errorf("the mention at %d is not in %s", seq, got)
		}
	})
}
