//go:build real && linux

package load

import (
	"bufio"
	"cmp"
	"encoding/json"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/madang-chat/madang/cluster"
	"github.com/madang-chat/madang/internal/disk"
	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/test/process"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// recordingVariable names a directory that keeps the recording, so that two builds apply the same log.
const recordingVariable = "MADANG_RECORDING"

// span is the measured part of a recording, in log time.
type span struct{ From, To int64 }

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// record fills a store with a year, keeps a copy of it in dir/filled, and runs a messenger on a node with it in dir/node.
func record(tb testing.TB, dir, users string, length time.Duration) {
	tb.Helper()
	binary, data := process.Build(tb), filepath.Join(dir, "node")
	must(tb, exec.CommandContext(tb.Context(), binary, "bench", "fill", "--dev", "--set", "node.name=n1", "--data-dir", data, "--users", users).Run())
	must(tb, os.CopyFS(filepath.Join(dir, "filled"), os.DirFS(filepath.Join(data, "db"))))
	n := process.Start(tb, binary, data)
	_, port, _ := net.SplitHostPort(n.MQTT)
	load := exec.CommandContext(tb.Context(), binary, "bench", "messenger", "-p", port, "-c", users, "--rate", "600", "--progress",
		"-d", length.String(), "--warmup", (length / 4).String())
	progress, err := load.StderrPipe()
	must(tb, cmp.Or(err, load.Start()))
	var measured span
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		if lines.Text() == "measuring" {
			measured = span{time.Now().UnixMilli(), time.Now().Add(length).UnixMilli()}
		}
	}
	must(tb, load.Wait())
	n.Stop()
	text, err := json.Marshal(measured)
	must(tb, cmp.Or(err, os.WriteFile(filepath.Join(dir, "span"), text, 0o600)))
}

// prepare returns a store with all entries before the measured part of a recording, and the entries and messages of that part.
func prepare(tb testing.TB, dir string) (s *storage.Store, measured []logentry.Entry, messages int) {
	tb.Helper()
	var part span
	text, err := os.ReadFile(filepath.Join(dir, "span"))
	must(tb, cmp.Or(err, json.Unmarshal(text, &part)))
	o := storage.Options{Dir: filepath.Join(tb.TempDir(), "db"), Logger: slog.New(slog.DiscardHandler)}
	must(tb, os.CopyFS(o.Dir, os.DirFS(filepath.Join(dir, "filled"))))
	s, err = storage.Open(o)
	must(tb, err)
	applied, _ := s.Applied()
	must(tb, cluster.Replay(disk.OS(), filepath.Join(dir, "node", "raft"), applied, func(entries []logentry.Entry) error {
		early := slices.DeleteFunc(slices.Clone(entries), func(e logentry.Entry) bool { return e.Time >= part.From })
		measured = append(measured, slices.DeleteFunc(slices.Clone(entries), func(e logentry.Entry) bool { return e.Time < part.From || e.Time >= part.To })...)
		_, err := s.Apply(early)
		return err
	}))
	for _, e := range measured {
		for _, g := range e.Groups {
			for _, data := range g.Commands {
				c, err := command.Decode(data)
				must(tb, err)
				if claimed, ok := c.(*command.Claimed); ok {
					c = claimed.Command
				}
				if _, ok := c.(*command.Append); ok {
					messages++
				}
			}
		}
	}
	return s, measured, messages
}

func cpuTime(tb testing.TB, clock int32) time.Duration {
	tb.Helper()
	var t unix.Timespec
	must(tb, unix.ClockGettime(clock, &t))
	return time.Duration(t.Nano())
}

// BenchmarkReplay applies 20 s of 5,000 users at 600 messages a second, with their marks and positions, to a store with a
// year of messages. A node that keeps up applies each entry alone, and one at its limit gets 64 at once.
func BenchmarkReplay(b *testing.B) {
	dir := cmp.Or(os.Getenv(recordingVariable), b.TempDir())
	if _, err := os.Stat(filepath.Join(dir, "span")); err != nil {
		record(b, dir, "5000", 20*time.Second)
	}
	for _, batch := range []struct {
		name    string
		entries int
	}{{"alone", 1}, {"together", 64}} {
		b.Run(batch.name, func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			var own, all time.Duration
			var messages int
			var keys uint64
			for b.Loop() {
				b.StopTimer()
				s, entries, n := prepare(b, dir)
				own, all, keys = own-cpuTime(b, unix.CLOCK_THREAD_CPUTIME_ID), all-cpuTime(b, unix.CLOCK_PROCESS_CPUTIME_ID), keys-s.Stats().BatchKeys
				b.StartTimer()
				applyAll(b, s, entries, batch.entries)
				b.StopTimer()
				own, all, keys = own+cpuTime(b, unix.CLOCK_THREAD_CPUTIME_ID), all+cpuTime(b, unix.CLOCK_PROCESS_CPUTIME_ID), keys+s.Stats().BatchKeys
				messages += n
				must(b, s.Close())
				b.StartTimer()
			}
			b.ReportMetric(float64(messages)/b.Elapsed().Seconds(), "messages/s")
			b.ReportMetric(float64(own.Microseconds())/float64(messages), "apply-µs/message")
			b.ReportMetric(float64(all.Microseconds())/float64(messages), "process-µs/message")
			b.ReportMetric(float64(keys)/float64(messages), "keys/message")
		})
	}
}

func applyAll(tb testing.TB, s *storage.Store, entries []logentry.Entry, atOnce int) {
	tb.Helper()
	for some := range slices.Chunk(entries, atOnce) {
		if _, err := s.Apply(some); err != nil {
			tb.Fatal(err)
		}
	}
}

func TestRecordingAppendsItsMessages(t *testing.T) {
	dir := t.TempDir()
	record(t, dir, "100", 2*time.Second)
	s, entries, messages := prepare(t, dir)
	defer s.Close()
	before := s.Pos()
	applyAll(t, s, entries, 64)
	if messages == 0 || s.Pos()-before != uint64(messages) {
		t.Errorf("%d messages have made %d entries", messages, s.Pos()-before)
	}
}
