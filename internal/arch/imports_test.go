//go:build real

package arch

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/madang-chat/madang"

// pkg contains the output of go list for one package of this module.
type pkg struct {
	ImportPath string
	Doc        string
	Imports    []string // without the imports of test files
	GoFiles    []string
}

// path returns the import path without the module.
func (p *pkg) path() string { return strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, module), "/") }

// forTests reports whether the package serves only tests: it is in internal/test, or its name starts or ends with
// "test". Such a package may import any other.
func (p *pkg) forTests() bool {
	if under(p.path(), []string{"internal/test"}) {
		return true
	}
	name := p.ImportPath[strings.LastIndexByte(p.ImportPath, '/')+1:]
	return strings.HasSuffix(name, "test") || strings.HasPrefix(name, "test")
}

func list(t *testing.T) []*pkg {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Doc,Imports,GoFiles", module+"/...")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	var all []*pkg
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		p := new(pkg)
		if err := dec.Decode(p); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
}

// leaves lists the small helpers that every package may import. A leaf imports no other package of this module.
var leaves = []string{"internal/backoff", "internal/disk", "internal/leading", "internal/lru", "internal/wakeup"}

// own lists the packages of this module that the packages of a tree may import besides their own tree and the leaves.
// The test fails for a package without a row, so that each new package needs a decision.
var own = []struct {
	tree string
	may  []string
	why  string
}{
	{
		"chat/files/blob",
		[]string{"cluster", "storage", "internal/clock", "storage/owner"},
		"it moves and keeps bytes, and knows nothing of rights",
	},
	{"storage/owner", []string{"storage", "internal/clock"}, "files and backups share its markers"},
	{"chat/files/s3", []string{"internal/clock", "internal/textfile"}, "it moves objects, and knows nothing of their records"},
	{"chat/files/archive", []string{"cluster", "chat/files/blob", "chat/files/picture", "hooks", "storage"}, "it joins the bytes with exports and backups"},
	{"chat/files/container", nil, "a leaf: it reads and copies bytes"},
	{"chat/files/picture", nil, "a leaf: the child process runs as soon as this package is initialised"},
	{"files", []string{"hooks", "storage", "internal/clock", "internal/panics", "internal/text", "internal/turns"}, "the rules of files stand on those of chat, and know neither raft nor MQTT"},
	{"storage", []string{"internal/clock", "internal/logentry", "internal/small", "internal/text", "internal/wildcard", "internal/wire"}, "a leaf: what is applied must not depend on who asked"},
	{"cluster/peer", []string{"cluster/link", "internal/clock"}, "it works without raft, and so without a majority"},
	{"cluster", []string{"internal/clock", "internal/histogram", "internal/logentry", "internal/textfile", "internal/trace"}, "a leaf: it moves bytes and knows nothing of chat"},
	{"hooks", []string{"storage", "internal/clock", "protocol/logs", "internal/panics", "internal/text", "internal/textfile", "internal/turns", "internal/wildcard"}, "the rules of chat are tested without raft, MQTT and sockets"},
	{
		"broker",
		[]string{
			"hooks", "storage", "internal/clock", "internal/histogram", "protocol/logs", "internal/memory",
			"internal/panics", "internal/small", "internal/textfile", "internal/trace", "internal/turns",
			"internal/wildcard", "internal/wire",
		},
		"delivery sees the store and the rules, never the cluster",
	},
	{"api", []string{"files", "hooks", "storage", "internal/clock", "internal/histogram", "protocol/logs", "internal/panics", "internal/textfile", "internal/turns"}, "HTTP stands beside the broker, over the same interfaces"},
	{"internal/disk/vfsdisk", nil, "it is apart from internal/disk, so that cluster needs no Pebble"},
	{"internal/version", nil, "it has only a number"},
	{"internal/clock", nil, "every package imports it"},
	{"internal/cgroup", nil, "it only reads files of the system"},
	{"internal/memory", []string{"internal/cgroup", "internal/clock"}, "it knows only the runtime and system limits"},
	{"internal/gcpace", []string{"internal/clock"}, "it knows only the Go runtime"},
	{"internal/trace", []string{"internal/clock"}, "each package on the way of a message imports it"},
	{"protocol/logs", []string{"protocol/identity", "protocol/limit", "protocol/problem", "internal/clock", "internal/text"}, "whatever records an event imports it"},
	{"internal/histogram", nil, "each package that times its work imports it"},
	{"internal/panics", nil, "whatever recovers a panic imports it"},
	{"internal/logentry", nil, "storage and cluster share it, and nothing else"},
	{"internal/small", nil, "delivery, presence and the store share it"},
	{"internal/turns", []string{"internal/clock", "internal/lru"}, "whatever queues the jobs of clients imports it"},
	{"internal/text", nil, "names, searches, reactions and mentions agree on what is the same text"},
	{"internal/wildcard", nil, "store, rules and delivery agree on which topics a filter matches"},
	{"internal/wire", nil, "the forms of commands and records have one codec"},
	{"internal/textfile", nil, "whatever reads text that people write imports it"},
	{"node/config", []string{"internal/textfile"}, "what a value means to a package is decided where the packages are wired"},
	{"web", nil, "it serves built files and knows nothing of the node"},
	{"node/acme", []string{"hooks/outbound", "internal/clock"}, "it writes a certificate, and knows no listener"},
	{"node/smtp", []string{"hooks/outbound", "node/config", "internal/textfile"}, "alerts and support desks share it"},
	{"cmd/slack", []string{"hooks", "storage", "internal/clock", "internal/text", "internal/textfile"}, "it turns an export into lines, and makes no request"},
	{"node/alert", []string{"hooks/outbound", "hooks/webhook", "internal/clock", "node/config", "node/smtp", "internal/text"}, "it must work when the log and the store do not"},
	{
		"node/backup",
		[]string{"cluster", "chat/files/archive", "storage", "internal/clock", "internal/logentry", "storage/owner"},
		"it copies log, store and files, and knows nothing of clients",
	},
	{
		"node/shard",
		[]string{
			"cluster", "chat/files/archive", "chat/files/blob", "hooks", "storage", "node/backup", "internal/clock",
			"internal/disk/vfsdisk", "storage/owner",
		},
		"it moves a namespace, and knows nothing of connections",
	},
	{"node/retention", []string{"hooks", "storage", "node/config"}, "its calls take the units of the settings"},
	{"node/inspect", []string{"broker", "cluster/peer", "hooks", "storage", "internal/clock", "protocol/logs"}, "it joins the clients of all nodes for admins"},
	{"node/app", []string{""}, "it builds a whole node, so that the command and the tests build the same one"},
	{"cmd/bench", []string{"internal/clock"}, "it measures any broker from outside"},
	{"lab/chatload", []string{"internal/clock", "cmd/bench"}, "it measures chat servers from outside"},
	{"lab/peers", []string{"internal/clock", "lab/chatload"}, "it runs brokers side by side"},
	{"cmd/fill", []string{"storage", "internal/logentry"}, "it writes a store as the log would"},
	{"internal/arch", nil, "it looks at the others from outside"},
	{"cmd/cli", []string{""}, "the commands use every part"},
	{"internal/stdlog", nil, "its imports decide when it is initialised"},
	{"", []string{"hooks", "cmd/cli", "node/config", "internal/stdlog"}, "it names what other modules may use"},
	{"cmd", []string{"cmd/cli"}, "it has only main"},
	{"deploy", []string{"node/config"}, "its tests read the example configuration as serve does"},
}

func TestOwnImports(t *testing.T) {
	for _, p := range list(t) {
		if len(p.GoFiles) == 0 || p.forTests() {
			continue
		}
		if slices.Contains(leaves, p.path()) {
			if slices.ContainsFunc(p.Imports, func(imp string) bool { return strings.HasPrefix(imp, module) }) {
				t.Errorf("%s is a leaf, and must import no package of this module", p.path())
			}
			continue
		}
		i := slices.IndexFunc(own, func(r struct {
			tree string
			may  []string
			why  string
		},
		) bool {
			return under(p.path(), []string{r.tree})
		})
		if i < 0 {
			t.Errorf("%s stands in no row of the table: decide what it may import, and why", p.ImportPath)
			continue
		}
		row := own[i]
		for _, imp := range p.Imports {
			to, ours := strings.CutPrefix(imp, module+"/")
			if !ours || slices.Contains(leaves, to) {
				continue
			}
			if under(to, []string{row.tree}) || slices.Contains(row.may, "") || under(to, row.may) {
				continue
			}
			t.Errorf("%s imports %s; %s may import %v only: %s", p.path(), to, row.tree, row.may, row.why)
		}
	}
}

// inner lists packages that only some packages outside tests may import, although a row of own names their tree.
var inner = []struct {
	path string
	by   []string
	why  string
}{
	{"storage/leader", []string{"node/app"}, "the work of the leader begins and ends with the node; nobody calls it"},
	{"broker/frame", []string{"broker", "broker/delivery", "broker/plain"}, "it writes packets to clients"},
	{"broker/plain", []string{"broker", "broker/delivery"}, "only the broker has connections to deliver to"},
	{"broker/live", []string{"broker", "broker/delivery"}, "only the broker has clients that send live values"},
	{"broker/delivery", []string{"broker"}, "only the broker has connections to deliver to"},
	{"broker/gate", []string{"broker", "broker/transport"}, "a connection waits there when it starts and when it ends"},
	{"lab/chatload", []string{"lab/peers"}, "the binary needs no client for other chat servers"},
}

func TestInnerPackages(t *testing.T) {
	all := list(t)
	for _, row := range inner {
		if !slices.ContainsFunc(all, func(p *pkg) bool { return p.path() == row.path }) {
			t.Errorf("there is no %s", row.path)
		}
		for _, p := range all {
			if !p.forTests() && slices.Contains(p.Imports, module+"/"+row.path) && !slices.Contains(row.by, p.path()) {
				t.Errorf("%s imports %s, which only %v may: %s", p.path(), row.path, row.by, row.why)
			}
		}
	}
}

// TestBinaryHasNoClientOfOtherServers checks that no chain of imports leads from the command to package chatload.
func TestBinaryHasNoClientOfOtherServers(t *testing.T) {
	imports := map[string][]string{}
	for _, p := range list(t) {
		imports[p.ImportPath] = p.Imports
	}
	linked := []string{module + "/cmd/madang"}
	for i := 0; i < len(linked); i++ {
		for _, imp := range imports[linked[i]] {
			if imp == module+"/internal/lab/chatload" {
				t.Errorf("cmd/madang depends on %s through %s", imp, linked[i])
			}
			if !slices.Contains(linked, imp) {
				linked = append(linked, imp)
			}
		}
	}
	if !slices.Contains(linked, module+"/internal/lab/bench") {
		t.Error("the search did not reach cmd/bench, which the command imports through cmd/cli")
	}
}

// TestHooksIsBelowItsUsers checks that the packages which apply the rules or implement a hook can import package hooks.
func TestHooksIsBelowItsUsers(t *testing.T) {
	below := []string{"protocol/identity", "protocol/limit", "protocol/problem", "protocol/topic", "protocol/envelope"}
	for _, p := range list(t) {
		if p.forTests() || p.path() != "hooks" && !slices.Contains(below, p.path()) {
			continue
		}
		for _, imp := range p.Imports {
			to := strings.TrimPrefix(imp, module+"/")
			if under(to, []string{"hooks"}) && !slices.Contains(below, to) {
				t.Errorf("%s imports %s; of the tree hooks it may import %v only", p.path(), to, below)
			}
		}
	}
}

// features lists the upper layer of the tree hooks, as hooks/doc.go does. Its other packages are rules.
var features = []string{
	"chat/accounts", "chat/calls", "chat/cdn", "chat/markdown", "chat/publish", "chat/push",
	"chat/reports", "chat/sso", "chat/stream", "chat/support", "chat/transfer", "chat/unread",
}

func TestNoRuleImportsAFeature(t *testing.T) {
	for _, p := range list(t) {
		isRule := under(p.path(), []string{"hooks"}) && !under(p.path(), features)
		if !isRule || p.forTests() {
			continue
		}
		for _, imp := range p.Imports {
			if to := strings.TrimPrefix(imp, module+"/"); under(to, features) {
				t.Errorf("the rule %s imports the feature %s; move the shared code into a rule", p.path(), to)
			}
		}
	}
}

// foreign lists the trees that may import a library with a large effect on the structure. All packages may import
// other libraries. The first row whose prefix matches an import applies.
var foreign = []struct {
	library string
	only    []string
	why     string
}{
	{
		"github.com/mochi-mqtt/server/v2/packets",
		[]string{"broker"},
		"only the codec is used, and only where packets are read and written",
	},
	{
		"github.com/mochi-mqtt/server",
		[]string{"lab/peers"},
		"sessions and delivery are ours; its server half loses and stalls messages. It is one of those we are measured against",
	},
	{"github.com/hashicorp/raft", []string{"cluster", "cmd/cli"}, "the log is seen as bytes in, bytes out"},
	{
		"github.com/cockroachdb/pebble/v2/vfs",
		[]string{"storage", "cmd/cli", "node/app", "node/backup", "internal/disk/vfsdisk"},
		"few read the files of the store",
	},
	{"github.com/cockroachdb/pebble", []string{"storage", "cmd/cli", "node/app"}, "keys and batches are drawn in one place"},
	{"github.com/danielgtaylor/huma", []string{"api", "cmd/cli"}, "HTTP ends in api"},
	{
		"github.com/prometheus/procfs",
		[]string{"cmd/bench", "lab/chatload"},
		"what a process has used is read where a broker is measured",
	},
	{"github.com/prometheus", []string{"api", "broker", "cluster", "cmd/cli", "hooks", "node/app"}, "storage reports figures as values"},
	{"github.com/wneessen/go-mail", []string{"node/alert", "node/smtp"}, "the rules of a desk know no mail server"},
	{"github.com/mholt/acmez", []string{"node/acme"}, "listeners see only a file"},
	{"filippo.io/age", []string{"node/backup"}, "other packages see only a Target"},
	{"github.com/minio/minio-go", []string{"chat/files/s3"}, "it is used only with static credentials"},
	{"golang.org/x/image", []string{"chat/files/picture"}, "only the child process decodes pictures"},
	{"github.com/spf13/cobra", []string{"cmd/cli"}, "flags end in the commands"},
	{"go.yaml.in/yaml/v3", []string{"node/config", "api"}, "there is one reader of the configuration, and one document of topics"},
	{
		"github.com/eclipse/paho",
		[]string{"cmd/cli/pubsub", "lab/chatload"},
		"client libraries are for tests, for pub and sub, and for the comparison with chat servers",
	},
}

func TestForeignImports(t *testing.T) {
	for _, p := range list(t) {
		if p.forTests() {
			continue
		}
		for _, imp := range p.Imports {
			for _, row := range foreign {
				if !strings.HasPrefix(imp, row.library) {
					continue
				}
				if !under(p.path(), row.only) {
					t.Errorf("%s imports %s, which only %v may: %s", p.path(), imp, row.only, row.why)
				}
				break
			}
		}
	}
}

// TestTestPackagesStayInTests checks that only tests and test packages import test packages. The imports of test
// files are not checked.
func TestTestPackagesStayInTests(t *testing.T) {
	all := list(t)
	for _, p := range all {
		for _, q := range all {
			if q.forTests() && !p.forTests() && slices.Contains(p.Imports, q.ImportPath) {
				t.Errorf("%s imports %s outside its tests", p.path(), q.path())
			}
		}
	}
}

func TestPackagesHaveDoc(t *testing.T) {
	for _, p := range list(t) {
		if len(p.GoFiles) > 0 && p.Doc == "" {
			t.Errorf("%s has no doc comment", p.ImportPath)
		}
	}
}
