package cluster

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// The receiver of a snapshot keeps its files in partialDir until all have arrived; see transfer.go.
const (
	partialDir   = "partial"
	incomingFile = "incoming"
	keptPage     = 1000 // names in one reply
)

func (s *snapshotStore) partial(name string) string { return filepath.Join(s.dir, partialDir, name) }

// kept returns the next names of the files that have arrived.
func (s *snapshotStore) kept(after string) []string {
	names, _ := s.disk.List(s.partial("")) // it is missing unless a transfer broke off
	names = slices.DeleteFunc(names, func(name string) bool { return name <= after || name == incomingFile })
	slices.Sort(names)
	return names[:min(len(names), keptPage)]
}

// receive is receiveStream for a transfer that can resume.
func (s *snapshotStore) receive(r io.Reader, dir string) (applied uint64, err error) {
	s.receiving.Lock()
	defer s.receiving.Unlock()
	in := bufio.NewReaderSize(r, 1<<16)
	applied, files, err := readStreamHead(in)
	if err != nil {
		return 0, err
	}
	p := &progress{Reader: in, log: s.log}
	names, isKept := make([]string, len(files)), map[string]bool{}
	for i := range files {
		if name, ok := strings.CutPrefix(files[i].path, keptPrefix); ok {
			if files[i], err = parseKept(name); err != nil {
				return 0, err
			}
			names[i], isKept[name] = name, true
			p.done.Add(int64(files[i].size))
		}
		p.total += int64(files[i].size)
	}
	err = s.keepOnly(isKept)
	buf := make([]byte, 1<<17)
	for i := 0; i < len(files) && err == nil; i++ {
		if names[i] != "" {
			err = checkSum(in, 0) // of no bytes
		} else {
			names[i], err = s.receiveOne(p, files[i], buf)
		}
	}
	for i := 0; i < len(files) && err == nil; i++ { // only now, since the sender has a deadline
		if path := s.partial(names[i]); isKept[names[i]] && !isKeptAs(s.disk, path, files[i], names[i]) {
			err = errors.Join(fmt.Errorf("%w: %s has changed since it arrived", errStream, path), s.disk.Remove(path))
		}
	}
	if err == nil {
		err = placeFiles(in, s.disk, dir, files, func(i int, to string) error { return s.disk.Rename(s.partial(names[i]), to) })
	}
	if err == nil {
		s.log.Info("received a snapshot", "bytes", p.total)
	} else if len(s.kept("")) > 0 && !errors.Is(err, syscall.ENOSPC) { // a full disk needs the space more
		return 0, err
	}
	return applied, errors.Join(err, s.disk.RemoveAll(s.partial("")))
}

// parseKept returns the file that a name of withSum describes.
func parseKept(name string) (f streamFile, err error) {
	_, rest, _ := strings.Cut(name, "-")
	size, path, _ := strings.Cut(rest, "-")
	if f.size, err = strconv.ParseUint(size, 10, 63); err == nil {
		f.path, err = url.QueryUnescape(path)
	}
	if err != nil || !safePath(f.path) || strings.Contains(name, "/") {
		return f, fmt.Errorf("%w: kept file %q", errStream, name)
	}
	return f, nil
}

// keepOnly deletes the files of earlier transfers that this one does not use.
func (s *snapshotStore) keepOnly(isKept map[string]bool) error {
	if err := s.disk.MkdirAll(s.partial("")); err != nil {
		return err
	}
	names, err := s.disk.List(s.partial(""))
	for _, name := range names {
		if !isKept[name] {
			err = errors.Join(err, s.disk.Remove(s.partial(name)))
		}
	}
	return err
}

func (s *snapshotStore) receiveOne(r io.Reader, f streamFile, buf []byte) (name string, err error) {
	sum, err := receiveFile(r, s.disk, s.partial(incomingFile), f.size, buf)
	if err != nil {
		return "", fmt.Errorf("receive %s: %w", f.path, err)
	}
	name = withSum(keptName(f), sum)
	return name, s.disk.Rename(s.partial(incomingFile), s.partial(name))
}

// dropPartial deletes the files of a transfer that broke off. A node that takes its own snapshots follows the log again.
func (s *snapshotStore) dropPartial() error {
	if !s.receiving.TryLock() {
		return nil
	}
	defer s.receiving.Unlock()
	return s.disk.RemoveAll(s.partial(""))
}
