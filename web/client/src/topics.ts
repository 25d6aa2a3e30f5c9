import { badLevel, type Link, type Path } from './link.js'

const filtersPerPacket = 100

/** Topics has the subscriptions of rooms and users. Each lasts while it has a follower, also on the next connection. */
export class Topics {
  readonly #followers = new Map<string, Set<object>>() // by filter
  #link: Link | undefined

  /** follow subscribes to a topic below the path. A path with a wrong name is ignored: the calls about it say why. */
  follow(path: Path, last: string, follower: object): void {
    if (badLevel(path)) return
    const filter = [...path, last].join('/')
    const followers = this.#followers.get(filter) ?? new Set()
    if (followers.has(follower)) return
    this.#followers.set(filter, followers.add(follower))
    this.#link?.subscribe(filter) // also for a second follower, which needs the retained values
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
