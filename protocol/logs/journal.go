package logs

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"

	"github.com/coreos/go-systemd/v22/journal"
)

const (
	journalSocket = "/run/systemd/journal/socket"
	longestLine   = 48 << 10 // as for journald's streams; a datagram holds about 200 KiB
)

// Stderr returns the output for the log of a process. If systemd has connected stderr to the journal, that is the
// journal's own socket: it takes a priority for each line, and systemd keeps its queue while journald is stopped.
func Stderr() io.Writer {
	if isJournal, _ := journal.StderrIsJournalStream(); isJournal {
		if j := (&journalWriter{path: journalSocket}); j.connect() == nil { // a chroot may not have the socket
			return j
		}
	}
	return os.Stderr
}

// journalWriter sends each line to journald as one datagram, and reconnects after an error. It is not safe for
// concurrent use.
//
// journal.Send is not used, because its socket has no peer, and so cannot wait for a journald that is busy.
type journalWriter struct {
	path string
	conn net.Conn // nil after an error
}

func (j *journalWriter) connect() (err error) {
	if j.conn == nil {
		j.conn, err = net.Dial("unixgram", j.path)
	}
	return err
}

// Write implements io.Writer for whole lines. Its errors never match syscall.EPIPE, so that the queue retries.
func (j *journalWriter) Write(lines []byte) (n int, err error) {
	for line := range bytes.Lines(lines) {
		if err := j.send(bytes.TrimSuffix(line, []byte("\n"))); err != nil {
			return n, fmt.Errorf("the journal takes no lines: %s", err.Error())
		}
		n += len(line)
	}
	return n, nil
}

func (j *journalWriter) send(line []byte) error {
	if err := j.connect(); err != nil {
		return err
	}
	const fields = "PRIORITY=%d\nSYSLOG_IDENTIFIER=madang\nMESSAGE=%s\n"
	_, err := fmt.Fprintf(j.conn, fields, priorityOf(line), line[:min(len(line), longestLine)])
	if err != nil {
		_ = j.conn.Close()
		j.conn = nil
	}
	return err
}

var priorities = map[string]journal.Priority{
	"DEBUG": journal.PriDebug, "WARN": journal.PriWarning, "ERROR": journal.PriErr,
}

// priorityOf reads the level of a line. In both formats only the time precedes it, so no client's text can pose as it.
func priorityOf(line []byte) journal.Priority {
	_, rest, _ := bytes.Cut(line, []byte("level"))
	rest = bytes.TrimLeft(rest, `=":`)
	for name, priority := range priorities {
		if bytes.HasPrefix(rest, []byte(name)) {
			return priority
		}
	}
	return journal.PriInfo
}
