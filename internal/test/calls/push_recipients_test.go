package calls

import (
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/storage/command"
)

func TestRecipientsInSmallRoom(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "ann", "plain", "none", "named", "unnamed", "replied", "archived", "ended", "blocker", "disabled", "left")
		w.setToken("stranger", w.tokenOf("stranger"))
		target := w.post("replied", "r", `{"data":{"text":"silent"},"meta":{"push":false}}`)
		w.call("none", "PUT /rooms/r/push", `{"notify":"none"}`)
		w.call("ended", "PUT /rooms/r/push", `{"notify":"none","seconds":1}`)
		for _, user := range []string{"named", "unnamed", "replied"} {
			w.call(user, "PUT /rooms/r/push", `{"notify":"mentions"}`)
		}
		w.call("archived", "PATCH /me/rooms/r", `{"archived":true}`)
		w.call("blocker", "PUT /me/blocks/ann", "")
		w.call("left", "POST /rooms/r/leave", "")
		w.call("admin", "PATCH /users/disabled", `{"disabled":true}`)
		w.expect(3 * time.Second)
		seq := w.post("ann", "r", fmt.Sprintf(`{"data":{"text":"hi"},"reply_to":%d,"mentions":["ann","named","none","blocker","left","stranger"]}`, target))
		w.expect(3*time.Second, "plain: ann: hi", "named: ann: hi", "replied: ann: hi", "ended: ann: hi")

		w.post("ann", "r", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"ho"},"mentions":["unnamed"]}`, seq))
		for _, p := range w.expect(3*time.Second, "plain: ann: ho", "unnamed: ann: ho", "replied: ann: ho", "ended: ann: ho") {
			if p.Payload.Seq != seq || p.Payload.IsEdit == (p.Device == "unnamed") {
				t.Errorf("%s got %s", p.Device, p.Raw)
			}
		}
		w.post("ann", "r", fmt.Sprintf(`{"type":"reaction","target":%d,"data":{"emoji":"👍","on":true}}`, seq))
		w.post("ann", "r", `{"type":"move","data":{"to":"e4"}}`)
		w.call("ann", "POST /rooms/r/announce", `{"text":"an event"}`)
		w.expect(10 * time.Second)
	})
}

// In a large room a message notifies the members whom it mentions, and those who have chosen all.
func TestRecipientsInLargeRoom(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "plain", "named", "eager")
		for i := range 100 {
			w.commit(&command.Join{Room: chat.RoomKey("r"), By: command.Actor{User: fmt.Sprint("u", i)}})
		}
		w.call("eager", "PUT /rooms/r/push", `{"notify":"all"}`)
		w.say("r", "one")
		w.expect(time.Second, "eager: ann: one")
		w.post("ann", "r", `{"data":{"text":"two"},"mentions":["named"]}`)
		w.say("r", "three")
		w.expect(3*time.Second, "eager: ann: three", "named: ann: two")
		w.call("ann", "PATCH /rooms/r", `{"notify":"all"}`)
		w.say("r", "four")
		w.expect(3*time.Second, "eager: ann: four", "named: ann: four", "plain: ann: four")
	})
}

// An answer notifies the writer of the first message, and those who have answered before.
func TestRecipientsInThread(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "asker", "helper", "other")
		w.call("ann", "PATCH /rooms/r", `{"notify":"mentions"}`)
		root := w.post("asker", "r", `{"data":{"text":"where?"}}`)
		w.post("helper", "r", fmt.Sprintf(`{"thread":%d,"data":{"text":"upstairs"}}`, root))
		w.expect(5*time.Second, "asker: helper: upstairs")
		w.post("ann", "r", fmt.Sprintf(`{"thread":%d,"data":{"text":"no"}}`, root))
		w.expect(5*time.Second, "asker: ann: no", "helper: ann: no")

		w.connect("other") // the open timeline does not show the answer
		w.read("other", "r", w.post("asker", "r", fmt.Sprintf(`{"thread":%d,"mentions":["other"],"data":{"text":"you?"}}`, root)))
		w.expect(10*time.Second, "helper: asker: you?", "other: asker: you?")
	})
}

// Each member gets the newest message of another writer whom they have not blocked, and none from before their joining.
func TestNewestMessageForEachMember(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		w.room("r", "bob", "cat", "dan")
		w.call("dan", "PUT /me/blocks/cat", "")
		w.post("ann", "r", `{"data":{"text":"begins the pause"},"meta":{"push":false}}`)
		w.expect(time.Second)
		w.post("bob", "r", `{"data":{"text":"one"}}`)
		w.post("cat", "r", `{"data":{"text":"two"}}`)
		w.call("late", "POST /rooms/r/join", "")
		w.setToken("late", w.tokenOf("late"))
		w.expect(10*time.Second, "bob: cat: two", "cat: bob: one", "dan: bob: one")
	})
}

// The sender decides again when a job is due. Here each job waits because its user is online.
func TestCheckBeforeSending(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		users := strings.Fields("logout banned muted paused blocker cleared edited unnamed deleted second expired replaced erased thread closed")
		for _, user := range users {
			w.room(user, user)
		}
		w.connect(users...)
		w.call("unnamed", "PUT /rooms/unnamed/push", `{"notify":"mentions"}`)
		seq := map[string]uint64{}
		for _, user := range users {
			writer, more := "ann", ""
			switch user {
			case "erased":
				writer = "eve"
			case "expired":
				more = `,"ttl":4`
			}
			seq[user] = w.post(writer, user, fmt.Sprintf(`{"data":{"text":"hi"},"mentions":[%q],"collapse_key":"k"%s}`, user, more))
		}
		w.read("thread", "thread", seq["thread"])
		answer := w.post("ann", "thread", fmt.Sprintf(`{"data":{"text":"answer"},"thread":%d}`, seq["thread"]))
		regretted := w.say("second", "regretted")
		w.expect(3 * time.Second)

		w.call("logout", "POST /auth/logout", `{"all":true}`)
		w.call("ann", "POST /rooms/banned/ban", `{"user":"banned"}`)
		w.call("muted", "PUT /rooms/muted/push", `{"notify":"none"}`)
		w.call("paused", "PATCH /me/settings", fmt.Sprintf(`{"settings":{"madang.push":{"paused_until":%d}}}`, time.Now().Add(time.Hour).UnixMilli()))
		w.call("blocker", "PUT /me/blocks/ann", "")
		w.call("cleared", "POST /rooms/cleared/clear", fmt.Sprintf(`{"seq":%d}`, seq["cleared"]))
		w.post("ann", "edited", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"corrected"}}`, seq["edited"]))
		w.post("ann", "unnamed", fmt.Sprintf(`{"type":"edit","target":%d,"data":{"text":"hi"},"mentions":[]}`, seq["unnamed"]))
		w.call("ann", fmt.Sprint("DELETE /rooms/deleted/messages/", seq["deleted"]), "")
		w.call("ann", fmt.Sprint("DELETE /rooms/second/messages/", regretted), "")
		w.post("ann", "replaced", `{"data":{"text":"silent"},"collapse_key":"k","meta":{"push":false}}`)
		w.call("eve", "DELETE /users/eve?mode=anonymise", "")
		w.call("thread", fmt.Sprintf("POST /rooms/thread/threads/%d/read", seq["thread"]), fmt.Sprintf(`{"seq":%d}`, answer))
		w.call("ann", "DELETE /rooms/closed", "")
		w.room("closed", "closed")
		w.expect(10*time.Second, "edited: ann: corrected", "second: ann: hi")
	})
}

func TestContentOfAPush(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		choose := func(user, choices string) {
			w.call(user, "PATCH /me/settings", `{"settings":{"madang.push":`+choices+`}}`)
		}
		w.room("r", "bob", "sender", "none", "asleep")
		w.call("ann", "PATCH /rooms/r", `{"name":"Chess"}`)
		choose("sender", `{"content":"sender","lang":"ko"}`)
		choose("none", `{"content":"none"}`)
		choose("asleep", `{"quiet":{"from":"08:00","to":"09:01","zone":"Asia/Seoul"}}`) // the test begins at 09:00
		seq := w.say("r", "secret")
		for _, p := range w.expect(atOnce, "bob: ann: secret", "sender: ann: 새 메시지", "none: ") {
			title := map[string]string{"bob": "Chess", "sender": "Chess", "none": "New message"}[p.Device]
			if p.Title != title || p.Payload.Room != "r" || p.Payload.Seq != seq || p.Payload.User != p.Device || p.Payload.Badge != 1 ||
				strings.Contains(string(p.Payload.Message), "secret") != (p.Device == "bob") || p.Header.Get("TTL") != "86400" ||
				p.Device != "bob" && strings.Contains(string(p.Raw), "secret") {
				t.Errorf("%s got %s with TTL %s", p.Device, p.Raw, p.Header.Get("TTL"))
			}
		}
		w.expect(time.Minute) // the end of quiet hours brings nothing

		w.post("ann", "dm~ann~bob", `{"data":{"text":"`+strings.Repeat("long ", 2000)+`"},"ttl":60}`)
		p := w.expect(atOnce, "bob: "+strings.Repeat("long ", 40)[:199]+"…")[0]
		if ttl := p.Header.Get("TTL"); p.Title != "ann" || p.Payload.Badge != 2 || p.Payload.Message != nil || ttl != "59" && ttl != "60" {
			t.Errorf("bob got %s with TTL %s", p.Raw, ttl)
		}
		w.post("ann", "dm~ann~asleep", `{"data":"ciphertext","type":"sealed","meta":{"push":true}}`)
		w.setToken("ann", w.tokenOf("ann"))
		w.post("ann", "dm~ann~ann", `{"data":{"text":"a note to herself"}}`)
		w.expect(time.Second, "asleep: New message")
	})
}

func TestPushNamesFiles(t *testing.T) {
	inWorld(t, func(t *testing.T, w *world) {
		var picture strings.Builder
		if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 2, 2))); err != nil {
			t.Fatal(err)
		}
		w.room("r", "bob")
		for content, want := range map[string]string{picture.String(): "Picture", "plain text": "File"} {
			var file struct{ ID string }
			if err := json.Unmarshal([]byte(w.call("ann", "POST /rooms/r/files?name=a", content)), &file); err != nil {
				t.Fatal(err)
			}
			w.post("ann", "r", fmt.Sprintf(`{"files":[%q]}`, file.ID))
			if p := w.expect(3*time.Second, "bob: ann: "+want)[0]; !strings.Contains(string(p.Payload.Message), file.ID) {
				t.Errorf("the payload lacks the file: %s", p.Raw)
			}
		}
	})
}
