package app_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/madang-chat/madang/hooks/webhook"
	"github.com/madang-chat/madang/internal/test/certtest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/testcluster"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/node/config"
	"github.com/madang-chat/madang/storage/command"
)

// alertReceiver returns the settings for a webhook that checks signatures, and the first lines of the texts that it gets.
func alertReceiver(t *testing.T) (set []string, titles chan string) {
	secret, file := "whsec_"+strings.Repeat("A", 32), filepath.Join(t.TempDir(), "secret")
	signer, err := webhook.ParseSecrets(secret)
	if err := errors.Join(err, os.WriteFile(file, []byte(secret), 0o600)); err != nil {
		t.Fatal(err)
	}
	titles = make(chan string, 100)
	server := sim.Server(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		at, _ := strconv.ParseInt(r.Header.Get(webhook.HeaderTimestamp), 10, 64)
		var notice struct{ Text string }
		if json.Unmarshal(body, &notice) != nil || r.Header.Get(webhook.HeaderSignature) != signer.Sign(r.Header.Get(webhook.HeaderID), at, body) {
			t.Errorf("the request is not signed JSON: %s", body)
		}
		title, _, _ := strings.Cut(notice.Text, "\n")
		titles <- title
	}))
	return []string{"alerts.webhook.url=" + server.URL, "alerts.webhook.secret_file=" + file, "alerts.webhook.allow_private=true"}, titles
}

func TestAlertsOfACluster(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		set, titles := alertReceiver(t)
		c := testcluster.StartCluster(t, 3, 0, testcluster.Options{Set: set})
		one, two, three := c.Nodes[0], c.Nodes[1], c.Nodes[2]
		admin := webtest.Login(t, two.Addr("web"), "admin", "x")
		expect := func(want string, earliest, latest time.Duration) {
			t.Helper()
			began := time.Now()
			select {
			case got := <-titles:
				if got != "[madang one,three,two] "+want {
					t.Fatalf("got %q, want %q", got, want)
				}
				sim.ExpectTime(t, want, began, earliest, latest)
			case <-time.After(time.Minute):
				t.Fatalf("no notice: %s", want)
			}
		}
		if err := one.Backup(io.Discard); err != nil {
			t.Fatal(err)
		}
		backedUp := time.Now().Unix()
		sim.Sleep(t, 5*time.Second)
		admin.Must(t, "POST /cluster/alerts/test", nil)
		expect("test: test on two", 0, 0)

		three.Stop() // cleanly, so that 40 s are no fault
		sim.Sleep(t, 40*time.Second)
		c.Kill(one)
		expect("firing: no_leader seen by two", 29*time.Second, 38*time.Second)
		_, ops := webtest.Get(t, "http://"+two.Addr("ops")+"/cluster/alerts")
		_, web := admin.Send(t, "GET /cluster/alerts", "")
		for _, list := range []string{ops, string(web)} {
			if !strings.Contains(list, `"name":"no_leader"`) || !strings.Contains(list, `"silent":["one","three"]`) {
				t.Errorf("the list is %s", list)
			}
		}
		if two.Metric(`madang_alert{name="no_leader"}`) != 1 || two.Metric("madang_backup_timestamp_seconds") != float64(backedUp) {
			t.Error("the metrics lack the alert or the backup of the other node")
		}
		three.Begin()
		one.Begin()
		expect("resolved: no_leader seen by one", 5*time.Second, 25*time.Second)
	})
}

// TestAlertsOfOneNode checks that each fault of a real node sends one notice, and no summary of its error line.
func TestAlertsOfOneNode(t *testing.T) {
	sim.Always(t, func(t *testing.T) {
		set, titles := alertReceiver(t)
		expect := func(within time.Duration, want ...string) {
			t.Helper()
			sim.Sleep(t, within)
			var got []string
			for len(titles) > 0 {
				got = append(got, strings.TrimPrefix(<-titles, "[madang chat.example.com] "))
			}
			if slices.Sort(got); !slices.Equal(got, want) {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		authority, path := certtest.New(t), filepath.Join(t.TempDir(), "mqtts.pem")
		cert, key := authority.IssueBetween(t, path, time.Now().AddDate(0, 0, -80), time.Now().AddDate(0, 0, 10))
		var isFull, hangs atomic.Bool
		n := testcluster.Start(t, testcluster.Options{
			Set: append(set, "listeners.web.advertise=wss://chat.example.com/mqtt", "listeners.mqtts.bind=127.0.0.1:0",
				"listeners.mqtts.cert_file="+cert, "listeners.mqtts.key_file="+key),
			Usage: func(string) (free, total uint64, err error) {
				if isFull.Load() {
					return 1, 1 << 40, nil
				}
				return 1 << 40, 1 << 40, nil
			},
			Faults: func(disk vfs.FS) vfs.FS {
				return errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
					if strings.Contains(op.Path, "raft") && hangs.CompareAndSwap(true, false) {
						sim.Stall(15 * time.Second)
					}
					return nil
				}))
			},
		})
		expect(5*time.Second, "firing: certificate_expiring on one")
		authority.IssueUntil(t, path, time.Now().AddDate(1, 0, 0))
		if err := n.Reload(); err != nil {
			t.Fatal(err)
		}
		expect(15*time.Second, "resolved: certificate_expiring on one")

		hangs.Store(true)
		n.Node().Propose(command.Encode(&command.NodeUp{Node: "one", Boot: n.Node().Boot()}), func([]byte, error) {})
		expect(14*time.Second, "firing: disk_stalled on one")
		expect(20*time.Second, "resolved: disk_stalled on one")

		isFull.Store(true)
		if n.ReloadFrom(func() (*config.Config, error) { return nil, errors.New("line 3") }) == nil {
			t.Error("the reload did not fail")
		}
		expect(10*time.Second, "firing: disk_low on one", "firing: reload_failed on one")
	})
}
