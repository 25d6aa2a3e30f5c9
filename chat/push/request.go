package push

import (
	"encoding/json"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/storage"
)

// repeatPause is the time in which a repeat of a request causes no push.
const repeatPause = time.Hour

// request is an invitation or a contact request in an inbox.
type request struct {
	provider.Request

	entry *storage.Entry
	name  string // of the sender
}

// parseRequest returns nil for other entries of an inbox.
func parseRequest(e *storage.Entry) *request {
	type person struct{ User, Name string }
	var in struct {
		Data struct {
			person
			By          person
			Room, Event string
		}
	}
	switch d := &in.Data; {
	case json.Unmarshal(e.JSON, &in) != nil:
	case e.Type == storage.InboxInvitation:
		return &request{provider.Request{Type: "invitation", From: d.By.User, InvitedTo: d.Room}, e, d.By.Name}
	case e.Type == storage.InboxContact && d.Event == "requested":
		return &request{provider.Request{Type: "contact_request", From: d.User}, e, d.Name}
	}
	return nil
}

// requestDrafts returns the jobs for the new requests in an inbox.
func (t *term) requestDrafts(inbox storage.RoomKey, user string, news span) []draft {
	j := job{from: news.from, seq: news.to, item: news.item, rank: rankPersonal, due: t.now()}
	j.due += t.readingTime(inbox.NS, user, t.cfg.Store.Now())
	return t.appendDrafts(nil, inbox, user, j)
}

// openRequest returns the request with a seq if it is unread and waits for an answer, or nil.
func (s *Sender) openRequest(inbox storage.RoomKey, user string, seq uint64) *request {
	store := s.cfg.Store
	mark, err := store.InboxMark(inbox.NS, user)
	e := store.View(inbox).Message(seq)
	if err != nil || mark.Read >= seq || e == nil {
		return nil
	}
	r, isOpen := parseRequest(e), false
	switch {
	case r == nil:
	case r.InvitedTo != "":
		isOpen, _ = store.IsInvited(storage.RoomKey{NS: inbox.NS, Room: r.InvitedTo}, user)
	default:
		status, _ := store.ContactStatus(inbox.NS, user, r.From)
		isOpen = status == storage.ContactRequested
	}
	if !isOpen {
		return nil
	}
	return r
}

// isRepeat reports whether the last entries of an inbox have the same request within repeatPause. A stranger could
// otherwise withdraw and repeat it without end.
func (s *Sender) isRepeat(inbox storage.RoomKey, r *request) bool {
	seq := r.entry.Seq
	earlier, _ := s.cfg.Store.View(inbox).PageBefore(seq, lookBack, entriesBytes)
	for _, e := range earlier {
		if old := parseRequest(e); old != nil && old.Request == r.Request && r.entry.TS-e.TS < repeatPause.Milliseconds() {
			return true
		}
	}
	return false
}

// fillRequest describes the newest open request of the job. It shows no name of a room and no reason, since a stranger may
// have written them.
func (a *attempt) fillRequest(note *provider.Note) bool {
	inbox, user, now := a.to.room, a.to.user, a.cfg.Store.Now()
	if !a.isActive(inbox.NS, user) {
		return false
	}
	for seq := a.seq; seq >= max(a.from, 1) && a.seq-seq < lookBack; seq-- {
		r := a.openRequest(inbox, user, seq)
		if r == nil || a.timeToLive(r.entry, now) <= 0 || a.choices.Silent(time.UnixMilli(min(r.entry.TS, now))) ||
			a.isRepeat(inbox, r) {
			continue
		}
		texts := textsIn(a.choices.Lang)
		note.Title, note.Request = texts.contact, provider.Request{Type: r.Type}
		if r.InvitedTo != "" {
			note.Title = texts.invitation
		}
		if a.choices.Content != ContentNone {
			note.Body, note.Request = texts.nameOf(r.From, r.name), r.Request
		}
		note.Seq, note.TTL, note.Badge = seq, a.timeToLive(r.entry, now), a.badge(a.shown.hasMessage(a.to.userKey()))
		a.shows = &shownPush{room: inbox, user: user, seq: seq, by: seq}
		return true
	}
	return false
}
