//go:build real && linux

package chaos

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/node/app"
)

// TestCrashDamagedFiles flips a byte or cuts the end, at many places in every file of the data. The node must serve
// all acknowledged messages, or end with an error. The error must name the file or the missing data, and the remedy.
// If the node does not start, verify must report the damage too. The node must never silently serve less.
func TestCrashDamagedFiles(t *testing.T) {
	t.Parallel()
	places := 4 // damaged places per file
	if rounds := mqtttest.Rounds(t); rounds > 3 {
		places = 40
	}
	o := testcluster.Options{Memory: true, ShortLog: true, Set: []string{"cluster.trailing_logs=20", "cluster.snapshot_threshold=30"}}
	n := testcluster.Start(t, o)
	var acked []string
	for range 3 { // each restart moves data from the store's write-ahead log to tables
		c := mqtttest.Dial(t, n.At(), mqtttest.Options{Flavour: mqtttest.Flavours[1], User: "ann", ClientID: "a"})
		for range 40 {
			cid := fmt.Sprint("m", len(acked))
			c.Publish(mqtttest.Message("chat/rooms/r/send", `{"cid":"`+cid+`","data":"`+strings.Repeat("x", 500)+`"}`, 1))
			acked = append(acked, cid)
		}
		c.Cut()
		n.Restart()
	}
	sim.Eventually(t, "a snapshot is there", func() bool { return n.Node().Stats().SnapshotAt > 0 })
	n.Stop()
	disk, dir := n.Disk()
	files := disktest.Files(t, disk, dir)
	for _, kind := range disktest.Kinds {
		if kind.Optional {
			continue
		}
		t.Run(kind.Name, func(t *testing.T) {
			served, refused := 0, 0
			for _, file := range files {
				if !kind.Path.MatchString(file) {
					continue
				}
				for _, d := range damages(t, disk, path.Join(dir, file), places) {
					n.Stop()
					hurt, _ := n.Disk()
					d.do(t, hurt, path.Join(dir, file))
					if whatIsLeft(t, o, hurt, dir, file+": "+d.name, acked) {
						served++
					} else {
						refused++
					}
				}
			}
			if served+refused == 0 {
				t.Errorf("there is no such file: %v", files)
			}
			t.Logf("all is served after %d damages, %d are refused", served, refused)
		})
	}
}

// whatIsLeft starts a node with a damaged disk. It reports whether the node serves all messages.
func whatIsLeft(t *testing.T, o testcluster.Options, disk *vfs.MemFS, dir, what string, acked []string) bool {
	t.Helper()
	found := 0
	if err := app.VerifyOn(disk, vfsdisk.New(disk), dir, func(error) { found++ }); err != nil {
		found++
	}
	n, err := testcluster.TryStart(t, o, disk)
	if err == nil {
		defer func() { _ = n.TryStop(5 * time.Second) }()
		select {
		case <-n.Ready():
			var got []string
			if got, err = cidsOf(n); err == nil {
				if !slices.Equal(acked, got) {
					t.Errorf("%s: %d messages of %d are served, without a word", what, len(got), len(acked))
				}
				return true
			}
			if pebble.IsCorruptionError(err) { // the first read of the damaged block ends the node
				select {
				case err = <-n.Failed():
				case <-time.After(sim.Patience):
				}
			}
		case err = <-n.Failed():
		case <-time.After(sim.Patience):
			t.Fatalf("%s: the node neither starts nor says why not", what)
		}
	}
	if errors.Is(err, cluster.ErrOtherNode) {
		return false // the damage created another valid node name; the error contains both names
	}
	if found == 0 {
		t.Errorf("%s: the node says %v, and verify finds nothing", what, err)
	}
	if errors.Is(err, cluster.ErrEndLost) {
		return false // the error names the entries and the command that accepts the loss
	}
	if said := err.Error(); !strings.Contains(said, "wipe") || !namesTheLoss(said) {
		t.Errorf("%s: it does not say what to do: %v", what, err)
	}
	return false
}

// namesTheLoss reports whether an error names a file or the missing data.
func namesTheLoss(said string) bool {
	return regexp.MustCompile(`/(db|raft)/[\w./-]*[\w]|\d{6}|MANIFEST|OPTIONS|entries \d+ to \d+|data-one/db: |log ends before|behind its own`).MatchString(said)
}

// damage is a change of one file.
type damage struct {
	name string
	do   func(t *testing.T, disk *vfs.MemFS, name string)
}

// damages returns flipped bytes and missing ends at the given number of places. It skips the zeros at the end of a
// file.
func damages(t *testing.T, disk *vfs.MemFS, name string, places int) (out []damage) {
	t.Helper()
	b := disktest.Content(t, disk, name)
	out = append(out, damage{"gone", func(t *testing.T, disk *vfs.MemFS, name string) {
		t.Helper()
		if err := disk.Remove(name); err != nil {
			t.Fatal(err)
		}
	}})
	for len(b) > 0 && b[len(b)-1] == 0 {
		b = b[:len(b)-1]
	}
	for i := range min(places, len(b)) {
		at := i * len(b) / min(places, len(b))
		if i == places-1 {
			at = len(b) - 1
		}
		out = append(out, damage{fmt.Sprintf("byte %d flipped", at), func(t *testing.T, disk *vfs.MemFS, name string) {
			t.Helper()
			b := disktest.Content(t, disk, name)
			b[at] ^= 1 << (at % 8)
			rewrite(t, disk, name, b)
		}}, damage{fmt.Sprintf("cut off at %d", at), func(t *testing.T, disk *vfs.MemFS, name string) {
			t.Helper()
			rewrite(t, disk, name, disktest.Content(t, disk, name)[:at])
		}})
	}
	return out
}

func rewrite(t *testing.T, disk *vfs.MemFS, name string, b []byte) {
	t.Helper()
	f, err := disk.Create(name, vfs.WriteCategoryUnspecified)
	if err == nil {
		_, err = f.Write(slices.Clone(b))
	}
	if err == nil {
		err = f.Sync()
	}
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
}
