package storage

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/madang-chat/madang/internal/text"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// TypeDelete is the type of entries that delete an earlier message (Append.Target). A stub with the sender and the time
// replaces the message.
const TypeDelete = command.TypeDelete

// referencedMessage returns the message that an entry refers to, with the changes of this batch. If the entry
// does not exist or is no message, it returns nil and the refusal.
func (t *tx) referencedMessage(d *draft, seq uint64) (*Entry, command.Result) {
	if !d.head.has(seq) {
		return nil, noSuchMessage(d.key, seq)
	}
	e := t.entry(d, seq)
	if e == nil {
		return nil, command.Result{}
	}
	if !e.Message() {
		return nil, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("entry %d is not a message", seq)}
	}
	return e, command.Result{}
}

// has reports whether the room stores an entry with this seq.
func (h *Head) has(seq uint64) bool {
	return seq >= h.First && seq <= h.Seq && h.Index(seq) != h.Index(seq+1)
}

// existingEntry returns an entry of any type with the changes of this batch, or nil if the room does not store it.
func (t *tx) existingEntry(d *draft, seq uint64) *Entry {
	if !d.head.has(seq) {
		return nil
	}
	return t.entry(d, seq)
}

func noSuchMessage(k RoomKey, seq uint64) command.Result {
	return command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("room %q has no message %d", k.Room, seq)}
}

// unexpiredMessage is like referencedMessage, but also refuses expired messages. It is for entries that add something to a
// message.
func (t *tx) unexpiredMessage(d *draft, seq uint64) (*Entry, command.Result) {
	e, r := t.referencedMessage(d, seq)
	if e != nil && e.Expiry != 0 && e.Expiry <= t.now {
		return nil, command.Result{Outcome: command.NotFound, Detail: fmt.Sprintf("message %d of room %q has expired", seq, d.key.Room)}
	}
	return e, r
}

// messageToDelete returns the message to delete. Users may delete their own messages, operators and admins all
// messages.
func (t *tx) messageToDelete(d *draft, c *command.Append, role Role) (*Entry, command.Result) {
	e, r := t.referencedMessage(d, c.Target)
	switch {
	case e == nil:
		return nil, r
	case e.Erased > 0:
		return nil, command.Result{Outcome: command.Conflict, Detail: fmt.Sprintf("message %d is deleted already", c.Target)}
	case e.User != c.From.User && !c.From.Admin && rankOf(role) < rankOperator:
		return nil, command.Result{Outcome: command.Forbidden, Detail: "only the sender, operators, owners and admins can delete a message"}
	}
	if r := t.checkChange(d, c, e); r.Outcome != command.Done {
		return nil, r
	}
	return e, command.Result{}
}

// eraseMessage replaces a message and its edits by stubs. by is the entry that deletes the message.
func (t *tx) eraseMessage(d *draft, e, by *Entry, c *command.Append) {
	t.endMessage(d, e)
	t.replaceByStub(d, e, stubTail(e.Collapse))
	t.auditDeletion(d, e, by, c)
}

// auditDeletion records the deletion of a message, unless its sender has deleted it.
func (t *tx) auditDeletion(d *draft, e, by *Entry, c *command.Append) {
	if c.From.User != e.User {
		t.audit(d, by, AuditRecord{By: c.From.User, Act: TypeDelete, User: e.User, Target: e.Seq, Reason: c.Reason})
	}
}

// stubTail returns the JSON members of a stub. The stub keeps the collapse_key, so that it still replaces older
// messages, also after an import.
func stubTail(collapse string) []byte {
	const tail = `,"data":{},"deleted":true`
	if collapse == "" {
		return []byte(tail)
	}
	return append(command.AppendString([]byte(`,"collapse_key":`), collapse), tail...)
}

// changeStubTail returns the JSON members of the stub of an edit or a reaction. Clients that apply the stub of a reaction
// change no count.
func changeStubTail(typ string, target uint64) []byte {
	if typ == TypeReaction {
		return append(targetJSON(target), `,"data":{"emoji":"","on":false},"deleted":true`...)
	}
	return append(targetJSON(target), stubTail("")...)
}

// countReplyRemoved removes a reply from the count of the message that it answers. It is called before a stub replaces
// the reply.
func (t *tx) countReplyRemoved(d *draft, e *Entry) {
	var j struct {
		ReplyTo uint64 `json:"reply_to"`
	}
	// The stub replaces what cannot be parsed.
	if err := json.Unmarshal(e.JSON, &j); err != nil && t.has(since.ImportRepair) {
		j.ReplyTo, _ = strconv.ParseUint(string(text.Member(e.JSON, "reply_to")), 10, 64)
	} else if err != nil {
		t.fail(fmt.Errorf("%w: seq %d of room %q: %w", ErrEntry, e.Seq, d.key.Room, err))
	}
	if j.ReplyTo == 0 || j.ReplyTo < d.head.First {
		return
	}
	if t.has(since.Threads) && j.ReplyTo >= e.Seq { // it was sent before its target, and never counted
		return
	}
	if f := t.fold(d.key, j.ReplyTo); f.Replies > 0 {
		f.Replies--
		t.storeFold(d.key, &f)
	}
}

// storeFold stores a fold, or deletes it if it is empty.
func (t *tx) storeFold(k RoomKey, f *Fold) {
	if len(f.Edits) == 0 && len(f.Reactions) == 0 && f.Replies == 0 && f.Annotations == nil {
		t.del(foldKey(k, f.Seq))
		return
	}
	t.setFold(k, f.Seq, f)
}

// removeFold removes the edits and reactions of a message, but keeps its count of replies. Stubs replace the edits. A
// reply is no longer counted by the message that it answers.
func (t *tx) removeFold(d *draft, e *Entry) {
	f := t.fold(d.key, e.Seq)
	for _, seq := range f.Edits {
		if edit := t.entry(d, seq); edit != nil {
			t.replaceByStub(d, edit, changeStubTail(TypeEdit, e.Seq))
		}
	}
	if len(f.Reactions) > 0 {
		t.deleteFolds(d.key, e.Seq, e.Seq+1)
	}
	t.storeFold(d.key, &Fold{Seq: e.Seq, Replies: f.Replies})
	t.countReplyRemoved(d, e)
}

// replaceByStub replaces the content of an entry by tail.
func (t *tx) replaceByStub(d *draft, e *Entry, tail []byte) { t.replaceEntry(d, e.stub(d.key, tail)) }

// stub returns the entry with tail in place of its content.
func (e *Entry) stub(k RoomKey, tail []byte) *Entry {
	stub := *e
	stub.Erased, stub.Was, stub.Device = e.size(), 0, ""
	stub.JSON = appendJSON(nil, k, &stub, command.Actor{User: e.User}, "", tail)
	stub.Device = e.Device
	return &stub
}

// replaceEntry overwrites an entry in the store. The copy in memory is replaced when the batch is published.
func (t *tx) replaceEntry(d *draft, e *Entry) {
	t.buf = e.appendTo(t.buf[:0])
	t.supersede(entryKey(d.key, e.Seq), t.buf)
	t.s.removed.addBytes(e.Erased)
	if e.Message() {
		t.queueReindex(d.key, e.Seq)
	}
	t.stampRoom(d)
	if n := len(d.entries); n > 0 && e.Seq >= d.entries[0].Seq {
		d.entries[e.Seq-d.entries[0].Seq] = e
		return
	}
	if d.replaced == nil {
		d.replaced = map[uint64]*Entry{}
	}
	d.replaced[e.Seq] = e
}

// rewriteEntry is replaceEntry for a change that no later entry reports. Clients notice it by the room's count.
func (t *tx) rewriteEntry(d *draft, e *Entry) {
	t.replaceEntry(d, e)
	d.rewritten = true
	if t.has(since.Rewrites) && d.key.IsRoom() && d.settings != nil {
		d.changeSettings().Rewrites++
	}
}

// stubIfUnparsable replaces an entry by a stub if its record is intact but its JSON cannot be parsed, because no name
// could be removed from it. It returns the stub, or else e.
func (t *tx) stubIfUnparsable(d *draft, e *Entry) *Entry {
	if !t.has(since.ImportRepair) {
		return e
	}
	if _, _, _, ok := splitJSON(d.key, e); ok && json.Valid(e.JSON) {
		return e
	}
	tail := stubTail(e.Collapse)
	switch {
	case e.Type == TypeEdit || e.Type == TypeReaction:
		tail = changeStubTail(e.Type, e.target())
	case e.Message() && e.Erased == 0:
		t.endMessage(d, e)
	}
	stub := e.stub(d.key, tail)
	t.rewriteEntry(d, stub)
	return stub
}
