package presence

// commitLast queues the last activity of a user without devices for the log. If the log got an activity of the user
// less than activeEvery ago, the new one waits until that time has passed.
func (t *Table) commitLast(u *localUser) {
	if u.active-u.committed.Load() >= activeEvery {
		u.committed.Store(u.active)
		t.toCommit[u.key] = u
		return
	}
	if _, waits := t.toCommit[u.key]; !waits && u.active <= u.committed.Load() { // the log has it
		delete(t.users, u.key)
		return
	}
	if !u.waits {
		u.waits = true
		t.waiting.add(u, t.now+activeEvery)
	}
}

// lastActive returns when a user was last active on this node.
func (u *localUser) lastActive() int64 {
	at := u.active
	for d := range u.devices.All() {
		at = max(at, d.active.Load())
	}
	return at
}

// ActiveAt says when a user was last active. At is in ms since the epoch, by the wall clock as it was when the node
// began.
type ActiveAt struct {
	User
	At int64
}

// TakeActivity returns the activity that the log does not have yet, for each user at most once per activeEvery. With
// all it also returns the activity that waits for this; use that when the node stops.
func (t *Table) TakeActivity(all bool) (out []ActiveAt) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.now
	if all {
		now = 1 << 62
	}
	t.waiting.takeDue(now, func(u *localUser, _ int64) {
		u.waits = false
		t.toCommit[u.key] = u
	})
	for k, u := range t.toCommit {
		at := u.lastActive()
		out = append(out, ActiveAt{k, at})
		u.committed.Store(max(u.committed.Load(), at))
		if u.devices.Len() == 0 && !u.waits && t.users[k] == u {
			delete(t.users, k)
		}
	}
	clear(t.toCommit)
	return out
}
