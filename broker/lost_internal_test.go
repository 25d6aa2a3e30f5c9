package broker

import (
	"testing"

	"github.com/madang-chat/madang/hooks/acl"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/storage/command"
)

// newPlainRig returns a rig in which all clients may use plain topics.
func newPlainRig(t *testing.T) *rig {
	r := newRig(t)
	r.log.Propose(&command.RaiseLevel{Level: 2}, command.Ignore)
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
}
