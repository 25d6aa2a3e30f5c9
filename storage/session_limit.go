package storage

import (
	"fmt"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
)

// replaceSession ends a stored session of a user who has as many as the limit allows, to make room for a new one. Pages
// that connect each tab with a new client id leave sessions that nobody resumes. Of those, the one that was
// disconnected first ends. Devices with push tokens are spared: they may be offline until a push wakes them.
func (t *tx) replaceSession(c *command.Take) command.Result {
	if t.level < 2 {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.sessions_per_user",
			Detail: fmt.Sprintf("%d stored sessions are the limit; end one first", c.MaxSessions),
		}
	}
	ns, user := c.Session.NS, c.Session.User
	if user == command.PlainUser { // a new guest must not end the session of another
		return command.Result{
			Outcome: command.Limit, Limit: "limits.guest_sessions",
			Detail: fmt.Sprintf("%d stored sessions of guests are the limit; use a clean session, or log in", c.MaxSessions),
		}
	}
	prefix := key(prefixSession, ns, user)
	var clients []string
	t.eachKey(prefix, kv.End(prefix), func(k, _ []byte) { clients = append(clients, unescapeName(string(k[len(prefix):]))) })
	pushes := t.readPushRecord(ns, user)
	var oldest *sessionRecord
	var id SessionID
	var since int64
	for _, client := range clients {
		other := SessionID{NS: ns, User: user, Client: client}
		rec := t.session(other)
		if rec == nil || !rec.NeverResumed || indexPush(pushes, client) >= 0 {
			continue
		}
		_, ended := t.sessionPosition(rec)
		if ended != 0 && (oldest == nil || ended < since || ended == since && rec.Epoch < oldest.Epoch) {
			oldest, id, since = rec, other, ended
		}
	}
	if oldest == nil {
		return command.Result{
			Outcome: command.Limit, Limit: "limits.sessions_per_user",
			Detail: fmt.Sprintf("%d stored sessions are the limit, and each is connected or was resumed; connect with the same client id again, or delete a device", c.MaxSessions),
		}
	}
	t.endSession(id, oldest)
	return command.Result{}
}
