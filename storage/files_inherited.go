package storage

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/command"
)

// A restored cluster shares the objects in a bucket with its original. While it does not own them, the leader drops the
// record of a due file as usual, and keeps only the name of the object for a later deletion.

// InheritFiles records that another cluster has uploaded the files that are in a bucket. No cluster may use the store.
func (s *Store) InheritFiles() error {
	return s.changeBucketFiles(func(f *fileRecord) { f.IsInherited = true })
}

// LeaveBucket records that all files are on the disks; the caller puts their bytes there. No cluster may use the store.
func (s *Store) LeaveBucket() error {
	return s.changeBucketFiles(func(f *fileRecord) { f.InBucket, f.IsInherited = false, false })
}

// changeBucketFiles changes the records of the files in a bucket, in pages.
func (s *Store) changeBucketFiles(change func(*fileRecord)) error {
	const filesPerBatch = 4096
	var page []command.FileKey
	changePage := func(t *tx) {
		for _, k := range page {
			if f := t.file(k); f != nil {
				change(f)
				t.set(fileKey(k), encodeRecord(f))
			}
		}
		page = page[:0]
	}
	err := s.EachFile(func(f File) error {
		if f.InBucket {
			page = append(page, f.Key)
		}
		if len(page) < filesPerBatch {
			return nil
		}
		return s.changeOffline(changePage)
	})
	if err != nil || len(page) == 0 {
		return err
	}
	return s.changeOffline(changePage)
}

func postponedPrefix() []byte { return []byte{prefixFileIndex, fileKindPostponed} }

func postponedKey(o command.Object) []byte {
	return appendName(append([]byte{prefixFileIndex}, key(fileKindPostponed, o.NS, o.Name)...), o.Subject)
}

func splitPostponedKey(k []byte) (command.Object, error) {
	names, err := splitNames(k[1:], 2)
	if err != nil {
		return command.Object{}, err
	}
	return command.Object{NS: names[0], Name: names[1], Subject: names[2]}, nil
}

func (t *tx) postponeDeletions(c *command.PostponeDeletions) command.Result {
	if len(c.Objects) > command.MaxDroppedFiles {
		detail := fmt.Sprintf("a command has at most %d objects", command.MaxDroppedFiles)
		return command.Result{Outcome: command.Limit, Detail: detail}
	}
	for _, o := range c.Objects {
		if c.AreDone {
			t.del(postponedKey(o))
		} else {
			t.set(postponedKey(o), []byte{recordVersion})
		}
	}
	return command.Result{}
}

// EachPostponed calls f for each object whose deletion waits, until f fails. f may be slow and use the store.
func (s *Store) EachPostponed(f func(command.Object) error) (failed error) {
	err := s.pages(postponedPrefix(), func(_ pebble.Reader, k, _ []byte) (func() bool, error) {
		o, err := splitPostponedKey(k)
		return func() bool {
			failed = f(o)
			return failed == nil
		}, err
	})
	return errors.Join(err, failed)
}

// IsPostponed reports whether the deletion of the object with a name waits.
func (s *Store) IsPostponed(ns, name string) (found bool, err error) {
	err = s.scan(postponedKey(command.Object{NS: ns, Name: name}), nil, func(_, _ []byte) (bool, error) {
		found = true
		return false, nil
	})
	return found, err
}

func (*verifier) postponed(k, _ []byte) error {
	_, err := splitPostponedKey(k)
	return err
}
