package cluster

import (
	"bytes"
	"crypto/rand"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// hasBytes reports whether any file on a node's disk contains a text. The node must have Options.Memory.
func hasBytes(t *testing.T, n *testcluster.Node, text string) bool {
	t.Helper()
	disk, dir := n.Disk()
	return slices.ContainsFunc(disktest.Files(t, disk, dir), func(name string) bool {
		return bytes.Contains(disktest.Uncompressed(t, disk, path.Join(dir, name)), []byte(text))
	})
}

func expectFile(t *testing.T, n *testcluster.Node, token, id, content string) {
	t.Helper()
	if got := chat.Request(t, n, token, "GET /rooms/club/files/"+id, ""); got.Body != content {
		t.Fatalf("node %s answers %.200v", n.Name(), got)
	}
}

// TestFilesSurviveTheLossOfEachVoter destroys each voter in turn, just after it has acknowledged an upload, and replaces it.
// At the end all nodes lose power.
func TestFilesSurviveTheLossOfEachVoter(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 1, testcluster.Options{Memory: true})
		replica := c.Nodes[3]
		chat.OpenRoom(t, c.Nodes, "club")
		token := chat.Login(t, replica, "owner")
		contents := map[string]string{}
		upload := func(n *testcluster.Node) {
			content := strings.Repeat(rand.Text(), 6000)
			contents[chat.Upload(t, n, token, "club", content)] = content
		}
		for _, victim := range c.Nodes[:3] {
			upload(replica)
			upload(victim)
			c.Kill(victim)
			leader := c.LeaderOf(victim)
			sim.Eventually(t, "the node is removed", func() bool { return remove(t, leader, victim).Status == http.StatusOK })
			victim.Wipe()
			victim.Begin()
			sim.Eventually(t, "the new voter has all files", func() bool {
				return victim.Blobs().Stats().FetchedBytes >= uint64(len(contents)*26*6000)
			})
		}
		upload(replica)
		c.PowerCut(mathrand.New(mathrand.NewPCG(1, 2)), func() {}, c.Nodes...)
		sim.Sleep(t, 7*time.Second)
		for id, content := range contents {
			for _, n := range c.Nodes {
				expectFile(t, n, token, id, content)
				if has := hasBytes(t, n, content[:52]); has != (n != replica) {
					t.Errorf("node %s has the bytes: %v", n.Name(), has)
				}
			}
		}
	})
}

// TestVoterWithoutSpaceForFiles checks that uploads need space on a majority while messages continue. The status shows
// what a voter lacks, and another voter is removed only by force.
func TestVoterWithoutSpaceForFiles(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var full atomic.Pointer[[]*testcluster.Node]
		full.Store(new([]*testcluster.Node))
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Usage: func(dir string) (uint64, uint64, error) {
			if slices.ContainsFunc(*full.Load(), func(n *testcluster.Node) bool { return strings.HasPrefix(dir, n.Dir()) }) {
				return 200 << 20, 100 << 30, nil // between the limits for messages and for files
			}
			return 50 << 30, 100 << 30, nil
		}})
		chat.OpenRoom(t, c.Nodes, "club")
		leader, followers := c.Leader(), c.Followers()
		token, admin := chat.Login(t, leader, "owner"), chat.Login(t, leader, "admin")

		full.Store(&followers)
		if code, _ := chat.Request(t, leader, token, "POST /rooms/club/files", "refused").Code(); code != "storage_full" {
			t.Errorf("an upload without a majority: %q", code)
		}
		chat.MustRequest(t, followers[0], token, "POST /rooms/club/messages", `{"data":{"text":"still works"}}`)

		lacking := followers[0]
		full.Store(&[]*testcluster.Node{lacking})
		id, _ := chat.SendFile(t, leader, token, "club", "kept")
		sim.Sleep(t, 8*time.Second)
		expectFile(t, lacking, token, id, "kept")
		if got := lacking.Metric("madang_files_missing"); got != 1 {
			t.Errorf("madang_files_missing is %v", got)
		}
		if !slices.ContainsFunc(leader.Cluster().Nodes, func(n api.ClusterNode) bool { return n.Node == lacking.Name() && n.FilesMissing == 1 }) {
			t.Errorf("status: %+v", leader.Cluster().Nodes)
		}
		if code, detail := remove(t, leader, followers[1]).Code(); code != "conflict" || !strings.Contains(detail, "still lacks 1 of the files") {
			t.Errorf("removal: %s: %s", code, detail)
		}
		chat.MustRequest(t, leader, admin, "POST /cluster/remove?force=true", fmt.Sprintf(`{"node":%q}`, followers[1].Name()))
		c.Kill(followers[1])

		full.Store(new([]*testcluster.Node))
		sim.Eventually(t, "the voter has the file", func() bool { return lacking.Blobs().Stats().FetchedBytes == 4 })
		if sim.Settle(); lacking.Metric("madang_files_missing") != 0 {
			t.Error("a file is still counted as missing")
		}
	})
}

// TestDeletedFilesLeaveAllDisks ends files in each way, and searches all disks for their bytes. One voter is cut off
// meanwhile, and learns of it by a snapshot.
func TestDeletedFilesLeaveAllDisks(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{
			Memory: true, ShortLog: true, Set: []string{"rooms.retention.count=20", "cluster.trailing_logs=8", "cluster.snapshot_threshold=16"},
		})
		n, away := c.Leader(), c.Followers()[0]
		ann, bob, admin := chat.Login(t, n, "ann"), chat.Login(t, n, "bob"), chat.Login(t, n, "admin")
		do := func(token, line, body string) { chat.MustRequest(t, n, token, line, body) }
		contents := map[string]string{}
		send := func(token, room, fields string) {
			contents[room] = rand.Text()
			id := chat.Upload(t, n, token, room, contents[room])
			do(token, "POST /rooms/"+room+"/messages", fmt.Sprintf(`{"files":[%q]%s}`, id, fields))
		}
		for _, room := range []string{"stays", "deleted-message", "deleted-room", "trimmed"} {
			send(ann, room, "")
		}
		send(ann, "expired", `,"ttl":20`)
		send(ann, "replaced", `,"collapse_key":"k"`)
		send(bob, "erased-user", "")
		do(ann, "PUT /users/ann/avatar", chat.Picture(t, 300, 300))
		contents["avatar"] = "\xff\xd8\xff\xdb" // the start of the JPEG that the node has made
		expect := func(n *testcluster.Node, isDeleted bool) {
			t.Helper()
			for way, content := range contents {
				if has := hasBytes(t, n, content); has != (way == "stays" || !isDeleted) {
					t.Errorf("%s: node %s has the bytes: %v", way, n.Name(), has)
				}
			}
		}
		sim.Settle()
		expect(away, false)

		c.Isolate(away)
		do(admin, fmt.Sprint("DELETE /rooms/deleted-message/messages/", chat.HeadSeq(t, n, "deleted-message")), "")
		do(admin, "DELETE /rooms/deleted-room", "")
		do(admin, "DELETE /users/bob?mode=erase", "")
		do(ann, "POST /rooms/replaced/messages", `{"data":{"text":"newer"},"collapse_key":"k"}`)
		do(ann, "DELETE /users/ann/avatar", "")
		for range 200 { // also more entries than the leader caches
			do(ann, "POST /rooms/trimmed/messages", `{"data":{"text":"more"}}`)
		}
		send(ann, "stays", "")
		sim.Sleep(t, 62*time.Second) // retention is applied once a minute
		for _, n := range c.Nodes {
			if n != away {
				expect(n, true)
			}
		}
		sim.Eventually(t, "the log has lost what the voter needs", func() bool { return n.Node().Stats().LogFirst > away.Node().Stats().LogLast+1 })
		c.Heal()
		sim.Eventually(t, "the voter gets a snapshot", func() bool { return away.Node().Stats().SnapshotsReceived > 0 })
		sim.Sleep(t, 3*time.Second)
		expect(away, true)
	})
}
