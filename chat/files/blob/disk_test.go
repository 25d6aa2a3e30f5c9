package blob

import (
	"crypto/sha256"
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/storage/command"
)

// TestNameIsFixed checks the names under which disks, buckets and backups have the bytes.
func TestNameIsFixed(t *testing.T) {
	k := command.FileKey{Room: command.RoomKey{NS: "chat", Room: "club"}, ID: "aaaaaaaaaaaaaaaaaaaaaaaaaa"}
	if got, want := Path("files", Name(k, true)), filepath.FromSlash("files/68/68b797e44ba1661608a31a37e091695d.thumb"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestCheckedCopyIsSentAsAFile checks on a real disk that a large copy is hashed only at its first whole read. A write to
// it ends that trust.
func TestCheckedCopyIsSentAsAFile(t *testing.T) {
	dir := t.TempDir()
	s := &Store{
		cfg: Config{Disk: disk.OS()}, dir: newDirectory(disk.OS(), dir, ""), wanted: map[command.FileKey]wantedFile{},
	}
	content, path := make([]byte, smallFile+1), filepath.Join(dir, "copy")
	p := &part{Content: command.Content{Size: int64(len(content)), SHA256: sha256.Sum256(content)}}
	write := func(modified time.Time) {
		if err := errors.Join(os.WriteFile(path, content, 0o600), os.Chtimes(path, modified, modified)); err != nil {
			t.Fatal(err)
		}
	}
	read := func() (isFile bool, err error) {
		r, err := s.openPath(path, p)
		if err != nil {
			t.Fatal(err)
		}
		defer r.Close()
		_, isFile = r.(syscall.Conn)
		_, err = io.Copy(io.Discard, r)
		return isFile, err
	}
	write(time.Unix(1e9, 0))
	for _, want := range []bool{false, true} {
		if isFile, err := read(); isFile != want || err != nil {
			t.Errorf("sent as a file: %v, want %v; %v", isFile, want, err)
		}
	}
	content[0]++
	write(time.Unix(1e9+1, 0))
	if _, err := read(); !errors.Is(err, errDamaged) || !s.wanted[p.key].isSuspect {
		t.Errorf("after a write: %v", err)
	}
}
