// Messages, and the views that show them.

import type { Events, Problem, User } from './base.js'
import type { Attachment, MessageFile } from './files.js'

/** WriterRole is a role in the room, or the kind of a writer who needs none. */
export type WriterRole = 'owner' | 'operator' | 'member' | 'guest' | 'admin' | 'service'

/** Message is never modified. A change replaces the object. */
export interface Message {
  /** The key of its row. It stays the same when the message gets its seq. */
  readonly key: string
  readonly room: string
  /** Missing until the broker has stored the message. */
  readonly seq: number | undefined
  readonly status: 'waiting' | 'sent' | 'refused'
  readonly problem: Problem | undefined
  readonly from: User
  /** The broker records the writer's role and level when it stores the message. So draw badges from these, never from a name. */
  readonly role?: WriterRole
  readonly level?: number
  readonly at: number
  readonly type: string
  /** { text } for the type text, also if it was sent as plain text. {} for a deleted message, and for files without a caption. */
  readonly data: any
  /** Set if the writer has sent bytes that are not UTF-8. Then data, or its text, has them in base64. */
  readonly encoding?: 'base64'
  readonly files: readonly MessageFile[]
  readonly meta: Readonly<Record<string, any>> | undefined
  /** What the app's backend has attached, such as a link preview. Users cannot write it, and an edit drops it. */
  readonly annotations?: Readonly<Record<string, unknown>>
  /** Set for the type system, which only the timeline has. */
  readonly event: RoomEvent | undefined
  readonly silent?: true
  /** Set for a message that grows or has grown. While it is open, data has the text so far. */
  readonly stream?: 'open' | 'done' | 'stopped' | 'interrupted'
  readonly edited: boolean
  readonly deleted: boolean
  /** When a message with a ttl leaves all views. */
  readonly expiresAt: number | undefined
  readonly replyTo: number | undefined
  readonly replies: number
  /** The seq of the first message of the thread in which this is an answer. */
  readonly thread: number | undefined
  /** Set if this is the first message of a thread. */
  readonly answers: Answers | undefined
  /** The ids of the mentioned users. all~ stands for the whole room. */
  readonly mentions: readonly string[]
  readonly reactions: readonly { emoji: string; count: number; mine: boolean }[]
  /** Receipts exist in rooms of at most 100 members. They leave out the writer, the user, and later members who have not read on. */
  readonly deliveredTo: readonly User[]
  readonly readBy: readonly User[]
  /** How many members have not read the message, without those who joined after it and did not get it as unread. Missing without receipts. */
  readonly unreadCount: number | undefined
  /** The members whom unreadCount counts. */
  readonly unreadBy: readonly User[]
}

export interface Answers {
  readonly count: number
  readonly last: { readonly seq: number; readonly at: number; readonly from: User }
  readonly unread: number
  readonly readUntil: number
}

/** RoomEvent is what has happened in a room. The message's "from" did it. Newer brokers may add types. */
export interface RoomEvent {
  readonly type:
    | 'joined' | 'left' | 'invited' | 'removed' | 'banned' | 'unbanned' | 'muted' | 'unmuted' | 'role'
    | 'frozen' | 'unfrozen' | 'slow' | 'pinned' | 'unpinned' | 'announced' | 'min_level' | 'no_repeats' | 'cleared'
    | (string & {})
  /** The user whom it concerns. */
  readonly user: User | undefined
  /** The text of an announcement. */
  readonly text: string | undefined
  readonly reason: string | undefined
  readonly role: string | undefined
  /** The end of a mute or ban, if it has one. */
  readonly until: number | undefined
  /** The new time of the slow mode. */
  readonly seconds: number | undefined
  /** The seq of the message that was pinned or unpinned. */
  readonly target: number | undefined
}

export interface Draft {
  data: unknown
  type?: string
  cid?: string
  replyTo?: number
  thread?: number
  /** Shows an answer of a thread in the timeline too. */
  inRoom?: boolean
  mentions?: string[]
  /** Up to 4 KiB of JSON for the app. */
  meta?: Record<string, unknown>
  /** Seconds after which the message expires. */
  ttl?: number
  /** For programs: the message is not unread, and has no preview and no push. */
  silent?: boolean
  /** Up to 10 files. The message is sent when they are uploaded; later messages without files wait up to 10 s for that. */
  files?: readonly (Blob | Attachment)[]
}

/** TextDraft is a draft whose data is { text }. With files the text is their caption, and may be missing. */
export interface TextDraft extends Omit<Draft, 'data'> {
  text?: string
}

/** StreamSource has the strings of a message that grows. A function gets a signal, which aborts when the message ends. */
export type StreamSource = Iterable<string> | AsyncIterable<string> | ((signal: AbortSignal) => AsyncIterable<string>)

export type StreamOptions = Pick<Draft, 'cid' | 'replyTo' | 'thread' | 'mentions' | 'meta' | 'ttl'>

/** WriterOptions adds the options that are no part of the message. */
export interface WriterOptions extends StreamOptions {
  /** Seconds that the source may take for one string. After them the stream fails. Default: 600. */
  maxSilence?: number
}

/** EditOptions has what an edit replaces beside the data. A missing field stays as it is. */
export interface EditOptions {
  mentions?: string[]
  meta?: Record<string, unknown>
}

export interface Hold {
  opened: Promise<void>
  release: () => void
}

/** Feed is a view of a room's messages. While any of its views is open, a room has its people, typing and values. */
export interface Feed extends Events<{ change: void }> {
  /** The loaded part, with edits and reactions applied. Unsent messages come last. */
  readonly messages: readonly Message[]
  readonly hasOlder: boolean
  readonly hasNewer: boolean
  /** The user has lost access while the view is open, as after a ban. The next hold asks the node again. */
  readonly denied?: boolean
  /**
   * open loads the newest messages, or those around a seq, and follows the room until close. Without a connection it waits.
   * Meanwhile a view that was closed in the last ten minutes shows its earlier messages. With saved messages it returns at once.
   */
  open(around?: number): Promise<void>
  older(): Promise<void>
  newer(): Promise<void>
  close(): void
  /** hold opens the view for one of several components. The last release closes it. */
  hold(): Hold
  /**
   * keepPlace keeps the messages around a seq loaded and current, until the returned function is called. Use it while the user
   * has scrolled up. A full view then takes no new messages and sets hasNewer; open returns to the present.
   * An app's own feed may leave it out.
   */
  keepPlace?(seq: number): () => void
}

/** RoomFeed is a feed of the library, which always has keepPlace. */
export interface RoomFeed extends Feed {
  keepPlace(seq: number): () => void
}

/** Thread is a view of the answers to one message. Use the room to edit, delete and react. */
export interface Thread extends RoomFeed {
  readonly seq: number
  /** The first message, while the thread is open and the message can be read. */
  readonly root: Message | undefined
  readonly unread: number
  readonly readUntil: number
  send(message: string | Draft | TextDraft): Message
  post(message: string | Draft | TextDraft): Promise<Message>
  /** markRead marks the answers up to a seq as read, by default all. */
  markRead(seq?: number): void
}
