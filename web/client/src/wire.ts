// Payloads of the broker, as far as the library reads them. docs/reference/mqtt.md and docs/reference/calls.md describe them; incoming.ts checks them.

import type { Contact, Notice, Notify, Role, WriterRole } from './types/index.js'

export interface From {
  user: string
  name?: string
  avatar?: string
  // Only the writer of an entry has these fields.
  role?: WriterRole
  level?: number
}

/** Entry is one entry of a room's log. */
export interface Entry {
  room: string
  seq: number
  n: number
  ts: number
  type: string
  from: From
  data: unknown
  encoding?: 'base64' | undefined
  files?: unknown
  meta?: unknown
  cid?: string
  target?: number
  reply_to?: number
  thread?: number
  mentions?: string[]
  ttl?: number
  collapse_key?: string
  silent?: boolean
  deleted?: true
  open?: true | undefined
  end?: StreamState['end']
  // Only pages of history have the following fields.
  edited?: { seq: number }
  annotations?: unknown
  reactions?: Record<string, number>
  mine?: string[]
  replies?: number
  answers?: Answers
  /** Set by the library: the seq of the newest edit that it knows from the log or a tally. */
  ver?: number | undefined
}

export interface Piece {
  seq: number
  offset: number // bytes of UTF-8
  text: string
}

export interface StreamState {
  seq: number
  ts: number
  text: string
  truncated?: boolean
  end?: 'done' | 'stopped' | 'interrupted' | undefined
}

export interface Answers {
  count: number
  last: { seq: number; ts: number; from: From }
  unread?: number
  read?: number
}

export interface Page {
  messages: Entry[]
  head: number
  more: boolean
  next?: number
}

export interface SyncedRoom {
  room: string
  from: number
  to: number
  first: number
  gap: boolean
  live: boolean
  messages: Entry[]
  error?: Failure
}

export interface Synced {
  rooms: SyncedRoom[]
}

/** Described is what lists, room.get and the topic meta all say about a room. */
export interface Described {
  kind: 'public' | 'private' | 'direct'
  managed?: boolean
  hold?: boolean
  name?: string
  attributes?: Record<string, unknown>
  parent?: string
  mention_all?: 'operators'
}

/** OwnFields differ between the readers of a room. Lists and room.get have them. */
export interface OwnFields {
  mentions?: number
  marked_unread?: boolean
  notify?: Notify
  notify_own?: Notify
  notify_until?: number
  pinned_at?: number
  archived?: boolean
  hidden?: boolean
  muted?: boolean
  muted_until?: number
  visible_from?: number
}

export interface Listed extends Described, OwnFields {
  room: string
  role?: string
  members: number
  head: number
  n: number
  read?: number
  unread?: number
  frozen?: boolean
  max_length?: number
  no_files?: boolean
  peer?: From
  last?: Head | undefined
}

export interface Removed {
  room: string
  removed: true
}

/** ListChanges is a packet of me/changes. Only the last packet of an update has next and total. */
export interface ListChanges {
  reset?: boolean
  rooms: (Listed | Removed)[]
  total?: number
  next?: string
}

export interface RoomInfo extends Listed {
  notify_default?: Notify
  mute_reason?: string
  quiet?: boolean
  announcement?: { seq: number; ts: number; from: From; data: { announcement?: unknown } }
}

export interface Meta extends Described {
  frozen: boolean
  slow_mode: number
  pinned: number[] | null
  guest?: 'none' | 'read' | 'write'
  history?: 'all' | 'joined'
  max_length?: number
  no_files?: boolean
  min_level?: number
  no_repeats?: boolean
  cleared?: ClearedRange
  rewrites?: number
}

/** ClearedRange describes a moderator's clear. It deletes the viewers' messages from a time up to a seq. */
export interface ClearedRange {
  seq: number
  since: number
}

export interface Head {
  seq: number
  n?: number
  ts: number
  from?: From
  text?: string
  type?: string
  file?: string | undefined // the type of its first file
  expires_at?: number
  silent?: number // silent messages after the one that it shows
}

export interface Profile {
  user: string
  name?: string
  attributes?: Record<string, unknown>
}

export interface Home {
  user: Profile
  inbox: { seq: number }
  rooms: Listed[]
  unread: number
  badge?: number
  more: boolean
  next?: string
}

export interface Mark {
  room: string
  seq: number
  unread: number
}

export interface ThreadMark {
  room: string
  thread: number
  read: number
  unread: number
}

export interface Receipt extends From {
  seq: number
  delivered: number
}

export interface Member extends From {
  role: Role
  since: number
  joined_at: number
  muted_until?: number
  read?: number
  delivered?: number
}

export interface ListedContact extends From {
  status: Contact['status']
  ts: number
}

export type PresenceEvent =
  | { mode: 'full'; v: number; online: From[] }
  | { mode: 'count' }
  | { mode?: undefined; v: number; event: string } & From

export interface UserPresence extends Omit<From, 'user'> {
  status: string
  last_active_at?: number
  keys_ver?: number
}

export interface StateValue {
  key: string
  ver: number
  ts: number
  from: From
  data?: unknown
  deleted?: true
}

export interface Tally {
  reactions?: Record<number, Record<string, number>>
  cheer?: Record<string, number>
  annotations?: Record<number, Annotated>
}

/** Annotated has the annotations of one version of a message's text. Without a value they were removed. */
export interface Annotated {
  ver: number
  value?: unknown
}

export interface Notified {
  seq: number
  type: Notice['type']
  ts: number
  data: { room?: string; by?: From }
}

export interface Signalled {
  from: From & { device?: string }
  ts: number
  data: unknown
}

export type Broadcasted = Omit<Entry, 'room'>

export interface Failure {
  code: string
  title: string
  detail?: string
  status: number
  retry_after?: number
  revoked?: boolean
  reason?: string
  location?: string
}

export interface Reply {
  id: number
  ok: boolean
  result?: unknown
  error: Failure
}

export interface Ack {
  cid?: string
  room: string
  seq: number
  ts: number
}

export interface Refused extends Failure {
  op: string
  topic?: string
  cid?: string
}

export interface Gap {
  room: string
  gap: boolean
}
