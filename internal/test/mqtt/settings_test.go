package mqtt

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestSettings changes the private settings of a user. All devices of the user get each change on me/settings. A device
// that connects later gets all settings at once. No other user gets anything, and the inbox does not change.
func TestSettings(t *testing.T) {
	t.Parallel()
	const topic = "chat/me/settings"
	chat.OneAndThree(t, testcluster.Options{}, func(t *testing.T, nodes []*testcluster.Node) {
		for i, as := range mqtttest.Flavours {
			sim.Step(t, as.String(), func(t *testing.T) {
				ann := "ann-" + as.String()
				node := func(i int) *testcluster.Node { return nodes[i%len(nodes)] }
				caller := chat.Caller(t, node(i), as, ann)
				dial := func(user, device string, keep bool) *mqtttest.Client {
					return mqtttest.Dial(t, node(i+1).At(), mqtttest.Options{Flavour: as, User: user, ClientID: device, Keep: keep})
				}
				change := func(settings, want string) {
					t.Helper()
					if got := string(chat.Call(t, caller, "settings.set", settings)); got != want {
						t.Errorf("settings.set %s: %s, want %s", settings, got, want)
					}
				}
				phone, other := dial(ann, "phone", true), dial("eve", "phone", false)
				phone.Subscribe(topic)
				other.Subscribe("chat/me/#")
				chat.ExpectNothing(t, phone) // there are no settings yet

				change(`{"settings":{"theme":"dark","draft.dm~ann~bob":{"text":"안녕"}}}`, `{"ver":1,"changed":true}`)
				chat.ExpectNext(t, phone, topic, `{"ver":1,"changed":{"draft.dm~ann~bob":{"text":"안녕"},"theme":"dark"}}`, false)
				change(`{"settings":{"theme":"dark"}}`, `{"ver":1,"changed":false}`)
				change(`{"settings":{"theme":"light","draft.dm~ann~bob":null},"if_ver":1}`, `{"ver":2,"changed":true}`)
				chat.ExpectNext(t, phone, topic, `{"ver":2,"changed":{"draft.dm~ann~bob":null,"theme":"light"}}`, false)
				if r := chat.TryCall(t, caller, "settings.set", `{"settings":{"theme":"blue"},"if_ver":1}`); r.Error.Code != "conflict" {
					t.Errorf("a change of older settings: %+v", r)
				}

				all := `{"ver":2,"settings":{"theme":"light"}}`
				web := dial(ann, "web", false)
				web.Subscribe(topic, "chat/me/+")
				chat.ExpectNext(t, web, topic, all, true)
				phone.Disconnect()
				change(`{"settings":{"muted":["club"]}}`, `{"ver":3,"changed":true}`)
				chat.ExpectNext(t, web, topic, `{"ver":3,"changed":{"muted":["club"]}}`, false)
				all = `{"ver":3,"settings":{"muted":["club"],"theme":"light"}}`
				phone = dial(ann, "phone", true) // its session has the subscription
				chat.ExpectNext(t, phone, topic, all, true)
				if got := string(chat.Call(t, caller, "settings.get", `{}`)); got != all {
					t.Errorf("settings.get: %s", got)
				}

				chat.ExpectNothing(t, other)
				if r, err := nodes[0].Store().Room(chat.RoomKey("inbox~" + ann)); r != nil || err != nil {
					t.Errorf("the inbox has entries: %+v, %v", r, err)
				}
			})
		}
	})
}

// TestSettingsWithoutAGap connects devices while settings change. Each device has the newest settings in the end.
func TestSettingsWithoutAGap(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		as := mqtttest.Flavours[1]
		caller := chat.Caller(t, n, as, "ann")
		const changes = 200
		changed := make(chan struct{})
		go func() {
			defer close(changed)
			for i := 1; i <= changes; i++ {
				call := mqtttest.Message("chat/me/rpc/settings.set", fmt.Sprintf(`{"params":{"settings":{"s%d":%d}}}`, i%10, i), 1)
				if _, err := caller.Send(call); err != nil {
					t.Error(err)
					return
				}
				caller.Next() // the answer
			}
		}()
		var devices []*mqtttest.Client
		for i := range 20 {
			c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: fmt.Sprint(i)})
			c.Subscribe("chat/me/settings")
			devices = append(devices, c)
		}
		<-changed
		for i, c := range devices {
			has, ver := map[string]int{}, 0
			for ver < changes {
				var m struct {
					Ver               int
					Settings, Changed map[string]int
				}
				pk := c.Next()
				err := json.Unmarshal(pk.Payload, &m)
				// All settings may come once more after a change that they include.
				if err != nil || m.Ver < ver || m.Settings == nil && ver > 0 && m.Ver != ver+1 {
					t.Fatalf("device %d has version %d and gets %s, %v", i, ver, pk.Payload, err)
				}
				if ver = m.Ver; m.Settings != nil {
					has = m.Settings
				}
				maps.Copy(has, m.Changed)
			}
			for s := range 10 {
				if want := changes - 9 + (s+9)%10; has[fmt.Sprint("s", s)] != want {
					t.Errorf("device %d: s%d is %d, want %d", i, s, has[fmt.Sprint("s", s)], want)
				}
			}
		}
	})
}

// TestDeviceKeys publishes the keys of two devices. Users who see ann's presence can read them, until the device logs
// out.
func TestDeviceKeys(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		read := func(as string) string {
			t.Helper()
			status, body := httpCall(t, n, as, "GET", "/users/ann/keys", "")
			return fmt.Sprint(status, " ", strings.TrimSpace(string(body)))
		}
		for device, keys := range map[string]string{"phone": `{"x25519":"abc"}`, "my%2Fweb": `["def"]`} {
			if status, body := httpCall(t, n, "ann", "PUT", "/me/devices/"+device+"/keys", `{"keys":`+keys+`}`); status != 200 {
				t.Fatalf("%d %s", status, body)
			}
		}
		const both = `"phone","keys":{"x25519":"abc"},"set_at":`
		if got := read("ann"); !strings.Contains(got, both) || !strings.Contains(got, `"my/web","keys":["def"]`) {
			t.Error(got)
		}
		if got := read("bob"); !strings.HasPrefix(got, "403") {
			t.Errorf("a stranger reads %s", got)
		}
		for _, c := range []string{"ann PUT /me/contacts/bob", "bob PUT /me/contacts/ann"} {
			part := strings.Fields(c)
			if status, body := httpCall(t, n, part[0], part[1], part[2], ""); status != 200 {
				t.Fatalf("%s: %d %s", c, status, body)
			}
		}
		if got := read("bob"); !strings.Contains(got, both) {
			t.Errorf("a contact reads %s", got)
		}
		if status, body := httpCall(t, n, "ann", "GET", "/me/devices", ""); status != 200 || !strings.Contains(string(body), `"device":"phone","connected":false,"stored":false,"keys":true`) {
			t.Errorf("devices: %d %s", status, body)
		}
		if status, body := httpCall(t, n, "ann", "DELETE", "/me/devices/phone", ""); status != 200 {
			t.Errorf("remove the phone: %d %s", status, body)
		}
		if got := read("bob"); strings.Contains(got, "phone") || !strings.Contains(got, "web") {
			t.Errorf("after the phone was removed: %s", got)
		}
		if status, body := httpCall(t, n, "ann", "PUT", "/me/blocks/bob", ""); status != 200 {
			t.Errorf("block: %d %s", status, body)
		}
		if got := read("bob"); !strings.HasPrefix(got, "403") {
			t.Errorf("after a block: %s", got)
		}
	})
}
