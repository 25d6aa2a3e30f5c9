//go:build linux

package chaos

import (
	"bytes"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

// TestChangedRecordIsFound changes one record of a stopped follower, with a correct checksum, as a faulty disk could
// do it. The node must be detected within a minute and end permanently, while the other two continue.
func TestChangedRecordIsFound(t *testing.T) {
	t.Parallel()
	c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: []string{"cluster.heartbeat=2s"}}) // a new leader would not know the result
	odd := c.Followers()[0]
	writer := mqtttest.Dial(t, c.Leader().At(), mqtttest.Options{User: "ann", ClientID: "a"})
	writer.Say("r", "the original text")
	c.SameDigest(roomKey("r"), 1)
	odd.Stop()
	change(t, filepath.Join(odd.Dir(), "db"), "original", "tampered")
	odd.Begin()

	began := time.Now()
	select {
	case err := <-odd.Failed():
		if !errors.Is(err, cluster.ErrDiffers) {
			t.Fatalf("the node ends with: %v", err)
		}
		t.Logf("found after %v", time.Since(began).Round(time.Second))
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
}

// change replaces a text in the only record of a store that contains it.
func change(t *testing.T, dir, from, to string) {
	t.Helper()
	db, err := pebble.Open(dir, &pebble.Options{FormatMajorVersion: pebble.FormatTableFormatV6, ErrorIfNotExists: true})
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
