//go:build linux

package main

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Lines that begin the last parts of a page.
const (
	configurations = "<details><summary>Configurations</summary>"
	scenarios      = "<details><summary>Scenarios</summary>"
)

// page returns the results as Markdown: the machine, the brokers, a table for each group, and the commands.
func (c *comparison) page(day time.Time, m machine) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Measured on %s: %s.\n", day.Format(time.DateOnly), m)
	fmt.Fprintf(&b, "Medians of %s of %v. ", plural(c.runs, "run", "runs"), c.duration)
	b.WriteString("Broker and load generator share the machine. MQTT 3.1.1 over loopback without TLS, with messages of\n128 bytes unless " +
		"a table says otherwise. CPU-seconds are those of the broker. For times, KB and MB less is better. Errors stand\n" +
		"beside the first figure of a row. The last columns are Madang's figure divided by that of another broker. The best " +
		"peer is the\nbest one without errors in the row.\n\n")
	c.writeBrokers(&b)
	for i := range c.groups {
		c.writeGroup(&b, &c.groups[i])
	}
	c.writeConfigurations(&b)
	c.writeScenarios(&b)
	return b.String()
}

func (c *comparison) writeBrokers(b *strings.Builder) {
	table := [][]string{{"broker", "version", ""}}
	for _, p := range c.brokers {
		table = append(table, []string{p.name, p.version, p.remark})
	}
	writeTable(b, table)
	for _, err := range c.missing {
		fmt.Fprintf(b, "\nNot measured: %s.\n", short(err))
	}
}

func (c *comparison) writeGroup(b *strings.Builder, g *group) {
	fmt.Fprintf(b, "\n### %s\n\n%s\n\n", g.title, g.about)
	withNull := slices.ContainsFunc(g.rows, func(w row) bool { return w.null }) &&
		slices.ContainsFunc(c.brokers, func(p *broker) bool { return p.name == kernel })
	table := [][]string{c.header(&g.rows[0], withNull)}
	for i := range g.rows {
		table = append(table, c.lines(&g.rows[i], withNull)...)
	}
	writeTable(b, table)
}

// columns returns the names of the brokers in the table of a row.
func (c *comparison) columns(w *row, withNull bool) (names []string) {
	for _, p := range c.brokers {
		if w.hasColumn(p.name, withNull) {
			names = append(names, p.name)
		}
	}
	return names
}

// Headers of the columns with ratios.
const (
	toNull = "to null"
	toBest = "to the best peer"
)

func (c *comparison) header(w *row, withNull bool) []string {
	head := append([]string{"", ""}, c.columns(w, withNull)...)
	if withNull {
		head = append(head, toNull)
	}
	return append(head, toBest)
}

// lines returns the cells of a row, with one line for each figure.
func (c *comparison) lines(w *row, withNull bool) (lines [][]string) {
	for f := range w.figures {
		line := []string{w.title, w.figures[f].name}
		if f > 0 {
			line[0] = ""
		}
		for _, name := range c.columns(w, withNull) {
			text := ""
			if o := c.outcomes[w.name][name]; o != nil {
				text = o.cell(w, f)
			}
			line = append(line, text)
		}
		lines = append(lines, append(line, c.ratios(w, w.figures[f], withNull)...))
	}
	return lines
}

// ratios returns the last cells of a line.
func (c *comparison) ratios(w *row, f figure, withNull bool) (cells []string) {
	theirs := maps.Clone(c.outcomes[w.name])
	mine, null := theirs[ours], theirs[kernel]
	if withNull {
		text := ""
		if null != nil {
			if times, _, ok := ratio(w, f, mine, map[string]*outcome{kernel: null}); ok {
				text = fmt.Sprintf("%.2f", times)
			}
		}
		cells = append(cells, text)
	}
	maps.DeleteFunc(theirs, func(name string, o *outcome) bool {
		return name == ours || name == previous || name == kernel || !o.flawless(w)
	})
	text := ""
	if times, best, ok := ratio(w, f, mine, theirs); ok {
		text = fmt.Sprintf("%.2f (%s)", times, best)
	}
	return append(cells, text)
}

func (c *comparison) writeConfigurations(b *strings.Builder) {
	b.WriteString("\n" + configurations + "\n")
	for _, p := range c.brokers {
		shown := shown
		shown.yaml = p.name == ejabberd
		line := strings.Join(append([]string{filepath.Base(p.program)}, shown.fillAll(p.args)...), " ")
		fmt.Fprintf(b, "\n%s:\n\n```\n%s\n```\n", p.name, line)
		if p.config != "" {
			fmt.Fprintf(b, "\nwith %s:\n\n```\n%s\n```\n", shown.file(), strings.TrimSpace(shown.fill(p.config)))
		}
	}
	b.WriteString("\n</details>\n")
}

func (c *comparison) writeScenarios(b *strings.Builder) {
	b.WriteString("\n" + scenarios + "\n\n")
	b.WriteString("All brokers but Madang also get `--plain`.\n\n```\n")
	for _, g := range c.groups {
		for i := range g.rows {
			b.WriteString(c.commandOf(&g.rows[i]) + "\n")
		}
	}
	b.WriteString("```\n\n</details>\n")
}

// commandOf returns the line of a row in the list of scenarios.
func (c *comparison) commandOf(w *row) string {
	if w.chat != nil {
		return fmt.Sprintf("%-15s %s", w.name, c.describeChat(w))
	}
	line := fmt.Sprintf("%-15s madang bench %s", w.name, strings.Join(c.scenario(w), " "))
	switch {
	case w.wss:
		line += " --url=wss://ADDRESS/mqtt --cafile=FILE"
	case w.nodes > 1 && !w.follower:
		line += strings.Repeat(" --nodes=ADDRESS", w.nodes-1)
	}
	return line
}

// writeTable writes a table. Its first line is the header.
func writeTable(b *strings.Builder, table [][]string) {
	for i, line := range table {
		b.WriteString(joinCells(line) + "\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(line)) + "|\n")
		}
	}
}

// joinCells returns a line of a table.
func joinCells(cells []string) string {
	var b strings.Builder
	for _, cell := range cells {
		b.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
	}
	return b.String() + "|"
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return grouped(n) + " " + many
}
