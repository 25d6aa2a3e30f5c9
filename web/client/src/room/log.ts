import type { Annotated, Entry, Page } from '../wire.js'
import { isMessage, reactionsOf, rowOf, versionOf, withEdit, withoutContent, withReaction, type Row } from './row.js'

const maxRows = 1000
const abovePlace = 100 // So many rows stay above the reader's place, which fills any screen.

/** beginsThread reports whether an entry can have answers. */
function beginsThread({ entry }: Row): boolean {
  return isMessage(entry) && !entry.thread
}

/** LogOwner is the view that a log belongs to. */
export interface LogOwner {
  /** me returns the user whose reactions are marked. */
  me(): string
  /** shows reports whether a new entry becomes a row. */
  shows(entry: Entry): boolean
  /** touched is called for each row that has changed. */
  touched(row: Row): void
  /** recount is called for the first message of a thread if only the broker knows its answers. */
  recount(row: Row, newAnswer?: Entry): void
  /** isMember reports whether the user has unread answers at all. */
  isMember(): boolean
  /** place returns the seq of the oldest message at which somebody reads, or Infinity. */
  place(): number
}

/** Log is the loaded part of a view, with edits, deletions, reactions and answers applied to their targets. */
export class Log {
  rows: Row[] = []
  root: Row | undefined // the first message of a thread, which is not among its rows
  hasOlder = false
  hasNewer = true // without a page, all messages are newer
  seen = 0 // seq of the newest entry that was applied
  #tail = 0 // the rows have all messages up to this seq, unless there are newer ones to load
  readonly #bySeq = new Map<number, Row>()
  #arrived: Entry[] | undefined // while a page is loaded
  #held: Entry[] | undefined
  readonly #annotated = new Map<string, Annotated>() // by seq; they wait for their message, or for a page that may be older

  constructor(readonly owner: LogOwner) {}

  get isHeld(): boolean {
    return this.#held !== undefined
  }

  /** threads has the rows that have answers. */
  get threads(): Row[] {
    return [...this.rows, ...this.root ? [this.root] : []].filter(row => row.answers)
  }

  row(seq = 0): Row | undefined {
    return this.root?.entry.seq === seq ? this.root : this.#bySeq.get(seq)
  }

  /** isStray reports whether the rows prove that the thread of a message has no first message. */
  isStray({ thread = 0 }: Entry): boolean {
    const root = this.row(thread)
    if (root) return !beginsThread(root)
    return !this.hasOlder || thread > (this.rows[0]?.entry.seq ?? Infinity)
  }

  clear(): void {
    this.reset({ messages: [], head: 0, more: false }, true)
    this.root = undefined
    this.seen = 0
    this.#held = undefined
    this.#annotated.clear()
  }

  /** load asks for a page and collects the entries that arrive meanwhile, since the page may not include them. */
  async load(ask: () => Promise<Page>, put: (page: Page) => void): Promise<void> {
    const arrived: Entry[] = []
    this.#arrived = arrived
    try {
      const page = await ask()
      put(page)
      for (const entry of arrived) {
        if (entry.seq > page.head) this.#fold(entry)
      }
    } finally {
      this.#arrived = undefined
    }
  }

  /** reset replaces all rows by a page that was read backwards. */
  reset(page: Page, hasNewer: boolean): void {
    this.#bySeq.clear()
    this.rows = this.#rowsOf(page)
    this.seen = Math.max(this.seen, page.head)
    this.#tail = page.head
    this.hasOlder = page.more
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

  /** replace gives a row the form that it has in a page. */
  replace(row: Row, page: Page): void {
    const entry = page.messages.find(({ seq }) => seq === row.entry.seq)
    if (!entry) return
    Object.assign(row, rowOf(entry, page.head))
    this.owner.touched(row)
  }

  /** hold keeps new entries back until the missing ones before them are applied. */
  hold(): void {
    this.#held = []
  }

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
  skip(seq: number): void {
    this.seen = Math.max(this.seen, seq)
  }

  /** react sets one user's reaction. */
  react(row: Row, data: unknown, mine: boolean): void {
    row.reactions = withReaction(row.reactions, data, mine)
    this.owner.touched(row)
  }

  /** tally sets the totals of the reactions to a message, as large rooms send them. */
  tally(seq: number, counts: Record<string, number>): void {
    const row = this.row(seq)
    if (!row) return
    const own = row.reactions.filter(({ mine }) => mine).map(({ emoji }) => emoji)
    row.reactions = reactionsOf(counts, own)
    this.owner.touched(row)
  }

  /** annotate applies the annotations of a tally, and those that wait. Call it again after new entries and pages. */
  annotate(tallied: Record<number, Annotated> = {}): void {
    for (const pair of Object.entries(tallied)) this.#annotated.set(...pair)
    for (const [seq, { ver, value }] of this.#annotated) {
      if (!this.#arrived && Number(seq) <= this.seen) this.#annotated.delete(seq)
      const row = this.row(Number(seq))
      if (!row || row.deleted || ver < versionOf(row.entry)) continue
      row.entry = { ...row.entry, ver, annotations: value }
      this.owner.touched(row)
    }
  }

  #fold(entry: Entry): void {
    if (isMessage(entry)) this.#count(entry)
    else this.#change(entry)

    if (this.hasNewer || entry.seq <= this.#tail) return
    this.#tail = entry.seq
    if (entry.collapse_key) this.#collapse(entry)
    if (!this.owner.shows(entry)) return
    this.hasNewer = this.#isFull
    if (this.hasNewer) return
    this.rows = [...this.rows, this.#add(entry, entry.seq)]
    this.#dropOldest()
  }

  /** isFull reports whether one more row would drop one that a reader sees. The rows then end, and still get their changes. */
  get #isFull(): boolean {
    return this.rows.length >= maxRows && (this.rows[abovePlace]?.entry.seq ?? 0) >= this.owner.place()
  }

  /** behind returns the row with a seq if it does not include the entry yet. */
  #behind(seq: number | undefined, entry: Entry): Row | undefined {
    const row = this.row(seq)
    return row && row.asOf < entry.seq ? row : undefined
  }

  /** count adds a message to the replies and the answers of the messages that it names. */
  #count(entry: Entry): void {
    const quoted = this.#behind(entry.reply_to, entry)
    const root = this.#behind(entry.thread, entry)
    if (quoted && !quoted.deleted) quoted.replies++
    if (root && beginsThread(root)) this.#addAnswer(root, entry)
    for (const row of [quoted, root]) {
      if (!row) continue
      row.asOf = entry.seq
      this.owner.touched(row)
    }
  }

  #addAnswer(root: Row, entry: Entry): void {
    const { seq, ts, from, collapse_key } = entry
    const { answers } = root
    if (!answers || collapse_key) {
      this.owner.recount(root, entry) // the broker decides whether this begins a thread, or replaces an answer
      return
    }
    const isUnread = this.owner.isMember() && from.user !== this.owner.me() && seq > (answers.read ?? 0)
    root.answers = { ...answers, count: answers.count + 1, last: { seq, ts, from }, unread: (answers.unread ?? 0) + Number(isUnread) }
  }

  #change(entry: Entry): void {
    if (entry.type === 'delete') this.#recountAfter(entry)
    const row = this.#behind(entry.target, entry)
    if (!row) return
    row.asOf = entry.seq
    if (entry.type === 'edit') {
      row.entry = withEdit(row.entry, entry)
      row.edited = !entry.end
    } else if (entry.type === 'delete') {
      this.#delete(row, entry)
    } else if (entry.type === 'reaction') {
      row.reactions = withReaction(row.reactions, entry.data, entry.from.user === this.owner.me())
    }
    this.owner.touched(row)
  }

  #delete(row: Row, deletion: Entry): void {
    const quoted = this.#behind(row.entry.reply_to, deletion)
    if (!row.deleted && quoted && quoted.entry.seq < row.entry.seq && quoted.replies > 0) {
      quoted.replies--
      this.owner.touched(quoted)
    }
    row.entry = withoutContent(row.entry)
    row.deleted = true
    row.edited = false
    row.replies = 0
    row.reactions = []
  }

  /** recountAfter finds the threads that a deletion may have changed. It does not name the thread of its target. */
  #recountAfter({ seq, target = 0 }: Entry): void {
    const deleted = this.row(target)
    for (const root of this.threads) {
      const mayHaveIt = deleted ? deleted.entry.thread === root.entry.seq : root.entry.seq < target && target <= (root.answers?.last.seq ?? 0)
      if (mayHaveIt && root.asOf < seq) this.owner.recount(root)
    }
  }

  /** collapse removes the message that a newer one with the same key replaces. */
  #collapse({ collapse_key, from }: Entry): void {
    const isReplaced = ({ entry }: Row) => entry.collapse_key === collapse_key && entry.from.user === from.user
    for (const { entry } of this.rows.filter(isReplaced)) this.#bySeq.delete(entry.seq)
    this.rows = this.rows.filter(row => !isReplaced(row))
  }

  #dropOldest(): void {
    if (this.rows.length <= maxRows) return
    for (const row of this.rows.splice(0, this.rows.length - maxRows)) this.#bySeq.delete(row.entry.seq)
    this.hasOlder = true
  }

  #rowsOf(page: Page): Row[] {
    return page.messages.map(entry => this.#add(entry, page.head))
  }

  #add(entry: Entry, asOf: number): Row {
    const row = rowOf(entry, asOf)
    this.#bySeq.set(entry.seq, row)
    return row
  }
}
