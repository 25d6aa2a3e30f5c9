package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// Types of entries that change an earlier message (Append.Target). They are normal entries of the log. Their effect is
// also stored with the message, as its fold, so that clients can show a page of messages without the entries after it.
const (
	TypeEdit     = "edit"
	TypeReaction = "reaction"
)

// Limits of the fold of one message.
const (
	maxEmojis = 50  // different reactions
	maxEdits  = 100 // edits; a delete must find and replace each of them
)

// Fold has the edits, reactions and replies of a message.
type Fold struct {
	Seq       uint64     `cbor:"-"`
	Edits     []uint64   `cbor:"1,keyasint,omitempty"` // seqs of the edits; the newest edit has the current content
	Reactions []Reaction `cbor:"4,keyasint,omitempty"` // in the order of their first use
	Replies   uint64     `cbor:"5,keyasint,omitempty"`

	// The newest edits that have mentions and meta; 0 = those of the message hold. From level 3 on.
	MentionsEdit uint64 `cbor:"90,keyasint,omitempty"`
	MetaEdit     uint64 `cbor:"91,keyasint,omitempty"`

	Annotations []byte `cbor:"92,keyasint,omitempty"` // a JSON object; from level 9 on
}

// Reaction is an emoji and the number of users who reacted with it.
type Reaction struct {
	Emoji string `cbor:"1,keyasint"`
	N     uint64 `cbor:"2,keyasint"`
}

func foldKey(k RoomKey, seq uint64) []byte {
	return kv.AppendNumber(key(prefixFold, k.NS, k.Room), seq)
}

// reactionKey returns the key of a user's reaction to a message. The emoji may be any UTF-8.
func reactionKey(k RoomKey, seq uint64, user, emoji string) []byte {
	b := append(kv.AppendNumber(key(prefixReaction, k.NS, k.Room), seq), user...)
	return appendName(append(b, separator), emoji)
}

func (t *tx) fold(k RoomKey, seq uint64) (f Fold) {
	f.Seq = seq
	t.getRecord(foldKey(k, seq), &f)
	return f
}

func (t *tx) setFold(k RoomKey, seq uint64, f *Fold) { t.set(foldKey(k, seq), encodeRecord(f)) }

// deleteFolds deletes the folds and reactions of the messages from..to-1 of a room.
func (t *tx) deleteFolds(k RoomKey, from, to uint64) {
	t.delRange(foldKey(k, from), foldKey(k, to))
	p := key(prefixReaction, k.NS, k.Room)
	t.delRange(kv.AppendNumber(slices.Clone(p), from), kv.AppendNumber(slices.Clone(p), to))
}

// checkReference checks the message that an edit, a reaction, a delete or a reply refers to. It returns the function
// that updates this message after the entry was appended. repeated is true if no entry is to be appended: the reaction
// has been counted already.
func (t *tx) checkReference(d *draft, c *command.Append, role Role) (do func(e *Entry), repeated bool, r command.Result) {
	if (c.Type == TypeDelete || changesMessage(c.Type)) && t.isHiddenFrom(d, c.From, c.Target) {
		return nil, false, noSuchMessage(d.key, c.Target)
	}
	switch c.Type {
	case TypeDelete:
		target, r := t.messageToDelete(d, c, role)
		if target == nil {
			return nil, false, r
		}
		return func(e *Entry) { t.eraseMessage(d, target, e, c) }, false, command.Result{}
	case TypeEdit:
		return t.edit(d, c)
	case TypeReaction:
		return t.react(d, c, role)
	}
	if c.ReplyTo == 0 {
		return nil, false, command.Result{}
	}
	if _, r := t.referencedMessage(d, c.ReplyTo); r.Outcome != command.Done { // a reply to a missing message is appended as a normal message
		return nil, false, command.Result{}
	}
	return func(*Entry) { t.countReply(d, c.ReplyTo) }, false, command.Result{}
}

// countReply increments the reply count of a message.
func (t *tx) countReply(d *draft, seq uint64) {
	f := t.fold(d.key, seq)
	f.Replies++
	t.setFold(d.key, seq, &f)
}

// edit checks an edit. Only the sender may edit a message; operators may delete messages of other users, but not edit
// them.
func (t *tx) edit(d *draft, c *command.Append) (do func(e *Entry), repeated bool, r command.Result) {
	target, r := t.unexpiredMessage(d, c.Target)
	switch {
	case target == nil:
		return nil, false, r
	case target.Erased > 0:
		return nil, false, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("message %d is deleted", c.Target)}
	case target.User != c.From.User:
		return nil, false, command.Result{Outcome: command.Forbidden, Detail: "only the sender can edit a message"}
	}
	if r := t.checkChange(d, c, target); r.Outcome != command.Done {
		return nil, false, r
	}
	f := t.fold(d.key, c.Target)
	if len(f.Edits) >= maxEdits {
		return nil, false, command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a message can be edited at most %d times; send a new one", maxEdits)}
	}
	return func(e *Entry) {
		was := f
		if t.addEdit(d, &f, e); f.MentionsEdit == e.Seq {
			t.editMentions(d, c.From, t.currentMentions(d, target, &was), target, e)
		}
	}, false, command.Result{}
}

// react adds or removes a user's reaction to a message.
func (t *tx) react(d *draft, c *command.Append, role Role) (do func(e *Entry), repeated bool, r command.Result) {
	target, r := t.unexpiredMessage(d, c.Target)
	if target == nil {
		return nil, false, r
	}
	if target.Erased > 0 {
		return nil, false, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("message %d is deleted", c.Target)}
	}
	if c.Emoji == "" {
		return nil, false, command.Result{Outcome: command.Conflict, Detail: "a reaction needs an emoji"}
	}
	f := t.fold(d.key, c.Target)
	emoji, has := t.countedEmoji(d, &f, c.From.User, c.Emoji)
	if has != c.Off {
		return nil, true, command.Result{Seq: d.head.Seq, TS: d.head.TS, Present: true}
	}
	k := reactionKey(d.key, c.Target, c.From.User, emoji)
	i := slices.IndexFunc(f.Reactions, func(r Reaction) bool { return r.Emoji == emoji })
	if i < 0 && len(f.Reactions) >= maxEmojis {
		return nil, false, command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a message has at most %d different reactions", maxEmojis)}
	}
	record := []byte{recordVersion}
	if t.isViewer(d, c.From, role) && !c.Off {
		if r := t.takeTurn(d, c.From); r.Outcome != command.Done {
			return nil, false, r
		}
		record = kv.AppendNumber(record, uint64(t.now)) // for delete_messages
	}
	apply := func(*Entry) {
		switch {
		case c.Off:
			t.del(k)
			if f.Reactions[i].N--; f.Reactions[i].N == 0 {
				f.Reactions = slices.Delete(f.Reactions, i, i+1)
			}
		case i < 0:
			t.set(k, record)
			f.Reactions = append(f.Reactions, Reaction{Emoji: strings.Clone(emoji), N: 1})
		default:
			t.set(k, record)
			f.Reactions[i].N++
		}
		t.indexName(d.key, c.From.User, c.Target)
		t.setFold(d.key, c.Target, &f)
	}
	if d.settings.Members <= largeRoom && !c.Many {
		return apply, false, command.Result{}
	}
	apply(nil)
	t.changed.addReacted(Reacted{Room: d.key, Seq: c.Target})
	return nil, true, command.Result{Seq: d.head.Seq, TS: d.head.TS}
}

// countedEmoji returns the form of an emoji under which a message counts a user's reaction, and whether the user has
// this reaction. Clients send some emoji in several forms; the first one counts for all of them. Reactions that were
// counted apart at level 1 stay so.
func (t *tx) countedEmoji(d *draft, f *Fold, user, emoji string) (counted string, has bool) {
	reacted := func(emoji string) bool { return t.get(reactionKey(d.key, f.Seq, user, emoji)) != nil }
	if reacted(emoji) {
		return emoji, true
	}
	if !t.has(since.EmojiForms) {
		return emoji, false
	}
	for _, r := range f.Reactions {
		if !text.SameEmoji(r.Emoji, emoji) {
			continue
		}
		if reacted(r.Emoji) {
			return r.Emoji, true
		}
		counted = cmp.Or(counted, r.Emoji)
	}
	return cmp.Or(counted, emoji), false
}

// largeRoom is the number of members above which reactions are only counted, not appended as entries. Clients then get
// the counts at intervals. The command says whether many users are online, because Apply does not know.
const largeRoom = 100

// Fold returns the fold of a message; the zero Fold if it has none.
func (s *Store) Fold(k RoomKey, seq uint64) (f Fold, err error) {
	f.Seq = seq
	_, err = s.getRecord(foldKey(k, seq), &f)
	return f, err
}

// UserReaction is the reaction of a user to a message.
type UserReaction struct {
	Seq   uint64
	User  string
	Emoji string
}

// Reactions returns at most limit reactions in the room, in the order of the messages, starting after the given
// reaction.
func (s *Store) Reactions(k RoomKey, after UserReaction, limit int) (out []UserReaction, err error) {
	prefix := key(prefixReaction, k.NS, k.Room)
	start := prefix
	if after.Seq > 0 {
		start = append(reactionKey(k, after.Seq, after.User, after.Emoji), separator)
	}
	err = s.scan(prefix, start, func(key, _ []byte) (bool, error) {
		r, ok := cutReactionKey(key[len(prefix):])
		if !ok {
			return false, fmt.Errorf("%w: reaction in room %q", ErrEntry, k.Room)
		}
		out = append(out, r)
		return len(out) < limit, nil
	})
	return out, err
}

// cutReactionKey decodes the part of a reaction's key that follows the room.
func cutReactionKey(rest []byte) (r UserReaction, ok bool) {
	if len(rest) < kv.NumberBytes {
		return r, false
	}
	user, emoji, _ := bytes.Cut(rest[kv.NumberBytes:], []byte{separator})
	return UserReaction{Seq: binary.BigEndian.Uint64(rest), User: string(user), Emoji: string(emoji)}, true
}
