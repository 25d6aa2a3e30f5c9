package files

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/madang-chat/madang/files/blob"
	"github.com/madang-chat/madang/files/picture"
	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/storage/command"
)

// prepare finds the type of the file, removes its location, and replaces the poster by the preview.
func (u *Upload) prepare(ctx context.Context, info *command.FileInfo, isOriginal bool) (warnings []string, err error) {
	if info.Type, err = u.sniff(u.file); err != nil {
		return nil, err
	}
	switch {
	case isOriginal:
	case info.Type == "image/jpeg", info.Type == "image/png", info.Type == "image/webp":
		if err := u.clean(info.Type); err != nil {
			return nil, err
		}
	case strings.HasPrefix(info.Type, "image/"), strings.HasPrefix(info.Type, "video/"):
		warnings = append(warnings, metadataKept)
	}
	isOwn := picture.HasPreview(info.Type)
	if !isOwn && u.poster == nil {
		return warnings, nil
	}
	source, kind := u.file, info.Type
	if !isOwn {
		source = u.poster
		if kind, err = u.sniff(source); err != nil {
			return nil, err
		}
	}
	preview, err := u.s.withDecoder(ctx, u.user(), kind, func() (picture.Preview, error) {
		return u.s.cfg.Pictures.Preview(ctx, contentOf(source), kind)
	})
	discard(&u.poster)
	if err != nil {
		u.s.log.Debug("a file gets no preview", "type", kind, "err", err)
		return append(warnings, noPreview), nil
	}
	if u.poster, err = u.stage(preview.Thumb); err != nil {
		return nil, err
	}
	info.Thumb = &command.Content{Type: preview.Type, Size: u.poster.Size(), SHA256: u.poster.Sum()}
	info.Blurhash = preview.Blurhash
	if isOwn || info.Width == 0 || info.Height == 0 {
		info.Width, info.Height = preview.Width, preview.Height
	}
	return warnings, nil
}

func contentOf(f *blob.Staged) *io.SectionReader { return io.NewSectionReader(f, 0, f.Size()) }

func (u *Upload) sniff(f *blob.Staged) (string, error) {
	head := make([]byte, min(f.Size(), picture.SniffBytes))
	if _, err := io.ReadFull(contentOf(f), head); err != nil {
		return "", u.s.blobProblem(err)
	}
	kind, _ := picture.Sniff(head)
	return kind, nil
}

// clean replaces the file by a copy without its location.
func (u *Upload) clean(kind string) error {
	cleaned, err := u.s.cfg.Blobs.Stage(u.file.Size())
	if err != nil {
		return u.s.blobProblem(err)
	}
	err = u.s.cleanInTurns(cleaned, contentOf(u.file), kind)
	discard(&u.file)
	u.file = cleaned
	switch {
	case errors.Is(err, picture.ErrDamaged):
		return problem.New(problem.BadPayload,
			"The picture is damaged, so its location cannot be removed; save it again, or send it with original=true to keep it as it is.")
	case err != nil:
		return u.s.blobProblem(err)
	}
	return nil
}

// cleanInTurns runs picture.Clean within the turns of stagedWriter. A picture of nothing but padding or tiny segments takes
// seconds of a processor and writes nothing, so turns for its writes alone would not limit it.
func (s *Service) cleanInTurns(dst io.Writer, src io.Reader, kind string) error {
	s.turns <- struct{}{}
	defer func() { <-s.turns }()
	return picture.Clean(dst, yieldingReader{src, s.turns}, kind)
}

// yieldingReader passes the caller's turn to a waiting upload before each read.
type yieldingReader struct {
	src   io.Reader
	turns chan struct{}
}

func (r yieldingReader) Read(p []byte) (int, error) {
	<-r.turns
	r.turns <- struct{}{}
	return r.src.Read(p)
}

// stage returns a temporary file with the content.
func (u *Upload) stage(content []byte) (*blob.Staged, error) {
	f, err := u.s.cfg.Blobs.Stage(int64(len(content)))
	if err != nil {
		return nil, u.s.blobProblem(err)
	}
	if _, err := (stagedWriter{u.s, f}).Write(content); err != nil {
		f.Discard()
		return nil, err
	}
	return f, nil
}
