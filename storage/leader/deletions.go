package leader

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// Deletions completes the deletion of users and large rooms, on the leader. It ends memberships and removes the user's name from
// entries and other records, page by page. Apply stores the progress of each deletion, so that a new leader continues there. Repeating a
// page changes nothing.
type Deletions struct {
	Store   *storage.Store
	Log     command.Log
	Cluster Cluster
	Logger  *slog.Logger
	Every   time.Duration // between checks without a change; 0 = one minute
}

// Bounds of the work between two pages of a deletion.
const (
	deletionsAtOnce = 16
	readEntries     = 1000
	readBytes       = 1 << 20
	readPages       = 64 // pages without entries of the user before the progress is committed
)

var (
	errNotLeader = errors.New("this node is not the leader, or the log does not answer")
	errRefused   = errors.New("a page was refused") // another deletion of the user has begun, for example
)

// Run works while this node is the leader, until ctx ends.
func (d *Deletions) Run(ctx context.Context) {
	every := d.Every
	if every == 0 {
		every = defaultEvery
	}
	var running sync.WaitGroup
	for _, work := range []func(context.Context){d.work, d.workOnRooms, d.workOnMessages, d.publishDeletions} {
		running.Go(func() {
			runOnLeader(ctx, d.Store, d.Cluster, func(ch *storage.Changes) bool { return ch.Deletions }, func(ctx context.Context) time.Duration {
				work(ctx)
				return every
			})
		})
	}
	running.Go(func() {
		concerns := func(ch *storage.Changes) bool { return len(ch.Released) > 0 || ch.Placed }
		runOnLeader(ctx, d.Store, d.Cluster, concerns, d.resume)
	})
	running.Go(func() {
		concerns := func(ch *storage.Changes) bool { return ch.Filling || ch.Placed }
		runOnLeader(ctx, d.Store, d.Cluster, concerns, d.fillChildren)
	})
	running.Wait()
}

// resume continues the deletions that have waited for a hold.
func (d *Deletions) resume(ctx context.Context) time.Duration {
	pause := never
	err := d.Store.ResumableDeletions(ctx, func(cmd *command.ResumeDeletion) error {
		err := d.propose(ctx, cmd)
		if errors.Is(err, errRefused) { // The namespace is paused, or its new cluster continues the deletion.
			pause, err = defaultEvery, nil
		}
		return err
	})
	if err != nil && !errors.Is(err, errNotLeader) && ctx.Err() == nil {
		d.Logger.Error("continue the deletions that have waited for a hold", "err", err)
	}
	if err != nil {
		return defaultEvery
	}
	return pause
}

// loggedRooms limits the rooms in the audit line of a deletion that waits.
const loggedRooms = 20

// logEnd writes the audit line of a deletion whose pages are done.
func (d *Deletions) logEnd(del *storage.Deletion) {
	log := d.Logger.With("user", del.Key.NS+"/"+del.Key.User, "mode", del.Mode)
	if rooms, err := d.Store.SkippedRooms(del.Key, loggedRooms); err != nil {
		log.Error("read the rooms that a user's deletion has skipped", "err", err)
	} else if len(rooms) > 0 {
		log.Info("audit: a user's deletion waits for rooms on hold", "rooms", rooms)
	} else {
		log.Info("audit: a user's deletion is done")
	}
}

// isSuperseded reports whether another run has replaced that of a deletion.
func (d *Deletions) isSuperseded(del *storage.Deletion) bool {
	u, _ := d.Store.User(del.Key.NS, del.Key.User) // The caller then reports its own error.
	return u != nil && u.Deletion != nil && u.Deletion.Run != del.Run
}

// work carries out all pending deletions. A failed one is tried again at the next check and does not delay the rest.
func (d *Deletions) work(ctx context.Context) {
	failed := map[storage.UserKey]bool{}
	for ctx.Err() == nil {
		all, err := d.Store.Deletions(deletionsAtOnce + len(failed))
		if err != nil {
			d.Logger.Error("read deletions", "err", err)
			return
		}
		all = slices.DeleteFunc(all, func(del storage.Deletion) bool { return failed[del.Key] })
		if len(all) == 0 {
			return
		}
		for i := range all {
			switch err := d.carryOut(ctx, &all[i]); {
			case err == nil:
				d.logEnd(&all[i])
			case errors.Is(err, errNotLeader), ctx.Err() != nil:
				return
			case d.isSuperseded(&all[i]): // The next round finds the new run.
			case d.Store.Placement(all[i].Key.NS).State != command.NamespaceServed: // its new cluster continues the deletion
				failed[all[i].Key] = true
			default:
				d.Logger.Error("delete a user", "user", all[i].Key.NS+"/"+all[i].Key.User, "err", err)
				failed[all[i].Key] = true
			}
		}
	}
}

func (d *Deletions) carryOut(ctx context.Context, del *storage.Deletion) error {
	if del.To.Room == "" {
		for _, user := range []string{del.Key.User, command.PlainUser + del.Key.User} {
			if err := d.sessions(ctx, del.Key.NS, user); err != nil {
				return err
			}
		}
		if err := d.relations(ctx, del); err != nil {
			return err
		}
		if err := d.memberships(ctx, del); err != nil {
			return err
		}
	}
	if err := d.entries(ctx, del); err != nil {
		return err
	}
	if err := d.Store.RecordsNaming(ctx, del.Key, func(keys [][]byte) error {
		return d.propose(ctx, &command.ForgetUser{Key: del.Key, Run: del.Run, Keys: keys})
	}); err != nil {
		return err
	}
	if err := d.emptyRooms(ctx); err != nil { // they may have the user as a member
		return err
	}
	return d.propose(ctx, &command.DeletePage{Key: del.Key, Run: del.Run, Done: true})
}

// propose proposes a page and waits for its result.
func (d *Deletions) propose(ctx context.Context, cmd command.Command) error {
	if !d.Cluster.IsLeader() {
		return errNotLeader
	}
	r, err := command.Wait(ctx, d.Log, cmd)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return errNotLeader
	case r.Outcome != command.Done:
		return fmt.Errorf("%w: %v: %s", errRefused, r.Outcome, r.Detail)
	}
	return nil
}

// sessions ends the sessions that the deletion itself did not end.
func (d *Deletions) sessions(ctx context.Context, ns, user string) error {
	for {
		clients, err := d.Store.ClientsOf(ns, user, readEntries)
		if err != nil || len(clients) == 0 {
			return err
		}
		for _, c := range clients {
			id := storage.SessionID{NS: ns, User: user, Client: c}
			if err := d.propose(ctx, &command.Drop{Session: id}); err != nil {
				return err
			}
		}
	}
}

// relations deletes the contacts, requests and blocks that the deletion itself left. Each page waits for the outbox, so that
// the notifications of other users do not queue behind all of them.
func (d *Deletions) relations(ctx context.Context, del *storage.Deletion) error {
	for {
		if found, err := d.Store.HasRelations(del.Key); err != nil || !found {
			return err
		}
		if err := d.waitForOutbox(ctx); err != nil {
			return err
		}
		if err := d.propose(ctx, &command.DeletePage{Key: del.Key, Run: del.Run}); err != nil {
			return err
		}
	}
}

// memberships removes the user from all rooms. The outbox updates the user's room list, so memberships waits for
// pending updates first. A deleted user joins no more rooms.
func (d *Deletions) memberships(ctx context.Context, del *storage.Deletion) error {
	if err := d.waitForOutbox(ctx); err != nil {
		return err
	}
	page := func() *command.DeletePage { return &command.DeletePage{Key: del.Key, Run: del.Run} }
	for after := ""; ; {
		rooms, err := d.Store.UserRooms(del.Key.NS, del.Key.User, after, storage.MaxPageRooms)
		if err != nil || len(rooms) == 0 {
			return err
		}
		p := page()
		for _, r := range rooms {
			p.Leave = append(p.Leave, r.Room)
		}
		if err := d.propose(ctx, p); err != nil {
			return err
		}
		after = rooms[len(rooms)-1].Room
	}
}

// waitForOutbox waits until all current items of the outbox have been delivered.
func (d *Deletions) waitForOutbox(ctx context.Context) error {
	watch := d.Store.WatchFor(func(ch *storage.Changes) bool { return ch.FollowedUp || ch.Reset })
	defer watch.Close()
	last := d.Store.LastOutbox()
	for {
		if ok, err := d.Store.Delivered(last); ok || err != nil {
			return err
		}
		select {
		case <-watch.Wake():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// entries removes the user's name from the entries of all rooms, inboxes and broadcasts.
func (d *Deletions) entries(ctx context.Context, del *storage.Deletion) error {
	pagesRead := 0
	return d.Store.RoomsNaming(ctx, del.Key, func(k storage.RoomKey) error {
		switch {
		case k.Room < del.To.Room:
			return nil
		case k.Room == del.To.Room:
			return d.room(ctx, del, k, del.To.Seq+1, &pagesRead)
		}
		return d.room(ctx, del, k, 1, &pagesRead)
	})
}

// room removes the name from the entries of one room, beginning at from.
func (d *Deletions) room(ctx context.Context, del *storage.Deletion, k storage.RoomKey, from uint64, pagesRead *int) error {
	r, err := d.Store.Room(k)
	if err != nil || r == nil {
		return err
	}
	if isSkipped, err := d.Store.DeletionWaitsFor(del.Key, k.Room); isSkipped || err != nil {
		return err
	}
	if err := d.states(ctx, del, k, command.DeletedTo{Room: k.Room, Seq: from - 1}); err != nil {
		return err
	}
	head := r.Head.Seq // later entries are by other users, and the entries for leaving the room come earlier
	sections, err := d.Store.SectionsNaming(k, del.Key.User)
	for i := 0; i < len(sections) && err == nil; i++ {
		err = d.section(ctx, del, k, max(from, sections[i].From, r.Head.First), min(sections[i].To, head), pagesRead)
	}
	return err
}

// section removes the name from the entries from..to of a room.
func (d *Deletions) section(ctx context.Context, del *storage.Deletion, k storage.RoomKey, from, to uint64, pagesRead *int) error {
	for from <= to && ctx.Err() == nil {
		entries, err := d.Store.EntriesAsSent(k, from, to, readEntries, readBytes)
		if err != nil || len(entries) == 0 {
			return err
		}
		p := &command.DeletePage{Key: del.Key, Run: del.Run, Room: k.Room, To: command.DeletedTo{Room: k.Room}}
		for _, e := range entries {
			p.To.Seq = e.Seq
			if e.Concerns(k, del.Key.User) || e.Mentions(del.Key.User) || e.NamesAsStaff(del.Key.User) {
				if p.Entries = append(p.Entries, e.Seq); len(p.Entries) == storage.MaxPageEntries {
					break
				}
			}
		}
		from = p.To.Seq + 1
		if *pagesRead++; len(p.Entries) > 0 || *pagesRead >= readPages {
			*pagesRead = 0
			if err := d.propose(ctx, p); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// states removes the name from the states that the user set in a room, in pages.
func (d *Deletions) states(ctx context.Context, del *storage.Deletion, k storage.RoomKey, to command.DeletedTo) error {
	var names []string
	if err := d.Store.States(k, "", true, func(v storage.StateValue) bool {
		if v.ChangedBy(del.Key.User) {
			names = append(names, v.Key)
		}
		return true
	}); err != nil {
		return err
	}
	for page := range slices.Chunk(names, storage.MaxPageEntries) {
		p := &command.DeletePage{Key: del.Key, Run: del.Run, Room: k.Room, States: page, To: to}
		if err := d.propose(ctx, p); err != nil {
			return err
		}
	}
	return nil
}
