//go:build real

package load

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/madang-chat/madang/cmd/fill"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/internal/test/webtest"
	"github.com/madang-chat/madang/storage"
)

const messagesOfUser = 60

// filled returns a data directory from `madang bench fill`.
func filled(t *testing.T, users int) string {
	t.Helper()
	dir := t.TempDir()
	runOn(t, dir, "bench", "fill", "--users", fmt.Sprint(users))
	return dir
}

func runOn(t *testing.T, dir string, args ...string) {
	t.Helper()
	args = append(args, "--dev", "--data-dir", dir, "--set", "node.name=n1")
	if out, err := exec.CommandContext(t.Context(), process.Build(t), args...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

func exportUser(t *testing.T, admin webtest.Caller, user string) {
	t.Helper()
	if _, b := admin.Send(t, "GET /users/"+user+"/export", ""); bytes.Count(b, []byte(`{"entry":`)) != messagesOfUser {
		t.Errorf("the export of %s lacks messages: %.300s", user, b)
	}
}

func eraseUser(t *testing.T, admin webtest.Caller, user string) {
	t.Helper()
	admin.Must(t, "DELETE /users/"+user, map[string]any{"mode": "erase"})
	var status []byte
	sim.EventuallyWithBackoff(t, "the erasure ends", func() bool {
		_, status = admin.Send(t, "GET /users/"+user, "")
		return bytes.Contains(status, []byte("done_at"))
	})
	if !bytes.Contains(status, fmt.Appendf(nil, `"messages":%d`, messagesOfUser)) {
		t.Errorf("the erasure has missed messages: %s", status)
	}
}

func TestFilledNodeServesItsUsers(t *testing.T) {
	t.Parallel()
	dir := filled(t, fill.MinUsers)
	n := process.Start(t, process.Build(t), dir)
	admin := webtest.Login(t, n.Web, "admin", "x")
	exportUser(t, admin, fill.User(7))
	eraseUser(t, admin, fill.User(7))
	if written := backUpInSeries(t, n, t.TempDir()); written < fill.MinUsers*messagesOfUser*10 {
		t.Errorf("the first backup wrote %d bytes, less than 10 for a message", written)
	}
	n.Stop()
	runOn(t, dir, "verify")
}

// tablesOf returns the sizes of the store's tables by name, and their sum.
func tablesOf(dir string) (sizes map[string]int64, total int64) {
	sizes = map[string]int64{}
	names, _ := filepath.Glob(filepath.Join(dir, "db", "*.sst"))
	for _, name := range names {
		if info, err := os.Stat(name); err == nil {
			sizes[name], total = info.Size(), total+info.Size()
		}
	}
	return sizes, total
}

// TestGrowth prints the cost of housekeeping on two stores, of which the second is ten times as large.
func TestGrowth(t *testing.T) {
	small, _ := strconv.Atoi(os.Getenv("MADANG_GROWTH_USERS"))
	if small == 0 {
		t.Skip("make growth runs it")
	}
	for _, users := range []int{small, 10 * small} {
		t.Run(fmt.Sprint(users*messagesOfUser, " messages"), func(t *testing.T) {
			t.Parallel()
			dir := filled(t, users)
			checkPurge(t, dir, users)
			n := process.Start(t, process.Build(t), dir)
			admin := webtest.Login(t, n.Web, "admin", "x")
			cpu := func() float64 { return webtest.Metric(t, "http://"+n.Ops, "process_cpu_seconds_total") }
			measure := func(what string, times int, do func(user string)) {
				before := cpu()
				for i := range times {
					do(fill.User(1 + i*users/times))
				}
				t.Logf("%s: %.0f ms of CPU", what, 1000*(cpu()-before)/float64(times))
			}
			// After one minute the leader scans all rooms, and removes the old cids that the fill has left.
			measure("the first two minutes", 1, func(string) { <-time.After(2 * time.Minute) })
			if strings.Contains(n.Log(), "destruction_held=true") {
				t.Fatal("a jump of the clock has suspended the housekeeping")
			}
			measure("an idle minute", 1, func(string) { <-time.After(time.Minute) })
			checkNextBackup(t, n, admin)
			measure("the export of a user", 10, func(user string) { exportUser(t, admin, user) })
			measure("the erasure of a user", 10, func(user string) { eraseUser(t, admin, user) })
		})
	}
}

// checkPurge sends messages to many rooms, and checks that the next purge writes little.
func checkPurge(t *testing.T, dir string, users int) {
	t.Helper()
	before, total := tablesOf(dir)
	n := process.Start(t, process.Build(t), dir)
	admin := webtest.Login(t, n.Web, "admin", "x")
	for group := range min(users/fill.MinUsers, 1000) {
		admin.Must(t, fmt.Sprintf("POST /rooms/group%05d/messages", group), map[string]any{"cid": "new", "data": map[string]any{"text": "new"}})
	}
	n.Stop()
	s, err := storage.Open(storage.Options{Dir: filepath.Join(dir, "db")})
	if err == nil {
		err = errors.Join(s.Purge(t.Context()), s.Close())
	}
	after, written := tablesOf(dir)
	for name := range before {
		written -= after[name]
	}
	t.Logf("the store has %d MB, %d bytes for a message; a purge with nothing erased wrote %d KB", total/1e6, total/int64(users*messagesOfUser), written/1e3)
	if err != nil || written > total/20 {
		t.Errorf("the purge wrote over 5 %% of the store, or failed: %v", err)
	}
}

// checkNextBackup checks that a backup of a series writes little, one message after the last.
func checkNextBackup(t *testing.T, n *process.Node, admin webtest.Caller) {
	t.Helper()
	dir := t.TempDir()
	var written [2]int64
	for i := range written {
		admin.Must(t, "POST /rooms/all/messages", map[string]any{"data": map[string]any{"text": "new"}})
		second := time.Now().Unix()
		sim.Eventually(t, "the backup gets another name", func() bool { return time.Now().Unix() > second })
		written[i] = backUpInSeries(t, n, dir)
	}
	if t.Logf("a backup wrote %d KB, and the next %d KB", written[0]/1e3, written[1]/1e3); written[1] > written[0]/20 {
		t.Error("the next backup wrote over 5 % of the store")
	}
}

// backUpInSeries runs madang backup --keep, and returns the number of new bytes.
func backUpInSeries(t *testing.T, n *process.Node, dir string) (written int64) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), process.Build(t), "backup", "--keep=2", dir,
		"--server=http://"+n.Web, "--user=admin", "--password-stdin")
	cmd.Stdin = strings.NewReader("x\n")
	out, err := cmd.CombinedOutput()
	if err == nil {
		_, rest, _ := strings.Cut(string(out), "has the store; ")
		_, err = fmt.Sscanf(rest, "%d bytes are new", &written)
	}
	if err != nil {
		t.Fatalf("backup: %v\n%s", err, out)
	}
	return written
}
