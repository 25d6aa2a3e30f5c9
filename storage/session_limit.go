package storage

import (
	"fmt"
	"strings"

	"github.com/madang-chat/madang/storage/command"
	"github.com/madang-chat/madang/storage/kv"
	"github.com/madang-chat/madang/storage/since"
)

// From level 3 on, limits.sessions_per_user counts only chat sessions, which have no plain filter. Thousands of devices
// can then share a user name, and no limit ends a session that waits for plain messages. A CONNECT does not show what
// the client will subscribe to. So the session of a client that may use plain topics counts from its first chat filter on.
// An index lists the chat sessions, so that the work for a new session does not depend on the others.

const chatSessionVersion = 1

func chatSessionKey(id SessionID) []byte {
	return appendName(key(prefixChatSession, id.NS, id.User), escapeName(id.Client))
}

// setChatSession adds a session to the index of chat sessions, or removes it.
func (t *tx) setChatSession(id SessionID, isChat bool) {
	if !t.has(since.PlainSessions) || strings.HasPrefix(id.User, command.PlainUser) {
		return
	}
	switch k := chatSessionKey(id); {
	case isChat == (t.get(k) != nil):
	case isChat:
		t.set(k, []byte{chatSessionVersion})
	default:
		t.del(k)
	}
}

// admitSession applies the limits to a new session. If it ends another session, the result has that client id as Detail.
func (t *tx) admitSession(c *command.Take) command.Result {
	ns, user := c.Session.NS, c.Session.User
	stored := t.counts(ns, user).Sessions
	switch {
	case c.MaxPlainSessions > 0 && stored >= c.MaxPlainSessions:
		return command.Result{
			Outcome: command.Limit, Limit: "limits.plain_sessions",
			Detail: fmt.Sprintf("%d stored sessions of one user are the limit; use a clean session, or delete a device", c.MaxPlainSessions),
		}
	case c.MaxSessions <= 0 || stored < c.MaxSessions:
		return command.Result{}
	case !t.has(since.UserCounts):
		return command.Result{
			Outcome: command.Limit, Limit: "limits.sessions_per_user",
			Detail: fmt.Sprintf("%d stored sessions are the limit; end one first", c.MaxSessions),
		}
	case user == command.PlainUser: // a new guest must not end the session of another
		return command.Result{
			Outcome: command.Limit, Limit: "limits.guest_sessions",
			Detail: fmt.Sprintf("%d stored sessions of guests are the limit; use a clean session, or log in", c.MaxSessions),
		}
	case !t.has(since.PlainSessions):
		prefix := key(prefixSession, ns, user)
		var clients []string
		t.eachKey(prefix, kv.End(prefix), func(k, _ []byte) { clients = append(clients, string(k[len(prefix):])) })
		_, r := t.replaceSession(c, clients)
		return r
	}
	clients := t.firstNames(key(prefixChatSession, ns, user), c.MaxSessions)
	if len(clients) < c.MaxSessions {
		return command.Result{}
	}
	replaced, r := t.replaceSession(c, clients)
	if r.Outcome == command.Done {
		r.Detail = replaced
	}
	return r
}

// replaceSession ends one of the user's sessions to make room for a new one. clients has their escaped ids. Pages that
// connect each tab with a new client id leave sessions that nobody resumes. Of those, the one that was disconnected first
// ends. Devices with push tokens are spared: they may be offline until a push wakes them.
func (t *tx) replaceSession(c *command.Take, clients []string) (replaced string, _ command.Result) {
	ns, user := c.Session.NS, c.Session.User
	pushes := t.readPushRecord(ns, user)
	var oldest *sessionRecord
	var id SessionID
	var since int64
	for _, client := range clients {
		other := SessionID{NS: ns, User: user, Client: unescapeName(client)}
		rec := t.session(other)
		if rec == nil || !rec.NeverResumed || indexPush(pushes, other.Client) >= 0 {
			continue
		}
		_, ended := t.sessionPosition(rec)
		if ended != 0 && (oldest == nil || ended < since || ended == since && rec.Epoch < oldest.Epoch) {
			oldest, id, since = rec, other, ended
		}
	}
	if oldest == nil {
		return "", command.Result{
			Outcome: command.Limit, Limit: "limits.sessions_per_user",
			Detail: fmt.Sprintf("%d stored sessions are the limit, and each is connected or was resumed; connect with the same client id again, or delete a device", c.MaxSessions),
		}
	}
	t.endSession(id, oldest)
	return id.Client, command.Result{}
}

// chatSession checks that an entry of the index has its session.
func (c *verifier) chatSession(k, b []byte) error {
	if r := readRecord(b, chatSessionVersion); !r.End() {
		return r.Fault(ErrEntry)
	}
	return c.mustExist(append([]byte{prefixSession}, k[1:]...))
}
