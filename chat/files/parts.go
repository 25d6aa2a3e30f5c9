package files

import (
	"context"
	"crypto/rand"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/panics"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
)

// An upload in parts has a goroutine on the node that got its first part. The goroutine owns the Upload, and takes the parts
// from a channel.
const (
	partsPatience = time.Hour        // an upload ends after this time without progress
	partsIdle     = time.Minute      // after this time without progress it gives way to an upload that lacks a slot or space
	partsFinish   = 10 * time.Minute // for storing a complete file
	maxOutcomes   = 1024             // finished uploads whose last part can be repeated
)

// FilePutInput are the params of Put. Size and the description count only in the first part.
type FilePutInput struct {
	Room string `json:"room" doc:"id of the room"`
	Description
	Size   int64  `json:"size,omitempty" doc:"bytes of the whole file, in the first part"`
	Upload string `json:"upload,omitempty" doc:"from the answer to the first part"`
	Offset int64  `json:"offset,omitempty" doc:"position of data in the file"`
	Data   []byte `json:"data,omitempty" doc:"up to 131072 bytes, in base64"`
}

// FileProgress is the answer to a part.
type FileProgress struct {
	Upload string        `json:"upload" doc:"names the upload in further parts"`
	Offset int64         `json:"offset" doc:"bytes that have arrived; the offset of the next part"`
	File   *UploadedFile `json:"file,omitempty" doc:"the stored file, after the last part"`
}

// parts has the uploads in parts of this node.
type parts struct {
	panics panics.Log

	mu       sync.Mutex
	byID     map[string]*series
	finished []string // ids, oldest first
}

// series is one upload in parts.
type series struct {
	id    string
	user  storage.UserKey
	room  string
	inbox chan *part
	end   context.CancelFunc
	done  chan struct{} // closed when the outcome is set and the slot is free

	idleSince time.Time // zero = the file is complete; guarded by parts.mu
	outcome   partAnswer
}

type part struct {
	id     auth.Identity
	offset int64
	data   []byte
	answer chan partAnswer // 1-buffered
}

type partAnswer struct {
	progress FileProgress
	err      error
}

func noUpload() error {
	return problem.New(problem.NotFound, "There is no such upload; it has ended without progress, or its node has restarted. Start again.")
}

// Put takes a part of a file. A part without data returns the progress.
func (s *Service) Put(ctx context.Context, id auth.Identity, in FilePutInput) (FileProgress, error) {
	if len(in.Data) > partSize || in.Offset < 0 {
		return FileProgress{}, problem.New(problem.BadPayload, "A part has at most %d bytes, and an offset of 0 or more.", partSize)
	}
	if in.Upload == "" {
		x, err := s.beginSeries(ctx, id, &in, nil, 0)
		if err != nil {
			return FileProgress{}, err
		}
		return x.put(ctx, id, &in)
	}
	return s.route(ctx, forwardedPart{Caller: id, Part: in})
}

// route passes a part to its upload, on any node.
func (s *Service) route(ctx context.Context, p forwardedPart) (FileProgress, error) {
	upload := p.Part.Upload
	if at := strings.LastIndexByte(upload, '~'); at > 0 && upload[:at] != s.cfg.Node {
		return s.forward(ctx, upload[:at], p)
	}
	return s.putHere(ctx, p)
}

// putHere passes a part to its upload on this node.
func (s *Service) putHere(ctx context.Context, p forwardedPart) (FileProgress, error) {
	id, in := p.Caller, &p.Part
	s.parts.mu.Lock()
	x := s.parts.byID[in.Upload]
	s.parts.mu.Unlock()
	if x == nil || x.user != (storage.UserKey{NS: id.Namespace, User: id.User}) || x.room != in.Room {
		return FileProgress{}, noUpload()
	}
	if p.Cancel {
		x.cancel(ctx)
		return FileProgress{Upload: x.id}, nil
	}
	return x.put(ctx, id, in)
}

// cancel ends an unfinished upload, and waits briefly until its slot is free. A complete file is stored all the same.
func (x *series) cancel(ctx context.Context) {
	x.end()
	select {
	case <-x.done:
	case <-ctx.Done():
	case <-time.After(retrySoon):
	}
}

// beginSeries starts an upload. It reads posterSize bytes from poster.
func (s *Service) beginSeries(
	ctx context.Context, id auth.Identity, in *FilePutInput, poster io.Reader, posterSize int64,
) (*series, error) {
	if in.Offset != 0 || in.Size < int64(len(in.Data)) {
		return nil, problem.New(problem.BadPayload, "The first part must have the size of the whole file, and no offset; later parts must have upload.")
	}
	if err := in.Check(); err != nil {
		return nil, err
	}
	u, err := s.Begin(ctx, id, in.Room, Length{in.Size, in.Size})
	if err != nil {
		return nil, err
	}
	if _, err := io.CopyN(u.Poster(), poster, posterSize); err != nil {
		u.Close()
		return nil, err
	}
	x := &series{id: s.cfg.Node + "~" + rand.Text(), user: u.user(), room: in.Room, inbox: make(chan *part), done: make(chan struct{})}
	alive, end := context.WithCancel(s.ctx)
	x.end = end
	size, description := in.Size, in.Description
	s.parts.add(x)
	started := s.spawn(func() {
		defer end()
		x.outcome = s.receive(alive, x, u, size, description)
		u.Close()
		s.parts.finish(x)
		close(x.done)
	})
	if !started {
		end()
		u.Close()
		return nil, calls.Refused(calls.ErrStopping)
	}
	return x, nil
}

// put returns the answer to a part. Storing a large file can take longer than a call may.
func (x *series) put(ctx context.Context, id auth.Identity, in *FilePutInput) (FileProgress, error) {
	p := &part{id: id, offset: in.Offset, data: in.Data, answer: make(chan partAnswer, 1)}
	for inbox := x.inbox; ; inbox = nil {
		select {
		case inbox <- p:
		case a := <-p.answer:
			return a.progress, a.err
		case <-x.done:
			return x.outcome.progress, x.outcome.err
		case <-ctx.Done():
			return FileProgress{}, problem.New(problem.OutcomeUnknown,
				"The upload %s is still being stored; repeat the part in a new call.", x.id).After(retrySoon)
		}
	}
}

// receive writes parts until the file is complete, and stores it. It returns the answer to the last part.
func (s *Service) receive(alive context.Context, x *series, u *Upload, size int64, d Description) (outcome partAnswer) {
	defer func() { // this goroutine parses the file, and no request recovers for it
		if v := recover(); v != nil {
			s.parts.panics.Record(s.log, "an upload in parts panicked", v)
			outcome = partAnswer{err: problem.New(problem.Internal, "")}
		}
	}()
	patience := time.NewTimer(partsPatience)
	defer patience.Stop()
	s.parts.setIdle(x, clock.Now())
	for {
		var p *part
		select {
		case p = <-x.inbox:
		case <-patience.C:
			return partAnswer{err: noUpload()}
		case <-alive.Done():
			return partAnswer{err: noUpload()}
		}
		have := u.file.Size()
		if err := checkPart(p, have, size); err != nil {
			p.answer <- partAnswer{err: err}
			continue
		}
		if fresh := p.data[min(have-p.offset, int64(len(p.data))):]; len(fresh) > 0 {
			if _, err := u.Write(fresh); err != nil {
				return partAnswer{err: err}
			}
			patience.Reset(partsPatience)
			s.parts.setIdle(x, clock.Now())
		}
		if u.file.Size() == size {
			u.id = p.id
			return s.finishSeries(x, u, d)
		}
		p.answer <- partAnswer{progress: FileProgress{Upload: x.id, Offset: u.file.Size()}}
	}
}

func checkPart(p *part, have, size int64) error {
	switch {
	case p.offset > have:
		return problem.New(problem.Conflict, "The upload has %d bytes; continue with that offset.", have)
	case p.offset+int64(len(p.data)) > size:
		return problem.New(problem.BadPayload, "The part ends after the %d bytes that the first part gave as size.", size)
	}
	return nil
}

func (s *Service) finishSeries(x *series, u *Upload, d Description) partAnswer {
	s.parts.setIdle(x, time.Time{})
	ctx, cancel := context.WithTimeout(s.ctx, partsFinish)
	defer cancel()
	size := u.file.Size()
	file, err := u.Finish(ctx, d)
	if err != nil {
		return partAnswer{err: err}
	}
	return partAnswer{progress: FileProgress{Upload: x.id, Offset: size, File: &file}}
}

func (p *parts) add(x *series) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byID == nil {
		p.byID = map[string]*series{}
	}
	p.byID[x.id] = x
}

func (p *parts) setIdle(x *series, since time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	x.idleSince = since
}

// finish keeps a stored file for repeats of its last part. It removes a failed upload, so that a client that retries starts again.
func (p *parts) finish(x *series) {
	p.mu.Lock()
	defer p.mu.Unlock()
	x.idleSince = time.Time{}
	if x.outcome.err != nil {
		delete(p.byID, x.id)
		return
	}
	if p.finished = append(p.finished, x.id); len(p.finished) > maxOutcomes {
		delete(p.byID, p.finished[0])
		p.finished = p.finished[1:]
	}
}

// ForgetNamespace ends the uploads in parts of a deleted namespace, and drops the answers of its finished ones.
func (s *Service) ForgetNamespace(ns string) {
	s.parts.mu.Lock()
	defer s.parts.mu.Unlock()
	for id, x := range s.parts.byID {
		if x.user.NS == ns {
			x.end()
			delete(s.parts.byID, id)
		}
	}
}

// endIdle ends the upload of the user, or of anybody, that has been without progress for the longest time, if that exceeds
// partsIdle. It reports whether a slot became free. Otherwise a client that crashed would block its user for an hour.
func (p *parts) endIdle(user storage.UserKey, ofAnybody bool) bool {
	var oldest *series
	since := clock.Now().Add(-partsIdle)
	p.mu.Lock()
	for _, x := range p.byID {
		if (ofAnybody || x.user == user) && !x.idleSince.IsZero() && x.idleSince.Before(since) {
			oldest, since = x, x.idleSince
		}
	}
	if oldest != nil {
		oldest.idleSince = time.Time{}
	}
	p.mu.Unlock()
	if oldest == nil {
		return false
	}
	oldest.end()
	timer := time.NewTimer(retrySoon) // its last part may have arrived meanwhile
	defer timer.Stop()
	select {
	case <-oldest.done:
		return true
	case <-timer.C:
		return false
	}
}
