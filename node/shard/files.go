package shard

import (
	"context"
	"errors"
	"time"

	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/node/backup"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// bytesTimeout is how long the backup can get the bytes of a file after its record. An older file without them is lost.
const bytesTimeout = 10 * time.Minute

// fileCopier copies the files of the namespace from the backup. Only the goroutine of the move uses it.
type fileCopier struct {
	*Move

	pending []command.FileKey // files whose bytes are yet to come
}

// newFileCopier returns a copier that learns of each file that the store gets from now on.
func (m *Move) newFileCopier() *fileCopier {
	c := &fileCopier{Move: m}
	m.store.WatchFor(func(ch *storage.Changes) bool { // it ends with the store
		for _, k := range ch.AddedFiles {
			if k.Room.NS == m.Namespace {
				c.pending = append(c.pending, k)
			}
		}
		return false
	})
	return c
}

func (c *fileCopier) isComplete() bool { return len(c.pending) == 0 }

// copyAll copies all files that the store has now.
func (c *fileCopier) copyAll(ctx context.Context) error {
	return c.copyFiles(ctx, func(f func(command.FileKey) error) error {
		return c.store.EachFileIn(c.Namespace, func(file storage.File) error { return f(file.Key) })
	})
}

// copyNew tries the pending files.
func (c *fileCopier) copyNew(ctx context.Context) error {
	if c.isComplete() {
		return nil
	}
	return c.copyFiles(ctx, func(f func(command.FileKey) error) (err error) {
		for i := 0; i < len(c.pending) && err == nil; i++ {
			err = f(c.pending[i])
		}
		return err
	})
}

// copyFiles copies those of some files that are not due. It makes the young ones pending that the backup lacks.
func (c *fileCopier) copyFiles(ctx context.Context, each func(func(command.FileKey) error) error) error {
	r, err := archive.RestoreFrom(ctx, backup.Uploads(c.Backup), func(restore func(storage.File) error) error {
		return each(func(k command.FileKey) error {
			file, isLive, err := c.store.File(k)
			if !isLive {
				return err
			}
			return restore(file)
		})
	}, c.Files, c.Bucket)
	switch {
	case err != nil:
		return err
	case r.InBucket > 0:
		return errors.New("the namespace has files in a bucket; set files.s3.url as in the old cluster, and repeat this command")
	case r.Damaged > 0:
		return r.Err("delete the damaged objects, so that the next base uploads them again; then repeat this command")
	}
	c.pending = nil
	for _, k := range r.Absent {
		file, _, err := c.store.HasFile(k)
		switch {
		case err != nil:
			return err
		case c.store.Now()-file.At < bytesTimeout.Milliseconds():
			c.pending = append(c.pending, k)
		case file.Seq != 0:
			c.Logger.Warn("the backup lacks a file, so the new cluster will not have it", "room", k.Room.Room, "file", k.ID)
		}
	}
	return nil
}
