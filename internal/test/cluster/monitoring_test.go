package cluster

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func opsJSON[T any](t *testing.T, n *testcluster.Node, path string) (v T) {
	t.Helper()
	if _, body := webtest.Get(t, "http://"+n.Addr("ops")+path); json.Unmarshal([]byte(body), &v) != nil {
		t.Fatalf("%s: %s", path, body)
	}
	return v
}

// TestFiguresOfACluster checks metrics, /cluster and /cluster/series with one user on two nodes.
func TestFiguresOfACluster(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		n := c.Nodes[0]
		chat.OpenRoom(t, c.Nodes, "r")
		as := mqtttest.Flavours[0]
		writer, reader := chat.Caller(t, n, as, "ann"), mqtttest.Dial(t, c.Nodes[1].At(), mqtttest.Options{Flavour: as, User: "ann", ClientID: "tablet"})
		reader.Subscribe(chat.MsgFilter("r"))
		chat.Fill(t, writer, "r", 1, 10)
		chat.Collect(t, reader, "r", 1, 10)
		sim.Sleep(t, 10*time.Second)
		for name, want := range map[string]float64{"messages_total": 10, "cluster_users_online": 2, "users": 2, "rooms": 2} { // with the lobby
			if got := n.Metric("madang_" + name); got != want {
				t.Errorf("%s is %v, want %v", name, got, want)
			}
		}
		for _, name := range []string{
			"publish_seconds_count", "connect_seconds_count", "log_append_seconds_count", "store_bytes", "users_online",
			`listener_bytes_total{direction="in",listener="ops"}`, `listener_bytes_total{direction="out",listener="ops"}`,
		} {
			if n.Metric("madang_"+name) == 0 {
				t.Errorf("%s is 0", name)
			}
		}
		if c.Nodes[1].Metric("madang_delivery_seconds_count") == 0 {
			t.Error("no delivery was timed")
		}
		status := opsJSON[api.ClusterStatus](t, c.Nodes[2], "/cluster")
		for _, node := range status.Nodes {
			if node.MemoryBytes == 0 || node.StoreBytes == 0 || node.StartedAt == 0 || node.Lag == nil || *node.Lag != 0 || status.UsersOnline != 2 {
				t.Errorf("%d users online, and %+v", status.UsersOnline, node)
			}
		}
		series := opsJSON[api.ClusterSeries](t, c.Nodes[2], "/cluster/series")
		if len(series.Nodes) != 3 || len(series.Silent) != 0 {
			t.Fatalf("%+v", series)
		}
		points := series.Nodes[0].Points
		if !slices.ContainsFunc(points, func(p api.SeriesPoint) bool { return p.Messages > 0 && p.PublishP99 > 0 && p.At%5000 == 0 }) {
			t.Errorf("no point has the messages: %+v", points)
		}
		since := strconv.FormatInt(points[len(points)-2].At, 10)
		if newer := opsJSON[api.ClusterSeries](t, n, "/cluster/series?since="+since).Nodes[0].Points; len(newer) != 1 {
			t.Errorf("since %s: %+v", since, newer)
		}
	})
}

// TestNodeWithoutALeaderFailsItsProbe cuts off one node, which stays ready for proxies that have no better node.
func TestNodeWithoutALeaderFailsItsProbe(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
		n := c.Followers()[0]
		expect := func(when string, want int) {
			t.Helper()
			for _, url := range []string{n.Addr("ops") + "/readyz?leader", n.Addr("web") + "/api/v1/health?check=leader"} {
				if code, text := webtest.Get(t, "http://"+url); code != want || want == 503 && !strings.Contains(text, "leader") {
					t.Errorf("%s, %s: %d %s", when, url, code, text)
				}
			}
			if code, text := readyz(t, n); code != 200 {
				t.Errorf("%s, /readyz: %d %s", when, code, text)
			}
		}
		c.Isolate(n)
		sim.Eventually(t, "the leader is lost", func() bool { return n.Node().Leader() == "" })
		sim.Sleep(t, 9*time.Second)
		expect("after 9 s", 200)
		sim.Sleep(t, 1100*time.Millisecond)
		expect("after 10 s", 503)
		if silent := opsJSON[api.ClusterSeries](t, n, "/cluster/series").Silent; len(silent) != 2 {
			t.Errorf("silent: %v", silent)
		}
		c.Heal()
		sim.Eventually(t, "a leader is known", func() bool { return n.Node().Leader() != "" })
		sim.Sleep(t, time.Millisecond)
		expect("with a leader", 200)
	})
}
