//go:build real && linux

package chaos

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// clockSettings set all expiry times longer than the test and shorter than the steps of the clock.
var clockSettings = []string{
	"rooms.retention.age=1200s", "rooms.presence_grace=20m", "rooms.live_ttl=20m", "limits.dedupe_window=20m",
	"limits.dedupe_min=1", "auth.login_ttl=12h", "limits.session_expiry=1200s",
}

// TestChaosClockSteps sets the wall clock by a day, forward or back, and then restores it. With several rounds it also
// sets it by an hour. It does so on the leader, on a follower and on all nodes. The time of the log must neither go back
// nor jump, and there must be no election. Nothing may expire early, and mutes and bans must last as long as set. A
// token must expire by the clock of the node that gets it, and be valid again when the clock is restored.
func TestChaosClockSteps(t *testing.T) {
	w := newWorld(t, founders)
	for _, h := range w.hosts {
		h.more = clockSettings
		h.start()
	}
	for _, h := range w.hosts {
		sim.Eventually(t, h.name+" knows a leader", func() bool { return h.Status().Leader != "" })
	}
	c := &clockTest{world: w, leader: w.leader(), began: time.Now()}
	c.term = c.leader.Status().Term
	c.prepare(t)
	l := w.load(t, mqtttest.LoadOptions{Senders: 3, Readers: 3, Every: time.Millisecond})
	follower := w.others(c.leader)[0]
	steps := []time.Duration{24 * time.Hour, -24 * time.Hour}
	if rounds > 1 {
		steps = append(steps, time.Hour, -time.Hour)
	}
	for _, step := range steps {
		for on, hosts := range map[string][]*host{"the leader": {c.leader}, "a follower": {follower}, "all": w.hosts} {
			if rounds == 1 && on != "the leader" && (on == "all") != (step > 0) {
				continue // a single round sets all clocks only forward, and a follower's only back
			}
			t.Run(fmt.Sprint(step, " on ", on), func(t *testing.T) {
				for _, off := range []time.Duration{step, 0} {
					for _, h := range hosts {
						h.stepClock(off)
					}
					l.Await(t, 100)
					checked := hosts[:1]
					for _, h := range w.hosts {
						if !slices.Contains(hosts, h) { // a host with a correct clock
							checked = []*host{hosts[0], h}
							break
						}
					}
					c.check(t, checked)
					c.tokens(t, hosts, off)
				}
			})
		}
	}
	c.over(t, w.agree(t, l))
}

type clockTest struct {
	*world
	leader *host
	term   uint64
	began  time.Time
	phone  mqtttest.Options   // has a session on the leader and is offline
	pings  []*mqtttest.Client // a connection to each node, with a keep alive of five seconds
	token  string
	tries  int
}

const clockRoom = "clock"

// prepare creates the data that must not expire.
func (c *clockTest) prepare(t *testing.T) {
	t.Helper()
	v5 := mqtttest.Flavours[1]
	at := c.leader.at()
	c.phone = mqtttest.Options{User: "phone", ClientID: "p", Keep: true, Expiry: 600, Flavour: v5}
	away := mqtttest.Dial(t, at, c.phone)
	away.Subscribe("chat/rooms/" + clockRoom + "/msg/#")
	away.Disconnect()

	writer := mqtttest.Dial(t, at, mqtttest.Options{User: "writer", ClientID: "w"})
	for _, m := range [][2]string{
		{"send", `{"cid":"once","ttl":1200,"data":{"text":"it stays"}}`}, {"live/place/writer", "here"},
	} {
		if ack := writer.Publish(mqtttest.Message("chat/rooms/"+clockRoom+"/"+m[0], m[1], 1)); ack.ReasonCode >= 0x80 {
			t.Fatalf("%v: refused with %#x", m, ack.ReasonCode)
		}
	}
	ghost := mqtttest.Dial(t, at, mqtttest.Options{User: "ghost", ClientID: "g"})
	ghost.Subscribe("chat/rooms/" + clockRoom + "/msg/#")
	ghost.Cut() // the user stays online for the grace time

	admin := webtest.Login(t, at.Web, "admin", "x")
	for what, user := range map[string]string{"mute": "muted", "ban": "banned"} {
		admin.Must(t, "POST /rooms/{room}/"+what, map[string]any{"room": clockRoom, "user": user, "seconds": 1200})
	}
	admin.Must(t, "POST /rooms", map[string]any{"room": "slow", "kind": "public"})
	admin.Must(t, "POST /rooms/{room}/slow", map[string]any{"room": "slow", "seconds": 1200})
	webtest.Login(t, at.Web, "hasty", "x").Must(t, "POST /rooms/{room}/messages", map[string]any{"room": "slow", "data": "the first"})
	c.token = webtest.Login(t, at.Web, "traveller", "x").Token

	for i, h := range c.hosts {
		p := mqtttest.Dial(t, h.at(), mqtttest.Options{User: "steady", ClientID: h.name, KeepAlive: 60, Flavour: mqtttest.Flavours[i]})
		p.Subscribe("chat/rooms/" + clockRoom + "/head")
		p.Next()
		c.pings = append(c.pings, p)
	}
}

// check verifies everything that must be valid on nodes, whatever their clocks show.
func (c *clockTest) check(t *testing.T, hosts []*host) {
	t.Helper()
	if s := c.leader.Status(); s.Role != "leader" || s.Term != c.term {
		t.Errorf("term %d became %d, and it is %s", c.term, s.Term, s.Role)
	}
	// Each node must close a silent client, which shows that it has checked all keep-alives. The other clients must
	// stay connected.
	var silent []*mqtttest.Client
	for _, h := range hosts {
		silent = append(silent, mqtttest.Dial(t, h.at(), mqtttest.Options{User: "silent", ClientID: h.name, KeepAlive: 1}))
	}
	for _, s := range silent {
		s.Ended()
	}
	for _, h := range hosts {
		c.checkRoom(t, h)
	}
}

// checkRoom verifies the state of the room on a node, and that its connections are open.
func (c *clockTest) checkRoom(t *testing.T, h *host) {
	t.Helper()
	c.tries++
	for i, p := range c.pings {
		if err := p.Ping(); err != nil {
			t.Fatalf("the connection to %s: %v", c.hosts[i].name, err)
		}
	}
	// A repeated message must be recognized, long restrictions must hold, and a short one must end.
	writer := webtest.Login(t, h.at().Web, "writer", "x")
	status, answer := writer.Ask(t, "POST /rooms/{room}/messages", map[string]any{"room": clockRoom, "cid": "once", "ttl": 1200, "data": map[string]any{"text": "it stays"}})
	if status >= 300 || answer["seq"] != 1.0 {
		t.Errorf("the same again is answered with %d %v", status, answer)
	}
	for user, want := range map[string][2]string{"muted": {clockRoom, "muted"}, "banned": {clockRoom, "banned"}, "hasty": {"slow", "slow_mode"}} {
		_, answer := webtest.Login(t, h.at().Web, user, "x").Ask(t, "POST /rooms/{room}/messages", map[string]any{"room": want[0], "data": "x"})
		if answer["code"] != want[1] {
			t.Errorf("%s is answered with %v", user, answer)
		}
	}
	brief := fmt.Sprint("brief", c.tries)
	webtest.Login(t, h.at().Web, "admin", "x").Must(t, "POST /rooms/{room}/mute", map[string]any{"room": clockRoom, "user": brief, "seconds": 1})
	caller := webtest.Login(t, h.at().Web, brief, "x")
	sim.Eventually(t, "a mute of a second ends", func() bool {
		status, _ := caller.Ask(t, "POST /rooms/{room}/messages", map[string]any{"room": clockRoom, "data": "free"})
		return status == http.StatusCreated
	})
	// The first message must still exist, and every client must receive the newest.
	if _, answer := writer.Ask(t, "GET /rooms/{room}/messages", map[string]any{"room": clockRoom, "after": 0, "limit": 1, "view": "log"}); !strings.Contains(fmt.Sprint(answer["messages"]), "it stays") {
		t.Errorf("history begins with %v", answer["messages"])
	}
	mark := fmt.Sprint("mark ", c.tries)
	writer.Must(t, "POST /rooms/{room}/messages", map[string]any{"room": clockRoom, "data": map[string]any{"text": mark}})
	for _, p := range c.pings {
		for told := ""; !strings.Contains(told, mark); {
			told = string(p.Next().Payload)
		}
	}
	// A new subscriber must get the live value, and see the user who is online for the grace time.
	late := mqtttest.Dial(t, h.at(), mqtttest.Options{User: "late", ClientID: h.name})
	defer late.Cut()
	late.Subscribe("chat/rooms/"+clockRoom+"/live/#", "chat/rooms/"+clockRoom+"/presence")
	for want := map[string]string{"live": "here", "presence": `"ghost"`}; len(want) > 0; {
		pk := late.Next()
		for part, text := range want {
			if strings.Contains(pk.TopicName, "/"+part) && strings.Contains(string(pk.Payload), text) {
				delete(want, part)
			}
		}
	}
}

// tokens checks a token that is valid for twelve hours. It must be expired only on nodes whose clock is a day ahead.
func (c *clockTest) tokens(t *testing.T, stepped []*host, off time.Duration) {
	t.Helper()
	ahead := map[*host]bool{}
	for _, h := range stepped {
		ahead[h] = off > 12*time.Hour
	}
	for _, h := range c.hosts {
		status, answer := webtest.Caller{Addr: h.at().Web, Token: c.token}.Ask(t, "GET /rooms", nil)
		_, err := mqtttest.TryDial(t, h.at(), mqtttest.Options{User: "-", Password: c.token, ClientID: "t" + h.name})
		if ahead[h] && (answer["code"] != "token_expired" || err == nil) || !ahead[h] && (status != http.StatusOK || err != nil) {
			t.Errorf("%s, a day ahead %v: the token is answered with %d %v, %v", h.name, ahead[h], status, answer, err)
		}
	}
}

// over checks the room of the load, and the session that was offline.
func (c *clockTest) over(t *testing.T, entries [][]byte) {
	t.Helper()
	var first, last int64
	for _, b := range entries {
		var e struct{ TS int64 }
		c.must(json.Unmarshal(b, &e))
		if e.TS < last {
			t.Fatalf("ts goes back from %d to %d", last, e.TS)
		}
		if first == 0 {
			first = e.TS
		}
		last = e.TS
	}
	// The time of the log follows a step of up to ten seconds at once. It follows a larger one only after ten
	// minutes.
	if d := time.Duration(last-first) * time.Millisecond; d > time.Since(c.began)+time.Minute {
		t.Errorf("the log's time went %v on in %v", d, time.Since(c.began))
	}
	if back := mqtttest.Dial(t, c.leader.at(), c.phone); !back.Connack.SessionPresent {
		t.Error("the session has expired")
	}
}
