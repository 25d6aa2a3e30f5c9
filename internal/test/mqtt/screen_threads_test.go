package mqtt

import (
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

var canteenRows = []screenRow{
	{"events in the timeline", "GET /rooms/canteen/messages?view=timeline", `"event":"invited","user":"theo"…"text":"lunch?"…"event":"announced"`},
	{"answers at their first message", "GET /rooms/canteen/messages?view=timeline", `"text":"lunch?"},"answers":{"count":2,"last":{"seq":{rice},…"unread":1,"read":{soup}}},{"room":"canteen","seq":{drill},`},
	{"an open thread", "GET /rooms/canteen/messages?view=timeline&thread={lunch}", `"text":"soup"…"text":"rice"`},
	{"the list of threads", "GET /rooms/canteen/threads", `"text":"lunch?"},"answers":{"count":2,`},
	{"the newest announcement", "GET /rooms/canteen", `"announcement":{…"from":{"user":"tara","name":"Tara"}…"text":"fire drill"`},
	{"the type of the newest message", "chat/rooms/canteen/head", `"type":"image"`},
}

func playCanteen(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Tara", "Theo")
	do("tara", "POST /rooms", `{"room":"canteen"}`)
	do("tara", "POST /rooms/canteen/invite", `{"user":"theo"}`)
	lunch := do("tara", "POST /rooms/canteen/messages", `{"data":{"text":"lunch?"}}`)
	soup := do("theo", "POST /rooms/canteen/messages", `{"data":{"text":"soup"},"thread":`+lunch+`}`)
	rice := do("theo", "POST /rooms/canteen/messages", `{"data":{"text":"rice"},"thread":`+lunch+`}`)
	do("tara", "POST /rooms/canteen/threads/"+lunch+"/read", `{"seq":`+soup+`}`)
	drill := do("tara", "POST /rooms/canteen/announce", `{"text":"fire drill"}`)
	do("theo", "POST /rooms/canteen/messages", `{"type":"image","data":{"url":"/menu.png"}}`)
	return strings.NewReplacer("{lunch}", lunch, "{soup}", soup, "{rice}", rice, "{drill}", drill)
}

func TestThreadMarkReachesAllDevices(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		numbers := playCanteen(t, n)
		sim.Settle() // a worker may still be reading the mark of that story
		dial := func(user, device, filter string) *mqtttest.Client {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{User: user, ClientID: device})
			c.Subscribe(filter)
			return c
		}
		web, phone := dial("tara", "web", "chat/me/threads"), dial("tara", "phone", "chat/me/#")
		other := dial("theo", "web", "chat/me/threads")
		chat.MustRequest(t, n, chat.Login(t, n, "tara"), numbers.Replace("POST /rooms/canteen/threads/{lunch}/read"), numbers.Replace(`{"seq":{rice}}`))
		want := numbers.Replace(`{"room":"canteen","thread":{lunch},"read":{rice},"unread":0}`)
		if pk, err := web.TryNext(); err != nil || pk.TopicName != "chat/me/threads" || string(pk.Payload) != want {
			t.Errorf("%+v, %v", pk, err)
		}
		got := map[string]string{} // The topics have no order between them.
		for range 3 {
			pk, err := phone.TryNext()
			if err != nil {
				t.Fatalf("%v after %v", err, got)
			}
			got[pk.TopicName] = string(pk.Payload)
		}
		for name, part := range map[string]string{"read": `"seq":{rice},`, "rooms": `"read":{rice},`} {
			if !strings.Contains(got["chat/me/"+name], numbers.Replace(part)) {
				t.Errorf("the mark of the room does not follow on me/%s: %v", name, got)
			}
		}
		if got["chat/me/threads"] != want {
			t.Errorf("the phone gets %v, want %s on me/threads", got, want)
		}
		chat.ExpectNothing(t, other)
	})
}
