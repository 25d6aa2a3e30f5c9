package calls

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/accounts"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

const (
	setKeys = "PUT /me/devices/phone/keys"
	upload  = "POST /me/devices/phone/keys/packages"
	claim   = "POST /users/bob/keys/claim"
	ok      = `!"code"`
)

type node struct {
	t *testing.T
	*testcluster.Node
}

func onNode(t *testing.T, o testcluster.Options, f func(t *testing.T, n node)) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) { f(t, node{t, testcluster.Start(t, o)}) })
}

func (n node) expect(user, line, body string, texts ...string) string {
	n.t.Helper()
	return chat.ExpectTexts(n.t, n.Node, user, line, body, texts...)
}

func (n node) subscribe(user, filter string) *mqtttest.Client {
	c := mqtttest.Dial(n.t, n.At(), mqtttest.Options{User: user})
	c.Subscribe(filter)
	return c
}

func (n node) expectNext(c *mqtttest.Client, text string) {
	n.t.Helper()
	if got := c.Next().Payload; !strings.Contains(string(got), text) {
		n.t.Fatalf("want %s in %s", text, got)
	}
}

// packages returns an upload of numbers, with the last resort 0.
func packages(from, to int) string {
	list := fmt.Sprint(from)
	for i := from + 1; i <= to; i++ {
		list += fmt.Sprint(",", i)
	}
	return `{"last_resort":0,"packages":[` + list + `]}`
}

func TestEachPackageIsClaimedOnce(t *testing.T) {
	onNode(t, testcluster.Options{}, func(_ *testing.T, n node) {
		n.expect("bob", upload, packages(1, 2), "conflict", "keys.set")
		n.expect("ann", claim, "", `"devices":[]`)
		n.expect("bob", setKeys, `{"keys":"k"}`, ok)
		n.expect("bob", "PUT /me/devices/web/keys", `{"keys":"k"}`, ok)
		n.expect("bob", upload, packages(1, 2), `"unused":2,"last_resort":true`)
		n.expect("ann", claim, "", `[{"device":"phone","package":1},{"device":"web"}]`)
		n.expect("bob", upload, packages(1, 2), `"unused":1`)
		n.expect("bob", "GET /users/bob/export", "", `"package":2`, `"package":0,"last_resort":true`, `!"package":1`)
		n.Restart()
		n.expect("ann", claim, `{"device":"phone"}`, `[{"device":"phone","package":2}]`)
		for range 2 {
			n.expect("ann", claim, "", `"package":0,"last_resort":true`)
		}
		n.expect("bob", upload, packages(3, 102), `"unused":100`)
		n.expect("bob", upload, packages(103, 103), `"code":"limit"`)
		n.expect("bob", upload, `{"packages":[null]}`, "bad_payload")
		n.expect("bob", upload, `{"last_resort":"`+strings.Repeat("x", 7<<10)+`"}`, "too_large")
		n.expect("bob", upload, `{"packages":[2,{"a": 1}],"replace":true}`, `"unused":1,"last_resort":false`)
		n.expect("ann", claim, "", `"package":{"a":1}`)
	})
}

func TestWhoMayClaim(t *testing.T) {
	onNode(t, testcluster.Options{}, func(t *testing.T, n node) {
		n.expect("bob", setKeys, `{"keys":"k"}`, ok)
		n.expect("bob", upload, packages(1, 50), ok)
		n.expect("bob", "PUT /me/blocks/eve", "", ok)
		n.expect("eve", claim, "", "forbidden")
		n.expect("ann", "POST /rooms/dm~ann~bob/messages", `{"data":"hi"}`, ok)
		n.expect("admin", "PATCH /namespace", `{"write_to_strangers":"contacts"}`, ok)
		n.expect("cat", claim, "", "forbidden")
		for range 20 {
			n.expect("ann", claim, "", ok)
		}
		sim.Sleep(t, 170*time.Second)
		n.expect("ann", claim, "", "rate_limited")
		n.expect("bob", claim, "", `"package":21`)
		sim.Sleep(t, 10*time.Second)
		n.expect("ann", claim, "", `"package":22`)
	})
}

func TestPackagesEndWithTheirKeys(t *testing.T) {
	for name, c := range map[string]struct{ line, body string }{
		"new keys":       {setKeys, `{"keys":"other"}`},
		"no keys":        {setKeys, `{"keys":null}`},
		"removed device": {"DELETE /me/devices/phone", ""},
		"logout":         {"POST /auth/logout", `{"all":true}`},
	} {
		t.Run(name, func(t *testing.T) {
			onNode(t, testcluster.Options{}, func(t *testing.T, n node) {
				n.expect("bob", "POST /rooms/dm~ann~bob/messages", `{"data":"hi"}`, ok)
				n.expect("bob", "PATCH /me/settings", `{"settings":{"madang.privacy":{"hide_presence":true}}}`, ok)
				n.expect("bob", setKeys, `{"keys":"k"}`, ok)
				sim.Sleep(t, 5*time.Second)
				ann, stranger := n.subscribe("ann", "chat/users/bob/presence"), n.subscribe("eve", "chat/users/bob/presence")
				n.expectNext(ann, `"keys_ver":1`)
				n.expect("bob", upload, packages(1, 2), ok)
				n.expect("bob", c.line, c.body, ok)
				n.expectNext(ann, `"keys_ver":2`)
				chat.ExpectNothing(t, stranger)
				n.expect("bob", setKeys, `{"keys":"k"}`, ok)
				n.expect("ann", claim, "", `[{"device":"phone"}]`)
			})
		})
	}
}

func TestHundredClaimsOnThreeNodes(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		nodes := append(c.Followers(), c.Leader())
		for _, n := range nodes { // each call waits for its node
			node{t, n}.expect("bob", setKeys, `{"keys":"k"}`, ok)
		}
		first := node{t, nodes[0]}
		first.expect("bob", upload, packages(1, 100), `"unused":100`)
		var claims sync.WaitGroup
		var seen sync.Map
		for i := range 100 {
			claims.Go(func() {
				answer, err := nodes[i%3].Calls().Dispatch(t.Context(), auth.Identity{Namespace: "chat", User: fmt.Sprint("u", i)}, "keys.claim", []byte(`{"user":"bob"}`))
				var got accounts.KeysClaimed
				if json.Unmarshal(answer, &got) != nil || len(got.Devices) != 1 || got.Devices[0].Package == nil || got.Devices[0].IsLastResort {
					t.Errorf("%s, %v", answer, err)
				} else if _, isTaken := seen.LoadOrStore(string(got.Devices[0].Package), true); isTaken {
					t.Errorf("twice: %s", answer)
				}
			})
			if i == 50 { // the device repeats its upload
				claims.Go(func() {
					params := []byte(`{"device":"phone",` + packages(1, 100)[1:])
					if _, err := nodes[2].Calls().Dispatch(t.Context(), auth.Identity{Namespace: "chat", User: "bob"}, "keys.upload", params); err != nil {
						t.Error(err)
					}
				})
			}
		}
		claims.Wait()
		first.expect("ann", claim, "", `"package":0,"last_resort":true`)
	})
}

func TestBlockLeavesTheKeysOfAGroup(t *testing.T) {
	onNode(t, testcluster.Options{}, func(_ *testing.T, n node) {
		expectBothWays := func(want string) {
			n.t.Helper()
			for caller, user := range map[string]string{"ann": "bob", "bob": "ann"} {
				n.expect(caller, "GET /users/"+user+"/keys", "", want)
				n.expect(caller, "POST /users/"+user+"/keys/claim", "", want)
			}
		}
		n.expect("ann", setKeys, `{"keys":"k"}`, ok)
		n.expect("bob", setKeys, `{"keys":"k"}`, ok)
		n.expect("ann", "POST /rooms/dm~ann~bob/messages", `{"data":"hi"}`, ok)
		n.expect("ann", "POST /rooms", `{"room":"square","kind":"public","members":["bob"]}`, ok)
		n.expect("admin", "PUT /rooms/order", `{"members":[{"user":"ann"},{"user":"bob"}]}`, ok)
		n.expect("cat", "POST /rooms", `{"room":"club","members":["ann","bob"]}`, ok)
		n.expect("bob", "PUT /me/blocks/ann", "", ok)
		expectBothWays(`"device":"phone"`)
		n.expect("ann", "GET /users/bob/presence", "", "forbidden")
		n.expect("bob", "POST /rooms/club/leave", "", ok)
		expectBothWays("forbidden")
	})
}

func TestNewDeviceJoinsAllRoomsOfItsUser(t *testing.T) {
	onNode(t, testcluster.Options{}, func(_ *testing.T, n node) {
		n.expect("bob", setKeys, `{"keys":"k"}`, ok)
		n.expect("bob", upload, packages(1, 30), ok)
		for i := 1; i <= 30; i++ {
			n.expect("bob", claim, "", fmt.Sprintf(`"package":%d}`, i))
		}
		n.expect("bob", claim, "", `"last_resort":true`)
	})
}

func TestExpiredPackagesAreNeitherClaimedNorCounted(t *testing.T) {
	onNode(t, testcluster.Options{}, func(t *testing.T, n node) {
		expiring := func(at int64, content string) string { return fmt.Sprintf(`{"expires_at":%d,%s}`, at, content) }
		soon := time.Now().Add(time.Minute)
		n.expect("bob", setKeys, `{"keys":"k"}`, ok)
		n.expect("bob", upload, expiring(soon.Unix(), `"packages":[1]`), "bad_payload", "milliseconds")
		n.expect("bob", upload, expiring(soon.UnixMilli(), `"packages":[1,2],"last_resort":0`), `"unused":2`)
		n.expect("bob", upload, `{"packages":[3]}`, `"unused":3,"last_resort":true`)
		sim.Sleep(t, time.Until(soon)-5*time.Second)
		n.expect("ann", claim, "", `"package":1`)
		sim.Sleep(t, time.Until(soon))
		n.expect("bob", upload, `{}`, `"unused":1,"last_resort":false`)
		n.Restart()
		n.expect("ann", claim, "", `"package":3`)
		n.expect("ann", claim, "", `[{"device":"phone"}]`)
		n.expect("bob", upload, `{"last_resort":9}`, `"unused":0,"last_resort":true`)
	})
}
