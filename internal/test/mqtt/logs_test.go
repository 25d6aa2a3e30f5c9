package mqtt

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// expectLines waits until a JSON log has n lines with all these keys and values.
func expectLines(t *testing.T, log *process.Output, n int, pairs ...string) {
	t.Helper()
	sim.Eventually(t, fmt.Sprint(n, " lines with ", pairs), func() bool {
		found := 0
		for text := range strings.Lines(log.String()) {
			var line map[string]any
			if err := json.Unmarshal([]byte(text), &line); err != nil {
				t.Fatalf("%v: %s", err, text)
			}
			matches := line["node"] != nil
			for i := 0; i < len(pairs); i += 2 {
				matches = matches && fmt.Sprint(line[pairs[i]]) == pairs[i+1]
			}
			if matches {
				found++
			}
		}
		return found == n
	})
}

// jsonLog returns options for nodes that write one JSON log, which a failed test prints.
func jsonLog(t *testing.T, set ...string) (*process.Output, testcluster.Options) {
	log := new(process.Output)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(log)
		}
	})
	return log, testcluster.Options{Log: log, Set: append(set, "log.format=json", "auth.admins=root")}
}

func TestCallsAreAuditedAndRefusalsLogged(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		log, o := jsonLog(t, "auth.login_ttl=1m")
		n := testcluster.Start(t, o)
		v5 := mqtttest.Flavour{Version: mqtttest.V5}
		root, bob := chat.Login(t, n, "root"), chat.Login(t, n, "bob")
		chat.Call(t, chat.Caller(t, n, v5, "root"), "mod.mute", `{"room":"lobby","user":"bob"}`)
		chat.MustRequest(t, n, root, "POST /rooms/lobby/messages", `{"data":"hello"}`)
		chat.MustRequest(t, n, root, "GET /cluster", "")
		chat.MustRequest(t, n, root, "GET /cluster/backup", "")
		chat.MustRequest(t, n, bob, "GET /users/bob/export", "")
		chat.Request(t, n, root, "POST /cluster/remove", `{"node":"n9"}`)
		chat.Request(t, n, bob, "GET /cluster/backup", "")
		chat.Request(t, n, bob, "POST /rooms/lobby/messages", `{"data":"hello"}`)
		chat.Request(t, n, bob, "POST /publish/bulk", `[{"topic":"chat/rooms/lobby/send","payload":"x"}]`)
		chat.Request(t, n, "no.such.token", "GET /whoami", "", "X-Forwarded-For: 192.0.2.1")
		expectLines(t, log, 1, "event", "audit", "by", "chat/root", "action", "mod.mute", "target", "room:lobby user:bob", "code", "ok")
		expectLines(t, log, 1, "event", "audit", "action", "cluster.backup")
		expectLines(t, log, 1, "event", "audit", "by", "chat/bob", "action", "user.export", "target", "user:bob")
		expectLines(t, log, 1, "event", "audit", "action", "cluster.remove", "target", "node:n9", "code", "not_found")
		expectLines(t, log, 4, "event", "audit")
		expectLines(t, log, 1, "event", "request.refused", "user", "chat/bob", "op", "cluster.backup", "code", "forbidden")
		expectLines(t, log, 2, "event", "request.refused", "user", "chat/bob", "room", "lobby", "code", "muted")
		expectLines(t, log, 1, "event", "login.refused", "code", "unauthenticated", "sub", "<nil>")
		expectLines(t, log, 1, "event", "listener.refused", "reason", "forwarded_for", "level", "WARN")

		mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: v5, User: "bob", ClientID: "phone"})
		expectLines(t, log, 1, "event", "client.connected", "user", "chat/bob")
		if len(n.Events().Of("chat", "bob", 9)) == 0 {
			t.Error("the ring has no events of bob")
		}
		chat.MustRequest(t, n, root, "DELETE /users/bob?mode=erase", "")
		expectLines(t, log, 1, "event", "client.disconnected", "user", "chat/bob", "reason", "logout")
		if left := n.Events().Of("chat", "bob", 9); len(left) > 0 {
			t.Errorf("the ring has events of an erased user: %v", left)
		}

		sim.Sleep(t, 3*time.Minute)
		chat.Request(t, n, root, "GET /whoami", "")
		expectLines(t, log, 1, "event", "login.refused", "code", "token_expired", "sub", "chat/root")
		if strings.Contains(log.String(), root) {
			t.Error("the log has a token")
		}
	})
}

func TestLogFollowsNodesAndLeaders(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		log, o := jsonLog(t)
		c := testcluster.StartCluster(t, 3, 0, o)
		expectLines(t, log, 3, "event", "node.ready")
		expectLines(t, log, 0, "component", "raft")
		leader := c.Leader()
		sim.Sleep(t, 2*time.Second)
		c.Isolate(leader)
		began := clock.Now()
		expectLines(t, log, 2, "event", "node.lost", "peer", leader.Name())
		sim.ExpectTime(t, "the loss", began, 9*time.Second, 11500*time.Millisecond)
		expectLines(t, log, 1, "event", "leader.lost", "node", leader.Name())
		next := c.LeaderOf(leader)
		expectLines(t, log, 2, "event", "leader.elected", "peer", next.Name(), "term", fmt.Sprint(next.Node().Term()))
		c.Heal()
		expectLines(t, log, 2, "event", "node.back", "peer", leader.Name())
		leader.Stop()
		expectLines(t, log, 1, "event", "node.stopping", "reason", "shutdown")
		chat.MustRequest(t, next, chat.Login(t, next, "root"), "POST /cluster/remove", `{"node":"`+leader.Name()+`"}`)
		expectLines(t, log, 2, "event", "node.removed", "peer", leader.Name())
	})
}
