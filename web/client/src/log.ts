import { isObject } from './shape.js'
import type { Entry, Page } from './wire.js'

export interface Reaction { emoji: string; count: number; mine: boolean }

/** Row is a message in its present form. It includes the effect of all entries up to asOf. */
export interface Row {
  entry: Entry; asOf: number
  edited: boolean; deleted: boolean; replies: number
  reactions: readonly Reaction[]
}

const maxRows = 1000
const changes = ['system', 'edit', 'delete', 'reaction']
const plain = (emoji: string) => emoji.replaceAll('\ufe0f', '') // the broker adds variation selectors

/** isMessage reports whether an entry is a message, not a change of one and not an event of the room. */
export const isMessage = (entry: Entry): boolean => !changes.includes(entry.type)

/** Log is the loaded part of a room's log, with edits, deletions and reactions applied to their targets. */
export class Log {
  rows: Row[] = []
  hasOlder = false
  hasNewer = true   // without a page, all messages are newer
  seen = 0          // seq of the newest entry that was applied
  #tail = 0         // the rows have all messages up to this seq, unless there are newer ones to load
  readonly #bySeq = new Map<number, Row>()
  #arrived: Entry[] | undefined // while a page is loaded
  #held: Entry[] | undefined

  /** me is the user whose reactions are marked. touched is called for each row that has changed. */
  constructor(readonly me: () => string, readonly touched: (row: Row) => void) {}

  clear(): void {
    this.reset({ messages: [], head: 0, more: false }, false, true)
    this.seen = 0
    this.#held = undefined
  }

  row(seq: number): Row | undefined { return this.#bySeq.get(seq) }

  /** load asks for a page and collects the entries that arrive meanwhile, since the page may not include them. */
  async load(ask: () => Promise<Page>, put: (page: Page) => void): Promise<void> {
    const arrived: Entry[] = this.#arrived = []
    try {
      const page = await ask()
      put(page)
      for (const entry of arrived) if (entry.seq > page.head) this.#fold(entry)
    } finally {
      this.#arrived = undefined
    }
  }

  /** reset replaces all rows. */
  reset(page: Page, hasOlder: boolean, hasNewer: boolean): void {
    this.#bySeq.clear()
    this.rows = this.#rowsOf(page)
    this.seen = Math.max(this.seen, page.head)
    this.#tail = page.head
    this.hasOlder = hasOlder
    this.hasNewer = hasNewer
  }

  /** prepend adds older messages, and drops the newest ones above the limit. */
  prepend(page: Page): void {
    this.rows = [...this.#rowsOf(page), ...this.rows]
    this.hasOlder = page.more
    for (const row of this.rows.splice(maxRows)) {
      this.#bySeq.delete(row.entry.seq)
      this.hasNewer = true
    }
  }

  /** append adds newer messages, and drops the oldest ones above the limit. */
  append(page: Page): void {
    this.rows = [...this.rows, ...this.#rowsOf(page)]
    this.#tail = page.head
    this.hasNewer = page.more
    this.#dropOldest()
  }

  /** hold keeps new entries back until the missing ones before them are applied. */
  hold(): void { this.#held = [] }

  release(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const entry of held) this.apply(entry)
  }

  /** arrive applies a live entry, or holds it back. */
  arrive(entry: Entry): void {
    if (this.#held) this.#held.push(entry)
    else this.apply(entry)
  }

  /** apply adds the next entry of the log. Entries that were applied before have no effect. */
  apply(entry: Entry): void {
    if (entry.seq <= this.seen) return
    this.seen = entry.seq
    this.#arrived?.push(entry)
    this.#fold(entry)
  }

  /** skip records that the entries up to seq have been read, also if the last ones are no longer stored. */
  skip(seq: number): void { this.seen = Math.max(this.seen, seq) }

  /** react sets one user's reaction. */
  react(row: Row, data: unknown, mine: boolean): void {
    row.reactions = withReaction(row.reactions, data, mine)
    this.touched(row)
  }

  /** tally sets the totals of the reactions to a message, as large rooms send them. */
  tally(seq: number, counts: Record<string, number>): void {
    const row = this.#bySeq.get(seq)
    if (!row) return
    row.reactions = reactionsOf(counts, row.reactions.filter(({ mine }) => mine).map(({ emoji }) => emoji))
    this.touched(row)
  }

  #fold(entry: Entry): void {
    const row = this.#bySeq.get((isMessage(entry) ? entry.reply_to : entry.target) ?? 0)
    if (row && row.asOf < entry.seq) {
      row.asOf = entry.seq
      this.#change(row, entry)
    }
    if (!isMessage(entry) || this.hasNewer || entry.seq <= this.#tail) return
    this.#tail = entry.seq
    if (entry.collapse_key) this.#collapse(entry)
    this.rows = [...this.rows, this.#add(entry, entry.seq)]
    this.#dropOldest()
  }

  #change(row: Row, entry: Entry): void {
    const { data } = entry
    switch (entry.type) {
      case 'edit':
        row.entry = withObject({ ...row.entry, data })
        row.edited = true
        break
      case 'delete':
        if (!row.deleted) this.#uncount(row.entry)
        row.entry = { ...row.entry, data: {} }
        row.deleted = true
        row.reactions = []
        break
      case 'reaction':
        this.react(row, data, entry.from.user === this.me())
        return
      default:
        row.replies++
    }
    this.touched(row)
  }

  /** uncount takes a deleted reply from the number of replies to its message. */
  #uncount({ reply_to, seq }: Entry): void {
    const answered = this.#bySeq.get(reply_to ?? 0)
    if (!answered || answered.entry.seq >= seq || answered.replies === 0) return
    answered.replies--
    this.touched(answered)
  }

  /** collapse removes the message that a newer one with the same key replaces. */
  #collapse({ collapse_key, from }: Entry): void {
    this.rows = this.rows.filter(({ entry }) => entry.collapse_key !== collapse_key || entry.from.user !== from.user)
  }

  #dropOldest(): void {
    if (this.rows.length <= maxRows) return
    for (const row of this.rows.splice(0, this.rows.length - maxRows)) this.#bySeq.delete(row.entry.seq)
    this.hasOlder = true
  }

  #rowsOf(page: Page): Row[] { return page.messages.map(entry => this.#add(entry, page.head)) }

  #add(entry: Entry, asOf: number): Row {
    const row = rowOf(entry, asOf)
    this.#bySeq.set(entry.seq, row)
    return row
  }
}

/** withObject returns the entry as the broker stores it: the data of type text is an object. */
const withObject = (entry: Entry): Entry => entry.type === 'text' && typeof entry.data === 'string' ? { ...entry, data: { text: entry.data } } : entry

/** rowOf returns the row of an entry as a page of history has it. */
export function rowOf(entry: Entry, asOf = entry.seq): Row {
  return {
    entry: withObject(entry), asOf, edited: !!entry.edited, deleted: !!entry.deleted, replies: entry.replies ?? 0,
    reactions: reactionsOf(entry.reactions ?? {}, entry.mine ?? []),
  }
}

function reactionsOf(counts: Record<string, number>, mine: string[]): Reaction[] {
  return Object.entries(counts).map(([emoji, count]) => ({ emoji, count, mine: mine.some(own => plain(own) === plain(emoji)) }))
}

/** withReaction applies the data of a reaction. For a user's own reaction a repeat has no effect. */
export function withReaction(all: readonly Reaction[], data: unknown, mine: boolean): readonly Reaction[] {
  if (!isObject(data) || typeof data['emoji'] !== 'string') return all // the stub of an erased reaction
  const emoji = data['emoji']
  const on = data['on'] !== false
  const old = all.find(reaction => plain(reaction.emoji) === plain(emoji)) ?? { emoji, count: 0, mine: false }
  if (mine && old.mine === on) return all
  const now = { ...old, count: old.count + (on ? 1 : -1), mine: mine ? on : old.mine }
  return [...all.map(reaction => reaction === old ? now : reaction), ...all.includes(old) ? [] : [now]].filter(({ count }) => count > 0)
}
