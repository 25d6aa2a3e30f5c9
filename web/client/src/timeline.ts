import { Emitter } from './events.js'
import { Log, type Row } from './log.js'
import { messageOf, sentMessage, type Reader } from './messages.js'
import { contentOf, type Item } from './outbox.js'
import { ChatError } from './problem.js'
import type { Hub } from './room.js'
import type { Message } from './types.js'
import type { Entry, Member, Page, Receipt, Synced } from './wire.js'

const pageSize = 50
const smallRoom = 100       // members; larger rooms have no receipts
const mostMissed = 1000     // after more missed entries, the newest page is loaded instead

/** Timeline is the part of a room that has its loaded messages, with the user's own unsent ones at their end. */
export class Timeline extends Emitter<{ change: void }> {
  isOpen = false
  readonly log: Log
  #messages: readonly Message[] | undefined
  #built = new WeakMap<Row, Message>()
  #stored: Item[] = []    // acknowledged, but their entries are still to come
  #readers = new Map<string, Reader>()
  #missed = 0
  #loading: Promise<void> = Promise.resolve()
  named: Promise<void> | undefined // set while its id is not known: that of a direct room contains the user's own

  constructor(public id: string, readonly hub: Hub) {
    super()
    this.log = new Log(() => hub.me.id, row => { this.#built.delete(row) })
  }

  get isLoaded(): boolean { return this.isOpen && (!this.log.hasNewer || this.log.rows.length > 0) }
  /** loaded ends when the loads that were begun so far have. */
  get loaded(): Promise<void> { return this.#loading }
  get hasOlder(): boolean { return this.log.hasOlder }
  get hasNewer(): boolean { return this.isOpen && this.log.hasNewer }
  get messages(): readonly Message[] { return this.#messages ??= this.#build() }

  /** refresh builds the list of messages again when it is read the next time. */
  refresh(): void {
    this.#messages = undefined
    this.notify()
  }

  /** renamed also builds messages again that did not change themselves. */
  renamed(): void {
    this.#built = new WeakMap()
    this.refresh()
  }

  async open(around?: number): Promise<void> {
    const { isOpen } = this
    if (!isOpen) this.hub.follow(this.id, true)
    this.isOpen = true
    await this.#one(async () => {
      if (around === undefined) await this.#load({}, page => { this.log.reset(page, page.more, false) })
      else {
        await this.#load({ before: around + 1 }, page => { this.log.reset(page, page.more, true) })
        await this.#load({ after: around }, page => { this.log.append(page) })
      }
    }).catch((error: unknown) => {
      if (!isOpen) this.close()
      throw error
    })
    void this.#loadReaders()
  }

  older(): Promise<void> {
    return this.#one(async () => {
      const first = this.log.rows[0]
      if (first && this.log.hasOlder) await this.#load({ before: first.entry.seq }, page => { this.log.prepend(page) })
    })
  }

  newer(): Promise<void> {
    return this.#one(async () => {
      const last = this.log.rows.at(-1)
      if (last && this.log.hasNewer) await this.#load({ after: last.entry.seq }, page => { this.log.append(page) })
    })
  }

  close(): void {
    this.hub.follow(this.id, false)
    this.isOpen = false
    this.log.clear()
    this.#stored = []
    this.#readers.clear()
    this.refresh()
  }

  /** one runs the loads of a room one after the other. */
  #one(load: () => Promise<void>): Promise<void> {
    const next = this.#loading.then(load)
    this.#loading = next.catch(() => {}) // the caller of the load handles its error
    return next
  }

  async #load(where: object, put: (page: Page) => void): Promise<void> {
    if (this.named) await this.named
    const ask = () => this.hub.calls.read<Page>('history', { room: this.id, limit: pageSize, ...where }).catch((error: unknown) => {
      if (this.id.startsWith('dm~') && error instanceof ChatError && error.code === 'not_found') return { messages: [], head: 0, more: false }
      throw error // the first message creates a direct room, other rooms have to be there
    })
    await this.log.load(ask, page => { if (this.isOpen) put(page) })
    this.#settle()
  }

  /** arrived takes an entry of the live subscription. */
  arrived(entry: Entry): void {
    if (!this.isOpen) return
    this.log.arrive(entry)
    this.#settle()
  }

  /** lost is called when the connection ends. Entries of the next one wait for those in between. */
  lost(): void { if (this.isLoaded) this.log.hold() }

  /** synced applies the entries that came while there was no connection. It returns false if there are more. */
  async synced({ from, to, gap, live, messages, error }: Synced['rooms'][number]): Promise<boolean> {
    if (!error) {
      this.#missed += to + 1 - from
      for (const entry of messages) this.log.apply(entry)
      if (!gap && !live && this.#missed < mostMissed) {
        this.log.skip(to)
        return false
      }
      if (gap || !live) await this.reload()
      else this.log.skip(to)
    }
    this.#missed = 0
    this.log.release()
    void this.#loadReaders()
    this.#settle()
    return true
  }

  /** reload loads the page again that the user reads. */
  async reload(): Promise<void> {
    const { rows, hasNewer } = this.log
    if (this.isOpen) await this.open(hasNewer ? rows[rows.length >> 1]?.entry.seq : undefined)
  }

  /** storedItem keeps an acknowledged item in view until its entry comes. */
  storedItem(item: Item): void {
    if (this.isOpen) this.#stored.push(item)
    this.#settle()
  }

  #settle(): void {
    const done = this.#stored.filter(item => (item.seq ?? 0) <= this.log.seen)
    this.#stored = this.#stored.filter(item => !done.includes(item))
    for (const item of done) {
      if (item.type !== 'reaction') continue
      const { target = 0, data } = contentOf(item) // large rooms send totals instead of an entry
      const row = this.log.row(target)
      if (row) this.log.react(row, data, true)
    }
    this.refresh()
  }

  async #loadReaders(): Promise<void> {
    const answer = await this.hub.calls.read<{ members: Member[]; total: number }>('members', { room: this.id, limit: smallRoom }).catch(() => null)
    if (!answer || answer.total > smallRoom || !this.isOpen) return // guests may not list members
    for (const { user, read = 0, delivered = 0, ...from } of answer.members) this.readBy({ ...from, user, seq: read, delivered })
  }

  /** readBy records how far a member has received and read the messages. */
  readBy({ seq, delivered, ...from }: Receipt): void {
    this.hub.people.learn(from)
    const old = this.#readers.get(from.user) ?? { read: 0, delivered: 0 }
    const now = { user: from.user, read: Math.max(seq, old.read), delivered: Math.max(delivered, old.delivered) }
    this.#readers.set(from.user, now)
    for (const row of this.log.rows) {
      const at = row.entry.seq
      if (at > old.read && at <= now.read || at > old.delivered && at <= now.delivered) this.#built.delete(row)
    }
    this.refresh()
  }

  #build(): Message[] {
    const { me, people, outbox } = this.hub
    const scene = { me, people, readers: [...this.#readers.values()] }
    const changes = new Map<string | number, Item[]>() // by the seq or the cid of the message that they change
    const unsent: Item[] = []
    for (const item of [...this.#stored, ...outbox.items.filter(item => item.room === this.id)]) {
      const target = item.follows ?? contentOf(item).target
      if (target === undefined) unsent.push(item)
      else changes.set(target, [...changes.get(target) ?? [], item])
    }
    const stored = this.log.rows.map(row => {
      const own = changes.get(row.entry.seq)
      if (own) return messageOf(row, own, scene)
      const message = this.#built.get(row) ?? messageOf(row, [], scene)
      this.#built.set(row, message)
      return message
    })
    // A message can arrive, live or in a page of history, before its acknowledgement.
    const pending = unsent.filter(item => item.refused || !stored.some(({ key }) => key === item.cid))
    return [...stored, ...pending.map(item => sentMessage(item, changes.get(item.seq ?? item.cid) ?? [], scene))]
  }
}
