package unread

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/madang-chat/madang/hooks/feed"
	"github.com/madang-chat/madang/internal/clock"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

const (
	// A pass begins a tenth of unread_after late, within these bounds. Rooms that become due meanwhile share its events.
	minGather, maxGather = time.Second, time.Minute

	maxSleep   = 30 * time.Second
	retryPause = time.Second
	maxRooms   = 100_000 // of one pass
	maxPlanned = 200_000 // rooms, over all users, that wait in memory for their commands

	// maxBehind is the number of later items that makes a message due at once. The feed would soon drop it.
	maxBehind = feed.KeepItems * 3 / 4
)

// span is a run of a room's entries that are due.
type span struct {
	from, to uint64 // seqs
	item     uint64 // feed item of from
}

// planner turns due messages into reminders, while this node leads. Run owns all fields but position.
type planner struct {
	*Reminders

	next     uint64 // next feed item to read
	due      map[storage.RoomKey]span
	position atomic.Uint64
}

func (r *Reminders) newPlanner(position uint64) feed.Reader {
	p := &planner{Reminders: r, next: position + 1, due: map[storage.RoomKey]span{}}
	p.position.Store(position)
	return p
}

// Progress returns the item before the oldest message whose reminders are not committed.
func (p *planner) Progress() command.HookPosition {
	return command.HookPosition{Name: feed.UnreadPrefix + p.Hook, Pos: p.position.Load()}
}

// Run makes passes until ctx ends. New messages do not wake it.
func (p *planner) Run(ctx context.Context) {
	for ctx.Err() == nil {
		wait, err := p.readDue()
		if err == nil {
			err = p.planDue(ctx)
		}
		if err != nil && ctx.Err() == nil {
			p.Logger.Warn("cannot plan reminders of unread messages; trying again", "webhook", p.Hook, "err", err)
		}
		oldest := p.next
		for _, s := range p.due {
			oldest = min(oldest, s.item)
		}
		p.position.Store(oldest - 1)
		if err != nil || len(p.due) > 0 {
			wait = retryPause
		}
		clock.Sleep(ctx, min(wait, maxSleep))
	}
}

// readDue adds the messages that are due to p.due. It returns the time until the next pass.
func (p *planner) readDue() (wait time.Duration, err error) {
	first, next, _ := p.Store.Feed()
	if p.next < first {
		p.Logger.Warn("messages have left the feed before their reminders", "webhook", p.Hook, "events", first-p.next)
		p.next = first
	}
	gather := min(max(p.After/10, minGather), maxGather)
	now, minAge := p.Store.Now(), p.After+gather
	for p.next < next {
		if len(p.due) >= maxRooms {
			return 0, nil
		}
		items, err := p.Store.FeedItems(p.next, feed.Page)
		if err != nil {
			return 0, err
		}
		if len(items) == 0 { // trimmed since, or skipped by a restore
			p.next = next
		}
		for i := range items {
			it := &items[i]
			if p.mayNotify(it) {
				age := time.Duration(now-it.At) * time.Millisecond
				isAhead := age < -time.Minute // Log time was corrected since.
				if age < minAge && !isAhead && it.ID+maxBehind >= next {
					return p.After + gather - age, nil
				}
				minAge = p.After
				p.addDue(it)
			}
			p.next = it.ID + 1
		}
	}
	return p.After, nil
}

// mayNotify reports whether an item is a message, a handover, or an edit, which can add a mention or end a stream.
func (p *planner) mayNotify(it *storage.FeedItem) bool {
	isEdit := it.Type == storage.TypeEdit && it.Only == ""
	isHandover := it.Only == storage.HandoverHook
	return (isEdit || isHandover || feed.IsMessage(it)) && p.WantsRoom(it.Room.NS, it.Room.Room)
}

func (p *planner) addDue(it *storage.FeedItem) {
	s, isKnown := p.due[it.Room]
	if !isKnown {
		s = span{from: it.Seq, item: it.ID}
	}
	if it.Only == storage.HandoverHook {
		s.from = min(s.from, max(it.Seq, storage.HandoverEntries+1)-storage.HandoverEntries)
	}
	s.to = it.Seq
	p.due[it.Room] = s
}

// planDue commits the reminders for p.due, and removes the rooms that are done. Those of a paused namespace stay, since
// its move may fail.
func (p *planner) planDue(ctx context.Context) error {
	byNamespace := map[string][]storage.RoomKey{}
	for k := range p.due {
		byNamespace[k.NS] = append(byNamespace[k.NS], k)
	}
	for ns, rooms := range byNamespace {
		switch place := p.Store.Placement(ns); {
		case place.IsServed():
			if err := p.planRooms(ctx, ns, rooms); err != nil {
				return err
			}
		case !place.IsGone():
			continue
		}
		for _, k := range rooms {
			delete(p.due, k)
		}
	}
	return nil
}

// planRooms commits the reminders for rooms of one namespace. The oldest message comes first in an event.
func (p *planner) planRooms(ctx context.Context, ns string, rooms []storage.RoomKey) error {
	slices.SortFunc(rooms, func(a, b storage.RoomKey) int { return cmp.Compare(p.due[a].item, p.due[b].item) })
	byUser, ended, planned := roomsByUser{}, roomsByUser{}, 0
	for i, k := range rooms {
		err := p.findReminded(k, p.due[k], func(m waitingMember, room command.RemindedRoom) {
			if m.earlier.message != 0 {
				ended[m.user] = append(ended[m.user], command.RemindedRoom{Room: k.Room, Message: m.earlier.message})
			}
			byUser[m.user] = append(byUser[m.user], room)
			planned++
		})
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if planned >= maxPlanned || i == len(rooms)-1 {
			if err := p.commitAll(ctx, command.Remind{NS: ns, Hook: p.Hook, IsUndo: true}, ended); err != nil {
				return err
			}
			if err := p.commitAll(ctx, command.Remind{NS: ns, Hook: p.Hook}, byUser); err != nil {
				return err
			}
			clear(ended)
			clear(byUser)
			planned = 0
		}
	}
	return nil
}

type roomsByUser map[string][]command.RemindedRoom

// commitAll commits copies of page, each with some users. The rooms of a user stay together if they fit into one.
func (p *planner) commitAll(ctx context.Context, page command.Remind, byUser roomsByUser) error {
	size := 0
	for _, user := range slices.Sorted(maps.Keys(byUser)) {
		for rooms := range slices.Chunk(byUser[user], command.MaxRemindedRooms) {
			if size+len(rooms) > command.MaxRemindedRooms {
				full := page
				if err := p.commit(ctx, &full); err != nil {
					return err
				}
				page.Users, size = nil, 0
			}
			page.Users, size = append(page.Users, command.Reminder{User: user, Rooms: rooms}), size+len(rooms)
		}
	}
	if size == 0 {
		return nil
	}
	return p.commit(ctx, &page)
}
