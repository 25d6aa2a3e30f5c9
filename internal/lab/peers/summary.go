//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The pages of the manual with all tables and with their summary.
const (
	tablesFile  = "docs/reference/benchmarks.md"
	summaryFile = "docs/reference/performance.md"
)

// highlights are the lines of the summary: a row, the index of its figure, and a label that needs no table around it.
// They include the loads under which Madang is slower than its peers.
var highlights = []struct {
	row    string
	figure int
	label  string
}{
	{"stored-300", 0, "a chat with stored history, 5,000 users, 300 messages/s"},
	{"stored-300", 1, "the same"},
	{"stored-300", 2, "the same"},
	{"stored-300", 3, "the same"},
	{"messenger-300", 0, "a messenger, 5,000 users, 300 messages/s"},
	{"messenger-300", 2, "the same"},
	{"messenger-300", 3, "the same"},
	{"room-q0-10000", 0, "one room, 10,000 readers, QoS 0, full load"},
	{"room-q1-500", 0, "one room, 500 readers, QoS 1, full load"},
	{"offered-q1-500", 0, "one room, 500 readers, QoS 1, 40 messages/s"},
	{"rooms-offered", 0, "1,000 rooms of 10, QoS 0, 2,000 messages/s"},
	{"latency-200", 0, "one room, 10 readers, QoS 1, 200 messages/s"},
	{"latency-2000", 1, "one room, 10 readers, QoS 0, 2,000 messages/s"},
	{"pub-1", 0, "one publisher, 32 messages in flight"},
	{"return-100", 0, "100 sessions resume after 1,000 messages"},
	{"conn", 1, "10,000 idle connections"},
	{"plain-q1-500", 0, "one plain topic, 500 subscribers, QoS 1, full load"},
}

// summarised returns the content of summaryFile with the highlights of tablesFile. Both are below root.
func summarised(root string) (string, error) {
	page, err := os.ReadFile(filepath.Join(root, tablesFile))
	if err != nil {
		return "", err
	}
	table, err := summarise(string(page))
	if err != nil {
		return "", err
	}
	document, err := os.ReadFile(filepath.Join(root, summaryFile))
	if err != nil {
		return "", err
	}
	return summary.replace(string(document), table)
}

// summarise returns a table with the highlights of a page. It copies the cells, without the null broker. It has
// a column for each broker of these tables, in the order of their first appearance.
func summarise(page string) (string, error) {
	s := sheet(strings.Split(page, "\n"))
	var brokers []string
	var rows []map[string]string // cells by column
	for _, h := range highlights {
		groups, err := selected(rowGroups(), regexp.MustCompile("^"+h.row+"$"))
		if err != nil {
			return "", err
		}
		header, lines, err := s.row(&groups[0], &groups[0].rows[0])
		if err != nil {
			return "", err
		}
		cells := splitCells(lines[h.figure])
		if len(cells) != len(header) {
			return "", fmt.Errorf("the row %s has %d cells and its table %d columns; measure it again", h.row, len(cells), len(header))
		}
		row := map[string]string{"load": h.label, "figure": cells[1]}
		for i, column := range header[2:] {
			row[column] = cells[2+i]
			if !slices.Contains([]string{kernel, toNull, toBest}, column) && !slices.Contains(brokers, column) {
				brokers = append(brokers, column)
			}
		}
		rows = append(rows, row)
	}
	columns := slices.Concat([]string{"load", "figure"}, brokers, []string{toBest})
	table := [][]string{columns}
	for _, row := range rows {
		var cells []string
		for _, column := range columns {
			cells = append(cells, row[column])
		}
		table = append(table, cells)
	}
	var b strings.Builder
	writeTable(&b, table)
	return b.String(), nil
}
