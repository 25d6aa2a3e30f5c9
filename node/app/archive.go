package app

import (
	"context"
	"io"

	"github.com/madang-chat/madang/api"
	"github.com/madang-chat/madang/chat/files"
	"github.com/madang-chat/madang/chat/files/archive"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// archive returns the node's files for exports, imports and backups.
func (a *App) archive() *archive.Node {
	return &archive.Node{
		Store: a.store, Blobs: a.blobs, Pictures: a.pictures, Decoders: a.decoders,
		MaxSize:       func() int64 { return a.limits().File },
		AvatarAddress: func(k command.FileKey) string { return files.AvatarAddress(api.Base, k) },
	}
}

// BackupFiles writes the bytes of files to w, for the directory of a backup.
func (a *App) BackupFiles(ctx context.Context, w io.Writer, keys []command.FileKey) error {
	return a.archive().WriteFiles(ctx, w, keys)
}

func filesOfStore(o storage.Options) archive.Records {
	return func(f func(storage.File) error) error { return storage.EachStoredFile(o, f) }
}
