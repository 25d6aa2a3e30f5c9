package storage

import "github.com/madang-chat/madang/storage/command"

// CheckSender returns the refusal that Apply would give the sender of a message now, or Done. For a message that is
// stored already, it returns the result of a duplicate. It changes nothing. It leaves out the checks of the content,
// and the limit of new rooms per day. Apply waits while it runs.
func (s *Store) CheckSender(c *command.Append) (command.Result, error) {
	return s.check(c, func(t *tx) command.Result { return t.checkSender(c) })
}

// CheckStateSender is CheckSender for a state value.
func (s *Store) CheckStateSender(c *command.SetState) (command.Result, error) {
	return s.check(c, func(t *tx) command.Result {
		_, r := t.checkStateWriter(c)
		return r
	})
}

// check runs checks of a command in a batch that is never committed.
func (s *Store) check(c command.Command, run func(*tx) command.Result) (command.Result, error) {
	now := s.Now()
	s.applyMu.Lock()
	defer s.applyMu.Unlock()
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	if s.db == nil {
		return command.Result{}, ErrClosed
	}
	t := s.begin()
	defer t.close() // without a commit
	t.now = max(now, t.meta.Time)
	r := t.checkServed(c)
	if r.Outcome == command.Done {
		r = run(t)
	}
	return r, t.err
}

// checkSender runs the checks of appendMessage that concern the sender, in the same order.
func (t *tx) checkSender(c *command.Append) command.Result {
	if r := t.checkAccount(c.Room.NS, c.From.User); r.Outcome != command.Done {
		return r
	}
	d := t.room(c.Room)
	if d.exists() {
		if r, repeated := t.findDuplicate(c); repeated {
			return r
		}
	}
	if r := t.checkBlocks(d, c.From); r.Outcome != command.Done && c.Type != TypeDelete {
		return r
	}
	if !d.exists() {
		return t.checkAutoCreate(c)
	}
	role, r := t.checkWriter(d, c.From)
	if r.Outcome != command.Done {
		return r
	}
	return t.checkSlowMode(d, c, role)
}
