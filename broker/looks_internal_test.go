package broker

import (
	"encoding/json"
	"net"
	"slices"
	"sync"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// circle has the contacts and blocks of the test's users.
type circle struct {
	mu       sync.Mutex
	contacts map[string][]string
	blocked  map[string]bool
}

func (c *circle) set(f func(c *circle)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f(c)
}

func (c *circle) MutualContacts(_, a, b string) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.contacts[a], b), nil
}

func (c *circle) Blocked(_, owner, other string) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.blocked[owner+" "+other], nil
}

func (c *circle) EachContact(_, user string, f func(string) bool) error {
	c.mu.Lock()
	all := slices.Clone(c.contacts[user])
	c.mu.Unlock()
	for _, other := range all {
		if !f(other) {
			break
		}
	}
	return nil
}

// TestPresenceOfContacts checks that users/+/presence covers exactly the current contacts, and that a block hides both
// users from each other.
func TestPresenceOfContacts(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		people := &circle{contacts: map[string][]string{"ann": {"bob"}, "bob": {"ann"}}, blocked: map[string]bool{}}
		r := newRigWith(t, people)
		told := func(conn net.Conn, user, status string, retain bool) {
			t.Helper()
			pk, err := mqtttest.ReadPacket(conn, mqtttest.V5)
			for err == nil && pk.TopicName == "chat/users/bob/presence" { // the user's own presence may come at any time
				pk, err = mqtttest.ReadPacket(conn, mqtttest.V5)
			}
			var p calls.UserPresence
			if err != nil || pk.FixedHeader.Type != packets.Publish || json.Unmarshal(pk.Payload, &p) != nil ||
				pk.TopicName != "chat/users/"+user+"/presence" || p.Status != status || pk.FixedHeader.Retain != retain {
				t.Fatalf("%s %s, %v; want %s of %s", pk.TopicName, pk.Payload, err, status, user)
			}
		}
		_, bob := r.connect(t, mqtttest.V5, "bob", "chat/users/+/presence", 0)
		told(bob, "ann", "offline", true)
		_, ann := r.connect(t, mqtttest.V5, "ann", "chat/users/ann/presence", 0)
		told(ann, "ann", "online", true)
		told(bob, "ann", "online", false)

		_, eve := r.connect(t, mqtttest.V5, "eve", "chat/users/ann/presence", 0)
		sim.Settle() // after the SUBACK the broker still checks whether eve may see ann
		people.set(func(c *circle) { c.contacts["ann"], c.contacts["eve"] = []string{"bob", "eve"}, []string{"ann"} })
		r.b.pool.RelationChanged("chat", "ann", "eve")
		told(eve, "ann", "online", true) // eve may see ann now
		people.set(func(c *circle) { c.blocked["ann eve"] = true })
		r.b.pool.RelationChanged("chat", "ann", "eve")
		people.set(func(c *circle) { c.blocked["bob ann"] = true })
		r.b.pool.RelationChanged("chat", "bob", "ann")
		told(eve, "ann", "offline", false) // for eve
		told(bob, "ann", "offline", false)
		_ = ann.Close()
		sim.Eventually(t, "ann is offline", func() bool { return r.b.UserPresence("chat", "ann").Devices == 0 })
		people.set(func(c *circle) { clear(c.blocked) })
		r.b.pool.RelationChanged("chat", "ann", "eve")
		told(eve, "ann", "offline", true)
		r.b.pool.RelationChanged("chat", "ann", "bob")
		told(bob, "ann", "offline", true)
	})
}
