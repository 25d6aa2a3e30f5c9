package storage

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// A restore returns to an earlier moment, but a login that has ended since must stay ended. The store of that moment
// is compared with the newest store of the backup. A replay of single commands would not do: their effect depends on
// the commands that the restore leaves out.

const revokedUsers = 256 // per batch

// KeepRevocations ends the logins, links and keys that have ended in a later state of the same data. It also gives up
// the namespaces that have moved. Call it after NewEra. No cluster may use either store.
func (s *Store) KeepRevocations(later *Store) error {
	var users []UserKey
	for _, store := range []*Store{s, later} {
		if err := store.eachUser(func(k UserKey, _ *userRecord) { users = append(users, k) }); err != nil {
			return err
		}
	}
	slices.SortFunc(users, func(a, b UserKey) int { return cmp.Or(cmp.Compare(a.NS, b.NS), cmp.Compare(a.User, b.User)) })
	for page := range slices.Chunk(slices.Compact(users), revokedUsers) {
		err := s.changeBeside(later, func(t, later *tx) {
			for _, k := range page {
				t.keepRevocationsOf(k, later)
				t.countKeyChanges()
			}
		})
		if err != nil {
			return err
		}
	}
	return s.changeBeside(later, (*tx).keepPlacements)
}

// changeBeside is changeOffline with a second batch, which only reads another store.
func (s *Store) changeBeside(other *Store, change func(t, other *tx)) error {
	reader := other.begin()
	defer reader.close()
	reader.now = reader.meta.Time
	return s.changeOffline(func(t *tx) {
		change(t, reader)
		t.fail(reader.err)
	})
}

// eachUser calls f for the users of all namespaces, deleted ones included.
func (s *Store) eachUser(f func(UserKey, *userRecord)) error {
	return s.scan([]byte{prefixUser}, nil, decodeEach(func(k []byte, rec *userRecord) bool {
		if names := splitKey(k, 1); names != nil {
			f(UserKey{NS: names[0], User: names[1]}, rec)
		}
		return true
	}))
}

func (t *tx) keepRevocationsOf(k UserKey, later *tx) {
	rec, next := t.user(k), later.user(k)
	if later.placement(k.NS).Creation > t.placement(k.NS).Creation {
		next = nil // the namespace was deleted, so this record is of another person
	}
	if rec == nil {
		if next == nil || next.Logouts == 0 || t.placement(k.NS).IsDropped {
			return
		}
		rec = &userRecord{} // the user of an issuer needs no record to log in
	}
	switch {
	case rec.isLostIn(next):
		t.endAllLogins(k, rec, later.now, nil)
	case next.Logouts > rec.Logouts:
		t.takeEndings(k, rec, next)
	}
	t.keepGrant(k, rec, next, later)
	if next != nil {
		rec.KeysVer, rec.Lapses = max(rec.KeysVer, next.KeysVer), max(rec.Lapses, next.Lapses)
		rec.NotBefore = max(rec.NotBefore, next.NotBefore) // see endTokensOfBlockedName
		rec.EndedAhead = max(rec.EndedAhead, next.EndedAhead)
		if rec.Link != nil && !next.Link.Matches(rec.Link.Sum) {
			rec.Link = nil
		}
	}
	t.setUser(k, rec, UserChange{})
	t.keepDeviceRecords(k, later)
}

// isLostIn reports whether the later record, which may be nil, no longer has this account and its endings.
func (rec *userRecord) isLostIn(later *userRecord) bool {
	return later == nil || (rec.Created != 0 && later.Created != rec.Created)
}

// takeEndings gives a record the endings of a later one, and removes what the ended logins have stored.
func (t *tx) takeEndings(k UserKey, rec, later *userRecord) {
	if later.EndedAll > rec.EndedAll {
		rec.EndedAll, rec.NotBefore, rec.Spared, rec.EndedEpoch = later.EndedAll, later.NotBefore, later.Spared, t.meta.Epoch
		t.endDependants(k, new(endingOfAll(later.EndedAll, later.NotBefore, later.Spared)), later.Spared)
	}
	for _, e := range later.Endings {
		if e.Logouts > rec.Logouts {
			t.endDependants(k, &e, nil)
		}
	}
	rec.Logouts, rec.Endings = later.Logouts, later.Endings
}

// keepDeviceRecords removes the renewal secrets, push tokens and keys that a user no longer has later. The others get
// their later state, so a used generation or a claimed key package stays used.
func (t *tx) keepDeviceRecords(k UserKey, later *tx) {
	if secrets := t.renewals(k).Secrets; len(secrets) > 0 {
		kept := later.renewals(k)
		kept.Secrets = slices.DeleteFunc(kept.Secrets, func(r Renewal) bool {
			return !slices.ContainsFunc(secrets, func(own Renewal) bool { return bytes.Equal(own.Sum, r.Sum) })
		})
		t.setRenewals(k, kept)
	}

	pushes := later.readPushRecord(k.NS, k.User)
	t.deletePushesIf(k, func(_ string, p *Push) bool { return pushes.find(p) == nil })

	keys := later.deviceKeys(k)
	for _, d := range t.deviceKeys(k).Devices {
		device := SessionID{NS: k.NS, User: k.User, Client: d.Device}
		if i, has := keys.find(d.Device); !has || !bytes.Equal(keys.Devices[i].Keys, d.Keys) {
			t.deleteDeviceKeys(device)
		} else if packages := later.get(keyPackagesKey(device)); packages != nil {
			t.set(keyPackagesKey(device), bytes.Clone(packages))
		} else {
			t.del(keyPackagesKey(device))
		}
	}
}

// keepPlacements redirects the namespaces that have moved since, because two clusters would serve them otherwise. A
// namespace that was deleted or resumed since gets a new creation, which no token names.
func (t *tx) keepPlacements(later *tx) {
	for ns, next := range *later.placements {
		switch own := t.placement(ns); {
		case next.State == command.NamespaceMoved && !own.IsGone():
			own.State, own.Move, own.Until, own.URLs = next.State, next.Move, next.Until, next.URLs
			t.setPlacement(ns, own)
		case next.State != command.NamespaceMoved && next.Creation > own.Creation,
			own.State == command.NamespaceDeleted && next.State != command.NamespaceDeleted:
			own.Creation, own.CorrectedAt = Creation(later.now+1)*creationsPerMs, 0
			t.setPlacement(ns, own)
		}
	}
}
