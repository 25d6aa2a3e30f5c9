package mqtt

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestTabsAreOneDevice checks that the connections of one login are listed, signalled and removed as its device.
func TestTabsAreOneDevice(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		nodes := testcluster.StartCluster(t, 3, 0, testcluster.Options{}).Nodes
		n := nodes[0]
		login := func(device string) (l accounts.Token) {
			chat.Post(t, n, "/auth/login", "", fmt.Sprintf(`{"user":"ann","password":"x","device":%q}`, device), &l)
			return l
		}
		renew := func(l accounts.Token) (next accounts.Token, status int) {
			status = chat.Post(t, n, "/auth/renew", "", fmt.Sprintf(`{"renewal":%q}`, l.Renewal), &next)
			return next, status
		}
		expectList := func(l accounts.Token, want string) {
			t.Helper()
			var list accounts.DeviceList
			if err := json.Unmarshal([]byte(chat.MustRequest(t, n, l.Token, "GET /me/devices", "")), &list); err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, d := range list.Devices {
				got = append(got, fmt.Sprintf("%s%v connected=%t current=%t renews=%t", d.Device, d.Clients, d.Connected, d.Current, d.RenewalExpiresAt > 0))
			}
			if strings.Join(got, "; ") != want {
				t.Errorf("devices: %q\nwant %s", got, want)
			}
		}

		replaced, laptop, phone := login("laptop"), login("laptop"), login("phone")
		if _, status := renew(replaced); status != http.StatusUnauthorized {
			t.Errorf("the secret of a replaced login: %d", status)
		}
		if next, _ := renew(laptop); laptop.Device != "laptop" || next.Device != "laptop" {
			t.Errorf("the login names %q, and its renewal %q", laptop.Device, next.Device)
		}
		var tabs []*mqtttest.Client
		for i, node := range nodes[:2] {
			tab := mqtttest.Dial(t, node.At(), mqtttest.Options{User: "-", Password: laptop.Token, ClientID: fmt.Sprint("tab", i)})
			tab.Subscribe("chat/me/signal")
			tabs = append(tabs, tab)
		}
		expectList(laptop, "laptop[tab0 tab1] connected=true current=true renews=true; phone[] connected=false current=false renews=true")

		if got := chat.MustRequest(t, n, phone.Token, "POST /users/ann/signal", `{"device":"laptop","data":"ring"}`); got != `{"devices":2}` {
			t.Errorf("a signal to the device: %s", got)
		}
		chat.MustRequest(t, n, phone.Token, "DELETE /me/devices/laptop", "")
		for _, tab := range tabs {
			if pk := tab.Next(); !strings.Contains(string(pk.Payload), `"ring"`) {
				t.Errorf("a tab got %s", pk.Payload)
			}
		}
		expectList(phone, "phone[] connected=false current=true renews=true")
		if _, status := renew(laptop); status != http.StatusUnauthorized {
			t.Errorf("the secret of a removed device: %d", status)
		}
		if r := chat.Request(t, n, laptop.Token, "GET /whoami", ""); r.Status != http.StatusUnauthorized {
			t.Errorf("the token of a removed device: %v", r)
		}
	})
}
