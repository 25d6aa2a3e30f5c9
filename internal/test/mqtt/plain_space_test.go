package mqtt

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestRetainedBytesAreLimited(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n, half := start(t, "limits.retained_bytes=2KiB"), strings.Repeat("x", 900)
		c, will := dial(t, n, options{Flavour: v5}), retained("state", half, 1)
		c.send(retained("a", half, 1), retained("b", half, 1), retained("state", "online", 1))
		c.refused(retained("c", half, 1), "limits.retained_bytes")

		c.on("state", 1).expect(retained("state", "online", 1))
		dial(t, n, options{Will: &will}).Cut()
		c.expect(message("state", half, 1))
		dial(t, n, options{}).on("state", 1).expectNoMore()

		c.send(retained("a", "", 1), retained("c", half, 1))
	})
}

func TestDeletionsOnAFullDisk(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		disk := new(chat.Disk)
		disk.Free.Store(10 << 30)
		n := testcluster.Start(t, testcluster.Options{Usage: disk.Usage})
		c, token := dial(t, n, options{Flavour: v5, User: "ann", ClientID: "c"}), chat.Login(t, n, "ann")
		c.send(retained("a", "x", 1), retained("b", "x", 1))
		c.Say("r", "hello")
		chat.MustRequest(t, n, token, "PATCH /me/settings", `{"settings":{"theme":"dark"}}`)
		disk.Free.Store(0)
		sim.Sleep(t, 2*time.Second)

		c.refused(retained("c", "x", 1), "disk")
		c.send(retained("a", "", 1))
		for _, topic := range []string{"a", "never set"} {
			dial(t, n, options{Flavour: v5, User: "bob", ClientID: "c"}).refused(retained(topic, "", 1), "disk")
		}
		old := dial(t, n, options{})
		for _, payload := range []string{"gets no answer", ""} {
			_, err := old.Send(retained("b", payload, 1))
			old.must(err)
		}
		sim.Eventually(t, "both values are deleted", func() bool { return n.Store().PlainHead().Retained == 0 })

		if r := chat.Request(t, n, token, "PATCH /me/settings", `{"settings":{"theme":"light"}}`); r.Status != http.StatusServiceUnavailable {
			t.Errorf("a new setting: %v", r)
		}
		chat.MustRequest(t, n, token, "PATCH /me/settings", `{"settings":{"theme":null}}`)
		chat.MustRequest(t, n, token, "DELETE /rooms/r/messages/1", "")
	})
}

// A full disk refuses a reaction. Its removal must wait too, so that the client repeats both in their order.
func TestRemovalOfAReactionKeepsItsOrder(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		disk := new(chat.Disk)
		disk.Free.Store(10 << 30)
		n := testcluster.Start(t, testcluster.Options{Usage: disk.Usage})
		react := func(emoji string, on bool) packets.Packet {
			return message(chat.SendTopic("r")+"/reaction", fmt.Sprintf(`{"target":1,"data":{"emoji":%q,"on":%v}}`, emoji, on), 1)
		}
		c, old := dial(t, n, options{Flavour: v5, User: "ann", ClientID: "c"}), dial(t, n, options{User: "ann", ClientID: "old"})
		c.Say("r", "hello")
		old.Publish(react("👍", true))
		disk.Free.Store(0)
		sim.Sleep(t, 2*time.Second)

		c.refused(react("🎉", true), "disk")
		c.refused(react("🎉", false), "disk")
		for _, on := range []bool{true, false} {
			_, err := old.Send(react("👍", on))
			old.must(err)
		}
		sim.Sleep(t, 4*time.Second)
		if seq := chat.HeadSeq(t, n, "r"); seq != 2 {
			t.Errorf("the room has %d entries while the reaction has no answer, want 2", seq)
		}
		c.Publish(react("👍", false))
		if seq := chat.HeadSeq(t, n, "r"); seq != 3 {
			t.Errorf("the room has %d entries after a removal alone, want 3", seq)
		}
	})
}
