//go:build real

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os/exec"
	"regexp"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

// holder is a registered user with all that one node has issued to them.
type holder struct {
	user, token, guest string
	link               string // the request for a file
	fixed, rotating    string // refresh tokens
}

// TestUpgradeKeepsLoginsAndBackup upgrades the last release under load. Users log in at each step, and use their
// credentials on all nodes after each later step. The continuous backup then restores the moment after each phase.
func TestUpgradeKeepsLoginsAndBackup(t *testing.T) {
	t.Parallel()
	today, backup := process.Build(t), t.TempDir()
	c := startRelease(t, "backup.url="+backup)
	c.load = mqtttest.StartLoad(t, mqtttest.LoadOptions{
		Room: room, Nodes: c.clients, Senders: 2, Readers: 2, Every: 20 * time.Millisecond,
	})
	c.admin(0).Must(t, "POST /rooms", map[string]any{"room": lifeRoom, "kind": "public"})
	var holders []*holder
	logIn := func(node int) {
		holders = append(holders, c.newHolder(node, fmt.Sprint("holder", len(holders))))
		for _, n := range c.nodes {
			c.awaitReady(n)
			for _, h := range holders {
				h.expectLoggedIn(t, n.web)
			}
		}
	}
	moments := map[int]time.Time{} // by the number of holders
	endPhase := func() {
		c.load.Await(t, 20)
		moments[len(holders)] = time.Now()
		c.awaitBackup(today, backup)
	}
	c.awaitBackup(today, backup)
	logIn(0)
	endPhase()
	for i, n := range c.nodes {
		c.replace(today, n)
		logIn(i)
		if i == 0 {
			c.lead(n) // today's build continues the backup of the release
			endPhase()
		}
	}
	open := mqtttest.Dial(t, c.nodes[0].at(), mqtttest.Options{User: "-", Password: holders[0].token, ClientID: "open"})
	c.admin(3).Must(t, "POST /cluster/upgrade", nil)
	c.awaitLevel(since.Newest)
	logIn(1)
	open.Say(lifeRoom, "still connected")
	endPhase()
	c.load.Finish(t)
	c.killAll()

	for count, moment := range moments {
		n := restore(t, today, backup, moment)
		for _, h := range holders[:count] {
			new(*h).expectLoggedIn(t, n.web) // each restore begins with the same refresh tokens
		}
		for _, h := range holders[count:] {
			status, _ := webtest.Login(t, n.web, "admin", "x").Ask(t, "GET /users/"+h.user, nil)
			if status != http.StatusNotFound {
				t.Errorf("the moment with %d users has %s: status %d", count, h.user, status)
			}
		}
		n.stop()
		n.verify(today)
	}
}

func (c *cluster) newHolder(node int, user string) *holder {
	t, anybody := c.t, webtest.Caller{Addr: c.nodes[node].web}
	c.admin(node).Must(t, "POST /users", map[string]any{"user": user, "password": password})
	logIn := func(device string) map[string]any {
		return anybody.Must(t, "POST /auth/login", map[string]any{"user": user, "password": password, "device": device})
	}
	phone := logIn("phone")
	h := &holder{
		user: user, token: phone["token"].(string), guest: anybody.Must(t, "POST /auth/guest", nil)["token"].(string),
		fixed: phone["renewal"].(string), rotating: logIn("laptop")["renewal"].(string),
	}
	me := webtest.Caller{Addr: anybody.Addr, Token: h.token}
	var file struct{ ID string }
	status, answer := me.Send(t, "POST /rooms/"+lifeRoom+"/files", fileContent)
	if json.Unmarshal(answer, &file) != nil || file.ID == "" {
		t.Fatalf("an upload: %d %s", status, answer)
	}
	post(t, me, `{"files":[%q]}`, file.ID)
	_, answer = me.Send(t, "POST /rooms/"+lifeRoom+"/links", fmt.Sprintf(`{"ids":[%q]}`, file.ID))
	h.link = chat.LinkIn(t, string(answer), file.ID)
	return h
}

func (h *holder) expectLoggedIn(t testing.TB, addr string) {
	t.Helper()
	anybody := webtest.Caller{Addr: addr}
	renewed := anybody.Must(t, "POST /auth/renew", map[string]any{"renewal": h.fixed})
	rotated := anybody.Must(t, "POST /auth/renew", map[string]any{"renewal": h.rotating, "rotate": true})
	h.rotating = rotated["renewal"].(string)
	for _, token := range []string{h.token, h.guest, renewed["token"].(string), rotated["token"].(string)} {
		webtest.Caller{Addr: addr, Token: token}.Must(t, "GET /whoami", nil)
	}
	if status, answer := anybody.Send(t, h.link, ""); string(answer) != fileContent {
		t.Errorf("the link of %s: %d %s", h.user, status, answer)
	}
}

// awaitBackup waits until the backup can restore the present moment.
func (c *cluster) awaitBackup(binary, backup string) {
	c.t.Helper()
	now, ends := time.Now(), regexp.MustCompile(` to (\S+Z)`)
	c.await("the backup has the present", func() bool {
		c.load.Await(c.t, 20)
		list, _ := exec.CommandContext(c.t.Context(), binary, "restore", "--list", backup, "--dev").Output() // or none yet
		for _, match := range ends.FindAllSubmatch(list, -1) {
			if end, err := time.Parse(time.RFC3339, string(match[1])); err == nil && end.After(now) {
				return true
			}
		}
		return false
	})
}

// restore starts a single node with a moment of the backup.
func restore(t *testing.T, binary, backup string, moment time.Time) *node {
	t.Helper()
	n := newNodes(t, 1, 0)[0]
	args := []string{"restore", "--at", moment.UTC().Format(time.RFC3339Nano), backup}
	args = append(args, n.flags(binary)...)
	if out, err := exec.CommandContext(t.Context(), binary, args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	n.start(binary)
	(&cluster{t: t, nodes: []*node{n}}).awaitReady(n)
	return n
}
