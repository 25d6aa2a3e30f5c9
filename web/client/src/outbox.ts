import type { Link } from './link.js'
import { randomID } from './login.js'
import { ChatError, problemFrom } from './problem.js'
import { fromJSON, is, isCount, isNumber, isText, maybe, shape } from './shape.js'
import type { Store } from './store.js'
import type { Problem } from './types.js'
import type { Ack, Refused } from './wire.js'

/** Item is a message, edit, deletion or reaction on its way to the broker. */
export interface Item {
  cid: string; room: string; type: string; at: number
  payload: string     // the bytes that are sent, also when they are sent again
  follows?: string    // cid of a message that has no seq yet: the target, which is added when it is known
  problem?: Problem | undefined
  refused?: boolean   // it is sent again only when the user wants it
  seq?: number        // set when the broker has stored it
}

/** Content is the envelope inside a payload. */
export interface Content {
  cid: string; data: unknown; target?: number | undefined; reply_to?: number | undefined; thread?: number | undefined
  mentions?: string[] | undefined; ttl?: number | undefined
}
export const contentOf = (item: Item): Content => JSON.parse(item.payload) as Content

/** isItem checks what is stored under the key cid. Other programs and versions share the storage. */
function isItem(cid: string, stored: unknown): stored is Item {
  const problem = maybe(shape({ code: isText, title: isText }))
  return shape({ cid: is(cid), room: isText, type: isText, at: isNumber, payload: isText, follows: maybe(isText), seq: is(undefined), problem })(stored)
    && shape({ cid: is(cid), target: maybe(isCount) })(fromJSON((stored as Item).payload))
}

const pathOf = ({ room, type }: Item) => ['rooms', room, 'send', type]

const retried = ['slow_mode', 'rate_limited', 'no_quorum', 'storage_full', 'outcome_unknown']
const longestSend = 10_000 // ms without an answer until the connection is checked
const dedupeWindow = 72 * 3_600_000 // limits.dedupe_window: after it, a repeat would be a second message

/** Reports are what an outbox tells the chat. */
export interface Reports {
  changed(item: Item): void
  stored(item: Item): void
  dropped(problem: Problem): void // of a refused reaction, which no message can show
  silent: () => void              // no answer came in time
}

/** Lane is the room's item that is being sent. Without one, the room waits until the timer ends. */
interface Lane { item?: Item; timer: ReturnType<typeof setTimeout> }

/** Outbox sends the items of each room in order, one after the other, until the broker has stored or refused them. */
export class Outbox {
  items: Item[] = []
  #store: Store | undefined
  #link: Link | undefined
  readonly #lanes = new Map<string, Lane>() // by room
  readonly #awaited = new Map<Item, (problem?: Problem) => void>()
  #ended: Problem | undefined

  constructor(readonly reports: Reports) {}

  /** load continues with the stored items of a user, those of closed tabs too. */
  load(store: Store): void {
    if (this.#store && this.#store.prefix !== store.prefix) { // the items belong to another user
      for (const item of this.items.splice(0)) this.#settle(item, { code: 'closed', title: 'Another user has logged in.' })
    }
    this.#store = store
    for (const item of this.items) this.#save(item)
    const known = new Set(this.items.map(item => item.cid))
    const found = store.keys().filter(cid => !known.has(cid)).flatMap(cid => {
      const stored = store.get(cid)
      return isItem(cid, stored) ? [stored] : []
    })
    this.items = [...this.items, ...found].sort((a, b) => a.at - b.at)
    for (const item of found) this.reports.changed(item)
  }

  opened(link: Link): void {
    this.#link = link
    for (const room of new Set(this.items.map(item => item.room))) this.#next(room)
  }

  closed(): void {
    this.#link = undefined
    for (const room of this.#lanes.keys()) this.#free(room)
  }

  /** end fails all waits for items. The items stay in the storage. */
  end(reason: Problem): void {
    this.#ended = reason
    for (const item of this.#awaited.keys()) this.#settle(item, reason)
  }

  /** outcome waits until the broker has stored an item that was just added. It fails when the item is refused. */
  outcome(item: Item): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#awaited.set(item, problem => {
        if (problem) reject(new ChatError(problem.code, problem.title, problem.retryAfter))
        else resolve()
      })
      if (item.refused || this.#ended) this.#settle(item, item.problem ?? this.#ended)
    })
  }

  #settle(item: Item, problem?: Problem): void {
    this.#awaited.get(item)?.(problem)
    this.#awaited.delete(item)
  }

  /** add stores an item before it is sent. */
  add(room: string, type: string, content: Omit<Content, 'cid'> & { cid?: string | undefined }, follows?: string): Item {
    const cid = content.cid || randomID()
    const at = Math.max(Date.now(), (this.items.at(-1)?.at ?? 0) + 0.001) // keeps the order after a reload
    const item: Item = { cid, room, type, at, payload: JSON.stringify({ ...content, cid }), ...follows && { follows } }
    this.items.push(item)
    this.#save(item)
    this.reports.changed(item)
    this.#next(room)
    return item
  }

  /** move gives the items of a room to another one. */
  move(room: string, to: string): void {
    for (const item of this.items.filter(item => item.room === room)) this.#save(Object.assign(item, { room: to }))
  }

  /** retry sends a refused item again. */
  retry(item: Item): void {
    Object.assign(item, { at: Date.now(), refused: false, problem: undefined })
    this.#save(item)
    this.reports.changed(item)
    this.#next(item.room)
  }

  discard(item: Item): void {
    this.#remove(item)
    for (const other of this.items.filter(other => other.follows === item.cid)) this.#remove(other)
  }

  /** acknowledged is called for each message of this user that the broker has stored. */
  acknowledged(ack: Ack): void {
    const item = this.items.find(({ cid, room }) => cid === ack.cid && room === ack.room)
    if (!item) return
    for (const other of this.items) { // before the item is removed, so that a reload finds them complete
      if (other.follows !== item.cid) continue
      delete other.follows
      other.payload = JSON.stringify({ ...contentOf(other), target: ack.seq })
      this.#save(other)
    }
    item.seq = ack.seq
    this.#remove(item)
    this.reports.stored(item)
    this.#settle(item)
    if (this.#lanes.get(item.room)?.item === item) this.#done(item.room)
  }

  /** refused handles an event of me/error. An event without a cid is about the item that is being sent to its topic. */
  refused(error: Refused): void {
    const sending = [...this.#lanes.values()].map(lane => lane.item)
    const item = sending.find(item => item && (error.cid ? item.cid === error.cid : error.topic === this.#link?.topic(pathOf(item))))
    if (item) this.#refuse(item, problemFrom(error))
  }

  #refuse(item: Item, problem: Problem): void {
    item.problem = problem
    item.refused = !retried.includes(problem.code)
    if (item.refused) this.#settle(item, problem)
    if (item.refused && item.type === 'reaction') {
      this.#remove(item)
      this.reports.dropped(problem)
    } else this.#save(item)
    this.reports.changed(item)
    this.#free(item.room)
    if (item.refused) this.#next(item.room)
    else this.#lanes.set(item.room, { timer: setTimeout(() => { this.#done(item.room) }, (problem.retryAfter ?? 2) * 1000) })
  }

  #next(room: string): void {
    const link = this.#link
    if (!link || this.#lanes.has(room)) return
    const item = this.items.find(item => item.room === room && !item.refused && !item.follows)
    if (!item) return
    if (Date.now() - item.at > dedupeWindow) {
      this.#refuse(item, { code: 'too_old', title: 'This message is too old.' })
      return
    }
    const lane = { item, timer: setTimeout(this.reports.silent, longestSend) }
    this.#lanes.set(room, lane)
    link.publish(pathOf(item), item.payload, 1, (problem, puback) => {
      if (this.#lanes.get(room) !== lane) return // its answer came before, on me/ack or me/error
      const seq = Number(puback?.properties?.userProperties?.seq ?? 0)
      if (!problem) this.acknowledged({ cid: item.cid, room, seq, ts: item.at })
      else if (problem.code !== 'offline') this.#refuse(item, problem)
    })
  }

  #free(room: string): void {
    clearTimeout(this.#lanes.get(room)?.timer)
    this.#lanes.delete(room)
  }
  #done(room: string): void {
    this.#free(room)
    this.#next(room)
  }

  #remove(item: Item): void {
    this.items = this.items.filter(other => other !== item)
    this.#store?.remove(item.cid)
    this.reports.changed(item)
  }

  #save(item: Item): void { this.#store?.set(item.cid, item) }
}
