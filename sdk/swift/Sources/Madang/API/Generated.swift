// swift-format-ignore-file
// Generated from the OpenAPI document of a node. After a change of the calls run: make api-types

extension ChatError.Code {
    /// The user name, password or token was not accepted; check it and log in again.
    public static let unauthenticated = Self(rawValue: "unauthenticated")
    /// The token has expired; get a new one and connect again.
    public static let tokenExpired = Self(rawValue: "token_expired")
    /// Guests may only read here; log in to write.
    public static let guestReadOnly = Self(rawValue: "guest_read_only")
    /// You are not a member of this room; join it or ask for an invitation.
    public static let notMember = Self(rawValue: "not_member")
    /// You are muted in this room; wait until the mute ends or ask an operator.
    public static let muted = Self(rawValue: "muted")
    /// You are banned here; ask an operator to lift the ban.
    public static let banned = Self(rawValue: "banned")
    /// The room is frozen; write again when an operator has unfrozen it.
    public static let roomFrozen = Self(rawValue: "room_frozen")
    /// The room is in slow mode; wait before you write again.
    public static let slowMode = Self(rawValue: "slow_mode")
    /// Too much in a short time; slow down and try again later.
    public static let rateLimited = Self(rawValue: "rate_limited")
    /// This is larger than allowed; send less, or a link to it.
    public static let tooLarge = Self(rawValue: "too_large")
    /// The request is not well formed; correct it and send it again.
    public static let badPayload = Self(rawValue: "bad_payload")
    /// This cid was used before for another message; send this one with a new cid.
    public static let cidConflict = Self(rawValue: "cid_conflict")
    /// The current state does not allow this; check the state, then repeat your change.
    public static let conflict = Self(rawValue: "conflict")
    /// There is nothing under this name; check the spelling.
    public static let notFound = Self(rawValue: "not_found")
    /// You may not do this; ask an operator or an admin.
    public static let forbidden = Self(rawValue: "forbidden")
    /// The broker does not offer this; use what the documentation names instead.
    public static let unsupported = Self(rawValue: "unsupported")
    /// A limit is reached; remove something first or ask an admin to raise it.
    public static let limit = Self(rawValue: "limit")
    /// The token expires soon; renew it with me/rpc/auth.renew to stay connected.
    public static let tokenExpiring = Self(rawValue: "token_expiring")
    /// The message has a word or link that is forbidden here; change it and send it again.
    public static let filtered = Self(rawValue: "filtered")
    /// The cluster has no leader, or this node is not ready; try again in a few seconds.
    public static let noQuorum = Self(rawValue: "no_quorum")
    /// The cluster's disk is nearly full; try again when an admin has made room.
    public static let storageFull = Self(rawValue: "storage_full")
    /// It is not known whether this took effect; check that, or send a message again with the same cid.
    public static let outcomeUnknown = Self(rawValue: "outcome_unknown")
    /// Another cluster serves this namespace; use its address.
    public static let moved = Self(rawValue: "moved")
    /// Your user level is too low to write in this room; wait until a moderator lowers its min_level.
    public static let levelTooLow = Self(rawValue: "level_too_low")
    /// You have just sent this text, and the room refuses repeats; write something else.
    public static let repeated = Self(rawValue: "repeated")
    /// The operator has suspended this namespace; keep your data, and try again when it is resumed.
    public static let suspended = Self(rawValue: "suspended")
    /// The broker has a fault.
    public static let `internal` = Self(rawValue: "internal")
    /// The broker has not responded. The request may have had its effect.
    public static let offline = Self(rawValue: "offline")
    /// A message has waited so long that the broker could store it twice.
    public static let tooOld = Self(rawValue: "too_old")
}

extension Call {
    /// Continue a connection with a new token
    public static func authRenew(token: String) -> Self where Result == API.AuthRenewResult {
        Self(name: "auth.renew", params: ["token": token])
    }

    /// Block a user
    public static func blocksAdd(user: String) -> Self where Result == API.BlockChange {
        Self(name: "blocks.add", params: ["user": user])
    }

    /// List the users you have blocked
    public static func blocksList(after: String? = nil, limit: Int? = nil) -> Self where Result == API.BlocksPage {
        Self(name: "blocks.list", params: ["after": after, "limit": limit])
    }

    /// Unblock a user
    public static func blocksRemove(user: String) -> Self where Result == API.BlockChange {
        Self(name: "blocks.remove", params: ["user": user])
    }

    /// Get a page of the broadcasts
    public static func broadcastList(after: Int? = nil, before: Int? = nil, limit: Int? = nil) -> Self where Result == API.BroadcastPage {
        Self(name: "broadcast.list", params: ["after": after, "before": before, "limit": limit])
    }

    /// Send a message to all users of the namespace, as an admin or a service
    public static func broadcastPost(cid: String? = nil, collapseKey: String? = nil, data: JSON? = nil, files: [String]? = nil, ifVer: Int? = nil, mentions: [String]? = nil, meta: [String: JSON]? = nil, replyTo: Int? = nil, silent: Bool? = nil, target: Int? = nil, thread: Int? = nil, ttl: Int? = nil, type: String? = nil) -> Self where Result == API.Posted {
        Self(name: "broadcast.post", params: ["cid": cid, "collapse_key": collapseKey, "data": data, "files": files, "if_ver": ifVer, "mentions": mentions, "meta": meta, "reply_to": replyTo, "silent": silent, "target": target, "thread": thread, "ttl": ttl, "type": type])
    }

    /// Request a contact, or accept a request
    public static func contactsAdd(user: String) -> Self where Result == API.ContactChange {
        Self(name: "contacts.add", params: ["user": user])
    }

    /// List your contacts and the open requests
    public static func contactsList(after: String? = nil, limit: Int? = nil) -> Self where Result == API.ContactsPage {
        Self(name: "contacts.list", params: ["after": after, "limit": limit])
    }

    /// Remove a contact, or decline a request
    public static func contactsRemove(user: String) -> Self where Result == API.ContactChange {
        Self(name: "contacts.remove", params: ["user": user])
    }

    /// Remove one of your devices
    public static func devicesKick(all: Bool? = nil, device: String? = nil, except: String? = nil, user: String? = nil) -> Self where Result == API.Kicked {
        Self(name: "devices.kick", params: ["all": all, "device": device, "except": except, "user": user])
    }

    /// List your devices
    public static func devicesList(user: String? = nil) -> Self where Result == API.DeviceList {
        Self(name: "devices.list", params: ["user": user])
    }

    /// Set the push token of one of your devices
    public static func devicesPush(device: String, provider: String, token: String) -> Self where Result == API.PushSet {
        Self(name: "devices.push", params: ["device": device, "provider": provider, "token": token])
    }

    /// Get a part of a file, in base64
    public static func filesGet(id: String, room: String, limit: Int? = nil, offset: Int? = nil, thumb: Bool? = nil) -> Self where Result == API.FilePart {
        Self(name: "files.get", params: ["id": id, "room": room, "limit": limit, "offset": offset, "thumb": thumb])
    }

    /// Get addresses of up to 100 files that need no token
    public static func filesLinks(ids: [String], room: String) -> Self where Result == API.FileLinks {
        Self(name: "files.links", params: ["ids": ids, "room": room])
    }

    /// List the files of a room's messages, newest first
    public static func filesList(room: String, before: Int? = nil, limit: Int? = nil) -> Self where Result == API.FilePage {
        Self(name: "files.list", params: ["room": room, "before": before, "limit": limit])
    }

    /// Upload a file in parts
    public static func filesPut(room: String, blurhash: String? = nil, data: String? = nil, duration: Double? = nil, height: Int? = nil, name: String? = nil, offset: Int? = nil, original: Bool? = nil, size: Int? = nil, upload: String? = nil, width: Int? = nil) -> Self where Result == API.FileProgress {
        Self(name: "files.put", params: ["room": room, "blurhash": blurhash, "data": data, "duration": duration, "height": height, "name": name, "offset": offset, "original": original, "size": size, "upload": upload, "width": width])
    }

    /// Get whether you can upload, and how much
    public static func filesQuota() -> Self where Result == API.FileQuota {
        Self(name: "files.quota", params: [:])
    }

    /// Get a page of the log of a room
    public static func history(room: String, after: Int? = nil, around: Int? = nil, before: Int? = nil, fromTs: Int? = nil, limit: Int? = nil, mention: String? = nil, thread: Int? = nil, type: String? = nil, untilTs: Int? = nil, view: String? = nil, skipDeleted: Bool? = nil) -> Self where Result == API.Page {
        Self(name: "history", params: ["room": room, "after": after, "around": around, "before": before, "from_ts": fromTs, "limit": limit, "mention": mention, "skip_deleted": skipDeleted, "thread": thread, "type": type, "until_ts": untilTs, "view": view])
    }

    /// List the rooms on hold, as an admin or auditor
    public static func holdsList(after: String? = nil, limit: Int? = nil) -> Self where Result == API.HoldsPage {
        Self(name: "holds.list", params: ["after": after, "limit": limit])
    }

    /// Get all that the first screen of an app shows
    public static func home(limit: Int? = nil, noRooms: Bool? = nil) -> Self where Result == API.Home {
        Self(name: "home", params: ["limit": limit, "no_rooms": noRooms])
    }

    /// Get a page of your inbox: invitations, removals, roles, mentions, contacts
    public static func inbox(after: Int? = nil, before: Int? = nil, limit: Int? = nil, read: Int? = nil) -> Self where Result == API.InboxPage {
        Self(name: "inbox", params: ["after": after, "before": before, "limit": limit, "read": read])
    }

    /// List the invitations that you have not answered
    public static func invitationsList(after: String? = nil, limit: Int? = nil) -> Self where Result == API.InvitationsPage {
        Self(name: "invitations.list", params: ["after": after, "limit": limit])
    }

    /// Decline an invitation
    public static func invitationsRemove(room: String) -> Self where Result == API.Declined {
        Self(name: "invitations.remove", params: ["room": room])
    }

    /// Take one key package of each device of a user
    public static func keysClaim(user: String, device: String? = nil) -> Self where Result == API.KeysClaimed {
        Self(name: "keys.claim", params: ["user": user, "device": device])
    }

    /// Get the public keys of a user's devices
    public static func keysGet(user: String) -> Self where Result == API.KeysOfUser {
        Self(name: "keys.get", params: ["user": user])
    }

    /// Publish the public keys of one of your devices
    public static func keysSet(device: String, keys: JSON? = nil) -> Self where Result == API.KeysSet {
        Self(name: "keys.set", params: ["device": device, "keys": keys])
    }

    /// Add one-time key packages to one of your devices, or count them
    public static func keysUpload(device: String, expiresAt: Int? = nil, lastResort: JSON? = nil, packages: [JSON]? = nil, replace: Bool? = nil) -> Self where Result == API.KeysUploaded {
        Self(name: "keys.upload", params: ["device": device, "expires_at": expiresAt, "last_resort": lastResort, "packages": packages, "replace": replace])
    }

    /// Pin, archive or hide a room in your list, or mark it as unread
    public static func listSet(room: String, archived: Bool? = nil, hidden: Bool? = nil, markedUnread: Bool? = nil, pinned: Bool? = nil) -> Self where Result == API.ListedRoom {
        Self(name: "list.set", params: ["room": room, "archived": archived, "hidden": hidden, "marked_unread": markedUnread, "pinned": pinned])
    }

    /// End a token, a device, or all logins of a user
    public static func logout(all: Bool? = nil, device: String? = nil, user: String? = nil) -> Self where Result == API.LoggedOut {
        Self(name: "logout", params: ["all": all, "device": device, "user": user])
    }

    /// List the members of a room
    public static func members(room: String, after: String? = nil, limit: Int? = nil, q: String? = nil) -> Self where Result == API.MembersPage {
        Self(name: "members", params: ["room": room, "after": after, "limit": limit, "q": q])
    }

    /// Attach data to a message without editing it, as an admin
    public static func messageAnnotate(annotations: [String: JSON], room: String, seq: Int, ifVer: Int? = nil) -> Self where Result == API.Annotated {
        Self(name: "message.annotate", params: ["annotations": annotations, "room": room, "seq": seq, "if_ver": ifVer])
    }

    /// Send an announcement to a room
    public static func modAnnounce(room: String, data: JSON? = nil, text: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.announce", params: ["room": room, "data": data, "text": text])
    }

    /// List the moderation actions in a room
    public static func modAudit(room: String, before: Int? = nil, limit: Int? = nil) -> Self where Result == API.AuditPage {
        Self(name: "mod.audit", params: ["room": room, "before": before, "limit": limit])
    }

    /// Remove a user and forbid them to return
    public static func modBan(room: String, user: String, deleteMessages: Int? = nil, reason: String? = nil, seconds: Int? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.ban", params: ["room": room, "user": user, "delete_messages": deleteMessages, "reason": reason, "seconds": seconds])
    }

    /// List the banned users of a room
    public static func modBans(room: String, after: String? = nil, limit: Int? = nil) -> Self where Result == API.RoomUsersPage {
        Self(name: "mod.bans", params: ["room": room, "after": after, "limit": limit])
    }

    /// Delete the recent messages of all viewers
    public static func modClear(room: String, reason: String? = nil, seconds: Int? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.clear", params: ["room": room, "reason": reason, "seconds": seconds])
    }

    /// Replace a message by a stub
    public static func modDelete(room: String, seq: Int, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.delete", params: ["room": room, "seq": seq, "reason": reason])
    }

    /// Let only owners and operators write
    public static func modFreeze(room: String, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.freeze", params: ["room": room, "reason": reason])
    }

    /// Remove members, or withdraw invitations
    public static func modKick(room: String, user: String? = nil, reason: String? = nil, users: [String]? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.kick", params: ["room": room, "reason": reason, "user": user, "users": users])
    }

    /// Set the lowest user level that may write
    public static func modMinLevel(level: Int, room: String, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.min_level", params: ["level": level, "room": room, "reason": reason])
    }

    /// Forbid a user to write
    public static func modMute(room: String, user: String, deleteMessages: Int? = nil, reason: String? = nil, seconds: Int? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.mute", params: ["room": room, "user": user, "delete_messages": deleteMessages, "reason": reason, "seconds": seconds])
    }

    /// List the muted users of a room
    public static func modMutes(room: String, after: String? = nil, limit: Int? = nil) -> Self where Result == API.RoomUsersPage {
        Self(name: "mod.mutes", params: ["room": room, "after": after, "limit": limit])
    }

    /// Refuse or allow a text that its writer has just sent
    public static func modNoRepeats(room: String, on: Bool? = nil, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.no_repeats", params: ["room": room, "on": on, "reason": reason])
    }

    /// Pin or unpin a message
    public static func modPin(room: String, seq: Int, on: Bool? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.pin", params: ["room": room, "seq": seq, "on": on])
    }

    /// Set the role of a member, as an owner
    public static func modRole(role: String, room: String, user: String) -> Self where Result == API.Acted {
        Self(name: "mod.role", params: ["role": role, "room": room, "user": user])
    }

    /// Set the time between two messages of a member
    public static func modSlow(room: String, seconds: Int, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.slow", params: ["room": room, "seconds": seconds, "reason": reason])
    }

    /// Let a banned user return
    public static func modUnban(room: String, user: String, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.unban", params: ["room": room, "user": user, "reason": reason])
    }

    /// Let all members write again
    public static func modUnfreeze(room: String, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.unfreeze", params: ["room": room, "reason": reason])
    }

    /// Let a muted user write again
    public static func modUnmute(room: String, user: String, reason: String? = nil) -> Self where Result == API.Acted {
        Self(name: "mod.unmute", params: ["room": room, "user": user, "reason": reason])
    }

    /// Get the rules of your namespace
    public static func namespaceGet() -> Self where Result == API.NamespaceRules {
        Self(name: "namespace.get", params: [:])
    }

    /// Change rules of your namespace, as an admin
    public static func namespaceSet(acceptInvitations: Bool? = nil, allowedWords: [String]? = nil, createRooms: String? = nil, findUsers: String? = nil, forbiddenLinks: [String]? = nil, forbiddenWords: [String]? = nil, invite: String? = nil, onForbidden: String? = nil, streamWriters: [String]? = nil, writeToStrangers: String? = nil, editWindow: Int? = nil) -> Self where Result == API.NamespaceRules {
        Self(name: "namespace.set", params: ["accept_invitations": acceptInvitations, "allowed_words": allowedWords, "create_rooms": createRooms, "edit_window": editWindow, "find_users": findUsers, "forbidden_links": forbiddenLinks, "forbidden_words": forbiddenWords, "invite": invite, "on_forbidden": onForbidden, "stream_writers": streamWriters, "write_to_strangers": writeToStrangers])
    }

    /// List the rooms in which somebody is present, as an admin or auditor
    public static func occupancy(after: String? = nil, limit: Int? = nil) -> Self where Result == API.OccupiedRoomsPage {
        Self(name: "occupancy", params: ["after": after, "limit": limit])
    }

    /// Get a link that invites a user or resets their password, as an admin
    public static func passwordLink(user: String, name: String? = nil, new: Bool? = nil, rooms: [String]? = nil, slackId: String? = nil, ttl: Int? = nil, reset: Bool? = nil) -> Self where Result == API.PasswordLink {
        Self(name: "password.link", params: ["user": user, "name": name, "new": new, "reset": reset, "rooms": rooms, "slack_id": slackId, "ttl": ttl])
    }

    /// Get whether a user is online
    public static func presenceGet(room: String? = nil, user: String? = nil) -> Self where Result == API.PresenceGetResult {
        Self(name: "presence.get", params: ["room": room, "user": user])
    }

    /// List the users who are present in a room, however many
    public static func presenceList(room: String, after: String? = nil, limit: Int? = nil) -> Self where Result == API.PresentUsersPage {
        Self(name: "presence.list", params: ["room": room, "after": after, "limit": limit])
    }

    /// Get up to 100 users at once
    public static func profiles(users: [String]) -> Self where Result == API.Profiles {
        Self(name: "profiles", params: ["users": users])
    }

    /// Get the push providers, the key for Web Push and your badge
    public static func pushGet() -> Self where Result == API.PushInfo {
        Self(name: "push.get", params: [:])
    }

    /// Choose which messages of a room notify you
    public static func pushRoom(notify: String, room: String, seconds: Int? = nil) -> Self where Result == API.ListedRoom {
        Self(name: "push.room", params: ["notify": notify, "room": room, "seconds": seconds])
    }

    /// Send a push to all devices of a user
    public static func pushSend(title: String, user: String, body: String? = nil, data: JSON? = nil) -> Self where Result == API.PushSent {
        Self(name: "push.send", params: ["title": title, "user": user, "body": body, "data": data])
    }

    /// List who reacted to a message
    public static func reactions(room: String, seq: Int, after: String? = nil, emoji: String? = nil, limit: Int? = nil) -> Self where Result == API.ReactionsPage {
        Self(name: "reactions", params: ["room": room, "seq": seq, "after": after, "emoji": emoji, "limit": limit])
    }

    /// Move your read mark forward
    public static func read(room: String, delivered: Int? = nil, seq: Int? = nil) -> Self where Result == API.ReadMark {
        Self(name: "read", params: ["room": room, "delivered": delivered, "seq": seq])
    }

    /// Get a token with which a user can register, as an admin
    public static func registerToken(ttl: Int? = nil, user: String? = nil) -> Self where Result == API.Token {
        Self(name: "register_token", params: ["ttl": ttl, "user": user])
    }

    /// Deliver earlier entries to a subscription again
    public static func replay(room: String, last: Int? = nil, since: Int? = nil) -> Self where Result == API.ReplayResult {
        Self(name: "replay", params: ["room": room, "last": last, "since": since])
    }

    /// Report a message to the moderators
    public static func report(reason: String, room: String, seq: Int, text: String? = nil) -> Self where Result == API.ReportChange {
        Self(name: "report", params: ["reason": reason, "room": room, "seq": seq, "text": text])
    }

    /// List reported messages, as a moderator
    public static func reportsList(after: String? = nil, limit: Int? = nil, room: String? = nil, status: String? = nil) -> Self where Result == API.ReportsPage {
        Self(name: "reports.list", params: ["after": after, "limit": limit, "room": room, "status": status])
    }

    /// Carry out and record the decision about a reported message
    public static func reportsResolve(action: String, room: String, seq: Int, note: String? = nil, seconds: Int? = nil) -> Self where Result == API.ReportChange {
        Self(name: "reports.resolve", params: ["action": action, "room": room, "seq": seq, "note": note, "seconds": seconds])
    }

    /// Put a waiting retention into force now, as an admin
    public static func retentionConfirm(id: Int) -> Self where Result == API.RetentionState {
        Self(name: "retention.confirm", params: ["id": id])
    }

    /// Get the retention of your namespace, and what a waiting one would delete, as an admin
    public static func retentionGet() -> Self where Result == API.RetentionState {
        Self(name: "retention.get", params: [:])
    }

    /// Replace the retention of your namespace, as an admin
    public static func retentionSet(age: String? = nil, bytes: String? = nil, confirm: Bool? = nil, count: Int? = nil, default: Bool? = nil) -> Self where Result == API.RetentionState {
        Self(name: "retention.set", params: ["age": age, "bytes": bytes, "confirm": confirm, "count": count, "default": `default`])
    }

    /// Withdraw the waiting retention of your namespace, as an admin
    public static func retentionWithdraw() -> Self where Result == API.RetentionState {
        Self(name: "retention.withdraw", params: [:])
    }

    /// Remove the picture of a room, as an owner
    public static func roomAvatarRemove(room: String) -> Self where Result == [String: JSON] {
        Self(name: "room.avatar.remove", params: ["room": room])
    }

    /// Hide the history of a room from yourself
    public static func roomClear(room: String, seq: Int? = nil) -> Self where Result == API.ListedRoom {
        Self(name: "room.clear", params: ["room": room, "seq": seq])
    }

    /// Create a room and become its owner
    public static func roomCreate(room: String, attributes: [String: JSON]? = nil, guest: String? = nil, kind: String? = nil, members: [String]? = nil, name: String? = nil) -> Self where Result == API.RoomInfo {
        Self(name: "room.create", params: ["room": room, "attributes": attributes, "guest": guest, "kind": kind, "members": members, "name": name])
    }

    /// Delete a room, as an owner
    public static func roomDelete(room: String) -> Self where Result == API.RoomDeleted {
        Self(name: "room.delete", params: ["room": room])
    }

    /// Get a room
    public static func roomGet(room: String) -> Self where Result == API.RoomInfo {
        Self(name: "room.get", params: ["room": room])
    }

    /// Put a room on hold, as an admin
    public static func roomHold(room: String, reason: String? = nil) -> Self where Result == API.RoomHold {
        Self(name: "room.hold", params: ["room": room, "reason": reason])
    }

    /// List the invited users who have not answered, as a moderator
    public static func roomInvitations(room: String, after: String? = nil, limit: Int? = nil) -> Self where Result == API.RoomUsersPage {
        Self(name: "room.invitations", params: ["room": room, "after": after, "limit": limit])
    }

    /// Make users members, or invite them if they must accept
    public static func roomInvite(room: String, user: String? = nil, reason: String? = nil, users: [String]? = nil) -> Self where Result == API.Acted {
        Self(name: "room.invite", params: ["room": room, "reason": reason, "user": user, "users": users])
    }

    /// Join a public room, or accept an invitation
    public static func roomJoin(room: String) -> Self where Result == API.Membership {
        Self(name: "room.join", params: ["room": room])
    }

    /// Leave a room
    public static func roomLeave(room: String) -> Self where Result == API.Membership {
        Self(name: "room.leave", params: ["room": room])
    }

    /// Create a managed room or bring it to this state, as an admin or a service
    public static func roomPut(room: String, attributes: [String: JSON]? = nil, frozen: Bool? = nil, guest: String? = nil, history: String? = nil, kind: String? = nil, maxLength: Int? = nil, members: [API.ManagedMember]? = nil, name: String? = nil, noFiles: Bool? = nil, slowMode: Int? = nil, minLevel: Int? = nil, noRepeats: Bool? = nil, mentionAll: String? = nil, parent: String? = nil, quiet: Bool? = nil) -> Self where Result == API.ManagedRoom {
        Self(name: "room.put", params: ["room": room, "attributes": attributes, "frozen": frozen, "guest": guest, "history": history, "kind": kind, "max_length": maxLength, "members": members, "mention_all": mentionAll, "min_level": minLevel, "name": name, "no_files": noFiles, "no_repeats": noRepeats, "parent": parent, "quiet": quiet, "slow_mode": slowMode])
    }

    /// Lift the hold of a room, as an admin
    public static func roomRelease(room: String, reason: String? = nil) -> Self where Result == API.RoomHold {
        Self(name: "room.release", params: ["room": room, "reason": reason])
    }

    /// Find public rooms
    public static func roomSearch(after: String? = nil, limit: Int? = nil, q: String? = nil) -> Self where Result == API.RoomsPage {
        Self(name: "room.search", params: ["after": after, "limit": limit, "q": q])
    }

    /// Change the settings of a room, as an owner
    public static func roomSet(room: String, attributes: [String: JSON]? = nil, beforeSend: String? = nil, guest: String? = nil, history: String? = nil, kind: String? = nil, liveIntervalMs: Int? = nil, maxLength: Int? = nil, name: String? = nil, noFiles: Bool? = nil, notify: String? = nil, state: String? = nil, stateIntervalMs: Int? = nil, mentionAll: String? = nil) -> Self where Result == API.RoomInfo {
        Self(name: "room.set", params: ["room": room, "attributes": attributes, "before_send": beforeSend, "guest": guest, "history": history, "kind": kind, "live_interval_ms": liveIntervalMs, "max_length": maxLength, "mention_all": mentionAll, "name": name, "no_files": noFiles, "notify": notify, "state": state, "state_interval_ms": stateIntervalMs])
    }

    /// List your rooms, the public rooms, or as an admin all rooms
    public static func roomsList(after: String? = nil, all: Bool? = nil, limit: Int? = nil, public: Bool? = nil, q: String? = nil, sort: String? = nil) -> Self where Result == API.RoomsPage {
        Self(name: "rooms.list", params: ["after": after, "all": all, "limit": limit, "public": `public`, "q": q, "sort": sort])
    }

    /// Search messages, newest first
    public static func search(cursor: String? = nil, desk: Bool? = nil, from: String? = nil, fromTs: Int? = nil, limit: Int? = nil, q: String? = nil, room: String? = nil, untilTs: Int? = nil, children: Bool? = nil) -> Self where Result == API.Found {
        Self(name: "search", params: ["children": children, "cursor": cursor, "desk": desk, "from": from, "from_ts": fromTs, "limit": limit, "q": q, "room": room, "until_ts": untilTs])
    }

    /// Change the settings of a connection
    public static func sessionSet(backlog: Int? = nil, focus: [String]? = nil) -> Self where Result == API.SessionSetResult {
        Self(name: "session.set", params: ["backlog": backlog, "focus": focus])
    }

    /// Get your private settings
    public static func settingsGet() -> Self where Result == API.Settings {
        Self(name: "settings.get", params: [:])
    }

    /// Change some of your private settings
    public static func settingsSet(settings: [String: JSON], ifVer: Int? = nil) -> Self where Result == API.SettingsSet {
        Self(name: "settings.set", params: ["settings": settings, "if_ver": ifVer])
    }

    /// Send data to one connected device of a user, or to all of them
    public static func signal(data: JSON, user: String, device: String? = nil) -> Self where Result == API.SignalSent {
        Self(name: "signal", params: ["data": data, "user": user, "device": device])
    }

    /// Get the value of a state key
    public static func stateGet(key: String, room: String) -> Self where Result == API.StateValue {
        Self(name: "state.get", params: ["key": key, "room": room])
    }

    /// Set or delete a state key
    public static func stateSet(key: String, room: String, data: JSON? = nil, ifVer: Int? = nil) -> Self where Result == API.StateSet {
        Self(name: "state.set", params: ["key": key, "room": room, "data": data, "if_ver": ifVer])
    }

    /// Store the whole text of your message that grows
    public static func streamEnd(room: String, seq: Int, text: String, interrupted: Bool? = nil) -> Self where Result == API.StreamState {
        Self(name: "stream.end", params: ["room": room, "seq": seq, "text": text, "interrupted": interrupted])
    }

    /// Get the text so far of a message that grows
    public static func streamGet(room: String, seq: Int) -> Self where Result == API.StreamState {
        Self(name: "stream.get", params: ["room": room, "seq": seq])
    }

    /// Start a message that grows
    public static func streamStart(room: String, cid: String? = nil, mentions: [String]? = nil, meta: JSON? = nil, replyTo: Int? = nil, thread: Int? = nil, ttl: Int? = nil) -> Self where Result == API.StreamState {
        Self(name: "stream.start", params: ["room": room, "cid": cid, "mentions": mentions, "meta": meta, "reply_to": replyTo, "thread": thread, "ttl": ttl])
    }

    /// Stop a message that grows, as its asker or a moderator
    public static func streamStop(room: String, seq: Int) -> Self where Result == API.StreamState {
        Self(name: "stream.stop", params: ["room": room, "seq": seq])
    }

    /// Get the missing entries of up to 100 rooms
    public static func sync(rooms: [String: Int], limit: Int? = nil) -> Self where Result == API.Synced {
        Self(name: "sync", params: ["rooms": rooms, "limit": limit])
    }

    /// List the messages that have replies, newest reply first
    public static func threadsList(room: String, after: Int? = nil, limit: Int? = nil) -> Self where Result == API.ThreadsPage {
        Self(name: "threads.list", params: ["room": room, "after": after, "limit": limit])
    }

    /// Move your read mark in a thread forward
    public static func threadsRead(room: String, seq: Int, thread: Int) -> Self where Result == API.ThreadMark {
        Self(name: "threads.read", params: ["room": room, "seq": seq, "thread": thread])
    }

    /// Remove the avatar of a user
    public static func userAvatarRemove(user: String) -> Self where Result == [String: JSON] {
        Self(name: "user.avatar.remove", params: ["user": user])
    }

    /// Delete a user
    public static func userDelete(user: String, mode: String) -> Self where Result == API.UserDeleted {
        Self(name: "user.delete", params: ["mode": mode, "user": user])
    }

    /// Get a user
    public static func userGet(user: String) -> Self where Result == API.Profile {
        Self(name: "user.get", params: ["user": user])
    }

    /// Register a user
    public static func userRegister(user: String, attributes: [String: JSON]? = nil, name: String? = nil, password: String? = nil, token: String? = nil) -> Self where Result == API.Profile {
        Self(name: "user.register", params: ["user": user, "attributes": attributes, "name": name, "password": password, "token": token])
    }

    /// Find users by a part of their id or name
    public static func userSearch(after: String? = nil, limit: Int? = nil, q: String? = nil) -> Self where Result == API.UsersPage {
        Self(name: "user.search", params: ["after": after, "limit": limit, "q": q])
    }

    /// Change a user
    public static func userSet(user: String, attributes: [String: JSON]? = nil, disabled: Bool? = nil, name: String? = nil, oldPassword: String? = nil, password: String? = nil) -> Self where Result == API.Profile {
        Self(name: "user.set", params: ["user": user, "attributes": attributes, "disabled": disabled, "name": name, "old_password": oldPassword, "password": password])
    }

    /// List the webhooks and their progress, as an admin
    public static func webhooks() -> Self where Result == API.WebhookList {
        Self(name: "webhooks", params: [:])
    }

    /// List the events that a receiver did not accept
    public static func webhooksDead(name: String, after: Int? = nil, limit: Int? = nil) -> Self where Result == API.DeadPage {
        Self(name: "webhooks.dead", params: ["name": name, "after": after, "limit": limit])
    }

    /// Send these events again, after all that wait
    public static func webhooksRetry(name: String, ids: [Int]? = nil) -> Self where Result == API.Retried {
        Self(name: "webhooks.retry", params: ["name": name, "ids": ids])
    }

    /// Get the identity of the caller
    public static func whoami() -> Self where Result == API.Whoami {
        Self(name: "whoami", params: [:])
    }
}

extension API {
    public struct Problem: Codable, Hashable, Sendable {
        /// stable name of the error, for programs
        public var code: String
        /// the HTTP status
        public var status: Int
        /// what the code means
        public var title: String
        /// urn:madang:problem: and the code
        public var type: String
        /// explanation of this occurrence
        public var detail: String?
        /// with moved: the URL of the cluster that serves the namespace
        public var location: String?
        /// with banned: the reason that the moderator has given
        public var reason: String?
        /// seconds after which the same request may succeed
        public var retryAfter: Int?
        /// with unauthenticated: somebody has ended the login or the user
        public var revoked: Bool?

        public init(code: String = "", status: Int = 0, title: String = "", type: String = "", detail: String? = nil, location: String? = nil, retryAfter: Int? = nil, revoked: Bool? = nil, reason: String? = nil) {
            self.code = code
            self.status = status
            self.title = title
            self.type = type
            self.detail = detail
            self.location = location
            self.reason = reason
            self.retryAfter = retryAfter
            self.revoked = revoked
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.code = try fields.value("code", String.self) ?? ""
            self.status = try fields.value("status", Int.self) ?? 0
            self.title = try fields.value("title", String.self) ?? ""
            self.type = try fields.value("type", String.self) ?? ""
            self.detail = try fields.value("detail", String.self)
            self.location = try fields.value("location", String.self)
            self.reason = try fields.value("reason", String.self)
            self.retryAfter = try fields.value("retry_after", Int.self)
            self.revoked = try fields.value("revoked", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["code": code, "status": status, "title": title, "type": type, "detail": detail, "location": location, "reason": reason, "retry_after": retryAfter, "revoked": revoked] as Fields).encode(to: encoder)
        }
    }

    public struct Token: Codable, Hashable, Sendable {
        /// when the token expires, in ms since the epoch
        public var expiresAt: Int
        /// the token, for the header Authorization or as MQTT password
        public var token: String
        /// the device of the login, if it named one
        public var device: String?
        /// secret with which POST /auth/renew returns a new token, without the password
        public var renewal: String?
        /// when the secret expires if it is not used
        public var renewalExpiresAt: Int?

        public init(expiresAt: Int = 0, token: String = "", device: String? = nil, renewal: String? = nil, renewalExpiresAt: Int? = nil) {
            self.expiresAt = expiresAt
            self.token = token
            self.device = device
            self.renewal = renewal
            self.renewalExpiresAt = renewalExpiresAt
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.expiresAt = try fields.value("expires_at", Int.self) ?? 0
            self.token = try fields.value("token", String.self) ?? ""
            self.device = try fields.value("device", String.self)
            self.renewal = try fields.value("renewal", String.self)
            self.renewalExpiresAt = try fields.value("renewal_expires_at", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["expires_at": expiresAt, "token": token, "device": device, "renewal": renewal, "renewal_expires_at": renewalExpiresAt] as Fields).encode(to: encoder)
        }
    }

    public struct UploadedFile: Codable, Hashable, Sendable {
        /// id of the file
        public var id: String
        /// name of the file, without a directory
        public var name: String
        /// hash of the stored bytes, in hex
        public var sha256: String
        /// bytes, as stored
        public var size: Int
        /// media type, by the content
        public var type: String
        /// placeholder to show while the picture loads
        public var blurhash: String?
        /// seconds of audio or video
        public var duration: Double?
        /// pixels of the upright picture
        public var height: Int?
        /// the file has a preview
        public var thumb: Bool?
        /// metadata_kept: the node cannot remove a location from this format; no_preview: it could not decode the picture or the poster
        public var warnings: [String]?
        /// pixels of the upright picture
        public var width: Int?

        public init(id: String = "", name: String = "", sha256: String = "", size: Int = 0, type: String = "", blurhash: String? = nil, duration: Double? = nil, height: Int? = nil, thumb: Bool? = nil, warnings: [String]? = nil, width: Int? = nil) {
            self.id = id
            self.name = name
            self.sha256 = sha256
            self.size = size
            self.type = type
            self.blurhash = blurhash
            self.duration = duration
            self.height = height
            self.thumb = thumb
            self.warnings = warnings
            self.width = width
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.id = try fields.value("id", String.self) ?? ""
            self.name = try fields.value("name", String.self) ?? ""
            self.sha256 = try fields.value("sha256", String.self) ?? ""
            self.size = try fields.value("size", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.blurhash = try fields.value("blurhash", String.self)
            self.duration = try fields.value("duration", Double.self)
            self.height = try fields.value("height", Int.self)
            self.thumb = try fields.value("thumb", Bool.self)
            self.warnings = try fields.list("warnings", [String].self)
            self.width = try fields.value("width", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["id": id, "name": name, "sha256": sha256, "size": size, "type": type, "blurhash": blurhash, "duration": duration, "height": height, "thumb": thumb, "warnings": warnings, "width": width] as Fields).encode(to: encoder)
        }
    }

    public struct Posted: Codable, Hashable, Sendable {
        /// number of the entry in the room
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// the cid was used before; seq and ts are of that message
        public var duplicate: Bool?

        public init(seq: Int = 0, ts: Int = 0, duplicate: Bool? = nil) {
            self.seq = seq
            self.ts = ts
            self.duplicate = duplicate
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.duplicate = try fields.value("duplicate", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["seq": seq, "ts": ts, "duplicate": duplicate] as Fields).encode(to: encoder)
        }
    }

    public struct AuthRenewResult: Codable, Hashable, Sendable {
        /// end of the token, in ms since the epoch
        public var expiresAt: Int
        public var user: String

        public init(expiresAt: Int = 0, user: String = "") {
            self.expiresAt = expiresAt
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.expiresAt = try fields.value("expires_at", Int.self) ?? 0
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["expires_at": expiresAt, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct BlockChange: Codable, Hashable, Sendable {
        /// you block the user
        public var blocked: Bool
        /// false if there was nothing to change
        public var changed: Bool
        /// id of the user
        public var user: String

        public init(blocked: Bool = false, changed: Bool = false, user: String = "") {
            self.blocked = blocked
            self.changed = changed
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.blocked = try fields.value("blocked", Bool.self) ?? false
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["blocked": blocked, "changed": changed, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct BlockedUser: Codable, Hashable, Sendable {
        /// time in ms since the epoch
        public var ts: Int
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?

        public init(ts: Int = 0, user: String = "", avatar: String? = nil, level: Int? = nil, name: String? = nil) {
            self.ts = ts
            self.user = user
            self.avatar = avatar
            self.level = level
            self.name = name
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["ts": ts, "user": user, "avatar": avatar, "level": level, "name": name] as Fields).encode(to: encoder)
        }
    }

    public struct BlocksPage: Codable, Hashable, Sendable {
        /// the blocked users, by id
        public var blocks: [BlockedUser]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(blocks: [BlockedUser] = [BlockedUser](), more: Bool = false, next: String? = nil) {
            self.blocks = blocks
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.blocks = try fields.list("blocks", [BlockedUser].self) ?? [BlockedUser]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["blocks": blocks, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Sender: Codable, Hashable, Sendable {
        /// id of the user
        public var user: String
        /// The writer's picture, in a message of a public managed room.
        public var avatar: String?
        /// the user was deleted, and user is deleted~
        public var deleted: Bool?
        /// client id with which it was sent
        public var device: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?
        /// role of the writer in the room, for messages
        public var role: String?

        public init(user: String = "", avatar: String? = nil, deleted: Bool? = nil, device: String? = nil, level: Int? = nil, name: String? = nil, role: String? = nil) {
            self.user = user
            self.avatar = avatar
            self.deleted = deleted
            self.device = device
            self.level = level
            self.name = name
            self.role = role
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.deleted = try fields.value("deleted", Bool.self)
            self.device = try fields.value("device", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
            self.role = try fields.value("role", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["user": user, "avatar": avatar, "deleted": deleted, "device": device, "level": level, "name": name, "role": role] as Fields).encode(to: encoder)
        }
    }

    public struct Broadcast: Codable, Hashable, Sendable {
        /// the content: any JSON; messages of type text have an object with text
        public var data: JSON
        /// the writer
        public var from: Sender
        /// number of the message among the messages of the room; other entries have that of the message before them
        public var n: Int
        /// number of the broadcast in its namespace
        public var seq: Int
        /// when the broker stored it, in ms since the epoch
        public var ts: Int
        /// text, edit, delete, reaction, system, or a type of your app
        public var type: String
        /// the writer's id of the message; a message that is sent again with it is stored once
        public var cid: String?
        /// of one writer's messages with the same key, only the newest counts
        public var collapseKey: String?
        /// data has bytes that are not UTF-8, in base64
        public var encoding: String?
        /// as the writer sent it; it has no effect on a message
        public var ifVer: Int?
        /// users that the message names; all~ is the whole room
        public var mentions: [String]?
        /// JSON object of the app
        public var meta: JSON?
        /// seq of the message to which this one replies
        public var replyTo: Int?
        /// seq of the message that this entry changes
        public var target: Int?
        /// seq of the message that began the thread
        public var thread: Int?
        /// seconds after which the message expires
        public var ttl: Int?

        public init(data: JSON = JSON.null, from: Sender = Sender(), n: Int = 0, seq: Int = 0, ts: Int = 0, type: String = "", cid: String? = nil, collapseKey: String? = nil, encoding: String? = nil, ifVer: Int? = nil, mentions: [String]? = nil, meta: JSON? = nil, replyTo: Int? = nil, target: Int? = nil, thread: Int? = nil, ttl: Int? = nil) {
            self.data = data
            self.from = from
            self.n = n
            self.seq = seq
            self.ts = ts
            self.type = type
            self.cid = cid
            self.collapseKey = collapseKey
            self.encoding = encoding
            self.ifVer = ifVer
            self.mentions = mentions
            self.meta = meta
            self.replyTo = replyTo
            self.target = target
            self.thread = thread
            self.ttl = ttl
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.data = try fields.value("data", JSON.self) ?? JSON.null
            self.from = try fields.value("from", Sender.self) ?? Sender()
            self.n = try fields.value("n", Int.self) ?? 0
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.cid = try fields.value("cid", String.self)
            self.collapseKey = try fields.value("collapse_key", String.self)
            self.encoding = try fields.value("encoding", String.self)
            self.ifVer = try fields.value("if_ver", Int.self)
            self.mentions = try fields.list("mentions", [String].self)
            self.meta = try fields.value("meta", JSON.self)
            self.replyTo = try fields.value("reply_to", Int.self)
            self.target = try fields.value("target", Int.self)
            self.thread = try fields.value("thread", Int.self)
            self.ttl = try fields.value("ttl", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["data": data, "from": from, "n": n, "seq": seq, "ts": ts, "type": type, "cid": cid, "collapse_key": collapseKey, "encoding": encoding, "if_ver": ifVer, "mentions": mentions, "meta": meta, "reply_to": replyTo, "target": target, "thread": thread, "ttl": ttl] as Fields).encode(to: encoder)
        }
    }

    public struct BroadcastPage: Codable, Hashable, Sendable {
        /// seq of the oldest stored entry that you can read
        public var first: Int
        /// seq of the newest entry
        public var head: Int
        /// the broadcasts, oldest first
        public var messages: [Broadcast]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(first: Int = 0, head: Int = 0, messages: [Broadcast] = [Broadcast](), more: Bool = false, next: Int? = nil) {
            self.first = first
            self.head = head
            self.messages = messages
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.first = try fields.value("first", Int.self) ?? 0
            self.head = try fields.value("head", Int.self) ?? 0
            self.messages = try fields.list("messages", [Broadcast].self) ?? [Broadcast]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["first": first, "head": head, "messages": messages, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct ContactChange: Codable, Hashable, Sendable {
        /// false if there was nothing to change
        public var changed: Bool
        /// pending: you have sent a request; requested: you have received one
        public var status: String
        /// id of the user
        public var user: String

        public init(changed: Bool = false, status: String = "", user: String = "") {
            self.changed = changed
            self.status = status
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.status = try fields.value("status", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "status": status, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct ListedContact: Codable, Hashable, Sendable {
        /// pending: you have sent a request; requested: you have received one
        public var status: String
        /// time in ms since the epoch
        public var ts: Int
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?

        public init(status: String = "", ts: Int = 0, user: String = "", avatar: String? = nil, level: Int? = nil, name: String? = nil) {
            self.status = status
            self.ts = ts
            self.user = user
            self.avatar = avatar
            self.level = level
            self.name = name
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.status = try fields.value("status", String.self) ?? ""
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["status": status, "ts": ts, "user": user, "avatar": avatar, "level": level, "name": name] as Fields).encode(to: encoder)
        }
    }

    public struct ContactsPage: Codable, Hashable, Sendable {
        /// the contacts and requests, by id
        public var contacts: [ListedContact]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(contacts: [ListedContact] = [ListedContact](), more: Bool = false, next: String? = nil) {
            self.contacts = contacts
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.contacts = try fields.list("contacts", [ListedContact].self) ?? [ListedContact]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["contacts": contacts, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Kicked: Codable, Hashable, Sendable {
        /// client ids of the removed devices
        public var devices: [String]
        /// id of the user
        public var user: String
        /// nodes that did not answer; connections may still exist there
        public var missing: [String]?

        public init(devices: [String] = [String](), user: String = "", missing: [String]? = nil) {
            self.devices = devices
            self.user = user
            self.missing = missing
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.list("devices", [String].self) ?? [String]()
            self.user = try fields.value("user", String.self) ?? ""
            self.missing = try fields.list("missing", [String].self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices, "user": user, "missing": missing] as Fields).encode(to: encoder)
        }
    }

    public struct PushToken: Codable, Hashable, Sendable {
        /// service that wakes the device
        public var provider: String
        /// when the token was set, in ms since the epoch
        public var setAt: Int
        /// the token; only its own user sees it
        public var token: String?

        public init(provider: String = "", setAt: Int = 0, token: String? = nil) {
            self.provider = provider
            self.setAt = setAt
            self.token = token
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.provider = try fields.value("provider", String.self) ?? ""
            self.setAt = try fields.value("set_at", Int.self) ?? 0
            self.token = try fields.value("token", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["provider": provider, "set_at": setAt, "token": token] as Fields).encode(to: encoder)
        }
    }

    public struct Device: Codable, Hashable, Sendable {
        /// the device has a connection
        public var connected: Bool
        /// client id of the device
        public var device: String
        /// the device has a session that outlives its connection
        public var stored: Bool
        /// address of the client
        public var address: String?
        /// other client ids that use the login of this device, such as tabs of a browser; at most 64
        public var clients: [String]?
        /// this call came from the device
        public var current: Bool?
        /// the device has published keys
        public var keys: Bool?
        /// when the device last sent something, in ms since the epoch
        public var lastActive: Int?
        /// the node to which the device is connected
        public var node: String?
        /// version of MQTT
        public var `protocol`: String?
        /// push tokens of the device
        public var push: [PushToken]?
        /// when the refresh token expires if it is not used, in ms since the epoch
        public var renewalExpiresAt: Int?
        /// when the device connected, in ms since the epoch
        public var since: Int?
        /// how the device is connected
        public var transport: String?

        public init(connected: Bool = false, device: String = "", stored: Bool = false, address: String? = nil, clients: [String]? = nil, current: Bool? = nil, keys: Bool? = nil, lastActive: Int? = nil, node: String? = nil, protocol: String? = nil, push: [PushToken]? = nil, renewalExpiresAt: Int? = nil, since: Int? = nil, transport: String? = nil) {
            self.connected = connected
            self.device = device
            self.stored = stored
            self.address = address
            self.clients = clients
            self.current = current
            self.keys = keys
            self.lastActive = lastActive
            self.node = node
            self.`protocol` = `protocol`
            self.push = push
            self.renewalExpiresAt = renewalExpiresAt
            self.since = since
            self.transport = transport
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.connected = try fields.value("connected", Bool.self) ?? false
            self.device = try fields.value("device", String.self) ?? ""
            self.stored = try fields.value("stored", Bool.self) ?? false
            self.address = try fields.value("address", String.self)
            self.clients = try fields.list("clients", [String].self)
            self.current = try fields.value("current", Bool.self)
            self.keys = try fields.value("keys", Bool.self)
            self.lastActive = try fields.value("last_active", Int.self)
            self.node = try fields.value("node", String.self)
            self.`protocol` = try fields.value("protocol", String.self)
            self.push = try fields.list("push", [PushToken].self)
            self.renewalExpiresAt = try fields.value("renewal_expires_at", Int.self)
            self.since = try fields.value("since", Int.self)
            self.transport = try fields.value("transport", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["connected": connected, "device": device, "stored": stored, "address": address, "clients": clients, "current": current, "keys": keys, "last_active": lastActive, "node": node, "protocol": `protocol`, "push": push, "renewal_expires_at": renewalExpiresAt, "since": since, "transport": transport] as Fields).encode(to: encoder)
        }
    }

    public struct DeviceList: Codable, Hashable, Sendable {
        /// the devices
        public var devices: [Device]
        /// id of the user
        public var user: String
        /// nodes that did not answer
        public var missing: [String]?
        /// the list is not complete
        public var more: Bool?

        public init(devices: [Device] = [Device](), user: String = "", missing: [String]? = nil, more: Bool? = nil) {
            self.devices = devices
            self.user = user
            self.missing = missing
            self.more = more
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.list("devices", [Device].self) ?? [Device]()
            self.user = try fields.value("user", String.self) ?? ""
            self.missing = try fields.list("missing", [String].self)
            self.more = try fields.value("more", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices, "user": user, "missing": missing, "more": more] as Fields).encode(to: encoder)
        }
    }

    public struct PushSet: Codable, Hashable, Sendable {
        /// client id of the device
        public var device: String
        /// service that wakes the device
        public var provider: String
        /// false if the token was deleted
        public var set: Bool

        public init(device: String = "", provider: String = "", set: Bool = false) {
            self.device = device
            self.provider = provider
            self.set = set
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.device = try fields.value("device", String.self) ?? ""
            self.provider = try fields.value("provider", String.self) ?? ""
            self.set = try fields.value("set", Bool.self) ?? false
        }

        public func encode(to encoder: any Encoder) throws {
            try (["device": device, "provider": provider, "set": set] as Fields).encode(to: encoder)
        }
    }

    public struct FilePart: Codable, Hashable, Sendable {
        /// the bytes, in base64
        public var data: String
        /// further bytes follow
        public var more: Bool
        /// position of data in the file
        public var offset: Int
        /// bytes of the whole file
        public var size: Int

        public init(data: String = "", more: Bool = false, offset: Int = 0, size: Int = 0) {
            self.data = data
            self.more = more
            self.offset = offset
            self.size = size
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.data = try fields.value("data", String.self) ?? ""
            self.more = try fields.value("more", Bool.self) ?? false
            self.offset = try fields.value("offset", Int.self) ?? 0
            self.size = try fields.value("size", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["data": data, "more": more, "offset": offset, "size": size] as Fields).encode(to: encoder)
        }
    }

    public struct FileLink: Codable, Hashable, Sendable {
        /// path of the content, on any node
        public var url: String
        /// path of the preview; absent if the file has no preview
        public var thumb: String?

        public init(url: String = "", thumb: String? = nil) {
            self.url = url
            self.thumb = thumb
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.url = try fields.value("url", String.self) ?? ""
            self.thumb = try fields.value("thumb", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["url": url, "thumb": thumb] as Fields).encode(to: encoder)
        }
    }

    public struct FileLinks: Codable, Hashable, Sendable {
        /// when the links expire, in ms since the epoch
        public var expires: Int
        /// by id; files that you cannot read are absent
        public var links: [String: FileLink]

        public init(expires: Int = 0, links: [String: FileLink] = [String: FileLink]()) {
            self.expires = expires
            self.links = links
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.expires = try fields.value("expires", Int.self) ?? 0
            self.links = try fields.value("links", [String: FileLink].self) ?? [String: FileLink]()
        }

        public func encode(to encoder: any Encoder) throws {
            try (["expires": expires, "links": links] as Fields).encode(to: encoder)
        }
    }

    public struct Uploader: Codable, Hashable, Sendable {
        /// id of the user
        public var user: String

        public init(user: String = "") {
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["user": user] as Fields).encode(to: encoder)
        }
    }

    public struct ListedFile: Codable, Hashable, Sendable {
        /// id of the file
        public var id: String
        /// name of the file, without a directory
        public var name: String
        /// seq of the message
        public var seq: Int
        /// hash of the stored bytes, in hex
        public var sha256: String
        /// bytes, as stored
        public var size: Int
        /// time of the message, in ms since the epoch
        public var ts: Int
        /// media type, by the content
        public var type: String
        /// placeholder to show while the picture loads
        public var blurhash: String?
        /// seconds of audio or video
        public var duration: Double?
        /// absent if the user was deleted
        public var from: Uploader?
        /// pixels of the upright picture
        public var height: Int?
        /// the file has a preview
        public var thumb: Bool?
        /// pixels of the upright picture
        public var width: Int?

        public init(id: String = "", name: String = "", seq: Int = 0, sha256: String = "", size: Int = 0, ts: Int = 0, type: String = "", blurhash: String? = nil, duration: Double? = nil, from: Uploader? = nil, height: Int? = nil, thumb: Bool? = nil, width: Int? = nil) {
            self.id = id
            self.name = name
            self.seq = seq
            self.sha256 = sha256
            self.size = size
            self.ts = ts
            self.type = type
            self.blurhash = blurhash
            self.duration = duration
            self.from = from
            self.height = height
            self.thumb = thumb
            self.width = width
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.id = try fields.value("id", String.self) ?? ""
            self.name = try fields.value("name", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.sha256 = try fields.value("sha256", String.self) ?? ""
            self.size = try fields.value("size", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.blurhash = try fields.value("blurhash", String.self)
            self.duration = try fields.value("duration", Double.self)
            self.from = try fields.value("from", Uploader.self)
            self.height = try fields.value("height", Int.self)
            self.thumb = try fields.value("thumb", Bool.self)
            self.width = try fields.value("width", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["id": id, "name": name, "seq": seq, "sha256": sha256, "size": size, "ts": ts, "type": type, "blurhash": blurhash, "duration": duration, "from": from, "height": height, "thumb": thumb, "width": width] as Fields).encode(to: encoder)
        }
    }

    public struct FilePage: Codable, Hashable, Sendable {
        /// the files, newest message first
        public var files: [ListedFile]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(files: [ListedFile] = [ListedFile](), more: Bool = false, next: Int? = nil) {
            self.files = files
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.files = try fields.list("files", [ListedFile].self) ?? [ListedFile]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["files": files, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct FileProgress: Codable, Hashable, Sendable {
        /// bytes that have arrived; the offset of the next part
        public var offset: Int
        /// names the upload in further parts
        public var upload: String
        /// the stored file, after the last part
        public var file: UploadedFile?

        public init(offset: Int = 0, upload: String = "", file: UploadedFile? = nil) {
            self.offset = offset
            self.upload = upload
            self.file = file
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.offset = try fields.value("offset", Int.self) ?? 0
            self.upload = try fields.value("upload", String.self) ?? ""
            self.file = try fields.value("file", UploadedFile.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["offset": offset, "upload": upload, "file": file] as Fields).encode(to: encoder)
        }
    }

    public struct FileQuota: Codable, Hashable, Sendable {
        /// this node accepts uploads from you
        public var enabled: Bool
        /// bytes of the largest file; 0 = no limit
        public var maxSize: Int
        /// bytes that they may count for; 0 = no limit
        public var quota: Int
        /// bytes that your files count for
        public var used: Int
        /// bytes left of the namespace's limit, if it has one
        public var namespaceLeft: Int?

        public init(enabled: Bool = false, maxSize: Int = 0, quota: Int = 0, used: Int = 0, namespaceLeft: Int? = nil) {
            self.enabled = enabled
            self.maxSize = maxSize
            self.quota = quota
            self.used = used
            self.namespaceLeft = namespaceLeft
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.enabled = try fields.value("enabled", Bool.self) ?? false
            self.maxSize = try fields.value("max_size", Int.self) ?? 0
            self.quota = try fields.value("quota", Int.self) ?? 0
            self.used = try fields.value("used", Int.self) ?? 0
            self.namespaceLeft = try fields.value("namespace_left", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["enabled": enabled, "max_size": maxSize, "quota": quota, "used": used, "namespace_left": namespaceLeft] as Fields).encode(to: encoder)
        }
    }

    public struct EntryAnswersLast: Codable, Hashable, Sendable {
        /// the writer
        public var from: Sender
        /// seq of the reply
        public var seq: Int
        /// when the broker stored it, in ms since the epoch
        public var ts: Int

        public init(from: Sender = Sender(), seq: Int = 0, ts: Int = 0) {
            self.from = from
            self.seq = seq
            self.ts = ts
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.from = try fields.value("from", Sender.self) ?? Sender()
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["from": from, "seq": seq, "ts": ts] as Fields).encode(to: encoder)
        }
    }

    public struct EntryAnswers: Codable, Hashable, Sendable {
        /// number of replies
        public var count: Int
        /// the newest reply
        public var last: EntryAnswersLast
        /// you have read the replies up to this seq; for members
        public var read: Int?
        /// replies of others after read, among the newest 100; for members
        public var unread: Int?

        public init(count: Int = 0, last: EntryAnswersLast = EntryAnswersLast(), read: Int? = nil, unread: Int? = nil) {
            self.count = count
            self.last = last
            self.read = read
            self.unread = unread
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.count = try fields.value("count", Int.self) ?? 0
            self.last = try fields.value("last", EntryAnswersLast.self) ?? EntryAnswersLast()
            self.read = try fields.value("read", Int.self)
            self.unread = try fields.value("unread", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["count": count, "last": last, "read": read, "unread": unread] as Fields).encode(to: encoder)
        }
    }

    public struct EntryEdited: Codable, Hashable, Sendable {
        /// seq of the edit
        public var seq: Int
        /// when it was edited, in ms since the epoch
        public var ts: Int

        public init(seq: Int = 0, ts: Int = 0) {
            self.seq = seq
            self.ts = ts
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["seq": seq, "ts": ts] as Fields).encode(to: encoder)
        }
    }

    public struct EntryFilesItem: Codable, Hashable, Sendable {
        /// id of the file in its room
        public var id: String
        /// name that the uploader gave
        public var name: String
        /// hash of the bytes, in hexadecimal digits
        public var sha256: String
        /// number of bytes
        public var size: Int
        /// media type, found from the content
        public var type: String
        /// blurred placeholder of the picture
        public var blurhash: String?
        /// playing time in seconds
        public var duration: Double?
        /// height in pixels
        public var height: Int?
        /// the file has a thumbnail
        public var thumb: Bool?
        /// width in pixels
        public var width: Int?

        public init(id: String = "", name: String = "", sha256: String = "", size: Int = 0, type: String = "", blurhash: String? = nil, duration: Double? = nil, height: Int? = nil, thumb: Bool? = nil, width: Int? = nil) {
            self.id = id
            self.name = name
            self.sha256 = sha256
            self.size = size
            self.type = type
            self.blurhash = blurhash
            self.duration = duration
            self.height = height
            self.thumb = thumb
            self.width = width
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.id = try fields.value("id", String.self) ?? ""
            self.name = try fields.value("name", String.self) ?? ""
            self.sha256 = try fields.value("sha256", String.self) ?? ""
            self.size = try fields.value("size", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.blurhash = try fields.value("blurhash", String.self)
            self.duration = try fields.value("duration", Double.self)
            self.height = try fields.value("height", Int.self)
            self.thumb = try fields.value("thumb", Bool.self)
            self.width = try fields.value("width", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["id": id, "name": name, "sha256": sha256, "size": size, "type": type, "blurhash": blurhash, "duration": duration, "height": height, "thumb": thumb, "width": width] as Fields).encode(to: encoder)
        }
    }

    public struct Entry: Codable, Hashable, Sendable {
        /// the content: any JSON; messages of type text have an object with text
        public var data: JSON
        /// the writer
        public var from: Sender
        /// number of the message among the messages of the room; other entries have that of the message before them
        public var n: Int
        /// id of the room
        public var room: String
        /// number of the entry in the room
        public var seq: Int
        /// when the broker stored it, in ms since the epoch
        public var ts: Int
        /// text, edit, delete, reaction, system, or a type of your app
        public var type: String
        /// what your backend has attached; only in pages and searches
        public var annotations: [String: JSON]?
        /// the replies in the thread of this message; only in the views chat and timeline, and in the list of threads
        public var answers: EntryAnswers?
        /// the writer's id of the message; a message that is sent again with it is stored once
        public var cid: String?
        /// of one writer's messages with the same key, only the newest counts
        public var collapseKey: String?
        /// the message was deleted; data is empty
        public var deleted: Bool?
        /// the newest edit, whose content data has; only in pages and searches
        public var edited: EntryEdited?
        /// data has bytes that are not UTF-8, in base64
        public var encoding: String?
        /// how a stream has ended
        public var end: String?
        /// the files of the message, as their uploads returned them
        public var files: [EntryFilesItem]?
        /// as the writer sent it; it has no effect on a message
        public var ifVer: Int?
        /// users that the message names; all~ is the whole room
        public var mentions: [String]?
        /// JSON object of the app
        public var meta: JSON?
        /// emoji that you chose; only in pages and searches
        public var mine: [String]?
        /// the message is a stream, whose text follows in an edit
        public var open: Bool?
        /// how many users chose each emoji; only in pages and searches
        public var reactions: [String: Int]?
        /// number of replies; only in pages and searches
        public var replies: Int?
        /// seq of the message to which this one replies
        public var replyTo: Int?
        /// the message is not unread, and has no preview and no push
        public var silent: Bool?
        /// seq of the message that this entry changes
        public var target: Int?
        /// seq of the message that began the thread
        public var thread: Int?
        /// seconds after which the message expires
        public var ttl: Int?

        public init(data: JSON = JSON.null, from: Sender = Sender(), n: Int = 0, room: String = "", seq: Int = 0, ts: Int = 0, type: String = "", answers: EntryAnswers? = nil, cid: String? = nil, collapseKey: String? = nil, deleted: Bool? = nil, edited: EntryEdited? = nil, encoding: String? = nil, end: String? = nil, files: [EntryFilesItem]? = nil, ifVer: Int? = nil, mentions: [String]? = nil, meta: JSON? = nil, mine: [String]? = nil, open: Bool? = nil, reactions: [String: Int]? = nil, replies: Int? = nil, replyTo: Int? = nil, silent: Bool? = nil, target: Int? = nil, thread: Int? = nil, ttl: Int? = nil, annotations: [String: JSON]? = nil) {
            self.data = data
            self.from = from
            self.n = n
            self.room = room
            self.seq = seq
            self.ts = ts
            self.type = type
            self.annotations = annotations
            self.answers = answers
            self.cid = cid
            self.collapseKey = collapseKey
            self.deleted = deleted
            self.edited = edited
            self.encoding = encoding
            self.end = end
            self.files = files
            self.ifVer = ifVer
            self.mentions = mentions
            self.meta = meta
            self.mine = mine
            self.open = open
            self.reactions = reactions
            self.replies = replies
            self.replyTo = replyTo
            self.silent = silent
            self.target = target
            self.thread = thread
            self.ttl = ttl
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.data = try fields.value("data", JSON.self) ?? JSON.null
            self.from = try fields.value("from", Sender.self) ?? Sender()
            self.n = try fields.value("n", Int.self) ?? 0
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.annotations = try fields.value("annotations", [String: JSON].self)
            self.answers = try fields.value("answers", EntryAnswers.self)
            self.cid = try fields.value("cid", String.self)
            self.collapseKey = try fields.value("collapse_key", String.self)
            self.deleted = try fields.value("deleted", Bool.self)
            self.edited = try fields.value("edited", EntryEdited.self)
            self.encoding = try fields.value("encoding", String.self)
            self.end = try fields.value("end", String.self)
            self.files = try fields.list("files", [EntryFilesItem].self)
            self.ifVer = try fields.value("if_ver", Int.self)
            self.mentions = try fields.list("mentions", [String].self)
            self.meta = try fields.value("meta", JSON.self)
            self.mine = try fields.list("mine", [String].self)
            self.open = try fields.value("open", Bool.self)
            self.reactions = try fields.value("reactions", [String: Int].self)
            self.replies = try fields.value("replies", Int.self)
            self.replyTo = try fields.value("reply_to", Int.self)
            self.silent = try fields.value("silent", Bool.self)
            self.target = try fields.value("target", Int.self)
            self.thread = try fields.value("thread", Int.self)
            self.ttl = try fields.value("ttl", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["data": data, "from": from, "n": n, "room": room, "seq": seq, "ts": ts, "type": type, "annotations": annotations, "answers": answers, "cid": cid, "collapse_key": collapseKey, "deleted": deleted, "edited": edited, "encoding": encoding, "end": end, "files": files, "if_ver": ifVer, "mentions": mentions, "meta": meta, "mine": mine, "open": open, "reactions": reactions, "replies": replies, "reply_to": replyTo, "silent": silent, "target": target, "thread": thread, "ttl": ttl] as Fields).encode(to: encoder)
        }
    }

    public struct Page: Codable, Hashable, Sendable {
        /// seq of the oldest stored entry that you can read
        public var first: Int
        /// seq of the newest entry
        public var head: Int
        /// the messages, oldest first; for the room inbox~{you} they are of the schema Notice, for broadcast~ of the schema Broadcast
        public var messages: [Entry]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(first: Int = 0, head: Int = 0, messages: [Entry] = [Entry](), more: Bool = false, next: Int? = nil) {
            self.first = first
            self.head = head
            self.messages = messages
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.first = try fields.value("first", Int.self) ?? 0
            self.head = try fields.value("head", Int.self) ?? 0
            self.messages = try fields.list("messages", [Entry].self) ?? [Entry]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["first": first, "head": head, "messages": messages, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct HoldsPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// their ids, in byte order
        public var rooms: [String]
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, rooms: [String] = [String](), next: String? = nil) {
            self.more = more
            self.rooms = rooms
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.rooms = try fields.list("rooms", [String].self) ?? [String]()
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "rooms": rooms, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct ReadMark: Codable, Hashable, Sendable {
        /// a device has received all entries up to this seq
        public var delivered: Int
        /// id of the room
        public var room: String
        /// your read mark: you have read all entries up to this seq
        public var seq: Int
        /// messages of others that you have not read
        public var unread: Int

        public init(delivered: Int = 0, room: String = "", seq: Int = 0, unread: Int = 0) {
            self.delivered = delivered
            self.room = room
            self.seq = seq
            self.unread = unread
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.delivered = try fields.value("delivered", Int.self) ?? 0
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.unread = try fields.value("unread", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["delivered": delivered, "room": room, "seq": seq, "unread": unread] as Fields).encode(to: encoder)
        }
    }

    public struct LastMessage: Codable, Hashable, Sendable {
        /// number of the entry in the room
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// type of the message
        public var type: String
        /// when the message expires, in ms since the epoch; absent without a ttl
        public var expiresAt: Int?
        /// media type of its first file
        public var file: String?
        /// the writer
        public var from: Sender?
        /// the first 80 characters
        public var text: String?

        public init(seq: Int = 0, ts: Int = 0, type: String = "", expiresAt: Int? = nil, file: String? = nil, from: Sender? = nil, text: String? = nil) {
            self.seq = seq
            self.ts = ts
            self.type = type
            self.expiresAt = expiresAt
            self.file = file
            self.from = from
            self.text = text
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.expiresAt = try fields.value("expires_at", Int.self)
            self.file = try fields.value("file", String.self)
            self.from = try fields.value("from", Sender.self)
            self.text = try fields.value("text", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["seq": seq, "ts": ts, "type": type, "expires_at": expiresAt, "file": file, "from": from, "text": text] as Fields).encode(to: encoder)
        }
    }

    public struct Peer: Codable, Hashable, Sendable {
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?

        public init(user: String = "", avatar: String? = nil, level: Int? = nil, name: String? = nil) {
            self.user = user
            self.avatar = avatar
            self.level = level
            self.name = name
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["user": user, "avatar": avatar, "level": level, "name": name] as Fields).encode(to: encoder)
        }
    }

    public struct ListedRoom: Codable, Hashable, Sendable {
        /// seq of the newest entry
        public var head: Int
        /// who reads and writes: any user, members, or two users
        public var kind: String
        /// number of members
        public var members: Int
        /// number of messages
        public var n: Int
        /// display name; empty for a direct room
        public var name: String
        /// id of the room
        public var room: String
        /// you have archived the room
        public var archived: Bool?
        /// JSON values by name
        public var attributes: [String: JSON]?
        /// only owners and operators can write
        public var frozen: Bool?
        /// you have hidden the room; a direct room is hidden until its next message
        public var hidden: Bool?
        /// the room is on hold, so messages cannot be edited or deleted
        public var hold: Bool?
        /// the newest message; absent if no message is stored
        public var last: LastMessage?
        /// the app's backend governs the room: members cannot invite, leave, or change it
        public var managed: Bool?
        /// you have marked the room as unread, and your read mark has not moved since
        public var markedUnread: Bool?
        /// the most characters of a message's text; absent = no limit
        public var maxLength: Int?
        /// who may mention all~; absent = all members
        public var mentionAll: String?
        /// unread messages that mention you, at most 100
        public var mentions: Int?
        /// a moderator has forbidden you to write
        public var muted: Bool?
        /// end of your mute, in ms since the epoch; absent = no end
        public var mutedUntil: Int?
        /// the room refuses uploads, and messages with files
        public var noFiles: Bool?
        /// which messages notify you now; absent = all
        public var notify: String?
        /// your own choice of notify; absent = the default of the room
        public var notifyOwn: String?
        /// when notify_own ends, in ms since the epoch; absent = no end
        public var notifyUntil: Int?
        /// the room whose members, roles, mutes and bans this one has
        public var parent: String?
        /// the other user of a direct room
        public var peer: Peer?
        /// when you pinned the room in your list, in ms since the epoch
        public var pinnedAt: Int?
        /// all entries up to this seq have been read
        public var read: Int?
        /// entries of the last five minutes; only in the list of all rooms
        public var recent: Int?
        /// your role; absent if you are not a member
        public var role: String?
        /// messages of others that you have not read
        public var unread: Int?
        /// the first seq that you can read, if the room hides its history or you have cleared it
        public var visibleFrom: Int?

        public init(head: Int = 0, kind: String = "", members: Int = 0, n: Int = 0, name: String = "", room: String = "", archived: Bool? = nil, attributes: [String: JSON]? = nil, frozen: Bool? = nil, hidden: Bool? = nil, last: LastMessage? = nil, managed: Bool? = nil, markedUnread: Bool? = nil, maxLength: Int? = nil, mentions: Int? = nil, muted: Bool? = nil, mutedUntil: Int? = nil, noFiles: Bool? = nil, notify: String? = nil, notifyOwn: String? = nil, notifyUntil: Int? = nil, peer: Peer? = nil, pinnedAt: Int? = nil, read: Int? = nil, recent: Int? = nil, role: String? = nil, unread: Int? = nil, visibleFrom: Int? = nil, hold: Bool? = nil, mentionAll: String? = nil, parent: String? = nil) {
            self.head = head
            self.kind = kind
            self.members = members
            self.n = n
            self.name = name
            self.room = room
            self.archived = archived
            self.attributes = attributes
            self.frozen = frozen
            self.hidden = hidden
            self.hold = hold
            self.last = last
            self.managed = managed
            self.markedUnread = markedUnread
            self.maxLength = maxLength
            self.mentionAll = mentionAll
            self.mentions = mentions
            self.muted = muted
            self.mutedUntil = mutedUntil
            self.noFiles = noFiles
            self.notify = notify
            self.notifyOwn = notifyOwn
            self.notifyUntil = notifyUntil
            self.parent = parent
            self.peer = peer
            self.pinnedAt = pinnedAt
            self.read = read
            self.recent = recent
            self.role = role
            self.unread = unread
            self.visibleFrom = visibleFrom
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.head = try fields.value("head", Int.self) ?? 0
            self.kind = try fields.value("kind", String.self) ?? ""
            self.members = try fields.value("members", Int.self) ?? 0
            self.n = try fields.value("n", Int.self) ?? 0
            self.name = try fields.value("name", String.self) ?? ""
            self.room = try fields.value("room", String.self) ?? ""
            self.archived = try fields.value("archived", Bool.self)
            self.attributes = try fields.value("attributes", [String: JSON].self)
            self.frozen = try fields.value("frozen", Bool.self)
            self.hidden = try fields.value("hidden", Bool.self)
            self.hold = try fields.value("hold", Bool.self)
            self.last = try fields.lenient("last", LastMessage.self)
            self.managed = try fields.value("managed", Bool.self)
            self.markedUnread = try fields.value("marked_unread", Bool.self)
            self.maxLength = try fields.value("max_length", Int.self)
            self.mentionAll = try fields.value("mention_all", String.self)
            self.mentions = try fields.value("mentions", Int.self)
            self.muted = try fields.value("muted", Bool.self)
            self.mutedUntil = try fields.value("muted_until", Int.self)
            self.noFiles = try fields.value("no_files", Bool.self)
            self.notify = try fields.value("notify", String.self)
            self.notifyOwn = try fields.value("notify_own", String.self)
            self.notifyUntil = try fields.value("notify_until", Int.self)
            self.parent = try fields.value("parent", String.self)
            self.peer = try fields.value("peer", Peer.self)
            self.pinnedAt = try fields.value("pinned_at", Int.self)
            self.read = try fields.value("read", Int.self)
            self.recent = try fields.value("recent", Int.self)
            self.role = try fields.value("role", String.self)
            self.unread = try fields.value("unread", Int.self)
            self.visibleFrom = try fields.value("visible_from", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["head": head, "kind": kind, "members": members, "n": n, "name": name, "room": room, "archived": archived, "attributes": attributes, "frozen": frozen, "hidden": hidden, "hold": hold, "last": last, "managed": managed, "marked_unread": markedUnread, "max_length": maxLength, "mention_all": mentionAll, "mentions": mentions, "muted": muted, "muted_until": mutedUntil, "no_files": noFiles, "notify": notify, "notify_own": notifyOwn, "notify_until": notifyUntil, "parent": parent, "peer": peer, "pinned_at": pinnedAt, "read": read, "recent": recent, "role": role, "unread": unread, "visible_from": visibleFrom] as Fields).encode(to: encoder)
        }
    }

    public struct UserRemoved: Codable, Hashable, Sendable {
        /// messages that lost the user's name and, with erase, their content
        public var messages: Int
        /// memberships that ended
        public var rooms: Int
        /// the same for state keys
        public var states: Int
        /// when the deletion was complete, in ms since the epoch
        public var doneAt: Int?
        /// the first 100 rooms on hold that the deletion waits for
        public var heldRooms: [String]?

        public init(messages: Int = 0, rooms: Int = 0, states: Int = 0, doneAt: Int? = nil, heldRooms: [String]? = nil) {
            self.messages = messages
            self.rooms = rooms
            self.states = states
            self.doneAt = doneAt
            self.heldRooms = heldRooms
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.messages = try fields.value("messages", Int.self) ?? 0
            self.rooms = try fields.value("rooms", Int.self) ?? 0
            self.states = try fields.value("states", Int.self) ?? 0
            self.doneAt = try fields.value("done_at", Int.self)
            self.heldRooms = try fields.list("held_rooms", [String].self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["messages": messages, "rooms": rooms, "states": states, "done_at": doneAt, "held_rooms": heldRooms] as Fields).encode(to: encoder)
        }
    }

    public struct Profile: Codable, Hashable, Sendable {
        /// JSON values by name
        public var attributes: [String: JSON]
        /// id of the user
        public var user: String
        /// when it was created, in ms since the epoch
        public var createdAt: Int?
        /// how the user was deleted; for admins
        public var deleted: String?
        /// the deletion is not complete
        public var deleting: Bool?
        /// the user cannot log in
        public var disabled: Bool?
        /// display name
        public var name: String?
        /// the user has a password
        public var password: Bool?
        /// what the deletion has removed until now
        public var removed: UserRemoved?
        /// when it was last changed, in ms since the epoch
        public var updatedAt: Int?

        public init(attributes: [String: JSON] = [String: JSON](), user: String = "", createdAt: Int? = nil, deleted: String? = nil, deleting: Bool? = nil, disabled: Bool? = nil, name: String? = nil, password: Bool? = nil, removed: UserRemoved? = nil, updatedAt: Int? = nil) {
            self.attributes = attributes
            self.user = user
            self.createdAt = createdAt
            self.deleted = deleted
            self.deleting = deleting
            self.disabled = disabled
            self.name = name
            self.password = password
            self.removed = removed
            self.updatedAt = updatedAt
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.attributes = try fields.value("attributes", [String: JSON].self) ?? [String: JSON]()
            self.user = try fields.value("user", String.self) ?? ""
            self.createdAt = try fields.value("created_at", Int.self)
            self.deleted = try fields.value("deleted", String.self)
            self.deleting = try fields.value("deleting", Bool.self)
            self.disabled = try fields.value("disabled", Bool.self)
            self.name = try fields.value("name", String.self)
            self.password = try fields.value("password", Bool.self)
            self.removed = try fields.value("removed", UserRemoved.self)
            self.updatedAt = try fields.value("updated_at", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["attributes": attributes, "user": user, "created_at": createdAt, "deleted": deleted, "deleting": deleting, "disabled": disabled, "name": name, "password": password, "removed": removed, "updated_at": updatedAt] as Fields).encode(to: encoder)
        }
    }

    public struct Home: Codable, Hashable, Sendable {
        /// how far you have read your inbox
        public var inbox: ReadMark
        /// further pages follow
        public var more: Bool
        /// contact requests of others
        public var requests: [ListedContact]
        /// the rooms with the newest messages, newest first
        public var rooms: [ListedRoom]
        /// your profile
        public var user: Profile
        /// unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page
        public var badge: Int?
        /// pass this as after to GET /rooms with sort=newest; absent if there are no more rooms
        public var next: String?
        /// unread messages of all rooms
        public var unread: Int?

        public init(inbox: ReadMark = ReadMark(), more: Bool = false, requests: [ListedContact] = [ListedContact](), rooms: [ListedRoom] = [ListedRoom](), user: Profile = Profile(), badge: Int? = nil, next: String? = nil, unread: Int? = nil) {
            self.inbox = inbox
            self.more = more
            self.requests = requests
            self.rooms = rooms
            self.user = user
            self.badge = badge
            self.next = next
            self.unread = unread
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.inbox = try fields.value("inbox", ReadMark.self) ?? ReadMark()
            self.more = try fields.value("more", Bool.self) ?? false
            self.requests = try fields.list("requests", [ListedContact].self) ?? [ListedContact]()
            self.rooms = try fields.list("rooms", [ListedRoom].self) ?? [ListedRoom]()
            self.user = try fields.value("user", Profile.self) ?? Profile()
            self.badge = try fields.value("badge", Int.self)
            self.next = try fields.value("next", String.self)
            self.unread = try fields.value("unread", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["inbox": inbox, "more": more, "requests": requests, "rooms": rooms, "user": user, "badge": badge, "next": next, "unread": unread] as Fields).encode(to: encoder)
        }
    }

    public struct NoticeData: Codable, Hashable, Sendable {
        public var at: Int?
        public var by: Sender?
        public var event: String?
        /// with restored: the first seq that was skipped
        public var from: Int?
        public var name: String?
        public var reason: String?
        public var role: String?
        public var room: String?
        public var status: String?
        /// with restored: the last seq that was skipped
        public var to: Int?
        public var until: Int?
        public var user: String?

        public init(at: Int? = nil, by: Sender? = nil, event: String? = nil, from: Int? = nil, name: String? = nil, reason: String? = nil, role: String? = nil, room: String? = nil, status: String? = nil, to: Int? = nil, until: Int? = nil, user: String? = nil) {
            self.at = at
            self.by = by
            self.event = event
            self.from = from
            self.name = name
            self.reason = reason
            self.role = role
            self.room = room
            self.status = status
            self.to = to
            self.until = until
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.at = try fields.value("at", Int.self)
            self.by = try fields.value("by", Sender.self)
            self.event = try fields.value("event", String.self)
            self.from = try fields.value("from", Int.self)
            self.name = try fields.value("name", String.self)
            self.reason = try fields.value("reason", String.self)
            self.role = try fields.value("role", String.self)
            self.room = try fields.value("room", String.self)
            self.status = try fields.value("status", String.self)
            self.to = try fields.value("to", Int.self)
            self.until = try fields.value("until", Int.self)
            self.user = try fields.value("user", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["at": at, "by": by, "event": event, "from": from, "name": name, "reason": reason, "role": role, "room": room, "status": status, "to": to, "until": until, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct Notice: Codable, Hashable, Sendable {
        /// the room or user that it is about
        public var data: NoticeData
        /// count of the inbox's entries up to this one
        public var n: Int
        /// number of the entry in the inbox
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// what has happened
        public var type: String
        /// the owner of the inbox
        public var user: String

        public init(data: NoticeData = NoticeData(), n: Int = 0, seq: Int = 0, ts: Int = 0, type: String = "", user: String = "") {
            self.data = data
            self.n = n
            self.seq = seq
            self.ts = ts
            self.type = type
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.data = try fields.value("data", NoticeData.self) ?? NoticeData()
            self.n = try fields.value("n", Int.self) ?? 0
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.type = try fields.value("type", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["data": data, "n": n, "seq": seq, "ts": ts, "type": type, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct InboxPage: Codable, Hashable, Sendable {
        /// the entries, oldest first
        public var entries: [Notice]
        /// seq of the oldest stored entry that you can read
        public var first: Int
        /// seq of the newest entry
        public var head: Int
        /// further pages follow
        public var more: Bool
        /// all entries up to this seq have been read
        public var read: Int
        /// entries after it, without your own actions and mentions that you have read in their room or that were removed
        public var unread: Int
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(entries: [Notice] = [Notice](), first: Int = 0, head: Int = 0, more: Bool = false, read: Int = 0, unread: Int = 0, next: Int? = nil) {
            self.entries = entries
            self.first = first
            self.head = head
            self.more = more
            self.read = read
            self.unread = unread
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.entries = try fields.list("entries", [Notice].self) ?? [Notice]()
            self.first = try fields.value("first", Int.self) ?? 0
            self.head = try fields.value("head", Int.self) ?? 0
            self.more = try fields.value("more", Bool.self) ?? false
            self.read = try fields.value("read", Int.self) ?? 0
            self.unread = try fields.value("unread", Int.self) ?? 0
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["entries": entries, "first": first, "head": head, "more": more, "read": read, "unread": unread, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Invitation: Codable, Hashable, Sendable {
        /// the user who has invited you
        public var by: Peer
        /// display name of the room
        public var name: String
        /// id of the room
        public var room: String
        /// time of the invitation, in ms since the epoch
        public var ts: Int

        public init(by: Peer = Peer(), name: String = "", room: String = "", ts: Int = 0) {
            self.by = by
            self.name = name
            self.room = room
            self.ts = ts
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.by = try fields.value("by", Peer.self) ?? Peer()
            self.name = try fields.value("name", String.self) ?? ""
            self.room = try fields.value("room", String.self) ?? ""
            self.ts = try fields.value("ts", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["by": by, "name": name, "room": room, "ts": ts] as Fields).encode(to: encoder)
        }
    }

    public struct InvitationsPage: Codable, Hashable, Sendable {
        /// the invitations, by the ids of their rooms
        public var invitations: [Invitation]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(invitations: [Invitation] = [Invitation](), more: Bool = false, next: String? = nil) {
            self.invitations = invitations
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.invitations = try fields.list("invitations", [Invitation].self) ?? [Invitation]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["invitations": invitations, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Declined: Codable, Hashable, Sendable {
        /// false if there was nothing to change
        public var changed: Bool
        /// id of the room
        public var room: String

        public init(changed: Bool = false, room: String = "") {
            self.changed = changed
            self.room = room
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.room = try fields.value("room", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "room": room] as Fields).encode(to: encoder)
        }
    }

    public struct ClaimedPackage: Codable, Hashable, Sendable {
        /// client id of the device
        public var device: String
        /// other callers can get the same package
        public var lastResort: Bool?
        /// absent if the device has none
        public var package: JSON?

        public init(device: String = "", lastResort: Bool? = nil, package: JSON? = nil) {
            self.device = device
            self.lastResort = lastResort
            self.package = package
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.device = try fields.value("device", String.self) ?? ""
            self.lastResort = try fields.value("last_resort", Bool.self)
            self.package = try fields.value("package", JSON.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["device": device, "last_resort": lastResort, "package": package] as Fields).encode(to: encoder)
        }
    }

    public struct KeysClaimed: Codable, Hashable, Sendable {
        /// the devices that have published keys
        public var devices: [ClaimedPackage]
        /// id of the user
        public var user: String

        public init(devices: [ClaimedPackage] = [ClaimedPackage](), user: String = "") {
            self.devices = devices
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.list("devices", [ClaimedPackage].self) ?? [ClaimedPackage]()
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct DeviceKeys: Codable, Hashable, Sendable {
        /// client id of the device
        public var device: String
        /// the public keys of the device, in the form that the app chose
        public var keys: JSON
        /// when the keys were set, in ms since the epoch
        public var setAt: Int

        public init(device: String = "", keys: JSON = JSON.null, setAt: Int = 0) {
            self.device = device
            self.keys = keys
            self.setAt = setAt
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.device = try fields.value("device", String.self) ?? ""
            self.keys = try fields.value("keys", JSON.self) ?? JSON.null
            self.setAt = try fields.value("set_at", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["device": device, "keys": keys, "set_at": setAt] as Fields).encode(to: encoder)
        }
    }

    public struct KeysOfUser: Codable, Hashable, Sendable {
        /// the devices that have published keys
        public var devices: [DeviceKeys]
        /// id of the user
        public var user: String

        public init(devices: [DeviceKeys] = [DeviceKeys](), user: String = "") {
            self.devices = devices
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.list("devices", [DeviceKeys].self) ?? [DeviceKeys]()
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct KeysSet: Codable, Hashable, Sendable {
        /// client id of the device
        public var device: String
        /// false if the keys were removed
        public var set: Bool

        public init(device: String = "", set: Bool = false) {
            self.device = device
            self.set = set
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.device = try fields.value("device", String.self) ?? ""
            self.set = try fields.value("set", Bool.self) ?? false
        }

        public func encode(to encoder: any Encoder) throws {
            try (["device": device, "set": set] as Fields).encode(to: encoder)
        }
    }

    public struct KeysUploaded: Codable, Hashable, Sendable {
        /// client id of the device
        public var device: String
        /// the device has a last resort
        public var lastResort: Bool
        /// number of packages that nobody has claimed
        public var unused: Int

        public init(device: String = "", lastResort: Bool = false, unused: Int = 0) {
            self.device = device
            self.lastResort = lastResort
            self.unused = unused
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.device = try fields.value("device", String.self) ?? ""
            self.lastResort = try fields.value("last_resort", Bool.self) ?? false
            self.unused = try fields.value("unused", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["device": device, "last_resort": lastResort, "unused": unused] as Fields).encode(to: encoder)
        }
    }

    public struct LoggedOut: Codable, Hashable, Sendable {
        /// id of the user
        public var user: String
        /// all logins of the user have ended
        public var all: Bool?
        /// the device whose login has ended
        public var device: String?

        public init(user: String = "", all: Bool? = nil, device: String? = nil) {
            self.user = user
            self.all = all
            self.device = device
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.user = try fields.value("user", String.self) ?? ""
            self.all = try fields.value("all", Bool.self)
            self.device = try fields.value("device", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["user": user, "all": all, "device": device] as Fields).encode(to: encoder)
        }
    }

    public struct ListedMember: Codable, Hashable, Sendable {
        /// when the membership began, in ms since the epoch
        public var joinedAt: Int
        /// role of the member; absent for a user who is not a member
        public var role: String
        /// seq of the entry with which the membership began
        public var since: Int
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// seq up to which a device of the member has received the room; in rooms whose members get receipts
        public var delivered: Int?
        /// the attribute level of the user
        public var level: Int?
        /// when the mute of the member ends, in ms since the epoch; for owners, operators and admins
        public var mutedUntil: Int?
        /// display name
        public var name: String?
        /// seq up to which the member has read; in rooms whose members get receipts
        public var read: Int?

        public init(joinedAt: Int = 0, role: String = "", since: Int = 0, user: String = "", avatar: String? = nil, delivered: Int? = nil, level: Int? = nil, mutedUntil: Int? = nil, name: String? = nil, read: Int? = nil) {
            self.joinedAt = joinedAt
            self.role = role
            self.since = since
            self.user = user
            self.avatar = avatar
            self.delivered = delivered
            self.level = level
            self.mutedUntil = mutedUntil
            self.name = name
            self.read = read
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.joinedAt = try fields.value("joined_at", Int.self) ?? 0
            self.role = try fields.value("role", String.self) ?? ""
            self.since = try fields.value("since", Int.self) ?? 0
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.delivered = try fields.value("delivered", Int.self)
            self.level = try fields.value("level", Int.self)
            self.mutedUntil = try fields.value("muted_until", Int.self)
            self.name = try fields.value("name", String.self)
            self.read = try fields.value("read", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["joined_at": joinedAt, "role": role, "since": since, "user": user, "avatar": avatar, "delivered": delivered, "level": level, "muted_until": mutedUntil, "name": name, "read": read] as Fields).encode(to: encoder)
        }
    }

    public struct MembersPage: Codable, Hashable, Sendable {
        /// the members, by id
        public var members: [ListedMember]
        /// further pages follow
        public var more: Bool
        /// number of all members
        public var total: Int
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(members: [ListedMember] = [ListedMember](), more: Bool = false, total: Int = 0, next: String? = nil) {
            self.members = members
            self.more = more
            self.total = total
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.members = try fields.list("members", [ListedMember].self) ?? [ListedMember]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.total = try fields.value("total", Int.self) ?? 0
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["members": members, "more": more, "total": total, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Annotated: Codable, Hashable, Sendable {
        /// the message had other annotations before
        public var changed: Bool
        /// id of the room
        public var room: String
        /// seq of the message
        public var seq: Int
        /// seq of the message's newest edit, or else its own
        public var ver: Int

        public init(changed: Bool = false, room: String = "", seq: Int = 0, ver: Int = 0) {
            self.changed = changed
            self.room = room
            self.seq = seq
            self.ver = ver
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ver = try fields.value("ver", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "room": room, "seq": seq, "ver": ver] as Fields).encode(to: encoder)
        }
    }

    public struct RefusedUser: Codable, Hashable, Sendable {
        /// the error code that a call for this user alone would get
        public var code: String
        /// the cause, for people
        public var detail: String
        /// name of the user
        public var user: String

        public init(code: String = "", detail: String = "", user: String = "") {
            self.code = code
            self.detail = detail
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.code = try fields.value("code", String.self) ?? ""
            self.detail = try fields.value("detail", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["code": code, "detail": detail, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct Acted: Codable, Hashable, Sendable {
        /// false if there was nothing to change
        public var changed: Bool
        /// id of the room
        public var room: String
        /// seq of the entry that records the action
        public var seq: Int
        /// children whose messages delete_messages has left, because of a hold
        public var held: [String]?
        /// the invited user becomes a member only by room.join
        public var pending: Bool?
        /// with users: those for whom the call has no effect
        public var refused: [RefusedUser]?
        /// time in ms since the epoch
        public var ts: Int?

        public init(changed: Bool = false, room: String = "", seq: Int = 0, pending: Bool? = nil, ts: Int? = nil, held: [String]? = nil, refused: [RefusedUser]? = nil) {
            self.changed = changed
            self.room = room
            self.seq = seq
            self.held = held
            self.pending = pending
            self.refused = refused
            self.ts = ts
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.held = try fields.list("held", [String].self)
            self.pending = try fields.value("pending", Bool.self)
            self.refused = try fields.list("refused", [RefusedUser].self)
            self.ts = try fields.value("ts", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "room": room, "seq": seq, "held": held, "pending": pending, "refused": refused, "ts": ts] as Fields).encode(to: encoder)
        }
    }

    public struct Audited: Codable, Hashable, Sendable {
        /// the action
        public var act: String
        /// the user who did it
        public var by: String
        /// number of the entry in the room
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// with the act resolve: the decision about the reported message
        public var action: String?
        /// the action has deleted messages of this many seconds
        public var deleteMessages: Int?
        /// with the act min_level: the lowest user level that may write
        public var level: Int?
        /// the reason that was given
        public var reason: String?
        /// the role that was given
        public var role: String?
        /// duration that was given
        public var seconds: Int?
        /// seq of the affected message
        public var target: Int?
        /// when it ends, in ms since the epoch; absent = no end
        public var until: Int?
        /// the affected user
        public var user: String?

        public init(act: String = "", by: String = "", seq: Int = 0, ts: Int = 0, action: String? = nil, deleteMessages: Int? = nil, reason: String? = nil, role: String? = nil, seconds: Int? = nil, target: Int? = nil, until: Int? = nil, user: String? = nil, level: Int? = nil) {
            self.act = act
            self.by = by
            self.seq = seq
            self.ts = ts
            self.action = action
            self.deleteMessages = deleteMessages
            self.level = level
            self.reason = reason
            self.role = role
            self.seconds = seconds
            self.target = target
            self.until = until
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.act = try fields.value("act", String.self) ?? ""
            self.by = try fields.value("by", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.action = try fields.value("action", String.self)
            self.deleteMessages = try fields.value("delete_messages", Int.self)
            self.level = try fields.value("level", Int.self)
            self.reason = try fields.value("reason", String.self)
            self.role = try fields.value("role", String.self)
            self.seconds = try fields.value("seconds", Int.self)
            self.target = try fields.value("target", Int.self)
            self.until = try fields.value("until", Int.self)
            self.user = try fields.value("user", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["act": act, "by": by, "seq": seq, "ts": ts, "action": action, "delete_messages": deleteMessages, "level": level, "reason": reason, "role": role, "seconds": seconds, "target": target, "until": until, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct AuditPage: Codable, Hashable, Sendable {
        /// the actions, newest first
        public var acts: [Audited]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(acts: [Audited] = [Audited](), more: Bool = false, next: Int? = nil) {
            self.acts = acts
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.acts = try fields.list("acts", [Audited].self) ?? [Audited]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["acts": acts, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct RoomUser: Codable, Hashable, Sendable {
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?
        /// end of the ban or mute, in ms since the epoch; absent = no end
        public var until: Int?

        public init(user: String = "", avatar: String? = nil, level: Int? = nil, name: String? = nil, until: Int? = nil) {
            self.user = user
            self.avatar = avatar
            self.level = level
            self.name = name
            self.until = until
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
            self.until = try fields.value("until", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["user": user, "avatar": avatar, "level": level, "name": name, "until": until] as Fields).encode(to: encoder)
        }
    }

    public struct RoomUsersPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the users, by id
        public var users: [RoomUser]
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, users: [RoomUser] = [RoomUser](), next: String? = nil) {
            self.more = more
            self.users = users
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.users = try fields.list("users", [RoomUser].self) ?? [RoomUser]()
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "users": users, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct NamespaceRules: Codable, Hashable, Sendable {
        /// an invited user becomes a member only by room.join
        public var acceptInvitations: Bool
        /// who may create public and private rooms
        public var createRooms: String
        /// which users user.search finds; none: only admins search
        public var findUsers: String
        /// the lowest role that may invite
        public var invite: String
        /// what happens to a message with a forbidden word or link
        public var onForbidden: String
        /// contacts: a new direct room needs mutual contacts
        public var writeToStrangers: String
        /// the caller is an admin of the namespace
        public var admin: Bool?
        /// only for admins; words that stay although a forbidden word matches within them
        public var allowedWords: [String]?
        /// only the backend makes rooms, and sets names and pictures
        public var backendOnly: Bool?
        /// seconds for edits and deletions; absent = no limit
        public var editWindow: Int?
        /// only for admins; hosts with their subdomains, or * for all links
        public var forbiddenLinks: [String]?
        /// only for admins; * at an end matches the rest of a word
        public var forbiddenWords: [String]?
        /// only for admins; users who may stream in rooms with a before-send hook
        public var streamWriters: [String]?

        public init(acceptInvitations: Bool = false, createRooms: String = "", findUsers: String = "", invite: String = "", onForbidden: String = "", writeToStrangers: String = "", admin: Bool? = nil, allowedWords: [String]? = nil, backendOnly: Bool? = nil, forbiddenLinks: [String]? = nil, forbiddenWords: [String]? = nil, streamWriters: [String]? = nil, editWindow: Int? = nil) {
            self.acceptInvitations = acceptInvitations
            self.createRooms = createRooms
            self.findUsers = findUsers
            self.invite = invite
            self.onForbidden = onForbidden
            self.writeToStrangers = writeToStrangers
            self.admin = admin
            self.allowedWords = allowedWords
            self.backendOnly = backendOnly
            self.editWindow = editWindow
            self.forbiddenLinks = forbiddenLinks
            self.forbiddenWords = forbiddenWords
            self.streamWriters = streamWriters
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.acceptInvitations = try fields.value("accept_invitations", Bool.self) ?? false
            self.createRooms = try fields.value("create_rooms", String.self) ?? ""
            self.findUsers = try fields.value("find_users", String.self) ?? ""
            self.invite = try fields.value("invite", String.self) ?? ""
            self.onForbidden = try fields.value("on_forbidden", String.self) ?? ""
            self.writeToStrangers = try fields.value("write_to_strangers", String.self) ?? ""
            self.admin = try fields.value("admin", Bool.self)
            self.allowedWords = try fields.list("allowed_words", [String].self)
            self.backendOnly = try fields.value("backend_only", Bool.self)
            self.editWindow = try fields.value("edit_window", Int.self)
            self.forbiddenLinks = try fields.list("forbidden_links", [String].self)
            self.forbiddenWords = try fields.list("forbidden_words", [String].self)
            self.streamWriters = try fields.list("stream_writers", [String].self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["accept_invitations": acceptInvitations, "create_rooms": createRooms, "find_users": findUsers, "invite": invite, "on_forbidden": onForbidden, "write_to_strangers": writeToStrangers, "admin": admin, "allowed_words": allowedWords, "backend_only": backendOnly, "edit_window": editWindow, "forbidden_links": forbiddenLinks, "forbidden_words": forbiddenWords, "stream_writers": streamWriters] as Fields).encode(to: encoder)
        }
    }

    public struct OccupiedRoom: Codable, Hashable, Sendable {
        /// number of connections
        public var connections: Int
        /// who reads and writes: any user, members, or two users
        public var kind: String
        /// display name
        public var name: String
        /// id of the room
        public var room: String
        /// number of users
        public var users: Int

        public init(connections: Int = 0, kind: String = "", name: String = "", room: String = "", users: Int = 0) {
            self.connections = connections
            self.kind = kind
            self.name = name
            self.room = room
            self.users = users
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.connections = try fields.value("connections", Int.self) ?? 0
            self.kind = try fields.value("kind", String.self) ?? ""
            self.name = try fields.value("name", String.self) ?? ""
            self.room = try fields.value("room", String.self) ?? ""
            self.users = try fields.value("users", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["connections": connections, "kind": kind, "name": name, "room": room, "users": users] as Fields).encode(to: encoder)
        }
    }

    public struct OccupiedRoomsPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the rooms, by id
        public var rooms: [OccupiedRoom]
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, rooms: [OccupiedRoom] = [OccupiedRoom](), next: String? = nil) {
            self.more = more
            self.rooms = rooms
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.rooms = try fields.list("rooms", [OccupiedRoom].self) ?? [OccupiedRoom]()
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "rooms": rooms, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct PasswordLink: Codable, Hashable, Sendable {
        /// when the token expires, in ms since the epoch
        public var expiresAt: Int
        /// the secret in the url, for a page of your own
        public var token: String
        /// the page that sets the password
        public var url: String

        public init(expiresAt: Int = 0, token: String = "", url: String = "") {
            self.expiresAt = expiresAt
            self.token = token
            self.url = url
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.expiresAt = try fields.value("expires_at", Int.self) ?? 0
            self.token = try fields.value("token", String.self) ?? ""
            self.url = try fields.value("url", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["expires_at": expiresAt, "token": token, "url": url] as Fields).encode(to: encoder)
        }
    }

    public struct OnlineUser: Codable, Hashable, Sendable {
        /// number of connected devices
        public var devices: Int
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?

        public init(devices: Int = 0, user: String = "", avatar: String? = nil, level: Int? = nil, name: String? = nil) {
            self.devices = devices
            self.user = user
            self.avatar = avatar
            self.level = level
            self.name = name
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.value("devices", Int.self) ?? 0
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices, "user": user, "avatar": avatar, "level": level, "name": name] as Fields).encode(to: encoder)
        }
    }

    public struct PresenceGetResult: Codable, Hashable, Sendable {
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// number of connected devices
        public var devices: Int?
        /// changes when a device of the user sets or loses its keys
        public var keysVer: Int?
        /// when the user was last online, in ms since the epoch; absent if unknown
        public var lastActiveAt: Int?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?
        /// whether the user is online
        public var status: String?
        /// id of the user
        public var user: String?
        /// number of connections
        public var connections: Int?
        /// full: online has all users; count: they are too many, or hidden
        public var mode: String?
        /// the users who are present; absent with mode count
        public var online: [OnlineUser]?
        /// id of the room
        public var room: String?
        /// number of users
        public var users: Int?
        /// version of the list; each change over MQTT has the next one
        public var v: Int?

        public init(avatar: String? = nil, devices: Int? = nil, keysVer: Int? = nil, lastActiveAt: Int? = nil, level: Int? = nil, name: String? = nil, status: String? = nil, user: String? = nil, connections: Int? = nil, mode: String? = nil, online: [OnlineUser]? = nil, room: String? = nil, users: Int? = nil, v: Int? = nil) {
            self.avatar = avatar
            self.devices = devices
            self.keysVer = keysVer
            self.lastActiveAt = lastActiveAt
            self.level = level
            self.name = name
            self.status = status
            self.user = user
            self.connections = connections
            self.mode = mode
            self.online = online
            self.room = room
            self.users = users
            self.v = v
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.avatar = try fields.value("avatar", String.self)
            self.devices = try fields.value("devices", Int.self)
            self.keysVer = try fields.value("keys_ver", Int.self)
            self.lastActiveAt = try fields.value("last_active_at", Int.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
            self.status = try fields.value("status", String.self)
            self.user = try fields.value("user", String.self)
            self.connections = try fields.value("connections", Int.self)
            self.mode = try fields.value("mode", String.self)
            self.online = try fields.list("online", [OnlineUser].self)
            self.room = try fields.value("room", String.self)
            self.users = try fields.value("users", Int.self)
            self.v = try fields.value("v", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["avatar": avatar, "devices": devices, "keys_ver": keysVer, "last_active_at": lastActiveAt, "level": level, "name": name, "status": status, "user": user, "connections": connections, "mode": mode, "online": online, "room": room, "users": users, "v": v] as Fields).encode(to: encoder)
        }
    }

    public struct PresentUsersPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the users, by id
        public var online: [OnlineUser]
        /// nodes that did not answer
        public var missing: [String]?
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, online: [OnlineUser] = [OnlineUser](), missing: [String]? = nil, next: String? = nil) {
            self.more = more
            self.online = online
            self.missing = missing
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.online = try fields.list("online", [OnlineUser].self) ?? [OnlineUser]()
            self.missing = try fields.list("missing", [String].self)
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "online": online, "missing": missing, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Profiles: Codable, Hashable, Sendable {
        /// users who do not exist or have no profile
        public var missing: [String]
        /// the profiles, in the order of the request
        public var users: [Profile]
        /// users whose profiles did not fit into the answer; ask again for them
        public var rest: [String]?

        public init(missing: [String] = [String](), users: [Profile] = [Profile](), rest: [String]? = nil) {
            self.missing = missing
            self.users = users
            self.rest = rest
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.missing = try fields.list("missing", [String].self) ?? [String]()
            self.users = try fields.list("users", [Profile].self) ?? [Profile]()
            self.rest = try fields.list("rest", [String].self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["missing": missing, "users": users, "rest": rest] as Fields).encode(to: encoder)
        }
    }

    public struct PushInfo: Codable, Hashable, Sendable {
        /// your unread messages and mentions that notify, over all rooms
        public var badge: Int
        /// providers of your namespace to which the node sends, for devices.push
        public var providers: [String]
        /// service of each provider for phones: fcm, apns or apns-sandbox
        public var services: [String: String]?
        /// applicationServerKey for Web Push, in base64url; absent if Web Push is off
        public var vapidKey: String?

        public init(badge: Int = 0, providers: [String] = [String](), services: [String: String]? = nil, vapidKey: String? = nil) {
            self.badge = badge
            self.providers = providers
            self.services = services
            self.vapidKey = vapidKey
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.badge = try fields.value("badge", Int.self) ?? 0
            self.providers = try fields.list("providers", [String].self) ?? [String]()
            self.services = try fields.value("services", [String: String].self)
            self.vapidKey = try fields.value("vapid_key", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["badge": badge, "providers": providers, "services": services, "vapid_key": vapidKey] as Fields).encode(to: encoder)
        }
    }

    public struct PushOutcome: Codable, Hashable, Sendable {
        /// client id of the device
        public var device: String
        /// service that wakes the device
        public var provider: String
        /// sent = the service accepted the push; dead = the token was removed; nothing is repeated
        public var status: String
        /// why it was not sent and what to do, for people
        public var reason: String?

        public init(device: String = "", provider: String = "", status: String = "", reason: String? = nil) {
            self.device = device
            self.provider = provider
            self.status = status
            self.reason = reason
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.device = try fields.value("device", String.self) ?? ""
            self.provider = try fields.value("provider", String.self) ?? ""
            self.status = try fields.value("status", String.self) ?? ""
            self.reason = try fields.value("reason", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["device": device, "provider": provider, "status": status, "reason": reason] as Fields).encode(to: encoder)
        }
    }

    public struct PushSent: Codable, Hashable, Sendable {
        /// one element for each push token of the user
        public var devices: [PushOutcome]
        /// id of the user
        public var user: String

        public init(devices: [PushOutcome] = [PushOutcome](), user: String = "") {
            self.devices = devices
            self.user = user
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.list("devices", [PushOutcome].self) ?? [PushOutcome]()
            self.user = try fields.value("user", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices, "user": user] as Fields).encode(to: encoder)
        }
    }

    public struct ListedReaction: Codable, Hashable, Sendable {
        /// the reaction
        public var emoji: String
        /// id of the user
        public var user: String
        /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
        public var avatar: String?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?

        public init(emoji: String = "", user: String = "", avatar: String? = nil, level: Int? = nil, name: String? = nil) {
            self.emoji = emoji
            self.user = user
            self.avatar = avatar
            self.level = level
            self.name = name
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.emoji = try fields.value("emoji", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
            self.avatar = try fields.value("avatar", String.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["emoji": emoji, "user": user, "avatar": avatar, "level": level, "name": name] as Fields).encode(to: encoder)
        }
    }

    public struct ReactionsPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the reactions, by user
        public var reactions: [ListedReaction]
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, reactions: [ListedReaction] = [ListedReaction](), next: String? = nil) {
            self.more = more
            self.reactions = reactions
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.reactions = try fields.list("reactions", [ListedReaction].self) ?? [ListedReaction]()
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "reactions": reactions, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct ReplayResult: Codable, Hashable, Sendable {
        /// seq at which the replay begins
        public var from: Int
        /// seq of the newest entry
        public var head: Int
        public var room: String

        public init(from: Int = 0, head: Int = 0, room: String = "") {
            self.from = from
            self.head = head
            self.room = room
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.from = try fields.value("from", Int.self) ?? 0
            self.head = try fields.value("head", Int.self) ?? 0
            self.room = try fields.value("room", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["from": from, "head": head, "room": room] as Fields).encode(to: encoder)
        }
    }

    public struct ReportChange: Codable, Hashable, Sendable {
        /// false if there was nothing to change
        public var changed: Bool
        /// id of the room
        public var room: String
        /// seq of the message
        public var seq: Int

        public init(changed: Bool = false, room: String = "", seq: Int = 0) {
            self.changed = changed
            self.room = room
            self.seq = seq
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "room": room, "seq": seq] as Fields).encode(to: encoder)
        }
    }

    public struct Reporter: Codable, Hashable, Sendable {
        /// time of the report, in ms since the epoch
        public var at: Int
        /// what is wrong with the message
        public var reason: String
        /// id of the user
        public var user: String
        /// details that the user gave
        public var text: String?

        public init(at: Int = 0, reason: String = "", user: String = "", text: String? = nil) {
            self.at = at
            self.reason = reason
            self.user = user
            self.text = text
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.at = try fields.value("at", Int.self) ?? 0
            self.reason = try fields.value("reason", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
            self.text = try fields.value("text", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["at": at, "reason": reason, "user": user, "text": text] as Fields).encode(to: encoder)
        }
    }

    public struct Resolution: Codable, Hashable, Sendable {
        /// what the moderator has done
        public var action: String
        /// time of the decision, in ms since the epoch
        public var at: Int
        /// the user who did it
        public var by: String
        /// the moderator's note
        public var note: String?

        public init(action: String = "", at: Int = 0, by: String = "", note: String? = nil) {
            self.action = action
            self.at = at
            self.by = by
            self.note = note
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.action = try fields.value("action", String.self) ?? ""
            self.at = try fields.value("at", Int.self) ?? 0
            self.by = try fields.value("by", String.self) ?? ""
            self.note = try fields.value("note", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["action": action, "at": at, "by": by, "note": note] as Fields).encode(to: encoder)
        }
    }

    public struct Report: Codable, Hashable, Sendable {
        /// number of reports, with those of deleted users
        public var count: Int
        /// time of the first report, in ms since the epoch
        public var firstAt: Int
        /// the writer
        public var from: String
        /// time of the newest report, in ms since the epoch
        public var lastAt: Int
        /// number of reports by reason
        public var reasons: [String: Int]
        /// the newest 20 reports, newest first
        public var reporters: [Reporter]
        /// id of the room
        public var room: String
        /// seq of the message
        public var seq: Int
        /// a new report opens a resolved message again
        public var status: String
        /// at most two later versions of the message that were reported too
        public var later: [JSON]?
        /// the message as it was reported; absent after its writer was erased
        public var message: JSON?
        /// message, later and reporters are left out, because they exceed the size of a page
        public var omitted: Bool?
        /// the decision, if the status is resolved
        public var resolution: Resolution?

        public init(count: Int = 0, firstAt: Int = 0, from: String = "", lastAt: Int = 0, reasons: [String: Int] = [String: Int](), reporters: [Reporter] = [Reporter](), room: String = "", seq: Int = 0, status: String = "", later: [JSON]? = nil, message: JSON? = nil, omitted: Bool? = nil, resolution: Resolution? = nil) {
            self.count = count
            self.firstAt = firstAt
            self.from = from
            self.lastAt = lastAt
            self.reasons = reasons
            self.reporters = reporters
            self.room = room
            self.seq = seq
            self.status = status
            self.later = later
            self.message = message
            self.omitted = omitted
            self.resolution = resolution
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.count = try fields.value("count", Int.self) ?? 0
            self.firstAt = try fields.value("first_at", Int.self) ?? 0
            self.from = try fields.value("from", String.self) ?? ""
            self.lastAt = try fields.value("last_at", Int.self) ?? 0
            self.reasons = try fields.value("reasons", [String: Int].self) ?? [String: Int]()
            self.reporters = try fields.list("reporters", [Reporter].self) ?? [Reporter]()
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.status = try fields.value("status", String.self) ?? ""
            self.later = try fields.list("later", [JSON].self)
            self.message = try fields.value("message", JSON.self)
            self.omitted = try fields.value("omitted", Bool.self)
            self.resolution = try fields.value("resolution", Resolution.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["count": count, "first_at": firstAt, "from": from, "last_at": lastAt, "reasons": reasons, "reporters": reporters, "room": room, "seq": seq, "status": status, "later": later, "message": message, "omitted": omitted, "resolution": resolution] as Fields).encode(to: encoder)
        }
    }

    public struct ReportsPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the reported messages, newest report first
        public var reports: [Report]
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, reports: [Report] = [Report](), next: String? = nil) {
            self.more = more
            self.reports = reports
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.reports = try fields.list("reports", [Report].self) ?? [Report]()
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "reports": reports, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct RetentionRule: Codable, Hashable, Sendable {
        /// age of the oldest entry, with a unit, such as 365d; absent = no limit
        public var age: String?
        /// size of all entries, with a unit, such as 1GB; absent = no limit
        public var bytes: String?
        /// number of entries; absent = no limit
        public var count: Int?

        public init(age: String? = nil, bytes: String? = nil, count: Int? = nil) {
            self.age = age
            self.bytes = bytes
            self.count = count
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.age = try fields.value("age", String.self)
            self.bytes = try fields.value("bytes", String.self)
            self.count = try fields.value("count", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["age": age, "bytes": bytes, "count": count] as Fields).encode(to: encoder)
        }
    }

    public struct WaitingRetention: Codable, Hashable, Sendable {
        /// when the wait ends, in ms since the epoch
        public var at: Int
        /// to be deleted; a cluster admin sees the total for a default
        public var entries: Int
        /// for retention.confirm
        public var id: Int
        /// what each room will keep
        public var rule: RetentionRule
        /// default: it comes from the configuration
        public var scope: String
        /// with the scope default: the setting that has changed
        public var setting: String?

        public init(at: Int = 0, entries: Int = 0, id: Int = 0, rule: RetentionRule = RetentionRule(), scope: String = "", setting: String? = nil) {
            self.at = at
            self.entries = entries
            self.id = id
            self.rule = rule
            self.scope = scope
            self.setting = setting
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.at = try fields.value("at", Int.self) ?? 0
            self.entries = try fields.value("entries", Int.self) ?? 0
            self.id = try fields.value("id", Int.self) ?? 0
            self.rule = try fields.value("rule", RetentionRule.self) ?? RetentionRule()
            self.scope = try fields.value("scope", String.self) ?? ""
            self.setting = try fields.value("setting", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["at": at, "entries": entries, "id": id, "rule": rule, "scope": scope, "setting": setting] as Fields).encode(to: encoder)
        }
    }

    public struct RetentionState: Codable, Hashable, Sendable {
        /// the namespace follows the configuration of the cluster
        public var isDefault: Bool
        /// what each room keeps now
        public var rule: RetentionRule
        /// stricter rules that are not in force yet
        public var waiting: [WaitingRetention]

        public init(isDefault: Bool = false, rule: RetentionRule = RetentionRule(), waiting: [WaitingRetention] = [WaitingRetention]()) {
            self.isDefault = isDefault
            self.rule = rule
            self.waiting = waiting
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.isDefault = try fields.value("is_default", Bool.self) ?? false
            self.rule = try fields.value("rule", RetentionRule.self) ?? RetentionRule()
            self.waiting = try fields.list("waiting", [WaitingRetention].self) ?? [WaitingRetention]()
        }

        public func encode(to encoder: any Encoder) throws {
            try (["is_default": isDefault, "rule": rule, "waiting": waiting] as Fields).encode(to: encoder)
        }
    }

    public struct Announcement: Codable, Hashable, Sendable {
        /// the data of its system entry: event, and the content as announcement
        public var data: JSON
        /// number of the entry in the room
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// the writer
        public var from: Sender?

        public init(data: JSON = JSON.null, seq: Int = 0, ts: Int = 0, from: Sender? = nil) {
            self.data = data
            self.seq = seq
            self.ts = ts
            self.from = from
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.data = try fields.value("data", JSON.self) ?? JSON.null
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.from = try fields.value("from", Sender.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["data": data, "seq": seq, "ts": ts, "from": from] as Fields).encode(to: encoder)
        }
    }

    public struct RoomInfo: Codable, Hashable, Sendable {
        /// when it was created, in ms since the epoch
        public var createdAt: Int
        /// seq of the oldest stored entry that you can read
        public var first: Int
        /// only owners, operators and admins write
        public var frozen: Bool
        /// what guests may do in a public room
        public var guest: String
        /// seq of the newest entry
        public var head: Int
        /// who reads and writes: any user, members, or two users
        public var kind: String
        /// minimal time between two updates of a live value for a reader; 0 = every update
        public var liveIntervalMs: Int
        /// number of members
        public var members: Int
        /// number of messages
        public var n: Int
        /// display name; empty for a direct room
        public var name: String
        /// seq of each pinned message, the latest pin first
        public var pinned: [Int]
        /// id of the room
        public var room: String
        /// minimal seconds between two messages of a member; 0 = off
        public var slowMode: Int
        /// who may set state keys
        public var state: String
        /// minimal time between two updates of a state key for a reader; 0 = every update
        public var stateIntervalMs: Int
        /// the newest announcement, while it is stored
        public var announcement: Announcement?
        /// you have archived the room
        public var archived: Bool?
        /// JSON values by name
        public var attributes: [String: JSON]?
        /// whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes
        public var beforeSend: String?
        /// the rooms that have this one as their parent, oldest first
        public var children: [String]?
        /// you have hidden the room; a direct room is hidden until its next message
        public var hidden: Bool?
        /// new members read nothing from before their joining; absent = they read everything
        public var history: String?
        /// the room is on hold, so messages cannot be edited or deleted
        public var hold: Bool?
        /// the app's backend governs the room: members cannot invite, leave, or change it
        public var managed: Bool?
        /// you have marked the room as unread, and your read mark has not moved since
        public var markedUnread: Bool?
        /// the most characters of a message's text; absent = no limit
        public var maxLength: Int?
        /// who may mention all~; absent = all members
        public var mentionAll: String?
        /// unread messages that mention you, at most 100
        public var mentions: Int?
        /// lowest user level that may write; absent = no limit
        public var minLevel: Int?
        /// the reason for your mute, while its entry is stored
        public var muteReason: String?
        /// a moderator has forbidden you to write
        public var muted: Bool?
        /// end of your mute, in ms since the epoch; absent = no end
        public var mutedUntil: Int?
        /// the room refuses uploads, and messages with files
        public var noFiles: Bool?
        /// a viewer cannot repeat a text within 30 s
        public var noRepeats: Bool?
        /// which messages notify you now; absent = all
        public var notify: String?
        /// which messages notify members without a choice of their own; absent = all up to 100 members, else mentions
        public var notifyDefault: String?
        /// your own choice of notify; absent = the default of the room
        public var notifyOwn: String?
        /// when notify_own ends, in ms since the epoch; absent = no end
        public var notifyUntil: Int?
        /// the room whose members, roles, mutes and bans this one has
        public var parent: String?
        /// the other user of a direct room
        public var peer: Peer?
        /// from room.create: the invited users become members only by room.join
        public var pending: Bool?
        /// when you pinned the room in your list, in ms since the epoch
        public var pinnedAt: Int?
        /// a change of members appends no entry, and notifies nobody
        public var quiet: Bool?
        /// your role; absent if you are not a member
        public var role: String?
        /// the first seq that you can read, if the room hides its history or you have cleared it
        public var visibleFrom: Int?

        public init(createdAt: Int = 0, first: Int = 0, frozen: Bool = false, guest: String = "", head: Int = 0, kind: String = "", liveIntervalMs: Int = 0, members: Int = 0, n: Int = 0, name: String = "", pinned: [Int] = [Int](), room: String = "", slowMode: Int = 0, state: String = "", stateIntervalMs: Int = 0, announcement: Announcement? = nil, archived: Bool? = nil, attributes: [String: JSON]? = nil, beforeSend: String? = nil, hidden: Bool? = nil, history: String? = nil, managed: Bool? = nil, markedUnread: Bool? = nil, maxLength: Int? = nil, mentions: Int? = nil, muted: Bool? = nil, mutedUntil: Int? = nil, noFiles: Bool? = nil, notify: String? = nil, notifyDefault: String? = nil, notifyOwn: String? = nil, notifyUntil: Int? = nil, peer: Peer? = nil, pending: Bool? = nil, pinnedAt: Int? = nil, role: String? = nil, visibleFrom: Int? = nil, minLevel: Int? = nil, muteReason: String? = nil, noRepeats: Bool? = nil, hold: Bool? = nil, children: [String]? = nil, mentionAll: String? = nil, parent: String? = nil, quiet: Bool? = nil) {
            self.createdAt = createdAt
            self.first = first
            self.frozen = frozen
            self.guest = guest
            self.head = head
            self.kind = kind
            self.liveIntervalMs = liveIntervalMs
            self.members = members
            self.n = n
            self.name = name
            self.pinned = pinned
            self.room = room
            self.slowMode = slowMode
            self.state = state
            self.stateIntervalMs = stateIntervalMs
            self.announcement = announcement
            self.archived = archived
            self.attributes = attributes
            self.beforeSend = beforeSend
            self.children = children
            self.hidden = hidden
            self.history = history
            self.hold = hold
            self.managed = managed
            self.markedUnread = markedUnread
            self.maxLength = maxLength
            self.mentionAll = mentionAll
            self.mentions = mentions
            self.minLevel = minLevel
            self.muteReason = muteReason
            self.muted = muted
            self.mutedUntil = mutedUntil
            self.noFiles = noFiles
            self.noRepeats = noRepeats
            self.notify = notify
            self.notifyDefault = notifyDefault
            self.notifyOwn = notifyOwn
            self.notifyUntil = notifyUntil
            self.parent = parent
            self.peer = peer
            self.pending = pending
            self.pinnedAt = pinnedAt
            self.quiet = quiet
            self.role = role
            self.visibleFrom = visibleFrom
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.createdAt = try fields.value("created_at", Int.self) ?? 0
            self.first = try fields.value("first", Int.self) ?? 0
            self.frozen = try fields.value("frozen", Bool.self) ?? false
            self.guest = try fields.value("guest", String.self) ?? ""
            self.head = try fields.value("head", Int.self) ?? 0
            self.kind = try fields.value("kind", String.self) ?? ""
            self.liveIntervalMs = try fields.value("live_interval_ms", Int.self) ?? 0
            self.members = try fields.value("members", Int.self) ?? 0
            self.n = try fields.value("n", Int.self) ?? 0
            self.name = try fields.value("name", String.self) ?? ""
            self.pinned = try fields.list("pinned", [Int].self) ?? [Int]()
            self.room = try fields.value("room", String.self) ?? ""
            self.slowMode = try fields.value("slow_mode", Int.self) ?? 0
            self.state = try fields.value("state", String.self) ?? ""
            self.stateIntervalMs = try fields.value("state_interval_ms", Int.self) ?? 0
            self.announcement = try fields.value("announcement", Announcement.self)
            self.archived = try fields.value("archived", Bool.self)
            self.attributes = try fields.value("attributes", [String: JSON].self)
            self.beforeSend = try fields.value("before_send", String.self)
            self.children = try fields.list("children", [String].self)
            self.hidden = try fields.value("hidden", Bool.self)
            self.history = try fields.value("history", String.self)
            self.hold = try fields.value("hold", Bool.self)
            self.managed = try fields.value("managed", Bool.self)
            self.markedUnread = try fields.value("marked_unread", Bool.self)
            self.maxLength = try fields.value("max_length", Int.self)
            self.mentionAll = try fields.value("mention_all", String.self)
            self.mentions = try fields.value("mentions", Int.self)
            self.minLevel = try fields.value("min_level", Int.self)
            self.muteReason = try fields.value("mute_reason", String.self)
            self.muted = try fields.value("muted", Bool.self)
            self.mutedUntil = try fields.value("muted_until", Int.self)
            self.noFiles = try fields.value("no_files", Bool.self)
            self.noRepeats = try fields.value("no_repeats", Bool.self)
            self.notify = try fields.value("notify", String.self)
            self.notifyDefault = try fields.value("notify_default", String.self)
            self.notifyOwn = try fields.value("notify_own", String.self)
            self.notifyUntil = try fields.value("notify_until", Int.self)
            self.parent = try fields.value("parent", String.self)
            self.peer = try fields.value("peer", Peer.self)
            self.pending = try fields.value("pending", Bool.self)
            self.pinnedAt = try fields.value("pinned_at", Int.self)
            self.quiet = try fields.value("quiet", Bool.self)
            self.role = try fields.value("role", String.self)
            self.visibleFrom = try fields.value("visible_from", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["created_at": createdAt, "first": first, "frozen": frozen, "guest": guest, "head": head, "kind": kind, "live_interval_ms": liveIntervalMs, "members": members, "n": n, "name": name, "pinned": pinned, "room": room, "slow_mode": slowMode, "state": state, "state_interval_ms": stateIntervalMs, "announcement": announcement, "archived": archived, "attributes": attributes, "before_send": beforeSend, "children": children, "hidden": hidden, "history": history, "hold": hold, "managed": managed, "marked_unread": markedUnread, "max_length": maxLength, "mention_all": mentionAll, "mentions": mentions, "min_level": minLevel, "mute_reason": muteReason, "muted": muted, "muted_until": mutedUntil, "no_files": noFiles, "no_repeats": noRepeats, "notify": notify, "notify_default": notifyDefault, "notify_own": notifyOwn, "notify_until": notifyUntil, "parent": parent, "peer": peer, "pending": pending, "pinned_at": pinnedAt, "quiet": quiet, "role": role, "visible_from": visibleFrom] as Fields).encode(to: encoder)
        }
    }

    public struct RoomDeleted: Codable, Hashable, Sendable {
        /// a new room with the same id continues after this seq
        public var head: Int
        /// id of the room
        public var room: String

        public init(head: Int = 0, room: String = "") {
            self.head = head
            self.room = room
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.head = try fields.value("head", Int.self) ?? 0
            self.room = try fields.value("room", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["head": head, "room": room] as Fields).encode(to: encoder)
        }
    }

    public struct RoomHold: Codable, Hashable, Sendable {
        /// this call has changed that
        public var changed: Bool
        /// the room is on hold
        public var hold: Bool
        /// id of the room
        public var room: String

        public init(changed: Bool = false, hold: Bool = false, room: String = "") {
            self.changed = changed
            self.hold = hold
            self.room = room
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.hold = try fields.value("hold", Bool.self) ?? false
            self.room = try fields.value("room", String.self) ?? ""
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "hold": hold, "room": room] as Fields).encode(to: encoder)
        }
    }

    public struct Membership: Codable, Hashable, Sendable {
        /// id of the room
        public var room: String
        /// seq of the entry that records the change
        public var seq: Int
        /// your role; absent after leaving
        public var role: String?

        public init(room: String = "", seq: Int = 0, role: String? = nil) {
            self.room = room
            self.seq = seq
            self.role = role
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.role = try fields.value("role", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["room": room, "seq": seq, "role": role] as Fields).encode(to: encoder)
        }
    }

    public struct ManagedMember: Codable, Hashable, Sendable {
        /// id of the user
        public var user: String
        /// the user's display name in all rooms; needs the scope users
        public var name: String?
        /// address of the user's picture in all rooms; needs the scope users
        public var picture: String?
        /// operator or member; without it, a member keeps their role
        public var role: String?
        /// if this call adds the member, the readable history is unread
        public var unread: Bool?

        public init(user: String = "", name: String? = nil, picture: String? = nil, role: String? = nil, unread: Bool? = nil) {
            self.user = user
            self.name = name
            self.picture = picture
            self.role = role
            self.unread = unread
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.user = try fields.value("user", String.self) ?? ""
            self.name = try fields.value("name", String.self)
            self.picture = try fields.value("picture", String.self)
            self.role = try fields.value("role", String.self)
            self.unread = try fields.value("unread", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["user": user, "name": name, "picture": picture, "role": role, "unread": unread] as Fields).encode(to: encoder)
        }
    }

    public struct MemberBlock: Codable, Hashable, Sendable {
        /// ids of the two members, in byte order
        public var users: [String]

        public init(users: [String] = [String]()) {
            self.users = users
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.users = try fields.list("users", [String].self) ?? [String]()
        }

        public func encode(to encoder: any Encoder) throws {
            try (["users": users] as Fields).encode(to: encoder)
        }
    }

    public struct ManagedRoom: Codable, Hashable, Sendable {
        /// this call has created or changed the room, or changed a name or picture
        public var changed: Bool
        /// this call has created the room
        public var created: Bool
        /// when it was created, in ms since the epoch
        public var createdAt: Int
        /// seq of the oldest stored entry that you can read
        public var first: Int
        /// only owners, operators and admins write
        public var frozen: Bool
        /// what guests may do in a public room
        public var guest: String
        /// seq of the newest entry
        public var head: Int
        /// who reads and writes: any user, members, or two users
        public var kind: String
        /// minimal time between two updates of a live value for a reader; 0 = every update
        public var liveIntervalMs: Int
        /// number of members
        public var members: Int
        /// number of messages
        public var n: Int
        /// display name
        public var name: String
        /// seq of each pinned message, the latest pin first
        public var pinned: [Int]
        /// id of the room
        public var room: String
        /// minimal seconds between two messages of a member; 0 = off
        public var slowMode: Int
        /// who may set state keys
        public var state: String
        /// minimal time between two updates of a state key for a reader; 0 = every update
        public var stateIntervalMs: Int
        /// the newest announcement, while it is stored
        public var announcement: Announcement?
        /// you have archived the room
        public var archived: Bool?
        /// JSON values by name
        public var attributes: [String: JSON]?
        /// listed users who are no members, because they are banned
        public var banned: [String]?
        /// whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes
        public var beforeSend: String?
        /// blocks between members of a private room
        public var blocks: [MemberBlock]?
        /// the rooms that have this one as their parent, oldest first
        public var children: [String]?
        /// listed users whose name was shortened or cleaned
        public var cleanedNames: [String]?
        /// listed users whose picture was too long to use
        public var droppedPictures: [String]?
        /// some members of the parent are still being added
        public var filling: Bool?
        /// you have hidden the room; a direct room is hidden until its next message
        public var hidden: Bool?
        /// new members read nothing from before their joining; absent = they read everything
        public var history: String?
        /// the room is on hold, so messages cannot be edited or deleted
        public var hold: Bool?
        /// the app's backend governs the room: members cannot invite, leave, or change it
        public var managed: Bool?
        /// you have marked the room as unread, and your read mark has not moved since
        public var markedUnread: Bool?
        /// the most characters of a message's text; absent = no limit
        public var maxLength: Int?
        /// who may mention all~; absent = all members
        public var mentionAll: String?
        /// unread messages that mention you, at most 100
        public var mentions: Int?
        /// lowest user level that may write; absent = no limit
        public var minLevel: Int?
        /// the reason for your mute, while its entry is stored
        public var muteReason: String?
        /// a moderator has forbidden you to write
        public var muted: Bool?
        /// end of your mute, in ms since the epoch; absent = no end
        public var mutedUntil: Int?
        /// the room refuses uploads, and messages with files
        public var noFiles: Bool?
        /// a viewer cannot repeat a text within 30 s
        public var noRepeats: Bool?
        /// which messages notify you now; absent = all
        public var notify: String?
        /// which messages notify members without a choice of their own; absent = all up to 100 members, else mentions
        public var notifyDefault: String?
        /// your own choice of notify; absent = the default of the room
        public var notifyOwn: String?
        /// when notify_own ends, in ms since the epoch; absent = no end
        public var notifyUntil: Int?
        /// the room whose members, roles, mutes and bans this one has
        public var parent: String?
        /// the other user of a direct room
        public var peer: Peer?
        /// from room.create: the invited users become members only by room.join
        public var pending: Bool?
        /// when you pinned the room in your list, in ms since the epoch
        public var pinnedAt: Int?
        /// a change of members appends no entry, and notifies nobody
        public var quiet: Bool?
        /// your role; absent if you are not a member
        public var role: String?
        /// the first seq that you can read, if the room hides its history or you have cleared it
        public var visibleFrom: Int?

        public init(changed: Bool = false, created: Bool = false, createdAt: Int = 0, first: Int = 0, frozen: Bool = false, guest: String = "", head: Int = 0, kind: String = "", liveIntervalMs: Int = 0, members: Int = 0, n: Int = 0, name: String = "", pinned: [Int] = [Int](), room: String = "", slowMode: Int = 0, state: String = "", stateIntervalMs: Int = 0, announcement: Announcement? = nil, archived: Bool? = nil, attributes: [String: JSON]? = nil, banned: [String]? = nil, beforeSend: String? = nil, blocks: [MemberBlock]? = nil, cleanedNames: [String]? = nil, droppedPictures: [String]? = nil, hidden: Bool? = nil, history: String? = nil, managed: Bool? = nil, markedUnread: Bool? = nil, maxLength: Int? = nil, mentions: Int? = nil, muted: Bool? = nil, mutedUntil: Int? = nil, noFiles: Bool? = nil, notify: String? = nil, notifyDefault: String? = nil, notifyOwn: String? = nil, notifyUntil: Int? = nil, peer: Peer? = nil, pending: Bool? = nil, pinnedAt: Int? = nil, role: String? = nil, visibleFrom: Int? = nil, minLevel: Int? = nil, muteReason: String? = nil, noRepeats: Bool? = nil, hold: Bool? = nil, children: [String]? = nil, filling: Bool? = nil, mentionAll: String? = nil, parent: String? = nil, quiet: Bool? = nil) {
            self.changed = changed
            self.created = created
            self.createdAt = createdAt
            self.first = first
            self.frozen = frozen
            self.guest = guest
            self.head = head
            self.kind = kind
            self.liveIntervalMs = liveIntervalMs
            self.members = members
            self.n = n
            self.name = name
            self.pinned = pinned
            self.room = room
            self.slowMode = slowMode
            self.state = state
            self.stateIntervalMs = stateIntervalMs
            self.announcement = announcement
            self.archived = archived
            self.attributes = attributes
            self.banned = banned
            self.beforeSend = beforeSend
            self.blocks = blocks
            self.children = children
            self.cleanedNames = cleanedNames
            self.droppedPictures = droppedPictures
            self.filling = filling
            self.hidden = hidden
            self.history = history
            self.hold = hold
            self.managed = managed
            self.markedUnread = markedUnread
            self.maxLength = maxLength
            self.mentionAll = mentionAll
            self.mentions = mentions
            self.minLevel = minLevel
            self.muteReason = muteReason
            self.muted = muted
            self.mutedUntil = mutedUntil
            self.noFiles = noFiles
            self.noRepeats = noRepeats
            self.notify = notify
            self.notifyDefault = notifyDefault
            self.notifyOwn = notifyOwn
            self.notifyUntil = notifyUntil
            self.parent = parent
            self.peer = peer
            self.pending = pending
            self.pinnedAt = pinnedAt
            self.quiet = quiet
            self.role = role
            self.visibleFrom = visibleFrom
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.created = try fields.value("created", Bool.self) ?? false
            self.createdAt = try fields.value("created_at", Int.self) ?? 0
            self.first = try fields.value("first", Int.self) ?? 0
            self.frozen = try fields.value("frozen", Bool.self) ?? false
            self.guest = try fields.value("guest", String.self) ?? ""
            self.head = try fields.value("head", Int.self) ?? 0
            self.kind = try fields.value("kind", String.self) ?? ""
            self.liveIntervalMs = try fields.value("live_interval_ms", Int.self) ?? 0
            self.members = try fields.value("members", Int.self) ?? 0
            self.n = try fields.value("n", Int.self) ?? 0
            self.name = try fields.value("name", String.self) ?? ""
            self.pinned = try fields.list("pinned", [Int].self) ?? [Int]()
            self.room = try fields.value("room", String.self) ?? ""
            self.slowMode = try fields.value("slow_mode", Int.self) ?? 0
            self.state = try fields.value("state", String.self) ?? ""
            self.stateIntervalMs = try fields.value("state_interval_ms", Int.self) ?? 0
            self.announcement = try fields.value("announcement", Announcement.self)
            self.archived = try fields.value("archived", Bool.self)
            self.attributes = try fields.value("attributes", [String: JSON].self)
            self.banned = try fields.list("banned", [String].self)
            self.beforeSend = try fields.value("before_send", String.self)
            self.blocks = try fields.list("blocks", [MemberBlock].self)
            self.children = try fields.list("children", [String].self)
            self.cleanedNames = try fields.list("cleaned_names", [String].self)
            self.droppedPictures = try fields.list("dropped_pictures", [String].self)
            self.filling = try fields.value("filling", Bool.self)
            self.hidden = try fields.value("hidden", Bool.self)
            self.history = try fields.value("history", String.self)
            self.hold = try fields.value("hold", Bool.self)
            self.managed = try fields.value("managed", Bool.self)
            self.markedUnread = try fields.value("marked_unread", Bool.self)
            self.maxLength = try fields.value("max_length", Int.self)
            self.mentionAll = try fields.value("mention_all", String.self)
            self.mentions = try fields.value("mentions", Int.self)
            self.minLevel = try fields.value("min_level", Int.self)
            self.muteReason = try fields.value("mute_reason", String.self)
            self.muted = try fields.value("muted", Bool.self)
            self.mutedUntil = try fields.value("muted_until", Int.self)
            self.noFiles = try fields.value("no_files", Bool.self)
            self.noRepeats = try fields.value("no_repeats", Bool.self)
            self.notify = try fields.value("notify", String.self)
            self.notifyDefault = try fields.value("notify_default", String.self)
            self.notifyOwn = try fields.value("notify_own", String.self)
            self.notifyUntil = try fields.value("notify_until", Int.self)
            self.parent = try fields.value("parent", String.self)
            self.peer = try fields.value("peer", Peer.self)
            self.pending = try fields.value("pending", Bool.self)
            self.pinnedAt = try fields.value("pinned_at", Int.self)
            self.quiet = try fields.value("quiet", Bool.self)
            self.role = try fields.value("role", String.self)
            self.visibleFrom = try fields.value("visible_from", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "created": created, "created_at": createdAt, "first": first, "frozen": frozen, "guest": guest, "head": head, "kind": kind, "live_interval_ms": liveIntervalMs, "members": members, "n": n, "name": name, "pinned": pinned, "room": room, "slow_mode": slowMode, "state": state, "state_interval_ms": stateIntervalMs, "announcement": announcement, "archived": archived, "attributes": attributes, "banned": banned, "before_send": beforeSend, "blocks": blocks, "children": children, "cleaned_names": cleanedNames, "dropped_pictures": droppedPictures, "filling": filling, "hidden": hidden, "history": history, "hold": hold, "managed": managed, "marked_unread": markedUnread, "max_length": maxLength, "mention_all": mentionAll, "mentions": mentions, "min_level": minLevel, "mute_reason": muteReason, "muted": muted, "muted_until": mutedUntil, "no_files": noFiles, "no_repeats": noRepeats, "notify": notify, "notify_default": notifyDefault, "notify_own": notifyOwn, "notify_until": notifyUntil, "parent": parent, "peer": peer, "pending": pending, "pinned_at": pinnedAt, "quiet": quiet, "role": role, "visible_from": visibleFrom] as Fields).encode(to: encoder)
        }
    }

    public struct RoomsPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the rooms
        public var rooms: [ListedRoom]
        /// unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page
        public var badge: Int?
        /// pass this on to get the next page; absent on the last page
        public var next: String?
        /// unread messages of all your rooms; only on the first page
        public var unread: Int?

        public init(more: Bool = false, rooms: [ListedRoom] = [ListedRoom](), badge: Int? = nil, next: String? = nil, unread: Int? = nil) {
            self.more = more
            self.rooms = rooms
            self.badge = badge
            self.next = next
            self.unread = unread
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.rooms = try fields.list("rooms", [ListedRoom].self) ?? [ListedRoom]()
            self.badge = try fields.value("badge", Int.self)
            self.next = try fields.value("next", String.self)
            self.unread = try fields.value("unread", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "rooms": rooms, "badge": badge, "next": next, "unread": unread] as Fields).encode(to: encoder)
        }
    }

    public struct Found: Codable, Hashable, Sendable {
        /// the messages in their present form, newest first
        public var messages: [Entry]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(messages: [Entry] = [Entry](), more: Bool = false, next: String? = nil) {
            self.messages = messages
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.messages = try fields.list("messages", [Entry].self) ?? [Entry]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["messages": messages, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct SessionSetResult: Codable, Hashable, Sendable {
        public var backlog: Int
        public var focus: [String]

        public init(backlog: Int = 0, focus: [String] = [String]()) {
            self.backlog = backlog
            self.focus = focus
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.backlog = try fields.value("backlog", Int.self) ?? 0
            self.focus = try fields.list("focus", [String].self) ?? [String]()
        }

        public func encode(to encoder: any Encoder) throws {
            try (["backlog": backlog, "focus": focus] as Fields).encode(to: encoder)
        }
    }

    public struct Settings: Codable, Hashable, Sendable {
        /// all settings by name
        public var settings: [String: JSON]
        /// version of the settings, for if_ver
        public var ver: Int

        public init(settings: [String: JSON] = [String: JSON](), ver: Int = 0) {
            self.settings = settings
            self.ver = ver
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.settings = try fields.value("settings", [String: JSON].self) ?? [String: JSON]()
            self.ver = try fields.value("ver", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["settings": settings, "ver": ver] as Fields).encode(to: encoder)
        }
    }

    public struct SettingsSet: Codable, Hashable, Sendable {
        /// false if there was nothing to change
        public var changed: Bool
        /// version of the settings, for if_ver
        public var ver: Int

        public init(changed: Bool = false, ver: Int = 0) {
            self.changed = changed
            self.ver = ver
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.changed = try fields.value("changed", Bool.self) ?? false
            self.ver = try fields.value("ver", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["changed": changed, "ver": ver] as Fields).encode(to: encoder)
        }
    }

    public struct SignalSent: Codable, Hashable, Sendable {
        /// number of devices to which it was sent; 0 if the user hides their presence
        public var devices: Int

        public init(devices: Int = 0) {
            self.devices = devices
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.devices = try fields.value("devices", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["devices": devices] as Fields).encode(to: encoder)
        }
    }

    public struct StateValue: Codable, Hashable, Sendable {
        /// the user who set it
        public var from: Sender
        /// the state key
        public var key: String
        /// id of the room
        public var room: String
        /// head of the room at that time
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// version of the value, for if_ver
        public var ver: Int
        /// the value: any JSON
        public var data: JSON?
        /// the key was deleted
        public var deleted: Bool?
        /// data has bytes that are not UTF-8, in base64
        public var encoding: String?

        public init(from: Sender = Sender(), key: String = "", room: String = "", seq: Int = 0, ts: Int = 0, ver: Int = 0, data: JSON? = nil, deleted: Bool? = nil, encoding: String? = nil) {
            self.from = from
            self.key = key
            self.room = room
            self.seq = seq
            self.ts = ts
            self.ver = ver
            self.data = data
            self.deleted = deleted
            self.encoding = encoding
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.from = try fields.value("from", Sender.self) ?? Sender()
            self.key = try fields.value("key", String.self) ?? ""
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.ver = try fields.value("ver", Int.self) ?? 0
            self.data = try fields.value("data", JSON.self)
            self.deleted = try fields.value("deleted", Bool.self)
            self.encoding = try fields.value("encoding", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["from": from, "key": key, "room": room, "seq": seq, "ts": ts, "ver": ver, "data": data, "deleted": deleted, "encoding": encoding] as Fields).encode(to: encoder)
        }
    }

    public struct StateSet: Codable, Hashable, Sendable {
        /// the state key
        public var key: String
        /// id of the room
        public var room: String
        /// head of the room at that time
        public var seq: Int
        /// time in ms since the epoch
        public var ts: Int
        /// version of the value, for if_ver
        public var ver: Int

        public init(key: String = "", room: String = "", seq: Int = 0, ts: Int = 0, ver: Int = 0) {
            self.key = key
            self.room = room
            self.seq = seq
            self.ts = ts
            self.ver = ver
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.key = try fields.value("key", String.self) ?? ""
            self.room = try fields.value("room", String.self) ?? ""
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.ver = try fields.value("ver", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["key": key, "room": room, "seq": seq, "ts": ts, "ver": ver] as Fields).encode(to: encoder)
        }
    }

    public struct StreamState: Codable, Hashable, Sendable {
        /// seq of the message that starts the stream
        public var seq: Int
        /// the text so far, or all of it; an API key needs the scope read for a user's text
        public var text: String
        /// time in ms since the epoch
        public var ts: Int
        /// absent while the stream is open
        public var end: String?
        /// text has only its first 32 KiB, because a reply over MQTT has no space for all
        public var truncated: Bool?

        public init(seq: Int = 0, text: String = "", ts: Int = 0, end: String? = nil, truncated: Bool? = nil) {
            self.seq = seq
            self.text = text
            self.ts = ts
            self.end = end
            self.truncated = truncated
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.seq = try fields.value("seq", Int.self) ?? 0
            self.text = try fields.value("text", String.self) ?? ""
            self.ts = try fields.value("ts", Int.self) ?? 0
            self.end = try fields.value("end", String.self)
            self.truncated = try fields.value("truncated", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["seq": seq, "text": text, "ts": ts, "end": end, "truncated": truncated] as Fields).encode(to: encoder)
        }
    }

    public struct SyncedRoomsItem: Codable, Hashable, Sendable {
        /// seq of the oldest stored entry
        public var first: Int?
        /// seq of the first missing entry
        public var from: Int?
        /// some entries are no longer stored, or a restore removed them
        public var gap: Bool?
        /// to is the head of the room
        public var live: Bool?
        /// the missing entries, as MQTT delivers them
        public var messages: [Entry]?
        /// id of the room
        public var room: String?
        /// you now have all entries up to this seq; if live is false, call again with it
        public var to: Int?
        /// why you cannot read the room
        public var error: Problem?

        public init(first: Int? = nil, from: Int? = nil, gap: Bool? = nil, live: Bool? = nil, messages: [Entry]? = nil, room: String? = nil, to: Int? = nil, error: Problem? = nil) {
            self.first = first
            self.from = from
            self.gap = gap
            self.live = live
            self.messages = messages
            self.room = room
            self.to = to
            self.error = error
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.first = try fields.value("first", Int.self)
            self.from = try fields.value("from", Int.self)
            self.gap = try fields.value("gap", Bool.self)
            self.live = try fields.value("live", Bool.self)
            self.messages = try fields.list("messages", [Entry].self)
            self.room = try fields.value("room", String.self)
            self.to = try fields.value("to", Int.self)
            self.error = try fields.value("error", Problem.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["first": first, "from": from, "gap": gap, "live": live, "messages": messages, "room": room, "to": to, "error": error] as Fields).encode(to: encoder)
        }
    }

    public struct Synced: Codable, Hashable, Sendable {
        /// some rooms have further entries; call again with the to of each room
        public var more: Bool
        /// direct rooms first, then the others by id
        public var rooms: [SyncedRoomsItem]

        public init(more: Bool = false, rooms: [SyncedRoomsItem] = [SyncedRoomsItem]()) {
            self.more = more
            self.rooms = rooms
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.rooms = try fields.list("rooms", [SyncedRoomsItem].self) ?? [SyncedRoomsItem]()
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "rooms": rooms] as Fields).encode(to: encoder)
        }
    }

    public struct ThreadsPage: Codable, Hashable, Sendable {
        /// the first messages of the threads, newest reply first
        public var messages: [Entry]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(messages: [Entry] = [Entry](), more: Bool = false, next: Int? = nil) {
            self.messages = messages
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.messages = try fields.list("messages", [Entry].self) ?? [Entry]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["messages": messages, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct ThreadMark: Codable, Hashable, Sendable {
        /// all replies up to this seq have been read
        public var read: Int
        /// id of the room
        public var room: String
        /// seq of the message that began the thread
        public var thread: Int
        /// later replies of others, among the newest 100
        public var unread: Int

        public init(read: Int = 0, room: String = "", thread: Int = 0, unread: Int = 0) {
            self.read = read
            self.room = room
            self.thread = thread
            self.unread = unread
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.read = try fields.value("read", Int.self) ?? 0
            self.room = try fields.value("room", String.self) ?? ""
            self.thread = try fields.value("thread", Int.self) ?? 0
            self.unread = try fields.value("unread", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["read": read, "room": room, "thread": thread, "unread": unread] as Fields).encode(to: encoder)
        }
    }

    public struct UserDeleted: Codable, Hashable, Sendable {
        /// what happens to the messages of the user
        public var mode: String
        /// id of the user
        public var user: String
        /// the user's messages are being changed; user.get shows an admin when that is done, and what was removed
        public var deleting: Bool?

        public init(mode: String = "", user: String = "", deleting: Bool? = nil) {
            self.mode = mode
            self.user = user
            self.deleting = deleting
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.mode = try fields.value("mode", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
            self.deleting = try fields.value("deleting", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["mode": mode, "user": user, "deleting": deleting] as Fields).encode(to: encoder)
        }
    }

    public struct UsersPage: Codable, Hashable, Sendable {
        /// further pages follow
        public var more: Bool
        /// the users
        public var users: [Profile]
        /// pass this on to get the next page; absent on the last page
        public var next: String?

        public init(more: Bool = false, users: [Profile] = [Profile](), next: String? = nil) {
            self.more = more
            self.users = users
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.more = try fields.value("more", Bool.self) ?? false
            self.users = try fields.list("users", [Profile].self) ?? [Profile]()
            self.next = try fields.value("next", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["more": more, "users": users, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct WebhookInfo: Codable, Hashable, Sendable {
        /// dead letters, which can be sent again
        public var dead: Int
        /// dead letters that were removed for newer ones
        public var dropped: Int
        /// events that wait to be sent
        public var lag: Int
        /// name of the webhook
        public var name: String
        /// number of the last event that is done
        public var place: Int
        /// why the last attempt failed
        public var error: String?
        /// the receiver answered 410; the next reload of the configuration tries again
        public var off: Bool?

        public init(dead: Int = 0, dropped: Int = 0, lag: Int = 0, name: String = "", place: Int = 0, error: String? = nil, off: Bool? = nil) {
            self.dead = dead
            self.dropped = dropped
            self.lag = lag
            self.name = name
            self.place = place
            self.error = error
            self.off = off
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.dead = try fields.value("dead", Int.self) ?? 0
            self.dropped = try fields.value("dropped", Int.self) ?? 0
            self.lag = try fields.value("lag", Int.self) ?? 0
            self.name = try fields.value("name", String.self) ?? ""
            self.place = try fields.value("place", Int.self) ?? 0
            self.error = try fields.value("error", String.self)
            self.off = try fields.value("off", Bool.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["dead": dead, "dropped": dropped, "lag": lag, "name": name, "place": place, "error": error, "off": off] as Fields).encode(to: encoder)
        }
    }

    public struct WebhookList: Codable, Hashable, Sendable {
        /// the webhooks of the configuration
        public var webhooks: [WebhookInfo]

        public init(webhooks: [WebhookInfo] = [WebhookInfo]()) {
            self.webhooks = webhooks
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.webhooks = try fields.list("webhooks", [WebhookInfo].self) ?? [WebhookInfo]()
        }

        public func encode(to encoder: any Encoder) throws {
            try (["webhooks": webhooks] as Fields).encode(to: encoder)
        }
    }

    public struct DeadInfo: Codable, Hashable, Sendable {
        /// when it became a dead letter, in ms since the epoch
        public var at: Int
        /// why the last attempt failed
        public var error: String
        /// id of the event
        public var id: Int
        /// the namespace of users and rooms
        public var namespace: String
        /// id of the room
        public var room: String
        /// how often it was sent
        public var tries: Int
        /// for an event without an entry
        public var event: String?
        /// number of the entry in the room
        public var seq: Int?

        public init(at: Int = 0, error: String = "", id: Int = 0, namespace: String = "", room: String = "", tries: Int = 0, event: String? = nil, seq: Int? = nil) {
            self.at = at
            self.error = error
            self.id = id
            self.namespace = namespace
            self.room = room
            self.tries = tries
            self.event = event
            self.seq = seq
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.at = try fields.value("at", Int.self) ?? 0
            self.error = try fields.value("error", String.self) ?? ""
            self.id = try fields.value("id", Int.self) ?? 0
            self.namespace = try fields.value("namespace", String.self) ?? ""
            self.room = try fields.value("room", String.self) ?? ""
            self.tries = try fields.value("tries", Int.self) ?? 0
            self.event = try fields.value("event", String.self)
            self.seq = try fields.value("seq", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["at": at, "error": error, "id": id, "namespace": namespace, "room": room, "tries": tries, "event": event, "seq": seq] as Fields).encode(to: encoder)
        }
    }

    public struct DeadPage: Codable, Hashable, Sendable {
        /// events that the receiver did not accept, oldest first
        public var dead: [DeadInfo]
        /// further pages follow
        public var more: Bool
        /// pass this on to get the next page; absent on the last page
        public var next: Int?

        public init(dead: [DeadInfo] = [DeadInfo](), more: Bool = false, next: Int? = nil) {
            self.dead = dead
            self.more = more
            self.next = next
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.dead = try fields.list("dead", [DeadInfo].self) ?? [DeadInfo]()
            self.more = try fields.value("more", Bool.self) ?? false
            self.next = try fields.value("next", Int.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["dead": dead, "more": more, "next": next] as Fields).encode(to: encoder)
        }
    }

    public struct Retried: Codable, Hashable, Sendable {
        /// name of the webhook
        public var name: String
        /// number of events that are sent again
        public var retried: Int

        public init(name: String = "", retried: Int = 0) {
            self.name = name
            self.retried = retried
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.name = try fields.value("name", String.self) ?? ""
            self.retried = try fields.value("retried", Int.self) ?? 0
        }

        public func encode(to encoder: any Encoder) throws {
            try (["name": name, "retried": retried] as Fields).encode(to: encoder)
        }
    }

    public struct Whoami: Codable, Hashable, Sendable {
        /// the caller is an admin of the namespace
        public var admin: Bool
        /// the caller is a guest
        public var guest: Bool
        /// the namespace of users and rooms
        public var namespace: String
        /// id of the user
        public var user: String
        /// the caller may read everything in the namespace
        public var auditor: Bool?
        /// when the login expires, in ms since the epoch; absent if it does not
        public var expiresAt: Int?
        /// the attribute level of the user
        public var level: Int?
        /// display name
        public var name: String?
        /// the node that answered
        public var node: String?

        public init(admin: Bool = false, guest: Bool = false, namespace: String = "", user: String = "", auditor: Bool? = nil, expiresAt: Int? = nil, level: Int? = nil, name: String? = nil, node: String? = nil) {
            self.admin = admin
            self.guest = guest
            self.namespace = namespace
            self.user = user
            self.auditor = auditor
            self.expiresAt = expiresAt
            self.level = level
            self.name = name
            self.node = node
        }

        public init(from decoder: any Decoder) throws {
            let fields = try FieldReader(decoder)
            self.admin = try fields.value("admin", Bool.self) ?? false
            self.guest = try fields.value("guest", Bool.self) ?? false
            self.namespace = try fields.value("namespace", String.self) ?? ""
            self.user = try fields.value("user", String.self) ?? ""
            self.auditor = try fields.value("auditor", Bool.self)
            self.expiresAt = try fields.value("expires_at", Int.self)
            self.level = try fields.value("level", Int.self)
            self.name = try fields.value("name", String.self)
            self.node = try fields.value("node", String.self)
        }

        public func encode(to encoder: any Encoder) throws {
            try (["admin": admin, "guest": guest, "namespace": namespace, "user": user, "auditor": auditor, "expires_at": expiresAt, "level": level, "name": name, "node": node] as Fields).encode(to: encoder)
        }
    }
}
