package alert

import (
	"strings"
	"testing"
	"time"
)

func TestNewMemberIsListedAtOnce(t *testing.T) {
	story(t, "between two evaluations", 2, func(w *world) {
		w.change(func() { w.members = nil })
		w.start("n1")
		w.change(func() { w.members = []string{"n1", "n2"} })
		w.expectList("n1", "[] [n2]")
		w.start("n2")
		w.expectList("n1", "[] []")
	})
}

func TestNodeDown(t *testing.T) {
	story(t, "killed and back", 3, func(w *world) {
		w.startAll()
		w.kill("n1")
		w.expect(29, 35, "n2 firing node_down n1")
		w.expectNone(120)
		w.expectList("n3", "[node_down/n1] [n1]")
		w.start("n1")
		w.expect(8, 20, "n1 resolved node_down n1")
		w.expectList("n3", "[node_restarted/n1] []")
		w.expectNone(1000)
		w.expectList("n3", "[] []")
	})
	story(t, "rolling restart", 3, func(w *world) {
		w.startAll()
		for _, name := range w.members {
			w.stop(name)
			w.wait(4 * time.Minute)
			w.start(name)
			w.wait(2 * time.Second)
		}
		w.expectNone(120)
		w.expectList("n1", "[] []")
	})
	story(t, "stopped for long, then removed", 3, func(w *world) {
		w.startAll()
		w.stop("n3")
		w.expect(300, 305, "n1 firing node_down n3")
		w.change(func() { w.members = w.members[:2] })
		if n := w.expect(10, 21, "n1 resolved node_down n3")[0]; !strings.Contains(n.Text, "removed") {
			w.t.Errorf("the text is %q", n.Text)
		}
		w.expectNone(120)
		w.expectList("n2", "[] []")
	})
	story(t, "the sender dies before the end", 5, func(w *world) {
		w.startAll()
		w.kill("n5")
		w.expect(29, 35, "n1 firing node_down n5")
		w.wait(2 * time.Second)
		w.kill("n1")
		w.expect(29, 35, "n2 firing node_down n1")
		w.start("n5")
		w.expect(8, 25, "n2 resolved node_down n5")
		w.start("n1") // its file says that n5 is down
		w.expect(8, 200, "n1 resolved node_down n1")
	})
	story(t, "a node starts while a peer is down", 5, func(w *world) {
		w.startAll()
		w.stop("n1")
		w.kill("n5")
		w.wait(10 * time.Second)
		w.start("n1")
		w.expect(17, 30, "n1 firing node_down n5")
		w.stop("n1")
		w.nodes["n1"].file.content = nil // a new disk
		w.start("n1")
		w.expectNone(400)
		w.expectList("n1", "[node_down/n5] [n5]")
	})
	story(t, "the lowest nodes cannot send", 5, func(w *world) {
		w.nodes["n1"].isOld, w.nodes["n2"].hasNoKey = true, true
		w.startAll()
		w.expectList("n2", "[] [n1]")
		w.kill("n5")
		w.expect(29, 35, "n3 firing node_down n5")
		w.wait(5 * time.Second)
		w.expectList("n2", "[node_down/n5] [n1 n5]")
		w.kill("n1") // it may have stopped cleanly
		w.expect(299, 305, "n3 firing node_down n1")
	})
	story(t, "the sender cannot reach its server", 3, func(w *world) {
		w.startAll()
		w.nodes["n1"].SetChannels(&Channels{senders: map[string]sender{byMail: (&world{isDown: true}).send}})
		w.kill("n3")
		w.expect(59, 65, "n2 firing node_down n3")
		w.nodes["n1"].SetChannels(&Channels{senders: map[string]sender{byMail: w.send}})
		w.expectNone(200)
	})
	story(t, "one link is cut", 3, func(w *world) {
		w.startAll()
		w.change(func() { w.cuts["n1n3"] = true })
		w.expect(29, 400, "n1 firing node_down n3", "n3 firing node_down n1")
	})
}

func TestNoLeader(t *testing.T) {
	story(t, "lost majority", 3, func(w *world) {
		w.startAll()
		w.kill("n1", "n2")
		if n := w.expect(30, 36, "n3 firing no_leader")[0]; !strings.Contains(n.Text, "n1, n2") {
			w.t.Errorf("the text is %q", n.Text)
		}
		w.expectNone(120)
		w.expectList("n3", "[no_leader/ node_down/n1 node_down/n2] [n1 n2]")
		w.start("n1")
		w.expect(8, 20, "n1 resolved no_leader")
		w.start("n2")
		w.expectNone(200)
	})
	story(t, "one of two returns", 3, func(w *world) {
		w.startAll()
		w.kill("n2", "n3")
		w.expect(30, 100, "n1 firing no_leader")
		w.start("n2")
		w.expect(8, 20, "n1 resolved no_leader")
		w.expect(5, 15, "n1 firing node_down n3")
	})
	story(t, "partition", 3, func(w *world) {
		w.startAll()
		w.change(func() { w.cuts["n1n3"], w.cuts["n2n3"] = true, true })
		w.expect(29, 36, "n1 firing node_down n3", "n3 firing no_leader")
		w.change(func() { clear(w.cuts) })
		w.expect(10, 22, "n1 resolved no_leader", "n1 resolved node_down n3")
		w.expectNone(200)
	})
	story(t, "a cluster starts slowly", 3, func(w *world) {
		for _, name := range w.members {
			w.start(name)
			w.expectNone(120)
		}
	})
	story(t, "the others never start", 3, func(w *world) {
		w.start("n2")
		w.expect(298, 304, "n2 firing no_leader")
		w.expectNone(200)
	})
}

func TestBackupOld(t *testing.T) {
	story(t, "on any node, over restarts", 2, func(w *world) {
		w.settings.BackupAge = 10 * time.Minute
		w.start("n1", "n2")
		w.expectNone(700)
		w.change(func() { w.nodes["n1"].facts.HasData = true })
		w.expect(25, 35, "n1 firing backup_old")
		w.nodes["n2"].RecordBackup()
		w.expect(10, 22, "n1 resolved backup_old")
		w.stop("n1")
		w.stop("n2")
		w.start("n1", "n2")
		w.expect(605, 616, "n1 firing backup_old")
	})
}

func TestFailingWebhookOutlastsItsLeader(t *testing.T) {
	story(t, "n3, then n2", 3, func(w *world) {
		w.startAll()
		failing := map[string]string{"crm": "500"}
		w.change(func() { w.nodes["n3"].facts.FailingWebhooks = failing })
		w.expect(60, 65, "n3 firing webhook_failing")
		w.change(func() { w.nodes["n3"].facts.FailingWebhooks = nil })
		w.wait(20 * time.Second)
		w.change(func() { w.nodes["n2"].facts.FailingWebhooks = failing })
		w.expectNone(200)
		w.change(func() { w.nodes["n2"].facts.FailingWebhooks = nil })
		w.expect(60, 71, "n1 resolved webhook_failing")
	})
}

func TestNodeLags(t *testing.T) {
	story(t, "behind for a minute", 2, func(w *world) {
		w.startAll()
		w.change(func() { w.nodes["n2"].facts.OthersApplied = 9 })
		w.expect(60, 65, "n2 firing node_lags n2")
		w.change(func() { w.nodes["n2"].facts.Applied = 9 })
		w.expect(10, 15, "n2 resolved node_lags n2")
	})
}
