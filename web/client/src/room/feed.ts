import { Emitter } from '../events.js'
import { contentOf, type Item } from '../item.js'
import type { SavedView } from '../keeper.js'
import { hasCode } from '../problem.js'
import { Alarm } from '../time.js'
import type { Feed, Hold, Message } from '../types/index.js'
import type { Entry, Page, ThreadMark } from '../wire.js'
import type { Channel } from './channel.js'
import type { History } from './history.js'
import { Log } from './log.js'
import type { Scene } from './messages.js'
import { expiryOf, isMessage, type Row } from './row.js'
import { Shown } from './shown.js'

/** FeedOwner is what the views of one room share. */
export interface FeedOwner {
  readonly channel: Channel
  readonly scene: Scene
  readonly isMember: boolean
  /** The first seq that the user can read. */
  readonly visibleFrom: number
  /** toggled is called when a view was opened or closed, loaded when it has its first page. */
  toggled(): void
  loaded(): void
  refreshed(feed: ChatFeed): void
}

/** ChatFeed has the loaded messages of one view, with the user's own unsent ones at their end. */
export class ChatFeed extends Emitter implements Feed {
  isOpen = false
  denied = false // The user has lost access, so the open view is empty.
  readonly log: Log
  protected readonly shown = new Shown()
  #hasPage = false
  #remembered: readonly Row[] | undefined // the rows of an earlier opening, until the first page comes
  #saved: SavedView | undefined // the rows of the cache, until the first page comes
  #messages: readonly Message[] | undefined
  #stored: Item[] = [] // acknowledged, but their entries are still to come
  #loading: Promise<void> = Promise.resolve()
  #holds = 0
  #closings = 0
  #held: Promise<void> | undefined // the opening by a hold; without it, the view is closed or the app has opened it
  readonly #places = new Set<{ seq: number }>()
  readonly #uncounted = new Set<Row>()
  #marks: ThreadMark[] | undefined // those that arrive while a page loads, which may be older than they are
  readonly #expiry = new Alarm(() => { this.refresh() })

  constructor(protected readonly owner: FeedOwner, protected readonly history: History) {
    super()
    this.log = new Log({
      me: () => owner.channel.hub.me.id,
      isMember: () => owner.isMember,
      place: () => this.#place,
      shows: entry => history.shows(entry) || this.#isStray(entry),
      touched: row => { this.shown.forget(row) },
      recount: (row, newAnswer) => { this.#recount(row, newAnswer) },
    })
  }

  get messages(): readonly Message[] {
    return this.#messages ??= this.#build()
  }

  get hasOlder(): boolean {
    return this.#saved?.hasOlder ?? (this.log.hasOlder && (this.log.rows[0]?.entry.seq ?? Infinity) > this.owner.visibleFrom)
  }

  get hasNewer(): boolean {
    return this.isOpen && !this.denied && !this.#remembered && !this.#saved && this.log.hasNewer
  }

  async open(around?: number): Promise<void> {
    const wasOpen = this.isOpen
    const closings = this.#closings
    this.isOpen = true
    if (!wasOpen) this.owner.toggled()
    const { hub } = this.owner.channel
    const saved = wasOpen || around !== undefined ? undefined : this.#saved = hub.keeper?.view(this.history)
    if (saved || !hub.link) this.#remember()
    const load = async () => {
      await this.#inTurn(() => this.loadFirst(around))
      if (this.#hasPage) this.owner.loaded()
    }
    const fail = () => {
      hub.recent.remove(this)
      if (!wasOpen && closings === this.#closings) this.close() // otherwise a later opening owns the view
    }
    if (saved) saved.loadBehind(load, fail)
    else await load().catch((error: unknown) => {
      fail()
      const isLoss = hasCode(error, 'banned', 'not_member', 'forbidden', 'not_found')
      if (isLoss && this.isOpen && closings === this.#closings) this.#deny()
      throw error
    })
  }

  async older(): Promise<void> {
    if (!this.#saved?.showOlder()) await this.#inTurn(async () => {
      const before = this.log.rows[0]?.entry.seq
      if (before && this.hasOlder) await this.load(() => this.history.page({ before }), page => { this.log.prepend(page) })
    })
  }

  newer(): Promise<void> {
    return this.#inTurn(async () => {
      const after = this.log.rows.at(-1)?.entry.seq
      if (after && this.log.hasNewer) await this.#loadAfter(after)
    })
  }

  close(): void {
    if (this.#hasPage && !this.log.hasNewer) this.owner.channel.hub.recent.put(this, this.log.rows)
    this.isOpen = false
    this.#closings++
    this.#held = undefined
    this.#empty()
    this.owner.toggled()
    this.refresh()
  }

  /** reset drops all that the view has of its user. It returns a function that opens the view again if it was open. */
  reset(): () => void {
    if (!this.isOpen) return () => {}
    const wasHeld = this.#held !== undefined
    this.close()
    return () => {
      const opened = this.open()
      opened.catch(() => {}) // without access the view stays closed
      if (wasHeld) this.#held = opened
    }
  }

  hold(): Hold {
    this.#holds++
    if (!this.isOpen) this.#held = this.open()
    const opened = this.denied ? this.open() : this.#held ?? this.#loading
    opened.catch(() => {}) // the caller need not wait for it
    let isReleased = false
    const release = () => {
      if (isReleased) return
      isReleased = true
      this.#holds--
      if (this.#holds === 0 && this.#held) this.close()
    }
    return { opened, release }
  }

  keepPlace(seq: number): () => void {
    const place = { seq }
    this.#places.add(place)
    return () => { this.#places.delete(place) }
  }

  /** reload loads the page again that the user reads. */
  async reload(): Promise<void> {
    const { rows, hasNewer } = this.log
    const middle = rows[Math.floor(rows.length / 2)]
    const place = rows.find(({ entry }) => entry.seq >= this.#place) ?? (hasNewer ? middle : undefined)
    if (this.isOpen) await this.open(place?.entry.seq)
  }

  /** refresh builds the list of messages again when it is read the next time. */
  refresh(): void {
    this.#messages = undefined
    this.changed()
    this.owner.refreshed(this)
  }

  /** rebuild also makes new objects for the messages in a range of seqs, without its start. */
  rebuild(after = 0, upTo = Infinity): void {
    if (upTo === Infinity) this.shown.forget()
    for (const row of [...this.log.rows, ...this.log.root ? [this.log.root] : []]) {
      if (row.entry.seq > after && row.entry.seq <= upTo) this.shown.forget(row)
    }
    this.refresh()
  }

  /** arrived takes an entry of the live subscription. */
  arrived(entry: Entry): void {
    if (!this.isOpen) return
    this.log.arrive(entry)
    this.#settle()
  }

  /** storedItem keeps an acknowledged item in view until its entry comes. */
  storedItem(item: Item): void {
    if (this.isOpen) this.#stored.push(item)
    this.#settle()
  }

  threadMarked(mark: ThreadMark): void {
    this.#marks?.push(mark)
    const { thread, read, unread } = mark
    const root = this.log.row(thread)
    if (!root?.answers || read < (root.answers.read ?? 0)) return
    root.answers = { ...root.answers, read, unread }
    this.shown.forget(root)
    this.refresh()
    if (read < root.answers.last.seq) this.#recount(root) // an answer may have overtaken the mark
  }

  /** recountThread asks the broker for the answers to a message, if that is loaded. */
  recountThread(seq: number): void {
    const root = this.log.row(seq)
    if (root) this.#recount(root)
  }

  /** lost is called when the connection ends. Entries of the next one wait for those in between. */
  lost(): void {
    if (this.#hasPage) this.log.hold()
    else this.#remember()
  }

  /** caughtUp is called when the entries that came without a connection are applied. */
  caughtUp(): void {
    this.log.release()
    for (const root of this.log.threads) {
      if (root.answers?.unread) this.#recount(root) // another device may have read them
    }
    if (this.log.rows.some(({ entry }) => entry.annotations)) { // The backend uses annotations, and sync does not return them.
      const put = (page: Page) => { for (const row of this.log.rows) this.log.replace(row, page) }
      this.#inTurn(() => this.load(() => this.history.page({}), put)).catch(() => {}) // it fails only without access
    }
    this.#settle()
  }

  /** items has the user's messages and changes that the rows do not include yet. */
  protected get items(): Item[] {
    const { id, hub } = this.owner.channel
    return [...this.#stored, ...hub.outbox.items.filter(item => item.room === id)]
  }

  protected isVisible({ entry }: Row): boolean {
    return entry.seq >= this.owner.visibleFrom && expiryOf(entry) > this.owner.channel.hub.clock.now()
  }

  protected async loadFirst(around: number | undefined): Promise<void> {
    const ask = () => around === undefined ? (this.#saved ?? this.history).page({}) : this.history.page({ before: around + 1 })
    await this.load(ask, page => {
      this.log.reset(page, around !== undefined)
      this.#hasPage = true
      this.denied = false
      this.#remembered = this.#saved = undefined
    })
    if (around !== undefined) await this.#loadAfter(around)
  }

  protected async load(ask: () => Promise<Page>, put: (page: Page) => void): Promise<void> {
    const marks: ThreadMark[] = []
    this.#marks = marks
    await this.log.load(ask, page => {
      for (const entry of page.messages) this.owner.channel.hub.clock.confirm(entry.ts, expiryOf(entry))
      if (this.isOpen) put(page)
    }).finally(() => { this.#marks = undefined })
    for (const mark of marks) this.threadMarked(mark)
    this.#settle()
  }

  #empty(): void {
    this.#hasPage = this.denied = false
    this.#remembered = this.#saved = undefined
    this.#stored = []
    this.#expiry.set(Infinity)
    this.log.clear()
  }

  #deny(): void {
    this.#empty()
    this.denied = true
    this.refresh()
  }

  get #place(): number {
    return Math.min(...Array.from(this.#places, ({ seq }) => seq))
  }

  #loadAfter(after: number): Promise<void> {
    return this.load(() => this.history.page({ after }), page => { this.log.append(page) })
  }

  /** inTurn runs the loads of a view one after the other. */
  #inTurn(load: () => Promise<void>): Promise<void> {
    const next = this.#loading.then(load)
    this.#loading = next.catch(() => {}) // the caller of the load handles its error
    return next
  }

  #remember(): void {
    if (!this.isOpen || this.#hasPage) return
    this.#remembered ??= this.owner.channel.hub.recent.get(this)
    this.refresh()
  }

  #isStray(entry: Entry): boolean {
    if (!this.history.showsStrays || !isMessage(entry)) return false
    const root = this.log.row(entry.thread)
    const isRootHidden = (entry.thread ?? Infinity) < this.owner.visibleFrom
    return isRootHidden || this.log.isStray(entry) || root !== undefined && !this.isVisible(root)
  }

  #recount(root: Row, newAnswer?: Entry): void {
    if (this.#uncounted.has(root)) return
    this.#uncounted.add(root)
    const { seq } = root.entry
    this.#inTurn(async () => {
      this.#uncounted.delete(root)
      if (this.log.row(seq) !== root) return
      await this.load(() => this.history.one(seq), page => { this.log.replace(root, page) })
      // An answer that the broker has not counted belongs to the timeline.
      const isMissing = newAnswer && !root.answers && !this.log.row(newAnswer.seq) && this.history.showsStrays
      if (isMissing && !this.log.hasNewer) await this.loadFirst(undefined)
    }).catch(() => {}) // it fails only without access, and then the old count stays
  }

  /** settle drops the acknowledged items that the rows include by now. */
  #settle(): void {
    const done = this.#stored.filter(item => (item.seq ?? 0) <= this.log.seen)
    this.#stored = this.#stored.filter(item => !done.includes(item))
    for (const item of done.filter(({ type }) => type === 'reaction')) {
      const { target, data } = contentOf(item) // large rooms send totals instead of an entry
      const row = this.log.row(target)
      if (row) this.log.react(row, data, true)
    }
    this.log.annotate()
    this.refresh()
  }

  #build(): Message[] {
    const rows = (this.#saved?.rows ?? this.#remembered ?? this.log.rows).filter(row => this.isVisible(row))
    const { root } = this.log
    const expiries = [...rows, ...root && this.isVisible(root) ? [root] : []].map(({ entry }) => expiryOf(entry))
    this.#expiry.set(Math.min(...expiries) - this.owner.channel.hub.clock.now())
    return this.shown.messages(rows, this.items, this.history, this.owner.scene)
  }
}
