package blob_test

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/disktest"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	filesDir = "/data/files"
	diskFree = 1 << 30
	large    = 4<<20 + 1000 // above the size up to which a copy is checked before it is sent
)

var club = command.RoomKey{NS: "chat", Room: "club"}

// rig is a cluster without raft: one log that real stores apply at once, unless their node lags. So hours pass quickly.
// Node a leads.
type rig struct {
	t      *testing.T
	bucket blob.Bucket
	isHeld atomic.Bool
	ahead  atomic.Int64 // of log time, ms
	jump   atomic.Int64 // of the wall clock, ms; the next LogTime accepts it and holds destruction

	mu      sync.Mutex
	nodes   []*node
	entries []logentry.Entry
}

// node is one node of a rig, and its blob.Cluster.
type node struct {
	*blob.Store
	rig     *rig
	name    string
	records *storage.Store
	fs      *vfs.MemFS
	log     process.Output
	free    atomic.Uint64
	fault   atomic.Pointer[func(op string) error] // runs before each step on the disk

	// Guarded by rig.mu.
	isVoter, isRemoved, isLagging bool
	applied                       int
	listener                      *listener // nil while the node is stopped
}

// newRig starts a node for each letter. A capital letter is a replica.
func newRig(t *testing.T, names string, bucket blob.Bucket) (*rig, []*node) {
	r := &rig{t: t, bucket: bucket}
	for name := range strings.SplitSeq(names, "") {
		r.add(strings.ToLower(name), name == strings.ToLower(name))
	}
	for level := 2; level <= 3; level++ {
		r.commit(&command.RaiseLevel{Level: level})
	}
	sim.Settle()
	return r, slices.Clone(r.nodes)
}

func (r *rig) add(name string, isVoter bool) *node {
	n := &node{rig: r, name: name, fs: vfs.NewCrashableMem(), isVoter: isVoter}
	n.free.Store(100 << 30)
	n.openRecords()
	r.change(func() { r.nodes = append(r.nodes, n) })
	n.start()
	r.t.Cleanup(func() {
		n.stop()
		_ = n.records.Close()
	})
	return n
}

// change runs f under the lock, and then lets each node that does not lag apply the log. It returns the last result.
func (r *rig) change(f func()) (last command.Result) {
	r.mu.Lock()
	defer r.mu.Unlock()
	f()
	for _, n := range r.nodes {
		if n.isLagging || n.applied == len(r.entries) {
			continue
		}
		results, err := n.records.Apply(r.entries[n.applied:])
		if n.applied = len(r.entries); err == nil {
			last, err = command.DecodeResult(results[len(results)-1][0][0])
		}
		if err != nil {
			r.t.Errorf("apply on %s: %v", n.name, err)
		}
	}
	return last
}

func (r *rig) Propose(cmd command.Command, done func(command.Result, error)) {
	done(r.change(func() {
		number := uint64(len(r.entries) + 1)
		group := logentry.Group{Node: "a", Boot: 1, First: number, Commands: [][]byte{command.Encode(cmd)}}
		r.entries = append(r.entries, logentry.Entry{Index: number, Time: r.now(), Groups: []logentry.Group{group}})
	}), nil)
}

func (r *rig) now() int64 { return clock.UnixMilli() + r.ahead.Load() }

func (r *rig) Space() <-chan struct{} { return nil }

func (r *rig) commit(cmd command.Command) {
	r.t.Helper()
	if result, _ := command.Wait(context.Background(), r, cmd); result.Outcome != command.Done {
		r.t.Fatalf("%T: %v: %s", cmd, result.Outcome, result.Detail)
	}
}

// send attaches files to a message, so that they stay.
func (r *rig) send(files ...upload) {
	r.t.Helper()
	message := &command.Append{Room: club, From: command.Actor{User: "ann"}, Type: "text", Tail: []byte(`,"data":{}`), AutoCreate: command.Public}
	for _, f := range files {
		message.Files = append(message.Files, f.ID)
	}
	r.commit(message)
}

func (r *rig) deleteRoom() {
	r.t.Helper()
	r.commit(&command.RoomDelete{Room: club, By: command.Actor{User: "root", Admin: true}})
}

func (n *node) openRecords() {
	var err error
	if n.records, err = storage.Open(storage.Options{Dir: "/db", FS: vfs.NewMem()}); err != nil {
		n.rig.t.Fatal(err)
	}
	n.records.Clock(n.rig.now)
	if err := n.fs.MkdirAll("/data/raft", 0o700); err != nil {
		n.rig.t.Fatal(err)
	}
	for _, dir := range []string{"/", "/data"} {
		_ = vfsdisk.New(n.fs).SyncDir(dir)
	}
}

func (n *node) start() {
	ready := make(chan struct{})
	close(ready)
	n.startUntil(ready)
}

// startUntil starts a node that replays its log until ready is closed.
func (n *node) startUntil(ready <-chan struct{}) {
	n.rig.change(func() { n.listener = &listener{conns: make(chan net.Conn), closed: make(chan struct{})} })
	n.Store = blob.New(blob.Config{
		MaxListed: 2, // so that repairs need several passes
		Dir:       filesDir, Disk: faultyDisk{vfsdisk.New(n.fs), n}, Receipt: "/data/raft/files", Descriptors: 64,
		Usage:    func(string) (uint64, uint64, error) { return n.free.Load(), 1 << 40, nil },
		DiskFree: func() int64 { return diskFree },
		Records:  n.records, Log: n.rig, Cluster: n, Ready: ready, Barrier: n.barrier, Bucket: n.rig.bucket,
		Logger: slog.New(slog.NewTextHandler(&n.log, nil)),
	})
	n.Start()
}

// stop stops the Store. The records still follow the log, as if the node later got a snapshot.
func (n *node) stop() {
	_ = n.Close()
	n.rig.change(func() { n.listener = nil })
}

func (n *node) lag(on bool) { n.rig.change(func() { n.isLagging = on }) }

func (n *node) barrier(ctx context.Context) error {
	for {
		var isLagging bool
		if n.rig.change(func() { isLagging = n.isLagging }); !isLagging {
			return nil
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (n *node) NodeID() string        { return n.name }
func (n *node) IsLeader() bool        { return n.name == "a" }
func (n *node) DestructionHeld() bool { return n.rig.isHeld.Load() }

func (n *node) LogTime() int64 {
	if by := n.rig.jump.Swap(0); by != 0 {
		n.rig.isHeld.Store(true)
		n.rig.ahead.Add(by)
	}
	return n.rig.now()
}

func (n *node) Members() (all []cluster.Member) {
	n.rig.change(func() {
		for _, m := range n.rig.nodes {
			if !m.isRemoved {
				all = append(all, cluster.Member{ID: m.name, Voter: m.isVoter})
			}
		}
	})
	return all
}

func (n *node) IsMember(id string) bool {
	return slices.ContainsFunc(n.Members(), func(m cluster.Member) bool { return m.ID == id })
}

func (n *node) Listener(string) net.Listener {
	l := &listener{conns: make(chan net.Conn), closed: make(chan struct{})}
	n.rig.change(func() { l = cmp.Or(n.listener, l) })
	return l
}

// Dial connects to a node. A stopped one does not answer, like a machine without power.
func (n *node) Dial(_ context.Context, id, _ string) (net.Conn, error) {
	to := new(listener)
	n.rig.change(func() {
		for _, m := range n.rig.nodes {
			if m.name == id && m.listener != nil {
				to = m.listener
			}
		}
	})
	near, far := net.Pipe()
	select {
	case to.conns <- memberConn{far, n.name}:
		return near, nil
	case <-time.After(5 * time.Second):
		return nil, errors.New("no answer")
	}
}

type listener struct {
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *listener) Addr() net.Addr { return &net.UnixAddr{} }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

type memberConn struct {
	net.Conn
	peer string
}

func (c memberConn) RemoteAddr() net.Addr { return &net.UnixAddr{Name: c.peer} }

// onDisk calls f before each write, sync, rename and listing of the node; nil ends that.
func (n *node) onDisk(f func(op string) error) { n.fault.Store(&f) }

// slowDown makes each write of the node take d.
func (n *node) slowDown(d time.Duration) {
	n.onDisk(func(op string) error {
		if op == "write" {
			sim.Stall(d)
		}
		return nil
	})
}

func (n *node) step(op string, do func() error) error {
	if f := n.fault.Load(); f != nil && *f != nil {
		if err := (*f)(op); err != nil {
			return err
		}
	}
	return do()
}

type faultyDisk struct {
	disk.Disk
	node *node
}

func (d faultyDisk) Create(name string) (disk.File, error) {
	f, err := d.Disk.Create(name)
	if err != nil {
		return nil, err
	}
	return faultyFile{f, d.node}, nil
}

func (d faultyDisk) Rename(from, to string) error {
	return d.node.step("rename", func() error { return d.Disk.Rename(from, to) })
}

func (d faultyDisk) SyncDir(dir string) error {
	return d.node.step("sync directory", func() error { return d.Disk.SyncDir(dir) })
}

func (d faultyDisk) List(dir string) (names []string, err error) {
	err = d.node.step("list", func() (err error) { names, err = d.Disk.List(dir); return err })
	return names, err
}

type faultyFile struct {
	disk.File
	node *node
}

func (f faultyFile) Sync() error { return f.node.step("sync", f.File.Sync) }

func (f faultyFile) Write(p []byte) (n int, err error) {
	err = f.node.step("write", func() (err error) { n, err = f.File.Write(p); return err })
	return n, err
}

// upload is a file with its bytes.
type upload struct {
	storage.File
	bytes, thumb []byte
}

func (u upload) path() string { return blob.Path(filesDir, blob.Name(u.Key, false)) }

func randomBytes(size int) ([]byte, command.Content) {
	b := make([]byte, size)
	var seed [32]byte
	copy(seed[:], command.NewFileID())
	_, _ = rand.NewChaCha8(seed).Read(b)
	return b, command.Content{Type: "application/octet-stream", Size: int64(size), SHA256: sha256.Sum256(b)}
}

// addRecord commits the record of a file with a thumbnail.
func (r *rig) addRecord(size int) (u upload) {
	r.t.Helper()
	u.ID, u.Thumb, u.InBucket = command.NewFileID(), new(command.Content), r.bucket != nil
	u.bytes, u.Content = randomBytes(size)
	u.thumb, *u.Thumb = randomBytes(100)
	u.Key = command.FileKey{Room: club, ID: u.ID}
	r.commit(&command.AddFile{Room: club, From: command.Actor{User: "ann"}, File: u.FileInfo, InBucket: u.InBucket, AutoCreate: command.Public})
	return u
}

// keep stages a file and its thumbnail, and calls Keep.
func (n *node) keep(u upload) error {
	var staged [2]*blob.Staged
	for i, content := range [][]byte{u.bytes, u.thumb} {
		t, err := n.Stage(int64(len(content)))
		if err != nil {
			return err
		}
		defer t.Discard()
		if _, err := t.Write(content); err != nil {
			return err
		}
		staged[i] = t
	}
	return n.Keep(context.Background(), u.File, staged[0], staged[1])
}

// upload keeps a new file, sends it, and lets the last voter fetch it.
func (n *node) upload(size int) upload {
	n.rig.t.Helper()
	u := n.rig.addRecord(size)
	if err := n.keep(u); err != nil {
		n.rig.t.Fatalf("keep on %s: %v", n.name, err)
	}
	n.rig.send(u)
	sim.Settle()
	return u
}

func (n *node) read(u upload, thumb bool) ([]byte, error) {
	r, err := n.Open(context.Background(), u.File, thumb)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	var b bytes.Buffer
	b.Grow(len(u.bytes) + bytes.MinRead)
	_, err = b.ReadFrom(r)
	return b.Bytes(), err
}

func (n *node) expectReadable(u upload) {
	n.rig.t.Helper()
	for thumb, want := range map[bool][]byte{false: u.bytes, true: u.thumb} {
		if got, err := n.read(u, thumb); err != nil || !bytes.Equal(got, want) {
			n.rig.t.Fatalf("%s reads %d of %d bytes: %v", n.name, len(got), len(want), err)
		}
	}
}

// hasCopy reports whether a disk has a file and its thumbnail. A copy with other bytes counts as none.
func hasCopy(disk vfs.FS, u upload) bool {
	for path, want := range map[string][]byte{u.path(): u.bytes, blob.Path(filesDir, blob.Name(u.Key, true)): u.thumb} {
		f, err := disk.Open(path)
		if err != nil {
			return false
		}
		got := make([]byte, len(want)+1)
		n, _ := io.ReadFull(f, got)
		if _ = f.Close(); !bytes.Equal(got[:n], want) {
			return false
		}
	}
	return true
}

func (n *node) has(u upload) bool { return hasCopy(n.fs, u) }

// stored returns the paths of all bytes of files on the node's disk.
func (n *node) stored() []string {
	if _, err := n.fs.Stat(filesDir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	isNote := func(name string) bool { return name == "checked" || name == "unknown.age" }
	return slices.DeleteFunc(disktest.Files(n.rig.t, n.fs, filesDir), isNote)
}

func (n *node) expectEmpty() {
	n.rig.t.Helper()
	if left := n.stored(); len(left) > 0 {
		n.rig.t.Errorf("%s still has %v", n.name, left)
	}
}

func (n *node) expectLacks(missing, lost int) {
	n.rig.t.Helper()
	if s := n.Stats(); s.Missing != missing || s.Lost != lost {
		n.rig.t.Errorf("%s has %d missing and %d lost files, want %d and %d", n.name, s.Missing, s.Lost, missing, lost)
	}
}

func (n *node) damage(u upload) { disktest.FlipBit(n.rig.t, n.fs, u.path(), 0.5) }

// afterPowerCut returns the disk with the synced data, and a share of the rest.
func (n *node) afterPowerCut(percent int) *vfs.MemFS {
	return n.fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: rand.New(rand.NewPCG(1, 2))})
}
