// The interface between a cache and the database of an app.

/** cacheFormat rises when a shelf's JSON changes its meaning. Empty a shelf that was written with another format. */
export const cacheFormat = 1

export interface ShelfRoom {
  readonly id: string
  readonly json: string
  /** The saved messages include all entries up to this seq. */
  readonly seen: number
}

export interface ShelfMessage {
  readonly room: string
  readonly seq: number
  readonly ts: number
  readonly json: string
}

export interface ShelfPerson {
  readonly id: string
  readonly json: string
}

/** ShelfChange is one transaction. The removals come first. A row replaces the row with the same id, or room and seq. */
export interface ShelfChange {
  /** The rooms that lose all their messages. */
  readonly emptiedRooms: string[]
  readonly removedRooms: string[]
  readonly removedMessages: { readonly room: string; readonly seq: number }[]
  readonly removedPeople: string[]
  readonly rooms: ShelfRoom[]
  readonly messages: ShelfMessage[]
  readonly people: ShelfPerson[]
}

/** Shelf stores the rooms of one user of one broker. Its reads are synchronous, so that the first screen has them. */
export interface Shelf {
  rooms(): readonly ShelfRoom[]
  people(): readonly ShelfPerson[]
  /** messages returns the messages of a room in the order of their seqs. */
  messages(room: string): readonly Pick<ShelfMessage, 'json'>[]
  /** write applies all of a change, or nothing. The cache waits for each write before the next one. */
  write(change: ShelfChange): Promise<void>
}
