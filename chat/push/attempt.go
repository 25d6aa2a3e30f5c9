package push

import (
	"context"
	"time"

	"github.com/madang-chat/madang/chat/push/provider"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/protocol/topic"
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
	shows   *shownPush // after the note was sent; nil for a clear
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
	if a.choices, err = service.ChoicesOf(k.NS, a.to.user); err != nil {
		return result{answer: skipped}
	}
	note := &provider.Note{Clear: a.to.isClear, Namespace: k.NS, User: a.to.user, Room: k.Room, Seq: a.seq, TTL: service.Settings().TTL}
	note.TagKey = a.cfg.TagKey(k.NS)
	_, _, isDirect := topic.SplitDirect(k.Room) // its name has both users, which FCM and APNs could read
	note.HidesRoom = !k.IsRoom() || isDirect && a.choices.Content == ContentNone && takesClears(p)
	r := result{answer: skipped}
	if !a.fill(note, &r) {
		if !note.Clear && r.wait == 0 {
			a.shown.suspect(k, a.to.user) // the job may have been the one for its edit
			a.badges.suspect(a.to.userKey(), mayBeHigher)
		}
		return r
	}
	if takesClears(p) { // before the request, so that a change meanwhile is noticed
		a.badges.set(&a.to, note.Badge, a.now())
	}
	if r.answer = p.Send(ctx, token.Token, token.At, note); r.answer.Status != provider.Sent && takesClears(p) {
		a.badges.set(&a.to, unknownBadge, -badgePause)
	}
	if ctx.Err() != nil { // the next leader repeats the job
		return result{answer: skipped}
	}
	service.Count(p.Name(), r.answer)
	a.failures.record(a.host, r.answer)
	switch r.answer.Status {
	case provider.Sent:
		if a.shows != nil {
			a.shown.add(a.shows)
		}
	case provider.Suspend:
		a.suspended.add(k.NS, token)
	case provider.Dead:
		service.Drop(ctx, k.NS, a.to.user, *token)
	}
	return r
}

// fill completes a note, and reports whether it is to be sent. If not, r says what becomes of the job.
func (a *attempt) fill(note *provider.Note, r *result) bool {
	switch {
	case note.Clear:
		return a.fillClear(note, r)
	case a.choices.Silent(clock.Now()):
		return false
	case !a.to.room.IsRoom():
		return a.fillRequest(note)
	}
	return a.fillMessage(note, r)
}

func (a *attempt) fillClear(note *provider.Note, r *result) bool {
	user := a.to.userKey()
	if !a.isActive(user.NS, user.User) {
		return false
	}
	if a.shown.find(a.to.room, user.User) != nil { // a newer push has replaced the notification
		a.badges.suspect(user, mayBeLower|mayBeHigher)
		return false
	}
	a.cfg.Service.badges.Delete(user) // no later push would correct a badge that is too high
	note.Badge = a.badge(a.shown.hasMessage(user))
	if note.Room != "" {
		return true
	}
	last := a.badges.get(&a.to)
	if note.Badge > last.badge {
		r.wait = max(last.at+badgePause-a.now(), 0)
	}
	return note.Badge != last.badge && r.wait == 0
}

func (a *attempt) fillMessage(note *provider.Note, r *result) bool {
	k, user := a.to.room, a.to.user
	state, err := a.cfg.Store.Room(k)
	if state == nil || err != nil {
		return false
	}
	by, m := a.findMessage(state, user, a.choices, a.from, a.seq)
	if m.message == nil {
		return false
	}
	if wait := a.readingTime(k.NS, user, by.TS); wait > 0 {
		if read := a.readUpTo(k, user, m.thread); read >= a.from {
			r.wait, r.read = wait, min(read, by.Seq-1)
			return false
		}
	}
	a.shows = &shownPush{room: k, user: user, seq: m.entry.Seq, by: by.Seq}
	note.Title, note.Body = m.describe(state, a.choices.Content, a.choices.Lang)
	if a.choices.Content == ContentText {
		note.Message, a.shows.text = m.form, m.version()
	}
	if old := a.shown.find(k, user); old != nil && old.by == by.Seq {
		if a.shows.edits = old.edits; old.text != a.shows.text {
			a.shows.edits++
		}
	}
	note.Seq, note.TTL, note.Badge, note.IsEdit = m.entry.Seq, a.timeToLive(by, a.cfg.Store.Now()), a.badge(true), a.shows.edits > 0
	return true
}

// badge returns the number for the icon of the user's app, at least 1 beside a message. After an error of the store it may be
// too low.
func (a *attempt) badge(showsMessage bool) int {
	badge := int(a.cfg.Service.recentBadge(a.to.userKey()))
	if showsMessage {
		return max(badge, 1)
	}
	return badge
}
