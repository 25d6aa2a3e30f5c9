import type { View, Where } from '../keeper.js'
import { smallRoom } from '../room/channel.js'
import { History, TimelineHistory } from '../room/history.js'
import { isMessage } from '../room/row.js'
import type { Session } from '../session.js'
import type { Entry, Page, Synced, SyncedRoom } from '../wire.js'
import type { Archive, SavedRoom } from './archive.js'
import type { Range, ViewName } from './range.js'

const filledRooms = 20 // the newest rooms are saved even if nobody opens them
const fewestRows = 20 // of each of their views
const roomsPerSync = 100
const mostMissed = 1000 // entries; after more, the newest page replaces a range

export function nameOf(view: View): ViewName | undefined {
  if (view instanceof TimelineHistory) return 'timeline'
  return view.constructor === History ? 'chat' : undefined
}

/** Ranges keeps the saved messages equal to those of the broker. changed is called for each room whose range has changed. */
export class Ranges {
  readonly #behind = new Set<string>()
  readonly #unfilled = new Set<string>()
  readonly #refused = new Set<string>() // they wait for the next connection

  constructor(readonly session: Session, readonly archive: Archive, readonly changed: (room: string) => void) {}

  /** opened makes the next update ask about all ranges. One without new entries may have lost its oldest ones. */
  opened(): void {
    this.#refused.clear()
    for (const id of this.archive.rooms.keys()) this.#behind.add(id)
  }

  /** arrived takes an entry of the subscription that an open room has. */
  arrived({ range }: SavedRoom, entry: Entry): void {
    if (!range || entry.seq <= range.seen) return
    if (entry.seq > range.seen + 1) {
      this.#behind.add(entry.room)
      return
    }
    range.apply([entry], entry.seq)
    this.changed(entry.room)
  }

  /** paged takes a page that a view or an update has loaded. */
  paged(room: SavedRoom, view: View, where: Where, page: Page): void {
    const name = nameOf(view)
    if (!name) return
    const id = room.listed.room
    const isNewest = where.before === undefined && where.after === undefined
    if (room.range && this.#contradicts(room.range, page)) this.drop(room)
    if (room.range && isNewest && page.head - room.range.seen > mostMissed) this.drop(room)
    if (isNewest && this.archive.damaged.delete(id)) this.drop(room)
    if (!room.range && isNewest) this.#unfilled.add(id)
    const range = room.range ?? (isNewest ? this.archive.begin(room, page.head) : undefined)
    if (!range) return
    range.merge(name, where, page)
    if (range.seen < Math.max(page.head, range.bounds.tail, room.listed.head)) this.#behind.add(id)
    this.changed(id)
  }

  /** drop removes the range of a room. The next update begins a new one. */
  drop(room: SavedRoom): void {
    room.range = undefined
    this.#unfilled.add(room.listed.room)
    this.changed(room.listed.room)
  }

  /** dropWriter removes the ranges with messages of a deleted user. No entry says what has become of these. */
  dropWriter(user: string): void {
    for (const room of this.archive.rooms.values()) {
      if (room.range?.bounds.writers.some(([writer]) => writer === user)) this.drop(room)
    }
  }

  /** probe loads one saved row again. */
  async probe(id: string, seq: number): Promise<void> {
    const isEvent = this.archive.rooms.get(id)?.range?.rows.some(({ entry }) => entry.seq === seq && !isMessage(entry))
    await new (isEvent ? TimelineHistory : History)(this.session.list.get(id).channel).page({ after: seq - 1, limit: 1 })
  }

  /** update loads the missing entries, and the first pages of the newest rooms. */
  async update(): Promise<void> {
    for (const [id, { listed, range }] of this.archive.rooms) {
      // A closed large room waits for the next connection. Following it would cost as much as keeping it open.
      if (range && range.seen < listed.head && listed.members <= smallRoom && !this.#refused.has(id)) this.#behind.add(id)
    }
    while (this.#behind.size > 0) await this.#sync([...this.#behind].slice(0, roomsPerSync))
    for (const { id } of this.session.list.joined.slice(0, filledRooms)) {
      if (!this.archive.rooms.get(id)?.range) this.#unfilled.add(id)
    }
    for (const id of [...this.#unfilled]) {
      if (this.#refused.has(id)) continue
      await this.#fill(id).then(() => this.#unfilled.delete(id), () => this.#refused.add(id))
    }
    for (const [id, { range }] of this.archive.rooms) {
      for (const seq of range?.bounds.uncounted ?? []) {
        if (!this.#refused.has(id)) await this.probe(id, seq).catch(() => this.#refused.add(id))
      }
    }
  }

  /** contradicts reports whether a page has other messages than the range: a writer was deleted, or the room was replaced. */
  #contradicts(range: Range, { messages }: Page): boolean {
    const saved = new Map(range.rows.map(({ entry }) => [entry.seq, entry]))
    return messages.some(({ seq, ts, from }) => {
      const old = saved.get(seq)
      if (old?.ts === ts && old.from.user !== from.user) this.dropWriter(old.from.user)
      return old !== undefined && old.ts !== ts
    })
  }

  async #fill(id: string): Promise<void> {
    const { channel } = this.session.list.get(id)
    for (const [name, history] of [['chat', new History(channel)], ['timeline', new TimelineHistory(channel)]] as const) {
      const room = this.archive.rooms.get(id)
      if (!room) return
      const { range } = room
      if (!range) await history.page({})
      else if (range.bounds.from[name] > 0 && range.rowsOf(name).length < fewestRows) await history.page({ before: range.bounds.from[name] })
    }
  }

  async #sync(ids: readonly string[]): Promise<void> {
    const asked = new Map<string, { range: Range; seen: number }>()
    for (const id of ids) {
      this.#behind.delete(id)
      const room = this.archive.rooms.get(id)
      if (!room?.range) continue
      if (room.listed.head - room.range.seen > mostMissed) this.drop(room)
      else asked.set(id, { range: room.range, seen: room.range.seen })
    }
    if (asked.size === 0) return
    const rooms = Object.fromEntries([...asked].map(([id, { seen }]) => [id, seen]))
    const synced = await this.session.calls.call<Synced>('sync', { rooms, limit: mostMissed }).catch((error: unknown) => {
      for (const id of ids) this.#behind.add(id)
      throw error
    })
    for (const part of synced.rooms) {
      const room = this.archive.rooms.get(part.room)
      const { range, seen = 0 } = asked.get(part.room) ?? {}
      if (!range || room?.range !== range) continue
      if (range.seen < seen) this.#behind.add(part.room) // a page has moved it back meanwhile
      else this.#synced(room, range, part)
    }
  }

  #synced(room: SavedRoom, range: Range, { room: id, to, first, gap, live, messages, error }: SyncedRoom): void {
    if (error) this.#refused.add(id)
    if (error && error.status >= 500) return
    if (error || gap) {
      this.drop(room)
      return
    }
    const isNew = to > range.seen
    range.apply(messages, to)
    if (range.prune(first, -Infinity) || isNew) this.changed(id) // retention adds no entry
    if (!live) this.#behind.add(id)
  }
}
