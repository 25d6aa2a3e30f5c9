package presence

import (
	"maps"
	"slices"
)

// ForgetNamespace ends the grace periods in a deleted namespace, and drops the last activity of its offline users.
// Devices with a connection stay. Activity up to resumedAt (wall clock, ms) is ignored if other nodes send it later.
func (t *Table) ForgetNamespace(ns string, resumedAt int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.resumedAt[ns] = resumedAt
	for id, d := range t.devices {
		if id.NS == ns {
			t.expire(d)
		}
	}
	isOffline := func(k User, u *localUser) bool { return k.NS == ns && u.devices.Len() == 0 }
	maps.DeleteFunc(t.users, isOffline)
	maps.DeleteFunc(t.toCommit, isOffline)
	t.waiting.items = slices.DeleteFunc(t.waiting.items, func(w timed[*localUser]) bool { return isOffline(w.v.key, w.v) })
	maps.DeleteFunc(t.offline, func(k User, _ offlineUser) bool { return k.NS == ns })
}
