import type { Link } from './link.js'
import { sendError } from './problem.js'
import type { Rooms } from './rooms.js'
import type { ListChanges, Listed, Removed } from './wire.js'

export interface ListSyncOwner {
  /** listed takes a row that has changed while connected. */
  listed(change: Listed | Removed): void
  silent(): void
}

/** ListSync keeps the list of rooms current with me/changes, for one connection. */
export class ListSync {
  #held: ListChanges[] | undefined = [] // until the first update is complete
  #isReset = false
  #isFirst = true // no packet was applied yet
  #end: 'refused' | 'closed' | undefined
  #wake = () => {}

  constructor(
    readonly link: Link,
    readonly list: Rooms,
    readonly owner: ListSyncOwner,
  ) {
    link.subscribeChanges(list.token)
  }

  /** load applies the first update, and calls paged after each packet. It returns false if the broker refuses. */
  async load(paged: () => void): Promise<boolean> {
    let needsWhole = false
    while (!this.#end) {
      const changes = this.#held?.shift()
      if (!changes) {
        const stopWatching = this.link.watchSilence(() => {
          this.owner.silent()
        })
        await new Promise<void>(wake => (this.#wake = wake))
        stopWatching()
        continue
      }
      const isWhole = this.#isReset || changes.reset
      if (needsWhole && !isWhole) continue
      this.#apply(changes)
      paged()
      if (!changes.next) continue
      if (isWhole || changes.total === this.list.joined.length) break
      this.list.token = undefined // the cache has lost a room, or a call has added one that has gone since
      needsWhole = true
      this.link.subscribeChanges(undefined)
    }
    const later = this.#held ?? []
    this.#held = undefined
    if (this.#end === 'closed') throw sendError({})
    for (const changes of later) this.#apply(changes)
    return !this.#end
  }

  received(changes: ListChanges): void {
    if (!this.#held?.push(changes)) this.#apply(changes)
    this.#wake()
  }

  end(reason: 'refused' | 'closed'): void {
    this.#end = reason
    if (!this.#held && reason === 'refused') this.owner.silent() // the next connection uses the other topics
    this.#wake()
  }

  #apply({ reset, rooms, next }: ListChanges): void {
    const { list } = this
    if (reset) {
      this.#isReset = true
      list.token = undefined
      if (!this.#isFirst) list.expectList() // otherwise a call may have added a room since the broker read the list
    }
    this.#isFirst = false
    for (const change of rooms) {
      if (this.#held ?? this.#isReset) list.put(change)
      else this.owner.listed(change)
    }
    if (!next) return
    if (this.#isReset) list.endList()
    this.#isReset = false
    list.token = next
    list.changed()
  }
}
