// The deletion of a user rewrites their messages without adding an entry. The broker only repeats the room's head.

import { Alarm } from '../time.js'
import type { Channel } from './channel.js'
import { History } from './history.js'

const rewriteTime = 2000 // ms after a member has left, by which a deletion has usually rewritten their messages

/** Erasures notices that an open room may show messages of a deleted user. */
export class Erasures {
  #head: number | undefined // seq of the last head of the current subscription
  hasLeaver = false // a writer has left during the current subscription
  #left = 0 // seq of the message to check
  readonly #alarm = new Alarm(() => {
    void this.isErased(this.#left).then(isErased => {
      if (isErased) this.noticed()
    })
  })

  constructor(
    readonly channel: Channel,
    readonly noticed: () => void,
  ) {}

  /** repeats reports whether a head equals the last one. Subscriptions that overlap can cause that too. */
  repeats(seq: number): boolean {
    const isRepeat = seq === this.#head
    this.#head = seq
    return isRepeat
  }

  /** arrived is called for each entry. A head can overtake its entry, and is then sent again. */
  arrived(): void {
    this.#head = undefined
  }

  /** left checks a message whose writer has left, because in a busy room a newer head replaces the repeated one. */
  left(seq: number): void {
    this.hasLeaver = true
    this.#left = seq
    this.#alarm.set(rewriteTime)
  }

  lost(): void {
    this.#head = undefined
    this.hasLeaver = false
    this.#alarm.set(Infinity)
  }

  async isErased(seq: number): Promise<boolean> {
    const page = await new History(this.channel).one(seq).catch(() => undefined)
    return page?.messages[0]?.from.user === 'deleted~'
  }
}
