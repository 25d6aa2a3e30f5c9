import type { Calls } from './calls.js'
import { Emitter } from './events.js'
import type { ChatRoom } from './room.js'
import type { Notice, Problem } from './types.js'
import type { Home, Listed, Removed } from './wire.js'

const mostRooms = 1000 // in one page of rooms.list

/** List is the part of a chat that has its rooms, and knows in which of them the user is a member. */
export abstract class List extends Emitter<{ change: void; notice: Notice; problem: Problem }> {
  readonly known = new Map<string, ChatRoom>() // by id
  #sorted: readonly ChatRoom[] | undefined
  #total: number | undefined      // unread messages, until all rooms are loaded
  // Ids of the rooms that were put since the list was asked for. The broker answers calls in any order, so a page may be older.
  protected readonly found = new Set<string>()

  abstract newRoom(id: string): ChatRoom

  get rooms(): readonly ChatRoom[] {
    return this.#sorted ??= [...this.known.values()].filter(room => room.listed).sort((a, b) => b.newest - a.newest)
  }
  get unread(): number { return this.#total ?? this.rooms.reduce((sum, room) => sum + room.unread, 0) }

  room(id: string): ChatRoom {
    const room = this.known.get(id) ?? this.newRoom(id)
    this.known.set(id, room)
    return room
  }

  /** listChanged sorts the list again when it is read the next time. */
  listChanged(): void {
    this.#sorted = undefined
    this.notify()
  }

  /** loadRooms takes over the first page of the list and loads the others. */
  protected async loadRooms(home: Home, calls: Calls): Promise<void> {
    this.#total = home.unread
    for (let page: Pick<Home, 'rooms' | 'more' | 'next'> = home; ;) {
      for (const listed of page.rooms) {
        if (!this.found.has(listed.room) || this.room(listed.room).listed) this.put(listed) // not a room that the user has just left
      }
      if (!page.more) break
      page = await calls.call('rooms.list', { sort: 'newest', after: page.next, limit: mostRooms })
    }
    this.#total = undefined
    for (const room of this.rooms) if (!this.found.has(room.id)) room.list(undefined)
    this.listChanged()
  }

  /** add lists a room from the answer to a call. A listed room keeps its state, since the answer may be older and has no read mark. */
  add(answered: Listed): void { this.put({ ...answered, ...this.room(answered.room).listed }, true) }

  /** put takes over a change of the list. */
  put(listed: Listed | Removed, isNew = false): void {
    this.found.add(listed.room)
    this.room(listed.room).list('removed' in listed ? undefined : listed, isNew)
    this.listChanged()
  }
}
