// Package since names each rule that depends on the cluster level. A constant is the first cluster level with its rule,
// so code reads t.has(since.Threads). Only this package and the table of commands have cluster levels as numbers.
//
// The rules of released cluster levels must stay, because a crash, `madang verify` and a restore replay old entries.
package since

// The range of cluster levels, and the release that has the floor.
const (
	// First is the cluster level of an empty store.
	First = 1

	// Newest is the newest cluster level that this build knows. It rises with the first command, field or rule after a
	// release, and not before: a cluster that has reached it cannot return to the previous release.
	Newest = 9

	// Floor is the newest cluster level of the previous release. A node serves clients and runs its jobs only from the
	// floor on, so only code that opens, replays, verifies or restores data may ask for a rule at or below it.
	Floor        = 8
	FloorRelease = "0.8.0"
)

// Rules of cluster level 2.
const (
	DeletedUsers    = 2 // a deleted user gets no activity or push token
	EmojiForms      = 2 // all forms of an emoji share one count
	UnreadCounts    = 2 // rooms count their messages for `unread`
	MemberRoles     = 2 // only a member has a role in `from`
	Checksum        = 2 // the store keeps a checksum of its entries
	PublicGuests    = 2 // guests reach only public rooms
	ResumedSessions = 2 // a session records whether it was resumed, and what was sent to it
	UserCounts      = 2 // a user's sessions and rooms are counted
	SeparateValues  = 2 // Pebble may write its newer file format
)

// Rules of cluster level 3.
const (
	Announcements   = 3 // a room remembers its announcement
	Conditions      = 3 // a write can require a version of its record
	PushOwners      = 3 // a push token has one owner
	LoginWills      = 3 // a will is discarded with its login or device
	FullEdits       = 3 // an edit replaces mentions and meta too
	Threads         = 3 // replies are indexed and counted
	Expiry          = 3 // an expired message takes its edits and its count with it
	ImportCleanup   = 3 // a room's deletion removes the record of its import
	LoginEndings    = 3 // a revoked login stays revoked, and ends what depends on it
	UnreadMentions  = 3 // mentions are counted for each member
	PacketHashes    = 3 // the record of a QoS 2 packet has a hash
	AbsentGroups    = 3 // a shared subscription without members queues nothing
	RetainedBytes   = 3 // the bytes of retained values are counted and limited
	SelfRooms       = 3 // a user has a direct room with themselves
	PlainSessions   = 3 // plain sessions have their own limit, and name their user
	TimedTombstones = 3 // deleted state values are dropped by age
	ThoroughErasure = 3 // an erasure covers mentions, reasons and plain topics
)

// Rules of cluster level 4.
const (
	DeskErasure       = 4 // an erasure covers the records of a support desk
	KeyChanges        = 4 // changes of a user's device keys are counted
	DueIndex          = 4 // rooms are indexed by their oldest entry
	ShortCIDs         = 4 // cids are stored as short hashes
	RequestPushes     = 4 // invitations and contact requests enter the feed
	HiddenHistory     = 4 // a member cannot change a message that is hidden from them
	ReusedRoomNames   = 4 // a deleted room loses its name, and an import can take its id
	RestrictionSweeps = 4 // the leader removes mutes and bans that have expired
	StrangerInboxes   = 4 // a stranger reaches no inbox
	PagedDeletion     = 4 // large rooms and the relations of a user are deleted in pages
	Streams           = 4 // open streams are listed
	ThreadMentions    = 4 // mentions follow their thread
	NameIndex         = 4 // the rooms that name a user are indexed
	Stamps            = 4 // records carry the index of their last change
	Migration         = 4 // Migrate gives older records the indexes and forms above
)

// Rules of cluster level 5.
const (
	Creations         = 5 // accounts and namespaces that reuse a name are told apart
	MailedLogins      = 5 // a visitor's new address revokes the mailed links
	SequenceFloor     = 5 // an era begins above all numbers that could have been lost
	ImportedDeletions = 5 // an import remembers deleted users
	KeyPackageExpiry  = 5 // key packages expire, and a logout deletes them
	BlockedNames      = 5 // blocking a name revokes its tokens
	MentionReserve    = 5 // mentions have a reserve in the outbox
	LinkMakers        = 5 // a password link is revoked when its maker loses the right
	ClusterIdentity   = 5 // tokens, peers and buckets check the identity of the cluster
)

// Rules of cluster level 6.
const (
	PublicManagedRooms = 6 // a managed room can be public
	ManagedHistory     = 6 // a managed room decides from where a member has read
	TimeCorrection     = 6 // a jump of log time is recorded
	DiskIDs            = 6 // disks have ids, which no older release would keep up to date
)

// Rules of cluster level 7.
const (
	RaidRules          = 7 // public managed rooms have rules for viewers, and actions against raids
	LongerRestrictions = 7 // a moderator's mute or ban keeps a longer one
	MuteReasons        = 7 // a mute remembers its reason
	ExactReactionKeys  = 7 // an erasure reads only a reaction's own emoji key
)

// Rules of cluster level 8.
const (
	PresenceConsent     = 8 // a new member shows presence only after accepting the room
	ImportRepair        = 8 // entries that an import stored in another form are repaired and erased
	ImportedOwnMessages = 8 // a member's own messages in an imported room are not unread
	ClosedRooms         = 8 // a public room admits guests only by choice
	KeptClearing        = 8 // cleared history stays hidden after a member returns
	LastingEndings      = 8 // a revoked password stays revoked
	IdleModeration      = 8 // a mute or ban without effect adds no entry
	AdminBeforeSend     = 8 // a room records whether an admin set its before_send
	SentPositions       = 8 // messages that come again after a brief connection have DUP
	Retention           = 8 // the retention is stored, for each namespace
	Skips               = 8 // an operator can skip a command that fails
	LoginSources        = 8 // stored logins name their method, key and signer, and pushes expire with them
	ImportedMarks       = 8 // a history from another system has the read mark of each member
	ReimportStamps      = 8 // a corrected file changes the rows of a room whose import is unfinished
	Usage               = 8 // each namespace counts its users, rooms, messages and files
	Rewrites            = 8 // a room counts the entries that a deletion of a user rewrites
	Holds               = 8 // a room on hold loses nothing
)

// Rules of cluster level 9.
const (
	KeptRecords     = 9 // edit_window also guards a room, an account, and the files of a replaced message
	Suspension      = 9 // a suspended namespace takes no writes of users
	WaitingSettings = 9 // a shorter keep of a desk or retention of the backup waits
	ImportedBans    = 9 // a history from another system has bans and mutes
	FreePlaces      = 9 // a disabled user takes no place of max_users, and an admin's login passes that limit
	Communities     = 9 // quiet rooms, parents, mentions of the whole room and annotations
)
