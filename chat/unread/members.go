package unread

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/madang-chat/madang/chat/push"
	"github.com/madang-chat/madang/protocol/topic"
	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// maxTries limits the messages of a span that are checked for one member.
const maxTries = 32

// waitingMember is a member who may need a reminder.
type waitingMember struct {
	user    string
	isAtAll bool   // every message notifies them
	from    uint64 // first entry that can notify them
	earlier earlierReminder
}

// findReminded calls add for each member whom a span notifies, unless an earlier reminder still holds. It scans the
// members only if the room's default is all or the whole room is mentioned, and then once for the span.
func (r *Reminders) findReminded(k storage.RoomKey, due span, add func(waitingMember, command.RemindedRoom)) error {
	room, err := r.Store.Room(k)
	if room == nil {
		return err
	}
	isAtAll := storage.Choices{}.EffectiveNotify(room) == command.NotifyAll
	var waiting []waitingMember
	if isAtAll { // most rooms have been read, and then their messages need no parsing
		waiting, err = r.waitingMembers(room, due)
		if len(waiting) == 0 {
			return err
		}
	}
	all, byUser, err := r.Push.Candidates(k, due.from, due.to)
	forAll := byUser[command.Everybody]
	if err == nil && !isAtAll && len(forAll) > 0 {
		waiting, err = r.waitingMembers(room, due)
	} else if err == nil && !isAtAll {
		waiting, err = r.waitingListeners(room, due, slices.Collect(maps.Keys(byUser)))
	}
	if err != nil {
		return err
	}
	for _, m := range waiting {
		var n *push.Notice
		if m.isAtAll {
			n = r.newestNotice(room, m, all)
		}
		if n == nil {
			own := slices.Concat(byUser[m.user], forAll)
			slices.SortFunc(own, func(a, b push.Candidate) int { return cmp.Compare(a.Seq, b.Seq) })
			n = r.newestNotice(room, m, own)
		}
		if n != nil && m.earlier.givesWayTo(n.Message) {
			add(m, command.RemindedRoom{Room: k.Room, Message: n.Message.Seq, Entry: n.By})
		}
	}
	return nil
}

// waitingMembers returns the waiting ones among all members.
func (r *Reminders) waitingMembers(room *storage.Room, due span) ([]waitingMember, error) {
	if one, two, isDirect := topic.SplitDirect(room.Key.Room); isDirect {
		return r.waitingAmong(room, due, []string{one, two})
	}
	users, err := r.Store.UsersInRoom(room.Key)
	if err != nil {
		return nil, err
	}
	return r.waitingAmong(room, due, users)
}

// waitingListeners returns the waiting ones among the addressed users and the members who have chosen all.
func (r *Reminders) waitingListeners(room *storage.Room, due span, addressed []string) ([]waitingMember, error) {
	users, err := r.Store.MembersAtAll(room.Key, "", math.MaxInt)
	if err != nil {
		return nil, err
	}
	users = append(users, addressed...)
	slices.Sort(users)
	return r.waitingAmong(room, due, slices.Compact(users))
}

// waitingAmong returns the users who have not read a span, have not muted the room, and may get a reminder. It
// leaves out services.
func (r *Reminders) waitingAmong(room *storage.Room, due span, users []string) (waiting []waitingMember, err error) {
	now, messages := r.Store.Now(), map[uint64]*storage.Entry{}
	for _, user := range users {
		mark, err := r.Store.Mark(room.Key, user)
		if err != nil {
			return nil, err
		}
		from := mark.Read + 1
		if mark.Mentions(room, now) > 0 { // a mention in a thread outlasts the mark
			from = 1
		}
		notify := mark.Choices().At(room, now).EffectiveNotify(room)
		if from > due.to || notify == command.NotifyNone || topic.IsService(user) {
			continue
		}
		m := waitingMember{user: user, isAtAll: notify == command.NotifyAll, from: from}
		if m.earlier, err = r.readEarlier(room.Key, user, mark.RemindedOf(r.Hook), messages); err != nil {
			return nil, err
		}
		if m.earlier.holdsUntil <= now {
			waiting = append(waiting, m)
		}
	}
	return waiting, nil
}

// newestNotice returns the newest of the candidates that notifies a member, or nil.
func (r *Reminders) newestNotice(room *storage.Room, m waitingMember, candidates []push.Candidate) *push.Notice {
	if r.IsLockedOut(room.Key.NS, m.user) {
		return nil
	}
	tries := 0
	for _, c := range slices.Backward(candidates) {
		if c.Seq < m.from || tries == maxTries {
			break
		}
		if isBlocked, _ := r.Store.Blocked(room.Key.NS, m.user, c.Writer); isBlocked || c.Writer == m.user {
			continue // without a try, so that a blocked writer cannot hide the messages of others
		}
		if n := r.Push.FindNotice(room, m.user, c.Seq, c.Seq, math.MaxInt64); n != nil {
			return n
		}
		tries++
	}
	return nil
}
