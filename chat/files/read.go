package files

import (
	"cmp"
	"context"
	"io"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// noFile is also the refusal for a file that the caller may not see, so that it does not show which files exist.
func noFile(id string) error {
	return problem.New(problem.NotFound, "There is no file %.40q here; its message may be deleted or hidden.", id)
}

// record returns the record of a file that is neither due nor of a message that is gone.
func (s *Service) record(k command.FileKey) (storage.File, error) {
	if !command.ValidFileID(k.ID) {
		return storage.File{}, noFile(k.ID)
	}
	f, ok, err := s.cfg.Store.File(k)
	switch {
	case err != nil:
		return f, s.cfg.Calls.StoreError(err)
	case !ok || f.HasExpired:
		return f, noFile(k.ID)
	}
	return f, nil
}

// isShown reports whether a caller gets the message of a file. Only the record has a message that was replaced.
func (s *Service) isShown(id auth.Identity, f *storage.File) bool {
	messages := s.cfg.Store.View(f.Key.Room)
	if id.Admin || id.Auditor {
		messages = messages.Record()
	}
	return messages.Message(f.Seq) != nil
}

// view is what one caller may read of the files of a room.
type view struct {
	id   auth.Identity
	room storage.RoomKey
	from uint64 // the first message that the caller may read
}

// viewOf refuses a caller who may not read the room. A room may be missing, since files can precede its first message.
func (s *Service) viewOf(id auth.Identity, name string) (view, error) {
	v := view{id: id, room: storage.RoomKey{NS: id.Namespace, Room: name}}
	room, _, err := s.cfg.Calls.Readable(id, name)
	switch {
	case err == nil:
		v.from = room.VisibleFrom
	case rpc.ProblemFrom(err).Code != problem.NotFound || !topic.IsRoom(name):
		return v, err
	}
	return v, nil
}

// find returns a file that the view shows: one of a readable message, or an upload of the caller that has no message yet.
func (s *Service) find(v view, file string) (storage.File, error) {
	f, err := s.record(command.FileKey{Room: v.room, ID: file})
	isOwnUpload := f.Seq == 0 && f.Uploader == v.id.User
	if err == nil && !isOwnUpload && (f.Seq < max(v.from, 1) || !s.isShown(v.id, &f)) {
		err = noFile(file)
	}
	return f, err
}

// Content is an open file or preview. The caller must close Reader.
type Content struct {
	command.Content
	Name   string
	Reader io.ReadSeekCloser
	key    command.FileKey
}

// Open returns the content of a file, or of its preview.
func (s *Service) Open(ctx context.Context, id auth.Identity, room, file string, thumb bool) (*Content, error) {
	var f storage.File
	err := s.confirm(ctx, func() error {
		v, err := s.viewOf(id, room)
		if err == nil {
			f, err = s.find(v, file)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return s.open(ctx, f, thumb)
}

func (s *Service) open(ctx context.Context, f storage.File, thumb bool) (c *Content, err error) {
	c = &Content{Content: f.Content, Name: f.Name, key: f.Key}
	if thumb {
		if f.Thumb == nil {
			return nil, problem.New(problem.NotFound, "This file has no preview; get the file itself.")
		}
		c.Content = *f.Thumb
	}
	if c.Reader, err = s.cfg.Blobs.Open(ctx, f, thumb); err != nil {
		return nil, s.blobProblem(err)
	}
	return c, nil
}

// Recheck returns an error if the caller of Open may not read the file any more. Long downloads call it.
func (s *Service) Recheck(id auth.Identity, c *Content) error {
	r, err := s.cfg.Calls.Access().Read(id, c.key.Room) // Readable would log an audited read again
	v := view{id: id, room: c.key.Room}
	switch {
	case err != nil:
		return err
	case r.Verdict == access.Allowed, r.Verdict == access.Audited:
		v.from = r.Room.VisibleFrom
	case r.Verdict != access.NoRoom:
		return noFile(c.key.ID)
	}
	_, err = s.find(v, c.key.ID)
	return cmp.Or(err, s.checkLogin(id))
}

// partSize is the most bytes of a file in one call. In base64 they fit in the answer to an rpc.
const partSize = 128 << 10

// FileGetInput are the params of Get.
type FileGetInput struct {
	Room   string `json:"room" doc:"id of the room"`
	ID     string `json:"id" doc:"id of the file"`
	Thumb  bool   `json:"thumb,omitempty" doc:"get the preview"`
	Offset int64  `json:"offset,omitempty" doc:"the first byte"`
	Limit  int    `json:"limit,omitempty" doc:"bytes, at most 131072"`
}

// FilePart is a part of a file's content.
type FilePart struct {
	Offset int64  `json:"offset" doc:"position of data in the file"`
	Size   int64  `json:"size" doc:"bytes of the whole file"`
	Data   []byte `json:"data" doc:"the bytes, in base64"`
	More   bool   `json:"more" doc:"further bytes follow"`
}

// Get returns a part of a file.
func (s *Service) Get(ctx context.Context, id auth.Identity, in FileGetInput) (FilePart, error) {
	limit, err := rpc.PageLimit(in.Limit, partSize, partSize)
	if err != nil {
		return FilePart{}, err
	}
	c, err := s.Open(ctx, id, in.Room, in.ID, in.Thumb)
	if err != nil {
		return FilePart{}, err
	}
	defer c.Reader.Close()
	if in.Offset < 0 || in.Offset > c.Size {
		return FilePart{}, problem.New(problem.BadPayload, "offset must be between 0 and %d.", c.Size)
	}
	data := make([]byte, min(int64(limit), c.Size-in.Offset))
	if _, err = c.Reader.Seek(in.Offset, io.SeekStart); err == nil {
		_, err = io.ReadFull(c.Reader, data)
	}
	if err != nil {
		return FilePart{}, s.blobProblem(err)
	}
	return FilePart{Offset: in.Offset, Size: c.Size, Data: data, More: in.Offset+int64(len(data)) < c.Size}, nil
}
