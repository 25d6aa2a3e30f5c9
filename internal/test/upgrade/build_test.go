//go:build real

package upgrade_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/release"
	"github.com/madang-chat/madang/storage/since"
)

// The new version in these tests is today's tree with two changes that a later version could make at the next level. It has
// one command kind more, which each node proposes all the time, and another rule for an old kind. In a mixed cluster
// neither may have an effect.
const (
	probeRoom = "probe"              // the new command makes this room
	newRule   = " at the next level" // the new rule appends this to the name of a new room
)

var nextLevel = release.Level + 1

// added are the files of the new version that today's tree does not have.
var added = map[string]string{
	"storage/command/probe.go": `package command

import "github.com/madang-chat/madang/storage/since"

// Probe makes a room.
type Probe struct {
	Room RoomKey ` + "`cbor:\"1,keyasint\"`" + `
}

func (c *Probe) valid() bool { return isRoom(c.Room) }

func init() {
	r := kind[Probe](250, since.Newest)
	rows[r.kind], kinds[r.typ] = &r, r.kind
}
`,
	"node/app/probe.go": `package app

import (
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// probe proposes the new command until the node stops.
func (a *App) probe() {
	t := time.NewTicker(100 * time.Millisecond)
	defer t.Stop()
	for {
		select {
		case <-t.C:
			cmd := &command.Probe{Room: storage.RoomKey{NS: "chat", Room: "` + probeRoom + `"}}
			a.commands().Propose(cmd, func(command.Result, error) {})
		case <-a.ctx.Done():
			return
		}
	}
}
`,
}

// changed are the lines of today's tree that the new version has in another form.
var changed = map[string][2]string{
	"storage/since/since.go": {fmt.Sprintln("\tNewest =", since.Newest), fmt.Sprintln("\tNewest =", nextLevel)},
	"storage/apply.go": {
		"	case *command.RoomCreate:\n",
		"	case *command.Probe:\n		return t.roomCreate(&command.RoomCreate{Room: c.Room, Kind: command.Public})\n" +
			"	case *command.RoomCreate:\n		if t.level >= since.Newest {\n			c.Name += \"" + newRule + "\"\n		}\n",
	},
	"node/app/app.go": {
		"	a.runAtFloor(a.becomeReady)\n",
		"	a.runAtFloor(a.becomeReady)\n	a.running.Go(a.probe)\n",
	},
}

// newVersion builds the new version and returns its binary.
func newVersion(t testing.TB) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	replace := map[string]string{}
	put := func(name, text string) {
		file := filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		replace[filepath.Join(root, name)] = file
	}
	for name, text := range added {
		put(name, text)
	}
	for name, line := range changed {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		if strings.Count(string(text), line[0]) != 1 {
			t.Fatalf("%s must have the line %q once: adapt this test to it", name, line[0])
		}
		put(name, strings.Replace(string(text), line[0], line[1], 1))
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(dir, "madang")
	cmd := exec.CommandContext(t.Context(), "go", "build", "-trimpath", "-buildvcs=false", "-overlay", filepath.Join(dir, "overlay.json"),
		"-ldflags", "-s -w -X main.version=next", "-o", binary, "./cmd/madang")
	cmd.Dir, cmd.Env = root, append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build: %v\n%s", err, out)
	}
	return binary
}
