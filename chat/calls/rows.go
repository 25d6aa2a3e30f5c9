package calls

import (
	"slices"

	"github.com/madang-chat/madang/chat/rpc"
	"github.com/madang-chat/madang/hooks/auth"
)

// Rows returns the calls of this package.
func (c *Calls) Rows() []*rpc.Call {
	return slices.Concat(
		rpc.About("auth",
			rpc.Declare("auth.renew", "", 0, "Continue a connection with a new token"),
			rpc.Declare("session.set", "", 0, "Change the settings of a connection"),
		),
		rpc.About("people",
			rpc.Define("contacts.list", "GET /me/contacts", auth.ScopeUsers, "List your contacts and the open requests", c.Contacts, rpc.Strong),
			rpc.Define("contacts.add", "PUT /me/contacts/{user}", auth.ScopeUsers, "Request a contact, or accept a request", c.ContactAdd, rpc.Conflict),
			rpc.Define("contacts.remove", "DELETE /me/contacts/{user}", auth.ScopeUsers, "Remove a contact, or decline a request", c.ContactRemove, rpc.Conflict),
			rpc.Define("blocks.list", "GET /me/blocks", auth.ScopeUsers, "List the users you have blocked", c.Blocks, rpc.Strong),
			rpc.Define("blocks.add", "PUT /me/blocks/{user}", auth.ScopeUsers, "Block a user", c.BlockAdd, rpc.Conflict),
			rpc.Define("blocks.remove", "DELETE /me/blocks/{user}", auth.ScopeUsers, "Unblock a user", c.BlockRemove, rpc.Conflict),
			rpc.Define("inbox", "GET /me/inbox", auth.ScopeUsers, "Get a page of your inbox: invitations, removals, roles, mentions, contacts",
				c.Inbox, rpc.Strong, rpc.Heavy),
			rpc.Define("inbox.read", "POST /me/inbox/read", auth.ScopeUsers, "Move the read mark of your inbox forward", c.InboxRead, rpc.NoRPC),
		),
		rpc.About("devices",
			rpc.Define("signal", "POST /users/{user}/signal", auth.ScopeSendAs, "Send data to one connected device of a user, or to all of them\n"+
				"It is not stored. The device gets it on me/signal.", c.Signal),
		),
		rpc.About("presence",
			rpc.Define("presence.get", "GET /users/{user}/presence", auth.ScopeRead, "Get whether a user is online", c.Presence, rpc.OwnRoute),
			rpc.Declare("presence.room", "GET /rooms/{room}/presence", auth.ScopeRead, "Get the users who are present in a room"),
			rpc.Define("presence.list", "GET /rooms/{room}/online", auth.ScopeRead, "List the users who are present in a room, however many\n"+
				"missing names the nodes that did not answer: their users can be absent.", c.PresentUsers),
			rpc.Define("occupancy", "GET /occupancy", auth.ScopeRead, "List the rooms in which somebody is present, as an admin or auditor",
				c.OccupiedRooms),
		),
		rpc.About("rooms",
			rpc.Define("home", "GET /me/home", auth.ScopeUsers, "Get all that the first screen of an app shows\n"+
				"Your profile, the rooms with the newest messages, unread counts, and contact requests to you.", c.Home, rpc.Strong),
			rpc.Define("rooms.list", "GET /rooms", auth.ScopeRead, "List your rooms, the public rooms, or as an admin all rooms", c.RoomsList, rpc.Strong),
			rpc.Define("list.set", "PATCH /me/rooms/{room}", auth.ScopeRooms, "Pin, archive or hide a room in your list, or mark it as unread",
				c.ListSet, rpc.Conflict, rpc.NeedsBody),
			rpc.Define("push.room", "PUT /rooms/{room}/push", auth.ScopeRooms, "Choose which messages of a room notify you", c.PushRoom, rpc.Conflict),
			rpc.Define("room.search", "", auth.ScopeRead, "Find public rooms", c.RoomSearch),
			rpc.Define("room.create", "POST /rooms", auth.ScopeRooms, "Create a room and become its owner", c.RoomCreate, rpc.Creates, rpc.Conflict),
			rpc.Define("room.put", "PUT /rooms/{room}", auth.ScopeRooms,
				"Create a managed room or bring it to this state, as an admin or a service\n"+
					"The same call again changes nothing. The room has no owner, and its members cannot change it.",
				c.RoomPut, rpc.Conflict, rpc.NeedsBody),
			rpc.Define("room.get", "GET /rooms/{room}", auth.ScopeRead, "Get a room", c.RoomGet, rpc.Strong),
			rpc.Define("room.set", "PATCH /rooms/{room}", auth.ScopeRooms, "Change the settings of a room, as an owner",
				c.RoomSet, rpc.Conflict, rpc.Conditional, rpc.NeedsBody),
			rpc.Define("room.delete", "DELETE /rooms/{room}", auth.ScopeRooms, "Delete a room, as an owner", c.RoomDelete, rpc.Conditional),
			rpc.Define("room.join", "POST /rooms/{room}/join", auth.ScopeRooms, "Join a public room, or accept an invitation", c.RoomJoin),
			rpc.Define("invitations.list", "GET /me/invitations", auth.ScopeUsers, "List the invitations that you have not answered", c.InvitationsList, rpc.Strong),
			rpc.Define("invitations.remove", "DELETE /me/invitations/{room}", auth.ScopeUsers, "Decline an invitation", c.Decline, rpc.Conflict),
			rpc.Define("room.invitations", "GET /rooms/{room}/invitations", auth.ScopeRooms, "List the invited users who have not answered, as a moderator",
				c.RoomInvitations, rpc.Strong),
			rpc.Define("room.leave", "POST /rooms/{room}/leave", auth.ScopeRooms, "Leave a room", c.RoomLeave),
			rpc.Define("room.clear", "POST /rooms/{room}/clear", auth.ScopeRooms, "Hide the history of a room from yourself\n"+
				"The entries count as read. Other members keep them.", c.RoomClear, rpc.Conflict),
			rpc.Define("members", "GET /rooms/{room}/members", auth.ScopeRead, "List the members of a room", c.Members, rpc.Strong),
		),
		rpc.About("messages",
			rpc.Declare("message.post", "POST /rooms/{room}/messages", auth.ScopeSendAs, "Send a message\n"+
				"A body of type application/json is an envelope. Any other body is the message itself, as an MQTT client publishes it. "+
				"After a 201 a majority of the voters has the message on disk.", rpc.Creates, rpc.Conflict),
			rpc.Define("history", "GET /rooms/{room}/messages", auth.ScopeRead, "Get a page of the log of a room", c.History, rpc.Strong, rpc.Heavy),
			rpc.Define("search", "GET /search", auth.ScopeRead, "Search messages, newest first\n"+
				"A page can have few or no messages although more follow, because the work for one page is limited.",
				c.Search, rpc.Strong, rpc.Heavy, rpc.NotFound),
			rpc.Define("sync", "POST /sync", auth.ScopeRead, "Get the missing entries of up to 100 rooms\n"+
				"Send the newest seq that you have of each room. A room that you may not read has an error instead of entries. "+
				"While more is true, call again with the to of each room.", c.Sync, rpc.Strong, rpc.Heavy, rpc.NoQuota),
			rpc.Declare("events", "GET /rooms/{room}/events", auth.ScopeRead, "Follow a room by server-sent events or, with wait, by long poll\n"+
				"Each event is an entry of the room's log, as MQTT delivers it. Its id is its seq, so that a browser that reconnects "+
				"continues there. The event gap names entries that are no longer stored. "+
				"When the node ends the stream, it sends the reason in the event problem, "+
				"and again in the event error. "+
				"A browser's EventSource does not reconnect after a status other than 200; open a new one then."),
			rpc.Declare("replay", "", auth.ScopeRead, "Deliver earlier entries to a subscription again"),
			rpc.Define("reactions", "GET /rooms/{room}/messages/{seq}/reactions", auth.ScopeRead, "List who reacted to a message\n"+
				"With emoji, a page can have few or no users although more follow, because the work for one page is limited.",
				c.Reactions, rpc.Strong),
			rpc.Define("read", "POST /rooms/{room}/read", auth.ScopeSendAs, "Move your read mark forward", c.Read, rpc.NeedsBody),
			rpc.Define("threads.list", "GET /rooms/{room}/threads", auth.ScopeRead,
				"List the messages that have replies, newest reply first", c.Threads, rpc.Strong, rpc.Heavy),
			rpc.Define("threads.read", "POST /rooms/{room}/threads/{thread}/read", auth.ScopeSendAs, "Move your read mark in a thread forward\n"+
				"All devices of the user get the mark on me/threads.", c.ThreadRead, rpc.Conflict),
			rpc.Define("mod.delete", "DELETE /rooms/{room}/messages/{seq}", auth.ScopeModerate, "Replace a message by a stub", c.Delete, rpc.Conflict),
			rpc.Define("message.annotate", "PUT /rooms/{room}/messages/{seq}/annotations", auth.ScopeModerate,
				"Attach data to a message without editing it, as an admin\n"+
					"Readers get it in the history and on tally. An edit drops it.", c.Annotate, rpc.Conflict),
		),
		rpc.About("publish",
			rpc.Declare("publish", "POST /publish", auth.ScopeSendAs, "Publish to a topic\nThe body is JSON or a form.", rpc.Conflict, rpc.NotFound),
			rpc.Declare("publish.bulk", "POST /publish/bulk", auth.ScopeSendAs, "Publish many messages, in order\n"+
				"Each has its own result, in the same order; a refusal does not stop the others. The status is 200 if all were stored, "+
				"202 if some were refused, 400 if all were refused, and 503 if at least one may succeed later.", rpc.Conflict, rpc.NotFound),
		),
		rpc.About("state",
			rpc.Define("state.get", "GET /rooms/{room}/state/{key}", auth.ScopeRead, "Get the value of a state key", c.State, rpc.Strong),
			rpc.Define("state.set", "PUT /rooms/{room}/state/{key}", auth.ScopeSendAs, "Set or delete a state key\n"+
				"A body of type application/json has the value as data and, for a conditional write, if_ver. Any other body is the value "+
				"itself. No body, or data that is null, deletes the key.", c.PutState, rpc.OwnRoute, rpc.Conflict, rpc.Conditional),
		),
		rpc.About("moderation",
			rpc.Define("mod.freeze", "POST /rooms/{room}/freeze", auth.ScopeModerate, "Let only owners and operators write", c.Freeze, rpc.Conflict),
			rpc.Define("mod.unfreeze", "POST /rooms/{room}/unfreeze", auth.ScopeModerate, "Let all members write again", c.Unfreeze, rpc.Conflict),
			rpc.Define("mod.slow", "POST /rooms/{room}/slow", auth.ScopeModerate, "Set the time between two messages of a member", c.Slow, rpc.Conflict),
			rpc.Define("mod.min_level", "POST /rooms/{room}/min-level", auth.ScopeModerate,
				"Set the lowest user level that may write", c.MinLevel, rpc.Conflict),
			rpc.Define("mod.no_repeats", "POST /rooms/{room}/no-repeats", auth.ScopeModerate,
				"Refuse or allow a text that its writer has just sent", c.NoRepeats, rpc.Conflict),
			rpc.Define("mod.clear", "POST /rooms/{room}/clear-messages", auth.ScopeModerate,
				"Delete the recent messages of all viewers", c.Clear, rpc.Conflict),
			rpc.Define("mod.mute", "POST /rooms/{room}/mute", auth.ScopeModerate, "Forbid a user to write", c.Mute, rpc.Conflict),
			rpc.Define("mod.unmute", "POST /rooms/{room}/unmute", auth.ScopeModerate, "Let a muted user write again", c.Unmute, rpc.Conflict),
			rpc.Define("mod.ban", "POST /rooms/{room}/ban", auth.ScopeModerate, "Remove a user and forbid them to return", c.Ban, rpc.Conflict),
			rpc.Define("mod.unban", "POST /rooms/{room}/unban", auth.ScopeModerate, "Let a banned user return", c.Unban, rpc.Conflict),
			rpc.Define("mod.kick", "POST /rooms/{room}/kick", auth.ScopeModerate,
				"Remove members, or withdraw invitations", c.Kick, rpc.Conflict, rpc.LargeBody),
			rpc.Define("room.invite", "POST /rooms/{room}/invite", auth.ScopeRooms,
				"Make users members, or invite them if they must accept", c.RoomInvite, rpc.Conflict, rpc.LargeBody),
			rpc.Define("mod.role", "POST /rooms/{room}/role", auth.ScopeRooms, "Set the role of a member, as an owner", c.Role, rpc.Conflict),
			rpc.Define("mod.pin", "POST /rooms/{room}/pin", auth.ScopeModerate, "Pin or unpin a message", c.Pin, rpc.Conflict),
			rpc.Define("mod.announce", "POST /rooms/{room}/announce", auth.ScopeModerate, "Send an announcement to a room", c.Announce, rpc.Conflict, rpc.NeedsBody),
			rpc.Define("mod.bans", "GET /rooms/{room}/bans", auth.ScopeModerate, "List the banned users of a room"+shortPages, c.Bans, rpc.Strong, rpc.Heavy),
			rpc.Define("mod.mutes", "GET /rooms/{room}/mutes", auth.ScopeModerate, "List the muted users of a room"+shortPages, c.Mutes, rpc.Strong, rpc.Heavy),
			rpc.Define("room.hold", "PUT /rooms/{room}/hold", auth.ScopeAdmin, "Put a room on hold, as an admin\n"+
				"The room then loses no entry, file or state value. Edits and deletions are refused, and retention waits.",
				c.Hold, rpc.Conflict, rpc.InSuspended),
			rpc.Define("room.release", "DELETE /rooms/{room}/hold", auth.ScopeAdmin, "Lift the hold of a room, as an admin\n"+
				"Retention, expiry and the deletions of users then catch up.", c.Release, rpc.Conflict, rpc.InSuspended),
			rpc.Define("holds.list", "GET /holds", auth.ScopeRead,
				"List the rooms on hold, as an admin or auditor", c.Holds, rpc.Strong, rpc.InSuspended),
			rpc.Define("mod.audit", "GET /rooms/{room}/audit", auth.ScopeModerate, "List the moderation actions in a room", c.Audit, rpc.Strong),
		),
		rpc.About("namespace",
			rpc.Define("namespace.get", "GET /namespace", 0, "Get the rules of your namespace", c.Namespace, rpc.Strong),
			rpc.Define("namespace.set", "PATCH /namespace", auth.ScopeAdmin, "Change rules of your namespace, as an admin\n"+
				"For forbidden_words and forbidden_links alone, the scope moderate is enough.",
				c.SetNamespace, rpc.Conflict, rpc.NeedsBody),
		),
		rpc.About("broadcast",
			rpc.Define("broadcast.post", "POST /broadcast", auth.ScopeBroadcast, "Send a message to all users of the namespace, as an admin or a service\n"+
				"The body is like that of a message to a room.", c.broadcastJSON, rpc.OwnRoute, rpc.Creates, rpc.Conflict),
			rpc.Define("broadcast.list", "GET /broadcast", auth.ScopeRead, "Get a page of the broadcasts", c.Broadcasts, rpc.Strong, rpc.Heavy, rpc.NotFound),
		),
		rpc.About("webhooks",
			rpc.Define("webhooks", "GET /webhooks", auth.ScopeAdmin, "List the webhooks and their progress, as an admin", c.Webhooks),
			rpc.Define("webhooks.dead", "GET /webhooks/{name}/dead", auth.ScopeAdmin, "List the events that a receiver did not accept", c.WebhookDead),
			rpc.Define("webhooks.retry", "POST /webhooks/{name}/dead/retry", auth.ScopeAdmin, "Send these events again, after all that wait",
				c.WebhookRetry, rpc.NoQuota),
		),
	)
}

const shortPages = "\nIn a very large room a page can have few or no users although more follow, because the work for one page is limited."
