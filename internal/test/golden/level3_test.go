//go:build real

package golden_test

import (
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// talkAtLevel3 stores some data of every kind that level 3 adds, and sets the fields of that level in data.
func talkAtLevel3(t *testing.T, n *process.Node, data *Data) {
	admin, ann, bob := webtest.Login(t, n.Web, "admin", "x"), webtest.Login(t, n.Web, "ann", "x"), webtest.Login(t, n.Web, "bob", "x")
	data.Downloads = ask(t, n.Web, upload(t, ann))

	post(t, ann, "fruit", `{"thread":10,"mentions":["bob"],"data":{"text":"an answer that bob has read"}}`)
	webCall(t, bob, "POST /rooms/fruit/threads/10/read", `{"seq":200}`)
	post(t, ann, "fruit", `{"thread":10,"mentions":["bob"],"data":{"text":"an unread answer"}}`)
	webCall(t, ann, "POST /rooms/fruit/announce", `{"text":"harvest on Monday"}`)
	webCall(t, bob, "PUT /rooms/fruit/push", `{"notify":"all"}`)
	webCall(t, bob, "PATCH /me/rooms/fruit", `{"pinned":true,"marked_unread":true}`)
	webCall(t, bob, "PATCH /me/settings", `{"settings":{"madang.privacy":{"hide_presence":true}}}`)
	webCall(t, bob, "POST /rooms/fruit/messages/12/report", `{"reason":"spam","text":"too many apples"}`)
	webCall(t, bob, "POST /rooms/fruit/messages/16/report", `{"reason":"spam"}`)
	webCall(t, admin, "POST /reports/fruit/16/resolve", `{"action":"dismiss","note":"only fruit"}`)
	data.Reported = time.Now()

	webCall(t, ann, "POST /rooms", `{"room":"attic","kind":"private","members":["bob"],"attributes":{"topic":"tea"}}`)
	webCall(t, ann, "PATCH /rooms/attic", `{"history":"joined","notify":"mentions"}`)
	post(t, ann, "attic", `{"data":{"text":"bob clears this"}}`)
	webCall(t, bob, "POST /rooms/attic/clear", `{}`)
	post(t, ann, "attic", `{"data":{"text":"bob sees this"}}`)
	post(t, ann, "dm~ann~ann", `{"data":{"text":"a note"}}`)
	webCall(t, admin, "PATCH /namespace", `{"accept_invitations":true,"forbidden_words":["durian"]}`)
	webCall(t, ann, "POST /rooms/cellar/invite", `{"user":"bob"}`)
	mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "ann", ClientID: "watch", Keep: true}).Disconnect()

	login := ann.Must(t, "POST /auth/login", map[string]any{"user": "carl", "password": "correct horse", "device": "laptop"})
	login = ann.Must(t, "POST /auth/renew", map[string]any{"renewal": login["renewal"], "rotate": true})
	data.Rotated, _ = login["renewal"].(string)
	carl := webtest.Caller{Addr: n.Web, Token: fmt.Sprint(login["token"])}
	webCall(t, carl, "PUT /me/devices/laptop/push", `{"provider":"fcm","token":"token of the laptop"}`)
}

// upload sends a text and a picture to the room fruit, and sets ann's avatar. It returns the questions for their bytes.
func upload(t *testing.T, ann webtest.Caller) []Answer {
	var picture strings.Builder
	if err := png.Encode(&picture, image.NewGray(image.Rect(0, 0, 30, 20))); err != nil {
		t.Fatal(err)
	}
	sim.Eventually(t, "the node accepts uploads", func() bool { return ann.Must(t, "GET /me/files", nil)["enabled"] == true })
	put := func(line, body string) (file struct{ ID, Avatar string }) {
		if err := json.Unmarshal(webCall(t, ann, line, body), &file); err != nil {
			t.Fatal(err)
		}
		return file
	}
	const files = "/rooms/fruit/files"
	text, photo := put("POST "+files+"?name=list.txt", "pears and plums"), put("POST "+files+"?name=night.png", picture.String())
	post(t, ann, "fruit", fmt.Sprintf(`{"files":[%q,%q],"data":{"text":"two files"}}`, text.ID, photo.ID))
	webCall(t, webtest.Login(t, ann.Addr, "bob", "x"), "POST "+files, "no message names this file, so it is due")
	return []Answer{
		{User: "ann", Path: files + "/" + text.ID},
		{User: "ann", Path: files + "/" + photo.ID},
		{User: "ann", Path: files + "/" + photo.ID + "/thumb"},
		{User: "ann", Path: strings.TrimPrefix(put("PUT /users/ann/avatar", picture.String()).Avatar, "/api/v1")},
	}
}

// checkRecordsOfLevel3 looks for the values that talkAtLevel3 stored.
func checkRecordsOfLevel3(t *testing.T, n *process.Node, data *Data) {
	t.Helper()
	compareDownloads(t, n.Web, data.Downloads)
	want := []Answer{
		{"bob", "/me/invitations", "cellar"},
		{"bob", "/rooms", "pinned_at"},
		{"bob", "/rooms/fruit/threads", `"unread":1`},
		{"admin", "/namespace", "durian"},
		{"admin", "/users/carl/export", "fcm"},
	}
	if time.Since(data.Reported) < 89*24*time.Hour { // later, verify and TestLogs still check these records
		want = append(want, Answer{"admin", "/reports?status=open", "too many apples"})
	}
	expectParts(t, n, want)
	webtest.Caller{Addr: n.Web}.Must(t, "POST /auth/renew", map[string]any{"renewal": data.Rotated, "rotate": true})
}

// expectParts checks that the answer to each question contains its Body.
func expectParts(t *testing.T, n *process.Node, want []Answer) {
	t.Helper()
	for i, got := range ask(t, n.Web, want) {
		if !strings.Contains(got.Body, want[i].Body) {
			t.Errorf("GET %s lacks %q: %s", got.Path, want[i].Body, got.Body)
		}
	}
}
