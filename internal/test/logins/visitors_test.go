package logins

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/chat/support"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// ofVisitors has the calls of visitors. Those of the first group work only in the visitor's conversation.
var ofVisitors = struct{ inRoom, other, withoutToken []string }{
	inRoom: []string{
		"room.get", "members", "history", "read", "state.get", "files.put", "files.get", "files.links",
		"GET /rooms/{room}", "GET /rooms/{room}/members", "GET /rooms/{room}/messages", "POST /rooms/{room}/read",
		"GET /rooms/{room}/state/{key}", "POST /rooms/{room}/files", "POST /rooms/{room}/uploads", "POST /rooms/{room}/links",
		"GET /rooms/{room}/files/{id}", "GET /rooms/{room}/files/{id}/thumb", "PUT /rooms/{room}/uploads",
		"stream.get", "stream.stop", "GET /rooms/{room}/streams/{seq}", "POST /rooms/{room}/streams/{seq}/stop",
	},
	other: []string{
		"whoami", "auth.renew", "logout", "home", "rooms.list", "sync", "files.quota",
		"GET /whoami", "POST /auth/logout", "GET /me/home", "GET /rooms", "POST /sync", "GET /me/files",
		"GET /support/{desk}", "POST /support/{desk}/visitor",
	},
	withoutToken: []string{
		"GET /health", "GET /connect", "POST /auth/login", "POST /auth/renew", "POST /auth/guest",
		"GET /rooms/{room}/recent", "GET /rooms/{room}/recent/first",
	},
}

// TestVisitorCalls makes every call of a node with a visitor's token.
func TestVisitorCalls(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t, "limits.flood_refusals=0")
		v, neighbour := s.admit("", ""), s.admit("", "")
		s.expect(s.ursula, "POST /rooms", `{"room":"hall","kind":"public"}`, "")
		s.answer(v, "hello")
		c := s.connect(v.Token)
		c.Subscribe("shop/me/reply")
		fields := map[string]string{"read": `,"seq":1`, "state.get": `,"key":"k"`, "files.put": `,"size":2,"data":"aGk="`, "files.links": `,"ids":[]`}
		isRefused := func(name, room string) bool {
			if !strings.Contains(name, " ") {
				params := `{"room":"` + room + `"` + fields[name] + `}`
				c.Publish(mqtttest.Message("shop/me/rpc/"+name, `{"params":`+params+`}`, 1))
				return strings.Contains(string(c.Next().Payload), "Visitors cannot")
			}
			body := `{"unknown":1}` // keeps the logout from ending the token
			for _, row := range s.Calls().Rows() {
				if name == row.Method+" "+row.Path && fields[row.Name] != "" {
					body = "{" + fields[row.Name][1:] + "}"
				}
			}
			if strings.HasPrefix(name, "GET") || strings.HasSuffix(name, "/stop") {
				body = ""
			}
			line := regexp.MustCompile(`\{\w+\}`).ReplaceAllString(strings.ReplaceAll(name, "{room}", room), "1")
			r := chat.Request(t, s.Node, v.Token, line, body)
			return r.Status == 403 && strings.Contains(r.Body, "Visitors cannot")
		}
		for _, name := range offered(t, &stage{t: t, Node: s.Node}) {
			inRoom := slices.Contains(ofVisitors.inRoom, name)
			if may := inRoom || slices.Contains(ofVisitors.other, name) || slices.Contains(ofVisitors.withoutToken, name); may == isRefused(name, v.Room) {
				t.Errorf("%s: allowed is %v, want %v", name, !may, may)
			}
			for _, room := range []string{"hall", "desk", neighbour.Room} {
				if inRoom && !isRefused(name, room) {
					t.Errorf("%s is allowed in %s", name, room)
				}
			}
		}
		s.expect(v.Token, "GET /rooms?public=true", "", "forbidden")
		s.expect(v.Token, "POST /support/other/visitor", "{}", "forbidden")
		s.expect(s.ursula, "POST /rooms/hall/messages", `{"data":{"text":"for the staff"}}`, "")
		s.expect(s.admin, "POST /broadcast", `{"data":{"text":"for the staff"}}`, "")
		got := s.expect(v.Token, "POST /sync", `{"rooms":{"hall":0,"`+v.Room+`":0}}`, "")
		if strings.Contains(got, "staff") || !strings.Contains(got, "hello") {
			t.Errorf("sync returns %s", got)
		}
	})
}

// TestVisitorTopics publishes and subscribes to each kind of topic with a visitor's token.
func TestVisitorTopics(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		v, neighbour := s.admit("", ""), s.admit("", "")
		s.expect(s.ursula, "POST /rooms", `{"room":"hall","kind":"public"}`, "")
		own, c := "shop/rooms/"+v.Room, s.connect(v.Token)
		for _, room := range []string{v.Room, neighbour.Room, "hall", "desk", "new"} {
			for _, tc := range []struct {
				topic, payload string
				may            bool
			}{
				{"send", "hi", true},
				{"send/contact", `{"data":{}}`, true},
				{"send/rating", `{"data":{}}`, true},
				{"send/handover", `{"data":{}}`, true},
				{"read", `{"seq":1}`, true},
				{"live/typing/" + v.User, "1", true},
				{"send/note", `{"data":{}}`, false},
				{"send/delete", `{"target":2}`, false},
				{"state/status", "1", false},
				{"send", `{"data":{"text":"hi"},"mentions":["olga"]}`, false},
				{"send", `{"data":{"text":"hi"},"ttl":5}`, false},
				{"live/place/" + v.User, "1", false},
				{"cheer/heart", "1", false},
			} {
				if got := isAccepted(c, "shop/rooms/"+room+"/"+tc.topic, tc.payload); got != (tc.may && room == v.Room) {
					t.Errorf("%s/%s %s: accepted is %v", room, tc.topic, tc.payload, got)
				}
			}
		}
		for _, topic := range []string{"shop/users/olga/send", "shop/broadcast/text", "chat/rooms/lobby/send", "plant/door"} {
			if isAccepted(c, topic, "hi") {
				t.Errorf("%s is accepted", topic)
			}
		}
		will := mqtttest.Message(own+"/send", "bye", 0)
		mqtttest.Dial(t, s.At(), mqtttest.Options{User: "-", Password: v.Token, Will: &will}).Cut()
		sim.Settle()
		if got := s.expect(v.Token, "GET /rooms/"+v.Room+"/messages", "", ""); strings.Contains(got, "bye") {
			t.Errorf("the will is published: %s", got)
		}
		for _, filter := range []string{
			"shop/rooms/hall/#", "shop/rooms/desk/#", "shop/rooms/" + neighbour.Room + "/#", "shop/+/hall/#", "shop/broadcast/#",
			"shop/users/+/inbox", "shop/users/olga/presence", "chat/rooms/lobby/#", "plant/#", "$SYS/#", "$all/shop/#", "$share/g/plant/#",
		} {
			if c.SubscribeAs(nil, mqtttest.Filter{Filter: filter}).ReasonCodes[0] < 0x80 {
				t.Errorf("%s is granted", filter)
			}
		}
		c.Subscribe("#", "shop/#", "shop/rooms/+/#", own+"/#")
		for _, path := range []string{"rooms/hall/messages", "rooms/desk/messages", "rooms/" + neighbour.Room + "/messages"} {
			s.expect(s.admin, "POST /"+path, `{"data":{"text":"for the staff"},"mentions":["`+v.User+`"]}`, "")
		}
		s.expect(s.admin, "POST /broadcast", `{"data":{"text":"for the staff"}}`, "")
		s.expect(s.admin, "POST /rooms/"+v.Room+"/messages", `{"data":{"text":"for you"}}`, "")
		if got := strings.Join(received(c), "\n"); strings.Contains(got, "staff") || strings.Contains(got, "/inbox") || !strings.Contains(got, "for you") {
			t.Errorf("the visitor receives\n%s", got)
		}
	})
}

// visitorEndings is the table of endings for visitors. Its columns are the first token, a renewed one, the connection, a link
// to a file, and a renewal.
var visitorEndings = []struct {
	name, line, body string // an admin's request, or without a room or user in its path the visitor's
	stays            string
}{
	{"nothing", "GET /whoami", "", "first renewed connection link renewal"},
	{"logout", "POST /auth/logout", `{}`, ""},
	{"logout of everything", "POST /auth/logout", `{"all":true}`, ""},
	{"removal of the devices", "DELETE /users/{user}/devices", "", ""},
	{"a ban", "POST /rooms/{room}/ban", `{"user":"{user}"}`, ""},
	{"a mute", "POST /rooms/{room}/mute", `{"user":"{user}"}`, "first renewed link renewal"},
	{"a kick", "POST /rooms/{room}/kick", `{"user":"{user}"}`, "renewal"},
	{"erasure", "DELETE /rooms/{room}", "", ""},
}

// TestVisitorEndings checks what goes on after each ending, and that a renewal that succeeds gives a working conversation.
func TestVisitorEndings(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		for _, row := range visitorEndings {
			first := s.admit("", "")
			v := s.admit(first.Token, "")
			c, history := s.connect(first.Token), "GET /rooms/"+v.Room+"/messages"
			file, _ := chat.SendFile(t, s.Node, s.admin, v.Room, "an invoice")
			link := chat.Link(t, s.Node, v.Token, v.Room, file)
			by, fill := v.Token, strings.NewReplacer("{room}", v.Room, "{user}", v.User)
			if strings.Contains(row.line, "{") {
				by = s.admin
			}
			s.expect(by, fill.Replace(row.line), fill.Replace(row.body), "")
			sim.Settle()
			var stays []string
			note := func(column string, goesOn bool) {
				if goesOn {
					stays = append(stays, column)
				}
			}
			note("first", chat.Request(t, s.Node, first.Token, history, "").Status == 200)
			note("renewed", chat.Request(t, s.Node, v.Token, history, "").Status == 200)
			note("connection", c.Alive() && isAccepted(c, "shop/rooms/"+v.Room+"/send", "hi"))
			note("link", chat.Request(t, s.Node, "", link, "").Status == 200)
			note("renewal", chat.Request(t, s.Node, v.Token, admitLine, "{}").Status == 200 && chat.Request(t, s.Node, v.Token, history, "").Status == 200)
			if got := strings.Join(stays, " "); got != row.stays {
				t.Errorf("%s: %q go on, want %q", row.name, got, row.stays)
			}
		}
	})
}

// TestIdentifiedVisitors checks that a customer has one conversation on all devices, and that only the site extends the token.
func TestIdentifiedVisitors(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		s.expect(s.admin, "PATCH /namespace", `{"accept_invitations":true}`, "")
		kim := s.sign(siteSecret, "7", time.Hour)
		phone, laptop, lee := s.admit("", kim), s.admit("", kim), s.admit("", s.sign(siteSecret, "8", time.Hour))
		if phone.Room != laptop.Room || phone.Room == lee.Room || phone.Name != "Kim" || time.Until(time.UnixMilli(phone.ExpiresAt)).Round(time.Minute) != 12*time.Hour {
			t.Errorf("the logins are %+v, %+v and %+v", phone, laptop, lee)
		}
		sim.Sleep(t, 5*time.Second)
		if again := s.admit(phone.Token, ""); again.ExpiresAt != phone.ExpiresAt || again.Name != "Kim" {
			t.Errorf("the renewal of %+v is %+v", phone, again)
		}
		s.expect(phone.Token, "POST /auth/logout", `{}`, "")
		s.expect(laptop.Token, "GET /rooms/"+laptop.Room+"/messages", "", "")
		s.expect(laptop.Token, "POST /auth/logout", `{"all":true}`, "")
		s.expect(s.admit("", kim).Token, "GET /whoami", "", "")
		s.expect(kim, "GET /whoami", "", "unauthenticated")
		s.expect("", "POST /support/other/visitor", fmt.Sprintf(`{"identity":%q}`, kim), "unsupported")
		for identity, want := range map[string]string{
			s.sign(siteSecret+"x", "7", time.Hour): "unauthenticated", s.sign(siteSecret, "7", 2*time.Hour): "unauthenticated",
			s.sign(siteSecret, "", time.Hour): "unauthenticated", s.sign(siteSecret, "7", -time.Second): "token_expired",
		} {
			s.expect("", admitLine, fmt.Sprintf(`{"identity":%q}`, identity), want)
		}
	})
}

func TestDeletedCustomerBeginsAnew(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t)
		var rooms []string
		for _, mode := range []string{"erase", "anonymise", "erase"} {
			kim := s.sign(siteSecret, "7", time.Hour)
			phone, laptop := s.admit("", kim), s.admit("", kim)
			if phone.Room != laptop.Room || slices.Contains(rooms, phone.Room) {
				t.Errorf("after %q the customer has %s and %s", rooms, phone.Room, laptop.Room)
			}
			rooms = append(rooms, phone.Room)
			s.expect(phone.Token, "GET /rooms/"+phone.Room+"/messages", "", "")
			s.expect(s.admin, "DELETE /users/"+phone.User+"?mode="+mode, "", "")
		}
	})
}

// TestCustomersKeepTheirConversation replaces the secret of the site and that of the broker's tokens.
func TestCustomersKeepTheirConversation(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		const newSecret = "the next secret of the site, as long as the first"
		s := newShop(t)
		room := s.admit("", s.sign(siteSecret, "7", time.Hour)).Room
		reload := func(content string, isValid bool, accepted ...string) {
			t.Helper()
			s.files.write("site", content)
			if err := s.Reload(); (err == nil) != isValid {
				t.Errorf("the reload of %q: %v", content, err)
			}
			for _, secret := range []string{siteSecret, newSecret} {
				identity := s.sign(secret, "7", time.Hour)
				if !slices.Contains(accepted, secret) {
					s.expect("", admitLine, fmt.Sprintf(`{"identity":%q}`, identity), "unauthenticated")
				} else if got := s.admit("", identity).Room; got != room {
					t.Errorf("with the file %q the customer has the room %s, want %s", content, got, room)
				}
			}
		}
		reload("\ufeff"+siteSecret+"\r\n\r\n"+newSecret+"\r\n", true, siteSecret, newSecret)
		reload(newSecret+"\nshort\n", false, siteSecret, newSecret)
		reload("\n", false, siteSecret, newSecret)
		if err := errors.Join(s.RotateTokenSecret(t.Context()), s.RetireTokenSecrets(t.Context())); err != nil {
			t.Fatal(err)
		}
		reload(newSecret+"\n", true, newSecret)
	})
}

// TestLimitsOfVisitors reaches each limit of visitors.
func TestLimitsOfVisitors(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		s := newShop(t, "limits.visitors_per_hour=2", "limits.visitor_messages_per_minute=3", "limits.visitor_file_bytes=100000", "limits.tickets=1")
		v := s.admit("", "")
		s.admit("", "")
		s.expect("", admitLine, "{}", "rate_limited")
		c, send := s.connect(v.Token), "shop/rooms/"+v.Room+"/send"
		if isAccepted(c, send, strings.Repeat("x", 5000)) {
			t.Error("a message above limits.visitor_message is accepted")
		}
		began := time.Now()
		for _, delay := range []time.Duration{0, 0, 0, 20 * time.Second} {
			if !isAccepted(c, send, "hi") {
				t.Error("a message is refused instead of delayed")
			}
			sim.ExpectTime(t, "the message is stored", began, delay, delay+time.Second)
		}
		s.expect("", admitLine, "{}", "limit") // the conversation has a ticket
		s.admit(v.Token, "")
		s.admit("", s.sign(siteSecret, "7", time.Hour))

		upload := "POST /rooms/" + v.Room + "/files"
		s.expect(v.Token, upload, "a picture", "forbidden")
		s.answer(v, "send a picture")
		s.expect(v.Token, upload, "a picture", "")
		s.expect(v.Token, upload, "another one", "limit")
		for _, key := range []string{"visitors_per_hour", "visitor_message", "visitor_messages_per_minute", "visitor_file_bytes", "tickets"} {
			if n := s.Metric(`madang_limit_refusals_total{limit="limits.` + key + `"}`); n != 1 {
				t.Errorf("limits.%s has %v refusals", key, n)
			}
		}
	})
}

// TestDeskIsOpen checks that a desk is open only within its hours, and with an operator on duty who can be reached.
func TestDeskIsOpen(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		browsers := pushtest.NewWebPush(t)
		s := newShop(t, browsers.Set()...)
		describe := func() (d support.DeskInfo) {
			if err := json.Unmarshal([]byte(s.expect("", "GET /support/shop", "", "")), &d); err != nil {
				t.Fatal(err)
			}
			return d
		}
		if describe().Open {
			t.Error("the desk is open without an operator")
		}
		s.expect(s.olga, "PUT /rooms/desk/state/duty", `{"data":{"olga":true}}`, "")
		expectOpen := func(want bool, when string) {
			t.Helper()
			if sim.Settle(); describe().Open != want {
				t.Errorf("%s, open is %v", when, !want)
			}
		}
		s.connect(s.ursula)
		sim.Sleep(t, 29*time.Second)
		expectOpen(true, "just after an operator has gone on duty")
		sim.Sleep(t, time.Second)
		expectOpen(false, "with an operator on duty who cannot be reached")
		s.expect(s.olga, "PUT "+ticketPath(s.ask(s.admit("", ""), "hi")), `{"data":{"status":"open","operator":"olga"}}`, "")
		expectOpen(true, "just after a claim")
		sim.Sleep(t, 30*time.Second)
		expectOpen(false, "30 s after a claim")
		inbox := s.connect(s.olga)
		expectOpen(true, "with an operator online")
		s.expect(s.olga, "PATCH /me/settings", `{"settings":{"madang.privacy":{"hide_presence":true}}}`, "")
		expectOpen(true, "with an operator who hides their presence")
		inbox.Cut()
		sim.Sleep(t, 29*time.Second)
		expectOpen(true, "within rooms.presence_grace")
		sim.Sleep(t, 2*time.Second)
		expectOpen(false, "after rooms.presence_grace")
		const phone = "PUT /me/devices/phone/push"
		s.expect(s.olga, phone, `{"provider":"fcm","token":"phone"}`, "")
		expectOpen(false, "with the token of a provider that is not configured")
		token := fmt.Sprintf(`{"provider":"webpush","token":%q}`, browsers.Token("olga"))
		s.expect(s.olga, phone, token, "")
		expectOpen(true, "with a push token")
		s.expect(s.olga, "PUT /rooms/desk/state/duty", `{"data":{"olga":true}}`, "")
		s.expect(s.olga, "POST /auth/logout", `{"all":true}`, "")
		expectOpen(false, "after a logout")
		s.expect(chat.Login(t, s.Node, "shop/olga"), phone, token, "")
		next := time.Now().UTC().Add(48 * time.Hour).Truncate(24 * time.Hour)
		hours := fmt.Sprintf(`{"zone":"UTC","week":{%q:[["00:00","09:00"]]}}`, strings.ToLower(next.Format("Mon")))
		s.expect(s.admin, "PUT /rooms/desk/state/settings", `{"data":{"greeting":"Hello","hours":`+hours+`}}`, "")
		if d := describe(); d.Open || d.OpensAt != next.UnixMilli() || d.Greeting != "Hello" {
			t.Errorf("outside its hours the desk is %+v", d)
		}
		s.expect("", "GET /support/none", "", "not_found")
	})
}
