//go:build linux

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// Lines that enclose the generated part of a document.
const (
	begin = "<!-- bench-peers: begin -->"
	end   = "<!-- bench-peers: end -->"
)

// blank is the content of a new document.
const blank = "# Performance\n\n" + begin + "\n" + end + "\n"

// replace returns the document with a new text between the markers, which must be on their own lines. It does not
// change the rest.
func replace(document, text string) (string, error) {
	lines := strings.SplitAfter(document, "\n")
	from, to := -1, -1
	for i, l := range lines {
		switch strings.TrimSpace(l) {
		case begin:
			if from >= 0 {
				return "", fmt.Errorf("the marker %s occurs twice", begin)
			}
			from = i
		case end:
			if to >= 0 {
				return "", fmt.Errorf("the marker %s occurs twice", end)
			}
			to = i
		}
	}
	if from < 0 || to < from {
		return "", fmt.Errorf("it needs a line %s and after it a line %s", begin, end)
	}
	return strings.Join(lines[:from+1], "") + "\n" + strings.Trim(text, "\n") + "\n\n" + strings.Join(lines[to:], ""), nil
}

// readDocument returns the content of a document, or a blank one if the file does not exist.
func readDocument(file string) (string, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return blank, nil
	}
	return string(text), err
}

// check returns an error if writeInto would fail.
func check(file string) error {
	old, err := readDocument(file)
	if err == nil {
		_, err = replace(old, "")
	}
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// writeInto replaces the text between the markers of a document.
func writeInto(file, text string) error {
	old, err := readDocument(file)
	if err != nil {
		return err
	}
	all, err := replace(old, text)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return os.WriteFile(file, []byte(all), 0o644)
}
