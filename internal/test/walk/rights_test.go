package walk

import (
	"slices"
	"strings"
	"time"

	"github.com/madang-chat/madang/protocol/topic"
)

// openToOutsiders has the calls about a room that may succeed for a caller who cannot read it, each with the reason.
var openToOutsiders = map[string]string{
	"room.leave":         "leaving twice is no error",
	"invitations.remove": "declining twice is no error",
}

// adminCalls succeed for no other caller.
var adminCalls = strings.Fields(`broadcast.post clients cluster.namespaces cluster.owners cluster.owners.take
	imports.check imports.list namespace.set occupancy password.link register_token room.import room.put trace
	retention.confirm retention.get retention.set retention.withdraw user.events webhooks webhooks.dead webhooks.retry
	holds.list namespaces.export namespaces.put namespaces.usage room.hold room.release service_keys.list
	message.annotate`)

// exclusion returns why a room is closed to the holder of a token, or "".
func (s scene) exclusion(caller *item, room string) string {
	switch r := s.space().rooms[room]; {
	case r == nil, caller.isAdmin():
		return ""
	case time.Now().Before(r.bannedUntil[caller.user]):
		return "in spite of a ban"
	case r.isPublic, r.members[caller.user], topic.InDirect(room, caller.user):
		return ""
	}
	return "in a room of others"
}

// checkSuccess judges a call that has succeeded, before the model learns from it.
func (s scene) checkSuccess(caller *item, name string, params object) {
	s, caller = s.readerOf(caller, name)
	if slices.Contains(adminCalls, name) && !caller.isAdmin() {
		s.violate(name+" succeeds without an admin", "%s", caller)
	}
	s.checkTenantRights(caller, name, params)
	if why := s.exclusion(caller, params.text("room")); why != "" && openToOutsiders[name] == "" {
		s.violate(name+" succeeds "+why, "%s with %.200s", caller, encode(params))
	}
	if r := s.space().rooms[params.text("room")]; r != nil {
		if why := r.brokenRule(caller, name, params); why != "" {
			s.violate(name+" succeeds "+why, "%s with %.200s", caller, encode(params))
		}
	}
}

// brokenRule returns the setting of the room that forbids a call, or "".
func (r *room) brokenRule(caller *item, name string, params object) string {
	isViewer := r.isManaged && !caller.isAdmin() && !r.members[caller.user]
	data, _ := params["data"].(object)
	switch {
	case isViewer && (name == "room.join" || name == "state.set"):
		return "for a user who is not on the staff"
	case isChild(r) && slices.Contains(memberCalls, name):
		return "in a child"
	case r.hasNoFiles && name == "files.upload":
		return "in spite of no_files"
	case r.maxLength > 0 && name == "message.post" && uint64(len([]rune(data.text("text")))) > r.maxLength:
		return "in spite of max_length"
	}
	return ""
}

// tryAllTokens makes every read with every token, about one room. Outsiders of that room also try to write.
func (s scene) tryAllTokens() {
	place := s.newCall("", generator{})
	s.note("all tokens try %s", place.room)
	for _, place.caller = range s.usable((*item).isBearer) {
		isOutsider := s.exclusion(place.caller, place.room) != ""
		for _, row := range s.node().Calls().Rows() {
			g := generators[row.Name]
			waits := row.Name == "trace" || (row.Name == "events" && !isOutsider)
			if row.Method == "GET" && g.prepare == nil && !waits {
				place.tryRead(row.Name)
			}
		}
		if isOutsider {
			name := pick(s, "message.post", "message.post", "stream.start", "state.set", "room.join")
			place.followUp(name, generators[name])
		}
	}
}
