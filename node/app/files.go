package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/madang-chat/madang/broker/transport"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/storage"
)

// The file descriptors of the process are divided up, so that clients cannot take them all. The store fails for good if
// it cannot open a file.
const (
	leastFiles  = 256
	storeFiles  = 1000 // upper limit; the store gets a quarter of all descriptors
	leastStored = 100  // Pebble keeps 74 files open whatever its setting
	otherFiles  = 100  // the log, ports, operators, and short peaks
	spareShare  = 50   // one slot per 50 connections, to refuse clients with a reason and another server:
	leastSpare  = 16   // at least this many,
	spareFiles  = 500  // at most this many

	opsConnections = 32

	// Uploaded files and their transfers get what the connections leave, and with files.enabled an eighth at least.
	transferShare  = 8
	leastTransfers = 32 // out of otherFiles
	mostTransfers  = 32768
)

// openFiles divides the file descriptors between the store, the connections and uploaded files.
func (a *App) openFiles(*Options) error {
	limit, err := openFileLimit()
	if err != nil {
		return err
	}
	if limit < leastFiles {
		return fmt.Errorf("this process may open %d files, and needs %d at least: raise the limit (ulimit -n, LimitNOFILE)",
			limit, leastFiles)
	}
	all := int(min(limit, 1<<30))
	a.files = min(max(all/4, leastStored), storeFiles)
	most := all - a.files - otherFiles
	transfers := transferFiles(most, a.cfg)
	a.fit, a.transferFiles = most-transfers, max(transfers, leastTransfers)
	clients, places := a.share(&a.cfg.Limits)
	if n := a.cfg.Limits.Connections; n <= 0 || n > clients {
		a.log.Warn("the limit of open files allows fewer connections than limits.connections: raise it (ulimit -n, LimitNOFILE)",
			"files", all, "connections", clients, "limits_connections", n)
	}
	a.places = transport.NewTotal(places)
	return nil
}

// transferFiles returns how many of the free descriptors go to uploaded files.
func transferFiles(free int, c *config.Config) int {
	n := 0
	if c.Limits.Connections > 0 {
		n = (free - c.Limits.Connections - spareFiles) / 2 // a reload may raise the limit
	}
	if c.Files.Enabled {
		n = max(n, free/transferShare)
	}
	return min(max(n, 0), mostTransfers)
}

// share returns how many connections the broker accepts, and how many slots there are. The additional slots serve
// connections that get a refusal with a reason.
func (a *App) share(l *limit.Limits) (most, places int) {
	most = a.fit
	if n := l.Connections; n > 0 {
		most = min(n, most)
	}
	spare := min(max(most/spareShare, leastSpare), spareFiles)
	if most+spare > a.fit {
		most -= spare
	}
	return most, most + spare
}

// lockData locks the data directory, so that only one process uses it. The kernel releases the lock when the process
// ends.
func (a *App) lockData(dir string) error {
	lock, err := lockDir(dir)
	if err == nil {
		a.onStop("lock", func(context.Context) error { return lock.Close() })
	}
	return err
}

// lockDir creates the directory and locks it until the result is closed.
func lockDir(dir string) (io.Closer, error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, fmt.Errorf("make the data directory %s: %w; choose another with --data-dir or give this user write access to it", dir, err)
	}
	f, err := lockFile(filepath.Join(dir, lockName))
	switch {
	case errors.Is(err, errLocked):
		return nil, fmt.Errorf("the data directory %s is in use by another madang; stop it or choose another with --data-dir", dir)
	case err != nil:
		return nil, fmt.Errorf("use the data directory %s: %w; give this user write access to it", dir, err)
	}
	return f, nil
}

const lockName = "LOCK"

// errLocked means that another process has locked the file.
var errLocked = errors.New("the file is locked")

// openStore opens the store. If Pebble cannot write, storage.Open does not return; then openStore returns the error
// that Pebble reported.
func (a *App) openStore(so storage.Options) (*storage.Store, error) {
	type result struct {
		store *storage.Store
		err   error
	}
	opened := make(chan result)
	go func() {
		s, err := storage.Open(so)
		select {
		case opened <- result{s, err}:
		case <-a.ctx.Done(): // the start has failed meanwhile
			if s != nil {
				_ = s.Close()
			}
		}
	}()
	select {
	case r := <-opened:
		return r.store, r.err
	case err := <-a.failed:
		return nil, err // the goroutine keeps trying until the process ends
	}
}

// within wraps f so that it returns shortly after ctx ends, even if f still runs. A store whose disk has failed may
// hold its locks for good, and the process must end.
func within(f func() error) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		done := make(chan error, 1)
		go func() { done <- f() }()
		select {
		case err := <-done:
			return err
		case <-ctx.Done():
		}
		select {
		case err := <-done:
			return err
		case <-time.After(lateGrace):
			return context.Cause(ctx)
		}
	}
}

// lateGrace is the time a shutdown step gets when ctx has already ended.
const lateGrace = time.Second
