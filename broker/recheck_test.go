package broker

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/command"
)

// A reader that is behind reads the store itself, so it can overtake a dispatcher that is slow.
func TestNoEntryPassesARevocationThatIsNotChecked(t *testing.T) {
	for _, verdict := range []error{nil, io.EOF} {
		sim.Run(t, fmt.Sprint(verdict), func(t *testing.T) {
			r := newRig(t)
			c := mqtttest.Dial(t, mqtttest.Addresses{MQTT: r.addr}, mqtttest.Options{
				Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "bob", ClientID: "b", Manual: true, ReceiveMaximum: 1,
			})
			room, ann := command.RoomKey{NS: "chat", Room: "r"}, command.Actor{User: "ann", Admin: true}
			post := func(text string) {
				r.log.Propose(&command.Append{
					Room: room, From: ann, Type: "text",
					Tail: []byte(`,"data":"` + text + `"`), AutoCreate: command.Public,
				}, command.Ignore)
			}
			received := func() (all string) {
				for sim.Settle(); c.Waiting() > 0; sim.Settle() {
					packet := c.Next()
					all += string(packet.Payload)
					if packet.PacketID != 0 {
						_ = c.Ack(packet.PacketID) // The connection may have ended.
					}
				}
				return all
			}
			post("first")
			c.Subscribe("chat/rooms/r/msg/#", "chat/rooms/r/state/#")
			post("fills the window")
			post("puts the reader behind")
			sim.Settle()

			checked := make(chan struct{})
			r.b.mu.Lock()
			r.recheck = func() error {
				<-checked
				return verdict
			}
			r.b.mu.Unlock()
			r.log.Propose(&command.Logout{Key: command.UserKey{NS: "chat", User: "bob"}, All: true}, command.Ignore)
			post("secret")
			r.log.Propose(&command.SetState{Room: room, From: ann, Key: "k", Data: []byte(`"secret"`)}, command.Ignore)
			if got := received(); strings.Contains(got, "secret") {
				t.Errorf("before the check, the client gets %s", got)
			}
			close(checked)
			if got := received(); strings.Contains(got, "secret") != (verdict == nil) || c.Alive() != (verdict == nil) {
				t.Errorf("after the check, the client gets %q, and is connected: %t", got, c.Alive())
			}
		})
	}
}
