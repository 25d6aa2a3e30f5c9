package broker

import (
	"slices"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/command"
)

// TestRefusalKeepsTheOrder lets the disk be full for one message in a window. The messages after it are refused too, so
// that the client can send all of them again in order. They are accepted as soon as the first of them comes again, or
// after refusalExtension if it does not.
func TestRefusalKeepsTheOrder(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r := newRig(t)
		c := mqtttest.Dial(t, mqtttest.Addresses{MQTT: r.addr}, mqtttest.Options{
			Flavour: mqtttest.Flavour{Version: mqtttest.V5}, User: "alice", ClientID: "a",
		})
		c.Say("r", "before")
		appends := 0
		r.log.mu.Lock()
		r.log.watch = func(cmd command.Command) {
			if claimed, ok := cmd.(*command.Claimed); ok {
				cmd = claimed.Command
			}
			if _, message := cmd.(*command.Append); message {
				appends++
				if r.log.err = nil; appends == 2 || appends == 6 {
					r.log.err = calls.ErrStorageFull
				}
			}
		}
		r.log.mu.Unlock()
		id := uint16(1000)
		for _, step := range []struct {
			window  []string
			answers []byte
		}{
			{[]string{"1", "2", "3", "4"}, []byte{0, 0x97, 0x97, 0x97}},
			{[]string{"2", "3", "4"}, []byte{0, 0, 0}},
			{[]string{"5", "6"}, []byte{0x97, 0x97}},
		} {
			var window, got []byte
			for i, text := range step.window {
				pk := mqtttest.Message("chat/rooms/r/send", text, 1)
				pk.ProtocolVersion, pk.PacketID = mqtttest.V5, id+uint16(i)
				b, err := mqtttest.Encode(&pk)
				if err != nil {
					t.Fatal(err)
				}
				window = append(window, b...)
			}
			if err := c.Raw(window); err != nil {
				t.Fatal(err)
			}
			for range step.window {
				answer, err := c.Answer(packets.Puback, id)
				if err != nil {
					t.Fatal(err)
				}
				got = append(got, answer.ReasonCode)
				id++
			}
			if !slices.Equal(got, step.answers) {
				t.Errorf("%q are answered with %#x, want %#x", step.window, got, step.answers)
			}
		}
		sim.Sleep(t, refusalExtension-sim.SettleTime)
		if code := c.Publish(mqtttest.Message("chat/rooms/r/send", "early", 1)).ReasonCode; code != 0x97 {
			t.Errorf("another message is answered with %#x before refusalExtension has passed", code)
		}
		sim.Sleep(t, 2*sim.SettleTime)
		if code := c.Publish(mqtttest.Message("chat/rooms/r/send", "7", 1)).ReasonCode; code != 0 {
			t.Errorf("another message is answered with %#x later", code)
		}
	})
}
