package backup

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/pebblefs"
)

// File is an open backup that is not continuous. It has one of three forms, and each can be encrypted:
//
//	whole    the store; the uploaded files are in a directory
//	stream   the store, and then the uploaded files as an appendix
//	split    a manifest; the store and the uploaded files are in a directory
type File struct {
	Uploads archive.Source

	store    io.ReaderAt
	size     int64 // of the store, unless it is split
	sections []pebblefs.Section
	split    *splitFiles // nil for the other forms
}

// OpenFile reads the head of a backup whose directory of files is dir. It returns ErrKey unless keys can decrypt it.
// stored must stay open until Close.
func OpenFile(stored *io.SectionReader, dir archive.Dir, keys Keys) (_ *File, err error) {
	content := stored
	if isEncrypted(stored) {
		if content, err = keys.decrypt(stored, keys.ofBackup); err != nil {
			return nil, err
		}
	}
	f := &File{Uploads: archive.BackupDir{Dir: dir, Cipher: keys}, store: content, size: content.Size()}
	head := bufio.NewReader(f.reader())
	if isSplit(head) {
		if f.split, err = openSplit(head, dir, keys); err != nil {
			return nil, err
		}
		f.store, f.sections = f.split, f.split.sections()
		return f, nil
	}
	files, size, err := readHead(head)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		f.sections = append(f.sections, pebblefs.Section(file))
	}
	if len(files) == 0 || size >= f.size {
		return f, nil
	}
	if f.Uploads, err = archive.OpenAppendix(io.NewSectionReader(content, size, f.size-size)); err != nil {
		return nil, fmt.Errorf("%w: its uploaded files: %w", cluster.ErrBackup, err)
	}
	f.size = size
	return f, nil
}

// readHead returns the files of the store in a backup, and where the store ends.
func readHead(r io.Reader) (files []cluster.BackupFile, end int64, err error) {
	files, err = cluster.BackupFiles(r)
	if err != nil && !errors.Is(err, cluster.ErrBackup) && !errors.Is(err, cluster.ErrNewer) {
		err = fmt.Errorf("%w: %w", cluster.ErrBackup, err)
	}
	for _, f := range files {
		end = f.Offset + f.Size + crc32.Size
	}
	return files, end, err
}

func (f *File) reader() io.Reader { return io.NewSectionReader(f.store, 0, f.size) }

// Close releases the files of the store.
func (f *File) Close() {
	if f.split != nil {
		f.split.close()
	}
}

// Check compares the checksum of each file of the store.
func (f *File) Check() (cluster.BackupInfo, error) {
	if f.split == nil {
		return cluster.CheckBackup(f.reader())
	}
	for _, c := range f.split.Store {
		if err := c.download(context.Background(), f.split, splitPath(c), io.Discard); err != nil {
			return f.split.Info, fmt.Errorf("%s: %w", f.split.Dir, err)
		}
	}
	return f.split.Info, nil
}

// Unpack is Check, and also writes the store to dir.
func (f *File) Unpack(ctx context.Context, dir string) (cluster.BackupInfo, error) {
	if f.split == nil {
		return cluster.ReadBackup(f.reader(), disk.OS(), dir)
	}
	if err := f.split.unpack(ctx, f.split, splitPath, dir); err != nil {
		return f.split.Info, fmt.Errorf("%s: %w", f.split.Dir, err)
	}
	return f.split.Info, nil
}

// Store returns options that open the store in place.
func (f *File) Store() (storage.Options, error) {
	fs, err := pebblefs.Sections(f.store, f.sections)
	return storage.Options{Dir: pebblefs.SectionsDir, FS: fs}, err
}

// Records implements archive.Records.
func (f *File) Records(each func(storage.File) error) error {
	o, err := f.Store()
	if err != nil {
		return err
	}
	return storage.EachStoredFile(o, each)
}

// CheckDir returns an error if the backup needs a directory of files that does not exist. The files of a bucket do not
// count, because the bucket may still have them.
func (f *File) CheckDir(records archive.Records) error {
	dir, hasDir := f.Uploads.(archive.BackupDir)
	if !hasDir {
		return nil
	}
	_, missing := os.Stat(string(dir.Dir))
	if missing == nil {
		return nil
	}
	return records(func(file storage.File) error {
		if file.InBucket {
			return nil
		}
		return fmt.Errorf("the backup has files: name their directory with --files, "+
			"or an empty one to restore without them: %w", missing)
	})
}

// CheckStream reads a plain backup from a node to its end, and checks the checksums of its store. After
// archive.ErrLost, r has contained everything else.
func CheckStream(r io.Reader) (info cluster.BackupInfo, err error) {
	var head bytes.Buffer
	_, size, err := readHead(io.TeeReader(r, &head))
	if err != nil {
		return info, err
	}
	all := io.MultiReader(&head, r)
	if info, err = cluster.CheckBackup(io.LimitReader(all, size)); err != nil {
		return info, err
	}
	if err := archive.ReadAppendix(all); err != nil {
		return info, err
	}
	_, err = io.Copy(io.Discard, all) // a node that finds damage reports it by an unfinished answer
	return info, err
}
