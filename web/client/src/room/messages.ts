import { filesOf } from '../file.js'
import { contentOf, type Item } from '../item.js'
import type { People } from '../people.js'
import { isObject } from '../shape.js'
import type { Clock } from '../time.js'
import type { Answers, Message, RoomEvent, User } from '../types/index.js'
import type { Entry } from '../wire.js'
import { hasReached, type Reader } from './readers.js'
import { expiryOf, rowOf, textOf, withEdit, withoutContent, withReaction, type Row } from './row.js'

type Names = Pick<People, 'of'>

/** Scene is what the messages of a room show beside their content. */
export interface Scene {
  me: User
  people: Names
  clock?: Clock
  readers?: readonly Reader[]
  hasAllReaders?: boolean
  hidesHistory?: boolean
  streams?: ReadonlyMap<number, { text: string }>
}

/** messageOf returns a message as it will be after the user's own changes that are still on their way. */
export function messageOf(stored: Row, changes: readonly Item[], scene: Scene, sending?: Item): Message {
  const row = changes.reduce(withChange, stored)
  const { entry } = row
  const { me, people } = scene
  const isMine = entry.from.user === me.id
  const stream = !row.deleted && (entry.open && !row.edited ? 'open' : entry.end)
  return {
    key: isMine && entry.cid ? entry.cid : String(entry.seq), // only the user's own messages are shown before they have a seq
    room: entry.room,
    seq: entry.seq || undefined,
    ...progressOf([...sending ? [sending] : [], ...changes.filter(({ type }) => type !== 'reaction')]),
    from: isMine ? me : people.of(entry.from),
    ...entry.from.role && { role: entry.from.role },
    ...entry.from.level !== undefined && { level: entry.from.level },
    at: entry.ts,
    type: entry.type,
    data: stream === 'open' ? { text: scene.streams?.get(entry.seq)?.text ?? '' } : entry.data,
    ...entry.encoding && { encoding: entry.encoding },
    ...stream && { stream },
    ...entry.silent && { silent: true },
    files: filesOf(entry.files).map((file, i) => sending?.local ? { ...file, local: sending.local[i] } : file),
    meta: isObject(entry.meta) ? entry.meta : undefined,
    ...isObject(entry.annotations) && { annotations: entry.annotations },
    event: entry.type === 'system' ? eventOf(entry.data, people) : undefined,
    edited: row.edited,
    deleted: row.deleted,
    expiresAt: entry.ttl ? expiryOf(entry) : undefined,
    replyTo: entry.reply_to,
    replies: row.replies,
    thread: entry.thread,
    answers: answersOf(row, people),
    mentions: entry.mentions ?? [],
    reactions: row.reactions,
    ...receiptsOf(entry, scene),
  }
}

/** foundMessage returns a message that stands in no view, such as a result of a search. */
export function foundMessage(entry: Entry, scene: Scene): Message {
  return messageOf(rowOf(entry), [], scene)
}

/** sentMessage returns a message of the outbox, or one that was just stored. */
export function sentMessage(item: Item, changes: readonly Item[], scene: Scene): Message {
  const { room, type, at, files, seq = 0 } = item
  const { cid, data, reply_to, thread, mentions, meta, silent } = contentOf(item)
  const ts = Math.floor(scene.clock?.fromDevice(at) ?? at)
  const entry = { cid, data, files, reply_to, thread, mentions, meta, silent, room, type, seq, ts, from: { user: scene.me.id } } as Entry
  return messageOf(rowOf(entry), changes, scene, item)
}

function withChange(row: Row, item: Item): Row {
  const content = contentOf(item)
  if (item.type === 'reaction') return { ...row, reactions: withReaction(row.reactions, content.data, true) }
  if (item.type === 'edit') return { ...row, entry: withEdit(row.entry, content), edited: true }
  return { ...row, entry: withoutContent(row.entry), deleted: true, reactions: [] }
}

/** progressOf returns how far a message and its changes have come. */
function progressOf(items: readonly Item[]): Pick<Message, 'status' | 'problem'> {
  const unsent = items.filter(({ seq }) => !seq)
  const problem = unsent.findLast(item => item.problem)?.problem
  if (unsent.length === 0) return { status: 'sent', problem }
  return { status: unsent.some(({ refused }) => refused) ? 'refused' : 'waiting', problem }
}

type Receipts = 'deliveredTo' | 'readBy' | 'unreadBy' | 'unreadCount'

function receiptsOf(entry: Entry, { me, people, readers = [], hasAllReaders, hidesHistory = false }: Scene): Pick<Message, Receipts> {
  const seq = entry.seq || Infinity
  const others = readers.filter(({ user }) => user !== me.id && user !== entry.from.user)
  const unread = hasAllReaders && entry.type !== 'system' ? others.filter(({ read }) => read < seq) : undefined
  return {
    deliveredTo: others.filter(reader => hasReached(reader, reader.delivered, seq, hidesHistory)).map(people.of),
    readBy: others.filter(reader => hasReached(reader, reader.read, seq, hidesHistory)).map(people.of),
    unreadBy: unread?.map(people.of) ?? [],
    unreadCount: unread?.length,
  }
}

function answersOf({ answers }: Row, people: Names): Answers | undefined {
  if (!answers) return undefined
  const { count, last, unread = 0, read = 0 } = answers
  return { count, last: { seq: last.seq, at: last.ts, from: people.of(last.from) }, unread, readUntil: read }
}

export function eventOf(data: unknown, people: Names): RoomEvent {
  const fields = isObject(data) ? data : {}
  const text = (name: string) => typeof fields[name] === 'string' ? fields[name] : undefined
  const number = (name: string) => typeof fields[name] === 'number' ? fields[name] : undefined
  const user = text('user')
  return {
    type: text('event') ?? 'unknown',
    user: user === undefined ? undefined : people.of({ user }),
    text: textOf(fields['announcement']),
    reason: text('reason'),
    role: text('role'),
    until: number('until'),
    seconds: number('seconds'),
    target: number('target'),
  }
}
