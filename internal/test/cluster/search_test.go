package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage"
)

// TestSeveralNodesFindTheSame checks that all nodes find the same messages, though each has its own index. The result
// must also be the same before the index is complete, and after a restart.
func TestSeveralNodesFindTheSame(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		as := mqtttest.Flavours[0]
		const many = 600
		ann := chat.Caller(t, c.Nodes[0], as, "ann")
		chat.Call(t, ann, "room.create", `{"room":"r","kind":"private"}`)
		for i := range many {
			ann.Say("r", fmt.Sprintf("number %d 저녁%d", i, i%50))
		}
		for _, m := range []struct{ topic, payload string }{
			{"send/edit", `{"target":7,"data":{"text":"changed 점심"}}`}, {"send/delete", `{"target":8,"data":{}}`}, {"send", "東京で夕食"}, {"send", "今晚一起吃饭"},
		} {
			ann.Publish(mqtttest.Message("chat/rooms/r/"+m.topic, m.payload, 1))
		}
		searches := []string{
			`{"q":"number"}`, `{"q":"저녁7"}`, `{"q":"점심","room":"r"}`, `{"q":"number 6 "}`, `{"q":"number 7 "}`, `{"q":"夕食"}`, `{"q":"吃饭"}`,
			`{"q":"저녁4 number","from":"ann","limit":100}`, `{"from":"ann","limit":3}`, `{"q":"\"mber 59\""}`,
		}
		find := func(n *testcluster.Node, as mqtttest.Flavour) (all string) {
			caller := chat.Caller(t, n, as, "ann")
			for _, s := range searches {
				all += string(chat.Call(t, caller, "search", s)) + "\n"
			}
			return all
		}
		head := uint64(many + 4)
		c.SameDigest(storage.RoomKey{NS: "chat", Room: "r"}, head)
		want := find(c.Nodes[0], as)
		for _, s := range []string{`"seq":600`, `"changed 점심"`, "東京で夕食", "今晚一起吃饭"} {
			if !strings.Contains(want, s) {
				t.Errorf("%s is not found", s)
			}
		}
		for _, s := range []string{`"text":"number 6 `, `"text":"number 7 `} { // an edited and a deleted message
			if strings.Contains(want, s) {
				t.Errorf("%s is found", s)
			}
		}
		for round := range 2 {
			for i, n := range c.Nodes {
				if got := find(n, mqtttest.Flavours[(i+1)%len(mqtttest.Flavours)]); got != want {
					t.Errorf("node %d, round %d finds\n%.2000s\nthe first found\n%.2000s", i, round, got, want)
				}
			}
			if round == 0 {
				c.Nodes[2].Restart()
			}
		}
		eve := chat.Caller(t, c.Nodes[1], as, "eve")
		if got := string(chat.Call(t, eve, "search", `{"q":"number"}`)); got != `{"messages":[],"more":false}` {
			t.Errorf("one who is no member finds %s", got)
		}
		if r := chat.TryCall(t, eve, "search", `{"q":"number","room":"r"}`); r.Error.Code != "not_member" {
			t.Errorf("by name: %+v", r)
		}
	})
}
