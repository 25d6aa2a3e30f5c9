import type { Call } from './omitted.js'
import { either, fromJSON, is, isBoolean, isCount, isNumber, isObject, isText, listOf, mapOf, maybe, shape, type Check } from './shape.js'
import type * as wire from './wire.js'

/** Payloads has the payload of each kind of topic that the library reads. */
interface Payloads {
  'rooms/msg': wire.Entry
  'rooms/head': wire.Head
  'rooms/meta': wire.Meta
  'rooms/presence': wire.PresenceEvent
  'rooms/occupancy': { users: number }
  'rooms/receipts': wire.Receipt
  'rooms/tally': wire.Tally
  'rooms/stream': wire.Piece
  'rooms/state': wire.StateValue
  'rooms/live': { name: string; user: string; payload: string }
  'users/inbox': wire.Notified
  'users/presence': wire.UserPresence
  'me/reply': wire.Reply
  'me/ack': wire.Ack
  'me/error': wire.Refused
  'me/read': wire.Mark
  'me/rooms': wire.Listed | wire.Removed
  'me/changes': wire.ListChanges
  'me/settings': { ver: number }
  'me/node': { behind: boolean }
  'me/signal': wire.Signalled
  'me/sync': wire.Gap
  'me/threads': wire.ThreadMark
  'broadcast': wire.Broadcasted
}

/** Incoming is a packet of the broker. Its owner is the room or user in its topic. */
export type Incoming = { [Kind in keyof Payloads]: { kind: Kind; owner: string; value: Payloads[Kind] } }[keyof Payloads]

export type RoomPacket = Extract<Incoming, { kind: `rooms/${string}` }>

const text = maybe(isText)
const count = maybe(isCount)
const time = maybe(isNumber)
const flag = maybe(isBoolean)

const looks = { name: text, avatar: text }
const person = { user: isText, ...looks }
const from = shape(person)
const failure = { code: isText, title: text, detail: text, retry_after: maybe(isNumber) }
const described = { kind: isText, managed: flag, hold: flag, name: text, attributes: maybe(isObject), parent: text }
const head = shape({ seq: isCount, n: count, ts: isNumber, from: maybe(from), text, type: text, file: text, expires_at: time, silent: count })
const logged = { seq: isCount, n: count, ts: isNumber, type: isText, from: shape({ ...person, role: text, level: maybe(isNumber) }) }

const broadcast = shape(logged)
const notice = shape({ seq: isCount, type: isText, ts: isNumber, data: shape({ room: text, by: maybe(from) }) })

const envelope = {
  ...logged,
  room: isText,
  cid: text,
  target: count,
  reply_to: count,
  thread: count,
  mentions: maybe(listOf(isText)),
  ttl: count,
  collapse_key: text,
}

const pagedEntry = shape({
  ...envelope,
  reactions: maybe(mapOf(isCount)),
  mine: maybe(listOf(isText)),
  replies: count,
  answers: maybe(shape({ count: isCount, last: shape({ from }) })),
})

const entry = shape({
  ...envelope,
  // Only pages of history have these.
  reactions: is(undefined),
  mine: is(undefined),
  replies: is(undefined),
  answers: is(undefined),
})

const meta = shape({
  ...described,
  frozen: flag,
  slow_mode: maybe(isNumber),
  pinned: maybe(either(is(null), listOf(isCount))),
  guest: text,
  history: text,
  max_length: count,
  no_files: flag,
  min_level: count,
  no_repeats: flag,
  cleared: maybe(shape({ seq: isCount, since: isNumber })),
  rewrites: count,
})

const row = shape({
  ...described,
  room: isText,
  role: text,
  members: count,
  head: isCount,
  n: isCount,
  read: count,
  unread: count,
  frozen: flag,
  max_length: count,
  no_files: flag,
  peer: maybe(from),
  last: maybe(head),
  mentions: count,
  marked_unread: flag,
  notify: text,
  notify_own: text,
  notify_until: time,
  pinned_at: time,
  archived: flag,
  hidden: flag,
  muted: flag,
  muted_until: time,
  visible_from: count,
})

const rowChange = either(shape({ room: isText, removed: is(true) }), row)

const roomPresence = either(
  shape({ mode: is('full'), v: isCount, online: listOf(from) }),
  shape({ mode: is('count') }),
  shape({ mode: is(undefined), v: isCount, event: isText, ...person }),
)

/** kinds has the number of levels of each kind of topic, below the namespace, and the check of its payload. */
const kinds: Record<keyof Payloads, [number, Check]> = {
  'rooms/msg': [4, entry],
  'rooms/head': [3, head],
  'rooms/meta': [3, meta],
  'rooms/presence': [3, roomPresence],
  'rooms/occupancy': [3, shape({ users: isCount })],
  'rooms/receipts': [3, shape({ seq: isCount, delivered: isCount, ...person })],
  'rooms/tally': [3, shape({ reactions: maybe(mapOf(mapOf(isCount))), cheer: maybe(mapOf(isCount)), annotations: maybe(mapOf(shape({ ver: isCount }))) })],
  'rooms/stream': [3, shape({ seq: isCount, offset: isCount, text: isText })],
  'rooms/state': [4, shape({ key: isText, ver: isCount, ts: isNumber, from })],
  'rooms/live': [5, () => true], // any text
  'users/inbox': [3, notice],
  'users/presence': [3, shape({ status: isText, last_active_at: time, keys_ver: count, ...looks })],
  'me/reply': [2, either(shape({ id: isCount, ok: is(true) }), shape({ id: isCount, error: shape(failure) }))],
  'me/ack': [2, shape({ cid: text, room: isText, seq: isCount, ts: isNumber })],
  'me/error': [2, shape({ op: isText, topic: text, cid: text, ...failure })],
  'me/read': [2, shape({ room: isText, seq: isCount, unread: isCount })],
  'me/rooms': [2, rowChange],
  'me/changes': [2, shape({ rooms: Array.isArray, next: text })],
  'me/settings': [2, shape({ ver: isCount })],
  'me/node': [2, shape({ behind: isBoolean })],
  'me/signal': [2, shape({ from: shape({ ...person, device: text }), ts: isNumber })],
  'me/sync': [2, shape({ room: isText })],
  'me/threads': [2, shape({ room: isText, thread: isCount, read: isCount, unread: isCount })],
  'broadcast': [2, broadcast],
}

/**
 * readPacket returns nothing for a packet that is not one of chat in this namespace. An app that shares its MQTT client
 * receives other topics too.
 */
export function readPacket(namespace: string, topic: string, payload: string): Incoming | undefined {
  const [first, ...path] = topic.split('/')
  const [area = '', owner = '', below = '', name = '', user = ''] = path
  const kind = area === 'broadcast' ? area : `${area}/${area === 'me' ? owner : below}`
  if (first !== namespace || !Object.hasOwn(kinds, kind)) return undefined

  const [levels, check] = kinds[kind as keyof Payloads]
  const value = kind === 'rooms/live' ? { name, user, payload } : fromJSON(payload)
  if (kind === 'me/rooms') dropBadPreview(value)
  if (kind === 'me/changes') filterList(value, 'rooms', change => rowChange(dropBadPreview(change)))
  if (path.length !== levels || !check(value)) return undefined
  if (kind === 'rooms/msg' && (value as wire.Entry).room !== owner) return undefined
  return { kind, owner, value } as Incoming
}

/** readResult removes the malformed entries from the result of a call, so that they fail no page. */
export function readResult({ method, params }: Call, result: unknown): unknown {
  if (!isObject(result)) return result
  switch (method) {
    case 'history':
    case 'search':
    case 'threads.list':
      filterEntries(result, params)
      break
    case 'sync':
      for (const part of filterList(result, 'rooms', isObject)) filterEntries(part, part)
      break
    case 'home':
    case 'rooms.list':
      filterList(result, 'rooms', isObject).forEach(dropBadPreview)
      break
    case 'inbox':
      filterList(result, 'entries', notice)
      break
    case 'broadcast.list':
      filterList(result, 'messages', broadcast)
  }
  return result
}

/** readEntry returns an entry of a page, unless it is malformed. */
export function readEntry(value: unknown): wire.Entry | undefined {
  return pagedEntry(value) ? value as wire.Entry : undefined
}

/** readSavedEntry is readEntry for a cache, in which 0.5.0 has saved the event restored without a writer. */
export function readSavedEntry(value: unknown): wire.Entry | undefined {
  if (isObject(value) && value['type'] === 'system') value['from'] ??= { user: 'svc~madang' }
  return readEntry(value)
}

/** filterEntries leaves the logs of the inbox and the broadcasts alone, since their entries have other fields. */
function filterEntries(page: unknown, source: unknown): void {
  const isOtherLog = isObject(source) && /^(inbox|broadcast)~/.test(String(source['room']))
  if (!isOtherLog) filterList(page, 'messages', readEntry)
}

function filterList(owner: unknown, key: string, keeps: (item: unknown) => unknown): unknown[] {
  if (!isObject(owner) || !Array.isArray(owner[key])) return []
  return owner[key] = owner[key].filter(keeps)
}

function dropBadPreview(listed: unknown): unknown {
  if (isObject(listed) && !head(listed['last'])) delete listed['last']
  return listed
}
