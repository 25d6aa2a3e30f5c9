package archive

import (
	"archive/tar"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/storage"
)

// A backup in one stream has an appendix after its store: the tar stream of WriteFiles, with all files. A store without
// files has none. If the cluster has lost files, the last entry is faultsName, with the text of the error.
const (
	faultsName  = "faults"
	faultsLimit = 1 << 20
)

// ErrLost means that a backup is complete except for files that the cluster has lost.
var ErrLost = errors.New("the cluster has no good copy of some files")

// WriteAppendix writes the files of records. After ErrLost, the appendix contains all other files.
func (n *Node) WriteAppendix(ctx context.Context, w io.Writer, records Records) error {
	var r Report
	out := tar.NewWriter(w)
	err := r.eachFile(records, func(f *storage.File) error { return n.writeFile(ctx, out, f.Key, &r) })
	if err != nil || r.Files == 0 {
		return err
	}
	lost := r.Err("the backup contains everything else")
	if lost == nil {
		return out.Close()
	}
	text := lost.Error()
	if err := out.WriteHeader(&tar.Header{Name: faultsName, Size: int64(len(text)), Mode: fileMode}); err != nil {
		return err
	}
	_, err = io.WriteString(out, text)
	return cmp.Or(err, out.Close(), fmt.Errorf("%w: %s", ErrLost, text))
}

// ReadAppendix reads an appendix to its end, and returns the ErrLost that its writer has met, if any.
func ReadAppendix(r io.Reader) error {
	var lost error
	err := eachEntry(r, func(header *tar.Header, content io.Reader) error {
		if header.Name != faultsName {
			return nil
		}
		text, err := io.ReadAll(io.LimitReader(content, faultsLimit))
		lost = fmt.Errorf("%w: %s", ErrLost, text)
		return err
	})
	return cmp.Or(err, lost)
}

func eachEntry(r io.Reader, f func(*tar.Header, io.Reader) error) error {
	for in := tar.NewReader(r); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil {
			err = f(header, in)
		}
		if err != nil {
			return err
		}
	}
}

// appendix is the Source of a backup in one stream.
type appendix struct {
	content io.ReaderAt
	entries map[string]extent
}

type extent struct{ offset, size int64 }

// OpenAppendix reads the names in an appendix.
func OpenAppendix(r *io.SectionReader) (Source, error) {
	a := appendix{content: r, entries: map[string]extent{}}
	return a, eachEntry(r, func(header *tar.Header, _ io.Reader) error {
		offset, err := r.Seek(0, io.SeekCurrent)
		a.entries[header.Name] = extent{offset, header.Size}
		return err
	})
}

// Path implements Source.
func (appendix) Path(p Part) string { return p.Name() }

// Open implements Source. A file that was dropped while it was sent may end in zeros, so it counts as absent.
func (a appendix) Open(_ context.Context, p Part) (io.ReadCloser, error) {
	e, found := a.entries[p.Name()]
	if !found || a.wasDropped(p) {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(io.NewSectionReader(a.content, e.offset, e.size)), nil
}

func (a appendix) path(p Part) string { return a.Path(p) }
func (a appendix) isGone(p Part) bool { return isUpload(p.file) || a.wasDropped(p) }

func (a appendix) wasDropped(p Part) bool {
	_, found := a.entries[blob.Name(p.file.Key, false)+goneSuffix]
	return found
}
