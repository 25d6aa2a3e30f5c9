package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

var historyRows = []screenRow{
	{"a room that hides its history", "GET /rooms/board", `"history":"joined"…"first":2,…"visible_from":2`},
	{"a room that hides its history, as changes", "chat/rooms/board/meta", `"history":"joined"`},
	{"messages since the joining", "GET /rooms/board/messages", `{"messages":[{"room":"board","seq":3,…"first":2,"more":false`},
	{"a cleared room in the list", "GET /me/home", `{"room":"dm~hana~hugo"…"read":1,"unread":0,"peer":…"visible_from":2`},
	{"messages of a cleared room", "GET /rooms/dm~hana~hugo/messages", `{"messages":[],"head":1,"first":2,`},
	{"a state key beside a deleted one", "chat/rooms/board/state/#", `"key":"score"`},
}

func playHistory(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Hana", "Hugo")
	do("hana", "POST /rooms", `{"room":"board"}`)
	do("hana", "PATCH /rooms/board", `{"history":"joined"}`)
	do("hana", "POST /rooms/board/messages", `{"data":{"text":"shall we ask Hugo?"}}`)
	do("hana", "POST /rooms/board/invite", `{"user":"hugo"}`)
	do("hana", "POST /rooms/board/messages", `{"data":{"text":"welcome"}}`)
	do("hana", "PUT /rooms/board/state/poll", `{"data":1}`)
	do("hana", "PUT /rooms/board/state/score", `{"data":1}`)
	do("hana", "PUT /rooms/board/state/poll", `{"data":null}`)
	do("hana", "POST /rooms/dm~hana~hugo/messages", `{"data":{"text":"psst"}}`)
	do("hugo", "POST /rooms/dm~hana~hugo/clear", "")
	return strings.NewReplacer()
}
