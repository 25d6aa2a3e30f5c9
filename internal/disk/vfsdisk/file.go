package vfsdisk

import (
	"io"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/internal/disk"
)

// SmallFile is a file that each write replaces as a whole.
type SmallFile struct {
	FS   vfs.FS
	Path string
}

// Read returns the content.
func (f SmallFile) Read() ([]byte, error) {
	file, err := f.FS.Open(f.Path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(file)
}

// Write replaces the content atomically.
func (f SmallFile) Write(content []byte) error {
	return disk.WriteFileVia(New(f.FS), f.Path+".new", f.Path, content)
}
