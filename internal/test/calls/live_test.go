package calls

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	putLive  = "PUT /rooms/live"
	postLive = "POST /rooms/live/messages"
	sendLive = "chat/rooms/live/send"
	live     = `{"kind":"public","guest":"read","members":[{"user":"mod","role":"operator"},{"user":"vip"}]}`
)

// show is a node as madang init --app --live configures it, with the public managed room live.
type show struct {
	caller      // The key of the backend makes these calls.
	mod, viewer caller
}

func showOptions(t *testing.T) (o testcluster.Options, key string) {
	const scopes = auth.ScopeRooms | auth.ScopeUsers | auth.ScopeSendAs | auth.ScopeRead | auth.ScopeModerate
	key, line, _ := auth.NewServiceKey("app", "chat", scopes)
	o.Set = []string{
		"auth.service_keys_file=" + writeFile(t, []byte(line)), "auth.jwt.hmac_secret_file=" + writeFile(t, issuerSecret),
		"auth.backend_only=chat", "auth.guest=read", "auth.own_attributes=avatar",
	}
	return o, key
}

func asShow(t *testing.T, f func(t *testing.T, s show)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		o, key := showOptions(t)
		c := caller{t, testcluster.Start(t, o), key}
		c.expect(putLive, live, `"created":true`, `"kind":"public"`, `"guest":"read"`, `"members":2`)
		f(t, show{c, c.byIssuer("mod"), c.byIssuer("viewer")})
	})
}

// dial connects with a stock MQTT client, which gets its refusals on me/error.
func (c caller) dial(o mqtttest.Options) *mqtttest.Client {
	o.Flavour, o.User, o.Password = v5, "-", c.token
	client := mqtttest.Dial(c.t, c.node.At(), o)
	client.Subscribe("chat/me/error")
	return client
}

func (c caller) asGuest() caller { return c.with(c.with("").tokenOf("POST /auth/guest", "{}")) }

func expectAccepted(t *testing.T, c *mqtttest.Client, topic, payload string) {
	t.Helper()
	if ack := c.Publish(mqtttest.Message(topic, payload, 1)); ack.ReasonCode >= 0x80 {
		t.Fatalf("%s is refused: %s", payload, c.Next().Payload)
	}
}

func expectRefused(t *testing.T, c *mqtttest.Client, topic, payload, why string) {
	t.Helper()
	if ack := c.Publish(mqtttest.Message(topic, payload, 1)); ack.ReasonCode < 0x80 {
		t.Fatalf("%s on %s is accepted", payload, topic)
	}
	expectTexts(t, payload, string(c.Next().Payload), code(why))
}

func TestPutStatesTheWholeRoom(t *testing.T) {
	asShow(t, func(_ *testing.T, s show) {
		const whole = `{"kind":"public","guest":"none","history":"all","frozen":true,"slow_mode":5,"max_length":200,
			"no_files":true,"min_level":3,"no_repeats":true,
			"members":[{"user":"mod"},{"user":"vip","role":"operator"},{"user":"new","role":"operator"}]}`
		settings := []string{
			`"guest":"none"`, `"frozen":true`, `"slow_mode":5`, `"max_length":200`, `"no_files":true`, `"min_level":3`,
			`"no_repeats":true`,
		}
		s.expect(putLive, live, `"changed":false`)
		s.expect(putLive, whole, append(settings, `"changed":true`)...)
		s.expect(putLive, whole, `"changed":false`)
		s.expect(putLive, "{}", append(settings, `"changed":false`)...)
		s.expect("PUT /rooms/new", whole, append(settings, `"created":true`, `"head":0`)...)
		s.expect("GET /rooms/live/members", "", `!"role":"member"`)

		s.as("admin").expect("POST /rooms/copy/import", s.expect("GET /rooms/live/export", ""), `"done":true`)
		s.expect("PUT /rooms/copy", whole, append(settings, `"changed":false`)...)
		s.expect(putLive, `{"frozen":false,"slow_mode":0,"max_length":0,"no_files":false}`,
			`"frozen":false`, `"slow_mode":0`, "!max_length", "!no_files")
		s.expect(putLive, `{"min_level":0,"no_repeats":false}`, `"changed":true`, "!min_level", "!no_repeats")
	})
}

func TestWrongSettingOfAPutChangesNothing(t *testing.T) {
	asShop(t, func(_ *testing.T, s shop) {
		for field, texts := range map[string][]string{
			`"kind":"public"`:   {code("conflict"), "Kind: "},
			`"kind":"direct"`:   {code("bad_payload"), "kind must"},
			`"guest":"read"`:    {code("conflict"), "Guest: "},
			`"guest":"all"`:     {code("bad_payload"), "guest must"},
			`"history":"none"`:  {code("bad_payload"), "history"},
			`"max_length":-1`:   {code("bad_payload"), "max_length"},
			`"frozen":false`:    {code("forbidden"), "frozen: ", "scope moderate"},
			`"slow_mode":1`:     {code("forbidden"), "slow_mode: ", "scope moderate"},
			`"min_level":1`:     {code("forbidden"), "min_level: ", "scope moderate"},
			`"no_repeats":true`: {code("forbidden"), "no_repeats: ", "scope moderate"},
			`"members":[{"user":"bea","role":"owner"}]`: {code("bad_payload"), "members[0].role"},
		} {
			s.expect(putOrder, `{"name":"New",`+field+`}`, texts...)
		}
		s.admin.expect(putOrder, `{"name":"New","slow_mode":-1}`, code("bad_payload"), "slow_mode")
		s.expect(putOrder, order, `"changed":false`)
		s.expect("PUT /rooms/new", `{"kind":"public","history":"joined"}`, code("conflict"), "History: ")
		s.expect("GET /rooms/new", "", code("not_found"))
	})
}

func TestPublicManagedRoomIsNeverOneToOne(t *testing.T) {
	asShow(t, func(_ *testing.T, s show) {
		s.as("admin").expect("POST /rooms/copy/import", s.expect("GET /rooms/live/export", ""), `"done":true`)
		s.mod.expect("PUT /me/blocks/vip", "")
		s.mod.expect("GET /rooms", "", `"room":"copy"`, `"room":"live"`, "!peer")
		s.byIssuer("vip").expect(postLive, hello)
		s.expect(putLive, live, "!blocks", `"changed":false`)
		s.expect("PATCH /rooms/live", `{"kind":"private"}`, code("conflict"))
	})
}

func TestViewerCannotPassForStaff(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		viewer := s.viewer.dial(mqtttest.Options{})
		for _, call := range [][2]string{
			{"POST /rooms/live/join", ""},
			{"POST /rooms/live/invite", `{"user":"viewer"}`},
			{"POST /rooms/live/role", `{"user":"viewer","role":"operator"}`},
			{"PATCH /users/viewer", `{"name":"Moderator"}`},
			{"PATCH /users/viewer", `{"attributes":{"level":9}}`},
			{"PATCH /users/viewer", `{"attributes":{"avatar":"https://app.example/badge.png"}}`},
		} {
			s.viewer.expect(call[0], call[1], code("forbidden"))
		}
		s.mod.expect("POST /rooms/live/invite", `{"user":"viewer"}`, code("forbidden"))
		s.expect("PATCH /rooms/live", `{"state":"members"}`)
		expectRefused(t, viewer, "chat/rooms/live/state/title", `{"data":"mine"}`, "forbidden")
		guest := s.asGuest().dial(mqtttest.Options{})
		guest.Subscribe("chat/rooms/live/msg/#")
		for _, payload := range []string{
			`{"from":{"role":"operator","level":9},"data":{"text":"hi"}}`,
			`{"type":"system","data":{"event":"role","role":"operator"}}`,
		} {
			expectAccepted(t, viewer, sendLive, payload) // It is no envelope, so all of it becomes data.
			var shown struct{ Type, From json.RawMessage }
			if err := json.Unmarshal(guest.Next().Payload, &shown); err != nil {
				t.Fatal(err)
			}
			expectTexts(t, payload, string(shown.From), `"user":"viewer"`, "!role", "!level")
			expectTexts(t, payload, string(shown.Type), "!system")
		}
		expectRefused(t, viewer, sendLive, `{"data":{"text":"hi"},"meta":{},"from":{"user":"mod"}}`, "bad_payload")
		expectRefused(t, viewer, sendLive+"/system", `{"data":{"event":"role"}}`, "forbidden")
		s.expect("GET /rooms/live", "", `"members":2`)
	})
}

func TestViewerCannotEscapeSlowMode(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		phone := s.viewer.dial(mqtttest.Options{ClientID: "phone"})
		expectAccepted(t, phone, sendLive, hello)
		s.expect(putLive, `{"slow_mode":60,"guest":"write"}`)
		expectAccepted(t, phone, sendLive, hello)
		phone.Disconnect()
		s.viewer.expect("POST /rooms/live/leave", "")

		will := mqtttest.Message(sendLive, `{"data":{"text":"last words"}}`, 1)
		laptop := s.viewer.dial(mqtttest.Options{ClientID: "laptop", Will: &will})
		for _, payload := range []string{
			hello, `{"type":"note","data":"x"}`, `{"cid":"c","silent":true,"data":{"text":"x"}}`,
			`{"thread":1,"data":{"text":"x"}}`, `{"type":"edit","data":{"text":"x"}}`,
		} {
			expectRefused(t, laptop, sendLive, payload, "slow_mode")
		}
		s.viewer.expect("POST /rooms/live/streams", "{}", code("slow_mode"))
		laptop.Cut()

		expectAccepted(t, s.asGuest().dial(mqtttest.Options{}), sendLive, hello)
		expectRefused(t, s.asGuest().dial(mqtttest.Options{}), sendLive, hello, "slow_mode")
		s.mod.expect(postLive, hello)
		s.mod.expect(postLive, hello)

		sim.Sleep(t, time.Minute)
		s.expect("GET /rooms/live/messages", "", "!last words")
		s.viewer.expect("POST /rooms/live/streams", "{}", `"seq":7`)
		s.viewer.expect("POST /rooms/live/streams/7/end", `{"text":"all of it"}`, `"end":"done"`)
		s.viewer.expect(postLive, `{"type":"edit","target":7,"data":{"text":"x"}}`, code("slow_mode"))
	})
}

func TestOperatorStopsAViewer(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		viewer := s.viewer.dial(mqtttest.Options{})
		s.mod.expect("POST /rooms/live/mute", `{"user":"viewer","seconds":60}`)
		s.viewer.expect("GET /rooms/live", "", `"muted":true,"muted_until":`, `!"role"`)
		expectRefused(t, viewer, sendLive, hello, "muted")
		s.mod.expect("POST /rooms/live/ban", `{"user":"viewer"}`)
		expectRefused(t, viewer, sendLive, hello, "banned")
		s.viewer.expect("GET /rooms/live/messages", "", code("banned"))
	})
}

func TestMessageOfAViewerHasNameLevelAndPicture(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		claims := jwt.MapClaims{
			"sub": "fan", "name": "Fan", "level": 7, "picture": "https://app.example/fan.png",
			"iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
		}
		token, err := jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString(issuerSecret)
		if err != nil {
			t.Fatal(err)
		}
		guest := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5})
		guest.Subscribe("chat/rooms/live/msg/#")
		fan := s.with(token).dial(mqtttest.Options{})
		sim.Sleep(t, 2*time.Second)
		expectAccepted(t, fan, sendLive, hello)
		shown := []string{`"from":{"user":"fan","name":"Fan","level":7,`, `"avatar":"https://app.example/fan.png"}`}
		expectTexts(t, "the delivery", string(guest.Next().Payload), shown...)
		s.viewer.expect("GET /users/fan", "", code("not_found"))

		s.as("admin").expect("POST /rooms/copy/import", s.expect("GET /rooms/live/export", ""), `"done":true`)
		s.viewer.expect("GET /rooms/copy/messages", "", shown...)
		export := s.expect("GET /rooms/live/export", "")
		s.expect("DELETE /users/fan?mode=anonymise", "")
		sim.Sleep(t, 10*time.Second)
		s.as("admin").expect("POST /rooms/late/import", export, `"done":true`)
		for _, room := range []string{"live", "copy", "late"} {
			s.viewer.expect("GET /rooms/"+room+"/messages", "", "hello", "!fan")
		}
	})
}

func TestScopeModerateSetsOnlyTheFilter(t *testing.T) {
	asShow(t, func(_ *testing.T, s show) {
		s.as("admin").expect("PATCH /namespace", `{"stream_writers":["bot"]}`)
		s.expect("PATCH /namespace", `{"forbidden_words":["darn"],"forbidden_links":["*"]}`, "darn", "!bot", `!"admin":`)
		s.viewer.expect(postLive, `{"data":{"text":"darn"}}`, code("filtered"))
		for _, rule := range []string{`"on_forbidden":"mask"`, `"invite":"members"`, `"stream_writers":[]`} {
			s.expect("PATCH /namespace", `{"forbidden_words":[],`+rule+`}`, code("forbidden"), "scope admin")
		}
		s.mod.expect("PATCH /namespace", `{"forbidden_words":[]}`, code("forbidden"))
		s.expect("GET /namespace", "", "darn", `"on_forbidden":"refuse"`, "!bot")
		s.mod.expect("GET /namespace", "", "!darn")
	})
}

func TestRoomLimitsLengthAndFiles(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		file := chat.Upload(t, s.node, s.viewer.token, "live", "notes")
		s.expect("PATCH /rooms/live", `{"max_length":200,"no_files":true}`, `"max_length":200`, `"no_files":true`)
		meta := s.viewer.dial(mqtttest.Options{})
		meta.Subscribe("chat/rooms/live/meta")
		expectTexts(t, "meta", string(meta.Next().Payload), `"max_length":200`, `"no_files":true`)
		s.viewer.expect(postLive, `{"data":{"text":"x"},"files":["`+file+`"]}`, code("forbidden"), "no_files")
		s.viewer.expect("POST /rooms/live/files?name=a.txt", "notes", code("forbidden"), "no_files")

		fits := strings.Repeat(`한\n`, 100)
		s.viewer.expect(postLive, `{"data":{"text": "`+fits+`", "format": "markdown"}}`, `"seq":1`)
		for _, form := range []string{
			`{"data":{"text":"%s"}}`, `{"type":"edit","target":1,"data":{"text":"%s"}}`, `{"type":"note","data":"%s"}`,
			`{"type":"note","data":{"a":[{"title":"%s"}]}}`, `{"data":{"text":"x","more":"%s"}}`,
		} {
			s.viewer.expect(postLive, fmt.Sprintf(form, fits+"x"), code("too_large"), "max_length")
		}
		viewer := s.viewer.dial(mqtttest.Options{})
		s.viewer.expect("POST /rooms/live/streams", "{}", `"seq":2`)
		expectAccepted(t, viewer, "chat/rooms/live/stream", `{"seq":2,"text":"`+fits+`"}`)
		expectRefused(t, viewer, "chat/rooms/live/stream", `{"seq":2,"text":"x"}`, "too_large")
		s.viewer.expect("POST /rooms/live/streams/2/end", `{"text":"`+fits+`x"}`, code("too_large"))
		s.mod.expect("DELETE /rooms/live/messages/1?reason="+strings.Repeat("x", 300), "")
	})
}

func TestListShowsAFrozenRoom(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		sim.Settle() // The creation of the room sends a row too.
		rows := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "sam"})
		rows.Subscribe("chat/me/rooms")
		s.admin.expect(putOrder, `{"frozen":true,"max_length":9,"no_files":true}`)
		closed := []string{`"frozen":true`, `"max_length":9`, `"no_files":true`}
		expectTexts(t, "me/rooms", string(rows.Next().Payload), closed...)
		s.sam.expect("GET /rooms", "", closed...)
		s.sam.expect("GET /me/home", "", closed...)
		s.admin.expect("POST /rooms/order/unfreeze", "{}")
		expectTexts(t, "me/rooms", string(rows.Next().Payload), `"room":"order"`, "!frozen")
	})
}

func TestPutHandsTheHistoryOver(t *testing.T) {
	asShop(t, func(t *testing.T, s shop) {
		const handover = `{"members":[{"user":"bea"},{"user":"kim","unread":true},{"user":"lou"}]}`
		kim := s.as("kim")
		receipts := mqtttest.Dial(t, s.node.At(), mqtttest.Options{Flavour: v5, User: "bea"})
		receipts.Subscribe("chat/rooms/order/receipts")
		s.bea.expect("POST /rooms/order/messages", hello)
		s.bea.expect("POST /rooms/order/messages", hello)
		s.expect(putOrder, handover, `"changed":true`)
		sim.Sleep(t, 5*time.Second)
		chat.ExpectNothing(t, receipts)
		kim.expect("GET /rooms", "", `"read":0,"unread":2`, `"badge":2`)
		s.as("lou").expect("GET /rooms", "", `"read":5,"unread":0`)
		s.bea.expect("GET /rooms/order/members?q=kim", "", `"since":4`, `"read":0,"delivered":0`)
		s.admin.expect("POST /rooms/copy/import", s.expect("GET /rooms/order/export", ""), `"done":true`)
		s.bea.expect("GET /rooms/copy/members?q=kim", "", `"since":4`, `"read":0`)
		s.expect("DELETE /rooms/copy", "")

		kim.expect("POST /rooms/order/read", `{"seq":2}`)
		s.expect(putOrder, handover, `"changed":false`)
		kim.expect("GET /rooms", "", `"read":2,"unread":0`)
		kim.expect("POST /rooms/order/read", `{"seq":4}`, `"seq":3`, `"unread":0`)
		s.bea.expect("GET /rooms/order/members?q=kim", "", `"since":4`, `"read":3`)

		kim.expect("POST /rooms/order/messages", hello)
		s.expect(putOrder, order)
		s.expect(putOrder, handover)
		kim.expect("GET /rooms", "", `"n":3,"read":0,"unread":2`)

		s.expect(putOrder, `{"history":"joined","members":[{"user":"max","unread":true}]}`)
		s.as("max").expect("GET /rooms", "", `"unread":0`, "!hello")
	})
}

func TestPutCleansProfilesAndReportsBlocks(t *testing.T) {
	asShop(t, func(_ *testing.T, s shop) {
		odd := fmt.Sprintf(`{"members":[{"user":"sam","name":"S\na%s"},{"user":"bea","name":" Bea ","picture":"%s"}]}`,
			strings.Repeat("m", 100), strings.Repeat("x", 1025))
		s.expect(putOrder, odd, `"cleaned_names":["sam"]`, `"dropped_pictures":["bea"]`, "!blocks")
		s.expect(putOrder, odd, `"cleaned_names":["sam"]`, `"changed":false`)
		s.bea.expect("GET /rooms/order/members", "", `"name":"Sa`+strings.Repeat("m", 62)+`"`, "bea.png")
		s.sam.expect("PUT /me/blocks/bea", "")
		for _, body := range []string{order, "{}", `{"members":[{"user":"sam"},{"user":"kim"},{"user":"bea"}]}`} {
			s.expect(putOrder, body, `"blocks":[{"users":["bea","sam"]}]`, "!cleaned_names", "!dropped_pictures")
		}
	})
}

func TestPutAcceptsTheDataOfAnApp(t *testing.T) {
	asShop(t, func(_ *testing.T, s shop) {
		for title, name := range map[string]string{
			`Red bike\r\n\tlike new\n`:   "Red bike like new",
			`\u2067دراجة\u2069 26\u0000`: "دراجة 26",
			strings.Repeat("🇰🇷", 200):    strings.Repeat("🇰🇷", 128),
			" two  spaces ":              " two  spaces ",
		} {
			body := `{"name":"` + title + `"}`
			s.expect(putOrder, body, `"name":"`+name+`"`)
			s.expect(putOrder, body, `"changed":false`)
		}
		s.expect(putOrder, `{"name":" \n"}`, `"changed":true`, `!"name":" `)
		s.expect(putOrder, `{"attributes":[ ]}`, `"changed":false`, `"price":120`)
		s.expect(putOrder, `{"members":[{"user":"bea","name":null,"picture":null},{"user":"sam"}]}`, `"changed":false`)
		s.expect(putOrder, `{"members":[{"user":"auth0|64f1c2"},{"user":".."}]}`, `"members":2`)
		s.as("auth0|64f1c2").expect("GET /rooms", "", `"room":"order"`)
	})
}

func TestViewersAreCountedButNotNamed(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		const presence = "chat/rooms/live/presence"
		s.viewer.dial(mqtttest.Options{ClientID: "viewer"}).Subscribe("chat/rooms/live/msg/#")
		sim.Sleep(t, 5*time.Second)
		watchers := map[string]*mqtttest.Client{}
		for name, c := range map[string]caller{"stranger": s.byIssuer("stranger"), "guest": s.asGuest(), "mod": s.mod} {
			c.expect("GET /rooms/live/presence", "", `"mode":"count"`, `"users":1`, "!viewer")
			c.expect("GET /rooms/live/online", "", code("forbidden"), "auth.backend_only")
			watchers[name] = c.dial(mqtttest.Options{ClientID: name})
			watchers[name].Subscribe(presence)
			expectTexts(t, name, string(watchers[name].Next().Payload), `{"mode":"count"}`)
		}
		s.expect("GET /rooms/live/presence", "", `"user":"viewer"`)
		s.expect("GET /rooms/live/online", "", `"user":"viewer"`)
		admin := s.as("admin").dial(mqtttest.Options{ClientID: "admin"})
		admin.Subscribe(presence)
		expectTexts(t, "admin", string(admin.Next().Payload), `"user":"viewer"`)

		s.byIssuer("late").dial(mqtttest.Options{ClientID: "late"}).Subscribe("chat/rooms/live/msg/#")
		expectTexts(t, "admin", string(admin.Next().Payload), `"user":"late"`)
		sim.Sleep(t, 5*time.Second)
		for name, client := range watchers {
			client.Subscribe("chat/rooms/live/occupancy")
			expectTexts(t, name, string(client.Next().Payload), `"users":2`)
		}
	})
}

func TestModeratorDoesNotShortenARestriction(t *testing.T) {
	asShow(t, func(t *testing.T, s show) {
		for act, refusal := range map[string]string{"ban": "banned", "mute": "muted"} {
			line := "POST /rooms/live/" + act
			for _, long := range []string{`{"user":"viewer"}`, `{"user":"viewer","seconds":600}`} {
				s.mod.expect(line, long, `"changed":true`)
				s.mod.expect(line, `{"user":"viewer","seconds":2}`, `"changed":false`)
				sim.Sleep(t, time.Minute)
				s.viewer.expect(postLive, `{"data":"back"}`, code(refusal))

				s.expect(line, `{"user":"viewer","seconds":2}`, `"changed":true`)
				sim.Sleep(t, 3*time.Second)
				s.viewer.expect(postLive, `{"data":"back"}`, `"seq"`)
			}
		}
	})
}

func TestStaffMayPostForbiddenLinks(t *testing.T) {
	asShow(t, func(_ *testing.T, s show) {
		const link = `{"data":"https://shop.example/sale"}`
		s.expect("PATCH /namespace", `{"forbidden_links":["*"],"forbidden_words":["darn"]}`, "darn")
		for _, staff := range []caller{s.caller, s.mod} {
			staff.expect(postLive, link, `"seq"`)
			staff.expect(postLive, `{"data":"darn"}`, code("filtered"))
		}
		for _, user := range []string{"viewer", "vip"} {
			s.byIssuer(user).expect(postLive, link, code("filtered"))
		}
		s.expect("PUT /rooms/order", `{"members":[{"user":"mod","role":"operator"}]}`, `"created":true`)
		s.mod.expect("POST /rooms/order/messages", link, code("filtered"))
	})
}
