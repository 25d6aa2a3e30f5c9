import { now } from './pulse.js'
import type { Race } from './socket.js'
import { Alarm } from './time.js'

// All times are in ms.
const shortestPause = 2000 // In an outage of all nodes, the others fail their check a moment later.
const firstJitter = 3000
const longestJitter = 30_000
const calmTime = 120_000 // The back-off outlasts a connection, since a balancer can lead to the same node again.

/** Failover searches for a healthy node, with growing pauses, while the node of the connection is behind. */
export class Failover {
  isBehind = false
  /** search starts a race whose winner replaces the open connection. A client that was handed in has none. */
  search: (() => Race) | undefined
  #race: Race | undefined
  #searches = 0
  #searchedAt = -Infinity
  readonly #alarm = new Alarm(() => {
    void this.#runSearch()
  })

  setBehind(isBehind: boolean): void {
    if (isBehind === this.isBehind) return
    this.isBehind = isBehind
    this.#race?.stop()
    if (now() - this.#searchedAt > calmTime) this.#searches = 0
    this.#plan()
  }

  #plan(): void {
    const jitter = Math.random() * Math.min(longestJitter, firstJitter * 2 ** this.#searches)
    this.#alarm.set(this.isBehind && this.search ? shortestPause + jitter : Infinity)
  }

  async #runSearch(): Promise<void> {
    this.#searches++
    this.#searchedAt = now()
    this.#race = this.search?.()
    await this.#race?.result.catch(() => {})
    this.#plan()
  }
}
