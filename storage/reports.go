package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// The reports of one message share a ReportedMessage. They and their copies outlive the message and its room, because a
// writer can delete both.

// Second bytes of the keys of reports.
const (
	reportKindMessage = 'm'
	reportKindCopies  = 'c'
	reportKindUser    = 'u'
	reportKindList    = 'l'
)

// Limits of reports.
const (
	maxReportCopies    = 3   // versions of a message: the first ones that were reported, and the newest
	maxRecentReporters = 20  // reporters that a ReportedMessage lists
	maxDroppedReports  = 256 // messages of one DropReports
)

// AuditResolve is the Act of the audit record of a ResolveReport.
const AuditResolve = "resolve"

// ReportedMessage is the summary of the reports of one message.
type ReportedMessage struct {
	Room       RoomKey           `cbor:"1,keyasint"`
	Seq        uint64            `cbor:"2,keyasint"`
	Pos        uint64            `cbor:"3,keyasint"` // of the message; it separates a deleted room from a new one with its name
	From       string            `cbor:"4,keyasint"` // the writer
	Reasons    []ReasonCount     `cbor:"5,keyasint"`
	Recent     []string          `cbor:"6,keyasint,omitempty"` // the newest reporters, newest first
	FirstAt    int64             `cbor:"7,keyasint"`           // log time, ms
	LastAt     int64             `cbor:"8,keyasint"`
	Resolution *ReportResolution `cbor:"9,keyasint,omitempty"` // nil = open
}

// ReasonCount is the number of reports with one reason.
type ReasonCount struct {
	Reason string `cbor:"1,keyasint"`
	N      uint64 `cbor:"2,keyasint"`
}

// ReportResolution is a moderator's decision.
type ReportResolution struct {
	By     string `cbor:"1,keyasint"`
	Action string `cbor:"2,keyasint"`
	Note   string `cbor:"3,keyasint,omitempty"`
	At     int64  `cbor:"4,keyasint"` // log time, ms
}

// UserReport is the report of one user.
type UserReport struct {
	Reason string `cbor:"1,keyasint"`
	Text   string `cbor:"2,keyasint,omitempty"`
	At     int64  `cbor:"3,keyasint"` // log time, ms
}

// reportCopies has the reported versions of a message, oldest first.
type reportCopies struct {
	Versions [][]byte `cbor:"1,keyasint"`
	Edit     uint64   `cbor:"2,keyasint,omitempty"` // seq of the edit in the newest version
}

// Count returns the number of reports. It includes those of deleted users.
func (m *ReportedMessage) Count() (n uint64) {
	for _, r := range m.Reasons {
		n += r.N
	}
	return n
}

// ReportReader is a moderator who lists or resolves reports.
type ReportReader struct {
	User     string
	AfterPos uint64 // earlier messages belong to a deleted room of the same name
	FromSeq  uint64 // earlier messages are hidden from the moderator
}

// Sees reports whether the moderator may know of the reports of a message. Its writer may not: in a small room their
// existence alone reveals the reporter.
func (r ReportReader) Sees(m *ReportedMessage) bool {
	return m.From != r.User && m.Pos > r.AfterPos && m.Seq >= r.FromSeq
}

func reportPrefix(kind byte, names ...string) []byte {
	return append([]byte{prefixReport}, key(kind, names...)...)
}

func reportKey(kind byte, k RoomKey, seq uint64) []byte {
	return kv.AppendNumber(reportPrefix(kind, k.NS, k.Room), seq)
}

func userReportKey(k RoomKey, seq uint64, user string) []byte {
	return appendName(reportKey(reportKindUser, k, seq), user)
}

// reportListPrefix begins the keys of a list of reports. The list of a whole namespace has no room.
func reportListPrefix(list RoomKey, isResolved bool) []byte {
	return append(reportPrefix(reportKindList, list.NS, list.Room), byte(countIf(isResolved)))
}

// Place returns the end of the message's keys in the lists of reports. Places sort by the newest report, newest first.
func (m *ReportedMessage) Place() []byte {
	place := append(kv.AppendNumber(nil, ^uint64(m.LastAt)), m.Room.Room...)
	return kv.AppendNumber(append(place, separator), m.Seq)
}

// listKeys returns the keys of the message in the lists of its room and of its namespace.
func (m *ReportedMessage) listKeys() [2][]byte {
	isResolved := m.Resolution != nil
	return [2][]byte{
		append(reportListPrefix(m.Room, isResolved), m.Place()...),
		append(reportListPrefix(RoomKey{NS: m.Room.NS}, isResolved), m.Place()...),
	}
}

// reportedMessage returns the summary with a key, or nil.
func (t *tx) reportedMessage(k []byte) *ReportedMessage {
	return findRecord[ReportedMessage](t, k)
}

// storeReported stores a summary and lists it. Call unlistReported before LastAt or Resolution changes.
func (t *tx) storeReported(m *ReportedMessage) {
	k := reportKey(reportKindMessage, m.Room, m.Seq)
	t.set(k, encodeRecord(m))
	for _, listed := range m.listKeys() {
		t.setUncached(listed, k)
	}
}

func (t *tx) unlistReported(m *ReportedMessage) {
	for _, listed := range m.listKeys() {
		t.delUncached(listed)
	}
}

func (t *tx) report(c *command.Report) command.Result {
	d := t.room(c.Room)
	e, refusal := t.messageToReport(d, c)
	if e == nil {
		return refusal
	}
	own := userReportKey(d.key, c.Seq, c.By.User)
	if t.get(own) != nil {
		return command.Result{Present: true}
	}
	if c.PerDay > 0 && !t.countReport(d.key.NS, c.By.User, c.PerDay) {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.reports_per_day",
			Detail: fmt.Sprintf("%d reports today are the limit; try again tomorrow", c.PerDay),
		}
	}
	m := t.reportedMessage(reportKey(reportKindMessage, d.key, c.Seq))
	if m == nil {
		m = &ReportedMessage{Room: d.key, Seq: e.Seq, Pos: e.Pos, From: e.User, FirstAt: t.now}
	} else {
		t.unlistReported(m)
	}
	t.storeCopy(m, e, c)
	m.add(c.By.User, c.Reason, t.now)
	t.storeReported(m)
	t.set(own, encodeRecord(UserReport{Reason: c.Reason, Text: c.Text, At: t.now}))
	if t.feed.On { // the event names no user, because receivers may show it to the writer
		const event = `{"room":"%s","seq":%d,"ts":%d,"reason":"%s","count":%d}`
		t.appendFeed(FeedItem{Room: d.key, At: t.now, Event: FeedReported, Data: fmt.Appendf(nil, event, d.key.Room, c.Seq, t.now, c.Reason, m.Count())})
	}
	return command.Result{TS: t.now}
}

// messageToReport returns the message of a report, or nil and the refusal. Mutes, freezes and blocks do not stop a report.
func (t *tx) messageToReport(d *draft, c *command.Report) (*Entry, command.Result) {
	if !d.exists() {
		return nil, noRoom(c.Room)
	}
	switch m := t.member(d, c.By.User); {
	case !slices.Contains(command.ReportReasons, c.Reason):
		return nil, command.Result{Outcome: command.Conflict, Detail: "unknown reason"}
	case m.Banned > t.now && !c.By.Admin:
		return nil, t.checkSilenced(m)
	case m.Role == "" && d.settings.Kind != command.Public && !c.ReadsAll:
		return nil, command.Result{Outcome: command.NotMember}
	}
	e, refusal := t.unexpiredMessage(d, c.Seq)
	switch {
	case e == nil:
		return nil, refusal
	case e.Erased > 0:
		return nil, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("message %d is deleted", c.Seq)}
	case e.User == c.By.User:
		return nil, command.Result{Outcome: command.Forbidden, Detail: "you cannot report your own message; delete it instead"}
	}
	return e, command.Result{}
}

// add counts a report, and opens a resolved message again.
func (m *ReportedMessage) add(user, reason string, now int64) {
	i := slices.IndexFunc(m.Reasons, func(r ReasonCount) bool { return r.Reason == reason })
	if i < 0 {
		i, m.Reasons = len(m.Reasons), append(m.Reasons, ReasonCount{Reason: reason})
	}
	m.Reasons[i].N++
	m.Recent = slices.Insert(m.Recent[:min(len(m.Recent), maxRecentReporters-1)], 0, user)
	m.LastAt, m.Resolution = now, nil
}

// countReport counts a report of a user. It returns false if the user has reached the limit of the day.
func (t *tx) countReport(ns, user string, limit int) bool {
	n := t.counts(ns, user)
	if day := t.now / msPerDay; n.ReportDay != day {
		n.ReportDay, n.Reports = day, 0
	}
	if n.Reports >= limit {
		return false
	}
	n.Reports++
	t.setCounts(ns, user, n)
	return true
}

func (t *tx) reportCopies(k []byte) (copies reportCopies) {
	t.getRecord(k, &copies)
	return copies
}

// storeCopy keeps the version of a report if it is new. It replaces the versions that a moderator has decided on.
func (t *tx) storeCopy(m *ReportedMessage, e *Entry, c *command.Report) {
	k := reportKey(reportKindCopies, m.Room, m.Seq)
	var copies reportCopies
	if m.Resolution == nil {
		copies = t.reportCopies(k)
	}
	if len(copies.Versions) > 0 && c.Edit <= copies.Edit {
		return
	}
	version := c.Copy
	if e.User == DeletedUser { // the deletion may have passed the message after the reporter's node read it
		version = withoutSender(version)
	}
	copies.Versions = append(copies.Versions[:min(len(copies.Versions), maxReportCopies-1)], version)
	copies.Edit = c.Edit
	t.set(k, encodeRecord(copies))
}

// withoutSender returns a message that comes from DeletedUser.
func withoutSender(message []byte) []byte {
	from := appendFrom(nil, command.Actor{User: DeletedUser}, "", "")
	return text.WithMember(message, "from", from[bytes.IndexByte(from, '{'):])
}

func (t *tx) resolveReport(c *command.ResolveReport) command.Result {
	d, reader := t.room(c.Room), ReportReader{User: c.By.User}
	switch {
	case !slices.Contains(command.ReportActions, c.Action):
		return command.Result{Outcome: command.Conflict, Detail: "unknown action"}
	case c.By.Admin: // also in a deleted room
	case !d.exists():
		return noRoom(c.Room)
	case t.rank(d, c.By) < rankOperator || d.settings.Kind == command.Direct:
		return command.Result{Outcome: command.Forbidden, Detail: "only owners and operators of a group room, and admins, can resolve its reports"}
	default:
		reader.AfterPos, reader.FromSeq = d.settings.MadePos, d.settings.FirstVisible(t.member(d, c.By.User), false)
	}
	m := t.reportedMessage(reportKey(reportKindMessage, d.key, c.Seq))
	if m == nil || !reader.Sees(m) {
		return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("message %d of room %q has no report", c.Seq, c.Room.Room)}
	}
	if m.Resolution != nil {
		return command.Result{Present: true}
	}
	t.unlistReported(m)
	m.Resolution = &ReportResolution{By: c.By.User, Action: c.Action, Note: c.Note, At: t.now}
	t.storeReported(m)

	// The room gets no entry, since its members must not learn of the report.
	record := AuditRecord{At: t.now, By: c.By.User, Act: AuditResolve, User: m.From, Reason: c.Note, Target: m.Seq, Action: c.Action}
	if d.exists() && m.Pos > d.settings.MadePos {
		record.Seq = d.head.Seq
	}
	t.meta.Pos++
	t.setUncached(auditKey(d.key, t.meta.Pos), encodeRecord(record))
	return command.Result{TS: t.now}
}

func (t *tx) dropReports(c *command.DropReports) command.Result {
	if len(c.Seqs) > maxDroppedReports {
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a command removes the reports of at most %d messages", maxDroppedReports)}
	}
	for _, seq := range c.Seqs {
		k := reportKey(reportKindMessage, c.Room, seq)
		if m := t.reportedMessage(k); m != nil && m.LastAt < t.now-c.MaxAge {
			t.unlistReported(m)
			t.del(k)
			t.del(reportKey(reportKindCopies, c.Room, seq))
			users := reportKey(reportKindUser, c.Room, seq)
			t.delRange(users, kv.End(users))
		}
	}
	return command.Result{}
}

// namesInSummary reports whether a user wrote a reported message or resolved its reports.
func namesInSummary(_, v []byte, u UserKey) bool {
	var m ReportedMessage
	return mayName(v, u) && decodeRecord(v, &m) == nil && (m.From == u.User || m.Resolution != nil && m.Resolution.By == u.User)
}

// forgetInSummary removes a deleted writer or moderator from a summary and its copies. Erase also removes their words.
func (t *tx) forgetInSummary(x *deleteTarget, k []byte) {
	m := t.reportedMessage(k)
	if m == nil || m.Room.NS != x.user.NS {
		return
	}
	erases := x.next.Deleted == command.Erase
	if r := m.Resolution; r != nil && r.By == x.user.User {
		r.By = DeletedUser
		if erases {
			r.Note = ""
		}
	}
	if m.From == x.user.User {
		m.From = DeletedUser
		t.forgetInCopies(reportKey(reportKindCopies, m.Room, m.Seq), erases)
	}
	t.storeReported(m)
}

func (t *tx) forgetInCopies(k []byte, erases bool) {
	if erases {
		t.del(k)
		return
	}
	copies := t.reportCopies(k)
	for i, version := range copies.Versions {
		copies.Versions[i] = withoutSender(version)
	}
	t.set(k, encodeRecord(copies))
}

// splitUserReport returns the key of the summary to which a user's report belongs, and the user. user is "" for a key of
// another namespace.
func splitUserReport(k []byte, ns string) (summary []byte, user string) {
	_, rest := cutRoom(k[1:], ns)
	if len(rest) <= kv.NumberBytes {
		return nil, ""
	}
	user = strings.Clone(rest[kv.NumberBytes:])
	return append([]byte{prefixReport, reportKindMessage}, k[2:len(k)-len(user)]...), user
}

func isReportOf(k, _ []byte, u UserKey) bool {
	_, user := splitUserReport(k, u.NS)
	return user == u.User
}

// forgetReporter removes the report of a deleted user. It still counts, since the message still needs a decision.
func (t *tx) forgetReporter(x *deleteTarget, k []byte) {
	summary, user := splitUserReport(k, x.user.NS)
	if user != x.user.User {
		return
	}
	t.del(k)
	if m := t.reportedMessage(summary); m != nil {
		m.Recent = slices.DeleteFunc(m.Recent, func(u string) bool { return u == user })
		t.storeReported(m)
	}
}
