package storage

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/madang-chat/madang/internal/logentry"
	"github.com/madang-chat/madang/internal/small"
	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/since"
)

// Apply applies entries in order, in as few batches as batchEnd allows. results[i][g][c] is the answer
// to entries[i].Groups[g].Commands[c], nil if the command was ignored. Entries at or below Applied are skipped: their
// results[i] is nil.
//
// When Apply returns, readers see all entries; they are durable after Sync. Apply keeps no reference to entries. After
// an error the store must not be used: the node stops. A *logentry.CommandError names the command that has failed.
func (s *Store) Apply(entries []logentry.Entry) ([]logentry.Results, error) {
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	results := make([]logentry.Results, len(entries))
	for from := 0; from < len(entries); {
		to := batchEnd(entries, from)
		if err := s.applyBatch(entries[from:to], results[from:to]); err != nil {
			return nil, err
		}
		s.emptyIfDue()
		from = to
	}
	return results, nil
}

// applyBatch applies entries in one batch and sets their results.
func (s *Store) applyBatch(entries []logentry.Entry, results []logentry.Results) (err error) {
	t := s.begin()
	defer t.close()
	defer func() { err = t.blame(err, recover()) }()
	t.ownBatch = needsOwnBatch(&entries[0])
	before := t.level
	for i := range entries {
		e := &entries[i]
		if e.Index <= t.meta.Applied {
			continue
		}
		t.index = e.Index
		t.advanceTime(e.Time)
		results[i] = make(logentry.Results, len(e.Groups))
		t.position = 0
		for g := range e.Groups {
			results[i][g] = t.applyGroup(&e.Groups[g])
			t.position += len(e.Groups[g].Commands)
			if t.err != nil {
				return fmt.Errorf("apply entry %d: %w", e.Index, t.err)
			}
		}
		if t.ownBatch && t.comparing == nil {
			t.compareIgnored(e.Groups[0].Commands[0])
		}
		t.plain.endEntry(&s.plain.head)
		t.meta.Applied, t.meta.Time = e.Index, t.now
		if t.meta.Era == 0 && t.has(since.Stamps) {
			t.meta.Era = t.now
		}
		t.stats.Entries++
	}
	if t.stats.Entries == 0 {
		return nil
	}
	if err := t.commit(); err != nil {
		return err
	}
	if t.level > before {
		go func() { // in the background, because it syncs
			s.dbMu.RLock()
			defer s.dbMu.RUnlock()
			s.upgradeFiles()
		}()
	}
	if t.comparing != nil {
		s.startComparison(t.meta.Applied, t.comparing)
	}
	return nil
}

// applyCommand decodes and applies one command and returns its encoded result.
func (t *tx) applyCommand(data []byte) []byte {
	if r, unknown := t.checkLevel(data); unknown {
		return r.Encode()
	}
	if t.isRetryOfSkipped(data) {
		return skipRefusal.Encode()
	}
	c, err := command.DecodeShared(data, &t.scratch)
	if err != nil {
		t.fail(err)
		return nil
	}
	t.stats.Commands++
	t.plain.work = scanWork{}
	r := command.Result{Outcome: command.Forbidden, Detail: "a name has a character that names must not have"}
	if command.Valid(c) {
		r = t.checkSuspension(c) // not in dispatch, because a restore must apply later bans and blocks again
	}
	if r.Outcome == command.Done {
		r = t.dispatch(c)
		t.countKeyChanges()
	}
	if AfterCommand != nil {
		AfterCommand(c)
	}
	return r.Encode()
}

func (t *tx) dispatch(c command.Command) command.Result {
	if r := t.checkServed(c); r.Outcome != command.Done {
		return r
	}
	if r := t.checkActor(c); r.Outcome != command.Done {
		return r
	}
	switch c := c.(type) {
	case *command.Append:
		return t.append(c)
	case *command.RoomCreate:
		return t.roomCreate(c)
	case *command.RoomPut:
		return t.roomPut(c)
	case *command.RoomSet:
		return t.roomSet(c)
	case *command.RoomDelete:
		return t.roomDelete(c)
	case *command.RemoveMembers:
		return t.removeMembers(c)
	case *command.EndRestrictions:
		return t.endRestrictions(c)
	case *command.Join:
		return t.join(c)
	case *command.Leave:
		return t.leave(c)
	case *command.Clear:
		return t.clear(c)
	case *command.Moderate:
		return t.moderate(c)
	case *command.ChangeMembers:
		return t.changeMembers(c)
	case *command.FillChild:
		return t.fillChild(c)
	case *command.Annotate:
		return t.annotate(c)
	case *command.DeleteMessages:
		return t.deleteMessages(c)
	case *command.PublishDeletions:
		return t.publishDeletions(c)
	case *command.Marks:
		return t.marks(c)
	case *command.SetChoices:
		return t.setChoices(c)
	case *command.ReadThread:
		return t.readThread(c)
	case *command.SetState:
		return t.setState(c)
	case *command.Contact:
		return t.contact(c)
	case *command.Block:
		return t.block(c)
	case *command.InboxRead:
		return t.inboxRead(c)
	case *command.FollowUp:
		return t.followUp(c)
	case *command.Take:
		return t.take(c)
	case *command.Drop:
		return t.drop(c)
	case *command.Subscribe:
		return t.subscribe(c)
	case *command.Release:
		return t.release(c)
	case *command.SavePositions:
		return t.savePositions(c)
	case *command.Expire:
		return t.expire(c)
	case *command.FireWill:
		return t.fireWill(c)
	case *command.NodeUp:
		return t.nodeUp(c)
	case *command.NodeLost:
		return t.nodeLost(c)
	case *command.Trim:
		return t.trim(c)
	case *command.ForgetCIDs:
		return t.forgetCIDs(c)
	case *command.SetRules:
		return t.setRules(c)
	case *command.PutNamespace:
		return t.putNamespace(c)
	case *command.CountUsage:
		return t.countUsage()
	case *command.Hold:
		return t.hold(c)
	case *command.ResumeDeletion:
		return t.resumeDeletion(c)
	case *command.DeclareRetention:
		return t.declareRetention(c)
	case *command.SetRetention:
		return t.setRetention(c)
	case *command.EndRetentionWait:
		return t.endRetentionWait(c)
	case *command.Place:
		return t.place(c)
	case *command.DropNamespace:
		return t.dropNamespace(c)
	case *command.Decline:
		return t.decline(c)
	case *command.Report:
		return t.report(c)
	case *command.ResolveReport:
		return t.resolveReport(c)
	case *command.DropReports:
		return t.dropReports(c)
	case *command.NoteBackup:
		return t.noteBackup(c)
	case *command.Secret:
		return t.secret(c)
	case *command.PutUser:
		return t.putUser(c)
	case *command.SeeUsers:
		return t.seeUsers(c)
	case *command.DeleteUser:
		return t.deleteUser(c)
	case *command.DeletePage:
		return t.deletePage(c)
	case *command.ForgetUser:
		return t.forgetUser(c)
	case *command.ExpireMessages:
		return t.expireMessages(c)
	case *command.Logout:
		return t.logout(c)
	case *command.Renew:
		return t.renew(c)
	case *command.SSOLogin:
		return t.ssoLogin(c)
	case *command.SSORefresh:
		return t.ssoRefresh(c)
	case *command.SSOFailure:
		return t.ssoFailure(c)
	case *command.SSOEnd:
		return t.ssoEnd(c)
	case *command.Active:
		return t.active(c)
	case *command.SetPush:
		return t.setPush(c)
	case *command.DropPush:
		return t.dropPush(c)
	case *command.PutSettings:
		return t.putSettings(c)
	case *command.EndStream:
		return t.endStream(c)
	case *command.PutDeviceKeys:
		return t.putDeviceKeys(c)
	case *command.AddKeyPackages:
		return t.addKeyPackages(c)
	case *command.ClaimKeyPackage:
		return t.claimKeyPackage(c)
	case *command.EndDevice:
		return t.endDevice(c)
	case *command.FeedHooks:
		return t.feedHooks(c)
	case *command.SaveHookPositions:
		return t.saveHookPositions(c)
	case *command.FeedTrim:
		return t.feedTrim(c)
	case *command.FeedDead:
		return t.feedDead(c)
	case *command.FeedRetry:
		return t.feedRetry(c)
	case *command.Remind:
		return t.remind(c)
	case *command.ImportHistory:
		return t.importHistory(c)
	case *command.RepairImports:
		return t.repairImports()
	case *command.Skip:
		return t.skip(c)
	case *command.AllowSkipped:
		return t.allowSkipped()
	case *command.Import:
		return t.importLines(c)
	case *command.AddFile:
		return t.addFile(c)
	case *command.SetAvatar:
		return t.setAvatar(c)
	case *command.AbandonFile:
		return t.abandonFile(c)
	case *command.DropFiles:
		return t.dropFiles(c)
	case *command.PostponeDeletions:
		return t.postponeDeletions(c)
	case *command.Claimed:
		return t.claimed(c)
	case *command.PlainPublish:
		return t.plainPublish(c)
	case *command.PlainComplete:
		return t.plainComplete(c)
	case *command.PlainSubscribe:
		return t.plainSubscribe(c)
	case *command.PlainSave:
		return t.plainSave(c)
	case *command.PlainTrim:
		return t.plainTrim(c)
	case *command.PlainDrain:
		return t.plainDrain(c)
	case *command.PlainEvict:
		return t.plainEvict(c)
	case *command.PlainForgetLoss:
		return t.forgetLoss(c.By)
	case *command.PlainCount:
		return t.plainCount()
	case *command.RaiseLevel:
		return t.raiseLevel(c)
	case *command.Migrate:
		return t.migrate()
	case *command.DecideGuests:
		return t.decideGuests(c)
	case *command.CorrectTime:
		return t.correctTime(c)
	case *command.Compare:
		return t.compare(c)
	}
	t.fail(fmt.Errorf("%w: no rule for %T", command.ErrDamaged, c))
	return command.Result{}
}

// tx is one batch while it is built. Only the goroutine of Apply uses it.
//
// A command must read the state that the log defines at its position, no matter how this node splits the log into
// batches. Rooms, heads, members and entries are therefore read through drafts, and keys written by set and del through
// the overlay (overlay.go). Keys written by setUncached are never read by a command of the same
// batch.
type tx struct {
	txMemory

	s             *Store
	batch         *pebble.Batch
	removedRanges []keyRange // ranges deleted by this batch; written has no older values in them
	sets          setKeys
	rekeyed       []UserKey  // users whose published keys the current command has changed
	spans         []keyRange // deletions of this batch, for ReclaimSpace
	maxSpans      int
	meta          meta
	feed          feed
	rules         *rulesByNamespace
	placements    *placements
	dropped       string // the namespace that this batch deletes; the batch then holds Store.indexing
	level         int    // level whose rules apply to the batch (level.go)
	isMigrated    bool   // see migration.go
	uncounted     []byte // see usage.go
	ownBatch      bool   // the batch has one entry with one command
	now           int64  // log time of the current entry
	index         uint64 // its raft index
	stamped       int64  // The leader gave the entry this time. It can be before now.
	group         group
	resultSlots   []resultSlot           // ring slots read or written by this batch
	lags          map[SessionID][][]byte // keys written by this batch

	position int           // number of commands in the earlier groups of the current entry
	command  placedCommand // the newest one
	skips    *skips

	comparing *command.Compare // requested by this batch; nil = no comparison

	order      []*draft
	plain      plainDraft
	erasedUpto map[UserKey]uint64 // erased users, with the newest seq of plain topics at that time

	newPushes []UserKey // users whose push tokens have changed

	changed  Changes
	newNames []indexedUser
	stats    Stats
	scratch  command.Append
	err      error
}

// txMemory is the part of a tx that the next batch uses again.
type txMemory struct {
	written    map[string][]byte // values written by set; nil = deleted by del
	drafts     map[RoomKey]*draft
	draftMarks map[markOf]*draftMark
	usages     map[string]Usage // changed counters, by namespace
	buf        []byte           // scratch buffer for values; the batch copies them
	json       []byte
}

// reset empties the maps, or creates them, and drops large buffers.
func (m *txMemory) reset() {
	small.Clear(&m.written)
	small.Clear(&m.drafts)
	small.Clear(&m.draftMarks)
	small.Clear(&m.usages)
	if cap(m.buf)+cap(m.json) > scratchKept {
		m.buf, m.json = nil, nil
	}
}

func (s *Store) begin() *tx {
	t := &tx{s: s, batch: s.db.NewBatch(), meta: s.current(), feed: s.feed, level: s.level, isMigrated: s.isMigrated, rules: s.rules.Load()}
	t.placements, t.txMemory, s.txMemory = s.placements.Load(), s.txMemory, txMemory{}
	t.txMemory.reset()
	t.skips, t.uncounted = s.skips.Load(), s.usages.uncounted
	t.plain.head, t.maxSpans = s.plain.head, s.removed.freeSpans()
	return t
}

func (t *tx) fail(err error) {
	if t.err == nil {
		t.err = err
	}
}

// commit writes the batch and makes it visible to readers.
func (t *tx) commit() error {
	for _, d := range t.order {
		t.writeDraft(d)
		t.countDraft(d)
	}
	t.writeUsages()
	t.writeMarks()
	t.writePlain()
	t.setUncached([]byte(keyMetaApplied), t.meta.encode(t.level))
	t.link(t.s.current().Applied)
	if t.err != nil {
		return t.err
	}
	t.stats.Batches, t.stats.BatchKeys, t.stats.BatchBytes = 1, uint64(t.batch.Count()), uint64(t.batch.Len())
	if err := t.s.commit(t.batch); err != nil {
		return fmt.Errorf("write the store: %w", err)
	}
	err := t.batch.Close()
	t.batch = nil
	t.publish()
	return err
}

// publish updates the rooms in memory and adds the changes to the watchers. Then it updates Applied and Pos, and wakes
// the watchers. A reader that loads Pos and then calls Watcher.Take has therefore seen every change up to Pos.
func (t *tx) publish() {
	s := t.s
	s.rules.Store(t.rules)
	if t.dropped == "" {
		s.placements.Store(t.placements)
	}
	if len(t.changed.Users) > 0 {
		s.users.forget(maps.Keys(t.changed.Users))
	}
	s.watchers.warn(&t.changed) // before any reader can see a later entry
	for _, d := range t.order {
		d.publish(&s.tail, t.meta.Applied, t.meta.Time)
		t.changed.addDraft(d)
	}
	s.tail.trim(t.meta.Time, tailAge, agedPerBatch)
	s.activity.add(t.order, t.meta.Time)
	t.publishUsages()
	if t.dropped != "" {
		s.forgetNamespace(t.dropped)
		s.placements.Store(t.placements)
	}
	s.skips.Store(t.skips)
	if len(t.newPushes) > 0 {
		s.pushes.forget(slices.Values(t.newPushes))
	}
	s.removed.addSpans(t.spans)
	s.plain.add(&t.plain)
	s.plain.erase(t.erasedUpto)
	s.rooms.evict(t.drafts)
	s.rooms.packQuiet(len(t.drafts), t.meta.Time)
	t.changed.Revision = t.meta.revision()
	s.watchers.add(&t.changed)
	if len(t.newNames) > 0 {
		s.names.add(t.newNames)
	}
	s.metaMu.Lock()
	s.meta, s.feed, s.level, s.isMigrated = t.meta, t.feed, t.level, t.isMigrated
	s.stats.add(&t.stats)
	s.metaMu.Unlock()
	s.watchers.wake(&t.changed)
}

// scratchKept limits the size of buffers that are reused for the next batch.
const scratchKept = 2 << 20

func (t *tx) close() {
	if t.batch != nil {
		t.err = errors.Join(t.err, t.batch.Close())
	}
	if t.dropped != "" {
		t.s.indexing.Unlock()
	}
	t.txMemory.reset()
	t.s.txMemory = t.txMemory
}
