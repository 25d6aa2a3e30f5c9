package pebblefs

import (
	"io"
	"path"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Section is a file of a store that is part of another file, such as a backup.
type Section struct {
	Name   string
	Offset int64
	Size   int64
}

// SectionsDir is the directory of the store in the file system that Sections returns.
const SectionsDir = "store"

// Sections returns a file system with the files of a store. It lets a backup be checked without unpacking it.
func Sections(r io.ReaderAt, files []Section) (vfs.FS, error) {
	s := &sections{FS: vfs.NewMem(), at: r, files: map[string]Section{}}
	if err := s.MkdirAll(SectionsDir, 0o700); err != nil {
		return nil, err
	}
	for _, f := range files {
		name := path.Join(SectionsDir, f.Name)
		if err := s.MkdirAll(path.Dir(name), 0o700); err != nil {
			return nil, err
		}
		empty, err := s.Create(name, vfs.WriteCategoryUnspecified)
		if err != nil {
			return nil, err
		}
		if err := empty.Close(); err != nil {
			return nil, err
		}
		s.files[name] = f
	}
	return s, nil
}

// sections has an empty file in memory for each section, and reads the content from the section.
type sections struct {
	vfs.FS
	at    io.ReaderAt
	files map[string]Section
}

// Open implements vfs.FS.
func (s *sections) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := s.FS.Open(name, opts...)
	section, ok := s.files[path.Clean(name)]
	if err != nil || !ok {
		return f, err
	}
	return &sectionFile{File: f, r: io.NewSectionReader(s.at, section.Offset, section.Size)}, nil
}

// Stat implements vfs.FS.
func (s *sections) Stat(name string) (vfs.FileInfo, error) {
	i, err := s.FS.Stat(name)
	section, ok := s.files[path.Clean(name)]
	if err != nil || !ok {
		return i, err
	}
	return sectionInfo{i, section.Size}, nil
}

type sectionFile struct {
	vfs.File
	r *io.SectionReader
}

func (f *sectionFile) Read(p []byte) (int, error)              { return f.r.Read(p) }
func (f *sectionFile) ReadAt(p []byte, off int64) (int, error) { return f.r.ReadAt(p, off) }
func (f *sectionFile) Stat() (vfs.FileInfo, error) {
	i, err := f.File.Stat()
	return sectionInfo{i, f.r.Size()}, err
}

type sectionInfo struct {
	vfs.FileInfo
	size int64
}

func (i sectionInfo) Size() int64 { return i.size }
