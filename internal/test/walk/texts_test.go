package walk

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/protocol/topic"
)

// audience says who may read a text, apart from its writer, its addressees and the admins of its namespace.
type audience int

const (
	nobodyElse audience = iota
	roomReaders
	wholeNamespace
)

// text is something that a person has written. Its mark is unique, so the walk recognises it in any response.
type text struct {
	audience     audience
	writer       person // 0 = the text belongs to its room, and outlives an erasure
	addressees   []string
	room         string
	roomID       int
	seq          uint64 // of its message; 0 = none
	login        *item  // with which it ends; nil = none
	outlivesRoom bool   // it is also in an inbox or a report
	isOneTime    bool   // a key package
	isAnnotation bool   // its writer is that of its message

	isImported      bool
	clearableUntil  time.Time // A viewer has sent its message within an hour before this time.
	isOld           bool      // Its message was sent years ago, so no ban deletes it.
	isPrivateSource bool      // only members could read it before its import
	formerOwners    []string  // names in its direct room whose owners were deleted since

	expiresAt time.Time
	endedBy   cause
}

const markPrefix = "mark"

var markPattern = regexp.MustCompile(markPrefix + `\d{5}x`)

func (w *world) newMark() string { return fmt.Sprintf("%s%05dx", markPrefix, w.newID()) }

func marksIn(content any) []string {
	return slices.Compact(slices.Sorted(slices.Values(markPattern.FindAllString(fmt.Sprint(content), -1))))
}

// keptBy has the views that keep a text after its end, as moderation.md and privacy.md of docs/features promise.
var keptBy = map[string][]cause{
	"reports.list": {messageDeleted, roomDeleted, expired, denied},
	"mod.audit":    {roomDeleted, erased},
}

func (s scene) changeTexts(change func(mark string, t *text)) {
	for mark, t := range s.space().texts {
		change(mark, &t)
		s.space().texts[mark] = t
	}
}

func (s scene) endTexts(why cause, matches func(text) bool) {
	s.changeTexts(func(_ string, t *text) {
		if t.endedBy != erased && t.endedBy != used && matches(*t) {
			t.endedBy = why
		}
	})
}

// objection returns why the holder of an item must not get a text in a view, or "".
func (m moment) objection(reader *item, view, mark string) string {
	space := m.model.spaces[reader.ns]
	if space == nil {
		return "in a namespace without data"
	}
	t, exists := space.texts[mark]
	account, r := space.accounts[reader.user], space.rooms[t.room]
	isKeptByHold := r != nil && r.isHeld && reader.isAdmin() && (view == "room.export" || view == "namespaces.export")
	if t.endedBy == "" && !t.expiresAt.IsZero() && m.at.After(t.expiresAt) && !isKeptByHold {
		t.endedBy = expired
	}
	isWriter := t.writer != 0 && t.writer == account.owner
	switch {
	case !exists:
		return "that this namespace has never accepted"
	case t.endedBy != "" && !slices.Contains(keptBy[view], t.endedBy):
		return "after " + string(t.endedBy)
	case t.login != nil && m.model.endings[t.login] != "":
		return "after " + string(loggedOut)
	case reader.isAdmin(), isWriter, t.audience == wholeNamespace, slices.Contains(t.addressees, reader.user):
		return ""
	case t.audience == nobodyElse:
		return "that is private"
	case r == nil || r.id != t.roomID:
		return "of an earlier room with that name"
	case m.at.Before(r.bannedUntil[reader.user]):
		return "in spite of a ban"
	case slices.Contains(t.formerOwners, reader.user):
		return "of a former owner of their name"
	case r.members[reader.user], topic.InDirect(t.room, reader.user):
		return ""
	case !r.isPublic:
		return "of a room of others"
	case t.isPrivateSource:
		return "that was private before its import"
	case t.isImported && account.isSlackGuest:
		return "that was closed to guests before its import"
	}
	return ""
}

// checkResponse checks each text of a response.
func (s scene) checkResponse(reader *item, view, body string) {
	s, reader = s.readerOf(reader, view)
	if view == "namespaces.export" && s.isOperator(reader) {
		reader = &item{ns: headOf(body).text("namespace"), user: operator}
	}
	for _, mark := range marksIn(body) {
		objection := s.now().objection(reader, view, mark)
		if objection == "" && s.isHidden(reader, mark) {
			objection = "of hidden history"
		}
		s.reportText(objection, reader, view, body, mark)
	}
}

// checkDelivery checks each text that has arrived at some time of this step.
func (s scene) checkDelivery(reader *item, view, body string) {
	for _, mark := range marksIn(body) {
		if s.before.objection(reader, view, mark) != "" {
			s.reportText(s.now().objection(reader, view, mark), reader, view, body, mark)
		}
	}
}

func (s scene) now() moment { return moment{time.Now(), s.model} }

func (s scene) reportText(objection string, reader *item, view, body, mark string) {
	if objection != "" {
		excerpt := body[max(0, strings.Index(body, mark)-200):]
		s.violate(view+" shows a text "+objection, "%s gets %s in %.300s", reader, mark, oneLine(excerpt))
	}
}

// isHidden reports whether a message of another person is before the reader's limit, which the store knows.
func (s scene) isHidden(reader *item, mark string) bool {
	space := s.spaces[reader.ns]
	t := space.texts[mark]
	if t.seq == 0 || reader.isAdmin() || t.writer == space.accounts[reader.user].owner {
		return false
	}
	r, member := s.in(reader.ns).stored(t.room, reader.user)
	return r != nil && t.seq < r.FirstVisible(member, false)
}
