import type { Page } from '../wire.js'

const lead = 1000 // The rows must reach so many ms beyond the shown time.
const longestStep = 5000 // A longer step, in ms, skips the messages in between.
const longestStepBack = 1000
const pageSize = 100

/** Replay decides which pages a view needs to follow a recording. */
export class Replay {
  #latest = Infinity // It is the latest time that was shown since the last jump.
  #until = -Infinity // The rows have all messages up to this time.

  constructor(public at: number) {}

  /** next returns the params of the page that is missing, if any. A jump replaces all rows. */
  next(newest: number): { params: object; isJump: boolean; loaded: (page: Page) => void } | undefined {
    const { at } = this
    if (at < this.#latest - longestStepBack || at > this.#until + longestStep) {
      const loaded = () => (this.#latest = this.#until = at)
      return { params: { until_ts: at + 1 }, isJump: true, loaded }
    }
    this.#latest = Math.max(this.#latest, at)
    if (this.#until >= at + lead) return undefined
    const loaded = ({ more, messages }: Page) => {
      const last = messages.at(-1)?.ts ?? at
      this.#until = more ? last : Math.max(last, at + 3 * lead) // The room may still be growing.
    }
    return { params: { after: newest, limit: pageSize }, isJump: false, loaded }
  }
}
