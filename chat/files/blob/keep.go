package blob

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	keepPatience = 10 * time.Second       // for a voter to show progress
	retryPause   = 500 * time.Millisecond // between two requests to a voter, and between looks at the members
	mostAttempts = 3                      // fetches of one voter that begin and fail
	beatEvery    = time.Second
)

// The answer of fetchPath is a series of beats, and then one result.
const (
	answerBeat   = '.' // the node makes progress with this or other copies
	answerDone   = 'y'
	answerFull   = 'f'
	answerFailed = 'n' // the reason follows
)

// Keep stores the bytes of a file whose AddFile is committed; thumb is nil if it has no thumbnail. It returns when a
// majority of the voters has synced them, or the bucket has them. It consumes the staged files. After an error, such as
// ErrFull or ErrNoQuorum, the caller abandons the file.
func (s *Store) Keep(ctx context.Context, f storage.File, file, thumb *Staged) error {
	defer file.Discard()
	defer thumb.Discard()
	parts, staged := partsOf(&f), []*Staged{file, thumb}
	for i, p := range parts {
		if staged[i] == nil {
			return errDamaged
		}
		if err := staged[i].check(p); err != nil {
			return err
		}
	}
	record, err := s.awaitRecord(ctx, f.Key)
	if err != nil {
		return err
	}
	if f.InBucket {
		return s.putObjects(ctx, parts, staged, record.IsInherited)
	}
	hasCopy := s.isVoter()
	for i, p := range parts {
		if err := staged[i].finish(); err != nil {
			return err
		}
		if !hasCopy {
			defer s.offer(p, staged[i])()
		} else if err := s.placeStaged(staged[i], p); err != nil {
			return err
		}
	}
	s.setLack(parts[0].digest, notLacking)
	return s.awaitMajority(ctx, f.Key, hasCopy)
}

// putObjects writes the parts of a file to the bucket.
func (s *Store) putObjects(ctx context.Context, parts []*part, staged []*Staged, isInherited bool) (err error) {
	if s.cfg.Bucket == nil {
		return errNoBucket
	}
	for i := 0; i < len(parts) && err == nil; i++ {
		err = s.cfg.Bucket.Put(ctx, parts[i].name(), io.NewSectionReader(staged[i], 0, parts[i].Size), parts[i].Size)
	}
	if isInherited { // a repeated import has written the same bytes, which another cluster may need
		return err
	}
	// If the file became due meanwhile, the leader may have deleted the objects before they were written.
	if _, isLive, readErr := s.cfg.Records.File(parts[0].key); readErr == nil && !isLive {
		return errors.Join(errDropped, s.deleteObjects(context.WithoutCancel(ctx), parts))
	}
	return err
}

// offer lets voters fetch a staged file from this replica, until withdraw is called.
func (s *Store) offer(p *part, t *Staged) (withdraw func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.offered[p.name()] = t.path
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.offered, p.name())
	}
}

// voterState is what awaitMajority knows of one voter's copy.
type voterState struct {
	hasCopy bool
	heardAt time.Time // of the last beat, or of the first request
	err     error     // why the voter will get no copy now
}

// voterEvent is a beat, or the end of the requests to a voter.
type voterEvent struct {
	node   string
	isBeat bool
	err    error
}

// awaitMajority asks each voter to fetch a file, and waits until a majority has it. It counts against the current
// voters each time, since they may change meanwhile. A slow voter continues after the return.
func (s *Store) awaitMajority(ctx context.Context, k command.FileKey, hasCopy bool) error {
	asking, stop := context.WithCancel(s.ctx)
	// The last request may end within a moment, and a cancelled one would lose its connection.
	defer time.AfterFunc(retryPause, stop)
	states := map[string]*voterState{}
	if hasCopy {
		states[s.cfg.Cluster.NodeID()] = &voterState{hasCopy: true}
	}
	events := make(chan voterEvent)
	isOver := make(chan struct{})
	defer close(isOver)
	report := func(e voterEvent) {
		select {
		case events <- e:
		case <-isOver:
		}
	}
	look := time.NewTicker(retryPause)
	defer look.Stop()
	for {
		var voters []*voterState
		for _, m := range s.cfg.Cluster.Members() {
			if !m.Voter {
				continue
			}
			if states[m.ID] == nil {
				states[m.ID] = &voterState{heardAt: clock.Now()}
				s.spawn(func() {
					err := s.urgeToFetch(asking, m.ID, k, func() { report(voterEvent{node: m.ID, isBeat: true}) })
					report(voterEvent{node: m.ID, err: err})
				})
			}
			voters = append(voters, states[m.ID])
		}
		if isDecided, err := countCopies(voters); isDecided {
			return err
		}
		select {
		case e := <-events:
			*states[e.node] = voterState{hasCopy: !e.isBeat && e.err == nil, heardAt: clock.Now(), err: e.err}
		case <-look.C:
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", ErrNoQuorum, context.Cause(ctx))
		case <-s.ctx.Done():
			return fmt.Errorf("%w: the node is stopping", ErrNoQuorum)
		}
	}
}

// countCopies decides whether a majority of the voters has a copy, or none can be reached any more.
func countCopies(voters []*voterState) (isDecided bool, err error) {
	majority := len(voters)/2 + 1
	have, working := 0, 0
	cause := ErrNoQuorum
	for _, v := range voters {
		switch {
		case v.hasCopy:
			have++
		case errors.Is(v.err, ErrFull):
			cause = ErrFull
		case v.err == nil && clock.Since(v.heardAt) < keepPatience:
			working++
		}
	}
	if have+working < majority {
		return true, fmt.Errorf("%w: %d of %d voters have stored the file", cause, have, len(voters))
	}
	return have >= majority, nil
}

// errNotBegun means that a voter was not reached, or does not know this node yet.
var errNotBegun = errors.New("the voter has not begun to fetch")

// urgeToFetch repeats askToFetch until the voter has the file, is full, or has failed mostAttempts times.
func (s *Store) urgeToFetch(ctx context.Context, node string, k command.FileKey, onBeat func()) error {
	for attempts := 0; ; {
		err := s.askToFetch(ctx, node, k, onBeat)
		if !errors.Is(err, errNotBegun) {
			attempts++
		}
		if err == nil || errors.Is(err, ErrFull) || attempts == mostAttempts {
			return err
		}
		if !clock.Sleep(ctx, retryPause) {
			return err
		}
	}
}

// askToFetch makes a voter fetch a file, preferably from this node, and waits for the result.
func (s *Store) askToFetch(ctx context.Context, node string, k command.FileKey, onBeat func()) error {
	body, err := s.askBody(ctx, node, newRequest(http.MethodPost, fetchPath, k), http.StatusOK)
	if err != nil {
		return errors.Join(errNotBegun, err)
	}
	defer body.Close()
	for {
		var answer [1]byte
		if _, err := io.ReadFull(body, answer[:]); err != nil {
			return err
		}
		if answer[0] == answerBeat {
			onBeat()
			continue
		}
		const longest = 1 << 10
		reason, _ := io.ReadAll(io.LimitReader(body, longest)) // also lets the connection be used again
		switch answer[0] {
		case answerDone:
			return nil
		case answerFull:
			return ErrFull
		}
		return fmt.Errorf("node %q: %s", node, reason)
	}
}

// serveFetch makes sure that this node has a good copy of a file. The fetch continues if the asking node hangs up.
func (s *Store) serveFetch(w http.ResponseWriter, r *http.Request) {
	k, from := keyOf(r.URL.Query()), r.RemoteAddr
	done := make(chan error, 1)
	s.spawn(func() {
		f, err := s.awaitRecord(s.ctx, k)
		if err == nil {
			err = s.obtain(s.ctx, &f, obtainOptions{from: from, isUrgent: true, checksHash: true})
		}
		if err != nil {
			s.want(k, false)
		}
		done <- err
	})
	control := http.NewResponseController(w)
	_ = control.Flush()
	beat := time.NewTicker(beatEvery)
	defer beat.Stop()
	for seen := s.progress.Load(); ; {
		select {
		case err := <-done:
			switch {
			case err == nil:
				fmt.Fprintf(w, "%c", answerDone)
			case errors.Is(err, ErrFull):
				fmt.Fprintf(w, "%c", answerFull)
			default:
				fmt.Fprintf(w, "%c%v", answerFailed, err)
			}
			return
		case <-beat.C:
			if now := s.progress.Load(); now != seen {
				seen = now
				fmt.Fprintf(w, "%c", answerBeat)
				_ = control.Flush() // an error also ends the context
			}
		case <-r.Context().Done():
			return
		}
	}
}

// awaitRecord waits until this node has applied the AddFile of a file.
func (s *Store) awaitRecord(ctx context.Context, k command.FileKey) (storage.File, error) {
	late := time.NewTimer(answerPatience)
	defer late.Stop()
	for {
		s.mu.Lock()
		added := s.added
		s.mu.Unlock()
		if f, found, err := s.cfg.Records.HasFile(k); found || err != nil {
			return f, err
		}
		select {
		case <-added:
		case <-late.C:
			return storage.File{}, errDropped
		case <-ctx.Done():
			return storage.File{}, context.Cause(ctx)
		}
	}
}
