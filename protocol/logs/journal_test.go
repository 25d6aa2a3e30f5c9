//go:build linux

package logs

import (
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/madang-chat/madang/internal/test/sim"
)

// listenAsJournal opens the socket of journald.
func listenAsJournal(t *testing.T, path string) net.PacketConn {
	t.Helper()
	conn, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

func expectEntry(t *testing.T, journal net.PacketConn, priority, text string) {
	t.Helper()
	entry := make([]byte, 2*longestLine)
	n, _, err := journal.ReadFrom(entry)
	want := "^PRIORITY=" + priority + "\nSYSLOG_IDENTIFIER=madang\nMESSAGE=.*" + text + ".*\n$"
	if err != nil || !regexp.MustCompile(want).Match(entry[:n]) {
		t.Fatalf("the journal gets %.200q, %v; want %q", entry[:n], err, want)
	}
}

func TestJournalGetsThePriorityOfEachLine(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		path := filepath.Join(t.TempDir(), "socket")
		journal := listenAsJournal(t, path)
		log := New(&journalWriter{path: path}, Options{Format: format, Level: slog.LevelDebug})
		log.Debug("first")
		log.Info("second", "device", "level=ERROR\nPRIORITY=0")
		log.Warn("third")
		log.Error("fourth", "stack", strings.Repeat("x", 512<<10))
		expectEntry(t, journal, "7", "first")
		expectEntry(t, journal, "6", "second")
		expectEntry(t, journal, "4", "third")
		expectEntry(t, journal, "3", "fourth")
		log.Close()
	}
}

func TestLinesWaitWhileTheJournalIsStopped(t *testing.T) {
	path := filepath.Join(t.TempDir(), "socket")
	journal := listenAsJournal(t, path)
	log := New(&journalWriter{path: path}, Options{})
	defer log.Close()
	log.Info("before")
	expectEntry(t, journal, "6", "before")

	journal.Close()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	log.Info("meanwhile")
	backlog := BacklogOf(log.Logger)
	sim.Eventually(t, "the log has a fault", func() bool { return backlog.Fault() != nil })
	expectEntry(t, listenAsJournal(t, path), "6", "meanwhile")
	sim.Eventually(t, "the fault is gone", func() bool { return backlog.Fault() == nil })
}
