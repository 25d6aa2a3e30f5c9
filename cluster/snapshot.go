package cluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/madang-chat/madang/internal/disk"
)

// snapshotStore is raft's list of snapshots. A snapshot is a directory with the file mark:
//
//	snapshots/<term>-<index>-<nr>/mark
//	snapshots/<term>-<index>-<nr>/db/     a received store, until it is restored
//	snapshots/tmp-<nr>/                   one that is being created; removed at boot
//	snapshots/partial/                    the files of a transfer that is not complete
//	snapshots/stream-<nr>/                a checkpoint that is being sent; removed at boot
//
// A directory gets its final name after its content is durable. The newest snapshot is kept. A received snapshot does
// not replace the previous snapshot until it is restored.
type snapshotStore struct {
	disk disk.Disk
	dir  string
	sm   StateMachine
	hold func() (sent func(isComplete bool)) // blocks compaction of the log until some time after the snapshot was sent
	log  *slog.Logger

	receiving  sync.Mutex   // held while a transfer uses partialDir
	installing atomic.Int32 // It is above 0 while a received store is checked or put in place.

	mu    sync.Mutex
	marks []mark // newest first
	seq   uint64
}

const (
	markFile  = "mark"
	markMagic = "madangk1"
	markLimit = 1 << 20
	storeDir  = "db"
)

// mark is the content of the file mark, as JSON with a checksum.
type mark struct {
	Index              uint64       `json:"index"` // raft's index of the last entry that the snapshot covers
	Term               uint64       `json:"term"`
	Servers            []markServer `json:"servers"`
	ConfigurationIndex uint64       `json:"configuration_index"`
	// StoreApplied is what the store had durably applied when the mark was created. It may be below Index, since raft's
	// index also counts entries that the store never gets. For a received snapshot that is not restored it is a lower
	// bound.
	StoreApplied uint64 `json:"store_applied"`
	// Received is true until the store in db has become the node's own.
	Received bool `json:"received,omitempty"`

	id string
	nr uint64
}

type markServer struct {
	ID       string `json:"id"`
	Address  string `json:"address"`
	Suffrage int    `json:"suffrage"`
}

func newMark(index, term uint64, configuration raft.Configuration, configurationIndex uint64) mark {
	m := mark{Index: index, Term: term, ConfigurationIndex: configurationIndex}
	for _, s := range configuration.Servers {
		m.Servers = append(m.Servers, markServer{string(s.ID), string(s.Address), int(s.Suffrage)})
	}
	return m
}

func (m *mark) meta() *raft.SnapshotMeta {
	meta := &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: m.id, Index: m.Index, Term: m.Term, ConfigurationIndex: m.ConfigurationIndex,
	}
	for _, s := range m.Servers {
		meta.Configuration.Servers = append(meta.Configuration.Servers, raft.Server{
			ID: raft.ServerID(s.ID), Address: raft.ServerAddress(s.Address), Suffrage: raft.ServerSuffrage(s.Suffrage),
		})
	}
	return meta
}

func (m *mark) encode() ([]byte, error) {
	payload, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return seal(markMagic, payload), nil
}

// parseMark decodes the content of a mark file.
func parseMark(data []byte) (mark, error) {
	payload, err := unseal(markMagic, data)
	if err != nil {
		return mark{}, err
	}
	var m mark
	if err := json.Unmarshal(payload, &m); err != nil {
		return mark{}, err
	}
	if m.Index == 0 || m.Term == 0 {
		return mark{}, errors.New("mark without index or term")
	}
	for _, s := range m.Servers {
		if s.Suffrage < int(raft.Voter) || s.Suffrage > int(raft.Staging) {
			return mark{}, fmt.Errorf("server %q has suffrage %d", s.ID, s.Suffrage)
		}
	}
	return m, nil
}

// openSnapshots reads the marks in dir and removes what a crash left unfinished.
func openSnapshots(d disk.Disk, dir string, sm StateMachine) (*snapshotStore, error) {
	if err := disk.MakeDir(d, dir); err != nil {
		return nil, err
	}
	s := &snapshotStore{disk: d, dir: dir, sm: sm, hold: func() func(bool) { return func(bool) {} }, log: slog.New(slog.DiscardHandler)}
	names, err := d.List(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if name == partialDir {
			continue
		}
		if strings.HasPrefix(name, "tmp-") || strings.HasPrefix(name, "stream-") {
			if err := d.RemoveAll(filepath.Join(dir, name)); err != nil {
				return nil, err
			}
			continue
		}
		file := filepath.Join(dir, name, markFile)
		data, err := disk.ReadFile(d, file, markLimit)
		if errors.Is(err, os.ErrNotExist) {
			// An interrupted removal: a directory gets its name only after its mark.
			if err := d.RemoveAll(filepath.Join(dir, name)); err != nil {
				return nil, err
			}
			continue
		}
		if err != nil {
			return nil, err
		}
		m, err := parseMark(data)
		if err != nil {
			return nil, damaged(file, err)
		}
		m.id = name
		if _, nr, ok := strings.CutLast(name, "-"); ok {
			if m.nr, err = strconv.ParseUint(nr, 10, 64); err != nil {
				return nil, fmt.Errorf("%w: %s is not a snapshot name", ErrDamaged, filepath.Join(dir, name))
			}
		}
		s.seq = max(s.seq, m.nr)
		s.marks = append(s.marks, m)
	}
	s.sort()
	return s, d.SyncDir(dir) // A killed process may not have synced the name of the newest snapshot.
}

func (s *snapshotStore) sort() {
	slices.SortFunc(s.marks, func(a, b mark) int {
		return -cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.Term, b.Term), cmp.Compare(a.nr, b.nr))
	})
}

// newest returns the newest mark. ok is false if there are no marks.
func (s *snapshotStore) newest() (m mark, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.marks) == 0 {
		return mark{}, false
	}
	return s.marks[0], true
}

func (s *snapshotStore) find(id string) (mark, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.marks {
		if m.id == id {
			return m, nil
		}
	}
	return mark{}, fmt.Errorf("no snapshot %q", id)
}

func (s *snapshotStore) next() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seq++
	return s.seq
}

// List implements raft.SnapshotStore.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var out []*raft.SnapshotMeta
	for i := range s.marks {
		out = append(out, s.marks[i].meta())
	}
	return out, nil
}

// Create implements raft.SnapshotStore. Both marks of this node and snapshots from the leader use it.
func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	if version != raft.SnapshotVersionMax {
		return nil, fmt.Errorf("snapshot version %d is not supported", version)
	}
	m := newMark(index, term, configuration, configurationIndex)
	m.nr = s.next()
	m.id = fmt.Sprintf("%d-%d-%d", term, index, m.nr)
	tmp := filepath.Join(s.dir, fmt.Sprintf("tmp-%d", m.nr))
	if err := s.disk.MkdirAll(tmp); err != nil {
		return nil, err
	}
	return &snapshotSink{store: s, m: m, tmp: tmp}, nil
}

// Open implements raft.SnapshotStore. For a received snapshot it returns a token for fsm.Restore. For a mark it returns
// a stream of the current store, which may be newer than the mark. The receiver skips the entries that it already has.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	m, err := s.find(id)
	if err != nil {
		return nil, nil, err
	}
	meta := m.meta()
	if m.Received {
		token := makeToken(id)
		meta.Size = int64(len(token))
		return meta, io.NopCloser(strings.NewReader(token)), nil
	}
	tmp := filepath.Join(s.dir, fmt.Sprintf("stream-%d", s.next()))
	if err := s.disk.MkdirAll(tmp); err != nil {
		return nil, nil, err
	}
	sent := s.hold()
	cleanup := func(isComplete bool) error {
		sent(isComplete)
		return s.disk.RemoveAll(tmp)
	}
	db := filepath.Join(tmp, storeDir)
	if err := s.sm.Checkpoint(db); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("checkpoint the store: %w", err), cleanup(false))
	}
	stream, err := newStreamWriter(s.disk, db, m.StoreApplied, s.sm.CheckFile)
	if err != nil {
		return nil, nil, errors.Join(err, cleanup(false))
	}
	stream.onClose = func() error { return cleanup(stream.isComplete) }
	meta.Size = stream.size
	return meta, stream, nil
}

// publish gives the finished directory tmp its final name. A received snapshot replaces older ones only after it is
// restored, because its store may not open.
func (s *snapshotStore) publish(m mark, tmp string) error {
	data, err := m.encode()
	if err != nil {
		return err
	}
	if err := disk.WriteFile(s.disk, filepath.Join(tmp, markFile), data); err != nil {
		return err
	}
	if err := s.disk.Rename(tmp, filepath.Join(s.dir, m.id)); err != nil {
		return err
	}
	if err := s.disk.SyncDir(s.dir); err != nil {
		return err
	}
	s.mu.Lock()
	s.marks = append(s.marks, m)
	s.sort()
	s.mu.Unlock()
	return s.prune()
}

// prune removes everything older than the newest snapshot that needs no restore.
func (s *snapshotStore) prune() error {
	s.mu.Lock()
	keep := 1 + slices.IndexFunc(s.marks, func(m mark) bool { return !m.Received })
	if keep == 0 {
		keep = len(s.marks)
	}
	old := slices.Clone(s.marks[keep:])
	s.marks = s.marks[:keep]
	s.mu.Unlock()
	for _, o := range old {
		if err := s.remove(o); err != nil {
			return err
		}
	}
	return nil
}

// remove deletes the directory of a snapshot. It deletes the mark first: a directory without a mark is not a snapshot.
func (s *snapshotStore) remove(m mark) error {
	dir := filepath.Join(s.dir, m.id)
	err := s.disk.Remove(filepath.Join(dir, markFile))
	if err == nil {
		err = s.disk.SyncDir(dir)
	}
	return errors.Join(err, s.disk.RemoveAll(dir))
}

// snapshotSink receives either a mark or the bytes of a stream.
type snapshotSink struct {
	store *snapshotStore
	m     mark
	tmp   string

	marked bool
	pipe   *io.PipeWriter // to the goroutine that reads the stream; set by the first Write
	result chan streamResult
	over   bool
}

type streamResult struct {
	applied uint64
	err     error
}

// ID implements raft.SnapshotSink.
func (k *snapshotSink) ID() string { return k.m.id }

// mark makes the snapshot a mark of this node's store, which has durably applied at least this index.
func (k *snapshotSink) mark(storeApplied uint64) {
	k.m.StoreApplied = storeApplied
	k.marked = true
}

// Write receives the next bytes of a stream and writes the files to their final place.
func (k *snapshotSink) Write(p []byte) (int, error) {
	if k.over {
		return 0, os.ErrClosed
	}
	if k.pipe == nil {
		r, w := io.Pipe()
		k.pipe, k.result = w, make(chan streamResult, 1)
		go func() {
			applied, err := k.store.receive(r, filepath.Join(k.tmp, storeDir))
			r.CloseWithError(errors.Join(err, io.ErrClosedPipe))
			k.result <- streamResult{applied, err}
		}()
	}
	return k.pipe.Write(p)
}

// Close implements io.Closer. It checks the snapshot, makes it durable and adds it to the list.
func (k *snapshotSink) Close() error {
	if k.over {
		return nil
	}
	if !k.marked {
		if err := k.received(); err != nil {
			return errors.Join(err, k.Cancel())
		}
	}
	k.over = true
	if err := k.store.publish(k.m, k.tmp); err != nil {
		return errors.Join(err, k.store.disk.RemoveAll(k.tmp))
	}
	if newest, _ := k.store.newest(); k.marked && newest.Index > k.m.Index {
		return errOvertaken
	}
	return k.store.dropPartial()
}

// errOvertaken ends a snapshot of this node during which a newer one has arrived. After a success, raft would take the
// older one for its newest, and forget that it has the entries between them.
var errOvertaken = errors.New("the leader has sent a newer snapshot meanwhile, so this one is not needed")

func (k *snapshotSink) received() error {
	if k.pipe == nil {
		return errors.New("snapshot without content")
	}
	k.pipe.Close()
	res := <-k.result
	k.pipe = nil
	k.m.Received, k.m.StoreApplied = true, res.applied
	if res.err != nil {
		return res.err
	}
	return k.store.check(filepath.Join(k.tmp, storeDir), res.applied)
}

// Cancel implements raft.SnapshotSink.
func (k *snapshotSink) Cancel() error {
	if k.over {
		return nil
	}
	k.over = true
	if k.pipe != nil {
		k.pipe.CloseWithError(errors.New("snapshot canceled"))
		<-k.result
	}
	return k.store.disk.RemoveAll(k.tmp)
}

var (
	_ raft.SnapshotStore = (*snapshotStore)(nil)
	_ raft.SnapshotSink  = (*snapshotSink)(nil)
)
