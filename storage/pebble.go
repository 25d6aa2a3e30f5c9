package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/time/rate"

	"github.com/madang-chat/madang/internal/clock"
)

// pebbleLogger forwards Pebble's log messages. Fatalf means that Pebble cannot continue.
type pebbleLogger struct {
	log    *slog.Logger
	fatal  func(error)
	errors *rate.Sometimes // Pebble retries at once and logs every attempt
}

func (l pebbleLogger) Infof(format string, args ...any) {
	l.log.Debug("pebble", "says", fmt.Sprintf(format, args...))
}

func (l pebbleLogger) Errorf(format string, args ...any) {
	l.errors.Do(func() { l.log.Error("pebble", "says", fmt.Sprintf(format, args...)) })
}

func (l pebbleLogger) Fatalf(format string, args ...any) {
	for _, a := range args {
		if err, ok := a.(error); ok {
			l.fatal(cannotWrite(err))
			return
		}
	}
	l.fatal(cannotWrite(fmt.Errorf(format, args...)))
}

func cannotWrite(err error) error { return fmt.Errorf("the store cannot be written: %w", err) }

// commit writes a batch. If the disk has no space for the write-ahead log, Pebble panics with the error of the disk. It
// cannot be used afterwards.
func (s *Store) commit(b *pebble.Batch) error {
	defer func() {
		if r := recover(); r != nil {
			err, ok := r.(error)
			if _, bug := r.(runtime.Error); bug || !ok {
				panic(r)
			}
			s.opts.Fatal(cannotWrite(err))
		}
	}()
	s.wal.Writers.RLock()
	defer s.wal.Writers.RUnlock()
	return b.Commit(pebble.NoSync)
}

// ErrDamaged means that a file of the store is missing or has wrong content.
var ErrDamaged = errors.New("a file of the store is damaged")

// unreadable adds ErrDamaged or ErrFormat to an error of pebble.Open. An error of the disk is not damage, and neither
// is a store of a newer release. A missing file in an existing store is.
func unreadable(err error) error {
	var disk syscall.Errno
	if strings.Contains(err.Error(), "unknown format major version") { // Pebble has no error value for this
		return fmt.Errorf("%w (%w)", ErrFormat, err)
	}
	missing := errors.Is(err, os.ErrNotExist) && !errors.Is(err, pebble.ErrDBDoesNotExist)
	if errors.As(err, &disk) && !missing || errors.Is(err, pebble.ErrDBDoesNotExist) || strings.Contains(err.Error(), "format major version") {
		return err
	}
	return fmt.Errorf("%w (%w)", ErrDamaged, err)
}

// damaged stops the node when Pebble finds damage, because reads could return missing or wrong data.
func (s *Store) damaged(i pebble.DataCorruptionInfo) {
	s.opts.Damaged(withAdvice(fmt.Errorf("%w (%s: %w)", ErrDamaged, i.Path, i.Details)))
	if s.damages.Add(1) > damagesAtOnce {
		<-time.After(damagePause)
	}
}

// Pebble repeats a compaction that has met damage at once. A pause keeps that loop from taking a core while the node stops.
const (
	damagesAtOnce = 100
	damagePause   = 10 * time.Millisecond
)

// endIfDamaged stops the node if err reports damage of this store. It returns err.
func (s *Store) endIfDamaged(err error) error {
	if isDamage(err) {
		s.opts.Damaged(withAdvice(err))
	}
	return err
}

func isDamage(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, ErrEntry) || pebble.IsCorruptionError(err)
}

// Pebble retries failed background work at once, without a limit. The node stops when the same error has repeated for
// faultLasts. After faultGap without the error, it counts as resolved.
const (
	faultLasts = 5 * time.Second
	faultGap   = 10 * time.Second
)

// diskFaults records since when Pebble has reported the same error.
type diskFaults struct {
	mu          sync.Mutex
	is          syscall.Errno
	since, last time.Time
}

// recordError records an error at a time, and reports whether it has repeated for too long.
func (f *diskFaults) recordError(is syscall.Errno, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if is != f.is || now.Sub(f.last) > faultGap {
		f.is, f.since = is, now
	}
	f.last = now
	return now.Sub(f.since) >= faultLasts
}

// backgroundError stops the node if the disk is full, or if writes keep failing.
func (s *Store) backgroundError(err error) {
	var disk syscall.Errno
	if !errors.As(err, &disk) {
		return // not a disk error: the store is closing, or the damage has been reported
	}
	if disk == syscall.ENOSPC || disk == syscall.EDQUOT || s.faults.recordError(disk, clock.Now()) {
		go s.opts.Fatal(cannotWrite(err)) // Pebble holds locks here
	}
}

// slowDisk is called repeatedly for each write that takes more than 5 s, until the write ends.
func (s *Store) slowDisk(i vfs.DiskSlowInfo) {
	s.slow.times.Add(1)
	s.slow.log.Do(func() {
		s.log.Warn("the disk is slow: a write of the store has not ended", "file", i.Path, "for", i.Duration.Round(time.Millisecond))
	})
}

// DiskWait returns for how long the oldest file operation of the store has been running, or 0. It never waits for the disk.
func (s *Store) DiskWait() time.Duration { return s.diskTimer.Longest() }

// memTableSizeOf returns a size up to an eighth below memTableSize. A full memtable makes Apply wait for a sync, and nodes
// with equal sizes would all wait at the same entry.
func memTableSizeOf(node string) uint64 {
	const page = 4096
	return memTableSize - xxhash.Sum64String(node)%(memTableSize/8/page)*page
}

// The last level has most of the bytes and the fewest reads. Blocks of 32 KB would save 5 % more, but each new cid reads one.
const (
	lastLevelBlock = 16 << 10
	largestTable   = 16 << 20 // a purge rewrites whole tables
)

// setTables sets the form of Pebble's tables. With Bloom filters, Pebble skips tables that do not have a key. It uses none
// in the last level.
func setTables(po *pebble.Options) {
	for i := range po.Levels {
		po.Levels[i].FilterPolicy = bloom.FilterPolicy(bloomBits)
		po.TargetFileSizes[i] = min(int64(2<<20)<<i, largestTable)
	}
	po.Levels[len(po.Levels)-1] = pebble.LevelOptions{
		FilterPolicy: pebble.NoFilterPolicy, BlockSize: lastLevelBlock,
		Compression: func() *sstable.CompressionProfile { return sstable.ZstdCompression },
	}
	po.Experimental.SpanPolicyFunc = spanOfKey
	po.BlockPropertyCollectors = []func() pebble.BlockPropertyCollector{func() pebble.BlockPropertyCollector { return new(supersedesCollector) }}
}
