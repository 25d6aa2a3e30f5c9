// What the library gives to a page. README.md explains it with examples. login.ts has logIn, renew, register, accounts and logOut.
import type { CallArguments, CallName, CallResult, LooseParams } from './api/call.js'

export interface Login { user: string; token: string; expires_at: number; renewal?: string }
export interface Accounts {
  password: "any" | "needed" | "none"           // any: a name is enough; none: users have tokens of another service
  register: "open" | "token" | "closed"; guest: boolean
}
export interface Options {
  url?: string                                  // http(s) address of the broker; default: the page's origin
  login?: (last?: Login) => Promise<Login | null> // called again a minute before the token ends, then with last; null: guest
  mqtt?: Client                                 // a connected MQTT.js client, instead of url and login
  namespace?: string                            // of guests and of a client that was handed in; default: chat
  storage?: Storage                             // outbox, drafts, bot positions; default localStorage, else memory
}
export interface Client {                       // the part of MQTT.js that is used; a smaller client may replace it
  readonly connected: boolean
  on(event: string, listener: (...args: any[]) => void): unknown
  publish(topic: string, payload: string, options: { qos: 0 | 1 }, done?: (error?: any, packet?: any) => void): unknown
  subscribe(filters: string[], options: { qos: 1 }, done?: (error?: any) => void): unknown
  unsubscribe(filters: string[]): unknown
}
/** on returns a function that removes the listener. The same function is added once. */
export interface Events<T> { on<K extends keyof T>(event: K, listener: (value: T[K]) => void): () => void }

/**
 * problem: a refused login, reaction or live value, an error of a bot's handler, or why the first connection could not be opened.
 * Refused messages have their own problem.
 */
export interface Chat extends Events<{ change: void; notice: Notice; problem: Problem }> {
  readonly status: "connecting" | "online" | "offline" | "logged-out"
  readonly me: User
  readonly rooms: readonly Room[]               // joined rooms, newest message first
  readonly unread: number
  room(id: string): Room                        // any room; reading a public room needs no membership
  direct(user: string): Room                    // its id is final when `me` is known
  create(id: string, settings: { kind: "public" | "private"; name?: string }): Promise<Room>
  find(name: string): AsyncIterable<{ id: string; name: string; members: number }>   // public rooms
  search(words: string, where?: { room?: string; from?: string }): AsyncIterable<Message>
  notices(): AsyncIterable<Notice>              // the inbox, newest first
  handle(work: (message: Message, room: Room) => Promise<void>): () => void          // for bots
  call<Name extends CallName = CallName, T = CallResult<Name>>(method: Name, ...params: CallArguments<Name>): Promise<T>
  call<T = any, Name extends string = string>(method: Name, params?: LooseParams[Name]): Promise<T> // any call of docs/reference.md
  reconnect(): void                             // tries now instead of after its pause; checks an open connection
  close(): Promise<void>                        // first sends what is waiting, for up to 5 s
}
export interface Room extends Events<{ change: void }> {
  readonly id: string; readonly name: string    // of a direct room: the other user's name
  readonly kind: "public" | "private" | "direct" | undefined; readonly members: number | undefined
  readonly peer: User | undefined               // the other user of a direct room
  readonly role: string | undefined; readonly frozen: boolean; readonly slowMode: number; readonly pinned: readonly number[]
  readonly unread: number; readonly readUntil: number            // seq: the "new messages" line goes below it
  readonly last: { from: User; text: string; at: number } | undefined
  readonly messages: readonly Message[]         // the loaded part with edits and reactions applied; unsent ones last
  readonly hasOlder: boolean; readonly hasNewer: boolean
  readonly online: number; readonly people: readonly User[] | undefined     // above 100 online only the number
  readonly typing: readonly User[]
  readonly state: ReadonlyMap<string, Value>; readonly live: ReadonlyMap<string, Value>   // live: by "name/user"
  // open loads the newest messages, or those around a seq, and follows the room until close. Joined rooms count unread ones without it.
  open(around?: number): Promise<void>; older(): Promise<void>; newer(): Promise<void>; close(): void
  hold(): Hold                                  // open for one of several components: the last release closes the room
  send(message: string | Draft): Message
  post(message: string | Draft): Promise<Message> // send that waits until the message is stored, and fails if it is refused
  edit(message: Message, data: unknown): void; delete(message: Message): void
  react(message: Message, emoji: string, on: boolean): void
  retry(message: Message): void; discard(message: Message): void // for a refused message
  markRead(seq?: number): void; startTyping(): void              // call startTyping at each key press
  setState(key: string, data: unknown, ifVersion?: number): Promise<Value>  // undefined deletes the key
  setLive(name: string, data: unknown): boolean  // false while offline: nothing is sent later
  join(): Promise<void>; leave(): Promise<void>; invite(user: string): Promise<void>
}
export interface Message {                      // never modified; a change replaces the object
  readonly key: string                          // the key of its row: it stays the same when the message gets its seq
  readonly room: string
  readonly seq: number | undefined                         // missing until the broker has stored it
  readonly status: "waiting" | "sent" | "refused"; readonly problem: Problem | undefined
  readonly from: User; readonly at: number; readonly type: string
  readonly data: any                            // of type text: { text }, also if it was sent as plain text; deleted: {}
  readonly edited: boolean; readonly deleted: boolean
  readonly replyTo: number | undefined; readonly thread: number | undefined; readonly replies: number; readonly mentions: readonly string[]
  readonly reactions: readonly { emoji: string; count: number; mine: boolean }[]
  readonly deliveredTo: readonly User[]; readonly readBy: readonly User[]   // in rooms of at most 100 members
}
export interface Hold { opened: Promise<void>; release: () => void }
export interface Draft { data: unknown; type?: string; cid?: string; replyTo?: number; thread?: number; mentions?: string[]; ttl?: number }
export interface Value { data: any; from: User; at: number; version?: number }
export interface User { id: string; name: string; avatar?: string }
export interface Notice { type: "invited" | "removed" | "role" | "mentioned" | "contact"; room: string | undefined; by: User | undefined; at: number; data: any }
export interface Problem { code: string; title: string; retryAfter?: number }
