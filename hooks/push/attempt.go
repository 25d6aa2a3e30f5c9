package push

import (
	"context"
	"slices"
	"time"

	"github.com/madang-chat/madang/hooks/calls"
	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/hooks/push/provider"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// lookBack limits the entries in which an attempt searches for a message, if the newest one of its job has gone.
	lookBack = 32
	// largeMessage is the size above which no push can contain an entry.
	largeMessage = 4096
)

// skipped is the answer of an attempt without a request.
var skipped = provider.Answer{Status: provider.Skipped}

// startAttempts starts an attempt for each due job whose host has room.
func (t *term) startAttempts(ctx context.Context, now time.Duration) {
	for {
		j := t.schedule.takeDue(now, t.acquire)
		if j == nil {
			return
		}
		a := attempt{term: t, key: j.key, from: j.from, seq: j.seq, host: j.host.key}
		window := j.host.window
		t.working.Go(func() {
			r := a.run(ctx)
			if r.job = j; window != nil {
				window.Release(r.answer)
			}
			deliver(ctx, t.results, r)
		})
	}
}

// acquire reserves a request in the window of a host. A provider that a reload has removed has no window; the attempts
// then end its jobs.
func (t *term) acquire(h *host) bool {
	if providers := t.cfg.Service.Settings().Providers; h.inFlight == 0 || h.providers != providers {
		h.providers, h.window = providers, nil
		if p := providers.Find(h.key.ns, h.key.provider); p != nil {
			h.window = providers.Window(p, h.token)
		}
	}
	return h.window == nil || h.window.TryAcquire()
}

// attempt decides once more whether a job is to be sent, and sends it. It reads everything from the store, so it sees
// what has changed while the job waited.
type attempt struct {
	*term

	key       jobKey
	from, seq uint64
	host      hostKey

	to      target
	choices Choices
}

func (a *attempt) run(ctx context.Context) result {
	a.to = a.key.target()
	k, service := a.to.room, a.cfg.Service
	p, token := service.Settings().Providers.Find(k.NS, a.to.provider), a.currentToken(&a.to)
	if p == nil || token == nil {
		return result{answer: skipped}
	}
	if now := routeOf(k.NS, p, token.Token); now.key != a.host {
		return result{answer: skipped, moved: &now}
	}
	var err error
	if a.choices, err = service.ChoicesOf(k.NS, a.to.user); err != nil || a.choices.Silent(clock.Now()) {
		return result{answer: skipped}
	}
	note, r := a.makeNote()
	if note == nil {
		return r
	}
	r.answer = p.Send(ctx, token.Token, token.At, note)
	if ctx.Err() != nil { // the next leader repeats the job
		return result{answer: skipped}
	}
	service.Count(p.Name(), r.answer)
	a.failures.record(a.host, r.answer)
	switch r.answer.Status {
	case provider.Sent:
		if !note.Clear && takesClears(p) {
			a.shown.add(k, a.to.user, note.Seq)
		}
	case provider.Suspend:
		a.suspended.add(k.NS, token)
	case provider.Dead:
		service.Drop(ctx, k.NS, a.to.user, *token)
	}
	return r
}

// makeNote returns the note to send. Without one, the result says what becomes of the job.
func (a *attempt) makeNote() (*provider.Note, result) {
	k, user, r := a.to.room, a.to.user, result{answer: skipped}
	note := &provider.Note{Clear: a.to.isClear, Namespace: k.NS, User: user, Room: k.Room, Seq: a.seq, TTL: a.cfg.Service.Settings().TTL}
	if note.Clear {
		if a.shown.has(k, user) || !a.isActive(k.NS, user) { // a newer push has replaced the notification
			return nil, r
		}
		a.cfg.Service.badges.Delete(a.userKey()) // no later push would correct a badge that is too high
		note.Badge = a.badge()
		return note, r
	}
	state, err := a.cfg.Store.Room(k)
	if state == nil || err != nil {
		return nil, r
	}
	e, m := a.findMessage(state)
	if e == nil {
		return nil, r
	}
	if wait := a.readingTime(k.NS, user, e.TS); wait > 0 {
		if read := a.readUpTo(k, user, m.thread); read >= a.from {
			r.wait, r.read = wait, read
			return nil, r
		}
	}
	note.Title, note.Body = m.describe(state, a.choices.Content, textsIn(a.choices.Lang))
	if a.choices.Content == ContentText {
		note.Message = m.form
	}
	note.Seq, note.TTL, note.Badge = e.Seq, a.timeToLive(e, a.cfg.Store.Now()), max(a.badge(), 1)
	return note, r
}

// findMessage returns the newest message of the job that still notifies its user, or nil.
func (a *attempt) findMessage(state *storage.Room) (*storage.Entry, *message) {
	store, k, user := a.cfg.Store, a.to.room, a.to.user
	mark, err := store.Mark(k, user)
	now := store.Now()
	notify := mark.Choices().At(state, now).EffectiveNotify(state)
	if err != nil || notify == command.NotifyNone {
		return nil, nil
	}
	for seq := a.seq; seq >= a.from && seq > mark.Read && a.seq-seq < lookBack; seq-- {
		e := feed.ReadableMessage(store, k, seq)
		if e == nil || !e.Message() || e.User == user || a.timeToLive(e, now) <= 0 || a.choices.Silent(time.UnixMilli(e.TS)) {
			continue
		}
		if _, isNews := feed.IsNews(store, k, user, e); !isNews || a.isErased(k.NS, e.User) {
			continue
		}
		m := a.currentMessage(k, e)
		if m == nil || !m.notifies || m.thread != 0 && a.readUpTo(k, user, m.thread) >= seq {
			continue
		}
		if notify == command.NotifyAll || slices.Contains(a.mentionedBy(k, m), user) {
			return e, m
		}
	}
	return nil, nil
}

// parsedMessage is a message after one of its edits.
type parsedMessage struct {
	room      storage.RoomKey
	seq, edit uint64
	message   message
}

// currentMessage returns a message after its newest edit, or nil if the store fails. The recipients of a large message
// share one parse.
func (s *Sender) currentMessage(k storage.RoomKey, e *storage.Entry) *message {
	fold, err := s.cfg.Store.Fold(k, e.Seq)
	if err != nil {
		return nil
	}
	var editSeq uint64
	if n := len(fold.Edits); n > 0 {
		editSeq = fold.Edits[n-1]
	}
	if p := s.large.Load(); p != nil && p.room == k && p.seq == e.Seq && p.edit == editSeq {
		return &p.message
	}
	edit, err := s.cfg.Store.EditOf(k, &fold)
	if err != nil {
		return nil
	}
	form := calls.CurrentForm(e, &fold, edit)
	p := &parsedMessage{room: k, seq: e.Seq, edit: editSeq, message: parseMessage(form)}
	if len(form) > largeMessage {
		s.large.Store(p)
	} else {
		p.message.form = form
	}
	return &p.message
}

// readUpTo returns a member's read mark in a room, or their mark in a thread if that is higher; thread 0 = none.
func (s *Sender) readUpTo(k storage.RoomKey, user string, thread uint64) uint64 {
	mark, _ := s.cfg.Store.Mark(k, user) // a broken store is logged elsewhere
	if thread == 0 {
		return mark.Read
	}
	threads, _ := s.cfg.Store.ThreadMarks(k, user)
	return max(mark.Read, threads.ReadIn(thread))
}

// isErased reports whether a writer was deleted. Their entries are rewritten only later.
func (s *Sender) isErased(ns, writer string) bool {
	u, err := s.cfg.Store.User(ns, writer)
	return err != nil || writer == storage.DeletedUser || u != nil && u.Deleted != ""
}

func (s *Sender) isActive(ns, user string) bool {
	u, err := s.cfg.Store.User(ns, user)
	return err == nil && (u == nil || u.InactiveReason() == "")
}

// badge returns the number for the icon of the user's app. After an error of the store it may be too low.
func (a *attempt) badge() int {
	return int(a.cfg.Service.recentBadge(a.userKey()))
}

func (a *attempt) userKey() storage.UserKey {
	return storage.UserKey{NS: a.to.room.NS, User: a.to.user}
}
