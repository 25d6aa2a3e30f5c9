package blob

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// lack is the state of a file of which a voter has no copy.
type lack uint8

const (
	notLacking lack = iota
	missing         // another voter may have it
	lost            // all other voters have answered that they lack it
)

// lacks are the files of which this voter has no copy.
type lacks struct {
	files     map[digest]lack
	lost      int
	isCounted bool // a repair pass has compared directory and records since the node is a voter
}

// setLack records the state of a file, and reports whether it changed.
func (s *Store) setLack(file digest, state lack) (hasChanged bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lacks.set(file, state)
}

// noteMissing records that a file is missing, unless it is known to be lost.
func (s *Store) noteMissing(file digest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lacks.set(file, max(s.lacks.files[file], missing))
}

func (l *lacks) set(file digest, state lack) (hasChanged bool) {
	old := l.files[file]
	if old == lost {
		l.lost--
	}
	if state == lost {
		l.lost++
	}
	switch {
	case state == notLacking:
		delete(l.files, file)
	case l.files == nil:
		l.files = map[digest]lack{file: state}
	default:
		l.files[file] = state
	}
	return old != state
}

// Stats are the figures of a Store. The counters begin at the start of the node.
type Stats struct {
	Missing      int    // files that this voter has still to fetch
	Lost         int    // files that no voter has
	FetchedBytes uint64 // bytes copied from other nodes
	Damaged      uint64 // copies that were found damaged
	Dropped      uint64 // files that this node has dropped as the leader
}

// Stats returns the current figures.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{
		Missing: len(s.lacks.files) - s.lacks.lost, Lost: s.lacks.lost,
		FetchedBytes: s.counts.fetchedBytes.Load(), Damaged: s.counts.damaged.Load(), Dropped: s.counts.dropped.Load(),
	}
}

// CheckRemoval returns an error if a voter other than the leaving one lacks files, or cannot say. The leaving voter may
// then have a copy that the others need. It returns nil if that node is no voter, or if the voters keep no files.
func (s *Store) CheckRemoval(ctx context.Context, leaving string) error {
	voters, isVoter := s.voters()
	if isVoter {
		voters = append(voters, s.cfg.Cluster.NodeID())
	}
	if !slices.Contains(voters, leaving) {
		return nil
	}
	errFound := errors.New("found")
	if err := s.cfg.Records.EachFile(func(f storage.File) error {
		if f.InBucket {
			return ctx.Err()
		}
		return errFound
	}); !errors.Is(err, errFound) {
		return err
	}
	for _, node := range voters {
		if node == leaving {
			continue
		}
		switch n, err := s.missingAt(ctx, node); {
		case err != nil:
			return fmt.Errorf("voter %q cannot say yet whether it has all files", node)
		case n > 0:
			return fmt.Errorf("voter %q still lacks %d of the files", node, n)
		}
	}
	return nil
}

// missingAt returns how many files a voter lacks.
func (s *Store) missingAt(ctx context.Context, node string) (n int, err error) {
	if node == s.cfg.Cluster.NodeID() {
		return s.countMissing(ctx)
	}
	body, err := s.askBody(ctx, node, newRequest(http.MethodGet, missingPath, command.FileKey{}), http.StatusOK)
	if err != nil {
		return 0, err
	}
	defer body.Close()
	_, err = fmt.Fscan(body, &n)
	return n, err
}

func (s *Store) serveMissing(w http.ResponseWriter, r *http.Request) {
	n, err := s.countMissing(r.Context())
	if err != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	fmt.Fprintln(w, n)
}

// countMissing returns how many of the committed files this voter lacks, apart from uploads of the last seconds.
func (s *Store) countMissing(ctx context.Context) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, answerPatience)
	defer cancel()
	if err := s.cfg.Barrier(ctx); err != nil {
		return 0, err
	}
	s.mu.Lock()
	isCounted, wanted := s.lacks.isCounted, slices.Collect(maps.Keys(s.wanted))
	s.mu.Unlock()
	if !isCounted {
		return 0, errors.New("the repair pass has not counted the files yet")
	}
	for _, k := range wanted { // a node that has just caught up knows older files only from this queue
		if f, found, _ := s.cfg.Records.HasFile(k); found && s.cfg.Cluster.LogTime()-f.At > uploadTime.Milliseconds() {
			s.findLack(k)
		}
	}
	return s.Stats().Missing, nil
}
