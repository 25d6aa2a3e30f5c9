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
}

// newMarkExtra returns nil if there is nothing to store.
func newMarkExtra(ch Choices, mentions []mention) *markExtra {
	switch {
	case len(mentions) > 0:
		return &markExtra{ch, mentions}
	case ch != Choices{}:
		return &markExtra{choices: ch}
	}
	return nil
}

// HasExtra reports whether the member has any choice or unread mention.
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
	m.extra, m.changed = newMarkExtra(ch, mentions), true
}

// extraAfterRead returns the extra of a mark that moves to a seq: without MarkedUnread, and without the mentions up to it.
// A mention that only its thread shows stays for threadMentionMs.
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
	if !ch.MarkedUnread && slices.Equal(unread, m.extra.mentions) {
		return m.extra
	}
	ch.MarkedUnread = false
	return newMarkExtra(ch, unread)
}

// Flags of a stored markExtra.
const (
	extraArchived = 1 << iota
	extraMarkedUnread
	extraThreads    // each mention ends with its thread, doubled, plus 1 for isOutside; from level 4 on
	extraFlagsKnown = 1<<iota - 1
)

// appendTo appends the stored form as uvarints: flags, the other choices, the number of mentions, and the mentions.
func (x *markExtra) appendTo(b []byte) []byte {
	ch := &x.choices
	flags := countIf(ch.Archived)*extraArchived | countIf(ch.MarkedUnread)*extraMarkedUnread
	hasThreads := slices.ContainsFunc(x.mentions, func(m mention) bool { return m.thread != 0 })
	flags |= countIf(hasThreads) * extraThreads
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
	return newMarkExtra(ch, mentions)
}
