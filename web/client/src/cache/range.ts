import type { Where } from '../keeper.js'
import { Log } from '../room/log.js'
import { expiryOf, isMessage, rowOf, type Row } from '../room/row.js'
import { isObject } from '../shape.js'
import type { Annotated, Entry, Page } from '../wire.js'

const mostRows = 1000

export type ViewName = 'chat' | 'timeline'

/** SavedRow is never modified. It has inTimeline if its entry does not tell that: the stub of a deleted answer names no thread. */
export type SavedRow = Readonly<Row & { inTimeline?: boolean }>

/** Bounds describes a range without its rows. */
export interface Bounds {
  /** The rows include the effect of all entries up to seen. No row is missing up to tail, which can be later. */
  seen: number
  tail: number
  /** No row of a view is missing from this seq on. 0 means that the room has no earlier ones. */
  from: Record<ViewName, number>
  oldest?: number | undefined
  /** When the first row expires. */
  expires?: number | undefined
  /** Each writer, and each user whom an event names, with the seq of one of their rows. */
  writers: [user: string, seq: number][]
  /** The rows whose replies or answers only the broker can count. */
  uncounted: number[]
}

/** Range has the newest messages and events of a room without a gap, with their changes applied. It loads them at first use. */
export class Range {
  readonly #bounds: Bounds
  readonly #copies = new WeakMap<Row, SavedRow>() // the log modifies its rows
  #log: Log | undefined
  #rows: readonly SavedRow[] | undefined
  #hasSummary = true

  constructor(bounds: Bounds, readonly me: string, readonly read: () => readonly SavedRow[]) {
    this.#bounds = bounds
  }

  /** after returns an empty range that begins after a seq. */
  static after(seq: number, me: string, read: Range['read']): Range {
    const range = new Range({ seen: seq, tail: seq, from: { chat: seq + 1, timeline: seq + 1 }, writers: [], uncounted: [] }, me, read)
    range.#put([])
    return range
  }

  get seen(): number {
    return this.#bounds.seen
  }

  get bounds(): Readonly<Bounds> {
    if (!this.#hasSummary) this.#summarize()
    return this.#bounds
  }

  get isLoaded(): boolean {
    return this.#log !== undefined
  }

  /** rows is the same array until a row changes. */
  get rows(): readonly SavedRow[] {
    const { rows } = this.#load()
    return this.#rows ??= rows.map(row => {
      const copy = this.#copies.get(row) ?? { ...row }
      this.#copies.set(row, copy)
      return copy
    })
  }

  rowsOf(name: ViewName): SavedRow[] {
    const from = this.#bounds.from[name]
    return this.rows.filter(row => row.entry.seq >= from && (name === 'timeline' ? isInTimeline(row) : isMessage(row.entry)))
  }

  /** unload frees the memory. The shelf must have all rows. */
  unload(): void {
    if (!this.#hasSummary) this.#summarize()
    this.#log = this.#rows = undefined
  }

  /** apply adds the entries that follow seen, up to a seq. */
  apply(entries: readonly Entry[], upTo: number): void {
    if (upTo <= this.seen) return
    const log = this.#load()
    for (const entry of entries) {
      if (entry.type === 'delete' && entry.seq > log.seen) this.#doubtCounts(log, entry)
      log.apply(entry)
    }
    log.skip(upTo)
    log.annotate()
    this.#bounds.seen = log.seen
    this.#bounds.tail = Math.max(this.#bounds.tail, log.seen)
    if (log.hasOlder) this.#raise(log.rows[0]?.entry.seq ?? 0) // the log has dropped rows above its limit
    this.#rows = undefined
    this.#hasSummary = false
  }

  annotate(tallied: Record<number, Annotated>): void {
    this.#load().annotate(tallied)
    this.#rows = undefined
  }

  /** merge replaces the rows that a page covers. The page extends the range at its old end; only apply adds newer rows. */
  merge(name: ViewName, where: Where, page: Page): void {
    const bounds = this.#bounds
    const [low, high] = spanOf(where, page)
    const isAdjacent = high >= bounds.from[name] - 1 && low <= bounds.tail + 1
    const old = new Map(this.rows.map(row => [row.entry.seq, row]))
    const rows = new Map(old)
    const isOutdated = page.head < bounds.seen // the asOf of a row does not show that one of its replies was deleted
    const uncounted = new Set(bounds.uncounted)
    for (const [seq, row] of old) {
      if (seq < low || seq > high) continue
      if (name === 'timeline' && (row.deleted || row.entry.thread)) rows.set(seq, withPlace(row, false))
      else if (name === 'timeline' || isMessage(row.entry)) rows.delete(seq)
    }
    for (const entry of page.messages) {
      const before = old.get(entry.seq)
      if (!before && (!isAdjacent || entry.seq > bounds.tail)) continue
      if (!before) bounds.seen = Math.min(bounds.seen, page.head) // the new row lacks later changes, so they are applied again
      const content = before && (isOutdated || before.asOf > page.head) ? before : rowOf(entry, page.head)
      if (content !== before) uncounted.delete(entry.seq)
      const row = name === 'timeline' ? withPlace(content, true) : before ? withPlace(content, isInTimeline(before)) : content
      const isConfirmed = before && page.head <= bounds.seen && isSameContent(before, row) // it needs no write
      rows.set(entry.seq, isConfirmed ? before : row)
    }
    bounds.uncounted = [...uncounted].filter(seq => rows.has(seq))
    if (isAdjacent) bounds.from[name] = Math.min(bounds.from[name], low)

    const kept = [...rows.values()].sort((a, b) => a.entry.seq - b.entry.seq).slice(-mostRows)
    if (kept.length < rows.size) this.#raise(kept[0]?.entry.seq ?? 0)
    this.#put(kept)
    this.#hasSummary = false
  }

  /** prune removes the rows before a seq and the expired ones. It reports whether there were any. */
  prune(first: number, now: number): boolean {
    const { oldest = Infinity, expires = Infinity } = this.bounds
    if (oldest >= first && expires > now) return false
    this.#put(this.rows.filter(({ entry }) => entry.seq >= first && expiryOf(entry) > now))
    this.#hasSummary = false
    return true
  }

  /** doubtCounts finds the rows that may count a deleted message as a reply or an answer. Its stub does not name them. */
  #doubtCounts(log: Log, { seq, target = 0 }: Entry): void {
    if (log.row(target)?.deleted === false) return
    for (const { entry, asOf, replies, answers } of log.rows) {
      if (entry.seq < target && target <= asOf && asOf < seq && (replies > 0 || answers)) this.#recount(entry.seq)
    }
  }

  #recount(seq: number): void {
    this.#bounds.uncounted = [...new Set([...this.#bounds.uncounted, seq])]
  }

  #raise(seq: number): void {
    const { from } = this.#bounds
    from.chat = Math.max(from.chat, seq)
    from.timeline = Math.max(from.timeline, seq)
  }

  #summarize(): void {
    const entries = this.rows.map(({ entry }) => entry)
    const expires = Math.min(...entries.map(expiryOf))
    const bounds = this.#bounds
    bounds.oldest = entries[0]?.seq
    bounds.expires = expires < Infinity ? expires : undefined
    const subjects = entries.flatMap(({ type, data, seq }) => {
      const user = type === 'system' && isObject(data) && data['user']
      return typeof user === 'string' ? [[user, seq] as const] : []
    })
    bounds.writers = [...new Map([...subjects, ...entries.map(({ from, seq }) => [from.user, seq] as const)])]
    this.#hasSummary = true
  }

  #load(): Log {
    return this.#log ?? this.#put(this.read())
  }

  #put(rows: readonly SavedRow[]): Log {
    const bounds = this.#bounds
    const log = new Log({
      me: () => this.me,
      isMember: () => true,
      place: () => Infinity,
      shows: entry => isMessage(entry) || entry.type === 'system',
      touched: row => { this.#copies.delete(row) },
      recount: ({ entry }) => { this.#recount(entry.seq) },
    })
    log.reset({ messages: rows.map(({ entry }) => entry), head: bounds.tail, more: false }, false)
    log.seen = bounds.seen
    log.rows.forEach((row, i) => { this.#copies.set(Object.assign(row, rows[i]), rows[i] as SavedRow) })
    this.#rows = rows
    return this.#log = log
  }
}

/** spanOf returns the first and last seq between which a page has all rows of its view. */
function spanOf({ before = Infinity, after }: Where, { messages, head, more }: Page): [number, number] {
  if (after !== undefined) return [after + 1, more ? messages.at(-1)?.seq ?? after : head]
  return [more ? messages[0]?.seq ?? Infinity : 0, Math.min(before - 1, head)]
}

/** isInTimeline follows the rule of TimelineHistory, unless a page has shown otherwise. */
function isInTimeline({ inTimeline, entry: { thread, meta } }: SavedRow): boolean {
  return inTimeline ?? (!thread || isObject(meta) && meta['in_room'] === true)
}

/** withPlace returns a row that is in the timeline or not. It returns the same object if that is so already. */
function withPlace(row: SavedRow, inTimeline: boolean): SavedRow {
  return isInTimeline(row) === inTimeline ? row : { ...row, inTimeline }
}

function isSameContent(one: SavedRow, other: SavedRow): boolean {
  return JSON.stringify({ ...one, asOf: 0 }) === JSON.stringify({ ...other, asOf: 0 })
}
