import type { Entry, Page } from '../wire.js'

/** A view that skips loads so many messages at a time. They take 0.6 s at 64 kbit/s. */
export const samplePage = 20

const longestLag = 1500 // ms
const busySpan = 2000 // In a busy room, a sample covers at most so many ms. Skipping would not help in a quieter one.
const slowPage = 1000 // ms
const goodSamples = 5

/**
 * Pace decides whether a view takes each message, or only samples of the newest ones. It needs no help from the node,
 * so it also notices a slow device, and a queue in a proxy.
 */
export class Pace {
  isSkipping = false
  #leastDelay: number | undefined // the difference of both clocks, plus the way of a message that has waited nowhere
  #good = 0

  constructor(private readonly clock: { readonly delayAtConnect: number }) {}

  /** arrived takes a message of the subscription, and the one that lies a sample before it. */
  arrived({ ts }: Entry, earlier: Entry | undefined): void {
    const delay = Date.now() - ts
    // On a slow link, even the first message has waited behind the first page. The CONNACK has not.
    this.#leastDelay = Math.min(this.#leastDelay ?? this.clock.delayAtConnect, delay)
    const isBusy = earlier !== undefined && ts - earlier.ts < busySpan
    if (isBusy && delay - this.#leastDelay > longestLag) this.isSkipping = true
  }

  /** began takes the first page, and the ms that it took. A link that is far too slow shows itself there first. */
  began({ messages }: Page, took: number): void {
    const [oldest, newest] = [messages[0], messages.at(-1)]
    if (!oldest || !newest || messages.length < samplePage) return
    const underway = Date.now() - newest.ts - this.clock.delayAtConnect
    const isCurrent = underway < took // Otherwise the room has become quiet before the request.
    if (isCurrent && underway > slowPage && underway > 3 * (newest.ts - oldest.ts)) this.isSkipping = true
  }

  /** sampled takes a page, the newest seq before it, and the ms that it took. Several quick ones end the skipping. */
  sampled({ messages }: Page, known: number, took: number): void {
    const hasSkipped = messages.length === samplePage && messages.every(({ seq }) => seq > known)
    const span = (messages.at(-1)?.ts ?? 0) - (messages[0]?.ts ?? 0)
    const wouldKeepUp = !hasSkipped || span > 2 * took
    this.#good = wouldKeepUp ? this.#good + 1 : 0
    if (this.#good < goodSamples) return
    this.#good = 0
    this.#leastDelay = Infinity
    this.isSkipping = false
  }
}
