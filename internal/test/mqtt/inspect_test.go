package mqtt

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/inspect"
)

func getAs[T any](t *testing.T, n *testcluster.Node, token, path string) (out T) {
	t.Helper()
	if err := json.Unmarshal([]byte(chat.MustRequest(t, n, token, "GET "+path, "")), &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// startTrace returns when the nodes record. rest waits for the end of the trace and returns its lines.
func startTrace(t *testing.T, n *testcluster.Node, token, query string) (rest func() string) {
	t.Helper()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.At().Web+"/api/v1/trace?"+query, nil)
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := webtest.Client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	lines := bufio.NewScanner(resp.Body)
	if !lines.Scan() || !strings.Contains(lines.Text(), `"event":"nodes"`) {
		t.Fatalf("%s: %s", resp.Status, lines.Text())
	}
	all := lines.Text()
	return func() string {
		defer resp.Body.Close()
		for lines.Scan() {
			all += "\n" + lines.Text()
		}
		return all
	}
}

// TestOneCallNamesTheClient asks one node about the clients of two others: who floods, who is slow, what a user sends, and why
// a user was refused. It then cuts off a node.
func TestOneCallNamesTheClient(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{"limits.messages_per_second=5"}})
		c.Meet()
		here, one, two := c.Leader(), c.Followers()[0], c.Followers()[1]
		chat.OpenRoom(t, []*testcluster.Node{here, one, two}, "r")
		admin := chat.Login(t, here, "admin")
		trace := startTrace(t, here, admin, "user=ann&seconds=2")

		ann := mqtttest.Dial(t, one.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "ann", Password: "SECRET", ClientID: "phone"})
		ann.Subscribe(chat.MsgFilter("r"))
		ann.Publish(mqtttest.Message(chat.SendTopic("r"), "SECRET", 1))
		if _, err := ann.TryPublish(mqtttest.Message("chat/rooms/r/meta", "SECRET", 1)); err != nil {
			t.Fatal(err)
		}
		sim.Sleep(t, 100*time.Millisecond)
		ann.Disconnect()
		lines := trace()
		from := fmt.Sprintf(`"node":%q,"device":"phone"`, one.Name())
		for _, want := range []string{
			`"silent":[]`, from + `,"direction":"in","packet":"CONNECT"`, `"out","packet":"CONNACK"`, `"topic":"chat/rooms/r/msg/#"`,
			`"topic":"chat/rooms/r/send","qos":1`, `"out","packet":"PUBLISH"`, `"in","packet":"PUBACK"`, `"code":"0x87"`,
			`"event":"closed",` + from, `"event":"ended"}`,
		} {
			if !strings.Contains(lines, want) || strings.Contains(lines, "SECRET") {
				t.Fatalf("want %s and no payload in\n%s", want, lines)
			}
		}
		events := getAs[inspect.UserEventList](t, here, admin, "/users/ann/events").Events
		if !slices.ContainsFunc(events, func(e inspect.UserEvent) bool { return e.Code == "forbidden" && e.Node == one.Name() }) ||
			events[0].Event != "client.disconnected" {
			t.Errorf("events %+v", events)
		}

		slow := mqtttest.Dial(t, two.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "slow", ReceiveMaximum: 2, Manual: true})
		slow.Subscribe(chat.MsgFilter("r"))
		chat.Fill(t, mqtttest.Dial(t, one.At(), mqtttest.Options{User: "loud"}), "r", 1, 40)
		sim.Sleep(t, 1500*time.Millisecond)
		top := func(query string) inspect.ClientList {
			return getAs[inspect.ClientList](t, here, admin, "/clients?"+query)
		}
		if got := top("sort=throttled"); got.Clients[0].User != "loud" || got.Clients[0].Received != 40 || got.Clients[0].Throttled == 0 || len(got.Silent) > 0 {
			t.Errorf("who floods: %+v", got)
		}
		if got := top("sort=lag&limit=1").Clients; len(got) != 1 || got[0].User != "slow" || got[0].Node != two.Name() || got[0].Lag != 38 || got[0].Sent != 2 {
			t.Errorf("who is slow: %+v", got)
		}
		c.Isolate(two)
		if got := top("q=LOU"); len(got.Clients) != 1 || !slices.Equal(got.Silent, []string{two.Name()}) {
			t.Errorf("with a silent node: %+v", got)
		}
		c.Heal()
	})
}

// TestTraceLimits checks the bounds of time, number and memory, and that a trace ends with the admin's login.
func TestTraceLimits(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		admin := chat.Login(t, n, "admin")
		for _, query := range []string{"user=ann&seconds=601", "seconds=1"} {
			if got := chat.Request(t, n, admin, "GET /trace?"+query, ""); got.Status != 400 {
				t.Errorf("%s: %v", query, got)
			}
		}
		trace := startTrace(t, n, admin, "user=ann&seconds=2")
		ann := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"})
		ping := mqtttest.Message("", "", 0)
		ping.FixedHeader.Type = 12 // PINGREQ
		for range 1500 {
			if _, err := ann.Send(ping); err != nil {
				t.Fatal(err)
			}
		}
		if lines := trace(); strings.Count(lines, `"packet"`) != 2000 || !strings.Contains(lines, `"count":1002`) {
			t.Errorf("%d packets, and the end %s", strings.Count(lines, `"packet"`), lines[len(lines)-200:])
		}
		var traces []func() string
		for range 8 {
			traces = append(traces, startTrace(t, n, admin, "user=ann&seconds=600"))
		}
		if got := chat.Request(t, n, admin, "GET /trace?user=bob", ""); got.Status != 429 {
			t.Errorf("a ninth trace: %v", got)
		}
		chat.MustRequest(t, n, admin, "POST /auth/logout", "{}")
		began := clock.Now()
		for _, rest := range traces {
			if lines := rest(); !strings.Contains(lines, `"event":"ended","code":"`) {
				t.Errorf("after the logout: %s", lines)
			}
		}
		sim.ExpectTime(t, "the end of the traces", began, 0, 250*time.Millisecond)
	})
}

// TestAdminExaminesRooms checks the list of all rooms, what an admin reads of them, and that access predicts real messages.
func TestAdminExaminesRooms(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		admin, ann, bob := chat.Login(t, n, "admin"), chat.Login(t, n, "ann"), chat.Login(t, n, "bob")
		const message, direct = `{"data":{"text":"SECRET"}}`, "dm~ann~bob"
		chat.MustRequest(t, n, ann, "POST /rooms", `{"room":"p","kind":"private"}`)
		predicts := func(room, read, write string) {
			t.Helper()
			got := getAs[inspect.RoomAccess](t, n, admin, "/rooms/"+room+"/access?user=bob")
			code := ""
			if r := chat.Request(t, n, bob, "POST /rooms/"+room+"/messages", message); r.Status != 201 {
				code, _ = r.Code()
			}
			if got.Read.Code != read || got.Write.Code != write || code != write || got.Write.Allowed != (write == "") {
				t.Errorf("%s: %+v, and the message got %q; want %q and %q", room, got, code, read, write)
			}
		}
		predicts("p", "not_member", "not_member")
		for _, step := range [][4]string{
			{"invite", `{"user":"bob"}`},
			{"slow", `{"seconds":60}`},
			{"slow", `{"seconds":61}`, "", "slow_mode"},
			{"mute", `{"user":"bob"}`, "", "muted"},
			{"freeze", `{}`, "", "room_frozen"},
			{"ban", `{"user":"bob"}`, "banned", "banned"},
		} {
			chat.MustRequest(t, n, ann, "POST /rooms/p/"+step[0], step[1])
			predicts("p", step[2], step[3])
		}
		predicts(direct, "not_found", "")
		chat.MustRequest(t, n, ann, "PUT /me/blocks/bob", "")
		predicts(direct, "", "forbidden")

		for query, want := range map[string]string{"": "p " + direct + " lobby ", "&sort=id": direct + " lobby p ", "&q=LOB": "lobby "} {
			got := ""
			for page := (calls.RoomsPage{More: true}); page.More; {
				page = getAs[calls.RoomsPage](t, n, admin, "/rooms?all=true&limit=1&after="+page.Next+query)
				for _, r := range page.Rooms {
					if got += r.Room + " "; r.Last != nil || r.Recent != r.Head {
						t.Errorf("%+v", r)
					}
				}
			}
			if got != want {
				t.Errorf("%q: %q, want %q", query, got, want)
			}
		}
		if got := chat.Request(t, n, ann, "GET /rooms?all=true", ""); got.Status != 403 {
			t.Errorf("a user lists all rooms: %v", got)
		}
		for path, want := range map[string]string{
			"p/messages": "SECRET", "p/members": `"ann"`, "p/audit": `"ban"`, direct + "/messages": "SECRET", direct + "/members": `"bob"`, direct + "/audit": `"acts"`,
		} {
			if got := chat.MustRequest(t, n, admin, "GET /rooms/"+path, ""); !strings.Contains(got, want) {
				t.Errorf("%s: %s", path, got)
			}
		}
	})
}
