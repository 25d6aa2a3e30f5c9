package mqtt

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// scene is a part of a chat app's screen. Its play makes events, and its rows say what one user sees after them.
type scene struct {
	user string
	// play returns the replacements for the rows, such as the numbers of messages.
	play func(t *testing.T, n *testcluster.Node) *strings.Replacer
	rows []screenRow
}

// screenRow has a request or a topic, and what its answer must contain; "…" stands for anything.
type screenRow struct{ feature, from, want string }

// scenes have their own users and rooms.
var scenes = []scene{
	{"ann", playClub, clubRows},
	{"hugo", playHistory, historyRows},
	{"pia", playPeople, peopleRows},
	{"rita", playModerator, moderatorRows},
	{"tara", playCanteen, canteenRows},
	{"lia", playList, listRows},
}

var clubRows = []screenRow{
	{"rooms with the newest message and the unread ones", "GET /me/home", `"rooms":[{"room":"club","kind":"private","name":"The Club"…"unread":2,…"from":{"user":"bob","name":"Bob"…"text":"tea, @ann?"`},
	{"own name", "GET /me/home", `"user":{"user":"ann","name":"Ann"`},
	{"unread notices", "GET /me/home", `"inbox":{"room":"inbox~ann"…"unread":2}`},
	{"requests of contacts", "GET /me/home", `"requests":[{"user":"bob","name":"Bob"`},
	{"an edited message with reaction and reply", "GET /rooms/club/messages", `"data":{"text":"hello"},"edited":{…"reactions":{"👍":1},"replies":1}`},
	{"a deleted message", "GET /rooms/club/messages", `"from":{"user":"cat"},"data":{},"deleted":true`},
	{"who reacted", "GET /rooms/club/messages/{hello}/reactions", `"reactions":[{"user":"bob","name":"Bob","emoji":"👍"}]`},
	{"how far others have read", "GET /rooms/club/members", `{"user":"bob","name":"Bob"…"read":{tea}`},
	{"who is in the room", "GET /rooms/club/online", `{"user":"bob","name":"Bob"`},
	{"search", "GET /search?q=hello", `"text":"hello"`},
	{"private settings", "GET /me/settings", `"settings":{"theme":"dark"}`},
	{"topic and pinned messages", "chat/rooms/club/meta", `"attributes":{"topic":"chess"}…"pinned":[{hello}]|"pinned":[{hello}]…"attributes":{"topic":"chess"}`},
	{"who is in the room, as changes", "chat/rooms/club/presence", `"user":"bob"`},
	{"who is online, as changes", "chat/users/bob/presence", `"status":"online"…"name":"Bob"`},
	{"private settings, as changes", "chat/me/settings", `"settings":{"theme":"dark"}`},
}

// cast registers users under these names, with ids in lower case. It returns a function that makes a request as one of them and
// returns the seq of the answer.
func cast(t *testing.T, n *testcluster.Node, names ...string) (do func(user, line, body string) string) {
	t.Helper()
	tokens := map[string]string{}
	for _, name := range names {
		user := strings.ToLower(name)
		chat.MustRequest(t, n, "", "POST /users", fmt.Sprintf(`{"user":%q,"password":"x","name":%q}`, user, name))
		tokens[user] = chat.Login(t, n, user)
	}
	return func(user, line, body string) string {
		t.Helper()
		var answer struct{ Seq uint64 }
		if err := json.Unmarshal([]byte(chat.MustRequest(t, n, tokens[user], line, body)), &answer); err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(answer.Seq)
	}
}

func playClub(t *testing.T, n *testcluster.Node) *strings.Replacer {
	t.Helper()
	do := cast(t, n, "Ann", "Bob", "Cat")
	do("ann", "POST /rooms", `{"room":"club","kind":"private","name":"The Club"}`)
	do("ann", "PATCH /rooms/club", `{"attributes":{"topic":"chess"}}`)
	do("ann", "POST /rooms/club/invite", `{"user":"bob"}`)
	do("ann", "POST /rooms/club/invite", `{"user":"cat"}`)
	hello := do("ann", "POST /rooms/club/messages", `{"data":{"text":"helo"}}`)
	do("ann", "POST /rooms/club/messages", `{"type":"edit","target":`+hello+`,"data":{"text":"hello"}}`)
	do("ann", "POST /rooms/club/pin", `{"seq":`+hello+`,"on":true}`)
	do("bob", "POST /rooms/club/messages", `{"type":"reaction","target":`+hello+`,"data":{"emoji":"👍","on":true}}`)
	do("bob", "POST /rooms/club/messages", `{"data":{"text":"and to you"},"reply_to":`+hello+`}`)
	oops := do("cat", "POST /rooms/club/messages", `{"data":{"text":"oops"}}`)
	do("cat", "POST /rooms/club/messages", `{"type":"delete","target":`+oops+`,"data":{}}`)
	tea := do("bob", "POST /rooms/club/messages", `{"data":{"text":"tea, @ann?"},"mentions":["ann"]}`)
	do("bob", "POST /rooms/club/read", `{"seq":`+tea+`}`)
	do("bob", "PUT /me/contacts/ann", "")
	do("ann", "PATCH /me/settings", `{"settings":{"theme":"dark"}}`)
	return strings.NewReplacer("{hello}", hello, "{tea}", tea)
}

// shows reports whether a text contains one of the patterns, which "|" separates.
func shows(text, patterns string) bool {
	for pattern := range strings.SplitSeq(patterns, "|") {
		parts := strings.Split(pattern, "…")
		for i := range parts {
			parts[i] = regexp.QuoteMeta(parts[i])
		}
		if regexp.MustCompile(strings.Join(parts, ".*")).MatchString(text) {
			return true
		}
	}
	return false
}

// TestScreen opens the screen of a chat app at four moments: for the first time, after a reload, on a second device, and
// after the node of the first device was lost. It must show the same each time, by requests and by topics.
func TestScreen(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{issuerKey(t)}})
		first, second, third := c.Nodes[0], c.Nodes[1], c.Nodes[2]
		var numbers []*strings.Replacer
		for _, s := range scenes {
			numbers = append(numbers, s.play(t, second))
		}
		bob := mqtttest.Dial(t, third.At(), mqtttest.Options{User: "bob", ClientID: "phone"})
		bob.Subscribe(chat.MsgFilter("club"))

		for _, moment := range []struct {
			name, device string
			node         *testcluster.Node
		}{
			{"first load", "web", first}, {"reload", "web", first}, {"second device", "phone", second}, {"lost node", "web", third},
		} {
			sim.Step(t, moment.name, func(t *testing.T) {
				if moment.name == "lost node" {
					_ = first.TryStop(time.Millisecond)
					c.Forget(first)
					c.Leader()
				}
				for i, s := range scenes {
					s.check(t, moment.node, moment.device, numbers[i])
				}
			})
		}
	})
}

// check opens the scene on a device.
func (s scene) check(t *testing.T, n *testcluster.Node, device string, numbers *strings.Replacer) {
	t.Helper()
	token := chat.Login(t, n, s.user)
	for _, row := range s.rows {
		var got string
		from, want := numbers.Replace(row.from), numbers.Replace(row.want)
		if _, _, isRequest := strings.Cut(from, " /"); !isRequest {
			client := mqtttest.Dial(t, n.At(), mqtttest.Options{User: s.user, ClientID: device})
			client.Subscribe(from)
			for !shows(got, want) { // other nodes report who is online after a moment
				pk, err := client.TryNext()
				if err != nil {
					t.Fatalf("%s: %s\nwant %s", row.feature, got, want)
				}
				got = string(pk.Payload)
			}
			client.Disconnect()
			continue
		}
		end := clock.Now().Add(sim.Patience) // other nodes report who is online after a moment
		for ; !shows(got, want); got = chat.MustRequest(t, n, token, from, "") {
			if sim.Settle(); clock.Now().After(end) {
				t.Fatalf("%s: %s\nwant %s", row.feature, got, want)
			}
		}
	}
}
