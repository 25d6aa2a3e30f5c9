package grafana

import (
	"bytes"
	"encoding/json"
	"flag"
	"os"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "write madang.json from the table of rows")

// panel has pairs of a legend and a query. In a query, NODES selects the chosen nodes and RATE is the range of rates.
type panel struct {
	kind, title, unit string
	queries           []string
}

func stat(title, query string) panel { return panel{"stat", title, "short", []string{title, query}} }

func chart(title, unit string, queries ...string) panel {
	return panel{"timeseries", title, unit, queries}
}

func latency(title, histogram, by string) panel {
	return chart(title+", p99", "s", "{{"+by+"}}", "histogram_quantile(0.99, sum by (le, "+by+") (rate("+histogram+"_bucket{NODES}[RATE])))")
}

const node = "{{instance}}"

var rows = []struct {
	title  string
	panels []panel
}{
	{"Users", []panel{
		stat("Users online", "max(madang_cluster_users_online{NODES})"),
		stat("Users", "max(madang_users{NODES})"),
		stat("Rooms", "max(madang_rooms{NODES})"),
		stat("Connections", "sum(madang_connections{NODES})"),
		stat("Stored sessions", "max(madang_sessions_stored{NODES})"),
		stat("Nodes with a leader", "sum(madang_raft_has_leader{NODES})"),
	}},
	{"Nodes", []panel{
		chart("Users", "short", node, "madang_users_online{NODES}"),
		chart("Memory", "bytes", node, "process_resident_memory_bytes{NODES}"),
		chart("CPU, cores", "short", node, "rate(process_cpu_seconds_total{NODES}[RATE])"),
	}},
	{"Messages", []panel{
		chart("Messages stored", "ops", node, "rate(madang_messages_total{NODES}[RATE])"),
		chart("Deliveries", "ops", node, "rate(madang_publishes_sent_total{NODES}[RATE])"),
		chart("Traffic", "Bps", "{{listener}} {{direction}}", "sum by (listener, direction) (rate(madang_listener_bytes_total{NODES}[RATE]))"),
	}},
	{"Latency", []panel{
		latency("Publish", "madang_publish_seconds", "instance"),
		latency("Delivery", "madang_delivery_seconds", "instance"),
		latency("Connect", "madang_connect_seconds", "instance"),
		latency("HTTP", "madang_http_request_seconds", "call"),
	}},
	{"Refusals", []panel{
		chart("Refused connections", "ops", node, "rate(madang_connections_rejected_total{NODES}[RATE])"),
		chart("Refused publishes", "ops", node, "rate(madang_publishes_refused_total{NODES}[RATE])"),
		chart("Limits that had an effect", "ops", "{{limit}}", "topk(5, sum by (limit) (rate(madang_limit_refusals_total{NODES}[RATE])))"),
	}},
	{"Disk", []panel{
		chart("Free space", "bytes", node, "madang_disk_free_bytes{NODES}"),
		chart("Store", "bytes", node, "madang_store_bytes{NODES}"),
		latency("Append to the log", "madang_log_append_seconds", "instance"),
	}},
}

type object = map[string]any

// width is the number of columns of a Grafana dashboard.
const width = 24

var datasource = object{"type": "prometheus", "uid": "${datasource}"}

func (p panel) model(id int, position object) object {
	expand := strings.NewReplacer("NODES", `job="$job"`, "RATE", "$__rate_interval")
	var targets []object
	for i := 0; i < len(p.queries); i += 2 {
		targets = append(targets, object{"refId": string(rune('A' + i/2)), "legendFormat": p.queries[i], "expr": expand.Replace(p.queries[i+1])})
	}
	defaults := object{"unit": p.unit, "min": 0, "color": object{"mode": "palette-classic"}}
	return object{
		"id": id, "type": p.kind, "title": p.title, "gridPos": position, "datasource": datasource, "targets": targets,
		"fieldConfig": object{"defaults": defaults, "overrides": []object{}},
	}
}

func dashboard() object {
	var panels []object
	y := 0
	for _, row := range rows {
		panels = append(panels, object{"id": len(panels) + 1, "type": "row", "title": row.title, "gridPos": object{"x": 0, "y": y, "w": width, "h": 1}})
		w, h := width/len(row.panels), 8
		if row.panels[0].kind == "stat" {
			h = 4
		}
		for i, p := range row.panels {
			panels = append(panels, p.model(len(panels)+1, object{"x": i * w, "y": y + 1, "w": w, "h": h}))
		}
		y += 1 + h
	}
	return object{
		"uid": "madang", "title": "Madang", "schemaVersion": 39, "refresh": "30s", "graphTooltip": 1,
		"time": object{"from": "now-1h", "to": "now"}, "panels": panels,
		"templating": object{"list": []object{
			{"name": "datasource", "label": "Prometheus", "type": "datasource", "query": "prometheus"},
			{"name": "job", "label": "Cluster", "type": "query", "datasource": datasource, "refresh": 1, "query": "label_values(madang_build_info, job)"},
		}},
	}
}

func TestDashboardIsGenerated(t *testing.T) {
	want, err := json.MarshalIndent(dashboard(), "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	want = append(want, '\n')
	if *update {
		if err := os.WriteFile("madang.json", want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile("madang.json"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("madang.json is outdated (%v); run go test ./deploy/grafana -update", err)
	}
}
