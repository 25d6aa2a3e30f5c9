//go:build real && linux

package services

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/storage/since"
)

// operator types the commands of the manual and counts them, once for each machine. Checks do not count.
type operator struct {
	*site
	places    map[string][]string // A comment in a block of the manual names these machines.
	typed     int
	password  string
	nodeLines []string // init has printed these lines, which copy and start each node.
	texts     []string // The room club has these messages.
}

// TestSixTasksOfAnOperator installs the last release on three machines, from the output of today's init. It then
// upgrades the cluster, verifies the backup, rehearses a restore, restores, and replaces a node.
func TestSixTasksOfAnOperator(t *testing.T) {
	o := &operator{site: startSite(t), places: map[string][]string{
		"your computer": {computer}, "each node": nodeHosts, "one node": nodeHosts[:1], "the other nodes": nodeHosts[1:],
		"the new machine": nodeHosts[2:],
	}}
	for _, task := range []func(){o.install, o.upgrade, o.verify, o.drill, o.restore, o.replaceNode} {
		task()
		o.expectWorkingCluster()
	}
	if o.typed > 40 {
		t.Errorf("the tasks take %d commands, want at most 40", o.typed)
	}
}

func (o *operator) install() {
	o.offer(process.Build(o.t), computer)
	o.offer(release.Last.Binary(o.t), nodeHosts...)
	o.enter(computer, "apt-get install ./madang_*.deb")
	o.enter(computer, "cp "+keyFile(o.t, weedKey, weedSecret)+" s3.key") // This stands for an edit.
	blocks := manualBlocks(o.t, "install.md", "Three nodes", 2)
	printed := o.follow(blocks[0])
	o.password = regexp.MustCompile(`password: (\w+)`).FindStringSubmatch(printed)[1]
	o.nodeLines = regexp.MustCompile(`(?m)^  .*ssh .*$`).FindAllString(printed, -1)
	for _, line := range o.nodeLines {
		o.enter(computer, line)
	}
	for _, host := range nodeHosts {
		o.await(computer, "curl -f "+host+":8081/readyz")
	}
	o.await(computer, fmt.Sprintf("madang cluster leader --server https://chat.example.com:8443 --user admin "+
		"--cafile cluster/n1/tls/fullchain.pem --password-stdin <<<%s", o.password))
	o.follow(blocks[1])
	o.on(computer, "madang room create club")
}

func (o *operator) upgrade() {
	o.offer(process.Build(o.t), nodeHosts...)
	blocks := manualBlocks(o.t, "upgrading.md", "Steps", 2)
	afterLeader := 1 + slices.Index([]string{"n1\n", "n2\n", "n3\n"}, o.on(computer, "madang cluster leader 2>/dev/null"))
	o.places["each node"] = slices.Concat(nodeHosts[afterLeader:], nodeHosts[:afterLeader])
	o.follow(blocks[0])
	o.awaitNodes(fmt.Sprintf("%d/%d", release.Last.Level, since.Newest))
	o.follow(blocks[1])
	o.awaitNodes(fmt.Sprintf("%d/%[1]d", since.Newest))
	o.on(nodeHosts[1], "script -qec 'madang config --check' /dev/null | grep '^/etc/madang/madang.yaml is valid'")
	o.on(nodeHosts[1], "madang login <<<"+o.password+"; madang cluster status 2>&1 | grep https://n2.example.com:8443")
}

func (o *operator) verify() {
	o.awaitBackup()
	if out := o.follow(manualBlocks(o.t, "backup.md", "Prove it daily", 1)[0]); !strings.Contains(out, "\nok\n") {
		o.t.Errorf("verify prints:\n%s", out)
	}
	o.await(computer, "madang cluster status 2>&1 | grep 'continuous backup: complete up to'")
}

func (o *operator) drill() {
	script, err := filepath.Abs("../../../web/test/drill-room.mjs")
	if err != nil {
		o.t.Fatal(err)
	}
	o.awaitBackup()
	before, host, blocks := o.typed, nodeHosts[0], manualBlocks(o.t, "restore.md", "Rehearse a restore", 2)
	o.follow(blocks[0])
	o.await(host, "grep event=node.ready copy.log")
	o.on(host, "grep 'chat page  *http://127.0.0.1:9080/' copy.log")
	o.on(host, fmt.Sprintf("node %s http://127.0.0.1:9080 %s %s", script, o.password, strings.Join(o.texts, " ")))
	o.on(host, "kill $(cat copy.pid); flock copy.lock true") // This stands for Ctrl-C.
	o.follow(blocks[1])
	if typed := o.typed - before; typed > 3 {
		o.t.Errorf("the drill takes %d commands, want at most 3", typed)
	}
}

func (o *operator) restore() {
	o.awaitBackup()
	o.follow(manualBlocks(o.t, "restore.md", "Restore a moment", 1)[0])
}

func (o *operator) replaceNode() {
	host, blocks := nodeHosts[2], manualBlocks(o.t, "operations.md", "A node, or its disk", 2)
	o.powerOff[host]()
	o.bootNode(host)
	o.offer(process.Build(o.t), host)
	o.await(computer, "madang cluster status | grep 'n3 *voter .* silent'; madang cluster leader")
	o.follow(blocks[0])
	o.enter(computer, o.nodeLines[2])
	o.follow(blocks[1])
}

// offer puts the package of a binary on machines.
func (o *operator) offer(binary string, hosts ...string) {
	for _, host := range hosts {
		o.on(host, "ln -sf "+binary+" madang_1.deb")
	}
}

// follow types a block of the manual on the machines that its comments name, and returns the last output.
func (o *operator) follow(block string) (out string) {
	o.t.Helper()
	for part := range strings.SplitSeq(strings.TrimPrefix(strings.ReplaceAll(block, "\\\n", ""), "# on "), "# on ") {
		lines := strings.Split(strings.TrimSpace(part), "\n")
		if o.places[lines[0]] == nil {
			o.t.Fatalf("%q names no machine", lines[0])
		}
		for _, host := range o.places[lines[0]] {
			for _, line := range lines[1:] {
				out = o.enter(host, line)
			}
		}
	}
	return out
}

func (o *operator) enter(host, line string) string {
	o.t.Helper()
	o.typed++
	o.t.Logf("%2d %s: %s", o.typed, host, line)
	switch {
	case strings.HasPrefix(line, "madang login"):
		line += " <<<" + o.password
	case strings.HasPrefix(line, "madang serve"):
		line = "flock --no-fork copy.lock " + line + " >copy.log 2>&1 & echo $! >copy.pid"
	}
	return o.on(host, line)
}

// awaitNodes waits until the status has three voters that are up, and whose lines end with a pattern.
func (o *operator) awaitNodes(end string) {
	o.t.Helper()
	o.await(computer, "madang cluster status | grep -cE '(leader|voter) .* up .*"+end+"$' | grep -x 3")
}

// expectWorkingCluster sends a message, and waits until each node has all messages so far.
func (o *operator) expectWorkingCluster() {
	o.t.Helper()
	o.awaitNodes("")
	text := fmt.Sprint("task-", len(o.texts)+1)
	o.texts = append(o.texts, text)
	o.on(computer, "madang pub -h n2.example.com -p 8883 --cafile cluster/n1/tls/fullchain.pem -q 1 -u admin -P "+
		o.password+" -t chat/rooms/club/send -m "+text)
	for _, host := range nodeHosts { // The environment of the nightly backup names the node's own address.
		o.await(host, "set -a; . /etc/madang/backup.env; madang room export club | grep -o 'task-[0-9]' | xargs | "+
			"grep -x '"+strings.Join(o.texts, " ")+"'")
	}
}

// awaitBackup waits until the backup has the present. It creates rooms, since a quiet cluster rarely uploads.
func (o *operator) awaitBackup() {
	o.t.Helper()
	o.await(computer, fmt.Sprintf(`madang room create "r$RANDOM"
		end=$(ssh %s madang restore --list --config /etc/madang/madang.yaml | tail -n 1 | cut -d ' ' -f 3)
		test "$(date -d "${end%%,}" +%%s)" -gt %d`, nodeHosts[0], time.Now().Unix()))
}
