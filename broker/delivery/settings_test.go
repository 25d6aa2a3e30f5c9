package delivery

import (
	"fmt"
	"testing"

	"github.com/mochi-mqtt/server/v2/packets"

	"github.com/madang-chat/madang/broker/frame"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// TestSettingsAfterAFullSocket changes settings while a client does not read. The client then gets all settings once, in
// place of the changes. It gets them again after the store was replaced.
func TestSettingsAfterAFullSocket(t *testing.T) {
	r := newRig(t)
	r.apply(t, &command.RaiseLevel{Level: 2})
	change := func(value int) {
		t.Helper()
		r.apply(t, &command.PutSettings{
			Key: storage.UserKey{NS: "chat", User: "olga"}, Set: []command.Attribute{{Name: "a", Value: fmt.Append(nil, value)}},
		})
	}
	c, conn := r.connect(t, mqtttest.V311, "olga", nil)
	r.subscribe(t, c, conn, "chat/me/settings", 0)
	next := func(want string) {
		t.Helper()
		for {
			pk, err := mqtttest.ReadPacket(conn, mqtttest.V311)
			if err != nil {
				t.Fatal(err)
			}
			if pk.FixedHeader.Type == packets.Publish && pk.TopicName == "chat/me/settings" {
				if got := string(pk.Payload); got != want {
					t.Errorf("got %s, want %s", got, want)
				}
				return
			}
		}
	}
	change(1)
	next(`{"ver":1,"changed":{"a":1}}`)
	r.pool.SetLimits(limit.Limits{ConnectionBytes: 1})
	r.w.call(func() {
		other := frame.Publish{Topic: "other", Payload: make([]byte, 64<<10)}
		f := other.Encode(nil, c.Version)
		for c.Conn.Queue(f.Bytes, true) {
		}
		r.w.flush(c)
	})
	for value := 2; value <= 5; value++ {
		change(value)
	}
	r.w.call(func() {
		if !c.settings.due {
			t.Error("the socket is not full")
		}
	})
	next(`{"ver":5,"settings":{"a":5}}`)
	change(6)
	next(`{"ver":6,"changed":{"a":6}}`)
	r.w.call(func() { r.w.reset(0) })
	next(`{"ver":6,"settings":{"a":6}}`)
	c.Detach(0)
	r.w.call(func() {
		if n := len(r.w.settingsReaders); n > 0 {
			t.Errorf("%d readers are left after the end of the client", n)
		}
	})
}

// TestOldSettingsAreNotSent lets two subscriptions bring settings that were read before a change. The client must end with
// the new ones.
func TestOldSettingsAreNotSent(t *testing.T) {
	r := newRig(t)
	r.apply(t, &command.RaiseLevel{Level: 2})
	change := func(value string) {
		r.apply(t, &command.PutSettings{
			Key: storage.UserKey{NS: "chat", User: "olga"}, Set: []command.Attribute{{Name: "a", Value: []byte(value)}},
		})
	}
	c, conn := r.connect(t, mqtttest.V311, "olga", nil)
	r.subscribe(t, c, conn, "chat/me/settings", 0)
	change("1")
	old := c.readSettings()
	change("2")
	r.w.call(func() {
		for range 2 {
			r.w.settingsDue(c, c.subs[0], old)
			r.w.serve(c)
		}
	})
	for _, want := range []string{`{"ver":1,"changed":{"a":1}}`, `{"ver":2,"changed":{"a":2}}`, `{"ver":2,"settings":{"a":2}}`} {
		if pk, err := mqtttest.ReadPacket(conn, mqtttest.V311); err != nil || string(pk.Payload) != want {
			t.Fatalf("got %s, %v; want %s", pk.Payload, err, want)
		}
	}
}
