package files

import (
	"cmp"
	"context"
	"errors"
	"io"
	"math"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/hooks/guest"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// MaxPoster is the largest poster of a file, in bytes.
const MaxPoster = 5 << 20

// Length is what a request says about the size of its file before it sends it.
type Length struct {
	Least int64
	Most  int64 // -1 = unknown
}

// Upload is a file on its way to the log. It is not safe for concurrent use. The caller must Close it.
type Upload struct {
	s       *Service
	id      auth.Identity
	room    storage.RoomKey
	creates command.RoomKind
	limits  limit.Limits
	used    int64 // of the user's quota at the beginning

	file, poster *blob.Staged // nil = none, or passed on
	isClosed     bool
}

// Begin starts an upload to a room. It makes all checks that need no byte of the file.
func (s *Service) Begin(ctx context.Context, id auth.Identity, room string, length Length) (*Upload, error) {
	if err := cmp.Or(s.checkEnabled(), guest.Refuse(id, "upload files")); err != nil {
		return nil, err
	}
	u := &Upload{s: s, id: id}
	err := s.confirm(ctx, func() (err error) {
		u.room, u.creates, err = s.cfg.Calls.Writable(id, room)
		return err
	})
	if err != nil {
		return nil, err
	}
	return u, u.begin(length)
}

// begin checks the limits, and takes a slot and a temporary file.
func (u *Upload) begin(length Length) (err error) {
	s := u.s
	u.limits, u.isClosed = s.limitsOf(u.id), true
	if u.used, err = s.cfg.Store.FileBytesOf(u.id.Namespace, u.id.User); err != nil {
		return s.cfg.Calls.StoreError(err)
	}
	if err := u.checkSize(length.Least); err != nil {
		return err
	}
	bad := s.slots.take(u.user(), u.limits)
	if bad != nil && s.parts.endIdle(u.user(), bad.Limit == limit.Uploads) {
		bad = s.slots.take(u.user(), u.limits)
	}
	if bad != nil {
		return bad
	}
	u.isClosed = false
	expected := min(length.Most, cmp.Or(u.limits.File, math.MaxInt64))
	u.file, err = s.cfg.Blobs.Stage(expected)
	if (errors.Is(err, blob.ErrBusy) || errors.Is(err, blob.ErrFull)) && s.parts.endIdle(u.user(), true) {
		u.file, err = s.cfg.Blobs.Stage(expected) // the idle upload held a file descriptor, and space for its whole size
	}
	if err != nil {
		u.Close()
		return s.blobProblem(err)
	}
	return nil
}

// limitsOf returns the limits of a caller. A visitor has the lower of the two quotas.
func (s *Service) limitsOf(id auth.Identity) limit.Limits {
	l := *s.cfg.Limits()
	if id.Visitor && l.VisitorFileBytes > 0 {
		l.FileBytesPerUser = min(l.VisitorFileBytes, cmp.Or(l.FileBytesPerUser, math.MaxInt64))
	}
	return l
}

func (u *Upload) user() storage.UserKey { return storage.UserKey{NS: u.id.Namespace, User: u.id.User} }

// checkSize refuses a file of at least that many bytes if it is too large, or exceeds the quota.
func (u *Upload) checkSize(size int64) error {
	switch l := u.limits; {
	case l.File > 0 && size > l.File:
		return problem.Over(problem.TooLarge, limit.File, "A file has at most %d bytes; send a smaller one.", l.File)
	case l.FileBytesPerUser > 0 && max(size, storage.MinFileCharge) > l.FileBytesPerUser-u.used:
		if u.id.Visitor && l.FileBytesPerUser == l.VisitorFileBytes {
			return problem.Over(problem.Limit, limit.VisitorFileBytes,
				"A visitor's files have at most %d bytes together, so this one does not fit.", l.FileBytesPerUser)
		}
		return problem.Over(problem.Limit, limit.FileBytesPerUser,
			"Your files take %d of %d bytes, so this one does not fit; delete messages with files.",
			u.used, l.FileBytesPerUser)
	}
	store, ns := u.s.cfg.Store, u.id.Namespace
	if full := calls.ProblemOf(store.Tenant(ns).CheckFile(store.Usage(ns), max(size, 1))); full != nil {
		return full
	}
	return nil
}

// Close removes the temporary files and frees the slot. Further calls do nothing.
func (u *Upload) Close() {
	if u.isClosed {
		return
	}
	u.isClosed = true
	discard(&u.file)
	discard(&u.poster)
	u.s.slots.release(u.user())
}

func discard(staged **blob.Staged) {
	(*staged).Discard()
	*staged = nil
}

// Write appends to the file. The error is a *problem.Problem.
func (u *Upload) Write(p []byte) (int, error) {
	if err := u.checkSize(u.file.Size() + int64(len(p))); err != nil {
		return 0, err
	}
	return stagedWriter{u.s, u.file}.Write(p)
}

// stagedWriter writes to a temporary file. Its errors are of type *problem.Problem.
type stagedWriter struct {
	s  *Service
	to *blob.Staged
}

// Write waits for a turn. Many fast uploads would otherwise fill all processors with hashing and the disk with syncs, and
// messages would wait behind them.
func (w stagedWriter) Write(p []byte) (int, error) {
	w.s.turns <- struct{}{}
	defer func() { <-w.s.turns }()
	n, err := w.to.Write(p)
	if err != nil {
		return n, w.s.blobProblem(err)
	}
	return n, nil
}

// Poster returns a writer for a picture that stands for the file. Its errors are of type *problem.Problem.
func (u *Upload) Poster() io.Writer { return posterWriter{u} }

type posterWriter struct{ *Upload }

func (w posterWriter) Write(p []byte) (n int, err error) {
	if w.poster == nil {
		if w.poster, err = w.s.cfg.Blobs.Stage(MaxPoster); err != nil {
			return 0, w.s.blobProblem(err)
		}
	}
	if w.poster.Size()+int64(len(p)) > MaxPoster {
		return 0, problem.New(problem.TooLarge, "thumb has at most %d bytes; send a smaller picture.", MaxPoster)
	}
	return stagedWriter{w.s, w.poster}.Write(p)
}

// Finish stores the file that was written.
func (u *Upload) Finish(ctx context.Context, d Description) (UploadedFile, error) {
	if err := d.Check(); err != nil {
		return UploadedFile{}, err
	}
	name, err := u.s.cfg.Calls.FilterFileName(u.id.Namespace, cleanName(d.Name))
	if err != nil {
		return UploadedFile{}, err
	}
	info := command.FileInfo{Name: name, Width: d.Width, Height: d.Height, Duration: d.Duration, Blurhash: d.Blurhash}
	warnings, err := u.prepare(ctx, &info, d.Original)
	if err != nil {
		return UploadedFile{}, err
	}
	cmd := &command.AddFile{File: info, AutoCreate: u.creates, ByService: u.id.By != ""}
	if err := u.commit(ctx, cmd); err != nil {
		return UploadedFile{}, err
	}
	return UploadedFile{objectOf(&cmd.File), warnings}, nil
}

// commit completes cmd and commits it, and then has the bytes stored. If that fails, the record is abandoned.
func (u *Upload) commit(ctx context.Context, cmd *command.AddFile) error {
	s := u.s
	if err := s.checkLogin(u.id); err != nil {
		return err
	}
	cmd.File.ID, cmd.File.Size, cmd.File.SHA256 = command.NewFileID(), u.file.Size(), u.file.Sum()
	cmd.Room, cmd.From = u.room, calls.ActorOf(u.id)
	cmd.Quota, cmd.InBucket = u.limits.FileBytesPerUser, s.cfg.Blobs.InBucket()
	k := command.FileKey{Room: u.room, ID: cmd.File.ID}
	if _, err := s.cfg.Calls.Write(ctx, cmd); err != nil {
		if !errors.Is(err, &problem.Problem{Code: problem.OutcomeUnknown}) {
			return err
		}
		s.abandon(k)
		return problem.New(problem.NoQuorum, "The cluster did not confirm the file in time; send it again.").After(retrySoon)
	}
	file, thumb := u.file, u.poster
	u.file, u.poster = nil, nil
	record := storage.File{Key: k, FileInfo: cmd.File, Uploader: u.id.User, Avatar: cmd.Avatar, InBucket: cmd.InBucket}
	if err := s.cfg.Blobs.Keep(ctx, record, file, thumb); err != nil {
		s.abandon(k)
		return s.blobProblem(err)
	}
	return nil
}

// checkLogin refuses a transfer whose login has ended since it began. The token may expire meanwhile.
func (s *Service) checkLogin(id auth.Identity) error {
	id.Expires = time.Time{}
	return s.cfg.Calls.StillThere(id)
}
