package docs_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/protocol/problem"
)

const codesHead = `# Errors

<!-- Generated. After a change run: go test ./docs/test -run TestReference -update -->

## Error codes

HTTP errors have the format of RFC 9457, with the ` + "`code`" + ` as a field. ` + "`chat/me/error`" + ` has the same codes. PUBACK, SUBACK and CONNACK are
the reason codes of MQTT 5. A CONNACK of MQTT 3.1.1 has 3 (unavailable), 4 (bad login) or 5 (not authorised). **Retry** means that the
same request can succeed later, in ` + "`retry_after`" + ` seconds if that is given. A fault of the broker has the code ` + "`internal`" + ` and the status 500.
A CONNACK of MQTT 5 names these errors in its user property ` + "`code`" + `.

| code | HTTP | PUBACK | SUBACK | CONNACK | retry | |
|---|---|---|---|---|---|---|
`

const metricsHead = `# Metrics

<!-- Generated. After a change run: go test ./docs/test -run TestReference -update -->

` + "`/metrics`" + ` on the ops listener also has the metrics of the Go runtime and the process. ` + "`madang_cluster_node_differs`" + ` exists only while the
data of a node differs from that of the majority.

| metric | type | |
|---|---|---|
`

const exitsHead = `
## Exit codes

| code | |
|---|---|
| 0 | success |
| 1 | failure; a service manager may start the node again |
| 2 | wrong arguments |
| 78 | an operator must act: the configuration is invalid, or the node cannot be part of its cluster |
`

// TestReference checks that docs/reference has all calls, error codes and metrics of the program.
func TestReference(t *testing.T) {
	n := testcluster.Start(t, testcluster.Options{
		File: withWebhook(t), Set: []string{"push.contact=mailto:ops@example.com"},
	})
	doc := readOpenAPI(t, n)
	checkCallPages(t, doc, allCalls(t, n, doc))
	checkGenerated(t, "reference/errors.md", errorsPage())
	checkGenerated(t, "reference/metrics.md", metricsPage(string(get(t, "http://"+n.Addr("ops")+"/metrics"))))
}

// withWebhook returns a configuration with a webhook, so that the node has its metrics.
func withWebhook(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	secret, file := filepath.Join(dir, "secret"), filepath.Join(dir, "madang.yaml")
	yaml := fmt.Sprintf("webhooks:\n  - {name: push, url: 'http://127.0.0.1:1/', secret_file: %s, allow_private: true}\n", secret)
	for path, text := range map[string]string{
		secret: "whsec_" + base64.StdEncoding.EncodeToString(make([]byte, 32)), file: yaml,
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return file
}

func errorsPage() []byte {
	page := bytes.NewBufferString(codesHead)
	for _, c := range problem.Codes() {
		fmt.Fprintf(page, "| `%s` | %d | 0x%02X | 0x%02X | 0x%02X | %s | %s |\n",
			c, c.Status(), c.Reason(), c.SubackReason(), c.ConnackReason(), yesIf(c.Retry()), c.Title())
	}
	page.WriteString(exitsHead)
	return page.Bytes()
}

var metricHelp = regexp.MustCompile(`(?m)^# HELP (madang_\w+) (.*)\n# TYPE \w+ (\w+)$`)

func metricsPage(metrics string) []byte {
	page := bytes.NewBufferString(metricsHead)
	for _, m := range metricHelp.FindAllStringSubmatch(metrics, -1) {
		fmt.Fprintf(page, "| `%s` | %s | %s |\n", m[1], m[3], m[2])
	}
	return page.Bytes()
}
