package backup_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/chat/files/s3/s3test"
	"github.com/madang-chat/madang/internal/test/sim"
)

// hideObjects makes the listings empty whose prefix contains part.
func (w *world) hideObjects(part string) {
	w.server.Intercept(func(out http.ResponseWriter, r *http.Request) bool {
		isHidden := r.URL.Query().Has("list-type") && strings.Contains(r.URL.Query().Get("prefix"), part)
		if isHidden {
			s3test.Fail(out, r, http.StatusNotFound, "NoSuchKey")
		}
		return isHidden
	})
}

func TestBucketThatListsNothingIsNoBackup(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.hideObjects("")
		n := w.start("")
		a := adminOf(t, n)
		a.say("one")
		expectFault := func(bases int) {
			t.Helper()
			sim.Sleep(t, 3*time.Minute)
			expectAlert(t, n, "does not list an object")
			if status := a.backupStatus(); status.CompleteUntil != 0 {
				t.Errorf("the status is %+v", status)
			}
			if got := w.names("/bases/"); len(got) != bases {
				t.Errorf("want %d bases, got %q", bases, got)
			}
		}
		expectRecovery := func() {
			t.Helper()
			w.server.Intercept(nil)
			sim.Sleep(t, 7*time.Minute)
			expectLag(t, n, false)
			if status := a.backupStatus(); status.CompleteUntil == 0 {
				t.Errorf("the status is %+v", status)
			}
		}
		expectFault(0)
		expectRecovery()
		w.hideObjects("")
		expectFault(1)
		expectRecovery()
		w.expectAt(latest, "one")
	})
}

func TestLostBasesAreReplacedWithBackoff(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		w.hideObjects("/bases/")
		n := w.start("")
		sim.Sleep(t, 7*time.Minute)
		if got := len(w.names("/bases/")); got < 2 || got > 10 {
			t.Errorf("%d bases in seven minutes, want 2 to 10", got)
		}
		expectLag(t, n, true)
	})
}
