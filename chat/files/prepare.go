package files

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/chat/files/container"
	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage/command"
)

// drawingTypes lists the formats of pictures that no camera writes. The node stores them unchanged.
var drawingTypes = []string{
	"image/gif", "image/svg+xml", "image/bmp", "image/x-icon", "image/x-icns", "image/vnd.dwg", "image/vnd.dxf",
}

// prepare finds the type of the file, removes its location, and replaces the poster by the preview.
// Unless isOriginal is set, it refuses a photo or video whose location it cannot remove.
func (u *Upload) prepare(ctx context.Context, info *command.FileInfo, isOriginal bool) (warnings []string, err error) {
	if info.Type, err = u.sniff(u.file); err != nil {
		return nil, err
	}
	isClean := true
	switch {
	case info.Type == "image/jpeg", info.Type == "image/png", info.Type == "image/webp":
		if !isOriginal {
			err = u.rewrite(func(dst io.Writer, src io.Reader) error { return picture.Clean(dst, src, info.Type) })
		}
	case strings.HasPrefix(info.Type, "image/"), strings.HasPrefix(info.Type, "video/"):
		isClean, err = u.prepareContainer(info, isOriginal)
	}
	if err != nil {
		return nil, err
	}
	if !isClean && !isOriginal {
		if !slices.Contains(drawingTypes, info.Type) {
			return nil, problem.New(problem.BadPayload,
				"This file (%s) is damaged or has an unsupported format, so its location cannot be removed; "+
					"convert it, or send it with original=true to keep it as it is.", info.Type)
		}
		warnings = append(warnings, metadataKept)
	}
	isMissing, err := u.addPreview(ctx, info)
	if isMissing {
		warnings = append(warnings, noPreview)
	}
	return warnings, err
}

// audioTypes has the types of files without pictures, by the type that their first bytes suggest.
var audioTypes = map[string]string{
	"video/mp4": "audio/mp4", "video/quicktime": "audio/mp4", "video/3gpp": "audio/3gpp", "video/webm": "audio/webm",
}

// prepareContainer corrects the type and the size of a video, a HEIF picture or a raw photo, and removes its location.
// Recordings of sound keep their tags.
func (u *Upload) prepareContainer(info *command.FileInfo, isOriginal bool) (isClean bool, err error) {
	u.s.turns <- struct{}{}
	f, err := container.Parse(u.file, u.file.Size())
	<-u.s.turns
	switch {
	case errors.Is(err, container.ErrUnknown):
		return false, nil
	case err != nil:
		return false, u.s.blobProblem(err)
	case f.IsAudio && audioTypes[info.Type] != "":
		info.Type = audioTypes[info.Type]
		return true, nil
	}
	if f.Width > 0 && (info.Width == 0 || info.Height == 0) {
		info.Width, info.Height = f.Width, f.Height
	}
	if isOriginal || !f.HasMetadata() {
		return true, nil
	}
	return true, u.rewrite(f.Clean)
}

// addPreview makes the preview of the file, or of its poster. isMissing is true if that has failed.
func (u *Upload) addPreview(ctx context.Context, info *command.FileInfo) (isMissing bool, err error) {
	isDecoded := picture.HasPreview(info.Type)
	source, kind := u.file, info.Type
	switch {
	case !isDecoded && u.poster != nil:
		source = u.poster
		if kind, err = u.sniff(source); err != nil {
			return false, err
		}
	case !u.s.cfg.Pictures.Decodes(kind):
		return false, nil
	}
	preview, err := u.s.withDecoder(ctx, u.user(), kind, func() (picture.Preview, error) {
		return u.s.cfg.Pictures.Preview(ctx, contentOf(source), kind)
	})
	discard(&u.poster)
	if err != nil {
		u.s.log.Debug("a file gets no preview", "type", kind, "err", err)
		if size := picture.SizeInHeader(contentOf(u.file), info.Type); size.X > 0 {
			info.Width, info.Height = size.X, size.Y
		}
		return true, nil
	}
	if u.poster, err = u.stage(preview.Thumb); err != nil {
		return false, err
	}
	info.Thumb = &command.Content{Type: preview.Type, Size: u.poster.Size(), SHA256: u.poster.Sum()}
	info.Blurhash = preview.Blurhash
	if isDecoded || info.Width == 0 || info.Height == 0 {
		info.Width, info.Height = preview.Width, preview.Height
	}
	return false, nil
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

// rewrite replaces the file by the copy that clean makes.
func (u *Upload) rewrite(clean func(io.Writer, io.Reader) error) error {
	cleaned, err := u.s.cfg.Blobs.Stage(u.file.Size())
	if err != nil {
		return u.s.blobProblem(err)
	}
	err = u.s.cleanInTurns(cleaned, contentOf(u.file), clean)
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

// cleanInTurns runs clean within the turns of stagedWriter. A picture of nothing but padding or tiny segments takes
// seconds of a processor and writes nothing, so turns for its writes alone would not limit it.
func (s *Service) cleanInTurns(dst io.Writer, src io.Reader, clean func(io.Writer, io.Reader) error) error {
	s.turns <- struct{}{}
	defer func() { <-s.turns }()
	return clean(dst, yieldingReader{src, s.turns})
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
