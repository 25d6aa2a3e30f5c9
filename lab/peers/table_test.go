//go:build linux

package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

var (
	update      = flag.Bool("update", false, "rewrite the golden files")
	someDay     = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	someMachine = machine{cpu: "Some CPU", cores: 2, kernel: "6.1.0", files: "ext4"}
)

// canned returns a comparison with fixed results.
func canned() *comparison {
	some := []group{{"One room", "At a fixed rate.", []row{
		oneRoom("offered", 0, 500, 40), oneRoom("offered", 0, 2000, 10), oneRoom("offered", 0, 10000, 2),
		oneRoom("offered", 1, 500, 40),
	}}, offlineGroup()}
	c := &comparison{
		meter: meter{duration: 2 * time.Second}, groups: some, runs: 3,
		brokers: []*broker{
			{name: ours, version: "v1", program: "bin/madang", args: []string{"serve", "{port}", "{dir}/data"}, remark: "Durable."},
			{name: kernel, version: "of this module", program: "null", args: []string{"127.0.0.1:{port}"}},
			{
				name: "nats", version: "2.15.2", program: "/usr/bin/nats-server", plain: true, args: []string{"-c", "{file}"},
				config: "port: {port}\nstore_dir: \"{dir}/store\"\n",
			},
			{name: "mosquitto", version: "2.0.11", program: "mosquitto"},
		},
		missing:  []error{errors.New("null: go build: exit status 1\nand what go said")},
		outcomes: map[string]map[string]*outcome{},
	}
	for _, g := range some {
		for i := range g.rows {
			c.outcomes[g.rows[i].name] = cannedRow(&g.rows[i])
		}
	}
	return c
}

func cannedRow(w *row) map[string]*outcome {
	run := func(factor float64) *report {
		return &report{
			Seconds: 2, Delivered: int64(2 * w.rate * float64(w.readers)), PerCPU: 120e3 * factor, Latency: &latency{P99: 1.5 * factor},
			AcksPerSecond: 50e3 * factor, DrainSeconds: 0.2 * factor, SessionsPresent: w.sessions,
		}
	}
	three := func(factor float64) *outcome {
		return &outcome{reports: []*report{run(factor * 1.1), run(factor), run(factor * 0.5)}}
	}
	all := map[string]*outcome{ours: three(1), "nats": three(0.5), "mosquitto": three(0.8)}
	if w.null {
		all[kernel] = three(2)
	}
	switch w.name {
	case "offered-q0-2000": // the best peer loses messages, so the second best counts
		all["mosquitto"].reports[1].Lost = 17
	case "offered-q0-10000": // errors of Madang must appear in the table
		all[ours].reports[0].Lost, all[ours].reports[2].OutOfOrder = 1, 2
		all["nats"].reports[2].Delivered /= 4
	case "offered-q1-500":
		all["nats"] = &outcome{errs: []error{fmt.Errorf("%w (%v)", errTimeout, 3*time.Minute)}}
		all["mosquitto"].errs = append(all["mosquitto"].errs, errors.New("SUBSCRIBE was refused | code 0x80"))
		all["mosquitto"].reports = all["mosquitto"].reports[:2]
	case "return-100":
		all["mosquitto"].reports[0].SessionsPresent = 0
	}
	return all
}

func TestPage(t *testing.T) {
	got := canned().page(someDay, someMachine)
	const golden = "testdata/page.golden.md"
	if *update {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("the page is not %s; when it should change: go test ./lab/peers -update, and read the diff. It is\n%s", golden, got)
	}
}

// TestChatServerHasItsOwnTable checks that ejabberd and the MQTT brokers have no columns in each other's tables.
func TestChatServerHasItsOwnTable(t *testing.T) {
	c := canned()
	c.groups = append(c.groups, storedGroup())
	run := func(cpu float64) *outcome { return &outcome{reports: []*report{{CPU: cpu}}} }
	c.brokers = append(c.brokers, &broker{name: ejabberd, version: "23.01"})
	c.outcomes["stored-300"] = map[string]*outcome{ours: run(1), ejabberd: run(4)}
	page := c.page(someDay, someMachine)
	for _, want := range []string{
		"|  |  | madang | ejabberd | to the best peer |\n",
		"| CPU for a message, ms | 1.00 | 4.00 | 0.25 (ejabberd) |\n",
		"|  |  | madang | nats | mosquitto | to the best peer |\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}

func TestProcessor(t *testing.T) {
	const cpuinfo = "processor\t: 0\nmodel\t\t: 1\nmodel name\t: AMD EPYC\nprocessor\t: 1\nmodel name\t: AMD EPYC\n"
	if got := processor(cpuinfo, ""); got != "AMD EPYC" {
		t.Error(got)
	}
	if got := processor("Processor: 0\n", "unknown"); got != "unknown" {
		t.Error(got)
	}
}
