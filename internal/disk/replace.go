package disk

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
)

// WriteFile replaces the file name by data. After a power cut either the old or the new content is there. The new
// content is durable on return. The temporary file has a fixed name, so only one writer may run at a time.
func WriteFile(d Disk, name string, data []byte) error {
	return WriteFileVia(d, name+".tmp", name, data)
}

// WriteFileVia is WriteFile with a given name for the temporary file.
func WriteFileVia(d Disk, temporary, name string, data []byte) error {
	f, err := d.Create(temporary)
	if err != nil {
		return err
	}
	_, err = f.Write(bytes.Clone(data)) // some disks use the argument of Write as scratch space
	return Replacement{Name: name}.finish(d, f, temporary, err)
}

// Replacement describes a file for Replace.
type Replacement struct {
	Name string
	// TempDir and TempPattern name the temporary file, as in os.CreateTemp. TempDir must be on the file system of Name.
	TempDir, TempPattern string
	// Write fills the temporary file. It may change the owner, and the mode, which is 0600.
	Write func(*os.File) error
	// BeforeRename is optional. It runs when the temporary file is synced and closed; an error cancels the replacement.
	BeforeRename func(temporary string) error
	// SkipDirSync leaves it to the caller to sync the directory. Until then a power cut can undo the replacement.
	SkipDirSync bool
}

// Replace creates or replaces a file of the operating system as atomically and durably as WriteFile. Each call has its
// own temporary file, so several writers may run at once.
func Replace(r Replacement) error {
	f, err := os.CreateTemp(r.TempDir, r.TempPattern)
	if err != nil {
		return err
	}
	return r.finish(OS(), f, f.Name(), r.Write(f))
}

// syncCloser is a File or an *os.File. Only the Sync of the latter also makes a new mode and owner durable.
type syncCloser interface {
	Sync() error
	Close() error
}

// finish closes the temporary file f and gives it its name. It removes the file if the write or a later step failed.
func (r Replacement) finish(d Disk, f syncCloser, temporary string, writeErr error) error {
	err := writeErr
	if err == nil {
		err = f.Sync()
	}
	err = errors.Join(err, f.Close())
	if err == nil && r.BeforeRename != nil {
		err = r.BeforeRename(temporary)
	}
	if err == nil {
		err = d.Rename(temporary, r.Name)
	}
	if err != nil {
		_ = d.Remove(temporary) // the caller needs the first error
		return err
	}
	if r.SkipDirSync {
		return nil
	}
	return d.SyncDir(filepath.Dir(r.Name))
}
