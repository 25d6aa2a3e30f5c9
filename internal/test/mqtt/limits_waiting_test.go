package mqtt

import (
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestLimitsOfWhatWaits checks the limits on commands that wait for their outcome, on a node without a link to the
// cluster. Each limit delays or refuses what is above it, counts it, and follows a reload. When the link is back,
// every message gets its outcome.
func TestLimitsOfWhatWaits(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		n := c.Followers()[0]
		l := &limited{Node: n, t: t, file: filepath.Join(t.TempDir(), "madang.yaml")}
		room, text := chat.Room(t), strings.Repeat("x", 2<<10)
		v5 := mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "ann"}
		ann := mqtttest.Dial(t, n.At(), v5)
		ann.Say(room, "here")
		web := webtest.Login(t, n.At().Web, "web", "x")
		post := func() (int, string) {
			status, b := web.Send(t, "POST /rooms/"+room+"/messages", text+text, "Content-Type: text/plain")
			return status, string(b)
		}
		var ids []uint16
		send := func(by *mqtttest.Client) {
			t.Helper()
			id, err := by.Send(mqtttest.Message(chat.SendTopic(room), text, 1))
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, id)
		}
		back := func() {
			t.Helper()
			c.Heal()
			c.Meet()
			for _, id := range ids {
				if a, err := ann.Outcome(id, 1); err != nil || a.ReasonCode >= 0x80 {
					t.Fatalf("after all: %v, %#x %q", err, a.ReasonCode, a.Properties.ReasonString)
				}
			}
			ids = nil
		}
		counted := func() {
			t.Helper()
			sim.Eventually(t, l.key+" is counted", func() bool { return l.refusals() > 0 })
		}

		l.key = limit.InFlightBytes.String()
		l.set("1MiB")
		c.Isolate(n)
		send(ann)
		send(ann)
		if err := ann.Ping(); err != nil || l.refusals() != 0 {
			t.Errorf("within the limit: %v, %v refusals", err, l.refusals())
		}
		l.set("1KiB")
		send(ann)
		counted()
		back()

		l.key = limit.InFlight.String()
		l.set("3")
		late := mqtttest.Dial(t, n.At(), v5)
		l.set("1000") // a connection keeps what its CONNACK has announced
		c.Isolate(n)
		var queue []uint16
		for i := range 9 { // more than it may have in flight, as libraries send after a reconnect
			id, err := late.Send(mqtttest.Message(chat.SendTopic(room), strconv.Itoa(i), 1))
			if err != nil {
				t.Fatal(err)
			}
			queue = append(queue, id)
		}
		counted()
		c.Heal()
		c.Meet()
		for _, id := range queue {
			if a, err := late.Outcome(id, 1); err != nil || a.ReasonCode >= 0x80 {
				t.Fatalf("after all: %v, %#x %q", err, a.ReasonCode, a.Properties.ReasonString)
			}
		}

		l.key = limit.PendingBytes.String()
		c.Isolate(n)
		l.set("2KiB")
		send(ann)
		sim.Eventually(t, "there is too much to write", func() bool { return n.App.Node().Space() != nil })
		if status, text := post(); status != http.StatusServiceUnavailable || !strings.Contains(text, `"rate_limited"`) || !strings.Contains(text, "("+l.key+")") {
			t.Errorf("HTTP: %d %s", status, text)
		}
		before := l.refusals()
		if before == 0 {
			t.Error("the refusal by HTTP is not counted")
		}
		send(ann)
		sim.Eventually(t, "a client that waits is counted", func() bool { return l.refusals() > before })
		l.set("1MiB")
		if err := ann.Ping(); err != nil {
			t.Errorf("with more it is not read: %v", err)
		}
		back()
		if status, text := post(); status != http.StatusCreated {
			t.Errorf("HTTP, later: %d %s", status, text)
		}

		l.key = limit.AckWait.String()
		l.set("1h")
		old := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "old"})
		c.Isolate(n)
		for _, by := range []*mqtttest.Client{ann, old} {
			send(by)
			if err := by.Ping(); err != nil {
				t.Fatal(err)
			}
		}
		ids = nil
		l.set("1s")
		if code, why := ann.Ended(), ann.Why(); code != 0x89 || !strings.Contains(why, "("+l.key+")") {
			t.Errorf("ended with %#x %q", code, why)
		}
		old.Ended()
		if l.refusals() != 2 {
			t.Errorf("%v refusals are counted", l.refusals())
		}
		if status, text := post(); status != http.StatusServiceUnavailable || !strings.Contains(text, `"outcome_unknown"`) {
			t.Errorf("HTTP: %d %s", status, text)
		}
		c.Heal()
		c.Meet()
	})
}

func TestCallsAreServedWhilePublishersWait(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		n, room := c.Followers()[0], chat.Room(t)
		web, node := webtest.Login(t, n.At().Web, "web", "x"), n.App.Node()
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"}).Say(room, "here")
		// A late result would lower the count below, and hide the call.
		sim.Eventually(t, "all commands have their results", func() bool {
			pending, _ := node.Pending()
			return pending == 0
		})
		c.Isolate(n)
		for node.Space() == nil {
			command.NodeLog{Node: node}.Propose(&command.Trim{Room: storage.RoomKey{NS: "chat", Room: room}}, command.Ignore)
		}
		waiting, _ := node.Pending()
		answer := make(chan int, 1)
		go func() {
			status, _ := web.Send(t, "POST /rooms/"+room+"/messages", "hello", "Content-Type: text/plain")
			answer <- status
		}()
		sim.Eventually(t, "the call waits or is refused", func() bool {
			now, _ := node.Pending()
			return now > waiting || len(answer) > 0
		})
		c.Heal()
		if status := <-answer; status != http.StatusCreated {
			t.Errorf("the call got %d beside %d waiting commands", status, waiting)
		}
	})
}
