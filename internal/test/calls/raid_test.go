package calls

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/storage/command"
)

const (
	minLevel  = "POST /rooms/live/min-level"
	noRepeats = "POST /rooms/live/no-repeats"
	clearLive = "POST /rooms/live/clear-messages"
	liveLog   = "GET /rooms/live/messages?view=log&limit=1000"
)

func (c caller) withLevel(user string, level int) caller {
	claims := jwt.MapClaims{"sub": user, "level": level, "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(issuerSecret)
	if err != nil {
		c.t.Fatal(err)
	}
	return c.with(token)
}

// publication is a payload for a topic below send.
type publication struct{ subtopic, payload string }

func TestViewerCannotEscapeMinLevel(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		s.expect(putLive, `{"guest":"write"}`)
		will := mqtttest.Message(sendLive, `{"data":{"text":"last words"}}`, 1)
		newcomer := s.withLevel("new", 1)
		phone := newcomer.dial(mqtttest.Options{ClientID: "phone", Will: &will})
		expectAccepted(t, phone, sendLive, hello)
		s.viewer.expect(minLevel, `{"level":2}`, code("forbidden"))
		s.mod.expect(minLevel, `{"level":-1}`, code("bad_payload"), "level must")
		s.mod.expect(minLevel, `{"level":2}`, `"changed":true`)
		s.mod.expect(minLevel, `{"level":2}`, `"changed":false`)

		for _, p := range []publication{
			{"", hello},
			{"/note", "x"},
			{"", `{"cid":"c","silent":true,"data":{"text":"x"}}`},
			{"", `{"data":{"text":"x"},"meta":{"level":9}}`},
			{"/edit", `{"target":1,"data":{"text":"x"}}`},
			{"/reaction", `{"target":1,"data":{"emoji":"x"}}`},
		} {
			expectRefused(t, phone, sendLive+p.subtopic, p.payload, "level_too_low")
		}
		expectRefused(t, phone, "chat/rooms/live/live/typing/new", "1", "level_too_low")
		newcomer.expect("POST /rooms/live/streams", "{}", code("level_too_low"))
		newcomer.expect("PATCH /users/new", `{"attributes":{"level":9}}`, code("forbidden"))
		newcomer.expect(postLive, hello, code("level_too_low"), "level 2 or higher")
		s.viewer.expect(postLive, hello, code("level_too_low"))
		s.asGuest().expect(postLive, hello, code("level_too_low"))
		phone.Cut()
		sim.Sleep(t, time.Minute)
		s.expect(liveLog, "", `"event":"min_level","level":2`, "!last words")

		for _, writer := range []caller{s.withLevel("regular", 2), s.mod, s.caller} {
			writer.expect(postLive, hello, `"seq"`)
		}
		laptop := newcomer.dial(mqtttest.Options{ClientID: "laptop"})
		s.expect("PATCH /users/new", `{"attributes":{"level":2}}`, `"level":2`)
		expectAccepted(t, laptop, sendLive, hello)
		expectAccepted(t, laptop, "chat/rooms/live/live/typing/new", "1")
		s.mod.expect(minLevel, `{"level":0}`, `"changed":true`)
		s.viewer.expect(postLive, hello, `"seq"`)
		s.mod.expect("GET /rooms/live/audit", "", `"act":"min_level","level":2`)
	})
}

func TestViewerCannotEscapeNoRepeats(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		will := mqtttest.Message(sendLive, spam, 1)
		laptop := s.viewer.dial(mqtttest.Options{ClientID: "laptop", Will: &will})
		s.expect(putLive, `{"guest":"write"}`)
		s.mod.expect(noRepeats, "{}", `"seq":1`)
		phone := s.viewer.dial(mqtttest.Options{ClientID: "phone"})
		const first = `{"cid":"c1","data":{"text":"spam"}}`
		expectAccepted(t, phone, sendLive, first)
		expectAccepted(t, phone, sendLive, first) // A retry is no repeat.
		expectAccepted(t, phone, sendLive+"/edit", `{"target":2,"data":{"text":"Spam"}}`)
		expectAccepted(t, phone, sendLive, `{"cid":"between","silent":true,"data":{"text":"between"}}`)
		expectAccepted(t, phone, sendLive+"/delete", `{"target":2,"data":{}}`)
		for _, p := range []publication{
			{"", spam},
			{"", "SPAM"},
			{"", "s p\u200ba m \U000e0000"},
			{"", "sp\u0430m"},
			{"", `{"text":"x","text":"spam"}`},
			{"/note", "spam"},
			{"/edit", `{"target":4,"data":{"text":"spam"}}`},
			{"/note", `{"data":{"text":"spam","nonce":"1"},"meta":{"n":2}}`},
		} {
			expectRefused(t, phone, sendLive+p.subtopic, p.payload, "repeated")
		}
		s.viewer.expect(postLive, spam, code("repeated"), `"retry_after":30`)
		s.viewer.expect("POST /rooms/live/streams", "{}", `"seq":6`)
		expectAccepted(t, phone, "chat/rooms/live/stream", `{"seq":6,"text":"spam "}`)
		s.viewer.expect("POST /rooms/live/streams/6/end", `{"text":"spam"}`, code("repeated"))
		laptop.Cut()
		sim.Sleep(t, 10*time.Second)
		s.expect(liveLog, "", `"end":"interrupted"`, "!spam")

		s.asGuest().expect(postLive, spam, `"seq"`)
		s.asGuest().expect(postLive, spam, code("repeated"))
		for _, writer := range []caller{s.byIssuer("vip"), s.mod, s.mod, s.caller, s.caller} {
			writer.expect(postLive, spam, `"seq"`)
		}
		sim.Sleep(t, 20*time.Second)
		s.viewer.expect(postLive, spam, `"seq"`)
		s.mod.expect(noRepeats, `{"on":false}`, `"changed":true`)
		s.viewer.expect(postLive, spam, `"seq"`)
	})
}

func TestViewerLeavesNoTextAfterABanThatDeletes(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		s.mod.expect(postLive, hello, `"seq":1`)
		s.viewer.expect(postLive, hello, `"seq":2`)
		s.viewer.expect(postLive, hello, `"seq":3`)
		sim.Sleep(t, 2*time.Minute)
		phone := s.viewer.dial(mqtttest.Options{ClientID: "spam"})
		for _, p := range []publication{
			{"/spam", `{"cid":"spam","collapse_key":"spam","meta":{"a":"spam"},"data":"spam"}`},
			{"/edit", `{"target":2,"data":{"text":"spam"}}`},
			{"/delete", `{"target":3,"cid":"spam2","meta":{"a":"spam"},"data":{"reason":"spam"}}`},
			{"/spam", `{"collapse_key":"spam2","data":"x"}`},
			{"/delete", `{"target":7,"data":{}}`},
			{"/reaction", `{"target":1,"data":{"emoji":"spam","more":"spam","EMOJI":1}}`},
			{"/reaction", `{"target":1,"data":{"emoji":"spam3","Emoji":"x"}}`},
			{"/reaction", `{"target":1,"data":{"emoji":"spam2"}}`},
			{"/reaction", `{"target":1,"data":{"emoji":"spam2","on":false}}`},
		} {
			expectAccepted(t, phone, sendLive+p.subtopic, p.payload)
		}
		s.mod.expect("POST /rooms/live/ban", `{"user":"viewer","delete_messages":60}`, `"changed":true`)
		for _, read := range []string{liveLog, "GET /rooms/live/messages", "GET /rooms/live/export"} {
			s.expect(read, "", "hello", "!spam")
		}
		s.expect("DELETE /users/viewer?mode=anonymise", "")
		sim.Sleep(t, 10*time.Second)
		s.expect(liveLog, "", "!spam", "!viewer")
	})
}

func TestReactionsAndMetaOfAViewerHaveLimits(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		s.mod.expect(postLive, hello, `"seq":1`)
		s.expect(putLive, `{"slow_mode":5,"max_length":200}`)
		s.as("admin").expect("PATCH /namespace", `{"forbidden_words":["scam"],"on_forbidden":"mask"}`)
		large := `{"data":{"text":"x"},"meta":{"a":"` + strings.Repeat("a", 200) + `"}}`
		s.viewer.expect(postLive, large, code("too_large"), "Meta has")
		s.mod.expect(postLive, large, `"seq"`)

		const react = `{"type":"reaction","target":1,"data":{"emoji":"%s","on":%t}}`
		s.viewer.expect(postLive, fmt.Sprintf(react, "scam", true), code("filtered"))
		s.viewer.expect(postLive, fmt.Sprintf(react, "👍", true), `"seq"`)
		s.viewer.expect(postLive, fmt.Sprintf(react, "🔥", true), code("slow_mode"))
		s.viewer.expect(postLive, fmt.Sprintf(react, "👍", false), `"seq"`)
		sim.Sleep(t, 5*time.Second)
		s.viewer.expect(postLive, fmt.Sprintf(react, "🔥", true), `"seq"`)
	})
}

func TestMutedViewerReadsTheReason(t *testing.T) {
	asShow(t, func(_ *testing.T, s show) {
		vip := s.byIssuer("vip")
		s.mod.expect("POST /rooms/live/mute", `{"user":"viewer","reason":"too loud"}`)
		s.mod.expect("POST /rooms/live/mute", `{"user":"vip","reason":"spoiler"}`)
		s.viewer.expect("GET /rooms/live", "", `"mute_reason":"too loud"`)
		vip.expect("GET /rooms/live", "", `"mute_reason":"spoiler"`)
		s.mod.expect("POST /rooms/live/kick", `{"user":"vip"}`)
		vip.expect("GET /rooms/live", "", `"mute_reason":"spoiler"`)
		s.mod.expect("POST /rooms/live/mute", `{"user":"vip"}`)
		vip.expect("GET /rooms/live", "", `"muted":true`, "!mute_reason")
		s.mod.expect("POST /rooms/live/unmute", `{"user":"viewer"}`)
		s.viewer.expect("GET /rooms/live", "", "!mute")
	})
}

// flood lets 200 users write a number of messages.
func flood(t *testing.T, n *testcluster.Node, messages int) {
	for i := range messages {
		c := &command.Append{
			Room: chat.RoomKey("live"), From: command.Actor{User: fmt.Sprint("bot", i%200)}, Type: "text",
			Tail: []byte(`,"data":{"text":"spam"}`),
		}
		if _, err := n.Node().ProposeWait(t.Context(), command.Encode(c)); err != nil {
			t.Fatal(err)
		}
	}
}

func TestClearDeletesTheMessagesOfViewers(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		const messages = 200
		s.viewer.expect(postLive, `{"data":{"text":"older"}}`, `"seq":1`)
		s.viewer.expect(postLive, hello, `"seq":2`)
		sim.Sleep(t, 6*time.Minute)
		s.mod.expect(postLive, `{"data":{"text":"by a moderator"}}`)
		s.expect(postLive, `{"type":"gift","data":{"text":"by the backend"}}`)
		s.viewer.expect(postLive, `{"type":"edit","target":2,"data":{"text":"spam"}}`)
		flood(t, s.node, messages)
		s.mod.expect("POST /rooms/live/pin", `{"seq":6}`)
		s.viewer.expect(clearLive, "{}", code("forbidden"))
		s.mod.expect(clearLive, `{"seconds":3601}`, code("bad_payload"), "seconds must")
		s.expect("PUT /rooms/private", "{}")
		s.expect("POST /rooms/private/clear-messages", "{}", code("conflict"), "public room")

		guest := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5})
		guest.Subscribe("chat/rooms/live/msg/#")
		var acted struct{ Seq, TS int64 }
		if err := json.Unmarshal([]byte(s.mod.expect(clearLive, "{}")), &acted); err != nil {
			t.Fatal(err)
		}
		since := fmt.Sprintf(`"since":%d`, acted.TS-300_000)
		expectTexts(t, "the first entry", string(guest.Next().Payload), `"event":"cleared",`+since)
		kept := []string{"older", "by a moderator", "by the backend", "!spam"}
		s.viewer.expect(liveLog, "", kept...)
		s.viewer.expect("GET /rooms/live/messages?skip_deleted=true&limit=3", "", append(kept, "!deleted")...)
		s.with("").expect("GET /rooms/live/recent/first", "", append(kept, since)...)
		s.mod.expect("GET /rooms/live", "", `"pinned":[]`)
		s.mod.expect("GET /rooms/live/audit?limit=1", "", `"act":"clear"`, `"delete_messages":300`)

		began := time.Now()
		for range messages + 1 {
			expectTexts(t, "a later entry", string(guest.Next().Payload), `"type":"delete","from":{"user":"mod"`)
		}
		if took := time.Since(began); took < 5*time.Second || took > 7*time.Second {
			t.Errorf("four pages of deletions took %v, want 6 s", took)
		}
		s.viewer.expect(postLive, `{"data":{"text":"later"}}`)
		for range 2 { // The second read skips what the first has found.
			s.viewer.expect("GET /rooms/live/messages?skip_deleted=true&limit=4", "", append(kept, "later")...)
		}
		s.as("admin").expect("POST /rooms/copy/import", s.expect("GET /rooms/live/export", ""), `"done":true`)
		s.viewer.expect("GET /rooms/copy/messages?skip_deleted=true", "", append(kept, "later")...)
	})
}

// The leader takes the clear, and dies after its first page.
func TestClearSurvivesAnElection(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const messages = 200
		o, key := showOptions(t)
		cluster := testcluster.StartCluster(t, 3, 0, o)
		leader, survivor, room := cluster.Leader(), cluster.Followers()[0], chat.RoomKey("live")
		caller{t, leader, key}.expect(putLive, live)
		flood(t, leader, messages)
		for _, follower := range cluster.Followers() {
			cluster.MoveAway(follower, 100*time.Millisecond)
		}
		c := &command.Moderate{Room: room, By: command.Actor{User: "mod"}, Act: command.ActClear, DeleteSeconds: 3600}
		if _, err := leader.Node().ProposeWait(t.Context(), command.Encode(c)); err != nil {
			t.Fatal(err)
		}
		sim.Sleep(t, 150*time.Millisecond)
		if isBusy, _ := leader.Store().IsDeletingMessages(room, messages+1); !isBusy {
			t.Fatal("the clear has ended before the election")
		}
		cluster.Kill(leader)
		sim.Sleep(t, 30*time.Second)
		if head := chat.HeadSeq(t, survivor, "live"); head != 2*messages+1 {
			t.Errorf("the head is %d, want one deletion for each message", head)
		}
		caller{t, survivor, key}.expect("GET /rooms/live/export", "", "!spam")
	})
}
