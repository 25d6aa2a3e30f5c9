package support

import (
	"context"
	"errors"
	"math"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/madang-chat/madang/hooks/access"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	backlogPage = 256         // conversations of the backlog in one round, so that a change waits only for these
	longestWait = time.Minute // between two reads of the log time, which can jump
)

// ids is a set of conversations.
type ids map[string]struct{}

// news is what has changed in a desk since the last round.
type news struct {
	conversations ids
	isTeam        bool     // the room desk, its state or a user
	isAll         bool     // any conversation may be affected
	deleted       []string // users whose deletion may have begun
}

// term is the memory of the job while this node leads. It only says which conversations to compare, and when.
type term struct {
	*Job

	mu   sync.Mutex
	news news

	situation situation
	notes     noteIndex
	mail      *mailQueue
	tickets   map[string]ticket
	named     map[string]bool  // users whose deletion concerns a compared conversation
	backlog   ids              // to compare when no change waits
	due       map[string]int64 // log times of the next comparisons
	nextDue   int64            // not after any of them
}

// runTerm runs rounds until ctx ends or the room desk needs a repair.
func runTerm(ctx context.Context, j *Job) error {
	t := &term{
		Job: j, news: news{conversations: ids{}, isTeam: true, isAll: true}, situation: situation{ns: j.Desk.Namespace},
		tickets: map[string]ticket{}, named: map[string]bool{}, backlog: ids{}, due: map[string]int64{}, nextDue: math.MaxInt64, mail: newMailQueue(j),
	}
	ctx, cancel := context.WithCancel(ctx)
	var mailing sync.WaitGroup
	defer mailing.Wait()
	defer cancel()
	mailing.Go(func() { t.mail.run(ctx) })
	watch := j.Store.WatchFor(t.collect)
	defer watch.Close()
	for ctx.Err() == nil {
		if room, err := j.Store.Room(deskRoomOf(j.Desk.Namespace)); err != nil || !isDeskIntact(room) {
			return err
		}
		changed, err := t.takeWork(ctx)
		if err != nil {
			return err
		}
		if len(changed) > 0 {
			t.runRound(ctx, changed)
			continue
		}
		select {
		case <-ctx.Done():
		case <-watch.Wake():
		case <-time.After(time.Duration(min(t.nextDue-t.Leader.LogTime(), longestWait.Milliseconds())) * time.Millisecond):
		}
	}
	return nil
}

// collect notes the changes of a batch that concern the desk, and reports whether there are any. Apply calls it.
func (t *term) collect(c *storage.Changes) (isNews bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	note := func(name, prefix string) bool {
		id, ok := strings.CutPrefix(name, prefix)
		if ok {
			t.news.conversations[strings.Clone(id)] = struct{}{}
		}
		return ok
	}
	n, ns := &t.news, t.Desk.Namespace
	for k, change := range c.Rooms {
		if k.NS == ns && !note(k.Room, access.TalkPrefix) && k.Room == access.DeskRoom && (change.Access || change.Settings) {
			n.isTeam = true
		}
	}
	for k := range c.States {
		if k.Room.NS == ns && !note(k.Room.Room, access.TalkPrefix) && k.Room.Room == access.DeskRoom && !note(k.Key, ticketPrefix) {
			n.isTeam = true
		}
		if k.Room == mailRoomOf(ns) && strings.HasPrefix(k.Key, unsubscribedKey("")) { // the key names no conversation
			n.isAll = true
		}
	}
	for k := range c.Users {
		if k.NS == ns && !note(k.User, access.VisitorPrefix) {
			n.isTeam = true
		}
		if k.NS == ns && c.Deletions {
			n.deleted = append(n.deleted, strings.Clone(k.User))
		}
	}
	if c.Reset || slices.Contains(c.Dropped, ns) { // without the room desk, the term ends
		n.isTeam, n.isAll = true, true
	}
	return n.isTeam || n.isAll || len(n.conversations) > 0
}

// takeWork returns the conversations of the next round: those that have changed or are due, and a page of the backlog.
func (t *term) takeWork(ctx context.Context) (ids, error) {
	t.mu.Lock()
	n := t.news
	t.news = news{conversations: ids{}}
	t.mu.Unlock()
	s, work := &t.situation, n.conversations
	s.now, s.isHeld = t.Leader.LogTime(), t.Leader.DestructionHeld()
	if keep := t.Keep(); keep != s.keep {
		s.keep, n.isAll = keep, true
	}
	if n.isTeam {
		if err := t.forgetDeleted(ctx); err != nil {
			return nil, err
		}
		team, err := readTeam(t.Store, s.ns)
		if err != nil {
			return nil, err
		}
		if !reflect.DeepEqual(team, s.team) {
			s.team = team
			for id := range t.tickets {
				work[id] = struct{}{}
			}
		}
	}
	if n.isAll || slices.ContainsFunc(n.deleted, func(user string) bool { return t.named[user] }) {
		if err := t.findAll(work); err != nil {
			return nil, err
		}
	}
	t.takeDue(work)
	left := backlogPage
	for id := range t.backlog {
		if left--; left < 0 {
			break
		}
		work[id] = struct{}{}
	}
	return work, nil
}

// forgetDeleted removes deleted users from the duty and the settings. The change that outdates a step causes another try.
func (t *term) forgetDeleted(ctx context.Context) error {
	steps, err := planForgetting(t.Store, t.Desk.Namespace)
	if err == nil {
		err = t.commitAll(ctx, steps)
	}
	if errors.Is(err, errOutdated) {
		return nil
	}
	return err
}

// findAll adds all tickets to work, and all rooms of conversations to the backlog.
func (t *term) findAll(work ids) error {
	ns := t.Desk.Namespace
	rooms, err := t.Store.RoomIDs(ns, access.TalkPrefix, math.MaxInt32)
	if err != nil {
		return err
	}
	for _, room := range rooms {
		if id, ok := strings.CutPrefix(room, access.TalkPrefix); ok {
			t.backlog[id] = struct{}{}
		}
	}
	return eachTicket(t.Store, ns, func(id string, _ storage.StateValue) { work[id] = struct{}{} })
}

func (t *term) takeDue(work ids) {
	if t.situation.now < t.nextDue {
		return
	}
	t.nextDue = math.MaxInt64
	for id, at := range t.due {
		if at <= t.situation.now {
			work[id] = struct{}{}
		} else {
			t.nextDue = min(t.nextDue, at)
		}
	}
}

func (t *term) schedule(id string, at int64) {
	if at == 0 {
		delete(t.due, id)
		return
	}
	t.due[id], t.nextDue = at, min(t.nextDue, at)
}

// runRound plans for some conversations, and commits the plans at the same time. Each committed step is a change, so the next
// round compares its conversation again. The same holds for the change that makes a step fail with errOutdated.
func (t *term) runRound(ctx context.Context, work ids) {
	var read []*conversation
	failed := map[string]error{}
	for id := range work {
		delete(t.backlog, id)
		delete(t.due, id)
		c, err := readConversation(t.Store, &t.situation, id)
		if err == nil && t.situation.mustErase(c) {
			c.notes, err = t.notes.find(t.Store, t.situation.ns, id)
		}
		if err == nil {
			read = append(read, c)
			t.named[c.status.value.Operator.ID], t.named[c.ticket.value.Bot] = true, true
			if c.customerUser != visitorOf(id) {
				t.named[c.customerUser] = true
			}
		} else if !errors.Is(err, errForeignRoom) {
			failed[id] = err
		}
	}
	t.updateQueue(read)
	t.mail.add(read, t.situation.team)
	errs := make([]error, len(read))
	var running sync.WaitGroup
	for i, c := range read {
		steps, due := plan(&t.situation, c)
		if t.schedule(c.id, due); len(steps) > 0 {
			running.Go(func() { errs[i] = t.commitAll(ctx, steps) })
		}
	}
	running.Wait()
	for i, err := range errs {
		if err != nil {
			failed[read[i].id] = err
		}
	}
	isLogged := ctx.Err() != nil
	for id, err := range failed {
		t.schedule(id, t.Leader.LogTime()+retryPause.Milliseconds())
		if !isLogged && !errors.Is(err, errOutdated) {
			isLogged = true
			t.Logger.Warn("cannot update a ticket; trying again", "desk", t.Desk.Namespace, "conversation", id, "err", err)
		}
	}
}

func (t *term) commitAll(ctx context.Context, steps []command.Command) error {
	for _, step := range steps {
		if err := t.commit(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

// updateQueue notes the tickets of conversations that were just read. It adds those whose place has changed to the backlog.
func (t *term) updateQueue(read []*conversation) {
	isMoved := false
	for _, c := range read {
		was, is := t.tickets[c.id], c.ticket.value
		isMoved = isMoved || was.Status != is.Status || was.Queued != is.Queued
		if t.tickets[c.id] = is; c.ticket.ver == 0 {
			delete(t.tickets, c.id)
		}
	}
	if !isMoved {
		return
	}
	var queue []waiter
	for id, ticket := range t.tickets {
		if ticket.Status == statusWaiting {
			queue = append(queue, waiter{ticket.Queued, id})
		}
	}
	slices.SortFunc(queue, compareWaiters)
	for i, w := range queue {
		if was := t.situation.queue; i >= len(was) || was[i] != w {
			t.backlog[w.id] = struct{}{}
		}
	}
	t.situation.queue = queue
}
