import { now } from './pulse.js'

// All times are in ms.
const firstPause = 500
const longestPause = 30_000
const longestNamedWait = 300_000
const longestIdleJitter = 15_000

/** defaultRetryAfter is the wait in seconds after a busy node has named none. */
export const defaultRetryAfter = 2

/** idleJitterOf reads the CONNACK's property reconnect_jitter. It returns 0 for a missing or malformed one. */
export function idleJitterOf(value: unknown): number {
  return typeof value === 'string' && /^\d+$/.test(value) ? Math.min(Number(value), longestIdleJitter) : 0
}

/** Backoff spaces the attempts to connect (rule 6 of docs/build/clients.md). Only a complete start resets it. */
export class Backoff {
  /** isBusy is true if a node has turned the last attempt away. */
  isBusy = false
  failures = 0
  #unfinishedStarts = 0
  #heldUntil = 0
  readonly #referrers = new Set<string>()

  /** heldFor is the rest of the wait after a refusal. No event may shorten it. */
  get heldFor(): number {
    return Math.max(0, Math.ceil(this.#heldUntil - now()))
  }

  /** beginStart records a CONNACK. */
  beginStart(): void {
    this.#unfinishedStarts++
  }

  completeStart(): void {
    this.isBusy = false
    this.failures = this.#unfinishedStarts = 0
    this.#referrers.clear()
  }

  /** refersAgain records a CONNACK with 0x9C. A second one from that address means that the other nodes are full too. */
  refersAgain(url: string): boolean {
    const isRepeat = this.#referrers.has(url)
    this.#referrers.add(url)
    return isRepeat
  }

  /** fail records a failed attempt. retryAfter has the seconds that a busy node has asked for. */
  fail(retryAfter = 0): void {
    this.failures++
    this.isBusy = retryAfter > 0
    const named = Math.min(retryAfter * 1000, longestNamedWait)
    if (this.isBusy) this.#heldUntil = now() + named + this.drawPause(named)
  }

  /** drawPause returns a random time. Its range grows with the failures, and is at least leastRange. */
  drawPause(leastRange = 0): number {
    const grown = firstPause * 2 ** Math.max(this.failures, this.#unfinishedStarts)
    return Math.random() * Math.max(leastRange, Math.min(longestPause, grown))
  }
}
