package leader

import (
	"context"
	"strings"
	"time"

	"github.com/madang-chat/madang/storage"
	"github.com/madang-chat/madang/storage/command"
)

// scheduleSessions lets a schedule call act for each session when its time has come.
func (d *Duties) scheduleSessions(
	s *schedule[storage.SessionID], timeOf func(*storage.Session) int64, act func(context.Context, *storage.Session) (command.Result, error),
) {
	s.scan = func(ctx context.Context, _ int64, f func(storage.SessionID, int64) bool) error {
		return d.Store.Sessions(func(s *storage.Session) bool { return f(s.ID, timeOf(s)) && ctx.Err() == nil })
	}
	s.visit = func(ctx context.Context, id storage.SessionID, now int64) (int64, error) {
		s, err := d.Store.Session(id)
		if s == nil {
			return storage.Never, err
		}
		if at := timeOf(s); at > now {
			return at, nil
		}
		if r, err := act(ctx, s); err != nil || r.Outcome == command.Conflict { // it was not due at the time of its entry
			return now, err
		}
		return storage.Never, nil
	}
}

func willTime(s *storage.Session) int64 {
	if !s.HasWill || s.Connected {
		return storage.Never
	}
	return s.WillDue
}

func expiryTime(s *storage.Session) int64 {
	if s.Connected || s.Expiry == storage.NeverExpires {
		return storage.Never
	}
	return s.EndedAt + int64(s.Expiry)*1000
}

// publishWills publishes the wills that are due and returns the time until the next one.
func (d *Duties) publishWills(ctx context.Context) time.Duration {
	now := d.Cluster.LogTime()
	if err := d.wills.run(ctx, now); err != nil {
		d.report(ctx, "publish wills", err)
		return time.Minute
	}
	return max(time.Duration(d.wills.next()-now)*time.Millisecond, 10*time.Millisecond)
}

func (d *Duties) publishWill(ctx context.Context, s *storage.Session) (command.Result, error) {
	fire := &command.FireWill{Session: s.ID, Epoch: s.Epoch}
	if d.IsLoginValid != nil {
		fire.Discard = !d.IsLoginValid(s.ID.NS, strings.TrimPrefix(s.ID.User, command.PlainUser), s.Login)
	}
	r, ok := d.propose(ctx, fire)
	if !ok {
		return r, errInterrupted
	}
	if r.Outcome != command.Done && r.Outcome != command.Fenced {
		d.Logger.Info("will refused", "user", s.ID.NS+"/"+s.ID.User, "device", s.ID.Client, "why", r.Outcome.String(), "detail", r.Text())
	}
	return r, nil
}

func (d *Duties) expireSession(ctx context.Context, s *storage.Session) (command.Result, error) {
	r, err := d.remove(ctx, 1+len(s.Lag), &command.Expire{Session: s.ID, Epoch: s.Epoch})
	if err == nil && r.Outcome == command.Done && s.Expiry > 0 && len(s.Plain) > 0 {
		d.Logger.Info("a session with plain filters has expired, and with it any waiting messages (limits.session_expiry)",
			"user", s.ID.NS+"/"+s.ID.User, "device", s.ID.Client, "expiry", time.Duration(s.Expiry)*time.Second)
	}
	return r, err
}
