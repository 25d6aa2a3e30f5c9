import { expiryOf, isMessage, rowOf, textOf, withEdit, withoutContent, type Row } from '../room/row.js'
import { isObject } from '../shape.js'
import type { ClearedRange, Entry, Page } from '../wire.js'

const mostRows = 100

/** isAnnouncement is true for a moderator's announcement that has a text. */
export function isAnnouncement({ type, data }: Entry): boolean {
  return type === 'system' && isObject(data) && textOf(data['announcement']) !== undefined
}

/** clearedBy returns the range of an entry that a moderator's clear has appended. */
export function clearedBy({ type, seq, data }: Entry): ClearedRange | undefined {
  const since = type === 'system' && isObject(data) && data['event'] === 'cleared' && data['since']
  return typeof since === 'number' ? { seq, since } : undefined
}

function isOfStaff({ from }: Entry): boolean {
  return from.role === 'owner' || from.role === 'operator' || from.user.startsWith('svc~')
}

/** Rows has the messages of a live view in their order. Unlike a Log, it may have gaps. */
export class Rows {
  /** Every deletion up to this seq is applied. */
  seen = 0
  /** A reader has stopped the view at these rows. */
  held: readonly Row[] | undefined
  /** The number of rows that were deleted since a page has last replaced them all. */
  deletions = 0
  #all: Row[] = []
  readonly #loads = new Set<Entry[]>() // Each has the changes that have arrived since it asked for a page.

  get newest(): Entry | undefined {
    return this.#all.at(-1)?.entry
  }

  /** before returns the message that lies so many before the newest one. */
  before(count: number): Entry | undefined {
    return this.#all.at(-1 - count)?.entry
  }

  get oldestAnnouncement(): Entry | undefined {
    return this.#all.find(({ entry }) => isAnnouncement(entry))?.entry
  }

  get #withHeld(): Row[] {
    return [...this.#all, ...(this.held ?? [])]
  }

  /** upTo returns the newest shown rows that are not later than a time, and drops the older rows. */
  upTo(time: number, isShown: (row: Row) => boolean): Row[] {
    const past = this.#all.slice(0, this.#all.findLastIndex(({ entry }) => entry.ts <= time) + 1)
    const shown = past.filter(isShown).slice(-mostRows)
    const kept = new Set([...shown, ...past.slice(-mostRows)]) // Hidden rows must not push out the shown ones.
    this.#all.splice(0, past.length, ...past.filter(row => kept.has(row)))
    return shown
  }

  /** arrive applies an entry of the subscription. A message is added only if the view is at the present. */
  arrive(entry: Entry, isPresent: boolean): void {
    this.seen = Math.max(this.seen, entry.seq)
    if (!isMessage(entry) && !isAnnouncement(entry)) this.change(entry)
    else if (isPresent) this.add(rowOf(entry))
  }

  change(entry: Entry): void {
    for (const changes of this.#loads) changes.push(entry)
    if (entry.type === 'delete') this.removeWhere(({ seq }) => seq === entry.target)
    else for (const row of this.#withHeld) applyChange(row, entry)
  }

  /** load asks for a page and adds its rows. They include the changes that have overtaken the page. */
  async load(ask: () => Promise<Page>, isWanted: () => boolean, replaces = false): Promise<Page> {
    const changes: Entry[] = []
    this.#loads.add(changes)
    const page = await ask().finally(() => this.#loads.delete(changes))
    if (!isWanted()) return page
    if (replaces) this.keepWhere(({ seq }) => seq > page.head)
    for (const entry of page.messages) {
      const row = rowOf(entry, page.head)
      for (const change of changes) applyChange(row, change)
      this.add(row)
    }
    return page
  }

  /** expire turns expired messages into stubs, and returns the time of the next expiry. */
  expire(now: number): number {
    let next = Infinity
    for (const row of this.#withHeld.filter(({ deleted }) => !deleted)) {
      const expiry = expiryOf(row.entry)
      if (expiry <= now) remove(row)
      else next = Math.min(next, expiry)
    }
    return next
  }

  clear(): void {
    this.#all = []
  }

  /** keepWhere drops all other rows. */
  keepWhere(isKept: (entry: Entry) => boolean): void {
    this.#all = this.#all.filter(({ entry }) => isKept(entry))
    this.deletions = 0
  }

  /** removeWhere turns messages into stubs. */
  removeWhere(isGone: (entry: Entry) => boolean): void {
    for (const row of this.#withHeld) {
      if (row.deleted || !isGone(row.entry)) continue
      remove(row)
      this.deletions++
    }
  }

  /** removeCleared applies a clear, without waiting for its single deletions. */
  removeCleared({ seq, since }: ClearedRange): void {
    this.removeWhere(entry => entry.seq < seq && entry.ts >= since && isMessage(entry) && !isOfStaff(entry))
  }

  /** put adds a message in its current form, or replaces its earlier form. A deleted message stays deleted. */
  put(row: Row): void {
    const known = this.#withHeld.filter(({ entry }) => entry.seq === row.entry.seq)
    for (const old of known) {
      if (!old.deleted && JSON.stringify(old.entry) !== JSON.stringify(row.entry)) Object.assign(old, row)
    }
    if (known.length === 0) this.add(row)
  }

  /** add ignores a message that it has already. */
  add(row: Row): void {
    const { seq, collapse_key: key, from } = row.entry
    const at = this.#all.findLastIndex(({ entry }) => entry.seq <= seq)
    if (this.#all[at]?.entry.seq === seq) return
    this.#all.splice(at + 1, 0, row)
    if (!key) return
    const isReplaced = ({ entry }: Row) => entry.collapse_key === key && entry.from.user === from.user
    this.#all
      .slice(0, at + 1)
      .filter(isReplaced)
      .forEach(remove)
  }
}

function applyChange(row: Row, change: Entry): void {
  if (row.entry.seq !== change.target || row.asOf >= change.seq || row.deleted) return
  row.asOf = change.seq
  if (change.type === 'delete') remove(row)
  if (change.type !== 'edit') return
  row.entry = withEdit(row.entry, change)
  row.edited = !change.end
}

function remove(row: Row): void {
  row.entry = withoutContent(row.entry)
  row.deleted = true
}
