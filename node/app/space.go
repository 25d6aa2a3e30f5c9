package app

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/madang-chat/madang/chat/calls"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/wakeup"
)

// A disk that fills up is handled in steps. Below limits.disk_free a node hands leadership to another voter that has
// space. It still accepts writes of its clients while a majority of nodes has space, and refuses them otherwise.
// Everything else continues, and /readyz names the reason. When space is free again, the node accepts writes again by
// itself.
//
// If the disk still becomes full, the first write without space ends the process. Neither the log nor the store may
// continue with a gap. The reserve file is deleted first, so that the shutdown has space to write. After space was
// freed, a restart is enough.
const (
	spaceEvery  = time.Second
	spaceAgain  = 10 // percent above limits.disk_free at which writes are accepted again
	reserveFile = "reserve"
	probeTime   = time.Second
	startSpace  = 64 << 20 // a segment of the log, and the tables that Pebble writes from its WAL
)

// space is the free space on the disk that holds the data.
type space struct {
	dir     string
	real    bool // the operating system's file system, not that of a test
	usage   func(dir string) (free, total uint64, err error)
	reserve string // name of the reserve file, "" = none
}

// openSpace checks the free space and creates the reserve file.
func (a *App) openSpace(dir string, fs vfs.FS, o *Options) error {
	a.space.dir, a.space.real, a.space.usage = dir, o.FS == nil, o.Usage
	if o.Usage == nil {
		a.space.usage = func(dir string) (uint64, uint64, error) {
			u, err := fs.GetDiskUsage(dir)
			return u.AvailBytes, u.TotalBytes, err
		}
	}
	size := a.cfg.Limits.DiskReserve
	if size <= 0 || o.FS != nil {
		return nil
	}
	name := filepath.Join(dir, reserveFile)
	if err := reserve(name, size); err != nil {
		_ = os.Remove(name)
		return fmt.Errorf("make %s (limits.disk_reserve, %d MiB): %w", name, size>>20, err)
	}
	a.space.reserve = name
	if free, _, ok := a.space.measure(); ok && free < startSpace {
		return a.space.tooLittle(free)
	}
	return nil
}

// tooLittle returns the error for a disk without enough space for a start.
func (s *space) tooLittle(free uint64) error {
	return fmt.Errorf("the disk that holds %s is full: free some space, then start the node again: %d MiB are free, and a start "+
		"takes up to %d", s.dir, free>>20, startSpace>>20)
}

// reserve creates a file and allocates its space, where the file system can reserve space.
func reserve(name string, size int64) error {
	d := disk.OS()
	f, err := d.OpenReadWrite(name)
	if errors.Is(err, os.ErrNotExist) {
		f, err = d.Create(name)
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Preallocate(size), f.Close())
}

// explain adds what to do to an error of a full or read-only disk. If the disk is full, it deletes the reserve file.
func (s *space) explain(err error) error {
	if errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.EIO) && s.readOnly() {
		return fmt.Errorf("the disk that holds %s is read-only: check the kernel log for the cause, mount it for writing again, "+
			"then start the node again: %w", s.dir, err)
	}
	if !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return err
	}
	if s.reserve != "" {
		_ = os.Remove(s.reserve)
	}
	return fmt.Errorf("the disk that holds %s is full: free some space, then start the node again: %w", s.dir, err)
}

// readOnly reports whether the disk has become read-only. The write that was under way then fails with another error,
// and only later writes fail with EROFS. readOnly waits at most a second, since a broken disk may also hang.
func (s *space) readOnly() bool {
	if !s.real {
		return false
	}
	tried := make(chan error, 1)
	go func() {
		f, err := os.CreateTemp(s.dir, "probe")
		if err == nil {
			_, err = f.WriteString("x")
			err = errors.Join(err, f.Sync(), f.Close(), os.Remove(f.Name()))
		}
		tried <- err
	}()
	select {
	case err := <-tried:
		return errors.Is(err, syscall.EROFS)
	case <-time.After(probeTime):
		return false
	}
}

// measure returns the free and total space. ok is false if the disk does not report them.
func (s *space) measure() (free, total uint64, ok bool) {
	free, total, err := s.usage(s.dir)
	return free, total, err == nil && total > 0
}

// watchSpace keeps a.full up to date.
func (a *App) watchSpace() {
	t := time.NewTicker(spaceEvery)
	defer t.Stop()
	for {
		if free, total, ok := a.space.measure(); ok {
			a.seeSpace(free, total, uint64(max(a.limits().DiskFree, 0)))
			a.judgeSpace()
		}
		select {
		case <-t.C:
		case <-a.ctx.Done():
			return
		}
	}
}

func (a *App) seeSpace(free, total, least uint64) {
	full := a.full.Load()
	switch {
	case !full && free < least:
		a.full.Store(true)
		wakeup.Send(a.giveWay)
		a.log.Error("the disk is nearly full: free some space; writes need a majority of nodes with free space",
			"alert", "disk_low", "dir", a.space.dir, "free_mib", free>>20, "of_mib", total>>20, "disk_free_mib", least>>20)
	case full && free >= least+least*spaceAgain/100:
		a.refusing.Store(nil) // Writes must pass as soon as /readyz does.
		a.full.Store(false)
		a.log.Info("the disk has free space again", "dir", a.space.dir, "free_mib", free>>20)
	}
}

// judgeSpace decides whether this node refuses writes of clients. Every entry of the log reaches this disk, whichever
// node accepts it. So this node refuses them only if it leads, or if no majority of the voters has space.
func (a *App) judgeSpace() {
	if !a.full.Load() || !a.node.IsLeader() && a.majorityHasRoom() {
		a.refusing.Store(nil)
		return
	}
	disks := calls.FullDisks{a.nodeName()}
	for _, n := range a.roster.All() {
		if n.Full && n.Name != a.nodeName() {
			disks = append(disks, n.Name)
		}
	}
	a.refusing.Store(&disks)
}

// majorityHasRoom reports whether more than half of the voters are up and have space on their disks.
func (a *App) majorityHasRoom() bool {
	room := map[string]bool{}
	for _, n := range a.roster.All() {
		room[n.Name] = !n.Full
	}
	voters, have := 0, 0
	for _, m := range a.node.Members() {
		if m.Voter {
			voters++
			if room[m.ID] {
				have++
			}
		}
	}
	return 2*have > voters
}

// watchLog ends the process when the log fails.
func (a *App) watchLog() {
	select {
	case err := <-a.node.Failed():
		a.fail(err)
	case <-a.ctx.Done():
	}
}
