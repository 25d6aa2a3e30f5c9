package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

var listRows = []screenRow{
	{"a muted room", "GET /rooms/noisy", `"notify":"none","notify_own":"none","notify_until":`},
	{"a pinned room with an unread mention", "GET /rooms", `{"room":"team"…"unread":2,…"notify":"mentions","mentions":1,"pinned_at":`},
	{"the room's default for notifications", "GET /rooms/team", `"notify_default":"mentions"`},
	{"an archived room that is marked as unread", "GET /rooms/old", `"notify":"mentions","archived":true,"marked_unread":true`},
	{"a hidden direct room", "GET /rooms/dm~leo~lia", `"hidden":true`},
	{"the badge without muted rooms", "GET /me/home", `"unread":4,"more":false,"badge":3}`},
	{"mentions and meta of an edit", "GET /rooms/team/messages?mention=lia", `"messages":[{"room":"team","seq":{task},…"meta":{"due":2},"mentions":["lia"],"data":{"text":"for Lia!"}`},
}

func playList(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Lia", "Leo")
	for _, room := range []string{"noisy", "team", "old"} {
		do("leo", "POST /rooms", `{"room":"`+room+`","kind":"public"}`)
		do("lia", "POST /rooms/"+room+"/join", "")
	}
	do("lia", "PUT /rooms/noisy/push", `{"notify":"none","seconds":3600}`)
	do("leo", "POST /rooms/noisy/messages", `{"data":{"text":"noise"}}`)
	do("leo", "PATCH /rooms/team", `{"notify":"mentions"}`)
	do("lia", "PATCH /me/rooms/team", `{"pinned":true}`)
	do("leo", "POST /rooms/team/messages", `{"data":{"text":"morning"}}`)
	task := do("leo", "POST /rooms/team/messages", `{"data":{"text":"for whom?"},"meta":{"due":1}}`)
	do("leo", "POST /rooms/team/messages", `{"type":"edit","target":`+task+`,"data":{"text":"for Lia"},"mentions":["lia"],"meta":{"due":2}}`)
	do("leo", "POST /rooms/team/messages", `{"type":"edit","target":`+task+`,"data":{"text":"for Lia!"}}`)
	do("lia", "PATCH /me/rooms/old", `{"archived":true,"marked_unread":true}`)
	do("leo", "POST /rooms/dm~leo~lia/messages", `{"data":{"text":"psst"}}`)
	do("lia", "PATCH /me/rooms/dm~leo~lia", `{"hidden":true}`)
	return strings.NewReplacer("{task}", task)
}
