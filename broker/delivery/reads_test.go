package delivery

import (
	"context"
	"strings"
	"testing"

	"github.com/madang-chat/madang/broker/presence"
)

// The reads named - have no user.
func TestUsersTakeTurnsAtReads(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p, names := &Pool{ctx: ctx}, strings.Fields("a1 a2 a3 -1 -2 b1 b2")
	var done []string
	for _, name := range names {
		p.readFor(presence.User{User: strings.Trim(name[:1], "-")}, func() {
			if done = append(done, name); len(done) == len(names) {
				cancel()
			}
		})
	}
	if p.catchUp(); strings.Join(done, " ") != "a1 -1 -2 b1 a2 b2 a3" {
		t.Errorf("the order is %v", done)
	}
}
