package storage

import (
	"cmp"
	"fmt"
	"math"
	"sort"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Two rules keep the record. A hold stops everybody from removing or replacing an entry, a file or a state value.
// The rule edit_window stops users from doing that to their old messages. TestEveryLossIsChecked lists the commands.

// checkHold refuses an action in a room on hold. what completes the sentence "The room is on hold, so".
func (d *draft) checkHold(what string) command.Result {
	if !d.isOnHold() {
		return command.Result{}
	}
	detail := fmt.Sprintf("room %q is on hold, so %s until an admin lifts the hold", d.key.Room, what)
	return command.Result{Outcome: command.Forbidden, Detail: detail}
}

// isLate reports whether edit_window has passed for something that was sent at a log time.
func (t *tx) isLate(ns string, sent int64) bool {
	window := t.rules.of(ns).EditWindow
	return window > 0 && t.now-sent > window*1000
}

// checkWindow refuses a user who would destroy something after edit_window. detail has a verb for its seconds.
func (t *tx) checkWindow(ns string, by command.Actor, sent int64, detail string) command.Result {
	if by.Admin || by.IsService() || !t.isLate(ns, sent) {
		return command.Result{}
	}
	return command.Result{Outcome: command.Forbidden, Detail: fmt.Sprintf(detail, t.rules.of(ns).EditWindow)}
}

// checkChange checks an edit or a deletion. The edit that ends a stream passes, since its message has no text yet.
func (t *tx) checkChange(d *draft, c *command.Append, message *Entry) command.Result {
	r := d.checkHold("messages cannot be edited or deleted")
	if r.Outcome == command.Done && message.User == c.From.User {
		r = t.checkWindow(d.key.NS, c.From, message.TS,
			"you can edit or delete a message only within %d seconds (the rule edit_window); send a correction")
	}
	if r.Outcome != command.Done && c.Type == TypeEdit && t.get(streamKey(d.key, message.Seq)) != nil {
		return command.Result{}
	}
	return r
}

func (t *tx) checkRoomDeletion(d *draft, by command.Actor) command.Result {
	r := d.checkHold("it cannot be deleted")
	if r.Outcome != command.Done || !t.has(since.KeptRecords) {
		return r
	}
	return t.checkWindow(d.key.NS, by, t.oldestMessageTime(d),
		"the room has messages that are older than %d seconds (the rule edit_window); ask an admin to delete it")
}

// oldestMessageTime returns the present time for a room without messages.
func (t *tx) oldestMessageTime(d *draft) int64 {
	at := func(i int) *Entry { return cmp.Or(t.entry(d, d.head.At(uint64(i))), &Entry{}) } // A failure ends the batch.
	kept := int(d.head.Kept())
	i := sort.Search(kept, func(i int) bool { return at(0).Message() || at(i).N > at(0).N })
	if i == kept {
		return t.now
	}
	return at(i).TS
}

// checkErasure counts every account as old, because only a scan could find its oldest message.
func (t *tx) checkErasure(c *command.DeleteUser) command.Result {
	if c.Mode != command.Erase || !t.has(since.KeptRecords) {
		return command.Result{}
	}
	return t.checkWindow(c.Key.NS, c.By, math.MinInt64/2,
		"messages are kept after %d seconds (the rule edit_window); use the mode anonymise, or ask an admin to erase them")
}

// keepsReplacedFiles reports whether a message that a collapse_key replaces keeps its files for the record.
func (t *tx) keepsReplacedFiles(d *draft, old *Entry) bool {
	return d.isOnHold() || (t.has(since.KeptRecords) && t.isLate(d.key.NS, old.TS))
}
