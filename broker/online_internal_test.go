package broker

import (
	"fmt"
	"slices"
	"testing"

	"github.com/madang-chat/madang/broker/presence"
)

// The pages of a list over several nodes contain each user once, with the devices on all nodes.
func TestMergeRosters(t *testing.T) {
	nodes := make([][]presence.Online, 3)
	want := map[string]int{}
	for i := range 1000 {
		user := fmt.Sprintf("u%04d", i)
		for n := range nodes {
			if (i*7+n)%5 < 2 || n == i%3 {
				nodes[n] = append(nodes[n], presence.Online{User: user, Devices: n + 1})
				want[user] += n + 1
			}
		}
	}
	for _, limit := range []int{1, 7, 300, 1000} {
		got := map[string]int{}
		for after, more := "", true; more; {
			var parts []roomReply
			for _, all := range nodes {
				from := slices.IndexFunc(all, func(o presence.Online) bool { return o.User > after })
				if from < 0 {
					continue
				}
				r := roomReply{Users: all[from:]}
				if most := min(limit, 250); len(r.Users) > most {
					r.Users, r.More = r.Users[:most], true
				}
				parts = append(parts, r)
			}
			var page []presence.Online
			if page, more = mergeRosters(parts, limit); len(page) == 0 || len(page) > limit {
				t.Fatalf("%d users on a page of %d", len(page), limit)
			}
			for _, o := range page {
				if got[o.User] != 0 || o.User <= after {
					t.Fatalf("%s again, after %s", o.User, after)
				}
				got[o.User], after = o.Devices, o.User
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("pages of %d differ from the nodes", limit)
		}
	}
}
