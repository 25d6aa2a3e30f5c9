package blob_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"sync"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

func (n *node) countRecords() (count int) {
	_ = n.records.EachFile(func(storage.File) error { count++; return nil })
	return count
}

// TestDueFilesAreDropped deletes a room with more files than one command drops, while the clock has jumped.
func TestDueFilesAreDropped(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "ab", nil)
		nodes[0].upload(10)
		for range command.MaxDroppedFiles {
			r.addRecord(0)
		}
		r.isHeld.Store(true)
		r.deleteRoom()
		sim.Sleep(t, 40*time.Second) // No clock decides on the files of a deleted room.
		r.isHeld.Store(false)
		for _, n := range nodes {
			n.expectEmpty()
			n.expectLacks(0, 0)
		}
		if got := nodes[0].Stats().Dropped; got != command.MaxDroppedFiles+1 || nodes[1].countRecords() > 0 {
			t.Errorf("%d files were dropped", got)
		}

		unsent := r.addRecord(10)
		if err := nodes[1].keep(unsent); err != nil {
			t.Fatal(err)
		}
		r.ahead.Store((24*time.Hour - time.Minute).Milliseconds())
		if sim.Sleep(t, 59*time.Second); !nodes[0].has(unsent) {
			t.Error("a file without a message was deleted early")
		}
		sim.Sleep(t, 11*time.Second)
		nodes[0].expectEmpty()
		nodes[1].expectEmpty()
	})
}

// TestClockJumpDropsNothing lets the search for due files be the first to see a jump, as on an idle leader.
func TestClockJumpDropsNothing(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "a", nil)
		u := r.addRecord(10)
		if err := nodes[0].keep(u); err != nil {
			t.Fatal(err)
		}
		sim.Sleep(t, 15*time.Second)
		r.jump.Store((48 * time.Hour).Milliseconds())
		if sim.Sleep(t, time.Minute); !r.isHeld.Load() || !nodes[0].has(u) {
			t.Errorf("the file is kept: %t; destruction is held: %t", nodes[0].has(u), r.isHeld.Load())
		}
	})
}

// TestDropDuringFetchLeavesNothing drops a file while a voter waits before each step of its fetch.
func TestDropDuringFetchLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, step := range []string{"write", "sync", "rename", "sync directory"} {
		sim.Run(t, step, func(t *testing.T) {
			sim.Only(t)
			r, nodes := newRig(t, "abc", nil)
			nodes[2].onDisk(func(op string) error {
				if op == step {
					sim.Stall(3 * time.Second)
				}
				return nil
			})
			nodes[0].upload(1000)
			r.deleteRoom()
			sim.Sleep(t, 30*time.Second)
			for _, n := range nodes {
				n.expectEmpty()
				n.expectLacks(0, 0)
			}
		})
	}
}

// TestReplayedDropKeepsFileAddedAgain restarts a single node whose store has lost a drop and the next record with that id.
func TestReplayedDropKeepsFileAddedAgain(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		r, nodes := newRig(t, "a", nil)
		a, u := nodes[0], r.addRecord(10)
		r.commit(&command.AbandonFile{File: u.Key})
		sim.Sleep(t, 2*time.Second)
		r.commit(&command.AddFile{Room: club, From: command.Actor{User: "ann"}, File: u.FileInfo, AutoCreate: command.Public})
		if err := a.keep(u); err != nil {
			t.Fatal(err)
		}

		a.stop()
		_ = a.records.Close()
		a.openRecords()
		ready := make(chan struct{})
		a.startUntil(ready)
		for i := range r.entries {
			if _, err := a.records.Apply(r.entries[i : i+1]); err != nil {
				t.Fatal(err)
			}
			sim.Settle()
		}
		close(ready)
		sim.Sleep(t, 2*time.Second)
		a.expectReadable(u)
	})
}

// memoryBucket is a blob.Bucket.
type memoryBucket struct {
	mu      sync.Mutex
	objects map[string][]byte
	isDown  bool
	putTime time.Duration
}

func (b *memoryBucket) change(f func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f()
}

func (b *memoryBucket) count() (n int) {
	b.change(func() { n = len(b.objects) })
	return n
}

func (b *memoryBucket) Put(_ context.Context, name string, r io.Reader, _ int64) error {
	sim.Stall(b.putTime)
	content, err := io.ReadAll(r)
	b.change(func() { b.objects[name] = content })
	return err
}

func (b *memoryBucket) Open(_ context.Context, name string, _ int64) (io.ReadSeekCloser, error) {
	var content []byte
	if b.change(func() { content = b.objects[name] }); content == nil {
		return nil, fs.ErrNotExist
	}
	return struct {
		io.ReadSeeker
		io.Closer
	}{bytes.NewReader(content), io.NopCloser(nil)}, nil
}

func (b *memoryBucket) Delete(_ context.Context, name string) (err error) {
	b.change(func() {
		if b.isDown {
			err = errors.New("the bucket is down")
			return
		}
		delete(b.objects, name)
	})
	return err
}

// TestObjectIsDeletedBeforeItsRecord checks that the record of an object stays while the bucket is down, and that this
// delays no file on the disks.
func TestObjectIsDeletedBeforeItsRecord(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		bucket := &memoryBucket{objects: map[string][]byte{}}
		r, nodes := newRig(t, "ab", bucket)
		a, b := nodes[0], nodes[1]
		u := a.upload(1000)
		b.expectReadable(u)
		a.expectEmpty()
		bucket.change(func() { bucket.objects[blob.Name(u.Key, false)][7]++ })
		if _, err := b.read(u, false); err == nil {
			t.Error("a damaged object was read whole")
		}
		for range command.MaxDroppedFiles {
			r.addRecord(0)
		}
		r.bucket = nil
		a.upload(10) // from before the bucket
		r.bucket = bucket

		bucket.change(func() { bucket.isDown = true })
		r.deleteRoom()
		sim.Sleep(t, 2*time.Second)
		b.expectEmpty()
		if got := b.countRecords(); got != command.MaxDroppedFiles+1 {
			t.Errorf("%d records are left while the bucket is down", got)
		}
		bucket.change(func() { bucket.isDown = false })
		if sim.Sleep(t, 10*time.Second); bucket.count() > 0 || b.countRecords() > 0 {
			t.Errorf("%d objects and %d records are left", bucket.count(), b.countRecords())
		}
		if _, err := b.read(u, false); !errors.Is(err, blob.ErrLost) {
			t.Errorf("a deleted object: %v", err)
		}

		// The leader drops a file whose object is still on its way.
		bucket.putTime = 3 * time.Second
		u = r.addRecord(10)
		r.commit(&command.AbandonFile{File: u.Key})
		if err := b.keep(u); err == nil || bucket.count() > 0 {
			t.Errorf("%d objects are left: %v", bucket.count(), err)
		}
	})
}
