// Package files has the rules and calls of uploaded files: who uploads, who reads, and what happens to a file between the
// request and its record in the log. Package blob stores the bytes, package picture understands them, and package api has the
// routes that carry them.
package files

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/chat/files/blob"
	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/chat/files/s3"
	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/hooks/auth"
	"github.com/madang-chat/madang/internal/turns"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Store is the part of *storage.Store that this package reads.
type Store interface {
	access.Rooms
	File(k command.FileKey) (storage.File, bool, error)
	FilesOfRoom(r storage.RoomKey, before, from uint64, limit int) ([]storage.File, error)
	FileBytesOf(ns, user string) (int64, error)
	Tenant(ns string) storage.Tenant
	Usage(ns string) storage.Usage
	View(k storage.RoomKey) storage.View
}

// Signer makes and checks links; *auth.Chain implements it.
type Signer interface {
	Links(id auth.Identity) (link func(resource string) string, expires time.Time, err error)
	VerifyLink(resource, link string) (auth.Identity, error)
}

// Config configures New. All fields are required.
type Config struct {
	Enabled  bool // uploads are accepted
	Node     string
	Base     string               // path of the HTTP API
	Limits   func() *limit.Limits // the current ones
	Calls    *calls.Calls
	Store    Store
	Blobs    *blob.Store
	Pictures *picture.Maker
	Decoders *turns.Fair[storage.UserKey] // limits the calls of Pictures on the whole node
	Signer   Signer
	Barrier  func(context.Context) error // waits until this node has applied all acknowledged commands
	Logger   *slog.Logger
}

// Service implements the calls of files. It is safe for concurrent use.
type Service struct {
	cfg   Config
	log   *slog.Logger
	slots slots
	turns chan struct{} // one value for each upload that writes now

	parts   parts
	barrier barrier
	orphans orphans

	bucketLog rate.Sometimes // a failed bucket would otherwise cause a line for each request

	ctx     context.Context // of work that outlives its request
	stop    context.CancelFunc
	mu      sync.Mutex // orders the start of such work and Close
	running sync.WaitGroup
}

// New returns a Service, which works until Close. It has no goroutine while nobody uploads.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, log: cfg.Logger.With("component", "files"), turns: make(chan struct{}, max(runtime.GOMAXPROCS(0)/2, 1))}
	s.bucketLog.Interval = retryBucket
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// Close ends the uploads in parts, and waits for all goroutines.
func (s *Service) Close() {
	s.mu.Lock()
	s.stop()
	s.mu.Unlock()
	s.running.Wait()
}

// spawn runs f in a goroutine for which Close waits. After Close it does nothing and returns false.
func (s *Service) spawn(f func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil {
		return false
	}
	s.running.Go(f)
	return true
}

// Enabled reports whether this node accepts uploads now.
func (s *Service) Enabled() bool { return s.checkEnabled() == nil }

func (s *Service) checkEnabled() error {
	switch {
	case !s.cfg.Enabled:
		return problem.New(problem.Unsupported, "Uploads are turned off here; an operator turns them on with files.enabled.")
	}
	return nil
}

// Delays before a client should try again.
const (
	retrySoon   = time.Second
	retryBucket = 10 * time.Second
	retryFull   = time.Minute
)

// blobProblem returns the refusal for an error of package blob. It leaves a refusal unchanged.
func (s *Service) blobProblem(err error) error {
	if p, ok := errors.AsType[*problem.Problem](err); ok {
		return p
	}
	switch {
	case errors.Is(err, blob.ErrFull):
		return problem.New(problem.StorageFull,
			"Uploads are refused, because the disk for files is nearly full (files.disk_free); try again when an operator has made room.").After(retryFull)
	case errors.Is(err, blob.ErrBusy):
		return problem.New(problem.RateLimited, "This node transfers as many files as its limit of open files allows; try again.").After(retrySoon)
	case errors.Is(err, blob.ErrLost):
		return problem.New(problem.NotFound, "No node has the content of this file; ask its sender to upload it again.")
	case errors.Is(err, s3.ErrFailed) && !errors.Is(err, context.Canceled):
		s.bucketLog.Do(func() { s.log.Error("the bucket for files cannot be used", "err", err) })
		return problem.New(problem.NoQuorum,
			"The bucket that stores files does not answer or refuses this node; try again later. The node's log names the cause.").After(retryBucket)
	case errors.Is(err, blob.ErrNoQuorum), errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return problem.New(problem.NoQuorum, "The nodes or the bucket that store files do not answer; try again.").After(retrySoon)
	}
	s.log.Error("a file cannot be read or written", "err", err)
	return problem.New(problem.Internal, "")
}
