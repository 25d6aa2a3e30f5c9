package api

import (
	"context"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks/quota"
	"github.com/madang-chat/madang/protocol/limit"
	"github.com/madang-chat/madang/protocol/problem"
)

// One reader gets only a share of a node's downloads. Otherwise its stalled downloads would take all file descriptors, or make
// the node cut the downloads of other users.
const (
	downloadsPerReader = 32
	readerPatience     = 30 * time.Second // a further download waits this long, since a page asks for all its pictures at once
)

// readers counts the downloads of each user, and of each address for callers without a login.
type readers struct {
	mu     sync.Mutex
	byName map[quota.Name]*reader
}

type reader struct {
	running  chan struct{} // one value for each download
	requests int           // running and waiting; guarded by readers.mu
}

// admitDownload waits until the caller may begin one more download. Without an error the caller must call done. Service keys
// and proxies stand for many readers, and never wait.
func (a *API) admitDownload(r fileRequest) (done func(), err error) {
	name := quota.Name{}
	addr := a.cfg.Address(r.Request)
	switch {
	case r.id.Service:
	case r.id.User != "" && !r.id.Guest:
		name = quota.Holder(r.id, addr)
	case addr.IsValid() && !a.cfg.Shared(addr):
		name = quota.Address(addr)
	}
	if name == (quota.Name{}) {
		return func() {}, nil
	}
	done, err = a.budgets.readers.admit(r.Context(), name)
	if err != nil && name == quota.Address(addr) && r.Context().Err() == nil {
		a.cfg.Refusals.AddCapVictim(limit.GuestDownloads, addr)
	}
	return done, err
}

func (s *readers) admit(ctx context.Context, name quota.Name) (done func(), err error) {
	r := s.count(name, 1)
	ctx, cancel := context.WithTimeout(ctx, readerPatience)
	defer cancel()
	select {
	case r.running <- struct{}{}:
		return func() {
			<-r.running
			s.count(name, -1)
		}, nil
	case <-ctx.Done():
		s.count(name, -1)
		return nil, problem.New(problem.RateLimited,
			"A reader can have %d running downloads; try again when one has ended.", downloadsPerReader).After(retryStart)
	}
}

// count adds to the requests of a reader, and removes a reader that has none.
func (s *readers) count(name quota.Name, requests int) *reader {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.byName[name]
	if r == nil {
		r = &reader{running: make(chan struct{}, downloadsPerReader)}
		s.byName[name] = r
	}
	if r.requests += requests; r.requests == 0 {
		delete(s.byName, name)
	}
	return r
}
