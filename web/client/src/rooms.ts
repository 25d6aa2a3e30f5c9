import type { Hub } from './hub.js'
import { ChatRoom } from './room/room.js'
import type { Chat } from './types/index.js'
import type { Home, Listed, Removed, Synced } from './wire.js'

const roomsPerPage = 1000 // of rooms.list
const roomsPerSync = 100

/** Rooms has the objects of all rooms that were named, and knows in which of them the user is a member. */
export class Rooms {
  // A direct room has two objects if the app asked for it before the login, both by the other user and by its id.
  readonly #byID = new Map<string, ChatRoom[]>()
  readonly #unnamed: { room: ChatRoom; user: string; named: () => void }[] = []
  // Ids of the rooms that were put since the list was asked for. The broker answers calls in any order, so a page may be older.
  readonly #found = new Set<string>()
  #sorted: readonly ChatRoom[] | undefined
  totals: Pick<Home, 'unread' | 'badge'> | undefined // until all rooms are loaded
  token: string | undefined // of me/changes; missing unless the rows are at least as new

  constructor(readonly hub: Hub, readonly changed: () => void) {}

  get joined(): readonly ChatRoom[] {
    return this.#sorted ??= [...this.#byID.keys()]
      .map(id => this.get(id))
      .filter(room => room.listed)
      .sort((a, b) => b.listing.newest - a.listing.newest)
  }

  get unread(): number {
    return this.totals?.unread ?? this.joined.reduce((sum, room) => sum + room.unread, 0)
  }

  get badge(): number {
    return this.totals?.badge ?? this.joined.reduce((sum, room) => sum + room.listing.badge, 0)
  }

  get all(): ChatRoom[] {
    return [...this.#byID.values()].flat()
  }

  /** known returns the objects of a room, without making one. */
  known(id: string): readonly ChatRoom[] {
    return this.#byID.get(id) ?? []
  }

  get(id: string): ChatRoom {
    const [known] = this.known(id)
    if (known) return known
    const room = new ChatRoom(id, this.hub)
    this.#byID.set(id, [room])
    return room
  }

  direct(user: string): ChatRoom {
    const room = this.get(this.#directID(user))
    if (!this.hub.me.id) {
      room.channel.named ??= new Promise(named => {
        this.#unnamed.push({ room, user, named })
      })
    }
    return room
  }

  /** nameDirectRooms gives the direct rooms their ids that were asked for before the user was known. */
  nameDirectRooms(): void {
    for (const { room, user, named } of this.#unnamed.splice(0)) {
      const id = this.#directID(user)
      const others = this.known(id).filter(other => other !== room)
      this.#byID.delete(room.id)
      this.#byID.set(id, [...others, room])
      this.hub.outbox.move(room.id, id)
      room.channel.id = id
      room.channel.named = undefined
      room.views.moved()
      room.list(others[0]?.listed)
      for (const same of this.known(id)) same.renamed()
      named()
    }
  }

  /** reset empties the list and all rooms when the user changes. */
  reset(): void {
    this.#found.clear()
    this.token = this.totals = undefined
    for (const room of this.all) room.reset()
  }

  /** end lets the calls of unnamed rooms go on, so that they fail with the reason of the end. */
  end(): void {
    for (const { named } of this.#unnamed) named()
  }

  async create(id: string, settings: Parameters<Chat['create']>[1]): Promise<ChatRoom> {
    this.add(await this.hub.calls.call<Listed>('room.create', { room: id, ...settings })) // its event comes within a second
    return this.get(id)
  }

  /** sort orders the list again when it is read the next time. */
  sort(): void {
    this.#sorted = undefined
    this.changed()
  }

  /** add lists a room from the answer to a call. A listed room keeps its row, since the answer may be older and has no read mark. */
  add(answered: Listed): void {
    this.put(this.get(answered.room).listed ?? answered, true)
  }

  put(change: Listed | Removed, isNew = false): void {
    this.#found.add(change.room)
    if ('peer' in change) this.hub.people.learn(change.peer)
    this.get(change.room)
    for (const room of this.known(change.room)) room.list('removed' in change ? undefined : change, isNew)
  }

  /** expectList is called before the first page of the list is asked for. */
  expectList(): void {
    this.#found.clear()
  }

  /** load takes over the first page of the list and loads the others. */
  async load(home: Home): Promise<void> {
    this.token = undefined
    let page: Pick<Home, 'rooms' | 'more' | 'next'> = home
    for (;;) {
      for (const row of page.rooms) {
        const hasJustLeft = this.#found.has(row.room) && !this.get(row.room).listed
        if (!hasJustLeft) this.put(row)
      }
      if (!page.more) break
      page = await this.hub.calls.call('rooms.list', { sort: 'newest', after: page.next, limit: roomsPerPage })
    }
    this.endList()
  }

  /** endList removes the rooms that a whole list did not have. */
  endList(): void {
    this.totals = undefined
    for (const { id } of this.joined.filter(({ id }) => !this.#found.has(id))) this.put({ room: id, removed: true })
    this.sort()
  }

  /** catchUp loads what the open rooms missed since the last connection. */
  async catchUp(): Promise<void> {
    for (;;) {
      const behind = this.all.filter(({ views }) => views.syncFrom < Infinity).slice(0, roomsPerSync)
      if (behind.length === 0) break
      const syncFrom = (id: string) => Math.min(...this.known(id).map(({ views }) => views.syncFrom))
      const rooms = Object.fromEntries(behind.map(({ id }) => [id, syncFrom(id)]))
      const synced = await this.hub.calls.call<Synced>('sync', { rooms, limit: 1000 })
      for (const part of synced.rooms) {
        for (const { views } of this.known(part.room)) await views.synced(part)
      }
    }
    for (const room of this.all.filter(({ views }) => views.isOpen)) void room.confirmState()
  }

  #directID(user: string): string {
    return `dm~${[this.hub.me.id, user].sort().join('~')}`
  }
}
