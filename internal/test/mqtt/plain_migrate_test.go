package mqtt

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Node-RED passes a message to an input only if it has exactly the identifier of that input.
func TestCopyForEachIdentifier(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "plain.overlap=each")
		o := options{Flavour: v5, User: "flows", ClientID: "c", Keep: true}
		c, sender := dial(t, n, o), dial(t, n, options{})
		for i, f := range []filter{{Filter: "hall/switch", Qos: 2}, {Filter: "hall/#", Qos: 1}, {Filter: "+/switch"}} {
			c.SubscribeAs(func(p *packets.Properties) { p.SubscriptionIdentifier = []int{i + 1} }, f)
		}
		expectCopy := func(payload string, id int) packets.Packet {
			t.Helper()
			pk := c.expect(message("hall/switch", payload, byte(3-id)))
			if got := pk.Properties.SubscriptionIdentifier; len(got) != 1 || got[0] != id {
				t.Errorf("%s has the identifiers %v, want %d", payload, got, id)
			}
			return pk
		}
		all := numbered("hall/switch", 2, 300)
		sender.send(all...)
		for _, pk := range all {
			for id := range 3 {
				expectCopy(string(pk.Payload), id+1)
			}
		}
		sim.Sleep(t, time.Second)
		c.Disconnect()

		// The connection ends between two copies. The next one gets each of them once.
		sender.send(message("hall/switch", "missed", 2))
		narrow := o
		narrow.Manual, narrow.ReceiveMaximum = true, 1
		c = dial(t, n, narrow)
		first := expectCopy("missed", 1)
		c.Disconnect()
		c = dial(t, n, o)
		if again := expectCopy("missed", 1); again.PacketID != first.PacketID {
			t.Errorf("packet id %d, then %d", first.PacketID, again.PacketID)
		}
		expectCopy("missed", 2)
		c.expectNoMore()
	})
}

// 10e6f18 stored $queue/x as an ordinary filter. Its client may have joined the group of that name since.
func TestLiteralQueueFilterCanBeUnsubscribed(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, o, id := start(t), options{Flavour: v5, User: "ann", ClientID: "c", Keep: true}, chat.SessionID("ann", "c")
		stored := func() *storage.Session {
			t.Helper()
			s, err := n.Store().Session(id)
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		c := dial(t, n, o).on("$queue/both", 1)
		_, err := command.Wait(t.Context(), command.NodeLog{Node: n.Node(), Level: n.Store().Level}, &command.PlainSubscribe{
			By:  command.Owner{Session: id, Epoch: stored().Epoch},
			Add: []command.Subscription{{Filter: "$queue/both", QoS: 1}, {Filter: "$queue/x", QoS: 1}},
		})
		c.must(err)
		c.Disconnect()

		c = dial(t, n, o)
		c.send(message("$queue/x", "before", 1))
		c.expect(message("$queue/x", "before", 1))
		if codes := c.Unsubscribe("$queue/x", "$queue/none", "$queue/both").ReasonCodes; string(codes) != "\x00\x11\x00" {
			t.Errorf("UNSUBACK has %x", codes)
		}
		if left := stored().Plain; len(left) > 0 {
			t.Errorf("the session still has %+v", left)
		}
		c.send(message("$queue/x", "after", 1), message("both", "after", 1))
		c.expectNoMore()
	})
}

func TestQueueIsASharedGroup(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t)
		one, two := dial(t, n, options{}).on("$queue/jobs/#", 1), dial(t, n, options{Flavour: v5}).on("$queue/jobs/#", 1)
		job, sender := message("jobs/a", "", 1), dial(t, n, options{})
		sender.send(job, job)
		one.expect(job)
		two.expect(job)
		if codes := two.Unsubscribe("$queue/jobs/#").ReasonCodes; codes[0] != 0 {
			t.Errorf("UNSUBACK has %x", codes)
		}
		sender.send(job, job)
		one.expect(job)
		one.expect(job)
		one.expectNoMore()
		two.expectNoMore()
	})
}

// The files are those of a mosquitto, with its example of a rule for bridges.
func TestFilesOfMosquitto(t *testing.T) {
	t.Parallel()
	hash, err := auth.HashPassword([]byte("x"))
	if err != nil {
		t.Fatal(err)
	}
	sim.Test(t, func(t *testing.T) {
		users := writeFile(t, filepath.Join(t.TempDir(), "users"), fmt.Sprintf("site:%s\nLiving Room:%[1]s\nküche:%[1]s\n", hash))
		rules := aclFile(t, "pattern write $SYS/broker/connection/%c/state\npattern home/%u/#\n"+
			"user Living Room\ntopic read $SYS/#\ntopic read home/#\ntopic deny chat/#\n")
		var log process.Output
		n := testcluster.Start(t, testcluster.Options{Prod: true, Log: &log, Set: []string{"auth.users_file=" + users, "auth.acl_file=" + rules}})
		if linesWith(&log, "auth.acl_file") != 1 || linesWith(&log, "WARN", rules+":6:") != 1 {
			t.Errorf("the log is\n%s", &log)
		}
		const state = "$SYS/broker/connection/site-7/state"
		monitor := dial(t, n, options{User: "Living Room", ClientID: "m", Keep: true}).on("home/#", 1).on("$SYS/broker/connection/#", 1)
		kitchen := dial(t, n, options{Flavour: v5, User: "küche"})
		kitchen.send(message("home/küche/heat", "21", 1))
		kitchen.refused(message("home/Living Room/heat", "30", 1), "auth.acl_file")
		monitor.expect(message("home/küche/heat", "21", 1))

		will := retained(state, "0", 1)
		bridge := dial(t, n, options{Flavour: v5, User: "site", ClientID: "site-7", Will: &will})
		bridge.refused(retained("$SYS/broker/connection/site-8/state", "1", 1), "auth.acl_file")
		bridge.refused(retained("$SYS/broker/uptime", "1", 1), "")
		bridge.send(retained(state, "1", 1))
		monitor.expect(message(state, "1", 1))
		bridge.Cut()
		monitor.expect(message(state, "0", 1))
		monitor.on("$SYS/broker/+/+/state", 1).expect(will)
	})
}

func TestPublishOverHTTP(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := start(t, "limits.messages_per_second=1", "auth.acl_file="+aclFile(t, "user hub\ntopic lamps/#\nuser lamp\ntopic read lamps/#\npattern own/%c/#\n"))
		o := options{Flavour: v5, User: "lamp", ClientID: "c", Keep: true}
		dial(t, n, o).on("lamps/#", 1).Disconnect()
		hub := webtest.Login(t, n.At().Web, "hub", "x")
		post := func(by webtest.Caller, path, body string, status int, text string) {
			t.Helper()
			if got, answer := by.Send(t, "POST "+path, body); got != status || !strings.Contains(string(answer), text) {
				t.Errorf("%.80s is answered with %d %s, want %d with %q", body, got, answer, status, text)
			}
		}
		post(hub, "/publish", `{"topic":"lamps/1","payload":"on","qos":1,"retain":true,"properties":{"content_type":"text/plain","user_properties":{"by":"hub"}}}`, http.StatusOK, "")
		post(hub, "/publish/bulk", "["+strings.Repeat(`{"topic":"lamps/2","payload":"dim","qos":1},`, 20)+`{"topic":"locks/1"}]`, http.StatusAccepted, "auth.acl_file")
		large := strings.Repeat("x", 1<<20)
		post(hub, "/publish", `{"topic":"lamps/3","qos":1,"payload":"`+large+`"}`, http.StatusOK, "")
		post(hub, "/publish", `{"topic":"lamps/3","payload":"`+large+large+`x"}`, http.StatusRequestEntityTooLarge, "limits.plain_message")
		post(hub, "/publish", `{"topic":"lamps/#"}`, http.StatusBadRequest, "+ or #")
		post(hub, "/publish", `{"topic":"lamps/1","properties":{"content_type":"\u0000"}}`, http.StatusBadRequest, "control characters")
		post(hub, "/publish", `{"topic":"own/a/1","clientid":"a"}`, http.StatusOK, "")
		post(hub, "/publish", `{"topic":"own//1"}`, http.StatusForbidden, "auth.acl_file")
		post(webtest.Login(t, n.At().Web, "lamp", "x"), "/publish", `{"topic":"lamps/1"}`, http.StatusForbidden, "auth.acl_file")
		post(webtest.Caller{Addr: n.At().Web}, "/publish", `{"topic":"lamps/1"}`, http.StatusForbidden, "auth.guest")

		c := dial(t, n, o)
		if p := c.expect(message("lamps/1", "on", 1)).Properties; p.ContentType != "text/plain" || len(p.User) != 1 || p.User[0].Val != "hub" {
			t.Errorf("properties %+v", p)
		}
		for range 20 {
			c.expect(message("lamps/2", "dim", 1))
		}
		c.expect(message("lamps/3", large, 1))
		c.on("lamps/1", 1).expect(retained("lamps/1", "on", 1))
	})
}
