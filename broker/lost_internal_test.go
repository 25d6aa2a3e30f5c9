package broker

import (
	"testing"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// newPlainRig returns a rig in which all clients may use plain topics.
func newPlainRig(t *testing.T) *rig {
	r := newRig(t)
	r.b.SetPolicy(&acl.Policy{AllowAll: true, Guests: true})
	return r
}

func (r *rig) dial(t *testing.T, o mqtttest.Options) *mqtttest.Client {
	t.Helper()
	o.Version = mqtttest.V5
	return mqtttest.Dial(t, mqtttest.Addresses{MQTT: r.addr}, o)
}

// The group takes a message back while its member is about to send it, and assigns it again.
func TestGroupDeliversOnceOnANodeThatCountedAsLost(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r := newPlainRig(t)
		c := r.dial(t, mqtttest.Options{})
		c.SubscribeAs(nil, mqtttest.Filter{Filter: "$share/g/+", Qos: 2})
		r.log.mu.Lock()
		r.log.watch = func(cmd command.Command) {
			if save, ok := cmd.(*command.PlainSave); ok && save.Bind == 1 {
				r.log.apply(&command.NodeLost{Node: "one", Boot: 1}, command.Ignore)
			}
		}
		r.log.mu.Unlock()
		for _, topic := range []string{"first", "second"} {
			c.Publish(mqtttest.Message(topic, "", 2))
			if got := c.Next().TopicName; got != topic {
				t.Fatalf("got %s, want %s", got, topic)
			}
		}
	})
}

// publishWillAsLost does what a leader does with the only session of a node that does not answer.
func (r *rig) publishWillAsLost(t *testing.T, expires bool) {
	t.Helper()
	r.log.mu.Lock() // the node's NodeUp waits
	defer r.log.mu.Unlock()
	var cmd command.Command
	if err := r.log.store.Sessions(func(s *storage.Session) bool {
		if cmd = (&command.FireWill{Session: s.ID, Epoch: s.Epoch}); expires {
			cmd = &command.Expire{Session: s.ID, Epoch: s.Epoch}
		}
		return false
	}); err != nil {
		t.Fatal(err)
	}
	r.log.apply(&command.NodeLost{Node: "one", Boot: 1}, command.Ignore)
	r.log.apply(cmd, command.Ignore)
}

func TestPublishedWillEndsItsConnection(t *testing.T) {
	t.Parallel()
	plain, chat := new(mqtttest.Message("state", "gone", 1)), new(mqtttest.Message("chat/rooms/r/send", "gone", 1))
	for name, o := range map[string]mqtttest.Options{
		"guest":        {Will: plain},
		"expired":      {Will: plain},
		"stored guest": {Will: plain, ClientID: "c", Keep: true},
		"user":         {Will: plain, User: "ann"},
		"stored user":  {Will: plain, User: "ann", ClientID: "c", Keep: true},
		"chat":         {Will: chat, User: "ann", ClientID: "c", Keep: true},
	} {
		sim.Run(t, name, func(t *testing.T) {
			r := newPlainRig(t)
			c := r.dial(t, o)
			r.publishWillAsLost(t, name == "expired")
			if reason := c.Ended(); reason != frame.ReasonServerBusy {
				t.Errorf("the connection ends with %#x", reason)
			}
		})
	}
}

func TestNodeIsUpAfterASnapshotInWhichItIsLost(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		r := newPlainRig(t)
		r.b.Stop(t.Context()) // as with a snapshot, the dispatcher does not see the command
		r.log.Propose(&command.NodeLost{Node: "one", Boot: 1}, command.Ignore)
		r.b.loadNodes()
		if nodes, err := r.log.store.Nodes(); err != nil || !nodes[0].Up {
			t.Errorf("%+v, %v", nodes, err)
		}
	})
}
