import { badLevel, type Link, type Path } from './link.js'

const filtersPerPacket = 100

/** Topics has the subscriptions of rooms and users. Each lasts while it has a follower, also on the next connection. */
export class Topics {
  readonly #followers = new Map<string, Set<object>>() // by filter
  #link: Link | undefined

  /** follow subscribes to a topic below the path. A path with a wrong name is ignored: the calls about it say why. */
  follow(path: Path, last: string, follower: object): void {
    this.followAll(path, [last], follower)
  }

  /** followAll subscribes to several topics with one packet. */
  followAll(path: Path, lasts: readonly string[], follower: object): void {
    if (badLevel(path)) return
    const filters = lasts.map(last => [...path, last].join('/')).filter(filter => !this.#followers.get(filter)?.has(follower))
    for (const filter of filters) this.#followers.set(filter, (this.#followers.get(filter) ?? new Set()).add(follower))
    if (filters.length > 0) this.#link?.subscribe(...filters) // also for a second follower, which needs the retained values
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
    const filters = [...this.#followers.keys()]
    while (filters.length > 0) link.subscribe(...filters.splice(0, filtersPerPacket))
  }

  closed(): void {
    this.#link = undefined
  }
}
