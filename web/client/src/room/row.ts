import { isObject } from '../shape.js'
import type { Answers, Entry } from '../wire.js'

export interface Reaction {
  emoji: string
  count: number
  mine: boolean
}

/** Row is a message in its present form. It includes the effect of all entries up to asOf. */
export interface Row {
  entry: Entry
  asOf: number
  edited: boolean
  deleted: boolean
  replies: number
  reactions: readonly Reaction[]
  answers: Answers | undefined
}

const otherTypes = ['system', 'edit', 'delete', 'reaction']

/** isMessage reports whether an entry is a message, not a change of one and not an event of the room. */
export function isMessage({ type }: Pick<Entry, 'type'>): boolean {
  return !otherTypes.includes(type)
}

/** expiryOf returns when a message expires, by the broker's clock. */
export function expiryOf({ ts, ttl }: Pick<Entry, 'ts' | 'ttl'>): number {
  return ttl ? ts + ttl * 1000 : Infinity
}

/** textOf returns the text in the data of a message or an announcement, which can be any JSON. */
export function textOf(data: unknown): string | undefined {
  return isObject(data) && typeof data['text'] === 'string' ? data['text'] : undefined
}

/** rowOf returns the row of an entry as a page of history has it. */
export function rowOf(entry: Entry, asOf = entry.seq): Row {
  return {
    entry: asStored(entry),
    asOf,
    edited: !!entry.edited,
    deleted: !!entry.deleted,
    replies: entry.replies ?? 0,
    reactions: reactionsOf(entry.reactions ?? {}, entry.mine ?? []),
    answers: entry.answers,
  }
}

type Edit = Pick<Entry, 'data' | 'meta' | 'end'> & { seq?: number; mentions?: string[] | undefined }

/** versionOf returns the seq of the newest known edit of a message, or 0. */
export const versionOf = ({ ver, edited }: Entry): number => ver ?? edited?.seq ?? 0

/**
 * withEdit returns a message after an edit. It keeps the mentions and the meta unless the edit has some. It drops the
 * annotations, unless they have overtaken the edit.
 */
export function withEdit(entry: Entry, { seq = Infinity, data, mentions, meta, end }: Edit): Entry {
  if (seq > versionOf(entry)) entry = { ...entry, ver: seq, annotations: undefined }
  return asStored({ ...entry, data, encoding: undefined, open: undefined, end, ...mentions && { mentions }, ...meta !== undefined && { meta } })
}

/** withoutContent returns the stub of a deleted message. As in a page of history, it has no role and no level. */
export function withoutContent(entry: Entry): Entry {
  const from = { ...entry.from }
  delete from.role
  delete from.level
  return { ...entry, from, data: {}, encoding: undefined, files: undefined, mentions: [], meta: undefined, annotations: undefined }
}

/** asStored returns the entry as the broker stores it: the data of type text is an object. So is that of files without any. */
function asStored(entry: Entry): Entry {
  if (entry.files) entry = { ...entry, data: entry.data ?? {} }
  return entry.type === 'text' && typeof entry.data === 'string' ? { ...entry, data: { text: entry.data } } : entry
}

/** isSameEmoji ignores variation selectors, which the broker adds. */
function isSameEmoji(one: string, other: string): boolean {
  return one.replaceAll('\ufe0f', '') === other.replaceAll('\ufe0f', '')
}

export function reactionsOf(counts: Record<string, number>, mine: string[]): Reaction[] {
  return Object.entries(counts).map(([emoji, count]) => ({ emoji, count, mine: mine.some(own => isSameEmoji(own, emoji)) }))
}

/** withReaction applies the data of a reaction. For a user's own reaction a repeat has no effect. */
export function withReaction(all: readonly Reaction[], data: unknown, mine: boolean): readonly Reaction[] {
  if (!isObject(data) || typeof data['emoji'] !== 'string') return all // the stub of an erased reaction
  const emoji = data['emoji']
  const on = data['on'] !== false
  const old = all.find(reaction => isSameEmoji(reaction.emoji, emoji)) ?? { emoji, count: 0, mine: false }
  if (mine && old.mine === on) return all

  const now = { ...old, count: old.count + (on ? 1 : -1), mine: mine ? on : old.mine }
  const changed = all.includes(old) ? all.map(reaction => reaction === old ? now : reaction) : [...all, now]
  return changed.filter(({ count }) => count > 0)
}
