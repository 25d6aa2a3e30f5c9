package blob_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestKeepNeedsAMajority uploads at a voter and at a replica while other voters have faults.
func TestKeepNeedsAMajority(t *testing.T) {
	t.Parallel()
	faults := map[string]func(*node){
		"good":     func(*node) {},
		"dead":     (*node).stop,
		"full":     func(n *node) { n.free.Store(diskFree) },
		"slow":     func(n *node) { n.slowDown(4 * time.Second) }, // the file takes longer than a silent voter may
		"hanging":  func(n *node) { n.slowDown(time.Minute) },
		"lagging":  func(n *node) { n.lag(true) },
		"broken":   func(n *node) { n.onDisk(func(string) error { return syscall.EIO }) },
		"no space": func(n *node) { n.onDisk(func(string) error { return syscall.ENOSPC }) },
	}
	for _, tt := range []struct {
		b, c             string
		want             error
		earliest, latest time.Duration
	}{
		{"good", "dead", nil, 0, 0},
		{"good", "hanging", nil, 0, 0},
		{"good", "full", nil, 0, 0},
		{"slow", "dead", nil, 24 * time.Second, time.Minute},
		{"dead", "dead", blob.ErrNoQuorum, 10 * time.Second, 11 * time.Second},
		{"hanging", "lagging", blob.ErrNoQuorum, 10 * time.Second, 12 * time.Second},
		{"broken", "broken", blob.ErrNoQuorum, 0, 2 * time.Second},
		{"full", "no space", blob.ErrFull, 0, 0},
		{"full", "dead", blob.ErrFull, 10 * time.Second, 11 * time.Second},
	} {
		for _, uploader := range []int{0, 3} {
			sim.Run(t, fmt.Sprint(tt.b, " and ", tt.c, " at ", uploader), func(t *testing.T) {
				sim.Only(t)
				r, nodes := newRig(t, "abcD", nil)
				faults[tt.b](nodes[1])
				faults[tt.c](nodes[2])
				u, began := r.addRecord(300<<10), time.Now()
				if err := nodes[uploader].keep(u); !errors.Is(err, tt.want) {
					t.Fatalf("keep: %v, want %v", err, tt.want)
				}
				sim.ExpectTime(t, "keep returned", began, tt.earliest, tt.latest)
				if tt.want == nil && (!hasCopy(nodes[0].afterPowerCut(0), u) || !hasCopy(nodes[1].afterPowerCut(0), u)) {
					t.Error("no majority has synced the file")
				}
				nodes[3].expectEmpty()
			})
		}
	}
}

// TestKeepCountsTheCurrentVoters changes the members while an upload waits for a second voter.
func TestKeepCountsTheCurrentVoters(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "abC", nil)
		a, b, c := nodes[0], nodes[1], nodes[2]
		b.stop()
		time.AfterFunc(3*time.Second, func() { r.change(func() { c.isVoter = true }) })
		if u := a.upload(1000); !c.has(u) {
			t.Error("the promoted voter was not asked")
		}

		// The copy of a removed voter does not count.
		c.slowDown(2 * time.Second)
		time.AfterFunc(time.Second, func() { r.change(func() { c.isVoter = false }) })
		if err := a.keep(r.addRecord(1000)); !errors.Is(err, blob.ErrNoQuorum) {
			t.Errorf("with one of two voters: %v", err)
		}
	})
}

// TestLateVoterGetsItsCopy checks that a voter that missed an upload fetches the file by itself within seconds.
func TestLateVoterGetsItsCopy(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, nodes := newRig(t, "abc", nil)
		late := nodes[2]
		late.free.Store(0)
		u := nodes[0].upload(1000)
		sim.Sleep(t, 7*time.Second)
		late.expectLacks(1, 0)
		late.expectReadable(u)
		if err := nodes[0].CheckRemoval(t.Context(), "b"); err == nil || !strings.Contains(err.Error(), `"c" still lacks 1`) {
			t.Errorf("removal of a voter with a copy: %v", err)
		}
		if err := nodes[0].CheckRemoval(t.Context(), "c"); err != nil {
			t.Errorf("removal of the voter without one: %v", err)
		}
		late.free.Store(100 << 30)
		sim.Sleep(t, 12*time.Second)
		if late.expectLacks(0, 0); !late.has(u) {
			t.Error("the voter has no copy")
		}
		if err := nodes[0].CheckRemoval(t.Context(), "b"); err != nil {
			t.Errorf("removal after the repair: %v", err)
		}
	})
}

// TestPowerCutAtEachStep cuts the power of the uploading and of a fetching voter before each of their steps on the
// disk. The name of a file never has other bytes, and the next start completes the copy and leaves nothing else.
func TestPowerCutAtEachStep(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "abc", nil)
		var mu sync.Mutex
		cuts := map[*node][]*vfs.MemFS{}
		for _, n := range nodes[:2] {
			n.onDisk(func(string) error {
				mu.Lock()
				defer mu.Unlock()
				cuts[n] = append(cuts[n], n.afterPowerCut(0), n.afterPowerCut(50), n.afterPowerCut(100))
				return nil
			})
		}
		u := nodes[0].upload(70 << 10)
		for _, n := range nodes[:2] {
			n.onDisk(nil)
			if len(cuts[n]) < 3*8 {
				t.Fatalf("%s made only %d steps", n.name, len(cuts[n])/3)
			}
			for i, disk := range cuts[n] {
				if info, err := disk.Stat(u.path()); err == nil && info.Size() != u.Size {
					t.Fatalf("cut %d of %s: the copy has %d bytes", i, n.name, info.Size())
				}
				n.stop()
				r.change(func() { n.fs = disk })
				n.start()
				sim.Settle()
				if !n.has(u) || len(n.stored()) != 2 {
					t.Fatalf("cut %d of %s: after the start the disk has %v", i, n.name, n.stored())
				}
			}
		}
	})
}

// TestStageLeavesSpaceAndDescriptors checks the refusals of Stage, and that Discard returns what a file took.
func TestStageLeavesSpaceAndDescriptors(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "a", nil)
		a := nodes[0]
		a.free.Store(diskFree + 1000)
		first, err := a.Stage(600)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := a.Stage(600); !errors.Is(err, blob.ErrFull) {
			t.Errorf("beside a reservation: %v", err)
		}
		first.Discard()
		first.Discard()

		var all []*blob.Staged
		for err == nil {
			var staged *blob.Staged
			staged, err = a.Stage(-1)
			all = append(all, staged)
		}
		if !errors.Is(err, blob.ErrBusy) || len(all) != 9 {
			t.Errorf("file %d: %v", len(all), err)
		}
		a.free.Store(diskFree - 1)
		if _, err := all[0].Write(make([]byte, large)); !errors.Is(err, blob.ErrFull) {
			t.Errorf("a file of unknown size on a disk that fills: %v", err)
		}
		for _, staged := range all {
			staged.Discard()
		}

		a.free.Store(diskFree + 1100)
		u := r.addRecord(1000)
		if u.bytes[0]++; a.keep(u) == nil {
			t.Error("bytes with another hash were kept")
		}
		a.expectEmpty()
		a.expectReadable(a.upload(1000))
		a.expectReadable(a.upload(0))
	})
}

// TestAskReachesMembersOnly checks that a handler learns who asks, and that a removal also ends an open connection.
func TestAskReachesMembersOnly(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "aB", nil)
		nodes[0].Handle("/echo", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			fmt.Fprintf(w, "%s says %s", r.RemoteAddr, body)
		}))
		ask := func() (string, error) {
			request, _ := http.NewRequest(http.MethodPost, "/echo", strings.NewReader("hello"))
			answer, err := nodes[1].Ask(t.Context(), "a", request)
			if err != nil {
				return "", err
			}
			defer answer.Body.Close()
			body, err := io.ReadAll(answer.Body)
			return string(body), err
		}
		if got, err := ask(); got != "b says hello" {
			t.Errorf("a member gets %q, %v", got, err)
		}
		r.change(func() { nodes[1].isRemoved = true })
		if got, err := ask(); err == nil {
			t.Errorf("a removed node gets %q", got)
		}
	})
}
