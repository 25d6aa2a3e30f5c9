package storage

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/madang-chat/madang/storage/kv"
)

// Duties of the rows of reports.
var (
	isEvidence      = duty{reason: "a writer must not remove a report by deleting the message or the room; it ends after 90 days"}
	isForModerators = duty{reason: "the writer, who may export the room or their own data, must not learn of a report"}
)

// reportRecords are the rows of reports (reports.go).
func reportRecords() []recordKind {
	return []recordKind{
		{ // y 'm' ns 00 room 00 seq: summary of the reports of a message
			prefix: string(prefixReport) + string(reportKindMessage), owner: ofRoom, cbor: []any{ReportedMessage{}},
			check: (*verifier).reportedMessage, isNumbered: true,
			deleteRoom: isEvidence, exportRoom: isForModerators, endMessage: isEvidence,
			deleteUser: duty{find: &sweep{namesInSummary, (*tx).forgetInSummary}}, exportUser: isForModerators,
		},
		{ // y 'c' ns 00 room 00 seq: reported versions of the message
			prefix: string(prefixReport) + string(reportKindCopies), owner: ofRoom, cbor: []any{reportCopies{}},
			check: (*verifier).reportCopies, isNumbered: true,
			deleteRoom: isEvidence, exportRoom: isForModerators, endMessage: isEvidence,
			deleteUser: duty{by: "forgetInCopies"}, exportUser: isForModerators,
		},
		{ // y 'u' ns 00 room 00 seq user: report of one user
			prefix: string(prefixReport) + string(reportKindUser), owner: ofRoom, cbor: []any{UserReport{}}, check: (*verifier).userReport,
			deleteRoom: isEvidence, exportRoom: isForModerators, endMessage: isEvidence,
			deleteUser: duty{find: &sweep{isReportOf, (*tx).forgetReporter}}, exportUser: duty{line: "report"},
		},
		{ // y 'l' ns 00 [room] 00 resolved ^time room 00 seq: key of a summary, in the list of its room and in that of its namespace
			prefix: string(prefixReport) + string(reportKindList), owner: ofRoom, check: (*verifier).listedReport, isNumbered: true,
			deleteRoom: isEvidence, exportRoom: isDerived, endMessage: isEvidence,
		},
	}
}

// reportedMessage checks that a summary has its key, its places in the lists, and the reports of its newest reporters.
func (c *verifier) reportedMessage(k, b []byte) error {
	var m ReportedMessage
	if err := decodeRecord(b, &m); err != nil {
		return err
	}
	if !bytes.Equal(k, reportKey(reportKindMessage, m.Room, m.Seq)) {
		return fmt.Errorf("%w: key", ErrEntry)
	}
	listed := m.listKeys()
	needed := listed[:]
	for _, user := range m.Recent {
		needed = append(needed, userReportKey(m.Room, m.Seq, user))
	}
	for _, k := range needed {
		if err := c.mustExist(k); err != nil {
			return err
		}
	}
	return nil
}

func (c *verifier) reportCopies(k, b []byte) error {
	if err := decodeRecord(b, new(reportCopies)); err != nil {
		return err
	}
	return c.mustExist(append([]byte{prefixReport, reportKindMessage}, k[2:]...))
}

func (c *verifier) userReport(k, b []byte) error {
	names, err := splitNames(k[1:], 1)
	if err != nil {
		return err
	}
	summary, user := splitUserReport(k, names[0])
	if user == "" {
		return fmt.Errorf("%w: key", ErrEntry)
	}
	if err := decodeRecord(b, new(UserReport)); err != nil {
		return err
	}
	return c.mustExist(summary)
}

// listedReport checks that a list has a summary at its current place.
func (c *verifier) listedReport(k, summary []byte) error {
	m, err := readReported(c.db, summary)
	if err != nil {
		return err
	}
	if m != nil {
		if listed := m.listKeys(); slices.ContainsFunc(listed[:], func(l []byte) bool { return bytes.Equal(l, k) }) {
			return nil
		}
	}
	return fmt.Errorf("%w: the reports of message %d are missing or have another place", ErrEntry, kv.LastNumber(k))
}
