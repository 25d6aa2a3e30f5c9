//go:build real

package frozen

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
)

// gather asks a binary, built from source, for everything that users depend on.
// Each row has the form "name = value".
func gather(t *testing.T, binary, source string) map[string][]string {
	t.Helper()
	n := process.Start(t, binary, t.TempDir(), "--config", "testdata/webhooks.yaml")
	sim.Eventually(t, "the node has counted its store", func() bool { // some metrics are missing before
		return bytes.Contains(n.Get("http://"+n.Ops+"/metrics"), []byte("\nmadang_rooms "))
	})
	return map[string][]string{
		"commands": commands(t, binary),
		"exits":    exits(t, binary),
		"keys":     append(keys(t, binary), keysOfLists(t, source)...),
		"metrics":  metrics(n.Get("http://" + n.Ops + "/metrics")),
		"http":     document(t, n.Get("http://"+n.Web+"/api/openapi.json")),
		"mqtt":     document(t, n.Get("http://"+n.Web+"/api/asyncapi.json")),
		"rpc":      calls(t, n),
		"lib":      library(t, n, source),
		"pages":    pages(t, n),
	}
}

// exportedName finds the names in the export statement of a module. The bundler's own names have one or two letters.
var exportedName = regexp.MustCompile(`([\w$]{3,})[,}]`)

// library lists the files that a node serves under /lib/, with their media types and the names that they export.
func library(t *testing.T, n *process.Node, source string) (rows []string) {
	files, err := os.ReadDir(filepath.Join(source, "web", "dist", "lib"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		// A directory has parts that only the node's own modules import, and a compressed copy has no address.
		if f.IsDir() || filepath.Ext(f.Name()) == ".br" {
			continue
		}
		path := "/lib/" + f.Name()
		rows = append(rows, path+" = "+mediaType(t, n, path))
		text := string(n.Get("http://" + n.Web + path))
		if i := strings.LastIndex(text, "export{"); i >= 0 {
			for _, name := range exportedName.FindAllStringSubmatch(text[i:], -1) {
				rows = append(rows, path+" exports = "+name[1])
			}
		}
	}
	return rows
}

// mediaType returns the media type of a file that the node serves, or else the status of its answer.
func mediaType(t *testing.T, n *process.Node, path string) string {
	response, err := webtest.Client.Head("http://" + n.Web + path)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return response.Status
	}
	kind, _, _ := strings.Cut(response.Header.Get("Content-Type"), ";")
	return kind
}

var cssProperty = regexp.MustCompile(`var\((--madang-[a-z-]+)`)

// pages lists the addresses that sites, bookmarks and installed apps contain, and the CSS properties of the element.
func pages(t *testing.T, n *process.Node) (rows []string) {
	for _, path := range []string{
		"/chat/", "/chat/worker.js", "/chat/manifest.webmanifest", "/console/", "/examples/board/", "/support/loader.js",
		"/support/panel/?desk=shop", "/support/inbox/", "/support/inbox/worker.js", "/support/inbox/manifest.webmanifest",
	} {
		rows = append(rows, path+" = "+mediaType(t, n, path))
	}
	for _, m := range cssProperty.FindAllSubmatch(n.Get("http://"+n.Web+"/lib/element.js"), -1) {
		rows = append(rows, "<madang-chat> CSS property = "+string(m[1]))
	}
	return rows
}

var (
	commandLine = regexp.MustCompile(`(?m)^  ([a-z-]+) +\S`)
	flagLine    = regexp.MustCompile(
		`(?m)^ +(?:-(\w), )?--([\w-]+)(?:\[=true\|false])?(?: (\S+))?(?:  +.*?(?: \(default (".*"|\S+)\))?)?$`)
)

// commands lists the commands of the binary with their flags, as the help prints them.
func commands(t *testing.T, binary string, path ...string) (rows []string) {
	out, err := exec.CommandContext(t.Context(), binary, append(path, "--help")...).Output()
	if err != nil {
		t.Fatalf("%s --help: %v", path, err)
	}
	command := strings.Join(append([]string{"madang"}, path...), " ")
	rows = append(rows, command)
	_, flags, _ := strings.Cut(string(out), "\nFlags:\n")
	for _, f := range flagLine.FindAllStringSubmatch(flags, -1) {
		row := command + " --" + f[2]
		if f[3] != "" {
			row += " = " + cmp.Or(f[4], "any value") // f[3] is a part of the description
		}
		rows = append(rows, row)
		if f[1] != "" {
			rows = append(rows, fmt.Sprintf("%s -%s = --%s", command, f[1], f[2]))
		}
	}
	_, list, _ := strings.Cut(string(out), "\nAvailable Commands:\n")
	list, _, _ = strings.Cut(list, "\n\n")
	for _, c := range commandLine.FindAllStringSubmatch(list, -1) {
		if c[1] != "help" {
			rows = append(rows, commands(t, binary, append(slices.Clone(path), c[1])...)...)
		}
	}
	return rows
}

// exits lists exit codes of commands that scripts run. The server that they call ends each connection.
func exits(t *testing.T, binary string) (rows []string) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	go func() {
		for {
			conn, err := server.Accept()
			if err != nil {
				return
			}
			_, _ = conn.Read(make([]byte, 1))
			_ = conn.Close()
		}
	}()
	_, port, err := net.SplitHostPort(server.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir() // Unlike the repository, it hides the webhook's secret from other users.
	if err := os.CopyFS(dir+"/testdata", os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"",
		"version",
		"no-such-command",
		"config --no-such-flag",
		"config --check --dev",
		"config --check --config testdata/webhooks.yaml",
		"config --check --config testdata/missing.yaml",
		"config --check --set limits.message=lots",
		"config --check --set no.such.key=1",
		"pub -p PORT",
		"pub -p PORT -t chat/rooms/r/send -m hello",
		"sub -p PORT -t chat/#",
		"room list --server http://127.0.0.1:PORT --token x",
		"cluster status --server http://127.0.0.1:PORT --token x",
		"verify --data-dir testdata/missing",
		"restore testdata/missing --data-dir testdata/missing",
	} {
		cmd := exec.CommandContext(t.Context(), binary, strings.Fields(strings.ReplaceAll(line, "PORT", port))...)
		cmd.Dir = dir
		if err := cmd.Run(); cmd.ProcessState == nil {
			t.Fatal(err)
		}
		rows = append(rows, fmt.Sprintf("madang %s = %d", line, cmd.ProcessState.ExitCode()))
	}
	return rows
}

var keyLine = regexp.MustCompile(`(?m)^  (\S+) \((.*?)(?:, default (.*?))?(?:, with --dev (.*?))?\)$`)

// keys lists the keys of the configuration.
func keys(t *testing.T, binary string) (rows []string) {
	out, err := exec.CommandContext(t.Context(), binary, "config", "--keys").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range keyLine.FindAllStringSubmatch(string(out), -1) {
		for kind := range strings.SplitSeq(k[2], "|") {
			rows = append(rows, k[1]+" takes = "+kind)
		}
		rows = append(rows, k[1]+" default = "+cmp.Or(k[3], "none"))
		if k[4] != "" {
			rows = append(rows, k[1]+" with --dev = "+k[4])
		}
	}
	return rows
}

var (
	listKeyRow = regexp.MustCompile("(?m)^\\| `(\\S+\\[]\\S+)` \\| (.*?) \\| (.*?) \\|")
	// The last release, which -update reads, has a section for each key instead. Delete this when it has rows too.
	listKeySection = regexp.MustCompile("(?m)^### `(\\S+\\[]\\S+)`\n(?s:.*?)^\\* Type: (.*)\n\\* Default: (.*)")
)

// keysOfLists lists the keys of webhooks, push providers and desks. Only the generated reference has them.
func keysOfLists(t *testing.T, source string) (rows []string) {
	page, err := os.ReadFile(filepath.Join(source, "docs", "reference", "configuration.md"))
	if err != nil {
		t.Fatal(err)
	}
	text := string(page)
	found := append(listKeyRow.FindAllStringSubmatch(text, -1), listKeySection.FindAllStringSubmatch(text, -1)...)
	for _, k := range found {
		for kind := range strings.SplitSeq(strings.TrimPrefix(k[2], "one of "), ", ") {
			rows = append(rows, k[1]+" takes = "+strings.Trim(kind, "`"))
		}
		rows = append(rows, k[1]+" default = "+strings.Trim(k[3], "`"))
	}
	return rows
}

var (
	typeLine = regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`)
	label    = regexp.MustCompile(`(\w+)="([^"]*)"`)
)

// metrics lists the metrics with their types and labels, without those of the Go runtime.
func metrics(page []byte) (rows []string) {
	for line := range strings.Lines(string(page)) {
		line = strings.TrimSpace(line)
		if m := typeLine.FindStringSubmatch(line); m != nil {
			rows = append(rows, m[1]+" = "+m[2])
			continue
		}
		name, labels, ok := strings.Cut(line, "{")
		if !ok || strings.HasPrefix(line, "#") {
			continue
		}
		for _, l := range label.FindAllStringSubmatch(labels, -1) {
			if name == "madang_build_info" {
				l[2] = "any value" // it differs between builds
			}
			rows = append(rows, fmt.Sprintf("%s label %s = %s", name, l[1], l[2]))
		}
	}
	return slices.DeleteFunc(rows, func(row string) bool { return strings.HasPrefix(row, "go_") })
}

// document lists the values of an OpenAPI or AsyncAPI document, without texts for people.
func document(t *testing.T, text []byte) []string {
	var parsed map[string]any
	if err := json.Unmarshal(text, &parsed); err != nil {
		t.Fatal(err)
	}
	delete(parsed, "info")
	delete(parsed, "servers")
	rows := map[string]bool{}
	flatten("", parsed, rows)
	return slices.Collect(maps.Keys(rows))
}

// frame are the words of the documents that every path would contain.
var frame = []string{"paths", "components", "schemas", "properties", "content", "schema", "application/json"}

func flatten(path string, v any, rows map[string]bool) {
	switch v := v.(type) {
	case map[string]any:
		if len(v) == 0 {
			rows[path] = true
		}
		for k, inner := range v {
			_, text := inner.(string)
			switch {
			case text && slices.Contains([]string{"description", "summary", "title"}, k), k == "examples", k == "example", k == "tags",
				k == "application/problem+json": // every call may fail; the codes are in the schema
			case slices.Contains(frame, k):
				flatten(path, inner, rows)
			default:
				flatten(strings.TrimSpace(path+" "+k), inner, rows)
			}
		}
	case []any: // a set; parameters have a name
		for _, inner := range v {
			object, _ := inner.(map[string]any)
			name, _ := object["name"].(string)
			flatten(strings.TrimSpace(path+" "+name), inner, rows)
		}
	default:
		value := strings.TrimPrefix(strings.TrimPrefix(fmt.Sprint(v), "#/components/schemas/"), "#/")
		rows[path+" = "+value] = true
	}
}

var (
	methodNames = regexp.MustCompile(`there are (.*)\.$`)
	paramNames  = regexp.MustCompile(`unknown field .*; there are (.*)\.$`)
)

// calls lists the methods of me/rpc with their parameters. The node names them when it refuses a call.
func calls(t *testing.T, n *process.Node) (rows []string) {
	c := mqtttest.Dial(t, n.Addresses, mqtttest.Options{User: "admin"})
	defer c.Disconnect()
	c.Subscribe("chat/me/reply")
	ask := func(method string) string {
		c.Publish(mqtttest.Message("chat/me/rpc/"+method, `{"id":"`+method+`","params":{"no_such_parameter":1}}`, 1))
		var reply struct {
			Error struct{ Detail string }
		}
		if err := json.Unmarshal(bytes.TrimSpace(c.Next().Payload), &reply); err != nil {
			t.Fatal(err)
		}
		return reply.Error.Detail
	}
	detail := ask("no.such.method")
	names := methodNames.FindStringSubmatch(detail)
	if names == nil {
		t.Fatalf("the answer to an unknown method names no methods: %s", detail)
	}
	for method := range strings.FieldsSeq(names[1]) {
		rows = append(rows, method)
		detail := ask(method)
		params := paramNames.FindStringSubmatch(detail)
		if params == nil {
			continue
		}
		for param := range strings.FieldsSeq(strings.TrimPrefix(params[1], "none")) {
			rows = append(rows, method+" "+param)
		}
	}
	return rows
}
