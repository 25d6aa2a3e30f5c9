//go:build !linux

package disk

import "os"

// preallocate extends f to size; the file system allocates the blocks when they are written.
func preallocate(f *os.File, size int64) error { return f.Truncate(size) }

// syncData makes the content and the length of f durable.
func syncData(f *os.File) error { return f.Sync() }
