//go:build linux

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// markers contains the lines that enclose a generated part of a document.
type markers struct{ begin, end string }

// The ordinary and the hostile loads are measured separately, and share one document.
var (
	tables        = markers{"<!-- bench-peers: begin -->", "<!-- bench-peers: end -->"}
	hostileTables = markers{"<!-- bench-hostile: begin -->", "<!-- bench-hostile: end -->"}
)

// blank returns the content of a new document.
func (m markers) blank() string { return "# Performance\n\n" + m.begin + "\n" + m.end + "\n" }

// cut splits a document at the markers, which must be on their own lines. They are part of before and after.
func (m markers) cut(document string) (before, after string, err error) {
	lines := strings.SplitAfter(document, "\n")
	from, to := -1, -1
	for i, l := range lines {
		switch strings.TrimSpace(l) {
		case m.begin:
			if from >= 0 {
				return "", "", fmt.Errorf("the marker %s occurs twice", m.begin)
			}
			from = i
		case m.end:
			if to >= 0 {
				return "", "", fmt.Errorf("the marker %s occurs twice", m.end)
			}
			to = i
		}
	}
	if from < 0 || to < from {
		return "", "", fmt.Errorf("it needs a line %s and after it a line %s", m.begin, m.end)
	}
	return strings.Join(lines[:from+1], ""), strings.Join(lines[to:], ""), nil
}

// replace returns the document with a new text between the markers. It does not change the rest.
func (m markers) replace(document, text string) (string, error) {
	before, after, err := m.cut(document)
	if err != nil {
		return "", err
	}
	return before + "\n" + strings.Trim(text, "\n") + "\n\n" + after, nil
}

// revised returns the content of a document with new tables. A file that does not exist counts as blank.
func (m markers) revised(file, page string) (string, error) {
	text, err := os.ReadFile(file)
	document := string(text)
	if errors.Is(err, fs.ErrNotExist) {
		document = m.blank()
	} else if err != nil {
		return "", err
	}
	if document, err = m.replace(document, page); err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return document, nil
}
