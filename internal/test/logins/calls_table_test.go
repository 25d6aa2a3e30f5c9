package logins

import "fmt"

// one is a call with its rpc name and its HTTP route. A call may have only one of them.
type one struct {
	rpc, http string
	params    func(s *stage, h hall) map[string]any // parameters besides room
	may       func(r role, h hall) bool
	undo      func(s *stage, r role, h hall) // restores the room after an allowed call
	refusal   string                         // the code that an allowed caller gets, if the stage has nothing for the call
	once      bool                           // not a call for one room
	own       bool                           // users of the other namespace may call it too, as for their own rooms
}

func anybody(role, hall) bool { return true }

func user(r role, _ hall) bool { return !r.isGuest() }

// asGuest gives everybody the rights of a guest without a token.
func asGuest(_ role, h hall) bool { return guest.sees(h) }

// governs allows the admin of the stage's namespace.
func governs(r role, _ hall) bool { return r == admin }

// holds allows the admin, in a room that exists.
func holds(r role, h hall) bool { return r == admin && h != nowhere }

// crowded is f, but refuses in direct rooms, which always have two members.
func crowded(f func(role, hall) bool) func(role, hall) bool {
	return func(r role, h hall) bool { return h != direct && f(r, h) }
}

func with(pairs ...any) func(*stage, hall) map[string]any {
	return func(*stage, hall) map[string]any {
		p := map[string]any{}
		for i := 0; i < len(pairs); i += 2 {
			p[pairs[i].(string)] = pairs[i+1]
		}
		return p
	}
}

// fresh posts a message as the owner and returns its seq.
func fresh(s *stage, h hall) map[string]any {
	if h == nowhere {
		return map[string]any{"seq": 1}
	}
	return map[string]any{"seq": s.post(owner, h, "to be deleted")}
}

// reported posts a message and reports it. The member writes it; in the frozen room the owner does.
func reported(s *stage, h hall) map[string]any {
	seq, writer := uint64(1), member
	if h == frozen {
		writer = owner
	}
	if h != nowhere {
		seq = s.post(writer, h, "to be reported")
		s.must(auditor, "POST /rooms/{room}/messages/{seq}/report", map[string]any{"room": string(h), "seq": seq, "reason": "spam"})
	}
	return map[string]any{"seq": seq, "action": "dismiss"}
}

// by restores a changed room: the admin calls op.
func by(op string, pairs ...any) func(*stage, role, hall) {
	return func(s *stage, _ role, h hall) {
		p := with(pairs...)(s, h)
		p["room"] = string(h)
		s.must(admin, op, p)
	}
}

// gives allows the roles that may assign roles.
func gives(r role, h hall) bool { return r.runs(h) && r != operator }

// oversees allows moderators and auditors.
func oversees(r role, h hall) bool { return r.runs(h) || r == auditor && h != nowhere }

// knowsOwner allows users who share a direct or private room with the owner, and admins and auditors.
func knowsOwner(r role, _ hall) bool {
	return r.belongs(private) || r == admin || r == auditor || r == alien
}

// administers allows the admins, who manage the users of their own namespace.
func administers(r role, _ hall) bool { return r == admin || r == alien }

const (
	outcast    = "outcast"    // a user who is the subject of moderation calls
	registered = "registered" // a user with a password
)

// newName returns a user name that is not in use.
func newName(s *stage, _ hall) map[string]any {
	s.made++
	return map[string]any{"user": fmt.Sprint("new", s.made), "password": "a password"}
}

// newUser registers a user.
func newUser(s *stage, h hall) map[string]any {
	in := newName(s, h)
	s.must(admin, "POST /users", in)
	return map[string]any{"user": in["user"], "mode": "anonymise"}
}

var table = []one{
	{rpc: "whoami", http: "GET /whoami", may: anybody, once: true},
	{rpc: "rooms.list", http: "GET /rooms", may: anybody, once: true},
	{rpc: "room.create", http: "POST /rooms", may: user, once: true, params: func(s *stage, _ hall) map[string]any {
		s.made++
		return map[string]any{"room": fmt.Sprint("made-", s.made), "kind": "public"}
	}},
	{rpc: "room.put", http: "PUT /rooms/{room}", params: with("room", "managed"), may: administers, once: true},
	{rpc: "home", http: "GET /me/home", may: user, once: true},
	{rpc: "inbox", http: "GET /me/inbox", may: user, once: true},
	{http: "POST /me/inbox/read", params: with("seq", 1), may: user, once: true},
	{rpc: "contacts.list", http: "GET /me/contacts", may: user, once: true},
	{rpc: "contacts.add", http: "PUT /me/contacts/{user}", params: with("user", outcast), may: user, once: true},
	{rpc: "contacts.remove", http: "DELETE /me/contacts/{user}", params: with("user", outcast), may: user, once: true},
	{rpc: "blocks.list", http: "GET /me/blocks", may: user, once: true},
	{rpc: "blocks.add", http: "PUT /me/blocks/{user}", params: with("user", outcast), may: user, once: true},
	{rpc: "blocks.remove", http: "DELETE /me/blocks/{user}", params: with("user", outcast), may: user, once: true},
	{rpc: "room.search", params: with("q", "o"), may: anybody, once: true},
	{rpc: "namespace.get", http: "GET /namespace", may: anybody, once: true},
	{rpc: "namespace.set", http: "PATCH /namespace", params: with("on_forbidden", "mask"), may: administers, once: true},
	{rpc: "retention.get", http: "GET /namespace/retention", may: administers, once: true},
	{rpc: "retention.set", http: "PUT /namespace/retention", params: with("age", "0"), may: administers, once: true},
	{
		rpc: "retention.confirm", http: "POST /namespace/retention/confirm", params: with("id", 1),
		may: administers, refusal: "conflict", once: true,
	},
	{
		rpc: "retention.withdraw", http: "DELETE /namespace/retention/waiting",
		may: administers, refusal: "conflict", once: true,
	},
	{rpc: "broadcast.list", http: "GET /broadcast", may: user, once: true},
	{rpc: "broadcast.post", http: "POST /broadcast", params: with("data", "hear"), once: true, may: func(r role, _ hall) bool {
		return r == admin || r == alien // in their own namespace
	}},
	{rpc: "room.get", http: "GET /rooms/{room}", may: role.sees},
	{rpc: "history", http: "GET /rooms/{room}/messages", may: role.sees},
	{rpc: "search", http: "GET /search", params: with("q", "hi"), may: role.sees},
	{rpc: "members", http: "GET /rooms/{room}/members", may: func(r role, h hall) bool {
		return r.sees(h) && !r.isGuest()
	}},
	{rpc: "reactions", http: "GET /rooms/{room}/messages/{seq}/reactions", params: func(s *stage, h hall) map[string]any {
		return map[string]any{"seq": max(s.first[h], 1)}
	}, may: func(r role, h hall) bool { return r.sees(h) && !r.isGuest() }},
	{rpc: "presence.get", http: "GET /rooms/{room}/presence", may: role.sees},
	{rpc: "presence.list", http: "GET /rooms/{room}/online", may: role.sees},
	{http: "GET /rooms/{room}/recent", may: asGuest, own: true},
	{http: "GET /rooms/{room}/recent/first", may: asGuest, own: true},
	{http: "POST /rooms/{room}/viewers/{id}", params: with("id", 7), may: asGuest, own: true},
	{http: "POST /rooms/{room}/cheers/{name}", params: with("name", "heart"), may: func(r role, h hall) bool {
		return asGuest(r, h) && r.writes(h) && !r.isGuest()
	}},
	{http: "GET /clients", may: administers, once: true},
	{http: "GET /users/{user}/events", params: with("user", registered), may: administers, once: true},
	{http: "GET /trace", params: with("user", registered, "seconds", 1), may: administers, once: true},
	{http: "GET /rooms/{room}/access", params: with("room", string(public), "user", registered), may: administers, once: true},
	{
		http: "GET /rooms/{room}/messages/{seq}/delivery", params: with("room", string(public), "seq", 1, "user", registered),
		may: func(r role, _ hall) bool { return r == admin || r == auditor }, once: true,
	},
	{rpc: "occupancy", http: "GET /occupancy", may: func(r role, _ hall) bool { return r == admin || r == auditor || r == alien }, once: true},
	{rpc: "presence.get", http: "GET /users/{user}/presence", params: with("user", string(owner)), may: knowsOwner, once: true},
	{rpc: "devices.list", http: "GET /me/devices", may: user, once: true},
	{http: "GET /users/{user}/devices", params: with("user", outcast), may: administers, once: true},
	{http: "DELETE /me/devices", may: user, once: true},
	{http: "DELETE /users/{user}/devices", params: with("user", outcast), may: administers, once: true},
	{rpc: "devices.kick", params: with("user", outcast, "all", true), may: administers, once: true},
	{
		rpc: "devices.push", http: "PUT /me/devices/{device}/push", params: with("device", "phone", "provider", "fcm", "token", "t"),
		may: user, once: true,
	},
	{rpc: "settings.get", http: "GET /me/settings", may: user, once: true},
	{rpc: "settings.set", http: "PATCH /me/settings", params: with("settings", map[string]any{"a": 1}), may: user, once: true},
	{rpc: "push.get", http: "GET /me/push", may: user, once: true},
	{
		rpc: "push.send", http: "POST /users/{user}/push", params: with("user", string(owner), "title", "hi"), once: true,
		may: func(r role, _ hall) bool { return r == owner }, // for service keys see TestWhoMaySendPush
	},
	{rpc: "keys.set", http: "PUT /me/devices/{device}/keys", params: with("device", "phone", "keys", "k"), may: user, once: true},
	{rpc: "keys.upload", http: "POST /me/devices/{device}/keys/packages", params: with("device", "phone"), may: user, once: true},
	{rpc: "keys.claim", http: "POST /users/{user}/keys/claim", params: with("user", string(owner), "device", "none"), may: user, once: true},
	{rpc: "keys.get", http: "GET /users/{user}/keys", params: with("user", string(owner)), may: knowsOwner, once: true},
	{rpc: "user.search", http: "GET /users", params: with("q", "own"), may: user, once: true},
	{rpc: "profiles", http: "POST /profiles", params: with("users", []string{registered}), may: user, once: true},
	{rpc: "user.set", http: "PATCH /users/{user}", params: with("user", registered, "name", "x"), may: administers, once: true},
	{rpc: "user.get", http: "GET /users/{user}", params: with("user", registered), may: func(r role, _ hall) bool {
		return !r.isGuest() && r != foreign // the admin of the other namespace has just created a user of this name there
	}, once: true},
	{rpc: "user.register", http: "POST /users", params: newName, may: anybody, once: true},
	{
		rpc: "password.link", http: "POST /users/{user}/password-link", params: with("user", registered, "reset", true),
		may: administers, once: true,
	},
	{http: "GET /imports/check", may: administers, once: true},
	{http: "GET /imports", may: administers, once: true},
	{rpc: "register_token", http: "POST /auth/register_token", params: with("user", "invited"), may: administers, once: true},
	{http: "GET /users/{user}/export", params: with("user", registered), may: administers, once: true},
	{rpc: "user.delete", http: "DELETE /users/{user}", params: newUser, may: administers, once: true},
	{http: "GET /rooms/{room}/export", may: func(r role, h hall) bool {
		return h != nowhere && (r == owner && h != direct || r == admin || r == auditor)
	}},
	{http: "GET /rooms/{room}/events", params: with("wait", 1, "after", 0), may: role.sees},
	{rpc: "state.get", http: "GET /rooms/{room}/state/{key}", params: with("key", "k"), may: role.sees},
	{rpc: "state.set", http: "PUT /rooms/{room}/state/{key}", params: with("key", "k", "data", 1), may: func(r role, h hall) bool {
		return r.writes(h) && (r.belongs(h) || r == admin)
	}},
	{http: "POST /rooms/{room}/messages", params: with("data", "hi"), may: role.writes},
	{rpc: "stream.start", http: "POST /rooms/{room}/streams", may: func(r role, h hall) bool { return r.writes(h) && !r.isGuest() }},
	{http: "POST /rooms/{room}/files", may: uploads},
	{rpc: "files.put", http: "POST /rooms/{room}/uploads", params: with("size", 2, "data", "aGk="), may: uploads},
	{http: "PUT /rooms/{room}/uploads", may: uploads},
	{rpc: "files.get", http: "GET /rooms/{room}/files/{id}", params: firstFile, may: role.sees},
	{http: "GET /rooms/{room}/files/{id}/thumb", params: firstFile, may: role.sees},
	{rpc: "files.list", http: "GET /rooms/{room}/files", may: role.sees},
	{rpc: "files.quota", http: "GET /me/files", may: anybody, once: true},
	{rpc: "user.avatar.remove", http: "DELETE /users/{user}/avatar", params: with("user", registered), may: administers, once: true},
	{rpc: "room.avatar.remove", http: "DELETE /rooms/{room}/avatar", may: gives},
	{rpc: "list.set", http: "PATCH /me/rooms/{room}", params: with("pinned", true), may: role.belongs},
	{rpc: "push.room", http: "PUT /rooms/{room}/push", params: with("notify", "none"), may: role.belongs},
	{rpc: "read", http: "POST /rooms/{room}/read", params: with("seq", 1), may: role.belongs},
	{rpc: "threads.list", http: "GET /rooms/{room}/threads", may: role.sees},
	{rpc: "threads.read", http: "POST /rooms/{room}/threads/{thread}/read", params: with("thread", 1, "seq", 1), may: role.belongs},
	{rpc: "room.clear", http: "POST /rooms/{room}/clear", params: with("seq", 0), may: role.belongs},
	{rpc: "room.set", http: "PATCH /rooms/{room}", params: with("name", "x"), may: gives},
	{
		rpc: "room.invite", http: "POST /rooms/{room}/invite", params: with("user", outcast), may: crowded(role.runs),
		undo: by("POST /rooms/{room}/kick", "user", outcast),
	},
	{rpc: "mod.slow", http: "POST /rooms/{room}/slow", params: with("seconds", 0), may: role.runs},
	{rpc: "mod.min_level", http: "POST /rooms/{room}/min-level", params: with("level", 0), may: role.runs},
	{rpc: "mod.no_repeats", http: "POST /rooms/{room}/no-repeats", params: with("on", false), may: role.runs},
	{
		rpc: "mod.clear", http: "POST /rooms/{room}/clear-messages", params: with("seconds", 1),
		may: func(r role, h hall) bool { return r.runs(h) && h != private && h != direct },
	},
	{rpc: "mod.mute", http: "POST /rooms/{room}/mute", params: with("user", outcast, "seconds", 60), may: role.runs},
	{rpc: "mod.unmute", http: "POST /rooms/{room}/unmute", params: with("user", outcast), may: role.runs},
	{rpc: "mod.ban", http: "POST /rooms/{room}/ban", params: with("user", outcast), may: role.runs},
	{rpc: "mod.unban", http: "POST /rooms/{room}/unban", params: with("user", outcast), may: role.runs},
	{rpc: "mod.kick", http: "POST /rooms/{room}/kick", params: with("user", outcast), may: role.runs},
	{rpc: "mod.pin", http: "POST /rooms/{room}/pin", params: func(s *stage, h hall) map[string]any {
		return map[string]any{"seq": max(s.first[h], 1)}
	}, may: role.runs},
	{rpc: "room.invitations", http: "GET /rooms/{room}/invitations", may: oversees},
	{rpc: "invitations.list", http: "GET /me/invitations", may: user, once: true},
	{rpc: "invitations.remove", http: "DELETE /me/invitations/{room}", params: with("room", "any"), may: user, once: true},
	{rpc: "mod.bans", http: "GET /rooms/{room}/bans", may: oversees},
	{rpc: "mod.mutes", http: "GET /rooms/{room}/mutes", may: oversees},
	{rpc: "report", http: "POST /rooms/{room}/messages/{seq}/report", params: func(s *stage, h hall) map[string]any {
		return map[string]any{"seq": max(s.first[h], 1), "reason": "spam"}
	}, may: func(r role, h hall) bool { return r.sees(h) && !r.isGuest() && r != owner }}, // the owner has written it
	{rpc: "reports.list", http: "GET /reports", may: func(r role, h hall) bool {
		// an admin also for deleted rooms, in their own namespace
		return (r.runs(h) && h != direct) || r == admin || r == alien
	}, own: true},
	{rpc: "reports.resolve", http: "POST /reports/{room}/{seq}/resolve", params: reported, may: func(r role, h hall) bool {
		return r.runs(h) && (h != direct || r == admin) && (h != frozen || r != owner)
	}},
	{rpc: "mod.announce", http: "POST /rooms/{room}/announce", params: with("text", "hear"), may: role.runs},
	{rpc: "room.hold", http: "PUT /rooms/{room}/hold", may: holds, undo: by("DELETE /rooms/{room}/hold")},
	{rpc: "room.release", http: "DELETE /rooms/{room}/hold", may: holds},
	{rpc: "holds.list", http: "GET /holds", once: true, may: func(r role, h hall) bool {
		return administers(r, h) || r == auditor
	}},
	{rpc: "mod.audit", http: "GET /rooms/{room}/audit", may: func(r role, h hall) bool {
		// also for deleted rooms; an admin only in their own namespace
		return r.runs(h) || r == admin || r == auditor || r == alien
	}, own: true},
	{rpc: "mod.delete", http: "DELETE /rooms/{room}/messages/{seq}", params: fresh, may: func(r role, h hall) bool {
		return r.runs(h) || r == owner && r.writes(h)
	}},
	{
		rpc: "message.annotate", http: "PUT /rooms/{room}/messages/{seq}/annotations", may: holds,
		params: func(s *stage, h hall) map[string]any {
			return map[string]any{"seq": max(s.first[h], 1), "annotations": map[string]any{"a": 1}}
		},
	},
	{rpc: "mod.role", http: "POST /rooms/{room}/role", params: with("user", string(operator), "role", "operator"), may: crowded(gives)},
	{rpc: "mod.freeze", http: "POST /rooms/{room}/freeze", may: role.runs, undo: func(s *stage, r role, h hall) {
		if h != frozen {
			by("POST /rooms/{room}/unfreeze")(s, r, h)
		}
	}},
	{rpc: "mod.unfreeze", http: "POST /rooms/{room}/unfreeze", may: role.runs, undo: func(s *stage, r role, h hall) {
		if h == frozen {
			by("POST /rooms/{room}/freeze")(s, r, h)
		}
	}},
}

// elsewhere lists the calls that table leaves out, and where they are tested.
var elsewhere = map[string]string{
	"GET /health":             "open to anybody",
	"GET /connect":            "open to anybody",
	"POST /auth/login":        "package auth",
	"POST /auth/guest":        "package auth",
	"POST /auth/renew":        "package auth",
	"POST /publish":           "TestEveryPublish",
	"POST /publish/bulk":      "the same rules as POST /publish",
	"GET /cluster":            "TestClusterIsTheAdmins",
	"GET /cluster/backup":     "TestClusterIsTheAdmins",
	"GET /cluster/series":     "TestClusterIsTheAdmins",
	"POST /cluster/add":       "TestClusterIsTheAdmins",
	"POST /cluster/drain":     "TestClusterIsTheAdmins",
	"POST /cluster/promote":   "TestClusterIsTheAdmins",
	"POST /cluster/remove":    "TestClusterIsTheAdmins",
	"POST /cluster/transfer":  "TestClusterIsTheAdmins",
	"POST /cluster/rebalance": "TestClusterIsTheAdmins",
	"POST /cluster/upgrade":   "TestClusterIsTheAdmins",

	"POST /cluster/backup/files": "api.TestBackupIsForAdmins",
	"GET /cluster/alerts":        "TestClusterIsTheAdmins",
	"POST /cluster/alerts/test":  "TestClusterIsTheAdmins",

	"POST /cluster/tokens/rotate": "TestClusterIsTheAdmins",
	"POST /cluster/tokens/retire": "TestClusterIsTheAdmins",

	"GET /cluster/owners":                 "TestClusterIsTheAdmins",
	"PUT /cluster/owners":                 "TestClusterIsTheAdmins",
	"GET /cluster/namespaces":             "TestClusterIsTheAdmins",
	"PUT /cluster/namespaces/{namespace}": "TestClusterIsTheAdmins",

	"PUT /namespaces/{namespace}":        "calls.TestTenantLearnsNothingOfAnother",
	"GET /namespaces/{namespace}/usage":  "calls.TestTenantLearnsNothingOfAnother",
	"GET /namespaces/{namespace}/export": "calls.TestTenantLearnsNothingOfAnother",
	"GET /service-keys":                  "calls.TestKeysAreListedWithoutSecrets",

	"DELETE /me/devices/{device}":           "package broker: TestDevices",
	"DELETE /users/{user}/devices/{device}": "the same rule as DELETE /users/{user}/devices",
	"GET /webhooks":                         "TestWebhooksAreTheAdmins",
	"GET /webhooks/{name}/dead":             "TestWebhooksAreTheAdmins",
	"POST /webhooks/{name}/dead/retry":      "TestWebhooksAreTheAdmins",
	"webhooks":                              "TestWebhooksAreTheAdmins",
	"webhooks.dead":                         "TestWebhooksAreTheAdmins",
	"webhooks.retry":                        "TestWebhooksAreTheAdmins",
	"POST /rooms/{room}/import":             "transfer.TestExportRoundTrip",

	"POST /rooms/{room}/messages/stream":    "features.TestChunkedBody",
	"GET /rooms/{room}/streams/{seq}":       "features.TestOnlyReadersOfTheMessageGetPieces",
	"stream.get":                            "features.TestOnlyReadersOfTheMessageGetPieces",
	"POST /rooms/{room}/streams/{seq}/end":  "features.TestPiecesReachEarlyAndLateReaders",
	"stream.end":                            "features.TestPiecesReachEarlyAndLateReaders",
	"POST /rooms/{room}/streams/{seq}/stop": "features.TestWhatStopsThePieces",
	"stream.stop":                           "features.TestWhatStopsThePieces",

	"POST /rooms/{room}/links":             "TestLinksAreForReaders",
	"files.links":                          "TestLinksAreForReaders",
	"PUT /users/{user}/avatar":             "TestWhoSetsAvatars",
	"PUT /rooms/{room}/avatar":             "TestWhoSetsAvatars",
	"GET /avatars/{namespace}/{room}/{id}": "open to anybody",

	"POST /rooms/{room}/join":  "TestJoinAndLeave",
	"POST /rooms/{room}/leave": "TestJoinAndLeave",
	"DELETE /rooms/{room}":     "TestDeleteRoom",
	"room.join":                "TestJoinAndLeave",
	"room.leave":               "TestJoinAndLeave",
	"room.delete":              "TestDeleteRoom",

	"POST /users/{user}/signal": "calls.TestWhoMaySignal",
	"signal":                    "calls.TestWhoMaySignal",

	"GET /support/{desk}":          "open to anybody",
	"POST /support/{desk}/visitor": "TestVisitorCalls, which also has the calls of visitors",

	"POST /support/{desk}/unsubscribe": "desk.TestMailboxHasADailyLimitAndCanUnsubscribe",
	"POST /auth/password-link":         "features.TestWhatEndsALink",
	"POST /auth/password":              "features.TestWhatEndsALink",

	"POST /auth/logout": "package broker: TestLogout",
	"logout":            "package broker: TestLogout",

	"auth.renew":  "package broker: a token renews its own user only",
	"session.set": "package broker: of the connection itself",
	"replay":      "TestEveryReplay",
	"sync":        "TestEveryReplay",
	"POST /sync":  "TestEveryReplay",
}
