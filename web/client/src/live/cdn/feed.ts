import { isTemporary, type ChatError } from '../../problem.js'
import { rowOf } from '../../room/row.js'
import type { Message, User } from '../../types/index.js'
import type { Entry } from '../../wire.js'
import { isAnnouncement, Rows } from '../rows.js'
import { ShownRows } from '../shown.js'
import type { LiveFeed } from '../types.js'
import { follows, isOlder, type Recent } from './recent.js'

const longestRegress = 10_000 // ms; if all responses stay older for so long, the cluster itself has gone back
const skippingShown = 5000 // ms

interface Owner {
  readonly me: User
  readonly clock: { now(): number }
  read(isFirst: boolean): Promise<Recent>
  post(text: string): Promise<Omit<Entry, 'n'>>
}

/** CdnFeed is a LiveFeed that is made from cached responses. */
export class CdnFeed extends ShownRows implements LiveFeed {
  status: LiveFeed['status'] = 'loading'
  problem: ChatError | undefined
  /** The newest response that the rows contain. */
  last: Recent | undefined
  /** The newest first page, which has the pin and the staff. */
  extras: Recent | undefined
  #firstPage: Recent | undefined // The rows began with it. It is missing while they need another.
  #advancedAt = 0
  #skippedAt = -Infinity

  constructor(private readonly owner: Owner) {
    super(owner)
  }

  get isSkipping(): boolean {
    return Date.now() - this.#skippedAt < skippingShown
  }

  seek(): void {} // A CDN has only the present.

  async post(text: string): Promise<void> {
    const entry = await this.owner.post(text)
    // A response that has come first may also have deleted the message.
    if (!this.last?.deleted?.includes(entry.seq)) this.rows.add(rowOf({ ...entry, n: (this.rows.newest?.n ?? 0) + 1 }))
    this.publish()
  }

  message(seq: number): Promise<Message | undefined> {
    const pin = this.extras?.pin
    const row = pin?.seq === seq ? rowOf(pin) : this.shown.find(({ entry }) => entry.seq === seq)
    return Promise.resolve(row && this.build(row))
  }

  close(): void {
    this.isClosed = true
    this.nextChange.set(Infinity)
  }

  /** poll reads the updates, and the first page if they are not enough. A hidden page needs no first page. */
  async poll(isHidden: boolean): Promise<void> {
    const next = this.last && (await this.owner.read(false))
    if (next && !this.#take(next)) {
      this.#firstPage = undefined
      if (isHidden) this.#drop(next)
    }
    if (this.isDepleted && !this.isHeld && !isHidden) this.#firstPage = undefined
    if (!this.#firstPage && !(isHidden && next)) await this.#restart(next)
    if (this.#firstPage && this.last?.extras !== this.extras?.extras && !isHidden) {
      this.publish()
      const page = await this.owner.read(true)
      if (page.extras === this.last?.extras) this.extras = page
    }
    this.problem = undefined
    if (this.#firstPage) this.status = 'ready'
    this.publish()
  }

  /** fail keeps the rows through an outage, as a connected viewer does, unless they are known to be outdated. */
  fail(problem: ChatError): void {
    const isPassing = isTemporary(problem) || problem.code === 'offline'
    if (!isPassing || !this.#firstPage) this.#drop(undefined)
    this.status = 'failed'
    this.problem = problem
    this.publish()
  }

  protected override publish(): void {
    this.cleared = this.last?.cleared
    super.publish()
  }

  /** take applies or ignores a response. It returns false if the rows must be replaced instead. */
  #take(next: Recent): boolean {
    const { last } = this
    if (!last || !this.#firstPage) return false
    if (isOlder(next, last)) return Date.now() - this.#advancedAt < longestRegress
    if (!follows(next, last, this.#firstPage)) return false
    for (const entry of next.messages) {
      // A sample can contain earlier messages that the last one lacked. They would move the rows on the screen.
      // An earlier announcement is added in any case, since every viewer should see it.
      if (entry.seq > last.head || entry.edited || entry.end || isAnnouncement(entry)) this.rows.put(rowOf(entry))
    }
    const deleted = new Set(next.deleted)
    const isGone = ({ seq }: Entry) => seq < next.first || deleted.has(seq)
    this.rows.removeWhere(isGone)
    if (this.extras?.pin && isGone(this.extras.pin)) this.extras = { ...this.extras, pin: undefined, extras: '' }
    if ((next.skipped ?? 0) > last.head) this.#skippedAt = Date.now()
    this.last = next
    this.#advancedAt = Date.now()
    return true
  }

  /** restart replaces the rows by the first page. That page can be older than the update that has asked for it. */
  async #restart(update: Recent | undefined): Promise<void> {
    const page = await this.owner.read(true)
    const isSameLog = page.generation === this.last?.generation
    this.rows.held = undefined
    this.rows.keepWhere(({ seq, from }) => isSameLog && seq > page.head && from.user === this.viewer.me.id)
    for (const entry of page.messages) this.rows.add(rowOf(entry))
    this.last = this.#firstPage = this.extras = page
    this.#advancedAt = Date.now()
    this.status = 'ready'
    if (!update || this.#take(update)) return
    // After a burst of deletions, a page that is a second old is better than an empty screen. The next poll replaces it.
    if (follows({ ...update, after: 0 }, page, page)) this.#firstPage = undefined
    else this.#drop(update)
  }

  #drop(last: Recent | undefined): void {
    this.rows = new Rows()
    this.#firstPage = this.extras = undefined
    this.last = last
    this.status = 'loading'
  }
}
