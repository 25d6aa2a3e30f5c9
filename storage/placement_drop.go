package storage

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/search"
)

// Nearly all keys of a namespace begin with a prefix and its name, so one command deletes them as a few dozen ranges. No
// reader sees a part of a namespace. Only files and the events of the feed have to go before, in pages.

const (
	maxDroppedEvents = 256
	outboxLook       = 1024 // items that DropNamespace reads
)

// namespacePrefixes returns each prefix that the name of a namespace follows.
func namespacePrefixes() [][]byte {
	byTime := []byte{prefixFileIndex, fileKindDue}
	all := append(search.Prefixes(), []byte{prefixRules}, key(prefixUserIndex, ""), kv.AppendNumber(slices.Clip(byTime), dueAtOnce))
	all = append(all, []byte{prefixDeletedSource}, []byte{prefixUsage}, []byte{prefixActiveUsers})
	all = append(all, []byte{prefixWaitingErase})
	for i := range recordKinds {
		if r := &recordKinds[i]; (r.owner == ofUser || r.owner == ofRoom) && r.prefix != string(byTime) {
			all = append(all, []byte(r.prefix))
		}
	}
	return all
}

func namespaceRange(prefix []byte, ns string) keyRange {
	from := append(slices.Concat(prefix, []byte(ns)), separator)
	return keyRange{from, kv.End(from)}
}

// namespaceOfEvent returns the namespace of an item of the feed or of a dead letter, and "" for any other record.
func namespaceOfEvent(k, v []byte) (ns string, err error) {
	var letter DeadLetter
	switch {
	case v == nil:
	case bytes.HasPrefix(k, []byte{prefixFeed, feedItems}):
		err = decodeRecord(v, &letter.Item)
	case bytes.HasPrefix(k, []byte{prefixFeed, feedLetters}):
		err = decodeRecord(v, &letter)
	}
	if err != nil {
		return "", fmt.Errorf("event %q: %w", k, err)
	}
	return letter.Item.Room.NS, nil
}

// NextDrop returns the next command for a namespace that is being deleted. last is the previous one, or nil.
func (s *Store) NextDrop(ns string, last *command.DropNamespace) (*command.DropNamespace, error) {
	c := &command.DropNamespace{NS: ns}
	var from []byte
	if last != nil && len(last.Events) > 0 {
		from = last.Events[len(last.Events)-1]
	}
	err := s.scan([]byte{prefixFeed}, from, func(k, v []byte) (bool, error) {
		of, err := namespaceOfEvent(k, v)
		if of == ns {
			c.Events = append(c.Events, bytes.Clone(k))
		}
		return len(c.Events) < maxDroppedEvents, err
	})
	if err == nil && from != nil && c.Events == nil { // an item may have become a dead letter meanwhile
		return s.NextDrop(ns, nil)
	}
	return c, err
}

// dropNamespace has a batch of its own, so no draft writes a record again. Present means that files or follow-ups are left.
func (t *tx) dropNamespace(c *command.DropNamespace) command.Result {
	p := t.placement(c.NS)
	switch {
	case !p.IsDropping:
		return refused("namespace %q is not being deleted", c.NS)
	case len(c.Events) > maxDroppedEvents:
		return command.Result{Outcome: command.Limit, Detail: fmt.Sprintf("a command drops at most %d events", maxDroppedEvents)}
	case len(c.Events) > 0:
		for _, k := range c.Events {
			t.dropEventIf(k, func(ns string) bool { return ns == c.NS })
		}
		return command.Result{}
	case len(t.firstNames(key(prefixFile, c.NS), 1)) > 0 || t.mayHaveFollowUps(c.NS):
		return command.Result{Present: true}
	}
	t.s.indexing.Lock() // until close; a step of the indexer would write its older words again
	t.dropped, t.changed.Dropped = c.NS, []string{c.NS}
	for _, prefix := range namespacePrefixes() {
		r := namespaceRange(prefix, c.NS)
		t.delRange(r.from, r.to)
	}
	rules := maps.Clone(*t.rules)
	delete(rules, c.NS)
	t.rules, p.IsDropping, p.IsDropped = &rules, false, true
	t.setPlacement(c.NS, p)
	return command.Result{}
}

// dropEventIf deletes an item of the feed or a dead letter, depending on its namespace.
func (t *tx) dropEventIf(k []byte, isDropped func(ns string) bool) {
	ns, err := namespaceOfEvent(k, t.get(k))
	if err != nil {
		t.fail(err)
	}
	if ns == "" || !isDropped(ns) {
		return
	}
	if t.del(k); k[1] != feedLetters {
		return
	}
	if w := t.webhook(string(k[2 : len(k)-kv.NumberBytes-1])); w != nil {
		w.Dead--
		t.setWebhook(w)
	}
}

// mayHaveFollowUps reports whether the outbox has an item of a namespace, or is too long to find out.
func (t *tx) mayHaveFollowUps(ns string) bool {
	if t.meta.Outbox-t.meta.FollowedUp > outboxLook {
		return true
	}
	for id := t.meta.FollowedUp + 1; id <= t.meta.Outbox; id++ {
		var it outboxItem
		if t.getRecord(outboxKey(id), &it); it.Room.NS == ns {
			return true
		}
	}
	return false
}

// forgetNamespace removes a dropped namespace from the caches. Only Apply calls it.
func (s *Store) forgetNamespace(ns string) {
	s.rooms.mu.RLock()
	for k, c := range s.rooms.rooms {
		if k.NS == ns {
			c.clear()
		}
	}
	s.rooms.mu.RUnlock()
	s.forgetRecentEntries(ns)
	s.users.forgetNamespace(ns)
	s.pushes.forgetNamespace(ns)
	maps.DeleteFunc(s.accounts, func(k UserKey, _ *account) bool { return k.NS == ns })
	maps.DeleteFunc(s.epochs, func(id SessionID, _ cachedEpoch) bool { return id.NS == ns })
	s.indexedNames = nil
	s.names.invalidate()
}

// KeepOnly turns the copy of another cluster's store into that of a cluster for one namespace. It deletes all others, the
// plain topics and the named secrets. Nothing else may use the store meanwhile, and it must be closed afterwards. After an
// interruption, call KeepOnly again.
func (s *Store) KeepOnly(ns string, secrets ...string) error {
	err := s.changeOffline(func(t *tx) {
		for t.meta.FollowedUp < t.meta.Outbox && t.err == nil {
			t.followUp(&command.FollowUp{ID: t.meta.FollowedUp + 1})
		}
	})
	if err != nil {
		return err
	}
	return s.changeOffline(func(t *tx) {
		t.dropOthers(ns)
		for _, name := range secrets {
			t.del(appendName(key(prefixSecret), name))
		}
		was := t.placement(ns)
		t.setPlacement(ns, Placement{
			State: command.NamespaceServed, Move: was.Move, Creation: was.Creation, Recovery: was.Recovery,
			CorrectedAt: was.CorrectedAt,
		})
		t.setPlacement(unlisted, Placement{State: command.NamespaceMoved, IsDropped: true})
	})
}

// dropOthers deletes the records of all namespaces but one. The bytes of their files are not touched.
func (t *tx) dropOthers(ns string) {
	isOther := func(of string) bool { return of != ns }
	t.eachKey([]byte{prefixFeed}, []byte{prefixFeed + 1}, func(k, _ []byte) { t.dropEventIf(k, isOther) })
	byTime := []byte{prefixFileIndex, fileKindDue}
	t.eachKey(byTime, kv.End(byTime), func(k, _ []byte) {
		if file, err := splitFileKey(k, len(byTime)+kv.NumberBytes); err != nil || isOther(file.Room.NS) {
			t.del(k)
		}
	})
	for _, prefix := range append(namespacePrefixes(), postponedPrefix()) {
		kept := namespaceRange(prefix, ns)
		t.delRange(append(slices.Clip(prefix), separator+1), kept.from)
		t.delRange(kept.to, kv.End(prefix))
	}
	t.delRange([]byte{prefixGroup}, []byte{prefixGroup + 1}) // the texts of refusals name rooms and users
	t.delRange([]byte{prefixPlain}, []byte{prefixPlain + 1})
	t.delRange([]byte{prefixPlacement}, []byte{prefixPlacement + 1})
}
