package transfer

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// The export of a room with files has the version exportWithFiles. Its avatar follows the first line, and the files of a
// message precede its entry:
//
//	{"file":{"id","name","type","size","sha256",..,"thumb":{"type","size","sha256"},"avatar"}}
//	{"bytes":"base64"}  parts of the file, then of its thumbnail
const (
	exportWithFiles = 2
	exportFilePart  = 96 << 10 // bytes before base64; the line is below importBytes
)

// Archive has the files for exports and imports; package chat/files/archive implements it.
type Archive interface {
	File(k command.FileKey) (storage.File, bool, error)
	AvatarOf(k storage.RoomKey) (storage.File, bool, error)
	FilesOfRoom(k storage.RoomKey, before, from uint64, limit int) ([]storage.File, error)
	EachFileOf(u storage.UserKey, f func(storage.File) error) error

	// Open returns the bytes of a file or of its thumbnail. Its error matches fs.ErrNotExist if they are lost.
	Open(ctx context.Context, f storage.File, thumb bool) (io.ReadCloser, error)
	// BeginImport returns the receiver of the bytes of a file. Its errors, and those of the receiver, are for the client.
	BeginImport(add *command.AddFile) (FileImport, error)
}

// ExportContent describes the bytes of a file or of its thumbnail.
type ExportContent struct {
	Type   string `json:"type,omitempty"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`
}

// ExportFile describes a file.
type ExportFile struct {
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
	ExportContent
	Width    int            `json:"width,omitempty"`
	Height   int            `json:"height,omitempty"`
	Duration float64        `json:"duration,omitempty"`
	Blurhash string         `json:"blurhash,omitempty"`
	Thumb    *ExportContent `json:"thumb,omitempty"`
	Avatar   bool           `json:"avatar,omitempty"`
}

func exportContentOf(c *command.Content) *ExportContent {
	if c == nil {
		return nil
	}
	return &ExportContent{Type: c.Type, Size: c.Size, SHA256: hex.EncodeToString(c.SHA256[:])}
}

func exportFileOf(f *storage.File) ExportFile {
	return ExportFile{
		ID: f.ID, Name: f.Name, ExportContent: *exportContentOf(&f.Content), Width: f.Width, Height: f.Height,
		Duration: f.Duration, Blurhash: f.Blurhash, Thumb: exportContentOf(f.Thumb), Avatar: f.Avatar,
	}
}

// versionOf returns the version of a room's export. Releases that know no files can import every room without them.
func (s *Service) versionOf(room *storage.Room) (int, error) {
	if s.cfg.Archive == nil {
		return exportVersion, nil
	}
	files, err := s.cfg.Archive.FilesOfRoom(room.Key, room.Head.Seq+1, room.Head.First, 1)
	_, hasAvatar, avatarErr := s.cfg.Archive.AvatarOf(room.Key)
	hasFiles := len(files) > 0 || hasAvatar
	if !hasFiles && err == nil && room.IsOnHold() { // The hold also keeps the files of expired messages.
		hasFiles, err = s.cfg.Store.HasFiles(room.Key)
	}
	if hasFiles {
		return exportWithFiles, cmp.Or(err, avatarErr)
	}
	return exportVersion, cmp.Or(err, avatarErr)
}

func (e *Export) avatar(ctx context.Context, k storage.RoomKey) error {
	if e.head.Version != exportWithFiles {
		return nil
	}
	f, ok, err := e.service.cfg.Archive.AvatarOf(k)
	if ok {
		_, err = e.file(ctx, f)
	}
	return err
}

// filesOfEntry writes the files that an entry lists. It returns the entry without those that are due or lost.
func (e *Export) filesOfEntry(ctx context.Context, k storage.RoomKey, entry []byte) ([]byte, error) {
	list := text.Member(entry, "files")
	if list == nil || e.head.Version != exportWithFiles {
		return text.WithMember(entry, "files", nil), nil
	}
	ids, err := listedIDs(list)
	if err != nil {
		return nil, err
	}
	var written []byte
	for _, id := range ids {
		f, ok, err := e.service.cfg.Archive.File(command.FileKey{Room: k, ID: id})
		if ok {
			ok, err = e.file(ctx, f)
		}
		if err != nil {
			return nil, err
		}
		if ok {
			written = f.AppendJSON(append(written, ','))
		}
	}
	if written != nil {
		written = slices.Concat([]byte{'['}, written[1:], []byte{']'})
	}
	return text.WithMember(entry, "files", written), nil
}

// listedIDs returns the ids in the files of an entry.
func listedIDs(list []byte) (ids []string, err error) {
	var files []struct {
		ID string `json:"id"`
	}
	err = json.Unmarshal(list, &files)
	for _, f := range files {
		ids = append(ids, f.ID)
	}
	return ids, err
}

// file writes a file with its bytes. If they are lost, it only counts the file. A lost thumbnail is left out.
func (e *Export) file(ctx context.Context, f storage.File) (isWritten bool, err error) {
	content, err := e.service.cfg.Archive.Open(ctx, f, false)
	if errors.Is(err, fs.ErrNotExist) {
		e.lostFiles++
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("file %s: %w", f.ID, err)
	}
	defer content.Close()
	var thumb io.ReadCloser
	if f.Thumb != nil {
		switch thumb, err = e.service.cfg.Archive.Open(ctx, f, true); {
		case errors.Is(err, fs.ErrNotExist):
			f.Thumb = nil
		case err != nil:
			return false, fmt.Errorf("thumbnail of file %s: %w", f.ID, err)
		default:
			defer thumb.Close()
		}
	}
	if err = e.line("file", exportFileOf(&f)); err == nil {
		err = e.bytes(content, f.Size)
	}
	if err == nil && f.Thumb != nil {
		err = e.bytes(thumb, f.Thumb.Size)
	}
	if err != nil {
		return false, fmt.Errorf("file %s: %w", f.ID, err)
	}
	return true, nil
}

func (e *Export) bytes(r io.Reader, size int64) error {
	part := make([]byte, min(size, exportFilePart))
	for ; size > 0; size -= int64(len(part)) {
		part = part[:min(size, exportFilePart)]
		if _, err := io.ReadFull(r, part); err != nil {
			return err
		}
		if err := e.line("bytes", part); err != nil {
			return err
		}
	}
	return nil
}

// files lists the files that the user has uploaded, without their bytes.
func (x *userExport) files() error {
	if x.service.cfg.Archive == nil {
		return nil
	}
	return x.service.cfg.Archive.EachFileOf(x.UserKey, func(f storage.File) error {
		return x.line("file", struct {
			Room string `json:"room"`
			Seq  uint64 `json:"seq,omitempty"`
			TS   int64  `json:"ts"`
			ExportFile
		}{f.Key.Room.Room, f.Seq, f.At, exportFileOf(&f)})
	})
}
