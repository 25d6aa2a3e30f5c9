package cluster

import (
	"errors"
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/disk/vfsdisk"
)

// nodeOn returns a node that has only its log.
func nodeOn(t testing.TB, d disk.Disk) *Node {
	t.Helper()
	n := &Node{cfg: DefaultConfig("/wal", "a"), fail: newFailure()}
	n.cfg.Disk, n.cfg.SegmentBytes = d, 4096
	err := n.cfg.check()
	if err == nil {
		n.logs, err = openLog(&n.cfg, n.cfg.Dir, n.fail)
	}
	if err != nil {
		t.Fatal(err)
	}
	n.log = n.cfg.Logger
	t.Cleanup(func() { _ = n.logs.wal.Close() })
	return n
}

func logAfterPowerCut(t *testing.T, mem *vfs.MemFS) *logStore {
	t.Helper()
	return nodeOn(t, vfsdisk.New(mem.CrashClone(vfs.CrashCloneCfg{}))).logs
}

func TestVoteIsWrittenInOneStep(t *testing.T) {
	mem := vfs.NewCrashableMem()
	s := nodeOn(t, vfsdisk.New(mem)).logs
	expect := func(want string, errSet error) {
		t.Helper()
		cut := logAfterPowerCut(t, mem)
		term, errTerm := cut.GetUint64([]byte(keyVoteTerm))
		candidate, errCandidate := cut.Get([]byte(keyVoteCandidate))
		if err := errors.Join(errSet, errTerm, errCandidate); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%d%s", term, candidate); got != want {
			t.Errorf("the vote is %q, want %q", got, want)
		}
	}
	vote := "0"
	for i, candidate := range []string{"b", "c", "c"} {
		expect(vote, s.SetUint64([]byte(keyVoteTerm), uint64(i+1)))
		vote = fmt.Sprint(i+1, candidate)
		expect(vote, s.Set([]byte(keyVoteCandidate), []byte(candidate)))
	}
}

// cachingDisk leaves segments and names in the page cache, like a process that is killed before their syncs.
type cachingDisk struct{ disk.Disk }

type cachedFile struct{ disk.File }

func (cachingDisk) SyncDir(string) error { return nil }
func (cachedFile) Sync() error           { return nil }

func (d cachingDisk) OpenReadWrite(name string) (disk.File, error) {
	f, err := d.Disk.OpenReadWrite(name)
	return cachedFile{f}, err
}

func TestRecoveredEndOfTheLogSurvivesAPowerCut(t *testing.T) {
	mem := vfs.NewCrashableMem()
	d := vfsdisk.New(mem)
	nodeOn(t, d)
	appendEntries(t, nodeOn(t, cachingDisk{d}).logs, 1, 1)
	checkEntries(t, nodeOn(t, d).logs, 1, 1)
	checkEntries(t, logAfterPowerCut(t, mem), 1, 1)
}

// The node is in term 3. It has five entries of term 1, and has applied three.
func TestAppendsThatContradictAppliedEntries(t *testing.T) {
	for name, tc := range map[string]struct {
		term  uint64
		entry *raft.Log
		want  error
	}{
		"a repeated entry":              {3, testEntry(2), nil},
		"an unapplied entry is dropped": {3, &raft.Log{Term: 2, Index: 4}, nil},
		"a replaced leader":             {2, &raft.Log{Term: 2, Index: 3}, nil},
		"an applied entry is dropped":   {3, &raft.Log{Term: 2, Index: 3}, ErrDiffers},
		"two leaders had one term":      {3, &raft.Log{Term: 1, Index: 2}, ErrDiffers},
	} {
		n := nodeOn(t, vfsdisk.New(vfs.NewMem()))
		appendEntries(t, n.logs, 1, 5)
		n.logs.synced = &syncedLog{applied: position{1, 3}}
		call := &raft.AppendEntriesRequest{Term: tc.term, Entries: []*raft.Log{tc.entry}}
		if err := n.checkHistory(call, func() uint64 { return 3 }); !errors.Is(err, tc.want) {
			t.Errorf("%s: got %v, want %v", name, err, tc.want)
		}
	}
}

func BenchmarkCheckHistory(b *testing.B) {
	n := nodeOn(b, vfsdisk.New(vfs.NewMem()))
	n.logs.synced = &syncedLog{applied: position{1, 3}}
	call := &raft.AppendEntriesRequest{Term: 1, PrevLogTerm: 1, PrevLogEntry: 3, Entries: []*raft.Log{testEntry(4)}}
	for b.Loop() {
		if err := n.checkHistory(call, func() uint64 { return 1 }); err != nil {
			b.Fatal(err)
		}
	}
}
