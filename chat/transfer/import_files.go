package transfer

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// FileImport receives the bytes of one file, and then those of its thumbnail.
type FileImport interface {
	io.Writer
	// Finish checks the hashes, commits the file with write, and stores the bytes. It also sets an avatar.
	Finish(ctx context.Context, write func(context.Context, command.Command) (command.Result, error)) error
	// Discard deletes what Finish has not stored.
	Discard()
}

// importedFiles are the files since the last other line. The log counts their lines only with the next one, so an import
// that resumes reads all of them again.
type importedFiles struct {
	lines uint32
	ids   []string // without that of an avatar

	open FileImport // nil = no file waits for bytes
	id   string     // of open
	left int64      // bytes that it lacks
}

func (f *importedFiles) discard() {
	if f.open != nil {
		f.open.Discard()
		f.open = nil
	}
}

// isFileLine reports whether a line of an export begins with the key file or bytes.
func isFileLine(line []byte) bool {
	line = bytes.TrimLeft(line, "{ \t")
	return bytes.HasPrefix(line, []byte(`"file"`)) || bytes.HasPrefix(line, []byte(`"bytes"`))
}

// parseFileLine returns the command of a line file without room and sender, or else the content of a line bytes.
func parseFileLine(b []byte) (*command.AddFile, []byte, error) {
	var in struct {
		File  *ExportFile `json:"file"`
		Bytes []byte      `json:"bytes"`
	}
	if err := strictLine(b, &in); err != nil {
		return nil, nil, err
	}
	f := in.File
	if (f == nil) == (len(in.Bytes) == 0) {
		return nil, nil, errors.New("a line must have either file or bytes")
	}
	if f == nil {
		return nil, in.Bytes, nil
	}
	info := command.FileInfo{ID: f.ID, Name: f.Name, Width: f.Width, Height: f.Height, Duration: f.Duration, Blurhash: f.Blurhash}
	ok := f.copyTo(&info.Content)
	if f.Thumb != nil {
		info.Thumb = new(command.Content)
		ok = ok && f.Thumb.copyTo(info.Thumb)
	}
	if !ok || !info.Valid() {
		return nil, nil, errors.New("file: id must have 26 characters of a-z and 2-7, and sha256 64 hexadecimal digits; " +
			"a text is too long, or a number is out of range")
	}
	return &command.AddFile{File: info, Avatar: f.Avatar, Imported: true}, nil, nil
}

// copyTo sets a Content, and reports whether the hash has its form.
func (c *ExportContent) copyTo(to *command.Content) bool {
	sum, err := hex.DecodeString(c.SHA256)
	to.Type, to.Size = c.Type, c.Size
	copy(to.SHA256[:], sum)
	return err == nil && len(sum) == len(to.SHA256)
}

// checkImportOfFiles refuses an export with files before its first line creates the room.
func (s *Service) checkImportOfFiles() error {
	if s.cfg.Archive == nil || !s.cfg.AcceptsFiles {
		return problem.New(problem.Unsupported, "The export has files, and this node accepts none; set files.enabled.")
	}
	return nil
}

// fileLine imports a line file or bytes.
func (i *importer) fileLine(ctx context.Context, line []byte) error {
	add, part, err := parseFileLine(line)
	switch {
	case err != nil:
	case add != nil:
		err = i.beginFile(add)
	case int64(len(part)) > i.files.left:
		err = errors.New("these bytes belong to no file, or are more than its size")
	default:
		i.files.left -= int64(len(part))
		_, err = i.files.open.Write(part)
	}
	if err == nil && i.files.left == 0 {
		err = i.finishFile(ctx)
	}
	if err != nil {
		return i.refuseLine(ctx, err)
	}
	i.n++
	i.files.lines++
	return nil
}

func (i *importer) beginFile(add *command.AddFile) (err error) {
	f := &i.files
	switch {
	case f.open != nil:
		return f.incomplete()
	case !add.Avatar && len(f.ids) == command.MaxFiles:
		return fmt.Errorf("a message has at most %d files", command.MaxFiles)
	}
	if err := i.service.checkImportOfFiles(); err != nil {
		return err
	}
	add.Room, add.From = i.cmd.Room, i.cmd.By
	if f.open, err = i.service.cfg.Archive.BeginImport(add); err != nil {
		return err
	}
	f.id, f.left = add.File.ID, add.File.Size
	if add.File.Thumb != nil {
		f.left += add.File.Thumb.Size
	}
	if !add.Avatar {
		f.ids = append(f.ids, f.id)
	}
	return nil
}

func (i *importer) finishFile(ctx context.Context) error {
	defer i.files.discard()
	if i.out.Lines == 0 { // the room does not exist yet
		if err := i.flush(ctx); err != nil {
			return err
		}
	}
	return i.files.open.Finish(ctx, i.service.calls.Write)
}

func (f *importedFiles) incomplete() error {
	return fmt.Errorf("the last %d bytes of file %s are missing", f.left, f.id)
}

// addTo gives the next other line the count of the lines of files. It must be the entry that lists exactly these files.
func (f *importedFiles) addTo(l *command.ImportLine) error {
	var listed []string
	if l.Entry != nil {
		listed = l.Entry.Files
	}
	switch {
	case f.open != nil:
		return f.incomplete()
	case !slices.Equal(listed, f.ids):
		return errors.New("the files of an entry must be those of the lines file before it, in the same order")
	}
	l.FileLines, *f = f.lines, importedFiles{}
	return nil
}
