//go:build real

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const (
	lifeRoom = "life"
	password = "correct horse"
)

// life is a user who stores data of every kind whose rules differ between levels, and later ends all of it. The two
// halves run on different nodes, versions and levels.
type life struct {
	user  string
	mode  string // of the deletion
	first int    // seq of the user's first message
}

// must makes a call that must succeed, and returns the seq of its answer.
func must(t testing.TB, by webtest.Caller, line, body string) int {
	t.Helper()
	status, answer := by.Send(t, line, body)
	if status >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: %d %s", line, body, status, answer)
	}
	var posted struct{ Seq int }
	_ = json.Unmarshal(answer, &posted) // most answers have no seq
	return posted.Seq
}

func post(t testing.TB, by webtest.Caller, format string, args ...any) int {
	t.Helper()
	return must(t, by, "POST /rooms/"+lifeRoom+"/messages", fmt.Sprintf(format, args...))
}

func publish(t testing.TB, c *mqtttest.Client, topic, payload string, qos byte, retain bool) {
	t.Helper()
	pk := mqtttest.Message(topic, payload, qos)
	pk.FixedHeader.Retain = retain
	if ack := c.Publish(pk); ack.ReasonCode >= 0x80 {
		t.Fatalf("publish to %s: %#x %s", topic, ack.ReasonCode, ack.Properties.ReasonString)
	}
}

func (l *life) login(t testing.TB, n *node, device, password string) webtest.Caller {
	t.Helper()
	c := webtest.Caller{Addr: n.web}
	c.Token, _ = c.Must(t, "POST /auth/login", map[string]any{"user": l.user, "password": password, "device": device})["token"].(string)
	return c
}

func (l *life) connect(t testing.TB, n *node, device string, will *packets.Packet) *mqtttest.Client {
	t.Helper()
	return mqtttest.Dial(t, n.at(), mqtttest.Options{
		Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: l.user, Password: password, ClientID: device, Keep: true, Will: will,
	})
}

// sendHalf sends a PUBLISH at QoS 2 with the packet id 1, and waits only for the PUBREC.
func (l *life) sendHalf(t testing.TB, c *mqtttest.Client, payload string) {
	t.Helper()
	pk := mqtttest.Message("meters/"+l.user+"/once", payload, 2)
	pk.PacketID = 1
	if _, err := c.Send(pk); err != nil {
		t.Fatal(err)
	}
	if rec, err := c.Answer(packets.Pubrec, 1); err != nil || rec.ReasonCode >= 0x80 {
		t.Fatalf("PUBREC %#x: %v", rec.ReasonCode, err)
	}
}

// begin stores the user's data through a node.
func (l *life) begin(t testing.TB, n *node) {
	t.Helper()
	admin := webtest.Login(t, n.web, "admin", "x")
	admin.Must(t, "POST /users", map[string]any{"user": l.user, "password": password, "name": "Name of " + l.user})
	me := l.login(t, n, "phone", password)
	for _, device := range []string{"phone", "tablet"} {
		by := l.login(t, n, device, password)
		must(t, by, "PUT /me/devices/"+device+"/push", `{"provider":"fcm","token":"the same for all users of the `+device+`"}`)
		must(t, by, "PUT /me/devices/"+device+"/keys", `{"keys":{"x25519":"3p7b"}}`)
	}
	must(t, me, "PATCH /me/settings", `{"settings":{"theme":"dark"}}`)
	must(t, me, "PUT /me/contacts/admin", "")
	must(t, me, "PUT /me/blocks/stranger", "")
	must(t, me, "POST /rooms/"+lifeRoom+"/join", "")
	must(t, admin, "POST /rooms/"+lifeRoom+"/role", `{"user":"`+l.user+`","role":"operator"}`)

	l.first = post(t, me, `{"cid":"first","mentions":["admin"],"data":{"text":"hello"}}`)
	for _, ttl := range []int{5, 3600} {
		post(t, me, `{"type":"edit","target":%d,"data":{"text":"edited"}}`, post(t, me, `{"ttl":%d,"data":{"text":"expires"}}`, ttl))
	}
	reply := post(t, admin, `{"reply_to":%d,"thread":%[1]d,"mentions":[%q],"data":{"text":"a reply"}}`, l.first, l.user)
	post(t, me, `{"type":"reaction","target":%d,"data":{"emoji":"👍"}}`, reply)
	post(t, admin, `{"type":"reaction","target":%d,"data":{"emoji":"👍"}}`, l.first)
	post(t, me, `{"collapse_key":"score","data":{"text":"1:0"}}`)
	must(t, me, "POST /rooms/"+lifeRoom+"/announce", `{"text":"an announcement"}`)
	must(t, me, "PUT /rooms/"+lifeRoom+"/state/"+l.user, `{"data":{"text":"a state"}}`)

	l.useLevel3(t, me, reply)
	l.useLevel4(t, me, admin)
	l.useLevel5(t, admin)
	l.useLevel6(t, me, admin)
	l.useLevel7(t, me, admin)

	for device, filter := range map[string]string{"display": "meters/#", "worker": "$share/" + l.user + "/meters/#"} {
		c := l.connect(t, n, device, nil)
		c.Subscribe(filter, "chat/rooms/"+lifeRoom+"/msg/#")
		c.Disconnect()
	}
	will := mqtttest.Message("meters/"+l.user+"/online", "no", 1)
	will.FixedHeader.Retain = true
	meter := l.connect(t, n, "meter", &will)
	for qos := range byte(3) {
		publish(t, meter, fmt.Sprint("meters/", l.user, "/", qos), "42", qos, true)
	}
	publish(t, meter, "chat/users/admin/send", "a direct message", 2, false)
	l.sendHalf(t, meter, "first")
	meter.Cut()

	clean := mqtttest.Dial(t, n.at(), mqtttest.Options{User: l.user, Password: password, ClientID: "clean"})
	publish(t, clean, "chat/rooms/"+lifeRoom+"/state/shared", l.user, 1, false)
	publish(t, clean, "meters/shared", l.user, 1, true)
	clean.Disconnect()
	guest := mqtttest.Dial(t, n.at(), mqtttest.Options{ClientID: "guest-" + l.user, Keep: true})
	guest.Subscribe("meters/shared", "chat/rooms/lobby/msg/#")
	guest.Disconnect()
}

// useLevel3 makes the calls that store data of level 3. A cluster accepts all of them, or refuses all of them. reply is an answer
// to the user's first message.
func (l *life) useLevel3(t testing.TB, me webtest.Caller, reply int) {
	t.Helper()
	post(t, me, `{"type":"edit","target":%d,"mentions":[],"meta":{"a":1},"data":{"text":"hello"}}`, l.first) // older levels take its data
	own := "of-" + l.user
	must(t, me, "POST /rooms", `{"room":"`+own+`"}`)
	expectAllOrNone(t, me, [][2]string{
		{"PUT /rooms/" + lifeRoom + "/push", `{"notify":"all"}`},
		{"PATCH /me/rooms/" + lifeRoom, `{"pinned":true,"marked_unread":true}`},
		{fmt.Sprintf("POST /rooms/%s/threads/%d/read", lifeRoom, l.first), fmt.Sprintf(`{"seq":%d}`, reply)},
		{"PATCH /rooms/" + own, `{"history":"joined"}`},
		{"PATCH /rooms/" + own, `{"notify":"mentions"}`},
		{"POST /rooms/" + own + "/clear", `{}`},
		{"POST /rooms", `{"room":"group-` + own + `","members":["admin"],"attributes":{"topic":"tea"}}`},
		{"POST /rooms/dm~" + l.user + "~" + l.user + "/messages", `{"data":{"text":"a note"}}`},
	})
}

// useLevel4 does the same for level 4. The stream is still open when its writer is deleted.
func (l *life) useLevel4(t testing.TB, me, admin webtest.Caller) {
	t.Helper()
	expectAllOrNone(t, me, [][2]string{
		{"POST /me/devices/phone/keys/packages", `{"packages":["one","two"],"last_resort":"spare"}`},
		{"POST /users/" + l.user + "/keys/claim", `{"device":"phone"}`},
		{"POST /rooms/" + lifeRoom + "/streams", `{"cid":"stream"}`},
	})
	expectAllOrNone(t, admin, [][2]string{
		{"POST /users/invited-" + l.user + "/password-link", `{}`},
		{"POST /rooms/old-" + l.user + "/import", `{"madang":"history","version":1,"source":"forum","room":{"kind":"public"}}
{"message":{"id":1,"ts":1700000000000,"user":"` + l.user + `","text":"an old message"}}
{"end":{}}
`},
	})
}

// useLevel5 does the same for level 5. The user is one of the two members of a managed room when they are deleted.
func (l *life) useLevel5(t testing.TB, admin webtest.Caller) {
	t.Helper()
	put, member := "PUT /rooms/order-"+l.user, `{"user":"`+l.user+`"}`
	expectAllOrNone(t, admin, [][2]string{
		{put, `{"name":"An order","members":[` + member + `,{"user":"seller","name":"Seller"},{"user":"courier"}]}`},
		{put, `{"attributes":{"price":120},"members":[` + member + `,{"user":"seller"}]}`},
	})
}

// useLevel6 does the same for level 6. A mute deletes the message that the user has written as a viewer.
func (l *life) useLevel6(t testing.TB, me, admin webtest.Caller) {
	t.Helper()
	stage := "/rooms/stage-" + l.user
	const settings = `{"kind":"public","guest":"read","max_length":200,"members":[{"user":"host","role":"operator"}]}`
	if status, _ := admin.Send(t, "PUT "+stage, settings); status >= http.StatusMultipleChoices {
		expectAllOrNone(t, admin, [][2]string{{"PUT " + stage, settings}, {"PATCH /rooms/" + lifeRoom, `{"no_files":true}`}})
		return
	}
	me.Must(t, "POST "+stage+"/messages", map[string]any{"data": "from the audience"})
	admin.Must(t, "POST "+stage+"/mute", map[string]any{"user": l.user, "delete_messages": 3600})
	admin.Must(t, "PUT "+stage, map[string]any{"frozen": true, "slow_mode": 5})
}

// useLevel7 does the same for level 7. Below it, the mutes and the viewer's reaction must follow the old rules on all
// nodes.
func (l *life) useLevel7(t testing.TB, me, admin webtest.Caller) {
	t.Helper()
	raided := "/rooms/raided-" + l.user
	if status, _ := admin.Send(t, "PUT "+raided, `{"kind":"public"}`); status >= http.StatusMultipleChoices {
		return
	}
	me.Must(t, "POST "+raided+"/messages", map[string]any{"type": "note", "data": "first"})
	me.Must(t, "POST "+raided+"/messages", map[string]any{
		"type": "reaction", "target": 1, "data": map[string]any{"emoji": "x"},
	})
	expectAllOrNone(t, admin, [][2]string{
		{"PUT " + raided, `{"no_repeats":true}`},
		{"POST " + raided + "/no-repeats", "{}"},
		{"POST " + raided + "/min-level", `{"level":1}`},
		{"POST " + raided + "/clear-messages", `{"seconds":1}`},
	})
	admin.Must(t, "POST "+raided+"/mute", map[string]any{"user": l.user, "reason": "raid", "delete_messages": 3600})
	admin.Must(t, "POST "+raided+"/mute", map[string]any{"user": l.user, "seconds": 5})
}

// expectAllOrNone makes calls of one level, and checks that the cluster accepts all of them or refuses all of them.
func expectAllOrNone(t testing.TB, by webtest.Caller, calls [][2]string) {
	t.Helper()
	var accepted bool
	for i, call := range calls {
		status, answer := by.Send(t, call[0], call[1])
		if i == 0 {
			accepted = status < http.StatusMultipleChoices
		}
		if status >= http.StatusInternalServerError || accepted != (status < http.StatusMultipleChoices) {
			t.Errorf("%s %s: %d %s; %s was accepted: %t", call[0], call[1], status, answer, calls[0][0], accepted)
		}
	}
}

// end reads what waits for the user, ends each login in another way, and deletes the user.
func (l *life) end(t testing.TB, n *node) {
	t.Helper()
	meter := l.connect(t, n, "meter", nil)
	l.sendHalf(t, meter, "another message with the same id")
	meter.Release(1)
	publish(t, meter, "meters/"+l.user+"/1", "", 1, true)
	meter.Disconnect()
	for _, device := range []string{"display", "worker"} {
		c := l.connect(t, n, device, nil)
		for c.Next().TopicName != "meters/"+l.user+"/2" {
			continue // messages of the room and of other users come between
		}
		c.Disconnect()
	}

	admin, me := webtest.Login(t, n.web, "admin", "x"), l.login(t, n, "phone", password)
	post(t, me, `{"type":"edit","target":%d,"data":{"text":"hello again"}}`, l.first)
	post(t, me, `{"type":"delete","target":%d,"data":{}}`, l.first)
	must(t, me, "DELETE /me/devices/tablet", "")
	must(t, me, "PATCH /users/"+l.user, `{"old_password":"`+password+`","password":"battery staple"}`)
	must(t, l.login(t, n, "phone", "battery staple"), "POST /auth/logout", `{}`)
	must(t, l.login(t, n, "laptop", "battery staple"), "POST /auth/logout", `{"all":true}`)
	for _, body := range []string{`{"disabled":true}`, `{"disabled":false}`, `{"password":"set by the admin"}`} {
		must(t, admin, "PATCH /users/"+l.user, body)
	}
	must(t, admin, "GET /users/"+l.user+"/export", "")
	must(t, admin, "DELETE /users/"+l.user+"?mode="+l.mode, "")
}

// live ends the lives that the last call began, each through another node, and begins new ones. The short form uses the
// first two nodes, which run different versions in a mixed cluster.
func (c *cluster) live(name string) {
	c.t.Helper()
	nodes := c.nodes[:scale.Of(2, len(c.nodes))]
	for i, l := range c.lives {
		n := nodes[(i+1)%len(nodes)]
		c.awaitReady(n)
		l.end(c.t, n)
	}
	c.lives = nil
	for _, n := range nodes {
		l := &life{user: name + "-" + n.name, mode: []string{"erase", "erase", "anonymise"}[c.begun%3]}
		c.awaitReady(n)
		l.begin(c.t, n)
		c.lives, c.begun = append(c.lives, l), c.begun+1
	}
}
