// Generated from the OpenAPI document of a node. After a change of the calls run: make api-types
@file:Suppress("ktlint", "INVISIBLE_REFERENCE") // for LowPriorityInOverloadResolution

package madang.api

import kotlinx.serialization.*
import kotlinx.serialization.json.*

/** The calls of docs/reference/calls.md. A later version appends its new parameters. */
object Calls {
    /** Continue a connection with a new token */
    fun authRenew(token: String): Call<AuthRenewResult> =
        Call("auth.renew", jsonOf("token" to token), serializer())

    /** Block a user */
    fun blocksAdd(user: String): Call<BlockChange> =
        Call("blocks.add", jsonOf("user" to user), serializer())

    /** List the users you have blocked */
    fun blocksList(after: String? = null, limit: Long? = null): Call<BlocksPage> =
        Call("blocks.list", jsonOf("after" to after, "limit" to limit), serializer())

    /** Unblock a user */
    fun blocksRemove(user: String): Call<BlockChange> =
        Call("blocks.remove", jsonOf("user" to user), serializer())

    /** Get a page of the broadcasts */
    fun broadcastList(after: Long? = null, before: Long? = null, limit: Long? = null): Call<BroadcastPage> =
        Call("broadcast.list", jsonOf("after" to after, "before" to before, "limit" to limit), serializer())

    /** Send a message to all users of the namespace, as an admin or a service */
    fun broadcastPost(cid: String? = null, collapseKey: String? = null, data: JsonElement? = null, files: List<String>? = null, ifVer: Long? = null, mentions: List<String>? = null, meta: Map<String, JsonElement>? = null, replyTo: Long? = null, silent: Boolean? = null, target: Long? = null, thread: Long? = null, ttl: Long? = null, type: String? = null): Call<Posted> =
        Call("broadcast.post", jsonOf("cid" to cid, "collapse_key" to collapseKey, "data" to data, "files" to files, "if_ver" to ifVer, "mentions" to mentions, "meta" to meta, "reply_to" to replyTo, "silent" to silent, "target" to target, "thread" to thread, "ttl" to ttl, "type" to type), serializer())

    /** Request a contact, or accept a request */
    fun contactsAdd(user: String): Call<ContactChange> =
        Call("contacts.add", jsonOf("user" to user), serializer())

    /** List your contacts and the open requests */
    fun contactsList(after: String? = null, limit: Long? = null): Call<ContactsPage> =
        Call("contacts.list", jsonOf("after" to after, "limit" to limit), serializer())

    /** Remove a contact, or decline a request */
    fun contactsRemove(user: String): Call<ContactChange> =
        Call("contacts.remove", jsonOf("user" to user), serializer())

    /** Remove one of your devices */
    fun devicesKick(all: Boolean? = null, device: String? = null, except: String? = null, user: String? = null): Call<Kicked> =
        Call("devices.kick", jsonOf("all" to all, "device" to device, "except" to except, "user" to user), serializer())

    /** List your devices */
    fun devicesList(user: String? = null): Call<DeviceList> =
        Call("devices.list", jsonOf("user" to user), serializer())

    /** Set the push token of one of your devices */
    fun devicesPush(device: String, provider: String, token: String): Call<PushSet> =
        Call("devices.push", jsonOf("device" to device, "provider" to provider, "token" to token), serializer())

    /** Get a part of a file, in base64 */
    fun filesGet(id: String, room: String, limit: Long? = null, offset: Long? = null, thumb: Boolean? = null): Call<FilePart> =
        Call("files.get", jsonOf("id" to id, "room" to room, "limit" to limit, "offset" to offset, "thumb" to thumb), serializer())

    /** Get addresses of up to 100 files that need no token */
    fun filesLinks(ids: List<String>, room: String): Call<FileLinks> =
        Call("files.links", jsonOf("ids" to ids, "room" to room), serializer())

    /** List the files of a room's messages, newest first */
    fun filesList(room: String, before: Long? = null, limit: Long? = null): Call<FilePage> =
        Call("files.list", jsonOf("room" to room, "before" to before, "limit" to limit), serializer())

    /** Upload a file in parts */
    fun filesPut(room: String, blurhash: String? = null, data: String? = null, duration: Double? = null, height: Long? = null, name: String? = null, offset: Long? = null, original: Boolean? = null, size: Long? = null, upload: String? = null, width: Long? = null): Call<FileProgress> =
        Call("files.put", jsonOf("room" to room, "blurhash" to blurhash, "data" to data, "duration" to duration, "height" to height, "name" to name, "offset" to offset, "original" to original, "size" to size, "upload" to upload, "width" to width), serializer())

    /** Get whether you can upload, and how much */
    fun filesQuota(): Call<FileQuota> =
        Call("files.quota", jsonOf(), serializer())

    /** Get a page of the log of a room */
    fun history(room: String, after: Long? = null, around: Long? = null, before: Long? = null, fromTs: Long? = null, limit: Long? = null, mention: String? = null, thread: Long? = null, type: String? = null, untilTs: Long? = null, view: String? = null, skipDeleted: Boolean? = null): Call<Page> =
        Call("history", jsonOf("room" to room, "after" to after, "around" to around, "before" to before, "from_ts" to fromTs, "limit" to limit, "mention" to mention, "thread" to thread, "type" to type, "until_ts" to untilTs, "view" to view, "skip_deleted" to skipDeleted), serializer())

    /** List the rooms on hold, as an admin or auditor */
    fun holdsList(after: String? = null, limit: Long? = null): Call<HoldsPage> =
        Call("holds.list", jsonOf("after" to after, "limit" to limit), serializer())

    /** Get all that the first screen of an app shows */
    fun home(limit: Long? = null, noRooms: Boolean? = null): Call<Home> =
        Call("home", jsonOf("limit" to limit, "no_rooms" to noRooms), serializer())

    /** Get a page of your inbox: invitations, removals, roles, mentions, contacts */
    fun inbox(after: Long? = null, before: Long? = null, limit: Long? = null, read: Long? = null): Call<InboxPage> =
        Call("inbox", jsonOf("after" to after, "before" to before, "limit" to limit, "read" to read), serializer())

    /** List the invitations that you have not answered */
    fun invitationsList(after: String? = null, limit: Long? = null): Call<InvitationsPage> =
        Call("invitations.list", jsonOf("after" to after, "limit" to limit), serializer())

    /** Decline an invitation */
    fun invitationsRemove(room: String): Call<Declined> =
        Call("invitations.remove", jsonOf("room" to room), serializer())

    /** Take one key package of each device of a user */
    fun keysClaim(user: String, device: String? = null): Call<KeysClaimed> =
        Call("keys.claim", jsonOf("user" to user, "device" to device), serializer())

    /** Get the public keys of a user's devices */
    fun keysGet(user: String): Call<KeysOfUser> =
        Call("keys.get", jsonOf("user" to user), serializer())

    /** Publish the public keys of one of your devices */
    fun keysSet(device: String, keys: JsonElement? = null): Call<KeysSet> =
        Call("keys.set", jsonOf("device" to device, "keys" to keys), serializer())

    /** Add one-time key packages to one of your devices, or count them */
    fun keysUpload(device: String, expiresAt: Long? = null, lastResort: JsonElement? = null, packages: List<JsonElement>? = null, replace: Boolean? = null): Call<KeysUploaded> =
        Call("keys.upload", jsonOf("device" to device, "expires_at" to expiresAt, "last_resort" to lastResort, "packages" to packages, "replace" to replace), serializer())

    /** Pin, archive or hide a room in your list, or mark it as unread */
    fun listSet(room: String, archived: Boolean? = null, hidden: Boolean? = null, markedUnread: Boolean? = null, pinned: Boolean? = null): Call<ListedRoom> =
        Call("list.set", jsonOf("room" to room, "archived" to archived, "hidden" to hidden, "marked_unread" to markedUnread, "pinned" to pinned), serializer())

    /** End a token, a device, or all logins of a user */
    fun logout(all: Boolean? = null, device: String? = null, user: String? = null): Call<LoggedOut> =
        Call("logout", jsonOf("all" to all, "device" to device, "user" to user), serializer())

    /** List the members of a room */
    fun members(room: String, after: String? = null, limit: Long? = null, q: String? = null): Call<MembersPage> =
        Call("members", jsonOf("room" to room, "after" to after, "limit" to limit, "q" to q), serializer())

    /** Attach data to a message without editing it, as an admin */
    fun messageAnnotate(annotations: Map<String, JsonElement>, room: String, seq: Long, ifVer: Long? = null): Call<Annotated> =
        Call("message.annotate", jsonOf("annotations" to annotations, "room" to room, "seq" to seq, "if_ver" to ifVer), serializer())

    /** Send an announcement to a room */
    fun modAnnounce(room: String, data: JsonElement? = null, text: String? = null): Call<Acted> =
        Call("mod.announce", jsonOf("room" to room, "data" to data, "text" to text), serializer())

    /** List the moderation actions in a room */
    fun modAudit(room: String, before: Long? = null, limit: Long? = null): Call<AuditPage> =
        Call("mod.audit", jsonOf("room" to room, "before" to before, "limit" to limit), serializer())

    /** Remove a user and forbid them to return */
    fun modBan(room: String, user: String, deleteMessages: Long? = null, reason: String? = null, seconds: Long? = null): Call<Acted> =
        Call("mod.ban", jsonOf("room" to room, "user" to user, "delete_messages" to deleteMessages, "reason" to reason, "seconds" to seconds), serializer())

    /** List the banned users of a room */
    fun modBans(room: String, after: String? = null, limit: Long? = null): Call<RoomUsersPage> =
        Call("mod.bans", jsonOf("room" to room, "after" to after, "limit" to limit), serializer())

    /** Delete the recent messages of all viewers */
    fun modClear(room: String, reason: String? = null, seconds: Long? = null): Call<Acted> =
        Call("mod.clear", jsonOf("room" to room, "reason" to reason, "seconds" to seconds), serializer())

    /** Replace a message by a stub */
    fun modDelete(room: String, seq: Long, reason: String? = null): Call<Acted> =
        Call("mod.delete", jsonOf("room" to room, "seq" to seq, "reason" to reason), serializer())

    /** Let only owners and operators write */
    fun modFreeze(room: String, reason: String? = null): Call<Acted> =
        Call("mod.freeze", jsonOf("room" to room, "reason" to reason), serializer())

    /** Remove members, or withdraw invitations */
    fun modKick(room: String, user: String? = null, reason: String? = null, users: List<String>? = null): Call<Acted> =
        Call("mod.kick", jsonOf("room" to room, "user" to user, "reason" to reason, "users" to users), serializer())

    /** Set the lowest user level that may write */
    fun modMinLevel(level: Long, room: String, reason: String? = null): Call<Acted> =
        Call("mod.min_level", jsonOf("level" to level, "room" to room, "reason" to reason), serializer())

    /** Forbid a user to write */
    fun modMute(room: String, user: String, deleteMessages: Long? = null, reason: String? = null, seconds: Long? = null): Call<Acted> =
        Call("mod.mute", jsonOf("room" to room, "user" to user, "delete_messages" to deleteMessages, "reason" to reason, "seconds" to seconds), serializer())

    /** List the muted users of a room */
    fun modMutes(room: String, after: String? = null, limit: Long? = null): Call<RoomUsersPage> =
        Call("mod.mutes", jsonOf("room" to room, "after" to after, "limit" to limit), serializer())

    /** Refuse or allow a text that its writer has just sent */
    fun modNoRepeats(room: String, on: Boolean? = null, reason: String? = null): Call<Acted> =
        Call("mod.no_repeats", jsonOf("room" to room, "on" to on, "reason" to reason), serializer())

    /** Pin or unpin a message */
    fun modPin(room: String, seq: Long, on: Boolean? = null): Call<Acted> =
        Call("mod.pin", jsonOf("room" to room, "seq" to seq, "on" to on), serializer())

    /** Set the role of a member, as an owner */
    fun modRole(role: String, room: String, user: String): Call<Acted> =
        Call("mod.role", jsonOf("role" to role, "room" to room, "user" to user), serializer())

    /** Set the time between two messages of a member */
    fun modSlow(room: String, seconds: Long, reason: String? = null): Call<Acted> =
        Call("mod.slow", jsonOf("room" to room, "seconds" to seconds, "reason" to reason), serializer())

    /** Let a banned user return */
    fun modUnban(room: String, user: String, reason: String? = null): Call<Acted> =
        Call("mod.unban", jsonOf("room" to room, "user" to user, "reason" to reason), serializer())

    /** Let all members write again */
    fun modUnfreeze(room: String, reason: String? = null): Call<Acted> =
        Call("mod.unfreeze", jsonOf("room" to room, "reason" to reason), serializer())

    /** Let a muted user write again */
    fun modUnmute(room: String, user: String, reason: String? = null): Call<Acted> =
        Call("mod.unmute", jsonOf("room" to room, "user" to user, "reason" to reason), serializer())

    /** Get the rules of your namespace */
    fun namespaceGet(): Call<NamespaceRules> =
        Call("namespace.get", jsonOf(), serializer())

    /** Change rules of your namespace, as an admin */
    fun namespaceSet(acceptInvitations: Boolean? = null, allowedWords: List<String>? = null, createRooms: String? = null, findUsers: String? = null, forbiddenLinks: List<String>? = null, forbiddenWords: List<String>? = null, invite: String? = null, onForbidden: String? = null, streamWriters: List<String>? = null, writeToStrangers: String? = null, editWindow: Long? = null): Call<NamespaceRules> =
        Call("namespace.set", jsonOf("accept_invitations" to acceptInvitations, "allowed_words" to allowedWords, "create_rooms" to createRooms, "find_users" to findUsers, "forbidden_links" to forbiddenLinks, "forbidden_words" to forbiddenWords, "invite" to invite, "on_forbidden" to onForbidden, "stream_writers" to streamWriters, "write_to_strangers" to writeToStrangers, "edit_window" to editWindow), serializer())

    /** List the rooms in which somebody is present, as an admin or auditor */
    fun occupancy(after: String? = null, limit: Long? = null): Call<OccupiedRoomsPage> =
        Call("occupancy", jsonOf("after" to after, "limit" to limit), serializer())

    /** Get a link that invites a user or resets their password, as an admin */
    fun passwordLink(user: String, name: String? = null, new: Boolean? = null, rooms: List<String>? = null, slackId: String? = null, ttl: Long? = null, reset: Boolean? = null): Call<PasswordLink> =
        Call("password.link", jsonOf("user" to user, "name" to name, "new" to new, "rooms" to rooms, "slack_id" to slackId, "ttl" to ttl, "reset" to reset), serializer())

    /** Get whether a user is online */
    fun presenceGet(room: String? = null, user: String? = null): Call<PresenceGetResult> =
        Call("presence.get", jsonOf("room" to room, "user" to user), serializer())

    /** List the users who are present in a room, however many */
    fun presenceList(room: String, after: String? = null, limit: Long? = null): Call<PresentUsersPage> =
        Call("presence.list", jsonOf("room" to room, "after" to after, "limit" to limit), serializer())

    /** Get up to 100 users at once */
    fun profiles(users: List<String>): Call<Profiles> =
        Call("profiles", jsonOf("users" to users), serializer())

    /** Get the push providers, the key for Web Push and your badge */
    fun pushGet(): Call<PushInfo> =
        Call("push.get", jsonOf(), serializer())

    /** Choose which messages of a room notify you */
    fun pushRoom(notify: String, room: String, seconds: Long? = null): Call<ListedRoom> =
        Call("push.room", jsonOf("notify" to notify, "room" to room, "seconds" to seconds), serializer())

    /** Send a push to all devices of a user */
    fun pushSend(title: String, user: String, body: String? = null, data: JsonElement? = null): Call<PushSent> =
        Call("push.send", jsonOf("title" to title, "user" to user, "body" to body, "data" to data), serializer())

    /** List who reacted to a message */
    fun reactions(room: String, seq: Long, after: String? = null, emoji: String? = null, limit: Long? = null): Call<ReactionsPage> =
        Call("reactions", jsonOf("room" to room, "seq" to seq, "after" to after, "emoji" to emoji, "limit" to limit), serializer())

    /** Move your read mark forward */
    fun read(room: String, delivered: Long? = null, seq: Long? = null): Call<ReadMark> =
        Call("read", jsonOf("room" to room, "delivered" to delivered, "seq" to seq), serializer())

    /** Get a token with which a user can register, as an admin */
    fun registerToken(ttl: Long? = null, user: String? = null): Call<Token> =
        Call("register_token", jsonOf("ttl" to ttl, "user" to user), serializer())

    /** Deliver earlier entries to a subscription again */
    fun replay(room: String, last: Long? = null, since: Long? = null): Call<ReplayResult> =
        Call("replay", jsonOf("room" to room, "last" to last, "since" to since), serializer())

    /** Report a message to the moderators */
    fun report(reason: String, room: String, seq: Long, text: String? = null): Call<ReportChange> =
        Call("report", jsonOf("reason" to reason, "room" to room, "seq" to seq, "text" to text), serializer())

    /** List reported messages, as a moderator */
    fun reportsList(after: String? = null, limit: Long? = null, room: String? = null, status: String? = null): Call<ReportsPage> =
        Call("reports.list", jsonOf("after" to after, "limit" to limit, "room" to room, "status" to status), serializer())

    /** Carry out and record the decision about a reported message */
    fun reportsResolve(action: String, room: String, seq: Long, note: String? = null, seconds: Long? = null): Call<ReportChange> =
        Call("reports.resolve", jsonOf("action" to action, "room" to room, "seq" to seq, "note" to note, "seconds" to seconds), serializer())

    /** Put a waiting retention into force now, as an admin */
    fun retentionConfirm(id: Long): Call<RetentionState> =
        Call("retention.confirm", jsonOf("id" to id), serializer())

    /** Get the retention of your namespace, and what a waiting one would delete, as an admin */
    fun retentionGet(): Call<RetentionState> =
        Call("retention.get", jsonOf(), serializer())

    /** Replace the retention of your namespace, as an admin */
    fun retentionSet(age: String? = null, bytes: String? = null, confirm: Boolean? = null, count: Long? = null, default: Boolean? = null): Call<RetentionState> =
        Call("retention.set", jsonOf("age" to age, "bytes" to bytes, "confirm" to confirm, "count" to count, "default" to default), serializer())

    /** Withdraw the waiting retention of your namespace, as an admin */
    fun retentionWithdraw(): Call<RetentionState> =
        Call("retention.withdraw", jsonOf(), serializer())

    /** Remove the picture of a room, as an owner */
    fun roomAvatarRemove(room: String): Call<Map<String, JsonElement>> =
        Call("room.avatar.remove", jsonOf("room" to room), serializer())

    /** Hide the history of a room from yourself */
    fun roomClear(room: String, seq: Long? = null): Call<ListedRoom> =
        Call("room.clear", jsonOf("room" to room, "seq" to seq), serializer())

    /** Create a room and become its owner */
    fun roomCreate(room: String, attributes: Map<String, JsonElement>? = null, guest: String? = null, kind: String? = null, members: List<String>? = null, name: String? = null): Call<RoomInfo> =
        Call("room.create", jsonOf("room" to room, "attributes" to attributes, "guest" to guest, "kind" to kind, "members" to members, "name" to name), serializer())

    /** Delete a room, as an owner */
    fun roomDelete(room: String): Call<RoomDeleted> =
        Call("room.delete", jsonOf("room" to room), serializer())

    /** Get a room */
    fun roomGet(room: String): Call<RoomInfo> =
        Call("room.get", jsonOf("room" to room), serializer())

    /** Put a room on hold, as an admin */
    fun roomHold(room: String, reason: String? = null): Call<RoomHold> =
        Call("room.hold", jsonOf("room" to room, "reason" to reason), serializer())

    /** List the invited users who have not answered, as a moderator */
    fun roomInvitations(room: String, after: String? = null, limit: Long? = null): Call<RoomUsersPage> =
        Call("room.invitations", jsonOf("room" to room, "after" to after, "limit" to limit), serializer())

    /** Make users members, or invite them if they must accept */
    fun roomInvite(room: String, user: String? = null, reason: String? = null, users: List<String>? = null): Call<Acted> =
        Call("room.invite", jsonOf("room" to room, "user" to user, "reason" to reason, "users" to users), serializer())

    /** Join a public room, or accept an invitation */
    fun roomJoin(room: String): Call<Membership> =
        Call("room.join", jsonOf("room" to room), serializer())

    /** Leave a room */
    fun roomLeave(room: String): Call<Membership> =
        Call("room.leave", jsonOf("room" to room), serializer())

    /** Create a managed room or bring it to this state, as an admin or a service */
    @kotlin.internal.LowPriorityInOverloadResolution
    fun roomPut(room: String, attributes: Map<String, JsonElement>? = null, frozen: Boolean? = null, guest: String? = null, history: String? = null, kind: String? = null, maxLength: Long? = null, members: List<ManagedMember>? = null, name: String? = null, noFiles: Boolean? = null, slowMode: Long? = null, minLevel: Long? = null, noRepeats: Boolean? = null, mentionAll: String? = null, parent: String? = null, quiet: Boolean? = null): Call<ManagedRoom> =
        Call("room.put", jsonOf("room" to room, "attributes" to attributes, "frozen" to frozen, "guest" to guest, "history" to history, "kind" to kind, "max_length" to maxLength, "members" to members, "name" to name, "no_files" to noFiles, "slow_mode" to slowMode, "min_level" to minLevel, "no_repeats" to noRepeats, "mention_all" to mentionAll, "parent" to parent, "quiet" to quiet), serializer())

    /** Create a managed room or bring it to this state, as an admin or a service */
    fun roomPut(room: String, attributes: Map<String, JsonElement>? = null, members: List<ManagedMember>? = null, name: String? = null): Call<ManagedRoom> =
        Call("room.put", jsonOf("room" to room, "attributes" to attributes, "members" to members, "name" to name), serializer())

    /** Lift the hold of a room, as an admin */
    fun roomRelease(room: String, reason: String? = null): Call<RoomHold> =
        Call("room.release", jsonOf("room" to room, "reason" to reason), serializer())

    /** Find public rooms */
    fun roomSearch(after: String? = null, limit: Long? = null, q: String? = null): Call<RoomsPage> =
        Call("room.search", jsonOf("after" to after, "limit" to limit, "q" to q), serializer())

    /** Change the settings of a room, as an owner */
    @kotlin.internal.LowPriorityInOverloadResolution
    fun roomSet(room: String, attributes: Map<String, JsonElement>? = null, beforeSend: String? = null, guest: String? = null, history: String? = null, kind: String? = null, liveIntervalMs: Long? = null, maxLength: Long? = null, name: String? = null, noFiles: Boolean? = null, notify: String? = null, state: String? = null, stateIntervalMs: Long? = null, mentionAll: String? = null): Call<RoomInfo> =
        Call("room.set", jsonOf("room" to room, "attributes" to attributes, "before_send" to beforeSend, "guest" to guest, "history" to history, "kind" to kind, "live_interval_ms" to liveIntervalMs, "max_length" to maxLength, "name" to name, "no_files" to noFiles, "notify" to notify, "state" to state, "state_interval_ms" to stateIntervalMs, "mention_all" to mentionAll), serializer())

    /** Change the settings of a room, as an owner */
    fun roomSet(room: String, attributes: Map<String, JsonElement>? = null, beforeSend: String? = null, guest: String? = null, history: String? = null, kind: String? = null, liveIntervalMs: Long? = null, name: String? = null, notify: String? = null, state: String? = null, stateIntervalMs: Long? = null): Call<RoomInfo> =
        Call("room.set", jsonOf("room" to room, "attributes" to attributes, "before_send" to beforeSend, "guest" to guest, "history" to history, "kind" to kind, "live_interval_ms" to liveIntervalMs, "name" to name, "notify" to notify, "state" to state, "state_interval_ms" to stateIntervalMs), serializer())

    /** List your rooms, the public rooms, or as an admin all rooms */
    fun roomsList(after: String? = null, all: Boolean? = null, limit: Long? = null, public: Boolean? = null, q: String? = null, sort: String? = null): Call<RoomsPage> =
        Call("rooms.list", jsonOf("after" to after, "all" to all, "limit" to limit, "public" to public, "q" to q, "sort" to sort), serializer())

    /** Search messages, newest first */
    fun search(cursor: String? = null, desk: Boolean? = null, from: String? = null, fromTs: Long? = null, limit: Long? = null, q: String? = null, room: String? = null, untilTs: Long? = null, children: Boolean? = null): Call<Found> =
        Call("search", jsonOf("cursor" to cursor, "desk" to desk, "from" to from, "from_ts" to fromTs, "limit" to limit, "q" to q, "room" to room, "until_ts" to untilTs, "children" to children), serializer())

    /** Change the settings of a connection */
    fun sessionSet(backlog: Long? = null, focus: List<String>? = null): Call<SessionSetResult> =
        Call("session.set", jsonOf("backlog" to backlog, "focus" to focus), serializer())

    /** Get your private settings */
    fun settingsGet(): Call<Settings> =
        Call("settings.get", jsonOf(), serializer())

    /** Change some of your private settings */
    fun settingsSet(settings: Map<String, JsonElement>, ifVer: Long? = null): Call<SettingsSet> =
        Call("settings.set", jsonOf("settings" to settings, "if_ver" to ifVer), serializer())

    /** Send data to one connected device of a user, or to all of them */
    fun signal(data: JsonElement, user: String, device: String? = null): Call<SignalSent> =
        Call("signal", jsonOf("data" to data, "user" to user, "device" to device), serializer())

    /** Get the value of a state key */
    fun stateGet(key: String, room: String): Call<StateValue> =
        Call("state.get", jsonOf("key" to key, "room" to room), serializer())

    /** Set or delete a state key */
    fun stateSet(key: String, room: String, data: JsonElement? = null, ifVer: Long? = null): Call<StateSet> =
        Call("state.set", jsonOf("key" to key, "room" to room, "data" to data, "if_ver" to ifVer), serializer())

    /** Store the whole text of your message that grows */
    fun streamEnd(room: String, seq: Long, text: String, interrupted: Boolean? = null): Call<StreamState> =
        Call("stream.end", jsonOf("room" to room, "seq" to seq, "text" to text, "interrupted" to interrupted), serializer())

    /** Get the text so far of a message that grows */
    fun streamGet(room: String, seq: Long): Call<StreamState> =
        Call("stream.get", jsonOf("room" to room, "seq" to seq), serializer())

    /** Start a message that grows */
    fun streamStart(room: String, cid: String? = null, mentions: List<String>? = null, meta: JsonElement? = null, replyTo: Long? = null, thread: Long? = null, ttl: Long? = null): Call<StreamState> =
        Call("stream.start", jsonOf("room" to room, "cid" to cid, "mentions" to mentions, "meta" to meta, "reply_to" to replyTo, "thread" to thread, "ttl" to ttl), serializer())

    /** Stop a message that grows, as its asker or a moderator */
    fun streamStop(room: String, seq: Long): Call<StreamState> =
        Call("stream.stop", jsonOf("room" to room, "seq" to seq), serializer())

    /** Get the missing entries of up to 100 rooms */
    fun sync(rooms: Map<String, Long>, limit: Long? = null): Call<Synced> =
        Call("sync", jsonOf("rooms" to rooms, "limit" to limit), serializer())

    /** List the messages that have replies, newest reply first */
    fun threadsList(room: String, after: Long? = null, limit: Long? = null): Call<ThreadsPage> =
        Call("threads.list", jsonOf("room" to room, "after" to after, "limit" to limit), serializer())

    /** Move your read mark in a thread forward */
    fun threadsRead(room: String, seq: Long, thread: Long): Call<ThreadMark> =
        Call("threads.read", jsonOf("room" to room, "seq" to seq, "thread" to thread), serializer())

    /** Remove the avatar of a user */
    fun userAvatarRemove(user: String): Call<Map<String, JsonElement>> =
        Call("user.avatar.remove", jsonOf("user" to user), serializer())

    /** Delete a user */
    fun userDelete(user: String, mode: String): Call<UserDeleted> =
        Call("user.delete", jsonOf("user" to user, "mode" to mode), serializer())

    /** Get a user */
    fun userGet(user: String): Call<Profile> =
        Call("user.get", jsonOf("user" to user), serializer())

    /** Register a user */
    fun userRegister(user: String, attributes: Map<String, JsonElement>? = null, name: String? = null, password: String? = null, token: String? = null): Call<Profile> =
        Call("user.register", jsonOf("user" to user, "attributes" to attributes, "name" to name, "password" to password, "token" to token), serializer())

    /** Find users by a part of their id or name */
    fun userSearch(after: String? = null, limit: Long? = null, q: String? = null): Call<UsersPage> =
        Call("user.search", jsonOf("after" to after, "limit" to limit, "q" to q), serializer())

    /** Change a user */
    fun userSet(user: String, attributes: Map<String, JsonElement>? = null, disabled: Boolean? = null, name: String? = null, oldPassword: String? = null, password: String? = null): Call<Profile> =
        Call("user.set", jsonOf("user" to user, "attributes" to attributes, "disabled" to disabled, "name" to name, "old_password" to oldPassword, "password" to password), serializer())

    /** List the webhooks and their progress, as an admin */
    fun webhooks(): Call<WebhookList> =
        Call("webhooks", jsonOf(), serializer())

    /** List the events that a receiver did not accept */
    fun webhooksDead(name: String, after: Long? = null, limit: Long? = null): Call<DeadPage> =
        Call("webhooks.dead", jsonOf("name" to name, "after" to after, "limit" to limit), serializer())

    /** Send these events again, after all that wait */
    fun webhooksRetry(name: String, ids: List<Long>? = null): Call<Retried> =
        Call("webhooks.retry", jsonOf("name" to name, "ids" to ids), serializer())

    /** Get the identity of the caller */
    fun whoami(): Call<Whoami> =
        Call("whoami", jsonOf(), serializer())
}

@Serializable
data class Problem(
    /** stable name of the error, for programs */
    val code: String = "",
    /** the HTTP status */
    val status: Long = 0,
    /** what the code means */
    val title: String = "",
    /** urn:madang:problem: and the code */
    val type: String = "",
    /** explanation of this occurrence */
    val detail: String? = null,
    /** with moved: the URL of the cluster that serves the namespace */
    val location: String? = null,
    /** seconds after which the same request may succeed */
    @SerialName("retry_after") val retryAfter: Long? = null,
    /** with unauthenticated: somebody has ended the login or the user */
    val revoked: Boolean? = null,
    /** with banned: the reason that the moderator has given */
    val reason: String? = null,
)

@Serializable
data class Token(
    /** when the token expires, in ms since the epoch */
    @SerialName("expires_at") val expiresAt: Long = 0,
    /** the token, for the header Authorization or as MQTT password */
    val token: String = "",
    /** the device of the login, if it named one */
    val device: String? = null,
    /** secret with which POST /auth/renew returns a new token, without the password */
    val renewal: String? = null,
    /** when the secret expires if it is not used */
    @SerialName("renewal_expires_at") val renewalExpiresAt: Long? = null,
)

@Serializable
data class UploadedFile(
    /** id of the file */
    val id: String = "",
    /** name of the file, without a directory */
    val name: String = "",
    /** hash of the stored bytes, in hex */
    val sha256: String = "",
    /** bytes, as stored */
    val size: Long = 0,
    /** media type, by the content */
    val type: String = "",
    /** placeholder to show while the picture loads */
    val blurhash: String? = null,
    /** seconds of audio or video */
    val duration: Double? = null,
    /** pixels of the upright picture */
    val height: Long? = null,
    /** the file has a preview */
    val thumb: Boolean? = null,
    /** metadata_kept: the node cannot remove a location from this format; no_preview: it could not decode the picture or the poster */
    val warnings: List<String>? = null,
    /** pixels of the upright picture */
    val width: Long? = null,
)

@Serializable
data class Posted(
    /** number of the entry in the room */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** the cid was used before; seq and ts are of that message */
    val duplicate: Boolean? = null,
)

@Serializable
data class AuthRenewResult(
    /** end of the token, in ms since the epoch */
    @SerialName("expires_at") val expiresAt: Long = 0,
    val user: String = "",
)

@Serializable
data class BlockChange(
    /** you block the user */
    val blocked: Boolean = false,
    /** false if there was nothing to change */
    val changed: Boolean = false,
    /** id of the user */
    val user: String = "",
)

@Serializable
data class BlockedUser(
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
)

@Serializable
data class BlocksPage(
    /** the blocked users, by id */
    val blocks: List<BlockedUser> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class Sender(
    /** id of the user */
    val user: String = "",
    /** client id with which it was sent */
    val device: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
    /** role of the writer in the room, for messages */
    val role: String? = null,
    /** The writer's picture, in a message of a public managed room. */
    val avatar: String? = null,
    /** the user was deleted, and user is deleted~ */
    val deleted: Boolean? = null,
)

@Serializable
data class Broadcast(
    /** the content: any JSON; messages of type text have an object with text */
    val data: JsonElement = JsonNull,
    /** the writer */
    val from: Sender = Sender(),
    /** number of the message among the messages of the room; other entries have that of the message before them */
    val n: Long = 0,
    /** number of the broadcast in its namespace */
    val seq: Long = 0,
    /** when the broker stored it, in ms since the epoch */
    val ts: Long = 0,
    /** text, edit, delete, reaction, system, or a type of your app */
    val type: String = "",
    /** the writer's id of the message; a message that is sent again with it is stored once */
    val cid: String? = null,
    /** of one writer's messages with the same key, only the newest counts */
    @SerialName("collapse_key") val collapseKey: String? = null,
    /** data has bytes that are not UTF-8, in base64 */
    val encoding: String? = null,
    /** users that the message names; all~ is the whole room */
    val mentions: List<String>? = null,
    /** JSON object of the app */
    val meta: JsonElement? = null,
    /** seq of the message to which this one replies */
    @SerialName("reply_to") val replyTo: Long? = null,
    /** seq of the message that this entry changes */
    val target: Long? = null,
    /** seq of the message that began the thread */
    val thread: Long? = null,
    /** seconds after which the message expires */
    val ttl: Long? = null,
    /** as the writer sent it; it has no effect on a message */
    @SerialName("if_ver") val ifVer: Long? = null,
)

@Serializable
data class BroadcastPage(
    /** seq of the oldest stored entry that you can read */
    val first: Long = 0,
    /** seq of the newest entry */
    val head: Long = 0,
    /** the broadcasts, oldest first */
    val messages: List<Broadcast> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class ContactChange(
    /** false if there was nothing to change */
    val changed: Boolean = false,
    /** pending: you have sent a request; requested: you have received one */
    val status: String = "",
    /** id of the user */
    val user: String = "",
)

@Serializable
data class ListedContact(
    /** pending: you have sent a request; requested: you have received one */
    val status: String = "",
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
)

@Serializable
data class ContactsPage(
    /** the contacts and requests, by id */
    val contacts: List<ListedContact> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class Kicked(
    /** client ids of the removed devices */
    val devices: List<String> = emptyList(),
    /** id of the user */
    val user: String = "",
    /** nodes that did not answer; connections may still exist there */
    val missing: List<String>? = null,
)

@Serializable
data class PushToken(
    /** service that wakes the device */
    val provider: String = "",
    /** when the token was set, in ms since the epoch */
    @SerialName("set_at") val setAt: Long = 0,
    /** the token; only its own user sees it */
    val token: String? = null,
)

@Serializable
data class Device(
    /** the device has a connection */
    val connected: Boolean = false,
    /** client id of the device */
    val device: String = "",
    /** the device has a session that outlives its connection */
    val stored: Boolean = false,
    /** address of the client */
    val address: String? = null,
    /** other client ids that use the login of this device, such as tabs of a browser; at most 64 */
    val clients: List<String>? = null,
    /** this call came from the device */
    val current: Boolean? = null,
    /** the device has published keys */
    val keys: Boolean? = null,
    /** when the device last sent something, in ms since the epoch */
    @SerialName("last_active") val lastActive: Long? = null,
    /** the node to which the device is connected */
    val node: String? = null,
    /** version of MQTT */
    val protocol: String? = null,
    /** push tokens of the device */
    val push: List<PushToken>? = null,
    /** when the refresh token expires if it is not used, in ms since the epoch */
    @SerialName("renewal_expires_at") val renewalExpiresAt: Long? = null,
    /** when the device connected, in ms since the epoch */
    val since: Long? = null,
    /** how the device is connected */
    val transport: String? = null,
)

@Serializable
data class DeviceList(
    /** the devices */
    val devices: List<Device> = emptyList(),
    /** id of the user */
    val user: String = "",
    /** nodes that did not answer */
    val missing: List<String>? = null,
    /** the list is not complete */
    val more: Boolean? = null,
)

@Serializable
data class PushSet(
    /** client id of the device */
    val device: String = "",
    /** service that wakes the device */
    val provider: String = "",
    /** false if the token was deleted */
    val set: Boolean = false,
)

@Serializable
data class FilePart(
    /** the bytes, in base64 */
    val data: String = "",
    /** further bytes follow */
    val more: Boolean = false,
    /** position of data in the file */
    val offset: Long = 0,
    /** bytes of the whole file */
    val size: Long = 0,
)

@Serializable
data class FileLink(
    /** path of the content, on any node */
    val url: String = "",
    /** path of the preview; absent if the file has no preview */
    val thumb: String? = null,
)

@Serializable
data class FileLinks(
    /** when the links expire, in ms since the epoch */
    val expires: Long = 0,
    /** by id; files that you cannot read are absent */
    val links: Map<String, FileLink> = emptyMap(),
)

@Serializable
data class Uploader(
    /** id of the user */
    val user: String = "",
)

@Serializable
data class ListedFile(
    /** id of the file */
    val id: String = "",
    /** name of the file, without a directory */
    val name: String = "",
    /** seq of the message */
    val seq: Long = 0,
    /** hash of the stored bytes, in hex */
    val sha256: String = "",
    /** bytes, as stored */
    val size: Long = 0,
    /** time of the message, in ms since the epoch */
    val ts: Long = 0,
    /** media type, by the content */
    val type: String = "",
    /** placeholder to show while the picture loads */
    val blurhash: String? = null,
    /** seconds of audio or video */
    val duration: Double? = null,
    /** absent if the user was deleted */
    val from: Uploader? = null,
    /** pixels of the upright picture */
    val height: Long? = null,
    /** the file has a preview */
    val thumb: Boolean? = null,
    /** pixels of the upright picture */
    val width: Long? = null,
)

@Serializable
data class FilePage(
    /** the files, newest message first */
    val files: List<ListedFile> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class FileProgress(
    /** bytes that have arrived; the offset of the next part */
    val offset: Long = 0,
    /** names the upload in further parts */
    val upload: String = "",
    /** the stored file, after the last part */
    val file: UploadedFile? = null,
)

@Serializable
data class FileQuota(
    /** this node accepts uploads from you */
    val enabled: Boolean = false,
    /** bytes of the largest file; 0 = no limit */
    @SerialName("max_size") val maxSize: Long = 0,
    /** bytes that they may count for; 0 = no limit */
    val quota: Long = 0,
    /** bytes that your files count for */
    val used: Long = 0,
    /** bytes left of the namespace's limit, if it has one */
    @SerialName("namespace_left") val namespaceLeft: Long? = null,
)

@Serializable
data class EntryAnswersLast(
    /** the writer */
    val from: Sender = Sender(),
    /** seq of the reply */
    val seq: Long = 0,
    /** when the broker stored it, in ms since the epoch */
    val ts: Long = 0,
)

@Serializable
data class EntryAnswers(
    /** number of replies */
    val count: Long = 0,
    /** the newest reply */
    val last: EntryAnswersLast = EntryAnswersLast(),
    /** you have read the replies up to this seq; for members */
    val read: Long? = null,
    /** replies of others after read, among the newest 100; for members */
    val unread: Long? = null,
)

@Serializable
data class EntryEdited(
    /** seq of the edit */
    val seq: Long = 0,
    /** when it was edited, in ms since the epoch */
    val ts: Long = 0,
)

@Serializable
data class EntryFilesItem(
    /** id of the file in its room */
    val id: String = "",
    /** name that the uploader gave */
    val name: String = "",
    /** hash of the bytes, in hexadecimal digits */
    val sha256: String = "",
    /** number of bytes */
    val size: Long = 0,
    /** media type, found from the content */
    val type: String = "",
    /** blurred placeholder of the picture */
    val blurhash: String? = null,
    /** playing time in seconds */
    val duration: Double? = null,
    /** height in pixels */
    val height: Long? = null,
    /** the file has a thumbnail */
    val thumb: Boolean? = null,
    /** width in pixels */
    val width: Long? = null,
)

@Serializable
data class Entry(
    /** the content: any JSON; messages of type text have an object with text */
    val data: JsonElement = JsonNull,
    /** the writer */
    val from: Sender = Sender(),
    /** number of the message among the messages of the room; other entries have that of the message before them */
    val n: Long = 0,
    /** id of the room */
    val room: String = "",
    /** number of the entry in the room */
    val seq: Long = 0,
    /** when the broker stored it, in ms since the epoch */
    val ts: Long = 0,
    /** text, edit, delete, reaction, system, or a type of your app */
    val type: String = "",
    /** the replies in the thread of this message; only in the views chat and timeline, and in the list of threads */
    val answers: EntryAnswers? = null,
    /** the writer's id of the message; a message that is sent again with it is stored once */
    val cid: String? = null,
    /** of one writer's messages with the same key, only the newest counts */
    @SerialName("collapse_key") val collapseKey: String? = null,
    /** the message was deleted; data is empty */
    val deleted: Boolean? = null,
    /** the newest edit, whose content data has; only in pages and searches */
    val edited: EntryEdited? = null,
    /** data has bytes that are not UTF-8, in base64 */
    val encoding: String? = null,
    /** how a stream has ended */
    val end: String? = null,
    /** the files of the message, as their uploads returned them */
    val files: List<EntryFilesItem>? = null,
    /** users that the message names; all~ is the whole room */
    val mentions: List<String>? = null,
    /** JSON object of the app */
    val meta: JsonElement? = null,
    /** emoji that you chose; only in pages and searches */
    val mine: List<String>? = null,
    /** the message is a stream, whose text follows in an edit */
    val open: Boolean? = null,
    /** how many users chose each emoji; only in pages and searches */
    val reactions: Map<String, Long>? = null,
    /** number of replies; only in pages and searches */
    val replies: Long? = null,
    /** seq of the message to which this one replies */
    @SerialName("reply_to") val replyTo: Long? = null,
    /** the message is not unread, and has no preview and no push */
    val silent: Boolean? = null,
    /** seq of the message that this entry changes */
    val target: Long? = null,
    /** seq of the message that began the thread */
    val thread: Long? = null,
    /** seconds after which the message expires */
    val ttl: Long? = null,
    /** as the writer sent it; it has no effect on a message */
    @SerialName("if_ver") val ifVer: Long? = null,
    /** what your backend has attached; only in pages and searches */
    val annotations: Map<String, JsonElement>? = null,
)

@Serializable
data class Page(
    /** seq of the oldest stored entry that you can read */
    val first: Long = 0,
    /** seq of the newest entry */
    val head: Long = 0,
    /** the messages, oldest first; for the room inbox~{you} they are of the schema Notice, for broadcast~ of the schema Broadcast */
    val messages: List<Entry> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class HoldsPage(
    /** further pages follow */
    val more: Boolean = false,
    /** their ids, in byte order */
    val rooms: List<String> = emptyList(),
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class ReadMark(
    /** a device has received all entries up to this seq */
    val delivered: Long = 0,
    /** id of the room */
    val room: String = "",
    /** your read mark: you have read all entries up to this seq */
    val seq: Long = 0,
    /** messages of others that you have not read */
    val unread: Long = 0,
)

@Serializable
data class LastMessage(
    /** number of the entry in the room */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** type of the message */
    val type: String = "",
    /** when the message expires, in ms since the epoch; absent without a ttl */
    @SerialName("expires_at") val expiresAt: Long? = null,
    /** media type of its first file */
    val file: String? = null,
    /** the writer */
    val from: Sender? = null,
    /** the first 80 characters */
    val text: String? = null,
)

@Serializable
data class Peer(
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
)

@Serializable
data class ListedRoom(
    /** seq of the newest entry */
    val head: Long = 0,
    /** who reads and writes: any user, members, or two users */
    val kind: String = "",
    /** number of members */
    val members: Long = 0,
    /** number of messages */
    val n: Long = 0,
    /** display name; empty for a direct room */
    val name: String = "",
    /** id of the room */
    val room: String = "",
    /** you have archived the room */
    val archived: Boolean? = null,
    /** JSON values by name */
    val attributes: Map<String, JsonElement>? = null,
    /** you have hidden the room; a direct room is hidden until its next message */
    val hidden: Boolean? = null,
    /** the newest message; absent if no message is stored */
    val last: LastMessage? = null,
    /** the app's backend governs the room: members cannot invite, leave, or change it */
    val managed: Boolean? = null,
    /** you have marked the room as unread, and your read mark has not moved since */
    @SerialName("marked_unread") val markedUnread: Boolean? = null,
    /** unread messages that mention you, at most 100 */
    val mentions: Long? = null,
    /** a moderator has forbidden you to write */
    val muted: Boolean? = null,
    /** end of your mute, in ms since the epoch; absent = no end */
    @SerialName("muted_until") val mutedUntil: Long? = null,
    /** which messages notify you now; absent = all */
    val notify: String? = null,
    /** your own choice of notify; absent = the default of the room */
    @SerialName("notify_own") val notifyOwn: String? = null,
    /** when notify_own ends, in ms since the epoch; absent = no end */
    @SerialName("notify_until") val notifyUntil: Long? = null,
    /** the other user of a direct room */
    val peer: Peer? = null,
    /** when you pinned the room in your list, in ms since the epoch */
    @SerialName("pinned_at") val pinnedAt: Long? = null,
    /** all entries up to this seq have been read */
    val read: Long? = null,
    /** entries of the last five minutes; only in the list of all rooms */
    val recent: Long? = null,
    /** your role; absent if you are not a member */
    val role: String? = null,
    /** messages of others that you have not read */
    val unread: Long? = null,
    /** the first seq that you can read, if the room hides its history or you have cleared it */
    @SerialName("visible_from") val visibleFrom: Long? = null,
    /** only owners and operators can write */
    val frozen: Boolean? = null,
    /** the most characters of a message's text; absent = no limit */
    @SerialName("max_length") val maxLength: Long? = null,
    /** the room refuses uploads, and messages with files */
    @SerialName("no_files") val noFiles: Boolean? = null,
    /** the room is on hold, so messages cannot be edited or deleted */
    val hold: Boolean? = null,
    /** who may mention all~; absent = all members */
    @SerialName("mention_all") val mentionAll: String? = null,
    /** the room whose members, roles, mutes and bans this one has */
    val parent: String? = null,
)

@Serializable
data class UserRemoved(
    /** messages that lost the user's name and, with erase, their content */
    val messages: Long = 0,
    /** memberships that ended */
    val rooms: Long = 0,
    /** the same for state keys */
    val states: Long = 0,
    /** when the deletion was complete, in ms since the epoch */
    @SerialName("done_at") val doneAt: Long? = null,
    /** the first 100 rooms on hold that the deletion waits for */
    @SerialName("held_rooms") val heldRooms: List<String>? = null,
)

@Serializable
data class Profile(
    /** JSON values by name */
    val attributes: Map<String, JsonElement> = emptyMap(),
    /** id of the user */
    val user: String = "",
    /** when it was created, in ms since the epoch */
    @SerialName("created_at") val createdAt: Long? = null,
    /** how the user was deleted; for admins */
    val deleted: String? = null,
    /** the deletion is not complete */
    val deleting: Boolean? = null,
    /** the user cannot log in */
    val disabled: Boolean? = null,
    /** display name */
    val name: String? = null,
    /** the user has a password */
    val password: Boolean? = null,
    /** what the deletion has removed until now */
    val removed: UserRemoved? = null,
    /** when it was last changed, in ms since the epoch */
    @SerialName("updated_at") val updatedAt: Long? = null,
)

@Serializable
data class Home(
    /** how far you have read your inbox */
    val inbox: ReadMark = ReadMark(),
    /** further pages follow */
    val more: Boolean = false,
    /** contact requests of others */
    val requests: List<ListedContact> = emptyList(),
    /** the rooms with the newest messages, newest first */
    val rooms: List<ListedRoom> = emptyList(),
    /** your profile */
    val user: Profile = Profile(),
    /** unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page */
    val badge: Long? = null,
    /** pass this as after to GET /rooms with sort=newest; absent if there are no more rooms */
    val next: String? = null,
    /** unread messages of all rooms */
    val unread: Long? = null,
)

@Serializable
data class NoticeData(
    val at: Long? = null,
    val by: Sender? = null,
    val event: String? = null,
    val name: String? = null,
    val reason: String? = null,
    val role: String? = null,
    val room: String? = null,
    val status: String? = null,
    val until: Long? = null,
    val user: String? = null,
    /** with restored: the first seq that was skipped */
    val from: Long? = null,
    /** with restored: the last seq that was skipped */
    val to: Long? = null,
)

@Serializable
data class Notice(
    /** the room or user that it is about */
    val data: NoticeData = NoticeData(),
    /** count of the inbox's entries up to this one */
    val n: Long = 0,
    /** number of the entry in the inbox */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** what has happened */
    val type: String = "",
    /** the owner of the inbox */
    val user: String = "",
)

@Serializable
data class InboxPage(
    /** the entries, oldest first */
    val entries: List<Notice> = emptyList(),
    /** seq of the oldest stored entry that you can read */
    val first: Long = 0,
    /** seq of the newest entry */
    val head: Long = 0,
    /** further pages follow */
    val more: Boolean = false,
    /** all entries up to this seq have been read */
    val read: Long = 0,
    /** entries after it, without your own actions and mentions that you have read in their room or that were removed */
    val unread: Long = 0,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class Invitation(
    /** the user who has invited you */
    val by: Peer = Peer(),
    /** display name of the room */
    val name: String = "",
    /** id of the room */
    val room: String = "",
    /** time of the invitation, in ms since the epoch */
    val ts: Long = 0,
)

@Serializable
data class InvitationsPage(
    /** the invitations, by the ids of their rooms */
    val invitations: List<Invitation> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class Declined(
    /** false if there was nothing to change */
    val changed: Boolean = false,
    /** id of the room */
    val room: String = "",
)

@Serializable
data class ClaimedPackage(
    /** client id of the device */
    val device: String = "",
    /** other callers can get the same package */
    @SerialName("last_resort") val lastResort: Boolean? = null,
    /** absent if the device has none */
    val `package`: JsonElement? = null,
)

@Serializable
data class KeysClaimed(
    /** the devices that have published keys */
    val devices: List<ClaimedPackage> = emptyList(),
    /** id of the user */
    val user: String = "",
)

@Serializable
data class DeviceKeys(
    /** client id of the device */
    val device: String = "",
    /** the public keys of the device, in the form that the app chose */
    val keys: JsonElement = JsonNull,
    /** when the keys were set, in ms since the epoch */
    @SerialName("set_at") val setAt: Long = 0,
)

@Serializable
data class KeysOfUser(
    /** the devices that have published keys */
    val devices: List<DeviceKeys> = emptyList(),
    /** id of the user */
    val user: String = "",
)

@Serializable
data class KeysSet(
    /** client id of the device */
    val device: String = "",
    /** false if the keys were removed */
    val set: Boolean = false,
)

@Serializable
data class KeysUploaded(
    /** client id of the device */
    val device: String = "",
    /** the device has a last resort */
    @SerialName("last_resort") val lastResort: Boolean = false,
    /** number of packages that nobody has claimed */
    val unused: Long = 0,
)

@Serializable
data class LoggedOut(
    /** id of the user */
    val user: String = "",
    /** all logins of the user have ended */
    val all: Boolean? = null,
    /** the device whose login has ended */
    val device: String? = null,
)

@Serializable
data class ListedMember(
    /** when the membership began, in ms since the epoch */
    @SerialName("joined_at") val joinedAt: Long = 0,
    /** role of the member; absent for a user who is not a member */
    val role: String = "",
    /** seq of the entry with which the membership began */
    val since: Long = 0,
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** seq up to which a device of the member has received the room; in rooms whose members get receipts */
    val delivered: Long? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** when the mute of the member ends, in ms since the epoch; for owners, operators and admins */
    @SerialName("muted_until") val mutedUntil: Long? = null,
    /** display name */
    val name: String? = null,
    /** seq up to which the member has read; in rooms whose members get receipts */
    val read: Long? = null,
)

@Serializable
data class MembersPage(
    /** the members, by id */
    val members: List<ListedMember> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** number of all members */
    val total: Long = 0,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class Annotated(
    /** the message had other annotations before */
    val changed: Boolean = false,
    /** id of the room */
    val room: String = "",
    /** seq of the message */
    val seq: Long = 0,
    /** seq of the message's newest edit, or else its own */
    val ver: Long = 0,
)

@Serializable
data class RefusedUser(
    /** the error code that a call for this user alone would get */
    val code: String = "",
    /** the cause, for people */
    val detail: String = "",
    /** name of the user */
    val user: String = "",
)

@Serializable
data class Acted(
    /** false if there was nothing to change */
    val changed: Boolean = false,
    /** id of the room */
    val room: String = "",
    /** seq of the entry that records the action */
    val seq: Long = 0,
    /** the invited user becomes a member only by room.join */
    val pending: Boolean? = null,
    /** time in ms since the epoch */
    val ts: Long? = null,
    /** children whose messages delete_messages has left, because of a hold */
    val held: List<String>? = null,
    /** with users: those for whom the call has no effect */
    val refused: List<RefusedUser>? = null,
)

@Serializable
data class Audited(
    /** the action */
    val act: String = "",
    /** the user who did it */
    val by: String = "",
    /** number of the entry in the room */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** with the act resolve: the decision about the reported message */
    val action: String? = null,
    /** the reason that was given */
    val reason: String? = null,
    /** the role that was given */
    val role: String? = null,
    /** duration that was given */
    val seconds: Long? = null,
    /** seq of the affected message */
    val target: Long? = null,
    /** when it ends, in ms since the epoch; absent = no end */
    val until: Long? = null,
    /** the affected user */
    val user: String? = null,
    /** the action has deleted messages of this many seconds */
    @SerialName("delete_messages") val deleteMessages: Long? = null,
    /** with the act min_level: the lowest user level that may write */
    val level: Long? = null,
)

@Serializable
data class AuditPage(
    /** the actions, newest first */
    val acts: List<Audited> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class RoomUser(
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
    /** end of the ban or mute, in ms since the epoch; absent = no end */
    val until: Long? = null,
)

@Serializable
data class RoomUsersPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the users, by id */
    val users: List<RoomUser> = emptyList(),
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class NamespaceRules(
    /** an invited user becomes a member only by room.join */
    @SerialName("accept_invitations") val acceptInvitations: Boolean = false,
    /** who may create public and private rooms */
    @SerialName("create_rooms") val createRooms: String = "",
    /** which users user.search finds; none: only admins search */
    @SerialName("find_users") val findUsers: String = "",
    /** the lowest role that may invite */
    val invite: String = "",
    /** what happens to a message with a forbidden word or link */
    @SerialName("on_forbidden") val onForbidden: String = "",
    /** contacts: a new direct room needs mutual contacts */
    @SerialName("write_to_strangers") val writeToStrangers: String = "",
    /** the caller is an admin of the namespace */
    val admin: Boolean? = null,
    /** only for admins; words that stay although a forbidden word matches within them */
    @SerialName("allowed_words") val allowedWords: List<String>? = null,
    /** only the backend makes rooms, and sets names and pictures */
    @SerialName("backend_only") val backendOnly: Boolean? = null,
    /** only for admins; hosts with their subdomains, or &#42; for all links */
    @SerialName("forbidden_links") val forbiddenLinks: List<String>? = null,
    /** only for admins; &#42; at an end matches the rest of a word */
    @SerialName("forbidden_words") val forbiddenWords: List<String>? = null,
    /** only for admins; users who may stream in rooms with a before-send hook */
    @SerialName("stream_writers") val streamWriters: List<String>? = null,
    /** seconds for edits and deletions; absent = no limit */
    @SerialName("edit_window") val editWindow: Long? = null,
)

@Serializable
data class OccupiedRoom(
    /** number of connections */
    val connections: Long = 0,
    /** who reads and writes: any user, members, or two users */
    val kind: String = "",
    /** display name */
    val name: String = "",
    /** id of the room */
    val room: String = "",
    /** number of users */
    val users: Long = 0,
)

@Serializable
data class OccupiedRoomsPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the rooms, by id */
    val rooms: List<OccupiedRoom> = emptyList(),
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class PasswordLink(
    /** when the token expires, in ms since the epoch */
    @SerialName("expires_at") val expiresAt: Long = 0,
    /** the secret in the url, for a page of your own */
    val token: String = "",
    /** the page that sets the password */
    val url: String = "",
)

@Serializable
data class OnlineUser(
    /** number of connected devices */
    val devices: Long = 0,
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
)

@Serializable
data class PresenceGetResult(
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** number of connected devices */
    val devices: Long? = null,
    /** changes when a device of the user sets or loses its keys */
    @SerialName("keys_ver") val keysVer: Long? = null,
    /** when the user was last online, in ms since the epoch; absent if unknown */
    @SerialName("last_active_at") val lastActiveAt: Long? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
    /** whether the user is online */
    val status: String? = null,
    /** id of the user */
    val user: String? = null,
    /** number of connections */
    val connections: Long? = null,
    /** full: online has all users; count: they are too many, or hidden */
    val mode: String? = null,
    /** the users who are present; absent with mode count */
    val online: List<OnlineUser>? = null,
    /** id of the room */
    val room: String? = null,
    /** number of users */
    val users: Long? = null,
    /** version of the list; each change over MQTT has the next one */
    val v: Long? = null,
)

@Serializable
data class PresentUsersPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the users, by id */
    val online: List<OnlineUser> = emptyList(),
    /** nodes that did not answer */
    val missing: List<String>? = null,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class Profiles(
    /** users who do not exist or have no profile */
    val missing: List<String> = emptyList(),
    /** the profiles, in the order of the request */
    val users: List<Profile> = emptyList(),
    /** users whose profiles did not fit into the answer; ask again for them */
    val rest: List<String>? = null,
)

@Serializable
data class PushInfo(
    /** your unread messages and mentions that notify, over all rooms */
    val badge: Long = 0,
    /** providers of your namespace to which the node sends, for devices.push */
    val providers: List<String> = emptyList(),
    /** service of each provider for phones: fcm, apns or apns-sandbox */
    val services: Map<String, String>? = null,
    /** applicationServerKey for Web Push, in base64url; absent if Web Push is off */
    @SerialName("vapid_key") val vapidKey: String? = null,
)

@Serializable
data class PushOutcome(
    /** client id of the device */
    val device: String = "",
    /** service that wakes the device */
    val provider: String = "",
    /** sent = the service accepted the push; dead = the token was removed; nothing is repeated */
    val status: String = "",
    /** why it was not sent and what to do, for people */
    val reason: String? = null,
)

@Serializable
data class PushSent(
    /** one element for each push token of the user */
    val devices: List<PushOutcome> = emptyList(),
    /** id of the user */
    val user: String = "",
)

@Serializable
data class ListedReaction(
    /** the reaction */
    val emoji: String = "",
    /** id of the user */
    val user: String = "",
    /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
    val avatar: String? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
)

@Serializable
data class ReactionsPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the reactions, by user */
    val reactions: List<ListedReaction> = emptyList(),
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class ReplayResult(
    /** seq at which the replay begins */
    val from: Long = 0,
    /** seq of the newest entry */
    val head: Long = 0,
    val room: String = "",
)

@Serializable
data class ReportChange(
    /** false if there was nothing to change */
    val changed: Boolean = false,
    /** id of the room */
    val room: String = "",
    /** seq of the message */
    val seq: Long = 0,
)

@Serializable
data class Reporter(
    /** time of the report, in ms since the epoch */
    val at: Long = 0,
    /** what is wrong with the message */
    val reason: String = "",
    /** id of the user */
    val user: String = "",
    /** details that the user gave */
    val text: String? = null,
)

@Serializable
data class Resolution(
    /** what the moderator has done */
    val action: String = "",
    /** time of the decision, in ms since the epoch */
    val at: Long = 0,
    /** the user who did it */
    val by: String = "",
    /** the moderator's note */
    val note: String? = null,
)

@Serializable
data class Report(
    /** number of reports, with those of deleted users */
    val count: Long = 0,
    /** time of the first report, in ms since the epoch */
    @SerialName("first_at") val firstAt: Long = 0,
    /** the writer */
    val from: String = "",
    /** time of the newest report, in ms since the epoch */
    @SerialName("last_at") val lastAt: Long = 0,
    /** number of reports by reason */
    val reasons: Map<String, Long> = emptyMap(),
    /** the newest 20 reports, newest first */
    val reporters: List<Reporter> = emptyList(),
    /** id of the room */
    val room: String = "",
    /** seq of the message */
    val seq: Long = 0,
    /** a new report opens a resolved message again */
    val status: String = "",
    /** at most two later versions of the message that were reported too */
    val later: List<JsonElement>? = null,
    /** the message as it was reported; absent after its writer was erased */
    val message: JsonElement? = null,
    /** message, later and reporters are left out, because they exceed the size of a page */
    val omitted: Boolean? = null,
    /** the decision, if the status is resolved */
    val resolution: Resolution? = null,
)

@Serializable
data class ReportsPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the reported messages, newest report first */
    val reports: List<Report> = emptyList(),
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class RetentionRule(
    /** age of the oldest entry, with a unit, such as 365d; absent = no limit */
    val age: String? = null,
    /** size of all entries, with a unit, such as 1GB; absent = no limit */
    val bytes: String? = null,
    /** number of entries; absent = no limit */
    val count: Long? = null,
)

@Serializable
data class WaitingRetention(
    /** when the wait ends, in ms since the epoch */
    val at: Long = 0,
    /** to be deleted; a cluster admin sees the total for a default */
    val entries: Long = 0,
    /** for retention.confirm */
    val id: Long = 0,
    /** what each room will keep */
    val rule: RetentionRule = RetentionRule(),
    /** default: it comes from the configuration */
    val scope: String = "",
    /** with the scope default: the setting that has changed */
    val setting: String? = null,
)

@Serializable
data class RetentionState(
    /** the namespace follows the configuration of the cluster */
    @SerialName("is_default") val isDefault: Boolean = false,
    /** what each room keeps now */
    val rule: RetentionRule = RetentionRule(),
    /** stricter rules that are not in force yet */
    val waiting: List<WaitingRetention> = emptyList(),
)

@Serializable
data class Announcement(
    /** the data of its system entry: event, and the content as announcement */
    val data: JsonElement = JsonNull,
    /** number of the entry in the room */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** the writer */
    val from: Sender? = null,
)

@Serializable
data class RoomInfo(
    /** when it was created, in ms since the epoch */
    @SerialName("created_at") val createdAt: Long = 0,
    /** seq of the oldest stored entry that you can read */
    val first: Long = 0,
    /** only owners, operators and admins write */
    val frozen: Boolean = false,
    /** what guests may do in a public room */
    val guest: String = "",
    /** seq of the newest entry */
    val head: Long = 0,
    /** who reads and writes: any user, members, or two users */
    val kind: String = "",
    /** minimal time between two updates of a live value for a reader; 0 = every update */
    @SerialName("live_interval_ms") val liveIntervalMs: Long = 0,
    /** number of members */
    val members: Long = 0,
    /** number of messages */
    val n: Long = 0,
    /** display name; empty for a direct room */
    val name: String = "",
    /** seq of each pinned message, the latest pin first */
    val pinned: List<Long> = emptyList(),
    /** id of the room */
    val room: String = "",
    /** minimal seconds between two messages of a member; 0 = off */
    @SerialName("slow_mode") val slowMode: Long = 0,
    /** who may set state keys */
    val state: String = "",
    /** minimal time between two updates of a state key for a reader; 0 = every update */
    @SerialName("state_interval_ms") val stateIntervalMs: Long = 0,
    /** the newest announcement, while it is stored */
    val announcement: Announcement? = null,
    /** you have archived the room */
    val archived: Boolean? = null,
    /** JSON values by name */
    val attributes: Map<String, JsonElement>? = null,
    /** whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes */
    @SerialName("before_send") val beforeSend: String? = null,
    /** you have hidden the room; a direct room is hidden until its next message */
    val hidden: Boolean? = null,
    /** new members read nothing from before their joining; absent = they read everything */
    val history: String? = null,
    /** the app's backend governs the room: members cannot invite, leave, or change it */
    val managed: Boolean? = null,
    /** you have marked the room as unread, and your read mark has not moved since */
    @SerialName("marked_unread") val markedUnread: Boolean? = null,
    /** unread messages that mention you, at most 100 */
    val mentions: Long? = null,
    /** a moderator has forbidden you to write */
    val muted: Boolean? = null,
    /** end of your mute, in ms since the epoch; absent = no end */
    @SerialName("muted_until") val mutedUntil: Long? = null,
    /** which messages notify you now; absent = all */
    val notify: String? = null,
    /** which messages notify members without a choice of their own; absent = all up to 100 members, else mentions */
    @SerialName("notify_default") val notifyDefault: String? = null,
    /** your own choice of notify; absent = the default of the room */
    @SerialName("notify_own") val notifyOwn: String? = null,
    /** when notify_own ends, in ms since the epoch; absent = no end */
    @SerialName("notify_until") val notifyUntil: Long? = null,
    /** the other user of a direct room */
    val peer: Peer? = null,
    /** from room.create: the invited users become members only by room.join */
    val pending: Boolean? = null,
    /** when you pinned the room in your list, in ms since the epoch */
    @SerialName("pinned_at") val pinnedAt: Long? = null,
    /** your role; absent if you are not a member */
    val role: String? = null,
    /** the first seq that you can read, if the room hides its history or you have cleared it */
    @SerialName("visible_from") val visibleFrom: Long? = null,
    /** the most characters of a message's text; absent = no limit */
    @SerialName("max_length") val maxLength: Long? = null,
    /** the room refuses uploads, and messages with files */
    @SerialName("no_files") val noFiles: Boolean? = null,
    /** lowest user level that may write; absent = no limit */
    @SerialName("min_level") val minLevel: Long? = null,
    /** the reason for your mute, while its entry is stored */
    @SerialName("mute_reason") val muteReason: String? = null,
    /** a viewer cannot repeat a text within 30 s */
    @SerialName("no_repeats") val noRepeats: Boolean? = null,
    /** the room is on hold, so messages cannot be edited or deleted */
    val hold: Boolean? = null,
    /** the rooms that have this one as their parent, oldest first */
    val children: List<String>? = null,
    /** who may mention all~; absent = all members */
    @SerialName("mention_all") val mentionAll: String? = null,
    /** the room whose members, roles, mutes and bans this one has */
    val parent: String? = null,
    /** a change of members appends no entry, and notifies nobody */
    val quiet: Boolean? = null,
)

@Serializable
data class RoomDeleted(
    /** a new room with the same id continues after this seq */
    val head: Long = 0,
    /** id of the room */
    val room: String = "",
)

@Serializable
data class RoomHold(
    /** this call has changed that */
    val changed: Boolean = false,
    /** the room is on hold */
    val hold: Boolean = false,
    /** id of the room */
    val room: String = "",
)

@Serializable
data class Membership(
    /** id of the room */
    val room: String = "",
    /** seq of the entry that records the change */
    val seq: Long = 0,
    /** your role; absent after leaving */
    val role: String? = null,
)

@Serializable
data class ManagedMember(
    /** id of the user */
    val user: String = "",
    /** the user's display name in all rooms; needs the scope users */
    val name: String? = null,
    /** address of the user's picture in all rooms; needs the scope users */
    val picture: String? = null,
    /** operator or member; without it, a member keeps their role */
    val role: String? = null,
    /** if this call adds the member, the readable history is unread */
    val unread: Boolean? = null,
)

@Serializable
data class MemberBlock(
    /** ids of the two members, in byte order */
    val users: List<String> = emptyList(),
)

@Serializable
data class ManagedRoom(
    /** this call has created or changed the room, or changed a name or picture */
    val changed: Boolean = false,
    /** this call has created the room */
    val created: Boolean = false,
    /** when it was created, in ms since the epoch */
    @SerialName("created_at") val createdAt: Long = 0,
    /** seq of the oldest stored entry that you can read */
    val first: Long = 0,
    /** only owners, operators and admins write */
    val frozen: Boolean = false,
    /** what guests may do in a public room */
    val guest: String = "",
    /** seq of the newest entry */
    val head: Long = 0,
    /** who reads and writes: any user, members, or two users */
    val kind: String = "",
    /** minimal time between two updates of a live value for a reader; 0 = every update */
    @SerialName("live_interval_ms") val liveIntervalMs: Long = 0,
    /** number of members */
    val members: Long = 0,
    /** number of messages */
    val n: Long = 0,
    /** display name */
    val name: String = "",
    /** seq of each pinned message, the latest pin first */
    val pinned: List<Long> = emptyList(),
    /** id of the room */
    val room: String = "",
    /** minimal seconds between two messages of a member; 0 = off */
    @SerialName("slow_mode") val slowMode: Long = 0,
    /** who may set state keys */
    val state: String = "",
    /** minimal time between two updates of a state key for a reader; 0 = every update */
    @SerialName("state_interval_ms") val stateIntervalMs: Long = 0,
    /** the newest announcement, while it is stored */
    val announcement: Announcement? = null,
    /** you have archived the room */
    val archived: Boolean? = null,
    /** JSON values by name */
    val attributes: Map<String, JsonElement>? = null,
    /** listed users who are no members, because they are banned */
    val banned: List<String>? = null,
    /** whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes */
    @SerialName("before_send") val beforeSend: String? = null,
    /** you have hidden the room; a direct room is hidden until its next message */
    val hidden: Boolean? = null,
    /** new members read nothing from before their joining; absent = they read everything */
    val history: String? = null,
    /** the app's backend governs the room: members cannot invite, leave, or change it */
    val managed: Boolean? = null,
    /** you have marked the room as unread, and your read mark has not moved since */
    @SerialName("marked_unread") val markedUnread: Boolean? = null,
    /** unread messages that mention you, at most 100 */
    val mentions: Long? = null,
    /** a moderator has forbidden you to write */
    val muted: Boolean? = null,
    /** end of your mute, in ms since the epoch; absent = no end */
    @SerialName("muted_until") val mutedUntil: Long? = null,
    /** which messages notify you now; absent = all */
    val notify: String? = null,
    /** which messages notify members without a choice of their own; absent = all up to 100 members, else mentions */
    @SerialName("notify_default") val notifyDefault: String? = null,
    /** your own choice of notify; absent = the default of the room */
    @SerialName("notify_own") val notifyOwn: String? = null,
    /** when notify_own ends, in ms since the epoch; absent = no end */
    @SerialName("notify_until") val notifyUntil: Long? = null,
    /** the other user of a direct room */
    val peer: Peer? = null,
    /** from room.create: the invited users become members only by room.join */
    val pending: Boolean? = null,
    /** when you pinned the room in your list, in ms since the epoch */
    @SerialName("pinned_at") val pinnedAt: Long? = null,
    /** your role; absent if you are not a member */
    val role: String? = null,
    /** the first seq that you can read, if the room hides its history or you have cleared it */
    @SerialName("visible_from") val visibleFrom: Long? = null,
    /** blocks between members of a private room */
    val blocks: List<MemberBlock>? = null,
    /** listed users whose name was shortened or cleaned */
    @SerialName("cleaned_names") val cleanedNames: List<String>? = null,
    /** listed users whose picture was too long to use */
    @SerialName("dropped_pictures") val droppedPictures: List<String>? = null,
    /** the most characters of a message's text; absent = no limit */
    @SerialName("max_length") val maxLength: Long? = null,
    /** the room refuses uploads, and messages with files */
    @SerialName("no_files") val noFiles: Boolean? = null,
    /** lowest user level that may write; absent = no limit */
    @SerialName("min_level") val minLevel: Long? = null,
    /** the reason for your mute, while its entry is stored */
    @SerialName("mute_reason") val muteReason: String? = null,
    /** a viewer cannot repeat a text within 30 s */
    @SerialName("no_repeats") val noRepeats: Boolean? = null,
    /** the room is on hold, so messages cannot be edited or deleted */
    val hold: Boolean? = null,
    /** the rooms that have this one as their parent, oldest first */
    val children: List<String>? = null,
    /** some members of the parent are still being added */
    val filling: Boolean? = null,
    /** who may mention all~; absent = all members */
    @SerialName("mention_all") val mentionAll: String? = null,
    /** the room whose members, roles, mutes and bans this one has */
    val parent: String? = null,
    /** a change of members appends no entry, and notifies nobody */
    val quiet: Boolean? = null,
)

@Serializable
data class RoomsPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the rooms */
    val rooms: List<ListedRoom> = emptyList(),
    /** unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page */
    val badge: Long? = null,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
    /** unread messages of all your rooms; only on the first page */
    val unread: Long? = null,
)

@Serializable
data class Found(
    /** the messages in their present form, newest first */
    val messages: List<Entry> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class SessionSetResult(
    val backlog: Long = 0,
    val focus: List<String> = emptyList(),
)

@Serializable
data class Settings(
    /** all settings by name */
    val settings: Map<String, JsonElement> = emptyMap(),
    /** version of the settings, for if_ver */
    val ver: Long = 0,
)

@Serializable
data class SettingsSet(
    /** false if there was nothing to change */
    val changed: Boolean = false,
    /** version of the settings, for if_ver */
    val ver: Long = 0,
)

@Serializable
data class SignalSent(
    /** number of devices to which it was sent; 0 if the user hides their presence */
    val devices: Long = 0,
)

@Serializable
data class StateValue(
    /** the user who set it */
    val from: Sender = Sender(),
    /** the state key */
    val key: String = "",
    /** id of the room */
    val room: String = "",
    /** head of the room at that time */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** version of the value, for if_ver */
    val ver: Long = 0,
    /** the value: any JSON */
    val data: JsonElement? = null,
    /** the key was deleted */
    val deleted: Boolean? = null,
    /** data has bytes that are not UTF-8, in base64 */
    val encoding: String? = null,
)

@Serializable
data class StateSet(
    /** the state key */
    val key: String = "",
    /** id of the room */
    val room: String = "",
    /** head of the room at that time */
    val seq: Long = 0,
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** version of the value, for if_ver */
    val ver: Long = 0,
)

@Serializable
data class StreamState(
    /** seq of the message that starts the stream */
    val seq: Long = 0,
    /** the text so far, or all of it; an API key needs the scope read for a user's text */
    val text: String = "",
    /** time in ms since the epoch */
    val ts: Long = 0,
    /** absent while the stream is open */
    val end: String? = null,
    /** text has only its first 32 KiB, because a reply over MQTT has no space for all */
    val truncated: Boolean? = null,
)

@Serializable
data class SyncedRoomsItem(
    /** seq of the oldest stored entry */
    val first: Long? = null,
    /** seq of the first missing entry */
    val from: Long? = null,
    /** some entries are no longer stored, or a restore removed them */
    val gap: Boolean? = null,
    /** to is the head of the room */
    val live: Boolean? = null,
    /** the missing entries, as MQTT delivers them */
    val messages: List<Entry>? = null,
    /** id of the room */
    val room: String? = null,
    /** you now have all entries up to this seq; if live is false, call again with it */
    val to: Long? = null,
    /** why you cannot read the room */
    val error: Problem? = null,
)

@Serializable
data class Synced(
    /** some rooms have further entries; call again with the to of each room */
    val more: Boolean = false,
    /** direct rooms first, then the others by id */
    val rooms: List<SyncedRoomsItem> = emptyList(),
)

@Serializable
data class ThreadsPage(
    /** the first messages of the threads, newest reply first */
    val messages: List<Entry> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class ThreadMark(
    /** all replies up to this seq have been read */
    val read: Long = 0,
    /** id of the room */
    val room: String = "",
    /** seq of the message that began the thread */
    val thread: Long = 0,
    /** later replies of others, among the newest 100 */
    val unread: Long = 0,
)

@Serializable
data class UserDeleted(
    /** what happens to the messages of the user */
    val mode: String = "",
    /** id of the user */
    val user: String = "",
    /** the user's messages are being changed; user.get shows an admin when that is done, and what was removed */
    val deleting: Boolean? = null,
)

@Serializable
data class UsersPage(
    /** further pages follow */
    val more: Boolean = false,
    /** the users */
    val users: List<Profile> = emptyList(),
    /** pass this on to get the next page; absent on the last page */
    val next: String? = null,
)

@Serializable
data class WebhookInfo(
    /** dead letters, which can be sent again */
    val dead: Long = 0,
    /** dead letters that were removed for newer ones */
    val dropped: Long = 0,
    /** events that wait to be sent */
    val lag: Long = 0,
    /** name of the webhook */
    val name: String = "",
    /** number of the last event that is done */
    val place: Long = 0,
    /** why the last attempt failed */
    val error: String? = null,
    /** the receiver answered 410; the next reload of the configuration tries again */
    val off: Boolean? = null,
)

@Serializable
data class WebhookList(
    /** the webhooks of the configuration */
    val webhooks: List<WebhookInfo> = emptyList(),
)

@Serializable
data class DeadInfo(
    /** when it became a dead letter, in ms since the epoch */
    val at: Long = 0,
    /** why the last attempt failed */
    val error: String = "",
    /** id of the event */
    val id: Long = 0,
    /** the namespace of users and rooms */
    val namespace: String = "",
    /** id of the room */
    val room: String = "",
    /** how often it was sent */
    val tries: Long = 0,
    /** for an event without an entry */
    val event: String? = null,
    /** number of the entry in the room */
    val seq: Long? = null,
)

@Serializable
data class DeadPage(
    /** events that the receiver did not accept, oldest first */
    val dead: List<DeadInfo> = emptyList(),
    /** further pages follow */
    val more: Boolean = false,
    /** pass this on to get the next page; absent on the last page */
    val next: Long? = null,
)

@Serializable
data class Retried(
    /** name of the webhook */
    val name: String = "",
    /** number of events that are sent again */
    val retried: Long = 0,
)

@Serializable
data class Whoami(
    /** the caller is an admin of the namespace */
    val admin: Boolean = false,
    /** the caller is a guest */
    val guest: Boolean = false,
    /** the namespace of users and rooms */
    val namespace: String = "",
    /** id of the user */
    val user: String = "",
    /** the caller may read everything in the namespace */
    val auditor: Boolean? = null,
    /** when the login expires, in ms since the epoch; absent if it does not */
    @SerialName("expires_at") val expiresAt: Long? = null,
    /** the attribute level of the user */
    val level: Long? = null,
    /** display name */
    val name: String? = null,
    /** the node that answered */
    val node: String? = null,
)
