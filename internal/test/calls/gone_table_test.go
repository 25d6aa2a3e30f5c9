package calls

import "regexp"

// The user zelda writes texts that begin with MARK through every call and topic. Each call and each topic of a node must
// stand in a table of this file (checkComplete). The exceptions here are those of storage/records.go and
// docs/features/privacy.md.

type params = map[string]any

// write is a call that stores the user's name or a marked text.
type write struct {
	call, by string
	params   params
}

const (
	user   = "zelda"
	crier  = "zeldaadmin" // an admin who broadcasts, and is erased too
	direct = "dm~bob~zelda"
)

// writes are made in this order. zelda and bob own the room r, whose first entry is a message of bob. admin is an admin.
var writes = []write{
	{"user.register", "admin", params{"user": user, "name": "MARKfirstname"}},
	{"user.set", "admin", params{"user": user, "name": "MARKname", "attributes": params{"city": "MARKattribute"}}},
	{"room.create", user, params{"room": "r", "kind": "public", "name": "MARKroom"}},
	{"room.put", "admin", params{
		"room": "order", "members": []params{{"user": user, "name": "MARKname"}, {"user": "bob"}},
	}},
	{"room.set", user, params{"room": "r", "attributes": params{"topic": "MARKtopic"}}},
	{"message.post", "bob", params{"room": "r", "data": params{"text": "you"}, "mentions": []string{user}}},
	{"room.join", "bob", params{"room": "r"}},
	{"mod.role", user, params{"room": "r", "user": "bob", "role": "owner"}},
	{"room.invite", user, params{"room": "r", "user": "cat", "reason": "MARKinvite"}},
	{"mod.mute", user, params{"room": "r", "user": "cat", "reason": "MARKmute"}},
	{"mod.unmute", user, params{"room": "r", "user": "cat", "reason": "MARKunmute"}},
	{"mod.kick", user, params{"room": "r", "user": "cat", "reason": "MARKkick"}},
	{"mod.ban", user, params{"room": "r", "user": "cat", "reason": "MARKban"}},
	{"mod.unban", user, params{"room": "r", "user": "cat", "reason": "MARKunban"}},
	{"mod.min_level", user, params{"room": "r", "level": 1, "reason": "MARKlevel"}},
	{"mod.min_level", user, params{"room": "r", "level": 0}},
	{"mod.no_repeats", user, params{"room": "r", "reason": "MARKrepeats"}},
	{"mod.clear", user, params{"room": "r", "seconds": 1, "reason": "MARKclear"}},
	{"mod.freeze", user, params{"room": "r", "reason": "MARKfreeze"}},
	{"mod.unfreeze", user, params{"room": "r", "reason": "MARKunfreeze"}},
	{"mod.slow", user, params{"room": "r", "seconds": 1, "reason": "MARKslow"}},
	{"mod.announce", user, params{"room": "r", "text": "MARKannouncement"}},
	{"mod.pin", user, params{"room": "r", "seq": 1}},
	{"message.post", user, params{"room": "r", "type": "reaction", "target": 1, "data": params{"emoji": "MARKreaction"}}},
	{"message.post", user, params{
		"room": "r", "data": params{"text": "MARKtext"}, "meta": params{"a": "MARKmeta"}, "cid": "MARKcid", "collapse_key": "MARKcollapse",
		"mentions": []string{"bob"}, "reply_to": 1, "thread": 1,
	}},
	{"message.post", user, params{"room": direct, "data": params{"text": "MARKoriginal"}}},
	{"message.post", user, params{"room": direct, "type": "edit", "target": 1, "data": params{"text": "MARKedit"}}},
	{"message.post", user, params{"room": direct, "type": "edit", "target": 1, "data": params{"text": "MARKsecondedit"}}},
	{"message.annotate", "admin", params{"room": direct, "seq": 1, "annotations": params{"link": "MARKannotation"}}},
	{"publish", user, params{"topic": "chat/rooms/r/send", "payload": "MARKpublish", "clientid": "MARKclient"}},
	{"publish", user, params{"topic": "plain/http", "payload": "MARKhttp", "qos": 1, "retain": true}},
	{"state.set", user, params{"room": "r", "key": "k", "data": "MARKstate"}},
	{"push.room", user, params{"room": "r", "notify": "all"}},
	{"list.set", user, params{"room": "r", "pinned": true}},
	{"message.post", "bob", params{"room": direct, "data": params{"text": "who"}}},
	{"message.post", "bob", params{"room": direct, "type": "edit", "target": 4, "data": params{"text": "you"}, "mentions": []string{user}}},
	{"message.post", "bob", params{"room": direct, "type": "edit", "target": 4, "data": params{"text": "you!"}}},
	{"report", "bob", params{"room": direct, "seq": 1, "reason": "abuse"}},
	{"report", user, params{"room": "r", "seq": 1, "reason": "spam", "text": "MARKreport"}},
	{"reports.resolve", crier, params{"room": direct, "seq": 1, "action": "dismiss", "note": "MARKresolution"}},
	{"read", user, params{"room": "r", "seq": 1}},
	{"threads.read", user, params{"room": "r", "thread": 1, "seq": 99}},
	{"room.create", "bob", params{"room": "left", "kind": "public"}},
	{"message.post", "bob", params{"room": "left", "data": params{"text": "rude"}}},
	{"room.join", user, params{"room": "left"}},
	{"mod.role", "bob", params{"room": "left", "user": user, "role": "operator"}},
	{"mod.delete", user, params{"room": "left", "seq": 1, "reason": "MARKdelete"}},
	{"room.leave", user, params{"room": "left"}},
	{"mod.mute", "bob", params{"room": "left", "user": user}},
	{"message.post", user, params{"room": "large", "type": "reaction", "target": 1, "data": params{"emoji": "MARKcounted"}}},
	{"namespace.set", "admin", params{"accept_invitations": true}},
	{"room.invite", user, params{"room": "r", "user": "cat", "reason": "MARKinvitation"}},
	{"room.invite", "bob", params{"room": "left", "user": user}},
	{"namespace.set", "admin", params{"accept_invitations": false}},
	{"contacts.add", user, params{"user": "bob"}},
	{"contacts.add", "bob", params{"user": user}},
	{"contacts.add", user, params{"user": "MARKcontact"}},
	{"blocks.add", user, params{"user": "MARKblock"}},
	{"blocks.add", "cat", params{"user": user}},
	{"inbox.read", user, params{"seq": 1}},
	{"settings.set", user, params{"settings": params{"draft": "MARKsetting"}}},
	{"devices.push", user, params{"device": "MARKdevice", "provider": "fcm", "token": "MARKpush"}},
	{"keys.set", user, params{"device": "MARKdevice", "keys": "MARKkeys"}},
	{"keys.upload", user, params{"device": "MARKdevice", "last_resort": "MARKlast"}},
	{"files.put", user, params{"room": "r", "name": "MARKunsent", "size": 2, "data": "aGk="}},
	{"push.send", user, params{"user": user, "title": "MARKtestpush"}},
	{"signal", user, params{"user": "bob", "data": "MARKsignal"}},
}

// bodies are the writes whose body is no object of params. world.prepare and world.write make them.
var bodies = []string{
	"room.import", "publish.bulk", "broadcast.post", "files.upload", "files.append", "user.avatar.set", "room.avatar.set",
}

// fileReads return the content of a file, or its address. world.readFiles makes them.
var fileReads = []string{"files.download", "files.get", "files.thumb", "files.links", "avatar.get"}

// publishes are what zelda publishes, by the name of the topic in AsyncAPI.
var publishes = map[string][2]string{
	"send":          {"chat/rooms/r/send", "MARKsend"},
	"sendTyped":     {"chat/rooms/r/send/note", "MARKnote"},
	"userSendTyped": {"chat/users/bob/send/note", "MARKdirectnote"},
	"userSend":      {"chat/users/bob/send", "MARKdirect"},
	"read":          {"chat/rooms/r/read", `{"seq":2}`},
	"live":          {"chat/rooms/r/live/typing/" + user, "MARKlive"},
	"state":         {"chat/rooms/r/state/l", "MARKstatetopic"},
	"cheer":         {"chat/rooms/r/cheer/clap", ""},
}

// notExported has the marks that the user's export lacks, with the reason.
var notExported = map[string]string{
	"MARKfirstname":  "it was replaced",
	"MARKtopic":      "attributes are the room's",
	"MARKinvitation": "it is only in the inbox of the invited user",
	"MARKunsent":     "no message has the file",
	"MARKresolution": "it belongs to the audit log of the room",
	"MARKsignal":     "it is not stored",
	"MARKtestpush":   "it is not stored",
	"MARKlive":       "it is not stored",
	"MARKmemory":     "a message at QoS 0 is not stored",
	"MARKwill":       "it belongs to a connection",
}

// staying has the marks that outlive the erasure, with the reason.
var staying = map[string]string{
	"MARKroom":  "the name is the room's",
	"MARKtopic": "attributes are the room's",
}

// namesByDesign matches where any answer may name the erased user. The id of a direct room stays, and its peer follows from
// the id. Clients need the id in the notice withdrawn to remove the contact.
var namesByDesign = regexp.MustCompile(direct + `|"peer":\{"user":"zelda"\}|\{"user":"zelda",[^}]*"event":"withdrawn"`)

// read is a call that returns stored data. Without a room in params, a call with one in its route is made for each room.
type read struct {
	call, by string
	params   params
	names    string // why it may still name the user

	isForGuests bool // it ignores the caller, and so what a member has cleared
}

const (
	isAsked = "the caller has asked for this name"
	isAudit = "audit logs stay, with their reasons"
)

var rooms = []string{"left", "r", "large", direct}

var reads = []read{
	{call: "user.search", by: "bob", params: params{"q": "zel"}},
	{call: "user.search", by: "admin", params: params{"q": "mark"}},
	{call: "user.get", by: "admin", params: params{"user": user}, names: isAsked},
	{call: "profiles", by: "bob", params: params{"users": []string{user}}, names: isAsked},
	{call: "contacts.list", by: "bob"},
	{call: "blocks.list", by: "cat", names: "a block is the data of the user who has set it"},
	{call: "inbox", by: "bob"},
	{call: "inbox", by: "cat"},
	{call: "settings.get", by: "bob"},
	{call: "push.get", by: "bob"},
	{call: "devices.list", by: "bob"},
	{call: "devices.listOf", by: "admin", params: params{"user": user}, names: isAsked},
	{call: "keys.claim", by: "admin", params: params{"user": user}, names: isAsked},
	{call: "keys.get", by: "admin", params: params{"user": user}, names: isAsked},
	{call: "presence.get", by: "admin", params: params{"user": user}, names: isAsked},
	{call: "presence.room", by: "bob"},
	{call: "presence.list", by: "bob"},
	{call: "occupancy", by: "admin"},
	{call: "clients", by: "admin"},
	{call: "user.events", by: "admin", params: params{"user": user}, names: isAsked},
	{call: "trace", by: "admin", params: params{"user": user, "seconds": 1}, names: isAsked},
	{call: "message.delivery", by: "admin", params: params{"room": "r", "seq": 1, "user": user}, names: isAsked},
	{call: "room.access", by: "admin", params: params{"room": "r", "user": user}, names: isAsked},
	{call: "rooms.list", by: "admin", params: params{"all": true}},
	{call: "home", by: "bob"},
	{call: "rooms.list", by: "bob"},
	{call: "rooms.list", by: "bob", params: params{"public": true}},
	{call: "room.search", by: "bob", params: params{"q": "r"}},
	{call: "room.get", by: "bob"},
	{call: "members", by: "bob", params: params{"limit": 200}},
	{call: "history", by: "bob", params: params{"limit": 200}},
	{call: "history", by: "bob", params: params{"limit": 200, "view": "log"}},
	{call: "history", by: "bob", params: params{"limit": 200, "view": "timeline"}},
	{call: "recent", by: "bob", params: params{"room": "r"}, isForGuests: true},
	{call: "recent.first", by: "bob", params: params{"room": "r"}, isForGuests: true},
	{call: "threads.list", by: "bob"},
	{call: "files.list", by: "bob"},
	{call: "search", by: "bob", params: params{"q": "mark"}},
	{call: "search", by: "bob", params: params{"from": user}},
	{call: "sync", by: "bob", params: params{"rooms": params{"r": 0, "left": 0, "large": 0, direct: 0}}},
	{call: "events", by: "bob", params: params{"after": 0, "wait": 1}},
	{call: "reactions", by: "bob", params: params{"seq": 1}},
	{call: "state.get", by: "bob", params: params{"room": "r", "key": "k"}},
	{call: "room.invitations", by: "admin"},
	{call: "invitations.list", by: "cat"},
	{call: "mod.bans", by: "admin"},
	{call: "mod.mutes", by: "admin", names: "a mute or ban also holds if the name is registered again"},
	{call: "mod.audit", by: "admin", names: isAudit},
	{call: "reports.list", by: "admin"},
	{call: "reports.list", by: "admin", params: params{"status": "resolved"}},
	{call: "broadcast.list", by: "bob"},
	{call: "room.export", by: "admin"},
	{call: "namespaces.export", by: "admin", params: params{"namespace": "chat"}},
	{call: "user.export", by: "bob", params: params{"user": "bob"}},
	{call: "user.export", by: "admin", params: params{"user": user}, names: isAsked},
}

// filters cover all topics that a client can subscribe to, each with its past.
var filters = []string{
	"$since/0/chat/rooms/r/#", "$since/0/chat/rooms/left/#", "$last/50/chat/rooms/large/#", "$since/0/chat/rooms/" + direct + "/#",
	"$since/0/chat/users/bob/inbox", "$since/0/chat/broadcast/#", "chat/users/+/presence", "chat/me/#", "chat/me/changes", "plain/#",
}

// subscribed are the other topics of AsyncAPI. The filters cover them, except for rpc, whose calls are those of HTTP.
var subscribed = []string{
	"msg", "meta", "head", "roomPresence", "occupancy", "receipts", "tally", "stream", "userPresence", "inbox", "broadcast",
	"ack", "error", "reply", "sync", "meRead", "meRooms", "meChanges", "meSettings", "meSignal", "meThreads", "rpc",
	"meNode",
}

// others are the calls that neither store nor return a name or a text of another user.
var others = []string{
	"whoami", "logout", "register_token", "auth.renew", "session.set", "contacts.remove", "blocks.remove", "room.delete",
	"devices.kick", "devices.kickAll", "devices.kickOf", "devices.kickAllOf", "webhooks", "webhooks.retry",
	"support.get", "support.visitor", "support.unsubscribe",
	// internal/test/calls tries these after a deletion, and streams also with hidden history.
	"password.link", "password.check", "password.set", "imports.list", "imports.check",
	"message.stream", "stream.start", "stream.get", "stream.end", "stream.stop",
	"webhooks.dead", // it lists ids; TestUserIsDeletedAsTheTableSays checks the events
	"replay",        // it delivers as the filters do
	"room.clear",    // TestHiddenHistoryCannotBeRead checks its answer
	"user.delete",
	"namespace.get", "invitations.remove", "cluster.namespaces", "cluster.namespace.set",
	"cluster.owners", "cluster.owners.take", "namespaces.put", "namespaces.usage", "holds.list", "service_keys.list",
	"room.hold", "room.release", // Their reason is only in the audit log.
	"retention.get", "retention.set", "retention.confirm", "retention.withdraw",
	"files.quota", "user.avatar.remove", "room.avatar.remove", "viewers.report", "viewers.cheer",
}
