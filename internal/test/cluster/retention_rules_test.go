package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/madang-chat/madang/cmd/cli"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/retention"
	"github.com/madang-chat/madang/storage"
)

const (
	onePass = 65 * time.Second // of the leader
	day     = 24 * time.Hour
)

// history returns a file with a message of each age.
func history(ages ...time.Duration) string {
	lines := `{"madang":"history","version":1,"source":"forum:1","room":{"kind":"public"}}` + "\n"
	for i, age := range ages {
		ts := time.Now().Add(-age).UnixMilli()
		lines += fmt.Sprintf(`{"message":{"id":%d,"ts":%d,"user":"ann","text":"old"}}`+"\n", i+1, ts)
	}
	return lines + `{"end":{}}` + "\n"
}

func say(t *testing.T, n *testcluster.Node, user string, messages int) {
	t.Helper()
	token := chat.Login(t, n, user)
	for range messages {
		chat.MustRequest(t, n, token, "POST /rooms/r/messages", `{"data":{"text":"hello"}}`)
	}
}

func expectKept(t *testing.T, n *testcluster.Node, ns string, want uint64) {
	t.Helper()
	r, err := n.Store().Room(storage.RoomKey{NS: ns, Room: "r"})
	if err != nil || r == nil {
		t.Fatalf("the room of %s is %v: %v", ns, r, err)
	}
	if r.Head.Kept() != want {
		t.Fatalf("the room of %s keeps %d entries, want %d", ns, r.Head.Kept(), want)
	}
}

// run runs a command as admin, and checks its exit code and a part of its output.
func run(t *testing.T, n *testcluster.Node, code int, want string, args ...string) {
	t.Helper()
	var out strings.Builder
	args = append(args, "--server", "http://"+n.At().Web, "--token", chat.Login(t, n, "admin"))
	got := cli.Program{Dial: sim.Dial}.Run(t.Context(), args, strings.NewReader(""), &out, &out)
	if got != code || !strings.Contains(out.String(), want) {
		t.Fatalf("%v exits with %d, want %d and %q:\n%s", args[:2], got, code, want, &out)
	}
}

func stateOf(t *testing.T, n *testcluster.Node, admin string) (state retention.RetentionState) {
	t.Helper()
	body := chat.MustRequest(t, n, chat.Login(t, n, admin), "GET /namespace/retention?consistency=strong", "")
	if err := json.Unmarshal([]byte(body), &state); err != nil {
		t.Fatal(err)
	}
	return state
}

func waitingOf(t *testing.T, n *testcluster.Node, admin string) retention.WaitingRetention {
	t.Helper()
	state := stateOf(t, n, admin)
	if len(state.Waiting) != 1 {
		t.Fatalf("want one waiting rule: %+v", state)
	}
	return state.Waiting[0]
}

func expectAlert(t *testing.T, n *testcluster.Node, words string, want bool) {
	t.Helper()
	if alerts := fmt.Sprint(n.Alerts()); strings.Contains(alerts, words) != want {
		t.Errorf("an alert with %q: want %v, got %s", words, want, alerts)
	}
}

func TestShorterRetentionWaitsThroughAnElectionAndARestart(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		first, n := c.Leader(), c.Followers()[0]
		say(t, n, "ann", 5)
		say(t, n, "shop/bob", 5)
		run(t, n, 0, "waiting: count 2, which will delete 3 entries", "retention", "set", "--count", "2")
		waiting := waitingOf(t, n, "admin")
		if left := time.Until(time.UnixMilli(waiting.At)); (left - day).Abs() > time.Second {
			t.Errorf("it waits for %v", left)
		}
		c.Kill(first)
		c.LeaderOf(first)
		first.Begin()
		n.Restart()
		sim.Sleep(t, onePass)
		run(t, n, 0, "waiting", "retention", "set", "--count", "2")
		if now := waitingOf(t, n, "admin"); now != waiting {
			t.Errorf("%+v has become %+v", waiting, now)
		}
		expectKept(t, n, "chat", 5)
		expectAlert(t, n, "3 entries of namespace chat", true)

		run(t, n, 0, "each room keeps: everything (the default)", "retention", "withdraw")
		run(t, n, 1, "No retention is waiting", "retention", "withdraw")
		run(t, n, 0, "delete 2 entries", "retention", "set", "--count", "3")
		run(t, n, 1, "No retention with the id", "retention", "confirm", fmt.Sprint(waiting.ID))
		sim.Sleep(t, onePass)
		expectKept(t, n, "chat", 5)

		run(t, n, 0, "each room keeps: count 3", "retention", "confirm", fmt.Sprint(waitingOf(t, n, "admin").ID))
		sim.Sleep(t, onePass)
		expectKept(t, n, "chat", 3)
		expectKept(t, n, "shop", 5)
		expectAlert(t, n, "retention_waiting", false)
	})
}

func TestMildestVoterDecides(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		counts := map[string]int{"one": 4, "two": 4, "three": 1}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{
			Set:   []string{"auth.admins=admin,shop/admin"},
			SetOf: func(node string) []string { return []string{fmt.Sprint("rooms.retention.count=", counts[node])} },
		})
		n := c.Nodes[2]
		if err := c.Leader().Transfer(t.Context(), n.Name()); err != nil && c.Leader() != n {
			t.Fatal(err)
		}
		sim.Sleep(t, time.Second)
		say(t, n, "ann", 6)
		say(t, n, "shop/bob", 6)
		sim.Sleep(t, onePass)
		expectKept(t, n, "chat", 4)

		restart := func(node *testcluster.Node, count int) {
			counts[node.Name()] = count
			node.Restart()
			sim.Sleep(t, 2*time.Second)
		}
		restart(c.Nodes[0], 1)
		if state := stateOf(t, n, "admin"); len(state.Waiting) > 0 {
			t.Errorf("two voters of three have changed the default: %+v", state)
		}
		restart(c.Nodes[1], 1)
		ours, theirs := waitingOf(t, n, "admin"), waitingOf(t, n, "shop/admin")
		if ours.Entries != 6 || theirs.Entries != 3 || ours.Scope != "default" {
			t.Errorf("the admins see %+v and %+v", ours, theirs)
		}
		tenant, id := chat.Login(t, n, "shop/admin"), fmt.Sprintf(`{"id":%d}`, ours.ID)
		if r := chat.Request(t, n, tenant, "POST /namespace/retention/confirm", id); r.Status != http.StatusForbidden {
			t.Errorf("a tenant confirms the default: %s", r)
		}
		run(t, n, 1, "Correct rooms.retention", "retention", "withdraw")
		restart(c.Nodes[1], 4)
		if state := stateOf(t, n, "admin"); len(state.Waiting) > 0 {
			t.Errorf("one voter has not withdrawn the default: %+v", state)
		}

		restart(c.Nodes[1], 2)
		chat.MustRequest(t, n, tenant, "PUT /namespace/retention", `{"count":0}`)
		run(t, n, 0, "count 2 (the default)", "retention", "confirm", fmt.Sprint(waitingOf(t, n, "admin").ID))
		sim.Sleep(t, onePass)
		expectKept(t, n, "chat", 2)
		expectKept(t, n, "shop", 4)
	})
}

func TestUpgradeKeepsAnUnchangedRetention(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{Level: 7, Set: []string{"rooms.retention.age=30d"}})
		sim.Sleep(t, onePass)
		file := history(30*day-2*time.Minute, 30*day-5*time.Minute, day)
		chat.MustRequest(t, n, chat.Login(t, n, "admin"), "POST /rooms/r/import?accept_loss=true", file)
		sim.Sleep(t, onePass)
		expectKept(t, n, "chat", 3)
		sim.Sleep(t, time.Second) // A node that has been quiet for more than 10 s commits its time when it stops.
		n.Stop()
		sim.Sleep(t, 55*time.Second) // The next entry becomes due while the node is down.
		n.Begin()
		n.RestartAtNewestLevel()
		sim.Sleep(t, onePass)
		expectKept(t, n, "chat", 2)
		if state := stateOf(t, n, "admin"); state.Rule.Age != "30d" || len(state.Waiting) > 0 {
			t.Errorf("after the upgrade: %+v", state)
		}
		sim.Sleep(t, 3*onePass)
		expectKept(t, n, "chat", 1)
	})
}

func TestRetentionThatComesWithTheUpgradeWaits(t *testing.T) {
	for _, setting := range []string{"age=6d", "count=1", "bytes=1B"} {
		sim.Run(t, setting, func(t *testing.T) {
			var set []string
			n := testcluster.Start(t, testcluster.Options{Level: 7, SetOf: func(string) []string { return set }})
			chat.MustRequest(t, n, chat.Login(t, n, "admin"), "POST /rooms/r/import", history(20*day, 10*day, day))
			set = []string{"rooms.retention." + setting}
			n.Restart()
			sim.Sleep(t, onePass)
			n.RestartAtNewestLevel()
			sim.Sleep(t, onePass)
			expectKept(t, n, "chat", 3)
			expectAlert(t, n, "entries of the namespaces that follow rooms.retention", true)
		})
	}
}

func TestMistakenUnitsAreRefused(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		n := testcluster.Start(t, testcluster.Options{})
		run(t, n, 1, "write 180d for months", "retention", "set", "--age", "6m")
		run(t, n, 1, "needs a unit", "retention", "set", "--bytes", "500")
		run(t, n, 0, "each room keeps: age 0h6m, bytes 1GB\n", "retention", "set", "--age", "360s", "--bytes", "1GB")
		run(t, n, 0, "everything (the default)", "retention", "set", "--default")
	})
}

func TestImportFailsIfRetentionWouldDeleteIt(t *testing.T) {
	for _, bound := range []string{"--age=5d", "--count=2", "--bytes=250B"} {
		sim.Run(t, bound, func(t *testing.T) {
			n, dir := testcluster.Start(t, testcluster.Options{}), t.TempDir()
			var messages []string
			for i := range 3 {
				messages = append(messages, fmt.Sprintf(`{"ts":"%d.1","text":"hello"}`, time.Now().Add(-9*day).Unix()+int64(i)))
			}
			admin := chat.Login(t, n, "admin")
			chat.MustRequest(t, n, admin, "POST /rooms/r/import", history(9*day, 8*day, day))
			err := os.CopyFS(dir, fstest.MapFS{
				"history":                   {Data: []byte(strings.Replace(history(9*day, 8*day, day), "forum:1", "forum:2", 1))},
				"export":                    {Data: []byte(chat.MustRequest(t, n, admin, "GET /rooms/r/export", ""))},
				"slack/users.json":          {Data: []byte("[]")},
				"slack/channels.json":       {Data: []byte(`[{"id":"C","name":"old"}]`)},
				"slack/old/1999-12-23.json": {Data: []byte("[" + strings.Join(messages, ",") + "]")},
			})
			if err != nil {
				t.Fatal(err)
			}
			run(t, n, 0, "waiting", "retention", "set", bound)
			for _, args := range [][]string{
				{"import", "slack", filepath.Join(dir, "slack"), "--dry-run"},
				{"import", "slack", filepath.Join(dir, "slack")},
				{"room", "import", "a", "--file", filepath.Join(dir, "history")},
				{"room", "import", "b", "--file", filepath.Join(dir, "export")},
			} {
				run(t, n, 1, "the retention would delete", args...)
				run(t, n, 1, "--accept-loss", args...)
				run(t, n, 0, "", append(args, "--accept-loss")...)
			}
		})
	}
}

func TestRulesSurviveARestore(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		backups, dir := t.TempDir(), filepath.Join(t.TempDir(), "data")
		n := testcluster.Start(t, testcluster.Options{Set: []string{"backup.url=" + backups}})
		say(t, n, "ann", 5)
		run(t, n, 0, "keeps: count 9", "retention", "set", "--count", "9")
		run(t, n, 0, "waiting", "retention", "set", "--count", "2")
		before := waitingOf(t, n, "admin")
		sim.Sleep(t, 30*time.Second)
		n.Stop()
		var out strings.Builder
		args := []string{
			"restore", backups, "--at", "latest", "--dev", "--set", "node.name=one", "--set", "node.data_dir=" + dir,
		}
		if code := (cli.Program{Dial: sim.Dial}).Run(t.Context(), args, strings.NewReader(""), &out, &out); code != 0 {
			t.Fatal(out.String())
		}
		n = testcluster.Start(t, testcluster.Options{Dir: dir})
		after := waitingOf(t, n, "admin")
		if stateOf(t, n, "admin").Rule.Count != 9 || after.Rule != before.Rule || after.At < before.At+30_000 {
			t.Errorf("want both rules and a new wait: %+v, before %+v", stateOf(t, n, "admin"), before)
		}
	})
}

// The other settings that delete data also take the mildest value, while the node with the shortest one leads.
func TestStaleLeaderKeepsPlainMessages(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{SetOf: func(node string) []string {
			if node == "three" {
				return []string{"limits.plain_log_age=1s"}
			}
			return nil
		}})
		n := c.Nodes[2]
		if err := c.Leader().Transfer(t.Context(), n.Name()); err != nil && c.Leader() != n {
			t.Fatal(err)
		}
		mqtttest.Dial(t, n.At(), mqtttest.Options{ClientID: "sensor"}).Publish(mqtttest.Message("t", "21.5", 1))
		sim.Sleep(t, onePass)
		if h := n.Store().PlainHead(); h.Newest.Seq != 1 || h.Trimmed.Seq != 0 {
			t.Errorf("the log of plain topics is %+v", h)
		}
	})
}
