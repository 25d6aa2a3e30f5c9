package files

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/picture"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/protocol/problem"
)

func TestUploadEndsAfterAnHourWithoutProgress(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		began := time.Now()
		outcome := new(Service).receive(t.Context(), &series{inbox: make(chan *part)}, nil, 1, Description{})
		sim.ExpectTime(t, "the upload ends", began, time.Hour, time.Hour)
		if !errors.Is(outcome.err, problem.New(problem.NotFound, "")) {
			t.Error(outcome.err)
		}
	})
}

func TestPanicEndsOnlyItsUpload(t *testing.T) {
	var log strings.Builder
	s := &Service{log: slog.New(slog.NewTextHandler(&log, nil))}
	x := &series{inbox: make(chan *part, 1)}
	x.inbox <- new(part)
	outcome := s.receive(t.Context(), x, nil, 1, Description{}) // the missing upload causes the panic
	if !errors.Is(outcome.err, problem.New(problem.Internal, "")) || !strings.Contains(log.String(), "panicked") {
		t.Errorf("%v; the log has %q", outcome.err, &log)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

func TestCleaningTakesTurnsAlsoWithoutWrites(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		s := &Service{turns: make(chan struct{}, 1)}
		padding := strings.NewReader("\xff\xd8" + strings.Repeat("\xff", 100<<10))
		var reads, others atomic.Int32
		err := s.cleanInTurns(io.Discard, readerFunc(func(p []byte) (int, error) {
			go func() {
				s.turns <- struct{}{}
				others.Add(1)
				<-s.turns
			}()
			sim.Settle()
			if n := reads.Add(1); others.Load() != n-1 {
				t.Errorf("at read %d, other uploads have had %d turns", n, others.Load())
			}
			return padding.Read(p)
		}), func(dst io.Writer, src io.Reader) error { return picture.Clean(dst, src, "image/jpeg") })
		sim.Settle()
		if !errors.Is(err, picture.ErrDamaged) || reads.Load() < 2 || len(s.turns) != 0 {
			t.Errorf("%v after %d reads, with %d turns taken", err, reads.Load(), len(s.turns))
		}
	})
}
