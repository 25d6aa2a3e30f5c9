package calls

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

const spam = `{"data":{"text":"spam"}}`

func TestBanDeletesRecentMessages(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		s.expect("PUT /rooms/other", live)
		s.viewer.expect(postLive, `{"data":{"text":"older"}}`, `"seq":1`)
		sim.Sleep(t, 2*time.Minute)
		file := chat.Upload(t, s.node, s.viewer.token, "live", "notes")
		s.viewer.expect(postLive, `{"data":{"text":"spam"},"files":["`+file+`"]}`, `"seq":2`)
		s.viewer.expect(postLive, `{"thread":1,"data":{"text":"spam"},"mentions":["vip"]}`)
		s.viewer.expect(postLive, `{"type":"edit","target":2,"data":{"text":"more spam"}}`)
		s.viewer.expect("POST /rooms/other/messages", spam)
		s.mod.expect(postLive, hello)
		s.mod.expect("POST /rooms/live/pin", `{"seq":2}`)
		vip := s.byIssuer("vip")
		vip.expect("POST /rooms/live/messages/2/report", `{"reason":"spam"}`)

		s.mod.expect("POST /rooms/live/ban", `{"user":"viewer","delete_messages":604801}`, code("bad_payload"), "seven")
		vip.expect("POST /rooms/live/mute", `{"user":"viewer","delete_messages":60}`, code("forbidden"))
		s.expect("POST /rooms/live/role", `{"user":"vip","role":"operator"}`)
		vip.expect("POST /rooms/live/mute", `{"user":"mod","delete_messages":60}`, code("forbidden"))
		s.mod.expect("POST /rooms/live/ban", `{"user":"viewer"}`)
		vip.expect("GET /rooms", "", `"unread":4`)

		guest := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5})
		guest.Subscribe("chat/rooms/live/msg/delete")
		s.mod.expect("POST /rooms/live/ban", `{"user":"viewer","delete_messages":60}`)
		for _, target := range []int{3, 2} {
			want := fmt.Sprintf(`"type":"delete","from":{"user":"mod","role":"operator"},"target":%d,"data":{}`, target)
			expectTexts(t, "the delivery", string(guest.Next().Payload), want)
		}
		vip.expect("GET /rooms/live/messages?view=log", "", "older", "hello", "!spam")
		vip.expect("GET /search?q=spam&room=live", "", "!spam")
		vip.expect("GET /rooms/live", "", `"pinned":[]`)
		vip.expect("GET /rooms", "", `"unread":2`, "!mentions")
		vip.expect("GET /rooms/live/files/"+file, "", code("not_found"))
		vip.expect("GET /rooms/other/messages", "", "spam")
		s.mod.expect("GET /reports?room=live", "", "more spam")
		s.mod.expect("GET /rooms/live/audit", "", `"delete_messages":60`, `"act":"delete","user":"viewer","target":2`)

		s.mod.expect("POST /rooms/live/mute", `{"user":"viewer","delete_messages":604800}`)
		vip.expect("GET /rooms/live/messages?view=log", "", "!older", "hello")
	})
}

// The leader takes the ban, and dies after its first page.
func TestDeletionOfMessagesSurvivesAnElection(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const messages = 200
		o, key := showOptions(t)
		cluster := testcluster.StartCluster(t, 3, 0, o)
		leader, room := cluster.Leader(), chat.RoomKey("live")
		caller{t, leader, key}.expect(putLive, live)
		propose := func(c command.Command) {
			if _, err := leader.Node().ProposeWait(t.Context(), command.Encode(c)); err != nil {
				t.Fatal(err)
			}
		}
		troll := command.Actor{User: "troll"}
		for range messages {
			propose(&command.Append{Room: room, From: troll, Type: "text", Tail: []byte(`,"data":"spam"`)})
		}
		survivor := cluster.Followers()[0]
		for _, follower := range cluster.Followers() {
			cluster.MoveAway(follower, 100*time.Millisecond)
		}
		propose(&command.Moderate{
			Room: room, By: command.Actor{User: "mod"}, Act: command.ActBan, User: "troll", DeleteSeconds: 3600,
		})
		sim.Sleep(t, 150*time.Millisecond)
		if isBusy, _ := leader.Store().IsDeletingMessages(room, messages+1); !isBusy {
			t.Fatal("the deletion has ended before the election")
		}
		cluster.Kill(leader)
		sim.Eventually(t, "each message has one deletion", func() bool {
			isBusy, _ := survivor.Store().IsDeletingMessages(room, messages+1)
			return !isBusy && chat.HeadSeq(t, survivor, "live") == 2*messages+1
		})
		if export := (caller{t, survivor, key}).expect("GET /rooms/live/export", ""); strings.Contains(export, "spam") {
			t.Errorf("a message has stayed: %s", export)
		}
	})
}
