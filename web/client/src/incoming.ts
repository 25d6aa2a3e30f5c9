import { either, fromJSON, is, isCount, isNumber, isText, listOf, mapOf, maybe, shape, type Check } from './shape.js'
import type { Ack, Entry, From, Gap, Head, Listed, Mark, Meta, Notified, PresenceEvent, Receipt, Refused, Removed, Reply, StateValue, Tally } from './wire.js'

/** Payloads has the payload of each kind of topic that the library reads. */
interface Payloads {
  'rooms/msg': Entry; 'rooms/head': Head; 'rooms/meta': Meta; 'rooms/presence': PresenceEvent; 'rooms/occupancy': { users: number }
  'rooms/receipts': Receipt; 'rooms/tally': Tally; 'rooms/state': StateValue; 'rooms/live': { name: string; user: string; payload: string }
  'users/inbox': Notified; 'users/presence': Omit<From, 'user'>
  'me/reply': Reply; 'me/ack': Ack; 'me/error': Refused; 'me/read': Mark; 'me/rooms': Listed | Removed; 'me/sync': Gap
}

/** Incoming is a packet of the broker. Its owner is the room or user in its topic. */
export type Incoming = { [Kind in keyof Payloads]: { kind: Kind; owner: string; value: Payloads[Kind] } }[keyof Payloads]

const text = maybe(isText)
const count = maybe(isCount)
const looks = { name: text, avatar: text }
const person = { user: isText, ...looks }
const from = shape(person)
const head = shape({ seq: isCount, n: count, ts: isNumber, from: maybe(from), text })
const failure = { code: isText, title: text, detail: text, retry_after: maybe(isNumber) }
const entry = shape({
  room: isText, seq: isCount, n: count, ts: isNumber, type: isText, from, cid: text, target: count, reply_to: count, thread: count,
  mentions: maybe(listOf(isText)), collapse_key: text,
})

/** kinds has the number of levels of each kind of topic, below the namespace, and the check of its payload. */
const kinds: Record<keyof Payloads, [number, Check]> = {
  'rooms/msg': [4, entry],
  'rooms/head': [3, head],
  'rooms/meta': [3, shape({ kind: isText, name: text, slow_mode: maybe(isNumber), pinned: maybe(either(is(null), listOf(isCount))) })],
  'rooms/presence': [3, either(
    shape({ mode: is('full'), v: isCount, online: listOf(from) }),
    shape({ mode: is('count') }),
    shape({ mode: is(undefined), v: isCount, event: isText, ...person }),
  )],
  'rooms/occupancy': [3, shape({ users: isCount })],
  'rooms/receipts': [3, shape({ seq: isCount, delivered: isCount, ...person })],
  'rooms/tally': [3, shape({ reactions: maybe(mapOf(mapOf(isCount))) })],
  'rooms/state': [4, shape({ key: isText, ver: isCount, ts: isNumber, from })],
  'rooms/live': [5, () => true], // any text
  'users/inbox': [3, shape({ seq: isCount, type: isText, ts: isNumber, data: shape({ room: text, by: maybe(from) }) })],
  'users/presence': [3, shape(looks)],
  'me/reply': [2, either(shape({ id: isCount, ok: is(true) }), shape({ id: isCount, error: shape(failure) }))],
  'me/ack': [2, shape({ cid: text, room: isText, seq: isCount, ts: isNumber })],
  'me/error': [2, shape({ op: isText, topic: text, cid: text, ...failure })],
  'me/read': [2, shape({ room: isText, seq: isCount, unread: isCount })],
  'me/rooms': [2, either(
    shape({ room: isText, removed: is(true) }),
    shape({ room: isText, kind: isText, name: text, head: isCount, n: isCount, read: count, unread: count, peer: maybe(from), last: maybe(head) }),
  )],
  'me/sync': [2, shape({ room: isText })],
}

/**
 * readPacket returns nothing for a packet that is not one of chat in this namespace. An app that shares its MQTT client
 * receives other topics too.
 */
export function readPacket(namespace: string, topic: string, payload: string): Incoming | undefined {
  const [first, ...path] = topic.split('/')
  const [area = '', owner = '', below = '', name = '', user = ''] = path
  const kind = `${area}/${area === 'me' ? owner : below}`
  if (first !== namespace || !Object.hasOwn(kinds, kind)) return undefined
  const [levels, check] = kinds[kind as keyof Payloads]
  const value = kind === 'rooms/live' ? { name, user, payload } : fromJSON(payload)
  if (path.length !== levels || !check(value) || kind === 'rooms/msg' && (value as Entry).room !== owner) return undefined
  return { kind, owner, value } as Incoming
}
