package backup_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestRestoredClusterTakesNoSeatOfItsOriginal(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		live := testcluster.StartCluster(t, 3, 0, w.options())
		w.must(live.Leader().Transfer(t.Context(), "two"))
		adminOf(t, live.Nodes[1]).say("a")
		sim.Sleep(t, 5*time.Second)
		members := live.Leader().Node().Members()
		for _, m := range members {
			w.config.Cluster.Join = append(w.config.Cluster.Join, m.Address)
		}
		w.config.Cluster.Bind = live.Nodes[0].Addr("cluster")
		dir, err := w.restore(latest, "")
		w.must(err)
		restored := testcluster.Start(t, testcluster.Options{Dir: dir, Set: []string{
			"cluster.bind=" + sim.Address(t), "cluster.join=" + strings.Join(w.config.Cluster.Join, ","),
		}})
		sim.Sleep(t, 5*time.Second)
		if now := live.Leader().Node().Members(); !slices.Equal(now, members) {
			t.Errorf("the original has the members %v, and had %v", now, members)
		}

		second := testcluster.Start(t, testcluster.Options{Set: []string{
			"node.name=two", "cluster.bind=" + sim.Address(t), "cluster.join=" + restored.Addr("cluster"),
		}})
		second.Restart()
		adminOf(t, second).say("b")
		adminOf(t, second).expectTexts("GET /rooms/r/messages", "a", "b")
		adminOf(t, live.Leader()).expectTexts("GET /rooms/r/messages", "a")
	})
}

// The two voters that were forgotten still call the address of the restored node.
func TestRestoredNodeAndOldVotersIgnoreEachOther(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		old := testcluster.StartCluster(t, 3, 0, w.options())
		adminOf(t, old.Leader()).say("a")
		sim.Sleep(t, 5*time.Second)
		bind, seed := old.Nodes[0].Addr("cluster"), old.Nodes[1].Addr("cluster")
		old.Nodes[0].Stop()
		w.config.Cluster.Bind, w.config.Cluster.Join = bind, []string{seed}
		dir, err := w.restore(latest, "")
		w.must(err)
		restored := testcluster.Start(t, testcluster.Options{
			Dir: dir, Set: []string{"cluster.bind=" + bind, "cluster.join=" + seed},
		})
		sim.Sleep(t, 10*time.Second)
		for text, n := range map[string]*testcluster.Node{"old": old.Leader(), "new": restored} {
			adminOf(t, n).say(text)
			adminOf(t, n).expectTexts("GET /rooms/r/messages", "a", text)
		}
	})
}

func TestYoungRoomRepeatsNoNumberAfterRestores(t *testing.T) {
	sim.Test(t, func(t *testing.T) {
		w := newWorld(t)
		n := w.start("")
		at, last := w.settle(), uint64(0)
		for era := range 3 {
			var readers []*mqtttest.Client
			for qos := range byte(2) {
				reader := mqtttest.Dial(t, n.At(), mqtttest.Options{User: "admin", ClientID: fmt.Sprint("reader", qos)})
				reader.SubscribeAs(nil, mqtttest.Filter{Filter: chat.MsgFilter("r"), Qos: qos})
				readers = append(readers, reader)
			}
			adminOf(t, n).say("first")
			for qos, reader := range readers {
				if e := chat.Parse(t, reader.Next()); e.Seq <= last || e.Text() != "first" {
					t.Errorf("era %d, QoS %d: %+v follows %d", era, qos, e, last)
				}
			}
			last = chat.HeadSeq(t, n, "r")
			w.settle()
			n.Stop()
			dir, err := w.restore(at, "")
			w.must(err)
			n = testcluster.Start(t, testcluster.Options{Dir: dir}) // so the backup never learns of this era
		}
	})
}
