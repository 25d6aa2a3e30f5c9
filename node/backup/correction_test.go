package backup_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestMomentsStayRightAfterACorrectionOfTime(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		w := newWorld(t)
		var years atomic.Int64
		o := w.options()
		o.Clock = func(string) time.Time { return time.Now().AddDate(int(years.Load()), 0, 0) }
		n := testcluster.Start(t, o)
		texts := []string{"before", "wrong", "still wrong", "after", "restarted"}
		var moments []time.Time
		for _, text := range texts {
			switch text {
			case "wrong":
				years.Store(1)
				n.Restart()
			case "after":
				years.Store(0)
			case "restarted":
				n.Restart()
			}
			sim.Sleep(t, 10*time.Second)
			adminOf(t, n).say(text)
			sim.Sleep(t, time.Second)
			moments = append(moments, w.settle())
		}
		expectLag(t, n, false)
		n.Stop()
		for i, at := range moments {
			w.expectAt(at, texts[:i+1]...)
		}
		w.expectAt(latest, texts...)
	})
}
