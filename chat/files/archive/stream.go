package archive

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// A node sends the files for a backup as a tar stream, under their blob.Name. For a file without a record it sends an empty
// entry whose name ends with goneSuffix. Lost bytes have no entry.
const goneSuffix = ".gone"

// Part is a file or its thumbnail.
type Part struct {
	command.Content
	file    *storage.File
	isThumb bool
}

// Name returns the name of the bytes on a disk and in a bucket.
func (p Part) Name() string { return blob.Name(p.file.Key, p.isThumb) }

// Parts returns a file, and then its thumbnail if it has one.
func Parts(f *storage.File) []Part {
	parts := []Part{{Content: f.Content, file: f}}
	if f.Thumb != nil {
		parts = append(parts, Part{Content: *f.Thumb, file: f, isThumb: true})
	}
	return parts
}

// isUpload reports whether a file is neither in a message nor an avatar in use. Its upload may be unfinished.
func isUpload(f *storage.File) bool { return f.Seq == 0 && (!f.Avatar || f.Uploader != "") }

// WriteFiles writes files and their thumbnails for Fill. It includes those that are due, since they may be part of a
// backup that has just been made.
func (n *Node) WriteFiles(ctx context.Context, w io.Writer, keys []command.FileKey) error {
	out := tar.NewWriter(w)
	for _, k := range keys {
		if err := n.writeFile(ctx, out, k, new(Report)); err != nil {
			return err
		}
	}
	return out.Close()
}

// writeFile notes in r whether the cluster has a good copy of the file.
func (n *Node) writeFile(ctx context.Context, out *tar.Writer, k command.FileKey, r *Report) error {
	f, found, err := n.HasFile(k)
	if found {
		var failed Part
		var fault error
		for _, p := range Parts(&f) {
			err := n.writePart(ctx, out, p)
			if errors.Is(err, errMissing) || errors.Is(err, errDamaged) {
				failed, fault = p, err
			} else if err != nil {
				return err
			}
		}
		_, found, err = n.HasFile(k) // it may have been dropped meanwhile
		if found {
			return r.note(appendix{}, failed, fault)
		}
	}
	if err != nil {
		return err
	}
	return out.WriteHeader(&tar.Header{Name: blob.Name(k, false) + goneSuffix, Mode: fileMode})
}

// OpenPart returns the bytes of a part, or fs.ErrNotExist if the cluster does not have them.
func (n *Node) OpenPart(ctx context.Context, p Part) (io.ReadCloser, error) {
	r, err := n.Open(ctx, *p.file, p.isThumb)
	// A node can die between the record and the bytes of an upload. A finished upload is on a voter that answers.
	if errors.Is(err, blob.ErrNoQuorum) && isUpload(p.file) {
		return nil, fs.ErrNotExist
	}
	return r, err
}

// writePart writes zeros in place of bytes that cannot be read. The receiver then finds a wrong hash, and gets the other files.
func (n *Node) writePart(ctx context.Context, out *tar.Writer, p Part) error {
	r, err := n.OpenPart(ctx, p)
	if errors.Is(err, fs.ErrNotExist) {
		return errMissing
	}
	if err != nil {
		return err
	}
	defer r.Close()
	if err := out.WriteHeader(&tar.Header{Name: p.Name(), Size: p.Size, Mode: fileMode}); err != nil {
		return err
	}
	written, _ := io.CopyN(out, r, p.Size) // an error of out comes again below
	if _, err := io.CopyN(out, zeros{}, p.Size-written); err != nil || written == p.Size {
		return err
	}
	return errDamaged
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) {
	clear(p)
	return len(p), nil
}
