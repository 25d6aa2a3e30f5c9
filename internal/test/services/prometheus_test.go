//go:build real

package services

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/chat"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
)

func TestPrometheusRules(t *testing.T) {
	run(t, "promtool", "test", "rules", "../../../deploy/prometheus/madang.rules.test.yml")
}

func TestPrometheusAcceptsTheMetrics(t *testing.T) {
	n := testcluster.Start(t, testcluster.Options{})
	chat.Login(t, n, "ann")
	_, text := webtest.Get(t, "http://"+n.Addr("ops")+"/metrics")
	cmd := exec.CommandContext(t.Context(), find(t, "promtool"), "check", "metrics")
	cmd.Stdin = strings.NewReader(text)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func dashboardQueries(t *testing.T) (queries []string) {
	var dashboard struct {
		Panels []struct{ Targets []struct{ Expr string } }
	}
	data, err := os.ReadFile("../../../deploy/grafana/madang.json")
	if err != nil || json.Unmarshal(data, &dashboard) != nil {
		t.Fatalf("cannot read the dashboard: %v", err)
	}
	variables := strings.NewReplacer("$job", "madang", "$__rate_interval", "1m")
	for _, p := range dashboard.Panels {
		for _, target := range p.Targets {
			queries = append(queries, variables.Replace(target.Expr))
		}
	}
	if len(queries) == 0 {
		t.Fatal("the dashboard has no queries")
	}
	return queries
}

// startPrometheus scrapes the nodes each second, and returns the URL of the server.
func startPrometheus(t *testing.T, nodes []*testcluster.Node) string {
	var targets []string
	for _, n := range nodes {
		targets = append(targets, "'"+n.Addr("ops")+"'")
	}
	file := filepath.Join(t.TempDir(), "prometheus.yml")
	text := fmt.Sprintf("scrape_configs: [{job_name: madang, scrape_interval: 1s, static_configs: [{targets: [%s]}]}]\n", strings.Join(targets, ", "))
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	addr := ln.Addr().String()
	_ = ln.Close()
	startServer(t, func() bool {
		status, _ := askService(t, http.MethodGet, "http://"+addr+"/-/ready", nil)
		return status == http.StatusOK
	}, "prometheus", "--config.file="+file, "--storage.tsdb.path=data", "--web.listen-address="+addr)
	return "http://" + addr
}

// hasData reports whether a query returns a number.
func hasData(t *testing.T, server, query string) bool {
	type sample struct{ Value [2]any }
	var answer struct{ Data struct{ Result []sample } }
	status, body := webtest.Get(t, server+"/api/v1/query?query="+url.QueryEscape(query))
	if status != http.StatusOK || json.Unmarshal([]byte(body), &answer) != nil {
		t.Fatalf("%s: %d %s", query, status, body)
	}
	return slices.ContainsFunc(answer.Data.Result, func(s sample) bool { return s.Value[1] != "NaN" })
}

func TestPrometheusAnswersEachQueryOfTheDashboard(t *testing.T) {
	c := testcluster.StartCluster(t, 3, 0, testcluster.Options{})
	server := startPrometheus(t, c.Nodes)
	chat.OpenRoom(t, c.Nodes, "r")
	chat.Login(t, c.Nodes[0], "ann")
	sim.Eventually(t, "all nodes are scraped", func() bool { return hasData(t, server, "sum(up) == 3") })
	chat.Login(t, c.Nodes[0], "ann")
	writer, reader := chat.Caller(t, c.Nodes[0], mqtttest.Flavours[0], "ann"), chat.Caller(t, c.Nodes[1], mqtttest.Flavours[3], "bob")
	reader.Subscribe(chat.MsgFilter("r"))
	chat.Fill(t, writer, "r", 1, 10)
	chat.Collect(t, reader, "r", 1, 10)
	for _, query := range dashboardQueries(t) {
		sim.Eventually(t, query+" has data", func() bool { return hasData(t, server, query) })
	}
	for _, labels := range []string{`"mqtt",direction="in"`, `"mqtt",direction="out"`, `"web",direction="in"`, `"web",direction="out"`} {
		query := "sum(madang_listener_bytes_total{listener=" + labels + "}) > 100"
		sim.Eventually(t, query, func() bool { return hasData(t, server, query) })
	}
}
