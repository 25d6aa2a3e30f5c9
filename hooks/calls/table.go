package calls

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"github.com/madang-chat/madang/hooks/auth"
)

// Table lists the calls. The rpc methods, the scopes of service keys, the routes of package api and the OpenAPI
// document come from it. Routes that are not in it, such as those of the cluster, need the scope admin.
var Table = slices.Concat(
	about("auth",
		call("whoami", "GET /whoami", 0, "Get the identity of the caller", (*Calls).Whoami),
		call("logout", "POST /auth/logout", auth.ScopeUsers, "End a token, a device, or all logins of a user\n"+
			"All nodes refuse the tokens. Connections and stored sessions end.", (*Calls).Logout, NotFound),
		call("register_token", "POST /auth/register_token", auth.ScopeUsers, "Get a token with which a user can register, as an admin",
			(*Calls).RegisterToken, Creates, NoQuota),
		other("auth.renew", "", 0, "Continue a connection with a new token"),
		other("session.set", "", 0, "Change the settings of a connection"),
	),
	about("users",
		call("user.register", "POST /users", auth.ScopeUsers, "Register a user\n"+
			"auth.register sets who may register. Admins, and service keys with the scope users, always may.",
			(*Calls).UserRegister, Creates, Conflict, NoQuota, NoLogin),
		call("user.search", "GET /users", auth.ScopeUsers, "Find users by a part of their id or name\n"+
			"Those whose id or name begins with it come first.", (*Calls).UserSearch, Strong, Heavy),
		call("user.get", "GET /users/{user}", auth.ScopeUsers, "Get a user", (*Calls).UserGet, Strong),
		call("profiles", "POST /profiles", auth.ScopeUsers, "Get up to 100 users at once", (*Calls).Profiles, Strong, NoQuota),
		call("user.set", "PATCH /users/{user}", auth.ScopeUsers, "Change a user", (*Calls).UserSet, Conflict, NeedsBody),
		call("user.delete", "DELETE /users/{user}", auth.ScopeUsers, "Delete a user", (*Calls).UserDelete, Conflict),
	),
	about("people",
		call("contacts.list", "GET /me/contacts", auth.ScopeUsers, "List your contacts and the open requests", (*Calls).Contacts, Strong),
		call("contacts.add", "PUT /me/contacts/{user}", auth.ScopeUsers, "Request a contact, or accept a request", (*Calls).ContactAdd, Conflict),
		call("contacts.remove", "DELETE /me/contacts/{user}", auth.ScopeUsers, "Remove a contact, or decline a request", (*Calls).ContactRemove, Conflict),
		call("blocks.list", "GET /me/blocks", auth.ScopeUsers, "List the users you have blocked", (*Calls).Blocks, Strong),
		call("blocks.add", "PUT /me/blocks/{user}", auth.ScopeUsers, "Block a user", (*Calls).BlockAdd, Conflict),
		call("blocks.remove", "DELETE /me/blocks/{user}", auth.ScopeUsers, "Unblock a user", (*Calls).BlockRemove, Conflict),
		call("inbox", "GET /me/inbox", auth.ScopeUsers, "Get a page of your inbox: invitations, removals, roles, mentions, contacts",
			(*Calls).Inbox, Strong, Heavy),
		call("settings.get", "GET /me/settings", auth.ScopeUsers, "Get your private settings", (*Calls).Settings, Strong),
		call("settings.set", "PATCH /me/settings", auth.ScopeUsers, "Change some of your private settings\n"+
			"All devices of the user get the change on me/settings.", (*Calls).SetSettings, Conflict),
		call("inbox.read", "POST /me/inbox/read", auth.ScopeUsers, "Move the read mark of your inbox forward", (*Calls).InboxRead, NoRPC),
	),
	about("devices",
		call("devices.list", "GET /me/devices", auth.ScopeUsers, "List your devices", (*Calls).Devices, NotFound),
		call("devices.listOf", "GET /users/{user}/devices", auth.ScopeUsers, "List the devices of a user, as an admin or a service",
			(*Calls).Devices, NoRPC),
		call("devices.kick", "DELETE /me/devices/{device}", auth.ScopeUsers, "Remove one of your devices"+afterKick, (*Calls).KickDevices),
		call("devices.kickAll", "DELETE /me/devices", auth.ScopeUsers, "Remove your devices"+afterKick, (*Calls).KickAllDevices, NoRPC, NotFound),
		call("devices.kickOf", "DELETE /users/{user}/devices/{device}", auth.ScopeUsers,
			"Remove a device of a user, as an admin or a service"+afterKick, (*Calls).KickDevices, NoRPC),
		call("devices.kickAllOf", "DELETE /users/{user}/devices", auth.ScopeUsers,
			"Remove the devices of a user, as an admin or a service"+afterKick, (*Calls).KickAllDevices, NoRPC),
		call("devices.push", "PUT /me/devices/{device}/push", auth.ScopeUsers, "Set the push token of one of your devices", (*Calls).SetPush),
		call("signal", "POST /users/{user}/signal", auth.ScopeSendAs, "Send data to one connected device of a user, or to all of them\n"+
			"It is not stored. The device gets it on me/signal.", (*Calls).Signal),
		call("keys.set", "PUT /me/devices/{device}/keys", auth.ScopeUsers, "Publish the public keys of one of your devices", (*Calls).SetKeys, Conflict),
		call("keys.get", "GET /users/{user}/keys", auth.ScopeUsers, "Get the public keys of a user's devices", (*Calls).Keys, Strong),
	),
	about("presence",
		call("presence.get", "GET /users/{user}/presence", auth.ScopeRead, "Get whether a user is online", (*Calls).Presence, OwnRoute),
		other("presence.room", "GET /rooms/{room}/presence", auth.ScopeRead, "Get the users who are present in a room"),
		call("presence.list", "GET /rooms/{room}/online", auth.ScopeRead, "List the users who are present in a room, however many\n"+
			"missing names the nodes that did not answer: their users can be absent.", (*Calls).PresentUsers),
		call("occupancy", "GET /occupancy", auth.ScopeRead, "List the rooms in which somebody is present, as an admin or auditor",
			(*Calls).OccupiedRooms),
	),
	about("rooms",
		call("home", "GET /me/home", auth.ScopeUsers, "Get all that the first screen of an app shows\n"+
			"Your profile, the rooms with the newest messages, unread counts, and contact requests to you.", (*Calls).Home, Strong),
		call("rooms.list", "GET /rooms", auth.ScopeRead, "List your rooms, or the public rooms", (*Calls).RoomsList, Strong),
		call("room.search", "", auth.ScopeRead, "Find public rooms", (*Calls).RoomSearch),
		call("room.create", "POST /rooms", auth.ScopeRooms, "Create a room and become its owner", (*Calls).RoomCreate, Creates, Conflict),
		call("room.get", "GET /rooms/{room}", auth.ScopeRead, "Get a room", (*Calls).RoomGet, Strong),
		call("room.set", "PATCH /rooms/{room}", auth.ScopeRooms, "Change the settings of a room, as an owner",
			(*Calls).RoomSet, Conflict, NeedsBody),
		call("room.delete", "DELETE /rooms/{room}", auth.ScopeRooms, "Delete a room, as an owner", (*Calls).RoomDelete),
		call("room.join", "POST /rooms/{room}/join", auth.ScopeRooms, "Join a public room", (*Calls).RoomJoin),
		call("room.leave", "POST /rooms/{room}/leave", auth.ScopeRooms, "Leave a room", (*Calls).RoomLeave),
		call("members", "GET /rooms/{room}/members", auth.ScopeRead, "List the members of a room", (*Calls).Members, Strong),
	),
	about("messages",
		other("message.post", "POST /rooms/{room}/messages", auth.ScopeSendAs, "Send a message\n"+
			"A body of type application/json is an envelope. Any other body is the message itself, as an MQTT client publishes it. "+
			"After a 201 a majority of the voters has the message on disk.", Creates, Conflict),
		call("history", "GET /rooms/{room}/messages", auth.ScopeRead, "Get a page of the log of a room", (*Calls).History, Strong, Heavy),
		call("search", "GET /search", auth.ScopeRead, "Search messages, newest first\n"+
			"A page can have few or no messages although more follow, because the work for one page is limited.",
			(*Calls).Search, Strong, Heavy, NotFound),
		call("sync", "POST /sync", auth.ScopeRead, "Get the missing entries of up to 100 rooms\n"+
			"Send the newest seq that you have of each room. A room that you may not read has an error instead of entries. "+
			"While more is true, call again with the to of each room.", (*Calls).Sync, Strong, Heavy, NoQuota),
		other("events", "GET /rooms/{room}/events", auth.ScopeRead, "Follow a room by server-sent events or, with wait, by long poll\n"+
			"Each event is an entry of the room's log, as MQTT delivers it. Its id is its seq, so that a browser that reconnects "+
			"continues there. An event gap names entries that are no longer stored. An event problem, followed by an event error with "+
			"the same data, tells why the stream ends. A browser's EventSource does not reconnect after a status other than 200; open a new one then."),
		other("replay", "", auth.ScopeRead, "Deliver earlier entries to a subscription again"),
		call("reactions", "GET /rooms/{room}/messages/{seq}/reactions", auth.ScopeRead, "List who reacted to a message\n"+
			"With emoji, a page can have few or no users although more follow, because the work for one page is limited.",
			(*Calls).Reactions, Strong),
		call("read", "POST /rooms/{room}/read", auth.ScopeSendAs, "Move your read mark forward", (*Calls).Read, NeedsBody),
		call("mod.delete", "DELETE /rooms/{room}/messages/{seq}", auth.ScopeModerate, "Replace a message by a stub", (*Calls).Delete, Conflict),
	),
	about("publish",
		other("publish", "POST /publish", auth.ScopeSendAs, "Publish to a topic\nThe body is JSON or a form.", Conflict, NotFound),
		other("publish.bulk", "POST /publish/bulk", auth.ScopeSendAs, "Publish many messages, in order\n"+
			"Each has its own result, in the same order; a refusal does not stop the others. The status is 200 if all were stored, "+
			"202 if some were refused, 400 if all were refused, and 503 if at least one may succeed later.", Conflict, NotFound),
	),
	about("state",
		call("state.get", "GET /rooms/{room}/state/{key}", auth.ScopeRead, "Get the value of a state key", (*Calls).State, Strong),
		call("state.set", "PUT /rooms/{room}/state/{key}", auth.ScopeSendAs, "Set or delete a state key\n"+
			"A body of type application/json has the value as data and, for a conditional write, if_ver. Any other body is the value "+
			"itself. No body, or data that is null, deletes the key.", (*Calls).PutState, OwnRoute, Conflict),
	),
	about("moderation",
		call("mod.freeze", "POST /rooms/{room}/freeze", auth.ScopeModerate, "Let only owners and operators write", (*Calls).Freeze, Conflict),
		call("mod.unfreeze", "POST /rooms/{room}/unfreeze", auth.ScopeModerate, "Let all members write again", (*Calls).Unfreeze, Conflict),
		call("mod.slow", "POST /rooms/{room}/slow", auth.ScopeModerate, "Set the time between two messages of a member", (*Calls).Slow, Conflict),
		call("mod.mute", "POST /rooms/{room}/mute", auth.ScopeModerate, "Forbid a user to write", (*Calls).Mute, Conflict),
		call("mod.unmute", "POST /rooms/{room}/unmute", auth.ScopeModerate, "Let a muted user write again", (*Calls).Unmute, Conflict),
		call("mod.ban", "POST /rooms/{room}/ban", auth.ScopeModerate, "Remove a user and forbid them to return", (*Calls).Ban, Conflict),
		call("mod.unban", "POST /rooms/{room}/unban", auth.ScopeModerate, "Let a banned user return", (*Calls).Unban, Conflict),
		call("mod.kick", "POST /rooms/{room}/kick", auth.ScopeModerate, "Remove a member", (*Calls).Kick, Conflict),
		call("room.invite", "POST /rooms/{room}/invite", auth.ScopeRooms, "Make a user a member", (*Calls).RoomInvite, Conflict),
		call("mod.role", "POST /rooms/{room}/role", auth.ScopeRooms, "Set the role of a member, as an owner", (*Calls).Role, Conflict),
		call("mod.pin", "POST /rooms/{room}/pin", auth.ScopeModerate, "Pin or unpin a message", (*Calls).Pin, Conflict),
		call("mod.announce", "POST /rooms/{room}/announce", auth.ScopeModerate, "Send an announcement to a room", (*Calls).Announce, Conflict, NeedsBody),
		call("mod.audit", "GET /rooms/{room}/audit", auth.ScopeModerate, "List the moderation actions in a room", (*Calls).Audit, Strong),
	),
	about("broadcast",
		call("broadcast.post", "POST /broadcast", auth.ScopeBroadcast, "Send a message to all users of the namespace, as an admin or a service\n"+
			"The body is like that of a message to a room.", (*Calls).broadcastJSON, OwnRoute, Creates, Conflict),
		call("broadcast.list", "GET /broadcast", auth.ScopeRead, "Get a page of the broadcasts", (*Calls).Broadcasts, Strong, Heavy, NotFound),
	),
	about("export",
		other("room.export", "GET /rooms/{room}/export", auth.ScopeRead, "Export a room as lines of JSON, "+
			"as an owner, an admin, an auditor or a service\n"+
			"The lines are the room, its entries in order, state, reactions, members and marks. The last line confirms that the export "+
			"is complete. It does not contain later entries."),
		other("room.import", "POST /rooms/{room}/import", auth.ScopeAdmin, "Create a room from an export, as an admin\n"+
			"The room must be new. Entries keep their numbers, times and senders. To continue an interrupted import, send it again "+
			"from the beginning.", Conflict),
		other("user.export", "GET /users/{user}/export", auth.ScopeUsers, "Export the data of a user as lines of JSON, "+
			"as that user, an admin or a service"),
	),
	about("webhooks",
		call("webhooks", "GET /webhooks", auth.ScopeAdmin, "List the webhooks and their progress, as an admin", (*Calls).Webhooks),
		call("webhooks.dead", "GET /webhooks/{name}/dead", auth.ScopeAdmin, "List the events that a receiver did not accept", (*Calls).WebhookDead),
		call("webhooks.retry", "POST /webhooks/{name}/dead/retry", auth.ScopeAdmin, "Send these events again, after all that wait",
			(*Calls).WebhookRetry, NoQuota),
	),
)

const afterKick = "\nIts connection, stored session and renewal secret end, and its push tokens and keys are deleted. missing names the nodes that did not answer."

// Call is a row of Table.
type Call struct {
	Name    string       // of the rpc method, and of the operation in OpenAPI
	Method  string       // of the HTTP route; "" = only an rpc
	Path    string       // below /api/v1
	Topic   string       // groups the calls in documents
	Scope   auth.Scope   // that a service key needs; 0 = none
	Summary string       // one line; more lines are a description
	Params  reflect.Type // a struct; nil = package api or broker implements the call
	Result  reflect.Type // nil without Params
	options Option

	newParams func() any
	run       func(ctx context.Context, c *Calls, id auth.Identity, params any) (any, error)
}

// Option is a set of properties that few calls have.
type Option uint

// All options but NoRPC concern the HTTP route.
const (
	NoRPC     Option = 1 << iota // there is only the HTTP route
	OwnRoute                     // package api implements the route, because its body or result differs from the rpc
	Creates                      // the status of a success is 201
	Conflict                     // the answer may be 409
	NotFound                     // the answer may be 404, as for all paths with a param
	Strong                       // the query may have consistency=strong
	Heavy                        // the call reads many entries, so that few of them run at once
	NeedsBody                    // a body is required although all of its fields are optional
	NoQuota                      // the call does not count against the caller's quota, although it is not a GET
	NoLogin                      // the call needs no token, even if the node refuses guests
)

// Has reports whether the call has an option.
func (c *Call) Has(o Option) bool { return c.options&o != 0 }

// ParamNames returns the names of the params, in the order of the struct. It is empty without Params.
func (c *Call) ParamNames() []string {
	if c.Params == nil || c.Params.Kind() != reflect.Struct {
		return nil
	}
	return paramNames(c.Params)
}

// isRPC reports whether package calls implements the call as an rpc method.
func (c *Call) isRPC() bool { return c.run != nil && !c.Has(NoRPC) }

// call returns the row of a call. route is an HTTP method and a path, or "". The fields of In that the path does not
// name come from the query or the body.
func call[In, Out any](
	name, route string, scope auth.Scope, summary string,
	method func(*Calls, context.Context, auth.Identity, In) (Out, error), options ...Option,
) *Call {
	c := other(name, route, scope, summary, options...)
	c.Params, c.Result = reflect.TypeFor[In](), reflect.TypeFor[Out]()
	c.newParams = func() any { return new(In) }
	c.run = func(ctx context.Context, c *Calls, id auth.Identity, params any) (any, error) {
		return method(c, ctx, id, *params.(*In))
	}
	return c
}

// other returns the row of a call that package api or broker implements.
func other(name, route string, scope auth.Scope, summary string, options ...Option) *Call {
	c := &Call{Name: name, Scope: scope, Summary: summary}
	c.Method, c.Path, _ = strings.Cut(route, " ")
	for _, o := range options {
		c.options |= o
	}
	return c
}

// about sets the topic of the calls.
func about(topic string, all ...*Call) []*Call {
	for _, c := range all {
		c.Topic = topic
	}
	return all
}

var byName = func() map[string]*Call {
	all := map[string]*Call{}
	for _, c := range Table {
		all[c.Name] = c
	}
	return all
}()

// Find returns the row with that name, or nil.
func Find(name string) *Call { return byName[name] }

// NewParams returns a pointer to params for Do.
func (c *Call) NewParams() any { return c.newParams() }

// Do makes a call of Table for the caller. params are those of NewParams.
func (c *Calls) Do(ctx context.Context, id auth.Identity, call *Call, params any) (any, error) {
	return call.run(ctx, c, id, params)
}
