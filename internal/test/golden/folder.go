package golden

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
)

// File is a file of a data directory. The log allocates megabytes of zeros, so Data has none at its end.
type File struct {
	Path string
	Mode fs.FileMode
	Size int64
	Data []byte
}

// Pack reads all files of a directory.
func Pack(dir string) (files []File, err error) {
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || path == dir {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		f := File{Path: filepath.ToSlash(name), Mode: info.Mode()}
		if !d.IsDir() {
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			f.Size, f.Data = int64(len(data)), bytes.TrimRight(data, "\x00")
		}
		files = append(files, f)
		return nil
	})
	return files, err
}

// Unpack writes the files to an empty directory.
func Unpack(dir string, files []File) error {
	for _, f := range files {
		path := filepath.Join(dir, filepath.FromSlash(f.Path))
		if f.Mode.IsDir() {
			if err := os.Mkdir(path, f.Mode.Perm()); err != nil {
				return err
			}
			continue
		}
		if err := os.WriteFile(path, f.Data, f.Mode.Perm()); err != nil {
			return err
		}
		if err := os.Truncate(path, f.Size); err != nil {
			return err
		}
	}
	return nil
}
