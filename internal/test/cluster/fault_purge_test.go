package cluster

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestErasedTextLeavesTheDisk erases texts in several ways and writes nothing afterwards. Within twice cluster.log_age,
// no file of any node may have them. The texts share no four bytes, so compression does not hide them.
func TestErasedTextLeavesTheDisk(t *testing.T) {
	t.Parallel()
	const (
		logAge = 16 * time.Second

		kept, deleted, erased, ofRoom, ofState = "QKZJXWVQ7H", "ZQ9XJVKW3P", "JW5KQZXV8M", "XV2QWJZK6T", "WJ4ZVXQK1R"
	)
	for _, count := range []int{1, 3} {
		sim.Run(t, fmt.Sprint(count, " nodes"), func(t *testing.T) {
			sim.Only(t)
			disks := fileSystems{}
			o := testcluster.Options{FaultsOf: disks.keep, Set: []string{"cluster.log_age=" + logAge.String()}}
			var nodes []*testcluster.Node
			if count == 1 {
				nodes = append(nodes, testcluster.Start(t, o))
			} else {
				nodes = testcluster.StartCluster(t, count, 0, o).Nodes
			}
			kindsWith := func(n *testcluster.Node, text string) []string {
				kinds := map[string]bool{}
				for _, file := range disktest.Files(t, disks[n.Name()], n.Dir()) {
					if bytes.Contains(disktest.Uncompressed(t, disks[n.Name()], path.Join(n.Dir(), file)), []byte(text)) {
						kinds[disktest.KindOf(t, file).Name] = true
					}
				}
				return slices.Sorted(maps.Keys(kinds))
			}
			first := nodes[0]
			ann, bob := chat.Login(t, first, "ann"), chat.Login(t, first, "bob")
			writer := mqtttest.Dial(t, first.At(), mqtttest.Options{User: "ann", ClientID: "a"})
			chat.MustRequest(t, first, ann, "POST /rooms", `{"room":"gone","kind":"public"}`)
			chat.MustRequest(t, first, ann, "POST /rooms", `{"room":"r","kind":"public"}`)
			writer.Say("r", kept)
			writer.Say("r", deleted)
			deletedSeq := chat.HeadSeq(t, first, "r")
			writer.Say("gone", ofRoom)
			mqtttest.Dial(t, first.At(), mqtttest.Options{User: "bob", ClientID: "b"}).Say("r", erased)
			chat.MustRequest(t, first, ann, "PUT /rooms/r/state/topic", `{"data":"`+ofState+`"}`)
			sim.Sleep(t, logAge*3/4) // a purge has put the texts into tables
			gone := []string{deleted, erased, ofRoom, ofState}
			for _, text := range gone {
				if kinds := kindsWith(first, text); len(kinds) < 2 {
					t.Fatalf("before the erasure %s is only in %q", text, kinds)
				}
			}

			const late = "KX0WZQJV4N" // is only in logs when it is erased
			writer.Say("gone", late)
			chat.MustRequest(t, first, ann, fmt.Sprint("DELETE /rooms/r/messages/", deletedSeq), "")
			chat.MustRequest(t, first, ann, "DELETE /rooms/gone", "")
			chat.MustRequest(t, first, ann, "PUT /rooms/r/state/topic", `{"data":"another"}`)
			chat.MustRequest(t, first, bob, "DELETE /users/bob?mode=erase", "")
			sim.Sleep(t, logAge-time.Second)
			if kinds := kindsWith(first, late); !slices.Contains(kinds, "segments of the log") {
				t.Errorf("the log is deleted before its age: %s is only in %q", late, kinds)
			}
			sim.Sleep(t, logAge+time.Second)
			for _, n := range nodes {
				for _, text := range append(gone, late) {
					if kinds := kindsWith(n, text); len(kinds) > 0 {
						t.Errorf("node %s still has %s in %q", n.Name(), text, kinds)
					}
				}
				if len(kindsWith(n, kept)) == 0 {
					t.Errorf("node %s has lost the message that stays", n.Name())
				}
			}
			head := chat.HeadSeq(t, first, "r")
			first.Restart()
			mqtttest.Dial(t, first.At(), mqtttest.Options{User: "ann", ClientID: "a"}).Say("r", "after the restart")
			if got := chat.HeadSeq(t, first, "r"); got != head+1 {
				t.Errorf("the room continues at %d after %d", got, head)
			}
		})
	}
}

func TestEraseWithinPostponesPurges(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		disks := fileSystems{}
		n := testcluster.Start(t, testcluster.Options{FaultsOf: disks.keep, Set: []string{"cluster.log_age=8s", "node.erase_within=4m"}})
		ann := chat.Login(t, n, "ann")
		erase := func(text string) {
			chat.MustRequest(t, n, ann, "POST /rooms/r/messages", `{"data":{"text":"`+text+`"}}`)
			if err := n.Store().Purge(t.Context()); err != nil { // puts it into a table
				t.Fatal(err)
			}
			chat.MustRequest(t, n, ann, "DELETE /rooms/r", "")
			sim.Settle()
			hasText := func(file string) bool {
				return bytes.Contains(disktest.Uncompressed(t, disks[n.Name()], path.Join(n.Dir(), file)), []byte(text))
			}
			for i := 0; i < 60 && slices.ContainsFunc(disktest.Files(t, disks[n.Name()], n.Dir()), hasText); i++ {
				sim.Sleep(t, 5*time.Second)
			}
		}
		erase("QKZJXWVQ7H") // ends soon after a purge
		began := time.Now()
		erase("ZQ9XJVKW3P")
		sim.ExpectTime(t, "the text leaves the disk", began, 40*time.Second, 65*time.Second)
	})
}
