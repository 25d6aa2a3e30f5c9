package walk

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/madang-chat/madang/internal/test/mqtttest"
	"github.com/madang-chat/madang/internal/test/sim"
	"github.com/madang-chat/madang/storage/command"
)

// session is a stored session that subscribes only once, so that no replay hides what a resume has skipped.
// Its fields are never changed in place.
type session struct {
	conns []*connection     // the newest first
	heads map[string]uint64 // of each room, when the session subscribed or was last checked there
}

// sessionFilters says how the session of a token subscribes: to the rooms of its user, to rooms by name, or both.
func sessionFilters(token *item) (hasWildcard bool, named []string) {
	if token.id%3 != 0 {
		named = roomNames
	}
	return token.id%3 != 1, named
}

// useSession mostly resumes a stored session, and otherwise begins one. Most of them disconnect again at once.
func (s scene) useSession() {
	tokens := s.usable(func(it *item) bool { return it.kind == loginToken || it.kind == issuerToken })
	token := pick(s, filter(tokens, func(it *item) bool { return s.space().sessions[it].conns != nil })...)
	if token == nil || s.oneIn(6) {
		token = pick(s, filter(tokens, func(it *item) bool { return it.user != operator })...)
	}
	if token == nil {
		return
	}
	last := s.space().sessions[token]
	delete(s.space().sessions, token)
	conn := s.dial(token, mqtttest.Options{
		Flavour:  mqtttest.Flavour{Version: pick[byte](s, mqtttest.V311, mqtttest.V5)},
		ClientID: fmt.Sprint("session-", token.id), Keep: true,
	})
	if conn == nil {
		return
	}
	conn.isSession = true
	switch {
	case last.conns != nil && conn.Connack.SessionPresent:
		s.space().sessions[token] = s.checkResume(conn, last)
	case s.subscribeSession(conn):
		sim.Settle() // heads reads from a node that may not have the newest room yet
		s.space().sessions[token] = session{[]*connection{conn}, s.heads(token.user)}
	default:
		conn.Cut()
		return
	}
	if leave := pick(s, conn.Disconnect, conn.Cut, conn.Cut, nil); leave != nil && conn.Alive() {
		s.note("  and disconnects")
		leave()
	}
}

// subscribeSession reports whether the node has accepted all filters.
func (s scene) subscribeSession(conn *connection) bool {
	hasWildcard, rooms := sessionFilters(conn.token)
	if hasWildcard {
		rooms = append(slices.Clone(rooms), "+")
	}
	filters := []mqtttest.Filter{{Filter: s.ns + "/me/sync", Qos: 1}}
	for _, name := range rooms {
		filters = append(filters, mqtttest.Filter{Filter: s.ns + "/rooms/" + name + "/msg/#", Qos: 1})
	}
	codes := conn.SubscribeAs(nil, filters...).ReasonCodes
	s.note("  and subscribes to %v -> %v", rooms, codes)
	return slices.Max(codes) <= 1
}

// heads returns the newest seq of each room that a session of the user can cover. The model alone would miss a direct
// room that a refused stream has created.
func (s scene) heads(user string) map[string]uint64 {
	names := slices.Concat(roomNames, sortedKeys(s.space().rooms))
	joined, err := s.nodes[0].Store().UserRooms(s.ns, user, "", 100)
	s.must(err)
	for _, r := range joined {
		names = append(names, r.Room)
	}
	heads := map[string]uint64{}
	for _, name := range names {
		if r, _ := s.stored(name, ""); r != nil {
			heads[name] = r.Head.Seq
		}
	}
	return heads
}

// checkResume checks that a resumed session has got, in each of its rooms, every entry that its user can read in the
// history, or a declared gap in its place. That includes the entries from before and during a time without access.
func (s scene) checkResume(conn *connection, last session) session {
	s.note("  and resumes after %v", last.heads)
	sim.Settle()
	now := session{slices.Concat([]*connection{conn}, last.conns), maps.Clone(last.heads)}
	last.conns[0].receive()
	conn.receive()
	for _, packet := range conn.unchecked { // unlike a live delivery, a resume must respect a hidden history
		s.checkResponse(conn.token, "a resumed session", packet)
	}
	hasWildcard, named := sessionFilters(conn.token)
	roomsWithNews := 0
	for _, name := range sortedKeys(s.heads(conn.token.user)) {
		r, member := s.stored(name, conn.token.user)
		isMember := member.Role != ""
		switch {
		case slices.Contains(named, name) && (isMember || r.Kind == command.Public):
		case hasWildcard && isMember:
		default: // even an admin needs $all/ for the private rooms of others
			continue
		}
		params := object{"room": name, "view": "log", "after": last.heads[name], "limit": 200}
		news := s.read(conn.token, "history", params).result().list("messages")
		roomsWithNews += min(len(news), 1)
		if len(news) > 0 && conn.Alive() {
			now.heads[name] = news[len(news)-1].number("seq")
		}
		s.expectAgreement("history and a resumed session", func() (string, string) {
			var skipped []uint64
			for _, entry := range news {
				seq := entry.number("seq")
				if !slices.ContainsFunc(now.conns, func(c *connection) bool { return c.accountsFor(name, seq) }) {
					skipped = append(skipped, seq)
				}
			}
			if uint64(len(skipped)) <= conn.leftOut(name) || !conn.Alive() {
				return "", ""
			}
			return fmt.Sprint(conn.token, " has skipped ", skipped, " of ", name), "me/sync: " + encode(conn.syncs)
		})
	}
	outcome := response{http.StatusNoContent, ""}
	if roomsWithNews < 2 {
		outcome = response{http.StatusNotFound, "news in fewer than two rooms"}
	}
	s.counts.add("a resume of several rooms", outcome)
	return now
}

// accountsFor reports whether the connection has received an entry, or a gap that contains it.
func (conn *connection) accountsFor(room string, seq uint64) bool {
	return conn.entries[entryKey(room, seq)] != nil || slices.ContainsFunc(conn.syncs, func(sync object) bool {
		return sync["room"] == room && sync["gap"] == true && sync.number("from") <= seq && seq <= sync.number("to")
	})
}

// leftOut returns the number of entries that the node has declared as replaced by a newer one with their collapse_key.
// Expired entries need no allowance, because the history omits them too.
func (conn *connection) leftOut(room string) (n uint64) {
	for _, sync := range conn.syncs {
		if sync["room"] == room {
			n += sync.child("skipped").number("collapsed")
		}
	}
	return n
}
