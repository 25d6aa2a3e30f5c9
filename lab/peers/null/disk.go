//go:build linux

package main

import (
	"os"

	"golang.org/x/sys/unix"
)

const (
	fileBytes  = 4 << 20
	blockBytes = 4 << 10
)

// disk stores packets in the cheapest durable way: it overwrites a file whose blocks exist, again and again.
type disk struct {
	file   *os.File
	offset int64
}

func newDisk(name string) (*disk, error) {
	f, err := os.Create(name)
	if err != nil {
		return nil, err
	}
	zeros := make([]byte, blockBytes)
	for range fileBytes / blockBytes {
		if _, err := f.Write(zeros); err != nil {
			return nil, err
		}
	}
	return &disk{file: f}, f.Sync()
}

func (d *disk) store(p []byte) error {
	if _, err := d.file.WriteAt(p, d.offset); err != nil {
		return err
	}
	d.offset = (d.offset + int64(len(p))) % fileBytes
	if _, _, errno := unix.RawSyscall(unix.SYS_FDATASYNC, d.file.Fd(), 0, 0); errno != 0 { // see rawCall
		return os.NewSyscallError("fdatasync", errno)
	}
	return nil
}
