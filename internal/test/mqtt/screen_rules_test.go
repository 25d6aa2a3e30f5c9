package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

var moderatorRows = []screenRow{
	{"a group from one call", "GET /rooms", `"room":"senate"…"name":"Senate"…"members":2,…"attributes":{"topic":"rules"}`},
	{"banned users", "GET /rooms/senate/bans", `{"users":[{"user":"rudi","name":"Rudi"}],"more":false}`},
	{"muted users", "GET /rooms/senate/mutes", `{"users":[{"user":"rolf","name":"Rolf","until":`},
	{"rules of the namespace", "GET /namespace", `"invite":"members"`},
	{"own invitations", "GET /me/invitations", `{"invitations":[{"room":"lodge","name":"Lodge","by":{"user":"rolf","name":"Rolf"}`},
	{"invited users", "GET /rooms/senate/invitations", `{"users":[{"user":"ruth"}],"more":false}`},
	{"a masked word", "GET /rooms/senate/messages", `"text":"oh ****"`},
	{"own mute", "GET /rooms", `"room":"yard"…"muted":true`},
}

func playModerator(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Rita", "Rolf", "Rudi")
	do("rita", "POST /rooms", `{"room":"senate","name":"Senate","members":["rolf","rudi"],"attributes":{"topic":"rules"}}`)
	do("rita", "POST /rooms/senate/ban", `{"user":"rudi"}`)
	do("rita", "POST /rooms/senate/mute", `{"user":"rolf","seconds":86400}`)
	do("rolf", "POST /rooms", `{"room":"yard","kind":"public"}`)
	do("rita", "POST /rooms/yard/join", "")
	do("rolf", "POST /rooms/yard/mute", `{"user":"rita"}`)
	admin := chat.Login(t, n, "admin")
	chat.MustRequest(t, n, admin, "PATCH /namespace", `{"invite":"members","accept_invitations":true,"forbidden_words":["drat"],"on_forbidden":"mask"}`)
	do("rolf", "POST /rooms", `{"room":"lodge","name":"Lodge","members":["rita"]}`)
	do("rita", "POST /rooms/senate/messages", `{"data":{"text":"oh drat"}}`)
	do("rita", "POST /rooms/senate/invite", `{"user":"ruth"}`)
	chat.MustRequest(t, n, admin, "PATCH /namespace", `{"accept_invitations":false}`) // the other scenes invite at once
	return strings.NewReplacer()
}

func TestMuteReachesTheDevicesOfTheMember(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		owner := chat.Login(t, n, "ann")
		chat.MustRequest(t, n, owner, "POST /rooms", `{"room":"r"}`)
		bob := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob", ClientID: "phone"})
		bob.Subscribe("chat/me/rooms")
		for _, act := range []string{"invite", "mute", "unmute"} {
			chat.MustRequest(t, n, owner, "POST /rooms/r/"+act, `{"user":"bob"}`)
			if row := string(bob.Next().Payload); !strings.Contains(row, `"role":"member"`) || strings.Contains(row, `"muted":true`) != (act == "mute") {
				t.Errorf("after %s: %s", act, row)
			}
		}
	})
}
