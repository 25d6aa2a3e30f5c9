import { Emitter } from '../events.js'
import { messageOf } from '../room/messages.js'
import type { Row } from '../room/row.js'
import { Alarm } from '../time.js'
import type { Message, User } from '../types/index.js'
import type { Entry, From } from '../wire.js'
import { isAnnouncement, Rows } from './rows.js'

/** A crowd would ask for the profile of each writer, so a message has the name and picture of its time. */
const people = { of: ({ user, name = user, avatar }: From) => ({ id: user, name, ...(avatar && { avatar }) }) }

/** ShownRows turns the rows of a live feed into the messages on its screen. */
export abstract class ShownRows extends Emitter {
  messages: readonly Message[] = []
  waiting = 0
  showsAnnouncements = false
  protected rows = new Rows()
  protected shown: readonly Row[] = []
  protected isClosed = false
  protected readonly nextChange = new Alarm(() => {
    this.publish()
  })
  readonly #built = new WeakMap<Entry, Message>()

  constructor(protected readonly viewer: { readonly me: User; readonly clock: { now(): number } }) {
    super()
  }

  get isHeld(): boolean {
    return this.rows.held !== undefined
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
    const newest = this.rows.upTo(until).filter(row => this.#isShown(row))
    this.shown = this.rows.held ?? newest
    this.waiting = Math.max(0, (newest.at(-1)?.entry.n ?? 0) - (this.shown.at(-1)?.entry.n ?? 0))
    this.messages = this.shown.map(row => this.build(row))
    this.emit('change')
  }

  #isShown({ deleted, entry }: Row): boolean {
    if (entry.type === 'system') return this.showsAnnouncements && isAnnouncement(entry)
    return !deleted && !entry.silent && !entry.open
  }

  protected build(row: Row): Message {
    const message = this.#built.get(row.entry) ?? messageOf(row, [], { me: this.viewer.me, people })
    this.#built.set(row.entry, message)
    return message
  }
}
