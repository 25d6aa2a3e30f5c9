package delivery

import (
	"sync/atomic"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/hooks/presence"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// slowContacts has ann and bob as contacts until blocked is set. The first read that finds them waits for resume.
type slowContacts struct {
	presence.Relations
	blocked, waited atomic.Bool
	resume          chan struct{}
}

func (s *slowContacts) areContacts() bool {
	are := !s.blocked.Load()
	if are && !s.waited.Swap(true) {
		<-s.resume
	}
	return are
}

func (s *slowContacts) MutualContacts(_, _, _ string) (bool, error) { return s.areContacts(), nil }

func (s *slowContacts) EachContact(_, _ string, f func(string) bool) error {
	if s.areContacts() {
		f("bob")
	}
	return nil
}

// TestOldReadDoesNotUndoBlock lets a read from before a block finish after the read that the block has caused.
func TestOldReadDoesNotUndoBlock(t *testing.T) {
	for _, filter := range []string{"chat/users/bob/presence", "chat/users/+/presence"} {
		r := newRig(t)
		contacts := &slowContacts{Relations: r.store, resume: make(chan struct{})}
		r.pool.cfg.Visibility.Relations = contacts
		r.connect(t, mqtttest.V311, "bob", nil)
		ann, conn := r.connect(t, mqtttest.V311, "ann", nil)
		r.subscribe(t, ann, conn, filter, 0)
		sim.Eventually(t, "the first read waits", contacts.waited.Load)

		contacts.blocked.Store(true)
		r.pool.RelationChanged("chat", "ann", "bob")
		ann.AwaitWorker()
		done, gate := make(chan struct{}), make(chan struct{})
		r.pool.read(func() { done <- struct{}{}; <-gate }) // follows the second read, and occupies its goroutine
		<-done
		close(contacts.resume)
		r.pool.read(func() { done <- struct{}{} }) // follows the first read
		<-done
		close(gate)
		ann.AwaitWorker()
		ann.AwaitWorker() // a round has sent what was pending
		r.begin(t, ann, "chat/me/reply", 0)
		for {
			pk, err := mqtttest.ReadPacket(conn, mqtttest.V311)
			if err != nil {
				t.Fatal(err)
			}
			if pk.FixedHeader.Type == packets.Suback {
				break
			}
			if pk.TopicName == "chat/users/bob/presence" && pk.FixedHeader.Retain { // the notice that hides a user is not retained
				t.Errorf("%s: after the block ann gets %s %s", filter, pk.TopicName, pk.Payload)
			}
		}
	}
}
