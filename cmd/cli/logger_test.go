package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"unicode"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/logs"
)

// forgeries are client ids that try to forge a log record, to end or rewrite a line on a terminal, or to hide text.
var forgeries = []string{
	"a\nlevel=ERROR msg=owned", "a\r\nlevel=ERROR msg=owned", `a" level=ERROR msg="owned`, "a level=ERROR msg=owned",
	`a","level":"ERROR","msg":"owned`, "a\n" + `{"level":"ERROR","msg":"owned"}`,
	"a\x1b[2K\x1b[1Glevel=ERROR msg=owned", "a\u009b2Klevel=ERROR msg=owned", "a\u2028level=ERROR msg=owned", "a\u2029level=ERROR msg=owned",
	"a\u0085level=ERROR msg=owned", "a\x0b\x0clevel=ERROR", "a\x1clevel=ERROR", "a\u202eREVE", "a\x7f\x08\x08b", "a\u200b\ufeffb", "a\U000e0041b",
	"a=b", "\\u000alevel=ERROR", "a\\nlevel=ERROR",
}

// record is a parsed line of the log.
type record map[string]string

// readLog parses a log. It reports every character that could mislead a terminal or a program that reads lines.
func readLog(t *testing.T, format, text string) (records []record) {
	t.Helper()
	if text != "" && !strings.HasSuffix(text, "\n") {
		t.Errorf("the last record has no end: %q", text[max(0, len(text)-100):])
	}
	for line := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		for _, r := range line {
			if !unicode.IsPrint(r) || r == unicode.ReplacementChar && format == "text" {
				t.Errorf("a line holds %U: %q", r, line)
			}
		}
		read := readText
		if format == "json" {
			read = readJSON
		}
		rec, err := read(line)
		if err != nil || rec["time"] == "" || rec["level"] == "" || rec["msg"] == "" {
			t.Errorf("no record: %v: %s", err, line)
		}
		records = append(records, rec)
	}
	return records
}

var errTwice = errors.New("a key is there twice")

// readText parses a line of key=value pairs.
func readText(line string) (record, error) {
	rec := record{}
	for line != "" {
		key, rest, found := strings.Cut(line, "=")
		if !found || strings.ContainsAny(key, ` "`) {
			return rec, errors.New("no key=value")
		}
		var value string
		if strings.HasPrefix(rest, `"`) {
			quoted, err := strconv.QuotedPrefix(rest)
			if err != nil {
				return rec, err
			}
			if value, err = strconv.Unquote(quoted); err != nil {
				return rec, err
			}
			if rest = rest[len(quoted):]; rest != "" && rest[0] != ' ' {
				return rec, errors.New("something behind a quoted value")
			}
			line = strings.TrimPrefix(rest, " ")
		} else {
			value, line, _ = strings.Cut(rest, " ")
		}
		if _, twice := rec[key]; twice {
			return rec, errTwice
		}
		rec[key] = value
	}
	return rec, nil
}

// readJSON parses a line with one JSON object, in which each key appears once.
func readJSON(line string) (record, error) {
	rec := record{}
	d := json.NewDecoder(strings.NewReader(line))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return rec, errors.New("no object")
	}
	for d.More() {
		key, err := d.Token()
		if err != nil {
			return rec, err
		}
		var v any
		if err := d.Decode(&v); err != nil {
			return rec, err
		}
		name, _ := key.(string)
		if _, twice := rec[name]; twice {
			return rec, errTwice
		}
		if s, ok := v.(string); ok {
			rec[name] = s
		} else {
			rec[name] = "-"
		}
	}
	if _, err := d.Token(); err != nil {
		return rec, err
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return rec, errors.New("something behind the object")
	}
	return rec, nil
}

// TestLogRecordsStayOneLine checks that every record is one line in both formats, and that its values can be read back
// unchanged.
func TestLogRecordsStayOneLine(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		for _, evil := range forgeries {
			var out bytes.Buffer
			log := logs.New(&out, logs.Options{Format: format, Level: slog.LevelDebug, Node: "n1"})
			log.Info("a client", "user", evil, "err", errors.New(evil), "list", []string{evil}, "raw", []byte(evil))
			log.With(slog.Group("g", slog.String("in", evil))).Debug(evil) //nolint:sloglint // like text from a client
			log.Close()
			records := readLog(t, format, out.String())
			if len(records) != 2 {
				t.Fatalf("%s: %q made %d records:\n%s", format, evil, len(records), out.String())
			}
			if got := records[0]; got["level"] != "INFO" || got["user"] != evil || got["err"] != evil {
				t.Errorf("%s: %q is read as %v", format, evil, got)
			}
			if got := records[1]; got["level"] != "DEBUG" || got["msg"] != evil {
				t.Errorf("%s: %q is read as %v", format, evil, got)
			}
		}
	}
}

// TestJSONLogHasOnlyJSON checks the whole output of a node from its start to its stop, and that of a start that fails.
func TestJSONLogHasOnlyJSON(t *testing.T) {
	t.Parallel()
	serve := func(ctx context.Context, out io.Writer, more ...string) int {
		args := append([]string{"--dev", "--set", "log.format=json", "--set", "log.level=debug"}, more...)
		return Program{}.Run(ctx, nodeArgs(t.TempDir(), args...), nil, out, out)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	out, code := newOutput(), make(chan int, 1)
	go func() { code <- serve(ctx, out, "--set", "listeners.web.trusted_proxies=192.0.2.1") }()
	sim.Eventually(t, "the node is ready", func() bool { return strings.Contains(out.String(), logs.NodeReady) })
	stop()
	if got := <-code; got != shell.ExitOK {
		t.Errorf("exit code %d", got)
	}
	if got := serve(t.Context(), out, "--set", "auth.users_file="+t.TempDir()+"/none"); got != shell.ExitConfig {
		t.Errorf("exit code %d without the users file", got)
	}
	for _, r := range readLog(t, "json", out.String()) {
		if r["node"] == "" {
			t.Errorf("no node in %v", r)
		}
	}
	for _, want := range []string{"the node listens", "listeners.web.advertise", logs.NodeStopping, "the node ends with an error"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the log lacks %q", want)
		}
	}
}
