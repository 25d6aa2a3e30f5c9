package cluster

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
)

func TestAlertNamesASlowDiskUntilItRecovers(t *testing.T) {
	t.Parallel()
	sim.Always(t, func(t *testing.T) {
		var slow atomic.Value // name of the node
		throttle := func(node string, disk vfs.FS) vfs.FS {
			return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if slow.Load() == node && op.Kind == errorfs.OpFileSync && strings.HasSuffix(op.Path, ".wal") {
					clock.Sleep(t.Context(), time.Second)
				}
				return nil
			}))
		}
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Memory: true, FaultsOf: throttle})
		former := c.Leader()
		for _, name := range []string{former.Name(), "", former.Name(), ""} {
			slow.Store(name)
			expectTimeAhead(t, former, "club", 0) // the only message; the node measures the rest itself
			sim.Sleep(t, 45*time.Second)
			if c.Leader() == former {
				t.Fatalf("%s leads", former.Name())
			}
			alerts := fmt.Sprint(former.Alerts())
			if want := name != ""; strings.Contains(alerts, "disk_slow "+former.Name()) != want {
				t.Errorf("want disk_slow: %v, got %s", want, alerts)
			}
		}
	})
}
