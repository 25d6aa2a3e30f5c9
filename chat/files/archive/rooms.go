// Package archive moves the bytes of files out of a cluster and into it: with the export and import of a room, and with a
// backup and its restore.
package archive

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/chat/transfer"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Node has the files of a running node. It implements transfer.Archive.
type Node struct {
	*storage.Store
	Blobs    *blob.Store
	Pictures *picture.Maker
	Decoders *turns.Fair[storage.UserKey] // shared with the uploads

	MaxSize       func() int64 // limits.file
	AvatarAddress func(command.FileKey) string
}

// Open implements transfer.Archive.
func (n *Node) Open(ctx context.Context, f storage.File, thumb bool) (io.ReadCloser, error) {
	r, err := n.Blobs.Open(ctx, f, thumb)
	if errors.Is(err, blob.ErrLost) {
		return nil, fmt.Errorf("%w: %w", err, fs.ErrNotExist)
	}
	return r, err
}

// BeginImport implements transfer.Archive.
func (n *Node) BeginImport(add *command.AddFile) (transfer.FileImport, error) {
	i := &fileImport{node: n, add: add}
	for _, c := range [...]*command.Content{&add.File.Content, add.File.Thumb} {
		if c == nil {
			continue
		}
		if err := i.stage(c); err != nil {
			i.Discard()
			return nil, err
		}
	}
	return i, nil
}

// fileImport stages a file and then its thumbnail.
type fileImport struct {
	node     *Node
	add      *command.AddFile
	contents []*command.Content // of add
	staged   [2]*blob.Staged
}

func (i *fileImport) stage(c *command.Content) (err error) {
	if most := i.node.MaxSize(); most > 0 && c.Size > most {
		return problem.New(problem.TooLarge, "The file has %d bytes, and limits.file is %d.", c.Size, most)
	}
	i.staged[len(i.contents)], err = i.node.Blobs.Stage(c.Size)
	i.contents = append(i.contents, c)
	return problemOf(err)
}

// Write implements io.Writer.
func (i *fileImport) Write(p []byte) (written int, err error) {
	for n, c := range i.contents {
		size := min(int64(len(p)-written), c.Size-i.staged[n].Size())
		if _, err := i.staged[n].Write(p[written:][:size]); err != nil {
			return written, problemOf(err)
		}
		written += int(size)
	}
	if written < len(p) {
		return written, io.ErrShortWrite
	}
	return written, nil
}

// Discard implements transfer.FileImport.
func (i *fileImport) Discard() {
	for _, staged := range i.staged {
		staged.Discard()
	}
}

// Finish implements transfer.FileImport.
func (i *fileImport) Finish(ctx context.Context, write func(context.Context, command.Command) (command.Result, error)) error {
	isForeign := i.add.File.Type == "" && i.add.File.Thumb == nil && !i.add.Avatar // no node has seen the file before
	if err := i.checkContents(); err != nil {
		return err
	}
	if isForeign && picture.HasPreview(i.add.File.Type) {
		if err := i.addPreview(ctx); err != nil {
			return err
		}
	}
	add, key := i.add, command.FileKey{Room: i.add.Room, ID: i.add.File.ID}
	if add.Avatar {
		if current, ok, _ := i.node.AvatarOf(key.Room); ok && current.Key == key { // set by an earlier try
			return nil
		}
	}
	var err error
	if add.InBucket, err = i.node.Blobs.ImportsToBucket(ctx, key); err != nil {
		return problemOf(err)
	}
	if _, err := write(ctx, add); err != nil {
		return err
	}
	// After an error the record stays, so that the next try can use it at once. Without one it is due after 24 hours.
	f := storage.File{Key: key, FileInfo: add.File, Avatar: add.Avatar, InBucket: add.InBucket}
	if err := i.node.Blobs.Keep(ctx, f, i.staged[0], i.staged[1]); err != nil || !add.Avatar {
		return problemOf(err)
	}
	_, err = write(ctx, &command.SetAvatar{Room: key.Room, By: add.From, ID: key.ID, Address: i.node.AvatarAddress(key)})
	return err
}

// addPreview gives a picture its thumbnail. A damaged picture is imported without one.
func (i *fileImport) addPreview(ctx context.Context) error {
	f, user := &i.add.File, storage.UserKey{NS: i.add.Room.NS, User: i.add.From.User}
	if err := i.node.Decoders.Acquire(ctx, user); err != nil {
		return err
	}
	preview, err := i.node.Pictures.Preview(ctx, io.NewSectionReader(i.staged[0], 0, f.Size), f.Type)
	i.node.Decoders.Release(user)
	if err != nil {
		return ctx.Err()
	}
	f.Width, f.Height, f.Blurhash = preview.Width, preview.Height, preview.Blurhash
	f.Thumb = &command.Content{Type: preview.Type, Size: int64(len(preview.Thumb)), SHA256: sha256.Sum256(preview.Thumb)}
	if err = i.stage(f.Thumb); err == nil {
		_, err = i.Write(preview.Thumb)
	}
	return err
}

// checkContents compares the hashes, and takes the types from the bytes, as an upload does. The type decides what a browser runs.
func (i *fileImport) checkContents() error {
	for n, c := range i.contents {
		if i.staged[n].Sum() != c.SHA256 {
			return fmt.Errorf("the bytes of file %s do not have its sha256", i.add.File.ID)
		}
		head, err := io.ReadAll(io.NewSectionReader(i.staged[n], 0, min(c.Size, picture.SniffBytes)))
		if err != nil {
			return problemOf(err)
		}
		c.Type, _ = picture.Sniff(head)
		if (i.add.Avatar || c == i.add.File.Thumb) && !picture.Inline(c.Type) {
			return fmt.Errorf("file %s: a thumbnail or an avatar must be a picture", i.add.File.ID)
		}
	}
	return nil
}

// problemOf returns an error of package blob in the form for a client.
func problemOf(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, blob.ErrFull):
		return problem.New(problem.StorageFull, "Cannot store the file: %v.", blob.ErrFull)
	}
	return problem.New(problem.NoQuorum, "Cannot store the file now: %v.", err)
}
