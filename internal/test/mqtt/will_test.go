package mqtt

import (
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestWills checks that a will is published when the connection ends without a DISCONNECT. It follows the same rules as
// a message, for clean and stored sessions.
func TestWills(t *testing.T) {
	t.Parallel()
	chat.EachFlavour(t, func(t *testing.T, n *testcluster.Node, as mqtttest.Flavour) {
		room := chat.Room(t)
		watcher := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "alice", ClientID: "w-" + as.String()})
		watcher.Say(room, "here")
		watcher.Subscribe(chat.MsgFilter(room))
		will := mqtttest.Message(chat.SendTopic(room), "gone", 1)
		for _, keep := range []bool{false, true} {
			o := mqtttest.Options{Flavour: as, User: "bob", ClientID: as.String(), Keep: keep, Will: &will}
			mqtttest.Dial(t, n.At(), o).Disconnect() // a DISCONNECT deletes the will
			mqtttest.Dial(t, n.At(), o).Cut()
			if e := chat.Parse(t, watcher.Next()); e.Text() != "gone" || e.From.User != "bob" || e.From.Device != as.String() {
				t.Errorf("keep %v: %+v", keep, e)
			}
			if as.Version == mqtttest.V5 {
				mqtttest.Dial(t, n.At(), o).DisconnectAs(0x04, nil) // disconnect with will message
				if e := chat.Parse(t, watcher.Next()); e.Text() != "gone" {
					t.Errorf("keep %v: %+v", keep, e)
				}
			}
		}
		chat.ExpectNothing(t, watcher)
	})
}

// TestWillsObeyTheRules checks that a will cannot be published under another user's name, nor in a room to which the
// user may not write.
func TestWillsObeyTheRules(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{testcluster.ChatOnly}})
		alice := chat.Login(t, n, "alice")
		var room map[string]any
		if status := chat.Post(t, n, "/rooms", alice, `{"room":"private","kind":"private"}`, &room); status != 201 {
			t.Fatalf("%d %v", status, room)
		}
		for _, topic := range []string{
			"chat/rooms/private/send", "chat/rooms/private/msg/text", "chat/rooms/lobby/live/typing/alice", "chat/me/rpc/room.create", "other/rooms/x/send",
		} {
			for _, keep := range []bool{false, true} {
				will := mqtttest.Message(topic, "x", 1)
				c := mqtttest.Dial(t, n.At(), mqtttest.Options{
					Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b", Keep: keep, Will: &will,
				})
				decidedHere := topic != "chat/rooms/private/send" // the log checks the membership when the will is published
				if got := c.Connack.Properties.ReasonString != ""; got != decidedHere {
					t.Errorf("will to %s: CONNACK says %q", topic, c.Connack.Properties.ReasonString)
				}
				c.Cut()
			}
		}
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "bob", ClientID: "b"}).Disconnect()
		for _, r := range []string{"private", "lobby"} {
			if got := chat.HeadSeq(t, n, r); got != 0 {
				t.Errorf("room %s has %d entries", r, got)
			}
		}
	})
}

// TestWillsUseNoQuota connects many clients with a will for one room. None of the wills is refused for the rate limit of the
// room, and they do not delay its messages.
func TestWillsUseNoQuota(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{"limits.room_messages_per_second=1"}})
		will := mqtttest.Message(chat.SendTopic("r"), "gone", 1)
		for range 8 {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", Will: &will})
			if why := c.Connack.Properties.ReasonString; why != "" {
				t.Fatalf("CONNACK says %q", why)
			}
		}
		mqtttest.Dial(t, n.At(), mqtttest.Options{User: "ann"}).Say("r", "at once")
		if got := n.Metric(`madang_limit_refusals_total{limit="limits.room_messages_per_second"}`); got != 0 {
			t.Errorf("the limit delayed %v messages", got)
		}
	})
}

// TestWillDelay checks with v5 that a will waits for its delay, and that a new connection within that time cancels it.
func TestWillDelay(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		watcher := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "alice", ClientID: "w"})
		watcher.Subscribe(chat.MsgFilter("lobby"))
		will := mqtttest.Message(chat.SendTopic("lobby"), "gone", 1)
		will.Properties.WillDelayInterval = 3
		o := mqtttest.Options{Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b", Keep: true, Will: &will}
		mqtttest.Dial(t, n.At(), o).Cut()
		c := mqtttest.Dial(t, n.At(), o) // within the delay
		c.Say("lobby", "back")
		if e := chat.Parse(t, watcher.Next()); e.Text() != "back" {
			t.Errorf("got %q, though the will's delay had not passed", e.Text())
		}
		sim.Sleep(t, 5*time.Second)
		chat.ExpectNothing(t, watcher)
		c.Cut()
		began := clock.Now()
		if e := chat.Parse(t, watcher.Next()); e.Text() != "gone" {
			t.Errorf("got %q, want the will after its delay", e.Text())
		}
		sim.ExpectTime(t, "the will comes", began, 3*time.Second, 4*time.Second)
	})
}

// TestSessionExpiryAtDisconnect checks that a DISCONNECT may change how long a session is kept, but cannot create a
// stored session.
func TestSessionExpiryAtDisconnect(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Set: []string{testcluster.ChatOnly}})
		v5 := mqtttest.Flavour{Version: mqtttest.V5}
		expiry := func(seconds uint32) func(*packets.Properties) {
			return func(p *packets.Properties) { p.SessionExpiryIntervalFlag, p.SessionExpiryInterval = true, seconds }
		}
		o := mqtttest.Options{Flavour: v5, User: "bob", ClientID: "b", Keep: true}
		mqtttest.Dial(t, n.At(), o).DisconnectAs(0, expiry(0))
		if c := mqtttest.Dial(t, n.At(), o); c.Connack.SessionPresent {
			t.Error("the session was to end at once")
		}
		clean := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "bob", ClientID: "c"})
		clean.DisconnectAs(0, expiry(60))
		if got := clean.Ended(); got != 0x82 {
			t.Errorf("ended with %#x, want a protocol error", got)
		}
		// A guest gets no stored session. Its DISCONNECT may still have an expiry, because its CONNECT had one.
		guest := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, ClientID: "g", Expiry: 60})
		if p := guest.Connack.Properties; !p.SessionExpiryIntervalFlag || p.SessionExpiryInterval != 0 {
			t.Error("the CONNACK of a guest does not set the expiry to 0")
		}
		guest.DisconnectAs(0, expiry(60))
		if got := guest.Ended(); got != 0 {
			t.Errorf("the guest ended with %#x, want no error", got)
		}
		// After its expiry a session counts as ended, whether or not the leader has deleted it.
		o = mqtttest.Options{Flavour: v5, User: "bob", ClientID: "short", Expiry: 10, Resume: true}
		c := mqtttest.Dial(t, n.At(), o)
		for _, away := range []time.Duration{9900 * time.Millisecond, 10100 * time.Millisecond} {
			c.Disconnect()
			sim.Sleep(t, away)
			if c = mqtttest.Dial(t, n.At(), o); c.Connack.SessionPresent != (away < 10*time.Second) {
				t.Errorf("after %v of 10 s the session is present: %v", away, c.Connack.SessionPresent)
			}
		}
	})
}
