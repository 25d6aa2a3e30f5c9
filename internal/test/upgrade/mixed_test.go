//go:build real

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

// TestMixedClusterHasEqualData runs today's build together with the last release, and uses all that the next level
// changes. The checksums of all nodes must be equal in the mixed cluster, after the way back, and after the level rose.
func TestMixedClusterHasEqualData(t *testing.T) {
	t.Parallel()
	old, today := release.Last.Binary(t), process.Build(t)
	rng := rand.New(rand.NewPCG(1, 2))
	c := startRelease(t)
	c.load = mqtttest.StartLoad(t, mqtttest.LoadOptions{Room: room, Nodes: c.clients, Senders: 2, Readers: 2, Every: 100 * time.Millisecond})
	c.admin(0).Must(t, "POST /rooms", map[string]any{"room": lifeRoom, "kind": "public"})
	c.live("old")
	browsers := pushtest.NewWebPush(t)
	for _, n := range c.nodes {
		n.settingsOf = map[string][]string{today: browsers.Set()}
	}

	c.replace(today, c.nodes[0])
	c.replace(today, c.nodes[3])
	for i, leader := range c.nodes[:2] { // today's build leads, then the release
		c.lead(leader)
		c.live(fmt.Sprint("mixed", i))
		c.connectFleet(c.nodes[i])
		c.sendFile(i, 1-i) // each version reads a file of the other
		c.destroyLate(i, http.StatusOK)
		c.pushToDeadToken(browsers, fmt.Sprint("mixed", i))
		if since.Newest > release.Level {
			status, answer := c.admin(3).Send(t, "POST /cluster/upgrade", "")
			if status != http.StatusConflict || !strings.Contains(string(answer), "n2") {
				t.Errorf("upgrade while %s leads and n2 is old: %d %s", leader.name, status, answer)
			}
		}
	}
	c.compare("in the mixed cluster")

	c.replaceAll(today, rng, false)
	c.live("new")
	c.replace(old, c.nodes[1]) // each version goes on with data that the other has written
	c.replace(old, c.nodes[3])
	c.live("returning")
	c.replaceAll(old, rng, true)
	c.live("back")
	c.compare("after the way back")

	c.replaceAll(today, rng, true)
	c.awaitLevel(release.Level)
	c.admin(3).Must(t, "POST /cluster/upgrade", nil)
	c.awaitLevel(since.Newest)
	c.live("raised")
	c.sendFile(0, 3)
	c.destroyLate(2, http.StatusForbidden)
	erased := c.lives[slices.IndexFunc(c.lives, func(l *life) bool { return l.mode == "erase" })]
	c.live("later")
	c.await("the rules of level 3 erase retained values", func() bool { return c.hasRetained(c.lives[0]) && !c.hasRetained(erased) })
	c.compare("after the level rose")
	c.load.Finish(t)

	for _, n := range c.nodes[2:] {
		n.stop()
		n.verify(today)
	}
	if n := c.nodes[3]; since.Newest > release.Level {
		n.start(old)
		if code := n.exitCode(); code == 0 || !strings.Contains(n.log(), "newer madang") {
			t.Errorf("the release ends with %d on data of level %d:\n%s", code, since.Newest, n.log())
		}
	}
}

// hasRetained reports whether the replica has the retained value that a user has published at QoS 2.
func (c *cluster) hasRetained(l *life) bool {
	c.t.Helper()
	reader := mqtttest.Dial(c.t, c.nodes[3].at(), mqtttest.Options{User: "reader"})
	defer reader.Disconnect()
	reader.Subscribe("meters/" + l.user + "/2")
	if err := reader.Ping(); err != nil {
		c.t.Fatal(err)
	}
	return reader.Waiting() > 0
}

// connectFleet stores more sessions on plain topics under one name than the release keeps.
func (c *cluster) connectFleet(n *node) {
	c.t.Helper()
	for i := range 110 {
		device := mqtttest.Dial(c.t, n.at(), mqtttest.Options{User: "fleet", ClientID: fmt.Sprint(n.name, "-", i), Keep: true})
		device.Subscribe("meters/shared")
		device.Disconnect()
	}
}

// destroyLate lets a user of a new tenant replace a file, delete a room and erase the account after edit_window.
func (c *cluster) destroyLate(node, wantStatus int) {
	c.t.Helper()
	tenant := fmt.Sprint("kept", node)
	c.admin(node).Must(c.t, "PUT /namespaces/"+tenant, map[string]any{"rules": map[string]any{"edit_window": 1}})
	user := webtest.Login(c.t, c.nodes[node].web, tenant+"/ann", "x")
	var file struct{ ID string }
	if status, answer := user.Send(c.t, "POST /rooms/deal/files", fileContent); json.Unmarshal(answer, &file) != nil {
		c.t.Fatalf("an upload: %d %s", status, answer)
	}
	const post = "POST /rooms/deal/messages"
	user.Must(c.t, post, map[string]any{"data": "yes", "collapse_key": "k", "files": []string{file.ID}})
	sent := time.Now()
	c.await("the window has passed", func() bool { return time.Since(sent) > 2*time.Second })
	user.Must(c.t, post, map[string]any{"data": "no", "collapse_key": "k"})
	for _, line := range []string{"DELETE /rooms/deal", "DELETE /users/ann?mode=erase"} {
		if status, answer := user.Send(c.t, line, ""); status != wantStatus {
			c.t.Errorf("%s at %s: %d %s", line, c.nodes[node].name, status, answer)
		}
	}
}
