package cluster

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft-wal/types"

	"github.com/madang-chat/madang/internal/disk"
)

// metaStore holds raft's term and vote and the log's list of segments in one small file, which is replaced as a whole.
//
// It replaces raft-wal's own store, which is bbolt. The file has a few hundred bytes and is written twice per
// election and once per 64 MB of log. A write costs the same as with bbolt: two fsyncs. The file needs no memory map
// and no free list, and works on any Disk. Rename is atomic, so only the temporary file can be torn.
//
//	0..7    "madangm1"
//	8..11   CRC32C of what follows
//	12..    JSON of metaContent
type metaStore struct {
	disk   disk.Disk
	failed func(error) // called when a write failed

	mu      sync.Mutex
	name    string
	content metaContent
	// voteTerm waits for the candidate of its vote; see SetStable.
	voteTerm []byte
}

type metaContent struct {
	State  types.PersistentState `json:"state"`
	Stable map[string][]byte     `json:"stable"`
}

const (
	metaFile  = "meta"
	metaMagic = "madangm1"
	metaLimit = 16 << 20

	keyVoteTerm      = "LastVoteTerm"
	keyVoteCandidate = "LastVoteCand"
)

var crcTable = crc32.MakeTable(crc32.Castagnoli)

// Load implements types.MetaStore.
func (m *metaStore) Load(dir string) (types.PersistentState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.name = filepath.Join(dir, metaFile)
	m.content = metaContent{Stable: map[string][]byte{}}
	data, err := disk.ReadFile(m.disk, m.name, metaLimit)
	if errors.Is(err, os.ErrNotExist) {
		return types.PersistentState{}, nil
	}
	if err != nil {
		return types.PersistentState{}, err
	}
	payload, err := unseal(metaMagic, data)
	if err == nil {
		err = json.Unmarshal(payload, &m.content)
	}
	if err != nil {
		return types.PersistentState{}, damaged(m.name, err)
	}
	if m.content.Stable == nil {
		m.content.Stable = map[string][]byte{}
	}
	return m.content.State, nil
}

// CommitState implements types.MetaStore.
func (m *metaStore) CommitState(s types.PersistentState) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.write(metaContent{State: s, Stable: m.content.Stable})
}

// GetStable implements types.MetaStore. The caller must not modify the result.
func (m *metaStore) GetStable(key []byte) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.content.Stable[string(key)], nil
}

// SetStable implements types.MetaStore. It does not write a value that is already stored, because raft writes its term
// again at every start.
//
// Raft sets the term of a vote and then its candidate, and SetStable writes both at the second call. Otherwise a crash
// could leave a vote for the previous candidate, whose log nobody has checked
// (https://github.com/hashicorp/raft/issues/661).
func (m *metaStore) SetStable(key, value []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if string(key) == keyVoteTerm {
		m.voteTerm = bytes.Clone(value)
		return nil
	}
	stable := maps.Clone(m.content.Stable)
	stable[string(key)] = bytes.Clone(value)
	if string(key) == keyVoteCandidate && m.voteTerm != nil {
		stable[keyVoteTerm] = m.voteTerm
	}
	if maps.EqualFunc(stable, m.content.Stable, bytes.Equal) {
		return nil
	}
	return m.write(metaContent{State: m.content.State, Stable: stable})
}

// Close implements types.MetaStore.
func (m *metaStore) Close() error { return nil }

// write makes c durable and then current. m.mu is held.
func (m *metaStore) write(c metaContent) error {
	payload, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err := disk.WriteFile(m.disk, m.name, seal(metaMagic, payload)); err != nil {
		err = fmt.Errorf("write %s: %w", m.name, err)
		m.failed(err)
		return err
	}
	m.content = c
	return nil
}

// seal returns payload with magic and a checksum before it.
func seal(magic string, payload []byte) []byte {
	out := make([]byte, 0, len(magic)+4+len(payload))
	out = append(out, magic...)
	out = binary.BigEndian.AppendUint32(out, crc32.Checksum(payload, crcTable))
	return append(out, payload...)
}

// unseal checks magic and checksum and returns the payload.
func unseal(magic string, data []byte) ([]byte, error) {
	if err := checkMagic(magic, data); err != nil {
		return nil, err
	}
	if len(data) < len(magic)+4 {
		return nil, errors.New("it is truncated")
	}
	payload := data[len(magic)+4:]
	if binary.BigEndian.Uint32(data[len(magic):]) != crc32.Checksum(payload, crcTable) {
		return nil, errors.New("checksum does not match")
	}
	return payload, nil
}

var _ types.MetaStore = (*metaStore)(nil)
