//go:build real

package upgrade_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/madang-chat/madang/cmd/cli/shell"
	"github.com/madang-chat/madang/internal/test/golden"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/internal/test/scale"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage/since"
)

const lastWords = "only in the log"

var (
	previous        = release.All[len(release.All)-2] // its cluster level is the floor of the last release
	servesAllLevels = release.All[6]                  // the newest release without a floor
)

// killedOldCluster returns three killed voters whose cluster has the data and the level of an old release.
func killedOldCluster(t *testing.T, old release.Release) *cluster {
	binary := release.Last.Binary(t)
	if old.Level < previous.Level {
		binary = servesAllLevels.Binary(t)
	}
	var data struct{ Folder []golden.File }
	if err := golden.Read(filepath.Join("../golden/testdata", old.Short(), "data.gob.gz"), &data); err != nil {
		t.Fatal(err)
	}
	nodes := newNodes(t, 3, 0)
	dir := filepath.Join(nodes[0].dir, "data")
	if err := errors.Join(os.Mkdir(dir, 0o700), golden.Unpack(dir, data.Folder)); err != nil {
		t.Fatal(err)
	}
	for _, n := range nodes {
		n.settings = append(n.settings, "cluster.bootstrap_expect=1")
	}
	c := &cluster{t: t, nodes: nodes}
	c.startAll(binary)
	c.awaitLevel(old.Level)
	ann := webtest.Login(t, nodes[0].web, "ann", "x")
	ann.Must(t, "POST /rooms/fruit/messages", map[string]any{"data": lastWords})
	c.expectOldData()
	c.killAll()
	return c
}

func (c *cluster) startAll(binary string) {
	c.t.Helper()
	for _, n := range c.nodes {
		n.start(binary)
	}
	for _, n := range c.nodes {
		c.awaitReady(n)
	}
}

func (c *cluster) killAll() {
	for _, n := range c.nodes {
		_ = n.cmd.Process.Kill() // it may have ended
		<-n.done
	}
}

func (c *cluster) expectOldData() {
	c.t.Helper()
	for _, n := range c.nodes {
		c.await(n.name+" has the messages", func() bool {
			_, page := webtest.Login(c.t, n.web, "ann", "x").Send(c.t, "GET /rooms/fruit/messages?limit=200", "")
			return strings.Contains(string(page), lastWords) && strings.Contains(string(page), "apple 0")
		})
	}
}

func (n *node) files() []golden.File {
	n.t.Helper()
	files, err := golden.Pack(filepath.Join(n.dir, "data"))
	if err != nil {
		n.t.Fatal(err)
	}
	return files
}

// The last release raises the level, and is killed before its store has the command on disk.
func TestMemberBelowTheFloorExitsAndNamesTheStep(t *testing.T) {
	t.Parallel()
	today, c := process.Build(t), killedOldCluster(t, previous)
	for _, n := range c.nodes {
		before := n.files()
		n.start(today)
		step := "Run madang " + release.Last.Version + " on all nodes and then `madang cluster upgrade`"
		if code := n.exitCode(); code != shell.ExitConfig || !strings.Contains(n.log(), step) {
			t.Errorf("%s exits with %d:\n%s", n.name, code, n.log())
		}
		if !cmp.Equal(before, n.files()) {
			t.Errorf("%s has changed its data directory", n.name)
		}
	}
	c.startAll(release.Last.Binary(t))
	c.await("the level is raised", func() bool {
		_, _ = c.admin(0).Send(t, "POST /cluster/upgrade", "") // a node may not have answered yet
		return c.nodes[0].Status().Level == since.Floor
	})
	c.awaitLevel(since.Floor)
	c.killAll()
	c.startAll(today)
	c.expectOldData()
}

// Only the full form builds a second release, for the data of all older ones.
func TestStoppedClusterBelowTheFloorIsRecoveredOffline(t *testing.T) {
	t.Parallel()
	for _, old := range release.All[scale.Of(previous.Level-1, 0):previous.Level] {
		t.Run(old.Version, func(t *testing.T) { recoverOffline(t, killedOldCluster(t, old)) })
	}
}

func recoverOffline(t *testing.T, c *cluster) {
	today := process.Build(t)
	args := append([]string{"cluster", "recover", "--yes"}, c.nodes[0].flags(today)...)
	if out, err := exec.CommandContext(t.Context(), today, args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	for _, n := range c.nodes[1:] {
		if err := os.RemoveAll(filepath.Join(n.dir, "data")); err != nil {
			t.Fatal(err)
		}
	}
	c.startAll(today)
	c.awaitLevel(since.Floor)
	c.expectOldData()
}
