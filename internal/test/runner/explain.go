package main

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// message matches the output of one call such as t.Error or t.Log: file, line and text.
	message = regexp.MustCompile(`(?m)^ +(\w+\.go):(\d+): (.*\n(?: {8}.*\n)*)`)
	crash   = regexp.MustCompile(`(?m)^(panic: |fatal error: |WARNING: DATA RACE|ThreadSanitizer|signal: )`)
	// setting matches the variables that change how tests are built or run.
	setting   = regexp.MustCompile(`^(CGO_ENABLED|GOFLAGS|MADANG_(LOAD|SOAK\w*|\w+_ROUNDS|TEST_\w+))=`)
	shellWord = regexp.MustCompile(`^[\w=./,-]+$`)
)

// skipReason returns the last message of a skipped test.
func (res *result) skipReason() string {
	all := message.FindAllStringSubmatch(res.output.String(), -1)
	if len(all) == 0 {
		return "the test gives no reason"
	}
	return strings.TrimPrefix(strings.TrimSpace(all[len(all)-1][3]), "SKIPPED: ")
}

// assertions returns the lines that say why a test has failed.
func (res *result) assertions(tree fs.FS) string {
	output := res.output.String()
	var found []string
	if at := crash.FindStringIndex(output); at != nil {
		found = append(found, head(output[at[0]:]))
	}
	for _, m := range message.FindAllStringSubmatch(output, -1) {
		if !isLog(tree, path.Join(res.dir, m[1]), m[2]) {
			found = append(found, head(m[0]))
		}
	}
	switch {
	case len(found) == 0:
		return head(output)
	case len(found) > 4: // the first error is often the cause, and a fatal one comes last
		found = slices.Delete(found, 2, len(found)-2)
	}
	return strings.Join(found, "")
}

// isLog reports whether a line of a file calls t.Log. The output of go test does not distinguish logs from errors.
func isLog(tree fs.FS, file, line string) bool {
	text, err := fs.ReadFile(tree, file)
	lines := strings.Split(string(text), "\n")
	n, _ := strconv.Atoi(line)
	return err == nil && n > 0 && n <= len(lines) && (strings.Contains(lines[n-1], ".Log(") || strings.Contains(lines[n-1], ".Logf("))
}

// head returns the start of the first lines of a text, indented.
func head(text string) string {
	var b strings.Builder
	lines := slices.Collect(strings.Lines(text))
	for _, line := range lines[:min(len(lines), 6)] {
		letters := []rune(strings.TrimSpace(line))
		b.WriteString("  " + string(letters[:min(len(letters), 300)]) + "\n")
	}
	return b.String()
}

// repeatCommand returns a shell command that runs go test with the same settings.
func repeatCommand(environment, flags []string) string {
	var words []string
	for _, variable := range environment {
		if name, value, _ := strings.Cut(variable, "="); setting.MatchString(variable) {
			words = append(words, name+"="+quote(strings.TrimSpace(value)))
		}
	}
	words = append(words, "go", "test")
	for _, flag := range flags {
		words = append(words, quote(flag))
	}
	return strings.Join(words, " ")
}

// command completes the result of repeatCommand for this test.
func (res *result) command(repeat string) string {
	if res.name != "" {
		repeat += " -run " + quote("^"+strings.ReplaceAll(regexp.QuoteMeta(res.name), "/", "$/^")+"$")
	}
	return repeat + " " + res.dir
}

func quote(word string) string {
	if shellWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
