package mqtt

import (
	"fmt"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

var peopleRows = []screenRow{
	{"name and picture from a token", "GET /rooms", `"peer":{"user":"id=7","name":"Quinn Ōta","avatar":"/q.png"}`},
	{"a user who has only logged in is found", "GET /users?q=ota", `"users":[{"user":"id=7","name":"Quinn Ōta"`},
	{"search among members", "GET /rooms/dm~id=7~pia/members?q=QUI", `{"members":[{"user":"id=7"…"total":2,"more":false`},
	{"a user who appears offline", "GET /users/id=7/presence", `"status":"offline","devices":0,"name"`},
	{"a user who appears offline, as changes", "chat/users/id=7/presence", `{"status":"offline","devices":0,"name"`},
	{"a member without receipts", "GET /rooms/dm~id=7~pia/members?q=7", `"joined_at":{joined}}]`},
	{"notes to oneself", "GET /rooms", `"room":"dm~pia~pia"…"peer":{"user":"pia","name":"Pia"}`},
}

func playPeople(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Pia")
	quinn := claiming(t, "id=7", "Quinn Ōta", "/q.png")
	do("pia", "POST /rooms/dm~pia~pia/messages", `{"data":{"text":"milk"}}`)
	hello := do("pia", "POST /rooms/dm~id=7~pia/messages", `{"data":{"text":"welcome"}}`)
	chat.MustRequest(t, n, quinn, "POST /rooms/dm~id=7~pia/read", `{"seq":`+hello+`}`)
	chat.MustRequest(t, n, quinn, "POST /rooms/dm~id=7~pia/join", "")
	chat.MustRequest(t, n, quinn, "PATCH /me/settings", `{"settings":{"madang.privacy":{"hide_receipts":true,"hide_presence":true}}}`)
	mqtttest.Dial(t, n.At(), mqtttest.Options{User: "-", Password: quinn, ClientID: "phone"})
	member, err := n.Store().Member(chat.RoomKey("dm~id=7~pia"), "id=7")
	if err != nil {
		t.Fatal(err)
	}
	return strings.NewReplacer("{joined}", fmt.Sprint(member.At))
}
