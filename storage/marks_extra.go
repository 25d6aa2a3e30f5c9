package storage

import (
	"encoding/binary"
	"slices"

	"github.com/madang-chat/madang/internal/wire"
	"github.com/madang-chat/madang/storage/command"
)

// markExtra is the part of a mark that most members do not have. It exists from level 3 on. It is immutable, because
// copies of the mark share it.
type markExtra struct {
	choices  Choices
	mentions []mention // unread, oldest first

	reminders []reminder // from level 5 on
}

// newMarkExtra returns nil if there is nothing to store.
func newMarkExtra(ch Choices, mentions []mention, reminders []reminder) *markExtra {
	x := markExtra{choices: ch}
	if len(mentions) > 0 {
		x.mentions = mentions
	}
	if len(reminders) > 0 {
		x.reminders = reminders
	}
	if x.mentions == nil && x.reminders == nil && ch == (Choices{}) {
		return nil
	}
	return &x
}

// HasExtra reports whether the member has any choice, unread mention or reminder.
func (m *Mark) HasExtra() bool { return m.extra != nil }

// Choices returns the member's choices as they are stored.
func (m *Mark) Choices() Choices {
	if m.extra == nil {
		return Choices{}
	}
	return m.extra.choices
}

func (m *Mark) mentions() []mention {
	if m.extra == nil {
		return nil
	}
	return m.extra.mentions
}

func (m *draftMark) setExtra(ch Choices, mentions []mention) {
	m.extra, m.changed = newMarkExtra(ch, mentions, m.reminders()), true
}

// extraAfterRead returns the extra of a mark that moves to a seq: without MarkedUnread, and without the mentions and
// reminders up to it. A mention that only its thread shows stays for threadMentionMs.
func (t *tx) extraAfterRead(d *draft, m *draftMark, seq uint64) *markExtra {
	if m.extra == nil {
		return nil
	}
	ch, unread := m.extra.choices, withoutMentions(m.extra.mentions, func(x mention) bool {
		return x.by <= seq && (!x.isOutside || x.hasExpired(t.now) || !t.isThreadShown(d, m.user, x.thread))
	})
	if len(unread) < len(m.extra.mentions) {
		t.recountInbox(d.key.NS, m.user)
	}
	end := t.now + threadMentionMs
	outlasts := func(x mention) bool { return x.by <= seq && (x.expiry == 0 || x.expiry > end) }
	if slices.ContainsFunc(unread, outlasts) {
		unread = slices.Clone(unread)
		for i := range unread {
			if outlasts(unread[i]) {
				unread[i].expiry = end
			}
		}
		t.changeRow(d, m.user) // clients expect that the mark has cleared them
	}
	reminders := withoutReminders(m.extra.reminders, func(r reminder) bool { return r.seq <= seq })
	if !ch.MarkedUnread && slices.Equal(unread, m.extra.mentions) && len(reminders) == len(m.extra.reminders) {
		return m.extra
	}
	ch.MarkedUnread = false
	return newMarkExtra(ch, unread, reminders)
}

// Flags of a stored markExtra.
const (
	extraArchived = 1 << iota
	extraMarkedUnread
	extraThreads    // each mention ends with its thread, doubled, plus 1 for isOutside; from level 4 on
	extraReminders  // the reminders follow the mentions: their number, and the webhook and the seq of each
	extraFlagsKnown = 1<<iota - 1
)

// appendTo appends the stored form as uvarints: flags, the other choices, the number of mentions, and the mentions.
func (x *markExtra) appendTo(b []byte) []byte {
	ch := &x.choices
	flags := countIf(ch.Archived)*extraArchived | countIf(ch.MarkedUnread)*extraMarkedUnread
	hasThreads := slices.ContainsFunc(x.mentions, func(m mention) bool { return m.thread != 0 })
	flags |= countIf(hasThreads)*extraThreads | countIf(len(x.reminders) > 0)*extraReminders
	for _, v := range [...]uint64{flags, uint64(ch.Notify), uint64(ch.NotifyUntil), uint64(ch.PinnedAt), ch.HiddenBefore, uint64(len(x.mentions))} {
		b = binary.AppendUvarint(b, v)
	}
	for _, m := range x.mentions {
		for _, v := range [...]uint64{m.seq, m.by - m.seq, uint64(m.expiry)} {
			b = binary.AppendUvarint(b, v)
		}
		if hasThreads {
			b = binary.AppendUvarint(b, m.thread<<1|countIf(m.isOutside))
		}
	}
	if len(x.reminders) > 0 {
		b = binary.AppendUvarint(b, uint64(len(x.reminders)))
	}
	for _, r := range x.reminders {
		b = binary.AppendUvarint(wire.AppendSized(b, r.hook), r.seq)
	}
	return b
}

func readMarkExtra(r *wire.Reader) *markExtra {
	flags, notify := r.Uvarint(), r.Uvarint()
	ch := Choices{
		Notify: command.Notify(notify), NotifyUntil: int64(r.Uvarint()), PinnedAt: int64(r.Uvarint()), HiddenBefore: r.Uvarint(),
		Archived: flags&extraArchived != 0, MarkedUnread: flags&extraMarkedUnread != 0,
	}
	n := r.Uvarint()
	if flags&^extraFlagsKnown != 0 || notify > uint64(command.NotifyNone) || n > maxUnreadMentions {
		r.Bad = true
		return nil
	}
	mentions := make([]mention, n)
	for i := range mentions {
		seq := r.Uvarint()
		mentions[i] = mention{seq: seq, by: seq + r.Uvarint(), expiry: int64(r.Uvarint())}
		if flags&extraThreads != 0 {
			v := r.Uvarint()
			mentions[i].thread, mentions[i].isOutside = v>>1, v&1 != 0
		}
	}
	var reminders []reminder
	if flags&extraReminders != 0 {
		for n := r.Uvarint(); n > 0 && !r.Bad; n-- {
			reminders = append(reminders, reminder{hook: string(r.Sized()), seq: r.Uvarint()})
		}
	}
	return newMarkExtra(ch, mentions, reminders)
}
