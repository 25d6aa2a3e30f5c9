// Rooms, their members and their moderation.

import type { Events, List, User } from './base.js'
import type { DiskFile, FileLink, LinkListener, RoomFile } from './files.js'
import type { Draft, EditOptions, Hold, Message, RoomFeed, StreamOptions, StreamSource, TextDraft, Thread, WriterOptions } from './messages.js'

export type Notify = 'all' | 'mentions' | 'none'
export type Role = 'owner' | 'operator' | 'member'

/** cheer has the new cheers of the last second by their names, while the room is open. */
export interface Room extends Events<{ change: void; cheer: Readonly<Record<string, number>>; revised: number }> {
  readonly id: string
  /** The name of a direct room is that of the other user. A managed room keeps its own name, if it has one. */
  readonly name: string
  readonly kind: 'public' | 'private' | 'direct' | undefined
  /** The app's backend sets the members, name and attributes of a managed room. */
  readonly managed: boolean
  /** The id of the room whose members, roles, mutes and bans this one has. The methods that change them act on that room. */
  readonly parent: string | undefined
  /** Who may mention the whole room with all~. */
  readonly mentionAll: 'members' | 'operators'
  /** The other user of a direct room, or of a managed room with two members. In the user's room with themselves it is the user. */
  readonly peer: User | undefined
  /** The other user of a direct room was deleted, so the room accepts no more messages. */
  readonly peerDeleted: boolean
  /** The user has lost access while a view is open, as after a ban, so the view has no stored messages. */
  readonly denied: boolean
  /** Viewers know it while a view is open. For members it follows others who join or leave while a view is open. */
  readonly members: number | undefined
  /** What the owners have set, such as a topic. */
  readonly attributes: Readonly<Record<string, any>>

  // The user's row in the list of rooms. It is current while the room is closed too.
  readonly role: string | undefined
  /** file is the type of the message's first file, such as image/jpeg. */
  readonly last: { from: User; text: string; at: number; type: string | undefined; file?: string } | undefined
  readonly unread: number
  /** The number of unread mentions of the user. */
  readonly mentions: number
  /** The line "new messages" goes below this seq. */
  readonly readUntil: number
  readonly markedUnread: boolean
  /** The room's share of chat.badge. */
  readonly badge: number
  /** The level that applies now, the user's own choice, and the end of that choice. */
  readonly notify: Notify
  readonly notifyOwn: Notify | undefined
  readonly notifyUntil: number | undefined
  readonly pinnedAt: number | undefined
  readonly archived: boolean
  readonly hidden: boolean
  /** Whether a moderator has forbidden the user to write, and until when. Viewers know it while a view is open. */
  readonly muted: boolean
  readonly mutedUntil: number | undefined
  readonly muteReason: string | undefined
  /** The first seq that the user can read, if earlier ones are hidden or cleared. */
  readonly visibleFrom: number | undefined
  /** Only moderators can write in a frozen room. Viewers know it while a view is open. */
  readonly frozen: boolean
  /** An admin has put the room on hold, so nobody can edit or delete its messages, or delete the room. */
  readonly onHold: boolean
  /** The most characters that the text of a message can have, if the room limits them. */
  readonly maxLength: number | undefined
  readonly allowsFiles: boolean

  // These are current while a view of the room is open.
  readonly slowMode: number
  /** The lowest user level that may write. 0 means no limit. */
  readonly minLevel: number
  /** True if a viewer cannot repeat a text within 30 s. */
  readonly noRepeats: boolean
  readonly pinned: readonly number[]
  readonly guests: 'none' | 'read' | 'write' | undefined
  readonly history: 'all' | 'joined'
  readonly notifyDefault: Notify | undefined
  readonly announcement: Announcement | undefined
  readonly online: number
  /** The number of users and guests who watch the room. */
  readonly viewers: number
  /** Missing above 100 users online. */
  readonly people: readonly User[] | undefined
  readonly typing: readonly User[]
  readonly state: ReadonlyMap<string, Value>
  /** By "name/user". */
  readonly live: ReadonlyMap<string, Value>

  // The room itself is a Feed of all messages, with the answers of threads and without events.
  readonly messages: readonly Message[]
  readonly hasOlder: boolean
  readonly hasNewer: boolean
  open(around?: number): Promise<void>
  older(): Promise<void>
  newer(): Promise<void>
  close(): void
  hold(): Hold
  keepPlace(seq: number): () => void

  /** Messages, events and announcements, without the answers of threads. Open it instead of the room. */
  readonly timeline: RoomFeed
  /** thread returns the view of the answers to the message with this seq. */
  thread(seq: number): Thread
  /** The first messages of threads. The thread with the newest answer comes first. */
  readonly threads: List<Message>
  /**
   * message returns one message that may not be loaded, such as a pinned or quoted one.
   * While a view is open, the event revised has the seq of each message that is edited or deleted.
   */
  message(seq: number): Promise<Message | undefined>
  whoReacted(message: Message, emoji?: string): List<{ readonly user: User; readonly emoji: string }>

  /** The files of the room's messages, newest first. */
  readonly files: List<RoomFile>
  /** link returns the addresses of a file. They last for at least an hour. */
  link(file: string): Promise<FileLink>
  /** followLink reports the addresses of a file, and new ones before they end. It returns a function that stops. */
  followLink(file: string, listener: LinkListener): () => void

  send(message: string | Draft | TextDraft): Message
  /** post is a send that waits until the message is stored. It fails if the message is refused. */
  post(message: string | Draft | TextDraft): Promise<Message>
  /** stream sends a message that grows with each string, and returns it after its end. */
  stream(source: StreamSource, options?: StreamOptions | WriterOptions): Promise<Message>
  /** stopStream ends a message that grows. Its writer, its asker and moderators may do that. */
  stopStream(message: Message): Promise<void>
  edit(message: Message, data: unknown, options?: EditOptions): void
  delete(message: Message): void
  react(message: Message, emoji: string, on: boolean): void
  /** Reports a message of another user to the moderators. Its writer does not learn of that. */
  report(seq: number, reason: ReportReason, text?: string): Promise<void>
  /** retry sends a refused message again. */
  retry(message: Message): void
  /** discard removes a refused or waiting message. A message that has already reached the broker returns as sent. */
  discard(message: Message): void
  /** Call startTyping at each key press. */
  startTyping(): void
  /** The data undefined deletes the key. */
  setState(key: string, data: unknown, ifVersion?: number): Promise<Value>
  /** setLive and cheer return false while offline. Nothing is sent later. */
  setLive(name: string, data: unknown): boolean
  cheer(name: string): boolean

  /** markRead also ends markedUnread. With threads it ends the mentions in threads too; that is the default unless the timeline is open. */
  markRead(seq?: number, options?: { threads?: boolean }): void
  markUnread(): Promise<void>
  /** setNotify sets the user's own level, for some seconds or without an end. */
  setNotify(level: Notify | 'default', seconds?: number): Promise<void>
  /** arrange pins, archives or hides the room in the user's own list. */
  arrange(change: { pinned?: boolean; archived?: boolean; hidden?: boolean }): Promise<void>
  /** clear hides the history up to a seq from this user alone, by default all of it. */
  clear(seq?: number): Promise<void>

  readonly memberList: List<Member>
  /** findMembers lists the members with this text in their id or name. */
  findMembers(text: string): List<Member>
  /** join also accepts an invitation. */
  join(): Promise<void>
  leave(): Promise<void>
  invite(user: string): Promise<void>

  /** update and destroy are for owners. destroy deletes the room for all members. */
  update(change: RoomChange): Promise<void>
  destroy(): Promise<void>
  /** setAvatar sets the attribute picture to a path on the node. null removes it. */
  setAvatar(picture: Blob | DiskFile | null): Promise<void>
  readonly moderation: Moderation
}

export interface RoomChange {
  name?: string
  kind?: 'public' | 'private'
  /** Changes the named attributes. null removes one. */
  attributes?: Record<string, unknown>
  guests?: 'none' | 'read' | 'write'
  history?: 'all' | 'joined'
  notifyDefault?: Notify | 'default'
  /** 0 removes the limit. */
  maxLength?: number
  allowsFiles?: boolean
}

export interface Announcement {
  readonly seq: number
  readonly at: number
  readonly from: User
  readonly text: string | undefined
  /** What the moderator sent: { text }, or any JSON. */
  readonly data: any
}

export interface Value {
  data: any
  from: User
  at: number
  version?: number
}

export interface Member {
  readonly user: User
  readonly role: Role
  readonly joinedAt: number
  readonly muted: boolean
}

/** Restricted is a banned or muted user. */
export interface Restricted {
  readonly user: User
  /** Missing if there is no end. */
  readonly until: number | undefined
}

export interface Restriction {
  /** Default: until it is lifted. */
  seconds?: number
  reason?: string
  /** Also deletes what the user has written in the room in so many seconds, at most seven days. */
  deleteMessages?: number
}

export interface AuditRecord {
  readonly at: number
  readonly by: User
  readonly act: string
  readonly user: User | undefined
  readonly reason: string | undefined
}

/** Moderation has the actions of owners, operators and admins. docs/features/moderation.md describes them. */
export interface Moderation {
  readonly bans: List<Restricted>
  readonly mutes: List<Restricted>
  /** The users who have not answered their invitation. kick withdraws it. The invitations of others show after a reload. */
  readonly invited: List<User>
  /** Newest first. */
  readonly audit: List<AuditRecord>
  ban(user: string, restriction?: Restriction): Promise<void>
  unban(user: string): Promise<void>
  mute(user: string, restriction?: Restriction): Promise<void>
  unmute(user: string): Promise<void>
  kick(user: string, reason?: string): Promise<void>
  setRole(user: string, role: Role): Promise<void>
  freeze(on: boolean): Promise<void>
  /** 0 ends the slow mode. */
  setSlowMode(seconds: number): Promise<void>
  /** 0 lets everybody write. */
  setMinLevel(level: number): Promise<void>
  setNoRepeats(on: boolean): Promise<void>
  /** clear deletes the viewers' messages of the last seconds in a public room. Default: 300. */
  clear(seconds?: number): Promise<void>
  pin(seq: number, on: boolean): Promise<void>
  announce(text: string): Promise<void>
  deleteMessage(seq: number, reason?: string): Promise<void>
}

/** ReportReason says what is wrong with a reported message. */
export type ReportReason = 'spam' | 'abuse' | 'sexual' | 'violence' | 'other'
