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

// page returns the results as Markdown: the machine, the brokers, a table for each group, and the commands.
func (c *comparison) page(day time.Time, m machine) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Measured on %s: %s, %d cores, Linux %s; the data is on %s.\n", day.Format(time.DateOnly), m.cpu, m.cores, m.kernel, m.files)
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
	columns := slices.DeleteFunc(slices.Clone(c.brokers), func(p *broker) bool { return p.name == kernel && !withNull })
	head := []string{"", ""}
	for _, p := range columns {
		head = append(head, p.name)
	}
	if withNull {
		head = append(head, "to null")
	}
	table := [][]string{append(head, "to the best peer")}
	for i := range g.rows {
		w := &g.rows[i]
		for f := range w.figures {
			line := []string{w.title, w.figures[f].name}
			if f > 0 {
				line[0] = ""
			}
			for _, p := range columns {
				text := ""
				if o := c.outcomes[w.name][p.name]; o != nil {
					text = o.cell(w, f)
				}
				line = append(line, text)
			}
			table = append(table, append(line, c.ratios(w, w.figures[f], withNull)...))
		}
	}
	writeTable(b, table)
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
	maps.DeleteFunc(theirs, func(name string, o *outcome) bool { return name == ours || name == kernel || !o.flawless(w) })
	text := ""
	if times, best, ok := ratio(w, f, mine, theirs); ok {
		text = fmt.Sprintf("%.2f (%s)", times, best)
	}
	return append(cells, text)
}

func (c *comparison) writeConfigurations(b *strings.Builder) {
	b.WriteString("\n<details><summary>Configurations</summary>\n")
	for _, p := range c.brokers {
		line := strings.Join(append([]string{filepath.Base(p.program)}, shown.fillAll(p.args)...), " ")
		fmt.Fprintf(b, "\n%s:\n\n```\n%s\n```\n", p.name, line)
		if p.config != "" {
			fmt.Fprintf(b, "\nwith %s:\n\n```\n%s\n```\n", shown.file(), strings.TrimSpace(shown.fill(p.config)))
		}
	}
	b.WriteString("\n</details>\n")
}

func (c *comparison) writeScenarios(b *strings.Builder) {
	b.WriteString("\n<details><summary>Scenarios</summary>\n\n")
	b.WriteString("All brokers but Madang also get `--plain`.\n\n```\n")
	for _, g := range c.groups {
		for i := range g.rows {
			fmt.Fprintf(b, "%-15s madang bench %s\n", g.rows[i].name, strings.Join(c.scenario(&g.rows[i]), " "))
		}
	}
	b.WriteString("```\n\n</details>\n")
}

// writeTable writes a table. Its first line is the header.
func writeTable(b *strings.Builder, table [][]string) {
	for i, line := range table {
		for _, cell := range line {
			b.WriteString("| " + strings.ReplaceAll(cell, "|", `\|`) + " ")
		}
		b.WriteString("|\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(line)) + "|\n")
		}
	}
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return grouped(n) + " " + many
}
