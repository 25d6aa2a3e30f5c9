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

// ownImports returns the imports from this module, without its name.
func (p *pkg) ownImports() (paths []string) {
	for _, imp := range p.Imports {
		if to, isOurs := strings.CutPrefix(imp, module); isOurs {
			paths = append(paths, strings.TrimPrefix(to, "/"))
		}
	}
	return paths
}

// layers lists the top-level folders from top to bottom, as CONTRIBUTING.md draws them. "" is the root package.
var layers = []string{
	"examples", "lab", "deploy", "", "cmd", "node", "web", "api", "broker", "chat", "hooks", "protocol", "storage",
	"cluster",
	"internal",
}

// layerOf returns the index of a package's folder in layers, or -1.
func layerOf(path string) int {
	folder, _, _ := strings.Cut(path, "/")
	return slices.Index(layers, folder)
}

func TestNoImportGoesUpwards(t *testing.T) {
	for _, p := range list(t) {
		if len(p.GoFiles) == 0 || p.forTests() || p.path() == "cmd/madang" {
			continue
		}
		if layerOf(p.path()) < 0 {
			t.Errorf("%s is in a new top-level folder; add that to layers and to CONTRIBUTING.md", p.path())
		}
		for _, to := range p.ownImports() {
			if layerOf(to) < layerOf(p.path()) {
				t.Errorf("%s imports %q from a higher folder; move the shared code down, or pass in a function", p.path(), to)
			}
		}
	}
}

// leaves lists packages that import no other package of this module.
var leaves = map[string]string{
	"chat/files/container": "it only reads and copies bytes",
	"chat/files/picture":   "its child process runs as soon as the package is initialised",
}

// limited lists the trees that may import less than the order of layers allows. Each may also import its own tree and
// internal. The first row that matches a package applies.
var limited = []struct {
	tree, may string // may has trees, separated by spaces
	why       string
}{
	{"web", "", "it serves built files and knows nothing of the node"},
	{"storage", "", "what is applied must not depend on raft, or on who asked"},
	{"cluster/peer", "cluster/link", "it works without raft, and so without a majority"},
	{"protocol/logs", "protocol", "whatever records an event imports it"},
	{"protocol", "storage/command", "it describes what clients see, and reads no state"},
	{"hooks", "protocol storage", "hooks and their rules are tested without raft"},
	{"chat/rpc", "hooks protocol", "it serves calls, and implements none"},
	{"chat/files/blob", "cluster storage", "it moves and keeps bytes, and knows nothing of rights"},
	{"chat/files/s3", "", "it moves objects, and knows nothing of their records"},
	{"chat/files/archive", "chat cluster protocol storage", "it joins the bytes with exports and backups"},
	{"chat", "hooks protocol storage", "features are tested without raft"},
	{"broker", "chat hooks protocol storage", "delivery sees the store and the rules, never the cluster"},
	{"api", "chat hooks protocol storage", "HTTP stands beside the broker, over the same interfaces"},
	{"node/config", "protocol/limit", "what a value means to a package is decided where the packages are wired"},
	{"node/acme", "hooks/outbound", "it writes a certificate, and knows no listener"},
	{"node/smtp", "hooks/outbound node/config", "alerts and support desks share it"},
	{"node/alert", "hooks/outbound hooks/webhook node/config node/smtp", "it must work when the log and the store do not"},
	{"node/backup", "chat/files/archive cluster storage", "it copies log, store and files, and knows nothing of clients"},
	{"node/tenants", "chat cluster/peer hooks protocol storage", "it is given the number of connections, and knows none"},
	{"node/shard", "chat cluster hooks node/backup node/tenants protocol storage", "a move knows nothing of connections"},
	{"node/retention", "chat hooks node/config protocol storage", "its calls take the units of the settings"},
	{"node/inspect", "broker chat cluster/peer hooks protocol storage", "it joins the clients of all nodes for admins"},
	{"cmd/bench", "", "it measures any broker from outside"},
	{"cmd/fill", "storage", "it writes a store as the log would"},
	{"cmd/slack", "chat hooks protocol storage", "it turns an export into lines, and makes no request"},
	{"lab", "cmd/bench", "it measures servers from outside"},
}

func TestOwnImports(t *testing.T) {
	for _, p := range list(t) {
		if why := leaves[p.path()]; why != "" && len(p.ownImports()) > 0 {
			t.Errorf("%s imports %v, but must be a leaf: %s", p.path(), p.ownImports(), why)
		}
		for _, row := range limited {
			if p.forTests() || !under(p.path(), []string{row.tree}) {
				continue
			}
			may := append(strings.Fields(row.may), row.tree, "internal")
			for _, to := range p.ownImports() {
				if !under(to, may) {
					t.Errorf("%s imports %s; it may import only %v: %s", p.path(), to, may, row.why)
				}
			}
			break
		}
	}
}

// inner lists packages that only some packages outside tests may import, although the order of layers would allow more.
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

// TestHooksIsBelowItsUsers checks that the packages which implement a hook can import package hooks.
func TestHooksIsBelowItsUsers(t *testing.T) {
	for _, p := range list(t) {
		for _, to := range p.ownImports() {
			if p.path() == "hooks" && !under(to, []string{"internal"}) {
				t.Errorf("hooks imports %s, but must contain only the interfaces", to)
			}
		}
	}
}

// TestBinaryHasNoLab checks what the order of layers leaves open, since cmd/madang may import any folder.
func TestBinaryHasNoLab(t *testing.T) {
	for _, p := range list(t) {
		for _, to := range p.ownImports() {
			if p.path() == "cmd/madang" && under(to, []string{"lab"}) {
				t.Errorf("cmd/madang imports %s, which does not belong in the binary", to)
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
	{"github.com/prometheus", []string{"api", "broker", "cluster", "cmd/cli", "chat", "hooks", "node/app"}, "storage reports figures as values"},
	{"github.com/wneessen/go-mail", []string{"node/alert", "node/smtp"}, "the rules of a desk know no mail server"},
	{"github.com/mholt/acmez", []string{"node/acme"}, "listeners see only a file"},
	{"filippo.io/age", []string{"node/backup"}, "other packages see only a Target"},
	{"github.com/minio/minio-go", []string{"chat/files/s3"}, "it is used only with static credentials"},
	{"golang.org/x/image", []string{"chat/files/picture"}, "only the child process decodes pictures"},
	{"container/heap", []string{"internal/priority"}, "priority.Queue is the one adapter"},
	{"github.com/spf13/cobra", []string{"cmd/cli"}, "flags end in the commands"},
	{"go.yaml.in/yaml/v3", []string{"node/config", "api"}, "there is one reader of the configuration, and one document of topics"},
	{
		"github.com/eclipse/paho",
		[]string{"cmd/cli/pubsub", "examples", "lab/chatload"},
		"client libraries are for tests, examples, pub and sub, and for the comparison with chat servers",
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
