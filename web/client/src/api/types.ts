// Generated from the OpenAPI document of a node. After a change of the calls run: make api-types

/** The calls over MQTT, by name. */
export interface MqttCalls {
  /** Continue a connection with a new token */
  'auth.renew': {
    params: {
      /** a new token of the same user */
      token: string
    }
    result: {
      /** end of the token, in ms since the epoch */
      expires_at: number
      user: string
    }
  }
  /** Block a user */
  'blocks.add': {
    params: {
      /** the other user */
      user: string
    }
    result: BlockChange
  }
  /** List the users you have blocked */
  'blocks.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
    }
    result: BlocksPage
  }
  /** Unblock a user */
  'blocks.remove': {
    params: {
      /** the other user */
      user: string
    }
    result: BlockChange
  }
  /** Get a page of the broadcasts */
  'broadcast.list': {
    params: {
      /** entries after this seq */
      after?: number
      /** entries before this seq */
      before?: number
      /** entries per page, 50 by default, at most 1000 */
      limit?: number
    }
    result: BroadcastPage
  }
  /** Send a message to all users of the namespace, as an admin or a service */
  'broadcast.post': {
    params: Envelope
    result: Posted
  }
  /** Request a contact, or accept a request */
  'contacts.add': {
    params: {
      /** the other user */
      user: string
    }
    result: ContactChange
  }
  /** List your contacts and the open requests */
  'contacts.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
    }
    result: ContactsPage
  }
  /** Remove a contact, or decline a request */
  'contacts.remove': {
    params: {
      /** the other user */
      user: string
    }
    result: ContactChange
  }
  /** Remove one of your devices */
  'devices.kick': {
    params: {
      all?: boolean
      /** the device or a client id, percent-encoded in a path */
      device?: string
      /** with all: the client id of the device to keep */
      except?: string
      /** another user, for admins and services */
      user?: string
    }
    result: Kicked
  }
  /** List your devices */
  'devices.list': {
    params: {
      /** another user, for admins and services */
      user?: string
    }
    result: DeviceList
  }
  /** Set the push token of one of your devices */
  'devices.push': {
    params: {
      /** the client id, percent-encoded in a path */
      device: string
      /** a provider of push.get, such as webpush or fcm; other names are for the webhook message.offline */
      provider: string
      /** the provider's name for the device, at most 2,048 bytes; for webpush the subscription as JSON; empty deletes it */
      token: string
    }
    result: PushSet
  }
  /** Get a part of a file, in base64 */
  'files.get': {
    params: {
      /** id of the file */
      id: string
      /** bytes, at most 131072 */
      limit?: number
      /** the first byte */
      offset?: number
      /** id of the room */
      room: string
      /** get the preview */
      thumb?: boolean
    }
    result: FilePart
  }
  /** Get addresses of up to 100 files that need no token */
  'files.links': {
    params: {
      /** ids of up to 100 files */
      ids: string[]
      /** id of the room */
      room: string
    }
    result: FileLinks
  }
  /** List the files of a room's messages, newest first */
  'files.list': {
    params: {
      /** next of the previous page */
      before?: number
      /** files, 50 by default and at most 100; a page has all files of its last message */
      limit?: number
      /** id of the room */
      room: string
    }
    result: FilePage
  }
  /** Upload a file in parts */
  'files.put': {
    params: {
      /** placeholder, for a file without a preview */
      blurhash?: string
      /** up to 131072 bytes, in base64 */
      data?: string
      /** seconds of audio or video */
      duration?: number
      /** pixels, for a file without a preview */
      height?: number
      /** name of the file */
      name?: string
      /** position of data in the file */
      offset?: number
      /** keep the metadata of a picture, with its location */
      original?: boolean
      /** id of the room */
      room: string
      /** bytes of the whole file, in the first part */
      size?: number
      /** from the answer to the first part */
      upload?: string
      /** pixels, for a file without a preview */
      width?: number
    }
    result: FileProgress
  }
  /** Get whether you can upload, and how much */
  'files.quota': {
    params: {}
    result: FileQuota
  }
  /** Get a page of the log of a room */
  history: {
    params: {
      /** entries after this seq */
      after?: number
      /** the entry with this seq, and entries on both sides of it */
      around?: number
      /** entries before this seq */
      before?: number
      /** only messages since this time, in ms since the epoch */
      from_ts?: number
      /** entries per page, 50 by default, at most 1000 */
      limit?: number
      /** only messages that mention this user */
      mention?: string
      /** id of the room */
      room: string
      /** leave out the stubs of deleted messages */
      skip_deleted?: boolean
      /** only the message with this seq, and its thread */
      thread?: number
      /** only messages of this type */
      type?: string
      /** only messages before this time, in ms since the epoch */
      until_ts?: number
      /** chat: only messages, the default; timeline: messages and system entries, without the answers of threads; log: all entries, as delivered */
      view?: 'chat' | 'log' | 'timeline'
    }
    result: Page
  }
  /** List the rooms on hold, as an admin or auditor */
  'holds.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
    }
    result: HoldsPage
  }
  /** Get all that the first screen of an app shows */
  home: {
    params: {
      /** rooms, 50 by default, at most 1000 */
      limit?: number
      /** leave out the rooms and their totals, for an app that gets them on me/changes */
      no_rooms?: boolean
    }
    result: Home
  }
  /** Get a page of your inbox: invitations, removals, roles, mentions, contacts */
  inbox: {
    params: {
      /** entries after this seq */
      after?: number
      /** entries before this seq */
      before?: number
      /** entries per page, 50 by default, at most 1000 */
      limit?: number
      /** first move the read mark forward to this seq */
      read?: number
    }
    result: InboxPage
  }
  /** List the invitations that you have not answered */
  'invitations.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** invitations per page, 100 by default, at most 1000 */
      limit?: number
    }
    result: InvitationsPage
  }
  /** Decline an invitation */
  'invitations.remove': {
    params: {
      /** id of the room */
      room: string
    }
    result: Declined
  }
  /** Take one key package of each device of a user */
  'keys.claim': {
    params: {
      /** only this device; absent = all */
      device?: string
      /** name of the user */
      user: string
    }
    result: KeysClaimed
  }
  /** Get the public keys of a user's devices */
  'keys.get': {
    params: {
      /** name of the user */
      user: string
    }
    result: KeysOfUser
  }
  /** Publish the public keys of one of your devices */
  'keys.set': {
    params: {
      /** the client id, percent-encoded in a path */
      device: string
      /** public keys in any JSON form, at most 4096 bytes; absent or null removes them */
      keys?: any
    }
    result: KeysSet
  }
  /** Add one-time key packages to one of your devices, or count them */
  'keys.upload': {
    params: {
      /** a device with published keys, percent-encoded in a path */
      device: string
      /** when the packages of this call expire, in ms; absent = never */
      expires_at?: number
      /** the package that claims get when no other is left */
      last_resort?: any
      /** one-time keys in any JSON form, at most 7 KiB each; a repeat adds none twice */
      packages?: any[] | null
      /** first remove the stored packages and the last resort */
      replace?: boolean
    }
    result: KeysUploaded
  }
  /** Pin, archive or hide a room in your list, or mark it as unread */
  'list.set': {
    params: {
      /** archive the room; a group then notifies only of mentions */
      archived?: boolean
      /** hide the room: a direct room until its next message; a group then notifies only of mentions */
      hidden?: boolean
      /** mark the room as unread until your read mark moves */
      marked_unread?: boolean
      /** pin the room in your list */
      pinned?: boolean
      /** id of the room */
      room: string
    }
    result: ListedRoom
  }
  /** End a token, a device, or all logins of a user */
  logout: {
    params: {
      /** end all logins of the user */
      all?: boolean
      /** end this device, a client id */
      device?: string
      /** another user, for admins */
      user?: string
    }
    result: LoggedOut
  }
  /** List the members of a room */
  members: {
    params: {
      /** next of the previous page */
      after?: string
      /** members per page, 100 by default, at most 1000 */
      limit?: number
      /** part of an id or a name, ignoring case and accents; in a large room a page can be empty although more follow */
      q?: string
      /** id of the room */
      room: string
    }
    result: MembersPage
  }
  /** Attach data to a message without editing it, as an admin */
  'message.annotate': {
    params: {
      /** replaces all; at most 4 KiB; {} removes them */
      annotations: {
        [k: string]: any
      }
      /** refuse unless this is the seq of the newest edit, or else of the message */
      if_ver?: number
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: Annotated
  }
  /** Send an announcement to a room */
  'mod.announce': {
    params: {
      /** any JSON, instead of text */
      data?: any
      /** id of the room */
      room: string
      /** the announcement */
      text?: string
    }
    result: Acted
  }
  /** List the moderation actions in a room */
  'mod.audit': {
    params: {
      /** next of the previous page */
      before?: number
      /** actions per page, 100 by default, at most 1000 */
      limit?: number
      /** id of the room */
      room: string
    }
    result: AuditPage
  }
  /** Remove a user and forbid them to return */
  'mod.ban': {
    params: {
      /** delete the user's messages of this many last seconds */
      delete_messages?: number
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** duration in seconds; 0 = no end, the default */
      seconds?: number
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** List the banned users of a room */
  'mod.bans': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** id of the room */
      room: string
    }
    result: RoomUsersPage
  }
  /** Delete the recent messages of all viewers */
  'mod.clear': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** age of the oldest message to delete; 300 by default, at most 3600 */
      seconds?: number
    }
    result: Acted
  }
  /** Replace a message by a stub */
  'mod.delete': {
    params: {
      /** stored in the audit log of the room */
      reason?: string
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: Acted
  }
  /** Let only owners and operators write */
  'mod.freeze': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
    }
    result: Acted
  }
  /** Remove members, or withdraw invitations */
  'mod.kick': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** name of the user */
      user?: string
      /** up to 1,000 users instead of user, for admins and API keys */
      users?: string[] | null
    }
    result: Acted
  }
  /** Set the lowest user level that may write */
  'mod.min_level': {
    params: {
      /** lowest user level that may write; 0 lets everybody write */
      level: number
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
    }
    result: Acted
  }
  /** Forbid a user to write */
  'mod.mute': {
    params: {
      /** delete the user's messages of this many last seconds */
      delete_messages?: number
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** duration in seconds; 0 = no end, the default */
      seconds?: number
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** List the muted users of a room */
  'mod.mutes': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** id of the room */
      room: string
    }
    result: RoomUsersPage
  }
  /** Refuse or allow a text that its writer has just sent */
  'mod.no_repeats': {
    params: {
      /** true by default; false allows repeats again */
      on?: boolean
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
    }
    result: Acted
  }
  /** Pin or unpin a message */
  'mod.pin': {
    params: {
      /** true by default; false unpins the message */
      on?: boolean
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: Acted
  }
  /** Set the role of a member, as an owner */
  'mod.role': {
    params: {
      /** owner, operator or member */
      role: string
      /** id of the room */
      room: string
      /** name of the member */
      user: string
    }
    result: Acted
  }
  /** Set the time between two messages of a member */
  'mod.slow': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** minimal time between two messages of a member; 0 ends slow mode */
      seconds: number
    }
    result: Acted
  }
  /** Let a banned user return */
  'mod.unban': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** Let all members write again */
  'mod.unfreeze': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
    }
    result: Acted
  }
  /** Let a muted user write again */
  'mod.unmute': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** Get the rules of your namespace */
  'namespace.get': {
    params: {}
    result: NamespaceRules
  }
  /** Change rules of your namespace, as an admin */
  'namespace.set': {
    params: {
      /** an invited user becomes a member only by room.join */
      accept_invitations?: boolean
      /** replaces the list; words that stay although a forbidden word matches within them */
      allowed_words?: string[]
      /** who may create public and private rooms */
      create_rooms?: 'all' | 'admins'
      /** seconds for edits and deletions; 0 = no limit */
      edit_window?: number
      /** which users user.search finds; none: only admins search */
      find_users?: 'all' | 'registered' | 'none'
      /** replaces the list; hosts with their subdomains, or * for all links */
      forbidden_links?: string[]
      /** replaces the list; * at an end matches the rest of a word */
      forbidden_words?: string[]
      /** the lowest role that may invite */
      invite?: 'operators' | 'members' | 'owners'
      /** what happens to a message with a forbidden word or link */
      on_forbidden?: 'refuse' | 'mask'
      /** replaces the list; users who may stream in rooms with a before-send hook */
      stream_writers?: string[]
      /** contacts: a new direct room needs mutual contacts */
      write_to_strangers?: 'all' | 'contacts'
    }
    result: NamespaceRules
  }
  /** List the rooms in which somebody is present, as an admin or auditor */
  occupancy: {
    params: {
      /** next of the previous page */
      after?: string
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
    }
    result: OccupiedRoomsPage
  }
  /** Get a link that invites a user or resets their password, as an admin */
  'password.link': {
    params: {
      /** display name */
      name?: string
      /** invite a new person, which is the default */
      new?: boolean
      /** let the link open an existing account; otherwise the name must be free */
      reset?: boolean
      /** rooms to which the user is invited at once */
      rooms?: string[] | null
      /** an imported person, whose unused account counts as free */
      slack_id?: string
      /** seconds for which the link is valid; 0 = 7 days */
      ttl?: number
      /** name of the user; the call creates a user that does not exist */
      user: string
    }
    result: PasswordLink
  }
  /** Get whether a user is online */
  'presence.get': {
    params: {
      /** id of a room */
      room?: string
      /** name of a user */
      user?: string
    }
    result: PresenceOf | RoomPresence
  }
  /** List the users who are present in a room, however many */
  'presence.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** id of the room */
      room: string
    }
    result: PresentUsersPage
  }
  /** Get up to 100 users at once */
  profiles: {
    params: {
      /** names of at most 100 users */
      users: string[] | null
    }
    result: Profiles
  }
  /** Get the push providers, the key for Web Push and your badge */
  'push.get': {
    params: {}
    result: PushInfo
  }
  /** Choose which messages of a room notify you */
  'push.room': {
    params: {
      /** which messages notify you; default removes your choice */
      notify: 'all' | 'mentions' | 'none' | 'default'
      /** id of the room */
      room: string
      /** the default applies again after this time, at most a year; 0 = no end */
      seconds?: number
    }
    result: ListedRoom
  }
  /** Send a push to all devices of a user */
  'push.send': {
    params: {
      /** text of the notification */
      body?: string
      /** any JSON for the app; at most 1,500 bytes together with title and body */
      data?: any
      /** first line of the notification */
      title: string
      /** the recipient; only an API key may name another user */
      user: string
    }
    result: PushSent
  }
  /** List who reacted to a message */
  reactions: {
    params: {
      /** next of the previous page */
      after?: string
      /** only reactions with this emoji */
      emoji?: string
      /** reactions per page, 100 by default, at most 1000 */
      limit?: number
      /** id of the room */
      room: string
      /** the message */
      seq: number
    }
    result: ReactionsPage
  }
  /** Move your read mark forward */
  read: {
    params: {
      /** a device has received all entries up to this seq */
      delivered?: number
      /** id of the room */
      room: string
      /** all entries up to this seq have been read */
      seq?: number
    }
    result: ReadMark
  }
  /** Get a token with which a user can register, as an admin */
  register_token: {
    params: {
      /** seconds until the token expires, one week by default */
      ttl?: number
      /** the only valid user name; any name by default */
      user?: string
    }
    result: Token
  }
  /** Deliver earlier entries to a subscription again */
  replay: {
    params: {
      /** instead of since: how many of the newest to deliver */
      last?: number
      /** id of the room */
      room: string
      /** deliver the entries after this seq */
      since?: number
    }
    result: {
      /** seq at which the replay begins */
      from: number
      /** seq of the newest entry */
      head: number
      room: string
    }
  }
  /** Report a message to the moderators */
  report: {
    params: {
      /** what is wrong with the message */
      reason: 'spam' | 'abuse' | 'sexual' | 'violence' | 'other'
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** details for the moderators, at most 512 characters */
      text?: string
    }
    result: ReportChange
  }
  /** List reported messages, as a moderator */
  'reports.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** messages per page, 50 by default, at most 200 */
      limit?: number
      /** id of the room; without it, admins get the reports of all rooms */
      room?: string
      /** open by default */
      status?: 'open' | 'resolved'
    }
    result: ReportsPage
  }
  /** Carry out and record the decision about a reported message */
  'reports.resolve': {
    params: {
      /** what to do with the message or its sender */
      action: 'dismiss' | 'delete' | 'mute' | 'ban'
      /** stored in the audit log of the room, at most 512 characters */
      note?: string
      /** id of the room */
      room: string
      /** duration of a mute or ban; by default the current one stays, or no end */
      seconds?: number
      /** seq of the message */
      seq: number
    }
    result: ReportChange
  }
  /** Put a waiting retention into force now, as an admin */
  'retention.confirm': {
    params: {
      /** of the waiting rule, from retention.get */
      id: number
    }
    result: RetentionState
  }
  /** Get the retention of your namespace, and what a waiting one would delete, as an admin */
  'retention.get': {
    params: {}
    result: RetentionState
  }
  /** Replace the retention of your namespace, as an admin */
  'retention.set': {
    params: {
      /** with a unit, such as 365d; m is refused, and 0 = no limit */
      age?: string
      /** with a unit, such as 1GB; 0 = no limit */
      bytes?: string
      /** delete without the wait */
      confirm?: boolean
      /** number of entries; 0 = no limit */
      count?: number
      /** follow the configuration of the cluster, instead of giving bounds */
      default?: boolean
    }
    result: RetentionState
  }
  /** Withdraw the waiting retention of your namespace, as an admin */
  'retention.withdraw': {
    params: {}
    result: RetentionState
  }
  /** Remove the picture of a room, as an owner */
  'room.avatar.remove': {
    params: {
      /** id of the room */
      room: string
    }
    result: AvatarRemoved
  }
  /** Hide the history of a room from yourself */
  'room.clear': {
    params: {
      /** id of the room */
      room: string
      /** the newest entry to hide; by default the head of the room */
      seq?: number
    }
    result: ListedRoom
  }
  /** Create a room and become its owner */
  'room.create': {
    params: {
      /** JSON values, such as picture or topic */
      attributes?: {
        [k: string]: any
      }
      /** in a public room: none, read or write; the default is rooms.guest */
      guest?: string
      /** public, or private by default */
      kind?: string
      /** up to 100 users to invite; if one is refused, no room is created */
      members?: string[] | null
      /** display name */
      name?: string
      /** id of the room */
      room: string
    }
    result: RoomInfo
  }
  /** Delete a room, as an owner */
  'room.delete': {
    params: {
      /** id of the room */
      room: string
    }
    result: RoomDeleted
  }
  /** Get a room */
  'room.get': {
    params: {
      /** id of the room */
      room: string
    }
    result: RoomInfo
  }
  /** Put a room on hold, as an admin */
  'room.hold': {
    params: {
      /** for the room's audit log, which its moderators can read */
      reason?: string
      /** id of the room */
      room: string
    }
    result: RoomHold
  }
  /** List the invited users who have not answered, as a moderator */
  'room.invitations': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** id of the room */
      room: string
    }
    result: RoomUsersPage
  }
  /** Make users members, or invite them if they must accept */
  'room.invite': {
    params: {
      /** shown in the room and stored in its audit log */
      reason?: string
      /** id of the room */
      room: string
      /** name of the user */
      user?: string
      /** up to 1,000 users instead of user, for admins and API keys */
      users?: string[] | null
    }
    result: Acted
  }
  /** Join a public room, or accept an invitation */
  'room.join': {
    params: {
      /** id of the room */
      room: string
    }
    result: Membership
  }
  /** Leave a room */
  'room.leave': {
    params: {
      /** id of the room */
      room: string
    }
    result: Membership
  }
  /** Create a managed room or bring it to this state, as an admin or a service */
  'room.put': {
    params: {
      /** JSON values to change; null removes one */
      attributes?: {
        [k: string]: any
      }
      /** only operators can write; needs the scope moderate */
      frozen?: boolean
      /** what guests may do in a public room: none, read or write */
      guest?: string
      /** joined: new members read nothing from before */
      history?: 'all' | 'joined'
      /** public, or private by default; it is fixed at the creation */
      kind?: string
      /** the most characters of a message's text; 0 = no limit */
      max_length?: number
      /** all members, at most 100; other members are removed */
      members?: ManagedMember[]
      /** who may mention all~ */
      mention_all?: 'default' | 'members' | 'operators'
      /** lowest user level that may write; needs the scope moderate */
      min_level?: number
      /** display name; cleaned and shortened to 128 characters */
      name?: string
      /** refuse uploads, and messages with files */
      no_files?: boolean
      /** refuse a repeated text for 30 s; needs the scope moderate */
      no_repeats?: boolean
      /** the room whose members this one has; it is fixed at the creation */
      parent?: string
      /** a change of members appends no entry, and notifies nobody */
      quiet?: boolean
      /** id of the room */
      room: string
      /** seconds between two messages of a user; needs the scope moderate */
      slow_mode?: number
    }
    result: ManagedRoom
  }
  /** Lift the hold of a room, as an admin */
  'room.release': {
    params: {
      /** for the room's audit log, which its moderators can read */
      reason?: string
      /** id of the room */
      room: string
    }
    result: RoomHold
  }
  /** Find public rooms */
  'room.search': {
    params: {
      /** next of the previous page */
      after?: string
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
      /** only rooms whose id or name contains this, ignoring case and accents */
      q?: string
    }
    result: RoomsPage
  }
  /** Change the settings of a room, as an owner */
  'room.set': {
    params: {
      /** JSON values to change, such as topic; null removes one */
      attributes?: {
        [k: string]: any
      }
      /** whether the before-send hook is asked, and the outcome if it does not answer */
      before_send?: 'default' | 'off' | 'open' | 'closed'
      /** what guests may do in a public room: none, read or write */
      guest?: string
      /** joined: new members of a private room read nothing from before their joining */
      history?: 'all' | 'joined'
      /** public or private */
      kind?: string
      /** minimal time between two updates of a live value for a reader; 0 = every update */
      live_interval_ms?: number
      /** the most characters of a message's text; 0 = no limit */
      max_length?: number
      /** who may mention all~ */
      mention_all?: 'default' | 'members' | 'operators'
      /** display name */
      name?: string
      /** refuse uploads, and messages with files */
      no_files?: boolean
      /** which messages notify members without a choice of their own; default: all up to 100 members, else mentions */
      notify?: 'all' | 'mentions' | 'none' | 'default'
      /** id of the room */
      room: string
      /** who may set state keys: members or operators */
      state?: string
      /** minimal time between two updates of a state key for a reader; 0 = every update */
      state_interval_ms?: number
    }
    result: RoomInfo
  }
  /** List your rooms, the public rooms, or as an admin all rooms */
  'rooms.list': {
    params: {
      /** next of the previous page */
      after?: string
      /** list all rooms of the namespace, busiest first, as an admin or auditor */
      all?: boolean
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
      /** list public rooms instead of your own */
      public?: boolean
      /** with public or all: only rooms whose id or name contains this, ignoring case and accents */
      q?: string
      /** newest: your own rooms, those with the newest messages first; id: by id, the default */
      sort?: 'id' | 'newest'
    }
    result: RoomsPage
  }
  /** Search messages, newest first */
  search: {
    params: {
      /** with room: also the rooms that have it as their parent */
      children?: boolean
      /** next of the previous page */
      cursor?: string
      /** without room: the conversations and the room desk of a support desk, for its operators */
      desk?: boolean
      /** only messages of this user; q is then optional */
      from?: string
      /** only messages since this time, in ms since the epoch */
      from_ts?: number
      /** messages per page, 20 by default, at most 100 */
      limit?: number
      /** words that a message must contain, the last one as a prefix; in quotes: this exact text */
      q?: string
      /** only this room; by default all rooms of which you are a member */
      room?: string
      /** only messages before this time, in ms since the epoch */
      until_ts?: number
    }
    result: Found
  }
  /** Change the settings of a connection */
  'session.set': {
    params: {
      /** limit of the earlier entries of each room */
      backlog?: number
      /** up to 100 rooms that are delivered first */
      focus?: string[]
    }
    result: {
      backlog: number
      focus: string[]
    }
  }
  /** Get your private settings */
  'settings.get': {
    params: {}
    result: Settings
  }
  /** Change some of your private settings */
  'settings.set': {
    params: {
      /** change nothing if one of these settings was changed after this version */
      if_ver?: number
      /** new values by name; null removes a setting, and others stay */
      settings: {
        [k: string]: any
      }
    }
    result: SettingsSet
  }
  /** Send data to one connected device of a user, or to all of them */
  signal: {
    params: {
      /** any JSON of at most 16384 bytes */
      data: any
      /** a client id, or the device of a login; absent = all devices of the user except the sending one */
      device?: string
      /** name of the user */
      user: string
    }
    result: SignalSent
  }
  /** Get the value of a state key */
  'state.get': {
    params: {
      /** name of the state key */
      key: string
      /** id of the room */
      room: string
    }
    result: StateValue
  }
  /** Set or delete a state key */
  'state.set': {
    params: {
      /** the value; absent or null deletes the key */
      data?: any
      /** required current version; 0 = the key must not exist */
      if_ver?: number
      /** name of the state key */
      key: string
      /** id of the room */
      room: string
    }
    result: StateSet
  }
  /** Store the whole text of your message that grows */
  'stream.end': {
    params: {
      /** the writer has failed; the message keeps the text that readers have */
      interrupted?: boolean
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** the whole text */
      text: string
    }
    result: StreamState
  }
  /** Get the text so far of a message that grows */
  'stream.get': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: StreamState
  }
  /** Start a message that grows */
  'stream.start': {
    params: {
      /** your id of the message; a repeat returns the first stream */
      cid?: string
      /** up to 50 users that the message names */
      mentions?: string[] | null
      /** an object of up to 4 KiB for your app */
      meta?: any
      /** seq of the question, whose writer may stop the stream */
      reply_to?: number
      /** id of the room */
      room: string
      /** seq of the message that began the thread */
      thread?: number
      /** seconds after which the message expires */
      ttl?: number
    }
    result: StreamState
  }
  /** Stop a message that grows, as its asker or a moderator */
  'stream.stop': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: StreamState
  }
  /** Get the missing entries of up to 100 rooms */
  sync: {
    params: {
      /** entries per room, 50 by default, at most 1000 */
      limit?: number
      /** newest seq that the caller has of each room; 0 = none */
      rooms: {
        [k: string]: number
      }
    }
    result: Synced
  }
  /** List the messages that have replies, newest reply first */
  'threads.list': {
    params: {
      /** next of the previous page */
      after?: number
      /** threads per page, 20 by default, at most 100 */
      limit?: number
      /** id of the room */
      room: string
    }
    result: ThreadsPage
  }
  /** Move your read mark in a thread forward */
  'threads.read': {
    params: {
      /** id of the room */
      room: string
      /** all replies up to this seq have been read */
      seq: number
      /** seq of the message that began the thread */
      thread: number
    }
    result: ThreadMark
  }
  /** Remove the avatar of a user */
  'user.avatar.remove': {
    params: {
      /** name of the user */
      user: string
    }
    result: AvatarRemoved
  }
  /** Delete a user */
  'user.delete': {
    params: {
      /** only erase removes their texts */
      mode: 'anonymise' | 'erase'
      /** name of the user */
      user: string
    }
    result: UserDeleted
  }
  /** Get a user */
  'user.get': {
    params: {
      /** name of the user */
      user: string
    }
    result: Profile
  }
  /** Register a user */
  'user.register': {
    params: {
      /** initial attributes */
      attributes?: {
        [k: string]: any
      }
      /** display name */
      name?: string
      /** their password */
      password?: string
      /** registration token */
      token?: string
      /** name of the new user */
      user: string
    }
    result: Profile
  }
  /** Find users by a part of their id or name */
  'user.search': {
    params: {
      /** next of the previous page */
      after?: string
      /** users per page, 50 by default, at most 200 */
      limit?: number
      /** part of an id or a name, ignoring case; optional for admins */
      q?: string
    }
    result: UsersPage
  }
  /** Change a user */
  'user.set': {
    params: {
      /** attributes to change; null removes an attribute */
      attributes?: {
        [k: string]: any
      }
      /** true refuses all logins of the user; for admins */
      disabled?: boolean
      /** display name */
      name?: string
      /** required to change your own password */
      old_password?: string
      /** new password */
      password?: string
      /** name of the user */
      user: string
    }
    result: Profile
  }
  /** List the webhooks and their progress, as an admin */
  webhooks: {
    params: {}
    result: WebhookList
  }
  /** List the events that a receiver did not accept */
  'webhooks.dead': {
    params: {
      /** next of the previous page */
      after?: number
      /** events per page, 100 by default, at most 1000 */
      limit?: number
      /** name of the webhook */
      name: string
    }
    result: DeadPage
  }
  /** Send these events again, after all that wait */
  'webhooks.retry': {
    params: {
      /**
       * ids of the events; all by default
       *
       * @maxItems 1000
       */
      ids?: number[] | null
      /** name of the webhook */
      name: string
    }
    result: Retried
  }
  /** Get the identity of the caller */
  whoami: {
    params: {}
    result: Self
  }
}

/** The calls over HTTP, by name. */
export interface HttpCalls {
  /** Block a user */
  'blocks.add': {
    params: {
      /** the other user */
      user: string
    }
    result: BlockChange
  }
  /** List the users you have blocked */
  'blocks.list': {
    params: {
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: BlocksPage
  }
  /** Unblock a user */
  'blocks.remove': {
    params: {
      /** the other user */
      user: string
    }
    result: BlockChange
  }
  /** Get a page of the broadcasts */
  'broadcast.list': {
    params: {
      /** entries before this seq */
      before?: number
      /** entries after this seq */
      after?: number
      /** entries per page, 50 by default, at most 1000 */
      limit?: number
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: BroadcastPage
  }
  /** Send a message to all users of the namespace, as an admin or a service */
  'broadcast.post': {
    params: {
      /** your id of the message, 1-64 characters; a message that is sent again with it is stored once */
      cid?: string
      /** of your messages with the same key, only the newest counts */
      collapse_key?: string
      /** the content: any JSON; messages of type text have an object with text. Required, unless a message to a room has files */
      data?: any
      /** ids of up to 10 of your uploads to the room; only for a new message */
      files?: string[]
      /** refused when sent; only messages of releases up to 0.8.0 have it */
      if_ver?: number
      /** up to 50 users, or all~ for everybody; an edit replaces them if it has this key */
      mentions?: string[]
      /** up to 4 KiB for your app; an edit replaces it if it has this key */
      meta?: {
        [k: string]: any
      }
      /** seq of the message to which this one replies */
      reply_to?: number
      /** the message is not unread, and has no preview and no push */
      silent?: boolean
      /** seq of the message that an edit, a deletion or a reaction changes */
      target?: number
      /** seq of the message that began the thread */
      thread?: number
      /** seconds after which the message expires */
      ttl?: number
      /** message type; text when not given */
      type?: string
    }
    result: Posted
  }
  /** List the slowest or busiest connections of all nodes, as an admin */
  clients: {
    params: {
      /** the figure whose highest values come first; lag by default */
      sort?: 'lag' | 'queued' | 'received' | 'sent' | 'throttled' | 'refused'
      /** only connections whose user, device or address contains this, ignoring case */
      q?: string
      /** number of connections, 100 by default and at most */
      limit?: number
    }
    result: ClientList
  }
  /** Allow a node to join; with an address also invite it */
  'cluster.add': {
    params: {
      /** host:port of the node's cluster.bind, to invite it */
      address?: string
      /** the node's name */
      node: string
    }
    result: ClusterStatus
  }
  /** List the open alerts of all nodes */
  'cluster.alerts': {
    params: {}
    result: AlertList
  }
  /** Move the clients of a node to other nodes and refuse new ones */
  'cluster.drain': {
    params: {
      /** accept clients again */
      end?: boolean
      /** the node's name */
      node: string
    }
    result: ClusterStatus
  }
  /** Pause, redirect, delete or resume a namespace, for `madang namespace` */
  'cluster.namespace.set': {
    params: {
      namespace: string
      /** the name again; needed for all but a move and the end of its pause */
      confirm?: string
      /** id of the move, for a pause and its end */
      move?: string
      /** deleted also deletes the records of a namespace that has moved */
      state: 'served' | 'paused' | 'moved' | 'deleted'
      /** with moved: until of the pause, which must not have ended */
      until?: number
      /**
       * with moved: the new cluster's https:// URL, and optionally mqtts:// and mqtt://
       *
       * @maxItems 3
       */
      urls?: string[] | null
    }
    result: NamespaceState
  }
  /** List the namespaces of the cluster, with those that have moved or were deleted */
  'cluster.namespaces': {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: NamespaceStates
  }
  /** Get which cluster may delete in the bucket for files and in the continuous backup */
  'cluster.owners': {
    params: {}
    result: Owners
  }
  /** Let a restored cluster delete the files and backups of its original */
  'cluster.owners.take': {
    params: {
      /** id of this cluster, as cluster.owners returns it */
      confirm?: string
      /** also take its files from the cluster to which it had moved */
      namespace?: string
    }
    result: Owners
  }
  /** Give a replica a vote */
  'cluster.promote': {
    params: {
      /** the node's name */
      node: string
    }
    result: ClusterStatus
  }
  /** Move clients slowly from fuller to emptier nodes */
  'cluster.rebalance': {
    params: {}
    result: ClusterStatus
  }
  /** Remove a node from the cluster */
  'cluster.remove': {
    params: {
      /** remove a running voter although another voter lacks files */
      force?: boolean
      /** the node's name */
      node: string
    }
    result: ClusterStatus
  }
  /** Get users, messages, CPU and memory of each node for the last 15 minutes */
  'cluster.series': {
    params: {
      /** return only points whose at is later */
      since?: number
    }
    result: ClusterSeries
  }
  /** Get the nodes of the cluster */
  'cluster.status': {
    params: {}
    result: ClusterStatus
  }
  /** Send a test alert from this node, and get the answers of the receivers */
  'cluster.test_alerts': {
    params: {}
    result: AlertTest
  }
  /** End the broker's tokens and links of all secrets but the newest */
  'cluster.tokens.retire': {
    params: {}
    result: ClusterStatus
  }
  /** Make a new secret for the broker's tokens; earlier tokens stay valid */
  'cluster.tokens.rotate': {
    params: {}
    result: ClusterStatus
  }
  /** Transfer leadership */
  'cluster.transfer': {
    params: {
      /** the voter that becomes leader; if absent, the one with the newest log */
      node?: string
    }
    result: ClusterStatus
  }
  /** Raise the cluster to the newest level; all nodes must run the new version */
  'cluster.upgrade': {
    params: {}
    result: ClusterStatus
  }
  /** List the nodes that accept clients, with their URLs, by zone and load */
  connect: {
    params: {
      /** nodes of this zone come first */
      zone?: string
    }
    result: Servers
  }
  /** Request a contact, or accept a request */
  'contacts.add': {
    params: {
      /** the other user */
      user: string
    }
    result: ContactChange
  }
  /** List your contacts and the open requests */
  'contacts.list': {
    params: {
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: ContactsPage
  }
  /** Remove a contact, or decline a request */
  'contacts.remove': {
    params: {
      /** the other user */
      user: string
    }
    result: ContactChange
  }
  /** Remove one of your devices */
  'devices.kick': {
    params: {
      /** the device or a client id, percent-encoded in a path */
      device: string
    }
    result: Kicked
  }
  /** Remove your devices */
  'devices.kickAll': {
    params: {
      /** the client id of the device to keep */
      except?: string
    }
    result: Kicked
  }
  /** Remove the devices of a user, as an admin or a service */
  'devices.kickAllOf': {
    params: {
      /** another user, for admins and services */
      user: string
      /** the client id of the device to keep */
      except?: string
    }
    result: Kicked
  }
  /** Remove a device of a user, as an admin or a service */
  'devices.kickOf': {
    params: {
      /** another user, for admins and services */
      user: string
      /** the device or a client id, percent-encoded in a path */
      device: string
    }
    result: Kicked
  }
  /** List your devices */
  'devices.list': {
    params: {}
    result: DeviceList
  }
  /** List the devices of a user, as an admin or a service */
  'devices.listOf': {
    params: {
      /** another user, for admins and services */
      user: string
    }
    result: DeviceList
  }
  /** Set the push token of one of your devices */
  'devices.push': {
    params: {
      /** the client id, percent-encoded in a path */
      device: string
      /** a provider of push.get, such as webpush or fcm; other names are for the webhook message.offline */
      provider: string
      /** the provider's name for the device, at most 2,048 bytes; for webpush the subscription as JSON; empty deletes it */
      token: string
    }
    result: PushSet
  }
  /** Get addresses of up to 100 files that need no token */
  'files.links': {
    params: {
      /** id of the room */
      room: string
      /** ids of up to 100 files */
      ids: string[]
    }
    result: FileLinks
  }
  /** List the files of a room's messages, newest first */
  'files.list': {
    params: {
      /** id of the room */
      room: string
      /** next of the previous page */
      before?: number
      /** files, 50 by default and at most 100; a page has all files of its last message */
      limit?: number
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: FilePage
  }
  /** Upload a file in parts */
  'files.put': {
    params: {
      /** id of the room */
      room: string
      /** placeholder, for a file without a preview */
      blurhash?: string
      /** up to 131072 bytes, in base64 */
      data?: string
      /** seconds of audio or video */
      duration?: number
      /** pixels, for a file without a preview */
      height?: number
      /** name of the file */
      name?: string
      /** position of data in the file */
      offset?: number
      /** keep the metadata of a picture, with its location */
      original?: boolean
      /** bytes of the whole file, in the first part */
      size?: number
      /** from the answer to the first part */
      upload?: string
      /** pixels, for a file without a preview */
      width?: number
    }
    result: FileProgress
  }
  /** Get whether you can upload, and how much */
  'files.quota': {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: FileQuota
  }
  /** Get a token that gives a guest a stable identity */
  guest: {
    params: {
      /** display name */
      name?: string
    }
    result: GuestToken
  }
  /** Whether this process answers, or with a check whether it should get clients */
  health: {
    params: {
      /** ready: fail when /readyz does; leader: also while behind */
      check?: 'ready' | 'leader'
    }
    result: Health
  }
  /** Get a page of the log of a room */
  history: {
    params: {
      /** id of the room */
      room: string
      /** entries before this seq */
      before?: number
      /** entries after this seq */
      after?: number
      /** the entry with this seq, and entries on both sides of it */
      around?: number
      /** entries per page, 50 by default, at most 1000 */
      limit?: number
      /** chat: only messages, the default; timeline: messages and system entries, without the answers of threads; log: all entries, as delivered */
      view?: 'chat' | 'log' | 'timeline'
      /** only messages of this type */
      type?: string
      /** only the message with this seq, and its thread */
      thread?: number
      /** only messages that mention this user */
      mention?: string
      /** only messages since this time, in ms since the epoch */
      from_ts?: number
      /** only messages before this time, in ms since the epoch */
      until_ts?: number
      /** leave out the stubs of deleted messages */
      skip_deleted?: boolean
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: Page
  }
  /** List the rooms on hold, as an admin or auditor */
  'holds.list': {
    params: {
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: HoldsPage
  }
  /** Get all that the first screen of an app shows */
  home: {
    params: {
      /** rooms, 50 by default, at most 1000 */
      limit?: number
      /** leave out the rooms and their totals, for an app that gets them on me/changes */
      no_rooms?: boolean
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: Home
  }
  /** Check whether a name is free for an import, and whether its source was deleted, as an admin */
  'imports.check': {
    params: {
      /** a user or room in the other system, such as slack:U024BE7LH */
      source?: string
      /** the name that an imported user would get */
      user?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: ImportCheck
  }
  /** List the rooms that have the history of another system, as an admin */
  'imports.list': {
    params: {
      /** next of the last page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: ImportsPage
  }
  /** Get a page of your inbox: invitations, removals, roles, mentions, contacts */
  inbox: {
    params: {
      /** entries before this seq */
      before?: number
      /** entries after this seq */
      after?: number
      /** entries per page, 50 by default, at most 1000 */
      limit?: number
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: InboxPage
  }
  /** Move the read mark of your inbox forward */
  'inbox.read': {
    params: {
      /** all entries up to this seq have been read */
      seq: number
    }
    result: ReadMark
  }
  /** List the invitations that you have not answered */
  'invitations.list': {
    params: {
      /** invitations per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: InvitationsPage
  }
  /** Decline an invitation */
  'invitations.remove': {
    params: {
      /** id of the room */
      room: string
    }
    result: Declined
  }
  /** Take one key package of each device of a user */
  'keys.claim': {
    params: {
      /** name of the user */
      user: string
      /** only this device; absent = all */
      device?: string
    }
    result: KeysClaimed
  }
  /** Get the public keys of a user's devices */
  'keys.get': {
    params: {
      /** name of the user */
      user: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: KeysOfUser
  }
  /** Publish the public keys of one of your devices */
  'keys.set': {
    params: {
      /** the client id, percent-encoded in a path */
      device: string
      /** public keys in any JSON form, at most 4096 bytes; absent or null removes them */
      keys?: any
    }
    result: KeysSet
  }
  /** Add one-time key packages to one of your devices, or count them */
  'keys.upload': {
    params: {
      /** a device with published keys, percent-encoded in a path */
      device: string
      /** when the packages of this call expire, in ms; absent = never */
      expires_at?: number
      /** the package that claims get when no other is left */
      last_resort?: any
      /** one-time keys in any JSON form, at most 7 KiB each; a repeat adds none twice */
      packages?: any[] | null
      /** first remove the stored packages and the last resort */
      replace?: boolean
    }
    result: KeysUploaded
  }
  /** Pin, archive or hide a room in your list, or mark it as unread */
  'list.set': {
    params: {
      /** id of the room */
      room: string
      /** archive the room; a group then notifies only of mentions */
      archived?: boolean
      /** hide the room: a direct room until its next message; a group then notifies only of mentions */
      hidden?: boolean
      /** mark the room as unread until your read mark moves */
      marked_unread?: boolean
      /** pin the room in your list */
      pinned?: boolean
    }
    result: ListedRoom
  }
  /** Get a token for a user and password */
  login: {
    params: {
      /** name of the device, such as its client id; the response then has a refresh token, and a logout of the device ends both */
      device?: string
      /** password of the user */
      password: string
      /** name of the user */
      user: string
    }
    result: Token
  }
  /** End a token, a device, or all logins of a user */
  logout: {
    params: {
      /** end all logins of the user */
      all?: boolean
      /** end this device, a client id */
      device?: string
      /** another user, for admins */
      user?: string
    }
    result: LoggedOut
  }
  /** List the members of a room */
  members: {
    params: {
      /** id of the room */
      room: string
      /** part of an id or a name, ignoring case and accents; in a large room a page can be empty although more follow */
      q?: string
      /** members per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: MembersPage
  }
  /** Attach data to a message without editing it, as an admin */
  'message.annotate': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** replaces all; at most 4 KiB; {} removes them */
      annotations: {
        [k: string]: any
      }
      /** refuse unless this is the seq of the newest edit, or else of the message */
      if_ver?: number
    }
    result: Annotated
  }
  /** Explain whether a message has reached each device of a user, as an admin or auditor */
  'message.delivery': {
    params: {
      /** id of the room */
      room: string
      /** number of the message in the room */
      seq: number
      /** id of the user or guest who should have got it; required */
      user?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: MessageDelivery
  }
  /** Send a message */
  'message.post': {
    params: {
      /** id of the room */
      room: string
      /** your id of the message, 1-64 characters; a message that is sent again with it is stored once */
      cid?: string
      /** of your messages with the same key, only the newest counts */
      collapse_key?: string
      /** the content: any JSON; messages of type text have an object with text. Required, unless a message to a room has files */
      data?: any
      /** ids of up to 10 of your uploads to the room; only for a new message */
      files?: string[]
      /** refused when sent; only messages of releases up to 0.8.0 have it */
      if_ver?: number
      /** up to 50 users, or all~ for everybody; an edit replaces them if it has this key */
      mentions?: string[]
      /** up to 4 KiB for your app; an edit replaces it if it has this key */
      meta?: {
        [k: string]: any
      }
      /** seq of the message to which this one replies */
      reply_to?: number
      /** the message is not unread, and has no preview and no push */
      silent?: boolean
      /** seq of the message that an edit, a deletion or a reaction changes */
      target?: number
      /** seq of the message that began the thread */
      thread?: number
      /** seconds after which the message expires */
      ttl?: number
      /** message type; text when not given */
      type?: string
    }
    result: Posted
  }
  /** Send an announcement to a room */
  'mod.announce': {
    params: {
      /** id of the room */
      room: string
      /** any JSON, instead of text */
      data?: any
      /** the announcement */
      text?: string
    }
    result: Acted
  }
  /** List the moderation actions in a room */
  'mod.audit': {
    params: {
      /** id of the room */
      room: string
      /** actions per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      before?: number
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: AuditPage
  }
  /** Remove a user and forbid them to return */
  'mod.ban': {
    params: {
      /** id of the room */
      room: string
      /** delete the user's messages of this many last seconds */
      delete_messages?: number
      /** shown in the room and stored in its audit log */
      reason?: string
      /** duration in seconds; 0 = no end, the default */
      seconds?: number
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** List the banned users of a room */
  'mod.bans': {
    params: {
      /** id of the room */
      room: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RoomUsersPage
  }
  /** Delete the recent messages of all viewers */
  'mod.clear': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
      /** age of the oldest message to delete; 300 by default, at most 3600 */
      seconds?: number
    }
    result: Acted
  }
  /** Replace a message by a stub */
  'mod.delete': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** stored in the audit log of the room */
      reason?: string
    }
    result: Acted
  }
  /** Let only owners and operators write */
  'mod.freeze': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
    }
    result: Acted
  }
  /** Remove members, or withdraw invitations */
  'mod.kick': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
      /** name of the user */
      user?: string
      /** up to 1,000 users instead of user, for admins and API keys */
      users?: string[] | null
    }
    result: Acted
  }
  /** Set the lowest user level that may write */
  'mod.min_level': {
    params: {
      /** id of the room */
      room: string
      /** lowest user level that may write; 0 lets everybody write */
      level: number
      /** shown in the room and stored in its audit log */
      reason?: string
    }
    result: Acted
  }
  /** Forbid a user to write */
  'mod.mute': {
    params: {
      /** id of the room */
      room: string
      /** delete the user's messages of this many last seconds */
      delete_messages?: number
      /** shown in the room and stored in its audit log */
      reason?: string
      /** duration in seconds; 0 = no end, the default */
      seconds?: number
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** List the muted users of a room */
  'mod.mutes': {
    params: {
      /** id of the room */
      room: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RoomUsersPage
  }
  /** Refuse or allow a text that its writer has just sent */
  'mod.no_repeats': {
    params: {
      /** id of the room */
      room: string
      /** true by default; false allows repeats again */
      on?: boolean
      /** shown in the room and stored in its audit log */
      reason?: string
    }
    result: Acted
  }
  /** Pin or unpin a message */
  'mod.pin': {
    params: {
      /** id of the room */
      room: string
      /** true by default; false unpins the message */
      on?: boolean
      /** seq of the message */
      seq: number
    }
    result: Acted
  }
  /** Set the role of a member, as an owner */
  'mod.role': {
    params: {
      /** id of the room */
      room: string
      /** owner, operator or member */
      role: 'owner' | 'operator' | 'member'
      /** name of the member */
      user: string
    }
    result: Acted
  }
  /** Set the time between two messages of a member */
  'mod.slow': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
      /** minimal time between two messages of a member; 0 ends slow mode */
      seconds: number
    }
    result: Acted
  }
  /** Let a banned user return */
  'mod.unban': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** Let all members write again */
  'mod.unfreeze': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
    }
    result: Acted
  }
  /** Let a muted user write again */
  'mod.unmute': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
      /** name of the user */
      user: string
    }
    result: Acted
  }
  /** Get the rules of your namespace */
  'namespace.get': {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: NamespaceRules
  }
  /** Change rules of your namespace, as an admin */
  'namespace.set': {
    params: {
      /** an invited user becomes a member only by room.join */
      accept_invitations?: boolean
      /** replaces the list; words that stay although a forbidden word matches within them */
      allowed_words?: string[]
      /** who may create public and private rooms */
      create_rooms?: 'all' | 'admins'
      /** seconds for edits and deletions; 0 = no limit */
      edit_window?: number
      /** which users user.search finds; none: only admins search */
      find_users?: 'all' | 'registered' | 'none'
      /** replaces the list; hosts with their subdomains, or * for all links */
      forbidden_links?: string[]
      /** replaces the list; * at an end matches the rest of a word */
      forbidden_words?: string[]
      /** the lowest role that may invite */
      invite?: 'operators' | 'members' | 'owners'
      /** what happens to a message with a forbidden word or link */
      on_forbidden?: 'refuse' | 'mask'
      /** replaces the list; users who may stream in rooms with a before-send hook */
      stream_writers?: string[]
      /** contacts: a new direct room needs mutual contacts */
      write_to_strangers?: 'all' | 'contacts'
    }
    result: NamespaceRules
  }
  /** Create, limit, suspend or resume a namespace, as the operator */
  'namespaces.put': {
    params: {
      /** name of the namespace */
      namespace: string
      /** the most bytes of all files; 0 = no limit */
      max_file_bytes?: number
      /** the most users; 0 = no limit */
      max_users?: number
      /** as in namespace.set; its admins can change them */
      rules?: NamespaceSetInput
      /** true refuses all logins and stops pushes; false resumes */
      suspended?: boolean
    }
    result: Tenant
  }
  /** Get the usage and the limits of a namespace, as the operator or its admin */
  'namespaces.usage': {
    params: {
      /** name of the namespace */
      namespace: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: TenantUsage
  }
  /** List the rooms in which somebody is present, as an admin or auditor */
  occupancy: {
    params: {
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
    }
    result: OccupiedRoomsPage
  }
  /** Get the user of a password link, without using it up */
  'password.check': {
    params: {
      /** the secret of the link */
      token: string
    }
    result: LinkedUser
  }
  /** Get a link that invites a user or resets their password, as an admin */
  'password.link': {
    params: {
      /** name of the user; the call creates a user that does not exist */
      user: string
      /** display name */
      name?: string
      /** invite a new person, which is the default */
      new?: boolean
      /** let the link open an existing account; otherwise the name must be free */
      reset?: boolean
      /** rooms to which the user is invited at once */
      rooms?: string[] | null
      /** an imported person, whose unused account counts as free */
      slack_id?: string
      /** seconds for which the link is valid; 0 = 7 days */
      ttl?: number
    }
    result: PasswordLink
  }
  /** Set a password with a link */
  'password.set': {
    params: {
      /** new display name */
      name?: string
      /** new password */
      password: string
      /** the secret of the link */
      token: string
    }
    result: LinkedUser
  }
  /** Get whether a user is online */
  'presence.get': {
    params: {
      /** name of the user */
      user: string
    }
    result: PresenceOf
  }
  /** List the users who are present in a room, however many */
  'presence.list': {
    params: {
      /** id of the room */
      room: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
    }
    result: PresentUsersPage
  }
  /** Get the users who are present in a room */
  'presence.room': {
    params: {
      /** id of the room */
      room: string
    }
    result: RoomPresence
  }
  /** Get up to 100 users at once */
  profiles: {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
      /** names of at most 100 users */
      users: string[] | null
    }
    result: Profiles
  }
  /** Publish to a topic */
  publish: {
    params: {
      /** shown as the device */
      clientid?: string
      /** the message; without it the payload is empty */
      payload?: string
      /** plain when not given */
      payload_encoding?: 'plain' | 'base64'
      /** properties of an MQTT 5 message */
      properties?: PublishProperties
      /** accepted and without effect: answers correspond to QoS 1 */
      qos?: number
      /** accepted and without effect: the topic determines what is stored */
      retain?: boolean
      /** an MQTT topic: chat/rooms/{room}/send, .../state/{key}, .../read, or a plain topic */
      topic: string
    }
    result: PublishAnswer
  }
  /** Get the push providers, the key for Web Push and your badge */
  'push.get': {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: PushInfo
  }
  /** Choose which messages of a room notify you */
  'push.room': {
    params: {
      /** id of the room */
      room: string
      /** which messages notify you; default removes your choice */
      notify: 'all' | 'mentions' | 'none' | 'default'
      /** the default applies again after this time, at most a year; 0 = no end */
      seconds?: number
    }
    result: ListedRoom
  }
  /** Send a push to all devices of a user */
  'push.send': {
    params: {
      /** the recipient; only an API key may name another user */
      user: string
      /** text of the notification */
      body?: string
      /** any JSON for the app; at most 1,500 bytes together with title and body */
      data?: any
      /** first line of the notification */
      title: string
    }
    result: PushSent
  }
  /** List who reacted to a message */
  reactions: {
    params: {
      /** id of the room */
      room: string
      /** the message */
      seq: number
      /** only reactions with this emoji */
      emoji?: string
      /** reactions per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: ReactionsPage
  }
  /** Move your read mark forward */
  read: {
    params: {
      /** id of the room */
      room: string
      /** a device has received all entries up to this seq */
      delivered?: number
      /** all entries up to this seq have been read */
      seq?: number
    }
    result: ReadMark
  }
  /** Get the last 10 s of a public room, as a CDN may cache it */
  recent: {
    params: {
      /** id of the room */
      room: string
    }
    result: Recent
  }
  /** Get the newest 50 messages and the pin of a public room, as a CDN may cache them */
  'recent.first': {
    params: {
      /** id of the room */
      room: string
    }
    result: Recent
  }
  /** Get a token with which a user can register, as an admin */
  register_token: {
    params: {
      /** seconds until the token expires, one week by default */
      ttl?: number
      /** the only valid user name; any name by default */
      user?: string
    }
    result: Token
  }
  /** Get a new token for a refresh token, without the password */
  renew: {
    params: {
      /** refresh token of a login with a device */
      renewal: string
      /** replace the secret by the one in the answer; a later use of an outdated secret ends the login */
      rotate?: boolean
    }
    result: Token
  }
  /** Report a message to the moderators */
  report: {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** what is wrong with the message */
      reason: 'spam' | 'abuse' | 'sexual' | 'violence' | 'other'
      /** details for the moderators, at most 512 characters */
      text?: string
    }
    result: ReportChange
  }
  /** List reported messages, as a moderator */
  'reports.list': {
    params: {
      /** id of the room; without it, admins get the reports of all rooms */
      room?: string
      /** open by default */
      status?: 'open' | 'resolved'
      /** messages per page, 50 by default, at most 200 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: ReportsPage
  }
  /** Carry out and record the decision about a reported message */
  'reports.resolve': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** what to do with the message or its sender */
      action: 'dismiss' | 'delete' | 'mute' | 'ban'
      /** stored in the audit log of the room, at most 512 characters */
      note?: string
      /** duration of a mute or ban; by default the current one stays, or no end */
      seconds?: number
    }
    result: ReportChange
  }
  /** Put a waiting retention into force now, as an admin */
  'retention.confirm': {
    params: {
      /** of the waiting rule, from retention.get */
      id: number
    }
    result: RetentionState
  }
  /** Get the retention of your namespace, and what a waiting one would delete, as an admin */
  'retention.get': {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RetentionState
  }
  /** Replace the retention of your namespace, as an admin */
  'retention.set': {
    params: {
      /** with a unit, such as 365d; m is refused, and 0 = no limit */
      age?: string
      /** with a unit, such as 1GB; 0 = no limit */
      bytes?: string
      /** delete without the wait */
      confirm?: boolean
      /** number of entries; 0 = no limit */
      count?: number
      /** follow the configuration of the cluster, instead of giving bounds */
      default?: boolean
    }
    result: RetentionState
  }
  /** Withdraw the waiting retention of your namespace, as an admin */
  'retention.withdraw': {
    params: {}
    result: RetentionState
  }
  /** Explain whether a user may read a room and write to it, as an admin */
  'room.access': {
    params: {
      /** id of the room, which need not exist */
      room: string
      /** id of the user or guest, who need not be registered; required */
      user?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RoomAccess
  }
  /** Remove the picture of a room, as an owner */
  'room.avatar.remove': {
    params: {
      /** id of the room */
      room: string
    }
    result: AvatarRemoved
  }
  /** Hide the history of a room from yourself */
  'room.clear': {
    params: {
      /** id of the room */
      room: string
      /** the newest entry to hide; by default the head of the room */
      seq?: number
    }
    result: ListedRoom
  }
  /** Create a room and become its owner */
  'room.create': {
    params: {
      /** JSON values, such as picture or topic */
      attributes?: {
        [k: string]: any
      }
      /** in a public room: none, read or write; the default is rooms.guest */
      guest?: 'none' | 'read' | 'write'
      /** public, or private by default */
      kind?: 'public' | 'private'
      /** up to 100 users to invite; if one is refused, no room is created */
      members?: string[] | null
      /** display name */
      name?: string
      /** id of the room */
      room: string
    }
    result: RoomInfo
  }
  /** Delete a room, as an owner */
  'room.delete': {
    params: {
      /** id of the room */
      room: string
    }
    result: RoomDeleted
  }
  /** Get a room */
  'room.get': {
    params: {
      /** id of the room */
      room: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RoomInfo
  }
  /** Put a room on hold, as an admin */
  'room.hold': {
    params: {
      /** id of the room */
      room: string
      /** for the room's audit log, which its moderators can read */
      reason?: string
    }
    result: RoomHold
  }
  /** List the invited users who have not answered, as a moderator */
  'room.invitations': {
    params: {
      /** id of the room */
      room: string
      /** users per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RoomUsersPage
  }
  /** Make users members, or invite them if they must accept */
  'room.invite': {
    params: {
      /** id of the room */
      room: string
      /** shown in the room and stored in its audit log */
      reason?: string
      /** name of the user */
      user?: string
      /** up to 1,000 users instead of user, for admins and API keys */
      users?: string[] | null
    }
    result: Acted
  }
  /** Join a public room, or accept an invitation */
  'room.join': {
    params: {
      /** id of the room */
      room: string
    }
    result: Membership
  }
  /** Leave a room */
  'room.leave': {
    params: {
      /** id of the room */
      room: string
    }
    result: Membership
  }
  /** Create a managed room or bring it to this state, as an admin or a service */
  'room.put': {
    params: {
      /** id of the room */
      room: string
      /** JSON values to change; null removes one */
      attributes?: {
        [k: string]: any
      }
      /** only operators can write; needs the scope moderate */
      frozen?: boolean
      /** what guests may do in a public room: none, read or write */
      guest?: string
      /** joined: new members read nothing from before */
      history?: 'all' | 'joined'
      /** public, or private by default; it is fixed at the creation */
      kind?: string
      /** the most characters of a message's text; 0 = no limit */
      max_length?: number
      /** all members, at most 100; other members are removed */
      members?: ManagedMember[]
      /** who may mention all~ */
      mention_all?: 'default' | 'members' | 'operators'
      /** lowest user level that may write; needs the scope moderate */
      min_level?: number
      /** display name; cleaned and shortened to 128 characters */
      name?: string
      /** refuse uploads, and messages with files */
      no_files?: boolean
      /** refuse a repeated text for 30 s; needs the scope moderate */
      no_repeats?: boolean
      /** the room whose members this one has; it is fixed at the creation */
      parent?: string
      /** a change of members appends no entry, and notifies nobody */
      quiet?: boolean
      /** seconds between two messages of a user; needs the scope moderate */
      slow_mode?: number
    }
    result: ManagedRoom
  }
  /** Lift the hold of a room, as an admin */
  'room.release': {
    params: {
      /** id of the room */
      room: string
      /** for the room's audit log, which its moderators can read */
      reason?: string
    }
    result: RoomHold
  }
  /** Change the settings of a room, as an owner */
  'room.set': {
    params: {
      /** id of the room */
      room: string
      /** JSON values to change, such as topic; null removes one */
      attributes?: {
        [k: string]: any
      }
      /** whether the before-send hook is asked, and the outcome if it does not answer */
      before_send?: 'default' | 'off' | 'open' | 'closed'
      /** what guests may do in a public room: none, read or write */
      guest?: 'none' | 'read' | 'write'
      /** joined: new members of a private room read nothing from before their joining */
      history?: 'all' | 'joined'
      /** public or private */
      kind?: 'public' | 'private'
      /** minimal time between two updates of a live value for a reader; 0 = every update */
      live_interval_ms?: number
      /** the most characters of a message's text; 0 = no limit */
      max_length?: number
      /** who may mention all~ */
      mention_all?: 'default' | 'members' | 'operators'
      /** display name */
      name?: string
      /** refuse uploads, and messages with files */
      no_files?: boolean
      /** which messages notify members without a choice of their own; default: all up to 100 members, else mentions */
      notify?: 'all' | 'mentions' | 'none' | 'default'
      /** who may set state keys: members or operators */
      state?: 'members' | 'operators'
      /** minimal time between two updates of a state key for a reader; 0 = every update */
      state_interval_ms?: number
    }
    result: RoomInfo
  }
  /** List your rooms, the public rooms, or as an admin all rooms */
  'rooms.list': {
    params: {
      /** rooms per page, 100 by default, at most 1000 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** newest: your own rooms, those with the newest messages first; id: by id, the default */
      sort?: 'id' | 'newest'
      /** list public rooms instead of your own */
      public?: boolean
      /** with public or all: only rooms whose id or name contains this, ignoring case and accents */
      q?: string
      /** list all rooms of the namespace, busiest first, as an admin or auditor */
      all?: boolean
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: RoomsPage
  }
  /** Search messages, newest first */
  search: {
    params: {
      /** words that a message must contain, the last one as a prefix; in quotes: this exact text */
      q?: string
      /** only this room; by default all rooms of which you are a member */
      room?: string
      /** without room: the conversations and the room desk of a support desk, for its operators */
      desk?: boolean
      /** only messages of this user; q is then optional */
      from?: string
      /** only messages since this time, in ms since the epoch */
      from_ts?: number
      /** only messages before this time, in ms since the epoch */
      until_ts?: number
      /** messages per page, 20 by default, at most 100 */
      limit?: number
      /** next of the previous page */
      cursor?: string
      /** with room: also the rooms that have it as their parent */
      children?: boolean
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: Found
  }
  /** List the API keys without their secrets, as an admin */
  'service_keys.list': {
    params: {}
    result: ServiceKeys
  }
  /** Get your private settings */
  'settings.get': {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: Settings
  }
  /** Change some of your private settings */
  'settings.set': {
    params: {
      /** change nothing if one of these settings was changed after this version */
      if_ver?: number
      /** new values by name; null removes a setting, and others stay */
      settings: {
        [k: string]: any
      }
    }
    result: SettingsSet
  }
  /** Send data to one connected device of a user, or to all of them */
  signal: {
    params: {
      /** name of the user */
      user: string
      /** any JSON of at most 16384 bytes */
      data: any
      /** a client id, or the device of a login; absent = all devices of the user except the sending one */
      device?: string
    }
    result: SignalSent
  }
  /** Get the value of a state key */
  'state.get': {
    params: {
      /** id of the room */
      room: string
      /** name of the state key */
      key: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: StateValue
  }
  /** Set or delete a state key */
  'state.set': {
    params: {
      /** id of the room */
      room: string
      /** name of the state key */
      key: string
      /** the value; null deletes the key */
      data: any
      /** required current version; 0 = the key must not exist */
      if_ver?: number
    }
    result: StateSet
  }
  /** Store the whole text of your message that grows */
  'stream.end': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
      /** the writer has failed; the message keeps the text that readers have */
      interrupted?: boolean
      /** the whole text */
      text: string
    }
    result: StreamState
  }
  /** Get the text so far of a message that grows */
  'stream.get': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: StreamState
  }
  /** Start a message that grows */
  'stream.start': {
    params: {
      /** id of the room */
      room: string
      /** your id of the message; a repeat returns the first stream */
      cid?: string
      /** up to 50 users that the message names */
      mentions?: string[] | null
      /** an object of up to 4 KiB for your app */
      meta?: any
      /** seq of the question, whose writer may stop the stream */
      reply_to?: number
      /** seq of the message that began the thread */
      thread?: number
      /** seconds after which the message expires */
      ttl?: number
    }
    result: StreamState
  }
  /** Stop a message that grows, as its asker or a moderator */
  'stream.stop': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message */
      seq: number
    }
    result: StreamState
  }
  /** Get the greeting of a support desk, and whether it is open */
  'support.get': {
    params: {
      /** namespace of the desk */
      desk: string
    }
    result: DeskInfo
  }
  /** Stop the mails of a desk to one address */
  'support.unsubscribe': {
    params: {
      /** namespace of the desk */
      desk: string
      /** from the last link of a mail */
      token: string
    }
    result: Unsubscribed
  }
  /** Get a visitor's token and conversation */
  'support.visitor': {
    params: {
      /** namespace of the desk */
      desk: string
      /** JWT (HS256) with sub, name and an exp within an hour, signed by the site; without it the visitor is anonymous */
      identity?: string
    }
    result: VisitorLogin
  }
  /** Get the missing entries of up to 100 rooms */
  sync: {
    params: {
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
      /** entries per room, 50 by default, at most 1000 */
      limit?: number
      /** newest seq that the caller has of each room; 0 = none */
      rooms: {
        [k: string]: number
      }
    }
    result: Synced
  }
  /** List the messages that have replies, newest reply first */
  'threads.list': {
    params: {
      /** id of the room */
      room: string
      /** next of the previous page */
      after?: number
      /** threads per page, 20 by default, at most 100 */
      limit?: number
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: ThreadsPage
  }
  /** Move your read mark in a thread forward */
  'threads.read': {
    params: {
      /** id of the room */
      room: string
      /** seq of the message that began the thread */
      thread: number
      /** all replies up to this seq have been read */
      seq: number
    }
    result: ThreadMark
  }
  /** Remove the avatar of a user */
  'user.avatar.remove': {
    params: {
      /** name of the user */
      user: string
    }
    result: AvatarRemoved
  }
  /** Delete a user */
  'user.delete': {
    params: {
      /** name of the user */
      user: string
      /** only erase removes their texts */
      mode: 'anonymise' | 'erase'
    }
    result: UserDeleted
  }
  /** List the recent connections and refusals of a user, as an admin */
  'user.events': {
    params: {
      /** id of the user, who need not be registered */
      user: string
      /** number of events, 100 by default, at most 200 */
      limit?: number
    }
    result: UserEventList
  }
  /** Get a user */
  'user.get': {
    params: {
      /** name of the user */
      user: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: Profile
  }
  /** Register a user */
  'user.register': {
    params: {
      /** initial attributes */
      attributes?: {
        [k: string]: any
      }
      /** display name */
      name?: string
      /** their password */
      password?: string
      /** registration token */
      token?: string
      /** name of the new user */
      user: string
    }
    result: Profile
  }
  /** Find users by a part of their id or name */
  'user.search': {
    params: {
      /** part of an id or a name, ignoring case; optional for admins */
      q?: string
      /** users per page, 50 by default, at most 200 */
      limit?: number
      /** next of the previous page */
      after?: string
      /** strong: the answer includes every write that any node acknowledged before, except read marks sent over MQTT */
      consistency?: 'strong'
    }
    result: UsersPage
  }
  /** Change a user */
  'user.set': {
    params: {
      /** name of the user */
      user: string
      /** attributes to change; null removes an attribute */
      attributes?: {
        [k: string]: any
      }
      /** true refuses all logins of the user; for admins */
      disabled?: boolean
      /** display name */
      name?: string
      /** required to change your own password */
      old_password?: string
      /** new password */
      password?: string
    }
    result: Profile
  }
  /** Cheer for all viewers whom you stand for in the sample */
  'viewers.cheer': {
    params: {
      /** id of the room */
      room: string
      /** name of the cheer, such as heart */
      name: string
    }
    result: Counted
  }
  /** Count as a viewer of a public room */
  'viewers.report': {
    params: {
      /** id of the room */
      room: string
      /** a random number of 32 bits, which the viewer keeps while it watches */
      id: number
    }
    result: Counted
  }
  /** List the webhooks and their progress, as an admin */
  webhooks: {
    params: {}
    result: WebhookList
  }
  /** List the events that a receiver did not accept */
  'webhooks.dead': {
    params: {
      /** name of the webhook */
      name: string
      /** next of the previous page */
      after?: number
      /** events per page, 100 by default, at most 1000 */
      limit?: number
    }
    result: DeadPage
  }
  /** Send these events again, after all that wait */
  'webhooks.retry': {
    params: {
      /** name of the webhook */
      name: string
      /**
       * ids of the events; all by default
       *
       * @maxItems 1000
       */
      ids?: number[] | null
    }
    result: Retried
  }
  /** Get the identity of the caller */
  whoami: {
    params: {}
    result: Self
  }
}

export interface BlockChange {
  /** you block the user */
  blocked: boolean
  /** false if there was nothing to change */
  changed: boolean
  /** id of the user */
  user: string
}

export interface BlocksPage {
  /** the blocked users, by id */
  blocks: BlockedUser[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
}

export interface BroadcastPage {
  /** seq of the oldest stored entry that you can read */
  first: number
  /** seq of the newest entry */
  head: number
  /** the broadcasts, oldest first */
  messages: Broadcast[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
}

export interface Envelope {
  /** your id of the message, 1-64 characters; a message that is sent again with it is stored once */
  cid?: string
  /** of your messages with the same key, only the newest counts */
  collapse_key?: string
  /** the content: any JSON; messages of type text have an object with text. Required, unless a message to a room has files */
  data?: any
  /** ids of up to 10 of your uploads to the room; only for a new message */
  files?: string[]
  /** refused when sent; only messages of releases up to 0.8.0 have it */
  if_ver?: number
  /** up to 50 users, or all~ for everybody; an edit replaces them if it has this key */
  mentions?: string[]
  /** up to 4 KiB for your app; an edit replaces it if it has this key */
  meta?: {
    [k: string]: any
  }
  /** seq of the message to which this one replies */
  reply_to?: number
  /** the message is not unread, and has no preview and no push */
  silent?: boolean
  /** seq of the message that an edit, a deletion or a reaction changes */
  target?: number
  /** seq of the message that began the thread */
  thread?: number
  /** seconds after which the message expires */
  ttl?: number
  /** message type; text when not given */
  type?: string
}

export interface Posted {
  /** the cid was used before; seq and ts are of that message */
  duplicate?: boolean
  /** number of the entry in the room */
  seq: number
  /** time in ms since the epoch */
  ts: number
}

export interface ContactChange {
  /** false if there was nothing to change */
  changed: boolean
  /** pending: you have sent a request; requested: you have received one */
  status: 'none' | 'pending' | 'requested' | 'mutual' | 'blocked'
  /** id of the user */
  user: string
}

export interface ContactsPage {
  /** the contacts and requests, by id */
  contacts: ListedContact[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
}

export interface Kicked {
  /** client ids of the removed devices */
  devices: string[]
  /** nodes that did not answer; connections may still exist there */
  missing?: string[]
  /** id of the user */
  user: string
}

export interface DeviceList {
  /** the devices */
  devices: Device[]
  /** nodes that did not answer */
  missing?: string[]
  /** the list is not complete */
  more?: boolean
  /** id of the user */
  user: string
}

export interface PushSet {
  /** client id of the device */
  device: string
  /** service that wakes the device */
  provider: string
  /** false if the token was deleted */
  set: boolean
}

export interface FilePart {
  /** the bytes, in base64 */
  data: string
  /** further bytes follow */
  more: boolean
  /** position of data in the file */
  offset: number
  /** bytes of the whole file */
  size: number
}

export interface FileLinks {
  /** when the links expire, in ms since the epoch */
  expires: number
  /** by id; files that you cannot read are absent */
  links: {
    [k: string]: FileLink
  }
}

export interface FilePage {
  /** the files, newest message first */
  files: ListedFile[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
}

export interface FileProgress {
  /** the stored file, after the last part */
  file?: UploadedFile
  /** bytes that have arrived; the offset of the next part */
  offset: number
  /** names the upload in further parts */
  upload: string
}

export interface FileQuota {
  /** this node accepts uploads from you */
  enabled: boolean
  /** bytes of the largest file; 0 = no limit */
  max_size: number
  /** bytes left of the namespace's limit, if it has one */
  namespace_left?: number
  /** bytes that they may count for; 0 = no limit */
  quota: number
  /** bytes that your files count for */
  used: number
}

export interface Page {
  /** seq of the oldest stored entry that you can read */
  first: number
  /** seq of the newest entry */
  head: number
  /** the messages, oldest first; for the room inbox~{you} they are of the schema Notice, for broadcast~ of the schema Broadcast */
  messages: Message[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
}

export interface HoldsPage {
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** their ids, in byte order */
  rooms: string[]
}

export interface Home {
  /** unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page */
  badge?: number
  /** how far you have read your inbox */
  inbox: ReadMark
  /** further pages follow */
  more: boolean
  /** pass this as after to GET /rooms with sort=newest; absent if there are no more rooms */
  next?: string
  /** contact requests of others */
  requests: ListedContact[]
  /** the rooms with the newest messages, newest first */
  rooms: ListedRoom[]
  /** unread messages of all rooms */
  unread?: number
  /** your profile */
  user: Profile
}

export interface InboxPage {
  /** the entries, oldest first */
  entries: Notice[]
  /** seq of the oldest stored entry that you can read */
  first: number
  /** seq of the newest entry */
  head: number
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
  /** all entries up to this seq have been read */
  read: number
  /** entries after it, without your own actions and mentions that you have read in their room or that were removed */
  unread: number
}

export interface InvitationsPage {
  /** the invitations, by the ids of their rooms */
  invitations: Invitation[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
}

export interface Declined {
  /** false if there was nothing to change */
  changed: boolean
  /** id of the room */
  room: string
}

export interface KeysClaimed {
  /** the devices that have published keys */
  devices: ClaimedPackage[]
  /** id of the user */
  user: string
}

export interface KeysOfUser {
  /** the devices that have published keys */
  devices: DeviceKeys[]
  /** id of the user */
  user: string
}

export interface KeysSet {
  /** client id of the device */
  device: string
  /** false if the keys were removed */
  set: boolean
}

export interface KeysUploaded {
  /** client id of the device */
  device: string
  /** the device has a last resort */
  last_resort: boolean
  /** number of packages that nobody has claimed */
  unused: number
}

export interface ListedRoom {
  /** you have archived the room */
  archived?: boolean
  /** JSON values by name */
  attributes?: {
    [k: string]: any
  }
  /** only owners and operators can write */
  frozen?: boolean
  /** seq of the newest entry */
  head: number
  /** you have hidden the room; a direct room is hidden until its next message */
  hidden?: boolean
  /** the room is on hold, so messages cannot be edited or deleted */
  hold?: boolean
  /** who reads and writes: any user, members, or two users */
  kind: 'public' | 'private' | 'direct'
  /** the newest message; absent if no message is stored */
  last?: LastMessage
  /** the app's backend governs the room: members cannot invite, leave, or change it */
  managed?: boolean
  /** you have marked the room as unread, and your read mark has not moved since */
  marked_unread?: boolean
  /** the most characters of a message's text; absent = no limit */
  max_length?: number
  /** number of members */
  members: number
  /** who may mention all~; absent = all members */
  mention_all?: 'operators'
  /** unread messages that mention you, at most 100 */
  mentions?: number
  /** a moderator has forbidden you to write */
  muted?: boolean
  /** end of your mute, in ms since the epoch; absent = no end */
  muted_until?: number
  /** number of messages */
  n: number
  /** display name; empty for a direct room */
  name: string
  /** the room refuses uploads, and messages with files */
  no_files?: boolean
  /** which messages notify you now; absent = all */
  notify?: 'mentions' | 'none'
  /** your own choice of notify; absent = the default of the room */
  notify_own?: 'all' | 'mentions' | 'none'
  /** when notify_own ends, in ms since the epoch; absent = no end */
  notify_until?: number
  /** the room whose members, roles, mutes and bans this one has */
  parent?: string
  /** the other user of a direct room */
  peer?: Peer
  /** when you pinned the room in your list, in ms since the epoch */
  pinned_at?: number
  /** all entries up to this seq have been read */
  read?: number
  /** entries of the last five minutes; only in the list of all rooms */
  recent?: number
  /** your role; absent if you are not a member */
  role?: string
  /** id of the room */
  room: string
  /** messages of others that you have not read */
  unread?: number
  /** the first seq that you can read, if the room hides its history or you have cleared it */
  visible_from?: number
}

export interface LoggedOut {
  /** all logins of the user have ended */
  all?: boolean
  /** the device whose login has ended */
  device?: string
  /** id of the user */
  user: string
}

export interface MembersPage {
  /** the members, by id */
  members: ListedMember[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** number of all members */
  total: number
}

export interface Annotated {
  /** the message had other annotations before */
  changed: boolean
  /** id of the room */
  room: string
  /** seq of the message */
  seq: number
  /** seq of the message's newest edit, or else its own */
  ver: number
}

export interface Acted {
  /** false if there was nothing to change */
  changed: boolean
  /** children whose messages delete_messages has left, because of a hold */
  held?: string[]
  /** the invited user becomes a member only by room.join */
  pending?: boolean
  /** with users: those for whom the call has no effect */
  refused?: RefusedUser[]
  /** id of the room */
  room: string
  /** seq of the entry that records the action */
  seq: number
  /** time in ms since the epoch */
  ts?: number
}

export interface AuditPage {
  /** the actions, newest first */
  acts: Audited[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
}

export interface RoomUsersPage {
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the users, by id */
  users: RoomUser[]
}

export interface NamespaceRules {
  /** an invited user becomes a member only by room.join */
  accept_invitations: boolean
  /** the caller is an admin of the namespace */
  admin?: boolean
  /** only for admins; words that stay although a forbidden word matches within them */
  allowed_words?: string[]
  /** only the backend makes rooms, and sets names and pictures */
  backend_only?: boolean
  /** who may create public and private rooms */
  create_rooms: 'all' | 'admins'
  /** seconds for edits and deletions; absent = no limit */
  edit_window?: number
  /** which users user.search finds; none: only admins search */
  find_users: 'all' | 'registered' | 'none'
  /** only for admins; hosts with their subdomains, or * for all links */
  forbidden_links?: string[]
  /** only for admins; * at an end matches the rest of a word */
  forbidden_words?: string[]
  /** the lowest role that may invite */
  invite: 'operators' | 'members' | 'owners'
  /** what happens to a message with a forbidden word or link */
  on_forbidden: 'refuse' | 'mask'
  /** only for admins; users who may stream in rooms with a before-send hook */
  stream_writers?: string[]
  /** contacts: a new direct room needs mutual contacts */
  write_to_strangers: 'all' | 'contacts'
}

export interface OccupiedRoomsPage {
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the rooms, by id */
  rooms: OccupiedRoom[]
}

export interface PasswordLink {
  /** when the token expires, in ms since the epoch */
  expires_at: number
  /** the secret in the url, for a page of your own */
  token: string
  /** the page that sets the password */
  url: string
}

export interface PresenceOf {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** number of connected devices */
  devices: number
  /** changes when a device of the user sets or loses its keys */
  keys_ver?: number
  /** when the user was last online, in ms since the epoch; absent if unknown */
  last_active_at?: number
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** whether the user is online */
  status: 'online' | 'offline'
  /** id of the user */
  user: string
}

export interface RoomPresence {
  /** number of connections */
  connections: number
  /** full: online has all users; count: they are too many, or hidden */
  mode: 'full' | 'count'
  /** the users who are present; absent with mode count */
  online?: OnlineUser[]
  /** id of the room */
  room: string
  /** number of users */
  users: number
  /** version of the list; each change over MQTT has the next one */
  v: number
}

export interface PresentUsersPage {
  /** nodes that did not answer */
  missing?: string[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the users, by id */
  online: OnlineUser[]
}

export interface Profiles {
  /** users who do not exist or have no profile */
  missing: string[]
  /** users whose profiles did not fit into the answer; ask again for them */
  rest?: string[]
  /** the profiles, in the order of the request */
  users: Profile[]
}

export interface PushInfo {
  /** your unread messages and mentions that notify, over all rooms */
  badge: number
  /** providers of your namespace to which the node sends, for devices.push */
  providers: string[]
  /** service of each provider for phones: fcm, apns or apns-sandbox */
  services?: {
    [k: string]: string
  }
  /** applicationServerKey for Web Push, in base64url; absent if Web Push is off */
  vapid_key?: string
}

export interface PushSent {
  /** one element for each push token of the user */
  devices: PushOutcome[]
  /** id of the user */
  user: string
}

export interface ReactionsPage {
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the reactions, by user */
  reactions: ListedReaction[]
}

export interface ReadMark {
  /** a device has received all entries up to this seq */
  delivered: number
  /** id of the room */
  room: string
  /** your read mark: you have read all entries up to this seq */
  seq: number
  /** messages of others that you have not read */
  unread: number
}

export interface Token {
  /** the device of the login, if it named one */
  device?: string
  /** when the token expires, in ms since the epoch */
  expires_at: number
  /** secret with which POST /auth/renew returns a new token, without the password */
  renewal?: string
  /** when the secret expires if it is not used */
  renewal_expires_at?: number
  /** the token, for the header Authorization or as MQTT password */
  token: string
}

export interface ReportChange {
  /** false if there was nothing to change */
  changed: boolean
  /** id of the room */
  room: string
  /** seq of the message */
  seq: number
}

export interface ReportsPage {
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the reported messages, newest report first */
  reports: Report[]
}

export interface RetentionState {
  /** the namespace follows the configuration of the cluster */
  is_default: boolean
  /** what each room keeps now */
  rule: RetentionRule
  /** stricter rules that are not in force yet */
  waiting: WaitingRetention[]
}

export interface AvatarRemoved {}

export interface RoomInfo {
  /** the newest announcement, while it is stored */
  announcement?: Announcement
  /** you have archived the room */
  archived?: boolean
  /** JSON values by name */
  attributes?: {
    [k: string]: any
  }
  /** whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes */
  before_send?: 'off' | 'open' | 'closed'
  /** the rooms that have this one as their parent, oldest first */
  children?: string[]
  /** when it was created, in ms since the epoch */
  created_at: number
  /** seq of the oldest stored entry that you can read */
  first: number
  /** only owners, operators and admins write */
  frozen: boolean
  /** what guests may do in a public room */
  guest: 'none' | 'read' | 'write'
  /** seq of the newest entry */
  head: number
  /** you have hidden the room; a direct room is hidden until its next message */
  hidden?: boolean
  /** new members read nothing from before their joining; absent = they read everything */
  history?: 'joined'
  /** the room is on hold, so messages cannot be edited or deleted */
  hold?: boolean
  /** who reads and writes: any user, members, or two users */
  kind: 'public' | 'private' | 'direct'
  /** minimal time between two updates of a live value for a reader; 0 = every update */
  live_interval_ms: number
  /** the app's backend governs the room: members cannot invite, leave, or change it */
  managed?: boolean
  /** you have marked the room as unread, and your read mark has not moved since */
  marked_unread?: boolean
  /** the most characters of a message's text; absent = no limit */
  max_length?: number
  /** number of members */
  members: number
  /** who may mention all~; absent = all members */
  mention_all?: 'operators'
  /** unread messages that mention you, at most 100 */
  mentions?: number
  /** lowest user level that may write; absent = no limit */
  min_level?: number
  /** the reason for your mute, while its entry is stored */
  mute_reason?: string
  /** a moderator has forbidden you to write */
  muted?: boolean
  /** end of your mute, in ms since the epoch; absent = no end */
  muted_until?: number
  /** number of messages */
  n: number
  /** display name; empty for a direct room */
  name: string
  /** the room refuses uploads, and messages with files */
  no_files?: boolean
  /** a viewer cannot repeat a text within 30 s */
  no_repeats?: boolean
  /** which messages notify you now; absent = all */
  notify?: 'mentions' | 'none'
  /** which messages notify members without a choice of their own; absent = all up to 100 members, else mentions */
  notify_default?: 'all' | 'mentions' | 'none'
  /** your own choice of notify; absent = the default of the room */
  notify_own?: 'all' | 'mentions' | 'none'
  /** when notify_own ends, in ms since the epoch; absent = no end */
  notify_until?: number
  /** the room whose members, roles, mutes and bans this one has */
  parent?: string
  /** the other user of a direct room */
  peer?: Peer
  /** from room.create: the invited users become members only by room.join */
  pending?: boolean
  /** seq of each pinned message, the latest pin first */
  pinned: number[]
  /** when you pinned the room in your list, in ms since the epoch */
  pinned_at?: number
  /** a change of members appends no entry, and notifies nobody */
  quiet?: boolean
  /** your role; absent if you are not a member */
  role?: string
  /** id of the room */
  room: string
  /** minimal seconds between two messages of a member; 0 = off */
  slow_mode: number
  /** who may set state keys */
  state: 'members' | 'operators'
  /** minimal time between two updates of a state key for a reader; 0 = every update */
  state_interval_ms: number
  /** the first seq that you can read, if the room hides its history or you have cleared it */
  visible_from?: number
}

export interface RoomDeleted {
  /** a new room with the same id continues after this seq */
  head: number
  /** id of the room */
  room: string
}

export interface RoomHold {
  /** this call has changed that */
  changed: boolean
  /** the room is on hold */
  hold: boolean
  /** id of the room */
  room: string
}

export interface Membership {
  /** your role; absent after leaving */
  role?: string
  /** id of the room */
  room: string
  /** seq of the entry that records the change */
  seq: number
}

export interface ManagedMember {
  /** the user's display name in all rooms; needs the scope users */
  name?: string
  /** address of the user's picture in all rooms; needs the scope users */
  picture?: string
  /** operator or member; without it, a member keeps their role */
  role?: string
  /** if this call adds the member, the readable history is unread */
  unread?: boolean
  /** id of the user */
  user: string
}

export interface ManagedRoom {
  /** the newest announcement, while it is stored */
  announcement?: Announcement
  /** you have archived the room */
  archived?: boolean
  /** JSON values by name */
  attributes?: {
    [k: string]: any
  }
  /** listed users who are no members, because they are banned */
  banned?: string[]
  /** whether the before-send hook is asked, and the outcome if it does not answer; absent = as configured on the nodes */
  before_send?: 'off' | 'open' | 'closed'
  /** blocks between members of a private room */
  blocks?: MemberBlock[]
  /** this call has created or changed the room, or changed a name or picture */
  changed: boolean
  /** the rooms that have this one as their parent, oldest first */
  children?: string[]
  /** listed users whose name was shortened or cleaned */
  cleaned_names?: string[]
  /** this call has created the room */
  created: boolean
  /** when it was created, in ms since the epoch */
  created_at: number
  /** listed users whose picture was too long to use */
  dropped_pictures?: string[]
  /** some members of the parent are still being added */
  filling?: boolean
  /** seq of the oldest stored entry that you can read */
  first: number
  /** only owners, operators and admins write */
  frozen: boolean
  /** what guests may do in a public room */
  guest: 'none' | 'read' | 'write'
  /** seq of the newest entry */
  head: number
  /** you have hidden the room; a direct room is hidden until its next message */
  hidden?: boolean
  /** new members read nothing from before their joining; absent = they read everything */
  history?: 'joined'
  /** the room is on hold, so messages cannot be edited or deleted */
  hold?: boolean
  /** who reads and writes: any user, members, or two users */
  kind: 'public' | 'private' | 'direct'
  /** minimal time between two updates of a live value for a reader; 0 = every update */
  live_interval_ms: number
  /** the app's backend governs the room: members cannot invite, leave, or change it */
  managed?: boolean
  /** you have marked the room as unread, and your read mark has not moved since */
  marked_unread?: boolean
  /** the most characters of a message's text; absent = no limit */
  max_length?: number
  /** number of members */
  members: number
  /** who may mention all~; absent = all members */
  mention_all?: 'operators'
  /** unread messages that mention you, at most 100 */
  mentions?: number
  /** lowest user level that may write; absent = no limit */
  min_level?: number
  /** the reason for your mute, while its entry is stored */
  mute_reason?: string
  /** a moderator has forbidden you to write */
  muted?: boolean
  /** end of your mute, in ms since the epoch; absent = no end */
  muted_until?: number
  /** number of messages */
  n: number
  /** display name */
  name: string
  /** the room refuses uploads, and messages with files */
  no_files?: boolean
  /** a viewer cannot repeat a text within 30 s */
  no_repeats?: boolean
  /** which messages notify you now; absent = all */
  notify?: 'mentions' | 'none'
  /** which messages notify members without a choice of their own; absent = all up to 100 members, else mentions */
  notify_default?: 'all' | 'mentions' | 'none'
  /** your own choice of notify; absent = the default of the room */
  notify_own?: 'all' | 'mentions' | 'none'
  /** when notify_own ends, in ms since the epoch; absent = no end */
  notify_until?: number
  /** the room whose members, roles, mutes and bans this one has */
  parent?: string
  /** the other user of a direct room */
  peer?: Peer
  /** from room.create: the invited users become members only by room.join */
  pending?: boolean
  /** seq of each pinned message, the latest pin first */
  pinned: number[]
  /** when you pinned the room in your list, in ms since the epoch */
  pinned_at?: number
  /** a change of members appends no entry, and notifies nobody */
  quiet?: boolean
  /** your role; absent if you are not a member */
  role?: 'owner' | 'operator' | 'member'
  /** id of the room */
  room: string
  /** minimal seconds between two messages of a member; 0 = off */
  slow_mode: number
  /** who may set state keys */
  state: 'members' | 'operators'
  /** minimal time between two updates of a state key for a reader; 0 = every update */
  state_interval_ms: number
  /** the first seq that you can read, if the room hides its history or you have cleared it */
  visible_from?: number
}

export interface RoomsPage {
  /** unread of your rooms that notify of all messages, plus mentions of those that notify of mentions; only on the first page */
  badge?: number
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the rooms */
  rooms: ListedRoom[]
  /** unread messages of all your rooms; only on the first page */
  unread?: number
}

export interface Found {
  /** the messages in their present form, newest first */
  messages: Message[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
}

export interface Settings {
  /** all settings by name */
  settings: {
    [k: string]: any
  }
  /** version of the settings, for if_ver */
  ver: number
}

export interface SettingsSet {
  /** false if there was nothing to change */
  changed: boolean
  /** version of the settings, for if_ver */
  ver: number
}

export interface SignalSent {
  /** number of devices to which it was sent; 0 if the user hides their presence */
  devices: number
}

export interface StateValue {
  /** the value: any JSON */
  data?: any
  /** the key was deleted */
  deleted?: true
  /** data has bytes that are not UTF-8, in base64 */
  encoding?: 'base64'
  /** the user who set it */
  from: Sender
  /** the state key */
  key: string
  /** id of the room */
  room: string
  /** head of the room at that time */
  seq: number
  /** time in ms since the epoch */
  ts: number
  /** version of the value, for if_ver */
  ver: number
}

export interface StateSet {
  /** the state key */
  key: string
  /** id of the room */
  room: string
  /** head of the room at that time */
  seq: number
  /** time in ms since the epoch */
  ts: number
  /** version of the value, for if_ver */
  ver: number
}

export interface StreamState {
  /** absent while the stream is open */
  end?: 'done' | 'stopped' | 'interrupted'
  /** seq of the message that starts the stream */
  seq: number
  /** the text so far, or all of it; an API key needs the scope read for a user's text */
  text: string
  /** text has only its first 32 KiB, because a reply over MQTT has no space for all */
  truncated?: boolean
  /** time in ms since the epoch */
  ts: number
}

export interface Synced {
  /** some rooms have further entries; call again with the to of each room */
  more: boolean
  /** direct rooms first, then the others by id */
  rooms: (SyncedRoom | SyncRefusal)[]
}

export interface ThreadsPage {
  /** the first messages of the threads, newest reply first */
  messages: Message[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
}

export interface ThreadMark {
  /** all replies up to this seq have been read */
  read: number
  /** id of the room */
  room: string
  /** seq of the message that began the thread */
  thread: number
  /** later replies of others, among the newest 100 */
  unread: number
}

export interface UserDeleted {
  /** the user's messages are being changed; user.get shows an admin when that is done, and what was removed */
  deleting?: boolean
  /** what happens to the messages of the user */
  mode: 'anonymise' | 'erase'
  /** id of the user */
  user: string
}

export interface Profile {
  /** JSON values by name */
  attributes: {
    [k: string]: any
  }
  /** when it was created, in ms since the epoch */
  created_at?: number
  /** how the user was deleted; for admins */
  deleted?: 'anonymise' | 'erase'
  /** the deletion is not complete */
  deleting?: boolean
  /** the user cannot log in */
  disabled?: boolean
  /** display name */
  name?: string
  /** the user has a password */
  password?: boolean
  /** what the deletion has removed until now */
  removed?: UserRemoved
  /** when it was last changed, in ms since the epoch */
  updated_at?: number
  /** id of the user */
  user: string
}

export interface UsersPage {
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** the users */
  users: Profile[]
}

export interface WebhookList {
  /** the webhooks of the configuration */
  webhooks: WebhookInfo[]
}

export interface DeadPage {
  /** events that the receiver did not accept, oldest first */
  dead: DeadInfo[]
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: number
}

export interface Retried {
  /** name of the webhook */
  name: string
  /** number of events that are sent again */
  retried: number
}

export interface Self {
  /** the caller is an admin of the namespace */
  admin: boolean
  /** the caller may read everything in the namespace */
  auditor?: boolean
  /** when the login expires, in ms since the epoch; absent if it does not */
  expires_at?: number
  /** the caller is a guest */
  guest: boolean
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** the namespace of users and rooms */
  namespace: string
  /** the node that answered */
  node?: string
  /** id of the user */
  user: string
}

export interface ClientList {
  /** the connections, highest value first */
  clients: ClientRow[]
  /** nodes that did not answer */
  silent: string[]
}

export interface ClusterStatus {
  /** index of the newest log entry that the store has applied */
  applied: number
  /** absent without a continuous backup */
  backup?: BackupStatus
  /** the node that leads the cluster; empty without a leader */
  leader: string
  /** level of the formats and rules in use; madang cluster upgrade raises it */
  level: number
  /** the node that answered */
  node: string
  /** all nodes */
  nodes: ClusterNode[]
  /** what the node does in Raft */
  role: 'leader' | 'follower' | 'candidate' | 'replica' | 'shutdown'
  /** rooms, direct ones included; absent until they are counted */
  rooms?: number
  /** term of Raft */
  term: number
  /** users who have a profile or have logged in; absent until they are counted */
  users?: number
  /** users who are online on any node, each once */
  users_online: number
}

export interface AlertList {
  /** the oldest first */
  alerts: Alert[]
  /** nodes whose alerts are unknown: they do not answer */
  silent: string[]
}

export interface NamespaceState {
  /** when namespaces.put created it, in ms since the epoch */
  created_at?: number
  /** whether this cluster has its records */
  data: 'stored' | 'deleting' | 'deleted'
  /** the most bytes of all files; absent = no limit */
  max_file_bytes?: number
  /** the most users; absent = no limit */
  max_users?: number
  /** name of the namespace */
  namespace: string
  /** whether this cluster serves it */
  state: 'served' | 'paused' | 'moved' | 'deleted'
  /** nobody can log in to the namespace */
  suspended?: boolean
  /** when the pause ends, in ms since the epoch */
  until?: number
  /** of the cluster to which it has moved */
  urls?: string[]
  /** absent until the data of earlier releases is counted */
  usage?: TenantCounts
}

export interface NamespaceStates {
  /** index of the last log entry that this node has applied */
  applied: number
  /** id of this cluster */
  cluster?: string
  /** in byte order */
  namespaces: NamespaceState[]
}

export interface Owners {
  /** id of this cluster */
  cluster: string
  /** those in the configuration of this node */
  places: PlaceOwner[]
  /** deleted files whose objects wait in the bucket */
  postponed: number
}

export interface ClusterSeries {
  /** the nodes that answered, by name */
  nodes: NodeSeries[]
  /** nodes that did not answer */
  silent: string[]
  /** time between two points */
  step_seconds: number
}

export interface AlertTest {
  /** the node that sent the notice */
  node: string
  /** one for each configured channel */
  results: AlertResult[]
}

export interface Servers {
  /** available ways to log in */
  accounts: Accounts
  /** id of the data; a restore or move keeps it, and a copy has its own */
  lineage?: string
  /** the best one first */
  servers: Server[]
}

export interface GuestToken {
  /** the device of the login, if it named one */
  device?: string
  /** when the token expires, in ms since the epoch */
  expires_at: number
  /** secret with which POST /auth/renew returns a new token, without the password */
  renewal?: string
  /** when the secret expires if it is not used */
  renewal_expires_at?: number
  /** the token, for the header Authorization or as MQTT password */
  token: string
  /** id of the guest */
  user: string
}

export interface Health {
  /** the process answers */
  status: 'ok'
}

export interface ImportCheck {
  /** how the source, or else the user, was deleted */
  deleted?: 'anonymise' | 'erase'
  /** password.link accepts the name for an invitation */
  free: boolean
}

export interface ImportsPage {
  /** bytes of data that an imported message may have; 0 = no limit */
  max_message: number
  /** further pages follow */
  more: boolean
  /** pass this on to get the next page; absent on the last page */
  next?: string
  /** an import that exceeds it fails without accept_loss */
  retention?: ImportLimits
  /** in the order of their ids */
  rooms: ImportedSource[]
  /** free places of the namespace's max_users, if it has one */
  users_left?: number
}

export interface MessageDelivery {
  /** a sentence that explains the state */
  detail: string
  /** at most 100 connections and stored sessions, best state first */
  devices: DeviceDelivery[]
  /** nodes that did not answer */
  silent: string[]
  /** that of the first device, or why the user has none */
  state: string
}

export interface NamespaceSetInput {
  /** an invited user becomes a member only by room.join */
  accept_invitations?: boolean
  /** replaces the list; words that stay although a forbidden word matches within them */
  allowed_words?: string[]
  /** who may create public and private rooms */
  create_rooms?: 'all' | 'admins'
  /** seconds for edits and deletions; 0 = no limit */
  edit_window?: number
  /** which users user.search finds; none: only admins search */
  find_users?: 'all' | 'registered' | 'none'
  /** replaces the list; hosts with their subdomains, or * for all links */
  forbidden_links?: string[]
  /** replaces the list; * at an end matches the rest of a word */
  forbidden_words?: string[]
  /** the lowest role that may invite */
  invite?: 'operators' | 'members' | 'owners'
  /** what happens to a message with a forbidden word or link */
  on_forbidden?: 'refuse' | 'mask'
  /** replaces the list; users who may stream in rooms with a before-send hook */
  stream_writers?: string[]
  /** contacts: a new direct room needs mutual contacts */
  write_to_strangers?: 'all' | 'contacts'
}

export interface Tenant {
  /** this is the first namespaces.put for it */
  created: boolean
  /** when namespaces.put created it, in ms since the epoch */
  created_at?: number
  /** the most bytes of all files; absent = no limit */
  max_file_bytes?: number
  /** the most users; absent = no limit */
  max_users?: number
  /** name of the namespace */
  namespace: string
  /** nobody can log in to the namespace */
  suspended?: boolean
}

export interface TenantUsage {
  /** the last 24 months that had active users, oldest first */
  active_users: ActiveMonth[]
  /** open MQTT connections on all nodes */
  connections: number
  /** when namespaces.put created it, in ms since the epoch */
  created_at?: number
  /** bytes of the files and their thumbnails */
  file_bytes: number
  /** the most bytes of all files; absent = no limit */
  max_file_bytes?: number
  /** the most users; absent = no limit */
  max_users?: number
  /** bytes of all entries in rooms, as retention counts them */
  message_bytes: number
  /** stored messages; the stub of a deleted one counts too */
  messages: number
  /** name of the namespace */
  namespace: string
  /** rooms, direct ones included */
  rooms: number
  /** nodes that did not answer, whose connections are missing */
  silent?: string[]
  /** nobody can log in to the namespace */
  suspended?: boolean
  /** users who have a profile or have logged in, without deleted ones */
  users: number
}

export interface LinkedUser {
  /** user name for the login, with the namespace unless that is the default one */
  login: string
  /** display name */
  name?: string
  /** single sign-on cannot redeem the link; set by password.check */
  password_only?: boolean
  /** the link replaces a password */
  reset: boolean
}

export interface PublishProperties {
  /** ignored in chat: put it into data or meta */
  content_type?: string
  /** ignored in chat: put it into meta */
  correlation_data?: string
  /** seconds */
  message_expiry_interval?: number
  /** ignored in chat: the broker detects text itself */
  payload_format_indicator?: number
  /** ignored in chat: use reply_to for replies */
  response_topic?: string
  /** cid: a message that is sent again with the same id is stored once */
  user_properties?: {
    [k: string]: string
  }
}

export interface PublishAnswer {
  /** room and seq of the stored entry; empty if no room stores it, as for live values and plain topics */
  id: string
  /** result of a call (me/rpc/{method}), as an MQTT client gets it on me/reply */
  reply?: any
  /** number of the entry in the room */
  seq?: number
  /** ms since the epoch */
  ts?: number
}

export interface Recent {
  /** the response covers all deletions and edits after this seq */
  after: number
  /** the cheers of the last seconds */
  cheers?: Cheers[]
  /** the range of the newest mod.clear */
  cleared?: ClearedRange
  /** seqs of the messages to remove from the screen */
  deleted?: number[]
  /** seconds for a viewer to delete; absent = no limit */
  edit_window?: number
  /** a first page with a lower position may show text that has been erased */
  erased: number
  /** changes with pin and staff, which only the first page contains */
  extras: string
  /** retention has removed the messages before this seq */
  first: number
  /** only owners, operators and admins write */
  frozen?: boolean
  /** changes after a restore, and when the room is created again */
  generation: string
  /** seq of the newest entry */
  head: number
  /** the most characters of a message's text; absent = no limit */
  max_length?: number
  /** new and edited messages in their current form, oldest first */
  messages: Message[]
  /** lowest user level that may write; absent = no limit */
  min_level?: number
  /** a viewer cannot repeat a text within 30 s */
  no_repeats?: boolean
  /** the newest pinned message, unless it is larger than 8 KiB */
  pin?: any
  /** ms until the next poll */
  poll_ms: number
  /** rises with each write of the cluster; ignore a response with a lower one */
  position: number
  /** id of the room */
  room: string
  /** the share of the viewers who report and cheer, from 0 to 1 */
  share: number
  /** seq of the newest message that did not fit in the response */
  skipped?: number
  /** minimal seconds between two messages of a viewer */
  slow_mode?: number
  /** the low 16 bits of the FNV-1a hash of each moderator's id */
  staff?: number[]
  /** when the node built the response, in ms since the epoch */
  time: number
  /** connected users, plus an estimate of the viewers who poll */
  viewers: number
}

export interface RoomAccess {
  /** whether the user may read the room */
  read: AccessVerdict
  /** role of the member; absent for a user who is not a member */
  role?: 'owner' | 'operator' | 'member'
  /** whether the user may send a message to it */
  write: AccessVerdict
}

export interface ServiceKeys {
  /** in the order of the file */
  keys: ServiceKey[]
}

export interface DeskInfo {
  /** colour of the panel; empty if no admin has set one */
  color: string
  /** namespace of the desk */
  desk: string
  /** uploads are enabled */
  files: boolean
  /** first text of the panel; empty if no admin has set one */
  greeting: string
  /** the desk mails the answers that a visitor has missed */
  mail: boolean
  /** title of the panel; empty if no admin has set one */
  name: string
  /** it is within the office hours, and an operator on duty can be reached */
  open: boolean
  /** outside the office hours, their next start in ms since the epoch */
  opens_at?: number
  /** sites that may show the panel; the inbox links only their pages */
  origins?: string[]
  /** the desk's own texts, by language and key */
  texts?: {
    [k: string]: {
      [k: string]: any
    }
  }
}

export interface Unsubscribed {
  /** namespace of the desk */
  desk: string
}

export interface VisitorLogin {
  /** when the token expires, in ms since the epoch */
  expires_at: number
  /** the name in the identity */
  name?: string
  /** namespace of the desk */
  namespace: string
  /** id of the conversation */
  room: string
  /** the token, for the header Authorization or as MQTT password */
  token: string
  /** the visitor */
  user: string
}

export interface UserEventList {
  /** the events, newest first */
  events: UserEvent[]
  /** nodes that did not answer */
  silent: string[]
}

export interface Counted {
  /** false for an early repeat, and above the limit of an address */
  counted: boolean
}

export interface BlockedUser {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** time in ms since the epoch */
  ts: number
  /** id of the user */
  user: string
}

export interface Broadcast {
  /** the writer's id of the message; a message that is sent again with it is stored once */
  cid?: string
  /** of one writer's messages with the same key, only the newest counts */
  collapse_key?: string
  /** the content: any JSON; messages of type text have an object with text */
  data: any
  /** data has bytes that are not UTF-8, in base64 */
  encoding?: 'base64'
  /** the writer */
  from: Sender
  /** as the writer sent it; it has no effect on a message */
  if_ver?: number
  /**
   * users that the message names; all~ is the whole room
   *
   * @maxItems 50
   */
  mentions?: string[]
  /** JSON object of the app */
  meta?: any
  /** number of the message among the messages of the room; other entries have that of the message before them */
  n: number
  /** seq of the message to which this one replies */
  reply_to?: number
  /** number of the broadcast in its namespace */
  seq: number
  /** seq of the message that this entry changes */
  target?: number
  /** seq of the message that began the thread */
  thread?: number
  /** when the broker stored it, in ms since the epoch */
  ts: number
  /** seconds after which the message expires */
  ttl?: number
  /** text, edit, delete, reaction, system, or a type of your app */
  type: string
}

export interface ListedContact {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** pending: you have sent a request; requested: you have received one */
  status: 'pending' | 'requested' | 'mutual'
  /** time in ms since the epoch */
  ts: number
  /** id of the user */
  user: string
}

export interface Device {
  /** address of the client */
  address?: string
  /** other client ids that use the login of this device, such as tabs of a browser; at most 64 */
  clients?: string[]
  /** the device has a connection */
  connected: boolean
  /** this call came from the device */
  current?: boolean
  /** client id of the device */
  device: string
  /** the device has published keys */
  keys?: boolean
  /** when the device last sent something, in ms since the epoch */
  last_active?: number
  /** the node to which the device is connected */
  node?: string
  /** version of MQTT */
  protocol?: 'mqtt 3.1' | 'mqtt 3.1.1' | 'mqtt 5'
  /** push tokens of the device */
  push?: PushToken[]
  /** when the refresh token expires if it is not used, in ms since the epoch */
  renewal_expires_at?: number
  /** when the device connected, in ms since the epoch */
  since?: number
  /** the device has a session that outlives its connection */
  stored: boolean
  /** how the device is connected */
  transport?: 'tcp' | 'tls' | 'ws' | 'wss' | 'http' | 'https'
}

export interface FileLink {
  /** path of the preview; absent if the file has no preview */
  thumb?: string
  /** path of the content, on any node */
  url: string
}

export interface ListedFile {
  /** placeholder to show while the picture loads */
  blurhash?: string
  /** seconds of audio or video */
  duration?: number
  /** absent if the user was deleted */
  from?: Uploader
  /** pixels of the upright picture */
  height?: number
  /** id of the file */
  id: string
  /** name of the file, without a directory */
  name: string
  /** seq of the message */
  seq: number
  /** hash of the stored bytes, in hex */
  sha256: string
  /** bytes, as stored */
  size: number
  /** the file has a preview */
  thumb?: boolean
  /** time of the message, in ms since the epoch */
  ts: number
  /** media type, by the content */
  type: string
  /** pixels of the upright picture */
  width?: number
}

export interface UploadedFile {
  /** placeholder to show while the picture loads */
  blurhash?: string
  /** seconds of audio or video */
  duration?: number
  /** pixels of the upright picture */
  height?: number
  /** id of the file */
  id: string
  /** name of the file, without a directory */
  name: string
  /** hash of the stored bytes, in hex */
  sha256: string
  /** bytes, as stored */
  size: number
  /** the file has a preview */
  thumb?: boolean
  /** media type, by the content */
  type: string
  /** metadata_kept: the node cannot remove a location from this format; no_preview: it could not decode the picture or the poster */
  warnings?: ('metadata_kept' | 'no_preview')[]
  /** pixels of the upright picture */
  width?: number
}

/** An entry of a room's log: a message, or a change of one (edit, delete, reaction), or an event of the room (system). */
export interface Message {
  /** what your backend has attached; only in pages and searches */
  annotations?: {
    [k: string]: any
  }
  /** the replies in the thread of this message; only in the views chat and timeline, and in the list of threads */
  answers?: {
    /** number of replies */
    count: number
    /** the newest reply */
    last: {
      /** the writer */
      from: Sender
      /** seq of the reply */
      seq: number
      /** when the broker stored it, in ms since the epoch */
      ts: number
    }
    /** you have read the replies up to this seq; for members */
    read?: number
    /** replies of others after read, among the newest 100; for members */
    unread?: number
  }
  /** the writer's id of the message; a message that is sent again with it is stored once */
  cid?: string
  /** of one writer's messages with the same key, only the newest counts */
  collapse_key?: string
  /** the content: any JSON; messages of type text have an object with text */
  data: any
  /** the message was deleted; data is empty */
  deleted?: true
  /** the newest edit, whose content data has; only in pages and searches */
  edited?: {
    /** seq of the edit */
    seq: number
    /** when it was edited, in ms since the epoch */
    ts: number
  }
  /** data has bytes that are not UTF-8, in base64 */
  encoding?: 'base64'
  /** how a stream has ended */
  end?: 'done' | 'stopped' | 'interrupted'
  /**
   * the files of the message, as their uploads returned them
   *
   * @maxItems 10
   */
  files?: {
    /** blurred placeholder of the picture */
    blurhash?: string
    /** playing time in seconds */
    duration?: number
    /** height in pixels */
    height?: number
    /** id of the file in its room */
    id: string
    /** name that the uploader gave */
    name: string
    /** hash of the bytes, in hexadecimal digits */
    sha256: string
    /** number of bytes */
    size: number
    /** the file has a thumbnail */
    thumb?: true
    /** media type, found from the content */
    type: string
    /** width in pixels */
    width?: number
  }[]
  /** the writer */
  from: Sender
  /** as the writer sent it; it has no effect on a message */
  if_ver?: number
  /**
   * users that the message names; all~ is the whole room
   *
   * @maxItems 50
   */
  mentions?: string[]
  /** JSON object of the app */
  meta?: any
  /** emoji that you chose; only in pages and searches */
  mine?: string[]
  /** number of the message among the messages of the room; other entries have that of the message before them */
  n: number
  /** the message is a stream, whose text follows in an edit */
  open?: boolean
  /** how many users chose each emoji; only in pages and searches */
  reactions?: {
    [k: string]: number
  }
  /** number of replies; only in pages and searches */
  replies?: number
  /** seq of the message to which this one replies */
  reply_to?: number
  /** id of the room */
  room: string
  /** number of the entry in the room */
  seq: number
  /** the message is not unread, and has no preview and no push */
  silent?: boolean
  /** seq of the message that this entry changes */
  target?: number
  /** seq of the message that began the thread */
  thread?: number
  /** when the broker stored it, in ms since the epoch */
  ts: number
  /** seconds after which the message expires */
  ttl?: number
  /** text, edit, delete, reaction, system, or a type of your app */
  type: string
}

export interface Notice {
  /** the room or user that it is about */
  data: {
    at?: number
    by?: Sender
    event?: 'removed' | 'banned' | 'deleted' | 'added' | 'requested' | 'accepted' | 'withdrawn' | 'blocked' | 'unblocked' | 'restored'
    /** with restored: the first seq that was skipped */
    from?: number
    name?: string
    reason?: string
    role?: 'owner' | 'operator' | 'member' | 'guest' | 'admin' | 'service'
    room?: string
    status?: 'none' | 'pending' | 'requested' | 'mutual' | 'blocked'
    /** with restored: the last seq that was skipped */
    to?: number
    until?: number
    user?: string
  }
  /** count of the inbox's entries up to this one */
  n: number
  /** number of the entry in the inbox */
  seq: number
  /** time in ms since the epoch */
  ts: number
  /** what has happened */
  type: 'invited' | 'invitation' | 'removed' | 'role' | 'mentioned' | 'contact' | 'system'
  /** the owner of the inbox */
  user: string
}

export interface Invitation {
  /** the user who has invited you */
  by: Peer
  /** display name of the room */
  name: string
  /** id of the room */
  room: string
  /** time of the invitation, in ms since the epoch */
  ts: number
}

export interface ClaimedPackage {
  /** client id of the device */
  device: string
  /** other callers can get the same package */
  last_resort?: boolean
  /** absent if the device has none */
  package?: any
}

export interface DeviceKeys {
  /** client id of the device */
  device: string
  /** the public keys of the device, in the form that the app chose */
  keys: any
  /** when the keys were set, in ms since the epoch */
  set_at: number
}

export interface LastMessage {
  /** when the message expires, in ms since the epoch; absent without a ttl */
  expires_at?: number
  /** media type of its first file */
  file?: string
  /** the writer */
  from?: Sender
  /** number of the entry in the room */
  seq: number
  /** the first 80 characters */
  text?: string
  /** time in ms since the epoch */
  ts: number
  /** type of the message */
  type: string
}

export interface Peer {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** id of the user */
  user: string
}

export interface ListedMember {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** seq up to which a device of the member has received the room; in rooms whose members get receipts */
  delivered?: number
  /** when the membership began, in ms since the epoch */
  joined_at: number
  /** the attribute level of the user */
  level?: number
  /** when the mute of the member ends, in ms since the epoch; for owners, operators and admins */
  muted_until?: number
  /** display name */
  name?: string
  /** seq up to which the member has read; in rooms whose members get receipts */
  read?: number
  /** role of the member; absent for a user who is not a member */
  role: 'owner' | 'operator' | 'member'
  /** seq of the entry with which the membership began */
  since: number
  /** id of the user */
  user: string
}

export interface RefusedUser {
  /** the error code that a call for this user alone would get */
  code: string
  /** the cause, for people */
  detail: string
  /** name of the user */
  user: string
}

export interface Audited {
  /** the action */
  act:
    | 'freeze'
    | 'unfreeze'
    | 'slow'
    | 'mute'
    | 'unmute'
    | 'ban'
    | 'unban'
    | 'kick'
    | 'pin'
    | 'unpin'
    | 'announce'
    | 'role'
    | 'invite'
    | 'delete'
    | 'resolve'
    | 'hold'
    | 'release'
    | 'min_level'
    | 'no_repeats'
    | 'allow_repeats'
    | 'clear'
  /** with the act resolve: the decision about the reported message */
  action?: 'dismiss' | 'delete' | 'mute' | 'ban'
  /** the user who did it */
  by: string
  /** the action has deleted messages of this many seconds */
  delete_messages?: number
  /** with the act min_level: the lowest user level that may write */
  level?: number
  /** the reason that was given */
  reason?: string
  /** the role that was given */
  role?: 'owner' | 'operator' | 'member'
  /** duration that was given */
  seconds?: number
  /** number of the entry in the room */
  seq: number
  /** seq of the affected message */
  target?: number
  /** time in ms since the epoch */
  ts: number
  /** when it ends, in ms since the epoch; absent = no end */
  until?: number
  /** the affected user */
  user?: string
}

export interface RoomUser {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** end of the ban or mute, in ms since the epoch; absent = no end */
  until?: number
  /** id of the user */
  user: string
}

export interface OccupiedRoom {
  /** number of connections */
  connections: number
  /** who reads and writes: any user, members, or two users */
  kind: 'public' | 'private' | 'direct'
  /** display name */
  name: string
  /** id of the room */
  room: string
  /** number of users */
  users: number
}

export interface OnlineUser {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** number of connected devices */
  devices: number
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** id of the user */
  user: string
}

export interface PushOutcome {
  /** client id of the device */
  device: string
  /** service that wakes the device */
  provider: string
  /** why it was not sent and what to do, for people */
  reason?: string
  /** sent = the service accepted the push; dead = the token was removed; nothing is repeated */
  status: 'sent' | 'skipped' | 'dead' | 'retry' | 'suspended' | 'failed'
}

export interface ListedReaction {
  /** the attribute avatar or the claim picture, if it is a string of at most 1024 bytes */
  avatar?: string
  /** the reaction */
  emoji: string
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** id of the user */
  user: string
}

export interface Report {
  /** number of reports, with those of deleted users */
  count: number
  /** time of the first report, in ms since the epoch */
  first_at: number
  /** the writer */
  from: string
  /** time of the newest report, in ms since the epoch */
  last_at: number
  /** at most two later versions of the message that were reported too */
  later?: any[]
  /** the message as it was reported; absent after its writer was erased */
  message?: any
  /** message, later and reporters are left out, because they exceed the size of a page */
  omitted?: boolean
  /** number of reports by reason */
  reasons: {
    [k: string]: number
  }
  /** the newest 20 reports, newest first */
  reporters: Reporter[]
  /** the decision, if the status is resolved */
  resolution?: Resolution
  /** id of the room */
  room: string
  /** seq of the message */
  seq: number
  /** a new report opens a resolved message again */
  status: 'open' | 'resolved'
}

export interface RetentionRule {
  /** age of the oldest entry, with a unit, such as 365d; absent = no limit */
  age?: string
  /** size of all entries, with a unit, such as 1GB; absent = no limit */
  bytes?: string
  /** number of entries; absent = no limit */
  count?: number
}

export interface WaitingRetention {
  /** when the wait ends, in ms since the epoch */
  at: number
  /** to be deleted; a cluster admin sees the total for a default */
  entries: number
  /** for retention.confirm */
  id: number
  /** what each room will keep */
  rule: RetentionRule
  /** default: it comes from the configuration */
  scope: 'namespace' | 'default'
  /** with the scope default: the setting that has changed */
  setting?: string
}

export interface Announcement {
  /** the data of its system entry: event, and the content as announcement */
  data: any
  /** the writer */
  from?: Sender
  /** number of the entry in the room */
  seq: number
  /** time in ms since the epoch */
  ts: number
}

export interface MemberBlock {
  /** ids of the two members, in byte order */
  users: string[]
}

export interface Sender {
  /** The writer's picture, in a message of a public managed room. */
  avatar?: string
  /** the user was deleted, and user is deleted~ */
  deleted?: true
  /** client id with which it was sent */
  device?: string
  /** the attribute level of the user */
  level?: number
  /** display name */
  name?: string
  /** role of the writer in the room, for messages */
  role?: 'owner' | 'operator' | 'member' | 'guest' | 'admin' | 'service'
  /** id of the user */
  user: string
}

export interface SyncedRoom {
  /** seq of the oldest stored entry */
  first: number
  /** seq of the first missing entry */
  from: number
  /** some entries are no longer stored, or a restore removed them */
  gap: boolean
  /** to is the head of the room */
  live: boolean
  /** the missing entries, as MQTT delivers them */
  messages: Message[]
  /** id of the room */
  room: string
  /** you now have all entries up to this seq; if live is false, call again with it */
  to: number
}

export interface SyncRefusal {
  /** why you cannot read the room */
  error: Problem
  /** id of the room */
  room: string
}

export interface UserRemoved {
  /** when the deletion was complete, in ms since the epoch */
  done_at?: number
  /** the first 100 rooms on hold that the deletion waits for */
  held_rooms?: string[]
  /** messages that lost the user's name and, with erase, their content */
  messages: number
  /** memberships that ended */
  rooms: number
  /** the same for state keys */
  states: number
}

export interface WebhookInfo {
  /** dead letters, which can be sent again */
  dead: number
  /** dead letters that were removed for newer ones */
  dropped: number
  /** why the last attempt failed */
  error?: string
  /** events that wait to be sent */
  lag: number
  /** name of the webhook */
  name: string
  /** the receiver answered 410; the next reload of the configuration tries again */
  off?: boolean
  /** number of the last event that is done */
  place: number
}

export interface DeadInfo {
  /** when it became a dead letter, in ms since the epoch */
  at: number
  /** why the last attempt failed */
  error: string
  /** for an event without an entry */
  event?: 'created' | 'updated' | 'deleted' | 'reported' | 'unread'
  /** id of the event */
  id: number
  /** the namespace of users and rooms */
  namespace: string
  /** id of the room */
  room: string
  /** number of the entry in the room */
  seq?: number
  /** how often it was sent */
  tries: number
}

export interface ClientRow {
  /** address of the client */
  addr: string
  /** when it connected, in ms since the epoch */
  connected_at: number
  /** client id of the device */
  device: string
  /** its first 20 subscriptions in chat; only with q */
  filters?: string[]
  /** entries that wait because its window or socket is full */
  lag: number
  /** the listener that accepted it */
  listener: string
  /** name of the node */
  node: string
  /** version of MQTT */
  protocol: 'mqtt 3.1' | 'mqtt 3.1.1' | 'mqtt 5'
  /** bytes that wait for its socket */
  queued: number
  /** PUBLISH packets from the client */
  received: number
  /** its publishes that were refused */
  refused: number
  /** PUBLISH packets to the client */
  sent: number
  /** its packets that a rate limit delayed */
  throttled: number
  /** id of the user */
  user: string
}

export interface BackupStatus {
  /** newest time in ms whose base and log were read back intact */
  checked_until?: number
  /** time in ms up to which all changes are uploaded */
  complete_until?: number
  /** newest intact time in ms that madang verify restored */
  verified_moment?: number
}

export interface ClusterNode {
  /** cluster.bind of the node */
  address: string
  /** number of connections */
  connections: number
  /** cores in use, over 5 seconds */
  cpu?: number
  /** free space on the disk of node.data_dir */
  disk_free_bytes?: number
  /** size of that disk */
  disk_total_bytes?: number
  /** the node moves its clients to others */
  draining?: boolean
  /** checks of /readyz?leader that fail there: disk, leader */
  failed?: string[]
  /** files that the voter has found on no voter */
  files_lost?: number
  /** files that the voter has still to fetch from another */
  files_missing?: number
  /** raft entries that other nodes have applied and this one has not */
  lag?: number
  /** highest level that the node supports; absent for a node that is not up */
  level?: number
  /** memory of the process */
  memory_bytes?: number
  /** name of the node */
  node: string
  /** how much of the leader's store the node has received; only during a transfer */
  snapshot_percent?: number
  /** when the node started, in ms since the epoch */
  started_at?: number
  /** size of the store, without the log and uploaded files */
  store_bytes?: number
  /** the answering node had contact with it in the last seconds */
  up: boolean
  /** users with a connection to the node */
  users_online?: number
  /** absent for a node that is not up */
  version?: string
  /** the node has a vote */
  voter: boolean
  /** zone of the node */
  zone?: string
}

export interface Alert {
  /** kind of the fault */
  name: string
  /** the node that has the fault; empty for a fault of the whole cluster */
  node: string
  /** command that ends the fault or shows its cause */
  remedy: string
  /** start of the fault, in milliseconds since the epoch */
  since: number
  /** what is wrong and what to do */
  text: string
}

export interface TenantCounts {
  /** bytes of the files and their thumbnails */
  file_bytes: number
  /** bytes of all entries in rooms, as retention counts them */
  message_bytes: number
  /** stored messages; the stub of a deleted one counts too */
  messages: number
  /** rooms, direct ones included */
  rooms: number
  /** users who have a profile or have logged in, without deleted ones */
  users: number
}

export interface PlaceOwner {
  /** id of the cluster that may delete there */
  owner: string
  /** its key in the configuration */
  place: 'files.s3.url' | 'backup.url'
  /** why this cluster waits; absent if it is the owner */
  reason?: string
}

export interface NodeSeries {
  /** name of the node */
  node: string
  /** oldest first */
  points: SeriesPoint[]
}

export interface AlertResult {
  /** response of the receiver, or the error if it did not respond */
  answer: string
  /** the way to the receiver */
  channel: 'heartbeat' | 'mail' | 'webhook'
  /** the receiver accepted the notice */
  ok: boolean
}

export interface Accounts {
  /** public rooms can be read without a login */
  guest: boolean
  /** minimum characters of a new password */
  min_password_length?: number
  /** any: a name is enough; none: users have tokens of another service */
  password: 'any' | 'needed' | 'none'
  /** who can register */
  register: 'open' | 'token' | 'closed'
  /** single sign-on of the pages; only: no password form */
  sso?: 'offered' | 'only'
}

export interface Server {
  /** connections divided by limits.connections */
  load: number
  /** address for MQTT over TCP */
  mqtt?: string
  /** address for MQTT over TLS */
  mqtts?: string
  /** name of the node */
  node: string
  /** address for MQTT over WebSocket */
  ws?: string
  /** zone of the node */
  zone?: string
}

export interface ImportLimits {
  /** bytes that a room keeps; absent = all */
  bytes?: number
  /** entries that a room keeps; absent = all */
  entries?: number
  /** retention deletes entries before this time, in ms since the epoch */
  oldest?: number
}

export interface ImportedSource {
  /** an import has ended, so the room is open */
  done: boolean
  /** id of the newest imported message, in decimal */
  last_id: string
  /** id of the room */
  room: string
  /** only if the retention limits it */
  size?: RoomSize
  /** name of the room in the other system */
  source: string
}

export interface DeviceDelivery {
  /** a sentence that explains the state */
  detail: string
  /** client id of the device */
  device: string
  /** at most 20 of its subscriptions in chat, the matching ones first */
  filters: DeliveryFilter[]
  /** the node of its connection; absent if it is offline */
  node?: string
  /** such as acknowledged, waiting, no_filter or not_member */
  state: string
}

export interface ActiveMonth {
  /** in UTC, such as 2027-01 */
  month: string
  /** different users who were connected over MQTT */
  users: number
}

export interface Cheers {
  /** by the name of the cheer */
  counts: {
    [k: string]: number
  }
  /** the end of that second, in ms since the epoch */
  time: number
}

export interface ClearedRange {
  /** seq of the entry of the clear; the viewers' messages before it are deleted */
  seq: number
  /** messages before this time stay, in ms since the epoch */
  since: number
}

export interface AccessVerdict {
  /** no rule refuses it */
  allowed: boolean
  /** stable name of the error, for programs */
  code?: string
  /** the sentence that the user would get */
  detail?: string
  /** when the refusal ends, in ms since the epoch; absent if it has no known end */
  until?: number
}

export interface ServiceKey {
  /** the key acts as svc~NAME; several keys can have the same name */
  name: string
  /** namespace of the key; * = all */
  namespace: string
  /** what the key may do */
  scopes: string[]
}

export interface UserEvent {
  /** address of the client */
  addr?: string
  /** when it happened first, in ms since the epoch */
  at: number
  /** stable name of the error, for programs */
  code?: string
  /** how often it happened */
  count: number
  /** a sentence about this case */
  detail?: string
  /** client id of the device */
  device?: string
  /** name of the event, as in the log */
  event: string
  /** entries that waited for the client */
  lag?: number
  /** when it happened last, if it was repeated */
  last_at?: number
  /** configuration key of the limit that was reached */
  limit?: string
  /** the listener that accepted the connection */
  listener?: string
  /** name of the node */
  node: string
  /** publish, subscribe, will, or the name of a call */
  op?: string
  /** protocol of the connection */
  protocol?: 'mqtt 3.1' | 'mqtt 3.1.1' | 'mqtt 5'
  /** bytes that waited for its socket */
  queued?: number
  /** why the connection ended */
  reason?: string
  /** PUBLISH packets from the client */
  received?: number
  /** its publishes that were refused */
  refused?: number
  /** the connection continues a stored session */
  resumed?: boolean
  /** id of the room */
  room?: string
  /** how long the connection or the condition lasted */
  seconds?: number
  /** PUBLISH packets to the client */
  sent?: number
  /** its packets that a rate limit delayed */
  throttled?: number
  /** topic or filter of the request */
  topic?: string
}

export interface PushToken {
  /** service that wakes the device */
  provider: string
  /** when the token was set, in ms since the epoch */
  set_at: number
  /** the token; only its own user sees it */
  token?: string
}

export interface Uploader {
  /** id of the user */
  user: string
}

export interface Reporter {
  /** time of the report, in ms since the epoch */
  at: number
  /** what is wrong with the message */
  reason: 'spam' | 'abuse' | 'sexual' | 'violence' | 'other'
  /** details that the user gave */
  text?: string
  /** id of the user */
  user: string
}

export interface Resolution {
  /** what the moderator has done */
  action: 'dismiss' | 'delete' | 'mute' | 'ban'
  /** time of the decision, in ms since the epoch */
  at: number
  /** the user who did it */
  by: string
  /** the moderator's note */
  note?: string
}

export interface Problem {
  /** stable name of the error, for programs */
  code:
    | 'internal'
    | 'unauthenticated'
    | 'token_expired'
    | 'guest_read_only'
    | 'not_member'
    | 'muted'
    | 'banned'
    | 'room_frozen'
    | 'slow_mode'
    | 'rate_limited'
    | 'too_large'
    | 'bad_payload'
    | 'cid_conflict'
    | 'conflict'
    | 'not_found'
    | 'forbidden'
    | 'unsupported'
    | 'limit'
    | 'token_expiring'
    | 'filtered'
    | 'no_quorum'
    | 'storage_full'
    | 'outcome_unknown'
    | 'moved'
    | 'level_too_low'
    | 'repeated'
    | 'suspended'
  /** explanation of this occurrence */
  detail?: string
  /** with moved: the URL of the cluster that serves the namespace */
  location?: string
  /** with banned: the reason that the moderator has given */
  reason?: string
  /** seconds after which the same request may succeed */
  retry_after?: number
  /** with unauthenticated: somebody has ended the login or the user */
  revoked?: boolean
  /** the HTTP status */
  status: number
  /** what the code means */
  title: string
  /** urn:madang:problem: and the code */
  type: string
  [k: string]: any
}

export interface SeriesPoint {
  /** end of the step, in ms since the epoch; a multiple of the step */
  at: number
  /** number of connections */
  connections: number
  /** cores in use */
  cpu: number
  /** memory of the process */
  memory_bytes: number
  /** messages per second that came through the node and were stored */
  messages: number
  /** seconds from a PUBLISH to its acknowledgement, 99th percentile; 0 without publishes */
  publish_p99: number
  /** refused logins and requests per second */
  refusals: number
  /** users with a connection to the node */
  users: number
}

export interface RoomSize {
  /** their size */
  bytes?: number
  /** stored entries of the room */
  entries?: number
}

export interface DeliveryFilter {
  /** the topic filter */
  filter: string
  /** it matches the topic of the message */
  matches: boolean
  /** the granted QoS */
  qos: number
}
