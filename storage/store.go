package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/pebblefs"
	"github.com/madang-chat/madang/storage/since"
)

// Options of Open. The zero value of an optional field selects the default in its comment.
type Options struct {
	Dir       string
	Node      string       // name of the node, which varies the times of its flushes
	FS        vfs.FS       // default: the operating system's
	TailBytes int64        // memory for recent entries of all rooms; default 64 MiB
	Memory    int64        // of the node, which the defaults of the caches follow; see cacheSizes
	Rooms     int          // rooms whose head and settings are cached
	CacheSize int64        // Pebble's block cache
	Files     int          // approximate limit of open files; default 1,000
	Logger    *slog.Logger // default: slog.Default
	// Fatal is called when Pebble cannot continue, because a write failed. It must not return, and may be called more
	// than once.
	Fatal func(line error)
	// Damaged is called when a file is damaged, and must stop the node. It must return at once.
	// The default calls Fatal in a new goroutine.
	Damaged func(line error)
}

// Errors of Open and of reads.
var (
	ErrFormat = wire.ErrNewer
	ErrClosed = errors.New("store is closed")
)

const (
	defaultTailBytes = 64 << 20
	defaultRooms     = 100_000
	defaultCache     = 32 << 20
	bloomBits        = 10
	memTableSize     = 16 << 20
	// memTables is the maximum number of memtables: one being filled, one being flushed and a spare one. Pebble takes
	// their memory from the cache.
	memTables = 3
	// walBytesPerSync is the number of new bytes after which Pebble writes its log to the disk in the background. A
	// sync for a snapshot then has little left to write, so publishers do not wait for it.
	walBytesPerSync = 512 << 10
)

// cacheSizes gives the blocks a 32nd of the memory, and the rooms about half as much. Both are on the heap, so garbage
// collection doubles that.
func cacheSizes(memory int64) (blockBytes int64, rooms int) {
	const bytesOfRoom = 2 << 10
	blockBytes = max(memory/32, int64(scaleDown(defaultCache, memory)))
	return blockBytes, max(int(memory/64/bytesOfRoom), scaleDown(defaultRooms, memory))
}

// scaleDown lowers the size of a cache in proportion on a node with less than 1 GiB, to an eighth at least.
func scaleDown(size int, memory int64) int {
	const steps, stepBytes = 8, 128 << 20
	if memory == 0 {
		return size
	}
	return size / steps * int(min((memory+stepBytes-1)/stepBytes, steps))
}

func (s *Store) resetUserCaches() {
	s.users.reset(scaleDown(usersKept, s.opts.Memory))
	s.pushes.reset(scaleDown(pushUsersKept, s.opts.Memory))
}

// Store is the replicated state of one node. The package comment says which methods may be called concurrently.
type Store struct {
	activity activity

	opts Options
	log  *slog.Logger

	// dbMu protects db against Swap and Close. Readers and Apply hold it shared for the length of one call.
	dbMu  sync.RWMutex
	db    *pebble.DB
	wal   *pebblefs.WALReader // the file system of db
	cache *pebble.Cache

	reservedBlocks int          // bytes of the block cache that SetBlockCacheShare withholds
	releaseBlocks  func()       // undoes the last SetBlockCacheShare
	emptyAt        atomic.Int64 // log time of a call of EmptyCaches that waits for Apply; 0 = none

	awaitedCompactions atomic.Int32 // calls of compact

	// applyMu serialises Apply, Swap and Close. Lock order: applyMu, dbMu, rooms.mu, cachedRoom.mu.
	applyMu  sync.Mutex
	meta     meta                         // committed state; written under applyMu, read through metaMu
	nodes    map[string]nodeState         // numbering of commands; owned by Apply
	clock    atomic.Pointer[func() int64] // see Clock
	epochs   map[SessionID]cachedEpoch    // epochs of sessions that published recently; owned by Apply
	accounts map[UserKey]*account         // recently active users, nil = the user does not exist; owned by Apply
	feed     feed                         // guarded like meta
	level    int                          // guarded like meta; see level.go
	chain    *chain                       // owned by Apply
	claims   claims
	groups   sharedGroups // owned by Apply
	metaMu   sync.RWMutex
	stats    Stats // guarded by metaMu

	isMigrated   bool         // guarded like meta; see migration.go
	indexedNames indexedNames // owned by Apply
	txMemory     txMemory     // for the next batch; owned by Apply

	rooms     roomCache
	users     userCache[*User]
	pushes    userCache[[]PushOf]
	blocked   *keyFilter // guarded like db
	tail      tailBudget
	rules     atomic.Pointer[rulesByNamespace]
	tailBytes atomic.Int64 // limit of tail
	plain     plainTail
	blocks    plainBlocks
	watchers  watchers
	names     userNames
	compared  comparisons
	removed   removals
	faults    diskFaults
	diskTimer pebblefs.Timer
	damages   atomic.Uint64 // reports of Pebble
	slow      struct {
		times atomic.Uint64
		log   rate.Sometimes
	}

	skips      atomic.Pointer[skips]
	placements atomic.Pointer[placements]
	usages     usages
	indexing   sync.Mutex // held during a change of the search index, after dbMu

	pushUsers    *keyFilter // guarded like db
	hasPushUsers atomic.Bool
}

// Open opens the store in o.Dir, or creates it. It first completes an interrupted Swap (Recover). A damaged store is an
// error, and is never replaced by an empty one.
func Open(o Options) (*Store, error) {
	if o.FS == nil {
		o.FS = vfs.Default
	}
	if o.TailBytes == 0 {
		o.TailBytes = defaultTailBytes
	}
	blockBytes, rooms := cacheSizes(o.Memory)
	o.CacheSize, o.Rooms = cmp.Or(o.CacheSize, blockBytes), cmp.Or(o.Rooms, rooms)
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Fatal == nil {
		o.Fatal = func(line error) { panic(line) }
	}
	if o.Damaged == nil {
		o.Damaged = func(line error) { go o.Fatal(line) }
	}
	if err := Recover(o); err != nil {
		return nil, err
	}
	tableBytes := int64(memTables * scaleDown(memTableSize, o.Memory))
	s := &Store{opts: o, log: o.Logger, cache: pebble.NewCache(o.CacheSize + tableBytes)}
	s.tailBytes.Store(o.TailBytes)
	s.compared.ready = make(chan struct{}, 1)
	s.slow.log.Interval = 10 * time.Second
	if err := s.open(false); err != nil {
		s.cache.Unref()
		return nil, withAdvice(err)
	}
	return s, nil
}

// open opens Pebble and loads the state that Apply keeps in memory. With mustExist it does not create a new store.
// Callers hold applyMu and dbMu, or nothing else uses the store yet.
func (s *Store) open(mustExist bool) error {
	guard := &pebblefs.WALGuard{FS: s.diskTimer.Wrap(s.opts.FS), Dir: s.opts.Dir, Fatal: func(err error) { s.opts.Fatal(cannotWrite(err)) }}
	var opened atomic.Pointer[pebble.DB]
	ordered := pebblefs.OrderedMarkers{FS: guard}
	paced := &pebblefs.Paced{FS: ordered, MayRest: func() bool { return s.compactionMayRest(opened.Load()) }}
	wal := &pebblefs.WALReader{FS: paced}
	po := &pebble.Options{
		FS:                 wal,
		Cache:              s.cache,
		Cleaner:            deleteAtOnce{},
		MemTableSize:       uint64(scaleDown(int(memTableSizeOf(s.opts.Node)), s.opts.Memory)),
		WALBytesPerSync:    walBytesPerSync,
		MaxOpenFiles:       s.opts.Files,
		ErrorIfNotExists:   mustExist,
		FormatMajorVersion: pebbleFormat, // see upgradeFiles
		EventListener:      &pebble.EventListener{BackgroundError: s.backgroundError, DataCorruption: s.damaged, DiskSlow: s.slowDisk},
		Logger:             pebbleLogger{s.log, s.opts.Fatal, &rate.Sometimes{First: 10, Interval: time.Second}},
	}
	po.WithFSDefaults() // enables reports of slow disk writes
	setTables(po)
	links := new(chain)
	po.EventListener.FlushEnd = func(i pebble.FlushInfo) {
		if i.Err == nil {
			links.flushed(s.current().Applied)
		}
	}
	db, err := pebble.Open(s.opts.Dir, po)
	if err != nil {
		if watched, ok := po.FS.(io.Closer); ok { // Pebble stops its watch for slow writes only in Close
			_ = watched.Close()
		}
		return fmt.Errorf("open the store in %s: %w", s.opts.Dir, unreadable(err))
	}
	s.db, s.wal, s.chain = db, wal, links
	wal.SetDB(db)
	s.nodes = map[string]nodeState{}
	s.indexedNames = nil
	s.epochs = map[SessionID]cachedEpoch{}
	s.resetUserCaches()
	s.accounts = map[UserKey]*account{}
	s.rooms.reset(s.opts.Rooms)
	s.tail.reset(s.tailBytes.Load())
	if err := s.load(); err != nil {
		s.db = nil
		return errors.Join(fmt.Errorf("open the store in %s: %w", s.opts.Dir, err), db.Close())
	}
	s.upgradeFiles()
	guard.Enable()
	opened.Store(db)
	return nil
}

func (s *Store) load() error {
	b, err := s.get([]byte(keyMetaApplied))
	if err != nil {
		return err
	}
	m, version := meta{}, byte(metaVersion)
	if b != nil {
		m, err = decodeMeta(b)
	} else {
		err = s.mustBeEmpty()
	}
	if err != nil {
		return err
	}
	if b != nil {
		version = b[0]
	}
	if b, err = s.get([]byte(keyLevel)); err != nil {
		return err
	}
	level, err := decodeLevel(b)
	if err != nil {
		return err
	}
	if (level > since.First) != (version >= metaVersionLevels) {
		return fmt.Errorf("%w: level %d, and a meta record of version %d", ErrEntry, level, version)
	}
	if b, err = s.get(feedMetaKey()); err != nil {
		return err
	}
	f, err := decodeFeed(b)
	if err != nil {
		return err
	}
	if s.chain.begin, s.chain.begun, err = readChain(s.db, m.Applied); err != nil {
		return err
	}
	if b, err = s.get([]byte(keyMigration)); err != nil {
		return err
	}
	s.metaMu.Lock()
	s.meta, s.feed, s.level, s.isMigrated = m, f, level, level >= since.Migration && b == nil
	s.metaMu.Unlock()
	s.chain.opened()
	if err := errors.Join(s.loadSkips(), s.loadUsages()); err != nil {
		return err
	}
	if err := errors.Join(s.loadPlain(), s.loadClaims(), s.loadBlocks(), s.loadPushUsers(), s.loadRules(), s.loadPlacements()); err != nil {
		return err
	}
	return s.scanNodes(func(name string, st nodeState) { s.nodes[name] = st })
}

// mustBeEmpty refuses a store that has records but no meta record. Every batch writes one, so the store is damaged.
func (s *Store) mustBeEmpty() (err error) {
	it, err := s.db.NewIter(nil)
	if err != nil {
		return fmt.Errorf("read the store: %w", err)
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	if it.First() {
		return fmt.Errorf("%w: no meta record", ErrEntry)
	}
	return it.Error()
}

// Applied returns the index and the log time (ms) of the last applied entry.
func (s *Store) Applied() (index uint64, logTime int64) {
	m := s.current()
	return m.Applied, m.Time
}

// Pos returns the position of the newest entry over all rooms. A reader that loads Pos first and then calls
// Watcher.Take misses no entry up to Pos.
func (s *Store) Pos() uint64 { return s.current().Pos }

// Epoch returns the newest epoch assigned to a session. No Take applied so far has a higher one.
func (s *Store) Epoch() uint64 { return s.current().Epoch }

func (s *Store) current() meta {
	s.metaMu.RLock()
	defer s.metaMu.RUnlock()
	return s.meta
}

// Sync makes everything applied so far durable.
func (s *Store) Sync() error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return ErrClosed
	}
	s.wal.Writers.RLock()
	defer s.wal.Writers.RUnlock()
	return s.db.LogData(nil, pebble.Sync)
}

// Close syncs and closes the store. All later calls return ErrClosed.
func (s *Store) Close() error {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	s.dbMu.Lock()
	defer s.dbMu.Unlock()
	if s.db == nil {
		return nil
	}
	s.compared.end()
	err := errors.Join(s.db.LogData(nil, pebble.Sync), s.db.Close())
	s.db = nil
	s.rooms.reset(s.opts.Rooms)
	s.tail.reset(s.tailBytes.Load())
	s.cache.Unref()
	return err
}

// get returns a copy of the value of k, or nil for a missing key. Callers hold dbMu or applyMu.
func (s *Store) get(k []byte) ([]byte, error) {
	if s.db == nil {
		return nil, ErrClosed
	}
	return kv.Get(s.db, k)
}

// read is like get, for callers that hold no lock.
func (s *Store) read(k []byte) ([]byte, error) {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	return s.get(k)
}

// scan is kv.Scan on the current state, for callers that hold no lock.
func (s *Store) scan(prefix, start []byte, f func(k, v []byte) (more bool, err error)) error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return ErrClosed
	}
	return kv.Scan(s.db, prefix, start, f)
}

// withAdvice adds instructions to an error that reports a damaged store.
func withAdvice(err error) error {
	if !isDamage(err) {
		return err
	}
	return fmt.Errorf("%w: run `madang verify` for details; wipe the data and let the node join again, or restore a backup", err)
}

// Clock sets the function that returns the current log time in ms. The store calls f from any goroutine, without
// holding a lock. Clock must be called before the first read that needs the time.
func (s *Store) Clock(f func() int64) { s.clock.Store(&f) }

// Now returns the current log time in ms. Reads use it to decide whether messages have expired and whether bans and
// mutes have ended. It advances while nothing is written, and is never before the newest entry. Without a Clock it is
// the time of the newest entry.
//
// Apply must not use Now. It uses the time of the entry that it applies, which is the same on every node.
func (s *Store) Now() int64 {
	f := s.clock.Load()
	_, last := s.Applied()
	if f == nil {
		return last
	}
	return max((*f)(), last)
}

// Stats are counters since Open and current sizes, for metrics.
type Stats struct {
	Entries    uint64 // log entries applied
	Commands   uint64 // commands applied, without those ignored or answered from earlier results
	Batches    uint64
	BatchKeys  uint64 // keys and ranges written
	BatchBytes uint64 // bytes of the batches in Pebble's log
	TailBytes  int64  // memory used by recent entries
	Rooms      int    // rooms in the cache
	SlowWrites uint64 // reports of disk writes that take more than 5 s

	ExpiredSessions uint64
}

func (s *Stats) add(n *Stats) {
	s.Entries += n.Entries
	s.Commands += n.Commands
	s.Batches += n.Batches
	s.ExpiredSessions += n.ExpiredSessions
	s.BatchKeys += n.BatchKeys
	s.BatchBytes += n.BatchBytes
}

// Stats returns the current values. It is cheap.
func (s *Store) Stats() Stats {
	s.metaMu.RLock()
	out := s.stats
	s.metaMu.RUnlock()
	out.SlowWrites = s.slow.times.Load()
	out.TailBytes, out.Rooms = s.tail.size(), s.rooms.count()
	return out
}

// SetTailBytes changes Options.TailBytes; 0 selects the default. Memory above a lower limit is released when the next
// entries arrive.
func (s *Store) SetTailBytes(bytes int64) {
	bytes = cmp.Or(max(bytes, 0), defaultTailBytes)
	s.tailBytes.Store(bytes)
	s.tail.setLimit(bytes)
}

// TailBytes returns the memory used by recent entries.
func (s *Store) TailBytes() int64 { return s.tail.size() }
