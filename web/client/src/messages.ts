import { contentOf, type Item } from './outbox.js'
import type { People } from './people.js'
import { rowOf, withReaction, type Row } from './log.js'
import type { Message, User } from './types.js'
import type { Entry } from './wire.js'

/** Reader is a member of a small room, with the newest messages that they have received and read. */
export interface Reader { user: string; read: number; delivered: number }

/** Scene is what the messages of a room show beside their content. */
export interface Scene { me: User; people: People; readers: readonly Reader[] }

/** messageOf returns a message as it will be after the user's own changes that are still on their way. */
export function messageOf(row: Row, changes: readonly Item[], { me, people, readers }: Scene, sending?: Partial<Message>): Message {
  const { entry } = row
  const who = (mark: 'read' | 'delivered') => readers
    .filter(reader => reader[mark] >= entry.seq && reader.user !== me.id && reader.user !== entry.from.user).map(people.of)
  const mine = entry.from.user === me.id
  return changes.reduce(withChange, {
    key: mine && entry.cid ? entry.cid : String(entry.seq), // only the user's own messages are shown before they have a seq
    room: entry.room, seq: entry.seq || undefined, status: 'sent', problem: undefined, from: mine ? me : people.of(entry.from),
    at: entry.ts, type: entry.type, data: entry.data, mentions: entry.mentions ?? [],
    edited: row.edited, deleted: row.deleted, replies: row.replies, reactions: row.reactions,
    replyTo: entry.reply_to, thread: entry.thread,
    deliveredTo: who('delivered'), readBy: who('read'), ...sending,
  })
}

/** sentMessage returns a message of the outbox, or one that was just stored. */
export function sentMessage(item: Item, changes: readonly Item[], scene: Scene): Message {
  const { room, type, at, seq = 0, problem } = item
  const { cid, data, reply_to, thread, mentions } = contentOf(item)
  const entry = { cid, data, reply_to, thread, mentions, room, type, seq, ts: Math.floor(at), from: { user: scene.me.id } } as Entry
  return messageOf(rowOf(entry), changes, { ...scene, readers: [] }, { status: seq ? 'sent' : item.refused ? 'refused' : 'waiting', problem })
}

function withChange(message: Message, item: Item): Message {
  const { data } = contentOf(item)
  if (item.type === 'reaction') return { ...message, reactions: withReaction(message.reactions, data, true) }
  const status = item.seq ? message.status : message.status === 'refused' || item.refused ? 'refused' : 'waiting'
  const changed = { ...message, status, problem: item.problem ?? message.problem } as const
  return item.type === 'edit' ? { ...changed, data, edited: true } : { ...changed, data: {}, deleted: true, reactions: [] }
}
