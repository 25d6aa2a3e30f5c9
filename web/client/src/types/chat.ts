// The object that connect returns.

import type { CallArguments, CallName, CallResult } from '../api/call.js'
import type {
  Blocks, Broadcast, Broadcasts, Contacts, Devices, Inbox, Invitations, Local, Notice, Person, ProfileChange, Rules, Settings, Signal,
} from './account.js'
import type { Events, List, Problem, User } from './base.js'
import type { DiskFile, FileLimits } from './files.js'
import type { Message } from './messages.js'
import type { Push } from './push.js'
import type { Room } from './room.js'

/**
 * The event problem reports a refused login, reaction or live value, an error of a bot's handler, a failed write to the
 * storage, or why the first connection failed. Refused messages have their own problem.
 * Signals and broadcasts are events only while the chat is connected.
 */
export interface Chat extends Events<{ change: void; notice: Notice; problem: Problem; signal: Signal; broadcast: Broadcast }> {
  readonly status: 'connecting' | 'online' | 'offline' | 'logged-out'
  /** True from pause until resume. The status of a paused chat is "offline" once its connection has ended. */
  readonly paused: boolean
  /**
   * True while the connected node is behind its cluster: new messages may be missing, and sent ones wait.
   * The chat changes to a healthy node as soon as there is one.
   */
  readonly behind: boolean
  /** True while the chat is offline because a busy node has turned it away. It tries again by itself, and loses nothing. */
  readonly busy: boolean
  /** True while the chat is offline because the operator has suspended its namespace. It keeps retrying, and loses nothing. */
  readonly suspended: boolean
  /** True while the token callback has failed and has not yet returned any login. The chat keeps retrying. */
  readonly loginFailed?: boolean
  /** The address of the node that has answered last. Use it for requests of your own, and for the paths of avatars. */
  readonly url: string
  readonly me: User
  /** It rises when another user takes over the chat. Use it as the key of your screens, so that they drop the last user's state. */
  readonly userChanges: number
  /** True in a page that the browser has restored, until login has named the user again. Show nothing of the chat meanwhile. */
  readonly verifying: boolean
  /** The joined rooms, newest message first. Archived and hidden rooms are among them. */
  readonly rooms: readonly Room[]
  readonly unread: number
  /** The number for the app's icon. It respects the level of notifications of each room. */
  readonly badge: number
  /** The number of waiting and refused messages in all tabs. forget deletes them, so ask the user first. */
  readonly unsent: number
  /** The rooms with refused messages of the user. After a ban or a removal, such a room is missing from rooms. */
  readonly refusedRooms: readonly Room[]

  /** now returns the broker's time in ms. Compare the broker's times with it, since a device's clock can be wrong by hours. */
  now(): number

  /** room returns any room. Reading a public room needs no membership. */
  room(id: string): Room
  /** The id of a direct room is final when "me" is known. direct(me.id) is the user's room with themselves. */
  direct(user: string): Room
  create(
    id: string,
    settings: { kind: 'public' | 'private'; name?: string; members?: string[]; attributes?: Record<string, unknown> },
  ): Promise<Room>

  /** find and findRooms list public rooms, search and findMessages the newest messages. A List loads its pages on request. */
  find(name: string): AsyncIterable<{ id: string; name: string; members: number }>
  findRooms(name: string): List<FoundRoom>
  search(words: string, where?: { room?: string; from?: string }): AsyncIterable<Message>
  findMessages(words: string, where?: { room?: string; from?: string }): List<Message>
  /** findUsers lists the users with this text in their id or name. */
  findUsers(text: string): List<User>
  user(id: string): Person
  setProfile(change: ProfileChange): Promise<void>
  /** setAvatar uploads a picture, and sets me.avatar to its path on the node. null removes it. */
  setAvatar(picture: Blob | DiskFile | null): Promise<void>
  /** fileLimits says whether the user can send files. It also loads the code for uploads, which a page without a network cannot do. */
  fileLimits(): Promise<FileLimits>
  /** signal sends data to one connected device of a user, or to all of them. */
  signal(user: string, data: unknown, device?: string): Promise<void>

  readonly contacts: Contacts
  readonly blocks: Blocks
  readonly settings: Settings
  readonly devices: Devices
  readonly push: Push
  readonly invitations: Invitations
  readonly broadcasts: Broadcasts
  readonly rules: Rules
  readonly inbox: Inbox
  /** notices returns the inbox, newest first. */
  notices(): AsyncIterable<Notice>

  /** handle passes the messages of all joined rooms to a bot. */
  handle(work: (message: Message, room: Room) => Promise<void>, options?: HandleOptions): () => void
  /** call makes any call of docs/reference/calls.md. TypedChat checks its params and result. */
  call<T = any>(method: string, params?: object): Promise<T>
  /** reconnect tries now instead of after its pause, unless the node is busy. It checks an open connection. */
  reconnect(): void
  /**
   * pause finishes running uploads, sends the read marks and unsent messages over an open connection, and then disconnects.
   * It returns when the connection has ended. Until resume, the chat neither connects nor renews its token.
   */
  pause(): Promise<void>
  /** resume connects at once, or checks the open connection. Call it also when the device changes its network. */
  resume(): void
  /** close first sends what is waiting, for up to 5 s. */
  close(): Promise<void>

  readonly local: Local
  /** forget closes the chat at once, ends Web Push and removes all that the storage has for this user. Call it at a logout; a revoked login needs no call. */
  forget(): Promise<void>
}

/** TypedChat is a Chat whose calls have the types of their params and results: const chat: TypedChat = connect(…). */
export interface TypedChat extends Chat {
  call<Name extends CallName>(method: Name, ...params: CallArguments<Name>): Promise<CallResult<Name>>
  /** A call that this library does not know, such as one of a newer node, is not checked. */
  call<T = any, Name extends string = string>(method: Name extends CallName ? never : Name, params?: object): Promise<T>
}

export interface HandleOptions {
  /** The number of messages, each of another room, on which the bot works at the same time. Default: no limit. */
  concurrency?: number
  /** How often the bot gets a message at which it fails. Default: no limit. */
  tries?: number
  /** Seconds before the second try. Each further pause is twice as long, up to 30 s. Default: 1. */
  retryDelay?: number
  /** Called after the last try, and after a stream that the broker has refused. It can notify the asker. */
  onFailure?: (message: Message, room: Room, error: unknown) => unknown
  /** The bot does not get a stream that ends a chain of this many streams, each a reply to the one before. Default: 4. */
  maxChain?: number
}

export interface FoundRoom {
  readonly id: string
  readonly name: string
  readonly members: number
  readonly attributes: Readonly<Record<string, any>>
}
