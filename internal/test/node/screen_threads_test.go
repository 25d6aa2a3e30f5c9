package node

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
)

var forumRows = []screenRow{
	{"events in the timeline", "GET /rooms/forum/messages?view=timeline", `"event":"invited","user":"theo"…"text":"lunch?"…"event":"announced"`},
	{"the newest announcement", "GET /rooms/forum", `"announcement":{…"from":{"user":"tara","name":"Tara"}…"text":"fire drill"`},
	{"the type of the newest message", "chat/rooms/forum/head", `"type":"image"`},
}

func playForum(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Tara", "Theo")
	do("tara", "POST /rooms", `{"room":"forum"}`)
	do("tara", "POST /rooms/forum/invite", `{"user":"theo"}`)
	lunch := do("tara", "POST /rooms/forum/messages", `{"data":{"text":"lunch?"}}`)
	do("tara", "POST /rooms/forum/announce", `{"text":"fire drill"}`)
	do("theo", "POST /rooms/forum/messages", `{"type":"image","data":{"url":"/menu.png"}}`)
	return strings.NewReplacer("{lunch}", lunch)
}
