package stream

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/problem"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	adoptInterval = 5 * time.Second
	endsAtOnce    = 256
)

// adoptOpen finds the open streams of which this node has seen no piece, as after its start.
func (s *Service) adoptOpen(context.Context) {
	err := s.cfg.Store.OpenStreams(func(room storage.RoomKey, seq uint64) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if st := s.streamLocked(room, seq); clock.Since(st.activeAt) >= adoptInterval || len(st.shown) == 0 {
			s.askLocked(st) // no later piece may come to show a gap
		}
	})
	if err != nil && !errors.Is(err, storage.ErrClosed) {
		s.cfg.Logger.Error("list the open streams", "err", err)
	}
}

// sweep forgets the streams that have ended, and interrupts those that are silent or refused.
func (s *Service) sweep(ctx context.Context) {
	var all []*stream
	s.mu.Lock()
	for _, streams := range s.rooms {
		for _, st := range streams {
			all = append(all, st)
		}
	}
	s.mu.Unlock()
	var ending sync.WaitGroup
	defer ending.Wait()
	ends := 0
	for _, st := range all {
		if s.review(st) && ends < endsAtOnce {
			ends++
			ending.Go(func() {
				if s.endEarly(ctx, st.room, st.seq, command.StreamInterrupted) != nil {
					s.mu.Lock()
					defer s.mu.Unlock()
					st.activeAt = clock.Now() // the next try follows another silence
				}
			})
		}
	}
}

// review forgets a stream that has ended, and reports whether this node must interrupt an open one.
func (s *Service) review(st *stream) (mustEnd bool) {
	room, _ := s.cfg.Store.Room(st.room) // a broken store is logged elsewhere
	isOpen, _ := s.cfg.Store.IsStreamOpen(st.room, st.seq)
	s.mu.Lock()
	src, silence := st.source, clock.Since(st.activeAt)
	isRefused := src != nil && src.refusal != nil
	mayBeBehind := src == nil && (room == nil || room.Head.Seq < st.seq) && silence < maxSilence
	if !isOpen && !mayBeBehind {
		s.forgetLocked(st)
	} else if st.delivered < len(st.shown) {
		s.toDeliver.addLocked(st)
	}
	s.mu.Unlock()
	return isOpen && (isRefused || silence >= maxSilence && s.cfg.IsLeader() || src != nil && isFinal(s.mayContinue(src.writer, st.room, st.seq)))
}

// isFinal reports whether an error is a refusal that a repeat would get too.
func isFinal(err error) bool {
	p, ok := errors.AsType[*problem.Problem](err)
	return ok && p.Status < 500 && p.Code != problem.RateLimited
}

// ForgetNamespace drops the streams of a deleted namespace. Its next owner may use the same rooms and numbers.
func (s *Service) ForgetNamespace(ns string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for room, streams := range s.rooms {
		if room.NS != ns {
			continue
		}
		for _, st := range streams {
			s.forgetLocked(st)
			st.delivered = len(st.shown) // it may still wait for its delivery
		}
	}
}

func (s *Service) forgetLocked(st *stream) {
	if s.rooms[st.room][st.seq] != st { // its namespace was deleted during the sweep
		return
	}
	if st.source != nil {
		s.countLocked(st.source.writer, -st.counted)
		st.source = nil
	}
	s.shownBytes.Add(st.room.NS, -len(st.shown))
	if delete(s.rooms[st.room], st.seq); len(s.rooms[st.room]) == 0 {
		delete(s.rooms, st.room)
	}
	close(st.ended)
}

// endEarly ends a stream with the text that its readers have.
func (s *Service) endEarly(ctx context.Context, room storage.RoomKey, seq uint64, end command.StreamEnd) error {
	return s.endWith(ctx, room, seq, end, s.ShownText(room, seq))
}

func (s *Service) endWith(
	ctx context.Context, k storage.RoomKey, seq uint64, end command.StreamEnd, text string,
) error {
	_, err := s.cfg.Calls.Begin(ctx, &command.EndStream{Room: k, Seq: seq, End: end, Text: text}, k)()
	return err
}
