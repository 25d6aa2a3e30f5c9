package blob_test

import (
	"bytes"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/test/sim"
)

// TestReplicaStreamsRanges reads ranges through a replica, while the voters stop one after the other.
func TestReplicaStreamsRanges(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, nodes := newRig(t, "abcD", nil)
		replica := nodes[3]
		u := nodes[0].upload(600 << 10)
		replica.expectReadable(u)
		r, err := replica.Open(t.Context(), u.File, false)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		expectNext := func(offset, size int) {
			t.Helper()
			got := make([]byte, size)
			if _, err := io.ReadFull(r, got); err != nil || !bytes.Equal(got, u.bytes[offset:offset+size]) {
				t.Fatalf("%d bytes at %d are wrong: %v", size, offset, err)
			}
		}
		for _, offset := range []int{len(u.bytes) - 10, 77, 0} {
			if _, err := r.Seek(int64(offset-len(u.bytes)), io.SeekEnd); err != nil {
				t.Fatal(err)
			}
			expectNext(offset, 10)
		}
		for i, n := range nodes[:3] { // one of them is in the middle of its answer
			n.stop()
			expectNext(10+i*190<<10, 190<<10)
			n.start()
		}
		replica.expectEmpty()

		nodes[0].stop()
		for _, n := range nodes[1:3] {
			_ = n.fs.Remove(u.path())
		}
		if _, err := replica.read(u, false); !errors.Is(err, blob.ErrNoQuorum) {
			t.Errorf("while the voter with the bytes is silent: %v", err)
		}
		_ = nodes[0].fs.Remove(u.path())
		nodes[0].start()
		if _, err := replica.read(u, false); !errors.Is(err, blob.ErrLost) {
			t.Errorf("when no voter has the bytes: %v", err)
		}
	})
}

// TestDamagedCopyIsNeverReadWhole flips a bit. Another voter steps in for a small file, the read of a large one breaks
// off, and the copy is replaced.
func TestDamagedCopyIsNeverReadWhole(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, nodes := newRig(t, "abC", nil)
		a, b, replica := nodes[0], nodes[1], nodes[2]
		small, big := a.upload(1000), a.upload(large)
		expectBrokenRead := func(n *node) {
			t.Helper()
			if got, err := n.read(big, false); err == nil || len(got) >= large {
				t.Errorf("%s reads %d bytes of a damaged copy: %v", n.name, len(got), err)
			}
			sim.Sleep(t, 3*time.Second)
		}
		a.damage(small)
		a.damage(big)
		a.expectReadable(small)
		expectBrokenRead(a)
		if !a.has(small) || !a.has(big) || len(a.stored()) != 4 || a.Stats().Damaged != 2 {
			t.Errorf("after the repair: %v, %+v", a.stored(), a.Stats())
		}

		// A voter that sends ranges learns of the damage from the reader.
		b.stop()
		a.damage(big)
		expectBrokenRead(replica)
		sim.Sleep(t, 10*time.Second)
		a.expectLacks(1, 0)
		b.start()
		sim.Sleep(t, 20*time.Second)
		if a.expectLacks(0, 0); !a.has(big) {
			t.Error("the copy was not replaced")
		}
	})
}

// TestOnlyCopyIsKeptWhenDamaged checks that a single node counts a damaged file as lost, and keeps what is left of it.
func TestOnlyCopyIsKeptWhenDamaged(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "a", nil)
		a := nodes[0]
		u := a.upload(1000)
		a.damage(u)
		if _, err := a.read(u, false); !errors.Is(err, blob.ErrLost) {
			t.Errorf("read: %v", err)
		}
		sim.Sleep(t, 2*time.Second)
		a.expectLacks(0, 1)
		if _, err := a.fs.Stat(u.path() + ".damaged"); err != nil {
			t.Error(err)
		}
		r.deleteRoom()
		sim.Sleep(t, 2*time.Second)
		a.expectLacks(0, 0)
		a.expectEmpty()
	})
}

// TestReadersAreBounded checks that open files cannot take more than their share of the descriptors.
func TestReadersAreBounded(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		_, nodes := newRig(t, "a", nil)
		a := nodes[0]
		u := a.upload(10)
		var last io.Closer
		for range 16 {
			r, err := a.Open(t.Context(), u.File, false)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			last = r
		}
		if _, err := a.read(u, false); !errors.Is(err, blob.ErrBusy) {
			t.Errorf("one more: %v", err)
		}
		_ = last.Close()
		a.expectReadable(u)
	})
}
