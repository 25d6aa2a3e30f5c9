package blob_test

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestPromotedVoterFillsItself checks that a replica fetches all files when it gets a vote, at 50 MB/s at most.
func TestPromotedVoterFillsItself(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "aB", nil)
		a, b := nodes[0], nodes[1]
		big, small := a.upload(6e6), a.upload(10)
		r.addRecord(10) // its upload has failed
		sim.Sleep(t, time.Minute)
		b.expectEmpty()

		var first, last atomic.Int64
		b.onDisk(func(op string) error {
			if op == "write" {
				first.CompareAndSwap(0, time.Now().UnixMilli())
				last.Store(time.Now().UnixMilli())
			}
			return nil
		})
		r.change(func() { b.isVoter = true })
		if err := b.CheckRemoval(t.Context(), "a"); err == nil {
			t.Error("the only voter with the files may be removed")
		}
		sim.Sleep(t, 2*time.Second)
		if !b.has(big) || !b.has(small) {
			t.Fatalf("the voter has %v", b.stored())
		}
		if took := last.Load() - first.Load(); took < 95 || took > 125 { // the first MiB is free
			t.Errorf("6 MB took %d ms", took)
		}
		a.expectLacks(0, 0)
		b.expectLacks(0, 0)
		if err := b.CheckRemoval(t.Context(), "a"); err != nil {
			t.Error(err)
		}
	})
}

// TestHashesAreCheckedWithinAMonth damages copies that nobody reads. An hourly pass checks a small share of them. The shares
// of 28 days cover all, and a node that was off catches up on a day's shares in each pass.
func TestHashesAreCheckedWithinAMonth(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, nodes := newRig(t, "ab", nil)
		b := nodes[1]
		var all []upload
		for range 40 {
			all = append(all, b.upload(10))
			b.damage(all[len(all)-1])
		}
		_ = b.fs.Remove(all[0].path())
		if sim.Sleep(t, time.Hour); !b.has(all[0]) || b.Stats().Damaged > 5 {
			t.Errorf("after an hour: %+v", b.Stats())
		}
		hour := time.Now().Unix() / 3600
		if got := disktest.Content(t, b.fs, filesDir+"/checked"); string(got) != fmt.Sprintln(hour) {
			t.Errorf("the last checked hour is %q, want %d", got, hour)
		}
		b.writeFile(filesDir+"/checked", fmt.Sprintln(hour-28*24))
		for pass := range 28 {
			b.stop()
			b.start()
			if sim.Settle(); b.Stats().Damaged > 15 {
				t.Errorf("pass %d has checked too much: %+v", pass, b.Stats())
			}
		}
		for i, u := range all {
			if !b.has(u) {
				t.Errorf("copy %d is still damaged", i)
			}
		}
	})
}

func (n *node) writeFile(path, content string) {
	f, err := n.fs.Create(path, "")
	if err != nil {
		n.rig.t.Fatal(err)
	}
	_, _ = f.Write([]byte(content))
	_ = f.Close()
}

// TestLaggingStoreDeletesNothing starts a voter whose store has lost its last entries. It keeps the copies that it does
// not know yet, and deletes one that was dropped while it was away.
func TestLaggingStoreDeletesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "abc", nil)
		a, c := nodes[0], nodes[2]
		a.upload(10)
		c.stop()
		r.deleteRoom()
		sim.Sleep(t, 2*time.Second)
		c.start()
		sim.Settle()
		c.expectEmpty()

		u := a.upload(10)
		c.stop()
		c.forgetRecords()
		c.start()
		if sim.Sleep(t, 5*time.Minute); !c.has(u) {
			t.Fatal("the copy was deleted")
		}
		c.lag(false)
		if sim.Sleep(t, 5*time.Minute); !c.has(u) || c.Stats().FetchedBytes > 0 {
			t.Errorf("after catching up: %v, %+v", c.stored(), c.Stats())
		}
	})
}

// forgetRecords gives a stopped node an empty store, which lags.
func (n *node) forgetRecords() {
	n.rig.change(func() {
		_ = n.records.Close()
		n.openRecords()
		n.applied, n.isLagging = 0, true
	})
}

// TestOlderBackupDeletesNothing restores data without a file, and then the right ones.
func TestOlderBackupDeletesNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "a", nil)
		a := nodes[0]
		old := a.upload(10)
		backup := len(r.entries)
		newer := a.upload(10)
		all := r.entries
		restore := func(entries int) {
			a.stop()
			_ = a.fs.RemoveAll("/data/raft")
			a.forgetRecords()
			r.change(func() { r.entries, a.isLagging = all[:entries], false })
			a.start()
			sim.Settle()
			a.stop() // the second pass deletes nothing either
			a.start()
			sim.Settle()
		}
		restore(backup)
		if !a.has(old) || a.has(newer) || len(a.stored()) != 4 || !strings.Contains(a.log.String(), "they were set aside") {
			t.Fatalf("with the older data the disk has %v, and the log\n%s", a.stored(), &a.log)
		}
		restore(len(all))
		if a.expectLacks(0, 0); !a.has(old) || !a.has(newer) || len(a.stored()) != 4 {
			t.Errorf("with the right data the disk has %v", a.stored())
		}

		restore(backup)
		a.writeFile(filesDir+"/unknown.age", "700 0") // the time since 1970, in which the node was stopped, does not count
		sim.Sleep(t, 2*time.Hour)
		if len(a.stored()) != 4 {
			t.Errorf("after a long pause the disk has %v", a.stored())
		}
		a.writeFile(filesDir+"/unknown.age", "719 0")
		sim.Sleep(t, 3*time.Hour)
		if !a.has(old) || len(a.stored()) != 2 {
			t.Errorf("after 30 days the disk has %v", a.stored())
		}
	})
}

// TestDamagedNotesDeleteNothing checks that any content of the receipt and of the record of checks is harmless.
func TestDamagedNotesDeleteNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, nodes := newRig(t, "a", nil)
		a := nodes[0]
		u := a.upload(10)
		for _, content := range []string{"", "\xff", "-5", "9223372036854775807"} {
			for _, path := range []string{"/data/raft/files", filesDir + "/checked", filesDir + "/notes.txt"} {
				a.writeFile(path, content)
			}
			a.stop()
			a.start()
			if sim.Settle(); !a.has(u) || len(a.stored()) != 3 {
				t.Errorf("with %q the disk has %v", content, a.stored())
			}
		}
	})
}

// TestIdleNodeLeavesItsDiskAlone checks that a node without files makes no directory, and looks for it once an hour.
func TestIdleNodeLeavesItsDiskAlone(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "a", nil)
		var steps atomic.Int64
		nodes[0].onDisk(func(string) error { steps.Add(1); return nil })
		entries := len(r.entries)
		sim.Sleep(t, time.Hour)
		if _, err := nodes[0].fs.Stat(filesDir); err == nil || steps.Load() != 1 || len(r.entries) != entries {
			t.Errorf("%d steps on the disk and %d entries; the directory: %v", steps.Load(), len(r.entries)-entries, err)
		}
	})
}
