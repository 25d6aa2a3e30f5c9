//go:build linux

package main

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// sheet contains the lines of a page that was generated earlier.
type sheet []string

// find returns the index of the first line with a prefix, beginning at from. Without one it returns len(s).
func (s sheet) find(from int, prefix string) int {
	for from < len(s) && !strings.HasPrefix(s[from], prefix) {
		from++
	}
	return min(from, len(s))
}

// row returns the header of a group's table and the lines of one of its rows. The lines are a part of s.
func (s sheet) row(g *group, w *row) (header []string, lines sheet, err error) {
	if title := slices.Index(s, "### "+g.title); title >= 0 {
		part := s[title:s.find(title+1, "### ")]
		first := part.find(0, "| "+w.title+" | ")
		if last := first + len(w.figures); last <= len(part) {
			return splitCells(part[part.find(0, "| ")]), part[first:last], nil
		}
	}
	return nil, nil, fmt.Errorf("the tables have no row %s; measure all rows, or print this one with -out -", w.name)
}

// merge returns an earlier page in which the rows of this comparison are replaced. A row is replaced for all brokers,
// since only figures of one run can be compared. Its line in the list of scenarios gets the date, version and machine.
func (c *comparison) merge(page string, day time.Time, m machine) (string, error) {
	s := sheet(strings.Split(page, "\n"))
	if err := c.checkPeers(s); err != nil {
		return "", err
	}
	origin := fmt.Sprintf("  # %s: madang %s, %s, %s",
		day.Format(time.DateOnly), c.brokers[0].version, plural(c.runs, "run", "runs"), m)
	list := s.find(0, scenarios)
	for i := range c.groups {
		g := &c.groups[i]
		for j := range g.rows {
			w := &g.rows[j]
			header, lines, err := s.row(g, w)
			if err != nil {
				return "", err
			}
			for k, cells := range c.lines(w, slices.Contains(header, toNull)) {
				lines[k] = joinCells(cells)
			}
			command := s.find(list, w.name+" ")
			if command == len(s) {
				return "", fmt.Errorf("the list of scenarios has no row %s; measure all rows", w.name)
			}
			s[command] = c.commandOf(w) + origin
		}
	}
	var b strings.Builder
	b.WriteString(strings.TrimRight(strings.Join(s[:s.find(0, configurations)], "\n"), "\n") + "\n")
	c.writeConfigurations(&b)
	return b.String() + "\n" + strings.Join(s[list:], "\n"), nil
}

// checkPeers returns an error unless a page has the same peers as this comparison, in the same versions.
func (c *comparison) checkPeers(s sheet) error {
	var theirs, mine []string
	const beforePeers = 3 // the header, the line below it, and Madang
	for i := s.find(0, "| broker | version |") + beforePeers; i < len(s) && strings.HasPrefix(s[i], "| "); i++ {
		theirs = append(theirs, strings.Join(splitCells(s[i])[:2], " "))
	}
	for _, p := range c.brokers[1:] {
		mine = append(mine, p.name+" "+p.version)
	}
	if !slices.Equal(theirs, mine) {
		return fmt.Errorf("cannot replace single rows, because the tables compare with %q and this run with %q; "+
			"name the same brokers with -peers, or measure all rows", theirs, mine)
	}
	return nil
}
