//go:build real

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/madang-chat/madang/chat/push/pushtest"
	"github.com/madang-chat/madang/internal/test/webtest"
)

const fileContent = "the bytes of a file"

// pushToDeadToken sends a push through the first node. Level 2 has no command that drops the token.
func (c *cluster) pushToDeadToken(browsers *pushtest.WebPush, user string) {
	c.t.Helper()
	me := webtest.Login(c.t, c.nodes[0].web, user, "x")
	must(c.t, me, "PUT /me/devices/phone/push", fmt.Sprintf(`{"provider":"webpush","token":%q}`, browsers.Token(user)))
	browsers.ReplyNext(pushtest.Reply{Status: http.StatusGone})
	status, answer := me.Send(c.t, "POST /users/"+user+"/push", `{"title":"Test"}`)
	if status != http.StatusOK || !strings.Contains(string(answer), `"dead"`) {
		c.t.Errorf("push.send: %d %s", status, answer)
	}
}

// sendFile sends a file through one node, and reads it through another.
func (c *cluster) sendFile(from, to int) {
	c.t.Helper()
	admin := c.admin(from)
	var file struct{ ID string }
	if status, answer := admin.Send(c.t, "POST /rooms/"+lifeRoom+"/files", fileContent); json.Unmarshal(answer, &file) != nil || file.ID == "" {
		c.t.Fatalf("an upload: %d %s", status, answer)
	}
	post(c.t, admin, `{"files":[%q]}`, file.ID)
	c.awaitReady(c.nodes[to])
	if status, answer := c.admin(to).Send(c.t, "GET /rooms/"+lifeRoom+"/files/"+file.ID, ""); string(answer) != fileContent {
		c.t.Errorf("the file through %s: %d %s", c.nodes[to].name, status, answer)
	}
}
