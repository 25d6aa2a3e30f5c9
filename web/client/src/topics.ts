import { badLevel, type Link, type Path, type QoS } from './link.js'

const filtersPerPacket = 100

/** Topics has the subscriptions of rooms and users. Each lasts while it has a follower, also on the next connection. */
export class Topics {
  readonly #followers = new Map<string, Map<object, QoS>>() // by filter
  #link: Link | undefined

  /** follow subscribes to a topic below the path. A path with a wrong name is ignored: the calls about it say why. */
  follow(path: Path, last: string, follower: object): void {
    this.followAll(path, [last], follower)
  }

  /** followAll subscribes to several topics with one packet. */
  followAll(path: Path, lasts: readonly string[], follower: object, qos: QoS = 1): void {
    if (badLevel(path)) return
    const filters = lasts.map(last => [...path, last].join('/')).filter(filter => !this.#followers.get(filter)?.has(follower))
    for (const filter of filters) this.#followers.set(filter, (this.#followers.get(filter) ?? new Map<object, QoS>()).set(follower, qos))
    this.#subscribe(filters) // also for a second follower, which needs the retained values
  }

  /** unfollow ends all subscriptions of a follower. */
  unfollow(follower: object): void {
    for (const [filter, followers] of this.#followers) {
      if (!followers.delete(follower) || followers.size > 0) continue
      this.#followers.delete(filter)
      this.#link?.unsubscribe(filter)
    }
  }

  opened(link: Link): void {
    this.#link = link
    this.#subscribe([...this.#followers.keys()])
  }

  /** subscribe gives each filter the highest QoS that one of its followers wants. */
  #subscribe(all: string[]): void {
    const link = this.#link
    if (!link) return
    for (const qos of [1, 0] as const) {
      const filters = all.filter(filter => Math.max(...this.#followers.get(filter)?.values() ?? []) === qos)
      while (filters.length > 0) link.subscribeAt(qos, filters.splice(0, filtersPerPacket))
    }
  }

  closed(): void {
    this.#link = undefined
  }
}
