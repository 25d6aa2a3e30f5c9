package files

import (
	"context"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/storage/command"
)

// Files on a page. The largest page fits in the answer to an rpc.
const (
	defaultListed = 50
	maxListed     = 100
)

// FileListInput are the params of List.
type FileListInput struct {
	Room   string `json:"room" doc:"id of the room"`
	Before uint64 `json:"before,omitempty" doc:"next of the previous page"`
	Limit  int    `json:"limit,omitempty" doc:"files, 50 by default and at most 100; a page has all files of its last message"`
}

// ListedFile is a file with its message.
type ListedFile struct {
	FileObject
	Seq  uint64    `json:"seq" doc:"seq of the message"`
	TS   int64     `json:"ts" doc:"time of the message, in ms since the epoch"`
	From *Uploader `json:"from,omitempty" doc:"absent if the user was deleted"`
}

// Uploader names the user who sent a file.
type Uploader struct {
	User string `json:"user"`
}

// FilePage is the answer of List.
type FilePage struct {
	Files []ListedFile `json:"files" doc:"the files, newest message first"`
	More  bool         `json:"more"`
	Next  uint64       `json:"next,omitempty"`
}

// List returns the files of the messages that the caller may read.
func (s *Service) List(_ context.Context, id auth.Identity, in FileListInput) (FilePage, error) {
	limit, err := rpc.PageLimit(in.Limit, defaultListed, maxListed)
	if err != nil {
		return FilePage{}, err
	}
	room, _, err := s.cfg.Calls.Readable(id, in.Room)
	if err != nil {
		return FilePage{}, err
	}
	found, err := s.cfg.Store.FilesOfRoom(room.Key, in.Before, room.VisibleFrom, limit+command.MaxFiles)
	if err != nil {
		return FilePage{}, s.cfg.Calls.StoreError(err)
	}
	page := FilePage{Files: []ListedFile{}}
	for i, f := range found {
		if i >= limit && f.Seq != found[i-1].Seq {
			page.More, page.Next = true, found[i-1].Seq
			break
		}
		if !s.isShown(id, &f) {
			continue
		}
		listed := ListedFile{FileObject: objectOf(&f.FileInfo), Seq: f.Seq, TS: f.At}
		if f.Uploader != "" {
			listed.From = &Uploader{f.Uploader}
		}
		page.Files = append(page.Files, listed)
	}
	return page, nil
}

// FileQuota says whether the caller can upload, and how much.
type FileQuota struct {
	Enabled bool  `json:"enabled" doc:"this node accepts uploads from you"`
	MaxSize int64 `json:"max_size" doc:"bytes of the largest file; 0 = no limit"`
	Used    int64 `json:"used" doc:"bytes that your files count for"`
	Quota   int64 `json:"quota" doc:"bytes that they may count for; 0 = no limit"`

	NamespaceLeft *int64 `json:"namespace_left,omitempty" doc:"bytes left of the namespace's limit, if it has one"`
}

// Quota returns the limits of the caller's uploads.
func (s *Service) Quota(_ context.Context, id auth.Identity, _ struct{}) (FileQuota, error) {
	l := s.limitsOf(id)
	used, err := s.cfg.Store.FileBytesOf(id.Namespace, id.User)
	if err != nil {
		return FileQuota{}, s.cfg.Calls.StoreError(err)
	}
	out := FileQuota{Enabled: s.Enabled() && !id.Guest, MaxSize: l.File, Used: used, Quota: l.FileBytesPerUser}
	if most := s.cfg.Store.Tenant(id.Namespace).MaxFileBytes; most > 0 && out.Enabled && !id.Visitor {
		out.NamespaceLeft = new(max(most-s.cfg.Store.Usage(id.Namespace).FileBytes, 0))
	}
	return out, nil
}
