package files

import (
	"errors"
	"testing"
	"time"

	"github.com/madang-chat/madang/hooks/problem"
	"github.com/madang-chat/madang/internal/test/sim"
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
