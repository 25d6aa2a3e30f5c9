package cluster

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"path/filepath"

	"github.com/madang-chat/madang/internal/disk"
)

// A backup is one file. It has a header, followed by the store in the format of snapshot_stream.go.
//
//	0..7    "madangb1"
//	8..11   length of what follows
//	        "madangi1", CRC32C, JSON of BackupInfo
//	        the stream, with checksums of its own
const (
	backupMagic     = "madangb1"
	backupInfoMagic = "madangi1"
	backupInfoLimit = 64 << 10
)

// BackupInfo describes a backup.
type BackupInfo struct {
	Node    string `json:"node"`    // the node that made it
	Made    int64  `json:"made"`    // ms since the epoch, by that node's clock
	Applied uint64 `json:"applied"` // the backup has at least the log up to this entry
	LogTime int64  `json:"log_time"`
	Version string `json:"version,omitempty"` // of madang
}

// ErrBackup means that a file is not a backup, or is damaged.
var ErrBackup = errors.New("the file is not a backup, or is damaged")

// Backup writes the store to w, with everything that this node had applied at the time of the call. The node continues
// to apply entries. The disk keeps the replaced files of the store until Backup returns.
func (n *Node) Backup(w io.Writer, version string) error {
	return n.WithCheckpoint(version, func(dir string, info BackupInfo) error { return n.WriteBackup(w, dir, info) })
}

// WriteBackup is Backup for the copy of the store that WithCheckpoint provides.
func (n *Node) WriteBackup(w io.Writer, dir string, info BackupInfo) error {
	return writeBackup(w, n.cfg.Disk, dir, info, n.sm.CheckFile)
}

// WithCheckpoint calls f with a copy of the store, and then removes the copy. After a crash the next start removes it.
func (n *Node) WithCheckpoint(version string, f func(dir string, info BackupInfo) error) (err error) {
	applied, logTime := n.sm.Applied()
	info := BackupInfo{
		Node: n.cfg.NodeID, Made: n.cfg.Clock().UnixMilli(), Applied: applied, LogTime: logTime, Version: version,
	}
	tmp := filepath.Join(n.snaps.dir, fmt.Sprintf("stream-%d", n.snaps.next()))
	if err := n.cfg.Disk.MkdirAll(tmp); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, n.cfg.Disk.RemoveAll(tmp)) }()
	db := filepath.Join(tmp, storeDir)
	if err := n.sm.Checkpoint(db); err != nil {
		return fmt.Errorf("checkpoint the store: %w", err)
	}
	return f(db, info)
}

func writeBackup(w io.Writer, d disk.Disk, db string, info BackupInfo, check func(name string) error) error {
	payload, err := json.Marshal(info)
	if err != nil {
		return err
	}
	sealed := seal(backupInfoMagic, payload)
	head := binary.BigEndian.AppendUint32([]byte(backupMagic), uint32(len(sealed)))
	if _, err := w.Write(append(head, sealed...)); err != nil {
		return err
	}
	stream, err := newStreamWriter(d, db, info.Applied, check)
	if err != nil {
		return err
	}
	_, err = io.Copy(w, stream)
	return errors.Join(err, stream.Close())
}

// ReadBackup creates dir, writes the store of a backup into it and syncs it. It checks every byte. An error that
// matches ErrBackup means that the backup is damaged.
func ReadBackup(r io.Reader, d disk.Disk, dir string) (BackupInfo, error) {
	info, err := readBackupInfo(r)
	if err != nil {
		return info, err
	}
	if err := d.MkdirAll(dir); err != nil {
		return info, err
	}
	if _, err := receiveStream(r, d, dir); err != nil {
		if errors.Is(err, errStream) {
			err = fmt.Errorf("%w: %w", ErrBackup, err)
		}
		return info, err
	}
	return info, nil
}

func readBackupInfo(r io.Reader) (info BackupInfo, err error) {
	var head [len(backupMagic) + 4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return info, fmt.Errorf("%w: it is too short", ErrBackup)
	}
	if err := checkMagic(backupMagic, head[:]); errors.Is(err, ErrNewer) {
		return info, err
	} else if err != nil {
		return info, fmt.Errorf("%w: it does not start with a backup header", ErrBackup)
	}
	n := binary.BigEndian.Uint32(head[len(backupMagic):])
	if n > backupInfoLimit {
		return info, fmt.Errorf("%w: invalid header size of %d bytes", ErrBackup, n)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r, b); err != nil {
		return info, fmt.Errorf("%w: its header is truncated", ErrBackup)
	}
	payload, err := unseal(backupInfoMagic, b)
	if err == nil {
		err = json.Unmarshal(payload, &info)
	}
	if errors.Is(err, ErrNewer) {
		return info, err
	}
	if err != nil {
		return info, fmt.Errorf("%w: head: %w", ErrBackup, err)
	}
	return info, nil
}

// CheckBackup reads a whole backup and checks every byte.
func CheckBackup(r io.Reader) (BackupInfo, error) { return ReadBackup(r, discardDisk{}, "") }

// EachBackupFile calls f with each file of the store in a backup, after it has checked its bytes. f must not keep data.
func EachBackupFile(r io.Reader, f func(name string, data []byte) error) (BackupInfo, error) {
	return ReadBackup(r, &bufferDisk{emit: f}, "")
}

// BackupFile is the location of a file of the store inside a backup.
type BackupFile struct {
	Name   string // with slashes
	Offset int64
	Size   int64
}

// BackupFiles lists the files of the store in a backup.
func BackupFiles(r io.Reader) ([]BackupFile, error) {
	in := &countingReader{r: bufio.NewReader(r)}
	if _, err := readBackupInfo(in); err != nil {
		return nil, err
	}
	_, files, err := readStreamHead(in)
	if err != nil {
		return nil, err
	}
	out, at := make([]BackupFile, len(files)), in.n
	for i, f := range files {
		out[i] = BackupFile{Name: f.path, Offset: at, Size: int64(f.size)}
		at += int64(f.size) + crc32.Size
	}
	return out, nil
}

type countingReader struct {
	r io.Reader
	n int64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.n += int64(n)
	return n, err
}

// discardDisk is a Disk that discards everything.
type discardDisk struct{ disk.Disk }

func (discardDisk) MkdirAll(string) error            { return nil }
func (discardDisk) SyncDir(string) error             { return nil }
func (discardDisk) Create(string) (disk.File, error) { return discardFile{}, nil }

type discardFile struct{ disk.File }

func (discardFile) Write(p []byte) (int, error) { return len(p), nil }
func (discardFile) Sync() error                 { return nil }
func (discardFile) Close() error                { return nil }

// bufferDisk is a Disk with one file at a time, in memory. It passes the file to emit when that is synced.
type bufferDisk struct {
	discardDisk
	discardFile
	name string
	data bytes.Buffer
	emit func(name string, data []byte) error
}

func (d *bufferDisk) Create(name string) (disk.File, error) {
	d.name = name
	d.data.Reset()
	return d, nil
}

func (d *bufferDisk) Write(p []byte) (int, error) { return d.data.Write(p) }
func (d *bufferDisk) Sync() error                 { return d.emit(d.name, d.data.Bytes()) }
