//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
)

// comparison is a whole run of this program, with its settings and results.
type comparison struct {
	meter
	brokers  []*broker // brokers to compare; includes Madang
	previous *broker   // another build of Madang, which runs in turn with it and is in no table; may be nil
	missing  []error   // why other brokers are not available
	groups   []group
	runs     int
	outcomes map[string]map[string]*outcome // by row, by broker

	journal io.Writer // gets each run as a line of JSON
	say     func(format string, args ...any)
}

// record is a line of the journal.
type record struct {
	Row     string          `json:"row"`
	Broker  string          `json:"broker"`
	Version string          `json:"version"`
	Run     int             `json:"run"` // from 1
	Error   string          `json:"error,omitempty"`
	Report  json.RawMessage `json:"report,omitempty"`
}

// compare measures all brokers in all rows. The brokers alternate after each run, so that other load on the machine
// affects all of them equally. A failed run is recorded as an outcome. compare returns an error only if ctx ends or
// the journal cannot be written.
func (c *comparison) compare(ctx context.Context) error {
	c.outcomes = map[string]map[string]*outcome{}
	for _, g := range c.groups {
		for rows := g.rows; len(rows) > 0; {
			n := 1
			for n < len(rows) && rows[0].shares != "" && rows[n].shares == rows[0].shares {
				n++
			}
			if err := c.compareRows(ctx, rows[:n]); err != nil {
				return err
			}
			rows = rows[n:]
		}
	}
	return nil
}

// compareRows measures rows that share their runs.
func (c *comparison) compareRows(ctx context.Context, rows []row) error {
	all, brokers := joined(rows), slices.Clone(c.brokers)
	brokers = slices.DeleteFunc(brokers, func(b *broker) bool {
		return !all.hasColumn(b.name, all.null) || (all.only != nil && !slices.Contains(all.only, b.name))
	})
	if c.previous != nil {
		brokers = slices.Insert(brokers, 1, c.previous)
	}
	for _, w := range rows {
		c.outcomes[w.name] = map[string]*outcome{}
		for _, b := range brokers {
			c.outcomes[w.name][b.name] = new(outcome)
		}
	}
	for run := range c.runs {
		for _, b := range brokers {
			if b.name != ours && c.outcomes[all.name][b.name].tooSlow() {
				continue // another run would also time out
			}
			if b.name == kernel && all.steady && run >= floorRuns {
				continue
			}
			r, err := c.measure(ctx, b, all)
			if ctx.Err() != nil {
				return err
			}
			for _, w := range rows {
				r, err := r, err
				if err == nil {
					r, err = w.own(r)
				}
				c.outcomes[w.name][b.name].add(r, err)
				if err := c.note(&w, b, run+1, r, err); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// changes returns a table that compares Madang with its previous build.
func (c *comparison) changes() string {
	table := [][]string{{"row", "", ours, previous, "to " + previous}}
	for _, g := range c.groups {
		for _, w := range g.rows {
			mine, before := c.outcomes[w.name][ours], c.outcomes[w.name][previous]
			for i, f := range w.figures {
				text := ""
				if times, _, ok := ratio(&w, f, mine, map[string]*outcome{previous: before}); ok {
					text = fmt.Sprintf("%.2f", times)
				}
				table = append(table, []string{w.name, f.name, mine.cell(&w, i), before.cell(&w, i), text})
			}
		}
	}
	var b strings.Builder
	writeTable(&b, table)
	return b.String()
}

// note writes the result of a run to the journal and logs it.
func (c *comparison) note(w *row, b *broker, run int, r *report, err error) error {
	line := record{Row: w.name, Broker: b.name, Version: b.version, Run: run}
	one := new(outcome)
	one.add(r, err)
	if err != nil {
		line.Error = err.Error()
	} else {
		line.Report = r.raw
	}
	var said []string
	for i, f := range w.figures {
		said = append(said, f.name+": "+one.cell(w, i))
	}
	c.say("%s  run %d of %d  %s  %s", w.name, run, c.runs, b.name, strings.Join(said, "  "))
	if err := json.NewEncoder(c.journal).Encode(line); err != nil {
		return fmt.Errorf("write the reports: %w", err)
	}
	return nil
}

// add adds the result of a run.
func (o *outcome) add(r *report, err error) {
	if err != nil {
		o.errs = append(o.errs, err)
		return
	}
	o.reports = append(o.reports, r)
}

// tooSlow reports whether a run timed out.
func (o *outcome) tooSlow() bool {
	for _, err := range o.errs {
		if errors.Is(err, errTimeout) {
			return true
		}
	}
	return false
}
