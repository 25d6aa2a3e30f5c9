import { randomID } from './globals.js'
import { contentOf, isItem, isUploading, keyOf, type Content, type Item } from './item.js'
import type { Link } from './link.js'
import { ChatError, isTemporary, problemFrom } from './problem.js'
import type { Store } from './store.js'
import { Alarm } from './time.js'
import type { Problem } from './types/index.js'
import type { Ack, Refused } from './wire.js'

const pathOf = ({ room, type }: Item) => ['rooms', room, 'send', type]

const takeoverDelay = 5000 // Another tab has this many ms to send its item itself.
const overtakeDelay = 10_000 // max ms for which a message waits for an earlier upload
const dedupeWindow = 72 * 3_600_000 // limits.dedupe_window: after it, a repeat would be a second message

/** Reports are the calls that an outbox makes to its chat. */
export interface Reports {
  adding(item: Item): void // before the storage has it
  changed(item: Item): void
  needsConnection(): void
  stored(item: Item): void
  refused(item: Item, problem: Problem): void // for good
}

/** Lane is the room's item that is being sent. Without one, the room waits until the timer ends. */
interface Lane {
  item?: Item
  timer?: ReturnType<typeof setTimeout>
}

/** Outbox sends the items of each room in order, one after the other, until the broker has stored or refused them. */
export class Outbox {
  items: Item[] = []
  ended: Problem | undefined
  #store: Store | undefined
  #link: Link | undefined
  #openedAt = 0 // of the link
  #isClosing = false // A pause has given up on the remaining uploads.
  #early: Set<Item> | undefined = new Set()
  readonly #lanes = new Map<string, Lane>() // by room
  readonly #uploadingRooms = new Set<string>()
  readonly #idleWaits: (() => void)[] = []
  readonly #awaited = new Map<Item, (problem?: Problem) => void>()
  readonly #saved = new WeakSet<Item>() // The storage has had these items.
  readonly #takeover = new Alarm(() => { this.#catchUp() })
  #isShared = false // Another tab has written to the store.
  #isOutdated = false // It has done so since the store was last read.

  constructor(readonly reports: Reports) {}

  get isUploading(): boolean {
    return this.#uploadingRooms.size > 0
  }

  /** unsent counts the messages and their changes that a logout would delete, also those of other tabs. */
  get unsent(): number {
    const all = [...this.items.filter(item => !this.#hasEndedElsewhere(item)), ...this.#readStore().values()]
    return new Set(all.filter(({ type }) => type !== 'reaction').map(keyOf)).size
  }

  /** load continues with the stored items of a user, those of closed tabs too. Of another store's items, only the carried ones come along. */
  load(store: Store, isCarried: (item: Item) => boolean = () => false): void {
    const last = this.#store
    if (last && last.prefix !== store.prefix) {
      const left = this.items.filter(item => !isCarried(item))
      this.items = this.items.filter(isCarried)
      for (const item of this.items) last.remove(keyOf(item))
      for (const item of left) this.#settle(item, { code: 'closed', title: 'Another user has logged in, or another cluster has answered.' })
    }
    this.#store = store
    for (const item of this.items) this.#save(item)
    this.#adopt()
  }

  /** storeChanged is called when another tab may have written to the store. That tab can close at any time. */
  storeChanged(): void {
    if (!this.#isOutdated) this.#takeover.set(takeoverDelay)
    this.#isShared = this.#isOutdated = true
  }

  #readStore(): Map<string, Item> {
    const items = new Map<string, Item>()
    for (const key of this.#store?.keys() ?? []) {
      const stored = this.#store?.get(key)
      if (isItem(key, stored)) items.set(key, stored)
    }
    return items
  }

  /** adopt takes over the stored items that this tab lacks, and those that the user has retried in another tab. */
  #adopt(): void {
    const known = new Map(this.items.map(item => [keyOf(item), item]))
    const found: Item[] = []
    for (const [key, stored] of this.#readStore()) {
      const own = known.get(keyOf(stored))
      if (!own) {
        known.set(keyOf(stored), stored)
        this.#saved.add(stored)
        found.push(stored)
      } else if (own.refused && stored.at > own.at) {
        found.push(Object.assign(own, { at: stored.at, refused: !!stored.refused, problem: stored.problem }))
      }
      if (key === keyOf(stored)) continue
      this.#save(stored) // an older version has stored it
      this.#store?.remove(key)
    }
    if (found.length > 0) this.items = [...new Set([...this.items, ...found])].sort((a, b) => a.at - b.at)
    for (const item of found) this.reports.changed(item)
  }

  /** catchUp takes over what other tabs have done, and sends what is ready. The broker stores an item of two tabs once. */
  #catchUp(): void {
    if (this.#isOutdated && !this.ended) {
      this.#isOutdated = false
      this.#adopt()
      for (const item of this.items.filter(item => this.#hasEndedElsewhere(item))) this.discard(item)
    }
    for (const room of new Set(this.items.map(item => item.room))) this.#next(room)
  }

  /** hasEndedElsewhere reports whether another tab has sent or cancelled an item. It is false if this tab needs the item's seq. */
  #hasEndedElsewhere(item: Item): boolean {
    const isGone = (one: Item) => this.#saved.has(one) && !!this.#store?.isMissing(keyOf(one))
    return this.#isShared && isGone(item) && !this.#awaited.has(item) && this.#followers(item).every(isGone)
  }

  /** isEarly reports whether an item was added since the start of the app, and no connection has been open yet. */
  isEarly(item: Item): boolean {
    return !!this.#early?.has(item)
  }

  opened(link: Link): void {
    this.#link = link
    this.#openedAt = Date.now()
    this.#early = undefined
    this.#catchUp()
  }

  closed(): void {
    this.#link = undefined
    for (const room of this.#lanes.keys()) this.#free(room)
    this.#wakeDrains()
  }

  /**
   * drain returns when no upload runs and no item waits for its acknowledgement, or when the connection is lost. It does not wait
   * for the repeat of a failure, because Android stops timers in the background.
   */
  async drain(): Promise<void> {
    while (this.#link && (this.isUploading || [...this.#lanes.values()].some(({ item }) => item))) {
      await new Promise<void>(go => { this.#idleWaits.push(go) })
    }
  }

  /** overtake sends the texts that wait for an upload which a pause leaves unfinished. */
  async overtake(): Promise<void> {
    this.#isClosing = true
    this.#catchUp()
    await this.drain()
    this.#isClosing = false
  }

  /** setUploading records whether an upload of a room runs. */
  setUploading(room: string, isRunning: boolean): void {
    if (isRunning) this.#uploadingRooms.add(room)
    else this.#uploadingRooms.delete(room)
    this.#wakeDrains()
  }

  /** end fails all waits for items. The items stay in the storage. */
  end(reason: Problem): void {
    this.ended = reason
    for (const item of this.#awaited.keys()) this.#settle(item, reason)
  }

  /** clear drops all items, and stores no later ones. */
  clear(): void {
    for (const item of this.items) this.#remove(item)
    this.#store = undefined
  }

  /** outcome waits until the broker has stored an item that was just added. It fails when the item is refused. */
  outcome(item: Item): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#awaited.set(item, problem => {
        if (problem) reject(new ChatError(problem.code, problem.title, problem.retryAfter))
        else resolve()
      })
      if (item.refused || this.ended) this.#settle(item, item.problem ?? this.ended)
    })
  }

  #settle(item: Item, problem?: Problem): void {
    this.#awaited.get(item)?.(problem)
    this.#awaited.delete(item)
  }

  /** add stores an item before it is sent. */
  add(room: string, type: string, content: Omit<Content, 'cid'> & { cid?: string | undefined }, more?: Partial<Item>): Item {
    if (this.#isOutdated) this.#catchUp() // The older items of a closed tab go first.
    if (!this.#link) this.reports.needsConnection()
    const cid = content.cid || randomID()
    const at = Math.max(Date.now(), (this.items.at(-1)?.at ?? 0) + 0.001) // keeps the order after a reload
    const item: Item = { cid, room, type, at, payload: JSON.stringify({ ...content, cid }), ...more }
    if (this.#store) this.reports.adding(item)
    this.items.push(item)
    this.#early?.add(item)
    this.update(item)
    return item
  }

  /** update stores an item that has changed, and sends it if it is ready. */
  update(item: Item): void {
    if (item.refused) this.#settle(item, item.problem)
    this.#save(item)
    this.reports.changed(item)
    this.#next(item.room)
  }

  /** move gives the items of a room to another one. */
  move(room: string, to: string): void {
    for (const item of this.items.filter(item => item.room === room)) {
      this.#store?.remove(keyOf(item))
      item.room = to
      this.#save(item)
    }
  }

  /** retry sends a refused item again. */
  retry(item: Item): void {
    if (!this.#link) this.reports.needsConnection()
    Object.assign(item, { at: Date.now(), refused: false, problem: undefined })
    this.update(item)
  }

  /** discard ends the attempts to send an item. If one has reached the broker, its entry still arrives. */
  discard(item: Item): void {
    this.#settle(item, { code: 'closed', title: 'The message was discarded.' })
    this.#remove(item)
    for (const other of this.#followers(item)) this.#remove(other)
    this.#continueAfter(item)
  }

  /** acknowledged is called for each message of this user that the broker has stored. */
  acknowledged(ack: Ack): void {
    const item = this.items.find(({ cid, room }) => cid === ack.cid && room === ack.room)
    if (!item) return
    for (const other of this.#followers(item)) { // before the item is removed, so that a reload finds them complete
      delete other.follows
      other.payload = JSON.stringify({ ...contentOf(other), target: ack.seq })
      this.#save(other)
    }
    item.seq = ack.seq
    this.#remove(item)
    this.reports.stored(item)
    this.#settle(item)
    this.#continueAfter(item)
  }

  /** refused handles an event of me/error. An event without a cid is about the item that is being sent to its topic. */
  refused(error: Refused): void {
    const sending = [...this.#lanes.values()].flatMap(lane => lane.item ?? [])
    const hasTopic = (item: Item) => error.topic === this.#link?.topic(pathOf(item))
    const item = sending.find(item => error.cid ? item.cid === error.cid && (!error.topic || hasTopic(item)) : hasTopic(item))
    if (item) this.#refuse(item, problemFrom(error))
  }

  /** followers returns the changes that wait for the seq of a message. */
  #followers({ room, cid }: Item): Item[] {
    return this.items.filter(other => other.room === room && other.follows === cid)
  }

  #refuse(item: Item, problem: Problem): void {
    if (this.#hasEndedElsewhere(item)) {
      this.discard(item)
      return
    }
    item.problem = problem
    item.refused = !isTemporary(problem)
    if (item.refused) this.#settle(item, problem)
    if (item.refused && item.type === 'reaction') this.#remove(item)
    else this.#save(item)
    if (item.refused) this.reports.refused(item, problem)
    this.reports.changed(item)
    this.#free(item.room)
    if (item.refused) this.#next(item.room)
    else this.#lanes.set(item.room, { timer: setTimeout(() => { this.#done(item.room) }, (problem.retryAfter ?? 2) * 1000) })
  }

  #next(room: string): void {
    const link = this.#link
    if (!link || this.#lanes.has(room)) return
    const item = this.#pick(room)
    if (!item) return
    if (this.#hasEndedElsewhere(item)) {
      this.discard(item)
      return
    }
    if (Date.now() - item.at > dedupeWindow) {
      this.#refuse(item, { code: 'too_old', title: 'This message is too old.' })
      return
    }
    const lane = { item }
    this.#lanes.set(room, lane)
    link.publish(pathOf(item), item.payload, 1, problem => {
      if (this.#lanes.get(room) !== lane) return // its answer came before, on me/ack or me/error
      if (!problem) this.acknowledged({ cid: item.cid, room, seq: 0, ts: item.at }) // only me/ack has the seq
      else if (problem.code !== 'offline') this.#refuse(item, problem)
    })
  }

  /**
   * pick returns the item that a room sends now. An upload is overtaken at once by a change of a stored message, and by a message
   * without files after overtakeDelay. Time without a connection does not count, because no upload runs then.
   */
  #pick(room: string): Item | undefined {
    const waiting = this.items.filter(item => item.room === room && !item.refused && !item.follows)
    const [first] = waiting
    if (!first || !isUploading(first)) return first
    const change = waiting.find(item => contentOf(item).target)
    const text = waiting.find(item => !item.files)
    if (change || !text) return change
    const wait = Math.max(first.at, text.at, this.#openedAt) + overtakeDelay - Date.now()
    if (wait <= 0 || this.#isClosing) return text
    new Alarm(() => { this.#next(room) }).set(wait)
    return undefined
  }

  /** continueAfter sends the items that have waited for one that has left the outbox. */
  #continueAfter(item: Item): void {
    if (this.#lanes.get(item.room)?.item === item) this.#free(item.room)
    this.#next(item.room)
  }

  #free(room: string): void {
    clearTimeout(this.#lanes.get(room)?.timer)
    this.#lanes.delete(room)
    this.#wakeDrains()
  }

  #wakeDrains(): void {
    for (const go of this.#idleWaits.splice(0)) go()
  }

  #done(room: string): void {
    this.#free(room)
    this.#next(room)
  }

  #remove(item: Item): void {
    this.items = this.items.filter(other => other !== item)
    this.#store?.remove(keyOf(item))
    this.reports.changed(item)
  }

  #save(item: Item): void {
    this.#store?.set(keyOf(item), { ...item, local: undefined })
    if (this.#store?.isMissing(keyOf(item)) === false) this.#saved.add(item)
    else this.#saved.delete(item)
  }
}
