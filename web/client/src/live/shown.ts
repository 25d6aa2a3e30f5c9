import { Emitter } from '../events.js'
import { messageOf } from '../room/messages.js'
import type { Row } from '../room/row.js'
import { Alarm } from '../time.js'
import type { Message, User } from '../types/index.js'
import type { ClearedRange, Entry, From } from '../wire.js'
import { isAnnouncement, Rows } from './rows.js'

/** A crowd would ask for the profile of each writer, so a message has the name and picture of its time. */
const people = { of: ({ user, name = user, avatar }: From) => ({ id: user, name, ...(avatar && { avatar }) }) }

const depleted = { deletions: 10, rows: 20 }

/** ShownRows turns the rows of a live feed into the messages on its screen. */
export abstract class ShownRows extends Emitter {
  messages: readonly Message[] = []
  waiting = 0
  showsAnnouncements = false
  shows: ((message: Message) => boolean) | undefined
  protected rows = new Rows()
  protected shown: readonly Row[] = []
  protected isClosed = false
  /** The newest clear. A page can still contain its messages, because the cluster needs a moment to erase them. */
  protected cleared: ClearedRange | undefined
  protected readonly nextChange = new Alarm(() => {
    this.publish()
  })
  #newestRows = 0
  readonly #built = new WeakMap<Entry, Message>()

  constructor(protected readonly viewer: { readonly me: User; readonly clock: { now(): number } }) {
    super()
  }

  get isHeld(): boolean {
    return this.rows.held !== undefined
  }

  /** isDepleted is true if deletions have left so few rows that older messages should fill the screen. */
  protected get isDepleted(): boolean {
    return this.rows.deletions >= depleted.deletions && this.#newestRows < depleted.rows
  }

  hold(on: boolean): void {
    if (on === this.isHeld) return
    this.rows.held = on ? this.shown : undefined
    this.publish()
  }

  /** publish shows the rows up to a time, and emits the change at once. So a hold always has the rows on the screen. */
  protected publish(until = Infinity): void {
    if (this.isClosed) return
    const now = this.viewer.clock.now()
    this.nextChange.set(this.rows.expire(now) - now)
    if (this.cleared) this.rows.removeCleared(this.cleared)
    const newest = this.rows.upTo(until, row => this.#isShown(row))
    this.#newestRows = newest.length
    this.shown = this.rows.held ?? newest
    this.waiting = Math.max(0, (newest.at(-1)?.entry.n ?? 0) - (this.shown.at(-1)?.entry.n ?? 0))
    this.messages = this.shown.map(row => this.build(row))
    this.emit('change')
  }

  #isShown(row: Row): boolean {
    const { deleted, entry } = row
    if (entry.type === 'system') return this.showsAnnouncements && isAnnouncement(entry)
    return !deleted && !entry.silent && !entry.open && (this.shows?.(this.build(row)) ?? true)
  }

  protected build(row: Row): Message {
    const message = this.#built.get(row.entry) ?? messageOf(row, [], { me: this.viewer.me, people })
    this.#built.set(row.entry, message)
    return message
  }
}
