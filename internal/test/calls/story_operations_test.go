package calls

import (
	"strings"
	"time"

	"github.com/madang-chat/madang/cmd/cli"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// failWebhook makes a dead letter, and a gap for an entry whose room is deleted before its turn.
func (s *story) failWebhook() {
	s.call("ann", "room.create", `{"room":"drafts","kind":"private"}`)
	s.outside.isDown.Store(true)
	s.post("ann", "drafts", `"data":{"text":"A first draft"}`)
	s.wait(time.Minute)
	s.outside.isDown.Store(false)
	s.call("admin", "webhooks.dead", `{"name":"backend"}`)
	s.call("admin", "webhooks", `{}`)
	s.call("ann", "room.delete", `{"room":"drafts"}`)
	s.call("admin", "webhooks.retry", `{"name":"backend"}`)
}

func (s *story) inspectNode() {
	s.call(nobody, "health", `{}`)
	s.call(nobody, "connect", `{}`)
	s.call("admin", "clients", `{"q":"ann"}`)
	s.call("admin", "user.events", `{"user":"bob","limit":1}`)
	s.call("admin", "trace", `{"user":"bob","seconds":1}`)
	s.call("admin", "cluster.status", `{}`)
	s.call("admin", "cluster.series", `{"since":%d}`, time.Now().Add(-5*time.Second).UnixMilli())
	s.call("admin", "cluster.test_alerts", `{}`)
	s.call("admin", "cluster.backup", `{}`)
	file := field(s.upload("ann", "files.upload", `{"room":"club","name":"a.txt"}`, binaryType, []byte("e4")), "id")
	s.call("admin", "cluster.backup_files", `{"files":[{"namespace":"chat","room":"club","id":%s}]}`, file)
	s.call("admin", "namespaces.put",
		`{"namespace":"birch","max_users":50,"max_file_bytes":1000000000,"rules":{"edit_window":900}}`)
	s.call("admin", "namespaces.usage", `{"namespace":"shop"}`)
	s.call("admin", "namespaces.export", `{"namespace":"birch"}`)
	s.call("admin", "service_keys.list", `{}`)
	s.call("admin", "room.hold", `{"room":"club","reason":"Case 17"}`)
	s.call("admin", "holds.list", `{}`)
	s.refuse("forbidden", "admin", "room.delete", `{"room":"club"}`)
	s.call("admin", "room.release", `{"room":"club"}`)
	s.call("admin", "cluster.namespaces", `{}`)
	s.call("admin", "cluster.namespace.set", `{"namespace":"shop","state":"served"}`)
	owners := s.call("admin", "cluster.owners", `{}`)
	s.call("admin", "cluster.owners.take", `{"confirm":%s}`, field(owners, "cluster"))
}

// restore replaces the node by one from its continuous backup. The reader resumes the stored session there.
func (s *story) restore() {
	s.call("ann", "room.create", `{"room":"notes","kind":"private"}`)
	s.post("ann", "notes", `"data":{"text":"Buy a clock"}`)
	s.wait(10 * time.Second)
	s.node.Stop()
	var output strings.Builder
	args := []string{"restore", s.backupDir(), "--at", "latest", "--dev", "--config", s.writeConfig("restored")}
	if code := (cli.Program{Dial: sim.Dial}).Run(s.t.Context(), args, strings.NewReader(""), &output, &output); code != 0 {
		s.t.Fatalf("the restore ends with %d: %s", code, &output)
	}
	s.startNode("restored")
	s.connect(reader, "phone", "chat/#")
	s.post("ann", "club", `"data":{"text":"We are back, @bob"},"mentions":["bob"]`)
	s.call("admin", "broadcast.post", `{"type":"notice","data":{"text":"The chat is back"}}`)
	s.call("ann", "room.create", `{"room":"fresh","kind":"private","name":"Fresh start","members":["bob"]}`)
	s.post("ann", "fresh", `"data":{"text":"A room from after the restore"}`)
	s.call("ann", "sync", `{"rooms":{"notes":5}}`)
	s.call("ann", "events", `{"room":"notes","after":5,"wait":1}`)
	s.follow("ann", `{"room":"notes","after":5}`, func() {
		s.post("ann", "notes", `"data":{"text":"Buy a board"}`)
		s.call("ann", "room.delete", `{"room":"notes"}`)
	})
}

// changeCluster makes the calls that need further nodes.
func (s *story) changeCluster() {
	s.connections = nil
	s.node.Stop()
	s.outside.takeEvents()
	cluster := testcluster.StartCluster(s.t, 3, 1, testcluster.Options{})
	s.node = cluster.Leader()
	s.logIn("admin")
	s.call("admin", "cluster.promote", `{"node":"four"}`)
	s.call("admin", "cluster.upgrade", `{}`)
	s.call("admin", "cluster.tokens.rotate", `{}`)
	s.call("admin", "cluster.tokens.retire", `{}`)
	s.logIn("admin")
	s.call("admin", "cluster.rebalance", `{}`)
	s.call("admin", "cluster.drain", `{"node":"four"}`)
	cluster.Kill(cluster.Nodes[3])
	s.wait(time.Minute)
	s.call("admin", "cluster.alerts", `{}`)
	s.call("admin", "cluster.status", `{}`)
	s.call("admin", "cluster.remove", `{"node":"four"}`)
	s.call("admin", "cluster.add", `{"node":"four"}`)
	s.call("admin", "cluster.transfer", `{"node":%q}`, cluster.Followers()[0].Name())
	s.logIn(reader)
	s.connect(reader, "phone", "chat/me/node")
	cluster.Isolate(s.node)
	s.wait(15 * time.Second)
	cluster.Heal()
	s.wait(5 * time.Second)
}
