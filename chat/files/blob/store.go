// Package blob keeps the bytes of files. The log has the record of a file, and every voter has its bytes, unless they
// are in a bucket. The package copies, serves, repairs and deletes them; it knows nothing of rights. See chat/files/DESIGN.md.
package blob

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/owner"
)

// Errors of a Store.
var (
	// ErrFull means that this node, or too many voters, have less free space than files.disk_free.
	ErrFull = errors.New("there is no space for more files (files.disk_free)")
	// ErrNoQuorum means that too few voters answer. Keep needs a majority, and Open one that has the bytes.
	ErrNoQuorum = errors.New("too few voters answer")
	// ErrLost means that no voter has the bytes, or that the bucket lacks them.
	ErrLost = errors.New("the bytes of the file are lost")
	// ErrBusy means that the node has no file descriptor left for another transfer.
	ErrBusy = errors.New("too many files are being transferred: try again, or raise the limit of open files")

	errDamaged  = errors.New("the bytes differ from the size or hash in the file's record")
	errNoBucket = errors.New("the file is in a bucket, and this node has no files.s3.url")
)

// Bucket is a store of objects that all nodes share. An error for a missing object matches fs.ErrNotExist or ErrLost.
type Bucket interface {
	Put(ctx context.Context, name string, r io.Reader, size int64) error
	Open(ctx context.Context, name string, size int64) (io.ReadSeekCloser, error)
	// Delete returns nil also if there is no such object.
	Delete(ctx context.Context, name string) error
}

// Cluster is the part of cluster.Node that a Store needs.
type Cluster interface {
	NodeID() string
	Members() []cluster.Member
	IsMember(id string) bool
	IsLeader() bool
	LogTime() int64
	DestructionHeld() bool
	Listener(protocol string) net.Listener
	Dial(ctx context.Context, id, protocol string) (net.Conn, error)
}

// Config configures New. All fields but Bucket and Owners are required.
type Config struct {
	Dir  string // made when the first file arrives
	Disk disk.Disk
	// Receipt is the path of a small file that is lost together with the node's log. It records that Dir belongs to these
	// data. Without it, files that have no record are set aside instead of deleted.
	Receipt string

	Usage       func(dir string) (free, total uint64, err error)
	DiskFree    func() int64 // files.disk_free
	Descriptors int          // file descriptors for files and their connections
	MaxListed   int          // names in memory during a repair; 0 = maxListed

	Records *storage.Store
	Log     command.Log
	Cluster Cluster
	Ready   <-chan struct{}                 // closed when the node has applied what was committed before its start
	Barrier func(ctx context.Context) error // waits until the node has applied everything that is committed
	Bucket  Bucket                          // where new files go; nil = the disks of the voters
	Owners  *owner.Keeper                   // of Bucket; nil = no other cluster shares it
	Logger  *slog.Logger
}

// Store has the bytes of files on one node. Its methods are safe for concurrent use.
type Store struct {
	cfg Config
	log *slog.Logger
	dir *directory

	mux       *http.ServeMux
	server    *http.Server
	transport *http.Transport
	watcher   *storage.Watcher

	readers, uploads           *semaphore.Weighted
	smallFetches, largeFetches *semaphore.Weighted
	repairRate                 *rate.Limiter

	reserved atomic.Int64  // bytes that staged files are still expected to write
	progress atomic.Uint64 // rises while any copy is fetched or checked
	counts   struct{ fetchedBytes, damaged, dropped atomic.Uint64 }

	wakeUnlink, wakeWanted, wakeRepair, wakeDrop chan struct{} // 1-buffered

	mu       sync.Mutex
	isClosed bool
	offered  map[string]string              // paths of staged files by name, while voters fetch them from this node
	fetches  map[digest]*fetch              // files that are being fetched or checked
	failedAt map[string]int64               // when a request to a node last failed, ms
	added    chan struct{}                  // closed and replaced when records were added
	dropped  []command.FileKey              // files to unlink
	wanted   map[command.FileKey]wantedFile // files to fetch or check soon
	lacks    lacks
	repairs  repairs

	ctx     context.Context // ends at Close
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// Shares of Config.Descriptors. A reader takes up to two descriptors, an upload one more for each other voter.
const (
	readerShare = 4
	uploadShare = 8
	fetchShare  = 32
	mostFetches = 8 // of small files, and as many of large ones
)

// New returns a Store, and deletes the temporary files of an earlier run. The caller must close it.
func New(cfg Config) *Store {
	fetches := min(cfg.Descriptors/fetchShare, mostFetches)
	s := &Store{
		cfg: cfg, log: cfg.Logger, dir: newDirectory(cfg.Disk, cfg.Dir, cfg.Receipt),
		readers: newSlots(cfg.Descriptors / readerShare), uploads: newSlots(cfg.Descriptors / uploadShare),
		smallFetches: newSlots(fetches), largeFetches: newSlots(fetches),
		repairRate: rate.NewLimiter(repairBytesPerSecond, repairBurst),
		wakeUnlink: make(chan struct{}, 1), wakeWanted: make(chan struct{}, 1), wakeRepair: make(chan struct{}, 1),
		wakeDrop: make(chan struct{}, 1),
		offered:  map[string]string{}, fetches: map[digest]*fetch{}, failedAt: map[string]int64{},
		added: make(chan struct{}), wanted: map[command.FileKey]wantedFile{},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if err := s.dir.removeTemporary(); err != nil {
		s.log.Warn("cannot delete temporary files", "dir", cfg.Dir, "err", err)
	}
	s.openPeers()
	s.watcher = cfg.Records.WatchFor(s.noteChanges)
	return s
}

// Start serves other members, and begins the work in the background.
func (s *Store) Start() {
	s.spawn(func() { _ = s.server.Serve(s.cfg.Cluster.Listener(Protocol)) }) // it ends only when one of them closes
	// Unlinking waits too: a drop that the node replays may be followed by an import of the same id.
	for _, work := range []func(){s.keepUnlinking, s.keepFetching, s.keepRepairing, s.keepDropping} {
		s.spawn(func() {
			select {
			case <-s.cfg.Ready:
				work()
			case <-s.ctx.Done():
			}
		})
	}
}

// Close ends all transfers between nodes and the work in the background, and waits for them.
func (s *Store) Close() error {
	s.mu.Lock()
	s.isClosed = true
	s.mu.Unlock()
	s.cancel()
	s.watcher.Close()
	err := s.server.Close()
	s.running.Wait()
	s.transport.CloseIdleConnections()
	return err
}

// InBucket reports whether new files go to a bucket.
func (s *Store) InBucket() bool { return s.cfg.Bucket != nil }

// enter registers work for which Close waits; the caller ends it with running.Done. It returns false after Close.
func (s *Store) enter() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isClosed {
		s.running.Add(1)
	}
	return !s.isClosed
}

// spawn runs f in a goroutine for which Close waits. After Close it does nothing.
func (s *Store) spawn(f func()) {
	if s.enter() {
		go func() {
			defer s.running.Done()
			f()
		}()
	}
}

// voters returns the ids of the other voters, and whether this node is a voter.
func (s *Store) voters() (others []string, isVoter bool) {
	for _, m := range s.cfg.Cluster.Members() {
		switch {
		case !m.Voter:
		case m.ID == s.cfg.Cluster.NodeID():
			isVoter = true
		default:
			others = append(others, m.ID)
		}
	}
	return others, isVoter
}

func (s *Store) isVoter() bool {
	_, isVoter := s.voters()
	return isVoter
}

func newSlots(n int) *semaphore.Weighted { return semaphore.NewWeighted(int64(max(n, 1))) }
