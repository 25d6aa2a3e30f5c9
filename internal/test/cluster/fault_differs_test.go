package cluster

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestChangedRecordIsFound changes one record of a stopped follower, with a correct checksum, as a faulty disk could
// do it. The node must be detected by the next comparison and end permanently, while the other two continue.
func TestChangedRecordIsFound(t *testing.T) {
	t.Parallel()
	sim.Test(t, func(t *testing.T) {
		sim.Only(t)
		began, diskOf := time.Now(), map[string]vfs.FS{}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{FaultsOf: func(node string, disk vfs.FS) vfs.FS {
			diskOf[node] = disk
			return disk
		}})
		odd := c.Followers()[0]
		writer := mqtttest.Dial(t, c.Leader().At(), mqtttest.Options{User: "ann", ClientID: "a"})
		writer.Say("r", "the original text")
		c.SameDigest(roomKey("r"), 1)
		odd.Stop()
		change(t, diskOf[odd.Name()], filepath.Join(odd.Dir(), "db"), "original", "tampered")
		odd.Begin()

		select {
		case err := <-odd.Failed():
			if !errors.Is(err, cluster.ErrDiffers) {
				t.Fatalf("the node ends with: %v", err)
			}
			sim.ExpectTime(t, "the node ends", began, 22*time.Second, 22*time.Second) // a comparison every 20 s, which takes 2 s
		case <-time.After(time.Minute):
			t.Fatal("the changed record was not found")
		}
		if got := c.LeaderOf(odd).Node().Differing(); !slices.Equal(got, []string{odd.Name()}) {
			t.Errorf("the leader names %q, not %q", got, odd.Name())
		}
		odd.Stop()
		writer.Say("r", "the others go on")
		c.Forget(odd)
		c.SameDigest(roomKey("r"), 2)
		for _, n := range c.Nodes {
			select {
			case err := <-n.Failed():
				t.Errorf("%s ended too: %v", n.Name(), err)
			default:
			}
		}
	})
}

// quiet is a logger of Pebble that prints only errors.
type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

// change replaces a text in the only record of a store that contains it.
func change(t *testing.T, disk vfs.FS, dir, from, to string) {
	t.Helper()
	db, err := pebble.Open(dir, &pebble.Options{
		FS: disk, FormatMajorVersion: pebble.FormatTableFormatV6, ErrorIfNotExists: true, Logger: quiet{pebble.DefaultLogger},
	})
	if err != nil {
		t.Fatal(err)
	}
	it, err := db.NewIter(nil)
	if err != nil {
		t.Fatal(err)
	}
	changed := 0
	for ok := it.First(); ok; ok = it.Next() {
		if v := it.Value(); bytes.Contains(v, []byte(from)) {
			changed++
			if err := db.Set(bytes.Clone(it.Key()), bytes.ReplaceAll(v, []byte(from), []byte(to)), pebble.Sync); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := errors.Join(it.Close(), db.Close()); err != nil || changed != 1 {
		t.Fatalf("%d records changed, %v", changed, err)
	}
}
