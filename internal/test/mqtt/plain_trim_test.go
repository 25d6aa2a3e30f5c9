package mqtt

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	smallLog = "limits.plain_log_bytes=100KiB"
	onePass  = time.Minute + time.Second // of the leader's duties
)

// flood fills a small log three times, and waits until the leader has trimmed it.
func flood(t *testing.T, n *testcluster.Node, topic string) (all []packets.Packet) {
	t.Helper()
	for i := range 300 {
		all = append(all, message(topic, fmt.Sprintf("%01000d", i), 1))
	}
	before := n.Store().PlainHead().Newest.Seq
	dial(t, n, options{}).send(all...)
	sim.Sleep(t, onePass)
	if h := n.Store().PlainHead(); h.Trimmed.Seq <= before {
		t.Fatalf("the log is not trimmed: %+v", h)
	}
	return all
}

func TestQuietSessionsKeepTheirMessages(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{smallLog}})
		sleepers := map[string]options{
			"quiet":          {ClientID: "guest", Keep: true},
			"+":              {ClientID: "user", User: "ann", Flavour: v5, Keep: true},
			"$share/g/quiet": {ClientID: "member", Keep: true},
		}
		for name, o := range sleepers {
			dial(t, n, o).on(name, 1).Disconnect()
		}
		dial(t, n, options{ClientID: "takes all", Keep: true}).on("#", 1).Disconnect()
		all := numbered("quiet", 1, 3)
		for _, pk := range all[:2] {
			dial(t, n, options{}).send(pk)
			flood(t, n, "busy/a")
		}
		dial(t, n, options{}).send(all[2])
		n.Restart() // memory has no message any more
		for _, o := range sleepers {
			c := dial(t, n, o)
			if !c.Connack.SessionPresent {
				t.Errorf("%s has no session", o.ClientID)
			}
			for _, pk := range all {
				c.expect(pk)
			}
			sim.Settle()
			c.Disconnect()
		}
		dial(t, n, options{ClientID: "takes all"}).Disconnect()
		sim.Sleep(t, onePass)
		if m, err := n.Store().PlainFrom(0); err != nil || m.Seq <= n.Store().PlainHead().Trimmed.Seq {
			t.Errorf("message %d is still kept: %v", m.Seq, err)
		}
	})
}

func TestKeptMessagesAreErased(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n, o := testcluster.Start(t, testcluster.Options{Set: []string{smallLog}}), options{ClientID: "c", Keep: true}
		dial(t, n, o).on("t", 1).Disconnect()
		for _, user := range []string{"zelda", "ann"} {
			dial(t, n, options{User: user}).send(message("t", user, 1))
		}
		flood(t, n, "busy")
		chat.MustRequest(t, n, chat.Login(t, n, "admin"), "DELETE /users/zelda?mode=erase", "")
		sim.Sleep(t, 5*time.Second)
		n.Restart()
		dial(t, n, o).expect(message("t", "ann", 1))
	})
}

func TestLossIsDeclared(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		log := new(process.Output)
		n := testcluster.Start(t, testcluster.Options{Set: []string{smallLog}, Log: log})
		losers := map[string]options{
			"busy":          {ClientID: "old", Keep: true},
			"+":             {ClientID: "new", User: "ann", Flavour: v5, Keep: true},
			"$share/g/busy": {ClientID: "member", Keep: true},
		}
		for name, o := range losers {
			dial(t, n, o).on(name, 1).Disconnect()
		}
		idle := options{ClientID: "idle", Keep: true}
		dial(t, n, idle).on("other", 1).Disconnect()
		slow := dial(t, n, options{ClientID: "slow", Flavour: v5, Keep: true, Manual: true, ReceiveMaximum: 1}).on("busy", 1)
		flood(t, n, "busy")
		if reason := slow.Ended(); reason != 0x97 || !strings.Contains(slow.Why(), "limits.plain_log_bytes") {
			t.Errorf("the slow reader ends with %#x %q", reason, slow.Why())
		}
		flood(t, n, "busy")
		last := message("busy", "last", 1)
		dial(t, n, options{}).send(last)
		if !dial(t, n, idle).Connack.SessionPresent || strings.Count(log.String(), "device=idle") > 0 {
			t.Error("a session without messages has a loss")
		}
		for _, o := range losers {
			c := dial(t, n, o)
			if why := c.Connack.Properties.ReasonString; c.Connack.SessionPresent || o.Flavour == v5 && !strings.Contains(why, "limits.plain_log_bytes") {
				t.Errorf("%s: Session Present %v, %q", o.ClientID, c.Connack.SessionPresent, why)
			}
			if lines := strings.Count(log.String(), "device="+o.ClientID+" group="); lines != 1 {
				t.Errorf("the log names %s %d times", o.ClientID, lines)
			}
			for pk := c.Next(); !bytes.Equal(pk.Payload, last.Payload); {
				pk = c.Next()
			}
			c.Disconnect()
			if !dial(t, n, o).Connack.SessionPresent {
				t.Errorf("%s learns of its loss twice", o.ClientID)
			}
		}
	})
}

func TestGroupOfCleanSessionsOutlivesALoss(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{smallLog}})
		slow := dial(t, n, options{User: "ann", Flavour: v5, Manual: true, ReceiveMaximum: 1}).on("chat/me/error", 0).on("$share/g/busy", 1)
		all := flood(t, n, "busy")
		isNotified := false
		for pk := slow.Next(); !bytes.Equal(pk.Payload, all[len(all)-1].Payload); pk = slow.Next() {
			if pk.TopicName == "busy" {
				slow.must(slow.Ack(pk.PacketID))
			} else {
				isNotified = bytes.Contains(pk.Payload, []byte("limits.plain_log_bytes"))
			}
		}
		if !isNotified {
			t.Error("the member gets no event")
		}
	})
}

func TestLossByAgeIsDeclared(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.plain_log_age=30s"}})
		o, expires := options{ClientID: "c", Keep: true}, message("t", "", 1)
		expires.Properties.MessageExpiryInterval = 1
		dial(t, n, o).on("t", 1).Disconnect()
		for _, pk := range []packets.Packet{expires, message("t", "", 1)} {
			dial(t, n, options{Flavour: v5}).send(pk)
			sim.Sleep(t, onePass)
			c := dial(t, n, o)
			if c.Connack.SessionPresent != (pk.Properties.MessageExpiryInterval > 0) {
				t.Errorf("Session Present is %v after a message with the expiry %d", c.Connack.SessionPresent, pk.Properties.MessageExpiryInterval)
			}
			c.Disconnect()
		}
	})
}

func TestLossIsDeclaredUntilConfirmed(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.plain_log_age=30s"}})
		confirmations := map[string]func(c client){
			"puback": func(c client) {
				c.on("own", 1).send(message("own", "", 1))
				c.expect(message("own", "", 1))
			},
			"disconnect": func(c client) { c.Disconnect() },
			"ping": func(c client) {
				sim.Sleep(t, 11*time.Second)
				c.must(c.Ping())
			},
		}
		for id := range confirmations {
			dial(t, n, options{ClientID: id, Keep: true}).on("t", 1).Disconnect()
		}
		dial(t, n, options{}).send(message("t", "", 1))
		sim.Sleep(t, onePass)
		n.Restart() // memory has no message any more
		for id, confirm := range confirmations {
			o := options{ClientID: id, Keep: true}
			dial(t, n, o).Cut()
			sim.Settle()
			dial(t, n, o).on("own", 0).Cut() // a client may send this before it reads the CONNACK
			sim.Settle()
			c := dial(t, n, o)
			if c.Connack.SessionPresent {
				t.Errorf("%s: the loss is forgotten without a confirmation", id)
			}
			confirm(c)
			sim.Settle()
			c.Cut()
			if !dial(t, n, o).Connack.SessionPresent {
				t.Errorf("%s: the loss is declared after its confirmation", id)
			}
		}
	})
}

func TestLossByAgeSparesYoungerKeptMessages(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{smallLog, "limits.plain_log_age=150s"}})
		o, all := options{ClientID: "c", Keep: true}, numbered("t", 1, 2)
		dial(t, n, o).on("t", 1).Disconnect()
		for _, pk := range all {
			dial(t, n, options{}).send(pk)
			flood(t, n, "busy")
		}
		sim.Sleep(t, onePass)
		n.Restart() // memory has no message any more
		c := dial(t, n, o)
		if c.Connack.SessionPresent {
			t.Error("the loss of the first message is not declared")
		}
		c.expect(all[1])
	})
}

// A clean session is so far behind that neither memory nor the log has its next message.
func TestOvertakenCleanSessionEnds(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{smallLog, "limits.plain_messages_per_second=0"}})
		slow := dial(t, n, options{Flavour: v5, Manual: true, ReceiveMaximum: 1}).on("busy", 1)
		flood(t, n, "busy")
		flood(t, n, "busy") // more than the queue of a session holds
		writer := dial(t, n, options{})
		writer.send(numbered("other", 0, 33_000)...)
		writer.send(numbered("other", 1, 1)...)
		writer.send(numbered("other", 1, 1)...)
		for pk, err := slow.TryNext(); err == nil; pk, err = slow.TryNext() {
			_ = slow.Ack(pk.PacketID) // fails at the end
		}
		if reason := slow.Ended(); reason != 0x97 {
			t.Errorf("the connection ends with %#x", reason)
		}
	})
}

// The leader continues for a group whose next message is far ahead in the log.
func TestSharedGroupCatchesUp(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, o := testcluster.Start(t, testcluster.Options{}), options{ClientID: "member", Keep: true}
		dial(t, n, o).on(jobs, 1).Disconnect()
		sim.Settle()
		writer, all := dial(t, n, options{}), numbered("jobs/a", 1, 2)
		writer.send(all[0])
		writer.send(numbered("other", 1, 2100)...)
		writer.send(all[1])
		n.Restart()
		c := dial(t, n, o)
		c.expect(all[0])
		c.expect(all[1])
	})
}
