// dart format off
// Generated from the OpenAPI document of a node. After a change of the calls run: make api-types
import 'json.dart' as j;

/// A code of docs/reference/errors.md. It is no enum, because a newer broker can have more codes.
extension type const ErrorCode(String name) {
  /// The user name, password or token was not accepted; check it and log in again.
  static const unauthenticated = ErrorCode('unauthenticated');
  /// The token has expired; get a new one and connect again.
  static const tokenExpired = ErrorCode('token_expired');
  /// Guests may only read here; log in to write.
  static const guestReadOnly = ErrorCode('guest_read_only');
  /// You are not a member of this room; join it or ask for an invitation.
  static const notMember = ErrorCode('not_member');
  /// You are muted in this room; wait until the mute ends or ask an operator.
  static const muted = ErrorCode('muted');
  /// You are banned here; ask an operator to lift the ban.
  static const banned = ErrorCode('banned');
  /// The room is frozen; write again when an operator has unfrozen it.
  static const roomFrozen = ErrorCode('room_frozen');
  /// The room is in slow mode; wait before you write again.
  static const slowMode = ErrorCode('slow_mode');
  /// Too much in a short time; slow down and try again later.
  static const rateLimited = ErrorCode('rate_limited');
  /// This is larger than allowed; send less, or a link to it.
  static const tooLarge = ErrorCode('too_large');
  /// The request is not well formed; correct it and send it again.
  static const badPayload = ErrorCode('bad_payload');
  /// This cid was used before for another message; send this one with a new cid.
  static const cidConflict = ErrorCode('cid_conflict');
  /// The current state does not allow this; check the state, then repeat your change.
  static const conflict = ErrorCode('conflict');
  /// There is nothing under this name; check the spelling.
  static const notFound = ErrorCode('not_found');
  /// You may not do this; ask an operator or an admin.
  static const forbidden = ErrorCode('forbidden');
  /// The broker does not offer this; use what the documentation names instead.
  static const unsupported = ErrorCode('unsupported');
  /// A limit is reached; remove something first or ask an admin to raise it.
  static const limit = ErrorCode('limit');
  /// The token expires soon; renew it with me/rpc/auth.renew to stay connected.
  static const tokenExpiring = ErrorCode('token_expiring');
  /// The message has a word or link that is forbidden here; change it and send it again.
  static const filtered = ErrorCode('filtered');
  /// The cluster has no leader, or this node is not ready; try again in a few seconds.
  static const noQuorum = ErrorCode('no_quorum');
  /// The cluster's disk is nearly full; try again when an admin has made room.
  static const storageFull = ErrorCode('storage_full');
  /// It is not known whether this took effect; check that, or send a message again with the same cid.
  static const outcomeUnknown = ErrorCode('outcome_unknown');
  /// Another cluster serves this namespace; use its address.
  static const moved = ErrorCode('moved');
  /// Your user level is too low to write in this room; wait until a moderator lowers its min_level.
  static const levelTooLow = ErrorCode('level_too_low');
  /// You have just sent this text, and the room refuses repeats; write something else.
  static const repeated = ErrorCode('repeated');
  /// The operator has suspended this namespace; keep your data, and try again when it is resumed.
  static const suspended = ErrorCode('suspended');
  /// The broker has a fault.
  static const internal = ErrorCode('internal');
  /// The broker has not responded. The request may have had its effect.
  static const offline = ErrorCode('offline');
  /// A message has waited so long that the broker could store it twice.
  static const tooOld = ErrorCode('too_old');
}

/// A call of the broker with its params, and the type of its result. `Chat.call` sends it.
final class Call<T> {
  Call._(this.name, this.params, this.readResult);

  final String name;
  final Map<String, Object?> params;
  final T Function(Object? json) readResult;

  /// Continue a connection with a new token
  static Call<AuthRenewResult> authRenew({required String token}) =>
      Call._('auth.renew', {'token': token}, AuthRenewResult.fromJson);

  /// Block a user
  static Call<BlockChange> blocksAdd({required String user}) =>
      Call._('blocks.add', {'user': user}, BlockChange.fromJson);

  /// List the users you have blocked
  static Call<BlocksPage> blocksList({String? after, int? limit}) =>
      Call._('blocks.list', {'after': ?after, 'limit': ?limit}, BlocksPage.fromJson);

  /// Unblock a user
  static Call<BlockChange> blocksRemove({required String user}) =>
      Call._('blocks.remove', {'user': user}, BlockChange.fromJson);

  /// Get a page of the broadcasts
  static Call<BroadcastPage> broadcastList({int? after, int? before, int? limit}) =>
      Call._('broadcast.list', {'after': ?after, 'before': ?before, 'limit': ?limit}, BroadcastPage.fromJson);

  /// Send a message to all users of the namespace, as an admin or a service
  static Call<Posted> broadcastPost({String? cid, String? collapseKey, Object? data, List<String>? files, int? ifVer, List<String>? mentions, Map<String, Object?>? meta, int? replyTo, bool? silent, int? target, int? thread, int? ttl, String? type}) =>
      Call._('broadcast.post', {'cid': ?cid, 'collapse_key': ?collapseKey, 'data': ?data, 'files': ?files, 'if_ver': ?ifVer, 'mentions': ?mentions, 'meta': ?meta, 'reply_to': ?replyTo, 'silent': ?silent, 'target': ?target, 'thread': ?thread, 'ttl': ?ttl, 'type': ?type}, Posted.fromJson);

  /// Request a contact, or accept a request
  static Call<ContactChange> contactsAdd({required String user}) =>
      Call._('contacts.add', {'user': user}, ContactChange.fromJson);

  /// List your contacts and the open requests
  static Call<ContactsPage> contactsList({String? after, int? limit}) =>
      Call._('contacts.list', {'after': ?after, 'limit': ?limit}, ContactsPage.fromJson);

  /// Remove a contact, or decline a request
  static Call<ContactChange> contactsRemove({required String user}) =>
      Call._('contacts.remove', {'user': user}, ContactChange.fromJson);

  /// Remove one of your devices
  static Call<Kicked> devicesKick({bool? all, String? device, String? except, String? user}) =>
      Call._('devices.kick', {'all': ?all, 'device': ?device, 'except': ?except, 'user': ?user}, Kicked.fromJson);

  /// List your devices
  static Call<DeviceList> devicesList({String? user}) =>
      Call._('devices.list', {'user': ?user}, DeviceList.fromJson);

  /// Set the push token of one of your devices
  static Call<PushSet> devicesPush({required String device, required String provider, required String token}) =>
      Call._('devices.push', {'device': device, 'provider': provider, 'token': token}, PushSet.fromJson);

  /// Get a part of a file, in base64
  static Call<FilePart> filesGet({required String id, required String room, int? limit, int? offset, bool? thumb}) =>
      Call._('files.get', {'id': id, 'room': room, 'limit': ?limit, 'offset': ?offset, 'thumb': ?thumb}, FilePart.fromJson);

  /// Get addresses of up to 100 files that need no token
  static Call<FileLinks> filesLinks({required List<String> ids, required String room}) =>
      Call._('files.links', {'ids': ids, 'room': room}, FileLinks.fromJson);

  /// List the files of a room's messages, newest first
  static Call<FilePage> filesList({required String room, int? before, int? limit}) =>
      Call._('files.list', {'room': room, 'before': ?before, 'limit': ?limit}, FilePage.fromJson);

  /// Upload a file in parts
  static Call<FileProgress> filesPut({required String room, String? blurhash, String? data, double? duration, int? height, String? name, int? offset, bool? original, int? size, String? upload, int? width}) =>
      Call._('files.put', {'room': room, 'blurhash': ?blurhash, 'data': ?data, 'duration': ?duration, 'height': ?height, 'name': ?name, 'offset': ?offset, 'original': ?original, 'size': ?size, 'upload': ?upload, 'width': ?width}, FileProgress.fromJson);

  /// Get whether you can upload, and how much
  static Call<FileQuota> filesQuota() =>
      Call._('files.quota', {}, FileQuota.fromJson);

  /// Get a page of the log of a room
  static Call<Page> history({required String room, int? after, int? around, int? before, int? fromTs, int? limit, String? mention, bool? skipDeleted, int? thread, String? type, int? untilTs, String? view}) =>
      Call._('history', {'room': room, 'after': ?after, 'around': ?around, 'before': ?before, 'from_ts': ?fromTs, 'limit': ?limit, 'mention': ?mention, 'skip_deleted': ?skipDeleted, 'thread': ?thread, 'type': ?type, 'until_ts': ?untilTs, 'view': ?view}, Page.fromJson);

  /// List the rooms on hold, as an admin or auditor
  static Call<HoldsPage> holdsList({String? after, int? limit}) =>
      Call._('holds.list', {'after': ?after, 'limit': ?limit}, HoldsPage.fromJson);

  /// Get all that the first screen of an app shows
  static Call<Home> home({int? limit, bool? noRooms}) =>
      Call._('home', {'limit': ?limit, 'no_rooms': ?noRooms}, Home.fromJson);

  /// Get a page of your inbox: invitations, removals, roles, mentions, contacts
  static Call<InboxPage> inbox({int? after, int? before, int? limit, int? read}) =>
      Call._('inbox', {'after': ?after, 'before': ?before, 'limit': ?limit, 'read': ?read}, InboxPage.fromJson);

  /// List the invitations that you have not answered
  static Call<InvitationsPage> invitationsList({String? after, int? limit}) =>
      Call._('invitations.list', {'after': ?after, 'limit': ?limit}, InvitationsPage.fromJson);

  /// Decline an invitation
  static Call<Declined> invitationsRemove({required String room}) =>
      Call._('invitations.remove', {'room': room}, Declined.fromJson);

  /// Take one key package of each device of a user
  static Call<KeysClaimed> keysClaim({required String user, String? device}) =>
      Call._('keys.claim', {'user': user, 'device': ?device}, KeysClaimed.fromJson);

  /// Get the public keys of a user's devices
  static Call<KeysOfUser> keysGet({required String user}) =>
      Call._('keys.get', {'user': user}, KeysOfUser.fromJson);

  /// Publish the public keys of one of your devices
  static Call<KeysSet> keysSet({required String device, Object? keys}) =>
      Call._('keys.set', {'device': device, 'keys': ?keys}, KeysSet.fromJson);

  /// Add one-time key packages to one of your devices, or count them
  static Call<KeysUploaded> keysUpload({required String device, int? expiresAt, Object? lastResort, List<Object?>? packages, bool? replace}) =>
      Call._('keys.upload', {'device': device, 'expires_at': ?expiresAt, 'last_resort': ?lastResort, 'packages': ?packages, 'replace': ?replace}, KeysUploaded.fromJson);

  /// Pin, archive or hide a room in your list, or mark it as unread
  static Call<ListedRoom> listSet({required String room, bool? archived, bool? hidden, bool? markedUnread, bool? pinned}) =>
      Call._('list.set', {'room': room, 'archived': ?archived, 'hidden': ?hidden, 'marked_unread': ?markedUnread, 'pinned': ?pinned}, ListedRoom.fromJson);

  /// End a token, a device, or all logins of a user
  static Call<LoggedOut> logout({bool? all, String? device, String? user}) =>
      Call._('logout', {'all': ?all, 'device': ?device, 'user': ?user}, LoggedOut.fromJson);

  /// List the members of a room
  static Call<MembersPage> members({required String room, String? after, int? limit, String? q}) =>
      Call._('members', {'room': room, 'after': ?after, 'limit': ?limit, 'q': ?q}, MembersPage.fromJson);

  /// Attach data to a message without editing it, as an admin
  static Call<Annotated> messageAnnotate({required Map<String, Object?> annotations, required String room, required int seq, int? ifVer}) =>
      Call._('message.annotate', {'annotations': annotations, 'room': room, 'seq': seq, 'if_ver': ?ifVer}, Annotated.fromJson);

  /// Send an announcement to a room
  static Call<Acted> modAnnounce({required String room, Object? data, String? text}) =>
      Call._('mod.announce', {'room': room, 'data': ?data, 'text': ?text}, Acted.fromJson);

  /// List the moderation actions in a room
  static Call<AuditPage> modAudit({required String room, int? before, int? limit}) =>
      Call._('mod.audit', {'room': room, 'before': ?before, 'limit': ?limit}, AuditPage.fromJson);

  /// Remove a user and forbid them to return
  static Call<Acted> modBan({required String room, required String user, int? deleteMessages, String? reason, int? seconds}) =>
      Call._('mod.ban', {'room': room, 'user': user, 'delete_messages': ?deleteMessages, 'reason': ?reason, 'seconds': ?seconds}, Acted.fromJson);

  /// List the banned users of a room
  static Call<RoomUsersPage> modBans({required String room, String? after, int? limit}) =>
      Call._('mod.bans', {'room': room, 'after': ?after, 'limit': ?limit}, RoomUsersPage.fromJson);

  /// Delete the recent messages of all viewers
  static Call<Acted> modClear({required String room, String? reason, int? seconds}) =>
      Call._('mod.clear', {'room': room, 'reason': ?reason, 'seconds': ?seconds}, Acted.fromJson);

  /// Replace a message by a stub
  static Call<Acted> modDelete({required String room, required int seq, String? reason}) =>
      Call._('mod.delete', {'room': room, 'seq': seq, 'reason': ?reason}, Acted.fromJson);

  /// Let only owners and operators write
  static Call<Acted> modFreeze({required String room, String? reason}) =>
      Call._('mod.freeze', {'room': room, 'reason': ?reason}, Acted.fromJson);

  /// Remove members, or withdraw invitations
  static Call<Acted> modKick({required String room, String? reason, String? user, List<String>? users}) =>
      Call._('mod.kick', {'room': room, 'reason': ?reason, 'user': ?user, 'users': ?users}, Acted.fromJson);

  /// Set the lowest user level that may write
  static Call<Acted> modMinLevel({required int level, required String room, String? reason}) =>
      Call._('mod.min_level', {'level': level, 'room': room, 'reason': ?reason}, Acted.fromJson);

  /// Forbid a user to write
  static Call<Acted> modMute({required String room, required String user, int? deleteMessages, String? reason, int? seconds}) =>
      Call._('mod.mute', {'room': room, 'user': user, 'delete_messages': ?deleteMessages, 'reason': ?reason, 'seconds': ?seconds}, Acted.fromJson);

  /// List the muted users of a room
  static Call<RoomUsersPage> modMutes({required String room, String? after, int? limit}) =>
      Call._('mod.mutes', {'room': room, 'after': ?after, 'limit': ?limit}, RoomUsersPage.fromJson);

  /// Refuse or allow a text that its writer has just sent
  static Call<Acted> modNoRepeats({required String room, bool? on, String? reason}) =>
      Call._('mod.no_repeats', {'room': room, 'on': ?on, 'reason': ?reason}, Acted.fromJson);

  /// Pin or unpin a message
  static Call<Acted> modPin({required String room, required int seq, bool? on}) =>
      Call._('mod.pin', {'room': room, 'seq': seq, 'on': ?on}, Acted.fromJson);

  /// Set the role of a member, as an owner
  static Call<Acted> modRole({required String role, required String room, required String user}) =>
      Call._('mod.role', {'role': role, 'room': room, 'user': user}, Acted.fromJson);

  /// Set the time between two messages of a member
  static Call<Acted> modSlow({required String room, required int seconds, String? reason}) =>
      Call._('mod.slow', {'room': room, 'seconds': seconds, 'reason': ?reason}, Acted.fromJson);

  /// Let a banned user return
  static Call<Acted> modUnban({required String room, required String user, String? reason}) =>
      Call._('mod.unban', {'room': room, 'user': user, 'reason': ?reason}, Acted.fromJson);

  /// Let all members write again
  static Call<Acted> modUnfreeze({required String room, String? reason}) =>
      Call._('mod.unfreeze', {'room': room, 'reason': ?reason}, Acted.fromJson);

  /// Let a muted user write again
  static Call<Acted> modUnmute({required String room, required String user, String? reason}) =>
      Call._('mod.unmute', {'room': room, 'user': user, 'reason': ?reason}, Acted.fromJson);

  /// Get the rules of your namespace
  static Call<NamespaceRules> namespaceGet() =>
      Call._('namespace.get', {}, NamespaceRules.fromJson);

  /// Change rules of your namespace, as an admin
  static Call<NamespaceRules> namespaceSet({bool? acceptInvitations, List<String>? allowedWords, String? createRooms, int? editWindow, String? findUsers, List<String>? forbiddenLinks, List<String>? forbiddenWords, String? invite, String? onForbidden, List<String>? streamWriters, String? writeToStrangers}) =>
      Call._('namespace.set', {'accept_invitations': ?acceptInvitations, 'allowed_words': ?allowedWords, 'create_rooms': ?createRooms, 'edit_window': ?editWindow, 'find_users': ?findUsers, 'forbidden_links': ?forbiddenLinks, 'forbidden_words': ?forbiddenWords, 'invite': ?invite, 'on_forbidden': ?onForbidden, 'stream_writers': ?streamWriters, 'write_to_strangers': ?writeToStrangers}, NamespaceRules.fromJson);

  /// List the rooms in which somebody is present, as an admin or auditor
  static Call<OccupiedRoomsPage> occupancy({String? after, int? limit}) =>
      Call._('occupancy', {'after': ?after, 'limit': ?limit}, OccupiedRoomsPage.fromJson);

  /// Get a link that invites a user or resets their password, as an admin
  static Call<PasswordLink> passwordLink({required String user, String? name, bool? new_, bool? reset, List<String>? rooms, String? slackId, int? ttl}) =>
      Call._('password.link', {'user': user, 'name': ?name, 'new': ?new_, 'reset': ?reset, 'rooms': ?rooms, 'slack_id': ?slackId, 'ttl': ?ttl}, PasswordLink.fromJson);

  /// Get whether a user is online
  static Call<PresenceGetResult> presenceGet({String? room, String? user}) =>
      Call._('presence.get', {'room': ?room, 'user': ?user}, PresenceGetResult.fromJson);

  /// List the users who are present in a room, however many
  static Call<PresentUsersPage> presenceList({required String room, String? after, int? limit}) =>
      Call._('presence.list', {'room': room, 'after': ?after, 'limit': ?limit}, PresentUsersPage.fromJson);

  /// Get up to 100 users at once
  static Call<Profiles> profiles({required List<String> users}) =>
      Call._('profiles', {'users': users}, Profiles.fromJson);

  /// Get the push providers, the key for Web Push and your badge
  static Call<PushInfo> pushGet() =>
      Call._('push.get', {}, PushInfo.fromJson);

  /// Choose which messages of a room notify you
  static Call<ListedRoom> pushRoom({required String notify, required String room, int? seconds}) =>
      Call._('push.room', {'notify': notify, 'room': room, 'seconds': ?seconds}, ListedRoom.fromJson);

  /// Send a push to all devices of a user
  static Call<PushSent> pushSend({required String title, required String user, String? body, Object? data}) =>
      Call._('push.send', {'title': title, 'user': user, 'body': ?body, 'data': ?data}, PushSent.fromJson);

  /// List who reacted to a message
  static Call<ReactionsPage> reactions({required String room, required int seq, String? after, String? emoji, int? limit}) =>
      Call._('reactions', {'room': room, 'seq': seq, 'after': ?after, 'emoji': ?emoji, 'limit': ?limit}, ReactionsPage.fromJson);

  /// Move your read mark forward
  static Call<ReadMark> read({required String room, int? delivered, int? seq}) =>
      Call._('read', {'room': room, 'delivered': ?delivered, 'seq': ?seq}, ReadMark.fromJson);

  /// Get a token with which a user can register, as an admin
  static Call<Token> registerToken({int? ttl, String? user}) =>
      Call._('register_token', {'ttl': ?ttl, 'user': ?user}, Token.fromJson);

  /// Deliver earlier entries to a subscription again
  static Call<ReplayResult> replay({required String room, int? last, int? since}) =>
      Call._('replay', {'room': room, 'last': ?last, 'since': ?since}, ReplayResult.fromJson);

  /// Report a message to the moderators
  static Call<ReportChange> report({required String reason, required String room, required int seq, String? text}) =>
      Call._('report', {'reason': reason, 'room': room, 'seq': seq, 'text': ?text}, ReportChange.fromJson);

  /// List reported messages, as a moderator
  static Call<ReportsPage> reportsList({String? after, int? limit, String? room, String? status}) =>
      Call._('reports.list', {'after': ?after, 'limit': ?limit, 'room': ?room, 'status': ?status}, ReportsPage.fromJson);

  /// Carry out and record the decision about a reported message
  static Call<ReportChange> reportsResolve({required String action, required String room, required int seq, String? note, int? seconds}) =>
      Call._('reports.resolve', {'action': action, 'room': room, 'seq': seq, 'note': ?note, 'seconds': ?seconds}, ReportChange.fromJson);

  /// Put a waiting retention into force now, as an admin
  static Call<RetentionState> retentionConfirm({required int id}) =>
      Call._('retention.confirm', {'id': id}, RetentionState.fromJson);

  /// Get the retention of your namespace, and what a waiting one would delete, as an admin
  static Call<RetentionState> retentionGet() =>
      Call._('retention.get', {}, RetentionState.fromJson);

  /// Replace the retention of your namespace, as an admin
  static Call<RetentionState> retentionSet({String? age, String? bytes, bool? confirm, int? count, bool? default_}) =>
      Call._('retention.set', {'age': ?age, 'bytes': ?bytes, 'confirm': ?confirm, 'count': ?count, 'default': ?default_}, RetentionState.fromJson);

  /// Withdraw the waiting retention of your namespace, as an admin
  static Call<RetentionState> retentionWithdraw() =>
      Call._('retention.withdraw', {}, RetentionState.fromJson);

  /// Remove the picture of a room, as an owner
  static Call<Map<String, Object?>> roomAvatarRemove({required String room}) =>
      Call._('room.avatar.remove', {'room': room}, j.mapOf(j.read<Object?>));

  /// Hide the history of a room from yourself
  static Call<ListedRoom> roomClear({required String room, int? seq}) =>
      Call._('room.clear', {'room': room, 'seq': ?seq}, ListedRoom.fromJson);

  /// Create a room and become its owner
  static Call<RoomInfo> roomCreate({required String room, Map<String, Object?>? attributes, String? guest, String? kind, List<String>? members, String? name}) =>
      Call._('room.create', {'room': room, 'attributes': ?attributes, 'guest': ?guest, 'kind': ?kind, 'members': ?members, 'name': ?name}, RoomInfo.fromJson);

  /// Delete a room, as an owner
  static Call<RoomDeleted> roomDelete({required String room}) =>
      Call._('room.delete', {'room': room}, RoomDeleted.fromJson);

  /// Get a room
  static Call<RoomInfo> roomGet({required String room}) =>
      Call._('room.get', {'room': room}, RoomInfo.fromJson);

  /// Put a room on hold, as an admin
  static Call<RoomHold> roomHold({required String room, String? reason}) =>
      Call._('room.hold', {'room': room, 'reason': ?reason}, RoomHold.fromJson);

  /// List the invited users who have not answered, as a moderator
  static Call<RoomUsersPage> roomInvitations({required String room, String? after, int? limit}) =>
      Call._('room.invitations', {'room': room, 'after': ?after, 'limit': ?limit}, RoomUsersPage.fromJson);

  /// Make users members, or invite them if they must accept
  static Call<Acted> roomInvite({required String room, String? reason, String? user, List<String>? users}) =>
      Call._('room.invite', {'room': room, 'reason': ?reason, 'user': ?user, 'users': ?users}, Acted.fromJson);

  /// Join a public room, or accept an invitation
  static Call<Membership> roomJoin({required String room}) =>
      Call._('room.join', {'room': room}, Membership.fromJson);

  /// Leave a room
  static Call<Membership> roomLeave({required String room}) =>
      Call._('room.leave', {'room': room}, Membership.fromJson);

  /// Create a managed room or bring it to this state, as an admin or a service
  static Call<ManagedRoom> roomPut({required String room, Map<String, Object?>? attributes, bool? frozen, String? guest, String? history, String? kind, int? maxLength, List<ManagedMember>? members, String? mentionAll, int? minLevel, String? name, bool? noFiles, bool? noRepeats, String? parent, bool? quiet, int? slowMode}) =>
      Call._('room.put', {'room': room, 'attributes': ?attributes, 'frozen': ?frozen, 'guest': ?guest, 'history': ?history, 'kind': ?kind, 'max_length': ?maxLength, 'members': ?members, 'mention_all': ?mentionAll, 'min_level': ?minLevel, 'name': ?name, 'no_files': ?noFiles, 'no_repeats': ?noRepeats, 'parent': ?parent, 'quiet': ?quiet, 'slow_mode': ?slowMode}, ManagedRoom.fromJson);

  /// Lift the hold of a room, as an admin
  static Call<RoomHold> roomRelease({required String room, String? reason}) =>
      Call._('room.release', {'room': room, 'reason': ?reason}, RoomHold.fromJson);

  /// Find public rooms
  static Call<RoomsPage> roomSearch({String? after, int? limit, String? q}) =>
      Call._('room.search', {'after': ?after, 'limit': ?limit, 'q': ?q}, RoomsPage.fromJson);

  /// Change the settings of a room, as an owner
  static Call<RoomInfo> roomSet({required String room, Map<String, Object?>? attributes, String? beforeSend, String? guest, String? history, String? kind, int? liveIntervalMs, int? maxLength, String? mentionAll, String? name, bool? noFiles, String? notify, String? state, int? stateIntervalMs}) =>
      Call._('room.set', {'room': room, 'attributes': ?attributes, 'before_send': ?beforeSend, 'guest': ?guest, 'history': ?history, 'kind': ?kind, 'live_interval_ms': ?liveIntervalMs, 'max_length': ?maxLength, 'mention_all': ?mentionAll, 'name': ?name, 'no_files': ?noFiles, 'notify': ?notify, 'state': ?state, 'state_interval_ms': ?stateIntervalMs}, RoomInfo.fromJson);

  /// List your rooms, the public rooms, or as an admin all rooms
  static Call<RoomsPage> roomsList({String? after, bool? all, int? limit, bool? public, String? q, String? sort}) =>
      Call._('rooms.list', {'after': ?after, 'all': ?all, 'limit': ?limit, 'public': ?public, 'q': ?q, 'sort': ?sort}, RoomsPage.fromJson);

  /// Search messages, newest first
  static Call<Found> search({bool? children, String? cursor, bool? desk, String? from, int? fromTs, int? limit, String? q, String? room, int? untilTs}) =>
      Call._('search', {'children': ?children, 'cursor': ?cursor, 'desk': ?desk, 'from': ?from, 'from_ts': ?fromTs, 'limit': ?limit, 'q': ?q, 'room': ?room, 'until_ts': ?untilTs}, Found.fromJson);

  /// Change the settings of a connection
  static Call<SessionSetResult> sessionSet({int? backlog, List<String>? focus}) =>
      Call._('session.set', {'backlog': ?backlog, 'focus': ?focus}, SessionSetResult.fromJson);

  /// Get your private settings
  static Call<Settings> settingsGet() =>
      Call._('settings.get', {}, Settings.fromJson);

  /// Change some of your private settings
  static Call<SettingsSet> settingsSet({required Map<String, Object?> settings, int? ifVer}) =>
      Call._('settings.set', {'settings': settings, 'if_ver': ?ifVer}, SettingsSet.fromJson);

  /// Send data to one connected device of a user, or to all of them
  static Call<SignalSent> signal({required Object? data, required String user, String? device}) =>
      Call._('signal', {'data': data, 'user': user, 'device': ?device}, SignalSent.fromJson);

  /// Get the value of a state key
  static Call<StateValue> stateGet({required String key, required String room}) =>
      Call._('state.get', {'key': key, 'room': room}, StateValue.fromJson);

  /// Set or delete a state key
  static Call<StateSet> stateSet({required String key, required String room, Object? data, int? ifVer}) =>
      Call._('state.set', {'key': key, 'room': room, 'data': ?data, 'if_ver': ?ifVer}, StateSet.fromJson);

  /// Store the whole text of your message that grows
  static Call<StreamState> streamEnd({required String room, required int seq, required String text, bool? interrupted}) =>
      Call._('stream.end', {'room': room, 'seq': seq, 'text': text, 'interrupted': ?interrupted}, StreamState.fromJson);

  /// Get the text so far of a message that grows
  static Call<StreamState> streamGet({required String room, required int seq}) =>
      Call._('stream.get', {'room': room, 'seq': seq}, StreamState.fromJson);

  /// Start a message that grows
  static Call<StreamState> streamStart({required String room, String? cid, List<String>? mentions, Object? meta, int? replyTo, int? thread, int? ttl}) =>
      Call._('stream.start', {'room': room, 'cid': ?cid, 'mentions': ?mentions, 'meta': ?meta, 'reply_to': ?replyTo, 'thread': ?thread, 'ttl': ?ttl}, StreamState.fromJson);

  /// Stop a message that grows, as its asker or a moderator
  static Call<StreamState> streamStop({required String room, required int seq}) =>
      Call._('stream.stop', {'room': room, 'seq': seq}, StreamState.fromJson);

  /// Get the missing entries of up to 100 rooms
  static Call<Synced> sync({required Map<String, int> rooms, int? limit}) =>
      Call._('sync', {'rooms': rooms, 'limit': ?limit}, Synced.fromJson);

  /// List the messages that have replies, newest reply first
  static Call<ThreadsPage> threadsList({required String room, int? after, int? limit}) =>
      Call._('threads.list', {'room': room, 'after': ?after, 'limit': ?limit}, ThreadsPage.fromJson);

  /// Move your read mark in a thread forward
  static Call<ThreadMark> threadsRead({required String room, required int seq, required int thread}) =>
      Call._('threads.read', {'room': room, 'seq': seq, 'thread': thread}, ThreadMark.fromJson);

  /// Remove the avatar of a user
  static Call<Map<String, Object?>> userAvatarRemove({required String user}) =>
      Call._('user.avatar.remove', {'user': user}, j.mapOf(j.read<Object?>));

  /// Delete a user
  static Call<UserDeleted> userDelete({required String mode, required String user}) =>
      Call._('user.delete', {'mode': mode, 'user': user}, UserDeleted.fromJson);

  /// Get a user
  static Call<Profile> userGet({required String user}) =>
      Call._('user.get', {'user': user}, Profile.fromJson);

  /// Register a user
  static Call<Profile> userRegister({required String user, Map<String, Object?>? attributes, String? name, String? password, String? token}) =>
      Call._('user.register', {'user': user, 'attributes': ?attributes, 'name': ?name, 'password': ?password, 'token': ?token}, Profile.fromJson);

  /// Find users by a part of their id or name
  static Call<UsersPage> userSearch({String? after, int? limit, String? q}) =>
      Call._('user.search', {'after': ?after, 'limit': ?limit, 'q': ?q}, UsersPage.fromJson);

  /// Change a user
  static Call<Profile> userSet({required String user, Map<String, Object?>? attributes, bool? disabled, String? name, String? oldPassword, String? password}) =>
      Call._('user.set', {'user': user, 'attributes': ?attributes, 'disabled': ?disabled, 'name': ?name, 'old_password': ?oldPassword, 'password': ?password}, Profile.fromJson);

  /// List the webhooks and their progress, as an admin
  static Call<WebhookList> webhooks() =>
      Call._('webhooks', {}, WebhookList.fromJson);

  /// List the events that a receiver did not accept
  static Call<DeadPage> webhooksDead({required String name, int? after, int? limit}) =>
      Call._('webhooks.dead', {'name': name, 'after': ?after, 'limit': ?limit}, DeadPage.fromJson);

  /// Send these events again, after all that wait
  static Call<Retried> webhooksRetry({required String name, List<int>? ids}) =>
      Call._('webhooks.retry', {'name': name, 'ids': ?ids}, Retried.fromJson);

  /// Get the identity of the caller
  static Call<Whoami> whoami() =>
      Call._('whoami', {}, Whoami.fromJson);
}

final class Problem {
  const Problem({this.code = '', this.status = 0, this.title = '', this.type = '', this.detail, this.location, this.reason, this.retryAfter, this.revoked});

  factory Problem.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Problem(
      code: j.optional(j.read<String>, fields['code']) ?? '',
      status: j.optional(j.read<int>, fields['status']) ?? 0,
      title: j.optional(j.read<String>, fields['title']) ?? '',
      type: j.optional(j.read<String>, fields['type']) ?? '',
      detail: j.optional(j.read<String>, fields['detail']),
      location: j.optional(j.read<String>, fields['location']),
      reason: j.optional(j.read<String>, fields['reason']),
      retryAfter: j.optional(j.read<int>, fields['retry_after']),
      revoked: j.optional(j.read<bool>, fields['revoked']),
    );
  }

  /// stable name of the error, for programs
  final String code;
  /// the HTTP status
  final int status;
  /// what the code means
  final String title;
  /// urn:madang:problem: and the code
  final String type;
  /// explanation of this occurrence
  final String? detail;
  /// with moved: the URL of the cluster that serves the namespace
  final String? location;
  /// with banned: the reason that the moderator has given
  final String? reason;
  /// seconds after which the same request may succeed
  final int? retryAfter;
  /// with unauthenticated: somebody has ended the login or the user
  final bool? revoked;

  Map<String, Object?> toJson() => {'code': code, 'status': status, 'title': title, 'type': type, 'detail': ?detail, 'location': ?location, 'reason': ?reason, 'retry_after': ?retryAfter, 'revoked': ?revoked};
}

final class Token {
  const Token({this.expiresAt = 0, this.token = '', this.device, this.renewal, this.renewalExpiresAt});

  factory Token.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Token(
      expiresAt: j.optional(j.read<int>, fields['expires_at']) ?? 0,
      token: j.optional(j.read<String>, fields['token']) ?? '',
      device: j.optional(j.read<String>, fields['device']),
      renewal: j.optional(j.read<String>, fields['renewal']),
      renewalExpiresAt: j.optional(j.read<int>, fields['renewal_expires_at']),
    );
  }

  /// when the token expires, in ms since the epoch
  final int expiresAt;
  /// the token, for the header Authorization or as MQTT password
  final String token;
  /// the device of the login, if it named one
  final String? device;
  /// secret with which POST /auth/renew returns a new token, without the password
  final String? renewal;
  /// when the secret expires if it is not used
  final int? renewalExpiresAt;

  Map<String, Object?> toJson() => {'expires_at': expiresAt, 'token': token, 'device': ?device, 'renewal': ?renewal, 'renewal_expires_at': ?renewalExpiresAt};
}

final class UploadedFile {
  const UploadedFile({this.id = '', this.name = '', this.sha256 = '', this.size = 0, this.type = '', this.blurhash, this.duration, this.height, this.thumb, this.warnings, this.width});

  factory UploadedFile.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return UploadedFile(
      id: j.optional(j.read<String>, fields['id']) ?? '',
      name: j.optional(j.read<String>, fields['name']) ?? '',
      sha256: j.optional(j.read<String>, fields['sha256']) ?? '',
      size: j.optional(j.read<int>, fields['size']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      blurhash: j.optional(j.read<String>, fields['blurhash']),
      duration: j.optional(j.readDouble, fields['duration']),
      height: j.optional(j.read<int>, fields['height']),
      thumb: j.optional(j.read<bool>, fields['thumb']),
      warnings: j.optional(j.listOf(j.read<String>), fields['warnings']),
      width: j.optional(j.read<int>, fields['width']),
    );
  }

  /// id of the file
  final String id;
  /// name of the file, without a directory
  final String name;
  /// hash of the stored bytes, in hex
  final String sha256;
  /// bytes, as stored
  final int size;
  /// media type, by the content
  final String type;
  /// placeholder to show while the picture loads
  final String? blurhash;
  /// seconds of audio or video
  final double? duration;
  /// pixels of the upright picture
  final int? height;
  /// the file has a preview
  final bool? thumb;
  /// metadata_kept: the node cannot remove a location from this format; no_preview: it could not decode the picture or the poster
  final List<String>? warnings;
  /// pixels of the upright picture
  final int? width;

  Map<String, Object?> toJson() => {'id': id, 'name': name, 'sha256': sha256, 'size': size, 'type': type, 'blurhash': ?blurhash, 'duration': ?duration, 'height': ?height, 'thumb': ?thumb, 'warnings': ?warnings, 'width': ?width};
}

final class Posted {
  const Posted({this.seq = 0, this.ts = 0, this.duplicate});

  factory Posted.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Posted(
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      duplicate: j.optional(j.read<bool>, fields['duplicate']),
    );
  }

  /// number of the entry in the room
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// the cid was used before; seq and ts are of that message
  final bool? duplicate;

  Map<String, Object?> toJson() => {'seq': seq, 'ts': ts, 'duplicate': ?duplicate};
}

final class AuthRenewResult {
  const AuthRenewResult({this.expiresAt = 0, this.user = ''});

  factory AuthRenewResult.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return AuthRenewResult(
      expiresAt: j.optional(j.read<int>, fields['expires_at']) ?? 0,
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// end of the token, in ms since the epoch
  final int expiresAt;
  final String user;

  Map<String, Object?> toJson() => {'expires_at': expiresAt, 'user': user};
}

final class BlockChange {
  const BlockChange({this.blocked = false, this.changed = false, this.user = ''});

  factory BlockChange.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return BlockChange(
      blocked: j.optional(j.read<bool>, fields['blocked']) ?? false,
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// you block the user
  final bool blocked;
  /// false if there was nothing to change
  final bool changed;
  /// id of the user
  final String user;

  Map<String, Object?> toJson() => {'blocked': blocked, 'changed': changed, 'user': user};
}

final class BlockedUser {
  const BlockedUser({this.ts = 0, this.user = '', this.avatar, this.level, this.name});

  factory BlockedUser.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return BlockedUser(
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
    );
  }

  /// time in ms since the epoch
  final int ts;
  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;

  Map<String, Object?> toJson() => {'ts': ts, 'user': user, 'avatar': ?avatar, 'level': ?level, 'name': ?name};
}

final class BlocksPage {
  const BlocksPage({this.blocks = const [], this.more = false, this.next});

  factory BlocksPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return BlocksPage(
      blocks: j.optional(j.listOf(BlockedUser.fromJson), fields['blocks']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// the blocked users, by id
  final List<BlockedUser> blocks;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'blocks': blocks, 'more': more, 'next': ?next};
}

final class Sender {
  const Sender({this.user = '', this.avatar, this.deleted, this.device, this.level, this.name, this.role});

  factory Sender.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Sender(
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      deleted: j.optional(j.read<bool>, fields['deleted']),
      device: j.optional(j.read<String>, fields['device']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
      role: j.optional(j.read<String>, fields['role']),
    );
  }

  /// id of the user
  final String user;
  /// The writer's picture, in a message of a public managed room.
  final String? avatar;
  /// the user was deleted, and user is deleted~
  final bool? deleted;
  /// client id with which it was sent
  final String? device;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;
  /// role of the writer in the room, for messages
  final String? role;

  Map<String, Object?> toJson() => {'user': user, 'avatar': ?avatar, 'deleted': ?deleted, 'device': ?device, 'level': ?level, 'name': ?name, 'role': ?role};
}

final class Broadcast {
  const Broadcast({this.data, this.from = const Sender(), this.n = 0, this.seq = 0, this.ts = 0, this.type = '', this.cid, this.collapseKey, this.encoding, this.ifVer, this.mentions, this.meta, this.replyTo, this.target, this.thread, this.ttl});

  factory Broadcast.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Broadcast(
      data: fields['data'],
      from: j.optional(Sender.fromJson, fields['from']) ?? const Sender(),
      n: j.optional(j.read<int>, fields['n']) ?? 0,
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      cid: j.optional(j.read<String>, fields['cid']),
      collapseKey: j.optional(j.read<String>, fields['collapse_key']),
      encoding: j.optional(j.read<String>, fields['encoding']),
      ifVer: j.optional(j.read<int>, fields['if_ver']),
      mentions: j.optional(j.listOf(j.read<String>), fields['mentions']),
      meta: fields['meta'],
      replyTo: j.optional(j.read<int>, fields['reply_to']),
      target: j.optional(j.read<int>, fields['target']),
      thread: j.optional(j.read<int>, fields['thread']),
      ttl: j.optional(j.read<int>, fields['ttl']),
    );
  }

  /// the content: any JSON; messages of type text have an object with text
  final Object? data;
  /// the writer
  final Sender from;
  /// number of the message among the messages of the room; other entries have that of the message before them
  final int n;
  /// number of the broadcast in its namespace
  final int seq;
  /// when the broker stored it, in ms since the epoch
  final int ts;
  /// text, edit, delete, reaction, system, or a type of your app
  final String type;
  /// the writer's id of the message; a message that is sent again with it is stored once
  final String? cid;
  /// of one writer's messages with the same key, only the newest counts
  final String? collapseKey;
  /// data has bytes that are not UTF-8, in base64
  final String? encoding;
  /// as the writer sent it; it has no effect on a message
  final int? ifVer;
  /// users that the message names; all~ is the whole room
  final List<String>? mentions;
  /// JSON object of the app
  final Object? meta;
  /// seq of the message to which this one replies
  final int? replyTo;
  /// seq of the message that this entry changes
  final int? target;
  /// seq of the message that began the thread
  final int? thread;
  /// seconds after which the message expires
  final int? ttl;

  Map<String, Object?> toJson() => {'data': data, 'from': from, 'n': n, 'seq': seq, 'ts': ts, 'type': type, 'cid': ?cid, 'collapse_key': ?collapseKey, 'encoding': ?encoding, 'if_ver': ?ifVer, 'mentions': ?mentions, 'meta': ?meta, 'reply_to': ?replyTo, 'target': ?target, 'thread': ?thread, 'ttl': ?ttl};
}

final class BroadcastPage {
  const BroadcastPage({this.first = 0, this.head = 0, this.messages = const [], this.more = false, this.next});

  factory BroadcastPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return BroadcastPage(
      first: j.optional(j.read<int>, fields['first']) ?? 0,
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      messages: j.optional(j.listOf(Broadcast.fromJson), fields['messages']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// seq of the oldest stored entry that you can read
  final int first;
  /// seq of the newest entry
  final int head;
  /// the broadcasts, oldest first
  final List<Broadcast> messages;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'first': first, 'head': head, 'messages': messages, 'more': more, 'next': ?next};
}

final class ContactChange {
  const ContactChange({this.changed = false, this.status = '', this.user = ''});

  factory ContactChange.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ContactChange(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      status: j.optional(j.read<String>, fields['status']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// false if there was nothing to change
  final bool changed;
  /// pending: you have sent a request; requested: you have received one
  final String status;
  /// id of the user
  final String user;

  Map<String, Object?> toJson() => {'changed': changed, 'status': status, 'user': user};
}

final class ListedContact {
  const ListedContact({this.status = '', this.ts = 0, this.user = '', this.avatar, this.level, this.name});

  factory ListedContact.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ListedContact(
      status: j.optional(j.read<String>, fields['status']) ?? '',
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
    );
  }

  /// pending: you have sent a request; requested: you have received one
  final String status;
  /// time in ms since the epoch
  final int ts;
  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;

  Map<String, Object?> toJson() => {'status': status, 'ts': ts, 'user': user, 'avatar': ?avatar, 'level': ?level, 'name': ?name};
}

final class ContactsPage {
  const ContactsPage({this.contacts = const [], this.more = false, this.next});

  factory ContactsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ContactsPage(
      contacts: j.optional(j.listOf(ListedContact.fromJson), fields['contacts']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// the contacts and requests, by id
  final List<ListedContact> contacts;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'contacts': contacts, 'more': more, 'next': ?next};
}

final class Kicked {
  const Kicked({this.devices = const [], this.user = '', this.missing});

  factory Kicked.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Kicked(
      devices: j.optional(j.listOf(j.read<String>), fields['devices']) ?? const [],
      user: j.optional(j.read<String>, fields['user']) ?? '',
      missing: j.optional(j.listOf(j.read<String>), fields['missing']),
    );
  }

  /// client ids of the removed devices
  final List<String> devices;
  /// id of the user
  final String user;
  /// nodes that did not answer; connections may still exist there
  final List<String>? missing;

  Map<String, Object?> toJson() => {'devices': devices, 'user': user, 'missing': ?missing};
}

final class PushToken {
  const PushToken({this.provider = '', this.setAt = 0, this.token});

  factory PushToken.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PushToken(
      provider: j.optional(j.read<String>, fields['provider']) ?? '',
      setAt: j.optional(j.read<int>, fields['set_at']) ?? 0,
      token: j.optional(j.read<String>, fields['token']),
    );
  }

  /// service that wakes the device
  final String provider;
  /// when the token was set, in ms since the epoch
  final int setAt;
  /// the token; only its own user sees it
  final String? token;

  Map<String, Object?> toJson() => {'provider': provider, 'set_at': setAt, 'token': ?token};
}

final class Device {
  const Device({this.connected = false, this.device = '', this.stored = false, this.address, this.clients, this.current, this.keys, this.lastActive, this.node, this.protocol, this.push, this.renewalExpiresAt, this.since, this.transport});

  factory Device.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Device(
      connected: j.optional(j.read<bool>, fields['connected']) ?? false,
      device: j.optional(j.read<String>, fields['device']) ?? '',
      stored: j.optional(j.read<bool>, fields['stored']) ?? false,
      address: j.optional(j.read<String>, fields['address']),
      clients: j.optional(j.listOf(j.read<String>), fields['clients']),
      current: j.optional(j.read<bool>, fields['current']),
      keys: j.optional(j.read<bool>, fields['keys']),
      lastActive: j.optional(j.read<int>, fields['last_active']),
      node: j.optional(j.read<String>, fields['node']),
      protocol: j.optional(j.read<String>, fields['protocol']),
      push: j.optional(j.listOf(PushToken.fromJson), fields['push']),
      renewalExpiresAt: j.optional(j.read<int>, fields['renewal_expires_at']),
      since: j.optional(j.read<int>, fields['since']),
      transport: j.optional(j.read<String>, fields['transport']),
    );
  }

  /// the device has a connection
  final bool connected;
  /// client id of the device
  final String device;
  /// the device has a session that outlives its connection
  final bool stored;
  /// address of the client
  final String? address;
  /// other client ids that use the login of this device, such as tabs of a browser; at most 64
  final List<String>? clients;
  /// this call came from the device
  final bool? current;
  /// the device has published keys
  final bool? keys;
  /// when the device last sent something, in ms since the epoch
  final int? lastActive;
  /// the node to which the device is connected
  final String? node;
  /// version of MQTT
  final String? protocol;
  /// push tokens of the device
  final List<PushToken>? push;
  /// when the refresh token expires if it is not used, in ms since the epoch
  final int? renewalExpiresAt;
  /// when the device connected, in ms since the epoch
  final int? since;
  /// how the device is connected
  final String? transport;

  Map<String, Object?> toJson() => {'connected': connected, 'device': device, 'stored': stored, 'address': ?address, 'clients': ?clients, 'current': ?current, 'keys': ?keys, 'last_active': ?lastActive, 'node': ?node, 'protocol': ?protocol, 'push': ?push, 'renewal_expires_at': ?renewalExpiresAt, 'since': ?since, 'transport': ?transport};
}

final class DeviceList {
  const DeviceList({this.devices = const [], this.user = '', this.missing, this.more});

  factory DeviceList.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return DeviceList(
      devices: j.optional(j.listOf(Device.fromJson), fields['devices']) ?? const [],
      user: j.optional(j.read<String>, fields['user']) ?? '',
      missing: j.optional(j.listOf(j.read<String>), fields['missing']),
      more: j.optional(j.read<bool>, fields['more']),
    );
  }

  /// the devices
  final List<Device> devices;
  /// id of the user
  final String user;
  /// nodes that did not answer
  final List<String>? missing;
  /// the list is not complete
  final bool? more;

  Map<String, Object?> toJson() => {'devices': devices, 'user': user, 'missing': ?missing, 'more': ?more};
}

final class PushSet {
  const PushSet({this.device = '', this.provider = '', this.set = false});

  factory PushSet.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PushSet(
      device: j.optional(j.read<String>, fields['device']) ?? '',
      provider: j.optional(j.read<String>, fields['provider']) ?? '',
      set: j.optional(j.read<bool>, fields['set']) ?? false,
    );
  }

  /// client id of the device
  final String device;
  /// service that wakes the device
  final String provider;
  /// false if the token was deleted
  final bool set;

  Map<String, Object?> toJson() => {'device': device, 'provider': provider, 'set': set};
}

final class FilePart {
  const FilePart({this.data = '', this.more = false, this.offset = 0, this.size = 0});

  factory FilePart.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return FilePart(
      data: j.optional(j.read<String>, fields['data']) ?? '',
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      offset: j.optional(j.read<int>, fields['offset']) ?? 0,
      size: j.optional(j.read<int>, fields['size']) ?? 0,
    );
  }

  /// the bytes, in base64
  final String data;
  /// further bytes follow
  final bool more;
  /// position of data in the file
  final int offset;
  /// bytes of the whole file
  final int size;

  Map<String, Object?> toJson() => {'data': data, 'more': more, 'offset': offset, 'size': size};
}

final class FileLink {
  const FileLink({this.url = '', this.thumb});

  factory FileLink.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return FileLink(
      url: j.optional(j.read<String>, fields['url']) ?? '',
      thumb: j.optional(j.read<String>, fields['thumb']),
    );
  }

  /// path of the content, on any node
  final String url;
  /// path of the preview; absent if the file has no preview
  final String? thumb;

  Map<String, Object?> toJson() => {'url': url, 'thumb': ?thumb};
}

final class FileLinks {
  const FileLinks({this.expires = 0, this.links = const {}});

  factory FileLinks.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return FileLinks(
      expires: j.optional(j.read<int>, fields['expires']) ?? 0,
      links: j.optional(j.mapOf(FileLink.fromJson), fields['links']) ?? const {},
    );
  }

  /// when the links expire, in ms since the epoch
  final int expires;
  /// by id; files that you cannot read are absent
  final Map<String, FileLink> links;

  Map<String, Object?> toJson() => {'expires': expires, 'links': links};
}

final class Uploader {
  const Uploader({this.user = ''});

  factory Uploader.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Uploader(
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// id of the user
  final String user;

  Map<String, Object?> toJson() => {'user': user};
}

final class ListedFile {
  const ListedFile({this.id = '', this.name = '', this.seq = 0, this.sha256 = '', this.size = 0, this.ts = 0, this.type = '', this.blurhash, this.duration, this.from, this.height, this.thumb, this.width});

  factory ListedFile.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ListedFile(
      id: j.optional(j.read<String>, fields['id']) ?? '',
      name: j.optional(j.read<String>, fields['name']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      sha256: j.optional(j.read<String>, fields['sha256']) ?? '',
      size: j.optional(j.read<int>, fields['size']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      blurhash: j.optional(j.read<String>, fields['blurhash']),
      duration: j.optional(j.readDouble, fields['duration']),
      from: j.optional(Uploader.fromJson, fields['from']),
      height: j.optional(j.read<int>, fields['height']),
      thumb: j.optional(j.read<bool>, fields['thumb']),
      width: j.optional(j.read<int>, fields['width']),
    );
  }

  /// id of the file
  final String id;
  /// name of the file, without a directory
  final String name;
  /// seq of the message
  final int seq;
  /// hash of the stored bytes, in hex
  final String sha256;
  /// bytes, as stored
  final int size;
  /// time of the message, in ms since the epoch
  final int ts;
  /// media type, by the content
  final String type;
  /// placeholder to show while the picture loads
  final String? blurhash;
  /// seconds of audio or video
  final double? duration;
  /// absent if the user was deleted
  final Uploader? from;
  /// pixels of the upright picture
  final int? height;
  /// the file has a preview
  final bool? thumb;
  /// pixels of the upright picture
  final int? width;

  Map<String, Object?> toJson() => {'id': id, 'name': name, 'seq': seq, 'sha256': sha256, 'size': size, 'ts': ts, 'type': type, 'blurhash': ?blurhash, 'duration': ?duration, 'from': ?from, 'height': ?height, 'thumb': ?thumb, 'width': ?width};
}

final class FilePage {
  const FilePage({this.files = const [], this.more = false, this.next});

  factory FilePage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return FilePage(
      files: j.optional(j.listOf(ListedFile.fromJson), fields['files']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// the files, newest message first
  final List<ListedFile> files;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'files': files, 'more': more, 'next': ?next};
}

final class FileProgress {
  const FileProgress({this.offset = 0, this.upload = '', this.file});

  factory FileProgress.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return FileProgress(
      offset: j.optional(j.read<int>, fields['offset']) ?? 0,
      upload: j.optional(j.read<String>, fields['upload']) ?? '',
      file: j.optional(UploadedFile.fromJson, fields['file']),
    );
  }

  /// bytes that have arrived; the offset of the next part
  final int offset;
  /// names the upload in further parts
  final String upload;
  /// the stored file, after the last part
  final UploadedFile? file;

  Map<String, Object?> toJson() => {'offset': offset, 'upload': upload, 'file': ?file};
}

final class FileQuota {
  const FileQuota({this.enabled = false, this.maxSize = 0, this.quota = 0, this.used = 0, this.namespaceLeft});

  factory FileQuota.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return FileQuota(
      enabled: j.optional(j.read<bool>, fields['enabled']) ?? false,
      maxSize: j.optional(j.read<int>, fields['max_size']) ?? 0,
      quota: j.optional(j.read<int>, fields['quota']) ?? 0,
      used: j.optional(j.read<int>, fields['used']) ?? 0,
      namespaceLeft: j.optional(j.read<int>, fields['namespace_left']),
    );
  }

  /// this node accepts uploads from you
  final bool enabled;
  /// bytes of the largest file; 0 = no limit
  final int maxSize;
  /// bytes that they may count for; 0 = no limit
  final int quota;
  /// bytes that your files count for
  final int used;
  /// bytes left of the namespace's limit, if it has one
  final int? namespaceLeft;

  Map<String, Object?> toJson() => {'enabled': enabled, 'max_size': maxSize, 'quota': quota, 'used': used, 'namespace_left': ?namespaceLeft};
}

final class EntryAnswersLast {
  const EntryAnswersLast({this.from = const Sender(), this.seq = 0, this.ts = 0});

  factory EntryAnswersLast.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return EntryAnswersLast(
      from: j.optional(Sender.fromJson, fields['from']) ?? const Sender(),
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
    );
  }

  /// the writer
  final Sender from;
  /// seq of the reply
  final int seq;
  /// when the broker stored it, in ms since the epoch
  final int ts;

  Map<String, Object?> toJson() => {'from': from, 'seq': seq, 'ts': ts};
}

final class EntryAnswers {
  const EntryAnswers({this.count = 0, this.last = const EntryAnswersLast(), this.read, this.unread});

  factory EntryAnswers.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return EntryAnswers(
      count: j.optional(j.read<int>, fields['count']) ?? 0,
      last: j.optional(EntryAnswersLast.fromJson, fields['last']) ?? const EntryAnswersLast(),
      read: j.optional(j.read<int>, fields['read']),
      unread: j.optional(j.read<int>, fields['unread']),
    );
  }

  /// number of replies
  final int count;
  /// the newest reply
  final EntryAnswersLast last;
  /// you have read the replies up to this seq; for members
  final int? read;
  /// replies of others after read, among the newest 100; for members
  final int? unread;

  Map<String, Object?> toJson() => {'count': count, 'last': last, 'read': ?read, 'unread': ?unread};
}

final class EntryEdited {
  const EntryEdited({this.seq = 0, this.ts = 0});

  factory EntryEdited.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return EntryEdited(
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
    );
  }

  /// seq of the edit
  final int seq;
  /// when it was edited, in ms since the epoch
  final int ts;

  Map<String, Object?> toJson() => {'seq': seq, 'ts': ts};
}

final class EntryFilesItem {
  const EntryFilesItem({this.id = '', this.name = '', this.sha256 = '', this.size = 0, this.type = '', this.blurhash, this.duration, this.height, this.thumb, this.width});

  factory EntryFilesItem.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return EntryFilesItem(
      id: j.optional(j.read<String>, fields['id']) ?? '',
      name: j.optional(j.read<String>, fields['name']) ?? '',
      sha256: j.optional(j.read<String>, fields['sha256']) ?? '',
      size: j.optional(j.read<int>, fields['size']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      blurhash: j.optional(j.read<String>, fields['blurhash']),
      duration: j.optional(j.readDouble, fields['duration']),
      height: j.optional(j.read<int>, fields['height']),
      thumb: j.optional(j.read<bool>, fields['thumb']),
      width: j.optional(j.read<int>, fields['width']),
    );
  }

  /// id of the file in its room
  final String id;
  /// name that the uploader gave
  final String name;
  /// hash of the bytes, in hexadecimal digits
  final String sha256;
  /// number of bytes
  final int size;
  /// media type, found from the content
  final String type;
  /// blurred placeholder of the picture
  final String? blurhash;
  /// playing time in seconds
  final double? duration;
  /// height in pixels
  final int? height;
  /// the file has a thumbnail
  final bool? thumb;
  /// width in pixels
  final int? width;

  Map<String, Object?> toJson() => {'id': id, 'name': name, 'sha256': sha256, 'size': size, 'type': type, 'blurhash': ?blurhash, 'duration': ?duration, 'height': ?height, 'thumb': ?thumb, 'width': ?width};
}

final class Entry {
  const Entry({this.data, this.from = const Sender(), this.n = 0, this.room = '', this.seq = 0, this.ts = 0, this.type = '', this.annotations, this.answers, this.cid, this.collapseKey, this.deleted, this.edited, this.encoding, this.end, this.files, this.ifVer, this.mentions, this.meta, this.mine, this.open, this.reactions, this.replies, this.replyTo, this.silent, this.target, this.thread, this.ttl});

  factory Entry.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Entry(
      data: fields['data'],
      from: j.optional(Sender.fromJson, fields['from']) ?? const Sender(),
      n: j.optional(j.read<int>, fields['n']) ?? 0,
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      annotations: j.optional(j.mapOf(j.read<Object?>), fields['annotations']),
      answers: j.optional(EntryAnswers.fromJson, fields['answers']),
      cid: j.optional(j.read<String>, fields['cid']),
      collapseKey: j.optional(j.read<String>, fields['collapse_key']),
      deleted: j.optional(j.read<bool>, fields['deleted']),
      edited: j.optional(EntryEdited.fromJson, fields['edited']),
      encoding: j.optional(j.read<String>, fields['encoding']),
      end: j.optional(j.read<String>, fields['end']),
      files: j.optional(j.listOf(EntryFilesItem.fromJson), fields['files']),
      ifVer: j.optional(j.read<int>, fields['if_ver']),
      mentions: j.optional(j.listOf(j.read<String>), fields['mentions']),
      meta: fields['meta'],
      mine: j.optional(j.listOf(j.read<String>), fields['mine']),
      open: j.optional(j.read<bool>, fields['open']),
      reactions: j.optional(j.mapOf(j.read<int>), fields['reactions']),
      replies: j.optional(j.read<int>, fields['replies']),
      replyTo: j.optional(j.read<int>, fields['reply_to']),
      silent: j.optional(j.read<bool>, fields['silent']),
      target: j.optional(j.read<int>, fields['target']),
      thread: j.optional(j.read<int>, fields['thread']),
      ttl: j.optional(j.read<int>, fields['ttl']),
    );
  }

  /// the content: any JSON; messages of type text have an object with text
  final Object? data;
  /// the writer
  final Sender from;
  /// number of the message among the messages of the room; other entries have that of the message before them
  final int n;
  /// id of the room
  final String room;
  /// number of the entry in the room
  final int seq;
  /// when the broker stored it, in ms since the epoch
  final int ts;
  /// text, edit, delete, reaction, system, or a type of your app
  final String type;
  /// what your backend has attached; only in pages and searches
  final Map<String, Object?>? annotations;
  /// the replies in the thread of this message; only in the views chat and timeline, and in the list of threads
  final EntryAnswers? answers;
  /// the writer's id of the message; a message that is sent again with it is stored once
  final String? cid;
  /// of one writer's messages with the same key, only the newest counts
  final String? collapseKey;
  /// the message was deleted; data is empty
  final bool? deleted;
  /// the newest edit, whose content data has; only in pages and searches
  final EntryEdited? edited;
  /// data has bytes that are not UTF-8, in base64
  final String? encoding;
  /// how a stream has ended
  final String? end;
  /// the files of the message, as their uploads returned them
  final List<EntryFilesItem>? files;
  /// as the writer sent it; it has no effect on a message
  final int? ifVer;
  /// users that the message names; all~ is the whole room
  final List<String>? mentions;
  /// JSON object of the app
  final Object? meta;
  /// emoji that you chose; only in pages and searches
  final List<String>? mine;
  /// the message is a stream, whose text follows in an edit
  final bool? open;
  /// how many users chose each emoji; only in pages and searches
  final Map<String, int>? reactions;
  /// number of replies; only in pages and searches
  final int? replies;
  /// seq of the message to which this one replies
  final int? replyTo;
  /// the message is not unread, and has no preview and no push
  final bool? silent;
  /// seq of the message that this entry changes
  final int? target;
  /// seq of the message that began the thread
  final int? thread;
  /// seconds after which the message expires
  final int? ttl;

  Map<String, Object?> toJson() => {'data': data, 'from': from, 'n': n, 'room': room, 'seq': seq, 'ts': ts, 'type': type, 'annotations': ?annotations, 'answers': ?answers, 'cid': ?cid, 'collapse_key': ?collapseKey, 'deleted': ?deleted, 'edited': ?edited, 'encoding': ?encoding, 'end': ?end, 'files': ?files, 'if_ver': ?ifVer, 'mentions': ?mentions, 'meta': ?meta, 'mine': ?mine, 'open': ?open, 'reactions': ?reactions, 'replies': ?replies, 'reply_to': ?replyTo, 'silent': ?silent, 'target': ?target, 'thread': ?thread, 'ttl': ?ttl};

  /// A nullable field takes a function, so that it can be set to null.
  Entry copyWith({Object? Function()? data, Sender? from, int? n, String? room, int? seq, int? ts, String? type, Map<String, Object?>? Function()? annotations, EntryAnswers? Function()? answers, String? Function()? cid, String? Function()? collapseKey, bool? Function()? deleted, EntryEdited? Function()? edited, String? Function()? encoding, String? Function()? end, List<EntryFilesItem>? Function()? files, int? Function()? ifVer, List<String>? Function()? mentions, Object? Function()? meta, List<String>? Function()? mine, bool? Function()? open, Map<String, int>? Function()? reactions, int? Function()? replies, int? Function()? replyTo, bool? Function()? silent, int? Function()? target, int? Function()? thread, int? Function()? ttl}) => Entry(
    data: data == null ? this.data : data(),
    from: from ?? this.from,
    n: n ?? this.n,
    room: room ?? this.room,
    seq: seq ?? this.seq,
    ts: ts ?? this.ts,
    type: type ?? this.type,
    annotations: annotations == null ? this.annotations : annotations(),
    answers: answers == null ? this.answers : answers(),
    cid: cid == null ? this.cid : cid(),
    collapseKey: collapseKey == null ? this.collapseKey : collapseKey(),
    deleted: deleted == null ? this.deleted : deleted(),
    edited: edited == null ? this.edited : edited(),
    encoding: encoding == null ? this.encoding : encoding(),
    end: end == null ? this.end : end(),
    files: files == null ? this.files : files(),
    ifVer: ifVer == null ? this.ifVer : ifVer(),
    mentions: mentions == null ? this.mentions : mentions(),
    meta: meta == null ? this.meta : meta(),
    mine: mine == null ? this.mine : mine(),
    open: open == null ? this.open : open(),
    reactions: reactions == null ? this.reactions : reactions(),
    replies: replies == null ? this.replies : replies(),
    replyTo: replyTo == null ? this.replyTo : replyTo(),
    silent: silent == null ? this.silent : silent(),
    target: target == null ? this.target : target(),
    thread: thread == null ? this.thread : thread(),
    ttl: ttl == null ? this.ttl : ttl(),
  );
}

final class Page {
  const Page({this.first = 0, this.head = 0, this.messages = const [], this.more = false, this.next});

  factory Page.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Page(
      first: j.optional(j.read<int>, fields['first']) ?? 0,
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      messages: j.optional(j.listOf(Entry.fromJson), fields['messages']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// seq of the oldest stored entry that you can read
  final int first;
  /// seq of the newest entry
  final int head;
  /// the messages, oldest first; for the room inbox~{you} they are of the schema Notice, for broadcast~ of the schema Broadcast
  final List<Entry> messages;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'first': first, 'head': head, 'messages': messages, 'more': more, 'next': ?next};
}

final class HoldsPage {
  const HoldsPage({this.more = false, this.rooms = const [], this.next});

  factory HoldsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return HoldsPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      rooms: j.optional(j.listOf(j.read<String>), fields['rooms']) ?? const [],
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// their ids, in byte order
  final List<String> rooms;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'rooms': rooms, 'next': ?next};
}

final class ReadMark {
  const ReadMark({this.delivered = 0, this.room = '', this.seq = 0, this.unread = 0});

  factory ReadMark.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ReadMark(
      delivered: j.optional(j.read<int>, fields['delivered']) ?? 0,
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      unread: j.optional(j.read<int>, fields['unread']) ?? 0,
    );
  }

  /// a device has received all entries up to this seq
  final int delivered;
  /// id of the room
  final String room;
  /// your read mark: you have read all entries up to this seq
  final int seq;
  /// messages of others that you have not read
  final int unread;

  Map<String, Object?> toJson() => {'delivered': delivered, 'room': room, 'seq': seq, 'unread': unread};
}

final class LastMessage {
  const LastMessage({this.seq = 0, this.ts = 0, this.type = '', this.expiresAt, this.file, this.from, this.text});

  factory LastMessage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return LastMessage(
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      expiresAt: j.optional(j.read<int>, fields['expires_at']),
      file: j.optional(j.read<String>, fields['file']),
      from: j.optional(Sender.fromJson, fields['from']),
      text: j.optional(j.read<String>, fields['text']),
    );
  }

  /// number of the entry in the room
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// type of the message
  final String type;
  /// when the message expires, in ms since the epoch; absent without a ttl
  final int? expiresAt;
  /// media type of its first file
  final String? file;
  /// the writer
  final Sender? from;
  /// the first 80 characters
  final String? text;

  Map<String, Object?> toJson() => {'seq': seq, 'ts': ts, 'type': type, 'expires_at': ?expiresAt, 'file': ?file, 'from': ?from, 'text': ?text};

  /// A nullable field takes a function, so that it can be set to null.
  LastMessage copyWith({int? seq, int? ts, String? type, int? Function()? expiresAt, String? Function()? file, Sender? Function()? from, String? Function()? text}) => LastMessage(
    seq: seq ?? this.seq,
    ts: ts ?? this.ts,
    type: type ?? this.type,
    expiresAt: expiresAt == null ? this.expiresAt : expiresAt(),
    file: file == null ? this.file : file(),
    from: from == null ? this.from : from(),
    text: text == null ? this.text : text(),
  );
}

final class Peer {
  const Peer({this.user = '', this.avatar, this.level, this.name});

  factory Peer.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Peer(
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
    );
  }

  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;

  Map<String, Object?> toJson() => {'user': user, 'avatar': ?avatar, 'level': ?level, 'name': ?name};
}

final class ListedRoom {
  const ListedRoom({this.head = 0, this.kind = '', this.members = 0, this.n = 0, this.name = '', this.room = '', this.archived, this.attributes, this.frozen, this.hidden, this.hold, this.last, this.managed, this.markedUnread, this.maxLength, this.mentionAll, this.mentions, this.muted, this.mutedUntil, this.noFiles, this.notify, this.notifyOwn, this.notifyUntil, this.parent, this.peer, this.pinnedAt, this.read, this.recent, this.role, this.unread, this.visibleFrom});

  factory ListedRoom.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ListedRoom(
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      kind: j.optional(j.read<String>, fields['kind']) ?? '',
      members: j.optional(j.read<int>, fields['members']) ?? 0,
      n: j.optional(j.read<int>, fields['n']) ?? 0,
      name: j.optional(j.read<String>, fields['name']) ?? '',
      room: j.optional(j.read<String>, fields['room']) ?? '',
      archived: j.optional(j.read<bool>, fields['archived']),
      attributes: j.optional(j.mapOf(j.read<Object?>), fields['attributes']),
      frozen: j.optional(j.read<bool>, fields['frozen']),
      hidden: j.optional(j.read<bool>, fields['hidden']),
      hold: j.optional(j.read<bool>, fields['hold']),
      last: j.tryRead(LastMessage.fromJson, fields['last']),
      managed: j.optional(j.read<bool>, fields['managed']),
      markedUnread: j.optional(j.read<bool>, fields['marked_unread']),
      maxLength: j.optional(j.read<int>, fields['max_length']),
      mentionAll: j.optional(j.read<String>, fields['mention_all']),
      mentions: j.optional(j.read<int>, fields['mentions']),
      muted: j.optional(j.read<bool>, fields['muted']),
      mutedUntil: j.optional(j.read<int>, fields['muted_until']),
      noFiles: j.optional(j.read<bool>, fields['no_files']),
      notify: j.optional(j.read<String>, fields['notify']),
      notifyOwn: j.optional(j.read<String>, fields['notify_own']),
      notifyUntil: j.optional(j.read<int>, fields['notify_until']),
      parent: j.optional(j.read<String>, fields['parent']),
      peer: j.optional(Peer.fromJson, fields['peer']),
      pinnedAt: j.optional(j.read<int>, fields['pinned_at']),
      read: j.optional(j.read<int>, fields['read']),
      recent: j.optional(j.read<int>, fields['recent']),
      role: j.optional(j.read<String>, fields['role']),
      unread: j.optional(j.read<int>, fields['unread']),
      visibleFrom: j.optional(j.read<int>, fields['visible_from']),
    );
  }

  /// seq of the newest entry
  final int head;
  /// who reads and writes: any user, members, or two users
  final String kind;
  /// number of members
  final int members;
  /// number of messages
  final int n;
  /// display name; empty for a direct room
  final String name;
  /// id of the room
  final String room;
  /// you have archived the room
  final bool? archived;
  /// JSON values by name
  final Map<String, Object?>? attributes;
  /// only owners and operators can write
  final bool? frozen;
  /// you have hidden the room; a direct room is hidden until its next message
  final bool? hidden;
  /// the room is on hold, so messages cannot be edited or deleted
  final bool? hold;
  /// the newest message; absent if no message is stored
  final LastMessage? last;
  /// the app's backend governs the room: members cannot invite, leave, or change it
  final bool? managed;
  /// you have marked the room as unread, and your read mark has not moved since
  final bool? markedUnread;
  /// the most characters of a message's text; absent = no limit
  final int? maxLength;
  /// who may mention all~; absent = all members
  final String? mentionAll;
  /// unread messages that mention you, at most 100
  final int? mentions;
  /// a moderator has forbidden you to write
  final bool? muted;
  /// end of your mute, in ms since the epoch; absent = no end
  final int? mutedUntil;
  /// the room refuses uploads, and messages with files
  final bool? noFiles;
  /// which messages notify you now; absent = all
  final String? notify;
  /// your own choice of notify; absent = the default of the room
  final String? notifyOwn;
  /// when notify_own ends, in ms since the epoch; absent = no end
  final int? notifyUntil;
  /// the room whose members, roles, mutes and bans this one has
  final String? parent;
  /// the other user of a direct room
  final Peer? peer;
  /// when you pinned the room in your list, in ms since the epoch
  final int? pinnedAt;
  /// all entries up to this seq have been read
  final int? read;
  /// entries of the last five minutes; only in the list of all rooms
  final int? recent;
  /// your role; absent if you are not a member
  final String? role;
  /// messages of others that you have not read
  final int? unread;
  /// the first seq that you can read, if the room hides its history or you have cleared it
  final int? visibleFrom;

  Map<String, Object?> toJson() => {'head': head, 'kind': kind, 'members': members, 'n': n, 'name': name, 'room': room, 'archived': ?archived, 'attributes': ?attributes, 'frozen': ?frozen, 'hidden': ?hidden, 'hold': ?hold, 'last': ?last, 'managed': ?managed, 'marked_unread': ?markedUnread, 'max_length': ?maxLength, 'mention_all': ?mentionAll, 'mentions': ?mentions, 'muted': ?muted, 'muted_until': ?mutedUntil, 'no_files': ?noFiles, 'notify': ?notify, 'notify_own': ?notifyOwn, 'notify_until': ?notifyUntil, 'parent': ?parent, 'peer': ?peer, 'pinned_at': ?pinnedAt, 'read': ?read, 'recent': ?recent, 'role': ?role, 'unread': ?unread, 'visible_from': ?visibleFrom};

  /// A nullable field takes a function, so that it can be set to null.
  ListedRoom copyWith({int? head, String? kind, int? members, int? n, String? name, String? room, bool? Function()? archived, Map<String, Object?>? Function()? attributes, bool? Function()? frozen, bool? Function()? hidden, bool? Function()? hold, LastMessage? Function()? last, bool? Function()? managed, bool? Function()? markedUnread, int? Function()? maxLength, String? Function()? mentionAll, int? Function()? mentions, bool? Function()? muted, int? Function()? mutedUntil, bool? Function()? noFiles, String? Function()? notify, String? Function()? notifyOwn, int? Function()? notifyUntil, String? Function()? parent, Peer? Function()? peer, int? Function()? pinnedAt, int? Function()? read, int? Function()? recent, String? Function()? role, int? Function()? unread, int? Function()? visibleFrom}) => ListedRoom(
    head: head ?? this.head,
    kind: kind ?? this.kind,
    members: members ?? this.members,
    n: n ?? this.n,
    name: name ?? this.name,
    room: room ?? this.room,
    archived: archived == null ? this.archived : archived(),
    attributes: attributes == null ? this.attributes : attributes(),
    frozen: frozen == null ? this.frozen : frozen(),
    hidden: hidden == null ? this.hidden : hidden(),
    hold: hold == null ? this.hold : hold(),
    last: last == null ? this.last : last(),
    managed: managed == null ? this.managed : managed(),
    markedUnread: markedUnread == null ? this.markedUnread : markedUnread(),
    maxLength: maxLength == null ? this.maxLength : maxLength(),
    mentionAll: mentionAll == null ? this.mentionAll : mentionAll(),
    mentions: mentions == null ? this.mentions : mentions(),
    muted: muted == null ? this.muted : muted(),
    mutedUntil: mutedUntil == null ? this.mutedUntil : mutedUntil(),
    noFiles: noFiles == null ? this.noFiles : noFiles(),
    notify: notify == null ? this.notify : notify(),
    notifyOwn: notifyOwn == null ? this.notifyOwn : notifyOwn(),
    notifyUntil: notifyUntil == null ? this.notifyUntil : notifyUntil(),
    parent: parent == null ? this.parent : parent(),
    peer: peer == null ? this.peer : peer(),
    pinnedAt: pinnedAt == null ? this.pinnedAt : pinnedAt(),
    read: read == null ? this.read : read(),
    recent: recent == null ? this.recent : recent(),
    role: role == null ? this.role : role(),
    unread: unread == null ? this.unread : unread(),
    visibleFrom: visibleFrom == null ? this.visibleFrom : visibleFrom(),
  );
}

final class UserRemoved {
  const UserRemoved({this.messages = 0, this.rooms = 0, this.states = 0, this.doneAt, this.heldRooms});

  factory UserRemoved.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return UserRemoved(
      messages: j.optional(j.read<int>, fields['messages']) ?? 0,
      rooms: j.optional(j.read<int>, fields['rooms']) ?? 0,
      states: j.optional(j.read<int>, fields['states']) ?? 0,
      doneAt: j.optional(j.read<int>, fields['done_at']),
      heldRooms: j.optional(j.listOf(j.read<String>), fields['held_rooms']),
    );
  }

  /// messages that lost the user's name and, with erase, their content
  final int messages;
  /// memberships that ended
  final int rooms;
  /// the same for state keys
  final int states;
  /// when the deletion was complete, in ms since the epoch
  final int? doneAt;
  /// the first 100 rooms on hold that the deletion waits for
  final List<String>? heldRooms;

  Map<String, Object?> toJson() => {'messages': messages, 'rooms': rooms, 'states': states, 'done_at': ?doneAt, 'held_rooms': ?heldRooms};
}

final class Profile {
  const Profile({this.attributes = const {}, this.user = '', this.createdAt, this.deleted, this.deleting, this.disabled, this.name, this.password, this.removed, this.updatedAt});

  factory Profile.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Profile(
      attributes: j.optional(j.mapOf(j.read<Object?>), fields['attributes']) ?? const {},
      user: j.optional(j.read<String>, fields['user']) ?? '',
      createdAt: j.optional(j.read<int>, fields['created_at']),
      deleted: j.optional(j.read<String>, fields['deleted']),
      deleting: j.optional(j.read<bool>, fields['deleting']),
      disabled: j.optional(j.read<bool>, fields['disabled']),
      name: j.optional(j.read<String>, fields['name']),
      password: j.optional(j.read<bool>, fields['password']),
      removed: j.optional(UserRemoved.fromJson, fields['removed']),
      updatedAt: j.optional(j.read<int>, fields['updated_at']),
    );
  }

  /// JSON values by name
  final Map<String, Object?> attributes;
  /// id of the user
  final String user;
  /// when it was created, in ms since the epoch
  final int? createdAt;
  /// how the user was deleted; for admins
  final String? deleted;
  /// the deletion is not complete
  final bool? deleting;
  /// the user cannot log in
  final bool? disabled;
  /// display name
  final String? name;
  /// the user has a password
  final bool? password;
  /// what the deletion has removed until now
  final UserRemoved? removed;
  /// when it was last changed, in ms since the epoch
  final int? updatedAt;

  Map<String, Object?> toJson() => {'attributes': attributes, 'user': user, 'created_at': ?createdAt, 'deleted': ?deleted, 'deleting': ?deleting, 'disabled': ?disabled, 'name': ?name, 'password': ?password, 'removed': ?removed, 'updated_at': ?updatedAt};
}

final class Home {
  const Home({this.inbox = const ReadMark(), this.more = false, this.requests = const [], this.rooms = const [], this.user = const Profile(), this.badge, this.next, this.unread});

  factory Home.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Home(
      inbox: j.optional(ReadMark.fromJson, fields['inbox']) ?? const ReadMark(),
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      requests: j.optional(j.listOf(ListedContact.fromJson), fields['requests']) ?? const [],
      rooms: j.optional(j.listOf(ListedRoom.fromJson), fields['rooms']) ?? const [],
      user: j.optional(Profile.fromJson, fields['user']) ?? const Profile(),
      badge: j.optional(j.read<int>, fields['badge']),
      next: j.optional(j.read<String>, fields['next']),
      unread: j.optional(j.read<int>, fields['unread']),
    );
  }

  /// how far you have read your inbox
  final ReadMark inbox;
  /// further pages follow
  final bool more;
  /// contact requests of others
  final List<ListedContact> requests;
  /// the rooms with the newest messages, newest first
  final List<ListedRoom> rooms;
  /// your profile
  final Profile user;
  /// unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page
  final int? badge;
  /// pass this as after to GET /rooms with sort=newest; absent if there are no more rooms
  final String? next;
  /// unread messages of all rooms
  final int? unread;

  Map<String, Object?> toJson() => {'inbox': inbox, 'more': more, 'requests': requests, 'rooms': rooms, 'user': user, 'badge': ?badge, 'next': ?next, 'unread': ?unread};
}

final class NoticeData {
  const NoticeData({this.at, this.by, this.event, this.from, this.name, this.reason, this.role, this.room, this.status, this.to, this.until, this.user});

  factory NoticeData.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return NoticeData(
      at: j.optional(j.read<int>, fields['at']),
      by: j.optional(Sender.fromJson, fields['by']),
      event: j.optional(j.read<String>, fields['event']),
      from: j.optional(j.read<int>, fields['from']),
      name: j.optional(j.read<String>, fields['name']),
      reason: j.optional(j.read<String>, fields['reason']),
      role: j.optional(j.read<String>, fields['role']),
      room: j.optional(j.read<String>, fields['room']),
      status: j.optional(j.read<String>, fields['status']),
      to: j.optional(j.read<int>, fields['to']),
      until: j.optional(j.read<int>, fields['until']),
      user: j.optional(j.read<String>, fields['user']),
    );
  }

  final int? at;
  final Sender? by;
  final String? event;
  /// with restored: the first seq that was skipped
  final int? from;
  final String? name;
  final String? reason;
  final String? role;
  final String? room;
  final String? status;
  /// with restored: the last seq that was skipped
  final int? to;
  final int? until;
  final String? user;

  Map<String, Object?> toJson() => {'at': ?at, 'by': ?by, 'event': ?event, 'from': ?from, 'name': ?name, 'reason': ?reason, 'role': ?role, 'room': ?room, 'status': ?status, 'to': ?to, 'until': ?until, 'user': ?user};
}

final class Notice {
  const Notice({this.data = const NoticeData(), this.n = 0, this.seq = 0, this.ts = 0, this.type = '', this.user = ''});

  factory Notice.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Notice(
      data: j.optional(NoticeData.fromJson, fields['data']) ?? const NoticeData(),
      n: j.optional(j.read<int>, fields['n']) ?? 0,
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      type: j.optional(j.read<String>, fields['type']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// the room or user that it is about
  final NoticeData data;
  /// count of the inbox's entries up to this one
  final int n;
  /// number of the entry in the inbox
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// what has happened
  final String type;
  /// the owner of the inbox
  final String user;

  Map<String, Object?> toJson() => {'data': data, 'n': n, 'seq': seq, 'ts': ts, 'type': type, 'user': user};
}

final class InboxPage {
  const InboxPage({this.entries = const [], this.first = 0, this.head = 0, this.more = false, this.read = 0, this.unread = 0, this.next});

  factory InboxPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return InboxPage(
      entries: j.optional(j.listOf(Notice.fromJson), fields['entries']) ?? const [],
      first: j.optional(j.read<int>, fields['first']) ?? 0,
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      read: j.optional(j.read<int>, fields['read']) ?? 0,
      unread: j.optional(j.read<int>, fields['unread']) ?? 0,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// the entries, oldest first
  final List<Notice> entries;
  /// seq of the oldest stored entry that you can read
  final int first;
  /// seq of the newest entry
  final int head;
  /// further pages follow
  final bool more;
  /// all entries up to this seq have been read
  final int read;
  /// entries after it, without your own actions and mentions that you have read in their room or that were removed
  final int unread;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'entries': entries, 'first': first, 'head': head, 'more': more, 'read': read, 'unread': unread, 'next': ?next};
}

final class Invitation {
  const Invitation({this.by = const Peer(), this.name = '', this.room = '', this.ts = 0});

  factory Invitation.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Invitation(
      by: j.optional(Peer.fromJson, fields['by']) ?? const Peer(),
      name: j.optional(j.read<String>, fields['name']) ?? '',
      room: j.optional(j.read<String>, fields['room']) ?? '',
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
    );
  }

  /// the user who has invited you
  final Peer by;
  /// display name of the room
  final String name;
  /// id of the room
  final String room;
  /// time of the invitation, in ms since the epoch
  final int ts;

  Map<String, Object?> toJson() => {'by': by, 'name': name, 'room': room, 'ts': ts};
}

final class InvitationsPage {
  const InvitationsPage({this.invitations = const [], this.more = false, this.next});

  factory InvitationsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return InvitationsPage(
      invitations: j.optional(j.listOf(Invitation.fromJson), fields['invitations']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// the invitations, by the ids of their rooms
  final List<Invitation> invitations;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'invitations': invitations, 'more': more, 'next': ?next};
}

final class Declined {
  const Declined({this.changed = false, this.room = ''});

  factory Declined.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Declined(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      room: j.optional(j.read<String>, fields['room']) ?? '',
    );
  }

  /// false if there was nothing to change
  final bool changed;
  /// id of the room
  final String room;

  Map<String, Object?> toJson() => {'changed': changed, 'room': room};
}

final class ClaimedPackage {
  const ClaimedPackage({this.device = '', this.lastResort, this.package});

  factory ClaimedPackage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ClaimedPackage(
      device: j.optional(j.read<String>, fields['device']) ?? '',
      lastResort: j.optional(j.read<bool>, fields['last_resort']),
      package: fields['package'],
    );
  }

  /// client id of the device
  final String device;
  /// other callers can get the same package
  final bool? lastResort;
  /// absent if the device has none
  final Object? package;

  Map<String, Object?> toJson() => {'device': device, 'last_resort': ?lastResort, 'package': ?package};
}

final class KeysClaimed {
  const KeysClaimed({this.devices = const [], this.user = ''});

  factory KeysClaimed.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return KeysClaimed(
      devices: j.optional(j.listOf(ClaimedPackage.fromJson), fields['devices']) ?? const [],
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// the devices that have published keys
  final List<ClaimedPackage> devices;
  /// id of the user
  final String user;

  Map<String, Object?> toJson() => {'devices': devices, 'user': user};
}

final class DeviceKeys {
  const DeviceKeys({this.device = '', this.keys, this.setAt = 0});

  factory DeviceKeys.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return DeviceKeys(
      device: j.optional(j.read<String>, fields['device']) ?? '',
      keys: fields['keys'],
      setAt: j.optional(j.read<int>, fields['set_at']) ?? 0,
    );
  }

  /// client id of the device
  final String device;
  /// the public keys of the device, in the form that the app chose
  final Object? keys;
  /// when the keys were set, in ms since the epoch
  final int setAt;

  Map<String, Object?> toJson() => {'device': device, 'keys': keys, 'set_at': setAt};
}

final class KeysOfUser {
  const KeysOfUser({this.devices = const [], this.user = ''});

  factory KeysOfUser.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return KeysOfUser(
      devices: j.optional(j.listOf(DeviceKeys.fromJson), fields['devices']) ?? const [],
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// the devices that have published keys
  final List<DeviceKeys> devices;
  /// id of the user
  final String user;

  Map<String, Object?> toJson() => {'devices': devices, 'user': user};
}

final class KeysSet {
  const KeysSet({this.device = '', this.set = false});

  factory KeysSet.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return KeysSet(
      device: j.optional(j.read<String>, fields['device']) ?? '',
      set: j.optional(j.read<bool>, fields['set']) ?? false,
    );
  }

  /// client id of the device
  final String device;
  /// false if the keys were removed
  final bool set;

  Map<String, Object?> toJson() => {'device': device, 'set': set};
}

final class KeysUploaded {
  const KeysUploaded({this.device = '', this.lastResort = false, this.unused = 0});

  factory KeysUploaded.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return KeysUploaded(
      device: j.optional(j.read<String>, fields['device']) ?? '',
      lastResort: j.optional(j.read<bool>, fields['last_resort']) ?? false,
      unused: j.optional(j.read<int>, fields['unused']) ?? 0,
    );
  }

  /// client id of the device
  final String device;
  /// the device has a last resort
  final bool lastResort;
  /// number of packages that nobody has claimed
  final int unused;

  Map<String, Object?> toJson() => {'device': device, 'last_resort': lastResort, 'unused': unused};
}

final class LoggedOut {
  const LoggedOut({this.user = '', this.all, this.device});

  factory LoggedOut.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return LoggedOut(
      user: j.optional(j.read<String>, fields['user']) ?? '',
      all: j.optional(j.read<bool>, fields['all']),
      device: j.optional(j.read<String>, fields['device']),
    );
  }

  /// id of the user
  final String user;
  /// all logins of the user have ended
  final bool? all;
  /// the device whose login has ended
  final String? device;

  Map<String, Object?> toJson() => {'user': user, 'all': ?all, 'device': ?device};
}

final class ListedMember {
  const ListedMember({this.joinedAt = 0, this.role = '', this.since = 0, this.user = '', this.avatar, this.delivered, this.level, this.mutedUntil, this.name, this.read});

  factory ListedMember.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ListedMember(
      joinedAt: j.optional(j.read<int>, fields['joined_at']) ?? 0,
      role: j.optional(j.read<String>, fields['role']) ?? '',
      since: j.optional(j.read<int>, fields['since']) ?? 0,
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      delivered: j.optional(j.read<int>, fields['delivered']),
      level: j.optional(j.read<int>, fields['level']),
      mutedUntil: j.optional(j.read<int>, fields['muted_until']),
      name: j.optional(j.read<String>, fields['name']),
      read: j.optional(j.read<int>, fields['read']),
    );
  }

  /// when the membership began, in ms since the epoch
  final int joinedAt;
  /// role of the member; absent for a user who is not a member
  final String role;
  /// seq of the entry with which the membership began
  final int since;
  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// seq up to which a device of the member has received the room; in rooms whose members get receipts
  final int? delivered;
  /// the attribute level of the user
  final int? level;
  /// when the mute of the member ends, in ms since the epoch; for owners, operators and admins
  final int? mutedUntil;
  /// display name
  final String? name;
  /// seq up to which the member has read; in rooms whose members get receipts
  final int? read;

  Map<String, Object?> toJson() => {'joined_at': joinedAt, 'role': role, 'since': since, 'user': user, 'avatar': ?avatar, 'delivered': ?delivered, 'level': ?level, 'muted_until': ?mutedUntil, 'name': ?name, 'read': ?read};
}

final class MembersPage {
  const MembersPage({this.members = const [], this.more = false, this.total = 0, this.next});

  factory MembersPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return MembersPage(
      members: j.optional(j.listOf(ListedMember.fromJson), fields['members']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      total: j.optional(j.read<int>, fields['total']) ?? 0,
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// the members, by id
  final List<ListedMember> members;
  /// further pages follow
  final bool more;
  /// number of all members
  final int total;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'members': members, 'more': more, 'total': total, 'next': ?next};
}

final class Annotated {
  const Annotated({this.changed = false, this.room = '', this.seq = 0, this.ver = 0});

  factory Annotated.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Annotated(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ver: j.optional(j.read<int>, fields['ver']) ?? 0,
    );
  }

  /// the message had other annotations before
  final bool changed;
  /// id of the room
  final String room;
  /// seq of the message
  final int seq;
  /// seq of the message's newest edit, or else its own
  final int ver;

  Map<String, Object?> toJson() => {'changed': changed, 'room': room, 'seq': seq, 'ver': ver};
}

final class RefusedUser {
  const RefusedUser({this.code = '', this.detail = '', this.user = ''});

  factory RefusedUser.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RefusedUser(
      code: j.optional(j.read<String>, fields['code']) ?? '',
      detail: j.optional(j.read<String>, fields['detail']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// the error code that a call for this user alone would get
  final String code;
  /// the cause, for people
  final String detail;
  /// name of the user
  final String user;

  Map<String, Object?> toJson() => {'code': code, 'detail': detail, 'user': user};
}

final class Acted {
  const Acted({this.changed = false, this.room = '', this.seq = 0, this.held, this.pending, this.refused, this.ts});

  factory Acted.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Acted(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      held: j.optional(j.listOf(j.read<String>), fields['held']),
      pending: j.optional(j.read<bool>, fields['pending']),
      refused: j.optional(j.listOf(RefusedUser.fromJson), fields['refused']),
      ts: j.optional(j.read<int>, fields['ts']),
    );
  }

  /// false if there was nothing to change
  final bool changed;
  /// id of the room
  final String room;
  /// seq of the entry that records the action
  final int seq;
  /// children whose messages delete_messages has left, because of a hold
  final List<String>? held;
  /// the invited user becomes a member only by room.join
  final bool? pending;
  /// with users: those for whom the call has no effect
  final List<RefusedUser>? refused;
  /// time in ms since the epoch
  final int? ts;

  Map<String, Object?> toJson() => {'changed': changed, 'room': room, 'seq': seq, 'held': ?held, 'pending': ?pending, 'refused': ?refused, 'ts': ?ts};
}

final class Audited {
  const Audited({this.act = '', this.by = '', this.seq = 0, this.ts = 0, this.action, this.deleteMessages, this.level, this.reason, this.role, this.seconds, this.target, this.until, this.user});

  factory Audited.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Audited(
      act: j.optional(j.read<String>, fields['act']) ?? '',
      by: j.optional(j.read<String>, fields['by']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      action: j.optional(j.read<String>, fields['action']),
      deleteMessages: j.optional(j.read<int>, fields['delete_messages']),
      level: j.optional(j.read<int>, fields['level']),
      reason: j.optional(j.read<String>, fields['reason']),
      role: j.optional(j.read<String>, fields['role']),
      seconds: j.optional(j.read<int>, fields['seconds']),
      target: j.optional(j.read<int>, fields['target']),
      until: j.optional(j.read<int>, fields['until']),
      user: j.optional(j.read<String>, fields['user']),
    );
  }

  /// the action
  final String act;
  /// the user who did it
  final String by;
  /// number of the entry in the room
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// with the act resolve: the decision about the reported message
  final String? action;
  /// the action has deleted messages of this many seconds
  final int? deleteMessages;
  /// with the act min_level: the lowest user level that may write
  final int? level;
  /// the reason that was given
  final String? reason;
  /// the role that was given
  final String? role;
  /// duration that was given
  final int? seconds;
  /// seq of the affected message
  final int? target;
  /// when it ends, in ms since the epoch; absent = no end
  final int? until;
  /// the affected user
  final String? user;

  Map<String, Object?> toJson() => {'act': act, 'by': by, 'seq': seq, 'ts': ts, 'action': ?action, 'delete_messages': ?deleteMessages, 'level': ?level, 'reason': ?reason, 'role': ?role, 'seconds': ?seconds, 'target': ?target, 'until': ?until, 'user': ?user};
}

final class AuditPage {
  const AuditPage({this.acts = const [], this.more = false, this.next});

  factory AuditPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return AuditPage(
      acts: j.optional(j.listOf(Audited.fromJson), fields['acts']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// the actions, newest first
  final List<Audited> acts;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'acts': acts, 'more': more, 'next': ?next};
}

final class RoomUser {
  const RoomUser({this.user = '', this.avatar, this.level, this.name, this.until});

  factory RoomUser.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RoomUser(
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
      until: j.optional(j.read<int>, fields['until']),
    );
  }

  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;
  /// end of the ban or mute, in ms since the epoch; absent = no end
  final int? until;

  Map<String, Object?> toJson() => {'user': user, 'avatar': ?avatar, 'level': ?level, 'name': ?name, 'until': ?until};
}

final class RoomUsersPage {
  const RoomUsersPage({this.more = false, this.users = const [], this.next});

  factory RoomUsersPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RoomUsersPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      users: j.optional(j.listOf(RoomUser.fromJson), fields['users']) ?? const [],
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// the users, by id
  final List<RoomUser> users;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'users': users, 'next': ?next};
}

final class NamespaceRules {
  const NamespaceRules({this.acceptInvitations = false, this.createRooms = '', this.findUsers = '', this.invite = '', this.onForbidden = '', this.writeToStrangers = '', this.admin, this.allowedWords, this.backendOnly, this.editWindow, this.forbiddenLinks, this.forbiddenWords, this.streamWriters});

  factory NamespaceRules.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return NamespaceRules(
      acceptInvitations: j.optional(j.read<bool>, fields['accept_invitations']) ?? false,
      createRooms: j.optional(j.read<String>, fields['create_rooms']) ?? '',
      findUsers: j.optional(j.read<String>, fields['find_users']) ?? '',
      invite: j.optional(j.read<String>, fields['invite']) ?? '',
      onForbidden: j.optional(j.read<String>, fields['on_forbidden']) ?? '',
      writeToStrangers: j.optional(j.read<String>, fields['write_to_strangers']) ?? '',
      admin: j.optional(j.read<bool>, fields['admin']),
      allowedWords: j.optional(j.listOf(j.read<String>), fields['allowed_words']),
      backendOnly: j.optional(j.read<bool>, fields['backend_only']),
      editWindow: j.optional(j.read<int>, fields['edit_window']),
      forbiddenLinks: j.optional(j.listOf(j.read<String>), fields['forbidden_links']),
      forbiddenWords: j.optional(j.listOf(j.read<String>), fields['forbidden_words']),
      streamWriters: j.optional(j.listOf(j.read<String>), fields['stream_writers']),
    );
  }

  /// an invited user becomes a member only by room.join
  final bool acceptInvitations;
  /// who may create public and private rooms
  final String createRooms;
  /// which users user.search finds; none: only admins search
  final String findUsers;
  /// the lowest role that may invite
  final String invite;
  /// what happens to a message with a forbidden word or link
  final String onForbidden;
  /// contacts: a new direct room needs mutual contacts
  final String writeToStrangers;
  /// the caller is an admin of the namespace
  final bool? admin;
  /// only for admins; words that stay although a forbidden word matches within them
  final List<String>? allowedWords;
  /// only the backend makes rooms, and sets names and pictures
  final bool? backendOnly;
  /// seconds for edits and deletions; absent = no limit
  final int? editWindow;
  /// only for admins; hosts with their subdomains, or * for all links
  final List<String>? forbiddenLinks;
  /// only for admins; * at an end matches the rest of a word
  final List<String>? forbiddenWords;
  /// only for admins; users who may stream in rooms with a before-send hook
  final List<String>? streamWriters;

  Map<String, Object?> toJson() => {'accept_invitations': acceptInvitations, 'create_rooms': createRooms, 'find_users': findUsers, 'invite': invite, 'on_forbidden': onForbidden, 'write_to_strangers': writeToStrangers, 'admin': ?admin, 'allowed_words': ?allowedWords, 'backend_only': ?backendOnly, 'edit_window': ?editWindow, 'forbidden_links': ?forbiddenLinks, 'forbidden_words': ?forbiddenWords, 'stream_writers': ?streamWriters};
}

final class OccupiedRoom {
  const OccupiedRoom({this.connections = 0, this.kind = '', this.name = '', this.room = '', this.users = 0});

  factory OccupiedRoom.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return OccupiedRoom(
      connections: j.optional(j.read<int>, fields['connections']) ?? 0,
      kind: j.optional(j.read<String>, fields['kind']) ?? '',
      name: j.optional(j.read<String>, fields['name']) ?? '',
      room: j.optional(j.read<String>, fields['room']) ?? '',
      users: j.optional(j.read<int>, fields['users']) ?? 0,
    );
  }

  /// number of connections
  final int connections;
  /// who reads and writes: any user, members, or two users
  final String kind;
  /// display name
  final String name;
  /// id of the room
  final String room;
  /// number of users
  final int users;

  Map<String, Object?> toJson() => {'connections': connections, 'kind': kind, 'name': name, 'room': room, 'users': users};
}

final class OccupiedRoomsPage {
  const OccupiedRoomsPage({this.more = false, this.rooms = const [], this.next});

  factory OccupiedRoomsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return OccupiedRoomsPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      rooms: j.optional(j.listOf(OccupiedRoom.fromJson), fields['rooms']) ?? const [],
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// the rooms, by id
  final List<OccupiedRoom> rooms;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'rooms': rooms, 'next': ?next};
}

final class PasswordLink {
  const PasswordLink({this.expiresAt = 0, this.token = '', this.url = ''});

  factory PasswordLink.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PasswordLink(
      expiresAt: j.optional(j.read<int>, fields['expires_at']) ?? 0,
      token: j.optional(j.read<String>, fields['token']) ?? '',
      url: j.optional(j.read<String>, fields['url']) ?? '',
    );
  }

  /// when the token expires, in ms since the epoch
  final int expiresAt;
  /// the secret in the url, for a page of your own
  final String token;
  /// the page that sets the password
  final String url;

  Map<String, Object?> toJson() => {'expires_at': expiresAt, 'token': token, 'url': url};
}

final class OnlineUser {
  const OnlineUser({this.devices = 0, this.user = '', this.avatar, this.level, this.name});

  factory OnlineUser.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return OnlineUser(
      devices: j.optional(j.read<int>, fields['devices']) ?? 0,
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
    );
  }

  /// number of connected devices
  final int devices;
  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;

  Map<String, Object?> toJson() => {'devices': devices, 'user': user, 'avatar': ?avatar, 'level': ?level, 'name': ?name};
}

final class PresenceGetResult {
  const PresenceGetResult({this.avatar, this.devices, this.keysVer, this.lastActiveAt, this.level, this.name, this.status, this.user, this.connections, this.mode, this.online, this.room, this.users, this.v});

  factory PresenceGetResult.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PresenceGetResult(
      avatar: j.optional(j.read<String>, fields['avatar']),
      devices: j.optional(j.read<int>, fields['devices']),
      keysVer: j.optional(j.read<int>, fields['keys_ver']),
      lastActiveAt: j.optional(j.read<int>, fields['last_active_at']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
      status: j.optional(j.read<String>, fields['status']),
      user: j.optional(j.read<String>, fields['user']),
      connections: j.optional(j.read<int>, fields['connections']),
      mode: j.optional(j.read<String>, fields['mode']),
      online: j.optional(j.listOf(OnlineUser.fromJson), fields['online']),
      room: j.optional(j.read<String>, fields['room']),
      users: j.optional(j.read<int>, fields['users']),
      v: j.optional(j.read<int>, fields['v']),
    );
  }

  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// number of connected devices
  final int? devices;
  /// changes when a device of the user sets or loses its keys
  final int? keysVer;
  /// when the user was last online, in ms since the epoch; absent if unknown
  final int? lastActiveAt;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;
  /// whether the user is online
  final String? status;
  /// id of the user
  final String? user;
  /// number of connections
  final int? connections;
  /// full: online has all users; count: they are too many, or hidden
  final String? mode;
  /// the users who are present; absent with mode count
  final List<OnlineUser>? online;
  /// id of the room
  final String? room;
  /// number of users
  final int? users;
  /// version of the list; each change over MQTT has the next one
  final int? v;

  Map<String, Object?> toJson() => {'avatar': ?avatar, 'devices': ?devices, 'keys_ver': ?keysVer, 'last_active_at': ?lastActiveAt, 'level': ?level, 'name': ?name, 'status': ?status, 'user': ?user, 'connections': ?connections, 'mode': ?mode, 'online': ?online, 'room': ?room, 'users': ?users, 'v': ?v};
}

final class PresentUsersPage {
  const PresentUsersPage({this.more = false, this.online = const [], this.missing, this.next});

  factory PresentUsersPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PresentUsersPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      online: j.optional(j.listOf(OnlineUser.fromJson), fields['online']) ?? const [],
      missing: j.optional(j.listOf(j.read<String>), fields['missing']),
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// the users, by id
  final List<OnlineUser> online;
  /// nodes that did not answer
  final List<String>? missing;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'online': online, 'missing': ?missing, 'next': ?next};
}

final class Profiles {
  const Profiles({this.missing = const [], this.users = const [], this.rest});

  factory Profiles.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Profiles(
      missing: j.optional(j.listOf(j.read<String>), fields['missing']) ?? const [],
      users: j.optional(j.listOf(Profile.fromJson), fields['users']) ?? const [],
      rest: j.optional(j.listOf(j.read<String>), fields['rest']),
    );
  }

  /// users who do not exist or have no profile
  final List<String> missing;
  /// the profiles, in the order of the request
  final List<Profile> users;
  /// users whose profiles did not fit into the answer; ask again for them
  final List<String>? rest;

  Map<String, Object?> toJson() => {'missing': missing, 'users': users, 'rest': ?rest};
}

final class PushInfo {
  const PushInfo({this.badge = 0, this.providers = const [], this.services, this.vapidKey});

  factory PushInfo.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PushInfo(
      badge: j.optional(j.read<int>, fields['badge']) ?? 0,
      providers: j.optional(j.listOf(j.read<String>), fields['providers']) ?? const [],
      services: j.optional(j.mapOf(j.read<String>), fields['services']),
      vapidKey: j.optional(j.read<String>, fields['vapid_key']),
    );
  }

  /// your unread messages and mentions that notify, over all rooms
  final int badge;
  /// providers of your namespace to which the node sends, for devices.push
  final List<String> providers;
  /// service of each provider for phones: fcm, apns or apns-sandbox
  final Map<String, String>? services;
  /// applicationServerKey for Web Push, in base64url; absent if Web Push is off
  final String? vapidKey;

  Map<String, Object?> toJson() => {'badge': badge, 'providers': providers, 'services': ?services, 'vapid_key': ?vapidKey};
}

final class PushOutcome {
  const PushOutcome({this.device = '', this.provider = '', this.status = '', this.reason});

  factory PushOutcome.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PushOutcome(
      device: j.optional(j.read<String>, fields['device']) ?? '',
      provider: j.optional(j.read<String>, fields['provider']) ?? '',
      status: j.optional(j.read<String>, fields['status']) ?? '',
      reason: j.optional(j.read<String>, fields['reason']),
    );
  }

  /// client id of the device
  final String device;
  /// service that wakes the device
  final String provider;
  /// sent = the service accepted the push; dead = the token was removed; nothing is repeated
  final String status;
  /// why it was not sent and what to do, for people
  final String? reason;

  Map<String, Object?> toJson() => {'device': device, 'provider': provider, 'status': status, 'reason': ?reason};
}

final class PushSent {
  const PushSent({this.devices = const [], this.user = ''});

  factory PushSent.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return PushSent(
      devices: j.optional(j.listOf(PushOutcome.fromJson), fields['devices']) ?? const [],
      user: j.optional(j.read<String>, fields['user']) ?? '',
    );
  }

  /// one element for each push token of the user
  final List<PushOutcome> devices;
  /// id of the user
  final String user;

  Map<String, Object?> toJson() => {'devices': devices, 'user': user};
}

final class ListedReaction {
  const ListedReaction({this.emoji = '', this.user = '', this.avatar, this.level, this.name});

  factory ListedReaction.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ListedReaction(
      emoji: j.optional(j.read<String>, fields['emoji']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
      avatar: j.optional(j.read<String>, fields['avatar']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
    );
  }

  /// the reaction
  final String emoji;
  /// id of the user
  final String user;
  /// the attribute avatar or the claim picture, if it is a string of at most 1024 bytes
  final String? avatar;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;

  Map<String, Object?> toJson() => {'emoji': emoji, 'user': user, 'avatar': ?avatar, 'level': ?level, 'name': ?name};
}

final class ReactionsPage {
  const ReactionsPage({this.more = false, this.reactions = const [], this.next});

  factory ReactionsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ReactionsPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      reactions: j.optional(j.listOf(ListedReaction.fromJson), fields['reactions']) ?? const [],
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// the reactions, by user
  final List<ListedReaction> reactions;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'reactions': reactions, 'next': ?next};
}

final class ReplayResult {
  const ReplayResult({this.from = 0, this.head = 0, this.room = ''});

  factory ReplayResult.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ReplayResult(
      from: j.optional(j.read<int>, fields['from']) ?? 0,
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      room: j.optional(j.read<String>, fields['room']) ?? '',
    );
  }

  /// seq at which the replay begins
  final int from;
  /// seq of the newest entry
  final int head;
  final String room;

  Map<String, Object?> toJson() => {'from': from, 'head': head, 'room': room};
}

final class ReportChange {
  const ReportChange({this.changed = false, this.room = '', this.seq = 0});

  factory ReportChange.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ReportChange(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
    );
  }

  /// false if there was nothing to change
  final bool changed;
  /// id of the room
  final String room;
  /// seq of the message
  final int seq;

  Map<String, Object?> toJson() => {'changed': changed, 'room': room, 'seq': seq};
}

final class Reporter {
  const Reporter({this.at = 0, this.reason = '', this.user = '', this.text});

  factory Reporter.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Reporter(
      at: j.optional(j.read<int>, fields['at']) ?? 0,
      reason: j.optional(j.read<String>, fields['reason']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
      text: j.optional(j.read<String>, fields['text']),
    );
  }

  /// time of the report, in ms since the epoch
  final int at;
  /// what is wrong with the message
  final String reason;
  /// id of the user
  final String user;
  /// details that the user gave
  final String? text;

  Map<String, Object?> toJson() => {'at': at, 'reason': reason, 'user': user, 'text': ?text};
}

final class Resolution {
  const Resolution({this.action = '', this.at = 0, this.by = '', this.note});

  factory Resolution.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Resolution(
      action: j.optional(j.read<String>, fields['action']) ?? '',
      at: j.optional(j.read<int>, fields['at']) ?? 0,
      by: j.optional(j.read<String>, fields['by']) ?? '',
      note: j.optional(j.read<String>, fields['note']),
    );
  }

  /// what the moderator has done
  final String action;
  /// time of the decision, in ms since the epoch
  final int at;
  /// the user who did it
  final String by;
  /// the moderator's note
  final String? note;

  Map<String, Object?> toJson() => {'action': action, 'at': at, 'by': by, 'note': ?note};
}

final class Report {
  const Report({this.count = 0, this.firstAt = 0, this.from = '', this.lastAt = 0, this.reasons = const {}, this.reporters = const [], this.room = '', this.seq = 0, this.status = '', this.later, this.message, this.omitted, this.resolution});

  factory Report.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Report(
      count: j.optional(j.read<int>, fields['count']) ?? 0,
      firstAt: j.optional(j.read<int>, fields['first_at']) ?? 0,
      from: j.optional(j.read<String>, fields['from']) ?? '',
      lastAt: j.optional(j.read<int>, fields['last_at']) ?? 0,
      reasons: j.optional(j.mapOf(j.read<int>), fields['reasons']) ?? const {},
      reporters: j.optional(j.listOf(Reporter.fromJson), fields['reporters']) ?? const [],
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      status: j.optional(j.read<String>, fields['status']) ?? '',
      later: j.optional(j.listOf(j.read<Object?>), fields['later']),
      message: fields['message'],
      omitted: j.optional(j.read<bool>, fields['omitted']),
      resolution: j.optional(Resolution.fromJson, fields['resolution']),
    );
  }

  /// number of reports, with those of deleted users
  final int count;
  /// time of the first report, in ms since the epoch
  final int firstAt;
  /// the writer
  final String from;
  /// time of the newest report, in ms since the epoch
  final int lastAt;
  /// number of reports by reason
  final Map<String, int> reasons;
  /// the newest 20 reports, newest first
  final List<Reporter> reporters;
  /// id of the room
  final String room;
  /// seq of the message
  final int seq;
  /// a new report opens a resolved message again
  final String status;
  /// at most two later versions of the message that were reported too
  final List<Object?>? later;
  /// the message as it was reported; absent after its writer was erased
  final Object? message;
  /// message, later and reporters are left out, because they exceed the size of a page
  final bool? omitted;
  /// the decision, if the status is resolved
  final Resolution? resolution;

  Map<String, Object?> toJson() => {'count': count, 'first_at': firstAt, 'from': from, 'last_at': lastAt, 'reasons': reasons, 'reporters': reporters, 'room': room, 'seq': seq, 'status': status, 'later': ?later, 'message': ?message, 'omitted': ?omitted, 'resolution': ?resolution};
}

final class ReportsPage {
  const ReportsPage({this.more = false, this.reports = const [], this.next});

  factory ReportsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ReportsPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      reports: j.optional(j.listOf(Report.fromJson), fields['reports']) ?? const [],
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// the reported messages, newest report first
  final List<Report> reports;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'reports': reports, 'next': ?next};
}

final class RetentionRule {
  const RetentionRule({this.age, this.bytes, this.count});

  factory RetentionRule.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RetentionRule(
      age: j.optional(j.read<String>, fields['age']),
      bytes: j.optional(j.read<String>, fields['bytes']),
      count: j.optional(j.read<int>, fields['count']),
    );
  }

  /// age of the oldest entry, with a unit, such as 365d; absent = no limit
  final String? age;
  /// size of all entries, with a unit, such as 1GB; absent = no limit
  final String? bytes;
  /// number of entries; absent = no limit
  final int? count;

  Map<String, Object?> toJson() => {'age': ?age, 'bytes': ?bytes, 'count': ?count};
}

final class WaitingRetention {
  const WaitingRetention({this.at = 0, this.entries = 0, this.id = 0, this.rule = const RetentionRule(), this.scope = '', this.setting});

  factory WaitingRetention.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return WaitingRetention(
      at: j.optional(j.read<int>, fields['at']) ?? 0,
      entries: j.optional(j.read<int>, fields['entries']) ?? 0,
      id: j.optional(j.read<int>, fields['id']) ?? 0,
      rule: j.optional(RetentionRule.fromJson, fields['rule']) ?? const RetentionRule(),
      scope: j.optional(j.read<String>, fields['scope']) ?? '',
      setting: j.optional(j.read<String>, fields['setting']),
    );
  }

  /// when the wait ends, in ms since the epoch
  final int at;
  /// to be deleted; a cluster admin sees the total for a default
  final int entries;
  /// for retention.confirm
  final int id;
  /// what each room will keep
  final RetentionRule rule;
  /// default: it comes from the configuration
  final String scope;
  /// with the scope default: the setting that has changed
  final String? setting;

  Map<String, Object?> toJson() => {'at': at, 'entries': entries, 'id': id, 'rule': rule, 'scope': scope, 'setting': ?setting};
}

final class RetentionState {
  const RetentionState({this.isDefault = false, this.rule = const RetentionRule(), this.waiting = const []});

  factory RetentionState.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RetentionState(
      isDefault: j.optional(j.read<bool>, fields['is_default']) ?? false,
      rule: j.optional(RetentionRule.fromJson, fields['rule']) ?? const RetentionRule(),
      waiting: j.optional(j.listOf(WaitingRetention.fromJson), fields['waiting']) ?? const [],
    );
  }

  /// the namespace follows the configuration of the cluster
  final bool isDefault;
  /// what each room keeps now
  final RetentionRule rule;
  /// stricter rules that are not in force yet
  final List<WaitingRetention> waiting;

  Map<String, Object?> toJson() => {'is_default': isDefault, 'rule': rule, 'waiting': waiting};
}

final class Announcement {
  const Announcement({this.data, this.seq = 0, this.ts = 0, this.from});

  factory Announcement.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Announcement(
      data: fields['data'],
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      from: j.optional(Sender.fromJson, fields['from']),
    );
  }

  /// the data of its system entry: event, and the content as announcement
  final Object? data;
  /// number of the entry in the room
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// the writer
  final Sender? from;

  Map<String, Object?> toJson() => {'data': data, 'seq': seq, 'ts': ts, 'from': ?from};
}

final class RoomInfo {
  const RoomInfo({this.createdAt = 0, this.first = 0, this.frozen = false, this.guest = '', this.head = 0, this.kind = '', this.liveIntervalMs = 0, this.members = 0, this.n = 0, this.name = '', this.pinned = const [], this.room = '', this.slowMode = 0, this.state = '', this.stateIntervalMs = 0, this.announcement, this.archived, this.attributes, this.beforeSend, this.children, this.hidden, this.history, this.hold, this.managed, this.markedUnread, this.maxLength, this.mentionAll, this.mentions, this.minLevel, this.muteReason, this.muted, this.mutedUntil, this.noFiles, this.noRepeats, this.notify, this.notifyDefault, this.notifyOwn, this.notifyUntil, this.parent, this.peer, this.pending, this.pinnedAt, this.quiet, this.role, this.visibleFrom});

  factory RoomInfo.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RoomInfo(
      createdAt: j.optional(j.read<int>, fields['created_at']) ?? 0,
      first: j.optional(j.read<int>, fields['first']) ?? 0,
      frozen: j.optional(j.read<bool>, fields['frozen']) ?? false,
      guest: j.optional(j.read<String>, fields['guest']) ?? '',
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      kind: j.optional(j.read<String>, fields['kind']) ?? '',
      liveIntervalMs: j.optional(j.read<int>, fields['live_interval_ms']) ?? 0,
      members: j.optional(j.read<int>, fields['members']) ?? 0,
      n: j.optional(j.read<int>, fields['n']) ?? 0,
      name: j.optional(j.read<String>, fields['name']) ?? '',
      pinned: j.optional(j.listOf(j.read<int>), fields['pinned']) ?? const [],
      room: j.optional(j.read<String>, fields['room']) ?? '',
      slowMode: j.optional(j.read<int>, fields['slow_mode']) ?? 0,
      state: j.optional(j.read<String>, fields['state']) ?? '',
      stateIntervalMs: j.optional(j.read<int>, fields['state_interval_ms']) ?? 0,
      announcement: j.optional(Announcement.fromJson, fields['announcement']),
      archived: j.optional(j.read<bool>, fields['archived']),
      attributes: j.optional(j.mapOf(j.read<Object?>), fields['attributes']),
      beforeSend: j.optional(j.read<String>, fields['before_send']),
      children: j.optional(j.listOf(j.read<String>), fields['children']),
      hidden: j.optional(j.read<bool>, fields['hidden']),
      history: j.optional(j.read<String>, fields['history']),
      hold: j.optional(j.read<bool>, fields['hold']),
      managed: j.optional(j.read<bool>, fields['managed']),
      markedUnread: j.optional(j.read<bool>, fields['marked_unread']),
      maxLength: j.optional(j.read<int>, fields['max_length']),
      mentionAll: j.optional(j.read<String>, fields['mention_all']),
      mentions: j.optional(j.read<int>, fields['mentions']),
      minLevel: j.optional(j.read<int>, fields['min_level']),
      muteReason: j.optional(j.read<String>, fields['mute_reason']),
      muted: j.optional(j.read<bool>, fields['muted']),
      mutedUntil: j.optional(j.read<int>, fields['muted_until']),
      noFiles: j.optional(j.read<bool>, fields['no_files']),
      noRepeats: j.optional(j.read<bool>, fields['no_repeats']),
      notify: j.optional(j.read<String>, fields['notify']),
      notifyDefault: j.optional(j.read<String>, fields['notify_default']),
      notifyOwn: j.optional(j.read<String>, fields['notify_own']),
      notifyUntil: j.optional(j.read<int>, fields['notify_until']),
      parent: j.optional(j.read<String>, fields['parent']),
      peer: j.optional(Peer.fromJson, fields['peer']),
      pending: j.optional(j.read<bool>, fields['pending']),
      pinnedAt: j.optional(j.read<int>, fields['pinned_at']),
      quiet: j.optional(j.read<bool>, fields['quiet']),
      role: j.optional(j.read<String>, fields['role']),
      visibleFrom: j.optional(j.read<int>, fields['visible_from']),
    );
  }

  /// when it was created, in ms since the epoch
  final int createdAt;
  /// seq of the oldest stored entry that you can read
  final int first;
  /// only owners, operators and admins write
  final bool frozen;
  /// what guests may do in a public room
  final String guest;
  /// seq of the newest entry
  final int head;
  /// who reads and writes: any user, members, or two users
  final String kind;
  /// minimal time between two updates of a live value for a reader; 0 = every update
  final int liveIntervalMs;
  /// number of members
  final int members;
  /// number of messages
  final int n;
  /// display name; empty for a direct room
  final String name;
  /// seq of each pinned message, the latest pin first
  final List<int> pinned;
  /// id of the room
  final String room;
  /// minimal seconds between two messages of a member; 0 = off
  final int slowMode;
  /// who may set state keys
  final String state;
  /// minimal time between two updates of a state key for a reader; 0 = every update
  final int stateIntervalMs;
  /// the newest announcement, while it is stored
  final Announcement? announcement;
  /// you have archived the room
  final bool? archived;
  /// JSON values by name
  final Map<String, Object?>? attributes;
  /// whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes
  final String? beforeSend;
  /// the rooms that have this one as their parent, oldest first
  final List<String>? children;
  /// you have hidden the room; a direct room is hidden until its next message
  final bool? hidden;
  /// new members read nothing from before their joining; absent = they read everything
  final String? history;
  /// the room is on hold, so messages cannot be edited or deleted
  final bool? hold;
  /// the app's backend governs the room: members cannot invite, leave, or change it
  final bool? managed;
  /// you have marked the room as unread, and your read mark has not moved since
  final bool? markedUnread;
  /// the most characters of a message's text; absent = no limit
  final int? maxLength;
  /// who may mention all~; absent = all members
  final String? mentionAll;
  /// unread messages that mention you, at most 100
  final int? mentions;
  /// lowest user level that may write; absent = no limit
  final int? minLevel;
  /// the reason for your mute, while its entry is stored
  final String? muteReason;
  /// a moderator has forbidden you to write
  final bool? muted;
  /// end of your mute, in ms since the epoch; absent = no end
  final int? mutedUntil;
  /// the room refuses uploads, and messages with files
  final bool? noFiles;
  /// a viewer cannot repeat a text within 30 s
  final bool? noRepeats;
  /// which messages notify you now; absent = all
  final String? notify;
  /// which messages notify members without a choice of their own; absent = all up to 100 members, else mentions
  final String? notifyDefault;
  /// your own choice of notify; absent = the default of the room
  final String? notifyOwn;
  /// when notify_own ends, in ms since the epoch; absent = no end
  final int? notifyUntil;
  /// the room whose members, roles, mutes and bans this one has
  final String? parent;
  /// the other user of a direct room
  final Peer? peer;
  /// from room.create: the invited users become members only by room.join
  final bool? pending;
  /// when you pinned the room in your list, in ms since the epoch
  final int? pinnedAt;
  /// a change of members appends no entry, and notifies nobody
  final bool? quiet;
  /// your role; absent if you are not a member
  final String? role;
  /// the first seq that you can read, if the room hides its history or you have cleared it
  final int? visibleFrom;

  Map<String, Object?> toJson() => {'created_at': createdAt, 'first': first, 'frozen': frozen, 'guest': guest, 'head': head, 'kind': kind, 'live_interval_ms': liveIntervalMs, 'members': members, 'n': n, 'name': name, 'pinned': pinned, 'room': room, 'slow_mode': slowMode, 'state': state, 'state_interval_ms': stateIntervalMs, 'announcement': ?announcement, 'archived': ?archived, 'attributes': ?attributes, 'before_send': ?beforeSend, 'children': ?children, 'hidden': ?hidden, 'history': ?history, 'hold': ?hold, 'managed': ?managed, 'marked_unread': ?markedUnread, 'max_length': ?maxLength, 'mention_all': ?mentionAll, 'mentions': ?mentions, 'min_level': ?minLevel, 'mute_reason': ?muteReason, 'muted': ?muted, 'muted_until': ?mutedUntil, 'no_files': ?noFiles, 'no_repeats': ?noRepeats, 'notify': ?notify, 'notify_default': ?notifyDefault, 'notify_own': ?notifyOwn, 'notify_until': ?notifyUntil, 'parent': ?parent, 'peer': ?peer, 'pending': ?pending, 'pinned_at': ?pinnedAt, 'quiet': ?quiet, 'role': ?role, 'visible_from': ?visibleFrom};
}

final class RoomDeleted {
  const RoomDeleted({this.head = 0, this.room = ''});

  factory RoomDeleted.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RoomDeleted(
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      room: j.optional(j.read<String>, fields['room']) ?? '',
    );
  }

  /// a new room with the same id continues after this seq
  final int head;
  /// id of the room
  final String room;

  Map<String, Object?> toJson() => {'head': head, 'room': room};
}

final class RoomHold {
  const RoomHold({this.changed = false, this.hold = false, this.room = ''});

  factory RoomHold.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RoomHold(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      hold: j.optional(j.read<bool>, fields['hold']) ?? false,
      room: j.optional(j.read<String>, fields['room']) ?? '',
    );
  }

  /// this call has changed that
  final bool changed;
  /// the room is on hold
  final bool hold;
  /// id of the room
  final String room;

  Map<String, Object?> toJson() => {'changed': changed, 'hold': hold, 'room': room};
}

final class Membership {
  const Membership({this.room = '', this.seq = 0, this.role});

  factory Membership.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Membership(
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      role: j.optional(j.read<String>, fields['role']),
    );
  }

  /// id of the room
  final String room;
  /// seq of the entry that records the change
  final int seq;
  /// your role; absent after leaving
  final String? role;

  Map<String, Object?> toJson() => {'room': room, 'seq': seq, 'role': ?role};
}

final class ManagedMember {
  const ManagedMember({this.user = '', this.name, this.picture, this.role, this.unread});

  factory ManagedMember.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ManagedMember(
      user: j.optional(j.read<String>, fields['user']) ?? '',
      name: j.optional(j.read<String>, fields['name']),
      picture: j.optional(j.read<String>, fields['picture']),
      role: j.optional(j.read<String>, fields['role']),
      unread: j.optional(j.read<bool>, fields['unread']),
    );
  }

  /// id of the user
  final String user;
  /// the user's display name in all rooms; needs the scope users
  final String? name;
  /// address of the user's picture in all rooms; needs the scope users
  final String? picture;
  /// operator or member; without it, a member keeps their role
  final String? role;
  /// if this call adds the member, the readable history is unread
  final bool? unread;

  Map<String, Object?> toJson() => {'user': user, 'name': ?name, 'picture': ?picture, 'role': ?role, 'unread': ?unread};
}

final class MemberBlock {
  const MemberBlock({this.users = const []});

  factory MemberBlock.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return MemberBlock(
      users: j.optional(j.listOf(j.read<String>), fields['users']) ?? const [],
    );
  }

  /// ids of the two members, in byte order
  final List<String> users;

  Map<String, Object?> toJson() => {'users': users};
}

final class ManagedRoom {
  const ManagedRoom({this.changed = false, this.created = false, this.createdAt = 0, this.first = 0, this.frozen = false, this.guest = '', this.head = 0, this.kind = '', this.liveIntervalMs = 0, this.members = 0, this.n = 0, this.name = '', this.pinned = const [], this.room = '', this.slowMode = 0, this.state = '', this.stateIntervalMs = 0, this.announcement, this.archived, this.attributes, this.banned, this.beforeSend, this.blocks, this.children, this.cleanedNames, this.droppedPictures, this.filling, this.hidden, this.history, this.hold, this.managed, this.markedUnread, this.maxLength, this.mentionAll, this.mentions, this.minLevel, this.muteReason, this.muted, this.mutedUntil, this.noFiles, this.noRepeats, this.notify, this.notifyDefault, this.notifyOwn, this.notifyUntil, this.parent, this.peer, this.pending, this.pinnedAt, this.quiet, this.role, this.visibleFrom});

  factory ManagedRoom.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ManagedRoom(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      created: j.optional(j.read<bool>, fields['created']) ?? false,
      createdAt: j.optional(j.read<int>, fields['created_at']) ?? 0,
      first: j.optional(j.read<int>, fields['first']) ?? 0,
      frozen: j.optional(j.read<bool>, fields['frozen']) ?? false,
      guest: j.optional(j.read<String>, fields['guest']) ?? '',
      head: j.optional(j.read<int>, fields['head']) ?? 0,
      kind: j.optional(j.read<String>, fields['kind']) ?? '',
      liveIntervalMs: j.optional(j.read<int>, fields['live_interval_ms']) ?? 0,
      members: j.optional(j.read<int>, fields['members']) ?? 0,
      n: j.optional(j.read<int>, fields['n']) ?? 0,
      name: j.optional(j.read<String>, fields['name']) ?? '',
      pinned: j.optional(j.listOf(j.read<int>), fields['pinned']) ?? const [],
      room: j.optional(j.read<String>, fields['room']) ?? '',
      slowMode: j.optional(j.read<int>, fields['slow_mode']) ?? 0,
      state: j.optional(j.read<String>, fields['state']) ?? '',
      stateIntervalMs: j.optional(j.read<int>, fields['state_interval_ms']) ?? 0,
      announcement: j.optional(Announcement.fromJson, fields['announcement']),
      archived: j.optional(j.read<bool>, fields['archived']),
      attributes: j.optional(j.mapOf(j.read<Object?>), fields['attributes']),
      banned: j.optional(j.listOf(j.read<String>), fields['banned']),
      beforeSend: j.optional(j.read<String>, fields['before_send']),
      blocks: j.optional(j.listOf(MemberBlock.fromJson), fields['blocks']),
      children: j.optional(j.listOf(j.read<String>), fields['children']),
      cleanedNames: j.optional(j.listOf(j.read<String>), fields['cleaned_names']),
      droppedPictures: j.optional(j.listOf(j.read<String>), fields['dropped_pictures']),
      filling: j.optional(j.read<bool>, fields['filling']),
      hidden: j.optional(j.read<bool>, fields['hidden']),
      history: j.optional(j.read<String>, fields['history']),
      hold: j.optional(j.read<bool>, fields['hold']),
      managed: j.optional(j.read<bool>, fields['managed']),
      markedUnread: j.optional(j.read<bool>, fields['marked_unread']),
      maxLength: j.optional(j.read<int>, fields['max_length']),
      mentionAll: j.optional(j.read<String>, fields['mention_all']),
      mentions: j.optional(j.read<int>, fields['mentions']),
      minLevel: j.optional(j.read<int>, fields['min_level']),
      muteReason: j.optional(j.read<String>, fields['mute_reason']),
      muted: j.optional(j.read<bool>, fields['muted']),
      mutedUntil: j.optional(j.read<int>, fields['muted_until']),
      noFiles: j.optional(j.read<bool>, fields['no_files']),
      noRepeats: j.optional(j.read<bool>, fields['no_repeats']),
      notify: j.optional(j.read<String>, fields['notify']),
      notifyDefault: j.optional(j.read<String>, fields['notify_default']),
      notifyOwn: j.optional(j.read<String>, fields['notify_own']),
      notifyUntil: j.optional(j.read<int>, fields['notify_until']),
      parent: j.optional(j.read<String>, fields['parent']),
      peer: j.optional(Peer.fromJson, fields['peer']),
      pending: j.optional(j.read<bool>, fields['pending']),
      pinnedAt: j.optional(j.read<int>, fields['pinned_at']),
      quiet: j.optional(j.read<bool>, fields['quiet']),
      role: j.optional(j.read<String>, fields['role']),
      visibleFrom: j.optional(j.read<int>, fields['visible_from']),
    );
  }

  /// this call has created or changed the room, or changed a name or picture
  final bool changed;
  /// this call has created the room
  final bool created;
  /// when it was created, in ms since the epoch
  final int createdAt;
  /// seq of the oldest stored entry that you can read
  final int first;
  /// only owners, operators and admins write
  final bool frozen;
  /// what guests may do in a public room
  final String guest;
  /// seq of the newest entry
  final int head;
  /// who reads and writes: any user, members, or two users
  final String kind;
  /// minimal time between two updates of a live value for a reader; 0 = every update
  final int liveIntervalMs;
  /// number of members
  final int members;
  /// number of messages
  final int n;
  /// display name
  final String name;
  /// seq of each pinned message, the latest pin first
  final List<int> pinned;
  /// id of the room
  final String room;
  /// minimal seconds between two messages of a member; 0 = off
  final int slowMode;
  /// who may set state keys
  final String state;
  /// minimal time between two updates of a state key for a reader; 0 = every update
  final int stateIntervalMs;
  /// the newest announcement, while it is stored
  final Announcement? announcement;
  /// you have archived the room
  final bool? archived;
  /// JSON values by name
  final Map<String, Object?>? attributes;
  /// listed users who are no members, because they are banned
  final List<String>? banned;
  /// whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes
  final String? beforeSend;
  /// blocks between members of a private room
  final List<MemberBlock>? blocks;
  /// the rooms that have this one as their parent, oldest first
  final List<String>? children;
  /// listed users whose name was shortened or cleaned
  final List<String>? cleanedNames;
  /// listed users whose picture was too long to use
  final List<String>? droppedPictures;
  /// some members of the parent are still being added
  final bool? filling;
  /// you have hidden the room; a direct room is hidden until its next message
  final bool? hidden;
  /// new members read nothing from before their joining; absent = they read everything
  final String? history;
  /// the room is on hold, so messages cannot be edited or deleted
  final bool? hold;
  /// the app's backend governs the room: members cannot invite, leave, or change it
  final bool? managed;
  /// you have marked the room as unread, and your read mark has not moved since
  final bool? markedUnread;
  /// the most characters of a message's text; absent = no limit
  final int? maxLength;
  /// who may mention all~; absent = all members
  final String? mentionAll;
  /// unread messages that mention you, at most 100
  final int? mentions;
  /// lowest user level that may write; absent = no limit
  final int? minLevel;
  /// the reason for your mute, while its entry is stored
  final String? muteReason;
  /// a moderator has forbidden you to write
  final bool? muted;
  /// end of your mute, in ms since the epoch; absent = no end
  final int? mutedUntil;
  /// the room refuses uploads, and messages with files
  final bool? noFiles;
  /// a viewer cannot repeat a text within 30 s
  final bool? noRepeats;
  /// which messages notify you now; absent = all
  final String? notify;
  /// which messages notify members without a choice of their own; absent = all up to 100 members, else mentions
  final String? notifyDefault;
  /// your own choice of notify; absent = the default of the room
  final String? notifyOwn;
  /// when notify_own ends, in ms since the epoch; absent = no end
  final int? notifyUntil;
  /// the room whose members, roles, mutes and bans this one has
  final String? parent;
  /// the other user of a direct room
  final Peer? peer;
  /// from room.create: the invited users become members only by room.join
  final bool? pending;
  /// when you pinned the room in your list, in ms since the epoch
  final int? pinnedAt;
  /// a change of members appends no entry, and notifies nobody
  final bool? quiet;
  /// your role; absent if you are not a member
  final String? role;
  /// the first seq that you can read, if the room hides its history or you have cleared it
  final int? visibleFrom;

  Map<String, Object?> toJson() => {'changed': changed, 'created': created, 'created_at': createdAt, 'first': first, 'frozen': frozen, 'guest': guest, 'head': head, 'kind': kind, 'live_interval_ms': liveIntervalMs, 'members': members, 'n': n, 'name': name, 'pinned': pinned, 'room': room, 'slow_mode': slowMode, 'state': state, 'state_interval_ms': stateIntervalMs, 'announcement': ?announcement, 'archived': ?archived, 'attributes': ?attributes, 'banned': ?banned, 'before_send': ?beforeSend, 'blocks': ?blocks, 'children': ?children, 'cleaned_names': ?cleanedNames, 'dropped_pictures': ?droppedPictures, 'filling': ?filling, 'hidden': ?hidden, 'history': ?history, 'hold': ?hold, 'managed': ?managed, 'marked_unread': ?markedUnread, 'max_length': ?maxLength, 'mention_all': ?mentionAll, 'mentions': ?mentions, 'min_level': ?minLevel, 'mute_reason': ?muteReason, 'muted': ?muted, 'muted_until': ?mutedUntil, 'no_files': ?noFiles, 'no_repeats': ?noRepeats, 'notify': ?notify, 'notify_default': ?notifyDefault, 'notify_own': ?notifyOwn, 'notify_until': ?notifyUntil, 'parent': ?parent, 'peer': ?peer, 'pending': ?pending, 'pinned_at': ?pinnedAt, 'quiet': ?quiet, 'role': ?role, 'visible_from': ?visibleFrom};
}

final class RoomsPage {
  const RoomsPage({this.more = false, this.rooms = const [], this.badge, this.next, this.unread});

  factory RoomsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return RoomsPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      rooms: j.optional(j.listOf(ListedRoom.fromJson), fields['rooms']) ?? const [],
      badge: j.optional(j.read<int>, fields['badge']),
      next: j.optional(j.read<String>, fields['next']),
      unread: j.optional(j.read<int>, fields['unread']),
    );
  }

  /// further pages follow
  final bool more;
  /// the rooms
  final List<ListedRoom> rooms;
  /// unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page
  final int? badge;
  /// pass this on to get the next page; absent on the last page
  final String? next;
  /// unread messages of all your rooms; only on the first page
  final int? unread;

  Map<String, Object?> toJson() => {'more': more, 'rooms': rooms, 'badge': ?badge, 'next': ?next, 'unread': ?unread};
}

final class Found {
  const Found({this.messages = const [], this.more = false, this.next});

  factory Found.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Found(
      messages: j.optional(j.listOf(Entry.fromJson), fields['messages']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// the messages in their present form, newest first
  final List<Entry> messages;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'messages': messages, 'more': more, 'next': ?next};
}

final class SessionSetResult {
  const SessionSetResult({this.backlog = 0, this.focus = const []});

  factory SessionSetResult.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return SessionSetResult(
      backlog: j.optional(j.read<int>, fields['backlog']) ?? 0,
      focus: j.optional(j.listOf(j.read<String>), fields['focus']) ?? const [],
    );
  }

  final int backlog;
  final List<String> focus;

  Map<String, Object?> toJson() => {'backlog': backlog, 'focus': focus};
}

final class Settings {
  const Settings({this.settings = const {}, this.ver = 0});

  factory Settings.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Settings(
      settings: j.optional(j.mapOf(j.read<Object?>), fields['settings']) ?? const {},
      ver: j.optional(j.read<int>, fields['ver']) ?? 0,
    );
  }

  /// all settings by name
  final Map<String, Object?> settings;
  /// version of the settings, for if_ver
  final int ver;

  Map<String, Object?> toJson() => {'settings': settings, 'ver': ver};
}

final class SettingsSet {
  const SettingsSet({this.changed = false, this.ver = 0});

  factory SettingsSet.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return SettingsSet(
      changed: j.optional(j.read<bool>, fields['changed']) ?? false,
      ver: j.optional(j.read<int>, fields['ver']) ?? 0,
    );
  }

  /// false if there was nothing to change
  final bool changed;
  /// version of the settings, for if_ver
  final int ver;

  Map<String, Object?> toJson() => {'changed': changed, 'ver': ver};
}

final class SignalSent {
  const SignalSent({this.devices = 0});

  factory SignalSent.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return SignalSent(
      devices: j.optional(j.read<int>, fields['devices']) ?? 0,
    );
  }

  /// number of devices to which it was sent; 0 if the user hides their presence
  final int devices;

  Map<String, Object?> toJson() => {'devices': devices};
}

final class StateValue {
  const StateValue({this.from = const Sender(), this.key = '', this.room = '', this.seq = 0, this.ts = 0, this.ver = 0, this.data, this.deleted, this.encoding});

  factory StateValue.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return StateValue(
      from: j.optional(Sender.fromJson, fields['from']) ?? const Sender(),
      key: j.optional(j.read<String>, fields['key']) ?? '',
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      ver: j.optional(j.read<int>, fields['ver']) ?? 0,
      data: fields['data'],
      deleted: j.optional(j.read<bool>, fields['deleted']),
      encoding: j.optional(j.read<String>, fields['encoding']),
    );
  }

  /// the user who set it
  final Sender from;
  /// the state key
  final String key;
  /// id of the room
  final String room;
  /// head of the room at that time
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// version of the value, for if_ver
  final int ver;
  /// the value: any JSON
  final Object? data;
  /// the key was deleted
  final bool? deleted;
  /// data has bytes that are not UTF-8, in base64
  final String? encoding;

  Map<String, Object?> toJson() => {'from': from, 'key': key, 'room': room, 'seq': seq, 'ts': ts, 'ver': ver, 'data': ?data, 'deleted': ?deleted, 'encoding': ?encoding};
}

final class StateSet {
  const StateSet({this.key = '', this.room = '', this.seq = 0, this.ts = 0, this.ver = 0});

  factory StateSet.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return StateSet(
      key: j.optional(j.read<String>, fields['key']) ?? '',
      room: j.optional(j.read<String>, fields['room']) ?? '',
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      ver: j.optional(j.read<int>, fields['ver']) ?? 0,
    );
  }

  /// the state key
  final String key;
  /// id of the room
  final String room;
  /// head of the room at that time
  final int seq;
  /// time in ms since the epoch
  final int ts;
  /// version of the value, for if_ver
  final int ver;

  Map<String, Object?> toJson() => {'key': key, 'room': room, 'seq': seq, 'ts': ts, 'ver': ver};
}

final class StreamState {
  const StreamState({this.seq = 0, this.text = '', this.ts = 0, this.end, this.truncated});

  factory StreamState.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return StreamState(
      seq: j.optional(j.read<int>, fields['seq']) ?? 0,
      text: j.optional(j.read<String>, fields['text']) ?? '',
      ts: j.optional(j.read<int>, fields['ts']) ?? 0,
      end: j.optional(j.read<String>, fields['end']),
      truncated: j.optional(j.read<bool>, fields['truncated']),
    );
  }

  /// seq of the message that starts the stream
  final int seq;
  /// the text so far, or all of it; an API key needs the scope read for a user's text
  final String text;
  /// time in ms since the epoch
  final int ts;
  /// absent while the stream is open
  final String? end;
  /// text has only its first 32 KiB, because a reply over MQTT has no space for all
  final bool? truncated;

  Map<String, Object?> toJson() => {'seq': seq, 'text': text, 'ts': ts, 'end': ?end, 'truncated': ?truncated};
}

final class SyncedRoomsItem {
  const SyncedRoomsItem({this.first, this.from, this.gap, this.live, this.messages, this.room, this.to, this.error});

  factory SyncedRoomsItem.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return SyncedRoomsItem(
      first: j.optional(j.read<int>, fields['first']),
      from: j.optional(j.read<int>, fields['from']),
      gap: j.optional(j.read<bool>, fields['gap']),
      live: j.optional(j.read<bool>, fields['live']),
      messages: j.optional(j.listOf(Entry.fromJson), fields['messages']),
      room: j.optional(j.read<String>, fields['room']),
      to: j.optional(j.read<int>, fields['to']),
      error: j.optional(Problem.fromJson, fields['error']),
    );
  }

  /// seq of the oldest stored entry
  final int? first;
  /// seq of the first missing entry
  final int? from;
  /// some entries are no longer stored, or a restore removed them
  final bool? gap;
  /// to is the head of the room
  final bool? live;
  /// the missing entries, as MQTT delivers them
  final List<Entry>? messages;
  /// id of the room
  final String? room;
  /// you now have all entries up to this seq; if live is false, call again with it
  final int? to;
  /// why you cannot read the room
  final Problem? error;

  Map<String, Object?> toJson() => {'first': ?first, 'from': ?from, 'gap': ?gap, 'live': ?live, 'messages': ?messages, 'room': ?room, 'to': ?to, 'error': ?error};
}

final class Synced {
  const Synced({this.more = false, this.rooms = const []});

  factory Synced.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Synced(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      rooms: j.optional(j.listOf(SyncedRoomsItem.fromJson), fields['rooms']) ?? const [],
    );
  }

  /// some rooms have further entries; call again with the to of each room
  final bool more;
  /// direct rooms first, then the others by id
  final List<SyncedRoomsItem> rooms;

  Map<String, Object?> toJson() => {'more': more, 'rooms': rooms};
}

final class ThreadsPage {
  const ThreadsPage({this.messages = const [], this.more = false, this.next});

  factory ThreadsPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ThreadsPage(
      messages: j.optional(j.listOf(Entry.fromJson), fields['messages']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// the first messages of the threads, newest reply first
  final List<Entry> messages;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'messages': messages, 'more': more, 'next': ?next};
}

final class ThreadMark {
  const ThreadMark({this.read = 0, this.room = '', this.thread = 0, this.unread = 0});

  factory ThreadMark.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return ThreadMark(
      read: j.optional(j.read<int>, fields['read']) ?? 0,
      room: j.optional(j.read<String>, fields['room']) ?? '',
      thread: j.optional(j.read<int>, fields['thread']) ?? 0,
      unread: j.optional(j.read<int>, fields['unread']) ?? 0,
    );
  }

  /// all replies up to this seq have been read
  final int read;
  /// id of the room
  final String room;
  /// seq of the message that began the thread
  final int thread;
  /// later replies of others, among the newest 100
  final int unread;

  Map<String, Object?> toJson() => {'read': read, 'room': room, 'thread': thread, 'unread': unread};
}

final class UserDeleted {
  const UserDeleted({this.mode = '', this.user = '', this.deleting});

  factory UserDeleted.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return UserDeleted(
      mode: j.optional(j.read<String>, fields['mode']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
      deleting: j.optional(j.read<bool>, fields['deleting']),
    );
  }

  /// what happens to the messages of the user
  final String mode;
  /// id of the user
  final String user;
  /// the user's messages are being changed; user.get shows an admin when that is done, and what was removed
  final bool? deleting;

  Map<String, Object?> toJson() => {'mode': mode, 'user': user, 'deleting': ?deleting};
}

final class UsersPage {
  const UsersPage({this.more = false, this.users = const [], this.next});

  factory UsersPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return UsersPage(
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      users: j.optional(j.listOf(Profile.fromJson), fields['users']) ?? const [],
      next: j.optional(j.read<String>, fields['next']),
    );
  }

  /// further pages follow
  final bool more;
  /// the users
  final List<Profile> users;
  /// pass this on to get the next page; absent on the last page
  final String? next;

  Map<String, Object?> toJson() => {'more': more, 'users': users, 'next': ?next};
}

final class WebhookInfo {
  const WebhookInfo({this.dead = 0, this.dropped = 0, this.lag = 0, this.name = '', this.place = 0, this.error, this.off});

  factory WebhookInfo.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return WebhookInfo(
      dead: j.optional(j.read<int>, fields['dead']) ?? 0,
      dropped: j.optional(j.read<int>, fields['dropped']) ?? 0,
      lag: j.optional(j.read<int>, fields['lag']) ?? 0,
      name: j.optional(j.read<String>, fields['name']) ?? '',
      place: j.optional(j.read<int>, fields['place']) ?? 0,
      error: j.optional(j.read<String>, fields['error']),
      off: j.optional(j.read<bool>, fields['off']),
    );
  }

  /// dead letters, which can be sent again
  final int dead;
  /// dead letters that were removed for newer ones
  final int dropped;
  /// events that wait to be sent
  final int lag;
  /// name of the webhook
  final String name;
  /// number of the last event that is done
  final int place;
  /// why the last attempt failed
  final String? error;
  /// the receiver answered 410; the next reload of the configuration tries again
  final bool? off;

  Map<String, Object?> toJson() => {'dead': dead, 'dropped': dropped, 'lag': lag, 'name': name, 'place': place, 'error': ?error, 'off': ?off};
}

final class WebhookList {
  const WebhookList({this.webhooks = const []});

  factory WebhookList.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return WebhookList(
      webhooks: j.optional(j.listOf(WebhookInfo.fromJson), fields['webhooks']) ?? const [],
    );
  }

  /// the webhooks of the configuration
  final List<WebhookInfo> webhooks;

  Map<String, Object?> toJson() => {'webhooks': webhooks};
}

final class DeadInfo {
  const DeadInfo({this.at = 0, this.error = '', this.id = 0, this.namespace = '', this.room = '', this.tries = 0, this.event, this.seq});

  factory DeadInfo.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return DeadInfo(
      at: j.optional(j.read<int>, fields['at']) ?? 0,
      error: j.optional(j.read<String>, fields['error']) ?? '',
      id: j.optional(j.read<int>, fields['id']) ?? 0,
      namespace: j.optional(j.read<String>, fields['namespace']) ?? '',
      room: j.optional(j.read<String>, fields['room']) ?? '',
      tries: j.optional(j.read<int>, fields['tries']) ?? 0,
      event: j.optional(j.read<String>, fields['event']),
      seq: j.optional(j.read<int>, fields['seq']),
    );
  }

  /// when it became a dead letter, in ms since the epoch
  final int at;
  /// why the last attempt failed
  final String error;
  /// id of the event
  final int id;
  /// the namespace of users and rooms
  final String namespace;
  /// id of the room
  final String room;
  /// how often it was sent
  final int tries;
  /// for an event without an entry
  final String? event;
  /// number of the entry in the room
  final int? seq;

  Map<String, Object?> toJson() => {'at': at, 'error': error, 'id': id, 'namespace': namespace, 'room': room, 'tries': tries, 'event': ?event, 'seq': ?seq};
}

final class DeadPage {
  const DeadPage({this.dead = const [], this.more = false, this.next});

  factory DeadPage.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return DeadPage(
      dead: j.optional(j.listOf(DeadInfo.fromJson), fields['dead']) ?? const [],
      more: j.optional(j.read<bool>, fields['more']) ?? false,
      next: j.optional(j.read<int>, fields['next']),
    );
  }

  /// events that the receiver did not accept, oldest first
  final List<DeadInfo> dead;
  /// further pages follow
  final bool more;
  /// pass this on to get the next page; absent on the last page
  final int? next;

  Map<String, Object?> toJson() => {'dead': dead, 'more': more, 'next': ?next};
}

final class Retried {
  const Retried({this.name = '', this.retried = 0});

  factory Retried.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Retried(
      name: j.optional(j.read<String>, fields['name']) ?? '',
      retried: j.optional(j.read<int>, fields['retried']) ?? 0,
    );
  }

  /// name of the webhook
  final String name;
  /// number of events that are sent again
  final int retried;

  Map<String, Object?> toJson() => {'name': name, 'retried': retried};
}

final class Whoami {
  const Whoami({this.admin = false, this.guest = false, this.namespace = '', this.user = '', this.auditor, this.expiresAt, this.level, this.name, this.node});

  factory Whoami.fromJson(Object? json) {
    final fields = j.read<j.JsonObject>(json);
    return Whoami(
      admin: j.optional(j.read<bool>, fields['admin']) ?? false,
      guest: j.optional(j.read<bool>, fields['guest']) ?? false,
      namespace: j.optional(j.read<String>, fields['namespace']) ?? '',
      user: j.optional(j.read<String>, fields['user']) ?? '',
      auditor: j.optional(j.read<bool>, fields['auditor']),
      expiresAt: j.optional(j.read<int>, fields['expires_at']),
      level: j.optional(j.read<int>, fields['level']),
      name: j.optional(j.read<String>, fields['name']),
      node: j.optional(j.read<String>, fields['node']),
    );
  }

  /// the caller is an admin of the namespace
  final bool admin;
  /// the caller is a guest
  final bool guest;
  /// the namespace of users and rooms
  final String namespace;
  /// id of the user
  final String user;
  /// the caller may read everything in the namespace
  final bool? auditor;
  /// when the login expires, in ms since the epoch; absent if it does not
  final int? expiresAt;
  /// the attribute level of the user
  final int? level;
  /// display name
  final String? name;
  /// the node that answered
  final String? node;

  Map<String, Object?> toJson() => {'admin': admin, 'guest': guest, 'namespace': namespace, 'user': user, 'auditor': ?auditor, 'expires_at': ?expiresAt, 'level': ?level, 'name': ?name, 'node': ?node};
}
