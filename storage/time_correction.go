package storage

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// A wrong clock can put log time far ahead. From level 6 on, CorrectTime takes it back. Its pages then change the
// records whose times would refuse fresh tokens, or keep logins and sessions for too long. Entries never change.

const (
	keyCorrection = keyMetaApplied + "t"
	keyTimeGap    = keyMetaApplied + "g"

	correctionPage = 512 // records
	gapGraceMs     = 3_600_000
)

// TimeCorrection is the last correction of log time. Its times are in ms.
type TimeCorrection struct {
	Index uint64 `cbor:"1,keyasint"` // The raft index is 0 if time was never corrected.
	To    int64  `cbor:"2,keyasint"`
	By    int64  `cbor:"3,keyasint"`
	Next  []byte `cbor:"4,keyasint,omitempty"` // The next page begins at this key. It is nil after the last page.
}

// TimeCorrection returns the last correction of log time.
func (s *Store) TimeCorrection() (c TimeCorrection, err error) {
	_, err = s.getRecord([]byte(keyCorrection), &c)
	return c, err
}

// timeGap is the last pause of over a day between two entries. A wrong clock may have caused it.
type timeGap struct {
	From int64 `cbor:"1,keyasint"`
	To   int64 `cbor:"2,keyasint"`
}

// advanceTime sets the time of an entry.
func (t *tx) advanceTime(stamped int64) {
	t.stamped, t.now = stamped, max(stamped, t.meta.Time)
	if t.now-t.meta.Time > msPerDay && t.has(since.TimeCorrection) {
		t.set([]byte(keyTimeGap), encodeRecord(timeGap{From: t.meta.Time, To: t.now}))
	}
}

// hasSurelyPassed reports whether a command may remove a record that ends at a log time. For an hour after a gap, the
// records that ended in the gap stay.
func (t *tx) hasSurelyPassed(end int64) bool {
	if end > t.now {
		return false
	}
	gap := findRecord[timeGap](t, []byte(keyTimeGap))
	return gap == nil || end <= gap.From || end > gap.To || t.now >= gap.To+gapGraceMs
}

func (t *tx) correctTime(c *command.CorrectTime) command.Result {
	var state TimeCorrection
	t.getRecord([]byte(keyCorrection), &state)
	if c.By > 0 {
		t.now, t.meta.Era = t.stamped, 0 // Sync tokens contain a time, so a new era ends them.
		state = TimeCorrection{Index: t.index, To: t.now, By: c.By, Next: []byte{0}}
		t.del([]byte(keyTimeGap))
		t.correctPlacements()
	}
	if state.Next == nil {
		return command.Result{}
	}
	state.Next = t.correctPage(state)
	t.set([]byte(keyCorrection), encodeRecord(state))
	t.changed.TimeCorrected = true
	if state.Next == nil { // The leader schedules sessions and wills again.
		t.changed.Wills, t.changed.BootEnded = true, true
	}
	return command.Result{Present: state.Next != nil}
}

// correctPage corrects one page, and returns the first key of the next one. Its command has a batch of its own, so
// Pebble has all earlier changes.
func (t *tx) correctPage(state TimeCorrection) (next []byte) {
	type kind struct {
		prefix  byte
		correct func(k []byte)
	}
	kinds := []kind{
		{prefixUser, func(k []byte) { t.correctUser(k, state.By) }},
		{prefixRenewal, t.correctRenewals},
		{prefixSession, t.correctSession},
		{prefixBootPosition, t.correctBoot},
	}
	slices.SortFunc(kinds, func(a, b kind) int { return cmp.Compare(a.prefix, b.prefix) })
	left := correctionPage
	for _, kind := range kinds {
		if next != nil || kind.prefix < state.Next[0] {
			continue
		}
		first := slices.MaxFunc([][]byte{{kind.prefix}, state.Next}, bytes.Compare)
		t.fail(kv.ScanRange(t.s.db, first, []byte{kind.prefix + 1}, func(k, v []byte) (bool, error) {
			if left <= 0 {
				next = bytes.Clone(k)
				return false, nil
			}
			left -= 1 + len(v)>>12 // Large records count more.
			kind.correct(bytes.Clone(k))
			return true, nil
		}))
	}
	return next
}

// limitToNow sets the times that are in the future to the present, and reports whether there were any.
func (t *tx) limitToNow(times ...*int64) (hasChanged bool) {
	for _, at := range times {
		if *at > t.now {
			*at, hasChanged = t.now, true
		}
	}
	return hasChanged
}

// correctUser moves endings to the present. They still cover each token that an issuer has made before them.
func (t *tx) correctUser(k []byte, by int64) {
	rec, names := findRecord[userRecord](t, k), splitKey(k, 1)
	if rec == nil || names == nil {
		return
	}
	if rec.Link != nil && rec.Updated > t.now {
		rec.Link.Until -= by
	}
	times := []*int64{&rec.NotBefore, &rec.Updated}
	if rec.Creation != 0 { // Tokens name an older account by Created.
		times = append(times, &rec.Created)
	}
	ended := rec.NotBefore
	for i := range rec.Endings {
		times, ended = append(times, &rec.Endings[i].At), max(ended, rec.Endings[i].At)
	}
	if ended > t.now {
		rec.EndedAhead = max(rec.EndedAhead, ended)
	}
	for i := range rec.Former {
		times = append(times, &rec.Former[i].Until)
	}
	if t.limitToNow(times...) {
		t.setUser(UserKey{NS: names[0], User: names[1]}, rec, UserChange{})
	}
}

func (t *tx) correctRenewals(k []byte) {
	var rec renewalRecord
	t.getRecord(k, &rec)
	hasChanged := false
	for i := range rec.Secrets {
		r := &rec.Secrets[i]
		r.Until -= max(r.Used-t.now, 0)
		hasChanged = t.limitToNow(&r.Used, &r.Rotated) || hasChanged
	}
	if hasChanged {
		t.set(k, encodeRecord(rec))
	}
}

func (t *tx) correctSession(k []byte) {
	rec, names := findRecord[sessionRecord](t, k), splitKey(k, 2)
	if rec != nil && names != nil && t.limitToNow(&rec.EndedAt) {
		t.setSession(SessionID{NS: names[0], User: names[1], Client: unescapeName(names[2])}, rec)
	}
}

func (t *tx) correctBoot(k []byte) {
	p, err := decodeBootPosition(t.get(k))
	t.fail(err)
	if t.limitToNow(&p.Ended) {
		t.set(k, p.encode())
	}
}

// correctPlacements also ends each pause, since the earlier time would prolong it or begin it again.
func (t *tx) correctPlacements() {
	for ns, p := range *t.placements {
		isAhead := p.CreatedAt() > t.now
		if isAhead {
			p.CorrectedAt = t.now
		}
		if t.limitToNow(&p.Until, &p.ResumedAt) || isAhead {
			t.setPlacement(ns, p)
		}
	}
}
