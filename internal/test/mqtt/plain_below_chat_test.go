package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// The ACL file is as wide as it can be, and still opens nothing of a room.
func TestPlainTopicsBelowChatReachNoRoom(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "auth.acl_file="+aclFile(t, "pattern chat/#\npattern #\npattern chat/rooms/#\n"))
		ann := chat.Caller(t, n, v5, "ann")
		chat.Call(t, ann, "room.create", `{"room":"board","kind":"private"}`)
		member := dial(t, n, options{User: "ann"})
		member.Subscribe("chat/rooms/#", "chat/broadcast/#", "chat/users/#", "chat/me/#")

		eve := dial(t, n, options{Flavour: v5, User: "eve"})
		eve.Subscribe("chat/+", "chat/+/+/msg/#", "+/rooms/board/msg/#", "$share/g/chat/+/board/#")
		for _, name := range []string{
			"chat/rooms/board/msg/text", "chat/rooms/board/meta", "chat/rooms/board", "chat/rooms", "chat/me/error",
			"chat/users/ann/inbox", "chat/broadcast/text",
		} {
			forged := mqtttest.Message(name, "forged", 1)
			forged.FixedHeader.Retain = true
			if ack, err := eve.TryPublish(forged); err != nil || ack.ReasonCode < 0x80 {
				t.Errorf("%s: %#x, %v", name, ack.ReasonCode, err)
			}
			willing := dial(t, n, options{User: "eve", ClientID: "will", Will: &forged})
			willing.Cut()
		}
		ann.Say("board", "secret")
		eve.send(message("chat/board", "plain", 1))
		eve.expect(message("chat/board", "plain", 1))
		chat.ExpectNothing(t, eve.Client)
		sim.Settle()
		for member.Waiting() > 0 {
			if pk := member.Next(); strings.Contains(string(pk.Payload), "forged") || pk.TopicName == "chat/board" {
				t.Errorf("a member gets %s on %s", pk.Payload, pk.TopicName)
			}
		}
	})
}

func TestTopicBelowChatMustBeNamed(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "auth.acl_file="+aclFile(t, "user ann\ntopic chat/lobby\nuser root\ntopic #\n"))
		root := dial(t, n, options{Flavour: v5, User: "root"})
		root.Subscribe("chat/+")
		for _, tc := range []struct{ user, topic, reason string }{
			{"ann", "chat/lobby", ""},
			{"bob", "chat/lobby", "You may not publish"},
			{"root", "chat/room/lobby/send", "name it in auth.acl_file"},
			{"shop/ann", "chat/lobby", "reserved"},
		} {
			ack, err := dial(t, n, options{Flavour: v5, User: tc.user}).TryPublish(message(tc.topic, tc.user, 1))
			why := ack.Properties.ReasonString
			if err != nil || (ack.ReasonCode < 0x80) != (tc.reason == "") || !strings.Contains(why, tc.reason) {
				t.Errorf("%s to %s: %#x %s, %v", tc.user, tc.topic, ack.ReasonCode, why, err)
			}
		}
		root.expect(message("chat/lobby", "ann", 1))
		chat.ExpectNothing(t, root.Client)
	})
}
