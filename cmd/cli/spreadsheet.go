package cli

import (
	"encoding/csv"
	"io"
	"regexp"
	"strings"
)

// cellSeparators can start a cell inside a text, because Excel ignores the quotes if its list separator is a semicolon.
const cellSeparators = ";\t\r\n"

// These rules are those of web/support/figures/csv.ts.
var (
	formula     = regexp.MustCompile(`^[\s\pZ"]*[=+\-@＝＋－＠]`)
	convertible = regexp.MustCompile(`(?i)^\s*([\d.,:/%$() -]+(e[+-]?\d+)?|true|false)\s*$`) // 007 would become 7
)

// writeSpreadsheet writes CSV that a spreadsheet opens without running or converting anybody's text.
func writeSpreadsheet(w io.Writer, rows [][]string) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil { // otherwise Excel uses the system's code page
		return err
	}
	safe := make([][]string, len(rows))
	for i, row := range rows {
		for _, text := range row {
			safe[i] = append(safe[i], asText(text))
		}
	}
	return csv.NewWriter(w).WriteAll(safe)
}

// asText puts an apostrophe before whatever a spreadsheet would not take as text.
func asText(text string) string {
	if convertible.MatchString(text) {
		return "'" + text
	}
	var safe strings.Builder
	isStart := true
	for i, r := range text {
		if isStart && formula.MatchString(text[i:]) {
			safe.WriteByte('\'')
		}
		safe.WriteRune(r)
		isStart = strings.ContainsRune(cellSeparators, r)
	}
	return safe.String()
}
