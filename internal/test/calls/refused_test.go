package calls

import (
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// The text has a forbidden word, so any other error than filtered shows that the node has not read it.
func TestRefusedWriterIsNotFiltered(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		admin.expect("PATCH /namespace", `{"forbidden_words":["darn"]}`)
		bob, text := admin.as("bob"), "darn "+strings.Repeat("\ufdfa", 1000)
		phone, body := bob.dial(mqtttest.Options{ClientID: "phone"}), `{"cid":"c","data":"`+text+`"}`
		for _, c := range []struct{ room, settings, act, params, code string }{
			{"a", `{"kind":"public"}`, "ban", `{"user":"bob"}`, "banned"},
			{"b", `{"kind":"public"}`, "mute", `{"user":"bob"}`, "muted"},
			{"c", `{"kind":"public"}`, "freeze", `{}`, "room_frozen"},
			{"d", `{"members":[{"user":"bob"}]}`, "kick", `{"user":"bob"}`, "not_member"},
			{"e", `{"kind":"public","slow_mode":60}`, "unfreeze", `{}`, "slow_mode"},
			{"f", `{"kind":"public","max_length":200}`, "unfreeze", `{}`, "too_large"},
			{"g", `{"kind":"public"}`, "unfreeze", `{}`, "filtered"},
		} {
			path, topic := "/rooms/"+c.room, "chat/rooms/"+c.room+"/send"
			admin.expect("PUT "+path, c.settings)
			expectAccepted(t, phone, topic, "hello")
			admin.expect("POST "+path+"/"+c.act, c.params)
			expectRefused(t, phone, topic, body, c.code)
			bob.expect("POST "+path+"/messages", body, code(c.code))
			bob.expect("POST /publish", `{"topic":"`+topic+`","payload":"`+text+`"}`, code(c.code))
		}
		phone.Publish(mqtttest.Message("chat/rooms/a/send", body, 1))
		expectTexts(t, "the refusal", string(phone.Next().Payload), `"cid":"c"`)
	})
}

func TestRefusedFirstMessageIsNotFiltered(t *testing.T) {
	asAdmin(t, func(t *testing.T, admin caller) {
		const body = `{"data":"darn"}`
		bob := admin.as("bob")
		admin.expect("PATCH /namespace", `{"forbidden_words":["darn"]}`)
		bob.expect("POST /rooms/dm~ann~bob/messages", body, code("filtered"))
		admin.as("ann").expect("PUT /me/blocks/bob", "")
		bob.expect("POST /rooms/dm~ann~bob/messages", body, `"code"`, "!filtered")
		admin.expect("PATCH /namespace", `{"create_rooms":"admins","write_to_strangers":"contacts"}`)
		bob.expect("POST /rooms/new/messages", body, code("forbidden"))
		bob.expect("POST /rooms/dm~bob~cat/messages", body, code("forbidden"))
	})
}

// A node that has not applied an unmute yet must not refuse the user, and keeps the order of the messages.
func TestNodeThatIsBehindConfirmsARefusal(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		far := c.Followers()[0]
		admin, bob := caller{t: t, node: c.Leader()}.as("admin"), caller{t: t, node: far}.as("bob")
		admin.expect("PUT /rooms/r", `{"kind":"public"}`)
		phone := bob.dial(mqtttest.Options{ClientID: "phone"})
		c.MoveAway(far, 100*time.Millisecond)
		muteAndLift := func() {
			admin.expect("POST /rooms/r/mute", `{"user":"bob"}`)
			bob.expect("POST /rooms/r/messages", hello, code("muted"))
			admin.expect("POST /rooms/r/unmute", `{"user":"bob"}`)
			if m, err := far.Store().Member(chat.RoomKey("r"), "bob"); err != nil || m.Muted == 0 {
				t.Fatalf("the far node is not behind: %v", err)
			}
		}
		muteAndLift()
		bob.expect("POST /rooms/r/messages", hello, `"seq":3`)

		muteAndLift()
		if _, err := phone.Send(mqtttest.Message("chat/rooms/r/send", "first", 1)); err != nil {
			t.Fatal(err)
		}
		sim.Sleep(t, 70*time.Millisecond)
		expectAccepted(t, phone, "chat/rooms/r/send", "second")
		admin.expect("GET /rooms/r/messages?view=log&after=6", "", `"seq":7`, `"text":"second"`, `"head":7`)
	})
}
