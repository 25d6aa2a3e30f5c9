//go:build linux

package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

var (
	someDay     = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	someMachine = machine{cpu: "Some CPU", cores: 2, kernel: "6.1.0", files: "ext4"}
)

// only returns the canned comparison with the rows whose names match.
func only(t *testing.T, names string) *comparison {
	t.Helper()
	c := canned()
	var err error
	if c.groups, err = selected(rowGroups(), regexp.MustCompile(names)); err != nil {
		t.Fatal(err)
	}
	return c
}

// TestMergeReplacesOnlyItsRows checks that a merged page is the page of a whole run with the same results, apart from
// the origin of the row.
func TestMergeReplacesOnlyItsRows(t *testing.T) {
	const name = "offered-q1-500" // its table has columns for the null broker, which the row does not use
	whole, single := canned(), only(t, "^"+name+"$")
	page := whole.page(someDay, someMachine)
	for _, c := range []*comparison{whole, single} {
		c.outcomes[name]["nats"] = c.outcomes[name][ours]
		c.brokers[2].config += "more: true\n"
	}
	single.brokers[0].version = "v2"
	command := single.commandOf(&single.groups[0].rows[0])
	want := strings.Replace(whole.page(someDay, someMachine), command,
		command+"  # 2026-01-03: madang v2, 3 runs, Some CPU, 2 cores, Linux 6.1.0; the data is on ext4", 1)
	for range 2 {
		var err error
		if page, err = single.merge(page, someDay.AddDate(0, 0, 1), someMachine); err != nil || page != want {
			t.Fatalf("%v\n%s\nwant\n%s", err, page, want)
		}
	}
}

// TestChatServerHasItsOwnTable checks that ejabberd and the MQTT brokers have no columns in each other's tables, and
// that a merge keeps this.
func TestChatServerHasItsOwnTable(t *testing.T) {
	whole, single := canned(), only(t, "^stored-300$")
	whole.groups = append(whole.groups, storedGroup())
	run := func(cpu float64) *outcome { return &outcome{reports: []*report{{CPU: cpu}}} }
	for i, c := range []*comparison{whole, single} {
		c.brokers = append(c.brokers, &broker{name: ejabberd, version: "23.01"})
		c.outcomes["stored-300"] = map[string]*outcome{ours: run(1), ejabberd: run(float64(2 + 2*i))}
	}
	page, err := single.merge(whole.page(someDay, someMachine), someDay, someMachine)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"|  |  | madang | ejabberd | to the best peer |\n",
		"| CPU for a message, ms | 1.00 | 4.00 | 0.25 (ejabberd) |\n",
		"|  |  | madang | nats | mochi | to the best peer |\n",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}

// TestMergeRefuses checks the errors, which must appear before anything is measured.
func TestMergeRefuses(t *testing.T) {
	page := canned().page(someDay, someMachine)
	for _, tt := range []struct {
		name, rows, want string
		change           func(c *comparison)
	}{
		{"a missing table", "^conn$", "no row conn", func(*comparison) {}},
		{"a missing row", "^absent-0$", "no row absent-0", func(*comparison) {}},
		{"fewer peers", "^return", "-peers", func(c *comparison) { c.brokers = c.brokers[:3] }},
		{"another version of a peer", "^return", "nats 3.0", func(c *comparison) { c.brokers[2].version = "3.0" }},
	} {
		c := only(t, tt.rows)
		c.outcomes = nil
		tt.change(c)
		if _, err := c.merge(page, someDay, someMachine); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want an error with %q", tt.name, err, tt.want)
		}
	}
}

// TestSummaryIsThatOfTheTables checks that the first table of docs/reference/performance.md has the measured figures.
func TestSummaryIsThatOfTheTables(t *testing.T) {
	const file = "../../../" + summaryFile
	want, err := summarised("../../..")
	if err != nil {
		t.Fatal(err)
	}
	if *update {
		if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(file)
	if err != nil || string(got) != want || !strings.Contains(want, summary.begin) {
		t.Errorf("the summary of %s differs from its tables; run: go test ./internal/lab/peers -run Summary -update (%v)", file, err)
	}
}
