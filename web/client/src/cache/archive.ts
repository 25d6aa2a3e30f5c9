import { readSavedEntry } from '../incoming.js'
import { fromJSON, isCount, isObject, isText, maybe, shape } from '../shape.js'
import type { From, Listed } from '../wire.js'
import { Range, type Bounds, type SavedRow } from './range.js'
import type { Shelf, ShelfChange } from './shelf.js'

const mostLoaded = 30 // ranges in memory

export interface SavedRoom {
  listed: Listed
  /** The read mark of this device, which the broker may not have yet. */
  read: number
  /** The mentions in threads up to this seq are read too. */
  threadsRead?: number | undefined
  range?: Range | undefined
}

export interface SavedPerson extends From {
  hasProfile?: boolean
  /** When the broker last confirmed a message of a user without a profile. */
  probedAt?: number
}

const isRoom = shape({ listed: shape({ room: isText, head: isCount }), read: isCount, threadsRead: maybe(isCount), bounds: maybe(shape({ from: isObject, writers: Array.isArray })) })
const isRow = shape({ entry: entry => readSavedEntry(entry) !== undefined, reactions: Array.isArray })
const isPerson = shape({ user: isText })

/** Archive has what a cache saves, and writes the difference to its shelf. It outlasts the chats that use it. */
export class Archive {
  readonly rooms = new Map<string, SavedRoom>()
  readonly people = new Map<string, SavedPerson>()
  readonly damaged = new Set<string>() // These rooms lack a row, so their next newest page replaces the range.
  token: string | undefined // of the list; it is saved in the first room, so that a shelf needs no place for it
  lineage: string | undefined // id of the cluster's data; it is saved there too
  // The content of the shelf. It changes only after a write has succeeded, so the next write includes a failed one.
  #roomsWritten = new Map<string, string>()
  #peopleWritten = new Map<string, string>()
  #rangesWritten = new Map<string, Range | undefined>()
  readonly #rowsWritten = new Map<Range, readonly SavedRow[]>() // of loaded ranges, the last changed one last
  #writing: Promise<void> = Promise.resolve()

  constructor(readonly shelf: Shelf, readonly me: string) {
    for (const { id, json } of shelf.rooms()) {
      this.#roomsWritten.set(id, json)
      const value = fromJSON(json)
      if (!isRoom(value)) continue
      const { listed, read, threadsRead, bounds, token, lineage } = value as SavedRoom & { bounds?: Bounds; token?: unknown; lineage?: unknown }
      if (typeof lineage === 'string') this.lineage = lineage
      if (typeof token === 'string' && /^[\w-]+$/.test(token)) this.token = token
      const range = bounds && new Range(bounds, me, () => this.#readRows(id))
      this.rooms.set(id, { listed, read, threadsRead, range })
      this.#rangesWritten.set(id, range)
    }
    for (const { id, json } of shelf.people()) {
      this.#peopleWritten.set(id, json)
      const person = fromJSON(json)
      if (isPerson(person)) this.people.set(id, person as SavedPerson)
    }
  }

  /** begin gives a room an empty range after a seq. */
  begin(room: SavedRoom, seq: number): Range {
    return room.range = Range.after(seq, this.me, () => this.#readRows(room.listed.room))
  }

  /** write returns when the shelf has all changes until now. */
  write(): Promise<void> {
    const next = this.#writing.then(() => this.#writeDifference())
    this.#writing = next.catch(() => {}) // the caller handles its error
    return next
  }

  /** readRows leaves out damaged rows, and gives up a range without any other. The broker still has the messages. */
  #readRows(id: string): readonly SavedRow[] {
    const range = this.#rangesWritten.get(id)
    try {
      const saved = this.shelf.messages(id)
      const rows = saved.map(({ json }) => fromJSON(json)).filter(isRow) as SavedRow[]
      const isDamaged = rows.length < saved.length
      if (isDamaged && rows.length === 0) throw new Error('The saved messages are damaged.')
      if (isDamaged) this.damaged.add(id)
      if (range) this.#rowsWritten.set(range, rows)
      return rows
    } catch {
      const room = this.rooms.get(id)
      if (room && room.range === range) room.range = undefined
      return []
    }
  }

  async #writeDifference(): Promise<void> {
    const change: ShelfChange = { emptiedRooms: [], removedRooms: [], removedMessages: [], removedPeople: [], rooms: [], messages: [], people: [] }
    const rooms = new Map<string, string>()
    const ranges = new Map<string, Range | undefined>()
    const changedRows = new Map<Range, readonly SavedRow[]>()
    for (const [id, { listed, read, threadsRead, range }] of this.rooms) {
      const json = JSON.stringify({ listed, read, threadsRead, bounds: range?.bounds, ...rooms.size === 0 && { token: this.token, lineage: this.lineage } })
      rooms.set(id, json)
      ranges.set(id, range)
      if (json !== this.#roomsWritten.get(id)) change.rooms.push({ id, json, seen: range?.seen ?? 0 })
      if (this.#roomsWritten.has(id) && (!this.#rangesWritten.has(id) || range !== this.#rangesWritten.get(id))) change.emptiedRooms.push(id)
      if (!range?.isLoaded || range.rows === this.#rowsWritten.get(range)) continue
      addRows(change, id, this.#rowsWritten.get(range) ?? [], range.rows)
      changedRows.set(range, range.rows)
    }
    for (const id of this.#roomsWritten.keys()) {
      if (rooms.has(id)) continue
      change.removedRooms.push(id)
      change.emptiedRooms.push(id)
    }
    const people = new Map([...this.people].map(([id, person]) => [id, JSON.stringify(person)]))
    for (const [id, json] of people) if (json !== this.#peopleWritten.get(id)) change.people.push({ id, json })
    for (const id of this.#peopleWritten.keys()) if (!people.has(id)) change.removedPeople.push(id)

    if (Object.values(change).some((list: unknown[]) => list.length > 0)) await this.shelf.write(change)

    this.#roomsWritten = rooms
    this.#peopleWritten = people
    this.#rangesWritten = ranges
    for (const [range, rows] of changedRows) {
      this.#rowsWritten.delete(range)
      this.#rowsWritten.set(range, rows)
    }
    this.#unload()
  }

  /** unload frees the ranges that were replaced, and the unchanged ones above the limit. */
  #unload(): void {
    const current = new Set(this.#rangesWritten.values())
    for (const [range, rows] of this.#rowsWritten) {
      const isSpare = this.#rowsWritten.size > mostLoaded && range.rows === rows
      if (isSpare) range.unload()
      if (isSpare || !current.has(range)) this.#rowsWritten.delete(range)
    }
  }
}

function addRows(change: ShelfChange, room: string, written: readonly SavedRow[], rows: readonly SavedRow[]): void {
  const old = new Map(written.map(row => [row.entry.seq, row]))
  for (const row of rows) {
    const { seq, ts } = row.entry
    if (old.get(seq) !== row) change.messages.push({ room, seq, ts, json: JSON.stringify(row) })
    old.delete(seq)
  }
  for (const seq of old.keys()) change.removedMessages.push({ room, seq })
}
