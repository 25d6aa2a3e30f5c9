package storage

import (
	"slices"

	"github.com/madang-chat/madang/storage/command"
)

// owner says whose data a kind of record is.
type owner byte

const (
	ofUser owner = iota + 1
	ofRoom
	ofNode
	ofCluster
)

// recordKind is a row of the table of records. It describes the keys with one prefix.
//
// A row has the duties towards its owner. It also has those towards a user whom its records name, and towards a room
// that its keys name. Two things outlive every deletion: the id of a direct room, and texts that other users wrote.
type recordKind struct {
	prefix string // one byte, or two for a part of the keys with that first byte
	owner  owner
	cbor   []any // the types that the values hold as CBOR; their forms are fixed

	check      func(c *verifier, k, b []byte) error
	isNumbered bool // the key ends with a number

	isUncompared   bool // nodes may differ in all keys with this first byte, so comparisons leave them out
	showsNamespace bool // Namespaces lists the first names of the keys

	// onlyGrows lets purges skip plain writes of the row (obsolete.go). They add keys or change numbers. Code that replaces
	// personal data in such a row must delete the key first.
	onlyGrows bool

	// migrate brings a record of a room from an earlier level up to date (migration.go). rest is its key after the room.
	migrate func(t *tx, room RoomKey, rest, v []byte) error

	deleteUser, exportUser duty
	deleteRoom, exportRoom duty

	// endMessage is the duty when one message is deleted, is erased with its user, or has expired. Rows of rooms have it.
	endMessage duty
}

// duty says how the records of a kind are deleted or exported. If all of them or a part are not, it says why.
type duty struct {
	run  func(*tx, *deleteTarget) // deletes them in the command that deletes the user, room or message
	find *sweep                   // lets the leader find them for ForgetUser, since their keys do not begin with the user
	by   string                   // the method of tx that deletes them with other records, or in a later command
	line string                   // the names of their lines in the export, which chat/calls writes

	within keysInRoom // narrows find to the rooms that name the user; nil = it reads the whole row

	reason string // why they stay, or are not exported, by design; docs/features/privacy.md has those that users notice
}

// Duties that several rows share.
var (
	isDerived      = duty{reason: "it only counts or indexes other records"}
	isDelivery     = duty{reason: "it is the progress of a delivery, and has no content"}
	isAudit        = duty{reason: "the audit log must outlive what it describes, and only moderators read it"}
	followsEntries = duty{reason: "the indexer updates it after Apply, and a search checks each result against its entry"}
	wholeRoom      = duty{run: (*tx).deleteOfRoom}
	singleKey      = duty{run: (*tx).deleteOfUser}
	withSession    = duty{by: "endSession"}
	withMessages   = duty{by: "removeName"}
	noMessage      = duty{reason: "it has nothing of a message"}
	findsRepeats   = duty{reason: "a repeat of the message must not be stored again, and no call returns the record"}
	stillReplaces  = duty{reason: "the stub still replaces older messages with its key"}
	isWebhookCopy  = duty{reason: "it is an event for the operator's webhooks"}
)

// userRecords are the rows of users. The comment of a row has the layout of its keys, in the notation of keys.go.
func userRecords() []recordKind {
	return []recordKind{
		{ // k ns 00 user: renewal secrets of the user's devices (renewals.go)
			prefix: string(prefixRenewal), owner: ofUser, cbor: []any{renewalRecord{}}, check: (*verifier).renewals,
			deleteUser: duty{run: func(t *tx, x *deleteTarget) { t.deleteRenewals(x.user) }}, exportUser: duty{line: "renewal"},
		},
		{ // e ns 00 user: published keys of the user's devices (device_keys.go)
			prefix: string(prefixDeviceKeys), owner: ofUser, cbor: []any{deviceKeysRecord{}}, check: (*verifier).deviceKeys,
			deleteUser: duty{run: func(t *tx, x *deleteTarget) { t.deleteAllDeviceKeys(x.user) }}, exportUser: duty{line: "keys"},
		},
		{ // 7 ns 00 user 00 device: one-time keys (key_packages.go)
			prefix: string(prefixKeyPackages), owner: ofUser, cbor: []any{KeyPackages{}}, check: (*verifier).keyPackages,
			deleteUser: duty{by: "noteKeyChanges"}, exportUser: duty{line: "key_package"},
		},
		{ // S ns 00 user 00 client: session (session.go)
			prefix: string(prefixSession), owner: ofUser, cbor: []any{sessionRecord{}}, check: (*verifier).session, showsNamespace: true,
			deleteUser: duty{run: func(t *tx, x *deleteTarget) { t.endSessions(x.user) }, by: "drop"},
			exportUser: duty{line: "device", reason: "filters and a will belong to a connection, whose client sets them again"},
		},
		{ // h ns 00 user 00 client: a session that counts for limits.sessions_per_user (session_limit.go)
			prefix: string(prefixChatSession), owner: ofUser, check: (*verifier).chatSession,
			deleteUser: withSession, exportUser: isDerived,
		},
		{ // X ns 00 user 00 client 00 room: lag of a session in a room, as the next entry to deliver
			prefix: string(prefixLag), owner: ofUser, check: (*verifier).lag,
			deleteUser: withSession, exportUser: isDelivery,
			deleteRoom: duty{reason: "it is only a seq, and ends with its session"}, exportRoom: isDelivery,
		},
		{ // t 's' ns 00 user 00 client 00 part: marker, progress, assignments, loss and QoS 2 packet ids of a session (plain_session.go)
			prefix: string(prefixPlain) + string(plainKindSession), owner: ofUser, cbor: []any{command.PlainProgress{}, assignments{}},
			check: (*verifier).plainSession, deleteUser: withSession, exportUser: isDelivery,
		},
		{ // p ns 00 fold 00 user: finds a user by the beginning of their id or name, in lower case (users_find.go)
			// p 00 ns 00 user: a user whose deletion is not finished
			prefix: string(prefixUserIndex), owner: ofUser, check: (*verifier).userIndex,
			deleteUser: duty{run: (*tx).listAsDeleting, by: "deletePage"}, exportUser: isDerived,
		},
		{ // P ns 00 user: name, password and its link, attributes, claims and logouts (users.go)
			prefix: string(prefixUser), owner: ofUser, cbor: []any{userRecord{}}, check: (*verifier).user, showsNamespace: true,
			deleteUser: duty{run: (*tx).replaceUser, reason: "a record without the profile blocks the name"},
			exportUser: duty{line: "profile claims sso"},
		},
		{ // % ns 00 user: the OpenID provider's refresh token for a user of single sign-on (sso.go)
			prefix: string(prefixGrant), owner: ofUser, cbor: []any{Grant{}}, check: isRecord[Grant],
			deleteUser: singleKey, exportUser: duty{reason: "it is a credential for the provider"},
		},
		{ // & ns 00 hash: the user whom a password link has bound to a person at the provider (sso_links.go). The record
			// outlives the user without their name.
			prefix: string(prefixLinkedSubject), owner: ofUser, cbor: []any{LinkedSubject{}}, check: (*verifier).linkedSubject,
			deleteUser: duty{run: (*tx).unlinkSubject}, exportUser: isDerived,
		},
		{ // c ns 00 user 00 other: contact, request and block between two users (contacts.go)
			prefix: string(prefixRelation), owner: ofUser, cbor: []any{relation{}}, check: (*verifier).relation,
			deleteUser: duty{run: (*tx).deleteRelations, reason: "a block that another user has set is theirs"},
			exportUser: duty{line: "contact block"},
		},
		{ // b ns 00 dm~a~b: blocks between two users (blocks.go)
			prefix: string(prefixBlockPair), owner: ofUser, cbor: []any{blockPair{}}, check: (*verifier).pair,
			deleteUser: duty{by: "unblock", reason: "a block that another user has set is theirs"}, exportUser: isDerived,
		},
		{ // i ns 00 user: read position of the inbox, and counts of contacts and blocks (inbox.go)
			prefix: string(prefixUserSummary), owner: ofUser, cbor: []any{userSummary{}}, check: (*verifier).userSummary,
			deleteUser: singleKey, exportUser: duty{line: "inbox"},
		},
		{ // a ns 00 user: last activity (active.go)
			prefix: string(prefixActive), owner: ofUser, check: decodesWith(decodeActive), showsNamespace: true,
			deleteUser: singleKey, exportUser: duty{line: "active"},
		},
		{ // o ns 00 hash: the user who has a push token; o: progress of indexing older tokens (push_owners.go)
			prefix: string(prefixPushOwner), owner: ofUser, check: (*verifier).pushOwner,
			deleteUser: duty{run: func(t *tx, x *deleteTarget) { t.releasePushes(x.user, &pushRecord{}) }}, exportUser: isDerived,
		},
		{ // d ns 00 user: push tokens of the user's devices (devices.go)
			prefix: string(prefixPush), owner: ofUser, cbor: []any{pushRecord{}}, check: (*verifier).checkPushRecord,
			deleteUser: duty{run: (*tx).deletePushRecord}, exportUser: duty{line: "push"},
		},
		{ // s ns 00 user: private settings (user_settings.go)
			prefix: string(prefixUserSettings), owner: ofUser, cbor: []any{UserSettings{}}, check: (*verifier).userSettings,
			deleteUser: singleKey, exportUser: duty{line: "settings"},
		},
		{ // Q ns 00 user: counts of sessions, and of the rooms and reports of today
			prefix: string(prefixUserCounts), owner: ofUser, cbor: []any{userCounts{}}, check: (*verifier).counts,
			deleteUser: duty{run: (*tx).deleteCounts}, exportUser: isDerived,
		},
		{ // U ns 00 user 00 room: membership in the user's list of rooms (outbox.go)
			prefix: string(prefixUserRoom), owner: ofUser, check: (*verifier).userRoom,
			deleteUser: duty{by: "followUp"}, exportUser: duty{line: "membership"},
			deleteRoom: duty{by: "followUp"}, exportRoom: isDerived,
		},
		{ // ( ns 00 user 00 room: how far a former member has cleared the history (history.go)
			prefix: string(prefixCleared), owner: ofUser, cbor: []any{formerClearing{}}, check: isRecord[formerClearing],
			deleteUser: duty{run: (*tx).deleteCleared},
			exportUser: duty{reason: "it is only a seq, which the membership has again when the user returns"},
			deleteRoom: duty{reason: "it is only a seq below those of any later room, and ends with its user"},
			exportRoom: duty{reason: "the user is not a member"},
		},
		{ // 1 ns 00 user 00 room: invitation in the user's list of invitations (invitations.go)
			prefix: string(prefixInvitation), owner: ofUser, cbor: []any{Invitation{}}, check: isRecord[Invitation],
			deleteUser: duty{by: "followUp"}, exportUser: duty{line: "invitation"},
			deleteRoom: duty{by: "followUp"}, exportRoom: isDerived,
		},
		{ // W ns 00 user 00 room: read mark of a member, with their choices, unread mentions and reminders (marks.go)
			prefix: string(prefixMark), onlyGrows: true, owner: ofUser, cbor: []any{Mark{}}, check: (*verifier).mark,
			deleteUser: duty{by: "setMember"}, exportUser: duty{line: "mark"},
			deleteRoom: duty{by: "setMember"}, exportRoom: duty{line: "mark", reason: "choices and unread mentions are private"},
			endMessage: duty{run: func(t *tx, x *deleteTarget) { t.endMentions(x.room, x.message) }},
		},
	}
}

// roomRecords are the rows of rooms. Inboxes and broadcasts have the same records.
func roomRecords() []recordKind {
	return []recordKind{
		{ // J ns 00 room 00 user: membership, mute and ban (members.go)
			prefix: string(prefixMember), owner: ofRoom, cbor: []any{command.Member{}}, check: (*verifier).member,
			deleteRoom: duty{run: (*tx).deleteMembers}, exportRoom: duty{line: "member"},
			deleteUser: duty{by: "endMembershipOfDeleted", reason: "a mute or ban also holds if the name is registered again"},
			exportUser: duty{reason: "the user's list of rooms has the memberships, and mutes and bans are the room's"},
			endMessage: noMessage,
		},
		{ // 2 ns 00 room 00: a deleted room that still has members, with the user who deleted it (rooms_delete_pages.go)
			prefix: string(prefixDeletingRoom), owner: ofRoom, cbor: []any{roomDeletion{}}, check: isRecord[roomDeletion],
			deleteRoom: duty{by: "removeMembers"}, exportRoom: isDelivery,
			deleteUser: duty{by: "removeMembers"}, exportUser: isDelivery, endMessage: noMessage,
		},
		{ // - ns 00 room 00: progress of copying the users of a parent to its new child (children.go)
			prefix: string(prefixFilling), owner: ofRoom, cbor: []any{filling{}}, check: isRecord[filling],
			deleteRoom: duty{run: (*tx).disown}, exportRoom: isDelivery,
			deleteUser: duty{by: "fillPage"},
			exportUser: isDelivery, endMessage: noMessage,
		},
		{ // ! ns 00 room 00 seq: progress of deleting the messages that an action covers (moderate_delete.go)
			prefix: string(prefixBulkDeletion), owner: ofRoom, cbor: []any{bulkDeletion{}}, isNumbered: true,
			check: isRecord[bulkDeletion], deleteRoom: wholeRoom, exportRoom: isDelivery, endMessage: noMessage,
		},
		{ // # ns 00 room 00 ^seq: messages that a clear has erased, until they get their entries (moderate_clear.go)
			prefix: string(prefixErasedPage), owner: ofRoom, cbor: []any{erasedPage{}}, isNumbered: true,
			check: isRecord[erasedPage], deleteRoom: wholeRoom, exportRoom: isDelivery, endMessage: noMessage,
		},
		{ // $ ns 00 room 00 user: hashes of the user's last texts, while the room has no_repeats (viewers.go)
			prefix: string(prefixRecentTexts), owner: ofRoom, cbor: []any{recentTexts{}}, check: isRecord[recentTexts],
			deleteRoom: wholeRoom, exportRoom: isDerived, exportUser: isDerived, endMessage: findsRepeats,
			deleteUser: duty{find: &sweep{isLastMessageOf, (*tx).forgetLastMessage}, within: userKeys},
		},
		{ // u ns 00 room 00 user: a member who chose all notifications (choices.go)
			prefix: string(prefixNotifyAll), owner: ofRoom, check: (*verifier).notifyAll,
			deleteRoom: duty{by: "writeNotifyAll"}, exportRoom: isDerived,
			deleteUser: duty{by: "writeNotifyAll"}, exportUser: isDerived, endMessage: noMessage,
		},
		{ // 0 ns 00 room 00 user: invitation that the user has not answered (invitations.go)
			prefix: string(prefixInvited), owner: ofRoom, check: isRecord[Invitation],
			deleteRoom: duty{run: (*tx).deleteInvitations}, exportRoom: duty{reason: "an import notifies nobody, so it cannot invite"},
			deleteUser: duty{find: &sweep{isInvitationWith, (*tx).forgetInvitation}, within: allKeys}, migrate: (*tx).migrateInvitation,
			exportUser: duty{reason: "the user's list has the received invitations, and the given ones are the room's"}, endMessage: noMessage,
		},
		{ // L ns 00 room 00 user: log time of the user's last message, while the room is in slow mode (slow_mode.go)
			prefix: string(prefixLastMessage), owner: ofRoom, check: (*verifier).lastMessage, migrate: (*tx).migrateLastMessage,
			deleteRoom: wholeRoom, exportRoom: isDerived,
			deleteUser: duty{find: &sweep{isLastMessageOf, (*tx).forgetLastMessage}, within: userKeys}, exportUser: isDerived, endMessage: noMessage,
		},
		{ // T ns 00 room 00 key: value of a state key (state.go)
			prefix: string(prefixState), owner: ofRoom, check: decodesWith(decodeState), migrate: (*tx).migrateState,
			deleteRoom: wholeRoom, exportRoom: duty{line: "state"},
			deleteUser: duty{by: "removeNameFromState"}, exportUser: duty{line: "state"}, endMessage: noMessage,
		},
		{ // E ns 00 room 00 seq: entry (entry.go)
			prefix: string(prefixEntry), onlyGrows: true, owner: ofRoom, check: (*verifier).entry, isNumbered: true, migrate: (*tx).migrateEntry,
			deleteRoom: wholeRoom, exportRoom: duty{line: "entry"},
			deleteUser: duty{
				run: (*tx).deleteInbox, by: "removeName",
				reason: "a former contact's notice has the id, so that clients find the contact to remove",
			},
			exportUser: duty{
				line:   "entry version action notice",
				reason: "it leaves out reactions that the user took back, and deletions of their own messages, which have no content",
			},
			endMessage: duty{by: "replaceByStub", reason: "a stub keeps the numbers, and entries of other users keep the seq that they refer to"},
		},
		{ // D ns 00 room 00 user 00 cid: seq and hash of the message with a cid (duplicates.go)
			prefix: string(prefixCID), onlyGrows: true, owner: ofRoom, check: (*verifier).cid, migrate: (*tx).migrateCID,
			deleteRoom: duty{run: func(t *tx, x *deleteTarget) { t.deleteOfRoom(x); x.room.cids = nil }}, exportRoom: isDerived,
			deleteUser: duty{find: &sweep{isCIDOf, (*tx).forgetCID}, within: userKeys}, exportUser: isDerived, endMessage: findsRepeats,
		},
		{ // C ns 00 room 00 seq: user and cid of a message, to forget cids by age
			prefix: string(prefixCIDBySeq), onlyGrows: true, owner: ofRoom, check: (*verifier).cidBySeq, isNumbered: true,
			deleteRoom: wholeRoom, exportRoom: isDerived, deleteUser: duty{by: "forgetCID"}, exportUser: isDerived, endMessage: findsRepeats,
		},
		{ // F ns 00 room 00 seq: edits, reactions, replies and annotations of a message (fold.go)
			prefix: string(prefixFold), owner: ofRoom, cbor: []any{Fold{}}, check: (*verifier).fold, isNumbered: true,
			deleteRoom: duty{run: func(t *tx, x *deleteTarget) { t.deleteFolds(x.room.key, 0, ^uint64(0)) }},
			exportRoom: duty{line: "annotation", reason: "the rest counts or indexes other records"},
			deleteUser: duty{by: "removeReaction"}, exportUser: isDerived,
			endMessage: duty{run: func(t *tx, x *deleteTarget) { t.removeFold(x.room, x.message) }, reason: "the count of replies stays with the replies"},
		},
		{ // 6 ns 00 room 00 seq: a stream that has not ended (streams.go)
			prefix: string(prefixStream), owner: ofRoom, check: hasVersion(recordVersion), isNumbered: true,
			deleteRoom: wholeRoom, exportRoom: isDerived,
			endMessage: duty{run: func(t *tx, x *deleteTarget) { t.unlistStream(x.room.key, x.message.Seq) }},
		},
		{ // V ns 00 room 00 seq user 00 emoji: a user's reaction to a message; the check of the fold reads it
			prefix: string(prefixReaction), onlyGrows: true, owner: ofRoom, check: checkedElsewhere, migrate: (*tx).migrateReaction,
			deleteRoom: duty{by: "deleteFolds"}, exportRoom: duty{line: "reaction"},
			deleteUser: duty{find: &sweep{isReactionOf, unlessHeld((*tx).forgetReaction)}, within: seqKeys, by: "removeName"},
			exportUser: duty{line: "reaction"}, endMessage: duty{by: "removeFold"},
		},
		{ // Y ns 00 room 00 user 00 collapse key: seq of the newest message with that key (collapse.go)
			prefix: string(prefixCollapse), owner: ofRoom, check: (*verifier).collapse,
			deleteRoom: wholeRoom, exportRoom: isDerived, deleteUser: withMessages, exportUser: isDerived, endMessage: stillReplaces,
		},
		{ // Z ns 00 room 00 seq: sender and collapse key of that message
			prefix: string(prefixCollapseBySeq), owner: ofRoom, check: (*verifier).collapseBySeq, isNumbered: true,
			deleteRoom: wholeRoom, exportRoom: isDerived, deleteUser: withMessages, exportUser: isDerived, endMessage: stillReplaces,
		},
		{ // r ns 00 room 00 number: removed and expiring messages, 256 by their N (unread_removed.go)
			prefix: string(prefixRemoved), owner: ofRoom, check: (*verifier).removed, isNumbered: true,
			deleteRoom: duty{run: func(t *tx, x *deleteTarget) { t.deleteOfRoom(x); x.room.removed, x.room.head.Removed = nil, 0 }},
			exportRoom: isDerived, endMessage: duty{run: func(t *tx, x *deleteTarget) { t.removeMessage(x.room, x.message) }},
		},
		{ // R ns 00 room 00: settings (rooms.go)
			prefix: string(prefixRoom), owner: ofRoom, cbor: []any{settings{}}, check: (*verifier).settings, showsNamespace: true,
			deleteRoom: duty{run: (*tx).markRoomDeleted, reason: "the record says that the room is deleted"}, exportRoom: duty{line: "madang"},
			deleteUser: duty{
				find: &sweep{isCreatedBy, (*tx).forgetCreator}, within: allKeys, by: "deleteInbox",
				reason: "the record of the inbox says that it is deleted",
			},
			migrate:    migrateField(func(st *settings) string { return st.Owner }),
			exportUser: duty{line: "created", reason: "the other settings are the room's"},
			endMessage: duty{run: func(_ *tx, x *deleteTarget) { x.room.unpin(x.message.Seq) }},
		},
		{ // H ns 00 room 00: head, with seq, n, ts, first, pos and bytes (head.go)
			prefix: string(prefixHead), onlyGrows: true, owner: ofRoom, check: (*verifier).checkHead, migrate: (*tx).migrateHead,
			deleteRoom: duty{run: (*tx).emptyHead, reason: "a new room of that name continues the numbers"}, exportRoom: duty{line: "madang"},
			deleteUser: duty{by: "deleteInbox", reason: "the inbox of a new user of that name continues the numbers"}, exportUser: isDerived,
			endMessage: noMessage,
		},
		{ // A ns 00 room 00 pos: audit record (audit.go)
			prefix: string(prefixAudit), owner: ofRoom, cbor: []any{AuditRecord{}}, check: isRecord[AuditRecord], isNumbered: true,
			deleteRoom: isAudit, exportRoom: isAudit, deleteUser: isAudit, exportUser: isAudit, endMessage: isAudit,
		},
		{ // g 'I' ns 00 room 00: progress of an import into the room (import.go)
			prefix: string(prefixSearch) + importKind, owner: ofRoom, cbor: []any{Imported{}}, check: isRecord[Imported],
			deleteRoom: duty{run: (*tx).deleteImport}, exportRoom: isDerived,
			deleteUser: duty{find: rewriting(importWithout), within: allKeys}, exportUser: isDerived, endMessage: noMessage,
		},
	}
}

// otherRecords are the rows of nodes and of the cluster.
func otherRecords() []recordKind {
	return []recordKind{
		{ // N node 00: boot, last number, groups, log time of the boot, and whether the node is lost (numbering.go)
			prefix: string(prefixNode), owner: ofNode, check: decodesWith(decodeNode),
		},
		{ // G node 00 slot: results of one group, in a ring of slotsPerNode; their texts differ between builds
			prefix: string(prefixGroup), owner: ofNode, check: hasVersion(resultVersion), isUncompared: true,
		},
		{ // B node 00 boot: common position of the live sessions of the boot
			prefix: string(prefixBootPosition), owner: ofNode, check: (*verifier).bootPosition,
		},
		{ // m, m index: chain of this node's batches (chain.go); verifier.meta checks it
			prefix: string(prefixChain), owner: ofNode, check: checkedElsewhere, isUncompared: true,
		},
		{ // 4: the files have had a whole purge at level 4 (purge.go)
			prefix: keyPurged, owner: ofNode, check: hasVersion(recordVersion), isUncompared: true,
		},
		{ // g ...: search index, which each node builds from the entries (package search)
			prefix: string(prefixSearch), onlyGrows: true, owner: ofNode, isUncompared: true,
			check:      func(c *verifier, k, b []byte) error { return c.index.Check(k, b) },
			deleteRoom: followsEntries, exportRoom: isDerived, endMessage: followsEntries,
		},
		{ // M, M 'l', M '3', M '4', M 'c': meta record (meta.go), level, position at which level 3 began, progress of the
			// migration, and newest comparison; verifier.meta checks the first
			// M '8': log time at which the cluster reached level 8 (level.go)
			// M 'r', M 'r' 'n' node: default retention, and the settings that a node has declared (retention.go)
			// M 'n': next record that the usage does not include (usage.go); M 'p': next user (usage_places.go)
			// M 'u': next room whose guest access is undecided (guests.go)
			// M 'sk': commands that an operator has skipped (skip.go); M 'si': progress of RepairImports (import_repair.go)
			// M 't', M 'g': last correction and last gap of log time (time_correction.go)
			prefix: string(prefixMeta), owner: ofCluster, cbor: []any{TimeCorrection{}, timeGap{}, skips{}},
			check: checkedElsewhere,
		},
		{ // K name: secret of the cluster (secret.go)
			prefix: string(prefixSecret), owner: ofCluster, cbor: []any{ClusterIdentity{}}, check: hasVersion(secretVersion),
		},
		{ // 9: state of the continuous backup (backup_state.go)
			prefix: string(prefixBackupState), owner: ofCluster, cbor: []any{command.BackupState{}},
			check: isRecord[command.BackupState],
		},
		{ // z ns 00: rules of a namespace (namespace.go)
			prefix: string(prefixRules), owner: ofCluster, cbor: []any{Rules{}}, check: isRecord[Rules], showsNamespace: true,
		},
		{ // ) ns 00: counters of a namespace (usage.go); verifier.endUsage compares them with the records
			prefix: string(prefixUsage), onlyGrows: true, owner: ofCluster, check: decodesWith(decodeUsage),
		},
		{ // * ns 00 month: number of the users who were active in a month (usage.go)
			prefix: string(prefixActiveUsers), onlyGrows: true, owner: ofCluster, check: isRecord[int64], isNumbered: true,
		},
		{ // 5 ns 00: whether this cluster serves a namespace; without a name, all that have no record (placement.go)
			prefix: string(prefixPlacement), owner: ofCluster, cbor: []any{Placement{}}, check: isRecord[Placement],
		},
		{ // 8 ns 00 hash: an imported user or room that was deleted, by its id in the other system (import_sources.go)
			prefix: string(prefixDeletedSource), owner: ofCluster,
			cbor: []any{deletedSource{}}, check: isRecord[deletedSource],
		},
		{ // O id: item of the outbox, until the leader has proposed its follow-up (outbox.go)
			prefix: string(prefixOutbox), owner: ofCluster, cbor: []any{outboxItem{}}, check: (*verifier).outbox, isNumbered: true,
			deleteUser: duty{by: "followUp"}, exportUser: isDelivery,
		},
		{ // w name: webhook, with its position in the feed (feed.go)
			prefix: string(prefixWebhook), owner: ofCluster, cbor: []any{Webhook{}}, check: (*verifier).webhookRecord,
		},
		{ // x: oldest and next id of the feed
			prefix: string(prefixFeed), owner: ofCluster, check: (*verifier).feedHead,
		},
		{ // x 'f' id: item of the feed
			prefix: string(prefixFeed) + string(feedItems), owner: ofCluster, cbor: []any{FeedItem{}}, check: (*verifier).feedItem,
			deleteUser: duty{find: rewriting(feedItemWithout)}, exportUser: isWebhookCopy,
		},
		{ // x 'd' name 00 id: dead letter of a webhook
			prefix: string(prefixFeed) + string(feedLetters), owner: ofCluster, cbor: []any{DeadLetter{}}, check: (*verifier).deadLetter,
			deleteUser: duty{find: rewriting(deadLetterWithout)}, exportUser: isWebhookCopy,
		},
		{ // n number: claim of a connection, with a hash of its device (claims.go)
			prefix: string(prefixClaim), owner: ofCluster, cbor: []any{claimRecord{}}, check: isRecord[claimRecord],
		},
		{ // t 'h': counters of plain topics (plain.go)
			prefix: string(prefixPlain) + string(plainKindHead), owner: ofCluster, cbor: []any{PlainHead{}}, check: (*verifier).plainHead,
		},
		{ // t 'l' seq: message of a plain topic
			prefix: string(prefixPlain) + string(plainKindLog), owner: ofCluster, check: (*verifier).plainMessage,
			deleteUser: duty{run: (*tx).eraseRecentPlain, find: &sweep{isPlainMessageOf, (*tx).forgetPlainMessage}}, exportUser: duty{line: "plain"},
		},
		{ // t 'r' topic: retained value
			prefix: string(prefixPlain) + string(plainKindRetained), owner: ofCluster, check: (*verifier).plainMessage,
			deleteUser: duty{find: &sweep{isPlainMessageOf, (*tx).forgetRetained}}, exportUser: duty{line: "retained"},
		},
		{ // t 'g' group: members of a shared group (plain_groups.go)
			prefix: string(prefixPlain) + string(plainKindGroup), owner: ofCluster, cbor: []any{groupMember{}}, check: (*verifier).groupMembers,
			deleteUser: withSession, exportUser: isDelivery,
		},
		{ // t 'q' group: next member of the group, and the numbers in its backlog
			prefix: string(prefixPlain) + string(plainKindQueue), owner: ofCluster, cbor: []any{groupQueue{}}, check: (*verifier).groupQueue,
		},
		{ // t 'b' group 00 number: message that waits for a member
			prefix: string(prefixPlain) + string(plainKindBacklog), owner: ofCluster, cbor: []any{backlogItem{}}, check: isRecord[backlogItem],
		},
	}
}

var (
	// recordKinds is the table of records. Deletions run in its order, which decides the numbers of outbox items and
	// entries. So a changed order is a changed rule, and needs a level.
	recordKinds []recordKind

	kindByPrefix = map[string]*recordKind{}
	uncompared   []byte // first bytes of the keys that are not compared, in order
)

// init builds the table. An initializer cannot, because the deletion of a user's inbox reads the table again.
func init() {
	recordKinds = slices.Concat(userRecords(), roomRecords(), threadRecords(), fileRecords(), reportRecords(),
		holdRecords(), otherRecords(), namingRecords())
	for i, r := range recordKinds {
		kindByPrefix[r.prefix] = &recordKinds[i]
		if r.isUncompared {
			uncompared = append(uncompared, r.prefix[0])
		}
	}
	slices.Sort(uncompared)
}

// kindOf returns the row with the longest prefix of a key, or nil.
func kindOf(k []byte) *recordKind {
	if r := kindByPrefix[string(k[:min(2, len(k))])]; r != nil {
		return r
	}
	return kindByPrefix[string(k[:min(1, len(k))])]
}

// IsCompared reports whether a key must have the same value on all nodes.
func IsCompared(k []byte) bool { return !slices.Contains(uncompared, k[0]) }

// deleteTarget is the user, room or message whose records are deleted.
type deleteTarget struct {
	prefix byte // of the row that runs

	user      UserKey
	was, next *userRecord // before and after the deletion

	room    *draft
	by      command.Actor // deletes the room
	isPaged bool          // RemoveMembers ends its memberships and invitations later

	message *Entry // of room
}

// endMessage removes all that belongs to a message. The caller then replaces its entry by a stub.
func (t *tx) endMessage(d *draft, e *Entry) { t.deleteRecords(&deleteTarget{room: d, message: e}) }

// deleteRecords runs the deletion of each row for the user, the room or the message.
func (t *tx) deleteRecords(x *deleteTarget) {
	for i := range recordKinds {
		r := &recordKinds[i]
		run := r.deleteUser.run
		if x.message != nil {
			run = r.endMessage.run
		} else if x.room != nil {
			run = r.deleteRoom.run
		}
		if run != nil {
			x.prefix = r.prefix[0]
			run(t, x)
		}
	}
}
