package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/test/scale"
)

func testLog(t *testing.T, dir string) *logStore {
	t.Helper()
	s, err := tryTestLog(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

func tryTestLog(dir string) (*logStore, error) {
	cfg := DefaultConfig(dir, "a")
	cfg.SegmentBytes, cfg.KeepLogBytes, cfg.SnapshotBytes = 4096, 2*4096, 0
	cfg.Logger = slog.New(slog.DiscardHandler)
	if err := cfg.check(); err != nil {
		return nil, err
	}
	return openLog(&cfg, dir, newFailure())
}

func appendEntries(t *testing.T, s *logStore, from, to uint64) {
	t.Helper()
	for i := from; i <= to; i++ {
		if err := s.StoreLog(testEntry(i)); err != nil {
			t.Fatalf("append %d: %v", i, err)
		}
	}
}

func acceptFile(string) error { return nil }

func testEntry(i uint64) *raft.Log {
	return &raft.Log{Index: i, Term: 1, Data: []byte(fmt.Sprintf("%d %0300d", i, 0))}
}

func checkEntries(t *testing.T, s *logStore, first, last uint64) {
	t.Helper()
	f, _ := s.FirstIndex()
	l, _ := s.LastIndex()
	if f != first || l != last {
		t.Fatalf("log has %d to %d, want %d to %d", f, l, first, last)
	}
	for i := first; i <= last; i++ {
		var e raft.Log
		if err := s.GetLog(i, &e); err != nil || e.Index != i || string(e.Data) != string(testEntry(i).Data) {
			t.Fatalf("entry %d: %+v, %v", i, e, err)
		}
	}
}

func TestCompactionKeepsWholeSegmentsAndWaitsForStreams(t *testing.T) {
	s := testLog(t, t.TempDir())
	appendEntries(t, s, 1, 100)
	release := s.blockCompaction()
	if err := s.DeleteRange(1, 90); err != nil {
		t.Fatal(err)
	}
	checkEntries(t, s, 1, 100)
	release()
	if err := s.DeleteRange(1, 90); err != nil {
		t.Fatal(err)
	}
	first, _ := s.FirstIndex()
	if first < 50 || first > 80 {
		t.Fatalf("log begins at %d; two segments of about 11 entries and the last one should be left", first)
	}
	checkEntries(t, s, first, 100)
	if err := s.DeleteRange(first, 100); err != nil { // the whole log, as after a received snapshot
		t.Fatal(err)
	}
	appendEntries(t, s, 500, 520)
	checkEntries(t, s, 500, 520)
}

// TestLogWhoseEndWasDeletedOpensAgain checks that the log opens after its end was deleted. Raft deletes the end of a
// follower's log if a new leader has other entries.
func TestLogWhoseEndWasDeletedOpensAgain(t *testing.T) {
	dir := t.TempDir()
	s := testLog(t, dir)
	appendEntries(t, s, 1, 17)
	if err := s.DeleteRange(15, 17); err != nil {
		t.Fatal(err)
	}
	appendEntries(t, s, 15, 18)
	if err := s.DeleteRange(17, 18); err != nil {
		t.Fatal(err)
	}
	checkEntries(t, s, 1, 16)
	for last := uint64(16); last < 40; last += 6 {
		s.Close()
		s = testLog(t, dir)
		checkEntries(t, s, 1, last)
		appendEntries(t, s, last+1, last+6)
	}
}

// TestSegmentSealedWithoutIndexOpens checks that a segment without an index opens. raft-wal v0.4.0 left such a segment
// when the end of the log was deleted.
func TestSegmentSealedWithoutIndexOpens(t *testing.T) {
	dir := t.TempDir()
	s := testLog(t, dir)
	appendEntries(t, s, 1, 8)
	if err := s.DeleteRange(6, 8); err != nil {
		t.Fatal(err)
	}
	s.Close()
	meta := &metaStore{disk: disk.OS(), failed: func(error) {}}
	state, err := meta.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	sealed := &state.Segments[0]
	if sealed.IndexStart == 0 || sealed.MaxIndex != 5 {
		t.Fatalf("the first segment is %+v; want it sealed after entry 5", sealed)
	}
	f, err := disk.OS().OpenReadWrite(filepath.Join(dir, segment.FileName(*sealed)))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(zeroFrom(f, int64(sealed.IndexStart)-frameHeader), f.Close()); err != nil {
		t.Fatal(err)
	}
	sealed.IndexStart = 0
	if err := meta.CommitState(state); err != nil {
		t.Fatal(err)
	}
	for last := uint64(5); last < 40; last += 7 {
		s := testLog(t, dir)
		checkEntries(t, s, 1, last)
		appendEntries(t, s, last+1, last+7)
		s.Close()
	}
}

// TestTornAppend cuts the newest append at every offset, including the append that seals a segment, and damages older
// ones.
func TestTornAppend(t *testing.T) {
	t.Parallel()
	for _, count := range []uint64{5, 11, 12} { // the 11th or 12th seals the first segment
		base := t.TempDir()
		s := testLog(t, filepath.Join(base, "log"))
		appendEntries(t, s, 1, count-1)
		meta, err := disk.ReadFile(disk.OS(), filepath.Join(base, "log", metaFile), metaLimit)
		if err != nil {
			t.Fatal(err)
		}
		name := "00000000000000000001-0000000000000000.wal"
		before, err := disk.ReadFile(disk.OS(), filepath.Join(base, "log", name), 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		appendEntries(t, s, count, count)
		after, err := disk.ReadFile(disk.OS(), filepath.Join(base, "log", name), 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		s.Close()
		from, to := 0, len(after)
		for from < len(before) && before[from] == after[from] {
			from++
		}
		if from == len(after) {
			continue // this append went to the next segment
		}
		for to > 0 && after[to-1] == 0 {
			to--
		}
		rebuild := func(content []byte) (*logStore, error) {
			dir := filepath.Join(base, fmt.Sprint("again-", time.Now().UnixNano()))
			if err := disk.MakeDir(disk.OS(), dir); err != nil {
				t.Fatal(err)
			}
			for n, data := range map[string][]byte{metaFile: meta, name: content} {
				if err := disk.WriteFile(disk.OS(), filepath.Join(dir, n), data); err != nil {
					t.Fatal(err)
				}
			}
			return tryTestLog(dir)
		}
		for cut := from; cut <= to; cut += scale.Of(35, 7) {
			// The bytes before the cut are missing and the ones after it are present. Most disks do less harm.
			content := append([]byte(nil), after...)
			copy(content[from:cut], make([]byte, cut-from))
			copy(content, before[:min(len(before), cut)])
			for _, c := range [][]byte{content, append(append([]byte(nil), after[:cut]...), make([]byte, len(after)-cut)...)} {
				s, err := rebuild(c)
				if err != nil {
					t.Fatalf("%d entries, cut at %d: %v", count, cut, err)
				}
				last, _ := s.LastIndex()
				if last != count-1 && last != count {
					t.Fatalf("%d entries, cut at %d: log ends at %d", count, cut, last)
				}
				appendEntries(t, s, last+1, last+20)
				checkEntries(t, s, 1, last+20)
				s.Close()
			}
		}
		if count == 5 {
			bad := append([]byte(nil), after...)
			bad[segmentHeader+frameHeader+50] ^= 1
			if _, err := rebuild(bad); !errors.Is(err, ErrDamaged) {
				t.Fatalf("a damaged first append: %v", err)
			}
		}
	}
}

func TestMetaStoreSurvivesAndRefusesDamage(t *testing.T) {
	dir := t.TempDir()
	open := func() (*metaStore, error) {
		m := &metaStore{disk: disk.OS(), failed: func(error) {}}
		_, err := m.Load(dir)
		return m, err
	}
	m, err := open()
	if err != nil {
		t.Fatal(err)
	}
	if err := m.SetStable([]byte("k"), []byte("v")); err != nil {
		t.Fatal(err)
	}
	if m, err = open(); err != nil {
		t.Fatal(err)
	}
	if v, _ := m.GetStable([]byte("k")); string(v) != "v" {
		t.Fatalf("value %q", v)
	}
	if v, err := m.GetStable([]byte("other")); v != nil || err != nil {
		t.Fatalf("missing value %q, %v", v, err)
	}
	name := filepath.Join(dir, metaFile)
	data, _ := disk.ReadFile(disk.OS(), name, metaLimit)
	data[len(data)-3] ^= 1
	if err := disk.WriteFile(disk.OS(), name, data); err != nil {
		t.Fatal(err)
	}
	if _, err := open(); !errors.Is(err, ErrDamaged) {
		t.Fatalf("damaged file: %v", err)
	}
}

func TestBootNumberRises(t *testing.T) {
	dir := t.TempDir()
	last := uint64(0)
	for _, wall := range []int64{100, 50, 101, -1, 1e9} {
		boot, err := nextBoot(disk.OS(), dir, "a b", wall)
		if err != nil || boot <= last {
			t.Fatalf("boot %d after %d, %v", boot, last, err)
		}
		last = boot
	}
	if last != 1e9 {
		t.Fatalf("boot %d does not follow the wall clock", last)
	}
	for _, content := range []string{"", "madang-boot 1 \n", "madang-boot 1 x a\n", "madang-boot 0 5 a\n"} {
		if err := disk.WriteFile(disk.OS(), filepath.Join(dir, bootFile), []byte(content)); err != nil {
			t.Fatal(err)
		}
		if _, err := nextBoot(disk.OS(), dir, "a b", 1); !errors.Is(err, ErrDamaged) {
			t.Fatalf("boot file %q: %v", content, err)
		}
	}
}

// TestInterruptedBootstrapIsFinished checks that bootstrap completes an interrupted bootstrap, which has saved raft's
// term and nothing else.
func TestInterruptedBootstrapIsFinished(t *testing.T) {
	s := testLog(t, t.TempDir())
	snaps, err := openSnapshots(disk.OS(), t.TempDir(), nil)
	if err != nil {
		t.Fatal(err)
	}
	_, trans := raft.NewInmemTransport("a")
	defer trans.Close()
	cfg := DefaultConfig("x", "a")
	if err := cfg.check(); err != nil {
		t.Fatal(err)
	}
	if err := s.SetUint64(keyCurrentTerm, 1); err != nil {
		t.Fatal(err)
	}
	if err := bootstrap(cfg.raftConfig(), s, snaps, trans); err != nil {
		t.Fatal(err)
	}
	var e raft.Log
	if err := s.GetLog(1, &e); err != nil || len(raft.DecodeConfiguration(e.Data).Servers) != 1 {
		t.Fatalf("first entry %+v, %v", e, err)
	}
	lost := testLog(t, t.TempDir())
	if err := lost.SetUint64(keyCurrentTerm, 9); err != nil {
		t.Fatal(err)
	}
	if err := bootstrap(cfg.raftConfig(), lost, snaps, trans); !errors.Is(err, ErrLogLost) {
		t.Fatalf("term 9 without a log: %v", err)
	}
}

func FuzzMark(f *testing.F) {
	m := newMark(7, 3, raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "x:1"}}}, 2)
	data, err := m.encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add(seal(markMagic, []byte(`{"index":1,"term":1,"servers":[{"suffrage":9}]}`)))
	f.Fuzz(func(t *testing.T, data []byte) {
		// Most inputs have a wrong checksum, so try the content with a correct one too.
		for _, d := range [][]byte{data, seal(markMagic, data)} {
			m, err := parseMark(d)
			if err != nil {
				continue
			}
			again, err := m.encode()
			if err != nil {
				t.Fatal(err)
			}
			if n, err := parseMark(again); err != nil || n.Index != m.Index || len(n.Servers) != len(m.Servers) {
				t.Fatalf("%+v became %+v, %v", m, n, err)
			}
			m.meta()
		}
	})
}

func FuzzSnapshotStream(f *testing.F) {
	dir := f.TempDir()
	for n, data := range map[string]string{"one": "1", "two": ""} {
		if err := disk.WriteFile(disk.OS(), filepath.Join(dir, n), []byte(data)); err != nil {
			f.Fatal(err)
		}
	}
	w, err := newStreamWriter(disk.OS(), dir, 9, acceptFile)
	if err != nil {
		f.Fatal(err)
	}
	good, err := io.ReadAll(w)
	if err != nil || int64(len(good)) != w.size {
		f.Fatalf("%d bytes of %d, %v", len(good), w.size, err)
	}
	f.Add(good)
	f.Add(good[:20])
	f.Fuzz(func(t *testing.T, data []byte) {
		into := t.TempDir()
		if _, err := receiveStream(bytes.NewReader(data), disk.OS(), filepath.Join(into, "db")); err == nil {
			if _, err := disk.WalkFiles(disk.OS(), filepath.Join(into, "db")); err != nil {
				t.Fatal(err)
			}
		}
		if names, err := disk.OS().List(into); err != nil || len(names) > 1 {
			t.Fatalf("files outside: %v, %v", names, err)
		}
		for _, p := range []string{"../x", "/x", "a/../b", "", ".", "a\\b", "a//b", "c:x", "a\x00"} {
			if safePath(p) {
				t.Fatalf("path %q is taken", p)
			}
		}
	})
}

// TestSyncedRecordFallsBeforeACut replaces entries of term 5 by entries of term 3, as a later leader may do.
func TestSyncedRecordFallsBeforeACut(t *testing.T) {
	for name, tc := range map[string]struct {
		from     uint64   // first entry that is deleted
		recorded position // before the cut
		want     position
	}{
		"the end":                     {4, position{5, 5}, position{1, 3}},
		"the whole log":               {1, position{5, 5}, position{}},
		"the end of a damaged log":    {4, position{5, 9}, position{1, 3}},
		"a whole log that is damaged": {1, position{5, 9}, position{5, 9}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := testLog(t, dir)
			var err error
			if s.synced, err = openSynced(disk.OS(), dir, func(err error) { t.Error(err) }); err != nil {
				t.Fatal(err)
			}
			appendEntries(t, s, 1, 3)
			for _, index := range []uint64{4, 5} { // fills both copies
				if err := s.StoreLog(&raft.Log{Index: index, Term: 5}); err != nil {
					t.Fatal(err)
				}
				s.synced.save()
			}
			s.synced.advance(tc.recorded)
			s.synced.save()
			if err := s.DeleteRange(tc.from, 5); err != nil {
				t.Fatal(err)
			}
			if got, err := readSynced(disk.OS(), dir); got != tc.want || err != nil {
				t.Fatalf("after the cut the disk has %v, %v; want %v", got, err, tc.want)
			}
			if err := errors.Join(s.StoreLog(&raft.Log{Index: tc.from, Term: 3}), s.synced.Close()); err != nil {
				t.Fatal(err)
			}
			want := position{3, tc.from}
			if want.before(tc.want) {
				want = tc.want
			}
			if got, err := readSynced(disk.OS(), dir); got != want || err != nil {
				t.Fatalf("after an append the disk has %v, %v; want %v", got, err, want)
			}
		})
	}
}

// A node that has just installed a snapshot has an empty log. Raft compacts that from index 0.
func TestEmptyLogIsCompacted(t *testing.T) {
	dir := t.TempDir()
	s := testLog(t, dir)
	var err error
	if s.synced, err = openSynced(disk.OS(), dir, func(err error) { t.Error(err) }); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.DeleteRange(0, 5), s.StoreLog(&raft.Log{Index: 9, Term: 1}), s.synced.Close()); err != nil {
		t.Fatal(err)
	}
}

// TestEntryDamagedAfterTheStartIsNotRead flips a bit of each byte of an entry while the log is open. A leader would send
// such an entry to every node that lags.
func TestEntryDamagedAfterTheStartIsNotRead(t *testing.T) {
	dir := t.TempDir()
	s := testLog(t, dir)
	want := raft.Log{Index: 1, Term: 7, Data: []byte("a command")}
	if err := s.StoreLog(&want); err != nil {
		t.Fatal(err)
	}
	f, err := disk.OS().OpenReadWrite(filepath.Join(dir, segment.FileName(types.SegmentInfo{BaseIndex: 1})))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	refused := 0
	for at := int64(segmentHeader); at < segmentHeader+64; at++ {
		flip := func() {
			var b [1]byte
			_, errRead := f.ReadAt(b[:], at)
			b[0] ^= 1 << (at % 3)
			if _, err := f.WriteAt(b[:], at); errors.Join(errRead, err) != nil {
				t.Fatal(errRead, err)
			}
		}
		flip()
		var got raft.Log
		switch err := s.GetLog(1, &got); {
		case errors.Is(err, ErrDamaged):
			refused++
		case err != nil || got.Term != want.Term || got.Type != want.Type || !bytes.Equal(got.Data, want.Data) || got.Extensions != nil:
			t.Errorf("byte %d: read %+v, %v", at, got, err)
		}
		flip()
	}
	if refused < len(want.Data) || !errors.Is(s.fail.get(), ErrDamaged) {
		t.Errorf("%d reads were refused, and the node ends with %v", refused, s.fail.get())
	}
}

func TestLongLogTakesAShareOfTheDisk(t *testing.T) {
	s, free := testLog(t, t.TempDir()), int64(0)
	cfg := Config{SegmentBytes: 4096, KeepLogBytes: 2 * 4096, MaxSegments: 12, FreeBytes: func() int64 { return free * 4096 }}
	s.keep = cfg.keptSegments
	appendEntries(t, s, 1, 200)
	for _, step := range []struct {
		free int64
		kept int
	}{{1000, 12}, {20, 8}, {24, 8}, {-5, 2}} {
		free = step.free
		if err := s.DeleteRange(1, 199); err != nil {
			t.Fatal(err)
		}
		if bases, err := s.segmentBases(); err != nil || len(bases)-1 != step.kept {
			t.Errorf("with space for %d more, %d full segments are kept, want %d; %v", free, len(bases)-1, step.kept, err)
		}
	}
}
