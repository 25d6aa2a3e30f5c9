package storage

import (
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/storage/kv"
)

// ListedReport is a reported message with all that its moderators read.
type ListedReport struct {
	ReportedMessage

	Copies  [][]byte     // the reported versions, oldest first; none after the writer was erased
	Reports []UserReport // of the users in Recent
}

// readReported returns the summary with a key, or nil.
func readReported(r pebble.Reader, k []byte) (*ReportedMessage, error) {
	m := new(ReportedMessage)
	if found, err := readRecordAt(r, k, m); !found {
		return nil, err
	}
	return m, nil
}

// ReportedMessage returns the summary of the reports of a message, or nil.
func (s *Store) ReportedMessage(k RoomKey, seq uint64) (m *ReportedMessage, err error) {
	err = s.snapshot(func(r pebble.Reader) error {
		m, err = readReported(r, reportKey(reportKindMessage, k, seq))
		return err
	})
	return m, err
}

// HasReported reports whether a user has reported a message.
func (s *Store) HasReported(k RoomKey, seq uint64, user string) (bool, error) {
	b, err := s.read(userReportKey(k, seq, user))
	return b != nil, err
}

// Reports calls f for the open or the resolved reports that a moderator sees, newest first, until f returns false. A list
// without a room is that of the namespace. after is the Place of the last report of the previous page, or nil. f must not
// use the store.
func (s *Store) Reports(list RoomKey, isResolved bool, by ReportReader, after []byte, f func(*ListedReport) (more bool)) error {
	prefix := reportListPrefix(list, isResolved)
	start := append(append(reportListPrefix(list, isResolved), after...), separator)
	return s.snapshot(func(r pebble.Reader) error {
		return kv.Scan(r, prefix, start, func(_, summary []byte) (bool, error) {
			m, err := readReported(r, summary)
			if m == nil || !by.Sees(m) {
				return true, err
			}
			listed, err := readListed(r, m)
			return err == nil && f(listed), err
		})
	})
}

func readListed(r pebble.Reader, m *ReportedMessage) (*ListedReport, error) {
	var copies reportCopies
	if _, err := readRecordAt(r, reportKey(reportKindCopies, m.Room, m.Seq), &copies); err != nil {
		return nil, err
	}
	listed := &ListedReport{ReportedMessage: *m, Copies: copies.Versions, Reports: make([]UserReport, len(m.Recent))}
	for i, user := range m.Recent {
		if _, err := readRecordAt(r, userReportKey(m.Room, m.Seq, user), &listed.Reports[i]); err != nil {
			return nil, err
		}
	}
	return listed, nil
}

// ReportsBy calls f for each report of a user, until f returns false. It reads all reports of the namespace. f may use the store.
func (s *Store) ReportsBy(u UserKey, f func(*ReportedMessage, UserReport) (more bool)) error {
	return s.pages(reportPrefix(reportKindUser, u.NS), func(r pebble.Reader, k, v []byte) (func() bool, error) {
		summary, user := splitUserReport(k, u.NS)
		if user != u.User {
			return nil, nil
		}
		var own UserReport
		if err := decodeRecord(v, &own); err != nil {
			return nil, fmt.Errorf("report %q: %w", k, err)
		}
		m, err := readReported(r, summary)
		if m == nil {
			return nil, err
		}
		return func() bool { return f(m, own) }, nil
	})
}

// OldReports calls f with the room and the seqs for each DropReports that removes the reports before a log time, until f
// returns false. f may use the store. oldest is the earliest time of all reports that it has seen, or Never.
func (s *Store) OldReports(before int64, f func(k RoomKey, seqs []uint64) (more bool)) (oldest int64, err error) {
	oldest = Never
	var room RoomKey
	var seqs []uint64
	more := true
	flush := func() {
		if more && len(seqs) > 0 {
			more, seqs = f(room, seqs), nil
		}
	}
	err = s.pages(reportPrefix(reportKindMessage), func(_ pebble.Reader, k, v []byte) (func() bool, error) {
		var m ReportedMessage
		if err := decodeRecord(v, &m); err != nil {
			return nil, fmt.Errorf("reports %q: %w", k, err)
		}
		if oldest = min(oldest, m.LastAt); m.LastAt >= before {
			return nil, nil
		}
		return func() bool {
			if m.Room != room || len(seqs) == maxDroppedReports {
				flush()
			}
			room, seqs = m.Room, append(seqs, m.Seq)
			return more
		}, nil
	})
	flush()
	return oldest, err
}
